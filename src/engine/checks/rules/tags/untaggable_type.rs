//! A resource has a gantrycd tag or label, but the state has none for this resource type.
//!
//! The tag has no effect: it sets no id and no realm, and does not opt out. To exclude the
//! resource, use an ignore comment. If the resource has no identity anyway, the message says why,
//! and you can remove the tag.
//!
//! The message also names the evidence: a resource of this type in the state of the stack, or the
//! schema of the provider with its version.
//!
//! A tag in a shared map is not reported if it has an effect on another resource, or reaches
//! `default_tags`. The resource then gets `declaration-does-not-reach`.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//!   max_size = 3
//!
//!   tag {
//!     key                 = "gantrycd:resource-identity"
//!                            ^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: takes tags as blocks
//!     value               = "null"
//!     propagate_at_launch = false
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//!   max_size = 3
//! }
//! ```

use rustc_hash::FxHashMap;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Check, CheckScope, Finding, Fix, Severity, StackFindings, fixes};
use crate::engine::claims::RowRef;
use crate::identity::NoIdentity;
use crate::inputs::project::{ResourceId, StackId, is_editable};
use crate::language::eval::Location;

use super::tag_keys::{self, UnreadTags};
use crate::engine::checks::rules::comments::unused_ignore;

pub(crate) const CHECK: Check = Check {
    code: "untaggable-type",
    page: include_str!("../../../../../docs/checks/untaggable-type.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack_id];
    // A block can have thousands of instances: check their rows once.
    let mut refusals: FxHashMap<ResourceId, Option<NoIdentity>> = FxHashMap::default();
    for configured in &stack.resource_configs {
        let keys = configured
            .written_tags()
            .filter_map(|(key, tag)| Some((key, tag.key.as_ref()?)));
        let keys: Vec<_> = keys
            .filter(|(_, location)| is_editable(&location.path))
            .collect();
        if keys.is_empty() {
            continue;
        }
        let id = configured.resource_id;
        let (Err(UnreadTags::Untaggable(tagging, evidence)), Some((_, resource_type, _))) = (
            tag_keys::check_tags_read(snapshot, stack, configured),
            stack.resource(id).base().resource(),
        ) else {
            continue;
        };
        let refusal = refusals.entry(id).or_insert_with(|| {
            let rows = stack.rows_of_resource(id).map(|row| RowRef {
                stack: stack_id,
                row,
            });
            unused_ignore::refusal_of_all_rows(snapshot, rows)
        });
        let tagging = tagging.describe(resource_type);
        for (key, location) in keys {
            let finding = CHECK
                .finding(location.clone(), format!("{key} has no effect"))
                .with_label(format!("{resource_type} {tagging} ({evidence})"));
            let mut finding = match refusal {
                None => finding.with_help("to exclude this resource, use an ignore comment"),
                Some(reason) => {
                    finding.with_note(format!("this resource has no identity anyway: {reason}"))
                }
            };
            let related = tag_keys::related_resource(snapshot, stack, configured, &finding);
            finding.related.extend(related);
            finding.address = configured.row.map(|row| stack.address(row).to_string());
            findings.report_for_resources(finding, 1);
        }
    }
    for key in tag_keys::effective_keys(snapshot, stack) {
        findings.suppress(key.clone());
    }
}

/// Offers an ignore comment for each block with the tag. Skips blocks whose resources all lack an
/// identity.
fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let ignore_block = |location: &Location| {
        let block = snapshot.block_at(location)?;
        let rows = snapshot.rows_of(&block.file, block.id());
        let refusal = unused_ignore::refusal_of_all_rows(snapshot, rows);
        fixes::ignore_comment_fix(snapshot, &block).filter(|_| refusal.is_none())
    };
    let related = finding.related.iter().map(|related| &related.location);
    [&finding.location]
        .into_iter()
        .chain(related)
        .filter_map(ignore_block)
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::fixture::{
        TWO_STACKS, check, check_action, check_no_action, check_with_syntax_errors,
    };

    #[test]
    fn tag_without_effect() {
        check(
            r#"
#- main.tf
resource "aws_kms_alias" "a" {
  tags = {
    "gantrycd:resource-identity"       = "null"
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: gantrycd:resource-identity has no effect: aws_kms_alias takes no tags (according to hashicorp/aws 6.61.0 of 2026-11-29). Help: to exclude this resource, use an ignore comment.
    "gantrycd:resource-identity-realm" = var.realm
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: gantrycd:resource-identity-realm has no effect
  }
}
resource "aws_autoscaling_group" "g" {
  tag {
    key                 = "gantrycd:resource-identity-realm"
                           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: takes tags as blocks, which gantrycd does not read
    value               = "r"
    propagate_at_launch = true
  }
  tag {
    key                 = "Name"
    value               = "g"
    propagate_at_launch = true
  }
}
resource "aws_inspector_resource_group" "g" {
  tags = { "gantrycd:resource-identity" = "x" }
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: uses its tags to select other objects
}
"#,
        );
    }

    #[test]
    fn state_overrides_the_built_in_table() {
        check(
            r#"
#- main.tf
resource "aws_kms_alias" "a" {
  tags = { "gantrycd:resource-identity" = "null" }
}
resource "aws_future_thing" "t" {
  tags = { "gantrycd:resource-identity" = "null" }
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: takes no tags (as aws_future_thing.other in this stack's state shows)
}
#- terraform.tfstate
aws_kms_alias.other arn=arn:aws:kms:eu-west-1:111122223333:alias/b
aws_future_thing.other arn=arn:aws:future:eu-west-1:111122223333:thing/t untaggable
"#,
        );
    }

    #[test]
    fn a_row_without_tags_all_whose_tags_are_null_takes_tags() {
        // hashicorp/aws before 3.38 wrote such rows.
        check(
            r#"
#- main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "r" }
  }
}
resource "aws_s3_bucket" "b" {
  tags = { "gantrycd:resource-identity-realm" = "r" }
}
resource "aws_s3_bucket" "untagged" {}
#- terraform.tfstate
{"version": 4, "serial": 1, "lineage": "l", "resources": [
  {"mode": "managed", "type": "aws_s3_bucket", "name": "untagged",
   "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
   "instances": [{"attributes": {"arn": "arn:aws:s3:::b", "policy": null, "tags": null}}]}
]}
"#,
        );
    }

    #[test]
    fn silent_if_the_provider_may_be_a_mirror() {
        let block = "resource \"aws_kms_alias\" \"a\" {\n  tags = { \"gantrycd:resource-identity\" = \"null\" }\n}\n";
        let unsupported = block.replace(
            "null\" }",
            "null\" }\n           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider",
        );
        let requires = |source: &str| {
            format!(
                "terraform {{\n  required_providers {{\n    aws = {{ source = \"{source}\" }}\n  }}\n}}\n"
            )
        };
        let mirror = requires("mirror.example/hashicorp/aws");
        check(&format!(
            "#- main.tf\n{unsupported}#- versions.tf\n{mirror}"
        ));
        check(&format!(
            "#- main.tf\n{unsupported}#- versions.tf\n{}#- versions_override.tf\n{mirror}",
            requires("hashicorp/aws")
        ));
        let json = r#"{"terraform": {"required_providers": {"aws": {"source": "acme/aws"}}}}"#;
        check(&format!(
            "#- main.tf\n{unsupported}#- versions.tf.json\n{json}\n"
        ));
        // An unreadable file may name another provider.
        check_with_syntax_errors(&format!("#- main.tf\n{block}#- versions.tf.json\n{{\n"));
    }

    #[test]
    fn silent_for_unknown_and_taggable_types() {
        check(
            r#"
#- main.tf
resource "aws_unheard_of" "x" {
  tags = { "gantrycd:resource-identity" = "null" }
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity" = "null" }
}
# gantrycd:resource-identity: ignore=true
resource "aws_kms_alias" "ignored" {
  tags = { "gantrycd:resource-identity" = "null" }
}
resource "aws_kms_alias" "other_tags" {
  tags = { Name = "gantrycd:resource-identity" }
}
resource "aws_kms_alias" "prose" {
  name = "alias/gantrycd:resource-identity"
}
data "aws_kms_alias" "filter" {
  tags = { "gantrycd:resource-identity" = "null" }
}
resource "oracle_kms_alias" "x" {
  tags = { "gantrycd:resource-identity" = "null" }
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
}
"#,
        );
    }

    #[test]
    fn the_comment_is_offered_at_the_key() {
        check_action(
            "#- main.tf\nresource \"aws_kms_alias\" \"a\" {\n  tags = { \"gantrycd$0:resource-identity\" = \"null\" }\n}\n",
            "Ignore ",
            "# gantrycd:resource-identity: ignore=true\nresource \"aws_kms_alias\" \"a\" {\n  tags = { \"gantrycd:resource-identity\" = \"null\" }\n}\n",
        );
    }

    #[test]
    fn no_fix_for_a_resource_without_identity() {
        let block = "resource \"aws_lakeformation_resource\" \"v\" {\n  tags = { \"gantrycd$0:resource-identity\" = \"null\" }\n}\n";
        let state = "#- terraform.tfstate\naws_lakeformation_resource.v arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-abcdef untaggable\n";
        check_no_action(&format!("#- main.tf\n{block}{state}"));
        let block = block.replace("$0", "").replace(
            "null\" }",
            "null\" }\n           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: this resource has no identity anyway:",
        );
        check(&format!("#- main.tf\n{block}{state}"));
        // one instance of the block has an identity
        check(
            r#"
#- main.tf
resource "aws_kms_alias" "a" {
  count = 2
  tags  = { "gantrycd:resource-identity" = "null" }
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: Help: to exclude this resource, use an ignore comment.
}
#- terraform.tfstate
aws_kms_alias.a[0] untaggable
aws_kms_alias.a[1] arn=arn:aws:kms:eu-west-1:111122223333:alias/a untaggable
"#,
        );
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"resource": {"aws_kms_alias": {"é": {"tags": {"gantrycd:resource-identity": "null"}}}}}
                                               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type
