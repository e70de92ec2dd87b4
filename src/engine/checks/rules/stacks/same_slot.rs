//! Several stacks declare a setting, name or address range that can exist only once.
//!
//! A bucket has only one notification configuration, and a name or subnet range can only be used
//! once. A second resource looks like an ordinary creation in the plan, but overwrites the first or
//! fails to apply.
//!
//! Two stacks can grant the same Google Cloud IAM role to the same member, but destroying either
//! grant revokes it for both. Two IAM bindings for one role and condition overwrite each other's
//! members.
//!
//! # Example
//!
//! After applying `live/images`, you add a notification to `live/invoices`, which uses a remote
//! backend:
//!
//! ```hcl
//! #- live/images/main.tf
//! resource "aws_s3_bucket_notification" "images" {
//!   bucket = "shop-uploads"
//! }
//! #- live/images/terraform.tfstate
//! aws_s3_bucket_notification.images .bucket=shop-uploads
//! #- live/invoices/main.tf
//! terraform {
//!   backend "s3" {}
//! }
//! resource "aws_s3_bucket_notification" "invoices" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ same-slot: takes over this setting from stack `live/images`
//!   bucket = "shop-uploads"
//! }
//! ```
//!
//! # Fixed
//!
//! Merge the settings into one stack. Only delete the other stack's block if it was never applied;
//! otherwise, replace it with a `removed` block that sets `lifecycle { destroy = false }`. If a
//! shared module repeats a name, derive it from a variable or `terraform.workspace`.
//!
//! You can also point `live/invoices` at another bucket, but only before its first apply.
//! Afterward, doing so would delete the original bucket's notifications.
//!
//! ```hcl
//! #- live/invoices/main.tf
//! terraform {
//!   backend "s3" {}
//! }
//! resource "aws_s3_bucket_notification" "invoices" {
//!   bucket = "shop-invoices"
//! }
//! ```

use gantrycd_base::text::{capitalize, quote, with_article};
use gantrycd_claims::{Harm, RowOrStack, RowRef, overlap_uses};
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::overlap::{OverlapEffect, OverlapRelation};
use gantrycd_plan::{Action, OverlapUse};

use super::harm_wording::{
    FAILS_IF_DIFFERENT, describe_double_creation, doubt_failure, name_object,
};
use super::overlap::{self, OverlapWording};
use crate::fixes::{conflict_fixes, ignore_fixes};
use crate::model::steps::{Revision, Target};
use crate::model::{Check, CheckScope, Finding, Severity, codes};
use crate::remedies::kept_object::advise_on_loss;
use crate::remedies::new_resource::{advise_on_new_resource, find_newcomer};
use crate::remedies::shared_object::{advise_on_import, advise_release};

pub(crate) const CHECK: Check = Check {
    code: codes::SAME_SLOT,
    page: include_str!("../../../../../docs/checks/same-slot.md"),
    severity: Severity::Error,
    scope: CheckScope::Conflicts(|snapshot, conflicts| {
        overlap::findings(snapshot, conflicts, OverlapRelation::Slot, |wording| {
            let finding = finding(wording)?;
            Some(match find_unknown_tags(wording) {
                Some(row) => finding.with_unknown_tags_in(row.stack),
                None => finding,
            })
        })
    }),
    fixes: |snapshot, finding| {
        [conflict_fixes, ignore_fixes]
            .into_iter()
            .flat_map(|list| list(snapshot, finding))
            .collect()
    },
};

/// Returns a resource with unknown tags, unless the conflict exists without all such resources.
fn find_unknown_tags(wording: &OverlapWording) -> Option<RowRef> {
    let is_unknown = |row: RowRef| {
        let uses = || overlap_uses(&wording.snapshot.claims, row).iter();
        !row.stack.is_elsewhere() && uses().any(OverlapUse::has_unknown_tags)
    };
    let others = || wording.conflict.consumer_rows();
    if wording.used.has_unknown_tags() {
        Some(wording.cause)
    } else {
        others().next().filter(|_| others().all(is_unknown))
    }
}

