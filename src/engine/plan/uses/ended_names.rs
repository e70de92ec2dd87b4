//! Finds the names that an object gives up although its block stays.
//!
//! ```hcl
//! # Before the edit, the name was "shop-web".
//! resource "pagerduty_service" "shop" { name = "shop-frontend" }
//! ```
//!
//! A stack that has the old name finds no service afterwards. It does not matter whether the
//! provider renames or replaces the object. So this needs no rule, and works for each provider.

use std::borrow::Cow;
use std::cell::LazyCell;

use gantrycd_identity::mention::{NameForm, OwnName, PlainName, ReferringType};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::replacement::ReplacementTable;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, IdHash, Mode, ResourceType, StateRow};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::saved_plan::{ResourceAction, ResourceChange};

use crate::evaluation::{BlockInstance, Evaluations, Guesses};
use crate::model::{Action, PlanReason, ResolvedRow, StackPlan};

/// Lists the names that the next apply ends, sorted by row. The list is empty for a real plan,
/// which has them in its changes.
pub(crate) fn find_ended_names(
    evaluations: &Evaluations,
    plan: &StackPlan,
) -> Vec<(RowId, IdHash)> {
    let stack = evaluations.stack;
    let mut ended = Vec::new();
    if stack.saved_plan().is_some() {
        return ended;
    }
    let guesses = LazyCell::new(|| Guesses::new(evaluations));
    for ((id, record), row) in stack.records_enumerated().zip(&plan.rows) {
        let recorded = &record.row;
        let is_replaced = row.change.action == Action::Replace;
        let Some(block) = row.resource_id.map(|id| evaluations.resource(id)) else {
            continue;
        };
        if recorded.address.mode == Mode::Data
            || !may_change_names(row, recorded, stack.assumed.is_some())
        {
            continue;
        }
        let names = list_written_names(recorded);
        let mut lost = Vec::new();
        if stack.assumed.is_some() {
            let new = evaluations.configured_names(&guesses, row.planned_address(), block);
            lost.extend(names.iter().filter(|old| {
                has_other_text(old, &new) && !block.may_ignore_path(&old.path)
                    || gets_prefix(row, old)
            }));
        } else if evaluations.find_unread_block(row).is_none()
            && let Some(resource) = evaluations
                .without_defaults
                .instance_at(row.planned_address(), block)
        {
            lost.extend(
                names
                    .iter()
                    .filter(|name| is_ended(evaluations, (row, recorded), &resource, name)),
            );
        }
        if !lost.is_empty()
            && let Some(resource) = evaluations.with_defaults.resource_at(row.planned_address())
            && may_omit_zone(
                recorded,
                evaluations
                    .with_defaults
                    .argument(&resource, "name")
                    .as_text(),
            )
        {
            continue;
        }
        // The provider builds its other names from the given ones.
        let is_renamed = lost.iter().any(|name| name.form != NameForm::Generated);
        if is_renamed || is_replaced {
            let follows = |name: &&OwnName| match name.form {
                NameForm::Generated => is_replaced,
                _ if name.path == "id" && outlasts_rename(row, name) => false,
                _ if name.path.ends_with("_id") => is_replaced && !is_argument(block, name),
                _ => is_renamed && !is_argument(block, name),
            };
            lost.extend(names.iter().filter(follows));
        }
        ended.extend(lost.into_iter().map(|name| (id, name.id)));
    }
    ended.sort_unstable();
    ended.dedup();
    ended
}

/// The recorded objects that get another name if the defaults count.
pub(crate) fn list_likely_renamed(evaluations: &Evaluations) -> Vec<Address> {
    let guesses = Guesses::new(evaluations);
    let mut renamed = Vec::new();
    for record in evaluations.stack.records() {
        let address = &record.row.address;
        let names = list_written_names(&record.row);
        if address.mode == Mode::Managed
            && names.iter().any(|name| name.form != NameForm::Generated)
            // The plan shows its doubt about a name in an id.
            && ResourceType::find(&address.resource_type).recorded_names(&record.row).is_empty()
            && let Some(id) = evaluations.find_resource(address)
        {
            let new = evaluations.configured_names(&guesses, address, evaluations.resource(id));
            if names.iter().any(|old| has_other_text(old, &new)) {
                renamed.push(address.clone());
            }
        }
    }
    renamed
}

/// Whether a block now writes other names in the place of an old one.
fn has_other_text(old: &OwnName, new: &[OwnName]) -> bool {
    let is_guess = |name: &OwnName| matches!(name.form, NameForm::Guessed(_));
    let mut in_place = new.iter().filter(|name| name.path == old.path).peekable();
    in_place.peek().is_some()
        && new.iter().all(|name| name.id != old.id)
        // An unknown value may give the known name again.
        && (is_guess(old) || !in_place.any(is_guess))
}

/// Whether the provider builds the name of the new object from a prefix.
fn gets_prefix(row: &ResolvedRow, old: &OwnName) -> bool {
    matches!(row.change.reason(), Some(PlanReason::Replaced(changed)) if changed.strip_suffix("_prefix") == Some(&*old.path))
}

/// Whether the name `id` stays while another name changes. Without a digit, a generated id has the
/// form of a given name.
fn outlasts_rename(row: &ResolvedRow, id: &OwnName) -> bool {
    // A single word contains no other name, and the tables of a cloud show each edit that ends an id.
    !row.change.action.removes_object()
        && (id.form == NameForm::Word
            || ReplacementTable::for_type(&row.address.resource_type).is_some())
}

