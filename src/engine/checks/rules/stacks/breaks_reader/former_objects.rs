//! The part of `breaks-reader` that reports breaking changes which no plan shows, for example
//! because the user has already applied the removal of an object or output.
//!
//! ```hcl
//! # events: the branch renames the topic from "sales", and the user has already applied it.
//! resource "aws_sns_topic" "sales" { name = "orders" }
//!
//! # billing
//! data "aws_sns_topic" "sales" { name = "sales" }
//! ```
//!
//! The plan for `events` is empty, but the one for `billing` fails. Only the base revision reveals
//! that `events` provided the topic, which is why we call it a *former object*.

use gantrycd_analysis::{
    FormerAddress, FormerObject, ObjectChange, Snapshot, former_objects, locate_deletion,
};
use gantrycd_base::text::{capitalize, describe_stacks, quote};
use gantrycd_claims::{
    AffectedConsumer, Ambiguity, Conflict, ConflictSubject, HarmUncertainty, WeakUse,
};
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::Likelihood;

use super::CHECK;
use crate::evidence::anchors::Anchor;
use crate::evidence::sites::add_known_site;
use crate::model::steps::{Add, Apply, ApplyTime, ConsumerUpdate, Investigate, name_stacks};
use crate::model::{Finding, Severity};
use crate::remedies::kept_object::{advise_on_loss, offer_to_keep};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings: Vec<_> = former_objects(snapshot)
        .iter()
        .filter(|it| it.change_kind != ObjectChange::StackDeleted)
        .filter_map(|it| finding(snapshot, it))
        .collect();
    // Instances of the same block often have the same consumers, and only need one finding.
    findings.dedup_by(|a, b| a.location == b.location && a.conflict == b.conflict);
    findings
}

fn finding(snapshot: &Snapshot, former: &FormerObject) -> Option<Finding> {
    let FormerObject { owner, address, .. } = former;
    let conflict = Conflict::breaking(
        ConflictSubject::FormerObject,
        *owner,
        former.consumers.clone(),
    )?;
    let is_harmful = conflict.harm.is_some();
    let worst = conflict
        .consumers
        .iter()
        .filter(|it| it.is_harmed() == is_harmful);
    let mut stacks: Vec<_> = worst.map(|consumer| consumer.party.stack).collect();
    stacks.sort_unstable();
    stacks.dedup();
    let names = describe_stacks(&stacks);
    let quoted = quote(address.to_string());
    let ending = if stacks.len() == 1 { "s" } else { "" };
    let object = address.describe();
    let is_read = matches!(address, FormerAddress::Output(_))
        || conflict.consumers.iter().any(|it| it.is_read);
    let verb = if is_read { "read" } else { "use" };
    let (title, help) = match (former.change_kind, is_harmful) {
        (ObjectChange::Relabeled(row), _) => (
            format!("The next apply destroys and recreates {object} that {names} read{ending}"),
            advise_on_loss(snapshot, row),
        ),
        (ObjectChange::SecondMatch, _) => (
            format!(
                "A lookup in {names} {} because it now also matches {quoted}",
                if is_harmful { "fails" } else { "may fail" }
            ),
            Add::Update(stacks, ConsumerUpdate::NarrowLookup).into(),
        ),
        (ObjectChange::NewValue, _) => (
            format!(
                "The new value of {object} makes {names} destroy {}",
                quote(conflict.consumers.first().part.as_deref()?)
            ),
            Investigate::Plan(stacks).into(),
        ),
        (ObjectChange::Leaving, true) => (
            format!("This change removes {object} that {names} {verb}{ending}"),
            match address {
                FormerAddress::Output(name) => Add::OldOutput {
                    name: name.to_string(),
                    new_name: None,
                    consumers: stacks,
                },
                FormerAddress::Block(block) => {
                    Add::Update(stacks, ConsumerUpdate::StopUsing(block.to_string()))
                }
            }
            .into(),
        ),
        (ObjectChange::Renamed, true) => (
            format!("This change renames {object} that {names} {verb}{ending}"),
            Add::Update(stacks, ConsumerUpdate::NewName).into(),
        ),
        (ObjectChange::Gone, true) => (
            format!("{owner} no longer has {object} that {names} need{ending}"),
            Add::Update(stacks, ConsumerUpdate::CatchUp(address.to_string())).into(),
        ),
        (ObjectChange::Gone, false) if conflict.consumers.iter().all(needs_apply) => (
            format!("{names} still use{ending} the old ID of {object}"),
            Apply {
                stacks,
                time: ApplyTime::After,
            }
            .into(),
        ),
        _ if conflict.consumers.iter().all(may_be_duplicate) => (
            format!(
                "This change destroys {object} that {} may also manage",
                name_stacks(&stacks)
            ),
            Investigate::WhichStateOwns.into(),
        ),
        _ if conflict.consumers.iter().all(may_read_other_scope) => (
            format!("After this change, {names} may not find {object}"),
            Investigate::Plan(stacks).into(),
        ),
        _ => (
            format!("This change removes {object} that {names} may need"),
            Investigate::Plan(stacks).into(),
        ),
    };
    let location = locate_block(snapshot, former).or_else(|| snapshot.target_location(*owner))?;
    let is_applied = matches!(
        former.change_kind,
        ObjectChange::Gone | ObjectChange::SecondMatch | ObjectChange::NewValue
    ) && snapshot.stacks.lazy(*owner).real_state().is_some();
    let mut finding = CHECK
        .finding(location, capitalize(&title))
        .with_severity(Severity::Warning)
        .with_notes(
            is_applied
                .then(|| format!("this change to {quoted} has already been applied in {owner}")),
        )
        .with_step(help)
        .with_consumers(&conflict, describe_use)
        .with_conflict(snapshot, &conflict, vec![(*owner).into()]);
    finding.address = Some(address.to_string());
    if let ObjectChange::Relabeled(row) = former.change_kind {
        finding = finding.with_label(format!("{quoted} has a new address, but no `moved` block"));
        finding = offer_to_keep(snapshot, finding, [row]);
    }
    let mut causes = former.causes.clone();
    if causes.is_empty() {
        causes.extend(
            Anchor::own(&finding)
                .list_edits(snapshot)
                .into_iter()
                .take(1),
        );
    }
    for cause in causes {
        // No state confirms these locations anymore, so one should only be blamed if it was edited.
        add_known_site(
            &mut finding,
            snapshot.written_location(cause),
            Likelihood::Unlikely,
        );
    }
    Some(finding)
}

