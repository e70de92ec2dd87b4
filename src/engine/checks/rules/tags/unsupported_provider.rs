//! A resource has a gantrycd tag or label, but gantrycd does not support its provider.
//!
//! gantrycd supports hashicorp/aws, google, google-beta and azurerm from the registries of
//! Terraform and OpenTofu. A copy in another registry counts as a different provider. The block
//! `identity` of `gantrycd.hcl` can also turn a provider off.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! terraform {
//!   required_providers {
//!     aws = {
//!       source = "registry.example.com/hashicorp/aws"
//!     }
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity" = "jobs"
//!     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! terraform {
//!   required_providers {
//!     aws = {
//!       source = "hashicorp/aws"
//!     }
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity" = "jobs"
//!   }
//! }
//! ```

use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Check, CheckScope, Finding, Severity, StackFindings, no_fixes};
use crate::identity::{IdentityRegistry, NoIdentity};
use crate::inputs::project::StackId;
use crate::language::eval::Location;

use super::tag_keys::{self, UnreadTags};

pub(crate) const CHECK: Check = Check {
    code: "unsupported-provider",
    page: include_str!("../../../../../docs/checks/unsupported-provider.md"),
    severity: Severity::Hint,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack];
    tag_keys::check_each_key(stack, findings, |configured, key, location| {
        match tag_keys::check_tags_read(snapshot, stack, configured) {
            Err(UnreadTags::UnsupportedProvider(source)) => {
                Some(finding(snapshot, key, &source, location))
            }
            _ => None,
        }
    });
    for provider in &stack.provider_configs {
        if let Some(source) = &provider.source
            && !snapshot.registry.supports(source)
        {
            for (key, location) in tag_keys::declared_default_keys(provider) {
                findings.report(finding(snapshot, key, source, location.clone()));
            }
        }
    }
}

fn finding(snapshot: &Snapshot, key: &str, source: &str, location: Location) -> Finding {
    let finding = CHECK.finding(location, format!("{key} has no effect"));
    match snapshot.registry.provider(source) {
        Err(reason @ NoIdentity::ProviderOff(_)) => finding.with_label(reason.to_string()),
        _ => finding
            .with_label(format!("gantrycd does not support the provider {source}"))
            .with_note(format!(
                "it supports these providers of the public registries: {}",
                IdentityRegistry::sources().join(", ")
            )),
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{TWO_STACKS, check};

    #[test]
    fn on_other_providers_and_on_mirrors() {
        check(
            r#"
#- main.tf
terraform {
  required_providers {
    mirror = { source = "registry.example.com/hashicorp/aws" }
  }
}
provider "mirror" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "é" }
             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
  }
}
resource "azuread_storage_account" "s" {
  tags = {
    "gantrycd:resource-identity"       = "x"
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider: gantrycd:resource-identity has no effect: gantrycd does not support the provider registry.terraform.io/hashicorp/azuread. Note: it supports these providers of the public registries: hashicorp/aws, hashicorp/google, hashicorp/google-beta, hashicorp/azurerm.
    "gantrycd:resource-identity-realm" = var.realm
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
  }
}
resource "aws_sqs_queue" "q" {
  provider = mirror
  tags     = { "gantrycd:resource-identity" = "x" }
               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider: registry.example.com/hashicorp/aws
}
"#,
        );
    }

    #[test]
    fn reported_at_the_tags_argument_for_a_shared_key() {
        check(&format!(
            r#"{TWO_STACKS}#- m/main.tf
locals {{
  tags = {{ "gantrycd:resource-identity" = "x" }}
}}
resource "aws_sqs_queue" "of_use" {{
  tags = local.tags
}}
resource "azuread_storage_account" "s" {{
  tags = local.tags
         ^^^^^^^^^^ unsupported-provider
}}
"#
        ));
    }

    #[test]
    fn in_json() {
        check(
            r#"
#- main.tf.json
{"resource": {"oracle_thing": {"q": {"tags": {"gantrycd:resource-identity": "x"}}}}}
                                              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
"#,
        );
    }

    #[test]
    fn silent_if_the_provider_is_supported_or_unknown() {
        check(
            r#"
#- main.tf
terraform {
  required_providers {
    aws  = { source = "Registry.OpenTofu.org/HashiCorp/AWS" }
    some = { source = local.source }
  }
}
resource "aws_sqs_queue" "listed" {
  tags = { "gantrycd:resource-identity" = "x" }
}
resource "some_thing" "unknown" {
  tags = { "gantrycd:resource-identity" = "x" }
}
resource "azuread_thing" "other_tags" {
  tags = { Name = "gantrycd:resource-identity" }
}
# gantrycd:resource-identity: ignore=true
resource "azuread_thing" "ignored" {
  tags = { "gantrycd:resource-identity" = "x" }
}
data "azuread_thing" "data" {
  tags = { "gantrycd:resource-identity" = "x" }
}
"#,
        );
    }
}
