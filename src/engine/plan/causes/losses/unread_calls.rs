//! Treats the call of a module that wasn't read as a store, if its name or source suggests one.
//!
//! ```hcl
//! # The change deletes this block, or sets its `count` to 0.
//! module "files" { source = "terraform-aws-modules/s3-bucket/aws" }
//! ```
//!
//! Whatever the module contains is destroyed along with the call. Such a [`Loss`] has the call's
//! address, with `module` as its resource type.

use gantrycd_identity::{Address, ModuleStep};
use gantrycd_inputs::config::{BlockRef, MoveEndpoint};
use gantrycd_inputs::project::ModuleTree;

use super::{Comparison, Loss, LossCause, LossDoubt};
use crate::causes::store_reach::list_store_calls;
use crate::evaluation::{BlockInstance, Evaluation, Instance};
use crate::predict::removed_block_destroys;

/// The resource type in the address of a module call.
pub(super) const CALL: &str = "module";

impl Comparison<'_> {
    pub(super) fn list_call_losses(&self) -> Vec<Loss> {
        let before = &self.before.evaluation;
        let mut losses = Vec::<Loss>::new();
        for (node, block, name) in list_store_calls(before.stack) {
            // An outdated download still shows which stores the module has.
            if before.tree.child(node, name).is_some() {
                continue;
            }
            for instance in before.list_instances(node, &before.module_instances(node), block) {
                let is_placeholder = matches!(instance, Instance::Any(..));
                let (Instance::Known(address) | Instance::Any(address, _)) = instance;
                let Some(cause) = self.find_call_fate(&address) else {
                    continue;
                };
                let mut doubts = vec![LossDoubt::UnreadModule {
                    can_download: before.tree.is_remote_call(node, name),
                }];
                doubts.extend(is_placeholder.then_some(LossDoubt::UnknownInstances));
                let mut loss = self.trace_loss(&address, address.clone(), cause, doubts);
                if matches!(loss.cause, LossCause::Excluded) {
                    losses.push(loss);
                    continue;
                }
                // All instances go at once, so one loss stands for them.
                loss.address = address.without_keys();
                loss.new_address = loss.address.clone();
                losses.push(loss);
                break;
            }
        }
        losses
    }

    /// Returns why the call instance at `address` is destroyed, or `None` if it may not be.
    fn find_call_fate(&self, address: &Address) -> Option<LossCause> {
        let (before, after) = (&self.before.evaluation, &self.after.evaluation);
        if !self.has_read_modules_of(address) {
            return None;
        }
        let refactorings = list_refactorings(after.tree, address);
        let Some(new) = call_at(after, address) else {
            let destroys = |it: &&BlockRef| {
                it.block().keyword == "removed"
                    && removed_block_destroys(after.stack, it) == Some(true)
            };
            return match refactorings.first() {
                None => Some(LossCause::Undeclared(None)),
                Some(first) => (refactorings.iter().all(destroys))
                    .then(|| LossCause::Removed(BlockRef::clone(first))),
            };
        };
        // A `moved` block that the base has too was applied long ago.
        let applied = list_refactorings(before.tree, address);
        let text = |it: &BlockRef| it.file.source().slice(it.block().span).to_owned();
        let is_applied = |block: &&BlockRef| applied.iter().any(|it| text(it) == text(block));
        let is_lost = refactorings.iter().all(is_applied)
            && self.is_excluded(&call_at(before, address)?, &new, address, true);
        is_lost.then_some(LossCause::Excluded)
    }
}

/// Returns the instance of a `module` block, or `None` if no block declares it.
pub(super) fn call_at<'a>(
    evaluation: &Evaluation<'a>,
    address: &Address,
) -> Option<BlockInstance<'a>> {
    let caller = &evaluation.tree.nodes()[evaluation.tree.find(&address.module)?];
    evaluation.instance_at(address, caller.module.calls.get(&address.name)?)
}

/// Lists the `moved` and `removed` blocks that start at, around or inside the call at `address`.
fn list_refactorings<'a>(tree: &'a ModuleTree, address: &Address) -> Vec<&'a BlockRef> {
    let mut calls: Vec<ModuleStep> = address.module.steps().to_vec();
    calls.push(((&*address.name).into(), None));
    let mut found = Vec::new();
    for depth in 0..calls.len() {
        let Some(node) = tree.find(&calls[..depth].iter().cloned().collect()) else {
            break;
        };
        let blocks = tree.nodes()[node].module.refactorings.iter();
        found.extend(blocks.filter(|block| {
            (block.body().attribute("from"))
                .and_then(|it| MoveEndpoint::from_expression_any_key(it))
                .is_some_and(|from| from.overlaps_calls(&calls[depth..]))
        }));
    }
    found
}
