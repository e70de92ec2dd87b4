//! Decides how much of a source file the text output of `check` may quote for a finding.
//!
//! `Excerpt` limits the snippet to the relevant lines, and truncates very long ones. `may_quote`
//! rules out places such as `.tfvars` files, whose values may be secrets that must not end up in a
//! CI log.

use std::path::Path;

use compact_str::CompactString;
use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{FileBoundary, Overlay, file_name};
use gantrycd_base::text::Span;
use gantrycd_inputs::config::is_variables_file;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_language::eval::Location;
use memchr::{memchr, memrchr};

/// The maximum number of bytes to show on each side of a span. A generated file may be one huge
/// line, and the renderer processes all the text it is given.
const MAX_CONTEXT: usize = 500;

/// The range to quote for a span: its lines, truncated to `MAX_CONTEXT` bytes on each side.
pub(super) struct Excerpt {
    pub(super) span: Span,
    /// Whether the excerpt starts in the middle of a line.
    pub(super) is_cut: bool,
}

impl Excerpt {
    pub(super) fn around(text: &str, span: Span) -> Self {
        let bytes = text.as_bytes();
        let span = span.range();
        let earliest = text.ceil_char_boundary(span.start.saturating_sub(MAX_CONTEXT));
        let latest = text.floor_char_boundary(span.end + MAX_CONTEXT);
        let start = memrchr(b'\n', &bytes[earliest..span.start]).map(|at| earliest + at + 1);
        let end = memchr(b'\n', &bytes[span.end..latest]).map(|at| span.end + at + 1);
        Self {
            span: Span::new(start.unwrap_or(earliest), end.unwrap_or(latest)),
            is_cut: start.is_none() && earliest > 0,
        }
    }
}

/// Whether the source at `location` is code that is safe to print. Values may be secrets, so
/// variable files, backend files, Terragrunt's `inputs` and files read by functions aren't quoted.
/// Nor is a file outside the repository, which a pull request can reach with a symbolic link.
pub(super) fn may_quote(snapshot: &Snapshot, location: &Location) -> bool {
    let path = &*location.path;
    let Some(file) = snapshot.file(path) else {
        return false;
    };
    let boundary = FileBoundary::new(&snapshot.root, find_repository_root(&snapshot.root));
    if !boundary.contains(path, &Overlay::default()) {
        return false;
    }
    // In a file with a syntax error, any line could be part of `inputs`.
    let is_broken = !file.syntax_errors().is_empty();
    if snapshot.is_terragrunt_file(path)
        && (is_broken && file.source().text().contains("inputs")
            || find_variable_name(snapshot, location).as_deref() == Some("inputs"))
    {
        return false;
    }
    let has_values = |path: &Path| {
        is_variables_file(file_name(path))
            || file_name(path).ends_with(".tfbackend")
            || snapshot.stacks_given_file(path).next().is_some()
    };
    !has_values(path) && !snapshot.links_to(path).any(|link| has_values(link))
}

/// Returns the name of the top-level attribute at `location`, such as a variable or backend
/// argument, if the name is safe to print.
pub(super) fn find_variable_name(
    snapshot: &Snapshot,
    location: &Location,
) -> Option<CompactString> {
    let file = snapshot.file(&location.path)?;
    let offset = location.span.start;
    let body = file.top_level();
    let attribute = body.attributes.iter().find(|attribute| {
        (attribute.name.span.start..=attribute.value.span.end).contains(&offset)
    })?;
    let name = &attribute.name.text;
    // After a syntax error, part of a secret may be parsed as a name, so only accept declared
    // variables.
    let mut modules = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|stack| stack.module());
    (file.syntax_errors().is_empty() || modules.any(|module| module.variables.contains(name)))
        .then(|| name.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_lines_are_cut() {
        let short = Excerpt::around("a\nb c d\ne", Span::new(4, 5));
        assert_eq!((short.span, short.is_cut), (Span::new(2, 8), false));
        let long = Excerpt::around(&"€".repeat(10_000), Span::new(3000, 3003));
        assert_eq!((long.span, long.is_cut), (Span::new(2502, 3501), true));
    }
}
