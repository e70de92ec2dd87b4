//! Everything that the analysis knows about a repository on GitHub: its settings file, its
//! workflows, and the cache.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_language::eval::Location;

use crate::config::ConfigFile;

use super::cache::{CachedScope, GithubCache};
use super::file::{ManagedScope, SettingPath, SettingsFile, is_for_other_tool};
use super::names::is_same_environment;
use super::paths::{is_workflow, owning_directory};
use super::scope::SettingScope;
use super::workflows::{MentionedInputs, StackApply, Workflow};

/// The repositories of a workspace that have a settings file or a workflow. Usually one or none.
#[derive(Default)]
pub struct GithubRepositories {
    by_root: BTreeMap<PathBuf, GithubRepository>,
    paths: BTreeSet<Arc<Path>>,
}

#[derive(Default)]
pub struct GithubRepository {
    pub root: PathBuf,
    /// The settings file. If there are two, the one in HCL. Another tool's settings file does not count.
    pub settings: Option<SettingsFile>,
    pub workflows: BTreeMap<Arc<Path>, Arc<Workflow>>,
    pub cache: Option<Arc<GithubCache>>,
    pub(super) scopes: Vec<ManagedScope>,
    /// The variables of all scopes, in the order of [`Self::scopes`].
    pub variables: Vec<DeclaredVariable>,
    /// The steps that apply each absolute directory, with the path of their workflow.
    pub applies: HashMap<PathBuf, Vec<(Arc<Path>, StackApply)>>,
    /// The inputs that jobs mention, by the absolute directories in which they may run Terraform.
    mentioned_in: HashMap<PathBuf, MentionedInputs>,
    /// The same for jobs that may also run it anywhere below these directories.
    mentioned_below: HashMap<PathBuf, MentionedInputs>,
}

/// A variable in the settings file.
pub struct DeclaredVariable {
    pub scope: SettingScope,
    pub name: String,
    pub value: String,
    pub name_location: Location,
    pub value_location: Location,
}

impl GithubRepositories {
    pub fn iter(&self) -> impl Iterator<Item = &GithubRepository> {
        self.by_root.values()
    }

    /// Reads the settings files and workflows among `files`, which are sorted by path. Reuses the
    /// unchanged workflows of `self`.
    pub fn updated<'a>(
        &self,
        files: impl Iterator<Item = &'a Arc<ConfigFile>>,
        caches: &BTreeMap<PathBuf, Arc<GithubCache>>,
    ) -> Self {
        let mut by_root: BTreeMap<PathBuf, GithubRepository> = BTreeMap::new();
        let mut paths = BTreeSet::new();
        for (root, file) in files.filter_map(|file| Some((owning_directory(&file.path)?, file))) {
            paths.insert(file.path.clone());
            let repository = by_root.entry(root.to_owned()).or_default();
            root.clone_into(&mut repository.root);
            if is_workflow(&file.path) {
                let old = self
                    .by_root
                    .get(root)
                    .and_then(|it| it.workflows.get(&file.path));
                let reused = old
                    .filter(|old| Arc::ptr_eq(&old.file, file) && !old.has_changed_scripts())
                    .cloned();
                repository
                    .add_workflow(reused.unwrap_or_else(|| Workflow::read(file, root).into()));
            } else if repository.settings.is_none() && !is_for_other_tool(file) {
                repository.set_settings(SettingsFile::read(file));
            }
        }
        for (top, cache) in caches {
            // The cache does not say to which of several directories it belongs.
            let below = by_root
                .values_mut()
                .filter(|it| it.root.starts_with(top) || top.starts_with(&it.root));
            if let [only] = &mut below.into_iter().collect::<Vec<_>>()[..] {
                only.cache = Some(cache.clone());
            }
        }
        Self { by_root, paths }
    }

    /// Whether a script that a workflow runs has changed on the disk.
    pub fn has_changed_scripts(&self) -> bool {
        let mut workflows = self.by_root.values().flat_map(|it| it.workflows.values());
        workflows.any(|workflow| workflow.has_changed_scripts())
    }

    /// The repository of a settings file or a workflow.
    pub fn of_file(&self, path: &Path) -> Option<&GithubRepository> {
        self.by_root.get(owning_directory(self.paths.get(path)?)?)
    }

    /// The directories to which a workflow passes a file, with `-var-file`.
    pub fn directories_with_file(&self, path: &Path) -> impl Iterator<Item = &Path> {
        self.iter().flat_map(move |repository| {
            let is_passed = move |step: &StackApply| {
                step.variable_files
                    .iter()
                    .any(|file| repository.root.join(file) == path)
            };
            let applies = repository
                .applies
                .iter()
                .filter(move |(_, steps)| steps.iter().any(|(_, step)| is_passed(step)));
            applies.map(|(directory, _)| &**directory)
        })
    }

    /// The settings files and workflows.
    pub fn paths(&self) -> &BTreeSet<Arc<Path>> {
        &self.paths
    }

    /// The repository whose workflows apply a directory, or else the nearest one above it.
    pub fn applying(&self, directory: &Path) -> Option<&GithubRepository> {
        let above = self
            .by_root
            .values()
            .filter(|it| directory.starts_with(&it.root));
        above.max_by_key(|it| it.applies.contains_key(directory))
    }
}

