//! The configuration files of one directory.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_base::cache::Digest;
use gantrycd_base::files::file_name;
use gantrycd_identity::{EndpointObject, Mode};
use gantrycd_language::syntax::NestedBlock;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::facts::ModuleFacts;
use super::refactoring::RefactoringTargets;
use super::references::ReferenceTable;
use super::{
    Alias, Argument, Backend, BlockHeader, BlockRef, ComputedSource, ConfigFile, MergedBlock,
    MovedBlock, NamedBlocks, ProviderRef, normalize_provider_source,
};

/// The configuration files of one directory.
#[derive(Debug)]
pub struct Module {
    /// The absolute path of the directory.
    pub directory: Arc<Path>,
    /// The files in the order in which Terraform reads them: override files last.
    pub files: Vec<Arc<ConfigFile>>,
    /// Why the module may have blocks that are not here.
    pub missing_files: Option<MissingFiles>,
    /// Whether a block is half-typed: its header is invalid, or a `moved` block lacks an address.
    pub has_invalid_blocks: bool,
    /// `resource` and `data` blocks, sorted by mode, type and name.
    resources: Box<[MergedBlock]>,
    /// The index of the first `data` block in `resources`.
    first_data_source: usize,
    /// Whether a block in `resources` can be the cluster or server of a provider.
    pub has_endpoint_object: bool,
    /// Hashes of mode, type and name with the index of the resource, sorted.
    resource_hashes: Box<[(u32, u32)]>,
    /// `ephemeral` and `action` blocks, in order. No state has a row for them.
    pub ephemeral_blocks: Vec<MergedBlock>,
    /// `provider` blocks, in order.
    providers: Vec<MergedBlock>,
    /// Whether text with a syntax error may be a further one. Each resource asks for its provider.
    has_unparsed_provider: OnceLock<bool>,
    /// `module` blocks by name.
    pub calls: NamedBlocks,
    /// `variable` blocks by name.
    pub variables: NamedBlocks,
    /// `output` blocks by name.
    pub outputs: NamedBlocks,
    /// `locals` blocks, in order.
    locals: Vec<BlockRef>,
    /// For each local value, the index of its block and the index of its attribute.
    local_positions: OnceLock<FxHashMap<CompactString, (u32, u32)>>,
    /// `terraform` blocks, in order.
    settings: Vec<BlockRef>,
    pub(super) facts: ModuleFacts,
    /// `moved`, `removed` and `import` blocks, in order.
    pub refactorings: Vec<BlockRef>,
    pub(super) refactoring_targets: OnceLock<Box<RefactoringTargets>>,
    pub(super) reference_table: ReferenceTable,
    pub(super) used_locals: OnceLock<FxHashSet<CompactString>>,
    /// `check` blocks, in order.
    checks: Vec<BlockRef>,
    /// The module as Terraform reads it, if it has `.tofu` files.
    pub without_tofu_files: Option<Arc<Module>>,
    digest: OnceLock<Digest>,
}

/// The mode, the type and the name of a resource block.
type ResourceName<'a> = (Mode, &'a str, &'a str);

/// The blocks that a module sorts after it has read all files.
#[derive(Default)]
struct UnsortedBlocks<'a> {
    resources: Vec<(ResourceName<'a>, BlockRef)>,
    calls: Vec<(CompactString, MergedBlock)>,
    variables: Vec<(CompactString, MergedBlock)>,
    outputs: Vec<(CompactString, MergedBlock)>,
}

/// Why a module may have more blocks than were read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum MissingFiles {
    /// A file is encrypted, unreadable, or too broken to list its blocks.
    Unreadable,
    /// Terragrunt may add files before it runs Terraform.
    Terragrunt,
}

/// Whether Terraform reads a file with this name as configuration.
pub fn is_configuration(name: &str) -> bool {
    let mut extensions = [".tf", ".tofu", ".tf.json", ".tofu.json"].iter();
    extensions.any(|extension| name.ends_with(extension)) && !is_ignored(name)
}

/// Whether a file with this name contains values of variables.
pub fn is_variables_file(name: &str) -> bool {
    name.ends_with(".tfvars") || name.ends_with(".tfvars.json")
}

/// Whether `terraform test` or `tofu test` reads a file with this name.
pub fn is_test_file(name: &str) -> bool {
    let stem = name.strip_suffix(".hcl").or(name.strip_suffix(".json"));
    let kind = stem.and_then(|stem| stem.rsplit_once('.'));
    matches!(kind, Some((_, "tftest" | "tofutest" | "tfmock"))) && !is_ignored(name)
}

