//! The next apply destroys an object that contains a resource of another stack.
//!
//! Azure deletes a resource group with everything in it, and AWS deletes a security group with its
//! rules. The plan shows only the parent. For other parents, the cloud or the provider refuses, and
//! the apply fails halfway. The message says which, or names both. If no state has the contents yet,
//! the finding is a warning.
//!
//! [Keep the parent](../guide/next-apply.md#the-fix-keep-the-object), or delete the contents first.
//! If you give them another parent, read the plan: most types are then replaced, and lose their data.
//!
//! # Example
//!
//! ```hcl
//! #- live/network/main.tf
//! resource "aws_route53_zone" "shop" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ destroys-parent: a resource of live/web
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
//! The stack `live/network` forgets the zone instead.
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

use crate::engine::checks::fixes::conflict_fixes;
use crate::engine::checks::{Check, CheckScope, Finding, Severity};
use crate::engine::claims::Harm;
use crate::engine::plan::Action;
use crate::identity::overlap::{OverlapEffect, OverlapRelation};

use super::harm_wording::with_article;
use super::overlap::{self, OverlapWording};

pub(crate) const CHECK: Check = Check {
    code: "destroys-parent",
    page: include_str!("../../../../../docs/checks/destroys-parent.md"),
    severity: Severity::Error,
    scope: CheckScope::Conflicts(|snapshot, conflicts| {
        overlap::findings(snapshot, conflicts, OverlapRelation::Parent, finding)
    }),
    fixes: conflict_fixes,
};

fn finding(wording: &OverlapWording) -> Option<Finding> {
    let (used, noun) = (wording.used, wording.noun());
    let (_, stacks) = wording.stack_names();
    let is_imported = |row| wording.snapshot.row(row).change.action == Action::Import;
    if !wording.has_recorded_victim() && !wording.conflict.victim_rows().any(is_imported) {
        let title = format!(
            "The next apply destroys {} that a new resource of {stacks} needs",
            with_article(noun)
        );
        let finding = wording
            .finding(&CHECK, title, &format!("needs the {noun}"))
            .with_severity(Severity::Warning)
            .with_note(format!(
                "{} cannot be created without it",
                wording.row_names()
            ))
            .with_help(format!("keep the {noun}, or change {stacks}"));
        return Some(wording.with_removal(finding));
    }
    let contents = match wording.conflict.victims.len() {
        1 => "a resource".to_owned(),
        count => format!("{count} resources"),
    };
    let title = match wording.conflict.harm? {
        Harm::Fails => format!("The next apply fails because of {contents} in {stacks}"),
        _ => format!("The next apply destroys {contents} of {stacks}"),
    };
    let setting = used
        .rule()
        .protected_by
        .and_then(|path| path.rsplit('.').next());
    let result = match (wording.conflict.harm?, setting) {
        (Harm::Fails, Some(setting)) => {
            format!("`{setting}` is on, so the provider refuses to delete the {noun}")
        }
        (Harm::Fails, None) => format!("the {noun} cannot be deleted while it is in use"),
        (_, Some(setting)) if used.effect != OverlapEffect::Deletes => {
            format!("the contents are deleted with it, unless `{setting}` makes the apply fail")
        }
        _ if used.effect == OverlapEffect::DeletesOrFails => {
            "the contents are deleted with it, or the apply fails".to_owned()
        }
        _ => "the contents are deleted with it".to_owned(),
    };
    let key = wording.key_after("with");
    let finding = wording
        .finding(&CHECK, title, &format!("is in the {noun}"))
        .with_detail(format!("the {noun}{key} contains {}", wording.row_names()))
        .with_note(result)
        .with_help(format!(
            "keep the {noun}, or change {stacks} first; moving the contents can replace them"
        ));
    Some(wording.with_removal(finding))
}
