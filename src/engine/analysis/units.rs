//! The files of Terragrunt units that are not configuration files of the workspace.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::Arc;

use crate::base::files::file_name;
use crate::engine::plan::Stacks;
use crate::inputs::config::ConfigFile;
use crate::inputs::project::{StackId, WORKSPACE_FILE, Workspace};
use crate::inputs::terragrunt::{
    BrokenFile, GeneratedFile, Unit, UnitFiles, may_be_terragrunt_file,
};
use crate::language::eval::Location;

use super::Snapshot;

/// Facts about all units. Empty if the workspace does not use Terragrunt.
#[derive(Default)]
pub(super) struct UnitIndex {
    is_used: bool,
    generated: HashMap<Arc<Path>, Arc<GeneratedFile>>,
    unread_stacks: Vec<Location>,
    broken_files: BTreeMap<Arc<Path>, BrokenFile>,
    files: UnitFiles,
}

impl UnitIndex {
    pub(super) fn new(workspace: &Workspace, stacks: &Stacks) -> Self {
        let Some(all) = &workspace.units else {
            return Self::default();
        };
        let units = stacks.iter_lazy().filter_map(|stack| stack.unit.as_ref());
        let generated = units.flat_map(|unit| &unit.generated);
        let in_modules = generated.filter(|it| !it.has_only_backend);
        Self {
            is_used: true,
            generated: HashMap::from_iter(in_modules.map(|it| (it.file.path.clone(), it.clone()))),
            unread_stacks: all.unread_stacks().to_vec(),
            broken_files: all.broken_files().clone(),
            files: all.to_editable_copy(),
        }
    }

    /// The files whose findings may differ from those of the `old` index. An edit of a unit can
    /// start or end its use of a broken file.
    pub(super) fn changed_broken_files(&self, old: &Self) -> Vec<Arc<Path>> {
        let paths = self.broken_files.keys().chain(old.broken_files.keys());
        let content = |index: &Self, path: &Path| {
            let file = index.broken_files.get(path);
            file.map(|it| it.content.as_ref().map(Arc::as_ptr))
        };
        let changed = paths.filter(|path| content(self, path) != content(old, path));
        changed.cloned().collect()
    }

    /// A generated file, or a broken one that the workspace may not list.
    pub(super) fn file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let generated = self.generated.get(path).map(|it| &it.file);
        generated.or_else(|| self.broken_files.get(path)?.content.as_ref())
    }
}

impl Snapshot {
    /// Whether a file exists only as the result of a `generate` block.
    pub(crate) fn is_generated_in_memory(&self, path: &Path) -> bool {
        self.units.generated.contains_key(path)
    }

    /// Maps a location in generated code to the text that the user wrote. Keeps other locations.
    pub(crate) fn written_location(&self, location: Location) -> Location {
        let generated = self.units.generated.get(&location.path);
        let written = generated.and_then(|it| it.locate(location.span, &|path| self.source(path)));
        written.unwrap_or(location)
    }

    /// Whether only Terragrunt reads a file.
    pub(crate) fn is_terragrunt_file(&self, path: &Path) -> bool {
        may_be_terragrunt_file(file_name(path))
            && *path != *self.root.join(WORKSPACE_FILE)
            && !self.sources.is_passed(path)
            && self.github().of_file(path).is_none()
    }

    /// The units whose evaluation has looked at a path, sorted.
    pub(crate) fn units_reading(&self, path: &Path) -> impl Iterator<Item = (StackId, &Arc<Unit>)> {
        let stacks = self.stacks.iter_lazy().take_while(|_| self.units.is_used);
        let units = stacks.filter_map(|stack| Some((stack.id, stack.unit.as_ref()?)));
        units.filter(move |(_, unit)| unit.reads(path))
    }

    /// The stack files, and the blocks in them, whose units are not known.
    pub(crate) fn unread_stack_files(&self) -> &[Location] {
        &self.units.unread_stacks
    }

    /// The files that Terragrunt must parse, and cannot.
    pub(crate) fn broken_terragrunt_files(&self) -> &BTreeMap<Arc<Path>, BrokenFile> {
        &self.units.broken_files
    }

    /// A unit as it would be after an edit of one file.
    pub(crate) fn unit_with_file(&self, unit: &Unit, file: &Arc<ConfigFile>) -> Option<Arc<Unit>> {
        self.units.files.evaluate_with(&self.root, unit, file)
    }
}
