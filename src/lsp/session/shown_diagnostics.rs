//! Withholds new diagnostics while the user [types](super::typing).
//!
//! A key moves a diagnostic, and can change its words. So one counts as new only if its file then
//! has more of its code and severity than the client shows.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use gantrycd_checks::{Check, SYNTAX};
use tower_lsp::ls_types::{Diagnostic, DiagnosticSeverity, NumberOrString};

use super::Session;
use super::typing::Typing;

#[derive(Default)]
pub(crate) struct ShownDiagnostics {
    by_file: HashMap<Arc<Path>, Vec<Mark>>,
    /// The files of which the client lacks a diagnostic.
    incomplete: BTreeSet<Arc<Path>>,
}

/// The parts by which a diagnostic is recognised after a key press.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Mark {
    kind: (&'static str, Option<DiagnosticSeverity>),
    line: u32,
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
        }
    }
}

impl Session {
    /// Takes the files whose diagnostics must be listed again, because the keys rest.
    pub(crate) fn take_withheld_files(&self) -> BTreeSet<Arc<Path>> {
        if *self.typing.borrow() == Typing::Active {
            return BTreeSet::new();
        }
        std::mem::take(&mut self.shown_diagnostics.lock().incomplete)
    }

    /// Removes the diagnostics that must wait, and remembers the others as shown. The list belongs
    /// to `revision`.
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

/// Finds the positions of the new diagnostics with some codes. `old` is sorted.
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
            // The new ones are those that are farthest from an old one.
            group.sort_by_cached_key(|(mark, _)| {
                old.iter().map(|it| it.line.abs_diff(mark.line)).min()
            });
            new.extend(group[old.len()..].iter().map(|(_, position)| position));
        }
    }
    new
}
