//! Takes stock of the repository for `gantrycd-ls init`: which directories contain stacks, and
//! which variable files and backend files might be passed to them.
//!
//! Files are grouped by their *home*, the nearest enclosing directory that has a stack in or below
//! it. For example, with stacks in `live/api` and `live/web`, the home of `live/config/prod.tfvars`
//! is `live`. A stack finds its candidate files by looking at its own directory and each one above
//! it.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::Overlay;
use gantrycd_base::text::Source;
use gantrycd_inputs::config::{ConfigFile, Module, accepting_backends};
use gantrycd_inputs::project::file_names::is_template;
use gantrycd_inputs::project::{
    PatternMatcher, StackInput, is_module_file, is_variables_file, locating_arguments, normalize,
};
use gantrycd_inputs::settings::StackSettings;
use gantrycd_language::eval::constant;
use rayon::prelude::*;

use super::Proposal;
use super::home_files::HomeFiles;
use super::pipelines::{PipelineRun, find_runs};

/// Files larger than this aren't considered as backend files, which contain just a few arguments
/// and at most a certificate.
const MAX_BACKEND_FILE_SIZE: u64 = 16 * 1024;

/// The stack directories and candidate files from which `init` derives its proposed settings.
pub(super) struct Repository<'a> {
    pub(super) snapshot: &'a Snapshot,
    /// The stack directories, sorted by path. Terragrunt units aren't included.
    pub(super) directories: Vec<StackDirectory<'a>>,
    /// The variable and backend files, grouped by home: the nearest enclosing directory with a
    /// stack in or below it.
    files: BTreeMap<PathBuf, HomeFiles>,
    pub(super) matcher: PatternMatcher<'a>,
    /// The cache for [`Self::all_matches`], keyed by absolute pattern.
    matches: RefCell<BTreeMap<PathBuf, Rc<HashSet<PathBuf>>>>,
    /// The stack directories that are home to more than one backend file, grouped by parent
    /// directory.
    pub(super) with_environments: BTreeMap<&'a Path, Vec<&'a Path>>,
    /// Every path component of every stack directory, such as `live` and `api` for `live/api`.
    pub(super) directory_names: HashSet<String>,
    /// The last path component of every stack directory.
    pub(super) own_names: HashSet<String>,
    /// The Terraform workspaces that scripts select, grouped by the script's home. Read on first
    /// use.
    pub(super) selections: OnceCell<BTreeMap<PathBuf, BTreeSet<String>>>,
}

/// A root module's directory, which may be applied as several stacks.
pub(super) struct StackDirectory<'a> {
    pub(super) path: &'a Path,
    /// The path relative to the workspace root.
    pub(super) name: String,
    pub(super) module: &'a Module,
    /// The first entry of `stacks`.
    pub(super) stack: &'a StackInput,
    pub(super) stacks: Vec<&'a StackInput>,
    pub(super) runs: Vec<PipelineRun>,
    /// Whether the configuration refers to `terraform.workspace` or `tofu.workspace`.
    pub(super) names_workspace: bool,
}

/// A file that only assigns values: a variable file, a backend file, or both.
pub(super) struct ValueFile {
    pub(super) path: PathBuf,
    pub(super) names: BTreeSet<Box<str>>,
    /// The backend types for which this would be a valid backend file.
    pub(super) backends: Vec<&'static str>,
}

