//! This type takes no tags, so it does not get your realm.
//!
//! A realm is a tag that keeps equal ids apart. Without it, the resources of two emulators can look
//! like one object. The tag that takes resources out of the comparison does not reach this type
//! either.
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
//! If you get a false duplicate, add an ignore comment. For a
//! [downloaded module](../reference/identity.md#downloaded-modules), write it above the call.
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

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, IdOrigin, Identity, TagScheme, opts_out};
use gantrycd_inputs::project::{StackId, TagSupport, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Evidence, ResourceConfig, Stack, gets_identity, missing_support};

use crate::finding::FixData;
use crate::{Check, CheckScope, Finding, Fix, Severity, StackFindings, fixes};

use super::tag_keys;

pub(crate) const CHECK: Check = Check {
    code: "declaration-does-not-reach",
    page: include_str!("../../../../../docs/checks/declaration-does-not-reach.md"),
    severity: Severity::Information,
    scope: CheckScope::Stack(check),
    fixes,
};

/// The [declaration](UnreachedTag::declaration) that is no realm.
pub(crate) const OPT_OUT: &str = "opt-out";

fn check(snapshot: &Snapshot, stack_id: StackId, findings: &mut StackFindings) {
    let stack = &snapshot.stacks[stack_id];
    let effective: BTreeSet<_> = tag_keys::effective_keys(snapshot, stack).collect();
    if stack
        .resource_configs
        .iter()
        .any(|it| !it.provider.default_tags.is_empty())
    {
        // Each row is then read, and that is faster for all at once.
        stack.rows.unpack_all();
    }
    for configured in &stack.resource_configs {
        if let Some(tag) = find_unreached_tag(snapshot, stack, configured)
            && let Some(finding) = finding(snapshot, stack, configured, &tag)
        {
            let block = Some(
                stack
                    .resource(configured.resource_id)
                    .base()
                    .header_location(),
            );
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

/// Takes the findings of one file. Only a duplicate knows whether an ignore comment is the right advice.
pub(crate) fn drop_notes_at_duplicates(findings: &mut Vec<&Arc<Finding>>) {
    if findings.iter().all(|finding| finding.code != CHECK.code) {
        return;
    }
    // The call of a module has the findings of several blocks.
    let block = |finding: &Finding| {
        let address = Address::parse(finding.address.as_deref()?)?;
        Some((finding.location.span, address.resource_type, address.name))
    };
    let duplicates = findings.iter().filter(|finding| {
        finding.object().is_some() && finding.harm().is_some() && !finding.is_relocated()
    });
    let duplicates = BTreeSet::from_iter(duplicates.filter_map(|finding| block(finding)));
    findings.retain(|finding| {
        finding.code != CHECK.code || block(finding).is_none_or(|own| !duplicates.contains(&own))
    });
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
/// had tags. `None` if the row has no identity, or one that does not come from its id alone.
pub fn unreached_tag(snapshot: &Snapshot, row: RowRef) -> Option<UnreachedTag> {
    let stack = snapshot.stack(row);
    let tag = find_unreached_tag(snapshot, stack, stack.row_config(row.row)?);
    tag.filter(|tag| is_effective(snapshot, row.stack, tag))
}

/// Whether the tag reaches any resource or provider.
fn is_effective(snapshot: &Snapshot, stack: StackId, tag: &UnreachedTag) -> bool {
    tag.shared_key.as_ref().is_none_or(|key| {
        let stacks = [stack]
            .into_iter()
            .chain(snapshot.stacks_affected_by(&key.path));
        let mut keys =
            stacks.flat_map(|stack| tag_keys::effective_keys(snapshot, &snapshot.stacks[stack]));
        keys.any(|effective| effective == key)
    })
}

/// The [declaration](UnreachedTag::declaration) that a row misses. If the realm in `default_tags` is
/// unknown, the other resources of the stack show it.
pub(crate) fn find_missed_declaration(snapshot: &Snapshot, row: RowRef) -> Option<String> {
    let stack = snapshot.stack(row);
    let configured = stack.row_config(row.row)?;
    if let Some(tag) = find_unreached_tag(snapshot, stack, configured) {
        return Some(tag.declaration);
    }
    let is_unknown = configured
        .provider
        .default_tags
        .realm
        .unknown_references()
        .is_some();
    let realm = stack
        .realms
        .first()
        .filter(|_| is_unknown && stack.realms.len() == 1)?;
    find_missing_support(snapshot, stack, configured).map(|_| format!("realm {realm}"))
}

/// The recorded identity of a resource, or the planned one of a new resource.
fn find_identity<'a>(stack: &'a Stack, configured: &ResourceConfig) -> Option<&'a Identity> {
    let row = &stack.rows[configured.row?];
    row.recorded_claim().or(row.planned_claim())
}

/// `None` if the type takes tags, or if the resource neither has nor gets an identity without a realm.
fn find_missing_support(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Option<(TagSupport, Evidence)> {
    let block = stack.resource(configured.resource_id).base();
    let (_, resource_type, _) = block.resource()?;
    let record = configured.row.and_then(|row| stack.record(row));
    let source: &str = match record {
        Some(record) => &record.row.provider,
        None => configured.provider.source.as_deref()?,
    };
    let support = missing_support(stack, resource_type, source)?;
    let needs_realm = match find_identity(stack, configured) {
        Some(identity) => identity.origin == IdOrigin::Discovered && identity.realm.is_none(),
        None => {
            record.is_none()
                && snapshot.registry.supports(source)
                && gets_identity(stack, resource_type, source)
        }
    };
    (needs_realm && !block.is_opted_out()).then_some(support)
}

/// Like [`unreached_tag`], but also for a shared map that has no effect anywhere.
fn find_unreached_tag(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Option<UnreachedTag> {
    if configured.provider.default_tags.is_empty()
        && configured.written_tags().all(|(_, tag)| tag.key.is_none())
    {
        return None;
    }
    let (tagging, evidence) = find_missing_support(snapshot, stack, configured)?;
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
        opts_out(value).then(|| OPT_OUT.to_owned())
    } else {
        Some(format!("realm {}", scheme.parse_realm(value).ok()?))
    }
}

fn finding(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
    tag: &UnreachedTag,
) -> Option<Finding> {
    let block = stack.resource(configured.resource_id).base();
    let (_, resource_type, name) = block.resource()?;
    let address = match configured.row {
        Some(row) => stack.address(row).to_string(),
        None => {
            let calls = stack
                .tree
                .as_ref()?
                .call_path(configured.resource_id.module_node);
            let module = String::from_iter(calls.iter().flat_map(|call| ["module.", call, "."]));
            format!("{module}{resource_type}.{name}")
        }
    };
    let title = format!(
        "The {} in {} does not apply to {address}",
        tag.declaration,
        tag.section()
    );
    let identity = match find_identity(stack, configured) {
        Some(Identity { id, .. }) => format!("its identity is {id} without a realm"),
        None => "it gets an identity without a realm".to_owned(),
    };
    let mut finding = CHECK
        .finding(
            snapshot.resource_location(stack, configured.resource_id)?,
            title,
        )
        .with_label(tag_keys::describe_support(
            resource_type,
            tag.tagging,
            &tag.evidence,
        ))
        .with_note("an object with the same id in another stack would be reported as a duplicate")
        .with_detail(identity)
        .with_help(if is_editable(&block.file.path) {
            tag_keys::advise_ignore_comment()
        } else {
            "to hide the duplicates of this module, add an ignore comment above its call".to_owned()
        });
    finding.further_sources = vec![stack.id];
    finding.address = Some(address);
    finding.parties = vec![match configured.row {
        Some(row) => RowRef {
            stack: stack.id,
            row,
        }
        .into(),
        None => stack.id.into(),
    }];
    let related = match &tag.provider {
        Some(provider) => format!("the {} of provider {provider:?}", tag.declaration),
        None => format!("the {} in the shared map", tag.declaration),
    };
    Some(finding.with_related(related, tag.location.clone()))
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let mut fixes = fixes::ignore_fixes(snapshot, finding);
    if finding.fix_data != FixData::WithoutSharedFix {
        fixes.extend(ignore_all_fix(snapshot, finding));
    }
    fixes
}

/// Adds ignore comments to all resources of a file with such a finding, if there are several.
pub(crate) fn ignore_all_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let path = &finding.location.path;
    let stacks = match &finding.fix_data {
        FixData::UnreachedIn(stacks) => stacks.clone(),
        _ => BTreeSet::from_iter(finding.stack()),
    };
    let (mut blocks, mut sections) = (BTreeMap::new(), BTreeSet::new());
    for id in stacks {
        let stack = &snapshot.stacks[id];
        for configured in &stack.resource_configs {
            let block = stack.resource(configured.resource_id).base();
            if block.file.path == *path
                && !blocks.contains_key(&block.block().span)
                && let Some(tag) = find_unreached_tag(snapshot, stack, configured)
                && is_effective(snapshot, id, &tag)
            {
                sections.insert(tag.scheme.defaults_name());
                blocks.insert(block.block().span, block);
            }
        }
    }
    let comments = blocks
        .into_values()
        .filter_map(|block| fixes::ignore_comment_fix(snapshot, block));
    let edits = Vec::from_iter(comments.flat_map(|fix| fix.edits));
    let (count, sections) = (edits.len(), Vec::from_iter(sections).join(" and "));
    let title = format!("Ignore all {count} resources of this file that {sections} do not reach");
    (count > 1).then(|| Fix::new(title, edits))
}
