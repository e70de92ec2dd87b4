//! Resolves the `source` of a module call to a local directory, which tells us which directories
//! are called modules and which stacks depend on them.
//!
//! A source that depends on variables, such as `"../modules/${var.engine}"`, can refer to several
//! directories. A [`SourcePattern`] describes them by the known start and end of the path.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{normalize, relative};

use crate::config::{Module, SourceEnds};

/// Returns the local directories that a module calls, keyed by source, since many calls usually
/// share one. Computed sources are evaluated with the variables' defaults.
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

/// Returns the directory that a source refers to, or `None` for a remote module that `init` has to
/// download.
pub fn source_directory(caller: &Module, source: &str) -> Option<PathBuf> {
    if is_local(source) {
        // Terraform and OpenTofu accept backslashes as separators on every platform.
        return Some(normalize(&caller.directory.join(source.replace('\\', "/"))));
    }
    is_path(source).then(|| normalize(&caller.directory.join(source)))
}

/// Whether a source is a relative or absolute path, and so doesn't need downloading.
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

/// Matches the directories that a partly unknown module source may refer to.
#[derive(Clone, PartialEq, Debug)]
pub struct SourcePattern {
    /// The directory that contains all matches. Empty if the source's known prefix has no slash.
    parent: PathBuf,
    /// The known prefix of the path relative to `parent`. `end` is the known suffix.
    start: String,
    end: String,
}

impl SourcePattern {
    /// Builds the pattern for a computed `source` from its known prefix and suffix. Returns `None`
    /// if the source is certainly not a path.
    pub(crate) fn new(caller: &Module, ends: &SourceEnds) -> Option<Self> {
        let (parent, start) = match ends.start.rfind('/') {
            Some(slash) => {
                let (parent, start) = ends.start.split_at(slash + 1);
                (source_directory(caller, parent)?, start)
            }
            None if "..".starts_with(&ends.start) => (PathBuf::new(), ""),
            None => return None,
        };
        // Only keep what follows the last `./`, because `..` can cancel any segment before it.
        let end = ends.end.rsplit("./").next().unwrap_or_default();
        Some(Self {
            parent,
            start: start.to_owned(),
            end: end.trim_end_matches('/').replace("//", "/"),
        })
    }

    /// Whether the pattern rules out any directories, rather than matching all of them.
    pub(super) fn is_selective(&self) -> bool {
        !self.parent.is_empty() || !self.end.is_empty()
    }

    pub fn matches(&self, directory: &Path) -> bool {
        let name = relative(&self.parent, directory);
        directory.starts_with(&self.parent)
            && directory != self.parent
            && name.starts_with(&self.start)
            && name.ends_with(&self.end)
    }
}

/// Returns a pattern for each of a module's sources that depends on variables and may be a path.
pub fn source_patterns(caller: &Module) -> impl Iterator<Item = SourcePattern> {
    caller
        .computed_sources()
        .values()
        .filter_map(|source| SourcePattern::new(caller, source.ends.as_ref()?))
}

/// The modules that a stack could call if its variables had different values.
#[derive(Clone, Default, Debug)]
pub struct PossibleModules {
    patterns: Vec<SourcePattern>,
    /// The directories called, directly or indirectly, by the modules that match `patterns`.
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

    /// Whether a directory may contain one of these modules. The directory needn't exist, so this
    /// also works for deleted modules.
    pub fn contains(&self, directory: &Path) -> bool {
        self.patterns.iter().any(|it| it.matches(directory))
            || self.called.iter().any(|it| it == directory)
    }
}
