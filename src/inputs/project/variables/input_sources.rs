//! Resolves a discovered stack (`StackDefinition`) into everything needed to plan it
//! (`StackInput`), chiefly its effective backend and the values of its root variables.
//!
//! Each source of values contributes *layers* that override the earlier ones. From lowest to
//! highest precedence, they are Terragrunt `inputs`, `TF_VAR_NAME` in workflows, automatically
//! loaded `.tfvars` files or Terragrunt's overrides, HCP Terraform variables, command-line options,
//! and our own settings.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::ReadLog;
use gantrycd_language::eval::{Value, ValueEntry, ValueOrigin};
use imbl::HashMap;

use crate::config::{BackendConfig, ConfigFile, Module, StaticScope};
use crate::github::inputs::WorkflowInputs;
use crate::github::repository::GithubRepositories;
use crate::project::loading::layout::WorkspaceLayout;
use crate::settings::{Settings, WorkspaceFile};

use super::external_files::find_external_files;
use super::layers::{InputVariables, VariableLayer};
use super::unit_variables::UnitLayers;
use super::variable_files::VariableFiles;
use super::workflow_inputs::entry_values;
use crate::project::states::state_selection::StateSelection;
use crate::project::{
    Completeness, ModuleTree, ReadableStates, StackDefinition, StackInput, Workspace, is_same_arc,
};

/// The files and settings outside modules that supply stacks with their inputs.
#[derive(Clone, Default)]
pub struct InputSources {
    /// The workspace root.
    root: Option<Arc<Path>>,
    pub workspace_file: WorkspaceFile,
    pub layout: Arc<WorkspaceLayout>,
    pub github: Arc<GithubRepositories>,
    variable_files: VariableFiles,
    /// The backend files, `var_files` and provider files that could be read.
    passed_files: HashMap<Arc<Path>, Arc<ConfigFile>>,
    pub provider_files: Arc<[PathBuf]>,
    /// The `provider_files` patterns that match no file.
    pub missing_provider_files: Arc<[String]>,
    editor_values: Arc<[ValueEntry]>,
}

impl InputSources {
    pub fn new(workspace: &Workspace, github: Arc<GithubRepositories>) -> Self {
        let passed = workspace
            .listing
            .passed_files
            .paths
            .iter()
            .filter_map(|path| workspace.config_files.get(&**path)?.file());
        Self {
            root: Some(workspace.root.clone()),
            workspace_file: workspace.workspace_file.clone(),
            layout: workspace.layout.clone().into(),
            github,
            variable_files: VariableFiles::new(workspace),
            passed_files: passed.map(|it| (it.path.clone(), it.clone())).collect(),
            provider_files: workspace
                .listing
                .passed_files
                .provider_files
                .iter()
                .cloned()
                .collect(),
            missing_provider_files: workspace.listing.passed_files.missing_provider_files[..]
                .into(),
            editor_values: workspace.editor_variables.clone(),
        }
    }

    pub(super) fn variable_files(&self) -> &VariableFiles {
        &self.variable_files
    }

    /// Whether a variable file in or below `directory` couldn't be read.
    pub fn has_unread_variables(&self, directory: &Path) -> bool {
        self.variable_files.has_unread_below(directory)
    }

    /// Whether creating or deleting the module file at `path` changes which stack the nearby
    /// `-var-file` files are attributed to.
    pub fn has_other_owner(&self, workspace: &Workspace, path: &Path) -> bool {
        let directory = path.parent();
        directory.is_some_and(|it| self.variable_files.has_other_owner(workspace, it))
    }

    /// Whether `path` is a readable backend file, provider file or one of the `var_files`.
    pub fn is_passed(&self, path: &Path) -> bool {
        self.passed_files.contains_key(path)
    }

    /// Returns a copy in which `file` replaces the known version of a variable or backend file.
    pub fn with_file(&self, file: &Arc<ConfigFile>) -> Self {
        let mut other = self.clone();
        other.replace_file(file);
        other
    }

    /// Whether `path` is one of the loaded variable files or passed files, such as a backend file.
    pub fn has_file(&self, path: &Path) -> bool {
        self.is_passed(path) || self.variable_files.find(path).is_some()
    }

