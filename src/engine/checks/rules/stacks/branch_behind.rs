//! Your branch is missing commits that change a stack, so applying it would undo them.
//!
//! The state already reflects your colleagues' work, so applying older code can destroy objects
//! they've just created.
//!
//! # Example
//!
//! A colleague added a bucket on `main` and applied it, but your branch doesn't declare it yet.
//!
//! ```hcl
//! #- live/data/main.tf
//! provider "aws" {}
//! #- live/data/terraform.tfstate
//! aws_s3_bucket.reports arn=arn:aws:s3:::shop-reports
//! ```
//!
//! # Fixed
//!
//! Run `git fetch` first. If the state still contains objects that `origin/main` doesn't declare,
//! find out why:
//!
//! - If a colleague applied another branch, don't apply this stack until that branch is merged.
//! - If `git log` shows a merged deletion or move, revert it,
//!   [keep the object](../guide/changes.md#the-fix-keep-the-object), or
//!   [finish the move](../guide/changes.md#move-a-resource-to-another-stack).
//!
//! If your branch is simply behind, run `git merge origin/main` before applying:
//!
//! ```hcl
//! #- live/data/main.tf
//! provider "aws" {}
//! resource "aws_s3_bucket" "reports" {
//!   bucket = "shop-reports"
//! }
//! ```

use gantrycd_analysis::{Merge, Snapshot};
use gantrycd_base::text::{Span, quote};
use gantrycd_claims::RowOrStack;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::model::steps::Investigate;
use crate::model::{Check, CheckScope, Finding, Severity, codes, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: codes::BRANCH_BEHIND,
    page: include_str!("../../../../../docs/checks/branch-behind.md"),
    severity: Severity::Information,
    // This check compares the findings before and after a merge, so the review calls `advise_merge`
    // directly.
    scope: CheckScope::Workspace(|_| Vec::new()),
    fixes: no_fixes,
};

/// Advises merging the base branch, with one finding per affected stack. `replaced` are the
/// findings in the checkout that the merge resolves.
pub(crate) fn advise_merge<'a>(
    snapshot: &Snapshot,
    merge: &Merge,
    replaced: impl Iterator<Item = &'a Finding>,
) -> Vec<Finding> {
    let replaced: Vec<_> = replaced.into_iter().collect();
    let changed = merge.select_changed(replaced.iter().flat_map(|it| it.involved_stacks()));
    let mut stacks = changed.clone();
    for finding in &replaced {
        // The base branch can resolve a finding without changing its stacks, for example by adding
        // a missing dependency.
        if !finding.involved_stacks().any(|id| changed.contains(&id)) {
            stacks.extend(finding.stack());
        }
    }
    let findings = stacks.into_iter().filter_map(|stack| {
        let verb = if changed.contains(&stack) {
            "change"
        } else {
            "affect"
        };
        // Skip stacks whose repository is already up to date.
        let revision = snapshot.unmerged_base_of(stack)?;
        let title = format!(
            "Your branch is missing commits from {} that {verb} {stack}",
            quote(revision)
        );
        let mut finding = CHECK
            .finding(locate(snapshot, merge, stack)?, title)
            .with_note("applying from this checkout can undo those commits")
            .with_step(Investigate::Merge(revision.to_owned()));
        // The base branch may have deleted the stack.
        finding.parties.extend(
            snapshot
                .stacks
                .get_lazy(stack)
                .map(|_| RowOrStack::from(stack)),
        );
        Some(finding)
    });
    findings.collect()
}

/// Picks the location for a stack's finding: the first block of a file in its directory that the
/// user has edited, or else its backend.
fn locate(snapshot: &Snapshot, merge: &Merge, id: StackId) -> Option<Location> {
    let stack = snapshot.checkout().stacks.get_lazy(id)?;
    let edited = merge
        .older
        .keys()
        .filter(|path| path.parent() == Some(&stack.directory));
    let mut files = edited.filter_map(|path| snapshot.checkout().file(path));
    let first_block =
        files.find_map(|it| Some(Location::new(&it.path, it.blocks().next()?.header)));
    let own = first_block.or_else(|| stack.backend_location())?;
    let span = snapshot.span_in_merge(&own).unwrap_or(Span::empty_at(0));
    Some(Location::new(&own.path, span))
}
