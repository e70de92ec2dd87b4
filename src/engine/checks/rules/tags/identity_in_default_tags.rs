//! A provider sets a custom ID in `default_tags` or `default_labels`.
//!
//! An ID must identify a single object. Resources that inherit one from their provider have no
//! identity, so their duplicates go undetected.
//!
//! # Example
//!
//! ```hcl
//! #- network/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity" = "net/main"
//!                                       ^^^^^^^^ identity-in-default-tags: The ID "net/main"
//!     }
//!   }
//! }
//!
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//! }
//! ```
//!
//! # Fixed
//!
//! Set the ID on the resource instead:
//!
//! ```hcl
//! #- network/main.tf
//! provider "aws" {}
//!
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//!   tags = {
//!     "gantrycd:resource-identity" = "net/main"
//!   }
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_identity::opts_out;
use gantrycd_inputs::project::StackId;

use super::tag_keys;
use crate::model::{Check, CheckScope, Severity, StackFindings, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "identity-in-default-tags",
    page: include_str!("../../../../../docs/checks/identity-in-default-tags.md"),
    severity: Severity::Error,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    for provider in tag_keys::supported_providers(snapshot, snapshot.stacks.plan(stack)) {
        let tag = &provider.default_tags.identity;
        if let Some(id) = tag.text().filter(|id| !opts_out(id))
            && let Some(location) = tag.location()
            && let Some(location) = tag_keys::editable_location(location, provider)
        {
            let defaults = provider.scheme.defaults_name();
            let own = provider.scheme.own;
            let mut finding = CHECK
                .finding(
                    location,
                    format!("The ID {id:?} in `{defaults}` applies to every resource"),
                )
                .with_label(
                    "an ID must be unique, so resources that inherit it aren't checked for \
                     duplicates",
                )
                .with_help(format!(
                    "set the ID in the `{own}` of a single resource instead"
                ));
            finding
                .text
                .related
                .push(tag_keys::related_provider(provider));
            findings.report(finding);
        }
    }
}
