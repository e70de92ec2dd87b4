//! Detects moves that can't be finished automatically because one side uses workspaces for its
//! environments and the other uses a directory for each.
//!
//! For example, the workspaces `logs@dev` and `logs@prod` share their files. If their resources
//! move to or from separate `dev` and `prod` directories, the `import` or `removed` blocks written
//! for one environment would also take effect in the other.

use std::collections::BTreeSet;

use gantrycd_analysis::{StackMove, stack_moves};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;

use super::{DirectoryMove, directories};

/// Returns the stack in `found` whose directory also moves the same addresses to or from a third
/// directory, or may need to.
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

/// Whether another environment in the old directory, whose state we don't have, might forget an
/// object that no stack imports.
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
