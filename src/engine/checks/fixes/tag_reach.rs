//! Works out which resources a gantrycd tag actually reaches. Users set such tags to avoid false
//! duplicates: a realm tells apart objects with the same ID, and an opt-out excludes a resource
//! altogether. Neither works on a resource type without tags, where the only fix is an ignore
//! comment.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags {
//!     tags = { "gantrycd:resource-identity-realm" = "dev" }
//!   }
//! }
//! resource "aws_kms_key" "main" {}
//! resource "aws_kms_alias" "main" { name = "alias/main" }
//! ```
//!
//! Here the realm reaches the key but not the alias, which doesn't support tags. The alias can
//! therefore still be reported as a duplicate of one in a stack with a different realm.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::RowRef;
use gantrycd_identity::{IdOrigin, Identity, TagScheme, opts_out};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{StackId, TagSupport};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Evidence, ResourceConfig, SectionTags, Stack, gets_identity, missing_support};

/// The [declaration](UnreachedTag::declaration) for an opt-out, as opposed to a realm.
pub(crate) const OPT_OUT: &str = "opt-out";

/// A realm or opt-out that has no effect on a particular resource. It is set either in the
/// provider's default tags or in a shared map, meaning a tag map defined outside the resource's
/// block.
pub struct UnreachedTag {
    /// What the tag declares: `realm NAME` or `opt-out`.
    pub declaration: String,
    pub(crate) scheme: &'static TagScheme,
    /// The location of the tag's value, or of a block header if that is unknown.
    pub location: Location,
    /// The resource type's level of tag support.
    pub(crate) tagging: TagSupport,
    /// How we know the level in `tagging`.
    pub(crate) evidence: Evidence,
    /// The name of the provider whose default tags contain the tag. `None` for a shared map.
    pub(crate) provider: Option<Box<str>>,
    /// The location of the tag's key in the shared map. `None` for default tags.
    pub(crate) shared_key: Option<Location>,
}

impl UnreachedTag {
    /// Describes where the tag is set: `default_tags`, `default_labels` or `a shared map`.
    pub fn section(&self) -> &'static str {
        match self.provider {
            Some(_) => self.scheme.defaults_name(),
            None => "a shared map",
        }
    }
}

/// Returns the realm or opt-out that a resource instance would receive from default tags or a
/// shared map if its type supported tags.
///
/// Returns `None` unless the instance has, or will have, an identity derived from its ID alone. A
/// shared map that has no effect on any resource is ignored.
pub fn unreached_tag(snapshot: &Snapshot, row: RowRef) -> Option<UnreachedTag> {
    let stack = snapshot.stack(row);
    let tag = find_unreached_tag(snapshot, stack, stack.row_config(row.row)?);
    tag.filter(|tag| is_effective(snapshot, row.stack, tag))
}

/// Whether `tag` takes effect on at least one resource or provider. Default tags are assumed to.
pub(crate) fn is_effective(snapshot: &Snapshot, stack: StackId, tag: &UnreachedTag) -> bool {
    tag.shared_key.as_ref().is_none_or(|key| {
        let stacks = [stack]
            .into_iter()
            .chain(snapshot.stacks_affected_by(&key.path));
        let mut keys =
            stacks.flat_map(|stack| effective_keys(snapshot, snapshot.stacks.plan(stack)));
        keys.any(|effective| effective == key)
    })
}

/// Returns the [declaration](UnreachedTag::declaration) that fails to reach a resource instance. If
/// the realm in the default tags can't be evaluated but the stack has exactly one realm, we assume
/// it is that one.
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
    if !is_unknown || stack.realms.len() != 1 {
        return None;
    }
    let realm = stack.realms.first()?;
    find_missing_support(snapshot, stack, configured).map(|_| format!("realm {realm}"))
}

/// Returns a resource's identity according to the state, falling back to the one it will have after
/// the next apply.
pub(crate) fn find_identity<'a>(
    stack: &'a Stack,
    configured: &ResourceConfig,
) -> Option<&'a Identity> {
    let row = &stack.rows[configured.row?];
    row.recorded_claim().or(row.planned_claim())
}

/// Explains why a resource's type can't carry a gantrycd tag. Returns `None` if it can, or if the
/// tag wouldn't matter because the resource is ignored or has no current or future identity that
/// lacks a realm.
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

