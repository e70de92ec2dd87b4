//! Default tags or labels, or a shared map, set a realm or opt out, but this resource type takes none.
//!
//! The resource keeps its id, without a realm. So the resources of two emulators can look like one
//! object. To exclude the resource, add an ignore comment. For a
//! [downloaded module](../reference/identity.md#downloaded-modules), write it above the call.
//!
//! # Example
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-alice"
//!     }
//!   }
//! }
//!
//! resource "aws_kms_alias" "app" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The realm localstack-alice
//!   name = "alias/app"
//! }
//! #- emulators/alice/terraform.tfstate
//! aws_kms_alias.app arn=arn:aws:kms:eu-west-1:000000000000:alias/app untaggable
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- emulators/alice/main.tf
//! provider "aws" {
//!   default_tags {
//!     tags = {
//!       "gantrycd:resource-identity-realm" = "localstack-alice"
//!     }
//!   }
//! }
//!
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_kms_alias" "app" {
//!   name = "alias/app"
//! }
//! ```

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{IdOrigin, TagScheme, opts_out};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{StackId, TagSupport};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Evidence, missing_support};

use crate::finding::FixData;
use crate::ignored_calls::is_downloaded;
use crate::{Check, CheckScope, Finding, Fix, Severity, StackFindings, fixes};

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "declaration-does-not-reach",
    page: include_str!("../../../../../docs/checks/declaration-does-not-reach.md"),
    severity: Severity::Information,
    scope: CheckScope::Stack(check),
    fixes,
};

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack_id];
    let effective: BTreeSet<_> = tag_keys::effective_keys(snapshot, stack).collect();
    for (index, resolved) in stack.rows.unpack_all().iter_enumerated() {
        let row = RowRef {
            stack: stack_id,
            row: index,
        };
        if let Some(tag) = find_unreached_tag(snapshot, row)
            && let Some(finding) = finding(snapshot, row, &tag)
        {
            let block = resolved
                .resource_id
                .map(|id| stack.resource(id).base().header_location());
            // `untaggable-type` reports a key that has no effect in any stack.
            match tag.shared_key.filter(|key| !effective.contains(key)) {
                Some(key) => findings.report_if_effective(finding, block, key),
                None => findings.report_about(finding, block),
            }
        }
    }
    for key in effective {
        findings.mark_effective(key.clone());
    }
}

/// A realm or an opt-out in `default_tags` or a shared map that has no effect on a resource.
pub struct UnreachedTag {
    /// `realm NAME` or `opt-out`.
    pub declaration: String,
    scheme: &'static TagScheme,
    /// The value in the configuration.
    pub location: Location,
    /// How the resource type supports tags.
    pub(crate) tagging: TagSupport,
    /// The evidence for that.
    pub(crate) evidence: Evidence,
    /// The name of the provider with these default tags. `None` for a shared map.
    provider: Option<Box<str>>,
    /// The key in the shared map. `None` for default tags.
    shared_key: Option<Location>,
}

impl UnreachedTag {
    /// `default_tags`, `default_labels` or `a shared map`.
    pub fn section(&self) -> &'static str {
        match self.provider {
            Some(_) => self.scheme.defaults_name(),
            None => "a shared map",
        }
    }
}

/// The realm or the opt-out that a row would get from `default_tags` or a shared map if its type
/// had tags. `None` if the row has no identity, or one that does not come from its recorded id alone.
pub fn unreached_tag(snapshot: &Snapshot, row: RowRef) -> Option<UnreachedTag> {
    let is_effective = |key: &Location| {
        let stacks = [row.stack]
            .into_iter()
            .chain(snapshot.stacks_affected_by(&key.path));
        let mut keys =
            stacks.flat_map(|stack| tag_keys::effective_keys(snapshot, &snapshot.stacks[stack]));
        keys.any(|effective| effective == key)
    };
    find_unreached_tag(snapshot, row).filter(|tag| tag.shared_key.as_ref().is_none_or(is_effective))
}

