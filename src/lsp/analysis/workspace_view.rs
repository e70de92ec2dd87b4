//! The findings of one workspace as an editor shows them: those of `check`, those that only
//! `check --since` has, and those that need another repository of the window.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, locate_edit};
use gantrycd_base::text::{Source, Span, TextChange, join_briefly};
use gantrycd_checks::{Check, Finding, Findings, FindingsByFile, join_findings};
use gantrycd_inputs::project::{StackId, is_same_arc};
use gantrycd_language::eval::Location;
use gantrycd_network::fetch::is_remote;
use gantrycd_network::git::Base;
use gantrycd_plan::LazyStack;

use crate::analysis::comparison::{AddedFindings, Comparison, Review};
use crate::analysis::workspaces::AnalysisResult;

/// A large duplicate has hundreds of stacks, each with a finding that lists all others.
pub(crate) const MAX_SEARCHED_STATES: usize = 16;

#[derive(Clone)]
pub(crate) struct WorkspaceView {
    pub(crate) snapshot: Snapshot,
    pub(crate) findings: FindingsByFile,
    pub(crate) base: Option<Arc<Base>>,
    review: Option<Arc<Review>>,
    /// The part of `findings` that the review does not replace.
    pub(crate) unreplaced: FindingsByFile,
    /// See [`Comparison::list_gaps`].
    pub(crate) gaps: Vec<String>,
    may_be_behind: bool,
    /// The findings of the window without a base, and then with one. Empty for a single repository.
    pub(crate) from_window: Vec<Arc<AddedFindings>>,
    /// Whether the added findings belong to this snapshot.
    pub(crate) is_compared: bool,
    /// The stacks whose stored states are older than the base.
    pub(crate) old_states: Arc<BTreeSet<StackId>>,
}

pub(crate) struct ShownFinding<'a> {
    /// The snapshot to which the finding refers.
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) finding: Cow<'a, Finding>,
    /// Its span in today's text.
    pub(crate) span: Span,
}

impl<'a> ShownFinding<'a> {
    /// Joins the findings that one edit causes.
    fn join(snapshot: &'a Snapshot, findings: impl IntoIterator<Item = &'a Finding>) -> Vec<Self> {
        let joined = join_findings(snapshot, findings).map(|finding| Self {
            snapshot,
            span: locate_shown(snapshot, &finding),
            finding,
        });
        joined.collect()
    }

    /// An output that no state has is a `missing-output`, but with an assumed state a `breaks-reader`.
    fn has_same_subject(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|it| it.finding.output_block(it.snapshot));
        let objects = self.finding.object().zip(other.finding.object());
        self.finding.code == other.finding.code
            || objects.is_some_and(|(a, b)| a == b)
            || own.is_some() && own == others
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
    pub(crate) fn new(snapshot: &Snapshot, findings: FindingsByFile) -> Self {
        Self {
            snapshot: snapshot.clone(),
            unreplaced: findings.clone(),
            findings,
            base: None,
            review: None,
            gaps: Vec::new(),
            may_be_behind: false,
            from_window: Vec::new(),
            is_compared: true,
            old_states: Arc::default(),
        }
    }

    /// The view after an edit. The result of the last comparison stays.
    pub(crate) fn updated(&self, snapshot: &Snapshot, findings: &Findings) -> Self {
        Self {
            snapshot: snapshot.clone(),
            findings: findings.by_file().clone(),
            unreplaced: self.select_unreplaced(findings.by_file()),
            ..self.clone()
        }
    }

    fn select_unreplaced(&self, findings: &FindingsByFile) -> FindingsByFile {
        match &self.review {
            Some(review) if review.is_of_merge => findings.filtered(|it| !it.is_cross_stack()),
            _ => findings.clone(),
        }
    }

    fn added_sets(&self) -> impl Iterator<Item = &Arc<AddedFindings>> {
        self.review
            .iter()
            .flat_map(|it| &it.sets)
            .chain(&self.from_window)
    }

