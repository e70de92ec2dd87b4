//! Decides whether the new revision still declares a resource instance of the old one.
//!
//! ```hcl
//! resource "aws_s3_bucket" "site" {
//!   for_each = var.sites # was `count = length(var.sites)`
//! }
//! ```
//!
//! The instances are unknown in both revisions, but no numbered one can survive.

use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::config::{MergedBlock, MissingFiles, Module};
use gantrycd_inputs::project::{NodeId, StackTool};

use super::{Comparison, LossCause, is_call, with_calls};
use crate::evaluation::{BlockInstance, BlockInstances, Evaluation, Repetition};
use crate::predict::{find_removed_block, removed_block_destroys};

/// What becomes of an old resource instance.
pub(super) enum Fate<'a> {
    Gone(LossCause),
    /// The new revision declares the instance, or at least may.
    Declared(BlockInstance<'a>),
}

/// How a block's instances are addressed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keys {
    None,
    Indexes,
    Names,
}

impl Keys {
    fn of(block: &MergedBlock) -> Self {
        match (block.attribute("count"), block.attribute("for_each")) {
            (Some(_), _) => Self::Indexes,
            (_, Some(_)) => Self::Names,
            (None, None) => Self::None,
        }
    }
}

impl<'a> Comparison<'a> {
    /// Follows the instance `old` from `address` to `target`. Returns `None` if its object is
    /// forgotten, or if its block may be in code that wasn't read.
    pub(super) fn find_fate(
        &self,
        old: &BlockInstance<'a>,
        address: &Address,
        target: &Address,
    ) -> Option<Fate<'a>> {
        let after = &self.after.evaluation;
        if !self.has_read_modules_of(target) {
            return None;
        }
        if let Some(new) = after.resource_at(target) {
            if self.is_excluded(old, &new, target, address.module == target.module) {
                return Some(Fate::Gone(LossCause::Excluded));
            }
            return Some(Fate::Declared(new));
        }
        Some(Fate::Gone(match find_removed_block(after.stack, target) {
            Some(removed) if removed_block_destroys(after.stack, &removed)? => {
                LossCause::Removed(removed)
            }
            Some(_) => return None,
            None => LossCause::Undeclared(self.find_missing_move(old, target)),
        }))
    }

    /// Whether every module on the way to `address` was read, as far as the calls still exist. Files
    /// that a Terragrunt hook may generate don't matter, unless the edit adds that possibility.
    pub(super) fn has_read_modules_of(&self, address: &Address) -> bool {
        let (before, after) = (&self.before.evaluation, &self.after.evaluation);
        let was_partial = before.tree.root_module().missing_files.is_some();
        let is_read = |module: &Module| {
            let is_listed = match module.missing_files {
                None => true,
                Some(MissingFiles::Terragrunt) => was_partial,
                Some(MissingFiles::Unreadable) => false,
            };
            is_listed && module.files.iter().all(|it| it.has_all_blocks())
        };
        let gaps = [before, after].map(|it| it.stack.unit.as_ref().and_then(|unit| unit.gap));
        let mut calls = address.module.steps().iter();
        let mut node = (gaps[1].is_none() || gaps[0] == gaps[1]).then_some(NodeId::ROOT);
        while let Some(id) = node {
            let called = &after.tree.nodes()[id];
            if called.is_outdated || called.module.has_invalid_blocks || !is_read(&called.module) {
                break;
            }
            match calls.next() {
                Some((name, _)) if called.module.calls.contains(name) => {
                    node = after.tree.child(id, name);
                }
                _ => return true,
            }
        }
        false
    }

    /// Whether the block of `new`, or one of its module calls, lacks the key that `target` needs.
    pub(super) fn is_excluded(
        &self,
        old: &BlockInstance<'a>,
        new: &BlockInstance<'a>,
        target: &Address,
        has_same_calls: bool,
    ) -> bool {
        let after = &self.after.evaluation;
        let call_keys = target.module.steps().iter().rev().map(|(_, key)| key);
        let keys = [&target.key].into_iter().chain(call_keys);
        let mut old_blocks = with_calls(&self.before.evaluation, old);
        let has_unknown_keys = with_calls(&self.before.evaluation, old)
            .any(|it| matches!(it.repetition, Repetition::Unknown));
        let mut levels = with_calls(after, new).zip(keys).enumerate();
        levels.any(|(depth, (block, key))| {
            let old = old_blocks.next().filter(|_| depth == 0 || has_same_calls);
            let needed = match (key, old) {
                (None, Some(old)) if matches!(old.repetition, Repetition::Unknown) => {
                    NeededKey::AnyOf(Keys::of(old.block))
                }
                (None, None) if has_unknown_keys => NeededKey::AnyOf(Keys::of(block.block)),
                (key, _) => NeededKey::Exact(key.as_ref()),
            };
            needed.is_missing_from(after, &block, depth > 0 || is_call(target))
        })
    }
}

/// The key under which a block has to declare an existing instance.
#[derive(Clone, Copy)]
enum NeededKey<'a> {
    Exact(Option<&'a InstanceKey>),
    /// The key is unknown, but of this kind.
    AnyOf(Keys),
}

impl NeededKey<'_> {
    fn is_missing_from(
        self,
        evaluation: &Evaluation,
        block: &BlockInstance,
        is_call: bool,
    ) -> bool {
        let known = match evaluation.block_instances(block.module_instance, block.block) {
            BlockInstances::Known(known) if known.all.is_empty() => return true,
            BlockInstances::Known(known) => Some(known),
            BlockInstances::Unknown if block.block.may_hide_repetition() => return false,
            BlockInstances::Unknown => None,
        };
        let old = match self {
            Self::Exact(None) => Keys::None,
            Self::Exact(Some(InstanceKey::Index(_))) => Keys::Indexes,
            Self::Exact(Some(InstanceKey::Name(_))) => Keys::Names,
            Self::AnyOf(keys) => keys,
        };
        match (old, Keys::of(block.block), self) {
            (old, new, Self::Exact(key)) if old == new => known.is_some_and(|it| !it.contains(key)),
            (old, new, Self::AnyOf(_)) if old == new => false,
            (Keys::Names, ..) | (_, Keys::Names, _) => true,
            (.., Self::Exact(Some(key))) if *key != InstanceKey::Index(0) => true,
            // Adding or removing `count` moves the first instance, except in Terraform's modules.
            _ => {
                let tool = evaluation.stack.tool();
                is_call && tool.and_then(StackTool::moves_counted_modules) == Some(false)
            }
        }
    }
}
