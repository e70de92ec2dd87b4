//! The directories that the sources of module calls name.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{normalize, relative};

use crate::config::{Module, SourceEnds};

/// The directories that a module calls, by their source. Many calls usually share one. A computed
/// source counts with the defaults of its variables.
pub fn local_directories(caller: &Module) -> BTreeMap<&str, PathBuf> {
    let literals = caller.call_sources().map(|source| source.as_str());
    let computed = caller.computed_sources().values();
    let mut directories = BTreeMap::new();
    for source in literals.chain(computed.filter_map(|it| it.by_default.as_deref())) {
        if !directories.contains_key(source) {
            directories.extend(source_directory(caller, source).map(|it| (source, it)));
        }
    }
    directories
}

/// The directory that a source names. `None` for a module that `init` downloads.
pub fn source_directory(caller: &Module, source: &str) -> Option<PathBuf> {
    if is_local(source) {
        // The tools accept the separator of Windows on each system.
        return Some(normalize(&caller.directory.join(source.replace('\\', "/"))));
    }
    is_path(source).then(|| normalize(&caller.directory.join(source)))
}

/// Whether a source names a directory, so that it needs no download.
pub fn is_path(source: &str) -> bool {
    is_local(source) || Path::new(source).is_absolute()
}

/// Whether a source is a path relative to the caller's directory.
pub fn is_local(source: &str) -> bool {
    ["./", "../", ".\\", "..\\"]
        .iter()
        .any(|it| source.starts_with(it))
        || matches!(source, "." | "..")
}

/// The directories that a source with an unknown part may name.
#[derive(Clone, PartialEq, Debug)]
pub struct SourcePattern {
    /// They are all below this directory. Empty if the source starts with the unknown part.
    parent: PathBuf,
    /// The start and the end of their paths below `parent`.
    start: String,
    end: String,
}

impl SourcePattern {
    /// Builds the pattern of the directories that a computed `source` may name. Returns `None` if
    /// the source is certainly no path.
    pub(crate) fn new(caller: &Module, ends: &SourceEnds) -> Option<Self> {
        let (parent, start) = match ends.start.rfind('/') {
            Some(slash) => {
                let (parent, start) = ends.start.split_at(slash + 1);
                (source_directory(caller, parent)?, start)
            }
            None if "..".starts_with(&ends.start) => (PathBuf::new(), ""),
            None => return None,
        };
        // `..` can undo any step before it.
        let end = ends.end.rsplit("./").next().unwrap_or_default();
        Some(Self {
            parent,
            start: start.to_owned(),
            end: end.trim_end_matches('/').replace("//", "/"),
        })
    }

    /// Whether it excludes any directory.
    pub(super) fn is_selective(&self) -> bool {
        !self.parent.as_os_str().is_empty() || !self.end.is_empty()
    }

    pub fn matches(&self, directory: &Path) -> bool {
        let name = relative(&self.parent, directory);
        directory.starts_with(&self.parent)
            && directory != self.parent
            && name.starts_with(&self.start)
            && name.ends_with(&self.end)
    }
}

/// The patterns of the sources in a module that depend on its variables.
pub fn source_patterns(caller: &Module) -> impl Iterator<Item = SourcePattern> {
    caller
        .computed_sources()
        .values()
        .filter_map(|source| SourcePattern::new(caller, source.ends.as_ref()?))
}

/// The modules that a stack may call with other values of its variables.
#[derive(Clone, Default, Debug)]
pub struct PossibleModules {
    patterns: Vec<SourcePattern>,
    /// The directories that the modules of these patterns call, at any depth.
    called: Vec<PathBuf>,
}

impl PossibleModules {
    pub(crate) fn add(
        &mut self,
        pattern: SourcePattern,
        modules: &HashMap<Arc<Path>, Arc<Module>>,
    ) {
        if self.patterns.contains(&pattern) {
            return;
        }
        let matching = modules.values().filter(|it| pattern.matches(&it.directory));
        let mut pending: Vec<_> = matching.collect();
        self.patterns.push(pattern);
        while let Some(module) = pending.pop() {
            for directory in local_directories(module).into_values() {
                if !self.contains(&directory) {
                    pending.extend(modules.get(&*directory));
                    self.called.push(directory);
                }
            }
            source_patterns(module).for_each(|inner| self.add(inner, modules));
        }
    }

    /// Whether a directory may have one of these modules, or had one before it was deleted.
    pub fn contains(&self, directory: &Path) -> bool {
        self.patterns.iter().any(|it| it.matches(directory))
            || self.called.iter().any(|it| it == directory)
    }
}
