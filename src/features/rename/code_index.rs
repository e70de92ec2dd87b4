//! Indexes the workspace's source files by module directory, so that rename can search them.
//!
//! A rename has to update more code than the analysis evaluates. The index therefore includes
//! modules that no stack uses, test files, and both the Terraform and the OpenTofu view of a
//! directory that contains `.tofu` files.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{file_name, normalize};
use gantrycd_base::text::Span;
use gantrycd_inputs::config::{ConfigFile, MergedBlock, Module, is_test_file};
use gantrycd_inputs::project::{NodeId, is_module_file, real_path, source_directory};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, NestedBlock};
use gantrycd_plan::LazyStack;
use gantrycd_views::ide::read_body;
use rustc_hash::{FxHashMap, FxHashSet};

use super::refusal::{Obstacle, Outcome};

/// A parsed file. For a test file, `body` may be limited to the blocks that apply to one module.
#[derive(Clone)]
pub(super) struct Code<'a> {
    pub file: &'a ConfigFile,
    pub body: Rc<Body>,
}

/// A `module` block whose source resolves to a known directory.
pub(super) struct LocalCall<'a> {
    pub caller: &'a Path,
    pub name: &'a str,
    pub block: &'a MergedBlock,
    pub called: PathBuf,
}

#[derive(Default)]
struct ModuleDirectory<'a> {
    files: Vec<&'a Arc<ConfigFile>>,
    tests: Vec<Code<'a>>,
    module: OnceCell<Module>,
}

/// The source files that a rename may need to search, grouped by module. Bodies are parsed on first
/// use and then cached.
pub(super) struct CodeIndex<'a> {
    pub snapshot: &'a Snapshot,
    /// All editable files, plus the files of every module that a stack uses, sorted by path.
    pub files: Vec<&'a Arc<ConfigFile>>,
    directories: BTreeMap<&'a Path, ModuleDirectory<'a>>,
    /// Maps a real path to the symbolic links that point to it.
    links: FxHashMap<&'a Path, BTreeSet<&'a Path>>,
    bodies: RefCell<FxHashMap<Arc<Path>, Rc<Body>>>,
}

