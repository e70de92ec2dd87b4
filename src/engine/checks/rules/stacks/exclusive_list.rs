//! An authoritative list in one stack removes another stack's resource.
//!
//! Some arguments are authoritative, such as a route table's `route` blocks or a Google IAM
//! binding's members. Every apply deletes unlisted entries, even if you haven't changed anything.
//!
//! # Example
//!
//! Stack `live/orders` has granted a role to a member that the binding in `live/access` doesn't
//! list:
//!
//! ```hcl
//! #- live/access/main.tf
//! terraform {
//!   backend "gcs" {}
//! }
//! resource "google_project_iam_binding" "sql" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ exclusive-list: removes a grant managed by stack `live/orders`
//!   project = "shop-prod"
//!   role    = "roles/cloudsql.client"
//!   members = ["group:dba@shop.example"]
//! }
//! #- live/orders/main.tf
//! resource "google_project_iam_member" "sql" {
//!   project = "shop-prod"
//!   role    = "roles/cloudsql.client"
//!   member  = "group:orders@shop.example"
//! }
//! #- live/orders/terraform.tfstate
//! google_project_iam_member.sql .project=shop-prod .role=roles/cloudsql.client .member=group:orders@shop.example
//! ```
//!
//! # Fixed
//!
//! Add the entry to the list. If the resource has been applied, you can instead add the list to
//! `ignore_changes`, although later edits to it will have no effect. That doesn't help a new
//! resource, whose first apply still removes the other entries.
//!
//! Alternatively, let each stack manage only its own entry. You need the `removed` block because
//! destroying the binding would remove every stack's members:
//!
//! ```hcl
//! #- live/access/main.tf
//! terraform {
//!   backend "gcs" {}
//! }
//! resource "google_project_iam_member" "sql" {
//!   project = "shop-prod"
//!   role    = "roles/cloudsql.client"
//!   member  = "group:dba@shop.example"
//! }
//! removed {
//!   from = google_project_iam_binding.sql
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{quote, with_article};
use gantrycd_claims::{Conflict, RowRef};
use gantrycd_identity::TagScheme;
use gantrycd_identity::overlap::{OverlapRelation, OverlapRole};
use gantrycd_plan::{Action, object_noun};

use super::overlap::{self, OverlapWording};
use crate::fixes::conflict_fixes;
use crate::model::steps::{Add, Revision, Step, Target};
use crate::model::{Check, CheckScope, Finding, Severity};
use crate::remedies::kept_object::advise_on_loss;
use crate::remedies::target::find_block;

pub(crate) const CHECK: Check = Check {
    code: "exclusive-list",
    page: include_str!("../../../../../docs/checks/exclusive-list.md"),
    severity: Severity::Error,
    scope: CheckScope::Conflicts(check),
    fixes: conflict_fixes,
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let mut findings = overlap::findings(snapshot, conflicts, OverlapRelation::List, finding);
    for conflict in conflicts {
        if conflict.relation() == Some(OverlapRelation::List)
            && conflict.causes[0].stack.is_elsewhere()
        {
            let children = conflict.consumer_rows();
            findings
                .extend(children.filter_map(|row| removed_entry_finding(snapshot, conflict, row)));
        }
    }
    findings
}

/// Builds the finding at the resource that an authoritative list removes. This is used when the
/// list is in another repository, where we can't show a finding.
fn removed_entry_finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    child: RowRef,
) -> Option<Finding> {
    let list = conflict.causes[0];
    let rule = conflict.overlap_use()?.rule();
    let address = snapshot.address(child);
    let noun = rule
        .noun
        .unwrap_or_else(|| object_noun(&address.resource_type));
    let title = format!("Every apply of {} removes this {noun}", list.stack);
    let finding = CHECK
        .finding(snapshot.location(child)?, title)
        .with_note(format!(
            "{} has an authoritative `{}` list that doesn't include {}",
            snapshot.describe_party(list),
            rule.list?,
            quote(address)
        ))
        .with_step(Add::ListEntry {
            noun: noun.to_owned(),
            list: rule.list?.to_owned(),
            owner: list.stack,
            key_argument: None,
        });
    Some(finding.with_conflict(snapshot, conflict, vec![child.into()]))
}

fn finding(wording: &OverlapWording) -> Option<Finding> {
    let used = wording.used;
    let noun = wording.noun();
    let (_, stacks) = wording.stack_names();
    let apply = if wording.has_recorded_consumer() {
        "The next apply"
    } else {
        "A later apply"
    };
    let title = format!("{apply} removes {} managed by {stacks}", with_article(noun));
    let finding = wording.finding(&CHECK, title, &format!("manages {}", with_article(noun)));
    let object = wording.key_after("for");
    if wording.is_removal() {
        let help = advise_on_loss(wording.snapshot, wording.cause);
        let note = format!(
            "destroying this resource removes every {noun}{object}, including {}",
            wording.row_names()
        );
        return Some(
            wording
                .with_removal(finding)
                .with_note(note)
                .with_step(help),
        );
    }
    let scheme = TagScheme::for_type(&wording.snapshot.address(wording.cause).resource_type);
    let list = used.rule().list?;
    // `ignore_changes` has no effect when a resource is created, so only suggest it for an applied
    // one.
    let is_applied = used.action != Action::Create;
    let is_tags = scheme.all == Some(list);
    let list = if is_tags { scheme.own } else { list };
    let additive = used.rule.child_types().next();
    let help: Step = match additive.filter(|_| !used.rule().is_lock) {
        _ if is_tags => Add::IgnoreTags.into(),
        // With `ignore_changes`, the list wouldn't restore the entry that the apply deletes.
        Some(additive) if is_applied && destroys_own_entry(wording) => {
            Target::for_row(wording.snapshot, wording.cause)
                .revise(Revision::RestoreAdditive(additive.to_string()))
                .into()
        }
        Some(additive) if is_applied => Add::IgnoreList {
            list: list.to_owned(),
            additive: additive.to_string(),
            target: Target::for_row(wording.snapshot, wording.cause),
        }
        .into(),
        Some(additive) => Target::for_row(wording.snapshot, wording.cause)
            .revise(Revision::UseAdditive(additive.to_string()))
            .into(),
        None => Add::ListEntry {
            noun: noun.to_owned(),
            list: list.to_owned(),
            owner: wording.cause.stack,
            key_argument: (used.rule().naming_arguments().next())
                .filter(|_| !is_applied)
                .map(String::from),
        }
        .into(),
    };
    // A list that is keyed by the resource's own ID needs no further description.
    let is_own_list = used.rule().naming_arguments().next().is_none();
    let object = if is_own_list { "" } else { &object };
    let block = find_block(wording.snapshot, wording.cause);
    let is_set = block.is_some_and(|it| it.locate_argument(list).is_some());
    let when_omitted = if used.rule().always && !is_set {
        " even when omitted"
    } else {
        ""
    };
    Some(
        finding
            .with_label(format!(
                "`{list}` is authoritative{object}{when_omitted}, so any {noun} not declared \
                 here is removed"
            ))
            .with_note(format!("the apply undoes {}", wording.row_names()))
            .with_step(help),
    )
}

/// Whether the list's own stack destroys a resource that manages one of its entries, as it does when
/// an `aws_route` is rewritten as a `route` block.
fn destroys_own_entry(wording: &OverlapWording) -> bool {
    let mut uses = wording.snapshot.stack(wording.cause).overlap_uses.iter();
    uses.any(|it| {
        it.key == wording.used.key
            && it.role() == OverlapRole::Child
            && it.action == Action::Destroy
    })
}