/// Whether Terraform ignores a file with this name, such as a backup of an editor
/// (`configs.IsIgnoredFile`).
pub(crate) fn is_ignored(name: &str) -> bool {
    name.starts_with('.') || name.ends_with('~') || (name.starts_with('#') && name.ends_with('#'))
}

impl Module {
    /// Merges all configuration files of a directory. `missing_files` tells why there may be more.
    pub fn new(
        directory: Arc<Path>,
        files: Vec<Arc<ConfigFile>>,
        missing_files: Option<MissingFiles>,
    ) -> Self {
        let has_unknown_blocks = files.iter().any(|file| match file.syntax() {
            None => !file.is_complete(),
            // a broken block in an override file could change any other block
            Some(_) => is_override(file_name(&file.path)) && file.may_have_unparsed_block(""),
        });
        let without_tofu_files = files.iter().any(|it| is_tofu_file(it)).then(|| {
            let files = files.iter().filter(|it| !is_tofu_file(it)).cloned();
            Arc::new(Self::new(directory.clone(), files.collect(), missing_files))
        });
        let mut module = Self {
            directory,
            files: sort_files(files),
            missing_files: has_unknown_blocks
                .then_some(MissingFiles::Unreadable)
                .or(missing_files),
            has_invalid_blocks: false,
            resources: Box::default(),
            first_data_source: 0,
            has_endpoint_object: false,
            resource_hashes: Box::default(),
            ephemeral_blocks: Vec::new(),
            providers: Vec::new(),
            calls: NamedBlocks::default(),
            variables: NamedBlocks::default(),
            outputs: NamedBlocks::default(),
            locals: Vec::new(),
            local_positions: OnceLock::new(),
            has_unparsed_provider: OnceLock::new(),
            settings: Vec::new(),
            facts: ModuleFacts::default(),
            refactorings: Vec::new(),
            refactoring_targets: OnceLock::new(),
            reference_table: ReferenceTable::default(),
            used_locals: OnceLock::new(),
            checks: Vec::new(),
            without_tofu_files,
            digest: OnceLock::new(),
        };
        let mut overrides = Vec::new();
        let mut unsorted = UnsortedBlocks::default();
        let files = module.files.clone();
        for file in &files {
            if is_override(file_name(&file.path)) {
                overrides.extend(file.block_ids().map(|id| BlockRef::new(file, id)));
            } else {
                file.blocks()
                    .for_each(|block| module.add_block(file, &block, &mut unsorted));
            }
        }
        module.calls = NamedBlocks::new(unsorted.calls);
        module.variables = NamedBlocks::new(unsorted.variables);
        module.outputs = NamedBlocks::new(unsorted.outputs);
        module.set_resources(unsorted.resources);
        module.facts.aliases = module.providers.iter().map(provider_alias).collect();
        for block in overrides {
            module.apply_override(block);
        }
        module.facts.read(&module.settings, &module.providers);
        module.read_computed_facts();
        module
    }