impl<'a> CodeIndex<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot) -> Self {
        let mut index = Self {
            snapshot,
            files: list_files(snapshot),
            directories: BTreeMap::new(),
            links: FxHashMap::default(),
            bodies: RefCell::default(),
        };
        for (link, target) in snapshot.symlinks.iter() {
            index.links.entry(target).or_default().insert(link);
        }
        for file in index.files.iter().filter(|it| is_module_file(&it.path)) {
            let directory = index.directories.entry(parent(&file.path)).or_default();
            directory.files.push(file);
        }
        for file in index.test_files().collect::<Vec<_>>() {
            index.add_test_file(file);
        }
        index
    }

    pub(crate) fn test_files(&self) -> impl Iterator<Item = &'a ConfigFile> {
        let files = self.files.iter().map(|&file| &**file);
        files.filter(|file| is_test_file(file_name(&file.path)))
    }

    /// Registers a test file with each module it tests. A module receives the `run` blocks that
    /// target it, plus the blocks that all runs share.
    fn add_test_file(&mut self, file: &'a ConfigFile) {
        let whole = self.read(file).body;
        let tested: Vec<_> = whole
            .blocks
            .iter()
            .map(|it| self.module_of_block(file, it))
            .collect();
        for directory in tested.iter().collect::<BTreeSet<_>>() {
            let blocks = whole.blocks.iter().zip(&tested);
            let blocks =
                blocks.filter(|(block, own)| *own == directory || block.keyword.text != "run");
            let body = Rc::new(Body {
                blocks: blocks.map(|(block, _)| block.clone()).collect(),
                ..Body::default()
            });
            if let Some((&key, _)) = self.directories.get_key_value(&**directory) {
                self.directories
                    .entry(key)
                    .or_default()
                    .tests
                    .push(Code { file, body });
            }
        }
    }

    /// Returns the directory of the module that a top-level block's references resolve against. In
    /// a test file, that is the module under test.
    pub(crate) fn module_of_block(&self, file: &ConfigFile, block: &NestedBlock) -> PathBuf {
        let directory = parent(&file.path);
        if !is_test_file(file_name(&file.path)) {
            return directory.to_owned();
        }
        let root = directory
            .ancestors()
            .skip(directory.ends_with("tests").into())
            .find(|it| self.is_module(it))
            .unwrap_or(directory);
        let source =
            (block.body.blocks("module")).find_map(|it| it.body.attribute("source")?.literal());
        self.follow_links(normalize(
            &root.join(source.map_or(".", |(source, _)| source)),
        ))
    }

    /// Resolves symbolic links in a module's path. The workspace lists each module only under its
    /// real path, but a `source` may go through a link.
    fn follow_links(&self, directory: PathBuf) -> PathBuf {
        if self.is_module(&directory) {
            return directory;
        }
        real_path(&self.snapshot.root, &directory).unwrap_or(directory)
    }

    pub(crate) fn is_module(&self, directory: &Path) -> bool {
        self.directories.contains_key(directory)
    }

    /// Returns all module directories, sorted.
    pub(crate) fn directories(&self) -> impl Iterator<Item = &'a Path> {
        self.directories.keys().copied()
    }

    /// Returns a module's configuration files, followed by its test files.
    pub(crate) fn files_of(&self, directory: &Path) -> impl Iterator<Item = &'a ConfigFile> {
        self.directories
            .get(directory)
            .into_iter()
            .flat_map(|directory| {
                let tests = directory.tests.iter().map(|test| test.file);
                directory.files.iter().map(|file| &***file).chain(tests)
            })
    }

    pub(crate) fn read<'f>(&self, file: &'f ConfigFile) -> Code<'f> {
        let mut bodies = self.bodies.borrow_mut();
        let body = (bodies.entry(file.path.clone())).or_insert_with(|| read_body(file).into());
        Code {
            file,
            body: body.clone(),
        }
    }

    /// Returns the code of a module and its tests, skipping any parts that have syntax errors.
    pub(crate) fn readable_code(&self, directory: &Path) -> Vec<Code<'a>> {
        let Some(directory) = self.directories.get(directory) else {
            return Vec::new();
        };
        let files = directory.files.iter().map(|&file| self.read(file));
        files.chain(directory.tests.iter().cloned()).collect()
    }

    /// Returns the complete code of a module and its tests. Refuses the rename if a file is
    /// unreadable or has a syntax error, since that could hide a use of the name.
    pub(crate) fn code(&self, directory: &Path) -> Outcome<Vec<Code<'a>>> {
        let unread = self
            .snapshot
            .unread_files()
            .find(|it| parent(it) == directory);
        Obstacle::UnreadableFile
            .refuse_at(unread.map(|it| Location::new(it, Span::empty_at(0))))?;
        self.files_of(directory).try_for_each(check_syntax)?;
        Ok(self.readable_code(directory))
    }

    /// Like [`Self::code`], but also includes the directories that Terragrunt combines with the
    /// module.
    pub(crate) fn joined_code(&self, directory: &'a Path) -> Outcome<Vec<Code<'a>>> {
        let parts = self
            .joined_directories(directory)
            .into_iter()
            .map(|it| self.code(it));
        Ok(parts.collect::<Outcome<Vec<_>>>()?.concat())
    }

    /// Returns `directory` along with the directories whose files Terragrunt copies into the same
    /// root module.
    pub(crate) fn joined_directories(&self, directory: &'a Path) -> BTreeSet<&'a Path> {
        let units = self
            .root_stacks(directory)
            .filter_map(|it| it.unit.as_ref());
        let files = units.flat_map(|unit| &unit.module.files);
        files
            .map(|it| parent(&it.path))
            .chain([directory])
            .collect()
    }

    /// Returns the stacks whose root module includes files from `directory`.
    pub(crate) fn root_stacks(
        &self,
        directory: &Path,
    ) -> impl Iterator<Item = &'a LazyStack> + use<'a> {
        let snapshot = self.snapshot;
        let roots = snapshot
            .nodes_of_directory(directory)
            .iter()
            .filter(|at| at.node == NodeId::ROOT);
        roots.map(move |at| -> &LazyStack { snapshot.stacks.lazy(at.stack) })
    }

    /// Returns every path that leads to a file: its symbolic links, and then its real path.
    pub(crate) fn paths_to_file<'p>(&'p self, path: &'p Path) -> impl Iterator<Item = &'p Path> {
        let real = self.snapshot.resolve_symlink(path);
        let links = self.links.get(real).into_iter().flatten();
        links.copied().chain([real])
    }

    /// Returns the module as OpenTofu reads it, followed by Terraform's view without the `.tofu`
    /// files if that differs.
    pub(crate) fn modules(&self, path: &Path) -> impl Iterator<Item = &Module> + Clone + use<'_> {
        let module = self.directories.get(path).map(|directory| {
            let files = directory.files.iter().copied().cloned();
            (directory.module).get_or_init(|| Module::new(path.into(), files.collect(), None))
        });
        std::iter::successors(module, |module| module.without_tofu_files.as_deref())
    }

    /// Finds the module call `name` and resolves the local directory it calls. Returns `None` if
    /// the source is remote or computed, or differs between Terraform and OpenTofu.
    pub(crate) fn find_call<'s>(
        &'s self,
        caller: &'s Path,
        name: &'s str,
    ) -> Option<LocalCall<'s>> {
        let mut modules = self.modules(caller).filter(|it| it.calls.contains(name));
        let module = modules.next()?;
        let source = module.call_source(name)?;
        let call = LocalCall {
            caller,
            name,
            block: module.calls.get(name)?,
            called: self.follow_links(source_directory(module, source)?),
        };
        modules
            .all(|other| other.call_source(name) == Some(source))
            .then_some(call)
    }

    pub(crate) fn calls<'s>(&'s self, caller: &'s Path) -> impl Iterator<Item = LocalCall<'s>> {
        let names: BTreeSet<_> = self
            .modules(caller)
            .flat_map(|it| it.calls.names())
            .collect();
        names
            .into_iter()
            .filter_map(move |name| self.find_call(caller, name))
    }
}

