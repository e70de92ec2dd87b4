//! Supports the ignore comment on the call of a downloaded module, where the user can't put it on
//! the resource blocks themselves.
//!
//! ```hcl
//! # Another stack also manages this queue. The comment suppresses the finding in both stacks.
//! # gantrycd:resource-identity: ignore=true
//! module "jobs" {
//!   source = "terraform-aws-modules/sqs/aws"
//!   name   = "jobs"
//! }
//! ```
//!
//! gantrycd, the deployment system, only reads the comment on a resource. On a module call, it
//! therefore doesn't change any identity or dependency, and just hides findings. It hides
//! duplicates of the module's resources, but not the removal of an object.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, Harm, RowOrStack};

use crate::fixes::download_calls::{calls_downloaded_module, find_ignored_calls};
use crate::model::Finding;
use crate::rules::tags::{declaration_does_not_reach, emulator_without_realm};

/// Whether ignore comments on module calls hide a finding for `parties`, which are some or all of
/// the resource instances and stacks involved.
pub(super) fn is_ignored_at_call(
    snapshot: &Snapshot,
    finding: &Finding,
    parties: &[RowOrStack],
) -> bool {
    if [
        declaration_does_not_reach::CHECK.code,
        emulator_without_realm::CHECK.code,
    ]
    .contains(&finding.code)
    {
        let call = snapshot.block_at(&finding.location);
        return call.is_some_and(|it| it.is_opted_out() && calls_downloaded_module(snapshot, &it));
    }
    let Some(conflict) = ignorable_conflict(finding) else {
        return false;
    };
    let is_ignored = |party: &RowOrStack| {
        let row = party.row();
        row.is_some_and(|row| !find_ignored_calls(snapshot, row).is_empty())
    };
    let duplicate = finding.duplicate(snapshot);
    if duplicate.is_some_and(|it| it.is_loss()) {
        return false;
    }
    if !parties.is_empty() && parties.iter().all(is_ignored) {
        return true;
    }
    // As with a comment on a resource, ignoring one side is enough to resolve the conflict.
    let Some(duplicate) = duplicate else {
        let mut consumers = conflict.consumers.iter();
        return conflict.causes.iter().all(is_ignored) && !conflict.causes.is_empty()
            || consumers.all(|consumer| is_ignored(&consumer.party));
    };
    let mut remaining = duplicate
        .claimants()
        .rows
        .iter()
        .filter(|row| !is_ignored(&(**row).into()));
    duplicate.claimants().rows.len() > 1 && remaining.nth(1).is_none()
}

/// Returns the finding's conflict if an ignore comment may hide it: several resources manage the
/// same object, and no apply removes or renames it.
pub(super) fn ignorable_conflict(finding: &Finding) -> Option<&Conflict> {
    let is_removal = |harm: Harm| harm.is_loss() || harm == Harm::Breaks;
    let conflict = finding.conflict.as_deref()?;
    (conflict.is_about_managed_object() && !conflict.harm.is_some_and(is_removal))
        .then_some(conflict)
}
