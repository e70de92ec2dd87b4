//! Decides whether a resource will still refer to another stack's object after its next apply.
//!
//! ```hcl
//! # According to the state, all three use subnet-0a1b2c3d4e5f60718.
//! resource "aws_lb" "stays" { subnets = ["subnet-0a1b2c3d4e5f60718"] }
//! resource "aws_lb" "ends" { subnets = ["subnet-0f9e8d7c6b5a40312"] }
//! resource "aws_lb" "may_stay" { subnets = var.unknown_subnets }
//! ```
//!
//! An ID or name in an attribute is called a *mention*. A mention in the state is assumed to remain
//! until the configuration or a saved plan proves otherwise. If it does go away, the stack that
//! deletes the subnet merely has to be applied after this one.

use gantrycd_identity::mention::{has_objects, is_found_object, is_hint};
use gantrycd_identity::{Mention, Mode, is_echo, is_kept_if_unset};
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::{Location, Value};
use rustc_hash::FxHashMap;

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{Action, IdentityAfter, ResolvedRow, Stack, Uncertainty};
use crate::predict::with_evaluations;

use super::argument_contents::{ArgumentContent, read_content};
use super::found_ids::has_hash;
use super::mentioned_ids::{RowMention, StackIds};
use super::questions::{Question, find_unchanged_lookup};
use super::using_blocks::find_argument;

/// A resource instance in the state, together with one of its mentions.
struct UsingRow<'a> {
    row: &'a ResolvedRow,
    record: &'a RecordedRow,
    mention: &'a Mention,
}

/// What a stack's next apply does to a mention in its state, as far as the configuration or a saved
/// plan shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FutureUse {
    Stays,
    MayStay(Uncertainty),
    Ends,
    /// The argument doesn't contain the ID, but may still refer to the object by name.
    DependsOnObject(Box<ArgumentContent>),
    /// `ignore_changes` may cover the argument, so the state may be outdated.
    Ignored,
    /// The block doesn't set the attribute. Its value is a default, or merely mirrors other
    /// resources.
    Echo,
    /// A data source found the object, and will repeat the same lookup.
    Found(Question),
}

/// The outcome of each mention in the state, with the location of its argument.
pub(crate) type FutureUses = FxHashMap<(RowId, Mention), (FutureUse, Option<Location>)>;

/// Returns what the next apply does to a mention in the state, and the location of its argument.
/// Returns `None` if the stack has no configuration.
pub fn future_use<'a>(
    stack: &'a Stack,
    used: &RowMention,
) -> Option<&'a (FutureUse, Option<Location>)> {
    let uses = stack.query_cache.get_or_init(|| {
        let stack = &stack.temporary();
        with_evaluations(stack, |it| find_future_uses(it, stack)).unwrap_or_default()
    });
    uses.get(&(used.row, used.mention.clone()))
}

fn find_future_uses(evaluations: &Evaluations, stack: &Stack) -> FutureUses {
    let mut uses = FutureUses::default();
    for RowMention { row, mention, .. } in StackIds::new(stack).mentions {
        let Some(record) = stack.record(row) else {
            continue;
        };
        let resolved = &stack.rows[row];
        let used = UsingRow {
            row: resolved,
            record,
            mention: &mention,
        };
        let future = decide(evaluations, stack, &used);
        let location = resolved.resource_id.and_then(|id| {
            let location = find_argument(evaluations.resource(id), &mention.attribute)?;
            evaluations.tree.editable_location(id.module_node, location)
        });
        uses.insert((row, mention), (future, location));
    }
    if evaluations.has_truncated_values() {
        // A value that was truncated by a limit is indistinguishable from one that no longer
        // contains the ID.
        for ((row, mention), (future, _)) in &mut uses {
            if matches!(future, FutureUse::Ends | FutureUse::DependsOnObject(_)) {
                let argument = format!(
                    "{}.{}",
                    stack.rows[*row].planned_address(),
                    mention.attribute
                );
                *future = FutureUse::MayStay(Uncertainty::UnknownArgument(argument.into()));
            }
        }
    }
    uses
}

