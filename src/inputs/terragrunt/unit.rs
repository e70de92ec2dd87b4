//! A unit: a directory that Terragrunt can apply.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use gantrycd_base::cache::{Cache, Digest};
use gantrycd_base::files::{Overlay, ReadFiles, file_name};
use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{Location, Value};

use crate::config::{BackendConfig, ConfigFile, MissingFiles, Module};
use crate::packages::RemoteSource;

use super::arguments::{VariableArgument, find_environment, find_variable_arguments};
use super::backend::{find_backend, locate_backend_arguments};
use super::context::{Mount, Reads, SharedContext, UnitContext};
use super::dependencies::{DeclaredDependency, DependencyRead, IndirectRead, UnitDependencies};
use super::dependent_inputs::{DependentInput, take_dependent_pieces, take_effective_inputs};
use super::file::{AUTOINCLUDE_FILE, TerragruntFile, UNIT_FILES, is_entry_file};
use super::file_cache::{OutdatedEntries, PathEntry, TrackedFile};
use super::gap::UnitGap;
use super::generated::GeneratedFile;
use super::merge::MergeStrategy;
use super::output_references::SelectedName;
use super::outputs::{FurtherOutputs, UnreadOutputs};
use super::root_module::{RootFiles, is_module_input};
use super::scope::FileScope;
use super::sections::Sections;

/// The evaluated configuration of a unit. A unit equals only itself: it is reused until a file that
/// it reads changes.
#[derive(Clone, Debug)]
pub struct Unit {
    /// The directory in which the user runs Terragrunt. That of a stack file's unit may not exist.
    pub directory: Arc<Path>,
    /// The text that stands for the whole unit: its `source`, or the `include` that sets it.
    pub location: Location,
    /// Its `remote_state` block, or the `include` that has it.
    pub backend_location: Option<Location>,
    /// The keys in the `config` of its `remote_state`.
    pub backend_arguments: BTreeMap<Box<str>, Location>,
    pub module: Arc<Module>,
    pub generated: Vec<Arc<GeneratedFile>>,
    pub gap: Option<UnitGap>,
    /// The text of `source`.
    pub source: Option<Arc<str>>,
    /// Whether `source` is set, or may be, but its value is unknown.
    pub has_unknown_source: bool,
    /// The directory that a local `source` names.
    pub local_source: Option<Arc<Path>>,
    pub remote_source: Option<Box<RemoteSource>>,
    /// The time of the download, for a stored copy of a branch or of a range of versions.
    pub(crate) current_at: Option<SystemTime>,
    /// The result of [`Self::with_outdated_download`].
    outdated: OnceLock<Arc<Self>>,
    pub backend: Option<Arc<BackendConfig>>,
    /// An object, which may be known only in part.
    pub inputs: Value,
    /// The same without the defaults of features. `None` if the unit reads no such default.
    pub inputs_without_defaults: Option<Value>,
    pub dependent_inputs: Box<[DependentInput]>,
    /// Each `inputs` argument with unknown keys, the weakest first. `None` if it reads no outputs.
    pub open_inputs: Box<[Option<DependentInput>]>,
    /// The pieces of generated code that read outputs.
    pub dependent_pieces: Box<[DependentInput]>,
    /// The environment variables for Terraform, from the settings and from `extra_arguments`.
    pub environment: Value,
    /// The `.tfvars` files of the root module, by name. `None` is an unknown content.
    pub variable_files: Vec<(Box<str>, Option<Arc<ConfigFile>>)>,
    pub arguments: Vec<VariableArgument>,
    pub dependencies: Box<[DeclaredDependency]>,
    /// The dependencies whose path or `enabled` is unknown.
    pub unknown_dependencies: Box<[Location]>,
    /// The outputs that it reads, also from dependencies that may be turned off.
    pub output_reads: Box<[DependencyRead]>,
    pub indirect_reads: Box<[IndirectRead]>,
    /// The units that it needs from a stack file that lacks them, with the directory of that file.
    pub absent_units: Box<[(Arc<Path>, SelectedName)]>,
    pub further_outputs: FurtherOutputs,
    /// Whether `skip`, `exclude` or `enabled` may keep it from being applied.
    pub is_excluded: bool,
    pub may_select_workspace: bool,
    /// The environment variables that it reads, and that the settings do not give. Sorted.
    pub unknown_variables: Box<[Box<str>]>,
    /// The files in which a function asks for a path outside of the repository. Sorted.
    pub outside_readers: Box<[Arc<Path>]>,
    /// The files outside of the workspace's configuration in which its values have locations.
    pub data_files: BTreeMap<Arc<Path>, Source>,
    /// The directory with its `terragrunt.hcl`. For a stack file, that is the source of its block.
    template: Arc<Path>,
    pub(super) code: UnitCode,
    pub includes: Vec<Arc<Path>>,
    /// The `path` of the block for each of the `includes`.
    include_locations: Box<[Location]>,
    pub(super) broken_files: Box<[TrackedFile]>,
    reads: Box<[Arc<PathEntry>]>,
    globs: Box<[ReadFiles]>,
}

