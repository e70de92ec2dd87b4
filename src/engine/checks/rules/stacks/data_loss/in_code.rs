//! The part of `data-loss` that reports what comparing the code with its base revision shows, but no
//! plan does.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   count  = var.env == "prod" ? 1 : 0
//!   bucket = "audit-${var.env}" # was "logs-${var.env}"
//! }
//! ```
//!
//! Each doubt becomes a caveat. The finding is only a note if nothing shows that the stack is
//! deployed.

use std::sync::Arc;

use gantrycd_analysis::{
    Snapshot, SourceLosses, code_losses, find_source_losses, has_current_state, locate_deletion,
    locate_former_text, name_loss,
};
use gantrycd_base::text::{quote, quote_briefly};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, ResourceType, object_noun};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{
    EditedValue, EnvironmentLabel, Likelihood, Loss, LossCause, LossDoubt,
};
use gantrycd_plan::{DELETE, LazyStack};

use super::{CHECK, start_finding, with_content};
use crate::evidence::defaults::assume_defaults;
use crate::evidence::sites::add_known_site;
use crate::fixes::keep_fix::advise_move;
use crate::model::Finding;
use crate::model::causes::{ChangeVerb, DeletedBlock, Impact, NamedChange};
use crate::model::notes::describe_assumed_apply;
use crate::model::steps::{Investigate, Revision, Step, Target};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (id, losses) in code_losses(snapshot) {
        let stack = snapshot.stacks.lazy(*id);
        findings.extend(
            losses
                .iter()
                .filter_map(|it| finding(snapshot, stack, stack, it)),
        );
    }
    for SourceLosses {
        unit,
        module,
        losses,
    } in find_source_losses(snapshot)
    {
        let stack = snapshot.stacks.lazy(unit);
        let caveat = format!("this assumes that the unknown `source` of {unit} is this module");
        let found = losses
            .iter()
            .filter_map(|it| finding(snapshot, stack, &module, it));
        findings.extend(found.map(|it| it.with_caveats([caveat.clone()])));
    }
    findings
}

/// Reports a loss in `stack`, whose blocks are those of `code`.
fn finding(
    snapshot: &Snapshot,
    stack: &LazyStack,
    code: &LazyStack,
    loss: &Loss,
) -> Option<Finding> {
    let change = name_change(snapshot, code, loss);
    let location = change.location.clone()?;
    let label = format!(
        "{} {}s {}{}, because {}",
        stack.id,
        change.verb.infinitive(),
        change.name,
        (change.environments.as_ref()).map_or_default(|it| format!(" {it}")),
        change.reason.as_ref()?
    );
    let is_replaced = change.verb == ChangeVerb::Replace;
    let finding = if loss.is_call() {
        CHECK.finding(
            location,
            "The next apply destroys a module that seems to hold data",
        )
    } else {
        start_finding(location, &loss.address.resource_type, is_replaced)
    };
    let mut finding = finding
        .with_label(label)
        .with_step(advise(snapshot, stack, loss));
    finding.parties = vec![stack.id.into()];
    finding.address = Some(loss.address.to_string());
    finding.other_evidence_stacks = vec![stack.id];
    let cause = match loss.cause {
        LossCause::Replaced(path) => split_path(path).0,
        _ => DELETE,
    };
    finding.losses = vec![with_content(name_loss(
        stack.id,
        &loss.address.to_string(),
        cause,
    ))];
    add_causes(snapshot, stack, loss, change, &mut finding);
    for doubt in &loss.doubts {
        add_doubt(snapshot, doubt, &mut finding);
    }
    if snapshot.revision.as_ref()?.may_move_state(stack.id) {
        let caveat = "this assumes that the state stays the same or is migrated";
        finding.text.add_caveat(caveat.to_owned());
    }
    if !stack.is_applied_somewhere() {
        return Some(finding.tentative_in(stack.id));
    }
    // The review says the same about every finding in a stack with an assumed state.
    if stack.assumed.is_none() && !has_current_state(snapshot, stack) {
        let caveat = describe_assumed_apply(snapshot.base_of(stack.id)?);
        let reason = format!("no current state is available for {}", stack.id);
        finding.text.add_caveat(caveat.because(reason));
    }
    Some(finding)
}

fn name_change(snapshot: &Snapshot, stack: &LazyStack, loss: &Loss) -> NamedChange {
    let block = (stack.tree.as_ref()).and_then(|it| it.find_resource(&loss.new_address));
    let show = |location| {
        let (id, _) = block?;
        snapshot.shown_location(stack, id.module_node, location)
    };
    let header = block.and_then(|(_, it)| show(it.base().header_location()));
    // An address inside a module call leads to that call.
    let inside =
        Address::parse(&format!("{}.any.any", loss.new_address)).filter(|_| loss.is_call());
    let header = header.or_else(|| locate_call(snapshot, stack, &loss.new_address));
    let destroyed = |reason: &str, location: Option<Location>| NamedChange {
        verb: ChangeVerb::Destroy,
        noun: object_noun(&loss.address.resource_type).into(),
        name: quote(&loss.address).into(),
        environments: loss.doubts.iter().find_map(|it| match it {
            LossDoubt::Environments(labels) => Some(EnvironmentLabel::describe(labels)),
            _ => None,
        }),
        reason: Some(reason.to_owned()),
        location: location.or_else(|| Some(snapshot.written_location(stack.location()?))),
        argument: None,
        deleted: None,
        is_kept_by_move: false,
        is_output: false,
    };
    match &loss.cause {
        LossCause::Undeclared(missing_move) => {
            let deleted = DeletedBlock::find(stack, inside.as_ref().unwrap_or(&loss.new_address));
            let line = (deleted.as_ref())
                .and_then(|it| locate_deletion(snapshot, &it.directory, &it.header))
                .filter(|it| snapshot.file(&it.path).is_some());
            NamedChange {
                deleted,
                is_kept_by_move: missing_move.is_some(),
                ..destroyed("it is no longer in the configuration", line)
            }
        }
        LossCause::Removed(block) => destroyed(
            "a `removed` block targets it",
            Some(block.header_location()),
        ),
        LossCause::Excluded => destroyed("`count` or `for_each` no longer includes it", header),
        LossCause::Replaced(path) => NamedChange {
            verb: ChangeVerb::Replace,
            argument: block.and_then(|(_, it)| show(it.locate_argument(path)?)),
            ..destroyed(&format!("`{path}` changes"), header)
        },
    }
}