    /// Replaces the contents of an [already loaded](Self::has_file) file. Returns the variables
    /// that `-var-file` files start or stop setting. This can affect any stack, because the user
    /// might pass the file there.
    pub fn replace_file(&mut self, file: &Arc<ConfigFile>) -> Vec<Box<str>> {
        if let Some(known) = self.passed_files.get_mut(&file.path) {
            *known = file.clone();
        }
        self.variable_files.replace(file)
    }

    /// Resolves a stack's inputs. `tree` is its module tree, if it has configuration.
    pub fn resolve(
        &self,
        workspace: &Workspace,
        stack: Arc<StackDefinition>,
        tree: Option<Arc<ModuleTree>>,
    ) -> StackInput {
        let settings = &self.workspace_file.at(&stack.directory).settings;
        let repositories = workspace.repositories();
        let root = workspace.top_directory_of(&stack.directory);
        let module = tree.as_ref().map(|tree| &**tree.root_module());
        let backend = module.and_then(|it| self.backend(&stack, it));
        let stack = stack
            .with_backend(backend.as_deref(), root)
            .reject_mismatched_plan(tree.as_deref(), backend.as_deref());
        let variables = module.map(|it| self.variables(&stack, it, backend.as_deref()));
        let variables = variables.unwrap_or_default();
        let github = self.github.applying(&stack.directory);
        let scopes = stack.scopes(settings);
        let modules = tree.iter().flat_map(|it| it.distinct_modules());
        let links = (modules.flat_map(|it| &it.files).map(|it| &it.path))
            .filter(|path| workspace.listing.symlinks.contains_key(&***path));
        StackInput {
            external_files: find_external_files(root, &workspace.overlay, &variables, links),
            state_selection: StateSelection::new(workspace, github, &stack, backend.as_deref()),
            completeness: Completeness::new(
                &stack,
                module,
                backend.as_deref(),
                &variables,
                settings,
                &scopes,
            ),
            schemas: workspace.schemas.for_directory(
                [root, repositories.store_root_of(root, &stack.directory)],
                &stack.directory,
            ),
            input_variables: Arc::new(variables),
            readable_states: ReadableStates::default(),
            address_outputs: None,
            read_values: None,
            root: root.into(),
            tool_setting: stack.tool_setting(settings),
            overlay: workspace.overlay.clone(),
            read_log: ReadLog::default(),
            scopes,
            definition: stack,
            backend,
            tree,
        }
    }

    /// Resolves a stack's inputs again after an edit that affects neither its state nor its
    /// settings, reusing the rest of `old`.
    pub fn resolve_again(
        &self,
        old: &StackInput,
        stack: StackDefinition,
        tree: ModuleTree,
    ) -> StackInput {
        let backend = self.backend(&stack, tree.root_module());
        let mut variables = self.variables(&stack, tree.root_module(), backend.as_deref());
        variables.confirm_defaults(&old.input_variables.used_defaults);
        let known = old.external_files.iter();
        StackInput {
            external_files: find_external_files(&old.root, &old.overlay, &variables, known),
            definition: Arc::new(stack),
            tree: Some(Arc::new(tree)),
            backend,
            input_variables: Arc::new(variables),
            address_outputs: None,
            read_values: None,
            ..old.clone()
        }
    }

    /// Resolves the inputs of one of a stack's environments, as if `var_files` listed `files`. With
    /// `None`, that setting stays as it is. The result has no state, since the stack's own may
    /// belong to another environment.
    pub fn resolve_environment(
        &self,
        stack: &StackInput,
        files: Option<&[Arc<Path>]>,
    ) -> StackInput {
        let definition = StackDefinition {
            var_files: files.map(Box::from).or_else(|| stack.var_files.clone()),
            state: None,
            published: None,
            assumed: None,
            ..StackDefinition::clone(stack)
        };
        let (module, backend) = (stack.module().map(|it| &**it), stack.backend.as_deref());
        let mut variables = module.map_or_default(|it| self.variables(&definition, it, backend));
        variables.assumed_workspace = stack.known_workspace().map(Box::from);
        let settings = &self.workspace_file.at(&stack.directory).settings;
        let known = stack.external_files.iter();
        StackInput {
            external_files: find_external_files(&stack.root, &stack.overlay, &variables, known),
            completeness: Completeness::new(
                &definition,
                module,
                backend,
                &variables,
                settings,
                &stack.scopes,
            ),
            definition: Arc::new(definition),
            input_variables: Arc::new(variables),
            ..stack.clone()
        }
    }

