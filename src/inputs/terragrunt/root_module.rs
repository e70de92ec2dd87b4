//! Assembles a unit's root module in memory, the way Terragrunt does in its cache before running
//! Terraform.
//!
//! It starts with the files of the `source` module, copies the files next to `terragrunt.hcl` over
//! them, and then applies the `generate` blocks. If a step can't be reproduced, for instance
//! because the source hasn't been downloaded, we record a [`UnitGap`](super::UnitGap) to say that
//! the module may contain more than we found.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_base::files::{clean_path, file_name};
use gantrycd_base::limits::Limit;
use gantrycd_language::eval::{TextPiece, Value};

use crate::config::{ConfigFile, MissingFiles, Module, is_configuration, is_variables_file};
use crate::packages::{RemoteSource, UnitSource};

use super::context::UnitContext;
use super::download::find_download;
use super::file_cache::TrackedFile;
use super::gap::UnitGap;
use super::generated::{GeneratedFile, has_signature};
use super::outputs::{ExtraOutputs, list_outputs};
use super::sections::{LabeledBlock, Sections, field};

/// The environment variables that override a unit's `source`.
const SOURCE_VARIABLES: [&str; 2] = ["TG_SOURCE", "TG_SOURCE_MAP"];

/// The key under which units share a root module: its directory, the memory addresses of its parsed
/// files, and whether that list is complete.
pub(super) type ModuleKey = (Arc<Path>, Vec<usize>, bool);

/// Whether Terraform may read a file with this name.
pub(super) fn is_module_input(name: &str) -> bool {
    is_configuration(name) || is_variables_file(name)
}

fn is_source_replaced(context: &UnitContext) -> bool {
    let environment = context.environment();
    SOURCE_VARIABLES
        .iter()
        .any(|name| environment.contains_key(name))
}

/// The files in the directory where Terragrunt runs Terraform.
pub(super) struct RootFiles {
    /// The directory that the paths in module calls are relative to.
    directory: Arc<Path>,
    /// The on-disk directory that contains the unit's `terragrunt.hcl`.
    pub(super) own_directory: Arc<Path>,
    /// The files by name, with `None` for a file whose contents are unknown.
    by_name: BTreeMap<Box<str>, Option<Arc<ConfigFile>>>,
    pub(super) generated: Vec<Arc<GeneratedFile>>,
    /// The directory that `source` points to, if it is local.
    pub(super) local_source: Option<Arc<Path>>,
    pub(super) remote_source: Option<RemoteSource>,
    /// When our cached copy of the module was downloaded, if its source isn't pinned (such as a
    /// branch or version range).
    pub(super) current_at: Option<SystemTime>,
    /// Whether the files next to `terragrunt.hcl` may contain a handwritten resource or module
    /// call.
    pub(super) has_own_code: bool,
    pub(super) extra_outputs: ExtraOutputs,
}

impl RootFiles {
    pub(super) fn new(context: &UnitContext, sections: &Sections) -> Self {
        let own_directory = context.entry(context.directory);
        let beside: Vec<_> = own_directory
            .iter()
            .flat_map(|it| context.list(it, is_module_input))
            .collect();
        let is_own_code = |file: &TrackedFile| {
            let has_resources = |file: &ConfigFile| {
                let mut keywords = file.blocks().map(|block| block.keyword);
                !has_signature(file) && keywords.any(|it| matches!(it, "resource" | "module"))
            };
            is_configuration(file_name(&file.path))
                && file.content.as_deref().is_none_or(has_resources)
        };
        let own_directory =
            own_directory.map_or_else(|| context.directory.into(), |it| it.path.clone());
        let mut files = Self {
            directory: Arc::clone(&own_directory),
            own_directory,
            by_name: BTreeMap::new(),
            generated: Vec::new(),
            local_source: None,
            remote_source: None,
            current_at: None,
            has_own_code: beside.iter().any(is_own_code),
            extra_outputs: ExtraOutputs::default(),
        };
        if let Some(source) = &sections.source
            && let Err(gap) = files.add_source(context, &source.value, sections)
        {
            if gap == UnitGap::UnknownSource && !is_source_replaced(context) {
                context.add_resource_gap(gap);
                files.extra_outputs.add_sources(context, source);
            } else {
                context.add_gap(gap);
            }
        }
        files.add_all(beside);
        let backend_file = sections.remote_state.iter();
        for generate in backend_file.filter_map(|it| it.value.entry_value("generate")) {
            files.apply_backend_generate(context, generate);
        }
        files.add_generated(context, &sections.generate);
        files
    }

    fn add_all(&mut self, files: Vec<TrackedFile>) {
        let named = files
            .into_iter()
            .map(|it| (file_name(&it.path).into(), it.content));
        self.by_name.extend(named);
    }

