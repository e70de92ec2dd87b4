//! Proposes the `backend_files` setting: the files that each directory passes to `terraform init`
//! with `-backend-config`.
//!
//! Files named in a CI pipeline take precedence. Otherwise, we look for the nearest files that
//! supply the arguments missing from the `backend` block. Alternatives such as `dev.hcl` and
//! `prod.hcl` become the pattern `*.hcl`, and each is an environment with its own stack. A file
//! that sets the most specific argument, such as `key`, selects a single state and so can only
//! belong to one directory.
//!
//! The search goes by a file's *home*: the nearest directory above it that is or contains a stack.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};

use gantrycd_base::text::join_names;
use gantrycd_inputs::project::{AddressGap, DEFAULT_WORKSPACE, locating_arguments, normalize};
use gantrycd_inputs::settings::PassedArguments;

use crate::report::describe_gap;

use super::FileQuestion;
use super::file_pattern::{is_literal, path_from, steps, wildcard_patterns, words};
use super::pipelines::PipelineRun;
use super::repository::{Repository, StackDirectory, ValueFile};

/// Words in a path that suggest a backend file. They are needed because a `.tfvars` file whose
/// variables are named like backend arguments could be either kind of file.
const BACKEND_WORDS: &[&str] = &["backend", "backends", "remote", "state", "tfstate"];

/// The backend files chosen for one directory, and the environments or workspaces that it is
/// applied with.
#[derive(Default)]
pub(super) struct BackendChoice {
    /// The proposed value of `backend_files`, which is empty if the setting needs no change.
    pub(super) new_patterns: Vec<String>,
    /// The backend files of each environment. The name is empty if the directory has just one
    /// stack.
    pub(super) environments: BTreeMap<String, Vec<PathBuf>>,
    /// The arguments that pipelines pass to each environment.
    pub(super) arguments: BTreeMap<String, PassedArguments>,
    /// The directory's Terraform workspaces, if it has no named environments.
    pub(super) workspaces: BTreeSet<String>,
}

/// The alternatives for one `-backend-config` option, of which each stack in a directory uses one.
struct FileSet {
    /// The path of the first file, relative to the stack's directory.
    first: String,
    /// The wildcard patterns that cover all the files, each with the files it matches.
    patterns: BTreeMap<String, FilesByName>,
}

/// The files that a pattern matches, keyed by the text in the position of `*`.
type FilesByName = BTreeMap<String, PathBuf>;

/// Chooses the backend files for each of the repository's directories, in order. Where the files
/// are missing or ambiguous, the result is a question for the user.
pub(super) fn choose(repository: &Repository) -> Vec<Result<BackendChoice, FileQuestion>> {
    let directories = &repository.directories;
    let found: Vec<_> = directories
        .iter()
        .map(|it| find_file_sets(repository, it))
        .collect();
    // Count how often each pattern fits, because directories with the same pattern can share a
    // `stack` block.
    let mut popularity: HashMap<&str, PatternUse> = HashMap::new();
    let sets = found.iter().flatten().flatten();
    for (pattern, files) in sets.flat_map(|set| &set.patterns) {
        let uses = popularity.entry(pattern).or_default();
        uses.directories += 1;
        uses.names.extend(files.keys().map(String::as_str));
    }
    let choices = directories
        .iter()
        .zip(&found)
        .map(|(directory, sets)| match sets {
            Ok(sets) if sets.is_empty() => Ok(BackendChoice::from_settings(directory)),
            Ok(sets) => Ok(BackendChoice::new(directory, sets, &popularity)),
            Err(question) => Err(question.clone()),
        });
    choices.collect()
}

#[derive(Default)]
struct PatternUse<'a> {
    directories: usize,
    /// The strings that `*` matches across all directories. A single name isn't evidence of a
    /// pattern.
    names: HashSet<&'a str>,
}

impl FileSet {
    fn has_several_files(&self) -> bool {
        self.patterns.values().any(|files| files.len() > 1)
    }

    /// Picks the pattern that matches the most files, then the one that fits the most directories,
    /// and finally the longest, which yields the shortest environment names.
    fn best_pattern(
        &self,
        popularity: &HashMap<&str, PatternUse>,
    ) -> Option<(&String, &FilesByName)> {
        let uses = |pattern: &str| &popularity[pattern];
        let patterns = self
            .patterns
            .iter()
            .filter(|(it, _)| uses(it).names.len() > 1);
        patterns.max_by_key(|(it, files)| (files.len(), uses(it).directories, it.len()))
    }
}

