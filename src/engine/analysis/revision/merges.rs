//! Finds the stacks that a change deletes, and whose blocks it gives to another stack.

use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{BlockLikeness, resources_lacking_import};

use crate::harm::stack_moves::allows_new_object;

use super::Snapshot;

/// A deleted stack without a known state, and a stack that gets some of its blocks.
pub struct MergedStack {
    /// Only the older revision has it.
    pub from: StackId,
    pub to: StackId,
    /// The resources that `to` creates, because they have no `import` block. Those with data come first.
    pub created: Vec<Address>,
}

/// With a state, a deleted stack is the source of a [move](Snapshot::stack_moves) instead.
pub fn find_merged_stacks(snapshot: &Snapshot) -> Vec<MergedStack> {
    let mut merged = Vec::new();
    let Some(revision) = &snapshot.revision else {
        return merged;
    };
    for (&(from, to), blocks) in &revision.pasted {
        let has_state = snapshot
            .stacks
            .get_lazy(from)
            .is_some_and(|it| it.knows_all_rows());
        // A whole stack that moves needs its state, and no imports.
        let is_inherited = revision.heirs(from).contains(&to) && !snapshot.knows_all_rows(to);
        if revision.successor(from).is_some() || has_state || is_inherited {
            continue;
        }
        let stack = &snapshot.stacks[to];
        if !stack.completeness.is_deployed() || !stack.completeness.is_root_module() {
            continue;
        }
        let mut created = resources_lacking_import(stack);
        created.retain(|address| {
            (blocks.iter()).any(|it| it.likeness >= BlockLikeness::Likely && it.declares(address))
                && !allows_new_object(snapshot, to, address)
        });
        created.sort_by_key(|it| !ResourceType::find(&it.resource_type).is_irreplaceable());
        if !created.is_empty() {
            merged.push(MergedStack { from, to, created });
        }
    }
    merged
}

impl MergedStack {
    pub fn describe_remedy(&self, revision: &str) -> String {
        format!(
            "the import ids need the state of {}. Restore its directory with only the `terraform` and \
             `provider` blocks, fetch its state, and run `gantrycd-ls finish-move --since {revision}`. \
             Delete the directory after both applies",
            self.from
        )
    }
}
