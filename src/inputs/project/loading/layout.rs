//! Applies the settings that decide which files are read: `exclude`, `backend_files`, `var_files`
//! and `provider_files`.
//!
//! Terraform configuration doesn't say which files are passed with `-backend-config` or
//! `-var-file`, so users list them in `gantrycd.hcl`. These files can also define stacks: with
//! `backend_files = ["envs/*.hcl"]`, the file `live/app/envs/prod.hcl` creates the stack
//! `live/app@prod`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::file_patterns::{PatternMatcher, resolve_pattern};
use super::repositories::Repositories;

use gantrycd_base::files::{Overlay, file_name, is_apple_double_file, relative};

use crate::config::{Module, is_configuration, is_test_file};
use crate::github::paths::is_github_file;
use crate::project::discovery::stack_origin::StackOrigin;
use crate::project::{WORKSPACE_FILE, Workspace, is_variables_file};
use crate::settings::{Globs, PassedArguments, Settings, StackBlocks, WorkspaceFile};

/// The pattern used for directories that have no `backend_files` setting.
const DEFAULT_BACKEND_FILES: &str = "*.tfbackend";

/// The subset of `gantrycd.hcl` that determines which files are read and which stacks exist.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct WorkspaceLayout {
    exclude: Globs,
    stack_blocks: StackBlocks,
    provider_files: Vec<String>,
    /// The layouts of nested repositories that have their own settings, keyed by root directory.
    nested: BTreeMap<Arc<Path>, Self>,
    pub repositories: Repositories,
}

/// The files passed with `-backend-config` or `-var-file`, plus the provider files (user-defined
/// provider rules). They can have any name, so they are found through the patterns in the settings.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct PassedFiles {
    pub paths: BTreeSet<PathBuf>,
    /// The subset of `paths` that are provider files.
    pub(crate) provider_files: BTreeSet<PathBuf>,
    /// The `provider_files` patterns that match no file.
    pub(crate) missing_provider_files: Vec<String>,
    /// For each directory, the strings that `*` matched in its backend file patterns.
    backend_names: BTreeMap<PathBuf, BTreeSet<String>>,
    /// Whether each backend or variable file pattern matched a file in at least one directory.
    has_match: BTreeMap<String, bool>,
}