impl BackendChoice {
    /// Lists the names of the directory's environments and Terraform workspaces, if it has any.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.environments
            .keys()
            .chain(&self.workspaces)
            .map(String::as_str)
    }

    pub(super) fn has_named_environments(&self) -> bool {
        self.environments.keys().any(|name| !name.is_empty())
    }

    /// Returns the pattern, if any, that turns several shared backend files outside the directory
    /// into environments without evidence from a pipeline. The user should confirm that guess.
    pub(super) fn find_guessed_pattern(
        &self,
        repository: &Repository,
        directory: &StackDirectory,
    ) -> Option<String> {
        let kind = &directory.stack.backend.as_ref()?.kind;
        let paths = self.environments.values().flatten();
        let outside = paths.filter(|path| !path.starts_with(directory.path));
        let mut files = outside.filter_map(|path| repository.file(path));
        let is_guess = self.environments.len() > 1
            && !files.any(|file| file.names_one_state(kind))
            && directory
                .runs
                .iter()
                .all(|run| run.backend_files.is_empty());
        let mut shared = self.new_patterns.iter().filter(|it| it.starts_with("../"));
        let pattern = shared.find(|it| is_guess && it.contains('*'))?;
        Some(pattern.trim_start_matches("../").to_owned())
    }

    /// Returns the environment or workspace that a pipeline run applies, which is the `NAME` in
    /// `DIRECTORY@NAME`. The name is empty for the directory's default stack, and `None` if no
    /// environment matches.
    pub(super) fn stack_name<'a>(&'a self, run: &'a PipelineRun) -> Option<&'a str> {
        let is_default = run.workspace == DEFAULT_WORKSPACE;
        if !self.has_named_environments() {
            return Some(if is_default { "" } else { &run.workspace });
        }
        let mut fitting = self.environments.iter().filter(|(name, files)| {
            is_default
                && files.iter().all(|it| run.backend_files.contains(it))
                && self
                    .arguments
                    .get(*name)
                    .is_none_or(|it| *it == run.arguments)
        });
        fitting.next().map(|(name, _)| name.as_str())
    }

    fn from_settings(directory: &StackDirectory) -> Self {
        let stacks = directory
            .stacks
            .iter()
            .filter(|it| it.has_backend_options());
        let environments = stacks.map(|stack| {
            let name = if stack.origin.is_backend_file() {
                stack.origin.suffix()
            } else {
                None
            };
            let files = stack.backend_files.iter().map(|it| it.to_path_buf());
            (name.unwrap_or_default().to_owned(), files.collect())
        });
        Self {
            environments: environments.collect(),
            ..Self::default()
        }
    }

    fn new(
        directory: &StackDirectory,
        sets: &[FileSet],
        popularity: &HashMap<&str, PatternUse>,
    ) -> Self {
        let mut choice = Self::default();
        let mut common = Vec::new();
        let has_environments = sets.iter().any(FileSet::has_several_files);
        for (at, set) in sets.iter().enumerate() {
            // If no set has alternatives, only the last and most specific file may name an
            // environment.
            let may_vary = set.has_several_files() || !has_environments && at + 1 == sets.len();
            let best = if may_vary {
                set.best_pattern(popularity)
            } else {
                None
            };
            let Some((pattern, files)) = best else {
                choice.new_patterns.push(set.first.clone());
                common.push(normalize(&directory.path.join(&set.first)));
                continue;
            };
            choice.new_patterns.push(pattern.clone());
            for (name, file) in files {
                choice
                    .environments
                    .entry(name.clone())
                    .or_default()
                    .push(file.clone());
            }
        }
        if choice.environments.is_empty() {
            choice.environments.insert(String::new(), Vec::new());
        }
        choice
            .environments
            .values_mut()
            .for_each(|files| files.extend(common.clone()));
        choice
    }
}

