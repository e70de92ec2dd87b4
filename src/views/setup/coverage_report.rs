//! Describes coverage, meaning how many resources could be compared across stacks, and what
//! prevented the rest.
//!
//! Each [gap](gantrycd_analysis::Gap) is reported with its size, cause and remedy, so that a lack
//! of findings isn't mistaken for a clean result. The command line, the editor and the graph share
//! these messages.

use std::time::SystemTime;

use gantrycd_analysis::{
    ChangeReach, Coverage, EditObstacle, Gap, Snapshot, count_reviewed_coverage,
    count_stack_coverage,
};
use gantrycd_base::text::{capitalize, count_noun, describe_stacks, join_first};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::GapReason;
use serde::Serialize;

use super::gap_remedies::find_remedy;
use super::{Advisor, Recommendation, RefreshScope};
use crate::report::gap_table::GapRow;
use crate::report::remedy::GapRemedy;

/// The maximum number of gaps in a summary.
const MAX_GAPS: usize = 3;

/// The maximum number of causes, such as variables, files or providers, to name in one message.
const MAX_CAUSES: usize = 5;

/// How many resources were compared, and why the others weren't. The JSON form of this type must
/// stay stable.
#[derive(Serialize)]
pub struct CoverageReport {
    pub compared: usize,
    pub total: usize,
    /// The gaps, starting with the one that affects the most resources.
    pub gaps: Vec<GapReport>,
    #[serde(skip)]
    coverage: Coverage,
}

#[derive(Serialize)]
pub struct GapReport {
    #[serde(serialize_with = "serialize_reason")]
    pub(crate) reason: GapReason,
    pub(crate) resources: usize,
    pub(crate) stacks: usize,
    pub stack_names: Vec<&'static str>,
    /// The command that closes the gap, if there is one.
    pub command: Option<String>,
    /// What to refresh, if the command is a `refresh` that an editor can run.
    #[serde(skip)]
    pub refresh: Option<RefreshScope>,
    /// The gap's size, cause and remedy, as a sentence without a final period.
    pub message: String,
    #[serde(skip)]
    without_remedy: String,
    #[serde(skip)]
    stack_ids: Vec<StackId>,
    #[serde(skip)]
    remedy: Option<GapRemedy>,
}

fn serialize_reason<S: serde::Serializer>(reason: &GapReason, out: S) -> Result<S::Ok, S::Error> {
    out.serialize_str(GapRow::of(*reason).code)
}

impl CoverageReport {
    /// Builds the report for the whole workspace.
    pub fn new(advisor: &Advisor) -> Self {
        Self::for_review(advisor, advisor.snapshot, None)
    }

    /// Builds a report that includes the uncertainties in `review`, the snapshot compared with the
    /// `--since` revision. If `change` is given, only the gaps that could hide one of its effects
    /// are included.
    pub fn for_review(advisor: &Advisor, review: &Snapshot, change: Option<&ChangeReach>) -> Self {
        let coverage = count_reviewed_coverage(
            advisor.snapshot,
            review,
            change,
            &advisor.settings,
            SystemTime::now(),
        );
        let mut report = Self::from_coverage(advisor, &coverage);
        // Even if every known stack has state, others may be undiscovered because their backend
        // options aren't in the settings.
        if advisor.proposal.is_some() && report.gap(GapReason::NoState).is_none() {
            let gap = Gap::in_stacks(advisor.snapshot, GapReason::NoState, Vec::new());
            let problem = "Some stacks weren't discovered".to_owned();
            report.gaps.push(GapReport::new(advisor, &gap, problem));
        }
        report
    }

    pub fn for_stack(advisor: &Advisor, stack: StackId) -> Self {
        let snapshot = advisor.snapshot;
        let now = SystemTime::now();
        Self::from_coverage(
            advisor,
            &count_stack_coverage(snapshot, stack, &advisor.settings, now),
        )
    }

    pub fn from_coverage(advisor: &Advisor, coverage: &Coverage) -> Self {
        let gaps = coverage
            .gaps
            .iter()
            .map(|gap| GapReport::new(advisor, gap, describe_extent(gap)));
        Self {
            compared: coverage.compared,
            total: coverage.total(),
            gaps: gaps.collect(),
            coverage: coverage.clone(),
        }
    }

    /// Recommends the next setup step. This may plan some stacks again.
    pub fn recommend(&self, advisor: &Advisor) -> Option<Recommendation> {
        Recommendation::find(advisor, &self.coverage)
    }

    pub fn has_only_unsupported_providers(&self) -> bool {
        let gap = self.gap(GapReason::UnsupportedProvider);
        gap.is_some_and(|it| it.resources == self.total)
    }

    pub fn has_setup_gaps(&self) -> bool {
        self.gaps.iter().any(|gap| gap.reason.is_setup_gap())
    }

    pub fn gap(&self, reason: GapReason) -> Option<&GapReport> {
        self.gaps.iter().find(|gap| gap.reason == reason)
    }

    /// Counts the stacks that need state but have none.
    pub fn stacks_without_state(&self) -> usize {
        self.gap(GapReason::NoState).map_or(0, |gap| gap.stacks)
    }

    /// Describes how many resources were compared, as in `32 of 149 resources`.
    pub fn share(&self) -> String {
        format!(
            "{} of {}",
            self.compared,
            count_noun(self.total, "resource")
        )
    }