impl<'a> Repository<'a> {
    pub(super) fn read(snapshot: &'a Snapshot, proposal: &mut Proposal) -> Self {
        let mut runs = find_runs(snapshot, proposal);
        let mut stacks: BTreeMap<&Path, Vec<&StackInput>> = BTreeMap::new();
        let with_configuration = || {
            snapshot
                .stacks
                .iter_lazy()
                .filter(|it| it.tree.is_some() || it.unit.is_some())
        };
        // Skip Terragrunt units, because Terragrunt supplies their backends and variables itself.
        for stack in with_configuration().filter(|it| it.unit.is_none()) {
            stacks.entry(&stack.directory).or_default().push(stack);
        }
        let homes: HashSet<&Path> = with_configuration()
            .flat_map(|it| it.directory.ancestors())
            .collect();
        let mut files: BTreeMap<_, Vec<ValueFile>> = BTreeMap::new();
        for file in read_value_files(snapshot) {
            if let Some(home) = file.path.ancestors().find(|it| homes.contains(it)) {
                files.entry(home.to_owned()).or_default().push(file);
            }
        }
        let mut with_environments: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for directory in stacks.keys() {
            let own = files.get(*directory).into_iter().flatten();
            if let Some(parent) = directory.parent()
                && own.filter(|it| !it.backends.is_empty()).count() > 1
            {
                with_environments
                    .entry(parent)
                    .or_default()
                    .push(*directory);
            }
        }
        let directories = stacks.into_iter().filter_map(|(path, stacks)| {
            Some(StackDirectory {
                path,
                name: snapshot.relative(path).into(),
                module: stacks[0].module()?,
                stack: stacks[0],
                names_workspace: stacks[0].names_workspace(),
                stacks,
                runs: runs.remove(path).unwrap_or_default(),
            })
        });
        let directories: Vec<_> = directories.collect();
        let names = directories.iter().flat_map(|it| it.name.split('/'));
        let own_names: HashSet<_> = directories
            .iter()
            .map(|it| it.own_name().to_owned())
            .collect();
        let files = files
            .into_iter()
            .map(|(home, files)| (home.clone(), HomeFiles::new(&home, files, &own_names)));
        Self {
            snapshot,
            files: files.collect(),
            own_names,
            matcher: PatternMatcher::new(&snapshot.root, Overlay::default()),
            matches: RefCell::default(),
            selections: OnceCell::new(),
            directory_names: names.map(str::to_owned).collect(),
            directories,
            with_environments,
        }
    }

    /// Returns the files in `home` that may configure the backend of `directory`, leaving out most
    /// files whose paths only name other stacks. `kind` is the backend's type, and `names` are the
    /// names that may identify the directory in a file's path.
    pub(super) fn files_for<'n>(
        &self,
        home: &Path,
        directory: &StackDirectory,
        kind: &str,
        names: impl Iterator<Item = &'n str>,
    ) -> Vec<&ValueFile> {
        match self.files.get(home) {
            Some(files) if home == directory.path || self.directories_in(home).len() == 1 => {
                files.all.iter().collect()
            }
            Some(files) => files.general_or_named(kind, names),
            None => Vec::new(),
        }
    }

    /// Returns the files of the nearest home at or above `path` that has any.
    pub(super) fn home_of(&self, path: &Path) -> Option<&HomeFiles> {
        path.ancestors().find_map(|home| self.files.get(home))
    }

    pub(super) fn file(&self, path: &Path) -> Option<&ValueFile> {
        self.home_of(path)?
            .below(path)
            .first()
            .filter(|file| file.path == path)
    }

    /// Returns the files that match `pattern`, which is relative to `directory`. The result is
    /// cached and shared between directories whose patterns resolve to the same absolute pattern.
    pub(super) fn all_matches(&self, directory: &Path, pattern: &str) -> Rc<HashSet<PathBuf>> {
        let find = || {
            Rc::new(
                self.matcher
                    .find(directory, pattern)
                    .map(|(_, path)| path)
                    .collect(),
            )
        };
        self.matches
            .borrow_mut()
            .entry(normalize(&directory.join(pattern)))
            .or_insert_with(find)
            .clone()
    }

    /// Returns the stack directories at or below `parent`.
    pub(super) fn directories_in(&self, parent: &Path) -> &[StackDirectory<'a>] {
        let rest = &self.directories[self.directories.partition_point(|it| it.path < parent)..];
        &rest[..rest.partition_point(|it| it.path.starts_with(parent))]
    }

    pub(super) fn has_stack(&self, directory: &Path) -> bool {
        self.directories_in(directory)
            .first()
            .is_some_and(|it| it.path == directory)
    }
}

