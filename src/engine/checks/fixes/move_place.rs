//! Chooses the module in which to write a `moved` block.
//!
//! ```hcl
//! # modules/worker: the user has renamed `aws_dynamodb_table.this`.
//! moved {
//!   from = aws_dynamodb_table.this
//!   to   = aws_dynamodb_table.jobs
//! }
//! ```
//!
//! One block inside the module covers all of its instances and callers, even those in other
//! repositories. A move that depends on the caller, such as one to a `for_each` key, has to go into
//! each root module instead.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::config::{ConfigFile, Module, MovedBlock};
use gantrycd_inputs::project::{NodeId, StackId};
use gantrycd_plan::Stack;
use gantrycd_plan::moves::Move;

use super::forget_fix::can_write_blocks_to;
use crate::model::steps::MovePlace;

/// A `moved` block and where to write it.
pub(super) struct PlacedMove<'a> {
    /// The addresses as seen from the root module.
    pub(super) absolute: &'a Move,
    /// The addresses to write.
    pub(super) block: Move,
    /// The module that gets the block, if that block is right for all of the module's callers.
    /// `None` if it only fits this stack, and belongs in its root module.
    pub(super) module: Option<&'a Module>,
}

impl PartialEq for PlacedMove<'_> {
    /// Two moves are equal if they write the same block, even for different module instances.
    fn eq(&self, other: &Self) -> bool {
        let directories = [self, other].map(|it| it.module.map(|module| &module.directory));
        self.block == other.block && directories[0] == directories[1]
    }
}

impl<'a> PlacedMove<'a> {
    /// Places a move in the innermost editable module where it doesn't depend on the caller.
    pub(super) fn new(snapshot: &Snapshot, stack: &'a Stack, absolute: &'a Move) -> Self {
        let mut placed = Self {
            absolute,
            block: absolute.clone(),
            module: None,
        };
        let Some((tree, block)) = stack.tree.as_ref().zip(absolute.parse()) else {
            return placed;
        };
        let enter_call = |(node, block): &(NodeId, MovedBlock)| {
            let (call, inner) = block.inside_common_call()?;
            Some((tree.child(*node, call)?, inner))
        };
        for (node, block) in std::iter::successors(Some((NodeId::ROOT, block)), enter_call) {
            let module = stack.node_module(node);
            if !block.names_chosen_key()
                && tree.declares(node, &block.from) == Some(false)
                && module
                    .files
                    .iter()
                    .any(|it| can_write_blocks_to(snapshot, it))
            {
                placed.block = Move::new(&block.from, &block.to);
                placed.module = Some(module);
            }
        }
        placed
    }

    /// Describes where the block goes. A root module that only `stack` uses is named after it.
    pub(super) fn to_place(&self, snapshot: &Snapshot, stack: StackId) -> MovePlace {
        let root = snapshot.stacks.lazy(stack).module();
        let shared = self.module.map(|it| &it.directory).filter(|directory| {
            root.is_none_or(|it| it.directory != **directory)
                || snapshot.nodes_of_directory(directory).len() > 1
        });
        match shared {
            Some(directory) => MovePlace::Module(snapshot.relative(directory)),
            None => MovePlace::Stack(stack),
        }
    }

    /// Returns the file for a block that belongs in a called module, preferably the one that
    /// declares the new address.
    pub(super) fn find_file(&self, snapshot: &Snapshot) -> Option<&'a ConfigFile> {
        let module = self.module?;
        let declaration = self.block.parse()?.to.find_start(module);
        let files = declaration.map(|it| &it.base().file).into_iter();
        let mut files = files.chain(&module.files);
        files
            .find(|file| can_write_blocks_to(snapshot, file))
            .map(|file| &**file)
    }
}
