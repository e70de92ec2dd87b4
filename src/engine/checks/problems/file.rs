//! Builds the problems that an editor shows in one file. Each finding has one or more *marks*, the
//! locations that an editor may underline, and marks with the same cause are grouped into a single
//! problem.
//!
//! ```hcl
//! locals { env = "production" } # It was "prod".
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${local.env}" }
//! resource "aws_sns_topic" "alerts" { name = "alerts-${local.env}" }
//! ```
//!
//! If other stacks read the queue and the topic, both findings have a mark on the local value, so
//! the user sees one problem there. The two sides of a conflict remain separate problems.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::path::Path;
use std::ptr;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, quote};
use gantrycd_claims::Harm;
use gantrycd_identity::overlap::RuleId;
use gantrycd_language::eval::Location;

use super::Problem;
use super::marks::{Mark, list_marks};
use super::problem::take_users_of_moves;
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::candidates::{Candidate, CauseKey, is_attributed};
use crate::evidence::sides::{FindingGroup, OutputBlockKey, group_by_key, output_block};
use crate::model::{Finding, Severity};

/// Everything that an editor shows in one file.
pub struct FileProblems<'a> {
    /// The snapshot that the findings and all spans refer to.
    pub snapshot: &'a Snapshot,
    /// The file's path in the user's checkout.
    pub path: Arc<Path>,
    pub problems: Vec<Problem<'a>>,
    /// Every location in the file that belongs to a finding, including those that aren't
    /// underlined.
    pub anchors: Vec<Anchor<'a>>,
}

impl<'a> FileProblems<'a> {
    /// Builds the problems for the file at `path`. Locations in other files are ignored, so
    /// `findings` doesn't need to be filtered.
    pub fn new(
        snapshot: &'a Snapshot,
        path: &Path,
        findings: impl IntoIterator<Item = &'a Finding>,
    ) -> Self {
        Self::with_edits(
            snapshot,
            path,
            findings.into_iter().map(|finding| (finding, None)),
        )
    }

    /// Like [`Self::new`], but each finding may be paired with the edit at which the comparison
    /// with the base revision has placed it.
    pub(super) fn with_edits(
        snapshot: &'a Snapshot,
        path: &Path,
        findings: impl Iterator<Item = (&'a Finding, Option<&'a Location>)>,
    ) -> Self {
        let marks = findings.flat_map(|(finding, edit)| list_marks(snapshot, finding, edit));
        let mut marks = select_in_file(snapshot, snapshot.follow_rename(path).into(), marks);
        marks.sort_by_key(|mark| (mark.anchor.location.span, mark.anchor.finding.code));
        let mut anchors: Vec<_> = marks.iter().map(|mark| mark.anchor.clone()).collect();

        marks.retain(|mark| mark.severity.is_some());
        let users_of_moves =
            take_users_of_moves(&mut marks.iter().map(|mark| mark.anchor.finding).collect());
        let is_separate = |anchor: &Anchor| {
            !users_of_moves
                .iter()
                .any(|user| ptr::eq(*user, anchor.finding))
        };
        marks.retain(|mark| is_separate(&mark.anchor));
        // List a move's fix before the fixes for its consumers.
        anchors.sort_by_key(|anchor| !is_separate(anchor));

        let mut problems = Vec::new();
        for (first, others) in group_by_key(&marks, |mark| ProblemKey::find(snapshot, mark)) {
            let mut problem = join(snapshot, [first].into_iter().chain(others).collect());
            problem.add_users_of_move(&users_of_moves);
            problems.push(problem);
        }
        Self {
            snapshot,
            path: path.into(),
            problems,
            anchors,
        }
    }

    /// Maps a location to its span in the user's checkout. Text that only exists on the base branch
    /// maps to the nearest line.
    pub fn span_in_checkout(&self, location: &Location) -> Span {
        let location = Location::new(&self.path, location.span);
        self.snapshot
            .nearest_span_in_checkout(&location)
            .unwrap_or(Span::empty_at(0))
    }
}

/// Selects the marks in the file at `path`, including those reported under another name for the
/// same file through a symlink.
fn select_in_file<'a>(
    snapshot: &Snapshot,
    path: Arc<Path>,
    marks: impl Iterator<Item = Mark<'a>>,
) -> Vec<Mark<'a>> {
    let real_path = snapshot.resolve_symlink(&path);
    let (mut selected, linked): (Vec<_>, Vec<_>) = marks
        .filter(|mark| snapshot.resolve_symlink(&mark.anchor.location.path) == real_path)
        .partition(|mark| mark.anchor.location.path == path);
    if linked.is_empty() {
        return selected;
    }
    // If a stack uses the real file directly, it only takes on the marks from symlinks where it is
    // the cause of a finding reported elsewhere.
    let has_own_stack = *real_path == *path && snapshot.links_to_shared_file(&path).is_empty();
    let key = |mark: &Mark| (mark.anchor.finding.code, mark.anchor.location.span);
    let mut seen: HashSet<_> = selected.iter().map(key).collect();
    for mut mark in linked {
        let texts = snapshot
            .source(&mark.anchor.location.path)
            .zip(snapshot.source(&path));
        if texts.is_some_and(|(link, own)| link.is_same(own))
            && !(has_own_stack && mark.anchor.is_own())
            && seen.insert(key(&mark))
        {
            mark.anchor.location.path = path.clone();
            mark.is_counted = false;
            selected.push(mark);
        }
    }
    selected
}

