//! An ignore comment is not needed, because the resource has no identity anyway.
//!
//! You can remove it. Keep it if the resource should stay excluded when a later version of the
//! provider adds an ARN to its type.
//!
//! # Example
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
//! ```hcl
//! #- main.tf
//! resource "aws_security_group_rule" "a" {}
//! ```

use crate::engine::analysis::Snapshot;
use crate::engine::checks::ignored_calls::{find_ignored_calls, has_comments};
use crate::engine::checks::{Check, CheckScope, Severity, StackFindings, fixes};
use crate::engine::claims::RowRef;
use crate::identity::overlap::OverlapType;
use crate::identity::{IdSource, NoIdentity};
use crate::inputs::config::BlockRef;
use crate::inputs::project::{StackId, is_editable};
use crate::language::eval::Location;

pub(crate) const CHECK: Check = Check {
    code: "unused-ignore",
    page: include_str!("../../../../../docs/checks/unused-ignore.md"),
    severity: Severity::Hint,
    scope: CheckScope::Stack(check),
    fixes: |snapshot, finding| {
        Vec::from_iter(fixes::remove_comment_fix(snapshot, &finding.location))
    },
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let has_calls = has_comments(snapshot, stack);
    for (row, resolved) in snapshot.stacks[stack].rows.unpack_all().iter_enumerated() {
        let row = RowRef { stack, row };
        let own = resolved
            .resource_id
            .map(|id| snapshot.stacks[stack].resource(id).base());
        let own = own.filter(|it| !it.file.comments.is_empty() && is_editable(&it.file.path));
        let calls = has_calls.then(|| find_ignored_calls(snapshot, row));
        let blocks = own.into_iter().chain(calls.iter().flatten());
        for location in blocks.flat_map(ignore_comments) {
            let Some(reason) = refusal_without_comment(snapshot, row) else {
                findings.suppress(location);
                continue;
            };
            let address = snapshot.address(row);
            let mut finding = CHECK
                .finding(location, super::NO_EFFECT)
                .with_label(format!(
                    "{address} has no identity anyway, because {reason}"
                ))
                .with_help("you can remove the comment")
                .with_row(snapshot, row);
            finding.is_unnecessary = true;
            finding.further_sources = vec![stack];
            findings.report(finding);
        }
    }
}

/// The comments that exclude a block.
fn ignore_comments(block: &BlockRef) -> impl Iterator<Item = Location> {
    let id = block.block().id;
    let comments = block.file.comments.iter();
    comments
        .filter(move |comment| comment.opted_out_block() == Some(id))
        .map(|comment| Location::new(&block.file.path, comment.span))
}

