//! Changes the name of an output in the stacks that read it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::base::text::join_briefly;
use crate::base::text::nearest::nearest;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::checks::finding::FixData;
use crate::engine::claims::MissingOutput;
use crate::engine::plan::{Action, Stack};
use crate::inputs::project::{NodeId, StackId, StateAddress};
use crate::language::eval::Location;

use super::{Edit, Fix, conflict_fixes};

/// The line of an open file at which the user deleted or renamed the output.
fn deletion_location(snapshot: &Snapshot, output: &MissingOutput) -> Option<Location> {
    let root = snapshot.stacks.get(output.owner)?.module()?;
    snapshot.deleted_block_location(&root.directory, &["output", &output.name])
}

/// The location of the user's edit in an open file: the header of the renamed output, or else the line
/// of the deleted one.
pub(in crate::engine::checks) fn edit_location(
    snapshot: &Snapshot,
    output: &MissingOutput,
) -> Option<Location> {
    let line = deletion_location(snapshot, output)?;
    let renamed = find_new_name(snapshot, output).and_then(|name| {
        snapshot
            .block_at(&line)
            .filter(|block| block.block().label() == Some(name))
    });
    Some(renamed.map_or(line, |block| block.header_location()))
}

/// The new name of an output that was probably renamed.
pub(in crate::engine::checks) fn find_new_name<'a>(
    snapshot: &'a Snapshot,
    output: &MissingOutput,
) -> Option<&'a str> {
    let owner = snapshot.stacks.get(output.owner)?;
    // An output may be deleted with its object. Its readers must not get another value instead.
    let destroys = (owner.rows.iter()).any(|row| row.change.action == Action::Destroy);
    let unrecorded = owner.outputs.unrecorded.iter().map(|name| name.as_str());
    let names = Vec::from_iter(unrecorded.filter(|it| !destroys || are_related(&output.name, it)));
    let in_place = deletion_location(snapshot, output).and_then(|line| snapshot.block_at(&line));
    let in_place = in_place.and_then(|block| {
        let header = Some(block.block()).filter(|header| header.keyword == "output")?;
        names
            .iter()
            .copied()
            .find(|name| header.label() == Some(name))
    });
    if !output.is_recorded {
        // The next block also takes the place of a deleted one. If it has readers, it is not new.
        return in_place.filter(|name| {
            !snapshot
                .claims
                .output_readers(&output.state)
                .contains_key(name)
        });
    }
    match names[..] {
        [only] => Some(only),
        _ => in_place.or_else(|| Some(nearest(&output.name, names)?.word)),
    }
}

/// Whether two names have a common word, besides a short ending such as `id`.
fn are_related(old: &str, new: &str) -> bool {
    let words = |name| str::split(name, ['_', '-']);
    let is_ending = |word: &str| word.len() <= 3 && old.ends_with(word) && new.ends_with(word);
    words(old).any(|word| !is_ending(word) && words(new).any(|other| other == word))
}

/// The output that the readers probably mean.
pub(in crate::engine::checks) fn suggest_name<'a>(
    snapshot: &'a Snapshot,
    output: &MissingOutput,
) -> Option<&'a str> {
    let planned = snapshot.stacks.get(output.owner)?.outputs.planned();
    find_new_name(snapshot, output).or_else(|| Some(nearest(&output.name, planned)?.word))
}

/// The fixes of a finding about a broken reader.
pub(in crate::engine::checks) fn reader_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let fixes = output_fix(snapshot, finding).into_iter();
    fixes.chain(conflict_fixes(snapshot, finding)).collect()
}

/// The fix of a finding about an output, in its owner or in a reader.
fn output_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let output = finding.conflict.as_ref()?.missing_output();
    let output = output.filter(|output| output.shape_change.is_none())?;
    let stack = snapshot.stacks.get(finding.stack()?)?;
    let is_read = !stack.reads_at(&finding.location).is_empty();
    let is_shared = finding.fix_data != FixData::WithoutSharedFix;
    let for_all = is_shared.then(|| rename_fix(snapshot, output)).flatten();
    for_all.or_else(|| {
        is_read.then(|| spelling_fix(snapshot, output, stack, &finding.location.path))?
    })
}

