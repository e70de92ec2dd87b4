//! Finds the variable files that a stack may be given with `-var-file`, judging by where they are
//! and what they are called. `init` and the comparison of environments both start from this list.
//!
//! Files are grouped by their *home*, the nearest enclosing directory that has a stack in or below
//! it. With stacks in `live/api` and `live/web`, the home of `live/config/prod.tfvars` is `live`,
//! so both stacks may use that file, whereas `live/config/prod-api.tfvars` is only for one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{file_name, relative};
use rustc_hash::{FxHashMap, FxHashSet};

use super::file_names::{COMMON_NAMES, FILLER_WORDS, is_template, list_mentioned};
use super::variable_files::{is_loaded_automatically, variable_names};
use crate::config::{ConfigFile, Module};
use crate::project::{InputSources, ModuleTree, StackInput};

/// A variable file that Terraform only reads if it is passed with `-var-file`.
pub struct CandidateFile {
    pub file: Arc<ConfigFile>,
    pub home: Arc<Path>,
    /// The variables that the file sets.
    pub names: BTreeSet<Box<str>>,
    /// Whether the file is in a module's directory other than its home, such as an example's.
    pub(super) is_in_other_module: bool,
    /// The stack directories that the file's path mentions, by their last component.
    pub(super) stack_names: Vec<Box<str>>,
}

impl CandidateFile {
    /// Counts the file's variables that `module` declares.
    pub fn count_declared(&self, module: &Module) -> usize {
        let names = self.names.iter();
        names.filter(|it| module.variables.contains(it)).count()
    }

    /// Whether the file's path says which stack it is for.
    pub fn names_stack(&self) -> bool {
        !self.stack_names.is_empty()
    }

    pub(super) fn path_in_home(&self) -> Box<str> {
        relative(&self.home, &self.file.path)
    }
}

/// The candidate files of all stacks in one revision.
#[derive(Default)]
pub struct CandidateFiles {
    by_path: FxHashMap<Arc<Path>, Arc<CandidateFile>>,
    homes: FxHashMap<Arc<Path>, Home>,
    /// The modules of each stack directory.
    stacks: BTreeMap<Arc<Path>, Option<Arc<ModuleTree>>>,
}

/// A folder such as `config/` can hold files for a thousand stacks, so they are indexed by the
/// stack that they mention.
#[derive(Default)]
struct Home {
    all: Vec<Arc<CandidateFile>>,
    /// The files that mention no stack.
    general: Vec<Arc<CandidateFile>>,
    by_stack_name: FxHashMap<Box<str>, Vec<Arc<CandidateFile>>>,
}

/// The directory names that a file in some home may mention.
#[derive(Default)]
struct DirectoryNames<'a> {
    /// Every component of the stacks' paths, so that `prod-eu` isn't mistaken for a stack `prod`.
    all: FxHashSet<&'a str>,
    of_stacks: FxHashSet<&'a str>,
}