impl WorkspaceLayout {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            exclude: settings.exclude.clone(),
            stack_blocks: settings.stack.clone(),
            provider_files: settings.provider_files.clone(),
            ..Self::default()
        }
    }

    /// Builds the layout for new settings, keeping the repositories that were already found.
    pub(super) fn with_settings(&self, file: &WorkspaceFile) -> Self {
        let nested = file.nested.iter();
        Self {
            nested: nested
                .map(|(root, it)| (root.clone(), Self::new(&it.settings)))
                .collect(),
            repositories: self.repositories.clone(),
            ..Self::new(&file.settings)
        }
    }

    pub(super) fn without_nested(&self) -> Self {
        let mut own = self.clone();
        own.nested.clear();
        own.repositories.copies.clear();
        own
    }

    /// Returns the `stack` blocks that apply in `directory`: those of the innermost nested
    /// repository with its own settings, or else the workspace's.
    pub(crate) fn blocks_at(&self, directory: &Path) -> &StackBlocks {
        let nested = self
            .nested
            .iter()
            .rfind(|(it, _)| directory.starts_with(it));
        &nested.map_or(self, |(_, layout)| layout).stack_blocks
    }

    /// Whether the path identifies a file that is read as configuration: a module file, a variable
    /// file, a test file, a repository's `gantrycd.hcl`, or a GitHub workflow or settings file.
    pub(crate) fn is_config_path(&self, root: &Path, path: &Path) -> bool {
        let name = file_name(path);
        let is_root = |it: &Path| it == root || self.repositories.nested_roots.contains(it);
        let has_known_name = is_configuration(name)
            || is_variables_file(name)
            || is_test_file(name)
            || name == WORKSPACE_FILE && path.parent().is_some_and(is_root)
            || is_github_file(self.repositories.extent.top_directory_of(root, path), path);
        has_known_name && !is_apple_double_file(path)
    }

    /// Whether a directory is skipped, because it is outside the workspace's extent, in a second
    /// checkout of a repository, or matched by `exclude`.
    pub fn is_excluded(&self, root: &Path, directory: &Path) -> bool {
        self.repositories.leaves_out(root, directory)
            || self
                .with_roots(root)
                .any(|(root, it)| it.matches_exclude(root, directory))
    }

    fn with_roots<'a>(&'a self, root: &'a Path) -> impl Iterator<Item = (&'a Path, &'a Self)> {
        let nested = self.nested.iter().map(|(root, it)| (&**root, it));
        [(root, self)].into_iter().chain(nested)
    }

    /// Whether `exclude` matches `directory` or one of its ancestors below `root`. Individual files
    /// can't be excluded, because a module with a file missing would appear to destroy resources.
    fn matches_exclude(&self, root: &Path, directory: &Path) -> bool {
        let is_below_root = |path: &&Path| *path != root && path.starts_with(root);
        let matches = |path: &Path| {
            let name = relative(root, path);
            // The glob `tests/**` matches `tests/`, but not `tests`.
            self.exclude.is_match(&name) || self.exclude.is_match(&format!("{name}/"))
        };
        !self.exclude.texts.is_empty()
            && directory.ancestors().take_while(is_below_root).any(matches)
    }

    /// Whether a file could match a backend, variable or provider file pattern, judging only by how
    /// its name ends.
    pub(super) fn may_be_passed(&self, file_name: &str) -> bool {
        let blocks = self.stack_blocks.iter();
        let patterns =
            blocks.flat_map(|block| block.backend_files.iter().chain(&block.var_files).flatten());
        let patterns = patterns
            .chain(&self.provider_files)
            .map(String::as_str)
            .chain([DEFAULT_BACKEND_FILES]);
        let mut endings = patterns.filter_map(|pattern| pattern.rsplit(['/', '*']).next());
        endings.any(|ending| file_name.ends_with(ending))
            || self.nested.values().any(|it| it.may_be_passed(file_name))
    }

    fn backend_patterns(&self, directory: &Path, name: &str) -> Vec<&str> {
        let mut layers = self.blocks_at(directory).layers();
        match layers.find_map(|layer| layer.find(&[name])?.backend_files.as_ref()) {
            Some(patterns) => patterns.iter().map(String::as_str).collect(),
            None => vec![DEFAULT_BACKEND_FILES],
        }
    }

    /// Resolves a stack's `var_files` setting to paths, including files that don't exist. `*` is
    /// replaced with the stack's `@NAME` suffix, or else its Terraform workspace. Returns `None` if
    /// the setting doesn't apply to the stack.
    pub(crate) fn var_files(
        &self,
        origin: &StackOrigin,
        directory: &Path,
    ) -> Option<Box<[Arc<Path>]>> {
        let patterns = self
            .blocks_at(directory)
            .layers()
            .find_map(|layer| origin.find_block(layer)?.var_files.as_ref())?
            .iter();
        let name = origin.suffix().unwrap_or(origin.workspace());
        Some(
            patterns
                .map(|pattern| resolve_pattern(directory, pattern, name).into())
                .collect(),
        )
    }
}

impl PassedFiles {
    /// Finds the provider files, and the backend and variable files for each of `directories`.
    ///
    /// The default `*.tfbackend` pattern is only tried in `with_default_files`, the directories
    /// that may contain such a file. This avoids listing all the others again.
    pub(crate) fn find(
        (root, overlay): (&Path, &Overlay),
        layout: &WorkspaceLayout,
        directories: &BTreeSet<PathBuf>,
        with_default_files: &BTreeSet<PathBuf>,
    ) -> Self {
        let matcher = PatternMatcher::new(root, overlay.clone());
        let mut files = Self::default();
        for (root, layout) in layout.with_roots(root) {
            for pattern in &layout.provider_files {
                files.add_matches(&matcher, root, pattern);
            }
        }
        files.provider_files = files.paths.clone();
        let missing = std::mem::take(&mut files.has_match)
            .into_iter()
            .filter_map(|(pattern, has_match)| (!has_match).then_some(pattern));
        files.missing_provider_files = missing.collect();
        for directory in directories {
            let name = relative(root, directory);
            for pattern in layout.backend_patterns(directory, &name) {
                if pattern != DEFAULT_BACKEND_FILES || with_default_files.contains(directory) {
                    let names = files.add_matches(&matcher, directory, pattern);
                    files
                        .backend_names
                        .entry(directory.clone())
                        .or_default()
                        .extend(names);
                }
            }
            let blocks = layout.blocks_at(directory).for_directory(&name);
            for pattern in blocks.filter_map(|it| it.var_files.as_ref()).flatten() {
                files.add_matches(&matcher, directory, pattern);
            }
        }
        files
    }

