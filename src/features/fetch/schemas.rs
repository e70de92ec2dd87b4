//! Caches which resource types support tags and have an ARN, according to the providers installed
//! in a stack's directory.
//!
//! After fetching a stack's state, we run `providers schema -json` and keep just those facts, so
//! that the analysis can match the provider version in the lock file. Each provider version is only
//! read once, and a failure here doesn't fail the fetch.

use std::collections::{BTreeMap, HashSet};
use std::io::{BufReader, Read};
use std::path::PathBuf;

use gantrycd_base::files::Overlay;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::project::{
    LockedProvider, ProviderSchema, ResourceTypeSchema, SCHEMA_VERSION, TagSupport,
    locked_providers,
};
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::time::Instant;

use super::command::{StdoutReader, ToolCommand};
use super::pull::{FetchContext, FetchFailure, FetchOutcome, run_stack_tool};
use super::store;
use super::targets::FetchTarget;

/// The provider versions whose schemas this run has already read or is currently reading.
#[derive(Default)]
pub(super) struct RequestedSchemas(Mutex<HashSet<LockedProvider>>);

/// Why a stack's provider schemas couldn't be cached.
#[derive(Debug, thiserror::Error)]
pub(super) enum SchemaError {
    #[error("{0}")]
    Tool(FetchFailure),
    /// The output couldn't be parsed. The message doesn't quote it, since it could contain a
    /// secret.
    #[error("the output isn't a valid schema (line {}, column {})", .0.line(), .0.column())]
    NoSchema(serde_json::Error),
    #[error("the output has no schema for {0}")]
    MissingProvider(String),
    #[error("a provider name is invalid")]
    InvalidName,
    #[error(transparent)]
    Write(#[from] std::io::Error),
}

/// The output of `providers schema -json`.
#[derive(Deserialize)]
struct PrintedSchemas {
    #[serde(default)]
    provider_schemas: BTreeMap<String, PrintedProvider>,
}

#[derive(Deserialize)]
struct PrintedProvider {
    #[serde(default)]
    resource_schemas: BTreeMap<Box<str>, PrintedResource>,
}

#[derive(Deserialize)]
struct PrintedResource {
    block: PrintedBlock,
}

#[derive(Deserialize)]
struct PrintedBlock {
    #[serde(default)]
    attributes: BTreeMap<Box<str>, PrintedAttribute>,
    #[serde(default)]
    block_types: BTreeMap<Box<str>, serde::de::IgnoredAny>,
}

#[derive(Deserialize)]
struct PrintedAttribute {
    /// The attribute's type, such as `["map", "string"]`.
    #[serde(default)]
    r#type: serde_json::Value,
}

impl PrintedResource {
    fn type_schema(&self, scheme: &TagScheme) -> ResourceTypeSchema {
        let PrintedBlock {
            attributes,
            block_types,
        } = &self.block;
        let is_map = |tags: &PrintedAttribute| tags.r#type.get(0).is_some_and(|kind| kind == "map");
        let has_all = scheme.all.is_none_or(|it| attributes.contains_key(it));
        let tags = match attributes.get(scheme.own) {
            Some(tags) if is_map(tags) && has_all => TagSupport::Map,
            Some(_) if !scheme.may_have_blocks => TagSupport::Other,
            None if !scheme.may_have_blocks => TagSupport::None,
            Some(tags) if is_map(tags) => TagSupport::Selector,
            Some(_) => TagSupport::Blocks,
            None if block_types.contains_key("tag") || block_types.contains_key("tags") => {
                TagSupport::Blocks
            }
            None => TagSupport::None,
        };
        ResourceTypeSchema {
            tags,
            arn: attributes.contains_key("arn"),
        }
    }
}

impl RequestedSchemas {
    /// Caches any missing schemas for the stack's providers, skipping providers that we have no
    /// rules for. Returns the paths of the new files.
    pub(super) async fn cache_schemas(
        &self,
        context: &FetchContext,
        target: &FetchTarget,
    ) -> Result<Vec<PathBuf>, SchemaError> {
        let missing = self.missing_versions(context, target);
        if missing.is_empty() {
            return Ok(Vec::new());
        }
        let _turn = context.tool_turns.acquire().await;
        let deadline = Instant::now() + context.timeout;
        let read = |stdout: &mut StdoutReader| parse_schemas(stdout);
        let output = run_stack_tool(context, target, ToolCommand::Schemas, deadline, read).await;
        let written = match output {
            Ok((_, schemas)) => schemas.and_then(|it| write_schemas(context, &missing, it)),
            Err(FetchOutcome::Failed(failure)) => Err(SchemaError::Tool(failure)),
            Err(_) => return Ok(Vec::new()),
        };
        written.inspect_err(|_| {
            // Let another stack try, since it may have these providers installed.
            self.0.lock().retain(|version| !missing.contains(version));
        })
    }