impl PartialEq for Unit {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

/// The configuration that Terraform would find. It decides whether a directory is a unit at all.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum UnitCode {
    /// None, or the directory is a template that needs the `values` of a stack file.
    Missing,
    /// A source, generated files or variables. A file for other units can have these too.
    Inheritable,
    /// Resources in files beside `terragrunt.hcl`.
    Own,
}

/// The position of a unit, and everything that a stack file gives it.
#[derive(Default)]
pub struct UnitPlacement {
    pub directory: PathBuf,
    pub mounts: Vec<Mount>,
    pub values: Option<Value>,
    pub autoinclude: Option<Sections>,
    /// The `source` of the `unit` block.
    pub(super) location: Option<Location>,
    /// Whether `enabled` of its block, or of a `stack` block above it, may be false.
    pub(super) may_be_disabled: bool,
    /// Everything that the stack files have read.
    pub(super) reads: Reads,
}

impl Unit {
    pub(super) fn read(shared: &SharedContext, placement: UnitPlacement) -> Self {
        let context = &UnitContext::new(shared, &placement.directory, &placement.mounts);
        let is_unread_template = placement.location.is_some()
            && placement
                .mounts
                .last()
                .is_none_or(|it| it.target != placement.directory);
        let entry = find_own_file(context).filter(|_| !is_unread_template);
        let file = entry.as_ref().and_then(|it| context.config_file(it));
        let file = file.map(|file| Arc::new(TerragruntFile::parse(&file)));
        if let Some(entry) = &entry
            && file.as_ref().is_none_or(|it| it.has_errors)
        {
            context.add_broken_file(entry);
        }
        let scope = file.map(|it| FileScope::new(context, it, context.directory, placement.values));
        let fallback = placement.location.clone().unwrap_or_else(|| match &scope {
            Some(scope) => scope.file.first_line(),
            None => {
                let path = entry.map_or_else(|| context.directory.into(), |it| it.path.clone());
                Location::new(&path, Span::empty_at(0))
            }
        });
        let sections = match &scope {
            Some(scope) => scope.unit_sections(placement.autoinclude),
            None => {
                let gap = [UnitGap::UnreadableFile, UnitGap::UnreadTemplate];
                context.add_gap(gap[usize::from(is_unread_template)]);
                let unknown = Sections::unknown(&fallback);
                match placement.autoinclude {
                    Some(autoinclude) => autoinclude.merged_over(unknown, MergeStrategy::Shallow),
                    None => unknown,
                }
            }
        };
        let mut unit = Self::from_sections(context, sections, fallback);
        unit.is_excluded |= placement.may_be_disabled;
        if let Some(location) = placement.location {
            unit.location = location;
            unit.backend_location = None;
            unit.has_unknown_source &= !is_unread_template;
        } else if scope.as_ref().is_some_and(FileScope::is_template) {
            unit.code = UnitCode::Missing;
        }
        let includes = scope.iter().flat_map(FileScope::includes);
        let included = includes.filter_map(|include| include.scope.as_ref());
        unit.includes = included.clone().map(|it| it.file.path.clone()).collect();
        let known = scope
            .iter()
            .flat_map(FileScope::includes)
            .filter(|it| it.scope.is_some());
        unit.include_locations = known.map(|it| it.location.clone()).collect();
        if (scope.iter().chain(included.clone())).any(|it| it.file.has_errors) {
            // A half-typed input leaves the root module known, but Terragrunt refuses the unit.
            unit.gap.get_or_insert(UnitGap::UnreadableFile);
        }
        // A local that only a hook or a role needs can read a file too.
        scope
            .iter()
            .chain(included)
            .for_each(FileScope::evaluate_locals);
        let mut reads = context.take_reads();
        reads.extend(&placement.reads);
        reads.entries.sort_unstable_by_key(Arc::as_ptr);
        reads.entries.dedup_by_key(|entry| Arc::as_ptr(entry));
        unit.unknown_variables = reads.unknown_variables.into_iter().collect();
        unit.outside_readers = reads.outside_readers.into_iter().collect();
        unit.globs = reads.globs.into_iter().collect();
        unit.broken_files = reads.broken_files.into();
        (unit.reads, unit.data_files) = (reads.entries.into(), reads.data_files);
        unit
    }