impl CandidateFiles {
    /// `is_module` says whether a directory without a stack contains a module.
    pub fn new<'a>(
        sources: &InputSources,
        stacks: impl Iterator<Item = &'a StackInput>,
        is_module: impl Fn(&Path) -> bool,
    ) -> Self {
        let stacks = stacks.filter(|it| it.tree.is_some() || it.unit.is_some());
        let stacks: BTreeMap<_, _> = stacks
            .map(|it| (it.directory.clone(), it.tree.clone()))
            .collect();
        let (mut by_path, mut homes) = (FxHashMap::default(), FxHashMap::<_, Home>::default());
        let mut names_by_home = FxHashMap::default();
        for file in sources.variable_files().iter() {
            let mut folders = file.path.ancestors().skip(1);
            let Some(home) = folders.find(|it| list_below(&stacks, it).next().is_some()) else {
                continue;
            };
            let is_beside_stack = file.path.parent().is_some_and(|it| stacks.contains_key(it));
            if is_template(&file.path) || is_beside_stack && is_loaded_automatically(&file.path) {
                continue;
            }
            let names = names_by_home
                .entry(home)
                .or_insert_with(|| DirectoryNames::new(&stacks, home));
            let mut folders = file.path.ancestors().skip(1).take_while(|it| *it != home);
            let candidate = Arc::new(CandidateFile {
                file: file.clone(),
                home: home.into(),
                names: variable_names(file).into_iter().collect(),
                is_in_other_module: folders.any(&is_module),
                stack_names: names.list_stacks(&relative(home, &file.path)),
            });
            let files = homes.entry(candidate.home.clone()).or_default();
            files.add(&candidate);
            by_path.insert(file.path.clone(), candidate);
        }
        Self {
            by_path,
            homes,
            stacks,
        }
    }

    pub fn get(&self, path: &Path) -> Option<&CandidateFile> {
        self.by_path.get(path).map(|it| &**it)
    }

    pub(super) fn has_stack_in(&self, directory: &Path) -> bool {
        self.stacks.contains_key(directory)
    }

    /// Lists the files in `home` that may be meant for `stack`, sorted by path. `home` is the
    /// stack's directory or an ancestor, and `environments` are the names under which the stack is
    /// applied.
    pub fn list(
        &self,
        home: &Path,
        stack: &StackInput,
        environments: &[&str],
    ) -> Vec<&CandidateFile> {
        let Some(files) = self.homes.get(home) else {
            return Vec::new();
        };
        let mut found: Vec<&CandidateFile> = if *home == *stack.directory {
            let all = files.all.iter().map(|it| &**it);
            all.filter(|it| !self.is_for_nested_stack(it, stack))
                .collect()
        } else {
            let steps = stack.base_name().split('/');
            let own: Vec<_> = steps.chain(environments.iter().copied()).collect();
            let named = own.iter().filter_map(|it| files.by_stack_name.get(*it));
            let all = named.flatten().chain(&files.general).map(|it| &**it);
            all.filter(|file| file.stack_names.iter().all(|it| own.contains(&&**it)))
                .filter(|file| !self.has_counterpart(file, &stack.directory, &own))
                .collect()
        };
        found.sort_by_key(|it| &it.file.path);
        found.dedup_by_key(|it| &it.file.path);
        found
    }

    /// Whether the file at `path` is among those that may be meant for `stack`.
    pub fn may_be_for(&self, path: &Path, stack: &StackInput) -> bool {
        let file = self
            .get(path)
            .filter(|it| stack.directory.starts_with(&it.home));
        let environments = stack.origin.suffix();
        let files = file.map_or_default(|it| self.list(&it.home, stack, environments.as_slice()));
        files.iter().any(|it| *it.file.path == *path)
    }

    /// Whether a file in a stack's own directory is for a stack below it, as `env/dev-gke.tfvars`
    /// is for `gke`. A name alone isn't enough, since a stack may be called `prod` too.
    fn is_for_nested_stack(&self, file: &CandidateFile, stack: &StackInput) -> bool {
        if !file.names_stack() {
            return false;
        }
        let count = |tree: &Option<Arc<ModuleTree>>| {
            (tree.as_ref()).map_or(0, |it| file.count_declared(it.root_module()))
        };
        list_below(&self.stacks, &stack.directory).any(|(directory, tree)| {
            let name = file_name(directory);
            let is_whole_name = file_name(&file.file.path).split('.').next() == Some(name);
            *directory != stack.directory
                && file.stack_names.iter().any(|it| **it == *name)
                && count(tree) >= count(&stack.tree) + usize::from(is_whole_name)
        })
    }

    /// Whether a file such as `values/dns/dev.tfvars` must be for a different stack, because the
    /// one in `directory` has its own counterpart, `values/network/dev.tfvars`.
    fn has_counterpart(&self, file: &CandidateFile, directory: &Path, own_names: &[&str]) -> bool {
        let path = &file.file.path;
        let Some(folder) = path.parent().filter(|it| **it != *file.home) else {
            return false;
        };
        let name = file_name(folder);
        let own = folder.with_file_name(file_name(directory));
        own != directory
            && !COMMON_NAMES.contains(&name)
            && !own_names.contains(&name)
            && self.get(&own.join(file_name(path))).is_some()
    }
}

impl Home {
    fn add(&mut self, file: &Arc<CandidateFile>) {
        self.all.push(file.clone());
        match file.stack_names.first() {
            Some(name) => self.by_stack_name.entry(name.clone()).or_default(),
            None => &mut self.general,
        }
        .push(file.clone());
    }
}

impl<'a> DirectoryNames<'a> {
    fn new<T>(stacks: &'a BTreeMap<Arc<Path>, T>, home: &Path) -> Self {
        let mut names = Self::default();
        for (directory, _) in list_below(stacks, home).filter(|it| **it.0 != *home) {
            let folders = directory.ancestors().take_while(|it| *it != home);
            names.all.extend(folders.map(file_name));
            names.of_stacks.insert(file_name(directory));
        }
        names
    }

    fn list_stacks(&self, path: &str) -> Vec<Box<str>> {
        let mut names = list_mentioned(path, |it| self.all.contains(it));
        names.retain(|it| {
            self.of_stacks.contains(it) && !COMMON_NAMES.contains(it) && !FILLER_WORDS.contains(it)
        });
        names.into_iter().map(Box::from).collect()
    }
}

/// Iterates over the stack directories at or below `parent`.
fn list_below<'a, T>(
    stacks: &'a BTreeMap<Arc<Path>, T>,
    parent: &Path,
) -> impl Iterator<Item = (&'a Arc<Path>, &'a T)> {
    let following = stacks.range::<Path, _>((Included(parent), Unbounded));
    following.take_while(move |(directory, _)| directory.starts_with(parent))
}
