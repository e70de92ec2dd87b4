//! The `.tfvars` files of a workspace, and which of them reach a stack.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use crate::base::files::file_name;
pub(crate) use crate::inputs::config::is_variables_file;
use crate::inputs::config::{ConfigFile, Module};
use crate::inputs::terragrunt::Unit;

use super::layers::VariableLayer;
use crate::inputs::project::{StackDefinition, Workspace};

/// All `.tfvars` files of a workspace.
#[derive(Clone, Default)]
pub(super) struct VariableFiles {
    /// By directory, in the order in which Terraform reads them. Later files override earlier ones.
    automatic: HashMap<Arc<Path>, Vec<Arc<ConfigFile>>>,
    /// Directories with an unreadable file that Terraform would read.
    unreadable_directories: HashSet<Arc<Path>>,
    /// Files that count only if the user passes them with `-var-file`.
    manual: Vec<Arc<ConfigFile>>,
    /// The variables that these files set.
    manual_names: HashSet<Box<str>>,
    /// Such files that git-crypt has locked.
    encrypted: Vec<Arc<Path>>,
}

impl VariableFiles {
    pub(crate) fn new(workspace: &Workspace) -> Self {
        let mut files = Self::default();
        for (path, tracked) in &workspace.config_files {
            let name = file_name(path);
            let Some(directory) = path.parent().filter(|_| is_variables_file(name)) else {
                continue;
            };
            match (load_order(name), tracked.file()) {
                (Some(_), Some(file)) => {
                    let automatic = files.automatic.entry(directory.into()).or_default();
                    automatic.push(file.clone());
                }
                (Some(_), None) => _ = files.unreadable_directories.insert(directory.into()),
                (None, Some(file)) => {
                    files.manual.push(file.clone());
                    files.manual_names.extend(variable_names(file));
                }
                (None, None) if tracked.is_encrypted => files.encrypted.push(path.clone()),
                (None, None) => {}
            }
        }
        // The files are already sorted by name, and this sort is stable.
        for automatic in files.automatic.values_mut() {
            automatic.sort_by_key(|file| load_order(file_name(&file.path)));
        }
        files
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Arc<ConfigFile>> {
        self.automatic
            .values_mut()
            .flatten()
            .chain(&mut self.manual)
    }

    pub(crate) fn find(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        let automatic = self.automatic.get(path.parent()?).into_iter().flatten();
        automatic
            .chain(&self.manual)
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

    /// The user may pass the files beside a unit that Terragrunt does not read by itself.
    pub(super) fn manual_layer_of_unit(&self, unit: &Unit) -> VariableLayer {
        let manual = self.manual.iter();
        let beside = manual.filter(|it| it.path.starts_with(&unit.directory) && !unit.uses(it));
        VariableLayer::Unknown(beside.flat_map(|it| variable_names(it)).collect())
    }

    /// The layers for a stack without `var_files`. The user probably passes files below its
    /// directory, and may pass any other.
    pub(super) fn manual_layers(&self, directory: &Path, root: &Module) -> Vec<VariableLayer> {
        let below = self
            .manual
            .iter()
            .filter(|it| it.path.starts_with(directory));
        let names = root.variables.names();
        let elsewhere = names.filter(|name| self.manual_names.contains(*name));
        let mut layers = vec![
            VariableLayer::Unknown(below.flat_map(|it| variable_names(it)).collect()),
            VariableLayer::MayOverride(elsewhere.map(Box::from).collect()),
        ];
        if self.encrypted.iter().any(|it| it.starts_with(directory)) {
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
pub(crate) fn may_set_variables(stack: &StackDefinition, path: &Path) -> bool {
    let name = file_name(path);
    let is_automatic = is_loaded_automatically(path) && path.parent() == Some(&stack.directory);
    is_automatic
        || is_variables_file(name)
            && stack.var_files.is_none()
            && path.starts_with(&stack.directory)
}

/// Whether Terraform reads a file with this name by itself, if it is in the stack's directory.
pub(crate) fn is_loaded_automatically(path: &Path) -> bool {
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
