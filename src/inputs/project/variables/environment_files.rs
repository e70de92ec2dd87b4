//! Sorts a stack's [candidate files](super::candidate_files) into environments, for a comparison of
//! two revisions.
//!
//! ```text
//! envs/common.tfvars    loaded first in both environments
//! envs/dev.tfvars       `dev`
//! envs/prod.tfvars      `prod`
//! secrets/prod.tfvars   also `prod`, because it sets other variables
//! ```
//!
//! Both revisions are sorted together. Otherwise, deleting the last line of `prod.tfvars` would
//! look like the end of that environment instead of an edit to it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::versions::Versions;

use super::candidate_files::{CandidateFile, CandidateFiles};
use super::file_names::{COMMON_NAMES, FILLER_WORDS, SAMPLE_WORDS, trim_words, words};
use crate::config::Module;
use crate::project::StackInput;

/// The environments that a stack's variable files describe.
#[derive(Default)]
pub struct EnvironmentFiles {
    pub environments: Vec<FileEnvironment>,
    /// Whether the files are in or below the stack's directory, rather than shared with others.
    pub are_own: bool,
    /// Whether no file was left out that might describe another environment.
    pub is_complete: bool,
}

/// The files that one environment is applied with.
pub struct FileEnvironment {
    /// What sets the files apart from the others, such as `prod` or `eu/prod`.
    pub name: Box<str>,
    /// The file that the environment is named after.
    pub main_file: Arc<Path>,
    /// The files in load order. One version is empty if the change adds or retires the environment.
    pub files: Versions<Vec<Arc<Path>>>,
    /// The variables of the other files that may be passed along with these.
    pub unknown_variables: BTreeSet<Box<str>>,
    pub has_syntax_error: bool,
}

/// Both versions of one candidate file. At least one of them exists.
struct Entry<'a> {
    versions: Versions<Option<&'a CandidateFile>>,
    /// The meaningful parts of the path: `["eu", "prod"]` for `envs/eu/prod.tfvars`.
    steps: Vec<String>,
    /// The stack's variables that either version sets.
    variables: BTreeSet<&'a str>,
    /// Whether the file's name says that it applies to several environments.
    is_common: bool,
    /// Whether the stack declares enough of the file's variables for it to be meant for the stack.
    fits: bool,
}

impl EnvironmentFiles {
    /// Uses the files of the nearest directory that has any for the stack, starting with its own.
    pub fn find(candidates: Versions<&CandidateFiles>, stacks: Versions<&StackInput>) -> Self {
        let [old_homes, new_homes] = [stacks.old, stacks.new].map(|stack| {
            (stack.directory.ancestors()).take_while(|it| it.starts_with(&stack.root))
        });
        let by_home = (old_homes.zip(new_homes))
            .map(|(old, new)| list_entries(candidates, stacks, Versions { old, new }));
        let by_home: Vec<_> = by_home.collect();
        let Some(depth) = by_home.iter().position(|it| it.iter().any(|it| it.fits)) else {
            return Self::default();
        };
        let are_own = depth == 0;
        let entries = &by_home[depth];
        let is_base = |entry: &Entry| entries.iter().any(|other| entry.is_base_of(other));
        let (bases, rest): (Vec<_>, Vec<_>) = entries.iter().partition(|it| is_base(it));
        let is_wanted = |entry: &Entry| {
            entry.fits
                || are_own && entry.list_files().all(|it| it.names.is_empty())
                || bases.iter().any(|it| it.fits && it.is_base_of(entry))
        };
        let (wanted, rejected): (Vec<_>, Vec<_>) = rest.into_iter().partition(|it| is_wanted(it));
        let prefix = count_common_steps(&wanted);
        let groups = join_files(wanted);
        let unused = by_home.iter().enumerate().filter(|(at, _)| *at != depth);
        let unused = unused.flat_map(|(_, it)| it).filter(|it| it.fits);
        let unused: Vec<_> = unused.chain(rejected.iter().copied()).collect();
        let to_environment = |group: &Vec<&Entry>| {
            let disjoint = groups.iter().filter(|other| are_disjoint(group, other));
            let others = disjoint.flatten().chain(&unused).copied();
            FileEnvironment::new(group, &bases, others, prefix)
        };
        Self {
            environments: groups.iter().map(to_environment).collect(),
            are_own,
            is_complete: rejected.iter().all(|it| are_own && it.variables.is_empty()),
        }
    }
}

