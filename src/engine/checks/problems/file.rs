//! Groups the marks of one file into problems. A mark is a location that an editor may underline.
//!
//! ```hcl
//! locals { env = "production" } # It was "prod".
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${local.env}" }
//! resource "aws_sns_topic" "alerts" { name = "alerts-${local.env}" }
//! ```
//!
//! If other stacks read the queue and the topic, both findings have a mark at the local, and become
//! one problem. Each side of a conflict has its own problem.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::path::Path;
use std::ptr;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, quote};
use gantrycd_claims::Harm;
use gantrycd_language::eval::Location;

use super::Problem;
use super::marks::{Mark, list_marks};
use super::problem::take_users_of_moves;
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::candidates::CauseKey;
use crate::evidence::sides::{FindingGroup, OutputBlockKey, group_by_key, output_block};
use crate::model::{Finding, Severity};

/// Everything that an editor shows in one file.
pub struct FileProblems<'a> {
    /// The snapshot to which the findings and all spans refer.
    pub snapshot: &'a Snapshot,
    /// The path in the checkout.
    pub path: Arc<Path>,
    pub problems: Vec<Problem<'a>>,
    /// All locations in the file, also those without a problem.
    pub anchors: Vec<Anchor<'a>>,
}

impl<'a> FileProblems<'a> {
    /// Builds the problems of a file. `findings` may also have the findings of other files.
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

    /// Builds the problems of a file after a review. Each finding comes with the edit at which the
    /// review shows it.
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
        // The fix of the move comes before theirs.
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

    /// The span of a location in the checkout. If only the tip has its text, that is the nearest
    /// line.
    pub fn span_in_checkout(&self, location: &Location) -> Span {
        let location = Location::new(&self.path, location.span);
        self.snapshot
            .nearest_span_in_checkout(&location)
            .unwrap_or(Span::empty_at(0))
    }
}

/// Keeps the marks of a file, and moves those of its other names into it.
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
    // If a stack uses the file itself, the file shows only the harm that its edit does through a
    // link.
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

/// Equal for the marks of one problem.
#[derive(PartialEq, Eq, Hash)]
enum ProblemKey<'a> {
    Cause(CauseKey<'a>),
    /// Findings without an impact, which no summary can have, with their code.
    Line(CauseKey<'a>, &'static str),
    /// The harm of one block, which several stacks can have.
    Block {
        kind: MarkKind,
        span: Span,
        address: &'a str,
        harm: Option<Harm>,
    },
    /// The reads of one output.
    Output(MarkKind, OutputBlockKey<'a>),
}

/// The code and the severity.
type MarkKind = (&'static str, Option<Severity>);

impl<'a> ProblemKey<'a> {
    /// Finds the key by which a mark joins others. Returns `None` for a mark that is a problem of
    /// its own.
    fn find(
        snapshot: &'a Snapshot,
        Mark {
            anchor, severity, ..
        }: &Mark<'a>,
    ) -> Option<Self> {
        let finding = anchor.finding;
        let line = || CauseKey::for_line(snapshot, &narrow(snapshot, anchor));
        let at_line = || match anchor.impact() {
            Some(_) => Self::Cause(line()),
            None => Self::Line(line(), finding.code),
        };
        let is_at_cause = match anchor.role {
            Role::Edit => return anchor.impact().map(|_| at_line()),
            Role::Cause(_) => true,
            Role::Call(_) => false,
            Role::Own => Anchor::causes(finding).any(|cause| cause.location == finding.location),
        };
        // All environments of a directory have their possible duplicates at the same block.
        if is_at_cause || finding.asks_for_scope() {
            return Some(at_line());
        }
        if let Some(impact) = anchor.impact() {
            return Some(match &impact.first().deleted {
                // The backend block is the substitute for all deleted blocks.
                Some(block) if !anchor.location.span.is_empty() => {
                    Self::Cause(CauseKey::Deleted(block))
                }
                _ => at_line(),
            });
        }
        let kind = (finding.code, *severity);
        Some(if anchor.is_to_blame() {
            Self::Block {
                kind,
                span: anchor.location.span,
                address: anchor.address()?,
                harm: finding.harm(),
            }
        } else {
            Self::Output(kind, output_block(snapshot, finding)?)
        })
    }
}

/// Returns the text to underline. The harm of a block stands at its edit, if it has only one.
fn narrow(snapshot: &Snapshot, anchor: &Anchor) -> Location {
    if (anchor.finding.is_harmful() || anchor.finding.listed_consumers().is_some())
        && let [edit] = &anchor.list_edits(snapshot)[..]
        && edit.span.start > anchor.location.span.end
        && !edit.span.is_empty()
    {
        return edit.clone();
    }
    anchor.location.clone()
}

fn join<'a>(snapshot: &Snapshot, mut marks: Vec<&Mark<'a>>) -> Problem<'a> {
    let severity = marks
        .iter()
        .filter_map(|mark| mark.severity)
        .max()
        .unwrap_or(Severity::Hint);
    if severity > Severity::Hint {
        // A hint only says that its text may be a cause too.
        marks.retain(|mark| mark.severity > Some(Severity::Hint));
    }
    marks.sort_by_key(|mark| Reverse((mark.anchor.finding.severity, mark.anchor.finding.harm())));
    let anchors = marks.iter().map(|mark| mark.anchor.clone()).collect();
    let parts = marks
        .iter()
        .map(|mark| FindingGroup::alone(mark.anchor.finding))
        .collect();
    let mut problem = Problem::for_cause(anchors, parts, "this line");
    problem.severity = severity;
    problem.location = narrow(snapshot, &problem.anchors[0]);
    problem.counted_harm = marks
        .iter()
        .filter(|mark| mark.is_counted && mark.anchor.is_to_blame())
        .filter_map(|mark| mark.anchor.finding.harm())
        .max();
    name_deleted_block(&mut problem);
    problem.name_stack(snapshot);
    problem
}

/// Adds the address of a deleted block to the title, because the title stands above the next block,
/// which is not to blame. The title for an output names it already. For a renamed block, the
/// title names the missing `moved` block.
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
            // The label would say that the block is gone.
            problem.text.label = None;
            problem.text.title += &format!(" ({address} has a new address but no `moved` block)");
        } else {
            problem.text.title += &format!(" ({address} was deleted)");
        }
    }
}
