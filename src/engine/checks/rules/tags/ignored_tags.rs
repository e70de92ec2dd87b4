//! `ignore_tags` or `ignore_changes` hide a gantrycd tag or label.
//!
//! A tag in the `ignore_tags` of a provider never reaches the state. A tag in the `ignore_changes`
//! of a resource keeps its old value there. Remove the tag from these lists. For Google, ignoring
//! `effective_labels` also keeps the old labels.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! provider "aws" {
//!   region = "eu-west-1"
//!
//!   ignore_tags {
//!     key_prefixes = ["gantrycd:"]
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-realm" = "localstack-alice"
//!     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! provider "aws" {
//!   region = "eu-west-1"
//!
//!   ignore_tags {
//!     key_prefixes = ["kubernetes.io/"]
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity-realm" = "localstack-alice"
//!   }
//! }
//! ```

use crate::engine::analysis::Snapshot;
use crate::engine::checks::{
    Check, CheckScope, Finding, RelatedLocation, Severity, StackFindings, no_fixes,
};
use crate::engine::plan::{IgnoredTags, ResourceConfig, Stack};
use crate::identity::TagScheme;
use crate::inputs::project::StackId;
use crate::language::eval::Location;

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "ignored-tags",
    page: include_str!("../../../../../docs/checks/ignored-tags.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    tag_keys::check_each_key(stack, findings, |configured, key, location| {
        tag_keys::check_tags_read(snapshot, stack, configured).ok()?;
        ignored_tag(&configured.provider.ignored_tags, key, &location)
            .or_else(|| ignored_change(stack, configured, key, location))
    });
    for provider in tag_keys::supported_providers(snapshot, stack) {
        for (key, location) in tag_keys::declared_default_keys(provider) {
            let finding = ignored_tag(&provider.ignored_tags, key, location);
            finding.into_iter().for_each(|it| findings.report(it));
        }
    }
}

/// Reports a tag that `ignore_tags` of the provider removes.
fn ignored_tag(ignored: &IgnoredTags, key: &str, location: &Location) -> Option<Finding> {
    let (entry, entry_location) = ignored.matching_entry(key)?;
    let mut finding = CHECK
        .finding(location.clone(), format!("{key} has no effect"))
        .with_label(format!("ignore_tags of the provider has {entry:?}"))
        .with_note("this keeps the tag out of the state")
        .with_help(format!("remove {entry:?} from ignore_tags"));
    let related = entry_location
        .map(|location| RelatedLocation::new("the entry in ignore_tags", location.clone()));
    finding.related.extend(related);
    Some(finding)
}

