//! An ignore comment is on a resource without an identity, or an `allow` comment accepts no loss.
//!
//! Such a comment misleadingly suggests that something is being suppressed. An `allow` comment is
//! reported once state shows that [its loss](../guide/reports.md#accept-a-loss) isn't pending
//! anymore, or if it seems to name the wrong object.
//!
//! # Example
//!
//! This rule has been applied, but its state contains no ARN:
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//!   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore
//! resource "aws_security_group_rule" "a" {}
//!
//! #- terraform.tfstate
//! aws_security_group_rule.a untaggable
//! ```
//!
//! # Fixed
//!
//! Remove the comment, unless you want the resource to stay excluded if a future provider version
//! gives it an ARN.
//!
//! ```hcl
//! #- main.tf
//! resource "aws_security_group_rule" "a" {}
//! ```

use gantrycd_analysis::{Snapshot, UnusedAcceptance, find_unused_acceptances};
use gantrycd_base::text::{quote, quote_briefly};
use gantrycd_claims::RowRef;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{IdSource, NoIdentity};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{StackId, is_editable};

use crate::fixes;
use crate::fixes::download_calls::{find_ignored_calls, has_comments};
use crate::model::{Check, CheckScope, Finding, Severity, StackFindings, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::UNUSED_IGNORE,
    page: include_str!("../../../../../docs/checks/unused-ignore.md"),
    severity: Severity::Hint,
    scope: CheckScope::Stack(check),
    fixes: |snapshot, finding| {
        fixes::remove_comment_fix(snapshot, &finding.location)
            .into_iter()
            .collect::<Vec<_>>()
    },
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let has_calls = has_comments(snapshot, stack);
    let rows = &snapshot.stacks.plan(stack).rows;
    if has_calls {
        // Finding the commented module calls reads every row, and unpacking them all at once is
        // faster.
        rows.unpack_all();
    }
    for row in rows.indices() {
        let row = RowRef { stack, row };
        let own = rows
            .resource_id(row.row)
            .map(|id| snapshot.stacks.plan(stack).resource(id).base());
        let own = own.filter(|it| !it.file.comments.is_empty() && is_editable(&it.file.path));
        let calls = has_calls.then(|| find_ignored_calls(snapshot, row));
        let blocks = own.into_iter().chain(calls.iter().flatten());
        for location in blocks.flat_map(BlockRef::ignore_comments) {
            let Some(reason) = no_identity_reason_without_comment(snapshot, row) else {
                findings.suppress(location);
                continue;
            };
            let address = snapshot.address(row);
            let mut finding = CHECK
                .finding(location, super::NO_EFFECT)
                .with_label(format!(
                    "{} has no identity anyway, because {reason}",
                    quote(address)
                ))
                .with_help("you can remove the comment")
                .with_row(snapshot, row);

            finding.other_evidence_stacks = vec![stack];
            findings.report(finding);
        }
    }
}

/// Reports the `allow` comments that accept none of the losses in `findings`.
pub(crate) fn check_acceptances<'a>(
    snapshot: &Snapshot,
    findings: impl Iterator<Item = &'a Finding>,
) -> Vec<Finding> {
    let unused = find_unused_acceptances(snapshot, findings.flat_map(|it| &it.losses));
    let findings = unused.into_iter().map(|(location, reason)| {
        let finding = CHECK.finding(location, super::NO_EFFECT);
        match reason {
            UnusedAcceptance::Unnamed => finding
                .with_label("it doesn't name the loss that it accepts")
                .with_help("remove it, or use the comment that `check` suggests for the loss"),
            UnusedAcceptance::Mistyped(name, meant) => finding
                .with_label(format!("no pending loss matches {}", quote(name)))
                .with_help(format!(
                    "these would match: {}",
                    quote_briefly(meant.len(), &meant)
                )),
            UnusedAcceptance::Spent => finding
                .with_label("the state shows that no such loss is pending")
                .with_help("you can remove the comment"),
        }
    });
    findings.collect()
}

/// Explains why a resource instance would have no identity even without its ignore comment, both
/// now and after the next apply. Returns `None` if it would have one, or if we can't tell.
fn no_identity_reason_without_comment(snapshot: &Snapshot, row_ref: RowRef) -> Option<NoIdentity> {
    let stack = snapshot.stack(row_ref);
    let record = stack.record(row_ref.row)?;
    if let Some(inventory) = record.inventory_verdict() {
        return match &inventory.identity {
            // The program that wrote the inventory may have honored this very comment, so the
            // identity without it is unknown.
            Err(NoIdentity::OptedOutByComment) => None,
            Err(NoIdentity::DataSource) if inventory.looks_up.is_some() => None,
            identity => identity.as_ref().err().cloned(),
        };
    }
    let reason = snapshot.registry.look_up(&record.row, false).err()?;
    let address = &record.row.address;
    let may_have_keys = reason == NoIdentity::UnsupportedProvider
        && (snapshot.registry).has_keys(&address.resource_type, &record.row.provider)
        && OverlapType::find(&address.resource_type).is_some();
    let mut uses = stack.ignored_overlap_uses.iter();
    if may_have_keys || uses.any(|it| it.row == row_ref.row && it.role().is_compared()) {
        // The comment still has an effect, because it stops the resource from being compared by its
        // arguments (its overlap keys).
        return None;
    }
    let source = IdSource::for_type(&address.resource_type, address.mode);
    if matches!(source, IdSource::TerraformIdentity(_))
        && matches!(
            reason,
            NoIdentity::NoRecordedIdentity | NoIdentity::ForeignArn(_)
        )
    {
        // The next apply may record a Terraform `identity` in the state, from which the ID would be
        // read.
        return None;
    }
    if record.row.attributes.tags_all.is_some() {
        let configured = stack.row_config(row_ref.row)?;
        let (own, all) = configured
            .own_tags
            .planned_over(&configured.provider.default_tags)?;
        let planned = record.row.with_tags(own, all);
        snapshot.registry.look_up(&planned, false).err()?;
    }
    Some(reason)
}

/// If none of `rows` would have an identity even without an ignore comment, returns the reason for
/// the first one. Returns `None` if any would have one, if we can't tell, or if `rows` is empty.
pub(crate) fn no_identity_reason_for_all(
    snapshot: &Snapshot,
    rows: impl IntoIterator<Item = RowRef>,
) -> Option<NoIdentity> {
    let mut refusals = rows
        .into_iter()
        .map(|it| no_identity_reason_without_comment(snapshot, it));
    let first = refusals.next()??;
    refusals.all(|it| it.is_some()).then_some(first)
}
