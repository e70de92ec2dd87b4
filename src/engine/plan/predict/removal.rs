//! Decides whether the apply actually destroys an object that the configuration removes or
//! replaces.
//!
//! ```hcl
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! Here the stack only forgets the bucket, so other stacks can keep using it. Attributes such as
//! `skip_destroy` have the same effect, whereas `prevent_destroy` makes the plan fail.

use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::config::{BlockRef, MergedBlock};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::settings::Tool;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::constant;

use crate::evaluation::Evaluations;
use crate::model::{Action, Change, IdentityAfter, PlanReason, ResolvedRow, StackContext};

use super::Planner;

enum Protection {
    Unprotected,
    /// Terraform or the provider removes the object from the state without destroying it.
    Survives,
    /// The block sets `prevent_destroy`.
    PlanFails,
}

impl Planner<'_> {
    /// Adjusts a destroy or replace action for whatever protects the object. The action becomes
    /// `Unknown` if we can't tell whether the object is protected.
    pub(super) fn limit_removal(
        &self,
        record: &RecordedRow,
        row: &ResolvedRow,
        change: &mut Change,
    ) {
        if record.row.address.mode == Mode::Data {
            change.action = Action::Keep;
            return;
        }
        match self.find_protection(record, row, change.action) {
            Some(Protection::Unprotected) => {}
            Some(Protection::Survives) => change.action = Action::Forget,
            Some(Protection::PlanFails) => {
                // The replacement is only a prediction, and its plan would fail. The object
                // therefore keeps its old ID, so any duplicate remains.
                let identity_after = match change.replacement() {
                    Some(_) => IdentityAfter::Unchanged,
                    None => change.identity_after.clone(),
                };
                *change =
                    Change::predicted(Action::Keep, identity_after, PlanReason::PreventDestroy);
            }
            None => {
                change.action = Action::Unknown;
                change.identity_after = IdentityAfter::Unchanged;
                change.on_conflict = None;
            }
        }
    }

    /// Determines what protects an object from being destroyed. Returns `None` if that is unknown.
    fn find_protection(
        &self,
        record: &RecordedRow,
        row: &ResolvedRow,
        removal: Action,
    ) -> Option<Protection> {
        // A `removed` block overrides whatever the resource used to declare.
        let is_destroyed = match &row.extras.refactoring_block {
            Some(removed) => removed_block_destroys(self.stack, removed)?,
            None => self.is_destruction_allowed(record, row.resource_id, removal)?,
        };
        if !is_destroyed {
            return Some(Protection::Survives);
        }
        if let Some(block) = row.resource_id
            && record.row.deposed.is_none()
            && lifecycle_flag(self.evaluations, block, ("prevent_destroy", false))?
        {
            return Some(Protection::PlanFails);
        }
        if record.row.attributes.missing.lifecycle {
            return None;
        }
        let known = ResourceType::find(&record.row.address.resource_type);
        let state = self.stack.records().map(|record| &record.row);
        Some(if known.survives_destroy(&record.row, state)? {
            Protection::Survives
        } else {
            Protection::Unprotected
        })
    }

    /// Whether the apply is allowed to destroy the object, which OpenTofu's `destroy = false`
    /// forbids. Unless the object is being replaced, the setting that the last apply saved in the
    /// state also applies.
    fn is_destruction_allowed(
        &self,
        record: &RecordedRow,
        block: Option<ResourceId>,
        removal: Action,
    ) -> Option<bool> {
        if let Some(block) = block
            && !find_destroy_flag(self.evaluations, block)?
        {
            return Some(false);
        }
        if record.row.skip_destroy && removal != Action::Replace {
            // OpenTofu honors `skip_destroy` in the state, but Terraform ignores it.
            return Some(self.stack.tool()?.tool == Tool::Terraform);
        }
        Some(true)
    }
}

/// Finds the `removed` block that applies to an address. If several match, OpenTofu follows the
/// last one, while Terraform follows any that keeps the object.
pub(crate) fn find_removed_block(stack: &StackContext, address: &Address) -> Option<BlockRef> {
    let blocks = stack.tree.as_ref()?.refactorings_of("removed", address);
    let (last, earlier) = blocks.split_last()?;
    let is_tofu = || stack.tool().is_some_and(|it| it.tool == Tool::Tofu);
    let keeping = (earlier.iter())
        .find(|block| !is_tofu() && removed_block_destroys(stack, block) != Some(true));
    Some(BlockRef::clone(keeping.unwrap_or(last)))
}

/// Whether a `removed` block destroys its objects. If `destroy` is omitted, Terraform destroys
/// them and OpenTofu forgets them.
pub(crate) fn removed_block_destroys(stack: &StackContext, removed: &BlockRef) -> Option<bool> {
    let body = removed.body();
    let mut lifecycle = body.blocks("lifecycle");
    match lifecycle.find_map(|it| it.body.attribute("destroy")) {
        Some(destroy) => constant(destroy, &removed.file.path).as_bool(),
        None if body.errors.is_empty() => Some(stack.tool()?.tool == Tool::Terraform),
        None => None,
    }
}

/// Evaluates `destroy` in a resource's `lifecycle` block, or returns `None` if it is unknown.
/// Unlike OpenTofu, Terraform ignores this setting in override files.
pub(crate) fn find_destroy_flag(evaluations: &Evaluations, id: ResourceId) -> Option<bool> {
    const FLAG: (&str, bool) = ("destroy", true);
    let block = evaluations.resource(id);
    let evaluation = evaluations.with_defaults;
    let merged = lifecycle_flag(evaluations, id, FLAG);
    if !block.has_overrides() {
        return merged;
    }
    let base = MergedBlock::new(block.base().clone());
    let own = evaluation.lifecycle_flag(evaluation.any_instance(id.module_node), &base, FLAG);
    if own == merged {
        return merged;
    }
    match evaluations.stack.tool()?.tool {
        Tool::Terraform => own,
        Tool::Tofu => merged,
    }
}

pub(super) fn lifecycle_flag(
    evaluations: &Evaluations,
    id: ResourceId,
    flag: (&str, bool),
) -> Option<bool> {
    let instance = evaluations.with_defaults.any_instance(id.module_node);
    evaluations
        .with_defaults
        .lifecycle_flag(instance, evaluations.resource(id), flag)
}
