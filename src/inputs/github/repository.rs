//! Gathers what the analysis knows about a GitHub repository from local files: the settings file
//! that declares its environments and Actions variables, its workflows, and the variables that the
//! last `github` command cached.
//!
//! The result answers questions such as where `vars.REGION` is declared, or which workflow steps
//! apply the stack in a given directory. A *scope* here is either the repository itself or one of
//! its deployment environments.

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

/// The repositories in a workspace that contain a settings file or a workflow. There is usually at
/// most one.
#[derive(Default)]
pub struct GithubRepositories {
    by_root: BTreeMap<PathBuf, GithubRepository>,
    paths: BTreeSet<Arc<Path>>,
}

/// One repository's settings file, workflows and cached variables, with its apply steps indexed by
/// directory.
#[derive(Default)]
pub struct GithubRepository {
    pub root: PathBuf,
    /// The settings file, preferring HCL if there are two. A file that belongs to another tool is
    /// ignored.
    pub settings: Option<SettingsFile>,
    pub workflows: BTreeMap<Arc<Path>, Arc<Workflow>>,
    pub cache: Option<Arc<GithubCache>>,
    pub(super) scopes: Vec<ManagedScope>,
    /// The declared variables in all scopes, in the order of [`Self::scopes`].
    pub variables: Vec<DeclaredVariable>,
    /// The steps that apply a stack, each with its workflow's path, keyed by absolute directory.
    pub applies: HashMap<PathBuf, Vec<(Arc<Path>, StackApply)>>,
    /// The inputs that jobs mention, even in commands that we couldn't trace, keyed by the absolute
    /// directories where those jobs may run Terraform.
    mentioned_in: HashMap<PathBuf, MentionedInputs>,
    /// Like `mentioned_in`, for jobs that may also run Terraform anywhere below the directory.
    mentioned_below: HashMap<PathBuf, MentionedInputs>,
}

/// An Actions variable declared in the settings file.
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

    /// Builds an updated set of repositories from the settings files and workflows in `files`,
    /// which must be sorted by path. Unchanged workflows are reused from `self`.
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
            // A cache doesn't record which directory it belongs to, so only use it if there is
            // exactly one candidate.
            let below = by_root
                .values_mut()
                .filter(|it| it.root.starts_with(top) || top.starts_with(&it.root));
            if let [only] = &mut below.into_iter().collect::<Vec<_>>()[..] {
                only.cache = Some(cache.clone());
            }
        }
        Self { by_root, paths }
    }

    /// Whether any script that a workflow runs has changed on disk since it was read.
    pub fn has_changed_scripts(&self) -> bool {
        let mut workflows = self.by_root.values().flat_map(|it| it.workflows.values());
        workflows.any(|workflow| workflow.has_changed_scripts())
    }

    /// Returns the repository that the settings file or workflow at `path` belongs to.
    pub fn of_file(&self, path: &Path) -> Option<&GithubRepository> {
        self.by_root.get(owning_directory(self.paths.get(path)?)?)
    }

    /// Returns the directories that a workflow applies with `-var-file=<path>`.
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

    /// Returns the paths of all settings files and workflows.
    pub fn paths(&self) -> &BTreeSet<Arc<Path>> {
        &self.paths
    }

    /// Returns the repository responsible for `directory`: the innermost enclosing one whose
    /// workflows apply it, or else just the innermost enclosing one.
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

    /// Returns the inputs mentioned by the jobs that may run Terraform in `directory`.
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

    /// Iterates over the declared environments' names, each with its location.
    pub fn environments(&self) -> impl Iterator<Item = (&str, Location)> {
        self.settings.iter().flat_map(|file| {
            let declared = file.settings.declared_environments().iter().enumerate();
            declared.map(|(index, environment)| {
                let path = SettingPath::new("environments").join(index).join("name");
                (&*environment.name, file.location(&path))
            })
        })
    }

    /// Returns where environment `name` is declared.
    pub fn find_environment(&self, name: &str) -> Option<Location> {
        let found = self
            .environments()
            .find(|(declared, _)| is_same_environment(declared, name));
        found.map(|(_, location)| location)
    }

    /// Iterates over the declarations of variable `name` in every scope, ignoring case.
    pub fn variables_named(&self, name: &str) -> impl Iterator<Item = &DeclaredVariable> {
        self.variables
            .iter()
            .filter(|variable| variable.name.eq_ignore_ascii_case(name))
    }

    pub fn find_variable(&self, scope: &SettingScope, name: &str) -> Option<&DeclaredVariable> {
        self.variables_named(name)
            .find(|variable| variable.scope.is_same(scope))
    }

    /// Returns the variables last seen in `scope` on GitHub, or `None` if they aren't cached.
    pub fn cached(&self, scope: &SettingScope) -> Option<&CachedScope> {
        self.cache.as_ref()?.scope(scope)
    }
}
