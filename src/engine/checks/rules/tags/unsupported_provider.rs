//! A resource has a gantrycd tag or label, but its provider isn't supported.
//!
//! The tag only works with HashiCorp's `aws`, `google`, `google-beta` and `azurerm` providers from
//! the Terraform and OpenTofu registries. A copy in another registry is considered a different
//! provider. The `identity` block in `gantrycd.hcl` can also disable providers.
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
//! Remove the tag, or use the public provider:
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

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{IdentityRegistry, NoIdentity};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::tag_keys;
use crate::fixes::tag_reach;
use crate::fixes::tag_reach::UnreadTags;
use crate::model::{Check, CheckScope, Finding, Severity, StackFindings, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "unsupported-provider",
    page: include_str!("../../../../../docs/checks/unsupported-provider.md"),
    severity: Severity::Hint,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    tag_keys::check_each_key(stack, findings, |configured, key, location| {
        match tag_reach::check_tags_read(snapshot, stack, configured) {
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
    let finding = CHECK.finding(location, format!("`{key}` has no effect"));
    match snapshot.registry.provider(source) {
        Err(reason @ NoIdentity::ProviderOff(_)) => finding.with_label(reason.to_string()),
        _ => finding
            .with_label(format!("gantrycd does not support the provider `{source}`"))
            .with_note(format!(
                "it only supports these providers from the public registries: {}",
                IdentityRegistry::sources().join(", ")
            )),
    }
}
