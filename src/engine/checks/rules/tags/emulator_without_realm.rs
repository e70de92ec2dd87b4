//! A provider uses an emulator without setting a realm.
//!
//! Separate emulators generate identical ARNs, so your objects look like duplicates of a
//! colleague's. A realm tag tells them apart.
//!
//! # Example
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   region = "us-east-1"
//!
//!   endpoints {
//!     sqs = "http://localhost:4566"
//!            ^^^^^^^^^^^^^^^^^^^^^ emulator-without-realm
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {}
//! ```
//!
//! # Fixed
//!
//! [Set a realm](../guide/duplicates.md#keep-emulators-apart) in `default_tags` (`default_labels`
//! for Google):
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   region = "us-east-1"
//!
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-alice"
//!     }
//!   }
//!
//!   endpoints {
//!     sqs = "http://localhost:4566"
//!   }
//! }
//!
//! resource "aws_sqs_queue" "jobs" {}
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Arn, EMULATOR_ACCOUNT, IdOrigin, Identity, TagScheme};
use gantrycd_inputs::project::{ProviderLookup, StackId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_plan::{ProviderConfig, SectionTags, Stack};

use super::tag_keys;
use crate::fixes::{self, tag_fix};
use crate::model::{Check, CheckScope, Finding, Fix, Severity, StackFindings};

pub(crate) const CHECK: Check = Check {
    code: "emulator-without-realm",
    page: include_str!("../../../../../docs/checks/emulator-without-realm.md"),
    severity: Severity::Hint,
    scope: CheckScope::Stack(check),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack_id);
    if !stack.uses_emulator {
        return;
    }
    let providers = tag_keys::supported_providers(snapshot, stack);
    let endpoints: Vec<_> = providers
        .filter_map(|it| endpoint_finding(stack, it))
        .collect();
    if endpoints.is_empty()
        && let Some(finding) = account_finding(snapshot, stack_id)
    {
        findings.report(finding);
    }
    endpoints.into_iter().for_each(|it| findings.report(it));
}

/// Reports a provider's first local or private endpoint, unless its default tags may set a realm or
/// opt out, or all of the stack's identities already have a realm.
fn endpoint_finding(stack: &Stack, provider: &ProviderConfig) -> Option<Finding> {
    let (endpoint, location) = provider.emulator.as_ref()?;
    let location = tag_keys::editable_location(location, provider)?;
    let mut claims = stack
        .rows
        .unpack_all()
        .iter()
        .filter_map(|it| it.planned_claim())
        .peekable();
    let all_have_realm = claims.peek().is_some() && claims.all(|it| it.realm.is_some());
    if all_have_realm || !has_no_declaration(&provider.default_tags) {
        return None;
    }
    let name = provider.block.block().label().unwrap_or_default();
    let mut finding = CHECK
        .finding(
            location,
            format!("Provider `{name}` seems to use an emulator, but sets no realm"),
        )
        .with_label(format!("{endpoint:?} is a local or private address"))
        .with_note("emulated objects can look like duplicates of real ones")
        .with_help(advise_realm(provider.scheme));
    finding
        .text
        .related
        .push(tag_keys::related_provider(provider));
    Some(finding)
}

fn advise_realm(scheme: &TagScheme) -> String {
    format!(
        "choose a name for this emulator, and add `{:?} = \"my-emulator\"` to `{}`",
        scheme.realm_key,
        scheme.defaults_name()
    )
}

/// Whether a provider's default tags are known to contain neither a realm nor an opt-out.
fn has_no_declaration(tags: &SectionTags) -> bool {
    tags.realm.is_absent() && tags.identity.opts_out() == Some(false)
}

fn is_in_emulator(identity: &Identity) -> bool {
    Arn::split(&identity.id).is_some_and(|arn| arn.account == EMULATOR_ACCOUNT)
}

/// Reports the stack's first resource instance, by address, that is in the AWS account used by
/// emulators and has no realm.
fn account_finding(snapshot: &Snapshot, stack: StackId) -> Option<Finding> {
    let resolved = &snapshot.stacks.plan(stack).rows;
    let rows = snapshot.stacks.plan(stack).records_enumerated();
    let rows = rows.filter(|(row, _)| resolved[*row].recorded_claim().is_some_and(is_in_emulator));
    let rows = rows.map(|(row, _)| RowRef { stack, row });
    let mut rows: Vec<_> = rows.filter(|it| lacks_realm(snapshot, *it)).collect();
    rows.sort_by_cached_key(|row| snapshot.address(*row).to_string());
    let with_location = |row: &RowRef| Some((*row, provider_location(snapshot, *row)?));
    let (row, location) = rows.iter().find_map(with_location)?;
    let address = snapshot.address(row);
    let finding = CHECK
        .finding(location, "A resource in an emulator has no realm")
        .with_label(format!(
            "{} is in account {EMULATOR_ACCOUNT}, which every emulator uses",
            quote(address)
        ))
        .with_note(
            "without a realm, it looks like a duplicate of any object with the same ARN elsewhere",
        )
        .with_help(advise_realm(TagScheme::for_type(&address.resource_type)));
    Some(finding.with_row(snapshot, row))
}

fn lacks_realm(snapshot: &Snapshot, row_ref: RowRef) -> bool {
    let row = snapshot.row(row_ref);
    let stack = snapshot.stack(row_ref);
    let (Some(recorded), Some(planned)) = (row.recorded_claim(), row.planned_claim()) else {
        return false;
    };
    let configured = stack.config_of(row);
    recorded.origin == IdOrigin::Discovered
        && recorded.realm.is_none()
        && planned.realm.is_none()
        // If `default_tags` sets a realm, `declaration-does-not-reach` reports the resource
        // instead.
        && configured.is_none_or(|it| has_no_declaration(&it.provider.default_tags))
}

/// Locates the provider block that a resource instance uses. Falls back to the resource's own
/// location if there is no such block or the user can't edit it.
fn provider_location(snapshot: &Snapshot, row_ref: RowRef) -> Option<Location> {
    let stack = snapshot.stack(row_ref);
    let resource_id = snapshot.row(row_ref).resource_id?;
    let tree = stack.tree.as_ref()?;
    let module = &tree.nodes()[resource_id.module_node].module;
    let provider = module.provider_of(stack.resource(resource_id));
    let provider = provider.map(|it| tree.lookup_provider(resource_id.module_node, it));
    if let Some(ProviderLookup::Block { node, position, .. }) = provider {
        let location = tree.provider(node, position).base().header_location();
        if is_editable(&location.path) {
            return Some(location);
        }
    }
    snapshot.resource_location(stack, resource_id)
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let mut fixes: Vec<_> = tag_fix::default_realm_fix(snapshot, finding)
        .into_iter()
        .collect();
    fixes.extend(fixes::ignore_fixes(snapshot, finding));
    fixes
}
