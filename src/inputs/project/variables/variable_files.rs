//! The `.tfvars` files of a workspace, and which of them reach a stack.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

pub use crate::config::is_variables_file;
use crate::config::{ConfigFile, Module};
use crate::terragrunt::Unit;
use gantrycd_base::files::file_name;
use imbl::{HashMap, HashSet, OrdMap};

use super::layers::VariableLayer;
use crate::project::{StackDefinition, Workspace};

/// All `.tfvars` files of a workspace. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct VariableFiles {
    /// By directory, in the order in which Terraform reads them. Later files override earlier ones.
    automatic: HashMap<Arc<Path>, Vec<Arc<ConfigFile>>>,
    /// Directories with an unreadable file that Terraform would read.
    unreadable_directories: HashSet<Arc<Path>>,
    /// Files that count only if the user passes them with `-var-file`.
    manual: OrdMap<Arc<Path>, Arc<ConfigFile>>,
    /// The directories from each such file up to the nearest configuration, and whether each has one.
    manual_directories: HashMap<Arc<Path>, bool>,
    /// The variables that these files set, and how often, by the nearest configuration at or above them.
    manual_names: HashMap<Option<Arc<Path>>, HashMap<Box<str>, usize>>,
    /// Such files that cannot be read, or that git-crypt has locked.
    unread: Vec<Arc<Path>>,
}

impl VariableFiles {
    pub(crate) fn new(workspace: &Workspace) -> Self {
        let mut files = Self::default();
        for (path, tracked) in &workspace.config_files {
            let name = file_name(path);
            if !is_variables_file(name) {
                continue;
            }
            let Some(directory) = path.parent() else {
                continue;
            };
            match (load_order(name), tracked.file()) {
                (Some(_), Some(file)) => {
                    let automatic = files.automatic.entry(directory.into()).or_default();
                    automatic.push(file.clone());
                }
                (Some(_), None) => _ = files.unreadable_directories.insert(directory.into()),
                (None, Some(file)) => {
                    for above in directory
                        .ancestors()
                        .take_while(|it| it.starts_with(workspace.top_of(directory)))
                    {
                        let known = files.manual_directories.entry(above.into());
                        if *known.or_insert_with(|| workspace.has_module_in(above)) {
                            break;
                        }
                    }
                    files.insert_manual(file);
                }
                (None, None) if tracked.is_encrypted || tracked.problem.is_some() => {
                    files.unread.push(path.clone())
                }
                (None, None) => {}
            }
        }
        // The files are already sorted by name, and this sort is stable.
        for (_, automatic) in files.automatic.iter_mut() {
            automatic.sort_by_key(|file| load_order(file_name(&file.path)));
        }
        files
    }

    /// Replaces the text of a known file. Returns the variables that the files for `-var-file` start or
    /// stop setting.
    pub(super) fn replace(&mut self, file: &Arc<ConfigFile>) -> Vec<Box<str>> {
        if self.manual.contains_key(&file.path) {
            return self.insert_manual(file);
        }
        let beside = file.path.parent().and_then(|it| self.automatic.get_mut(it));
        if let Some(known) = beside.into_iter().flatten().find(|it| it.path == file.path) {
            *known = file.clone();
        }
        Vec::new()
    }

    fn insert_manual(&mut self, file: &Arc<ConfigFile>) -> Vec<Box<str>> {
        let owner = file
            .path
            .ancestors()
            .skip(1)
            .find(|it| self.manual_directories.get(*it) == Some(&true));
        let counts = self.manual_names.entry(owner.map(Arc::from)).or_default();
        let mut changed = Vec::new();
        for name in variable_names(file) {
            let count = counts.entry(name.clone()).or_default();
            *count += 1;
            changed.extend((*count == 1).then_some(name));
        }
        let old = self.manual.insert(file.path.clone(), file.clone());
        for name in old.iter().flat_map(|old| variable_names(old)) {
            counts[&name] -= 1;
            if counts[&name] == 0 {
                counts.remove(&name);
                changed.push(name);
            }
        }
        changed
    }

    /// Whether a directory with files for `-var-file` has got or lost its configuration.
    pub(super) fn has_other_owner(&self, workspace: &Workspace, directory: &Path) -> bool {
        let had_module = self.manual_directories.get(directory);
        had_module.is_some_and(|had| *had != workspace.has_module_in(directory))
    }

