//! Reads cached provider schemas, which tell us whether a resource type supports tags and has an
//! `arn` attribute.
//!
//! Both can differ between provider versions, so a summary of each version's schema is cached in
//! `.gantrycd/schemas`. A stack uses the ones for the versions in its `.terraform.lock.hcl`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{self, FileStamp, Overlay};
use gantrycd_base::text::Source;
use gantrycd_identity::TagScheme;
use serde::{Deserialize, Serialize};

use crate::config::ConfigFile;

use super::disk::Listing;

/// A resource type's entry in its provider's built-in `tags.json` table.
#[derive(Deserialize)]
pub struct TagSupportEntry {
    pub tags: TagSupport,
    /// Whether the type has an `arn` attribute. Only the AWS table records this.
    #[serde(rename = "arn")]
    has_arn: Option<bool>,
}

impl TagSupportEntry {
    /// Whether the type has the attribute `name`, which its identity rule uses as the ID. Returns
    /// `None` if the table doesn't say.
    pub fn has_id_attribute(&self, name: &str) -> Option<bool> {
        // AWS types inherit `arn` as their default ID attribute, so it may not exist. Any other
        // name was chosen for this particular type.
        Some(self.has_arn? || name != "arn")
    }
}

/// How a resource type supports tags, if at all.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TagSupport {
    /// A map of tags or labels. This is the only kind that can hold identity tags.
    Map,
    /// The type has no tags.
    None,
    /// Tags are written as `tag` blocks, or as a list of blocks named `tags`.
    Blocks,
    /// The `tags` map selects other objects instead of tagging this one.
    Selector,
    /// The argument that normally holds tags means something else for this type.
    Other,
}

impl TagSupport {
    /// Returns a phrase such as "doesn't support tags", to follow the resource type in a sentence.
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

/// The parts of one provider version's schema that we cache.
#[derive(PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ProviderSchema {
    /// The format version of the cached file, which must equal [`SCHEMA_VERSION`].
    pub version: u32,
    /// The provider's full source address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider: Box<str>,
    pub provider_version: Box<str>,
    /// The schema of each resource type, keyed by its name.
    pub resources: BTreeMap<Box<str>, ResourceTypeSchema>,
}

/// The parts of a resource type's schema that we cache.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ResourceTypeSchema {
    pub tags: TagSupport,
    /// Whether the type has an `arn` attribute.
    pub arn: bool,
}

/// The current format version of a cached [`ProviderSchema`].
pub const SCHEMA_VERSION: u32 = 1;

/// A provider version from a dependency lock file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LockedProvider {
    /// The provider's full source address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider: Box<str>,
    pub version: Box<str>,
}

impl LockedProvider {
    /// Returns the path where this version's schema is cached. Returns `None` if the source or
    /// version isn't safe to use in a path.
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

/// Reads the provider versions from a directory's `.terraform.lock.hcl`. Returns an empty list if
/// the file is missing or unreadable.
pub fn locked_providers(directory: &Path, overlay: &Overlay) -> Vec<LockedProvider> {
    let path: Arc<Path> = directory.join(".terraform.lock.hcl").into();
    let Some(source) = overlay
        .read(&path)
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
    /// Rereads the schemas and lock files that have changed, and returns whether any did.
    pub(crate) fn reload(&mut self, listing: &Listing) -> bool {
        let schemas_changed = reload_changed(&mut self.schemas, &listing.schemas, |path| {
            let schema: ProviderSchema = files::read_json(path)?;
            (schema.version == SCHEMA_VERSION).then(|| Arc::new(schema))
        });
        // Lock files are only used to select schemas, so skip them if none are cached.
        let locks = listing
            .locked_directories
            .iter()
            .filter(|_| !self.schemas.is_empty());
        let locks: Vec<_> = locks.map(|it| it.join(".terraform.lock.hcl")).collect();
        let locks_changed = reload_changed(&mut self.lock_files, &locks, |path| {
            path.parent()
                .map_or_default(|it| locked_providers(it, &Overlay::default()))
        });
        schemas_changed || locks_changed
    }

    pub(in crate::project) fn all(&self) -> impl Iterator<Item = &ProviderSchema> {
        self.schemas
            .values()
            .filter_map(|(_, schema)| schema.as_deref())
    }

    /// Lists the schema files that are corrupt or use a different format version.
    pub(crate) fn unreadable(&self) -> impl Iterator<Item = &Path> {
        let unreadable = self.schemas.iter().filter(|(_, (_, it))| it.is_none());
        unreadable.map(|(path, _)| &**path)
    }

    /// Returns the cached schemas for the provider versions in `directory`'s lock file, looking
    /// under each of `roots` in turn.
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

/// Updates `entries` to hold exactly `paths`, calling `read` only for files that are new or whose
/// stamp has changed. Returns whether anything was added, changed or removed.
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