/// Like [`unreached_tag`], but also for a shared map that has no effect anywhere.
pub(crate) fn find_unreached_tag(snapshot: &Snapshot, row_ref: RowRef) -> Option<UnreachedTag> {
    let stack = snapshot.stack(row_ref);
    let configured = stack.row_config(row_ref.row)?;
    if configured.provider.default_tags.is_empty()
        && configured.written_tags().all(|(_, tag)| tag.key.is_none())
    {
        return None;
    }
    let identity = snapshot.row(row_ref).recorded_claim()?;
    if identity.origin != IdOrigin::Discovered || identity.realm.is_some() {
        return None;
    }
    let resource_type = &snapshot.address(row_ref).resource_type;
    let source = &stack.record(row_ref.row)?.row.provider;
    let (tagging, evidence) = missing_support(stack, resource_type, source)?;
    let (scheme, provider) = (configured.scheme, configured.provider.block.as_ref());
    let defaults = configured.provider.default_tags.with_keys(scheme);
    let defaults = defaults.map(|tag| (tag, provider));
    let block = stack.resource(configured.resource_id).base();
    let is_shared = |key: &Location| !tag_keys::is_in_block(block, key);
    let shared = configured
        .written_tags()
        .filter(|(_, tag)| tag.key.as_ref().is_some_and(is_shared));
    let mut tags = defaults.into_iter().chain(shared.map(|tag| (tag, None)));
    let (declaration, tag, provider) = tags.find_map(|((key, tag), provider)| {
        let declaration = describe_declaration(scheme, key, tag.text()?)?;
        Some((declaration, tag, provider))
    })?;
    let location = tag.location().cloned();
    Some(UnreachedTag {
        declaration,
        scheme,
        location: location.unwrap_or_else(|| provider.unwrap_or(block).header_location()),
        tagging,
        evidence,
        shared_key: tag.key.clone().filter(|_| provider.is_none()),
        provider: provider.and_then(|provider| Some(provider.block().label()?.into())),
    })
}

/// `realm NAME` or `opt-out`. `None` for an id or a malformed realm.
fn describe_declaration(scheme: &TagScheme, key: &str, value: &str) -> Option<String> {
    if key == scheme.identity_key {
        opts_out(value).then(|| "opt-out".to_owned())
    } else {
        Some(format!("realm {}", scheme.parse_realm(value).ok()?))
    }
}

fn finding(snapshot: &Snapshot, row_ref: RowRef, tag: &UnreachedTag) -> Option<Finding> {
    let address = snapshot.address(row_ref);
    let title = format!(
        "The {} in {} does not reach {address}",
        tag.declaration,
        tag.section()
    );
    let resource_type = &address.resource_type;
    let tagging = tag.tagging.describe(resource_type);
    let id = &snapshot.row(row_ref).recorded_claim()?.id;
    let mut finding = CHECK
        .finding(snapshot.location(row_ref)?, title)
        .with_label(format!("{resource_type} {tagging} ({})", tag.evidence))
        .with_detail(format!("its identity is {id} without a realm"))
        .with_help(if is_downloaded(snapshot, row_ref) {
            "to hide the duplicates of this module, add an ignore comment above its call"
        } else {
            "to exclude it, add an ignore comment"
        });
    finding.further_sources = vec![row_ref.stack];
    let related = match &tag.provider {
        Some(provider) => format!("the {} of provider {provider:?}", tag.declaration),
        None => format!("the {} in the shared map", tag.declaration),
    };
    let finding = finding.with_related(related, tag.location.clone());
    Some(finding.with_row(snapshot, row_ref))
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let mut fixes = fixes::ignore_fixes(snapshot, finding);
    if finding.fix_data != FixData::WithoutSharedFix {
        fixes.extend(ignore_all_fix(snapshot, &finding.location.path));
    }
    fixes
}

/// Adds ignore comments to all resources of a file with such a finding, if there are several.
fn ignore_all_fix(snapshot: &Snapshot, path: &Path) -> Option<Fix> {
    let file = snapshot.file(path)?;
    let mut edits = Vec::new();
    let mut sections = BTreeSet::new();
    for block in file.blocks() {
        let mut rows = snapshot.rows_in_stacks(file, block.id, |_| true);
        if let Some(tag) = rows.find_map(|it| unreached_tag(snapshot, it)) {
            sections.insert(tag.scheme.defaults_name());
            let ignore_fix = fixes::ignore_comment_fix(snapshot, &BlockRef::new(file, block.id));
            edits.extend(ignore_fix.into_iter().flat_map(|it| it.edits));
        }
    }
    let (count, sections) = (edits.len(), Vec::from_iter(sections).join(" and "));
    let title = format!("Ignore all {count} resources of this file that {sections} do not reach");
    (count > 1).then(|| Fix::new(title, edits))
}
