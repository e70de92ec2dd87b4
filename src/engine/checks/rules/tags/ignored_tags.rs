//! `ignore_tags` or `ignore_changes` hides a gantrycd tag or label.
//!
//! Tags listed in a provider's `ignore_tags` never reach the state, and those in a resource's
//! `ignore_changes` keep their old values there. On Google Cloud, ignoring `effective_labels` also
//! freezes the labels.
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
//! Stop ignoring the tag:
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

use gantrycd_analysis::Snapshot;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{IgnoredTags, ResourceConfig, Stack};

use super::tag_keys;
use crate::fixes::tag_reach;
use crate::model::{
    Check, CheckScope, Finding, RelatedLocation, Severity, StackFindings, no_fixes,
};

pub(crate) const CHECK: Check = Check {
    code: "ignored-tags",
    page: include_str!("../../../../../docs/checks/ignored-tags.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    tag_keys::check_each_key(stack, findings, |configured, key, location| {
        tag_reach::check_tags_read(snapshot, stack, configured).ok()?;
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

/// Reports a tag that the provider's `ignore_tags` keeps out of the state.
fn ignored_tag(ignored: &IgnoredTags, key: &str, location: &Location) -> Option<Finding> {
    let (entry, entry_location) = ignored.matching_entry(key)?;
    let mut finding = CHECK
        .finding(location.clone(), format!("`{key}` has no effect"))
        .with_label(format!("the provider's `ignore_tags` contains {entry:?}"))
        .with_note("this keeps the tag out of the state")
        .with_help(format!("remove {entry:?} from `ignore_tags`"));
    let related = entry_location
        .map(|location| RelatedLocation::new("the entry in `ignore_tags`", location.clone()));
    finding.text.related.extend(related);
    Some(finding)
}

/// Reports a tag whose new value is never applied because the resource's `ignore_changes` covers
/// it.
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
    let scheme = configured.scheme;
    let noun = configured.scheme.noun;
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
        .finding(
            location,
            format!("The value {planned:?} of `{key}` is never applied"),
        )
        .with_label(format!("`ignore_changes` covers this {noun}"))
        .with_note(format!("the state of {} {recorded}", stack.id))
        .with_help(format!("remove the {noun} from `ignore_changes`"))
        .with_related("the entry in `ignore_changes`", entry);
    Some(finding)
}
