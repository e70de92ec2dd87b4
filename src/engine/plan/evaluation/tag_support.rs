//! Determines whether a resource type supports tags, and in which form.
//!
//! `aws_vpc` takes a map, `aws_autoscaling_group` takes `tag` blocks, and `aws_route` takes no tags
//! at all. The tags that declare a gantrycd identity or realm only work in a map. In order of
//! preference, the evidence is a resource in the stack's state, the installed provider's schema, or
//! a table bundled with the binary.
//!
//! Checks such as `untaggable-type` use this for their advice, and the planner uses it to predict
//! tags. The identity of a resource that is already in the state never depends on it.

use std::collections::HashSet;
use std::sync::OnceLock;

use gantrycd_base::text::quote;
use gantrycd_identity::replacement::ProviderVersion;
use gantrycd_identity::{CLOUDS, IdSource, Mode, ProviderRules, ResourceType, TagScheme};
use gantrycd_inputs::project::{
    ProviderSchema, TagSupport, TagSupportEntry, may_use_provider_version,
};
use gantrycd_inputs::state::RecordedRow;
use rustc_hash::FxHashMap;
use serde::Deserialize;

use crate::model::{StackContext, TagObservation};

/// Returns the bundled table for a provider source, parsing it on first use. Each table records the
/// provider version and date that it describes.
fn bundled_table(source: &str) -> Option<&'static TagSupportTable> {
    static TABLES: [OnceLock<TagSupportTable>; CLOUDS.len()] =
        [const { OnceLock::new() }; CLOUDS.len()];
    let (provider, table) = CLOUDS
        .iter()
        .zip(&TABLES)
        .find(|(it, _)| it.has_source(source))?;
    let text = provider.tags.as_ref()?.table;
    Some(table.get_or_init(|| serde_json::from_str(text).expect("the table ships with the build")))
}

/// Lists the resource types in the bundled tables of all supported clouds.
pub fn known_resource_types() -> impl Iterator<Item = &'static str> {
    let sources = CLOUDS.iter().filter_map(|it| it.public_source());
    let tables = sources.filter_map(|source| bundled_table(&source));
    tables.flat_map(|table| table.resources.keys().map(|name| &**name))
}

#[derive(Deserialize)]
struct TagSupportTable {
    provider: String,
    version: String,
    observed: String,
    resources: FxHashMap<String, TagSupportEntry>,
    /// The data source types that look up an object by ID and record its tags.
    #[serde(default)]
    data_sources_with_tags: HashSet<String>,
}

/// Where our knowledge of a resource type's tag support comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Evidence {
    /// The address of a resource instance in the state that either has tags, or is complete and has
    /// none.
    Row(String),
    /// The name and version of the installed provider whose schema was read.
    Schema(String),
    /// A bundled table, identified by its provider's name and version, and by its date.
    Bundled(String, String),
}

impl Evidence {
    /// Describes the evidence for a hover, shortening a bundled table to its provider and version.
    pub fn summary(&self) -> String {
        match self {
            Evidence::Bundled(provider, _) => provider.clone(),
            _ => self.to_string(),
        }
    }
}

impl std::fmt::Display for Evidence {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Evidence::Row(address) => {
                write!(f, "judging by {} in this stack's state", quote(address))
            }
            Evidence::Schema(provider) => write!(
                f,
                "according to the schema of the installed provider {provider}"
            ),
            Evidence::Bundled(provider, date) => write!(f, "according to {provider}, as of {date}"),
        }
    }
}

/// If identity tags can't work on a resource type, returns the form of tags that it does support
/// (if any) and the evidence. Returns `None` if they work or the type is unknown. `source` is the
/// fully qualified provider source.
pub fn missing_support(
    stack: &StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, Evidence)> {
    let (takes, evidence) = known_support(stack, resource_type, source)?;
    (takes != TagSupport::Map).then(|| (takes, evidence.evidence()))
}

/// Whether the bundled table says that a resource type has no tags argument.
pub fn may_reject_tags(resource_type: &str) -> bool {
    find_entry(resource_type)
        .is_some_and(|it| matches!(it.tags, TagSupport::None | TagSupport::Blocks))
}

fn find_entry(resource_type: &str) -> Option<&'static TagSupportEntry> {
    let source = ProviderRules::for_type(resource_type).public_source()?;
    bundled_table(&source)?.resources.get(resource_type)
}

/// Why we expect a provider to reject a resource's tags argument.
pub struct TagsRejection {
    /// The form of tags that the type supports instead, if any.
    pub support: TagSupport,
    pub evidence: Evidence,
    /// Whether the evidence is about the stack's provider version. If not, it is still nearly always
    /// right, since very few types ever gain or lose tags.
    pub is_certain: bool,
}

/// For a type that [may reject](may_reject_tags) a tags argument, says why it does. Returns `None`
/// if there is evidence that the stack's provider accepts the argument.
pub fn find_tags_rejection(
    stack: &StackContext,
    resource_type: &str,
    source: &str,
) -> Option<TagsRejection> {
    let rejection = |support, evidence: EvidenceRef, is_certain| TagsRejection {
        support,
        evidence: evidence.evidence(),
        is_certain,
    };
    // The state can show that the type takes tags, but it may predate the version that added them.
    missing_support(stack, resource_type, source)?;
    match schema_support(stack, resource_type, source) {
        Some((TagSupport::None, schema)) => return Some(rejection(TagSupport::None, schema, true)),
        // A cached schema doesn't distinguish blocks from a list argument.
        Some((TagSupport::Blocks, _)) | None => {}
        Some(_) => return None,
    }
    let (rules, table) = (
        ProviderRules::for_type(resource_type),
        bundled_table(source)?,
    );
    let removal = ResourceType::find(resource_type).tags_removed_in;
    if removal.is_some_and(|it| stack.provider_version(resource_type) < Some(it)) {
        return None;
    }
    let oldest = ProviderVersion([rules.tags.as_ref()?.oldest_major, 0, 0]);
    let versions = oldest..=ProviderVersion::parse(&table.version)?;
    let support = table.resources.get(resource_type)?.tags;
    let is_certain = may_use_provider_version(stack, stack.toolchain(), rules, versions);
    Some(rejection(support, EvidenceRef::Bundled(table), is_certain))
}

