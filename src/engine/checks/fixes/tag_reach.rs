//! Finds the resources that a gantrycd tag reaches. For the others, only the ignore comment is a
//! fix.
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
//! The realm reaches the key, but not its alias, which takes no tags. So the alias can still be a
//! duplicate of one in a stack with another realm.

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

/// The [declaration](UnreachedTag::declaration) that is no realm.
pub(crate) const OPT_OUT: &str = "opt-out";

/// A realm or an opt-out in `default_tags` or a shared map that has no effect on a resource.
pub struct UnreachedTag {
    /// `realm NAME` or `opt-out`.
    pub declaration: String,
    pub(crate) scheme: &'static TagScheme,
    /// The value in the configuration.
    pub location: Location,
    /// How the resource type supports tags.
    pub(crate) tagging: TagSupport,
    /// The evidence for that.
    pub(crate) evidence: Evidence,
    /// The name of the provider with these default tags. `None` for a shared map.
    pub(crate) provider: Option<Box<str>>,
    /// The key in the shared map. `None` for default tags.
    pub(crate) shared_key: Option<Location>,
}

impl UnreachedTag {
    /// Names the origin of the tag: `default_tags`, `default_labels` or `a shared map`.
    pub fn section(&self) -> &'static str {
        match self.provider {
            Some(_) => self.scheme.defaults_name(),
            None => "a shared map",
        }
    }
}

/// The realm or the opt-out that a row would get from `default_tags` or a shared map if its type
/// had tags. Returns `None` if the row has no identity, or one that does not come from its id
/// alone.
pub fn unreached_tag(snapshot: &Snapshot, row: RowRef) -> Option<UnreachedTag> {
    let stack = snapshot.stack(row);
    let tag = find_unreached_tag(snapshot, stack, stack.row_config(row.row)?);
    tag.filter(|tag| is_effective(snapshot, row.stack, tag))
}

/// Whether the tag reaches any resource or provider.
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

/// The [declaration](UnreachedTag::declaration) that a row misses. If the realm in `default_tags`
/// is unknown, the other resources of the stack show it.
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

/// The recorded identity of a resource, or the planned one of a new resource.
pub(crate) fn find_identity<'a>(
    stack: &'a Stack,
    configured: &ResourceConfig,
) -> Option<&'a Identity> {
    let row = &stack.rows[configured.row?];
    row.recorded_claim().or(row.planned_claim())
}

/// Finds out why the type of a resource cannot take a gantrycd tag. Returns `None` if the type
/// takes tags, or if the resource neither has nor gets an identity without a realm.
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

/// Finds the realm or the opt-out that misses a resource. Unlike [`unreached_tag`], it also counts
/// a shared map that has no effect anywhere.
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

/// Describes a tag as `realm NAME` or `opt-out`. Returns `None` for an id or a malformed realm.
fn describe_declaration(scheme: &TagScheme, key: &str, value: &str) -> Option<String> {
    if key == scheme.identity_key {
        opts_out(value).then(|| OPT_OUT.to_owned())
    } else {
        Some(format!("realm {}", scheme.parse_realm(value).ok()?))
    }
}

/// Quotes the name in `realm NAME`. The declaration itself stays plain, because JSON output has it.
pub(crate) fn quote_declaration(declaration: &str) -> String {
    match declaration.split_once(' ') {
        Some((kind, name)) => format!("{kind} {}", quote(name)),
        None => declaration.to_owned(),
    }
}

/// The first realm or opt-out that misses one of the rows. Returns `None` if two of them would also
/// be duplicates with a type that takes tags.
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

/// The keys of the two gantrycd tags in a section.
pub(crate) fn known_keys(tags: &SectionTags) -> impl Iterator<Item = &Location> {
    tags.identity.key.iter().chain(&tags.realm.key)
}

/// Whether a location is inside a block.
pub(crate) fn is_in_block(block: &BlockRef, location: &Location) -> bool {
    block.file.path == location.path && block.block().span.contains(location.span)
}

/// The gantrycd keys that may have an effect in a stack: those that reach default tags, or a
/// resource that takes tags.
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

/// Why gantrycd does not read the tags of a resource.
pub(crate) enum UnreadTags {
    /// An ignore comment excludes the resource.
    Ignored,
    /// The provider is not known, so neither are its rules.
    UnknownProvider,
    /// gantrycd has no rules for this provider.
    UnsupportedProvider(Arc<str>),
    /// The tags of this type are not in the state.
    Untaggable(TagSupport, Evidence),
}

/// Checks whether gantrycd reads the tags of a resource. Assumes that it does if nothing is known
/// about the resource type.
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