    /// Takes the state of the comparison, and adds its effect on the client to the result.
    pub(crate) fn show_comparison(&mut self, comparison: &Comparison, result: &mut AnalysisResult) {
        self.is_compared = comparison.is_current();
        self.may_be_behind = comparison.may_be_behind();
        self.gaps = Vec::from_iter(comparison.list_gaps().into_iter().map(|it| it.message));
        if !is_same_arc(self.review.as_ref(), comparison.review.as_ref()) {
            let none = Review::default();
            let [old, new] =
                [&self.review, &comparison.review].map(|it| it.as_deref().unwrap_or(&none));
            note_replacement([&old.sets, &new.sets], result);
            if (old.is_of_merge, &old.old_losses) != (new.is_of_merge, &new.old_losses) {
                result
                    .changed_files
                    .extend(self.findings.files().map(|(path, _)| path.clone()));
                result.stale_decorations.lenses = true;
            }
            self.review.clone_from(&comparison.review);
            self.unreplaced = self.select_unreplaced(&self.findings);
        }
        let has_new_base = !is_same_arc(self.base.as_ref(), comparison.base.as_ref());
        if has_new_base || result.has_file_changes {
            self.base.clone_from(&comparison.base);
            let old_states = self.find_old_states();
            result.all_files_changed |= old_states != *self.old_states;
            self.old_states = Arc::new(old_states);
        }
    }

    pub(crate) fn show_window(
        &mut self,
        sets: Vec<Arc<AddedFindings>>,
        result: &mut AnalysisResult,
    ) {
        note_replacement([&self.from_window, &sets], result);
        self.from_window = sets;
    }

    /// A stack of any of its findings, with its snapshot.
    pub(crate) fn find_stack(&self, id: StackId) -> Option<(&Snapshot, &LazyStack)> {
        self.finding_sets()
            .find_map(|(it, _)| Some((it, &**it.stacks.get_lazy(id)?)))
    }

    fn find_old_states(&self) -> BTreeSet<StackId> {
        let Some(arrived_at) = self.base.as_ref().and_then(|base| base.arrived_at) else {
            return BTreeSet::new();
        };
        let stacks = self.snapshot.stacks.iter_lazy();
        let old = stacks.filter(|stack| stack.has_copy_older_than(arrived_at) && is_remote(stack));
        old.map(|stack| stack.id).collect()
    }

    /// The findings of `check`, and then the added ones, each with their snapshot.
    pub(crate) fn finding_sets(&self) -> impl Iterator<Item = (&Snapshot, &FindingsByFile)> {
        let added = self.added_sets().map(|it| (&it.snapshot, &it.findings));
        [(&self.snapshot, &self.unreplaced)]
            .into_iter()
            .chain(added)
    }

    /// The same without added findings whose offsets belong to an older text.
    pub(crate) fn current_sets(&self) -> impl Iterator<Item = (&Snapshot, &FindingsByFile)> {
        self.finding_sets()
            .take(if self.is_compared { usize::MAX } else { 1 })
    }

    /// Whether a file shows findings that the next review may move or replace.
    pub(crate) fn awaits_comparison(&self, path: &Path) -> bool {
        let mut own = self.findings.with_relocated(path);
        let has_added = self
            .added_sets()
            .any(|it| it.findings.with_relocated(path).next().is_some());
        !self.is_compared && has_added || own.any(|it| self.may_be_replaced(it))
    }

    /// Until the review is there, the fix of such a finding may undo the work of a colleague.
    pub(crate) fn may_be_replaced(&self, finding: &Finding) -> bool {
        !self.is_compared && self.may_be_behind && finding.is_cross_stack()
    }