/// Whether a resource type takes a map of tags that ends up in the state. Returns `None` if the
/// type is unknown.
pub fn takes_tags(stack: &StackContext, resource_type: &str, source: &str) -> Option<bool> {
    let (takes, _) = known_support(stack, resource_type, source)?;
    Some(takes == TagSupport::Map)
}

/// Whether a new resource of this type will have an identity after its first apply, without
/// declaring one in a tag.
pub fn gets_identity(stack: &StackContext, resource_type: &str, source: &str) -> bool {
    let known = ResourceType::find(resource_type);
    let entry = bundled_table(source).and_then(|table| table.resources.get(resource_type));
    match IdSource::for_type(resource_type, Mode::Managed) {
        // Without a fallback attribute, only the state can show whether Terraform or OpenTofu is
        // recent enough to record resource identities.
        id @ IdSource::TerraformIdentity(_) => {
            !id.attributes().is_empty()
                || stack
                    .records()
                    .any(|record| record.row.attributes.terraform_identity.is_some())
        }
        IdSource::Attributes(names) if names.is_empty() || known.has_foreign_id() => false,
        IdSource::Attributes(names) => entry
            .and_then(|entry| entry.has_id_attribute(names[0]))
            .unwrap_or_else(|| known.has_id_form()),
    }
}

/// Whether a resource type has the attribute from which its identity rule reads the ID. Returns
/// `None` if the bundled table doesn't say.
pub(crate) fn has_id_attribute(resource_type: &str) -> Option<bool> {
    let id = IdSource::for_type(resource_type, Mode::Managed);
    find_entry(resource_type)?.has_id_attribute(id.attributes().first()?)
}

/// Whether a data source type is known to record the tags of the object it reads.
pub(crate) fn data_source_records_tags(
    stack: &StackContext,
    data_type: &str,
    source: &str,
) -> bool {
    let rows = stack.records().map(|it| &it.row);
    let mut rows = rows
        .filter(|row| row.address.mode == Mode::Data && *row.address.resource_type == *data_type);
    match rows.next() {
        Some(first) => rows.chain([first]).any(|it| it.attributes.tags.is_some()),
        None => {
            bundled_table(source).is_some_and(|it| it.data_sources_with_tags.contains(data_type))
        }
    }
}

/// Returns a resource type's tag support and the evidence for it, or `None` if the type is unknown.
pub fn find_support(
    stack: &StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, Evidence)> {
    let (takes, evidence) = known_support(stack, resource_type, source)?;
    Some((takes, evidence.evidence()))
}

/// A borrowed form of [`Evidence`], which avoids formatting strings until they are needed.
#[derive(Clone, Copy)]
enum EvidenceRef<'a> {
    Record(&'a RecordedRow),
    Schema(&'a ProviderSchema),
    Bundled(&'a TagSupportTable),
}

impl EvidenceRef<'_> {
    fn evidence(self) -> Evidence {
        match self {
            EvidenceRef::Record(row) => Evidence::Row(row.row.address.to_string()),
            EvidenceRef::Schema(ProviderSchema {
                provider,
                provider_version,
                ..
            }) => {
                let (_, name) = provider.split_once('/').unwrap_or(("", provider));
                Evidence::Schema(format!("{name} {provider_version}"))
            }
            EvidenceRef::Bundled(TagSupportTable {
                provider,
                version,
                observed,
                ..
            }) => Evidence::Bundled(format!("{provider} {version}"), observed.clone()),
        }
    }
}

/// Determines a resource type's tag support from the best available evidence.
fn known_support<'a>(
    stack: &'a StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, EvidenceRef<'a>)> {
    let without_rows = schema_support(stack, resource_type, source).or_else(|| {
        let table = bundled_table(source)?;
        Some((
            table.resources.get(resource_type)?.tags,
            EvidenceRef::Bundled(table),
        ))
    });
    match stack.observed_types.get(resource_type) {
        // Prefer the schema or table here, because the state doesn't show whether a null `tags` is
        // a map or a list.
        _ if matches!(without_rows, Some((TagSupport::Other, _)))
            && TagScheme::for_type(resource_type).all.is_none() =>
        {
            without_rows
        }
        Some(TagObservation::Taken { record }) => {
            Some((TagSupport::Map, EvidenceRef::Record(stack.record(*record)?)))
        }
        Some(TagObservation::NotTaken { record }) => {
            // The state doesn't reveal `tag` blocks, so take that detail from the schema or table.
            let takes = without_rows.map(|(takes, _)| takes);
            let takes = takes.filter(|takes| *takes != TagSupport::Map);
            Some((
                takes.unwrap_or(TagSupport::None),
                EvidenceRef::Record(stack.record(*record)?),
            ))
        }
        None => without_rows,
    }
}

fn schema_support<'a>(
    stack: &'a StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, EvidenceRef<'a>)> {
    // OpenTofu installs the same provider from its own registry.
    let without_host = |source| str::split_once(source, '/').map(|(_, name)| name);
    let mut schemas = stack.schemas.iter();
    let schema = schemas.find(|it| without_host(&it.provider) == without_host(source))?;
    let of_type = schema.resources.get(resource_type)?;
    Some((of_type.tags, EvidenceRef::Schema(schema)))
}
