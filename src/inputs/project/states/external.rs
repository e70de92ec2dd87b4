//! States outside of the workspace, which the `states` block of the workspace file names. Their
//! resources can be duplicates and owners, but they have no configuration here.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{is_companion, normalize, path_text, relative};
use gantrycd_base::limits::Limit;
use globset::GlobMatcher;
use ignore::WalkBuilder;

use crate::settings::compile_glob;

use super::state_files::to_stack_state;
use crate::project::discovery::discover::FoundStack;
use crate::project::loading::disk::{check_entry, may_be_file};
use crate::project::{StackOrigin, Workspace};

/// Directories that never contain states.
const SKIPPED_DIRECTORIES: &[&str] = &[".git", "node_modules", ".terraform", ".terragrunt-cache"];

/// An `external` block.
pub struct ExternalBlock {
    name: Box<str>,
    /// The directory that contains all its files.
    pub base: PathBuf,
    glob: GlobMatcher,
    /// One pattern for each directory and file name below `base`.
    path_globs: Vec<GlobMatcher>,
    /// Whether the path has `**`, which matches any number of directories.
    matches_any_depth: bool,
}

/// The files that `external` blocks name.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct ExternalFiles {
    /// By path: the block's name, and the part of the path before its pattern.
    pub files: BTreeMap<PathBuf, (Box<str>, PathBuf)>,
    /// Directories where new files may appear.
    pub directories: BTreeSet<PathBuf>,
    /// Directories that could not be listed, and why.
    pub unreadable_directories: BTreeMap<PathBuf, String>,
    /// A message for each block whose path matches no file, or needs too long a search.
    pub problems: BTreeSet<String>,
}

impl ExternalBlock {
    pub fn new(root: &Path, name: &str, path: &str) -> Option<Self> {
        let special = |component: Component| {
            let text = component.as_os_str().to_string_lossy();
            // The root of a Windows path has a backslash.
            matches!(component, Component::Normal(_))
                && text.contains(['*', '?', '[', ']', '{', '}', '\\'])
        };
        let whole = Path::new(path);
        let plain = whole.components().take_while(|it| !special(*it));
        let plain: PathBuf = plain.collect();
        let rest = path_text(whole.strip_prefix(&plain).ok()?);
        let base = normalize(&root.join(&plain));
        // Special characters in the path to the workspace are no pattern.
        let mut pattern = globset::escape(&path_text(&base));
        if !rest.is_empty() {
            pattern = format!("{}/{rest}", pattern.trim_end_matches('/'));
        }
        let matcher = |glob: &str| compile_glob(glob).ok();
        // A group such as `{a,b/c}` may contain several directories.
        let is_one_name = |part: &&str| !part.contains("**") && !part.contains(['{', '[', '\\']);
        let names: Vec<_> = rest.split('/').collect();
        let path_globs = names.iter().copied().take_while(is_one_name);
        let path_globs: Vec<_> = path_globs.filter_map(matcher).collect();
        Some(Self {
            name: name.into(),
            base,
            glob: matcher(&pattern)?,
            matches_any_depth: path_globs.len() < names.len(),
            path_globs,
        })
    }

    /// Whether a directory or file of this name, `depth` levels below the base, can match or
    /// contain a match.
    pub fn may_contain(&self, name: &str, depth: usize) -> bool {
        match depth.checked_sub(1) {
            None => true,
            Some(at) => match self.path_globs.get(at) {
                Some(glob) => glob.is_match(name),
                None => self.matches_any_depth && !SKIPPED_DIRECTORIES.contains(&name),
            },
        }
    }

    pub fn matches(&self, path: &Path) -> bool {
        self.glob.is_match(path)
    }
}

impl Workspace {
    fn external_blocks(&self) -> Vec<ExternalBlock> {
        let file = &self.workspace_file;
        let blocks = [(&self.root, file)]
            .into_iter()
            .chain(&file.nested)
            .flat_map(|(root, file)| {
                let paths = file.settings.states.external_paths();
                paths.filter_map(|(name, path)| ExternalBlock::new(root, name, path))
            });
        blocks.collect()
    }

