//! Decides whether a resource still has a recorded id after its next apply.
//!
//! ```hcl
//! # The state has the subnet subnet-0a1b2c3d4e5f60718 for all three.
//! resource "aws_lb" "stays" { subnets = ["subnet-0a1b2c3d4e5f60718"] }
//! resource "aws_lb" "ends" { subnets = ["subnet-0f9e8d7c6b5a40312"] }
//! resource "aws_lb" "may_stay" { subnets = var.unknown_subnets }
//! ```
//!
//! An id or a name in an attribute is a *mention*. The state proves it, so it lasts until the
//! configuration or a real plan proves its end. If it ends, the stack that deletes the subnet only
//! has to wait for this apply.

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
use super::questions::{Question, find_unchanged_question};
use super::using_blocks::find_argument;

/// A recorded row that mentions an id.
struct UsingRow<'a> {
    row: &'a ResolvedRow,
    record: &'a RecordedRow,
    mention: &'a Mention,
}

/// The result of a stack's next apply for a recorded mention, as far as its configuration shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FutureUse {
    Stays,
    MayStay(Uncertainty),
    Ends,
    /// The argument does not show the id, but may still name its object.
    DependsOnObject(Box<ArgumentContent>),
    /// `ignore_changes` covers the argument, so the state can be outdated.
    Ignored,
    /// The attribute only repeats other resources.
    Echo,
    /// A data source has found the object, and asks the same question again.
    Found(Question),
}

/// The future of each recorded mention, with the location of its argument.
pub(crate) type FutureUses = FxHashMap<(RowId, Mention), (FutureUse, Option<Location>)>;

/// Whether a recorded mention lasts, and the location of its argument. `None` without
/// configuration.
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
        // A value that a limit has hidden looks like one that no longer has the id.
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

/// Decides whether one recorded mention lasts, by its block or by a real plan.
fn decide(evaluations: &Evaluations, stack: &Stack, used: &UsingRow) -> FutureUse {
    let row = used.row;
    let name = &*used.mention.attribute;
    let address = row.planned_address();
    let block = row.resource_id.map(|id| evaluations.resource(id));
    if block.is_some_and(|it| it.may_ignore_changes(&|ignored, _| ignored == name)) {
        return FutureUse::Ignored;
    }
    if address.mode == Mode::Data && is_found_object(name) {
        return decide_result(evaluations, used);
    }
    let instance = evaluations.without_defaults.resource_at(address);
    let value = instance.map(|it| evaluations.without_defaults.argument_or_blocks(&it, name));
    // A name that the block does not set is a default, or a copy from another object.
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
        // A forgotten object goes on using the id.
        (None, None) => FutureUse::Stays,
        (None, Some(_)) if row.change.identity_after == IdentityAfter::Gone => FutureUse::Stays,
        (None, Some(value)) => decide_by_argument(evaluations, stack, used, &value),
    }
}

/// Decides whether a data source keeps its result. The state proves that result until the block
/// asks another question.
fn decide_result(evaluations: &Evaluations, used: &UsingRow) -> FutureUse {
    match evaluations.find_unread_block(used.row) {
        Some(_) if evaluations.is_module_excluded(used.row.planned_address()) => FutureUse::Ends,
        Some(uncertainty) => FutureUse::MayStay(uncertainty),
        None => match find_unchanged_question(evaluations, used.row, &used.record.row) {
            Some(question) => FutureUse::Found(question),
            None => FutureUse::Ends,
        },
    }
}

/// Decides by a real plan whether a mention lasts. If the planned attribute is known and lacks the
/// id, the plan has ended the mention already.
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

/// Decides by the block whether a mention lasts. `value` is the value of its argument without the
/// defaults of variables.
fn decide_by_argument(
    evaluations: &Evaluations,
    stack: &Stack,
    used: &UsingRow,
    value: &Value,
) -> FutureUse {
    let address = used.row.planned_address();
    let mention = used.mention;
    let recorded = used.record.row.attributes.mentions.iter();
    // Providers repeat an argument in a second attribute.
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
            &evaluation.argument_or_blocks(&instance, argument),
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
