//! Knows which resource types take tags.
//!
//! `aws_vpc` takes a map, `aws_autoscaling_group` takes `tag` blocks, and `aws_route` takes no
//! tags. A gantrycd tag works only in a map. The evidence is the state, the schema of the installed
//! provider, or a bundled table.
//!
//! Findings use this to give advice. The planner uses it to predict tags. A recorded identity never
//! depends on it.

use std::collections::HashSet;
use std::sync::OnceLock;

use gantrycd_base::text::quote;
use gantrycd_identity::{CLOUDS, IdSource, Mode, ResourceType, TagScheme};
use gantrycd_inputs::project::{ProviderSchema, TagSupport, TagSupportEntry};
use gantrycd_inputs::state::RecordedRow;
use rustc_hash::FxHashMap;
use serde::Deserialize;

use crate::model::{StackContext, TagObservation};

/// The bundled table of a provider source. Each table has its provider version and its date.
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

/// The resource types of all supported providers.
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
    /// Data sources that find an object by its id and record its tags.
    #[serde(default)]
    data_sources_with_tags: HashSet<String>,
}

/// The source of a fact about a resource type.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Evidence {
    /// The address of a row with tags, or of a complete row without them.
    Row(String),
    /// Name and version of an installed provider.
    Schema(String),
    /// A bundled table: name and version of its provider, and its date.
    Bundled(String, String),
}

impl Evidence {
    /// A short form for hovers: the bundled table is only named by its provider version.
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

/// How a resource type takes tags, if identity tags cannot work there, and the evidence. `None` if
/// they work or nothing is known. `source` is the full provider source.
pub fn missing_support(
    stack: &StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, Evidence)> {
    let (takes, evidence) = known_support(stack, resource_type, source)?;
    (takes != TagSupport::Map).then(|| (takes, evidence.evidence()))
}

/// Whether a resource type takes a map of tags that reaches the state. `None` if nothing is known.
pub fn takes_tags(stack: &StackContext, resource_type: &str, source: &str) -> Option<bool> {
    let (takes, _) = known_support(stack, resource_type, source)?;
    Some(takes == TagSupport::Map)
}

/// Whether a new resource of a type gets an identity with its first apply, even without tags.
pub fn gets_identity(stack: &StackContext, resource_type: &str, source: &str) -> bool {
    let known = ResourceType::find(resource_type);
    let entry = bundled_table(source).and_then(|table| table.resources.get(resource_type));
    match IdSource::for_type(resource_type, Mode::Managed) {
        // Only the state shows whether the tool is new enough to record one.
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

/// Whether a data source type certainly records the tags of the object.
pub(crate) fn shows_tags(stack: &StackContext, data_type: &str, source: &str) -> bool {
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

/// How a resource type takes tags, and the evidence. `None` if nothing is known.
pub fn find_support(
    stack: &StackContext,
    resource_type: &str,
    source: &str,
) -> Option<(TagSupport, Evidence)> {
    let (takes, evidence) = known_support(stack, resource_type, source)?;
    Some((takes, evidence.evidence()))
}

/// The evidence as a row, a schema or the bundled table.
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

/// How a resource type takes tags, with the best evidence.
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
        // A row does not show whether `tags = null` is a map or a list.
        _ if matches!(without_rows, Some((TagSupport::Other, _)))
            && TagScheme::for_type(resource_type).all.is_none() =>
        {
            without_rows
        }
        Some(TagObservation::Taken { record }) => {
            Some((TagSupport::Map, EvidenceRef::Record(stack.record(*record)?)))
        }
        Some(TagObservation::NotTaken { record }) => {
            // A row does not show `tag` blocks.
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
    let schema = stack
        .schemas
        .iter()
        .find(|schema| *schema.provider == *source)?;
    let of_type = schema.resources.get(resource_type)?;
    Some((of_type.tags, EvidenceRef::Schema(schema)))
}
