//! Finds the names that an object loses in the next apply even though its block remains. The code
//! calls these *ended* names.
//!
//! ```hcl
//! # Before the edit, the name was "shop-web".
//! resource "pagerduty_service" "shop" { name = "shop-frontend" }
//! ```
//!
//! After the apply, a stack that still uses the old name finds no service. It doesn't matter
//! whether the provider renames or replaces the object, so this needs no per-type rule and works
//! for any provider.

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

/// Lists the names that objects lose in the next apply, sorted by row. Returns nothing for a saved
/// plan, whose changes are checked by [`removes_name`] instead.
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
                    || is_regenerated_from_prefix(row, old)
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
        // The provider derives its other names from the configured ones, so those may be lost too.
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

/// Lists the objects in the state that will be renamed, assuming that variables take their
/// defaults.
pub(crate) fn list_likely_renamed(evaluations: &Evaluations) -> Vec<Address> {
    let guesses = Guesses::new(evaluations);
    let mut renamed = Vec::new();
    for record in evaluations.stack.records() {
        let address = &record.row.address;
        let names = list_written_names(&record.row);
        if address.mode == Mode::Managed
            && names.iter().any(|name| name.form != NameForm::Generated)
            // If the name is part of the ID, the plan already reports its uncertainty.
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

/// Whether the block sets a different name at the path of `old`, and no longer sets `old` anywhere.
fn has_other_text(old: &OwnName, new: &[OwnName]) -> bool {
    let mut in_place = new.iter().filter(|name| name.path == old.path).peekable();
    in_place.peek().is_some()
        && new.iter().all(|name| name.id != old.id)
        // A name built from other unknown values may turn out to be the old name.
        && in_place.all(|name| name.form.is_comparable_with(old.form))
}

/// Whether the object is replaced because the matching `_prefix` argument changed, so that the
/// provider generates a new name.
fn is_regenerated_from_prefix(row: &ResolvedRow, old: &OwnName) -> bool {
    matches!(
        row.change.reason(),
        Some(PlanReason::Replaced(changed)) if changed.strip_suffix("_prefix") == Some(&*old.path)
    )
}

/// Whether the name in the `id` attribute stays the same when another name changes. This needs
/// checking because a generated ID without digits looks like a configured name.
fn outlasts_rename(row: &ResolvedRow, id: &OwnName) -> bool {
    // A single word can't contain another name. If the provider has a replacement table, that table
    // already detects every edit that changes an ID.
    !row.change.action.removes_object()
        && (id.form == NameForm::Word
            || ReplacementTable::for_type(&row.address.resource_type).is_some())
}

/// Returns a resource instance's names, each with the path at which an edit would change it. If a
/// DNS record's `name` equals its `fqdn`, only `fqdn` was stored, so its path is changed to `name`.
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

/// Whether a DNS record's new name is its recorded name without the trailing labels. That needn't
/// be a rename, because the provider appends the zone.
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

/// Whether a resource instance's names may change. If the object is kept, names that are part of
/// its ID can be skipped, since the planner has already found them unchanged.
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

/// Whether the configuration proves that the object loses `name` in the next apply.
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
        return part.is_removed(id, name.id, &value) && !resource.block.may_ignore_path(&name.path)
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
        // The block doesn't set this name, so the provider generated it (from a prefix, for
        // example) and will generate another for the replacement.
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

/// Whether an update or replacement in a saved plan makes the object lose `name`.
pub(super) fn removes_name(change: &ResourceChange, name: &OwnName) -> bool {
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
    // A plan lists the names of the object's remaining parts even if their other attributes are
    // unknown.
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
    // A plan still shows the old name in `id`, even though the apply changes both.
    let is_outdated = |new: &OwnName| new.path == "id" && name.path != "id";
    after
        .row
        .attributes
        .names
        .iter()
        .all(|new| new.id != name.id || is_outdated(new))
}
