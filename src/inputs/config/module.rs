//! Combines the configuration files in one directory into a Terraform module, and indexes its
//! resources, providers, module calls, variables, outputs and local values.
//!
//! Override files are applied as Terraform applies them, and `x.tofu` replaces `x.tf` as it does in
//! OpenTofu. Files may be unreadable or half-typed, so the module also tracks how complete it is.
//! Check `is_complete` or `has_all_blocks` before concluding that something doesn't exist.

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

use super::broken_text::resembles_keyword;
use super::facts::ModuleFacts;
use super::refactoring::RefactoringTargets;
use super::references::ReferenceTable;
use super::{
    Alias, Argument, Backend, BlockHeader, BlockRef, ComputedSource, ConfigFile, MergedBlock,
    MovedBlock, NamedBlocks, ProviderRef, normalize_provider_source,
};

/// A Terraform module: the blocks from all configuration files in one directory, with overrides
/// applied.
#[derive(Debug)]
pub struct Module {
    /// The absolute path of the directory.
    pub directory: Arc<Path>,
    /// The files in the order that Terraform reads them: by name, with override files last.
    pub files: Vec<Arc<ConfigFile>>,
    /// Why the module may have more blocks than we could read, if it may.
    pub missing_files: Option<MissingFiles>,
    /// Whether a block looks half-typed, because it has a misspelled keyword or the wrong number of
    /// labels, or is a `moved` block without two valid addresses.
    pub has_invalid_blocks: bool,
    /// The blocks that presumably belong to a newer version of the language, because their keywords
    /// don't resemble any that we know.
    pub unknown_blocks: Vec<BlockRef>,
    /// The `resource` and `data` blocks, sorted by mode, type and name.
    resources: Box<[MergedBlock]>,
    /// The index of the first `data` block in `resources`.
    first_data_source: usize,
    /// Whether a block in `resources` has a type that another provider can connect to, such as a
    /// Kubernetes cluster or a database server.
    pub has_endpoint_object: bool,
    /// A lookup table of `(hash of mode, type and name, index into resources)`, sorted by hash.
    resource_hashes: Box<[(u32, u32)]>,
    /// The `ephemeral` and `action` blocks, in source order. These never appear in the state.
    pub ephemeral_blocks: Vec<MergedBlock>,
    /// The `provider` blocks, in source order.
    providers: Vec<MergedBlock>,
    /// Whether unparsed text may hide another `provider` block. Cached because every resource looks
    /// up its provider.
    has_unparsed_provider: OnceLock<bool>,
    /// The `module` blocks, by name.
    pub calls: NamedBlocks,
    /// The `variable` blocks, by name.
    pub variables: NamedBlocks,
    /// The `output` blocks, by name.
    pub outputs: NamedBlocks,
    /// The `locals` blocks, in source order.
    locals: Vec<BlockRef>,
    /// Maps each local value's name to its block's index in `locals` and its attribute's index in
    /// that block.
    local_positions: OnceLock<FxHashMap<CompactString, (u32, u32)>>,
    /// The `terraform` blocks, in source order.
    pub settings: Vec<BlockRef>,
    pub(super) facts: ModuleFacts,
    /// The `moved`, `removed` and `import` blocks, in source order.
    pub refactorings: Vec<BlockRef>,
    pub(super) refactoring_targets: OnceLock<Box<RefactoringTargets>>,
    pub(super) reference_table: ReferenceTable,
    pub(super) used_locals: OnceLock<FxHashSet<CompactString>>,
    /// The `check` blocks, in source order.
    checks: Vec<BlockRef>,
    /// If the directory contains `.tofu` files, the module as Terraform sees it, without them.
    pub without_tofu_files: Option<Arc<Module>>,
    digest: OnceLock<Digest>,
}

/// The mode, type and name of a `resource` or `data` block.
type ResourceName<'a> = (Mode, &'a str, &'a str);

/// Blocks collected while reading a module's files, to be sorted once all of them have been read.
#[derive(Default)]
struct UnsortedBlocks<'a> {
    resources: Vec<(ResourceName<'a>, BlockRef)>,
    calls: Vec<(CompactString, MergedBlock)>,
    variables: Vec<(CompactString, MergedBlock)>,
    outputs: Vec<(CompactString, MergedBlock)>,
}

/// The reason a module may have more blocks than we could read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum MissingFiles {
    /// A file is encrypted, unreadable, or too malformed for its blocks to be listed.
    Unreadable,
    /// Terragrunt may generate more files before it runs Terraform.
    Terragrunt,
}

/// Whether Terraform or OpenTofu reads a file with this name as configuration.
pub fn is_configuration(name: &str) -> bool {
    let mut extensions = [".tf", ".tofu", ".tf.json", ".tofu.json"].iter();
    extensions.any(|extension| name.ends_with(extension)) && !is_ignored(name)
}

