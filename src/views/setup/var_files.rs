//! Chooses the `var_files` that `gantrycd-ls init` proposes for each directory, meaning the files
//! that its stacks are applied with through `-var-file`.
//!
//! Files that a pipeline passes are used as they are. Otherwise we go by file names: for
//! environments `dev` and `prod`, `vars/dev.tfvars` and `vars/prod.tfvars` become the pattern
//! `vars/*.tfvars`. The search covers each *home*, which is the stack's directory or an ancestor
//! along with the files grouped under it.
//!
//! The analysis trusts the values in `var_files`, so the setting is only proposed if every
//! candidate file has a clear role. If not, the user is asked instead.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_analysis::candidate_files;
use gantrycd_base::files::file_name;
use gantrycd_base::text::join_names;
use gantrycd_inputs::project::file_names::{COMMON_NAMES, SAMPLE_WORDS};
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, WrittenStates, is_loaded_automatically, normalize,
};

use super::FileQuestion;
use super::backend_files::BackendChoice;
use super::environment_files::names_environment;
use super::file_pattern::{is_literal, path_from, with_wildcard, words};
use super::repository::{Repository, StackDirectory, ValueFile};
use super::scopes::environment_words;

/// The `var_files` lists for a directory, keyed by the suffix of the block label: empty, `@NAME` or
/// `@*`.
type VarFileLists = BTreeMap<String, Vec<String>>;

/// Chooses the `var_files` lists for a directory, or returns the question that the user has to
/// answer.
pub(super) fn choose(
    repository: &Repository,
    directory: &StackDirectory,
    backend: &BackendChoice,
) -> Result<VarFileLists, FileQuestion> {
    let block = directory.block(repository.snapshot);
    let search = VariableSearch {
        repository,
        directory,
        backend,
    };
    if block.is_some_and(|it| it.var_files.is_some()) || directory.module.variables.is_empty() {
        Ok(VarFileLists::new())
    } else if directory.runs.iter().any(|run| !run.var_files.is_empty()) {
        search.follow_pipelines()
    } else if backend.names().next().is_none() && !may_get_files(directory) {
        Ok(VarFileLists::new())
    } else {
        Ok([(String::new(), search.find_by_name()?)].into())
    }
}

/// Lists the variable files that appear to be meant for `directory`, assuming that it has no
/// Terraform workspaces other than `workspaces`.
pub(super) fn list_candidate_var_files<'a>(
    repository: &'a Repository,
    directory: &'a StackDirectory,
    workspaces: &BTreeSet<String>,
) -> Vec<&'a Path> {
    let search = VariableSearch {
        repository,
        directory,
        backend: &BackendChoice {
            workspaces: workspaces.clone(),
            ..BackendChoice::default()
        },
    };
    let files = (directory.ancestors()).flat_map(|home| search.list_candidates(home));
    files.map(|it| &*it.path).collect()
}

/// Whether a directory without backend files or environments may still be passed variable files: it
/// has a backend or state, but we don't know the pipeline that applies it.
fn may_get_files(directory: &StackDirectory) -> bool {
    let stack = directory.stack;
    directory.runs.is_empty() && (stack.backend.is_some() || stack.state.is_some())
}

/// The role of a variable file. Among files with the same home, later variants are listed later and
/// so override earlier ones.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum FileRole {
    Common,
    /// The file's path contains a component of the stack directory's path, as in
    /// `vars/network.tfvars` for `live/network`.
    Directory,
    Environment,
}

struct VariableSearch<'a, 'b> {
    repository: &'a Repository<'a>,
    directory: &'a StackDirectory<'a>,
    backend: &'b BackendChoice,
}