/// The key by which marks are grouped into a problem.
#[derive(PartialEq, Eq, Hash)]
enum ProblemKey<'a> {
    Cause(CauseKey<'a>),
    /// Findings on one line that have no `Impact`. They can't be summarized, so they are only
    /// grouped if they have the same code.
    Line(CauseKey<'a>, &'static str),
    /// The same breaking change at one block, which several stacks may share.
    Block {
        kind: MarkKind,
        span: Span,
        address: &'a str,
        harm: Option<Harm>,
        /// Tells apart several lists in one block, which each need their own help.
        rule: Option<RuleId>,
    },
    /// References to the same output.
    Output(MarkKind, OutputBlockKey<'a>),
}

/// A mark's check code and severity.
type MarkKind = (&'static str, Option<Severity>);

impl<'a> ProblemKey<'a> {
    /// Returns the grouping key for a mark, or `None` if the mark forms a problem on its own.
    fn find(
        snapshot: &'a Snapshot,
        Mark {
            anchor, severity, ..
        }: &Mark<'a>,
    ) -> Option<Self> {
        let finding = anchor.finding;
        let at_line = || {
            let key = match find_candidate(snapshot, anchor) {
                Some(candidate) => candidate.key,
                None => CauseKey::for_line(snapshot, &anchor.location),
            };
            match anchor.impact() {
                Some(_) => Self::Cause(key),
                None => Self::Line(key, finding.code),
            }
        };
        let is_at_cause = match anchor.role {
            Role::Edit => return anchor.impact().map(|_| at_line()),
            Role::Cause(_) => true,
            Role::Call(_) => false,
            Role::Own => Anchor::causes(finding).any(|cause| cause.location == finding.location),
        };
        // Group `unknown-scope` findings by line too, because all environments of a directory
        // report their possible duplicates at the same block.
        if is_at_cause || finding.asks_for_scope() || anchor.impact().is_some() {
            return Some(at_line());
        }
        let kind = (finding.code, *severity);
        Some(if anchor.is_to_blame() {
            Self::Block {
                kind,
                span: anchor.location.span,
                address: anchor.address()?,
                harm: finding.harm(),
                rule: (finding.conflict.as_ref()).and_then(|it| Some(it.overlap_use()?.rule)),
            }
        } else {
            Self::Output(kind, output_block(snapshot, finding)?)
        })
    }
}

/// Returns the line and the grouping key that a report has for an anchor. Returns `None` if no
/// change is to blame there, or if that line is in another file.
fn find_candidate<'a>(snapshot: &Snapshot, anchor: &Anchor<'a>) -> Option<Candidate<'a>> {
    let candidate = match anchor.role {
        Role::Edit => return None,
        _ if is_attributed(anchor.finding) => Candidate::for_anchor(snapshot, anchor),
        _ => Candidate::at_edited_list(snapshot, anchor)?,
    };
    (candidate.line.path == anchor.location.path).then_some(candidate)
}

fn join<'a>(snapshot: &Snapshot, mut marks: Vec<&Mark<'a>>) -> Problem<'a> {
    let severity = marks
        .iter()
        .filter_map(|mark| mark.severity)
        .max()
        .unwrap_or(Severity::Hint);
    if severity > Severity::Hint {
        // A hint only means that the location might be a cause too, so drop hints if anything more
        // severe is present.
        marks.retain(|mark| mark.severity > Some(Severity::Hint));
    }
    marks.sort_by_key(|mark| Reverse((mark.anchor.finding.severity, mark.anchor.finding.harm())));
    let anchors = marks.iter().map(|mark| mark.anchor.clone()).collect();
    let parts = marks
        .iter()
        .map(|mark| FindingGroup::alone(mark.anchor.finding))
        .collect();
    let mut problem = Problem::for_cause(anchors, parts);
    problem.severity = severity;
    if let Some(candidate) = find_candidate(snapshot, &problem.anchors[0]) {
        problem.location = candidate.line;
    }
    problem.counted_harm = marks
        .iter()
        .filter(|mark| mark.is_counted && mark.anchor.is_to_blame())
        .filter_map(|mark| mark.anchor.finding.harm())
        .max();
    name_deleted_block(&mut problem);
    problem.name_stack(snapshot);
    problem.offer_acceptance(snapshot);
    problem
}

/// Appends the address of a deleted block to the title. The title is displayed above the next
/// block, which would otherwise look like the culprit. If the block was renamed, the title points
/// out the missing `moved` block instead.
///
/// Outputs are skipped, because their titles already name them.
fn name_deleted_block(problem: &mut Problem) {
    if problem.location.span.is_empty()
        && let Some(impact) = problem.anchors[0].impact()
        && let Some(block) = &impact.first().deleted
        && !impact.first().is_output
    {
        let address = quote(block.header[block.header.len() - 2..].join("."));
        let is_renamed = problem
            .anchors
            .iter()
            .all(|anchor| anchor.impact().is_some_and(|it| it.first().is_kept_by_move));
        if is_renamed {
            // The label would wrongly say that the block was deleted.
            problem.text.label = None;
            problem.text.title += &format!(" ({address} has a new address but no `moved` block)");
        } else {
            problem.text.title += &format!(" ({address} was deleted)");
        }
    }
}