    fn from_sections(context: &UnitContext, mut sections: Sections, fallback: Location) -> Self {
        let dependent_inputs = take_effective_inputs(&mut sections);
        let dependent_pieces = take_dependent_pieces(&mut sections);
        if let Some(gap) = sections.gap {
            context.add_gap(gap);
        }
        let hook_gaps = sections.hooks.iter().rev().filter_map(|hook| hook.gap);
        let omission = sections.may_omit_files.then_some(UnitGap::ChangedFiles);
        hook_gaps
            .chain(omission)
            .for_each(|gap| context.add_resource_gap(gap));
        let mut files = RootFiles::new(context, &sections);
        let module = files.to_module(context);
        let mut further_outputs = std::mem::take(&mut files.further_outputs);
        further_outputs.is_unknown |= context.hides_outputs();
        let mut hooks = sections.hooks.iter();
        if let Some(hook) = hooks.find(|hook| hook.gap == Some(UnitGap::ChangedFiles)) {
            further_outputs.unread = Some(UnreadOutputs::Hook(Box::from(&*hook.label)));
        }
        let environment = find_environment(context, &sections.extra_arguments, &fallback);
        let code = if files.has_own_code {
            UnitCode::Own
        } else if sections.source.is_some() || files.has_code() || context.gap().is_some() {
            UnitCode::Inheritable
        } else {
            UnitCode::Missing
        };
        let dependencies = UnitDependencies::new(context, &sections);
        let source = sections.source.as_ref();
        let no_inputs = || Value::object(Vec::new());
        Self {
            directory: context.directory.into(),
            location: source.map_or(fallback, |it| it.location.clone()),
            backend_location: sections.remote_state.as_ref().map(|it| it.location.clone()),
            backend_arguments: locate_backend_arguments(&sections),
            gap: context.gap(),
            source: source.and_then(|it| it.value.to_visible_text()),
            has_unknown_source: source.is_some_and(|it| !it.value.is_known()),
            backend: find_backend(context, &sections, &files, &module),
            module,
            variable_files: files.variable_files(),
            arguments: find_variable_arguments(
                context,
                &files,
                &sections.extra_arguments,
                &environment,
            ),
            dependencies: dependencies.certain.into(),
            unknown_dependencies: dependencies.unknown.into(),
            output_reads: dependencies.reads.into(),
            indirect_reads: dependencies.indirect_reads.into(),
            absent_units: dependencies.absent_units.into(),
            further_outputs,
            is_excluded: sections.exclusion.may_prevent_apply(),
            may_select_workspace: sections.hooks.iter().any(|it| it.may_select_workspace)
                || environment.entry_value("TF_WORKSPACE").is_some(),
            environment,
            inputs: sections.inputs.unwrap_or_else(no_inputs),
            inputs_without_defaults: sections.inputs_without_defaults,
            dependent_inputs,
            open_inputs: sections.open_inputs.into(),
            dependent_pieces,
            template: files.own_directory,
            generated: files.generated,
            local_source: files.local_source,
            remote_source: files.remote_source.map(Box::new),
            current_at: files.current_at,
            outdated: OnceLock::new(),
            code,
            unknown_variables: Box::default(),
            outside_readers: Box::default(),
            data_files: BTreeMap::new(),
            includes: Vec::new(),
            include_locations: Box::default(),
            broken_files: Box::default(),
            reads: Box::default(),
            globs: Box::default(),
        }
    }

