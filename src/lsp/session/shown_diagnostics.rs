//! Withholds new diagnostics while the user is [typing](super::typing), so that a half-typed name
//! doesn't make an error flash up. Syntax errors are exempt, and diagnostics that are already shown
//! keep being updated.
//!
//! A keystroke can move a diagnostic or change its message, so neither identifies it reliably.
//! Instead, a diagnostic is considered new if its file has more diagnostics with that code and
//! severity than the client is currently showing.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use gantrycd_checks::{Check, SYNTAX};
use gantrycd_views::ide::measure_height;
use tower_lsp::ls_types::{Diagnostic, DiagnosticSeverity, NumberOrString};

use super::Session;
use super::typing::Typing;

#[derive(Default)]
pub(crate) struct ShownDiagnostics {
    by_file: HashMap<Arc<Path>, Vec<Mark>>,
    /// The files for which at least one diagnostic is being withheld.
    incomplete: BTreeSet<Arc<Path>>,
}

/// The parts of a diagnostic that are used to recognize it again after a keystroke, and its size.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Mark {
    kind: (&'static str, Option<DiagnosticSeverity>),
    line: u32,
    height: usize,
}

impl Mark {
    fn new(diagnostic: &Diagnostic) -> Self {
        let check = match &diagnostic.code {
            Some(NumberOrString::String(code)) => Check::by_code(code),
            _ => None,
        };
        Self {
            kind: (check.map_or("", |it| it.code), diagnostic.severity),
            line: diagnostic.range.start.line,
            height: measure_diagnostic(diagnostic),
        }
    }
}

/// Counts the lines that a diagnostic takes up in VS Code's hover, which adds the code to its
/// message, and a file name, a position and half a line of margin to each related location.
pub(crate) fn measure_diagnostic(diagnostic: &Diagnostic) -> usize {
    let related = diagnostic.related_information.iter().flatten();
    let margins = related.clone().count().div_ceil(2);
    let related = related.map(|it| measure_height(&format!("main.tf(1, 1): {}", it.message)));
    let code = match &diagnostic.code {
        Some(NumberOrString::String(code)) => code,
        _ => "",
    };
    let message = format!("{} gantrycd({code})", diagnostic.message);
    measure_height(&message) + related.sum::<usize>() + margins
}

impl Session {
    /// Counts the lines that the diagnostics which start on `line` add to a hover there.
    pub(crate) fn measure_diagnostics(&self, path: &Path, line: u32) -> usize {
        let shown = self.shown_diagnostics.lock();
        let marks = shown.by_file.get(path).into_iter().flatten();
        marks.filter(|it| it.line == line).map(|it| it.height).sum()
    }

    /// Takes the set of files with withheld diagnostics, so that they can be published again.
    /// Returns an empty set while the user is still typing.
    pub(crate) fn take_withheld_files(&self) -> BTreeSet<Arc<Path>> {
        if *self.typing.borrow() == Typing::Active {
            return BTreeSet::new();
        }
        std::mem::take(&mut self.shown_diagnostics.lock().incomplete)
    }

    /// Removes the new diagnostics that should be withheld from `list`, and records the rest as
    /// shown. `revision` is the session revision that the list was computed for.
    pub(crate) fn withhold_new(&self, path: &Path, revision: u64, list: &mut Vec<Diagnostic>) {
        let typing = *self.typing.borrow();
        let must_wait = |code: &str| match typing {
            Typing::Over => false,
            Typing::Rested(since) if since <= revision => {
                Check::by_code(code).is_some_and(Check::is_cross_stack)
            }
            Typing::Active | Typing::Rested(_) => code != SYNTAX,
        };
        let mut shown = self.shown_diagnostics.lock();
        let old = shown.by_file.remove(path).unwrap_or_default();
        let withheld = find_new(&old, list, must_wait);
        for position in withheld.iter().rev() {
            list.remove(*position);
        }
        if withheld.is_empty() {
            shown.incomplete.remove(path);
        } else {
            shown.incomplete.insert(path.into());
        }
        if !list.is_empty() {
            let mut marks: Vec<_> = list.iter().map(Mark::new).collect();
            marks.sort();
            shown.by_file.insert(path.into(), marks);
        }
    }
}

/// Returns the indices of the new diagnostics in `list`, considering only codes that match
/// `is_wanted`. `old` must be sorted.
fn find_new(
    old: &[Mark],
    list: &[Diagnostic],
    is_wanted: impl Fn(&str) -> bool,
) -> BTreeSet<usize> {
    let mut marks: Vec<_> = list.iter().map(Mark::new).zip(0..).collect();
    marks.sort();
    let mut new = BTreeSet::new();
    for group in marks.chunk_by_mut(|(a, _), (b, _)| a.kind == b.kind) {
        let kind @ (code, _) = group[0].0.kind;
        let old = &old
            [old.partition_point(|it| it.kind < kind)..old.partition_point(|it| it.kind <= kind)];
        if group.len() > old.len() && is_wanted(code) {
            // Assume that the new diagnostics are the ones farthest from any that is already shown.
            group.sort_by_cached_key(|(mark, _)| {
                old.iter().map(|it| it.line.abs_diff(mark.line)).min()
            });
            new.extend(group[old.len()..].iter().map(|(_, position)| position));
        }
    }
    new
}