/// Changes all references in one file, because an editor shows one finding for them.
fn spelling_fix(
    snapshot: &Snapshot,
    output: &MissingOutput,
    reader: &Stack,
    path: &Path,
) -> Option<Fix> {
    let name = suggest_name(snapshot, output)?;
    let reads = reader.reads_of_output(&output.state, &output.name);
    let mut locations = BTreeSet::from_iter(reads.map(|read| &read.location));
    locations.retain(|location| *location.path == *path && can_rename(snapshot, location, name));
    let edits = Vec::from_iter(locations.into_iter().map(|it| Edit::new(it.clone(), name)));
    (!edits.is_empty()).then(|| Fix::new(format!("Change to {name}"), edits))
}

/// The states that lose an output through the user's edit, each with its owner. Several stacks can
/// have the edited module as their root.
fn edited_states<'a>(
    snapshot: &'a Snapshot,
    output: &'a MissingOutput,
) -> BTreeSet<(StackId, &'a StateAddress)> {
    let file = deletion_location(snapshot, output).and_then(|line| snapshot.file(&line.path));
    let nodes = file
        .into_iter()
        .flat_map(|file| snapshot.nodes_of_file(file));
    let mut states = BTreeSet::from([(output.owner, &*output.state)]);
    for root in nodes.filter(|node| node.node == NodeId::ROOT) {
        let facts = snapshot.claims.facts(root.stack);
        if facts.outputs.seems_to_lack(&output.name) {
            states.extend(facts.state.addresses().map(|state| (root.stack, state)));
        }
    }
    states
}

fn rename_fix(snapshot: &Snapshot, output: &MissingOutput) -> Option<Fix> {
    let name = find_new_name(snapshot, output)?;
    let reads = edited_states(snapshot, output)
        .into_iter()
        .flat_map(|(owner, state)| {
            let readers = snapshot.claims.states.readers(state).iter();
            readers
                .map(|reader| &snapshot.stacks[*reader])
                .filter(move |reader| reader.state_address.as_ref() != Some(state))
                .flat_map(move |reader| reader.reads_of_output(state, &output.name))
                .map(move |read| (owner, &read.location))
        });
    let (owners, locations): (BTreeSet<_>, BTreeSet<_>) = reads.unzip();
    // Several readers may link to one file.
    let edited: BTreeSet<_> = locations
        .into_iter()
        .filter(|location| can_rename(snapshot, location, name))
        .map(|location| {
            Location::new(
                &snapshot.resolve_symlink(&location.path).into(),
                location.span,
            )
        })
        .collect();
    let (old, owners) = (&output.name, join_briefly(owners.len(), owners));
    let title = format!("Update the readers of {old} to {name} (apply {owners} first)");
    let edits = Vec::from_iter(edited.into_iter().map(|location| Edit::new(location, name)));
    (!edits.is_empty()).then(|| Fix::new(title, edits))
}

/// Whether a name is written at a location, and each state that is read there has the new name. A
/// shared module can read another state in each stack.
fn can_rename(snapshot: &Snapshot, location: &Location, name: &str) -> bool {
    let path = snapshot.resolve_symlink(&location.path);
    let links = snapshot
        .symlinks
        .iter()
        .filter(|(_, target)| ***target == *path);
    let names = links.map(|(link, _)| link.clone()).chain([Arc::from(path)]);
    let locations: Vec<_> = names
        .map(|name| Location::new(&name, location.span))
        .collect();
    let file = snapshot.file(&location.path);
    let stacks = file
        .map(|file| snapshot.stacks_of(file))
        .unwrap_or_default();
    let mut reads = stacks.into_iter().flat_map(|stack| {
        let stack = &snapshot.stacks[stack];
        locations
            .iter()
            .flat_map(move |location| stack.reads_at(location))
    });
    reads.all(|read| {
        let mut owners = snapshot.claims.states.owners(&read.state).iter();
        read.is_literal
            && owners.any(|owner| {
                let action = snapshot.claims.facts(*owner).outputs.actions.get(name);
                action.is_some_and(|action| *action != Action::Destroy)
            })
    })
}