impl FileEnvironment {
    /// Iterates over the files of both revisions.
    pub fn list_files(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.files.old.iter().chain(&self.files.new)
    }

    /// `others` are the files that may be passed along with the environment's `own`. Its name
    /// leaves out the first `prefix` steps.
    fn new<'a>(
        own: &[&Entry],
        bases: &[&Entry],
        others: impl Iterator<Item = &'a Entry<'a>>,
        prefix: usize,
    ) -> Self {
        let mut bases = bases.to_vec();
        bases.retain(|base| own.iter().any(|it| base.is_base_of(it)));
        bases.sort_by_key(|it| it.steps.len());
        let list_paths = |select: for<'e> fn(&'e Entry) -> Option<&'e CandidateFile>| {
            let exists = own.iter().any(|it| select(it).is_some());
            let files = bases.iter().chain(own).filter_map(|it| select(it));
            files
                .filter(|_| exists)
                .map(|it| it.file.path.clone())
                .collect()
        };
        let main = own.iter().min_by_key(|it| it.steps.len());
        let main = main.expect("an environment has a file");
        let main_file = main.latest().file.path.clone();
        Self {
            name: match &main.steps[prefix..] {
                [] => file_name(&main_file).into(),
                steps => steps.join("/").into(),
            },
            main_file,
            has_syntax_error: (bases.iter().chain(own).flat_map(|it| it.list_files()))
                .any(|it| !it.file.is_complete()),
            files: Versions {
                old: list_paths(|it| it.versions.old),
                new: list_paths(|it| it.versions.new),
            },
            unknown_variables: (others.flat_map(|it| &it.variables))
                .map(|it| Box::from(*it))
                .collect(),
        }
    }
}

impl<'a> Entry<'a> {
    fn new(versions: Versions<Option<&'a CandidateFile>>, stacks: Versions<&StackInput>) -> Self {
        let pairs = [(versions.old, stacks.old), (versions.new, stacks.new)];
        let files = pairs.iter().filter_map(|(file, stack)| {
            let file = (*file)?;
            Some((file, stack.module()?, file.home == stack.directory))
        });
        let variables = files.clone().flat_map(|(file, module, _)| {
            (file.names.iter().map(|it| &**it)).filter(|it| module.variables.contains(it))
        });
        let file = versions.new.or(versions.old).expect("one version exists");
        let path = file.path_in_home();
        let steps = list_steps(&path, &file.stack_names);
        Self {
            versions,
            is_common: steps.last().is_none_or(|it| COMMON_NAMES.contains(it)),
            steps: (steps.into_iter())
                .filter(|it| !COMMON_NAMES.contains(it))
                .map(str::to_owned)
                .collect(),
            variables: variables.collect(),
            fits: (files.clone()).any(|(file, module, is_own)| fits(file, module, is_own)),
        }
    }

    fn list_files(&self) -> impl Iterator<Item = &'a CandidateFile> {
        self.versions.new.into_iter().chain(self.versions.old)
    }

    fn latest(&self) -> &'a CandidateFile {
        self.list_files().next().expect("one version exists")
    }

    /// Whether this file is loaded before `other` in that file's environment. `prod/common.tfvars`
    /// is a base of `prod/eu.tfvars`, and `prod.tfvars` of the stack's own `prod-api.tfvars`.
    fn is_base_of(&self, other: &Self) -> bool {
        let [is_named, is_other_named] = [self, other].map(|it| it.latest().names_stack());
        let is_more_general = !is_named && is_other_named
            || self.is_common && (!other.is_common || other.steps.len() > self.steps.len());
        is_more_general && other.steps.starts_with(&self.steps)
    }
}

