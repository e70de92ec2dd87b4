//! Sets up a module to be evaluated without any caller, for features that must work on a block
//! even if no stack uses it.
//!
//! Everything that a caller would supply is unknown, including the variables that have defaults, so
//! the results hold for any caller.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::relative;

use super::called_modules::AvailableModules;
use super::completeness::{Completeness, Extent};
use crate::config::{MissingFiles, Module};
use crate::github::inputs::SiblingStacks;
use crate::packages::PackageStore;
use crate::project::{
    DEFAULT_WORKSPACE, InputVariables, ModuleTree, StackDefinition, StackId, StackInput,
    StackOrigin,
};
use crate::settings::{Settings, StackScopes, Tool};

/// Builds the input of a stand-in stack that consists of `module` alone. It must not be added to a
/// snapshot. `root` is the root of the workspace.
pub fn lone_module_input(module: &Arc<Module>, root: &Path) -> StackInput {
    let name = relative(root, &module.directory);
    let definition = StackDefinition {
        id: StackId::new(&name),
        origin: StackOrigin::Directory(name.clone()),
        name,
        workspace: DEFAULT_WORKSPACE.into(),
        is_declared: false,
        directory: module.directory.clone(),
        root_module: Some(module.directory.clone()),
        unit: None,
        backend_files: Box::default(),
        backend_arguments: Default::default(),
        var_files: None,
        siblings: SiblingStacks::None,
        state: None,
        absent_state: None,
        foreign_state: None,
        unreadable: Vec::new(),
        plan: None,
        rejected_plan: None,
        published: None,
        assumed: None,
    };
    let no_modules = AvailableModules {
        modules: &HashMap::new(),
        manifest: None,
        packages: &PackageStore::default(),
    };
    let (variables, scopes) = (InputVariables::default(), StackScopes::default());
    let settings = Settings::default();
    let mut completeness = Completeness::new(
        &definition,
        Some(module),
        None,
        &variables,
        &settings,
        &scopes,
    );
    // The caller's files choose the backend, and with it `terraform.workspace`.
    completeness.files = Extent::Partial(MissingFiles::Unreadable);
    StackInput {
        definition: Arc::new(definition),
        tree: Some(ModuleTree::new(module, &no_modules, Tool::Tofu, None).into()),
        backend: None,
        state_selection: Default::default(),
        completeness,
        schemas: Box::default(),
        input_variables: Arc::new(variables),
        external_files: Arc::default(),
        readable_states: Default::default(),
        address_outputs: None,
        read_values: None,
        root: root.into(),
        tool_setting: None,
        overlay: Default::default(),
        read_log: Default::default(),
        scopes,
    }
}
