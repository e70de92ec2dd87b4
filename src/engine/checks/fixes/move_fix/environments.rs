//! Detects a move between workspaces on one side and a directory per environment on the other.
//!
//! `logs@dev` and `logs@prod` share their files. If they pair with the directories `dev` and
//! `prod`, finishing one pair would also import or forget the resource in the other workspace.

use std::collections::BTreeSet;

use gantrycd_analysis::{StackMove, stack_moves};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;

use super::{DirectoryMove, directories};

/// The stack of a move whose directory also pairs with a third one, or may do so.
pub(super) fn find_split(all: &DirectoryMove, found: &StackMove) -> Option<StackId> {
    let snapshot = all.snapshot;
    let [from, to] = all.directories();
    let imported: BTreeSet<_> = found.objects.iter().map(|it| &it.new_address).collect();
    let forgotten: BTreeSet<_> = found
        .objects
        .iter()
        .map(|it| snapshot.address(found.old_row(it)))
        .collect();
    for other in stack_moves(snapshot) {
        if other.from == found.from || other.to == found.to {
            continue;
        }
        let [other_from, other_to] = directories(snapshot, other);
        let mut objects = other.objects.iter();
        match (other_from == from, other_to == to) {
            (false, true) if objects.any(|it| imported.contains(&it.new_address)) => {
                return Some(found.to);
            }
            (true, false)
                if objects.any(|it| forgotten.contains(snapshot.address(other.old_row(it)))) =>
            {
                return Some(found.from);
            }
            _ => {}
        }
    }
    may_strand_environment(all, found).then_some(found.from)
}

/// Whether an environment whose state wasn't fetched may forget an object that nobody imports.
fn may_strand_environment(all: &DirectoryMove, found: &StackMove) -> bool {
    let [old, new] = [found.from, found.to].map(|id| all.snapshot.stacks.lazy(id));
    if old.origin.suffix().is_none() || new.origin.suffix().is_some() {
        return false;
    }
    let is_sibling = |it: &&LazyStack| {
        it.directory == old.directory && it.id != old.id && it.origin.suffix().is_some()
    };
    let siblings: Vec<_> = all.stacks().filter(is_sibling).collect();
    siblings.is_empty() || siblings.iter().any(|it| !it.knows_all_rows())
}
