//! A gantrycd tag or label has the value `null`.
//!
//! Terraform ignores a tag whose value is null, so gantrycd never sees it.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity" = null
//!                                    ^^^^ bare-null
//!   }
//! }
//! ```
//!
//! # Fixed
//!
//! For a realm, supply a name or remove the line. To opt the resource out, put `"null"` in quotes:
//!
//! ```hcl
//! #- main.tf
//! resource "aws_sqs_queue" "jobs" {
//!   tags = {
//!     "gantrycd:resource-identity" = "null"
//!   }
//! }
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{ExpressionKind, string_literal};
use gantrycd_plan::{IgnoredTags, SectionTags};

use super::tag_keys;
use crate::fixes::object_editor::{ObjectEditor, is_unescaped};
use crate::fixes::opt_out::may_opt_out_at;
use crate::fixes::tag_reach;
use crate::model::{Check, CheckScope, Finding, Fix, FixData, Severity, StackFindings};

pub(crate) const CHECK: Check = Check {
    code: "bare-null",
    page: include_str!("../../../../../docs/checks/bare-null.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: |snapshot, finding| fix(snapshot, finding).into_iter().collect::<Vec<_>>(),
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    let mut counts = tag_keys::ResourceCounts::default();
    let mut check_tags = |tags: &SectionTags, scheme, ignored: &IgnoredTags| {
        for (key, tag) in tags.with_keys(scheme) {
            if tag.is_absent()
                && !ignored.may_ignore(key)
                && let Some(location) = tag.key.as_ref()
                && let Some(finding) = finding(snapshot, scheme, key, location)
            {
                findings.report_for_resources(finding, counts.take(snapshot, stack, location));
            }
        }
    };
    for configured in &stack.resource_configs {
        if !configured.own_tags.is_empty()
            && tag_reach::check_tags_read(snapshot, stack, configured).is_ok()
        {
            let ignored = &configured.provider.ignored_tags;
            check_tags(&configured.own_tags, configured.scheme, ignored);
        }
    }
    for provider in tag_keys::supported_providers(snapshot, stack) {
        let ignored = &provider.ignored_tags;
        check_tags(&provider.default_tags, provider.scheme, ignored);
    }
}

/// Builds the finding for a tag whose value is a literal `null`. Returns `None` for other
/// expressions that evaluate to null, and for files that the user can't edit.
fn finding(
    snapshot: &Snapshot,
    scheme: &TagScheme,
    key: &str,
    key_location: &Location,
) -> Option<Finding> {
    let entry = snapshot
        .file(&key_location.path)?
        .entry_at(key_location.span)?;
    let value = &entry.entry().value;
    if !matches!(value.kind, ExpressionKind::Null) || !is_editable(&key_location.path) {
        return None;
    }
    let noun = scheme.noun;
    let location = Location::new(&key_location.path, value.span);
    let mut finding = CHECK
        .finding(location, format!("Terraform ignores this {noun}"))
        .with_label(format!("`{key}` is null"));
    if key == scheme.identity_key {
        return Some(
            finding.with_help("to opt out of duplicate detection, write `\"null\"` in quotes"),
        );
    }
    finding.fix_data = FixData::RealmKey(scheme.realm_key.into());
    let help = format!("write a realm name in quotes, or remove the {noun}");
    Some(finding.with_help(help))
}

fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let path = &finding.location.path;
    let file = snapshot.file(path)?;
    let found = file.entry_at(finding.location.span)?;
    if let FixData::RealmKey(name) = &finding.fix_data {
        let edits = ObjectEditor::new(file, &found.object)?.remove(found.index)?;
        return Some(Fix::new(format!("Remove {name} = null"), edits).safe_if(true));
    }
    let key = found.entry().key.span();
    (is_unescaped(file, key) && may_opt_out_at(snapshot, &finding.location)).then(|| {
        let title = "Write \"null\" in quotes to opt out";
        // In a provider's default tags, this edit would opt out every resource that inherits them.
        let is_safe = !tag_keys::reaches_default_tags(snapshot, &Location::new(path, key));
        Fix::replacing(title, finding.location.clone(), &string_literal("null")).safe_if(is_safe)
    })
}
