//! Lists the ids in the arguments of stacks, if an apply removes an id that they may have.
//!
//! That needs all arguments of a stack, which takes as long as its plan. So the stacks are evaluated
//! side by side, and the cache keeps their ids.

use std::collections::BTreeSet;

use rayon::prelude::*;
use rustc_hash::FxHashMap;

use crate::engine::analysis::stack_moves::has_state_file;
use crate::engine::analysis::{MAX_ACTIVE_STACKS, Snapshot};
use crate::engine::claims::SharedKey;
use crate::engine::plan::LazyStack;
use crate::engine::plan::uses::{LostIds, UnknownId, all_id_arguments, unknown_ids};
use crate::identity::IdHash;
use crate::inputs::config::{PossibleIds, WantedIds};
use crate::inputs::project::StackId;

/// Up to this number of losses, each is checked again after any edit.
const FEW_LOSSES: usize = 16;

/// The sorted ids of other objects in the arguments of a stack.
type ConfiguredIds = Box<[IdHash]>;

/// The stacks that have each of some lost ids in an argument. One search of all stacks serves any
/// number of losses.
#[derive(Default)]
pub(crate) struct ConfiguredUsers(FxHashMap<IdHash, Vec<StackId>>);

impl ConfiguredUsers {
    pub(super) fn stacks_with(&self, lost: &LostIds) -> BTreeSet<StackId> {
        let lists = lost.ids.iter().filter_map(|id| self.0.get(id));
        lists.flatten().copied().collect()
    }
}

/// The users of the ids whose loss has one of the keys. It waits for other threads, so the caller
/// must hold no lock.
pub(crate) fn find_configured_users<'a>(
    snapshot: &Snapshot,
    keys: impl IntoIterator<Item = &'a SharedKey>,
) -> ConfiguredUsers {
    let owners = keys
        .into_iter()
        .flat_map(|key| snapshot.claims.losing_rows(key));
    let losses = owners.filter_map(|owner| snapshot.claims.lost_ids(owner));
    let wanted = WantedIds::new(losses.map(|lost| (lost.full_id.as_deref(), &*lost.ids)));
    let mut users = ConfiguredUsers::default();
    if wanted.is_empty() {
        return users;
    }
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let found = stacks.map(|stack| (stack.id, find_wanted_ids(snapshot, stack, &wanted)));
    for (stack, ids) in found.collect::<Vec<_>>() {
        for id in ids {
            users.0.entry(id).or_default().push(stack);
        }
    }
    users
}

/// The keys of the losses whose ids these stacks may have in an argument.
pub(crate) fn find_configured_losses(
    snapshot: &Snapshot,
    stacks: &BTreeSet<StackId>,
) -> Vec<SharedKey> {
    if stacks.is_empty() {
        return Vec::new();
    }
    // Checking all losses again is then faster than evaluating these stacks one by one.
    if snapshot.claims.losses().nth(FEW_LOSSES).is_none() || stacks.len() > MAX_ACTIVE_STACKS {
        let losses = snapshot.claims.losses();
        return Vec::from_iter(losses.map(|(owner, _)| snapshot.claims.loss_key(owner)));
    }
    let stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    let ids = stacks.flat_map(|stack| find_configured_ids(snapshot, stack));
    Vec::from_iter(ids.flat_map(|id| snapshot.claims.loss_keys_of_id(*id)))
}

/// The part of [`find_configured_losses`] that a search has found already. A finding can name
/// an argument of these stacks only under these keys.
pub(crate) fn known_configured_losses(
    snapshot: &Snapshot,
    stacks: &BTreeSet<StackId>,
) -> Vec<SharedKey> {
    let stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    let ids = stacks
        .flat_map(|stack| stack.answers.get::<ConfiguredIds>())
        .flatten();
    Vec::from_iter(ids.flat_map(|id| snapshot.claims.loss_keys_of_id(*id)))
}

/// Like [`configured_ids`], but evaluates no stack whose texts lack all wanted ids.
fn find_wanted_ids(snapshot: &Snapshot, stack: &LazyStack, wanted: &WantedIds) -> Vec<IdHash> {
    let is_evaluated = stack.answers.get::<ConfiguredIds>().is_some();
    if !is_evaluated && !find_possible_ids(snapshot, stack).contains_any(wanted) {
        return Vec::new();
    }
    let ids = find_configured_ids(snapshot, stack).iter().copied();
    ids.filter(|id| wanted.contains(*id)).collect()
}

/// The sorted ids of other objects in the arguments of a stack.
fn find_configured_ids<'a>(snapshot: &Snapshot, stack: &'a LazyStack) -> &'a [IdHash] {
    // A real plan shows the ids, so the facts have them already.
    if stack.plan.is_some() {
        return &[];
    }
    let find = || {
        let arguments = all_id_arguments(stack.force());
        let mut ids = Vec::from_iter(arguments.iter().map(|argument| argument.mention.id));
        ids.dedup();
        stack.drop_inactive_bodies();
        ids.into()
    };
    stack
        .answers
        .get_or_init::<ConfiguredIds>(|| snapshot.query("configured ids", stack, find))
}

/// It needs no plan, and only skips work.
pub(in crate::engine::analysis) fn find_possible_ids<'a>(
    snapshot: &Snapshot,
    stack: &'a LazyStack,
) -> &'a PossibleIds {
    let find = || {
        let ids = stack.find_possible_ids();
        stack.drop_inactive_bodies();
        ids
    };
    stack
        .answers
        .get_or_init(|| snapshot.query("possible ids", stack, find))
}

/// The unknown arguments by which a stack may start to use an object that another stack removes.
pub(in crate::engine::analysis) fn find_unknown_uses(
    snapshot: &Snapshot,
    user: StackId,
) -> Vec<&UnknownId> {
    let stack = snapshot.stacks.lazy(user);
    let has_new_blocks =
        stack.outline.has_unnamed_reads || !stack.outline.move_signs.arriving.is_empty();
    // Without its remote state, each block looks new. That stack has a gap already.
    if !has_new_blocks
        || !snapshot.claims.has_stack(user)
        || !snapshot.knows_all_rows(user) && has_state_file(stack).is_none()
    {
        return Vec::new();
    }
    let losses = Vec::from_iter(snapshot.claims.losses().filter(|(owner, lost)| {
        lost.ids
            .iter()
            .any(|id| snapshot.claims.can_use(user.into(), *owner, *id))
            && snapshot.claims.lost_ids(*owner).is_some()
    }));
    if losses.is_empty() {
        return Vec::new();
    }
    let find = || unknown_ids(stack.force());
    let all = stack
        .answers
        .get_or_init(|| snapshot.query("unknown ids", stack, find));
    Vec::from_iter(all.iter().filter(|unknown| {
        losses
            .iter()
            .any(|(owner, lost)| unknown.may_be(&snapshot.address(*owner).resource_type, lost))
    }))
}

#[cfg(test)]
mod tests {
    use super::find_unknown_uses;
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
                let count = find_unknown_uses(&fixture.snapshot(), StackId::new("b")).len();
                assert_eq!(count, usize::from(expected), "{name}: {block}");
            }
        }
    }
}