    pub(crate) fn find(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let automatic = self.automatic.get(path.parent()?).into_iter().flatten();
        automatic
            .chain(self.manual.get(path))
            .find(|file| *file.path == *path)
    }

    /// The layers of the files that Terraform reads by itself in a directory.
    pub(super) fn automatic_layers(&self, directory: &Path) -> Vec<VariableLayer> {
        if self.unreadable_directories.contains(directory) {
            return vec![VariableLayer::Unreadable];
        }
        let files = self.automatic.get(directory).into_iter().flatten();
        files.flat_map(|it| VariableLayer::from_file(it)).collect()
    }

    /// The variables that these files set.
    pub(super) fn automatic_names(&self, directory: &Path) -> Vec<Box<str>> {
        let files = self.automatic.get(directory).into_iter().flatten();
        files.flat_map(|it| variable_names(it)).collect()
    }

    /// The files for `-var-file` at or below a path.
    fn manual_below<'a>(&'a self, path: &Path) -> impl Iterator<Item = &'a Arc<ConfigFile>> {
        let following = self
            .manual
            .range::<_, Path>((Bound::Included(path), Bound::Unbounded));
        following
            .map(|(_, file)| file)
            .take_while(move |file| file.path.starts_with(path))
    }

    /// Builds the layer that makes the variables in a unit's unused variable files unknown. The
    /// user may pass the files beside a unit that Terragrunt does not read by itself.
    pub(super) fn manual_layer_of_unit(&self, unit: &Unit) -> VariableLayer {
        let beside = self
            .manual_below(&unit.directory)
            .filter(|it| !unit.uses(it));
        VariableLayer::Unknown(beside.flat_map(|it| variable_names(it)).collect())
    }

    /// The layers for a stack without `var_files`. The user probably passes files below its
    /// directory, and may pass any other, except those in the directory of another stack.
    pub(super) fn manual_layers(
        &self,
        stack: &StackDefinition,
        root: &Module,
    ) -> Vec<VariableLayer> {
        let directory: &Path = &stack.directory;
        let below = self
            .manual_below(directory)
            .flat_map(|it| variable_names(it));
        // Such a file can be a sample. A state can then confirm the value that Terraform loads by itself.
        let automatic = self.automatic_names(directory);
        let (uncertain, unknown) =
            below.partition(|name| stack.state.is_some() && automatic.contains(name));
        let names = root.variables.names();
        let owners = directory
            .ancestors()
            .map(|it| Some(it.into()))
            .chain([None]);
        let counts: Vec<_> = owners
            .filter_map(|owner| self.manual_names.get(&owner))
            .collect();
        let elsewhere = names.filter(|name| counts.iter().any(|it| it.contains_key(*name)));
        let mut layers = vec![
            VariableLayer::Unknown(unknown),
            VariableLayer::MayOverride(uncertain),
            VariableLayer::MayOverride(elsewhere.map(Box::from).collect()),
        ];
        if self.unread.iter().any(|it| it.starts_with(directory)) {
            layers.push(VariableLayer::Unreadable);
        }
        layers
    }
}

fn variable_names(file: &ConfigFile) -> Vec<Box<str>> {
    let body = file.top_level();
    body.attributes
        .iter()
        .map(|it| it.name.text.as_str().into())
        .collect()
}

/// Whether a `.tfvars` file may set variables of a stack. Terraform loads some files automatically.
/// Without `var_files`, the user may pass any file below the stack.
pub fn may_set_variables(stack: &StackDefinition, path: &Path) -> bool {
    let name = file_name(path);
    let is_automatic = is_loaded_automatically(path) && path.parent() == Some(&stack.directory);
    is_automatic
        || is_variables_file(name)
            && stack.var_files.is_none()
            && path.starts_with(&stack.directory)
}

/// Whether Terraform reads a file with this name by itself, if it is in the stack's directory.
pub fn is_loaded_automatically(path: &Path) -> bool {
    load_order(file_name(path)).is_some()
}

/// The load order of the files that Terraform reads without `-var-file`: `terraform.tfvars`,
/// `terraform.tfvars.json`, then the others by name. `None` for other files.
pub(super) fn load_order(name: &str) -> Option<u8> {
    match name {
        "terraform.tfvars" => Some(0),
        "terraform.tfvars.json" => Some(1),
        name if name.ends_with(".auto.tfvars") || name.ends_with(".auto.tfvars.json") => Some(2),
        _ => None,
    }
}
