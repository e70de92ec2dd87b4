//! Lists the problems to show in a file, positioned in the text that the user currently sees. A
//! *problem* groups the findings that one edit causes.
//!
//! Cross-stack findings are computed in the background, so they may refer to older text, or to an
//! in-memory merge with the base branch. Their spans are mapped to the current text to keep the
//! underlines in place while the user types.

use std::cmp::Reverse;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Source, Span, TextChange};
use gantrycd_checks::{Check, Problem};

use super::workspace_view::WorkspaceView;

pub(crate) struct ShownProblem<'a> {
    /// The snapshot that the problem's findings refer to.
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) problem: Problem<'a>,
    pub(crate) span: Span,
}

impl ShownProblem<'_> {
    /// Maps the span from the `old` text to the `new` one. If the underlined text itself was
    /// edited, the span moves to the start of the first changed line.
    pub(crate) fn move_between(&mut self, old: &Source, new: &Source) {
        if !old.is_same(new) {
            let change = TextChange::new(old.text(), new.text());
            let first_line = || Span::empty_at(new.line_start(change.new.start) as usize);
            self.span = change.move_span(self.span).unwrap_or_else(first_line);
        }
    }
}

impl WorkspaceView {
    pub(crate) fn list_problems(&self, path: &Path) -> Vec<ShownProblem<'_>> {
        if !self.shows(path) {
            return Vec::new();
        }
        let mut all = Vec::new();
        for mut list in self.problems.in_file(path) {
            let snapshot = list.snapshot;
            for mut problem in std::mem::take(&mut list.problems) {
                let span = list.span_in_checkout(&problem.location);
                problem.location.path = list.path.clone();
                let mut shown = ShownProblem {
                    snapshot,
                    problem,
                    span,
                };
                if let Some((old, new)) = snapshot
                    .checkout()
                    .source(path)
                    .zip(self.snapshot.source(path))
                {
                    shown.move_between(old, new);
                }
                all.push(shown);
            }
        }
        all.sort_by_key(|it| it.span.start);
        all
    }

    /// Lists one problem for each edit that is a breaking change for another stack, most severe
    /// first.
    pub(crate) fn list_harms(&self) -> Vec<Problem<'_>> {
        let mut harms = Vec::new();
        for path in self.problems.harmful_files() {
            for ShownProblem {
                mut problem, span, ..
            } in self.list_problems(path)
            {
                if problem.counted_harm.is_some() {
                    problem.location.span = span;
                    harms.push(problem);
                }
            }
        }
        harms.sort_by_key(|problem| Reverse(problem.main().harm()));
        harms
    }

    /// Lists the problems in an edited file before the full analysis has caught up. `fresh` holds
    /// the results of checking the new text in a single stack.
    ///
    /// Problems that touch the edit or depend only on the file's text come from `fresh`. The others
    /// come from `self`, and move along with their text.
    pub(crate) fn shown_after_edit<'a>(
        &'a self,
        path: &Path,
        fresh: &'a Self,
    ) -> Option<Vec<ShownProblem<'a>>> {
        let old = self.snapshot.source(path)?;
        let new = fresh.snapshot.source(path)?;
        let change = TextChange::new(old.text(), new.text());
        let needs_no_stack = |it: &ShownProblem| {
            Check::by_code(it.problem.main().code).is_some_and(Check::needs_no_stack)
        };
        let kept = self
            .list_problems(path)
            .into_iter()
            .filter(|it| !needs_no_stack(it));
        let mut shown: Vec<_> = kept
            .filter_map(|old| {
                let span = change.move_span(old.span)?;
                Some(ShownProblem { span, ..old })
            })
            .collect();
        for new in fresh.list_problems(path) {
            let is_same = |it: &ShownProblem| {
                it.problem.main().code == new.problem.main().code && it.span == new.span
            };
            if needs_no_stack(&new) || change.touches(new.span) && !shown.iter().any(is_same) {
                shown.push(new);
            }
        }
        shown.sort_by_key(|it| it.span.start);
        Some(shown)
    }
}