impl Code<'_> {
    pub(crate) fn location(&self, span: Span) -> Location {
        Location::new(&self.file.path, span)
    }

    pub(crate) fn is_test(&self) -> bool {
        is_test_file(file_name(&self.file.path))
    }
}

fn list_files(snapshot: &Snapshot) -> Vec<&Arc<ConfigFile>> {
    let trees = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|it| it.tree.as_ref());
    let modules = trees.flat_map(|tree| tree.distinct_modules());
    let mut seen = FxHashSet::default();
    let used = modules
        .filter(|it| seen.insert(Arc::as_ptr(it)))
        .flat_map(|it| &it.files);
    let own = snapshot
        .editable_files()
        .filter(|it| !snapshot.skipped_copies.contains(parent(&it.path)));
    let mut files: Vec<_> = own.chain(used).collect();
    files.sort_by_key(|&file| file.path.as_os_str());
    files.dedup_by_key(|&mut file| file.path.as_os_str());
    files
}

pub(super) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

pub(super) fn check_syntax(file: &ConfigFile) -> Outcome {
    let error = file.syntax_errors().first();
    Obstacle::SyntaxError.refuse_at(error.map(|it| Location::new(&file.path, it.span())))
}

/// Finds the occurrences of `word` that are neither in a comment nor part of a longer name. This is
/// a plain text search, so use it only to refuse a rename or to skip work, not to produce edits.
pub(super) fn find_word(file: &ConfigFile, word: &str) -> Vec<Location> {
    if !file.source().text().contains(word) {
        return Vec::new();
    }
    let code = file.code();
    let is_letter = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '-');
    let ranges = code
        .match_indices(word)
        .map(|(start, _)| (start, start + word.len()));
    ranges
        .filter(|&(start, end)| {
            !code[..start].ends_with(is_letter) && !code[end..].starts_with(is_letter)
        })
        .map(|(start, end)| Location::new(&file.path, Span::new(start, end)))
        .collect()
}

pub(super) fn has_word(file: &ConfigFile, word: &str) -> bool {
    !find_word(file, word).is_empty()
}