/// Lists the files that may be meant for a stack in one home, which has moved if the stack has.
fn list_entries<'a>(
    candidates: Versions<&'a CandidateFiles>,
    stacks: Versions<&StackInput>,
    homes: Versions<&Path>,
) -> Vec<Entry<'a>> {
    let old = list_deployable(candidates.old, stacks.old, homes.old);
    let new = list_deployable(candidates.new, stacks.new, homes.new);
    let mut entries: Vec<_> = (new.into_iter())
        .map(|file| {
            let (old, new) = (candidates.old.get(&file.file.path), Some(file));
            Entry::new(Versions { old, new }, stacks)
        })
        .collect();
    let deleted = (old.into_iter()).filter(|it| candidates.new.get(&it.file.path).is_none());
    for old in deleted.map(Some) {
        let deleted = Entry::new(Versions { old, new: None }, stacks);
        let added = entries.iter_mut().filter(|it| {
            it.versions.old.is_none()
                && (it.steps.last(), it.is_common) == (deleted.steps.last(), deleted.is_common)
        });
        match added.min_by_key(|it| it.steps != deleted.steps) {
            Some(moved) => {
                let new = moved.versions.new;
                *moved = Entry::new(Versions { old, new }, stacks);
            }
            None => entries.push(deleted),
        }
    }
    entries
}

/// Leaves out the candidates that are samples, backend files, or another root module's.
fn list_deployable<'a>(
    candidates: &'a CandidateFiles,
    stack: &StackInput,
    home: &Path,
) -> Vec<&'a CandidateFile> {
    let is_own = *home == *stack.directory;
    let is_ignored = |word: &str| {
        (word == "backend" || SAMPLE_WORDS.contains(&word))
            && !words(stack.base_name()).any(|it| it == word)
    };
    let mut files = candidates.list(home, stack, stack.origin.suffix().as_slice());
    files.retain(|file| {
        let path = file.path_in_home();
        let is_foreign = path.split('/').any(|it| it.starts_with('.'))
            || !file.names_stack() && candidates.has_stack_in(home);
        !file.is_in_other_module && !words(&path).any(is_ignored) && (is_own || !is_foreign)
    });
    files
}

/// Whether `module` declares half of a file's variables. A file that several stacks share has more
/// that each of them ignores, so a quarter is enough if the stack can't be applied without it.
fn fits(file: &CandidateFile, module: &Module, is_own: bool) -> bool {
    let mut variables = file.names.iter().filter_map(|it| module.variables.get(it));
    let is_needed = !is_own && variables.any(|it| it.attribute("default").is_none());
    let declared = file.count_declared(module);
    declared > 0 && declared * if is_needed { 4 } else { 2 } >= file.names.len()
}

/// Splits a path into its components, without filler words or the name of the stack that it is for.
fn list_steps<'a>(path: &'a str, stack_names: &[Box<str>]) -> Vec<&'a str> {
    let is_unwanted = |word: &str| {
        FILLER_WORDS.contains(&word)
            || (stack_names.iter()).any(|it| words(it).any(|it| it == word))
    };
    let steps = path.split('/').map(|it| trim_words(it, &is_unwanted));
    steps.filter(|it| !is_unwanted(it)).collect()
}

/// Counts the leading folders that all `entries` share, and which therefore don't tell them apart.
fn count_common_steps(entries: &[&Entry]) -> usize {
    let folders = entries
        .iter()
        .map(|it| it.steps.split_last().map_or(&[][..], |it| it.1));
    let common = folders
        .reduce(|one, other| &one[..one.iter().zip(other).take_while(|(a, b)| a == b).count()]);
    common.map_or(0, <[_]>::len)
}

/// Puts files with the same stem into one environment, unless they set the same variable.
fn join_files<'e, 'a>(entries: Vec<&'e Entry<'a>>) -> Vec<Vec<&'e Entry<'a>>> {
    let mut groups: Vec<Vec<&Entry>> = Vec::new();
    for entry in entries {
        let is_rest_of = |group: &&mut Vec<&Entry>| {
            group[0].steps.last() == entry.steps.last() && are_disjoint(group, &[entry])
        };
        match groups.iter_mut().find(is_rest_of) {
            Some(group) => group.push(entry),
            None => groups.push(vec![entry]),
        }
    }
    groups
}

/// Whether two groups of files set different variables, so that they may be passed together. A file
/// that sets none only exists to describe an environment of its own.
fn are_disjoint(one: &[&Entry], other: &[&Entry]) -> bool {
    let has_variables = |group: &[&Entry]| group.iter().any(|it| !it.variables.is_empty());
    has_variables(one)
        && has_variables(other)
        && (one.iter()).all(|one| (other.iter()).all(|it| it.variables.is_disjoint(&one.variables)))
}