    fn add_block<'a>(
        &mut self,
        file: &Arc<ConfigFile>,
        block: &BlockHeader<'a>,
        unsorted: &mut UnsortedBlocks<'a>,
    ) {
        let block_ref = BlockRef::new(file, block.id);
        if let Some(resource) = block.resource() {
            return unsorted.resources.push((resource, block_ref));
        }
        self.has_invalid_blocks |=
            block.keyword == "moved" && MovedBlock::from_block(&block_ref).is_none();
        let named = match (block.keyword, &block.labels[..]) {
            ("provider", [_]) => return self.providers.push(MergedBlock::new(block_ref)),
            ("terraform", []) => return self.settings.push(block_ref),
            ("locals", []) => return self.locals.push(block_ref),
            ("moved" | "removed" | "import", []) => return self.refactorings.push(block_ref),
            ("ephemeral" | "action", [_, _]) => {
                return self.ephemeral_blocks.push(MergedBlock::new(block_ref));
            }
            ("check", _) => return self.checks.push(block_ref),
            ("module", [_]) => &mut unsorted.calls,
            ("variable", [_]) => &mut unsorted.variables,
            ("output", [_]) => &mut unsorted.outputs,
            // `//` is a comment in JSON.
            ("action" | "ephemeral" | "language" | "//", _) => return,
            _ => {
                self.has_invalid_blocks = true;
                return;
            }
        };
        let name = block.label().unwrap_or_default().into();
        named.push((name, MergedBlock::new(block_ref)));
    }

    /// Sorts by mode, type and name. Equal ones keep their order.
    fn set_resources(&mut self, mut resources: Vec<(ResourceName, BlockRef)>) {
        resources.sort_by_key(|(name, _)| *name);
        self.first_data_source = resources.partition_point(|(name, _)| name.0 == Mode::Managed);
        self.has_endpoint_object = resources
            .iter()
            .any(|(name, _)| EndpointObject::find(name.1).is_some());
        let hashes = resources.iter().map(|(name, _)| hash_resource(*name));
        self.resource_hashes = hashes.zip(0..).collect();
        self.resource_hashes.sort_unstable();
        self.resources = (resources.into_iter())
            .map(|(_, block)| MergedBlock::new(block))
            .collect();
    }

    /// Applies a block of an override file. Terraform refuses one that overrides nothing.
    fn apply_override(&mut self, block_ref: BlockRef) {
        let file = block_ref.file.clone();
        let block = file.block_header(block_ref.id());
        let base = match (block.keyword, block.label()) {
            ("terraform", _) => return self.settings.push(block_ref),
            ("locals", _) => return self.locals.push(block_ref),
            ("provider", Some(name)) => return self.override_provider(name, block_ref),
            ("module", Some(name)) => self.calls.get_mut(name),
            ("variable", Some(name)) => self.variables.get_mut(name),
            ("output", Some(name)) => self.outputs.get_mut(name),
            ("ephemeral" | "action", _) => self
                .ephemeral_blocks
                .iter_mut()
                .find(|it| it.base().resource_or_ephemeral() == block_ref.resource_or_ephemeral()),
            _ => block.resource().and_then(|(mode, resource_type, name)| {
                let index = self.resource_index(mode, resource_type, name)?;
                self.resources.get_mut(index)
            }),
        };
        if let Some(base) = base {
            base.add_override(block_ref);
        }
    }

    fn override_provider(&mut self, name: &str, block_ref: BlockRef) {
        let provider = MergedBlock::new(block_ref.clone());
        let alias = provider_alias(&provider);
        let base = self
            .providers
            .iter()
            .zip(&self.facts.aliases)
            .position(|(base, base_alias)| provider_name(base) == name && *base_alias == alias);
        if let Some(base) = base {
            self.providers[base].add_override(block_ref);
            self.facts.aliases[base] = provider_alias(&self.providers[base]);
        } else if alias == Alias::None {
            // the default configuration exists without a block, too
            self.providers.push(provider);
            self.facts.aliases.push(alias);
        }
    }

    /// The resource with this mode, type and name. Terraform refuses a second one.
    pub fn resource(&self, mode: Mode, resource_type: &str, name: &str) -> Option<&MergedBlock> {
        let index = self.resource_index(mode, resource_type, name)?;
        Some(&self.resources[index])
    }

    /// The index of that resource in [`Module::resources`].
    pub fn resource_index(&self, mode: Mode, resource_type: &str, name: &str) -> Option<usize> {
        let wanted = (mode, resource_type, name);
        let hash = hash_resource(wanted);
        let first = self.resource_hashes.partition_point(|entry| entry.0 < hash);
        self.resource_hashes[first..]
            .iter()
            .take_while(|entry| entry.0 == hash)
            .map(|entry| entry.1 as usize)
            .find(|index| self.resources[*index].base().resource() == Some(wanted))
    }

    /// Stands for the directory and its files.
    pub fn digest(&self) -> Digest {
        *self.digest.get_or_init(|| {
            let files: Vec<_> = self.files.iter().map(|file| file.digest()).collect();
            Digest::new((&self.directory, files, self.missing_files))
        })
    }

    /// Whether all its text is known, so that a missing argument or reference does not exist.
    pub fn is_complete(&self) -> bool {
        self.missing_files.is_none() && self.files.iter().all(|file| file.is_complete())
    }

    /// Whether a missing block does not exist. The body of a block may be half-typed.
    pub fn has_all_blocks(&self) -> bool {
        self.missing_files.is_none() && self.files.iter().all(|file| file.has_all_blocks())
    }

    /// All resources, sorted by mode, type and name.
    pub fn resources(&self) -> &[MergedBlock] {
        &self.resources
    }

    /// The `data` blocks, with their indexes in [`Module::resources`].
    pub fn data_sources(&self) -> impl Iterator<Item = (usize, &MergedBlock)> {
        self.resources
            .iter()
            .enumerate()
            .skip(self.first_data_source)
    }

    /// Whether a `data` block has this type and name, also inside a `check` block.
    pub fn has_data_source(&self, resource_type: &str, name: &str) -> bool {
        let mut checks = self.checks.iter().map(BlockRef::parse_body_uncached);
        let is_named = |data: &Arc<NestedBlock>| {
            data.labels
                .iter()
                .map(|it| &*it.text)
                .eq([resource_type, name])
        };
        self.resource(Mode::Data, resource_type, name).is_some()
            || checks.any(|check| check.blocks("data").any(is_named))
    }

    /// The resource that a block declares. `None` if the block overrides or repeats another.
    pub fn declared_resource(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
    ) -> Option<&MergedBlock> {
        let index = self.declared_resource_index(file, block)?;
        Some(&self.resources[index])
    }

    /// The index of that resource in [`Module::resources`].
    pub fn declared_resource_index(&self, file: &ConfigFile, block: &BlockHeader) -> Option<usize> {
        let (mode, resource_type, name) = block.resource()?;
        let index = self.resource_index(mode, resource_type, name)?;
        let base = self.resources[index].base();
        (base.id() == block.id && (std::ptr::eq(&*base.file, file) || base.file.path == file.path))
            .then_some(index)
    }

    /// The resource, call or output that a block declares or overrides.
    pub fn merged_block(&self, block: &NestedBlock) -> Option<&MergedBlock> {
        match (&*block.keyword.text, &block.labels[..]) {
            ("resource", [kind, name]) => self.resource(Mode::Managed, &kind.text, &name.text),
            ("data", [kind, name]) => self.resource(Mode::Data, &kind.text, &name.text),
            ("module", [name]) => self.calls.get(&name.text),
            ("output", [name]) => self.outputs.get(&name.text),
            _ => None,
        }
    }

    /// Provider blocks, in order.
    pub fn providers(&self) -> &[MergedBlock] {
        &self.providers
    }

    /// The positions of the blocks of the provider at `source` with this alias, whatever their local
    /// names. `None` if there may be others.
    pub fn providers_for_source(&self, source: &str, alias: Option<&str>) -> Option<Vec<usize>> {
        let mut files = self.files.iter();
        let search = || files.any(|file| file.may_have_unparsed_block("provider"));
        if self.missing_files.is_some() || *self.has_unparsed_provider.get_or_init(search) {
            return None;
        }
        let mut found = Vec::new();
        for (position, provider) in self.providers.iter().enumerate() {
            if self.provider_source(provider_name(provider))? == source
                && self.facts.aliases[position].matches(alias)?
            {
                found.push(position);
            }
        }
        Some(found)
    }

    /// The `locals` blocks, in order.
    pub fn locals_blocks(&self) -> &[BlockRef] {
        &self.locals
    }

    /// The value of a local.
    pub fn local(&self, name: &str) -> Option<Argument<'_>> {
        let positions = self.local_positions.get_or_init(|| {
            let mut positions = FxHashMap::default();
            for (block, block_ref) in self.locals.iter().enumerate() {
                for (index, attribute) in block_ref.body().attributes.iter().enumerate() {
                    positions.insert(attribute.name.text.clone(), (block as u32, index as u32));
                }
            }
            positions
        });
        let (block, index) = *positions.get(name)?;
        let block_ref = &self.locals[block as usize];
        let body = block_ref.body();
        Some(Argument {
            file: &block_ref.file,
            value: body.attributes.get(index as usize)?.value.clone(),
        })
    }

    /// The full source of the provider with this local name. `None` if it is unknown.
    pub fn provider_source(&self, local_name: &str) -> Option<String> {
        if let Some(source) = self.facts.provider_sources.get(local_name) {
            return source.as_deref().map(normalize_provider_source);
        }
        let mut files = self.files.iter();
        let is_certain = self.facts.has_all_sources
            && self.missing_files.is_none()
            && !files.any(|file| file.may_have_unparsed_block("required_providers"));
        is_certain.then(|| normalize_provider_source(local_name))
    }

    /// Like [`Self::provider_source`], but as if there were no other files than those that were
    /// read. `None` if one of them has a broken block.
    pub fn provider_source_in_read_files(&self, local_name: &str) -> Option<String> {
        self.provider_source(local_name).or_else(|| {
            let has_default_source = self.facts.has_all_sources
                && !self.facts.provider_sources.contains_key(local_name)
                && self.files.iter().all(|file| file.is_complete());
            has_default_source.then(|| normalize_provider_source(local_name))
        })
    }

    /// The version constraint of the provider with this local name, if it is a literal.
    pub(crate) fn provider_version(&self, local_name: &str) -> Option<&str> {
        self.facts.provider_versions.get(local_name).map(|it| &**it)
    }

    /// The source of a module call, if it is a literal.
    pub fn call_source(&self, name: &str) -> Option<&ArcStr> {
        self.facts.call_literals[self.calls.position(name)?]
            .source
            .as_ref()
    }

    /// The literal sources of all calls.
    pub(crate) fn call_sources(&self) -> impl Iterator<Item = &ArcStr> {
        self.facts.call_literals.iter().flat_map(|it| &it.source)
    }

    /// The version constraint of a module call, if it is a literal.
    pub fn call_version(&self, name: &str) -> Option<&ArcStr> {
        self.facts.call_literals[self.calls.position(name)?]
            .version
            .as_ref()
    }

    /// The module with another version of one file.
    pub fn with_file(&self, file: &Arc<ConfigFile>) -> Self {
        let files = self
            .files
            .iter()
            .map(|old| if old.path == file.path { file } else { old });
        let files = files.cloned().collect();
        Self::new(self.directory.clone(), files, self.missing_files)
    }

    /// The sources of the calls whose source or version is no literal, by name.
    pub fn computed_sources(&self) -> &BTreeMap<Box<str>, ComputedSource> {
        &self.facts.computed_sources
    }

    /// Whether a provider block has content. An empty one only declares that the caller passes a
    /// configuration.
    pub(crate) fn configures_provider(&self) -> bool {
        self.facts.configures_provider
    }

    /// The provider configuration of a resource. `None` if its `provider` argument is unknown.
    pub fn provider_of(&self, resource: &MergedBlock) -> Option<ProviderRef> {
        if let Some(argument) = resource.attribute("provider") {
            return ProviderRef::from_expression(&argument.value);
        }
        let (_, resource_type, _) = resource.base().resource_or_ephemeral()?;
        let name = resource_type
            .split_once('_')
            .map_or(resource_type, |(name, _)| name);
        (!resource.may_hide("provider")).then(|| ProviderRef::from_name(name))
    }

    /// The constraints in `required_version`.
    pub fn required_versions(&self) -> impl Iterator<Item = &str> {
        self.facts.required_versions.iter().map(|it| &**it)
    }

    /// Whether a missing file or a syntax error may hide a `backend` or `cloud` block.
    pub(crate) fn may_hide_backend(&self) -> bool {
        let mut broken = self.files.iter().filter(|file| !file.has_all_blocks());
        self.missing_files.is_some()
            || broken.any(|file| file.source().text().contains("terraform"))
    }

    /// The `backend` or `cloud` block.
    pub fn backend(&self) -> Option<&Backend> {
        self.facts.backend.as_ref()
    }
}