/// Why a row would have no identity without the comment, neither now nor after the next apply.
/// `None` if it would have one, or if that is not known.
fn refusal_without_comment(snapshot: &Snapshot, row_ref: RowRef) -> Option<NoIdentity> {
    let stack = snapshot.stack(row_ref);
    let record = stack.record(row_ref.row)?;
    if let Some(inventory) = record.inventory_verdict() {
        return match &inventory.identity {
            // The tool that wrote the inventory may have read the comment.
            Err(NoIdentity::OptedOutByComment) => None,
            Err(NoIdentity::DataSource) if inventory.looks_up.is_some() => None,
            identity => identity.as_ref().err().cloned(),
        };
    }
    let reason = snapshot.registry.look_up(&record.row, false).err()?;
    let address = &record.row.address;
    if reason == NoIdentity::UnsupportedProvider
        && snapshot
            .registry
            .has_keys(&address.resource_type, &record.row.provider)
        && OverlapType::find(&address.resource_type).is_some()
    {
        // The comment removes its keys.
        return None;
    }
    let source = IdSource::for_type(&address.resource_type, address.mode);
    if matches!(source, IdSource::TerraformIdentity(_))
        && matches!(
            reason,
            NoIdentity::NoRecordedIdentity | NoIdentity::ForeignArn(_)
        )
    {
        // The next apply may record a Terraform identity.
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

/// Why none of the rows would have an identity without a comment: the reason of the first row.
/// `None` if a row would have one, if that is not known, or if there are no rows.
pub(crate) fn refusal_of_all_rows(
    snapshot: &Snapshot,
    rows: impl IntoIterator<Item = RowRef>,
) -> Option<NoIdentity> {
    let mut refusals = rows
        .into_iter()
        .map(|it| refusal_without_comment(snapshot, it));
    let first = refusals.next()??;
    refusals.all(|it| it.is_some()).then_some(first)
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, check, check_action};

    #[test]
    fn reported_if_no_instance_has_an_identity() {
        let text = r#"
#- a/main.tf
# gantrycd:resource-identity: ignore=true
  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: This comment has no effect: aws_security_group_rule.r[0] has no identity anyway, because the state records no arn. Help: you can remove the comment.
resource "aws_security_group_rule" "r" {
  count = 2
}
resource "aws_iam_policy" "é" { # gantrycd:resource-identity: ignore=true
                                  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: belongs to AWS
}
data "aws_vpc" "v" {
  # gantrycd:resource-identity: ignore=true
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore
}
resource "oracle_thing" "g" {} # gantrycd:resource-identity: ignore=true
                                 ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: no identity rule
#- a/terraform.tfstate
aws_security_group_rule.r[0] untaggable
aws_security_group_rule.r[1] untaggable
aws_iam_policy.é arn=arn:aws:iam::aws:policy/ReadOnlyAccess
data.aws_vpc.v untaggable
oracle_thing.g arn=x provider=registry.terraform.io/hashicorp/oracle
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        assert!(findings.iter().all(|it| it.is_unnecessary));
    }

    #[test]
    fn silent_if_one_stack_needs_the_comment() {
        let stack = |name: &str, arn: &str| {
            format!(
                "#- {name}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n#- {name}/terraform.tfstate\nmodule.m.aws_sqs_queue.q {arn}\n"
            )
        };
        let module = |mark: &str| {
            format!(
                "#- m/main.tf\n# gantrycd:resource-identity: ignore=true\n{mark}resource \"aws_sqs_queue\" \"q\" {{}}\n"
            )
        };
        let mark = "  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore\n";
        check(&[stack("a", ""), stack("b", ""), module(mark)].concat());
        let arn = "arn=arn:aws:sqs:eu-west-1:111122223333:q";
        check(&[stack("a", ""), stack("b", arn), module("")].concat());
    }

    #[test]
    fn silent_if_the_comment_may_have_an_effect() {
        check(
            r#"
#- main.tf
# gantrycd:resource-identity: ignore=true
resource "aws_sqs_queue" "used" {}
# gantrycd:resource-identity: ignore=true
data "aws_sqs_queue" "looks_up" {}
# gantrycd:resource-identity: ignore=true
resource "aws_sqs_queue" "without_a_row" {}
# gantrycd:resource-identity: ignore=true
resource "aws_thing" "will_be_declared" {
  tags = { "gantrycd:resource-identity" = "x" }
}
# gantrycd:resource-identity: ignore=true
resource "aws_thing" "perhaps" {
  tags = var.tags
}
# gantrycd:resource-identity: ignore=false
resource "aws_thing" "explicitly_not" {}
#- terraform.tfstate
aws_sqs_queue.used arn=arn:aws:sqs:eu-west-1:111122223333:q
data.aws_sqs_queue.looks_up arn=arn:aws:sqs:eu-west-1:111122223333:r
aws_thing.will_be_declared
aws_thing.perhaps
aws_thing.explicitly_not untaggable
"#,
        );
    }

    #[test]
    fn fix_removes_only_the_comment() {
        let state = "\n#- terraform.tfstate\naws_thing.r untaggable\n";
        for (before, after) in [
            (
                "# gantrycd:resource$0-identity: ignore=true\r\nresource \"aws_thing\" \"r\" {}\r\n",
                "resource \"aws_thing\" \"r\" {}\r\n",
            ),
            (
                "\u{feff}# é\n  # gantrycd:resource-identity: ignore=true$0\n# tflint-ignore: x\nresource \"aws_thing\" \"r\" {}\n",
                "\u{feff}# é\n# tflint-ignore: x\nresource \"aws_thing\" \"r\" {}\n",
            ),
            (
                "resource \"aws_thing\" \"r\" { # $0gantrycd:resource-identity: ignore=true\n}\n",
                "resource \"aws_thing\" \"r\" {\n}\n",
            ),
            (
                "/* $0gantrycd:resource-identity: ignore=true */\nresource \"aws_thing\" \"r\" {}\n",
                "resource \"aws_thing\" \"r\" {}\n",
            ),
            (
                "# tfsec:ignore:x $0gantrycd:resource-identity: ignore=true # shared\nresource \"aws_thing\" \"r\" {}\n",
                "# tfsec:ignore:x # shared\nresource \"aws_thing\" \"r\" {}\n",
            ),
            (
                "/*\n * a\n * $0gantrycd:resource-identity: ignore=true\n */\nresource \"aws_thing\" \"r\" {}\n",
                "/*\n * a\n */\nresource \"aws_thing\" \"r\" {}\n",
            ),
            (
                "resource \"aws_thing\" \"r\" {\n  /* $0gantrycd:resource-identity: ignore=true */ region = 1\n}\n",
                "resource \"aws_thing\" \"r\" {\n  region = 1\n}\n",
            ),
        ] {
            check_action(
                &format!("#- main.tf\n{before}{state}"),
                "Remove",
                &format!("{after}\n"),
            );
        }
    }
}
