//! The problems of a file, at their spans in the text that the user has now.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Source, Span, TextChange, join_briefly};
use gantrycd_checks::{Check, Finding, Medium, Problem};
use gantrycd_inputs::project::StackId;

use super::workspace_view::WorkspaceView;

/// A large duplicate has hundreds of stacks, each with a finding that lists all others.
const MAX_SEARCHED_STATES: usize = 16;

pub(crate) struct ShownProblem<'a> {
    /// The snapshot to which its findings refer.
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) problem: Problem<'a>,
    pub(crate) span: Span,
}

impl ShownProblem<'_> {
    pub(crate) fn finding(&self) -> &Finding {
        &self.problem.shown
    }

    /// Follows an edit. If that has changed the underlined text, it goes to the first line that differs.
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
        for (snapshot, findings) in self.layers() {
            let findings = findings
                .with_relocated(path)
                .filter(|it| !self.review.replaces(snapshot, it));
            for mut problem in Problem::list(snapshot, findings, Medium::Editor) {
                self.add_doubts(snapshot, &mut problem);
                let span = snapshot
                    .nearest_span_in_checkout(&problem.location)
                    .unwrap_or(Span::empty_at(0));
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

    /// One finding for each edit that harms another stack, the worst first.
    pub(crate) fn list_harms(&self) -> Vec<Finding> {
        let files = self.layers().flat_map(|(_, findings)| findings.files());
        let harmful = files.filter(|(_, findings)| findings.iter().any(|it| it.is_cause()));
        let mut harms = Vec::new();
        for path in BTreeSet::from_iter(harmful.map(|(path, _)| path)) {
            for ShownProblem { problem, span, .. } in self.list_problems(path) {
                if problem.counted_harm().is_some() {
                    let mut finding = problem.shown.into_owned();
                    finding.location.span = span;
                    harms.push(finding);
                }
            }
        }
        harms.sort_by_key(|finding| Reverse(finding.harm()));
        harms
    }

    /// The findings of a file whose new text `fresh` has checked in one stack. That stack gives the findings
    /// at the edit. The others move with their text.
    pub(crate) fn shown_after_edit<'a>(
        &'a self,
        path: &Path,
        fresh: &'a Self,
    ) -> Option<Vec<ShownProblem<'a>>> {
        let (old, new) = (self.snapshot.source(path)?, fresh.snapshot.source(path)?);
        let change = TextChange::new(old.text(), new.text());
        let needs_no_stack = |it: &ShownProblem| {
            Check::by_code(it.finding().code).is_some_and(Check::needs_no_stack)
        };
        let kept = self
            .list_problems(path)
            .into_iter()
            .filter(|it| !needs_no_stack(it));
        let mut shown = Vec::from_iter(kept.filter_map(|old| {
            let span = change.move_span(old.span)?;
            Some(ShownProblem { span, ..old })
        }));
        for new in fresh.list_problems(path) {
            let is_same =
                |it: &ShownProblem| it.finding().code == new.finding().code && it.span == new.span;
            if needs_no_stack(&new) || change.touches(new.span) && !shown.iter().any(is_same) {
                shown.push(new);
            }
        }
        shown.sort_by_key(|it| it.span.start);
        Some(shown)
    }

    /// Says where the code or a state may be older than what is deployed.
    fn add_doubts(&self, snapshot: &Snapshot, Problem { shown, .. }: &mut Problem) {
        if let Some(note) = shown.describe_newer_text(snapshot) {
            shown.to_mut().add_note(note);
        }
        // A finding with an assumption has its own note.
        let is_stored = |id: &StackId| {
            snapshot
                .stacks
                .get_lazy(*id)
                .is_some_and(|it| it.assumed.is_none())
        };
        let old =
            list_state_sources(shown).filter(|id| self.old_states.contains(id) && is_stored(id));
        let old = BTreeSet::from_iter(old);
        if let Some(first) = old.first()
            && let Some(base) = self.bases.find(&snapshot.stacks.lazy(*first).directory)
        {
            let names = join_briefly(old.len(), &old);
            shown.to_mut().add_note(match old.len() {
                1 => format!("the stored state of {names} is older than {}", base.name),
                _ => format!("the stored states of {names} are older than {}", base.name),
            });
        }
        if snapshot.revision.is_none()
            && self.may_need_pull(shown)
            && let Some(help) = &mut shown.to_mut().help
        {
            help.insert_str(
                0,
                "pull first, because a colleague may have applied newer code. If this stays: ",
            );
        }
    }
}

/// The stacks whose states decide a finding. One about the text alone has none.
pub(crate) fn list_state_sources(finding: &Finding) -> impl Iterator<Item = StackId> {
    let own = if finding.is_data_loss() {
        finding.stack()
    } else {
        None
    };
    finding.source_stacks().take(MAX_SEARCHED_STATES).chain(own)
}