    /// The reasons why states of `external` blocks may be missing.
    pub fn external_problems(&self) -> impl Iterator<Item = String> {
        let directories = self.external_files.unreadable_directories.iter();
        let directories =
            directories.map(|(path, reason)| format!("{}: {reason}", relative(&self.root, path)));
        let problems = self.external_files.problems.iter().cloned();
        problems.chain(directories)
    }

    /// Whether an `external` block can match this path.
    pub(crate) fn is_external_file(&self, path: &Path) -> bool {
        self.external_blocks().iter().any(|it| it.matches(path))
    }

    /// Finds the files that match the `external` blocks.
    pub(crate) fn find_external_files(&self) -> ExternalFiles {
        let mut files = ExternalFiles::default();
        let own_targets = self.listing.state_links.targets();
        for external in self.external_blocks() {
            let external = Arc::new(external);
            let block = external.clone();
            let mut walk = WalkBuilder::new(&external.base)
                .standard_filters(false)
                .filter_entry(move |entry| {
                    block.may_contain(&entry.file_name().to_string_lossy(), entry.depth())
                        && !is_companion(entry.path())
                })
                .build();
            let mut is_unmatched = true;
            for entry in walk.by_ref().take(Limit::ExternalFiles.maximum()) {
                let Some(entry) = check_entry(entry, &mut files.unreadable_directories) else {
                    continue;
                };
                let kind = entry.file_type();
                if kind.is_some_and(|it| it.is_dir()) {
                    files.directories.insert(entry.into_path());
                    continue;
                }
                if !external.matches(entry.path()) || !may_be_file(&entry) {
                    continue;
                }
                is_unmatched = false;
                // States of this workspace are loaded under their own stack.
                let is_ours = self.listing.states.contains(entry.path())
                    || own_targets.contains(self.listing.state_links.resolve(entry.path()))
                    || self.listing.inventories.contains(entry.path());
                if !is_ours {
                    let block = (external.name.clone(), external.base.clone());
                    files.files.entry(entry.into_path()).or_insert(block);
                }
            }
            let problem = match walk.next() {
                Some(_) => {
                    "covers too many files, so some state may be missing: use a narrower path"
                }
                None if is_unmatched => "doesn't match any files",
                None => continue,
            };
            files.problems.insert(format!(
                "the `path` in `external {:?}` {problem}",
                external.name
            ));
        }
        files
    }
}

/// A stack for each external state, named after its file.
pub(crate) fn find_external_stacks<'a>(workspace: &Workspace) -> Vec<FoundStack<'a>> {
    let stacks = workspace
        .external_files
        .files
        .iter()
        .filter_map(|(path, (block, base))| {
            let (path, file) = workspace.states.get_key_value(&**path)?;
            let origin = StackOrigin::External {
                block: block.clone(),
                name: relative(base, &path.with_extension("")),
            };
            Some(FoundStack::new(
                origin,
                &path.parent()?.into(),
                None,
                to_stack_state(path, file),
            ))
        });
    stacks.filter(FoundStack::has_state_file).collect()
}

/// Gives each external stack the name in its inventory, unless an earlier stack has that name.
pub(crate) fn use_inventory_names(stacks: &mut [FoundStack]) {
    let mut taken = BTreeSet::new();
    for stack in stacks {
        if let StackOrigin::External { block, .. } = &stack.origin
            && let Some(name) = stack.state.as_ref().and_then(|it| it.file.name.clone())
            && let origin = (StackOrigin::External {
                block: block.clone(),
                name,
            })
            && !taken.contains(&*origin.to_string())
        {
            stack.name = origin.to_string().into();
            stack.origin = origin;
        }
        taken.insert(stack.name.clone());
    }
}
