//! Indexes a workspace's `.tfvars` files and decides which of them affect each stack.
//!
//! Terraform loads `terraform.tfvars` and `*.auto.tfvars` *automatically*, so their values are
//! known. Other files, such as `prod.tfvars`, are *manual*: they only apply if passed with
//! `-var-file`. Unless the `var_files` setting says which ones are passed, the variables they set
//! are treated as unknown or uncertain.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

pub use crate::config::is_variables_file;
use crate::config::{ConfigFile, Module};
use crate::terragrunt::Unit;
use gantrycd_base::files::file_name;
use imbl::{HashMap, HashSet, OrdMap};

use super::layers::VariableLayer;
use crate::project::loading::missing_content::Encryption;
use crate::project::{StackDefinition, Workspace};

/// All the `.tfvars` files in a workspace. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct VariableFiles {
    /// The automatically loaded files in each directory, in Terraform's load order. Later files
    /// override earlier ones.
    automatic: HashMap<Arc<Path>, Vec<Arc<ConfigFile>>>,
    /// The directories in which an automatically loaded file couldn't be read.
    unreadable_directories: HashSet<Arc<Path>>,
    /// The files that only apply if the user passes them with `-var-file`.
    manual: OrdMap<Arc<Path>, Arc<ConfigFile>>,
    /// The directories from each manual file up to the nearest one that contains a module, and
    /// whether each contains one.
    manual_directories: HashMap<Arc<Path>, bool>,
    /// How many manual files set each variable, grouped by the nearest module directory at or above
    /// the file. The key is `None` for files outside any module.
    manual_names: HashMap<Option<Arc<Path>>, HashMap<Box<str>, usize>>,
    /// The manual files that are unreadable or locked by git-crypt.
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
                        .take_while(|it| it.starts_with(workspace.top_directory_of(directory)))
                    {
                        let known = files.manual_directories.entry(above.into());
                        if *known.or_insert_with(|| workspace.has_module_in(above)) {
                            break;
                        }
                    }
                    files.insert_manual(file);
                }
                // SOPS files hold secrets, which have no other known value to override.
                (None, None) if tracked.encryption == Some(Encryption::Sops) => {}
                (None, None) if tracked.encryption.is_some() || tracked.problem.is_some() => {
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

    /// Replaces the contents of a known file. For a manual file, returns the variables that were
    /// added to or removed from `manual_names` as a result.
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

    /// Whether `directory` has gained or lost its module, in a way that changes which module the
    /// manual files at or below it belong to.
    pub(super) fn has_other_owner(&self, workspace: &Workspace, directory: &Path) -> bool {
        let had_module = self.manual_directories.get(directory);
        had_module.is_some_and(|had| *had != workspace.has_module_in(directory))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        self.manual
            .values()
            .chain(self.automatic.values().flatten())
    }

    /// Whether a file in or below `directory` couldn't be read.
    pub(super) fn has_unread_below(&self, directory: &Path) -> bool {
        let mut unread = self.unread.iter().chain(&self.unreadable_directories);
        unread.any(|it| it.starts_with(directory))
    }

    pub(crate) fn find(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let automatic = self.automatic.get(path.parent()?).into_iter().flatten();
        automatic
            .chain(self.manual.get(path))
            .find(|file| *file.path == *path)
    }

    /// Builds the layers for the files that Terraform loads automatically from `directory`.
    pub(super) fn automatic_layers(&self, directory: &Path) -> Vec<VariableLayer> {
        if self.unreadable_directories.contains(directory) {
            return vec![VariableLayer::Unreadable];
        }
        let files = self.automatic.get(directory).into_iter().flatten();
        files.flat_map(|it| VariableLayer::from_file(it)).collect()
    }

    /// Lists the variables set by the automatically loaded files in `directory`.
    pub(super) fn automatic_names(&self, directory: &Path) -> Vec<Box<str>> {
        let files = self.automatic.get(directory).into_iter().flatten();
        files.flat_map(|it| variable_names(it)).collect()
    }

    /// Iterates over the manual (`-var-file`) files at or below `path`.
    fn manual_below<'a>(&'a self, path: &Path) -> impl Iterator<Item = &'a Arc<ConfigFile>> {
        let following = self
            .manual
            .range::<_, Path>((Bound::Included(path), Bound::Unbounded));
        following
            .map(|(_, file)| file)
            .take_while(move |file| file.path.starts_with(path))
    }

    /// Builds a layer for the manual files under a unit's directory that Terragrunt doesn't use.
    /// The user might still pass them, so the variables they set become unknown.
    pub(super) fn manual_layer_of_unit(&self, unit: &Unit) -> VariableLayer {
        let beside = self
            .manual_below(&unit.directory)
            .filter(|it| !unit.uses(it));
        VariableLayer::Unknown(beside.flat_map(|it| variable_names(it)).collect())
    }

    /// Builds the layers for a stack without a `var_files` setting.
    ///
    /// The user probably passes the files under the stack's directory, so the variables they set
    /// become unknown. Files elsewhere might be passed too, which only makes their variables
    /// uncertain. Files that belong to an unrelated module's directory are ignored.
    pub(super) fn manual_layers(
        &self,
        stack: &StackDefinition,
        root: &Module,
    ) -> Vec<VariableLayer> {
        let directory: &Path = &stack.directory;
        let below = self
            .manual_below(directory)
            .flat_map(|it| variable_names(it));
        // A manual file may just be a sample. If an automatically loaded file sets the same
        // variable, keep that value as uncertain so that the state can confirm it.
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

pub(super) fn variable_names(file: &ConfigFile) -> Vec<Box<str>> {
    let body = file.top_level();
    body.attributes
        .iter()
        .map(|it| it.name.text.as_str().into())
        .collect()
}

/// Whether the `.tfvars` file at `path` might set a stack's variables, either because Terraform
/// loads it automatically, or because it is under the stack's directory and `var_files` isn't set.
pub fn may_set_variables(stack: &StackDefinition, path: &Path) -> bool {
    let name = file_name(path);
    let is_automatic = is_loaded_automatically(path) && path.parent() == Some(&stack.directory);
    is_automatic
        || is_variables_file(name)
            && stack.var_files.is_none()
            && path.starts_with(&stack.directory)
}

/// Whether Terraform automatically loads a file with this name from the root module's directory.
pub fn is_loaded_automatically(path: &Path) -> bool {
    load_order(file_name(path)).is_some()
}

/// Ranks the files that Terraform loads without `-var-file`: first `terraform.tfvars`, then
/// `terraform.tfvars.json`, then the `*.auto.tfvars` files, which share a rank and load in name
/// order. Returns `None` for other files.
pub(super) fn load_order(name: &str) -> Option<u8> {
    match name {
        "terraform.tfvars" => Some(0),
        "terraform.tfvars.json" => Some(1),
        name if name.ends_with(".auto.tfvars") || name.ends_with(".auto.tfvars.json") => Some(2),
        _ => None,
    }
}
