//! A resource has a gantrycd tag or label, but its type takes none.
//!
//! This type takes no tags that gantrycd can read, so the tag has no effect. To exclude the
//! resource, use an ignore comment. If the type has no argument `tags` at all, the plan fails too,
//! and the quick fixes delete that argument.
//!
//! A tag in a shared map that also reaches other resources gives `declaration-does-not-reach`
//! instead.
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
use crate::engine::checks::{
    Check, CheckScope, Edit, Finding, Fix, Severity, StackFindings, fixes,
};
use crate::engine::claims::RowRef;
use crate::engine::plan::missing_support;
use crate::identity::{NoIdentity, TagScheme};
use crate::inputs::config::BlockRef;
use crate::inputs::project::{ResourceId, StackId, TagSupport, is_editable};
use crate::language::eval::Location;
use crate::language::syntax::ExpressionKind;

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
        let argument = configured.scheme.own;
        let fails = tagging == TagSupport::None && stack.resource(id).attribute(argument).is_some();
        let tagging = tagging.describe(resource_type);
        for (key, location) in keys {
            let mut finding = CHECK
                .finding(location.clone(), format!("{key} has no effect"))
                .with_label(format!("{resource_type} {tagging} ({evidence})"));
            if fails {
                finding = finding
                    .with_note(format!(
                        "the plan fails, because `{argument}` is an unsupported argument"
                    ))
                    .with_help(format!("delete `{argument}`"));
            }
            let mut finding = match refusal {
                None if fails => finding,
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

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let related = finding.related.iter().map(|related| &related.location);
    let locations = [&finding.location].into_iter().chain(related);
    let fixes = locations.filter_map(|it| block_fixes(snapshot, &snapshot.block_at(it)?));
    fixes.flatten().collect()
}

/// Deletes an argument that Terraform refuses. Offers an ignore comment, unless all resources of the
/// block lack an identity.
fn block_fixes(snapshot: &Snapshot, block: &BlockRef) -> Option<Vec<Fix>> {
    let (_, resource_type, name) = block.resource()?;
    let rows = snapshot.rows_of(&block.file, block.id());
    let mut ignore = match unused_ignore::refusal_of_all_rows(snapshot, rows) {
        Some(_) => None,
        None => fixes::ignore_comment_fix(snapshot, block),
    };
    let argument = TagScheme::for_type(resource_type).own;
    if block.body().attribute(argument).is_none() || !lacks_tags(snapshot, block, resource_type) {
        return Some(Vec::from_iter(ignore));
    }
    let mut deletions = vec![delete_argument(block, argument)?];
    deletions.extend(stop_ignoring(block, argument));
    if let Some(ignore) = &mut ignore {
        ignore.title += &format!(", and delete its {argument}");
        ignore.edits.extend(deletions.clone());
    }
    let delete = Fix::new(
        format!("Delete the {argument} of {resource_type}.{name}"),
        deletions,
    );
    Some([delete].into_iter().chain(ignore).collect())
}

/// Whether the type of a block has no tags in any stack. Stacks can have different versions of a provider.
fn lacks_tags(snapshot: &Snapshot, block: &BlockRef, resource_type: &str) -> bool {
    let mut supports = snapshot.nodes_of_linked_file(&block.file).map(|at| {
        let module = &snapshot.module_node(*at).module;
        let (mode, _, name) = block.resource()?;
        let provider = module.provider_of(module.resource(mode, resource_type, name)?)?;
        missing_support(
            &snapshot.stacks[at.stack],
            resource_type,
            &module.provider_source(&provider.name)?,
        )
    });
    supports.all(|support| matches!(support, Some((TagSupport::None, _))))
}

/// Deletes an argument from `ignore_changes`, where Terraform refuses it too.
fn stop_ignoring(block: &BlockRef, name: &str) -> Option<Edit> {
    let (source, body) = (block.file.source(), block.body());
    let list = body
        .blocks("lifecycle")
        .next()?
        .body
        .attribute("ignore_changes")?;
    let ExpressionKind::Tuple(entries) = &list.kind else {
        return None;
    };
    let mut kept = Vec::from_iter(entries.iter().map(|entry| source.slice(entry.span)));
    kept.retain(|entry| entry.split(['.', '[']).next() != Some(name));
    (kept.len() < entries.len()).then(|| {
        Edit::new(
            Location::new(&block.file.path, list.span),
            format!("[{}]", kept.join(", ")),
        )
    })
}

/// Deletes an argument with the blank lines before it. `None` for JSON.
fn delete_argument(block: &BlockRef, name: &str) -> Option<Edit> {
    let (source, body) = (block.file.syntax()?.source(), block.body());
    let argument = body.attributes.iter().find(|it| it.name.text == name)?;
    let start = source.slice(0..argument.name.span.start).trim_end().len() as u32;
    let location = Location::new(&block.file.path, (start..argument.value.span.end).into());
    Some(Edit::new(location, ""))
}

#[cfg(test)]
mod tests {
    use crate::fixture::{TWO_STACKS, actions, check, check_action, check_with_syntax_errors};

    #[test]
    fn tag_without_effect() {
        check(
            r#"
#- main.tf
resource "aws_kms_alias" "a" {
  tags = {
    "gantrycd:resource-identity"       = "null"
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: gantrycd:resource-identity has no effect: aws_kms_alias takes no tags (according to hashicorp/aws 6.61.0 of 2026-11-29). Note: the plan fails, because `tags` is an unsupported argument. Help: delete `tags`.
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
            "# gantrycd:resource-identity: ignore=true\nresource \"aws_kms_alias\" \"a\" {\n}\n",
        );
    }

    #[test]
    fn no_comment_for_a_resource_without_identity() {
        let block = "resource \"aws_lakeformation_resource\" \"v\" {\n  tags = { \"gantrycd$0:resource-identity\" = \"null\" }\n}\n";
        let state = "#- terraform.tfstate\naws_lakeformation_resource.v arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-abcdef untaggable\n";
        assert_eq!(
            actions(&format!("#- main.tf\n{block}{state}")),
            ["Delete the tags of aws_lakeformation_resource.v"]
        );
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
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: unsupported argument. Note: this affects 2 resources in 1 stack. Help: delete `tags`.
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
            &after.replace("$0", "").replace("  tags = local.tags\n", ""),
        );
    }
}