"#,
        );
    }

    #[test]
    fn a_shared_key_is_reported_only_without_any_effect() {
        let module = |finding: &str, other_use: &str| {
            format!(
                r#"{TWO_STACKS}#- m/main.tf
locals {{
  tags = {{ "gantrycd:resource-identity" = "null" }}
           {finding}
}}
resource "aws_kms_alias" "a" {{
  tags = local.tags
}}
output "tags" {{
  value = local.tags
}}
{other_use}"#
            )
        };
        let finding =
            "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: this affects 2 resources in 2 stacks.";
        check(&module(finding, ""));
        for other_use in [
            "resource \"aws_sqs_queue\" \"q\" {\n  tags = local.tags\n}\n",
            "#- b/provider.tf\nprovider \"aws\" {\n  default_tags {\n    tags = module.m.tags\n  }\n}\n",
        ] {
            check(&module("", other_use));
        }
    }

    #[test]
    fn the_comment_is_offered_at_a_shared_key() {
        let locals = "locals {\n  tags = { \"gantrycd$0:resource-identity\" = \"null\" }\n}\n";
        let block = "resource \"aws_kms_alias\" \"a\" {\n  tags = local.tags\n}\n";
        let after = format!("{locals}# gantrycd:resource-identity: ignore=true\n{block}");
        check_action(
            &format!("#- main.tf\n{locals}{block}"),
            "Ignore ",
            &after.replace("$0", ""),
        );
    }
}
