//! Finds state files outside the workspace, as configured in the `states` block of `gantrycd.hcl`:
//!
//! ```hcl
//! external "billing" { path = "../billing/.gantrycd/state/**/*.json" }
//! ```
//!
//! Each matching file becomes a stack without configuration. Its resources can still turn out to be
//! duplicates of ours, or to manage objects that our stacks depend on.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{is_apple_double_file, normalize, path_text, relative};
use gantrycd_base::limits::Limit;
use globset::GlobMatcher;
use ignore::WalkBuilder;

use crate::settings::compile_glob;

use super::state_files::to_stack_state;
use crate::project::discovery::discover::FoundStack;
use crate::project::loading::disk::{check_entry, may_be_file};
use crate::project::{StackOrigin, Workspace};

/// Directories that an open-ended pattern such as `**` doesn't descend into, because they don't
/// hold stacks' state.
const SKIPPED_DIRECTORIES: &[&str] = &[".git", "node_modules", ".terraform", ".terragrunt-cache"];

/// An `external` block, with its `path` glob compiled.
pub struct ExternalBlock {
    name: Box<str>,
    /// The literal prefix of the path, which is where the search starts.
    pub base: PathBuf,
    glob: GlobMatcher,
    /// One glob for each leading path component below `base`, used to prune the search.
    path_globs: Vec<GlobMatcher>,
    /// Whether the path continues beyond `path_globs` with something like `**` or `{a,b/c}`, so
    /// that matches may lie at any depth.
    matches_any_depth: bool,
}

/// The result of searching for the files that `external` blocks match.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct ExternalFiles {
    /// Maps each file to the name of its block and the literal prefix of that block's path.
    pub files: BTreeMap<PathBuf, (Box<str>, PathBuf)>,
    /// The directories that were searched, where new matches may appear.
    pub directories: BTreeSet<PathBuf>,
    /// The directories that couldn't be listed, each with the reason.
    pub unreadable_directories: BTreeMap<PathBuf, String>,
    /// A message for each block whose path matches nothing or exceeds the search limit.
    pub problems: BTreeSet<String>,
}

impl ExternalBlock {
    pub fn new(root: &Path, name: &str, path: &str) -> Option<Self> {
        let special = |component: Component| {
            let text = component.as_os_str().to_string_lossy();
            // Only check normal components, because the root of a Windows path contains a
            // backslash.
            matches!(component, Component::Normal(_))
                && text.contains(['*', '?', '[', ']', '{', '}', '\\'])
        };
        let whole = Path::new(path);
        let plain = whole.components().take_while(|it| !special(*it));
        let plain: PathBuf = plain.collect();
        let rest = path_text(whole.strip_prefix(&plain).ok()?);
        let base = normalize(&root.join(&plain));
        // Escape the prefix, because the workspace's own path may contain glob characters.
        let mut pattern = globset::escape(&path_text(&base));
        if !rest.is_empty() {
            pattern = format!("{}/{rest}", pattern.trim_end_matches('/'));
        }
        let matcher = |glob: &str| compile_glob(glob).ok();
        // A group such as `{a,b/c}` can span several components, so stop splitting there.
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

    /// Whether an entry called `name`, `depth` levels below `base`, could match the glob or contain
    /// a match.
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

    /// Lists the reasons why some of the state from `external` blocks may be missing.
    pub fn external_problems(&self) -> impl Iterator<Item = String> {
        let directories = self.external_files.unreadable_directories.iter();
        let directories =
            directories.map(|(path, reason)| format!("{}: {reason}", relative(&self.root, path)));
        let problems = self.external_files.problems.iter().cloned();
        problems.chain(directories)
    }

    /// Whether the glob of any `external` block matches `path`.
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
                        && !is_apple_double_file(entry.path())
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
                // The workspace's own state files are already loaded for their own stacks.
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

/// Creates a stack for each external state file, named after its path below the block's base
/// directory.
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

/// Renames each external stack to the stack name recorded in its inventory (cached state), unless
/// an earlier stack already has that name.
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