/// Finds a directory's sets of backend files, in the order in which to pass them to
/// `terraform init`. The result is empty if `backend_files` doesn't need to be set.
fn find_file_sets(
    repository: &Repository,
    directory: &StackDirectory,
) -> Result<Vec<FileSet>, FileQuestion> {
    let block = directory.block(repository.snapshot);
    let has_files = directory
        .stacks
        .iter()
        .any(|it| !it.backend_files.is_empty());
    let backend = directory.stack.backend.as_deref();
    let Some(backend) = backend.filter(|it| it.accepts_backend_files() && !has_files) else {
        return Ok(Vec::new());
    };
    let search = BackendSearch {
        repository,
        directory,
        kind: &backend.kind,
    };
    let is_passed = |name: &str| {
        directory
            .runs_with_arguments()
            .any(|it| it.arguments.contains_key(name))
    };
    let is_missing = |name: &&str| {
        (!backend.arguments.contains_key(*name) || backend.text(name) == Some(""))
            && !is_passed(name)
    };
    let has_runs = directory.runs_with_arguments().next().is_some();
    let gets_new_arguments = has_runs && !directory.has_backend_arguments();
    let missing: Vec<_> = locating_arguments(&backend.kind)
        .iter()
        .copied()
        .filter(is_missing)
        .collect();
    let sets = if block.is_some_and(|it| it.backend_files.is_some()) {
        Vec::new()
    } else if let Some(sets) = search.follow_pipelines()? {
        sets
    } else if missing.is_empty() && !has_runs && !directory.has_backend_arguments() {
        search.find_overrides()?
    } else {
        search.find_arguments(missing)?
    };
    match directory.stack.address_gap() {
        Some(AddressGap::Unsupported) if sets.is_empty() && !backend.is_cloud() => {
            Err(FileQuestion::UnsupportedBackend)
        }
        Some(gap) if sets.is_empty() && !backend.is_cloud() && !gets_new_arguments => Err(
            FileQuestion::NoBackendFile(describe_gap("The backend", &gap)),
        ),
        _ => Ok(sets),
    }
}

struct BackendSearch<'a> {
    repository: &'a Repository<'a>,
    directory: &'a StackDirectory<'a>,
    kind: &'a str,
}

impl<'a> BackendSearch<'a> {
    /// Finds the sets of backend files that pipelines pass to `init`. Returns `None` if no pipeline
    /// passes a backend file.
    fn follow_pipelines(&self) -> Result<Option<Vec<FileSet>>, FileQuestion> {
        let runs = self
            .directory
            .runs
            .iter()
            .filter(|run| !run.backend_files.is_empty());
        let lists: BTreeSet<_> = runs.clone().map(|run| &run.backend_files).collect();
        let Some(count) = lists.first().map(|files| files.len()) else {
            return Ok(None);
        };
        if lists.len() > 1 && runs.clone().any(|run| run.workspace != DEFAULT_WORKSPACE) {
            return Err(FileQuestion::BackendFilesWithWorkspaces);
        }
        if lists.iter().any(|files| files.len() != count) {
            return Err(self.ask_about(lists.into_iter().flatten().map(|it| &**it).collect()));
        }
        // Include similar files that no pipeline mentions, since those environments may be applied
        // by hand.
        let own: BTreeSet<_> = self
            .files_at(self.directory.path)
            .map(|it| &*it.path)
            .collect();
        let sets = (0..count).map(|at| {
            let files: BTreeSet<_> = lists.iter().map(|files| &*files[at]).collect();
            let names = |path: &Path| self.repository.file(path).map(|it| &it.names);
            let alike = own
                .iter()
                .filter(|it| files.iter().any(|file| names(file) == names(it)));
            self.file_set(&files, &alike.copied().collect())
        });
        sets.collect::<Result<_, _>>().map(Some)
    }

    /// Finds the directory's own backend files, which may override a `backend` block that is
    /// already complete.
    fn find_overrides(&self) -> Result<Vec<FileSet>, FileQuestion> {
        let files = self
            .files_at(self.directory.path)
            .filter(|it| self.has_backend_name(it));
        let files: BTreeSet<_> = files.map(|it| &*it.path).collect();
        if files.is_empty() {
            return Ok(Vec::new());
        }
        Ok(vec![self.file_set(&files, &BTreeSet::new())?])
    }

    /// Finds files that supply the `missing` backend arguments, searching for the most specific
    /// argument first. The sets are returned with the most specific last.
    fn find_arguments(&self, mut missing: Vec<&str>) -> Result<Vec<FileSet>, FileQuestion> {
        let mut sets = Vec::new();
        while let Some(argument) = missing.pop() {
            let files = self.find_nearest(argument)?;
            if !files.is_empty() {
                missing.retain(|name| !files.iter().all(|file| file.names.contains(*name)));
                let paths = files.iter().map(|it| &*it.path).collect();
                sets.push(self.file_set(&paths, &BTreeSet::new())?);
            }
        }
        sets.reverse();
        Ok(sets)
    }