impl StackDirectory<'_> {
    /// Returns the `stack` block in `gantrycd.hcl` that applies to this directory.
    pub(super) fn block<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a StackSettings> {
        snapshot.settings().stack.find(&[&self.name])
    }

    /// Whether `gantrycd.hcl` sets `backend_config` for any stack in this directory.
    pub(super) fn has_backend_arguments(&self) -> bool {
        self.stacks
            .iter()
            .any(|it| !it.backend_arguments.is_empty())
    }

    /// Returns the pipeline runs that pass backend arguments, provided that the directory's backend
    /// can be completed with `-backend-config`.
    pub(super) fn runs_with_arguments(&self) -> impl Iterator<Item = &PipelineRun> {
        let is_accepted = self
            .stack
            .backend
            .as_ref()
            .is_some_and(|it| it.accepts_backend_files());
        self.runs
            .iter()
            .filter(move |run| is_accepted && !run.arguments.is_empty())
    }

    /// Returns the last component of the directory's path.
    pub(super) fn own_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    /// Iterates over the directory and its ancestors, up to the workspace root.
    pub(super) fn ancestors(&self) -> impl Iterator<Item = &Path> {
        self.path
            .ancestors()
            .take_while(|it| it.starts_with(&self.stack.root))
    }

    /// Whether `name` is a component of the directory's path, as `prod` is of `prod/api`.
    pub(super) fn is_in(&self, name: &str) -> bool {
        self.name.split('/').any(|step| step == name)
    }

    /// Counts the names assigned in `file` that the root module declares as variables.
    pub(super) fn count_declared(&self, file: &ValueFile) -> usize {
        file.names
            .iter()
            .filter(|it| self.module.variables.contains(it))
            .count()
    }
}

fn read_value_files(snapshot: &Snapshot) -> Vec<ValueFile> {
    let paths = snapshot.list_all_files();
    let files = paths.par_iter();
    files
        .filter_map(|path| ValueFile::read(snapshot, path))
        .filter(|file| !is_template(&file.path))
        .collect()
}

impl ValueFile {
    /// Reads a variable file or backend file. Returns `None` for any other kind of file.
    pub(super) fn read(snapshot: &Snapshot, path: &Path) -> Option<Self> {
        if is_module_file(path) {
            return None;
        }
        let file = match snapshot.file(path) {
            Some(file) => Self::new(file),
            None => Self::new(&read_small_file(path)?),
        };
        (file.is_variables_file() || !file.backends.is_empty()).then_some(file)
    }

    fn new(file: &ConfigFile) -> Self {
        let body = file.top_level();
        let attributes = body
            .attributes
            .iter()
            .map(|it| it.name.text.as_str().into());
        let names: BTreeSet<Box<str>> = attributes
            .chain(file.blocks().map(|it| it.keyword.into()))
            .collect();
        let locates = |kind: &&str| {
            locating_arguments(kind)
                .iter()
                .any(|it| names.contains(*it))
        };
        let is_constant = |_: &&str| {
            let mut values = body
                .attributes
                .iter()
                .map(|it| constant(&it.value, &file.path));
            file.is_complete() && values.all(|it| it.is_wholly_known())
        };
        let backends = accepting_backends(names.iter().map(|it| &**it));
        let backends = backends.filter(locates).filter(is_constant).collect();
        Self {
            path: file.path.to_path_buf(),
            names,
            backends,
        }
    }

    /// Whether the file sets the most specific argument of the backend type `kind`, such as `key`
    /// for S3, and therefore identifies a single state.
    pub(super) fn names_one_state(&self, kind: &str) -> bool {
        locating_arguments(kind)
            .last()
            .is_some_and(|name| self.names.contains(*name))
    }

    pub(super) fn is_variables_file(&self) -> bool {
        is_variables_file(&self.path.file_name().unwrap_or_default().to_string_lossy())
    }
}

fn read_small_file(path: &Path) -> Option<ConfigFile> {
    let is_yaml = path
        .extension()
        .is_some_and(|it| it == "yaml" || it == "yml");
    if is_yaml || path.metadata().ok()?.len() > MAX_BACKEND_FILE_SIZE {
        return None;
    }
    let source = Source::from_bytes(&gantrycd_base::files::read(path).ok()?).ok()?;
    Some(ConfigFile::parse(path.into(), source))
}