    /// Returns the stack's provider versions whose schemas are neither cached nor already
    /// requested, and marks them as requested.
    fn missing_versions(
        &self,
        context: &FetchContext,
        target: &FetchTarget,
    ) -> Vec<LockedProvider> {
        if !target.directory.join(".terraform/providers").is_dir() {
            return Vec::new();
        }
        let snapshot = &context.snapshot;
        let is_cached = |version: &LockedProvider| {
            version
                .schema_path(&snapshot.root)
                .is_none_or(|path| path.exists())
        };
        let mut requested = self.0.lock();
        locked_providers(&target.directory, &Overlay::default())
            .into_iter()
            .filter(|version| snapshot.registry.supports(&version.provider) && !is_cached(version))
            .filter(|version| requested.insert(version.clone()))
            .collect()
    }
}

fn parse_schemas(stdout: impl Read) -> Result<PrintedSchemas, SchemaError> {
    serde_json::from_reader(BufReader::new(stdout)).map_err(SchemaError::NoSchema)
}

fn write_schemas(
    context: &FetchContext,
    versions: &[LockedProvider],
    mut printed: PrintedSchemas,
) -> Result<Vec<PathBuf>, SchemaError> {
    let mut paths = Vec::new();
    let root = &context.snapshot.root;
    for version in versions {
        let Some(provider) = printed.provider_schemas.remove(&*version.provider) else {
            return Err(SchemaError::MissingProvider(version.provider.to_string()));
        };
        let resources = provider.resource_schemas.into_iter();
        let schema = ProviderSchema {
            version: SCHEMA_VERSION,
            provider: version.provider.clone(),
            provider_version: version.version.clone(),
            resources: resources
                .map(|(name, block)| {
                    let schema = block.type_schema(TagScheme::for_type(&name));
                    (name, schema)
                })
                .collect(),
        };
        let path = version.schema_path(root).ok_or(SchemaError::InvalidName)?;
        store::write_private(root, &path, |file| {
            Ok(serde_json::to_writer(file, &schema)?)
        })?;
        paths.push(path);
    }
    Ok(paths)
}

#[cfg(test)]
mod provider_tables;

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::parse_schemas;
    use super::*;

    #[test]
    fn labels_of_google_and_tags_of_azure() {
        let [map, list] = ["map", "list"].map(|kind| json!({ "type": [kind, "string"] }));
        for (name, attributes, expected) in [
            (
                "google_x",
                json!({ "labels": map, "terraform_labels": map }),
                TagSupport::Map,
            ),
            ("google_x", json!({ "labels": map }), TagSupport::Other),
            ("google_x", json!({ "tags": list }), TagSupport::None),
            ("azurerm_x", json!({ "tags": map }), TagSupport::Map),
            ("azurerm_x", json!({ "tags": list }), TagSupport::Other),
        ] {
            let printed = json!({ "block": { "attributes": attributes } });
            let schema = PrintedResource::deserialize(&printed)
                .unwrap()
                .type_schema(TagScheme::for_type(name));
            assert_eq!(schema.tags, expected, "{name}: {attributes}");
        }
    }

    #[test]
    fn errors_do_not_quote_the_output() {
        let error = parse_schemas(&b"{\"provider_schemas\": \"not-for-you\"}"[..]).err();
        let expected = "the output isn't a valid schema (line 1, column 34)";
        assert_eq!(error.unwrap().to_string(), expected);
        assert!(parse_schemas(&b"{}"[..]).is_ok());
    }
}