/// Whether `name` has the extension of a variable definitions file.
pub fn is_variables_file(name: &str) -> bool {
    name.ends_with(".tfvars") || name.ends_with(".tfvars.json")
}

/// Whether `terraform test` or `tofu test` reads a file with this name.
pub fn is_test_file(name: &str) -> bool {
    let stem = name.strip_suffix(".hcl").or(name.strip_suffix(".json"));
    let kind = stem.and_then(|stem| stem.rsplit_once('.'));
    matches!(kind, Some((_, "tftest" | "tofutest" | "tfmock"))) && !is_ignored(name)
}

/// Whether Terraform ignores a file with this name, such as a hidden file or an editor backup.
/// Mirrors Terraform's `configs.IsIgnoredFile`.
pub(crate) fn is_ignored(name: &str) -> bool {
    name.starts_with('.') || name.ends_with('~') || (name.starts_with('#') && name.ends_with('#'))
}

impl Module {
    /// Builds a module from the configuration files in `directory`. If `files` may be incomplete,
    /// `missing_files` says why.
    pub fn new(
        directory: Arc<Path>,
        files: Vec<Arc<ConfigFile>>,
        missing_files: Option<MissingFiles>,
    ) -> Self {
        let has_unknown_blocks = files.iter().any(|file| match file.syntax() {
            None => !file.is_complete(),
            // An unparsable block in an override file could change any other block.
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
            unknown_blocks: Vec::new(),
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
            // These aren't errors. In JSON, a `//` key is a comment.
            ("action" | "ephemeral" | "language" | "//", _) => return,
            (keyword, _) if !resembles_keyword(keyword) => {
                return self.unknown_blocks.push(block_ref);
            }
            _ => {
                self.has_invalid_blocks = true;
                return;
            }
        };
        let name = block.label().unwrap_or_default().into();
        named.push((name, MergedBlock::new(block_ref)));
    }

    /// Stores the resources sorted by mode, type and name, and builds their lookup table.
    /// Duplicates stay in source order.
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

    /// Applies a block from an override file. A block that should override something but matches
    /// nothing is dropped, since Terraform rejects it.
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
            // The default configuration exists even without a block, so it can still be overridden.
            self.providers.push(provider);
            self.facts.aliases.push(alias);
        }
    }

    /// Looks up a `resource` or `data` block. If it is declared more than once, which Terraform
    /// rejects, the first declaration wins.
    pub fn resource(&self, mode: Mode, resource_type: &str, name: &str) -> Option<&MergedBlock> {
        let index = self.resource_index(mode, resource_type, name)?;
        Some(&self.resources[index])
    }

    /// Looks up a `resource` or `data` block, and returns its index in [`Module::resources`].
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

    /// Returns a digest of the module's directory, its files and `missing_files`.
    pub fn digest(&self) -> Digest {
        *self.digest.get_or_init(|| {
            let files: Vec<_> = self.files.iter().map(|file| file.digest()).collect();
            Digest::new((&self.directory, files, self.missing_files))
        })
    }

    /// Whether no file is missing and every file's top-level structure parses, so that an argument
    /// or reference we can't find is taken not to exist. Block bodies aren't checked.
    pub fn is_complete(&self) -> bool {
        self.missing_files.is_none() && self.files.iter().all(|file| file.is_complete())
    }

    /// Whether all of the module's blocks are known, so that a block we can't find really doesn't
    /// exist. A block's body may still be half-typed.
    pub fn has_all_blocks(&self) -> bool {
        self.missing_files.is_none() && self.files.iter().all(|file| file.has_all_blocks())
    }

    /// Returns all `resource` and `data` blocks, sorted by mode, type and name.
    pub fn resources(&self) -> &[MergedBlock] {
        &self.resources
    }

    /// Iterates over the `data` blocks, each with its index in [`Module::resources`].
    pub fn data_sources(&self) -> impl Iterator<Item = (usize, &MergedBlock)> {
        self.resources
            .iter()
            .enumerate()
            .skip(self.first_data_source)
    }

    /// Whether the module declares this data source, either at the top level or inside a `check`
    /// block.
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

    /// Returns the resource that `block` declares, or `None` if the block is just an override or a
    /// duplicate.
    pub fn declared_resource(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
    ) -> Option<&MergedBlock> {
        let index = self.declared_resource_index(file, block)?;
        Some(&self.resources[index])
    }

    /// Like [`Self::declared_resource`], but returns the index in [`Module::resources`].
    pub fn declared_resource_index(&self, file: &ConfigFile, block: &BlockHeader) -> Option<usize> {
        let (mode, resource_type, name) = block.resource()?;
        let index = self.resource_index(mode, resource_type, name)?;
        let base = self.resources[index].base();
        (base.id() == block.id && (std::ptr::eq(&*base.file, file) || base.file.path == file.path))
            .then_some(index)
    }

    /// Returns the resource, data source, module call or output that `block` declares or overrides.
    pub fn merged_block(&self, block: &NestedBlock) -> Option<&MergedBlock> {
        match (&*block.keyword.text, &block.labels[..]) {
            ("resource", [kind, name]) => self.resource(Mode::Managed, &kind.text, &name.text),
            ("data", [kind, name]) => self.resource(Mode::Data, &kind.text, &name.text),
            ("module", [name]) => self.calls.get(&name.text),
            ("output", [name]) => self.outputs.get(&name.text),
            _ => None,
        }
    }

    /// Returns the `provider` blocks in source order.
    pub fn providers(&self) -> &[MergedBlock] {
        &self.providers
    }

    /// Finds the `provider` blocks for provider `source` with this `alias`, under any local name,
    /// and returns their indices in [`Self::providers`].
    ///
    /// Returns `None` if the list could be incomplete, because of a missing file, a syntax error,
    /// or an unknown source or alias.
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

    /// Returns the `locals` blocks in source order.
    pub fn locals_blocks(&self) -> &[BlockRef] {
        &self.locals
    }

    /// Returns the expression that defines `local.<name>`. The last definition wins.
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

    /// Returns the fully qualified source of the provider with this local name, which defaults to
    /// the `hashicorp` namespace. Returns `None` if the source isn't a literal, or may be declared
    /// in text that we couldn't read.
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

    /// Like [`Self::provider_source`], but assumes that no files are missing. The source is still
    /// unknown if a syntax error may hide its declaration.
    pub fn provider_source_in_read_files(&self, local_name: &str) -> Option<String> {
        self.provider_source(local_name).or_else(|| {
            let has_default_source = self.facts.has_all_sources
                && !self.facts.provider_sources.contains_key(local_name)
                && self.files.iter().all(|file| file.is_complete());
            has_default_source.then(|| normalize_provider_source(local_name))
        })
    }

    /// Returns the version constraint for the provider with this local name, if it is a literal.
    pub(crate) fn provider_version(&self, local_name: &str) -> Option<&str> {
        self.facts.provider_versions.get(local_name).map(|it| &**it)
    }

    /// Returns the `source` of module call `name`, if it is a literal.
    pub fn call_source(&self, name: &str) -> Option<&ArcStr> {
        self.facts.call_literals[self.calls.position(name)?]
            .source
            .as_ref()
    }

    /// Iterates over the module calls' sources, skipping those that aren't literals.
    pub fn call_sources(&self) -> impl Iterator<Item = &ArcStr> {
        self.facts.call_literals.iter().flat_map(|it| &it.source)
    }

    /// Returns the version constraint of module call `name`, if it is a literal.
    pub fn call_version(&self, name: &str) -> Option<&ArcStr> {
        self.facts.call_literals[self.calls.position(name)?]
            .version
            .as_ref()
    }

    /// Returns a copy of the module in which `file` replaces the file with the same path.
    pub fn with_file(&self, file: &Arc<ConfigFile>) -> Self {
        let files = self
            .files
            .iter()
            .map(|old| if old.path == file.path { file } else { old });
        let files = files.cloned().collect();
        Self::new(self.directory.clone(), files, self.missing_files)
    }

    /// Returns what is known about each module call whose `source` or `version` isn't a literal, by
    /// call name.
    pub fn computed_sources(&self) -> &BTreeMap<Box<str>, ComputedSource> {
        &self.facts.computed_sources
    }

    /// Whether any `provider` block is non-empty. An empty block only declares that the caller
    /// passes in a configuration.
    pub(crate) fn configures_provider(&self) -> bool {
        self.facts.configures_provider
    }

    /// Returns the provider configuration that `resource` uses: its `provider` argument, or else
    /// the default one implied by its type. Returns `None` if the argument is invalid or a syntax
    /// error may hide it.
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

    /// Iterates over the literal `required_version` constraints.
    pub fn required_versions(&self) -> impl Iterator<Item = &str> {
        self.facts.required_versions.iter().map(|it| &**it)
    }

    /// Whether a missing file or a syntax error may hide a `backend` or `cloud` block.
    pub(crate) fn may_hide_backend(&self) -> bool {
        let mut broken = self.files.iter().filter(|file| !file.has_all_blocks());
        self.missing_files.is_some()
            || broken.any(|file| file.source().text().contains("terraform"))
    }

    /// Returns the module's `backend` or `cloud` block.
    pub fn backend(&self) -> Option<&Backend> {
        self.facts.backend.as_ref()
    }
}

/// Whether `name` is the name of an override file, such as `override.tf` or `dev_override.tf`.
pub fn is_override(name: &str) -> bool {
    let stem = [".tf.json", ".tofu.json", ".tf", ".tofu"]
        .iter()
        .find_map(|extension| name.strip_suffix(extension));
    stem.is_some_and(|stem| stem == "override" || stem.ends_with("_override"))
}

/// Returns the local name of a `provider` block, which is its label.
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

/// Selects and orders files as OpenTofu does: `x.tofu` replaces `x.tf`, and the rest are sorted by
/// name with override files last.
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