    fn add_source(
        &mut self,
        context: &UnitContext,
        source: &Value,
        sections: &Sections,
    ) -> Result<(), UnitGap> {
        let source = source.as_text().filter(|_| !is_source_replaced(context));
        let source = source.ok_or(UnitGap::UnknownSource)?;
        let (directory, files) = match UnitSource::parse(source, context.directory) {
            UnitSource::Remote { source, query } => {
                let stored_at = context.packages().find(&source).map(|it| it.fetched_at);
                let directory = sections.download_directory.as_ref();
                let download =
                    find_download(context, directory, &source.subdirectory, query, stored_at);
                self.remote_source = Some(source);
                download.or_else(|gap| self.find_stored(context).ok_or(gap))?
            }
            UnitSource::Local(path) => {
                let entry = context
                    .entry(&path)
                    .filter(|it| it.exists() && !it.is_file());
                let entry = entry.ok_or(UnitGap::MissingSource)?;
                self.local_source = Some(entry.path.clone());
                (entry.path.clone(), context.list(&entry, is_module_input))
            }
        };
        self.directory = directory;
        self.add_all(files);
        Ok(())
    }

    /// Returns the directory and files of the remote source from our own cache of downloaded
    /// modules.
    fn find_stored(&mut self, context: &UnitContext) -> Option<(Arc<Path>, Vec<TrackedFile>)> {
        let copy = context.packages().find(self.remote_source.as_ref()?)?;
        self.current_at = copy.current_at;
        let files = copy.directory.files().iter().cloned();
        let files = files.map(|(path, content)| TrackedFile { path, content });
        Some((copy.directory.path.clone(), files.collect()))
    }

    /// Applies the `generate` argument of `remote_state`, which may overwrite an existing file. The
    /// new file isn't added, because it contains nothing but the backend.
    fn apply_backend_generate(&mut self, context: &UnitContext, generate: &Value) {
        if let Some(name) = generate.entry_value("path").and_then(Value::as_text)
            && let Err(gap) = self.apply_if_exists(&clean_path(name), generate)
        {
            context.add_gap(gap);
        }
    }

    fn add_generated(&mut self, context: &UnitContext, blocks: &[LabeledBlock]) {
        let mut enabled: BTreeMap<String, Vec<&LabeledBlock>> = BTreeMap::new();
        for block in blocks {
            match self.target_name(block) {
                Ok(Some(name)) => enabled.entry(name).or_default().push(block),
                Ok(None) => {}
                Err(gap @ UnitGap::UnknownGeneratedFile) => {
                    context.add_resource_gap(gap);
                    self.add_possible_file(context, block);
                }
                Err(gap) => context.add_gap(gap),
            }
        }
        for (name, blocks) in enabled {
            let result = match blocks[..] {
                [block] => self.generate(context, &name, block),
                // Several blocks write the same file, and Terragrunt doesn't define their order.
                _ => Err(UnitGap::UnknownGeneratedFile),
            };
            if let Err(gap) = result {
                // An unknown variables file can't hide any blocks, and Terraform may not even read
                // it.
                if is_configuration(&name) || gap == UnitGap::ExistingFile {
                    context.add_gap(gap);
                }
                self.by_name.insert(name.into(), None);
            }
        }
    }

    /// Returns the name of the file that a `generate` block writes, or `None` if the block is
    /// disabled or Terraform wouldn't read the file. For a disabled block, this applies
    /// `if_disabled`.
    fn target_name(&mut self, block: &LabeledBlock) -> Result<Option<String>, UnitGap> {
        let path = field(&block.value, "path").ok_or(UnitGap::UnknownGeneratedFile)?;
        let path = path.as_text().ok_or(UnitGap::UnknownGeneratedFile)?;
        let name = &*clean_path(path);
        if !is_module_input(file_name(Path::new(name))) {
            return Ok(None);
        }
        let is_disabled = field(&block.value, "disable").map_or(Some(false), |it| it.as_bool());
        if is_disabled == Some(false) && !name.contains('/') {
            return Ok(Some(name.to_owned()));
        }
        if is_disabled != Some(true) {
            if let Some(file) = self.by_name.remove(name)
                && is_configuration(name)
            {
                self.extra_outputs
                    .add(file.and_then(|it| list_outputs(&it)));
            }
            return Err(UnitGap::UnknownGeneratedFile);
        }
        let if_disabled = field(&block.value, "if_disabled");
        match if_disabled.as_ref().map_or(Some("skip"), Value::as_text) {
            Some("skip" | "") => {}
            Some("remove") => _ = self.by_name.remove(name),
            _ => _ = self.remove_if_generated(name)?,
        }
        Ok(None)
    }