impl<'a> VariableSearch<'a, '_> {
    fn follow_pipelines(&self) -> Result<VarFileLists, FileQuestion> {
        let mut by_name: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for run in &self.directory.runs {
            let files: Vec<_> = run.var_files.iter().map(|it| self.path_to(it)).collect();
            let known = self
                .backend
                .stack_name(run)
                .map(|it| by_name.entry(it).or_insert_with(|| files.clone()));
            if known.is_none_or(|known| *known != files) || !files.iter().all(|it| is_literal(it)) {
                return Err(FileQuestion::DifferentVariableFiles);
            }
        }
        let mut lists: VarFileLists = by_name
            .remove("")
            .map(|it| (String::new(), it))
            .into_iter()
            .collect();
        let generalise = |(name, files): (&&str, &Vec<String>)| {
            files
                .iter()
                .map(|it| with_wildcard(it, name).unwrap_or(it.clone()))
                .collect::<Vec<_>>()
        };
        let patterns: BTreeSet<_> = by_name.iter().map(generalise).collect();
        // Put the list in the directory's own block, which also applies to its workspaces, unless
        // `default` needs that block for itself.
        let is_shared = self.backend.has_named_environments()
            || lists.is_empty()
                && !self.backend.workspaces.is_empty()
                && !self.backend.workspaces.contains(DEFAULT_WORKSPACE)
                && patterns.iter().flatten().any(|it| !is_literal(it));
        match patterns.first() {
            Some(files) if patterns.len() == 1 && (is_shared || by_name.len() > 1) => {
                lists.insert(if is_shared { "" } else { "@*" }.to_owned(), files.clone());
            }
            _ => lists.extend(
                by_name
                    .into_iter()
                    .map(|(name, files)| (format!("@{name}"), files)),
            ),
        }
        Ok(lists)
    }

    /// Infers the `var_files` list from file names and locations, ordered so that more specific
    /// files override more general ones. Fails if the role of a candidate file is unclear.
    fn find_by_name(&self) -> Result<Vec<String>, FileQuestion> {
        let mut chosen = BTreeSet::new();
        let mut unclear = BTreeSet::new();
        let mut of_other_environments = Vec::new();
        let mut only_matches = Vec::new();
        // The matches of patterns such as `*/common.tfvars`. Despite its name, each of these files
        // belongs to a single environment.
        let mut in_environment_folders = Vec::new();
        // The matches of patterns with `*` in the file name. Having picked `network/prod.tfvars`,
        // we can tell that `network/lab.tfvars` is for a different environment.
        let mut by_file_name = Vec::new();
        for home in self.directory.ancestors() {
            let depth = home.components().count();
            for file in self.list_candidates(home) {
                let path = self.path_to(&file.path);
                if !is_literal(&path) || self.may_be_for_one_environment(file, home) {
                    unclear.insert(&file.path);
                } else if let Some((pattern, used)) = self.find_environment(&path, home) {
                    let alike = self.repository.all_matches(self.directory.path, &pattern);
                    if !file_name(Path::new(&pattern)).contains('*') {
                        in_environment_folders.push(alike.clone());
                    } else {
                        by_file_name.push((file.path.clone(), alike.clone()));
                    }
                    only_matches
                        .extend((alike.len() == 1 && used == pattern).then_some(&file.path));
                    of_other_environments.push(alike);
                    // Sort literal paths first, so that `network/common.tfvars` doesn't override
                    // `network/*.tfvars`.
                    chosen.insert((
                        depth,
                        if is_literal(&used) {
                            FileRole::Directory
                        } else {
                            FileRole::Environment
                        },
                        used,
                    ));
                } else if self.is_common(&file.path) {
                    chosen.insert((depth, FileRole::Common, path));
                } else {
                    unclear.insert(&file.path);
                }
            }
        }
        let is_foreign = |path: &str| {
            let path = normalize(&self.directory.path.join(path));
            in_environment_folders
                .iter()
                .any(|files| files.contains(&path))
        };

        let is_of_one_environment = |path: &str| {
            let path = normalize(&self.directory.path.join(path));
            let is_named = stem(&path).is_some_and(|it| self.directory.is_in(it));
            let mut rivals = by_file_name
                .iter()
                .filter(|(used, files)| *used != path && files.contains(&path));
            !has_common_name(&path) && !is_named && rivals.next().is_some()
        };
        chosen.retain(|(_, role, path)| match role {
            FileRole::Common => !is_foreign(path),
            FileRole::Directory => !is_of_one_environment(path),
            FileRole::Environment => true,
        });
        unclear.retain(|it| {
            !of_other_environments
                .iter()
                .any(|files| files.contains(*it))
        });
        unclear.retain(|it| !self.has_nearer_file_with_name(it));
        if !self.backend.workspaces.is_empty() {
            // An automatically loaded file in an unrelated directory belongs to the configuration
            // next to it.
            unclear.retain(|it| {
                !is_loaded_automatically(it)
                    || it.parent().is_some_and(|folder| {
                        folder.starts_with(self.directory.path)
                            || self.directory.path.starts_with(folder)
                    })
            });
        }
        // With several patterns, distrust any that matches a single file: `non-prod.tfvars` isn't a
        // second file for the workspace `prod`.
        let has_several = chosen
            .iter()
            .filter(|it| it.1 == FileRole::Environment)
            .count()
            > 1;
        if has_several && self.backend.workspaces.len() > 1 {
            unclear.extend(only_matches);
        }
        if let Some(file) = unclear
            .first()
            .filter(|it| unclear.len() == 1 && self.is_only_environment(it))
            && chosen.iter().all(|it| it.1 == FileRole::Common)
        {
            chosen.insert((usize::MAX, FileRole::Environment, self.path_to(file)));
        } else if !unclear.is_empty() {
            let names = join_names(unclear.iter().map(|it| self.path_to(it)), ", ");
            return Err(FileQuestion::UnassignedVariableFiles(names));
        }
        let backend_files: BTreeSet<_> = self.backend_patterns().collect();
        Ok(chosen
            .into_iter()
            .map(|(.., path)| path)
            .chain(backend_files)
            .collect())
    }

    /// Whether a lone file such as `prod.tfvars` can be taken to belong to the directory's only
    /// state.
    fn is_only_environment(&self, path: &Path) -> bool {
        let (home, name) = (self.directory.path, self.path_to(path));
        path.starts_with(home)
            && is_literal(&name)
            && names_environment(&name)
            && !words(&name).any(|it| it == "test" || SAMPLE_WORDS.contains(&it))
            && self.backend.names().next().is_none()
            && self
                .repository
                .file(path)
                .is_some_and(|it| !self.may_be_for_one_environment(it, home))
    }

    /// Whether `file`, which lies outside the stack's directory, is superseded by files of the same
    /// name next to each environment's backend file.
    fn has_nearer_file_with_name(&self, file: &Path) -> bool {
        let has_sibling_with_name = |(name, backend): (&str, &Path)| {
            let sibling = backend.with_file_name(file_name(file));
            !name.is_empty()
                && sibling.starts_with(self.directory.path)
                && self.repository.file(&sibling).is_some()
        };
        !file.starts_with(self.directory.path)
            && self.backend_files().next().is_some()
            && self.backend_files().all(has_sibling_with_name)
    }

    /// Whether `file` may apply to just one of several environments, even though we found no
    /// environment names. This is the case if the directory may have more than one state, or if the
    /// file is in one of several folders such as `values/dev` and `values/prod` and the stack's
    /// path doesn't name that folder.
    fn may_be_for_one_environment(&self, file: &ValueFile, home: &Path) -> bool {
        if self.backend.names().next().is_some() {
            return false;
        }
        let stack = self.directory.stack;
        let has_one_state = self.directory.stacks.len() == 1
            && stack.address_gap().is_none()
            && matches!(stack.written_states(), WrittenStates::Own);
        let Some(folder) = file.path.parent().filter(|folder| *folder != home) else {
            return !has_one_state;
        };
        let has_alternative = self
            .repository
            .home_of(folder)
            .is_some_and(|files| files.has_neighbor(folder));
        !has_one_state || has_alternative && !self.directory.is_in(file_name(folder))
    }

    /// Lists the files in `home` that appear to be meant for this directory.
    fn list_candidates(&self, home: &Path) -> Vec<&'a ValueFile> {
        let environments: Vec<_> = self.backend.names().collect();
        let candidates = candidate_files(self.repository.snapshot);
        let files = candidates.list(home, self.directory.stack, &environments);
        let files = (files.into_iter()).filter_map(|it| self.repository.file(&it.file.path));
        files.filter(|it| self.fits(it, home)).collect()
    }

    /// Whether `file` sets enough of this directory's variables, and isn't just a backend file.
    fn fits(&self, file: &ValueFile, home: &Path) -> bool {
        let declared = self.directory.count_declared(file);
        // A file outside the directory qualifies if the stack declares at least half of its
        // variables. A workspace's file is often shared by several directories, so a quarter is
        // enough if the stack uses `terraform.workspace`.
        let share = if self.directory.names_workspace { 4 } else { 2 };
        let is_backend_file = !file.backends.is_empty()
            && (declared < file.names.len() || self.backend_files().any(|(_, it)| it == file.path));
        declared > 0
            && (home == self.directory.path || share * declared >= file.names.len())
            && !is_backend_file
    }

    /// Looks for an environment name in `path`. Returns the pattern with that name replaced by `*`,
    /// and the entry to put in `var_files`.
    ///
    /// For a file outside the directory, a component of the directory's own path can act as the
    /// name, like `prod` in `prod/api`. The entry is then the literal path instead of the pattern.
    fn find_environment(&self, path: &str, home: &Path) -> Option<(String, String)> {
        let names = self.backend.names();
        let patterns = names.filter_map(|name| with_wildcard(path, name));
        // The longest name wins, such as `pre-prod` over `prod`, and it leaves the shortest
        // pattern.
        if let Some(pattern) = patterns.min_by_key(String::len) {
            return Some((pattern.clone(), pattern));
        }
        let mut own_steps = self
            .directory
            .name
            .split('/')
            .filter(|_| home != self.directory.path);
        let pattern = own_steps.find_map(|step| with_wildcard(path, step))?;
        // Reject a file that names another environment: `network/dev.tfvars` isn't for every
        // `network` stack.
        let is_for_all =
            environment_words(&pattern).is_subset(&environment_words(&self.directory.name));
        is_for_all.then(|| (pattern, path.to_owned()))
    }

    /// Whether a variable file applies to all of the directory's environments, either because of a
    /// name such as `common` or because it accompanies the backend file of the directory's only
    /// stack.
    fn is_common(&self, path: &Path) -> bool {
        let folder = self.repository.home_of(path).zip(path.parent());
        let files = folder
            .into_iter()
            .flat_map(|(files, folder)| files.below(folder));
        let mut alternatives = files.filter(|other| {
            other.path.parent() == path.parent()
                && other.path != path
                && other.backends.is_empty()
                && !has_common_name(&other.path)
        });
        let is_alone = alternatives.next().is_none();
        let belongs_to =
            |file: &Path| stem(file) == stem(path) || is_alone && file.parent() == path.parent();
        has_common_name(path)
            || self
                .backend_files()
                .any(|(name, file)| name.is_empty() && belongs_to(file))
    }

    fn backend_files(&self) -> impl Iterator<Item = (&str, &Path)> {
        self.backend
            .environments
            .iter()
            .flat_map(|(name, files)| files.iter().map(move |it| (name.as_str(), &**it)))
    }

    /// Returns `var_files` entries for the backend files that double as variable files, because the
    /// module declares every name they set.
    fn backend_patterns(&self) -> impl Iterator<Item = String> {
        self.backend_files().filter_map(|(name, path)| {
            let file = self
                .repository
                .file(path)
                .filter(|it| it.is_variables_file())?;
            let path = self.path_to(path);
            let pattern = with_wildcard(&path, name);
            (self.directory.count_declared(file) == file.names.len())
                .then(|| pattern.unwrap_or(path))
        })
    }

    fn path_to(&self, file: &Path) -> String {
        path_from(self.directory.path, file)
    }
}

/// Returns the file name up to its first dot.
fn stem(path: &Path) -> Option<&str> {
    path.file_name()?.to_str()?.split('.').next()
}

fn has_common_name(path: &Path) -> bool {
    stem(path).is_some_and(|it| COMMON_NAMES.contains(&it))
}