/// Finds the realm or opt-out that fails to reach a resource. Unlike [`unreached_tag`], this
/// includes shared maps that have no effect anywhere.
pub(crate) fn find_unreached_tag(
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
    let scheme = configured.scheme;
    let provider = configured.provider.block.as_ref();
    let defaults = configured.provider.default_tags.with_keys(scheme);
    let defaults = defaults.map(|tag| (tag, provider));
    let block = stack.resource(configured.resource_id).base();
    let is_shared = |key: &Location| !is_in_block(block, key);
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
        shared_key: if provider.is_none() {
            tag.key.clone()
        } else {
            None
        },
        provider: provider.and_then(|provider| Some(provider.block().label()?.into())),
    })
}

/// Describes a tag as `realm NAME` or `opt-out`. Returns `None` if it declares an explicit ID or a
/// malformed realm.
fn describe_declaration(scheme: &TagScheme, key: &str, value: &str) -> Option<String> {
    if key == scheme.identity_key {
        opts_out(value).then(|| OPT_OUT.to_owned())
    } else {
        Some(format!("realm {}", scheme.parse_realm(value).ok()?))
    }
}

/// Quotes the name in `realm NAME` for use in a message. Declarations are stored unquoted because
/// they also appear in JSON output.
pub(crate) fn quote_declaration(declaration: &str) -> String {
    match declaration.split_once(' ') {
        Some((kind, name)) => format!("{kind} {}", quote(name)),
        None => declaration.to_owned(),
    }
}

/// Returns the first realm or opt-out that fails to reach one of the duplicates in `rows`. Returns
/// `None` if two of them would still be duplicates even if their type supported tags.
pub(crate) fn find_separating_declaration(
    snapshot: &Snapshot,
    rows: &[RowRef],
) -> Option<(RowRef, String)> {
    let mut first = None;
    let mut seen = BTreeSet::new();
    for &row in rows.iter().filter(|row| !row.stack.is_elsewhere()) {
        let declaration = find_missed_declaration(snapshot, row);
        if declaration.as_deref() != Some(OPT_OUT) && !seen.insert(declaration.clone()) {
            return None;
        }
        first = first.or(Some(row).zip(declaration));
    }
    first
}

/// Lists the locations of the identity and realm tag keys, where they are set.
pub(crate) fn known_keys(tags: &SectionTags) -> impl Iterator<Item = &Location> {
    tags.identity.key.iter().chain(&tags.realm.key)
}

pub(crate) fn is_in_block(block: &BlockRef, location: &Location) -> bool {
    block.file.path == location.path && block.block().span.contains(location.span)
}

/// Lists the gantrycd tag keys that may take effect in a stack, because they end up in a provider's
/// default tags or on a resource whose tags we may read.
pub(crate) fn effective_keys<'a>(
    snapshot: &'a Snapshot,
    stack: &'a Stack,
) -> impl Iterator<Item = &'a Location> {
    let resources = stack.resource_configs.iter().filter(|configured| {
        !configured.own_tags.is_empty()
            && matches!(
                check_tags_read(snapshot, stack, configured),
                Ok(()) | Err(UnreadTags::UnknownProvider)
            )
    });
    let defaults = stack.provider_configs.iter().map(|it| &it.default_tags);
    let sections = defaults.chain(resources.map(|it| &it.own_tags));
    sections.flat_map(|it| known_keys(it))
}

/// Why gantrycd doesn't read a resource's tags.
pub(crate) enum UnreadTags {
    /// The resource is excluded by an ignore comment.
    Ignored,
    /// We can't tell which provider the resource uses, and therefore which rules apply.
    UnknownProvider,
    /// gantrycd has no rules for the provider with this source address.
    UnsupportedProvider(Arc<str>),
    /// The resource type doesn't record its tags in the state.
    Untaggable(TagSupport, Evidence),
}

/// Checks whether gantrycd reads a resource's tags. If nothing is known about the resource type, we
/// assume that it does.
pub(crate) fn check_tags_read(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
) -> Result<(), UnreadTags> {
    let block = stack.resource(configured.resource_id).base().block();
    if block.is_opted_out {
        return Err(UnreadTags::Ignored);
    }
    let (Some(source), Some((_, resource_type, _))) =
        (&configured.provider.source, block.resource())
    else {
        return Err(UnreadTags::UnknownProvider);
    };
    if !snapshot.registry.supports(source) {
        return Err(UnreadTags::UnsupportedProvider(source.clone()));
    }
    match missing_support(stack, resource_type, source) {
        Some((tagging, evidence)) => Err(UnreadTags::Untaggable(tagging, evidence)),
        None => Ok(()),
    }
}