    fn generate(
        &mut self,
        context: &UnitContext,
        name: &str,
        block: &LabeledBlock,
    ) -> Result<(), UnitGap> {
        if !self.apply_if_exists(name, &block.value)? {
            return Ok(());
        }
        let file = render(context, name, block)?;
        if !file.has_only_backend {
            self.by_name.insert(name.into(), Some(file.file.clone()));
        }
        if file.may_have_more {
            if is_configuration(name) {
                context.add_resource_gap(UnitGap::UnknownGeneratedFile);
                self.extra_outputs.add(file.possible_outputs());
            } else {
                self.by_name.insert(name.into(), None);
            }
        }
        self.generated.push(file);
        Ok(())
    }

    /// Records the possible outputs of a `generate` block whose file we can't place, for example
    /// because `path` or `disable` is unknown.
    fn add_possible_file(&mut self, context: &UnitContext, block: &LabeledBlock) {
        let path = block.value.entry_value("path").and_then(Value::as_text);
        let name = path.map_or("unknown.tf", |path| file_name(Path::new(path)));
        if is_configuration(name) {
            let file = render(context, name, block).ok();
            self.extra_outputs
                .add(file.and_then(|it| it.possible_outputs()));
        }
    }

    /// Applies `if_exists`, removing any file that would be overwritten. Returns whether Terragrunt
    /// writes the new file.
    fn apply_if_exists(&mut self, name: &str, block: &Value) -> Result<bool, UnitGap> {
        if !self.by_name.contains_key(name) {
            return Ok(true);
        }
        match block.entry_value("if_exists").and_then(Value::as_text) {
            Some("skip") => Ok(false),
            Some("overwrite") => Ok(self.by_name.remove(name).is_some()),
            Some("overwrite_terragrunt") => self.remove_if_generated(name),
            other => {
                self.by_name.remove(name);
                Err(other.map_or(UnitGap::UnknownGeneratedFile, |_| UnitGap::ExistingFile))
            }
        }
    }

    /// Removes a file. Like Terragrunt, this reports an error if the file exists but wasn't
    /// generated by Terragrunt.
    fn remove_if_generated(&mut self, name: &str) -> Result<bool, UnitGap> {
        match self.by_name.remove(name) {
            Some(file) if !file.as_deref().is_some_and(has_signature) => Err(UnitGap::ExistingFile),
            _ => Ok(true),
        }
    }

    /// Whether Terraform would find any configuration files.
    pub(super) fn has_code(&self) -> bool {
        self.by_name.keys().any(|name| is_configuration(name))
    }

    /// Looks up a configuration or variables file by name. The inner `None` means that its contents
    /// are unknown.
    pub(super) fn get(&self, name: &str) -> Option<&Option<Arc<ConfigFile>>> {
        self.by_name.get(name)
    }

    /// Returns the `.tfvars` files with their names.
    pub(super) fn variable_files(&self) -> Vec<(Box<str>, Option<Arc<ConfigFile>>)> {
        let files = self
            .by_name
            .iter()
            .filter(|(name, _)| is_variables_file(name));
        files
            .map(|(name, file)| (name.clone(), file.clone()))
            .collect()
    }

    /// Builds the root module from the files. Call this last, once all gaps have been recorded.
    pub(super) fn to_module(&self, context: &UnitContext) -> Arc<Module> {
        let named = self
            .by_name
            .iter()
            .filter(|(name, _)| is_configuration(name));
        if named.clone().any(|(_, file)| file.is_none()) {
            context.add_gap(UnitGap::UnreadableFile);
        }
        let files = named.filter_map(|(_, file)| file.as_ref());
        let missing_files = context.gap().map(|_| MissingFiles::Terragrunt);
        let build = || {
            let files = files.clone().cloned().collect();
            Arc::new(Module::new(self.directory.clone(), files, missing_files))
        };
        if self.local_source.is_none() && self.remote_source.is_none() {
            return build();
        }
        let addresses = files.clone().map(|file| Arc::as_ptr(file).addr()).collect();
        let key = (self.directory.clone(), addresses, missing_files.is_none());
        context.shared.modules.get_or_compute(key, build)
    }
}

/// Builds the in-memory file from a `generate` block's `contents`.
fn render(
    context: &UnitContext,
    name: &str,
    block: &LabeledBlock,
) -> Result<Arc<GeneratedFile>, UnitGap> {
    let contents = field(&block.value, "contents").unwrap_or_else(|| Value::text(""));
    let pieces = TextPiece::split(&contents, &block.location);
    // Filling in each unknown piece requires searching the rest of the text, so charge the budget
    // for the quadratic cost.
    let unknown = pieces.iter().filter(|it| it.known_text().is_none()).count();
    if !context
        .budget
        .spend_stack_steps(unknown.saturating_mul(pieces.len()))
    {
        return Err(UnitGap::Limit(Limit::StackSteps));
    }
    Ok(GeneratedFile::shared(
        context.shared,
        name,
        pieces,
        &block.location,
    ))
}
