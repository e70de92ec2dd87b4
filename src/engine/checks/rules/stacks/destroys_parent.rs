//! The next apply destroys an object that contains another stack's resource.
//!
//! Deleting an Azure resource group or AWS security group also deletes its contents, which your
//! plan doesn't show. Other objects can't be deleted until they're empty, so the apply fails
//! halfway.
//!
//! If the contents aren't in the other stack's state yet, this is only a warning.
//!
//! # Example
//!
//! After applying both stacks, you disable the zone that contains the record:
//!
//! ```hcl
//! #- live/network/main.tf
//! resource "aws_route53_zone" "shop" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ destroys-parent: destroys a zone that stack `live/web` needs
//!   count = 0
//!   name  = "shop.example"
//! }
//! #- live/network/terraform.tfstate
//! aws_route53_zone.shop[0] arn=arn:aws:route53:::hostedzone/Z0123456789
//! #- live/web/main.tf
//! resource "aws_route53_record" "www" {
//!   zone_id = "Z0123456789"
//! }
//! #- live/web/terraform.tfstate
//! aws_route53_record.www .zone_id=Z0123456789
//! ```
//!
//! # Fixed
//!
//! If the contents are no longer needed, first delete them from the other stack and apply it. If
//! you move them to another zone or group instead, read the plan: for most types, that forces
//! replacement and loses their data.
//!
//! Alternatively, the "Keep the object" quick fix removes the zone from the state without
//! destroying it:
//!
//! ```hcl
//! #- live/network/main.tf
//! removed {
//!   from = aws_route53_zone.shop
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! ```

use gantrycd_base::text::with_article;
use gantrycd_claims::Harm;
use gantrycd_identity::overlap::{OverlapEffect, OverlapRelation};
use gantrycd_plan::Action;

use super::overlap::{self, OverlapWording};
use crate::fixes::conflict_fixes;
use crate::model::{Check, CheckScope, Finding, Severity, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::DESTROYS_PARENT,
    page: include_str!("../../../../../docs/checks/destroys-parent.md"),
    severity: Severity::Error,
    scope: CheckScope::Conflicts(|snapshot, conflicts| {
        overlap::findings(snapshot, conflicts, OverlapRelation::Parent, finding)
    }),
    fixes: conflict_fixes,
};

fn finding(wording: &OverlapWording) -> Option<Finding> {
    let used = wording.used;
    let noun = wording.noun();
    let (count, stacks) = wording.stack_names();
    let is_imported = |row| wording.snapshot.row(row).change.action == Action::Import;
    if !wording.has_recorded_consumer() && !wording.conflict.consumer_rows().any(is_imported) {
        let title = format!(
            "The next apply destroys {} that a new resource in {stacks} needs",
            with_article(noun)
        );
        let finding = wording
            .finding(&CHECK, title, &format!("needs the {noun}"))
            .with_severity(Severity::Warning)
            .with_note(format!(
                "{} cannot be created without it",
                wording.row_names()
            ))
            .with_step(wording.advise_on_removal());
        return Some(wording.with_removal(finding));
    }
    let is_replaced = wording.snapshot.row(wording.cause).change.action != Action::Destroy;
    let verb = if is_replaced { "replace" } else { "destroy" };
    let object = with_article(noun);
    let ending = if count == 1 { "s" } else { "" };
    let title = match wording.conflict.harm? {
        Harm::Fails => format!("The next apply fails to {verb} {object} that {stacks} use{ending}"),
        _ => format!("The next apply {verb}s {object} that {stacks} need{ending}"),
    };
    let deletion = match wording.conflict.consumer_rows().next() {
        Some(only) if wording.conflict.consumers.len() == 1 => {
            let content = wording.snapshot.noun(only);
            format!(
                "this also deletes {} managed by {stacks}",
                with_article(content)
            )
        }
        _ => format!(
            "this also deletes {} resources managed by {stacks}",
            wording.conflict.consumers.len()
        ),
    };
    let setting = used
        .rule()
        .protected_by
        .and_then(|path| path.rsplit('.').next());
    let result = match (wording.conflict.harm?, setting) {
        (Harm::Fails, Some(setting)) => {
            format!("`{setting}` is enabled, so the provider refuses to delete the {noun}")
        }
        (Harm::Fails, None) => format!("the {noun} cannot be deleted while it is in use"),
        (_, Some(setting)) if used.effect != OverlapEffect::Deletes => {
            format!("{deletion}, unless `{setting}` makes the apply fail")
        }
        _ if used.effect == OverlapEffect::DeletesOrFails => {
            format!("{deletion}, or the apply fails")
        }
        _ => deletion,
    };
    let key = wording.key_after("with");
    let finding = wording
        .finding(&CHECK, title, &format!("belongs to the {noun}"))
        .with_summary(format!("the {noun}{key} contains {}", wording.row_names()))
        .with_essentials([result])
        .with_step(wording.advise_on_removal());
    Some(wording.with_removal(finding))
}
