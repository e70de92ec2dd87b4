//! The settings that decide which files are read: `exclude`, `backend_files`, `var_files` and
//! `provider_files`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::file_patterns::{PatternMatcher, resolve_pattern};
use super::repositories::Repositories;

use gantrycd_base::files::{Overlay, file_name, is_companion, relative};

use crate::config::{Module, is_configuration, is_test_file};
use crate::github::paths::is_github_file;
use crate::project::discovery::stack_origin::StackOrigin;
use crate::project::{WORKSPACE_FILE, Workspace, is_variables_file};
use crate::settings::{Globs, PassedArguments, Settings, StackBlocks, WorkspaceFile};

/// The backend files of a directory without the setting `backend_files`.
const DEFAULT_BACKEND_FILES: &str = "*.tfbackend";

/// The part of `gantrycd.hcl` that decides which files are read, and which stacks exist.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct WorkspaceLayout {
    exclude: Globs,
    stack_blocks: StackBlocks,
    provider_files: Vec<String>,
    /// The layouts of the repositories with their own settings, by their root.
    nested: BTreeMap<Arc<Path>, Self>,
    pub repositories: Repositories,
}

/// The files that the user passes with `-backend-config` or `-var-file`, and the provider files. They
/// can have any name.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct PassedFiles {
    pub paths: BTreeSet<PathBuf>,
    /// Those of the paths that are provider files.
    pub(crate) provider_files: BTreeSet<PathBuf>,
    /// The patterns of `provider_files` without a match.
    pub(crate) missing_provider_files: Vec<String>,
    /// The texts that `*` matches in the backend files of each directory.
    backend_names: BTreeMap<PathBuf, BTreeSet<String>>,
    /// Whether each pattern matches a file in any directory.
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

    /// The same repositories with other settings.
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

    /// The `stack` blocks that count in a directory.
    pub(crate) fn blocks_at(&self, directory: &Path) -> &StackBlocks {
        let nested = self
            .nested
            .iter()
            .rfind(|(it, _)| directory.starts_with(it));
        &nested.map_or(self, |(_, layout)| layout).stack_blocks
    }

    /// Whether a file is read as configuration, by its name: a module file, a variables file, a
    /// test file, the settings of a repository, or a file for GitHub.
    pub(crate) fn is_config_path(&self, root: &Path, path: &Path) -> bool {
        let name = file_name(path);
        let is_root = |it: &Path| it == root || self.repositories.nested_roots.contains(it);
        let has_known_name = is_configuration(name)
            || is_variables_file(name)
            || is_test_file(name)
            || name == WORKSPACE_FILE && path.parent().is_some_and(is_root)
            || is_github_file(self.repositories.extent.top_of(root, path), path);
        has_known_name && !is_companion(path)
    }

    /// Whether the files of a directory are not read.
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

    /// Whether `exclude` matches a directory, or one above it. It never matches single files: a
    /// module without one of its files would seem to destroy resources.
    fn matches_exclude(&self, root: &Path, directory: &Path) -> bool {
        let is_below_root = |path: &&Path| *path != root && path.starts_with(root);
        let matches = |path: &Path| {
            let name = relative(root, path);
            // `tests/**` matches only `tests/`
            self.exclude.is_match(&name) || self.exclude.is_match(&format!("{name}/"))
        };
        !self.exclude.texts.is_empty()
            && directory.ancestors().take_while(is_below_root).any(matches)
    }

    /// Whether a new file may be passed to a stack, by the end of its name.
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

    /// The `var_files` of a stack, also the missing ones.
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
    /// Finds the files of all directories with configuration. Only `with_default_files` have a
    /// `.tfbackend` file, so the others need not be listed again.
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

    /// Adds the files of the workspace that match a pattern. Returns the texts that `*` matches.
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

    /// The patterns of `backend_files` and `var_files` that match no file.
    pub(super) fn unmatched_patterns(&self) -> impl Iterator<Item = &str> {
        let unmatched = self.has_match.iter().filter(|(_, has_match)| !**has_match);
        unmatched
            .map(|(pattern, _)| &**pattern)
            .filter(|pattern| *pattern != DEFAULT_BACKEND_FILES)
    }
}

/// The backend files of a root module.
#[derive(Default)]
pub(crate) struct BackendFiles {
    /// Whether `init` accepts `-backend-config` for the module.
    is_accepted: bool,
    /// The files without `*`, for the directory's own stack and its Terraform workspaces.
    common: Box<[Arc<Path>]>,
    /// All files of each stack `DIRECTORY@NAME`, by name.
    pub by_name: BTreeMap<String, Box<[Arc<Path>]>>,
}

impl BackendFiles {
    pub(crate) fn new(workspace: &Workspace, directory: &Path, module: &Module) -> Self {
        let passed = &workspace.listing.passed_files;
        // Terragrunt passes the backend of a unit itself.
        let is_plain = workspace.unit(directory).is_none();
        let backend = if is_plain {
            module.backend().map(|it| &it.config)
        } else {
            None
        };
        let Some(backend) = backend.filter(|config| config.takes_files()) else {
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

    /// The arguments that a stack gets after its files.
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