    /// Returns the stack's effective backend. This is either the one Terragrunt configures, or the
    /// backend block merged with the stack's backend files and the arguments from the settings.
    fn backend(&self, stack: &StackDefinition, root: &Module) -> Option<Arc<BackendConfig>> {
        if let Some(unit) = &stack.unit
            && !is_same_arc(unit.backend.as_ref(), root.backend().map(|it| &it.config))
        {
            return unit.backend.clone();
        }
        let mut config = self.evaluate_backend(stack, root)?;
        stack.add_backend_options(&mut config, |path| {
            self.passed_files.get(path).map(|it| &**it)
        });
        Some(config)
    }

    /// Evaluates the stack's backend block, substituting any variables that it uses.
    ///
    /// Unconfirmed defaults and overridable values are treated as unknown if the stack is one
    /// environment of its directory (`DIRECTORY@NAME`), or if another source might override any of
    /// its variables.
    fn evaluate_backend(
        &self,
        stack: &StackDefinition,
        root: &Module,
    ) -> Option<Arc<BackendConfig>> {
        let backend = root.backend()?;
        if !backend.config.has_unknown_arguments() {
            return Some(backend.config.clone());
        }
        let mut variables = self.variables(stack, root, Some(&backend.config));
        if stack.origin.suffix().is_some() || variables.has_overridable_values() {
            variables = variables.without_defaults(root);
        }
        let input = |name: &str| variables.input(name);
        Some(backend.evaluate(&StaticScope::new(root, &input)).into())
    }

    /// Computes the values of a stack's root variables by merging all sources in order of
    /// precedence.
    pub fn variables(
        &self,
        stack: &StackDefinition,
        root: &Module,
        backend: Option<&BackendConfig>,
    ) -> InputVariables {
        let workflows = self.workflow_inputs(stack).unwrap_or_default();
        let (inputs, files) = match &stack.unit {
            Some(unit) => {
                let layers = UnitLayers {
                    unit,
                    module: root,
                    root: self.root.as_deref().unwrap_or(&stack.directory),
                };
                (layers.inputs(), layers.overrides())
            }
            None => (
                Vec::new(),
                self.variable_files.automatic_layers(&stack.directory),
            ),
        };
        let layers = [
            inputs,
            environment_layers(root, &workflows),
            files,
            self.service_layers(stack, backend),
            self.command_line_layers(stack, root, workflows),
            self.settings_layers(stack, root),
        ];
        InputVariables::new(root, layers.into_iter().flatten().collect())
    }

    fn workflow_inputs(&self, stack: &StackDefinition) -> Option<WorkflowInputs> {
        let repository = self.github.applying(&stack.directory)?;
        let has_var_files = stack.var_files.is_some();
        Some(repository.inputs(&stack.as_applied(), has_var_files, |it| {
            self.variable_files.find(it)
        }))
    }

    /// Accounts for HCP Terraform workspace variables, which we can't see. They override
    /// automatically loaded files, but not the command line.
    fn service_layers(
        &self,
        stack: &StackDefinition,
        backend: Option<&BackendConfig>,
    ) -> Vec<VariableLayer> {
        if !backend.is_some_and(BackendConfig::is_cloud) {
            return Vec::new();
        }
        let names = self.variable_files.automatic_names(&stack.directory);
        vec![VariableLayer::MayOverride(names)]
    }

    /// Builds the layers for the `-var-file` and `-var` options.
    fn command_line_layers(
        &self,
        stack: &StackDefinition,
        root: &Module,
        workflows: WorkflowInputs,
    ) -> Vec<VariableLayer> {
        let mut layers = Vec::new();
        if workflows
            .unknown_sources
            .iter()
            .any(|it| it.overrides_files())
        {
            layers.push(VariableLayer::Unreadable);
        }
        layers.push(VariableLayer::Unknown(
            workflows.set_by_files.into_iter().collect::<Vec<_>>(),
        ));
        match (&stack.var_files, &stack.unit) {
            (None, None) => layers.extend(self.variable_files.manual_layers(stack, root)),
            (None, Some(unit)) => layers.push(self.variable_files.manual_layer_of_unit(unit)),
            (Some(_), _) => {}
        }
        for path in stack.var_files.iter().flatten() {
            match (self.passed_files.get(path)).or_else(|| self.variable_files.find(path)) {
                Some(file) => layers.extend(VariableLayer::from_file(file)),
                None => layers.push(VariableLayer::Unreadable),
            }
        }
        layers.push(VariableLayer::Unknown(
            workflows.overridden.into_iter().collect::<Vec<_>>(),
        ));
        if workflows.may_have_untraced_inputs {
            layers.push(VariableLayer::MayOverride(
                root.variables.names().map(Box::from).collect(),
            ));
        }
        layers
    }