/// Decides whether one mention in the state remains, based on its block or on a saved plan.
fn decide(evaluations: &Evaluations, stack: &Stack, used: &UsingRow) -> FutureUse {
    let row = used.row;
    let name = &*used.mention.attribute;
    let address = row.planned_address();
    let block = row.resource_id.map(|id| evaluations.resource(id));
    if block.is_some_and(|it| it.may_ignore_path(name)) {
        return FutureUse::Ignored;
    }
    if address.mode == Mode::Data && is_found_object(name) {
        return decide_result(evaluations, used);
    }
    let instance = evaluations.without_defaults.resource_at(address);
    let value = instance.map(|it| {
        evaluations
            .without_defaults
            .argument_without_ignored(&it, name)
    });
    // If the block doesn't set a name, the value in the state is a default or was copied from
    // another object.
    let is_copy = is_echo(&address.resource_type, name)
        || !used.mention.is_id() && !is_kept_if_unset(&address.resource_type, name);
    if is_hint(&address.resource_type, name)
        && value.as_ref().is_some_and(Value::is_null)
        && has_objects(&address.resource_type)
    {
        return FutureUse::Stays;
    }
    if is_copy && value.as_ref().is_some_and(Value::is_null) {
        return FutureUse::Echo;
    }
    if stack.saved_plan().is_some() && address.mode == Mode::Managed {
        return decide_by_plan(evaluations, stack, used, value);
    }
    match (evaluations.find_unread_block(row), value) {
        (Some(_), _) if evaluations.is_module_excluded(address) => FutureUse::Ends,
        (Some(uncertainty), _) => FutureUse::MayStay(uncertainty),
        (None, _) if evaluations.is_excluded_by_default(row) && evaluations.accepts(false) => {
            FutureUse::Ends
        }
        // An object that is only removed from the state keeps using the ID.
        (None, None) => FutureUse::Stays,
        (None, Some(_)) if row.change.identity_after == IdentityAfter::Gone => FutureUse::Stays,
        (None, Some(value)) => decide_by_argument(evaluations, stack, used, &value),
    }
}

/// Decides whether a data source keeps its result. The result in the state is trusted until the
/// block looks up something else.
fn decide_result(evaluations: &Evaluations, used: &UsingRow) -> FutureUse {
    match evaluations.find_unread_block(used.row) {
        Some(_) if evaluations.is_module_excluded(used.row.planned_address()) => FutureUse::Ends,
        Some(uncertainty) => FutureUse::MayStay(uncertainty),
        None => match find_unchanged_lookup(evaluations, used.row, &used.record.row) {
            Some(question) => FutureUse::Found(question),
            None => FutureUse::Ends,
        },
    }
}

/// Uses a saved plan to decide whether a mention remains. If the planned attribute is known and
/// lacks the ID, `StackIds` has already marked the mention as removed.
fn decide_by_plan(
    evaluations: &Evaluations,
    stack: &Stack,
    used: &UsingRow,
    value: Option<Value>,
) -> FutureUse {
    let changes = || stack.saved_plan().into_iter().flat_map(|it| &it.changes);
    let is_changed = matches!(used.row.change.action, Action::Update | Action::Replace);
    let after = changes()
        .take_while(|_| is_changed)
        .find(|change| change.address == used.row.address)
        .and_then(|change| change.after.as_ref());
    if after.is_none_or(|after| after.row.attributes.mentions.contains(used.mention))
        || has_id(evaluations.with_defaults, used, &used.mention.attribute)
    {
        FutureUse::Stays
    } else if let Some(value) = value.filter(|value| !value.is_wholly_known()) {
        decide_by_argument(evaluations, stack, used, &value)
    } else {
        FutureUse::MayStay(used.unknown_argument())
    }
}

/// Uses the resource's block to decide whether a mention remains. `value` is the argument's value,
/// evaluated without variable defaults.
fn decide_by_argument(
    evaluations: &Evaluations,
    stack: &Stack,
    used: &UsingRow,
    value: &Value,
) -> FutureUse {
    let address = used.row.planned_address();
    let mention = used.mention;
    let recorded = used.record.row.attributes.mentions.iter();
    // Providers often copy an argument into a second attribute, so check every attribute that holds
    // this ID.
    let mut names = recorded.filter(|other| other.id == mention.id);
    if names.any(|other| has_id(evaluations.with_defaults, used, &other.attribute)) {
        return if evaluations.is_declared(address) || evaluations.accepts(false) {
            FutureUse::Stays
        } else {
            FutureUse::MayStay(Uncertainty::UnknownInstances(address.to_string().into()))
        };
    }
    if value.is_null() && is_kept_if_unset(&address.resource_type, &mention.attribute) {
        return FutureUse::Stays;
    }
    FutureUse::DependsOnObject(read_content(evaluations, stack, address, mention, value).into())
}

fn has_id(evaluation: &Evaluation, used: &UsingRow, argument: &str) -> bool {
    let instance = evaluation.resource_at(used.row.planned_address());
    instance.is_some_and(|instance| {
        has_hash(
            &evaluation.argument_without_ignored(&instance, argument),
            used.mention.id,
        )
    })
}

impl UsingRow<'_> {
    fn unknown_argument(&self) -> Uncertainty {
        let address = self.row.planned_address();
        let name = &self.mention.attribute;
        Uncertainty::UnknownArgument(format!("{address}.{name}").into())
    }
}
