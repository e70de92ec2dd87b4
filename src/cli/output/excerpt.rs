//! The part of a file that the text output shows for one location.

use std::path::Path;

use compact_str::CompactString;
use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::is_variables_file;
use gantrycd_language::eval::Location;
use memchr::{memchr, memrchr};

/// The bytes of a line that are shown on each side of a span. A generated file can be one line,
/// and the renderer reads all text that it gets.
const MAX_CONTEXT: usize = 500;

/// The lines of a span, or a part of them.
pub(super) struct Excerpt {
    pub(super) span: Span,
    /// Whether it starts inside of a line.
    pub(super) is_cut: bool,
}

impl Excerpt {
    pub(super) fn around(text: &str, span: Span) -> Self {
        let bytes = text.as_bytes();
        let span = span.range();
        let earliest = (span.start.saturating_sub(MAX_CONTEXT)..span.start)
            .find(|at| text.is_char_boundary(*at))
            .unwrap_or(span.start);
        let latest = (span.end..=text.len().min(span.end + MAX_CONTEXT))
            .rfind(|at| text.is_char_boundary(*at))
            .unwrap_or(span.end);
        let start = memrchr(b'\n', &bytes[earliest..span.start]).map(|at| earliest + at + 1);
        let end = memchr(b'\n', &bytes[span.end..latest]).map(|at| span.end + at + 1);
        Self {
            span: Span::new(start.unwrap_or(earliest), end.unwrap_or(latest)),
            is_cut: start.is_none() && earliest > 0,
        }
    }
}

/// Whether a location is in code. Values can be secrets: those in variable files, backend files, the
/// `inputs` of Terragrunt, and the files that functions read.
pub(super) fn may_quote(snapshot: &Snapshot, location: &Location) -> bool {
    let path = &*location.path;
    let Some(file) = snapshot.file(path) else {
        return false;
    };
    // After a syntax error, any line can belong to the inputs.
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
            || snapshot.stacks_passed(path).next().is_some()
    };
    !has_values(path) && !snapshot.links_to(path).any(|link| has_values(link))
}

/// The variable or the backend argument that a file sets at a location.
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
    // After a syntax error, a piece of a secret can look like a name.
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
