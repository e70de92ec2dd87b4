//! Indexes the files behind Terragrunt units (the directories that Terragrunt can apply, each of
//! which is one stack), and answers queries about them.
//!
//! A `provider.tf` produced by a `generate` block exists only in memory, so its findings have to be
//! mapped back to that block. The index also records which units read a shared file such as
//! `root.hcl`, and which Terragrunt files are unreadable or have syntax errors.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_base::files::file_name;
use gantrycd_base::versions::Versions;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE, Workspace};
use gantrycd_inputs::terragrunt::{
    BrokenFile, GeneratedFile, STACK_DIRECTORY, Unit, UnitAnswer, UnitFiles, UnitQuestion,
    may_be_terragrunt_file,
};
use gantrycd_language::eval::Location;
use gantrycd_plan::{LazyStack, Stacks};
use rustc_hash::FxHashMap;

use crate::snapshot::{PathMap, Snapshot};

type UnitsByPath = FxHashMap<Arc<Path>, Vec<StackId>>;

/// The generated, shared and broken files of all Terragrunt units. Empty if the workspace doesn't
/// use Terragrunt.
#[derive(Clone, Default)]
pub(crate) struct UnitIndex {
    generated: PathMap<Arc<GeneratedFile>>,
    unread_stacks: Vec<Location>,
    broken_files: BTreeMap<Arc<Path>, BrokenFile>,
    files: Arc<UnitFiles>,
    /// For each path, the sorted units whose evaluation accessed it. Built on first use.
    readers: Arc<OnceLock<UnitsByPath>>,
}

impl UnitIndex {
    pub(crate) fn new(workspace: &Workspace, stacks: &Stacks) -> Self {
        let generated = stacks.iter_lazy().flat_map(|stack| generated_files(stack));
        Self::with_generated_files(workspace, generated.collect())
    }

    /// Returns the index updated for new versions of the `changed` stacks. Returns `None` if one of
    /// them generates a different list of paths, in which case the index must be rebuilt.
    pub(crate) fn updated(
        &self,
        workspace: &Workspace,
        versions: Versions<&Stacks>,
        changed: impl Iterator<Item = StackId>,
    ) -> Option<Self> {
        let mut generated = self.generated.clone();
        let mut readers = self.readers.clone();
        for stack in changed {
            let Versions { old, new } =
                versions.map(|it| generated_files(it.lazy(stack)).map(|(path, _)| path));
            old.eq(new).then_some(())?;
            let Versions { old, new } =
                versions.map(|it| read_paths(it.lazy(stack)).collect::<BTreeSet<_>>());
            if old != new {
                readers = Arc::default();
            }
            generated.extend(generated_files(versions.new.lazy(stack)));
        }
        Some(Self {
            readers,
            ..Self::with_generated_files(workspace, generated)
        })
    }

    fn with_generated_files(workspace: &Workspace, generated: PathMap<Arc<GeneratedFile>>) -> Self {
        let Some(all) = &workspace.units else {
            return Self::default();
        };
        Self {
            generated,
            unread_stacks: all.unread_stacks().to_vec(),
            broken_files: all.broken_files().clone(),
            files: all.to_editable_copy().into(),
            readers: Arc::default(),
        }
    }

    /// Returns a copy of the index that evaluates units using the given versions of some files.
    pub(crate) fn with_files<'a>(&self, files: impl Iterator<Item = &'a Arc<ConfigFile>>) -> Self {
        Self {
            files: self.files.with_files(files).into(),
            ..self.clone()
        }
    }

    pub(crate) fn add_generated_files(&mut self, stacks: &[Arc<LazyStack>]) {
        self.generated
            .extend(stacks.iter().flat_map(|it| generated_files(it)));
    }

    /// Lists the broken files that differ from those in the `old` index, and whose findings may
    /// therefore differ. Editing a unit can make it start or stop using a broken file.
    pub(crate) fn changed_broken_files(&self, old: &Self) -> Vec<Arc<Path>> {
        let paths = self.broken_files.keys().chain(old.broken_files.keys());
        let content = |index: &Self, path: &Path| {
            let file = index.broken_files.get(path);
            file.map(|it| it.content.as_ref().map(Arc::as_ptr))
        };
        let changed = paths.filter(|path| content(self, path) != content(old, path));
        changed.cloned().collect()
    }

    /// Looks up a generated file or a broken Terragrunt file, neither of which has to be among the
    /// workspace's files.
    pub(crate) fn file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let generated = self.generated.get(path).map(|it| &it.file);
        generated.or_else(|| self.broken_files.get(path)?.content.as_ref())
    }
}

/// Lists the files that Terragrunt generates in a stack's root module, except for those that only
/// configure the backend.
fn generated_files(stack: &LazyStack) -> impl Iterator<Item = (Arc<Path>, Arc<GeneratedFile>)> {
    let generated = stack.unit.iter().flat_map(|unit| &unit.generated);
    generated
        .filter(|it| !it.has_only_backend)
        .map(|it| (it.file.path.clone(), it.clone()))
}

fn read_paths(stack: &LazyStack) -> impl Iterator<Item = &Arc<Path>> {
    stack.unit.iter().flat_map(|unit| unit.read_paths())
}

fn index_readers(stacks: &Stacks) -> UnitsByPath {
    let mut readers = UnitsByPath::default();
    for stack in stacks.iter_lazy() {
        for path in read_paths(stack) {
            readers.entry(path.clone()).or_default().push(stack.id);
        }
    }
    readers.values_mut().for_each(Vec::dedup);
    readers
}

