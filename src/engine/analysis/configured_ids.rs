//! Lists the ids in the arguments of stacks, if an apply removes an id that they may have.
//!
//! That needs all arguments of a stack, which takes as long as its plan. So the stacks are evaluated
//! side by side, and the cache keeps their ids.

use std::collections::BTreeSet;
use std::sync::Arc;

use rayon::prelude::*;
use rustc_hash::FxHashSet;

use crate::base::cache::Digest;
use crate::engine::claims::SharedKey;
use crate::engine::plan::{LazyStack, Stacks, UnknownId, rows};
use crate::identity::IdHash;
use crate::inputs::project::StackId;

use super::stack_moves::has_state_file;
use super::{MAX_ACTIVE_STACKS, Snapshot};

/// With at most this many removed objects, each is checked again when the user stops typing. That costs
/// less than a search of the edited stack after each key press.
const FEW_LOSSES: usize = 16;

impl Snapshot {
    /// Does the slow part of [`Self::conflicts`] for many keys at once. It changes no result.
    pub(crate) fn prepare_conflicts(&self, keys: &[SharedKey]) {
        if keys.is_empty() {
            return;
        }
        let (keys, losses) = (FxHashSet::from_iter(keys), self.claims.losses());
        let losses = losses.filter(|(owner, _)| keys.contains(&self.claims.loss_key(*owner)));
        let losses = Vec::from_iter(losses.map(|(_, lost)| lost));
        if losses.is_empty() {
            return;
        }
        let stacks = self.stacks.iter_lazy().filter(|it| it.plan.is_none());
        let stacks = Vec::from_iter(stacks.filter(|stack| {
            // With a cache, a result from the planning must be stored for the next run.
            stack.configured_ids.get().is_none()
                && (self.outputs.cache.is_some()
                    || !losses.iter().all(|lost| stack.is_known_to_lack(lost)))
        }));
        let ids = Vec::from_iter(losses.iter().flat_map(|lost| &lost.ids).copied());
        let (digest, ids) = (Digest::new(&ids), Arc::new(FxHashSet::from_iter(ids)));
        stacks.par_iter().for_each(|stack| {
            let find = || losses.iter().any(|lost| stack.may_configure(lost));
            if self.query(("possible ids", digest), stack, find) {
                _ = stack.configured_ids.set(self.find_configured_ids(stack));
            } else {
                _ = stack.absent_ids.set(ids.clone());
            }
            if stacks.len() > MAX_ACTIVE_STACKS {
                stack.drop_root_bodies();
            }
        });
    }

    fn find_configured_ids(&self, stack: &LazyStack) -> Box<[IdHash]> {
        self.query("configured ids", stack, || {
            let arguments = rows::all_id_arguments(stack.force(), &self.registry);
            let mut ids = Vec::from_iter(arguments.iter().map(|argument| argument.mention.id));
            ids.dedup();
            ids.into()
        })
    }

    /// The unknown arguments by which a stack may start to use an object that another stack removes.
    pub(super) fn unknown_uses(&self, user: StackId) -> Vec<&UnknownId> {
        let stack = self.stacks.lazy(user);
        let has_new_blocks =
            stack.outline.has_unnamed_reads || !stack.outline.move_signs.arriving.is_empty();
        // Without its remote state, each block looks new. That stack has a gap already.
        if !has_new_blocks
            || !self.claims.has_stack(user)
            || !self.knows_all_rows(user) && has_state_file(stack).is_none()
        {
            return Vec::new();
        }
        let losses = Vec::from_iter(self.claims.losses().filter(|(owner, lost)| {
            lost.ids
                .iter()
                .any(|id| self.claims.can_use(user.into(), *owner, *id))
                && self.claims.lost_ids(*owner).is_some()
        }));
        if losses.is_empty() {
            return Vec::new();
        }
        let find = || rows::unknown_ids(stack.force(), &self.registry);
        let all = stack
            .unknown_ids
            .get_or_init(|| self.query("unknown ids", stack, find));
        Vec::from_iter(all.iter().filter(|unknown| {
            losses
                .iter()
                .any(|(owner, lost)| unknown.may_be(&self.address(*owner).resource_type, lost))
        }))
    }

    /// The losses whose ids a changed stack may have, or may have had, in an argument.
    pub(super) fn find_configured_losses(
        &self,
        previous: &Stacks,
        changed: &BTreeSet<StackId>,
    ) -> Vec<SharedKey> {
        let versions = changed.iter();
        let versions = versions.flat_map(|&id| [previous.get_lazy(id), self.stacks.get_lazy(id)]);
        let versions = Vec::from_iter(versions.flatten());
        let takes_all = changed.len() > MAX_ACTIVE_STACKS
            || !changed.is_empty() && self.claims.losses().nth(FEW_LOSSES).is_none();
        let losses = self
            .claims
            .losses()
            .filter(|(_, lost)| takes_all || versions.iter().any(|it| it.may_configure(lost)));
        losses
            .map(|(owner, _)| self.claims.loss_key(owner))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;
    use crate::inputs::project::StackId;

    const STACKS: &str = r#"
#- a/main.tf
resource "aws_sns_topic" "t" { name = "NAME" }
#- a/terraform.tfstate
aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:sales
#- b/terraform.tfstate
aws_x.old untaggable
#- b/main.tf
variable "x" {}
variable "size" { type = number }
data "aws_ssm_parameter" "p" { name = "p" }
resource "aws_x" "old" { topic = var.x }
"#;

    #[test]
    fn a_new_block_may_get_a_removed_object_from_outside() {
        for (block, is_gap) in [
            (r#"resource "aws_x" "n" { topic = var.x }"#, true),
            (
                r#"resource "aws_x" "n" { topic = "arn:aws:sns:${var.x}" }"#,
                true,
            ),
            (
                r#"resource "aws_x" "n" { topics = [data.aws_ssm_parameter.p.value] }"#,
                true,
            ),
            (r#"data "aws_sns_topic" "n" { name = var.x }"#, true),
            (
                r#"data "aws_sns_topic" "n" { name = "${var.x}-orders" }"#,
                false,
            ),
            (r#"data "aws_s3_bucket" "n" { bucket = var.x }"#, false),
            (
                r#"resource "aws_x" "n" { topic = "arn:aws:sqs:${var.x}" }"#,
                false,
            ),
            (r#"resource "aws_x" "n" { topic = aws_x.old.arn }"#, false),
            (r#"resource "aws_x" "n" { size = var.size }"#, false),
            (r#"resource "aws_x" "n" { description = var.x }"#, false),
            (r#"resource "google_x" "n" { topic = var.x }"#, false),
        ] {
            for (name, expected) in [("other", is_gap), ("sales", false)] {
                let fixture = Fixture::new(&format!("{}{block}\n", STACKS.replace("NAME", name)));
                let count = fixture.snapshot().unknown_uses(StackId::new("b")).len();
                assert_eq!(count, usize::from(expected), "{name}: {block}");
            }
        }
    }
}
