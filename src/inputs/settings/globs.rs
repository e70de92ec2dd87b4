//! Parses the globs that settings use to select paths and stacks, as in `exclude = ["sandbox/**"]`.
//!
//! `*` and `?` match within one path segment, while `**` matches any number of directories.

use globset::{GlobBuilder, GlobMatcher, GlobSet, GlobSetBuilder};
use serde::Deserialize;

/// A list of globs that match paths relative to the workspace root.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(try_from = "Vec<String>")]
pub struct Globs {
    /// The globs as the user wrote them.
    pub texts: Vec<String>,
    set: GlobSet,
}

impl Globs {
    /// Whether any of the globs matches `path`, which is relative to the workspace root.
    pub fn is_match(&self, path: &str) -> bool {
        self.set.is_match(path)
    }
}

impl PartialEq for Globs {
    fn eq(&self, other: &Self) -> bool {
        self.texts == other.texts
    }
}

impl TryFrom<Vec<String>> for Globs {
    type Error = globset::Error;

    fn try_from(texts: Vec<String>) -> Result<Self, globset::Error> {
        let mut set = GlobSetBuilder::new();
        for text in &texts {
            set.add(parse_glob(text)?);
        }
        let set = set.build()?;
        Ok(Self { texts, set })
    }
}

/// Parses a glob in which `*` and `?` don't match `/`.
///
/// # Errors
/// Fails if the glob is invalid.
pub(crate) fn parse_glob(text: &str) -> Result<globset::Glob, globset::Error> {
    GlobBuilder::new(text).literal_separator(true).build()
}

/// The error for an invalid glob over stack names.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("`{}` is not a valid glob: {}", .0.glob().unwrap_or_default(), .0.kind())]
pub struct InvalidGlob(#[from] globset::Error);

/// Parses a glob that selects stacks by name.
pub fn compile_glob(text: &str) -> Result<GlobMatcher, InvalidGlob> {
    // `**` only crosses directories as a whole path segment, which it isn't in `**@NAME`.
    Ok(parse_glob(&text.replace("**@", "**/*@"))?.compile_matcher())
}

/// Whether a glob can match a path relative to the workspace root. It can't if it has an empty, `.`
/// or `..` segment.
pub(super) fn is_below_root(glob: &str) -> bool {
    !glob.split('/').any(|part| matches!(part, "" | "." | ".."))
}
