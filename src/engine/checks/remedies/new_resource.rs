//! Advice for a resource that is about to create an object which another resource already manages,
//! such as a second bucket with the same name.
//!
//! The usual advice is to choose another name, so most of this file works out which of the
//! identifying arguments the user could reasonably change.

use std::collections::BTreeSet;

use gantrycd_analysis::{Snapshot, is_added_by_change};
use gantrycd_claims::RowRef;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

use super::target::{are_workspaces, find_block};
use crate::model::steps::{Alternative, Investigate, Revision, Step, Target};

/// Returns the resource that the change adds to a duplicate, provided that it has yet to be created
/// and all the others exist in the base revision.
pub(crate) fn find_newcomer(snapshot: &Snapshot, rows: &[RowRef]) -> Option<RowRef> {
    let mut added = rows
        .iter()
        .copied()
        .filter(|row| is_added_by_change(snapshot, *row));
    match (added.next(), added.next()) {
        (Some(row), None) if snapshot.row(row).change.action == Action::Create => Some(row),
        _ => None,
    }
}

/// Suggests another name for the resource. A setting such as a bucket policy has no name of its
/// own, so we suggest merging it into the resource in `owner` instead. `arguments` are the
/// arguments that identify the object.
pub(crate) fn advise_on_new_resource(
    snapshot: &Snapshot,
    row: RowRef,
    arguments: impl Iterator<Item = &'static str>,
    owner: StackId,
    alternative: Option<Alternative>,
) -> Step {
    if row.stack.is_elsewhere() {
        return Investigate::AskOwners(row.stack).into();
    }
    let target = Target::for_row(snapshot, row);
    if snapshot.stack(row).record(row.row).is_some() {
        // The edit renames an existing object. Any other new name would force replacement too, so
        // suggest reverting.
        return target.revise(Revision::RevertName).into();
    }
    // Switching to a data source would affect every instance of a shared block.
    let mut alternative = alternative.filter(|_| !target.is_shared);
    if are_workspaces(snapshot, row.stack, owner) {
        alternative = Some(Alternative::WorkspaceName);
    }
    let names = select_names(snapshot, row, arguments);
    let revision = if names.is_empty() {
        Revision::MergeInto(owner)
    } else {
        Revision::Rename(names, alternative)
    };
    target.revise(revision).into()
}

/// Narrows `arguments` down to those that are set in the block and that the user can choose freely,
/// as opposed to those that select a parent or a kind of object.
fn select_names(
    snapshot: &Snapshot,
    row: RowRef,
    arguments: impl Iterator<Item = &'static str>,
) -> Vec<String> {
    let arguments: Vec<_> = arguments.collect();
    // The other arguments select the object that the resource is meant to modify, such as a
    // Kubernetes object or a firewall.
    if let Some(name) = arguments
        .iter()
        .find(|it| matches!(**it, "field_manager" | "priority"))
    {
        return vec![(*name).to_owned()];
    }
    let block = find_block(snapshot, row);
    let resource_type = &snapshot.address(row).resource_type;
    let known = OverlapType::find(resource_type);
    let selects_parent = |name: &str| {
        let mut rules = known
            .iter()
            .flat_map(|known| &known.rules)
            .map(|id| id.rule());
        rules.any(|rule| rule.role == OverlapRole::Content && rule.is_named_by(name))
    };
    let mut names: BTreeSet<_> = arguments
        .into_iter()
        .filter(|name| block.is_none_or(|it| it.locate_argument(name).is_some()))
        .filter(|name| !selects_parent(name))
        .collect();
    // Prefer a name, which is easier to change than an accompanying path or type.
    if names.iter().any(|name| name.ends_with("name")) {
        names.retain(|name| name.ends_with("name"));
    }
    let is_fixed = |name: &str| selects_kind(name) || selects_other_object(resource_type, name);
    if !names
        .iter()
        .all(|name| is_fixed(name) && name.ends_with("name"))
    {
        names.retain(|name| !is_fixed(name));
    }
    names.into_iter().map(String::from).collect()
}

/// Whether an argument determines what kind of object this is or how it's applied, so that nobody
/// would change it just to resolve a conflict.
fn selects_kind(argument: &str) -> bool {
    const WORDS: [&str; 10] = [
        "kind",
        "type",
        "protocol",
        "asn",
        "phase",
        "transport",
        "enabled",
        "subresource",
        "authorization",
        "apply",
    ];
    let mut words = argument.split(['_', '.']);
    words.any(|word| WORDS.contains(&word))
}

/// Whether an argument holds the ID of another object, as opposed to the resource's own, like a
/// secret's `secret_id`.
fn selects_other_object(resource_type: &str, argument: &str) -> bool {
    let noun = argument
        .strip_suffix("_id")
        .or_else(|| argument.strip_suffix("_ids"));
    noun.is_some_and(|noun| !resource_type.ends_with(noun))
}