    /// The findings of a file whose new text `fresh` has checked in one stack. That stack gives the findings
    /// at the edit. The others move with their text.
    pub(crate) fn shown_after_edit<'a>(
        &'a self,
        path: &Path,
        fresh: &'a Self,
    ) -> Option<Vec<ShownFinding<'a>>> {
        let (old, new) = (self.snapshot.source(path)?, fresh.snapshot.source(path)?);
        let change = TextChange::new(old.text(), new.text());
        let needs_no_stack =
            |it: &ShownFinding| Check::by_code(it.finding.code).is_some_and(Check::needs_no_stack);
        let kept = self
            .shown_findings(path)
            .into_iter()
            .filter(|it| !needs_no_stack(it));
        let mut shown = Vec::from_iter(kept.filter_map(|old| {
            let span = change.move_span(old.span)?;
            Some(ShownFinding { span, ..old })
        }));
        for new in fresh.shown_findings(path) {
            let is_same =
                |it: &ShownFinding| it.finding.code == new.finding.code && it.span == new.span;
            if needs_no_stack(&new) || change.touches(new.span) && !shown.iter().any(is_same) {
                shown.push(new);
            }
        }
        shown.sort_by_key(|it| it.span.start);
        Some(shown)
    }

    pub(crate) fn shown_findings<'a>(&'a self, path: &Path) -> Vec<ShownFinding<'a>> {
        let mut shown = ShownFinding::join(&self.snapshot, self.unreplaced.with_relocated(path));
        for set in self.added_sets() {
            self.add_shown(&mut shown, set, path);
        }
        for shown in &mut shown {
            // A finding with an assumption has its own note, and a window has other names for the stacks.
            if shown.snapshot.revision.is_none() && shown.snapshot.root == self.snapshot.root {
                self.note_old_states(shown);
                self.advise_pull(shown);
            }
        }
        shown
    }

    fn add_shown<'a>(
        &self,
        shown: &mut Vec<ShownFinding<'a>>,
        set: &'a AddedFindings,
        path: &Path,
    ) {
        let (AddedFindings { snapshot, findings }, source) = (set, self.snapshot.source(path));
        let line = |it: &ShownFinding| source.map(|source| source.line_start(it.span.start));
        let mut additions = Vec::new();
        for mut added in ShownFinding::join(snapshot, findings.with_relocated(path)) {
            if let Some(note) = added.finding.describe_newer_text(snapshot) {
                added.finding.to_mut().add_note(note);
            }
            let merged = Location::new(&added.finding.location.path, added.span);
            added.span = snapshot
                .nearest_span_in_checkout(&merged)
                .unwrap_or(Span::empty_at(0));
            if let Some((old, new)) = snapshot.checkout().source(path).zip(source) {
                added.move_between(old, new);
            }
            shown.retain(|own| !added.finding.ends_uses_of(&own.finding));
            // The added one can know further victims, but an assumption never weakens a proof.
            match shown
                .iter()
                .position(|own| line(own) == line(&added) && own.has_same_subject(&added))
            {
                Some(at) if shown[at].finding.severity > added.finding.severity => continue,
                Some(at) => _ = shown.remove(at),
                None => {}
            }
            additions.push(added);
        }
        shown.append(&mut additions);
        shown.sort_by_key(|it| it.span.start);
    }

    /// A state can have an apply of commits that the clone has not fetched yet.
    pub(crate) fn may_need_pull(&self, finding: &Finding) -> bool {
        self.review
            .as_ref()
            .is_some_and(|it| it.old_losses.contains(&finding.subject()))
    }

    fn advise_pull(&self, shown: &mut ShownFinding) {
        if self.may_need_pull(&shown.finding)
            && let Some(help) = &mut shown.finding.to_mut().help
        {
            *help = format!(
                "pull first, because a colleague may have applied newer code. If this stays: {help}"
            );
        }
    }

    fn note_old_states(&self, shown: &mut ShownFinding) {
        let Some(base) = &self.base else {
            return;
        };
        let stacks = list_state_sources(&shown.finding);
        let old = BTreeSet::from_iter(stacks.filter(|id| self.old_states.contains(id)));
        let names = join_briefly(old.len(), &old);
        let note = match old.len() {
            0 => return,
            1 => format!("the stored state of {names} is older than {}", base.name),
            _ => format!("the stored states of {names} are older than {}", base.name),
        };
        shown.finding.to_mut().add_note(note);
    }
}

/// The harm of a block stands at its only edited line.
fn locate_shown(snapshot: &Snapshot, finding: &Finding) -> Span {
    let location = &finding.location;
    if finding.headline().is_none() && !finding.is_data_loss() {
        return location.span;
    }
    locate_edit(snapshot, location).map_or(location.span, |edit| edit.span)
}

/// The stacks whose states decide a finding. One about the text alone has none.
pub(crate) fn list_state_sources(finding: &Finding) -> impl Iterator<Item = StackId> {
    let own = finding.stack().filter(|_| finding.is_data_loss());
    finding.source_stacks().take(MAX_SEARCHED_STATES).chain(own)
}

/// Adds the effect of new added findings on the client to a result.
fn note_replacement(versions: [&[Arc<AddedFindings>]; 2], result: &mut AnalysisResult) {
    let files = versions
        .into_iter()
        .flatten()
        .flat_map(|it| it.findings.files());
    (result.changed_files).extend(files.map(|(path, _)| path.clone()));
    let [old, new] = versions.map(list_headlines);
    result.stale_decorations.lenses |= old != new;
}

fn list_headlines(added: &[Arc<AddedFindings>]) -> Vec<(&Arc<Path>, &str)> {
    let files = added.iter().flat_map(|it| it.findings.files());
    let headlines = files.flat_map(|(path, findings)| {
        findings
            .iter()
            .filter_map(move |it| Some((path, it.headline()?)))
    });
    headlines.collect()
}