fn describe_use(consumer: &AffectedConsumer) -> String {
    let stack = consumer.party.stack;
    match (&consumer.uncertainty, &consumer.part) {
        (Some(HarmUncertainty::Weak(WeakUse::OnlyInState)), Some(block)) => {
            format!("the state of {stack} contains {}", quote(block))
        }
        _ if may_be_duplicate(consumer) => format!("{stack} uses the same name"),
        _ => format!("{stack} refers to it"),
    }
}

/// Whether a consumer is a data source that may be looking in a different account, because a scope
/// is unknown. The object it looks for may merely be retagged, so the title must not say that it is
/// removed.
fn may_read_other_scope(consumer: &AffectedConsumer) -> bool {
    consumer.is_read
        && consumer.uncertainty
            == Some(HarmUncertainty::Weak(WeakUse::Possible(
                Ambiguity::UnknownScope,
            )))
}

fn may_be_duplicate(consumer: &AffectedConsumer) -> bool {
    consumer.uncertainty == Some(HarmUncertainty::Weak(WeakUse::PossibleDuplicate))
}

fn needs_apply(consumer: &AffectedConsumer) -> bool {
    consumer.uncertainty == Some(HarmUncertainty::Weak(WeakUse::NeedsApply))
}

/// Locates the innermost block for the former object's address, or the line where the change
/// deleted that block.
fn locate_block(snapshot: &Snapshot, former: &FormerObject) -> Option<Location> {
    let tree = snapshot.stacks.lazy(former.owner).tree.as_ref()?;
    let locate = |node: NodeId, block: Option<&MergedBlock>, header: &[&str]| {
        if let Some(block) = block {
            return tree.editable_location(node, block.base().header_location());
        }
        let header: Vec<_> = header.iter().copied().map(Box::from).collect();
        let line = locate_deletion(snapshot, &tree.nodes()[node].module.directory, &header)?;
        snapshot.file(&line.path).is_some().then_some(line)
    };
    let address = match &former.address {
        FormerAddress::Block(address) => address,
        FormerAddress::Output(name) => {
            let block = tree.root_module().outputs.get(name);
            return locate(NodeId::ROOT, block, &["output", name]);
        }
    };
    let resource = Address::parse(address);
    let path = ModulePath::parse(address).or_else(|| Some(resource.as_ref()?.module.clone()))?;
    let mut node = NodeId::ROOT;
    for (call, _) in path.steps() {
        match tree.child(node, call) {
            Some(child) => node = child,
            None => {
                return locate(
                    node,
                    tree.nodes()[node].module.calls.get(call),
                    &["module", call],
                );
            }
        }
    }
    let Address {
        resource_type,
        name,
        ..
    } = &resource?;
    let block = tree.nodes()[node]
        .module
        .resource(Mode::Managed, resource_type, name);
    locate(node, block, &["resource", resource_type, name])
}
