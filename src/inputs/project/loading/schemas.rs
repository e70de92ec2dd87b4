//! Provider schemas, cached for each provider version below `.gantrycd/schemas`. A stack uses the
//! schemas of the versions in its lock file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{self, FileStamp};
use gantrycd_base::text::Source;
use gantrycd_identity::TagScheme;
use serde::{Deserialize, Serialize};

use crate::config::ConfigFile;

use super::disk::Listing;

/// The line of a type in the `tags.json` of its provider.
#[derive(Deserialize)]
pub struct TagSupportEntry {
    pub tags: TagSupport,
    /// Only the table of AWS has it.
    #[serde(rename = "arn")]
    has_arn: Option<bool>,
}

impl TagSupportEntry {
    /// Whether the type has the attribute that its row names for the id. `None` if the table does not say.
    pub fn has_id_attribute(&self, name: &str) -> Option<bool> {
        // All rows of AWS inherit `arn`. Any other name was chosen for this type.
        Some(self.has_arn? || name != "arn")
    }
}

/// How a resource type takes tags.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TagSupport {
    /// A map of tags or labels: the only kind that can contain identity tags.
    Map,
    /// The type has no tags.
    None,
    /// `tag` blocks, or a list of blocks called `tags`.
    Blocks,
    /// A map called `tags` that selects other objects.
    Selector,
    /// An argument with the name of the tags that means something else.
    Other,
}

impl TagSupport {
    /// Completes a sentence that begins with the resource type.
    pub fn describe(self, resource_type: &str) -> String {
        let noun = TagScheme::for_type(resource_type).noun;
        match self {
            TagSupport::Map => format!("supports {noun}s"),
            TagSupport::None => format!("doesn't support {noun}s"),
            TagSupport::Blocks => format!("defines {noun}s as blocks, which gantrycd doesn't read"),
            TagSupport::Selector => format!("uses its {noun}s to select other objects"),
            TagSupport::Other => format!("has no {noun}s that gantrycd can read"),
        }
    }
}

/// The relevant part of the schema of one provider version.
#[derive(PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ProviderSchema {
    /// The layout of this file: [`SCHEMA_VERSION`].
    pub version: u32,
    /// The full source of the provider.
    pub provider: Box<str>,
    pub provider_version: Box<str>,
    /// By resource type.
    pub resources: BTreeMap<Box<str>, ResourceTypeSchema>,
}

/// The relevant part of a resource type's schema.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ResourceTypeSchema {
    pub tags: TagSupport,
    /// Whether it has an `arn`.
    pub arn: bool,
}

/// The layout of a cached [`ProviderSchema`].
pub const SCHEMA_VERSION: u32 = 1;

/// A provider version from a dependency lock file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LockedProvider {
    /// The full source of the provider.
    pub provider: Box<str>,
    pub version: Box<str>,
}

impl LockedProvider {
    /// The path of its cached schema. `None` if the source is not a valid provider source.
    pub fn schema_path(&self, root: &Path) -> Option<PathBuf> {
        let is_plain = |part: &str| {
            let is_allowed =
                |character: char| character.is_ascii_alphanumeric() || "-_.+".contains(character);
            !part.is_empty() && !part.starts_with('.') && part.chars().all(is_allowed)
        };
        let mut parts = self.provider.split('/').chain([&*self.version]);
        let file = format!("{}/{}.json", self.provider, self.version);
        parts
            .all(is_plain)
            .then(|| root.join(".gantrycd/schemas").join(file))
    }
}

/// The provider versions in a directory's lock file.
pub fn locked_providers(directory: &Path) -> Vec<LockedProvider> {
    let path: Arc<Path> = directory.join(".terraform.lock.hcl").into();
    let Some(source) = files::read(&path)
        .ok()
        .and_then(|bytes| Source::from_bytes(&bytes).ok())
    else {
        return Vec::new();
    };
    let file = ConfigFile::parse(path, source);
    let providers = file.blocks().filter(|block| block.keyword == "provider");
    let named = providers.filter_map(|block| {
        let version = file
            .body(block.id)
            .attribute("version")?
            .literal()?
            .0
            .into();
        let provider = block.label()?.into();
        Some(LockedProvider { provider, version })
    });
    named.collect()
}

/// The cached provider schemas, and the lock files that select them.
#[derive(Clone, Default)]
pub(crate) struct SchemaCache {
    schemas: BTreeMap<PathBuf, (Option<FileStamp>, Option<Arc<ProviderSchema>>)>,
    lock_files: BTreeMap<PathBuf, (Option<FileStamp>, Vec<LockedProvider>)>,
}

impl SchemaCache {
    /// Reads changed schemas and lock files. Returns whether anything changed.
    pub(crate) fn reload(&mut self, listing: &Listing) -> bool {
        let schemas_changed = reload_changed(&mut self.schemas, &listing.schemas, |path| {
            let schema: ProviderSchema = files::read_json(path)?;
            (schema.version == SCHEMA_VERSION).then(|| Arc::new(schema))
        });
        // Lock files only matter if there are schemas.
        let locks = listing
            .locked_directories
            .iter()
            .filter(|_| !self.schemas.is_empty());
        let locks: Vec<_> = locks.map(|it| it.join(".terraform.lock.hcl")).collect();
        let locks_changed = reload_changed(&mut self.lock_files, &locks, |path| {
            path.parent().map(locked_providers).unwrap_or_default()
        });
        schemas_changed || locks_changed
    }

    pub(in crate::project) fn all(&self) -> impl Iterator<Item = &ProviderSchema> {
        self.schemas
            .values()
            .filter_map(|(_, schema)| schema.as_deref())
    }

    /// The schemas that are damaged or have another version.
    pub(crate) fn unreadable(&self) -> impl Iterator<Item = &Path> {
        let unreadable = self.schemas.iter().filter(|(_, (_, it))| it.is_none());
        unreadable.map(|(path, _)| &**path)
    }

    /// The schemas of the provider versions that a directory has locked.
    pub(crate) fn for_directory(
        &self,
        roots: [&Path; 2],
        directory: &Path,
    ) -> Box<[Arc<ProviderSchema>]> {
        let lock = self.lock_files.get(&directory.join(".terraform.lock.hcl"));
        let locked = lock.into_iter().flat_map(|(_, it)| it);
        let schemas = locked.filter_map(|locked| {
            let (_, schema) = roots
                .iter()
                .find_map(|root| self.schemas.get(&locked.schema_path(root)?))?;
            let schema = schema.clone()?;
            let is_same_version =
                schema.provider == locked.provider && schema.provider_version == locked.version;
            is_same_version.then_some(schema)
        });
        schemas.collect()
    }
}

/// Reads the files whose stamp changed, and reuses the others. Returns whether anything changed.
pub(super) fn reload_changed<'a, T>(
    entries: &mut BTreeMap<PathBuf, (Option<FileStamp>, T)>,
    paths: impl IntoIterator<Item = &'a PathBuf>,
    read: impl Fn(&Path) -> T,
) -> bool {
    let mut old_entries = std::mem::take(entries);
    let mut has_changed = false;
    for path in paths {
        let stamp = FileStamp::from_path(path);
        let unchanged = old_entries.remove(path).filter(|(old, _)| *old == stamp);
        has_changed |= unchanged.is_none();
        let entry = unchanged.unwrap_or_else(|| (stamp, read(path)));
        entries.insert(path.clone(), entry);
    }
    has_changed || !old_entries.is_empty()
}