/// Whether a file with this name is an override file.
pub fn is_override(name: &str) -> bool {
    let stem = [".tf.json", ".tofu.json", ".tf", ".tofu"]
        .iter()
        .find_map(|extension| name.strip_suffix(extension));
    stem.is_some_and(|stem| stem == "override" || stem.ends_with("_override"))
}

/// The label of a provider block.
pub fn provider_name(provider: &MergedBlock) -> &str {
    provider.base().block().label().unwrap_or_default()
}

fn provider_alias(provider: &MergedBlock) -> Alias {
    match provider.base().parse_body_uncached().attribute("alias") {
        Some(alias) => match alias.literal() {
            Some((alias, _)) => Alias::Named(alias.into()),
            None => Alias::Unknown,
        },
        None if provider.is_complete() => Alias::None,
        None => Alias::Unknown,
    }
}

fn hash_resource(resource: ResourceName) -> u32 {
    (FxBuildHasher.hash_one(resource) >> 32) as u32
}

fn is_tofu_file(file: &ConfigFile) -> bool {
    let name = file_name(&file.path);
    name.ends_with(".tofu") || name.ends_with(".tofu.json")
}

/// Sorts files as OpenTofu does: `x.tofu` replaces `x.tf`, and override files are last.
fn sort_files(mut files: Vec<Arc<ConfigFile>>) -> Vec<Arc<ConfigFile>> {
    let replaced: BTreeSet<String> = files
        .iter()
        .filter(|file| is_tofu_file(file))
        .map(|file| file_name(&file.path).replace(".tofu", ".tf"))
        .collect();
    files.retain(|file| !replaced.contains(file_name(&file.path)));
    files.sort_by_cached_key(|file| {
        let name = file_name(&file.path).to_owned();
        (is_override(&name), name)
    });
    files
}