    /// Finds the nearest backend files that set `argument`, starting in the directory itself and
    /// moving up toward the workspace root.
    fn find_nearest(&self, argument: &str) -> Result<Vec<&'a ValueFile>, FileQuestion> {
        let with_argument = |home: &Path| {
            let files = self
                .files_at(home)
                .filter(|file| file.names.contains(argument));
            files
                .filter(|file| self.may_share(file, home))
                .collect::<Vec<_>>()
        };
        let own = with_argument(self.directory.path);
        if !own.is_empty() {
            return Ok(own);
        }
        for (distance, home) in self.directory.ancestors().enumerate().skip(1) {
            let mut files = with_argument(home);
            if files.is_empty() && distance == 1 {
                // A sibling stack may hold the environment files for its neighbors too. If it has
                // only one such file, we assume that the file is its own.
                let neighbors = self
                    .repository
                    .with_environments
                    .get(home)
                    .into_iter()
                    .flatten();
                let sets = neighbors.map(|it| with_argument(it));
                files = sets.filter(|files| files.len() > 1).flatten().collect();
            }
            if !files.is_empty() {
                return self.select_by_path(files);
            }
        }
        Ok(Vec::new())
    }

    /// Whether this directory may use a file whose home is `home`.
    ///
    /// A file from another home that selects a single state only qualifies if that home isn't a
    /// stack, and either the path mentions this directory or the home contains no other stack
    /// directory.
    fn may_share(&self, file: &ValueFile, home: &Path) -> bool {
        if home == self.directory.path || !file.names_one_state(self.kind) {
            return true;
        }
        let is_named =
            steps(&path_from(home, &file.path)).any(|it| it == self.directory.own_name());
        !self.repository.has_stack(home)
            && (is_named || self.repository.directories_in(home).len() == 1)
    }

    /// Narrows shared files down to one if they are named after directories. For example,
    /// `live/prod/net` uses `prod.hcl` but not `dev.hcl`.
    fn select_by_path(
        &self,
        mut files: Vec<&'a ValueFile>,
    ) -> Result<Vec<&'a ValueFile>, FileQuestion> {
        let paths: BTreeSet<_> = files.iter().map(|it| &*it.path).collect();
        let set = self.file_set(&paths, &BTreeSet::new())?;
        let by_name = set.patterns.iter().max_by_key(|(pattern, _)| pattern.len());
        if files.len() <= 1 {
            return Ok(files);
        }
        let Some((_, by_name)) = by_name else {
            return Ok(files);
        };
        let own: Vec<_> = by_name
            .iter()
            .filter(|(name, _)| self.directory.is_in(name))
            .collect();
        let is_directory = |name| self.repository.directory_names.contains(name);
        match own[..] {
            [(_, path)] => files.retain(|file| file.path == *path),
            [] if !by_name.keys().any(is_directory) => {}
            _ => return Err(self.ask_about(paths)),
        }
        Ok(files)
    }

    /// Lists the files in `home` that look like backend files for this backend type.
    fn files_at(&self, home: &Path) -> impl Iterator<Item = &'a ValueFile> {
        let name = std::iter::once(self.directory.own_name());
        self.repository
            .files_for(home, self.directory, self.kind, name)
            .into_iter()
            .filter(|file| {
                let may_set_variables = file.is_variables_file()
                    && self.directory.count_declared(file) == file.names.len();
                file.backends.contains(&self.kind)
                    && (!may_set_variables || self.has_backend_name(file))
            })
    }

    fn has_backend_name(&self, file: &ValueFile) -> bool {
        let path = path_from(self.directory.path, &file.path).to_lowercase();
        words(&path).any(|word| BACKEND_WORDS.contains(&word))
    }

    /// Builds a set from the patterns that match all of `files` and nothing else except `optional`
    /// ones. Returns a question if the files can't be expressed in the settings.
    fn file_set(
        &self,
        files: &BTreeSet<&Path>,
        optional: &BTreeSet<&Path>,
    ) -> Result<FileSet, FileQuestion> {
        let directory = self.directory.path;
        let first = files.first().map_or_default(|it| path_from(directory, it));
        let patterns = wildcard_patterns(&first).into_iter().filter_map(|pattern| {
            let matches = self
                .repository
                .matcher
                .find(directory, &pattern)
                .map(|(name, path)| {
                    (files.contains(&*path) || optional.contains(&*path)).then_some((name, path))
                });
            let matches: FilesByName = matches.collect::<Option<_>>()?;
            let paths: BTreeSet<_> = matches.values().map(|it| &**it).collect();
            paths.is_superset(files).then_some((pattern, matches))
        });
        let patterns: BTreeMap<_, _> = patterns.collect();
        if !is_literal(&first) || patterns.is_empty() && files.len() > 1 {
            return Err(self.ask_about(files.clone()));
        }
        Ok(FileSet { first, patterns })
    }

    fn ask_about(&self, files: BTreeSet<&Path>) -> FileQuestion {
        let names = files.iter().map(|it| path_from(self.directory.path, it));
        FileQuestion::MixedBackendFiles(join_names(names, ", "))
    }
}