fn finding(wording: &OverlapWording) -> Option<Finding> {
    let used = wording.used;
    if used.rule().is_range && used.action == Action::Create {
        return Some(range_finding(wording));
    }
    let verb = if wording.has_recorded_consumer() {
        "manages it"
    } else {
        "creates it too"
    };
    let finding = wording
        .finding(&CHECK, title(wording, wording.conflict.harm?), verb)
        .with_note(describe_slot(wording))
        .with_notes(used.rule().note.map(String::from));

    let finding = if used.is_alternative_key() {
        with_lookup_uncertainty(finding)
    } else {
        finding
    };
    let &OverlapWording {
        snapshot,
        conflict,
        cause,
        ..
    } = wording;
    let other = conflict.consumer_rows().next()?;
    let rows = || conflict.parties().filter_map(RowOrStack::row);
    Some(match used.action {
        Action::Destroy => wording
            .with_removal(finding)
            .with_step(advise_on_loss(snapshot, cause)),
        Action::Import => finding.with_step(advise_on_import(snapshot, cause, other)),
        Action::Create => {
            let arguments = used.rule().naming_arguments();
            let (new, owner) = match find_newcomer(snapshot, &Vec::from_iter(rows())) {
                Some(new) if new != cause => (new, cause),
                _ => (cause, other),
            };
            let doubt =
                doubt_failure(snapshot, conflict).filter(|_| !wording.has_recorded_consumer());
            finding
                .with_details(doubt)
                .with_notes(
                    (used.effect == OverlapEffect::AdoptsIfEqual).then_some(FAILS_IF_DIFFERENT),
                )
                .with_step(advise_on_new_resource(
                    snapshot,
                    new,
                    arguments,
                    owner.stack,
                    None,
                ))
        }
        _ => finding
            .with_essentials(["they overwrite each other's changes"])
            .with_step(advise_release(snapshot, rows())),
    })
}

fn range_finding(wording: &OverlapWording) -> Finding {
    let (_, stacks) = wording.stack_names();
    let apply = if wording.has_recorded_consumer() {
        "next"
    } else {
        "second"
    };
    let title = format!("The {apply} apply fails: this range overlaps one in {stacks}");
    let finding = wording
        .finding(&CHECK, title, "has an overlapping range")
        .with_summary(format!("it overlaps the range of {}", wording.row_names()))
        .with_step(Target::for_row(wording.snapshot, wording.cause).revise(Revision::OtherRange));
    if wording.used.is_alternative_key() {
        return with_lookup_uncertainty(finding);
    }
    finding
}

fn with_lookup_uncertainty(finding: Finding) -> Finding {
    finding.with_severity(Severity::Warning).with_caveats([
        "both stacks get the same value from a data source, unless its result has changed \
             since the last apply",
    ])
}

fn title(wording: &OverlapWording, harm: Harm) -> String {
    let noun = wording.noun();
    let object = name_object(wording.snapshot, wording.cause, noun);
    let (count, stacks) = wording.stack_names();
    let manages = if count == 1 { "manages" } else { "manage" };
    match (harm, wording.has_recorded_consumer()) {
        (Harm::Destroys, _) => {
            format!(
                "The next apply destroys {} managed by {stacks}",
                with_article(noun)
            )
        }
        (Harm::Fails, true) => {
            format!("The next apply fails: {stacks} already {manages} {object}")
        }
        (Harm::TakesOver, true) => format!("The next apply takes over {object} from {stacks}"),
        (Harm::Fails | Harm::TakesOver, false) => {
            describe_double_creation(wording.snapshot, wording.conflict, &stacks, &object)
        }
        _ => format!("{} is also managed by {stacks}", capitalize(&object)),
    }
}

/// Explains why the resources conflict, as in ``there can be only one policy for `bucket` "logs",
/// and `aws_s3_bucket_policy.logs` in stack `live/a` already manages it``.
fn describe_slot(wording: &OverlapWording) -> String {
    let rule = wording.used.rule();
    let others = wording.row_names();
    let ending = if wording.conflict.consumers.len() == 1 {
        "s"
    } else {
        ""
    };
    let has_name = rule
        .naming_arguments()
        .any(|it| is_name_argument(&rule.resource_type, it));
    let mut key = wording.key_after(if has_name { "with" } else { "for" });
    // The name can't be shown, for example because it may identify a person and is only kept as a
    // hash.
    if key.is_empty() && has_name {
        key += " with this name";
    }
    // An account has many settings, so use the resource type to say which one is meant.
    let subject = if wording.noun() == "setting" || rule.key.is_empty() {
        quote(&wording.snapshot.address(wording.cause).resource_type)
    } else {
        wording.noun().to_owned()
    };
    if wording.is_removal() {
        return format!("{others} manage{ending} the same {subject}{key}");
    }
    let scope = match rule.scope {
        Some("region") => " per account and region",
        Some("account") => " per account",
        Some("subscription") => " per subscription",
        Some("cloud") => " globally",
        Some("cluster") => " per cluster",
        Some("server") => " per server",
        _ => "",
    };
    let conflict = if wording.has_recorded_consumer() {
        format!("already manage{ending} it")
    } else {
        format!("create{ending} one too")
    };
    format!("there can be only one {subject}{key}{scope}, and {others} {conflict}")
}