impl Snapshot {
    /// Whether a file exists only as the result of a `generate` block.
    pub fn is_generated_in_memory(&self, path: &Path) -> bool {
        self.units.generated.contains_key(path)
    }

    /// Maps a location in generated code to the source that the user wrote. Any other location is
    /// returned unchanged.
    pub fn written_location(&self, location: Location) -> Location {
        let generated = self.units.generated.get(&location.path);
        let written = generated.and_then(|it| it.locate(location.span, &|path| self.source(path)));
        written.unwrap_or(location)
    }

    /// Whether a file belongs to Terragrunt: its name fits, and it isn't `gantrycd.hcl`, a GitHub
    /// settings file, or a file passed as a variable or backend file.
    pub fn is_terragrunt_file(&self, path: &Path) -> bool {
        may_be_terragrunt_file(file_name(path))
            && !path.ends_with(WORKSPACE_FILE)
            && !self.sources.is_passed(path)
            && self.github().of_file(path).is_none()
    }

    /// Lists the units whose evaluation accessed a path, sorted by stack ID.
    pub fn units_reading(&self, path: &Path) -> impl Iterator<Item = (StackId, &Arc<Unit>)> {
        let readers = self
            .units
            .readers
            .get_or_init(|| index_readers(&self.stacks));
        let stacks = readers.get(path).into_iter().flatten();
        stacks.filter_map(|&id| Some((id, self.stacks.get_lazy(id)?.unit.as_ref()?)))
    }

    /// Lists the units that a block in a Terragrunt file represents, sorted by stack ID.
    ///
    /// A unit is represented by its `unit` block, or by the `terraform` block that sets its
    /// `source`. If the unit's own file has no `terraform` block, the block at the unit's location
    /// is used, or failing that, the file's first block.
    pub fn units_of_block(&self, file: &ConfigFile, block: &BlockHeader) -> Vec<StackId> {
        let has_source =
            block.keyword == "terraform" && file.body(block.id).attribute("source").is_some();
        let settings = file.blocks().find(|it| it.keyword == "terraform");
        let settings = settings.map(|it| it.id);
        let is_unit = |unit: &Unit| {
            if unit.location.path != file.path {
                return has_source
                    && (unit.includes.contains(&file.path) || unit.own_file() == Some(&file.path))
                    && (self.block_at(&unit.location))
                        .is_none_or(|own| own.block().keyword != "terraform");
            }
            let at_location = || file.block_at(unit.location.span.start);
            let other = || at_location().or_else(|| file.blocks().next());
            settings.or_else(|| Some(other()?.id)) == Some(block.id)
        };
        let units = self.units_reading(&file.path);
        units
            .filter_map(|(stack, unit)| is_unit(unit).then_some(stack))
            .collect()
    }

    /// Returns the `terragrunt.stack.hcl` files, or blocks within them, whose units couldn't be
    /// determined.
    pub fn unread_stack_files(&self) -> &[Location] {
        &self.units.unread_stacks
    }

    /// Whether a path with no known stack could still be a unit, because it is outside the
    /// workspace, is excluded from it, or may be generated by a `terragrunt.stack.hcl` file.
    pub fn may_be_unit(&self, path: &Path) -> bool {
        !path.starts_with(&self.root)
            || path.iter().any(|part| part == STACK_DIRECTORY)
            || self.has_unread_stack_file_above(path)
            || self.units.files.has_configuration(path)
    }

    pub(crate) fn has_unread_stack_file_above(&self, path: &Path) -> bool {
        self.units
            .unread_stacks
            .iter()
            .filter_map(|location| location.path.parent())
            .any(|directory| path.starts_with(directory))
    }

    /// Returns the files that Terragrunt needs to parse but that are unreadable or have syntax
    /// errors.
    pub fn broken_terragrunt_files(&self) -> &BTreeMap<Arc<Path>, BrokenFile> {
        &self.units.broken_files
    }

    /// Evaluates `question`, which is an expression or the merged `inputs`, in each of `stacks`
    /// that is a Terragrunt unit. Units that never evaluate the value are left out of the result.
    pub fn inspect_units(
        &self,
        stacks: &[StackId],
        question: UnitQuestion,
    ) -> Vec<(StackId, UnitAnswer)> {
        let units = stacks
            .iter()
            .filter_map(|it| Some((*it, self.stacks.lazy(*it).unit.as_deref()?)));
        let (stacks, units): (Vec<_>, Vec<_>) = units.unzip();
        if units.is_empty() {
            return Vec::new();
        }
        let values = self.units.files.inspect(&self.root, &units, question);
        stacks
            .into_iter()
            .zip(values)
            .filter_map(|(stack, value)| Some((stack, value?)))
            .collect()
    }

    /// Reevaluates a unit using an edited version of one file.
    pub(crate) fn unit_with_file(&self, unit: &Unit, file: &Arc<ConfigFile>) -> Option<Arc<Unit>> {
        self.units
            .files
            .with_files([file])
            .evaluate(&self.root, unit)
    }

    /// Reevaluates a unit from another snapshot using this snapshot's files.
    pub(crate) fn evaluate_unit(&self, unit: &Unit) -> Option<Arc<Unit>> {
        self.units.files.evaluate(&self.root, unit)
    }
}
