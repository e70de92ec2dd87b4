//! Decides whether the apply destroys an object that the configuration removes or replaces.
//!
//! ```hcl
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! The stack only forgets this bucket, so other stacks can go on using it. An attribute such as
//! `skip_destroy` has the same effect. With `prevent_destroy`, the plan fails instead.

use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::config::{BlockRef, MergedBlock};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::settings::Tool;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::constant;

use crate::evaluation::Evaluations;
use crate::model::{Action, Change, IdentityAfter, PlanReason, ResolvedRow};

use super::Planner;

enum Protection {
    Unprotected,
    /// Terraform or the provider only forgets the object.
    Survives,
    /// The block has `prevent_destroy`.
    PlanFails,
}

impl Planner<'_> {
    /// Corrects a destruction or a replacement for everything that protects the object.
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
                // The replacement is only predicted, and its plan would fail. So the object keeps
                // its old id, and stays a duplicate.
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

    /// Finds the protection of an object against its removal. Returns `None` if it is unknown.
    fn find_protection(
        &self,
        record: &RecordedRow,
        row: &ResolvedRow,
        removal: Action,
    ) -> Option<Protection> {
        // A `removed` block wins over everything that was declared before.
        let is_destroyed = match &row.extras.refactoring_block {
            Some(removed) => self.removed_block_destroys(removed)?,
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

    /// The `removed` block that counts for an address. Of several, OpenTofu follows the last one,
    /// and Terraform any that keeps the object.
    pub(super) fn removed_block(&self, address: &Address) -> Option<BlockRef> {
        let blocks = self.tree.refactorings_of("removed", address);
        let (last, earlier) = blocks.split_last()?;
        let keeping = earlier.iter().find(|block| {
            self.tool() != Some(Tool::Tofu) && self.removed_block_destroys(block) != Some(true)
        });
        Some(BlockRef::clone(keeping.unwrap_or(last)))
    }

    /// Whether a `removed` block destroys the objects that it names. Without `destroy`, Terraform
    /// destroys them and OpenTofu forgets them.
    fn removed_block_destroys(&self, removed: &BlockRef) -> Option<bool> {
        let body = removed.body();
        let mut lifecycle = body.blocks("lifecycle");
        match lifecycle.find_map(|it| it.body.attribute("destroy")) {
            Some(destroy) => constant(destroy, &removed.file.path).as_bool(),
            None if body.errors.is_empty() => Some(self.tool()? == Tool::Terraform),
            None => None,
        }
    }

    /// Whether the apply may destroy the object. OpenTofu's `destroy = false` forbids it. If the
    /// row is no longer declared, the value that the last apply recorded counts.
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
            // OpenTofu follows `skip_destroy` in a state, and Terraform ignores it.
            return Some(self.tool()? == Tool::Terraform);
        }
        Some(true)
    }

    /// The tool that applies the stack. `None` if only `PATH` decides.
    fn tool(&self) -> Option<Tool> {
        Some(self.stack.tool()?.tool)
    }
}

/// The value of `destroy` in the `lifecycle` of a resource. Terraform ignores it in an override
/// file.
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