/// The names of a row, each with the path at which an edit shows. If the `name` of a DNS record
/// equals its `fqdn`, the row has only the second one.
fn list_written_names(recorded: &StateRow) -> Cow<'_, [OwnName]> {
    let mut names = recorded.own_names();
    if ResourceType::find(&recorded.address.resource_type).is_dns_record
        && names.iter().all(|name| name.path != "name")
        && let Some(copy) = names.iter().position(|name| name.path == "fqdn")
    {
        names.to_mut()[copy].path = "name".into();
    }
    names
}

/// Whether a DNS record now has only the start of its recorded name. The provider adds the zone.
fn may_omit_zone(recorded: &StateRow, new_name: Option<&str>) -> bool {
    let old_name = OverlapType::recorded_reference(&recorded.attributes, "name");
    ResourceType::find(&recorded.address.resource_type).is_dns_record
        && old_name
            .zip(new_name)
            .is_some_and(|(old, new)| old.starts_with(&format!("{new}.")))
}

fn is_argument(block: &MergedBlock, name: &OwnName) -> bool {
    let (argument, _) = split_path(&name.path);
    block.attribute(argument).is_some() || block.has_blocks(&[argument])
}

/// Whether a row may get other names. If its object stays, the names in its id do not count: the
/// planner has compared them, and found them equal.
fn may_change_names(row: &ResolvedRow, recorded: &StateRow, is_assumed: bool) -> bool {
    match row.change.action {
        Action::Replace | Action::Rename => true,
        Action::Keep | Action::Update | Action::Unknown => {
            let mut names = recorded.attributes.names.iter();
            let known = ResourceType::find(&recorded.address.resource_type);
            let has_part =
                |name: &OwnName| known.parts.iter().any(|part| part.argument() == name.path);
            row.keeps_object()
                && (names.clone().any(has_part)
                    || names.any(|name| name.form != NameForm::Generated)
                        && (is_assumed || known.recorded_names(recorded).is_empty()))
        }
        Action::Create | Action::Import | Action::Destroy | Action::Forget => false,
    }
}

fn is_ended(
    evaluations: &Evaluations,
    (row, recorded): (&ResolvedRow, &StateRow),
    resource: &BlockInstance,
    name: &OwnName,
) -> bool {
    let (argument, _) = split_path(&name.path);
    let known = ResourceType::find(&row.address.resource_type);
    let mut parts = known.parts.iter();
    if let Some((part, id)) = parts
        .find(|part| part.argument() == name.path)
        .zip(recorded.attributes.full_id())
    {
        let value = evaluations
            .without_defaults
            .argument_or_blocks(resource, argument);
        let is_edited = |setting| {
            let old = OverlapType::recorded_reference(&recorded.attributes, setting);
            let new = evaluations.without_defaults.argument(resource, setting);
            let texts = old.zip(new.as_text().filter(|text| !text.is_empty()));
            texts.is_some_and(|(old, new)| !old.eq_ignore_ascii_case(new))
                && !resource.block.may_ignore_path(setting)
        };
        return part.is_removed(id, name.id, &value) && !resource.block.may_ignore_path(argument)
            || known.part_settings(part).any(is_edited);
    }
    if matches!(
        row.change.reason(),
        Some(PlanReason::Replaced(changed) | PlanReason::Renamed(changed)) if changed == &*name.path
    ) {
        return true;
    }
    let is_replaced = row.change.action == Action::Replace;
    if !is_argument(resource.block, name) {
        // The provider has built it from a prefix, and gives the new object another one.
        let rules = ReferringType::new(Mode::Managed, &row.address.resource_type);
        return is_replaced && rules.is_usual_name(argument);
    }
    let value = evaluations
        .without_defaults
        .argument_at(resource, &name.path);
    let new = value
        .to_visible_text()
        .and_then(|text| PlainName::find(&text));
    new.is_some_and(|new| new.id != name.id) && !resource.block.may_ignore_path(&name.path)
}

/// Whether an update or replacement ends a name of its object.
pub(super) fn ends_name(change: &ResourceChange, name: &OwnName) -> bool {
    let Some(after) = &change.after else {
        return false;
    };
    let new_name = OverlapType::recorded_reference(&after.row.attributes, "name");
    if change
        .before
        .as_ref()
        .is_some_and(|before| may_omit_zone(&before.row, new_name))
    {
        return false;
    }
    let mut unknown = after.unknown_attributes.iter();
    // A plan names the remaining parts, although their other attributes are unknown.
    let mut parts = ResourceType::find(&change.address.resource_type)
        .parts
        .iter();
    let lists_parts = parts.any(|part| part.argument() == name.path)
        && after
            .row
            .attributes
            .names
            .iter()
            .any(|new| new.path == name.path);
    if !lists_parts && unknown.any(|it| **it == *split_path(&name.path).0) {
        return change.action == ResourceAction::Replace;
    }
    // A plan repeats the old name in `id`, although the apply changes both.
    let is_outdated = |new: &OwnName| new.path == "id" && name.path != "id";
    after
        .row
        .attributes
        .names
        .iter()
        .all(|new| new.id != name.id || is_outdated(new))
}