    /// Adds the files that match `pattern`, and returns the strings that `*` matched.
    fn add_matches(
        &mut self,
        matcher: &PatternMatcher,
        directory: &Path,
        pattern: &str,
    ) -> Vec<String> {
        let matches: BTreeMap<_, _> = matcher.find(directory, pattern).collect();
        *self.has_match.entry(pattern.to_owned()).or_default() |= !matches.is_empty();
        self.paths.extend(matches.values().cloned());
        matches
            .into_keys()
            .filter(|name| !name.is_empty())
            .collect()
    }

    /// Lists the configured `backend_files` and `var_files` patterns that match no file in any
    /// directory.
    pub(super) fn unmatched_patterns(&self) -> impl Iterator<Item = &str> {
        let unmatched = self.has_match.iter().filter(|(_, has_match)| !**has_match);
        unmatched
            .map(|(pattern, _)| &**pattern)
            .filter(|pattern| *pattern != DEFAULT_BACKEND_FILES)
    }
}

/// The `-backend-config` files for each stack of one root module.
#[derive(Default)]
pub(crate) struct BackendFiles {
    /// Whether `-backend-config` applies to this module. It doesn't for a Terragrunt unit, a
    /// `local` backend or a `cloud` block, or without a backend.
    is_accepted: bool,
    /// The files from patterns without `*`, used by the directory's own stack and its Terraform
    /// workspaces.
    common: Box<[Arc<Path>]>,
    /// The complete list of files for each stack `DIRECTORY@NAME`, keyed by `NAME`.
    pub by_name: BTreeMap<String, Box<[Arc<Path>]>>,
}

impl BackendFiles {
    pub(crate) fn new(workspace: &Workspace, directory: &Path, module: &Module) -> Self {
        let passed = &workspace.listing.passed_files;
        // Terragrunt configures a unit's backend itself.
        let is_plain = workspace.unit(directory).is_none();
        let backend = if is_plain {
            module.backend().map(|it| &it.config)
        } else {
            None
        };
        let Some(backend) = backend.filter(|config| config.accepts_backend_files()) else {
            return Self::default();
        };
        let layout = &workspace.layout;
        let base = relative(&workspace.root, directory);
        let patterns = layout.backend_patterns(directory, &base);
        let files = |name: &str| {
            let paths = patterns.iter().filter_map(|pattern| {
                let path = resolve_pattern(directory, pattern, name);
                (!pattern.contains('*') || passed.paths.contains(&path)).then(|| path.into())
            });
            paths.collect()
        };
        // Terraform's naming convention includes the backend type, as in `prod.s3.tfbackend`. Drop
        // it from the stack's name, unless another file already yields the shorter name.
        let type_suffix = format!(".{}", backend.kind);
        let no_names = BTreeSet::new();
        let names = passed.backend_names.get(directory).unwrap_or(&no_names);
        let listed = layout
            .blocks_at(directory)
            .backend_environments(&base)
            .into_iter()
            .map(|name| (name.to_owned(), files(name)));
        let by_name = names.iter().map(|name| {
            let short = name
                .strip_suffix(&type_suffix)
                .filter(|short| !names.contains(*short));
            (short.unwrap_or(name).to_owned(), files(name))
        });
        Self {
            is_accepted: true,
            common: files(""),
            by_name: listed.chain(by_name).collect(),
        }
    }

    pub(crate) fn for_stack(&self, origin: &StackOrigin) -> Box<[Arc<Path>]> {
        let own = origin.suffix().and_then(|name| self.by_name.get(name));
        own.unwrap_or(&self.common).clone()
    }

    /// Returns the `-backend-config=NAME=VALUE` arguments that the settings define for a stack.
    /// They are applied after its backend files.
    pub(crate) fn arguments(&self, blocks: &StackBlocks, origin: &StackOrigin) -> PassedArguments {
        if !self.is_accepted {
            return PassedArguments::new();
        }
        let Some(directory) = origin.directory() else {
            return PassedArguments::new();
        };
        let environment = if origin.is_backend_file() {
            origin.suffix()
        } else {
            None
        };
        blocks.backend_arguments(directory, environment)
    }
}