/// Reports a new value of a tag that `ignore_changes` of the resource keeps from being applied.
fn ignored_change(
    stack: &Stack,
    configured: &ResourceConfig,
    key: &str,
    location: Location,
) -> Option<Finding> {
    let record = stack.record(configured.row?)?;
    let attributes = &record.row.attributes;
    if record.inventory_verdict().is_some() || attributes.tags_all.is_none() {
        return None;
    }
    let (scheme, noun) = (configured.scheme, configured.scheme.noun);
    let own = attributes.tags.as_deref().cloned().unwrap_or_default();
    let (recorded, planned) = if key == scheme.identity_key {
        (own.identity, configured.own_tags.identity.text()?)
    } else {
        (own.realm, configured.own_tags.realm.text()?)
    };
    if recorded.as_deref() == Some(planned) {
        return None;
    }
    let resource = stack.resource(configured.resource_id);
    let TagScheme { own, sent, all, .. } = *scheme;
    // If only `tags_all` is ignored, the AWS provider may still apply the tag.
    let mut maps = [own, sent].into_iter().filter(|map| Some(*map) != all);
    let entry = maps.find_map(|map| resource.ignore_changes_entry(map, key))?;
    let recorded = match &recorded {
        Some(recorded) => format!("still has {recorded:?}"),
        None => format!("does not have the {noun}"),
    };
    let entry = Location::new(&entry.file.path, entry.value.span);
    let finding = CHECK
        .finding(location, format!("{key} = {planned:?} is never applied"))
        .with_label(format!("ignore_changes has this {noun}"))
        .with_note(format!("the state of {} {recorded}", stack.name))
        .with_help(format!("remove the {noun} from ignore_changes"))
        .with_related("the entry in ignore_changes", entry);
    Some(finding)
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, check};

    #[test]
    fn tags_that_the_provider_ignores() {
        let text = r#"
#- keys/main.tf
locals {
  realm = "gantrycd:resource-identity-realm"
}
provider "aws" {
  default_tags {
    tags = {
      "gantrycd:resource-identity-realm" = "é"
      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: gantrycd:resource-identity-realm has no effect: ignore_tags of the provider has "gantrycd:resource-identity-realm". Note: this keeps the tag out of the state. Help: remove "gantrycd:resource-identity-realm" from ignore_tags.
    }
  }
  ignore_tags {
    keys = [local.realm, "Name"]
  }
}
resource "aws_sqs_queue" "q" {
  tags = {
    "gantrycd:resource-identity"       = "y"
    "gantrycd:resource-identity-realm" = var.realm
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
  }
}
#- prefixes/main.tf
provider "aws" {
  alias = "west"
  ignore_tags {
    key_prefixes = ["gantrycd"]
  }
}
resource "aws_sqs_queue" "west" {
  provider = aws.west
  tags     = { "gantrycd:resource-identity" = "x" }
               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: of the provider has "gantrycd"
}
resource "aws_sqs_queue" "default" {
  tags = { "gantrycd:resource-identity" = "x" }
}
"#;
        check(text);
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        assert!(findings.iter().all(|finding| finding.related.len() == 1));
    }

    #[test]
    fn in_a_module_that_two_stacks_use() {
        let stack = |name: &str, ignore: &str| {
            format!(
                "#- {name}/main.tf\nprovider \"aws\" {{\n  ignore_tags {{\n    {ignore}\n  }}\n}}\nmodule \"m\" {{\n  source = \"../m\"\n}}\n"
            )
        };
        let module = |mark: &str| {
            format!(
                "#- m/main.tf\nresource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ \"gantrycd:resource-identity\" = \"null\" }}\n{mark}}}\n"
            )
        };
        let ours = "keys = [\"gantrycd:resource-identity\"]";
        let mark = "           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags\n";
        check(&[stack("a", ours), stack("b", ours), module(mark)].concat());
        // One of the stacks uses the tag.
        check(&[stack("a", ours), stack("b", ""), module("")].concat());
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"provider": {"aws": {"ignore_tags": {"keys": ["gantrycd:resource-identity"]}}}, "resource": {"aws_sqs_queue": {"q": {"tags": {
  "gantrycd:resource-identity": "x"
  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
}}}}}
"#,
        );
    }

    #[test]
    fn edits_that_ignore_changes_discards() {
        for ignored in [
            "[tags]",
            "all",
            "[name, tags[\"gantrycd:resource-identity\"]]",
            "[\"tags\"]",
            "[\"tags[\\\"gantrycd:resource-identity\\\"]\"]",
        ] {
            check(&format!(
                r#"
#- main.tf
resource "aws_sqs_queue" "new" {{
  tags = {{ "gantrycd:resource-identity" = "x" }}
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: gantrycd:resource-identity = "x" is never applied: ignore_changes has this tag. Note: the state of . does not have the tag. Help: remove the tag from ignore_changes.
  lifecycle {{
    ignore_changes = {ignored}
  }}
}}
resource "aws_sqs_queue" "changed" {{
  tags = {{ "gantrycd:resource-identity" = "y" }}
           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags: still has "x"
  lifecycle {{
    ignore_changes = {ignored}
  }}
}}
resource "aws_sqs_queue" "same" {{
  tags = {{ "gantrycd:resource-identity" = "z" }}
  lifecycle {{
    ignore_changes = {ignored}
  }}
}}
resource "aws_sqs_queue" "not_there_yet" {{
  tags = {{ "gantrycd:resource-identity" = "w" }}
  lifecycle {{
    ignore_changes = {ignored}
  }}
}}
#- terraform.tfstate
aws_sqs_queue.new arn=arn:aws:sqs:eu-west-1:111122223333:new
aws_sqs_queue.changed id=x
aws_sqs_queue.same id=z
"#
            ));
        }
    }

    #[test]
    fn silent_if_the_tag_may_reach_the_state() {
        for ignored in [
            "keys = [\"Name\"]",
            "key_prefixes = [\"gantrycd:resource-identity-realm:\"]",
            "keys = var.keys",
            "",
        ] {
            check(&format!(
                "#- main.tf\nprovider \"aws\" {{\n  ignore_tags {{\n    {ignored}\n  }}\n}}\nresource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ \"gantrycd:resource-identity\" = \"x\" }}\n}}\n"
            ));
        }
        for ignored in ["[name]", "[tags_all]", "[tags[\"Name\"]]", "[tags.Name]"] {
            check(&format!(
                "#- main.tf\nresource \"aws_sqs_queue\" \"q\" {{\n  tags = {{ \"gantrycd:resource-identity\" = \"x\" }}\n  lifecycle {{\n    ignore_changes = {ignored}\n  }}\n}}\n#- terraform.tfstate\naws_sqs_queue.q id=y\n"
            ));
        }
    }
}