    /// Builds the layers for our own settings, from lowest to highest precedence: the values in
    /// `gantrycd.hcl` for all stacks, the editor's settings, and the stack's own block. A nested
    /// repository's file follows in the same order.
    fn settings_layers(&self, stack: &StackDefinition, root: &Module) -> Vec<VariableLayer> {
        let file = self.workspace_file.at(&stack.directory);
        let mut layers = Vec::new();
        if file.is_unread() || self.workspace_file.is_unread() {
            layers.push(VariableLayer::Unreadable);
        }
        for settings in file.settings.layers().rev() {
            let shared = &settings.file_variables.for_all_stacks;
            layers.extend(shared.iter().flat_map(VariableLayer::from_object));
            // Don't repeat the editor's layer for a nested file without shared values, or it would
            // override an outer `stack` block.
            if settings.outer.is_none() || !shared.is_empty() {
                layers.push(self.editor_layer(root));
            }
            let own = stack.own_variables(settings).iter();
            layers.extend(own.flat_map(VariableLayer::from_object));
        }
        layers
    }

    fn editor_layer(&self, root: &Module) -> VariableLayer {
        let values = self.editor_values.iter().filter_map(|entry| {
            let variable = root.variables.get(&entry.key)?;
            // The value isn't written in any file, so findings point at the variable's declaration.
            let origin = ValueOrigin::computed(variable.base().header_location());
            let value = entry
                .value
                .map_all(&mut |it| it.with_origin(origin.clone()));
            Some((Box::from(&*entry.key), value))
        });
        VariableLayer::Values(values.collect())
    }
}

impl StackInput {
    /// Returns a copy that takes its `scopes` from different settings.
    pub fn with_scopes_of(&self, settings: &Settings) -> Self {
        let scopes = self.definition.scopes(settings);
        Self {
            completeness: Completeness::new(
                self,
                self.tree.as_ref().map(|tree| &**tree.root_module()),
                self.backend.as_deref(),
                &self.input_variables,
                settings,
                &scopes,
            ),
            scopes,
            ..self.clone()
        }
    }
}

impl StackDefinition {
    /// Merges the stack's backend files into `backend`, followed by the arguments from the
    /// settings. `find_file` looks up a backend file by path.
    pub(crate) fn add_backend_options<'a>(
        &self,
        backend: &mut Arc<BackendConfig>,
        find_file: impl Fn(&Path) -> Option<&'a ConfigFile>,
    ) {
        for path in &self.backend_files {
            Arc::make_mut(backend).add_file(find_file(path));
        }
        for (name, value) in &self.backend_arguments {
            Arc::make_mut(backend).add_argument(name, value.as_deref());
        }
    }

    /// Returns the `variables` set by the `stack` blocks in `gantrycd.hcl` that apply to this
    /// stack.
    pub fn own_variables<'a>(&self, settings: &'a Settings) -> &'a [Value] {
        let block = self.origin.find_block(&settings.stack);
        let name = settings.stack.local_name(&self.name);
        let label = block.map_or(&*name, |block| &block.label);
        settings.file_variables.for_label(label)
    }
}

/// Builds the layers for the `TF_VAR_NAME` environment variables that workflows set.
fn environment_layers(root: &Module, workflows: &WorkflowInputs) -> Vec<VariableLayer> {
    let mut layers = Vec::new();
    if root.missing_files.is_some() || !workflows.unknown_sources.is_empty() {
        layers.push(VariableLayer::Unreadable);
    }
    layers.push(VariableLayer::Values(entry_values(root, workflows)));
    layers
}