    /// The same unit, whose real root module may have other blocks than the downloaded one.
    pub(crate) fn with_outdated_download(&self) -> &Arc<Self> {
        self.outdated.get_or_init(|| {
            let directory = self.module.directory.clone();
            let files = self.module.files.clone();
            Arc::new(Self {
                module: Module::new(directory, files, Some(MissingFiles::Terragrunt)).into(),
                gap: Some(UnitGap::OutdatedDownload),
                further_outputs: FurtherOutputs {
                    is_unknown: true,
                    ..FurtherOutputs::default()
                },
                ..self.clone()
            })
        })
    }

    /// The paths that its evaluation has looked at, also those where nothing was.
    pub fn read_paths(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.reads.iter().map(|entry| &entry.path)
    }

    /// Stands for everything that its evaluation has read. `None` if a file is too new.
    pub(crate) fn digest(&self, cache: &Cache, overlay: &Overlay) -> Option<Digest> {
        // The cache must not get the hash of a file that no function may read.
        if !self.outside_readers.is_empty() {
            return None;
        }
        let reads = self.reads.iter().map(|entry| entry.digest(cache, overlay));
        let mut reads: Vec<_> = reads.collect::<Option<_>>()?;
        reads.sort_unstable();
        Some(Digest::new((&self.directory, &self.location, reads)))
    }

    /// Whether two evaluations have read the same, each through one of the overlays.
    pub(crate) fn has_same_content(
        &self,
        other: &Self,
        own_overlay: &Overlay,
        other_overlay: &Overlay,
    ) -> bool {
        let is_read_by_other = |own: &Arc<PathEntry>| {
            other.reads.iter().any(|it| {
                it.path.as_os_str() == own.path.as_os_str()
                    && own.has_same_content(it, own_overlay, other_overlay)
            })
        };
        (self.gap, self.current_at, &self.environment)
            == (other.gap, other.current_at, &other.environment)
            && self.reads.len() == other.reads.len()
            && self.reads.iter().all(is_read_by_other)
    }

    /// The files among these paths.
    pub fn read_files(&self) -> impl Iterator<Item = &Arc<Path>> {
        let files = self.reads.iter().filter(|entry| entry.is_file());
        files.map(|entry| &entry.path)
    }

    /// Its `terragrunt.hcl`. For a stack file, that is the file in the source of its block.
    pub fn own_file(&self) -> Option<&Arc<Path>> {
        let own = self.read_files().filter(|path| {
            path.parent() == Some(&self.template) && UNIT_FILES.contains(&file_name(path))
        });
        // The JSON form wins.
        own.max()
    }

    /// The `path` of each `include` block, and the file that it names.
    pub fn located_includes(&self) -> impl Iterator<Item = (&Location, &Arc<Path>)> {
        self.include_locations.iter().zip(&self.includes)
    }

    /// Whether its evaluation has looked at a path.
    pub(crate) fn reads(&self, path: &Path) -> bool {
        self.read_paths()
            .any(|it| it.as_os_str() == path.as_os_str())
    }

    /// Whether a change of a file may change the unit: it reads the file, or copies it into its
    /// root module. The file may be deleted.
    pub fn depends_on(&self, path: &Path) -> bool {
        let copied = [Some(&self.template), self.local_source.as_ref()];
        let is_copied = copied
            .into_iter()
            .flatten()
            .any(|it| path.parent() == Some(it));
        let name = file_name(path);
        self.reads(path)
            || self.globs.iter().any(|files| files.contains(path))
            || is_copied
                && (is_module_input(name) || is_entry_file(name) || name == AUTOINCLUDE_FILE)
    }

    /// Whether Terragrunt reads a variables file, or passes it to Terraform.
    pub fn uses(&self, file: &ConfigFile) -> bool {
        let is_file = |argument: &VariableArgument| {
            matches!(
                argument,
                VariableArgument::File(passed) if passed.path == file.path
            )
        };
        self.reads(&file.path) || self.arguments.iter().any(is_file)
    }

    pub(super) fn is_outdated(&self, entries: &OutdatedEntries) -> bool {
        entries.has_any(&self.reads)
    }
}

pub fn find_own_file(context: &UnitContext) -> Option<Arc<PathEntry>> {
    let directory = context.entry(context.directory)?;
    let files = context.list(&directory, |name| UNIT_FILES.contains(&name));
    // The list is sorted, and the JSON form wins.
    context.real_entry(&files.last()?.path)
}