/// Locates the `module` block at `address`.
fn locate_call(snapshot: &Snapshot, stack: &LazyStack, address: &Address) -> Option<Location> {
    let node = stack.tree.as_ref()?.find(&address.module)?;
    let call = stack.node_module(node).calls.get(&address.name)?;
    snapshot.shown_location(stack, node, call.base().header_location())
}

/// Records the change, and the places outside its block whose edit may have caused it.
fn add_causes(
    snapshot: &Snapshot,
    stack: &LazyStack,
    loss: &Loss,
    change: NamedChange,
    finding: &mut Finding,
) {
    finding.causes.deleted.clone_from(&change.deleted);
    let impact = Arc::new(Impact {
        stack: stack.id,
        own: change,
        root_cause: None,
        consumer_nouns: Vec::new(),
        is_emptied: false,
    });
    let unit = stack.unit.iter().map(|it| it.location.clone());
    let calls = stack.module_call_locations(&loss.new_address);
    let values = loss.edited_values.iter().filter_map(|it| match it {
        EditedValue::Removed(old) => locate_former_text(snapshot, old),
        EditedValue::Set(new) => Some(new.clone()),
    });
    for source in values.chain(loss.sources.clone()).chain(calls).chain(unit) {
        let Location { path, span } = snapshot.written_location(source);
        if let Some(file) = snapshot.file(&path).filter(|_| is_editable(&path)) {
            // No state confirms these locations, so one is only blamed if it was edited.
            let line = Location::new(&path, file.source().first_line(span));
            add_known_site(finding, line, Likelihood::Unlikely);
        }
    }
    for site in &mut finding.causes.sites {
        site.impact = Some(impact.clone());
    }
    finding.causes.impact = Some(impact);
}

fn add_doubt(snapshot: &Snapshot, doubt: &LossDoubt, finding: &mut Finding) {
    let caveat = match doubt {
        LossDoubt::Environments(labels) => describe_assumed_environments(snapshot, labels),
        LossDoubt::UnreadModule { .. } => {
            "this goes by the module's name and source, since its code isn't available".to_owned()
        }
        LossDoubt::UnknownInstances => {
            "this assumes that an instance exists, since `count` or `for_each` is unknown"
                .to_owned()
        }
        LossDoubt::MayBeKept(argument) => {
            format!("this assumes that the unknown value of `{argument}` doesn't keep it")
        }
        LossDoubt::PreventDestroy => {
            "the plan fails instead for as long as `prevent_destroy` is set".to_owned()
        }
        LossDoubt::Defaults(names) if names.is_empty() => return,
        LossDoubt::Defaults(names) => return assume_defaults(snapshot, finding, names),
    };
    finding.text.add_caveat(caveat);
}

fn describe_assumed_environments(snapshot: &Snapshot, labels: &[EnvironmentLabel]) -> String {
    let files = labels.iter().filter_map(|it| match it {
        EnvironmentLabel::File { path, .. } => Some(snapshot.relative(path)),
        EnvironmentLabel::Value(..) | EnvironmentLabel::OtherValue(..) => None,
    });
    let inputs = match labels.first() {
        Some(EnvironmentLabel::Value(input, _)) => {
            let named = labels
                .iter()
                .filter(|it| matches!(it, EnvironmentLabel::Value(..)));
            let names: Vec<_> = named.map(EnvironmentLabel::name).collect();
            format!("`{input}` set to {}", quote_briefly(names.len(), names))
        }
        Some(EnvironmentLabel::OtherValue(input, _)) => format!("another value of `{input}` too"),
        Some(EnvironmentLabel::File { .. }) | None => quote_briefly(labels.len(), files),
    };
    format!("this assumes that the stack is applied with {inputs}")
}

fn advise(snapshot: &Snapshot, stack: &LazyStack, loss: &Loss) -> Step {
    if (loss.doubts).contains(&LossDoubt::UnreadModule { can_download: true })
        && let Some(base) = snapshot.base_of(stack.id)
    {
        return Investigate::ModuleContents(base.to_owned()).into();
    }
    let revision = match &loss.cause {
        LossCause::Undeclared(Some(missing))
            if let Some(step) = advise_move(snapshot, stack, missing) =>
        {
            return step.into();
        }
        LossCause::Replaced(_) => Revision::AddBeside {
            consumers: Vec::new(),
            has_data: ResourceType::find(&loss.address.resource_type).holds_data,
        },
        LossCause::Undeclared(_) | LossCause::Removed(_) | LossCause::Excluded => Revision::Revert,
    };
    Target::for_address(stack.id, &loss.new_address)
        .revise(revision)
        .into()
}