impl GithubRepository {
    fn add_workflow(&mut self, workflow: Arc<Workflow>) {
        let path = workflow.file.path.clone();
        for apply in &workflow.applies {
            let steps = self.applies.entry(self.root.join(&apply.directory));
            steps.or_default().push((path.clone(), apply.clone()));
        }
        for (directory, inputs) in &workflow.mentioned {
            let known = if directory.may_be_below {
                &mut self.mentioned_below
            } else {
                &mut self.mentioned_in
            };
            known
                .entry(self.root.join(&directory.path))
                .or_default()
                .merge(inputs);
        }
        self.workflows.insert(path, workflow);
    }

    /// The inputs that the jobs mention which may run Terraform in a directory.
    pub(super) fn mentioned(&self, directory: &Path) -> impl Iterator<Item = &MentionedInputs> {
        let above = directory
            .ancestors()
            .filter_map(|it| self.mentioned_below.get(it));
        above.chain(self.mentioned_in.get(directory))
    }

    fn set_settings(&mut self, file: SettingsFile) {
        self.scopes = file.settings.managed_scopes();
        for managed in &self.scopes {
            for (index, variable) in managed.variables.items.iter().enumerate() {
                let location = |key| file.location(&managed.path.join(index).join(key));
                self.variables.push(DeclaredVariable {
                    scope: managed.scope.clone(),
                    name: variable.name.clone(),
                    value: variable.value.clone(),
                    name_location: location("name"),
                    value_location: location("value"),
                });
            }
        }
        self.settings = Some(file);
    }

    /// The name of each declared environment, and its location.
    pub fn environments(&self) -> impl Iterator<Item = (&str, Location)> {
        self.settings.iter().flat_map(|file| {
            let declared = file.settings.declared_environments().iter().enumerate();
            declared.map(|(index, environment)| {
                let path = SettingPath::new("environments").join(index).join("name");
                (&*environment.name, file.location(&path))
            })
        })
    }

    /// The location at which an environment is declared.
    pub fn find_environment(&self, name: &str) -> Option<Location> {
        let found = self
            .environments()
            .find(|(declared, _)| is_same_environment(declared, name));
        found.map(|(_, location)| location)
    }

    /// The declarations of a name in all scopes.
    pub fn variables_named(&self, name: &str) -> impl Iterator<Item = &DeclaredVariable> {
        self.variables
            .iter()
            .filter(|variable| variable.name.eq_ignore_ascii_case(name))
    }

    pub fn find_variable(&self, scope: &SettingScope, name: &str) -> Option<&DeclaredVariable> {
        self.variables_named(name)
            .find(|variable| variable.scope.is_same(scope))
    }

    /// The variables of a scope on GitHub. `None` if they are unknown.
    pub fn cached(&self, scope: &SettingScope) -> Option<&CachedScope> {
        self.cache.as_ref()?.scope(scope)
    }
}