    pub fn messages(&self) -> impl Iterator<Item = &str> {
        self.gaps.iter().map(|gap| &*gap.message)
    }

    /// Lists every gap's message, omitting a remedy if the `step` printed afterward already covers
    /// it.
    pub fn messages_above(&self, step: Option<&Recommendation>) -> impl Iterator<Item = &str> {
        self.gaps.iter().map(move |gap| {
            if step
                .zip(gap.remedy.as_ref())
                .is_some_and(|(step, remedy)| step.has_remedy(remedy))
            {
                &*gap.without_remedy
            } else {
                &*gap.message
            }
        })
    }

    /// Lists the messages of the largest gaps. Missing state and exceeded limits are always
    /// included, because they can hide any number of additional resources.
    pub fn summary_lines(&self) -> Vec<String> {
        self.summarize(|gap| &gap.message)
    }

    /// Like [`Self::summary_lines`], but omits the remedies for setup gaps, because a
    /// [`Recommendation`] is printed afterward.
    pub fn lines_above_step(&self) -> Vec<String> {
        self.summarize(|gap| {
            if gap.reason.is_setup_gap() {
                &gap.without_remedy
            } else {
                &gap.message
            }
        })
    }

    fn summarize(&self, describe: impl Fn(&GapReport) -> &String) -> Vec<String> {
        let is_open = |gap: &GapReport| matches!(gap.reason, GapReason::NoState | GapReason::Limit);
        let room = MAX_GAPS
            - self
                .gaps
                .iter()
                .skip(MAX_GAPS)
                .filter(|gap| is_open(gap))
                .count();
        let shown = (self.gaps.iter().enumerate()).filter(|(at, gap)| *at < room || is_open(gap));
        let mut lines: Vec<_> = shown.map(|(_, gap)| describe(gap).clone()).collect();
        if lines.len() < self.gaps.len() {
            lines.push("Run `gantrycd-ls status` to see what else wasn't checked".to_owned());
        }
        lines
    }

    /// Lists the gaps that are worth showing above the summary of `check`. Routine setup gaps are
    /// left to `status`, or mentioned [where they affect an edit](super::UncheckedLines).
    pub fn lines_for_report(&self, change: Option<&ChangeReach>) -> Vec<String> {
        let is_listed = |reason| {
            let mut edits = change.iter().flat_map(|it| &it.unchecked);
            edits.any(|it| it.obstacle == EditObstacle::Gap(reason))
        };
        self.gaps
            .iter()
            .filter_map(|gap| match gap.reason {
                // These gaps can hide the edit itself or an entire downstream stack.
                GapReason::UnreadableFile
                | GapReason::UnreadableValues
                | GapReason::EncryptedFile
                | GapReason::EmptySubmodule
                | GapReason::Limit
                    if change.is_some() =>
                {
                    let is_obscured = change.is_some_and(|it| it.is_obscured_by(&gap.stack_ids));
                    is_obscured.then(|| gap.message.clone())
                }
                GapReason::UnreadUnits
                | GapReason::SparseCheckout
                | GapReason::OldState
                | GapReason::UnknownUses
                | GapReason::UnknownReplacements
                    if change.is_some() =>
                {
                    Some(gap.message.clone())
                }
                reason if !reason.is_setup_gap() && !is_listed(reason) => Some(gap.message.clone()),
                _ => None,
            })
            .collect()
    }
}

impl GapReport {
    fn new(advisor: &Advisor, gap: &Gap, without_remedy: String) -> Self {
        let stack_names: Vec<_> = gap.stacks.iter().map(|stack| stack.name()).collect();
        let mut message = without_remedy.clone();
        let remedy = find_remedy(advisor, gap);
        if let Some(remedy) = &remedy {
            message += &format!(": {}", remedy.describe(advisor.medium));
        }
        Self {
            reason: gap.reason,
            resources: gap.extent.resources,
            stacks: stack_names.len(),
            stack_names,
            refresh: remedy.as_ref().and_then(GapRemedy::refresh_scope),
            command: remedy.as_ref().and_then(GapRemedy::command),
            message,
            without_remedy,
            stack_ids: gap.stacks.clone(),
            remedy,
        }
    }
}

/// Describes a gap's reason, its main causes or stacks, and its size, as in "Unknown value
/// (var.env), so 3 resources weren't compared".
fn describe_extent(gap: &Gap) -> String {
    let mut text = capitalize(&GapRow::of(gap.reason).phrase);
    if let Some(subjects) = name_subjects(gap) {
        text += &format!(" ({subjects})");
    }
    // Missing state or code may contain more resources than we can count.
    let is_open = gap.reason == GapReason::NoState || gap.reason.hides_code();
    let bound = if is_open { "at least " } else { "" };
    match gap.extent.resources {
        0 => format!("{text}, so findings may be missing"),
        1 => format!("{text}, so {bound}1 resource wasn't compared"),
        count => format!("{text}, so {bound}{count} resources weren't compared"),
    }
}

/// Names a gap's main causes or, if it has none, its main stacks.
pub(super) fn name_subjects(gap: &Gap) -> Option<String> {
    match &gap.main_causes[..] {
        [] => (!gap.stacks.is_empty()).then(|| describe_stacks(&gap.main_stacks)),
        causes => Some(join_first(MAX_CAUSES, causes.len(), causes)),
    }
}
