//! Chooses the "Next step" that `init`, `status` and `check` print at the end of their output.
//!
//! Resources can't be compared across stacks while something is missing, such as their state, a
//! module or an account ID. Each reason is a gap in the coverage and has its own remedy. Instead of
//! leaving users to pick one, we recommend the remedy that adds the most resources to the
//! comparison.

use std::cmp::Reverse;
use std::fmt;

use gantrycd_analysis::{Coverage, Gap};
use gantrycd_base::text::escape_control_characters;
use gantrycd_plan::GapReason;

use super::coverage_report::name_subjects;
use super::gap_remedies::find_remedy;
use super::scope_blocks::propose_scope_blocks;
use super::variable_block::propose_variable_block;
use super::{Advisor, environment_advice};
use crate::report::gap_table::{GapRow, SET_SCOPE};
use crate::report::remedy::{
    CHECK_PLAN, GapRemedy, IMPORT_IF_DEPLOYED, RefreshScope, SET_VARIABLES,
};

/// The most useful setup step, plus an alternative that works without credentials if that step
/// needs them.
///
/// If no resource could be compared yet, only one step is shown, preferably one that needs no
/// credentials.
pub struct Recommendation {
    best: SetupStep,
    without_credentials: Option<SetupStep>,
}

struct SetupStep {
    /// What to do, as an imperative clause.
    advice: String,
    /// The remedy that `advice` came from, so that the coverage report can avoid repeating it.
    remedy: Option<GapRemedy>,
    /// The lines to paste into `gantrycd.hcl`.
    blocks: Vec<String>,
    /// The estimated number of resources that this step adds to the comparison.
    gain: usize,
    needs_credentials: bool,
    /// Whether the step is too long for the one line that `check` has for it.
    needs_context: bool,
}

impl Recommendation {
    pub(super) fn has_remedy(&self, remedy: &GapRemedy) -> bool {
        self.without_credentials
            .iter()
            .chain([&self.best])
            .any(|step| step.remedy.as_ref() == Some(remedy))
    }

    /// Finds the setup step that adds the most resources to the comparison. Returns `None` if no
    /// gap can be closed by setup, for example because the remaining ones need a saved plan.
    pub(super) fn find(advisor: &Advisor, coverage: &Coverage) -> Option<Self> {
        // `init` comes first, because it changes which stacks exist and with them every other
        // estimate.
        if let Some(proposal) = &advisor.proposal {
            return Some(Self::only(SetupStep::new(&proposal.remedy(), 0)));
        }
        let gaps = coverage.gaps.iter().filter(|gap| gap.reason.is_setup_gap());
        let mut steps: Vec<_> = gaps
            .filter_map(|gap| find_step(advisor, coverage, gap))
            .collect();
        let is_first_step = coverage.compared == 0;
        let last_resort = Some(GapRemedy::new(IMPORT_IF_DEPLOYED));
        // On a tie, prefer fetching state, because only state shows which objects really exist.
        steps.sort_by_key(|step| {
            Reverse((
                step.gain,
                step.needs_credentials,
                step.remedy != last_resort,
            ))
        });
        let mut steps = steps.into_iter();
        let best = steps.next()?;
        let mut without_credentials = None;
        if best.needs_credentials && steps.as_slice().iter().any(SetupStep::is_download) {
            // Without state, the resources in a missing module can't be counted, so offer the
            // download regardless of its estimated gain.
            without_credentials = steps.find(SetupStep::is_download);
        } else if best.needs_credentials {
            // A Terragrunt unit often takes its scopes and variables from environment variables, so
            // suggest setting those first.
            let stacks = advisor
                .snapshot
                .stacks
                .iter_lazy()
                .filter(|it| it.state.is_none());
            without_credentials = environment_advice(stacks.map(|it| &**it))
                .map(|remedy| SetupStep::new(&remedy, 0))
                .or_else(|| {
                    steps.find(|step| !step.needs_credentials && (step.gain > 0 || !is_first_step))
                });
        }
        if is_first_step {
            return Some(Self::only(without_credentials.unwrap_or(best)));
        }
        Some(Self {
            best,
            without_credentials,
        })
    }

    /// Returns the best step as a single clause, or `None` if it takes more room to explain.
    pub fn into_clause(self) -> Option<String> {
        // The summary above it only mentions missing state, so say what this step is for.
        let purpose = if self.best.is_download() {
            " to download the missing modules"
        } else {
            ""
        };
        (!self.best.needs_context).then(|| self.best.advice + purpose)
    }

    fn only(best: SetupStep) -> Self {
        Self {
            best,
            without_credentials: None,
        }
    }
}

fn find_step(advisor: &Advisor, coverage: &Coverage, gap: &Gap) -> Option<SetupStep> {
    let remedy = &find_remedy(advisor, gap).filter(|it| !it.is(CHECK_PLAN))?;
    let resources = gap.extent.resources;
    Some(match gap.reason {
        // There is probably no state to import, so rank this below every other step.
        _ if remedy.is(IMPORT_IF_DEPLOYED) => SetupStep::new(remedy, 0),
        // The gain is zero: neither adding a stack without state nor dropping a deleted one
        // compares more resources.
        GapReason::UnnamedStack | GapReason::StackOrModule | GapReason::NoConfiguration => {
            SetupStep::new(remedy, 0).about(gap)
        }
        GapReason::UnknownEndpoint | GapReason::ModuleNotFound | GapReason::LegacyProvider => {
            SetupStep::new(remedy, resources).about(gap)
        }
        GapReason::UnknownScope if remedy.command().is_none() => {
            match propose_scope_blocks(advisor.snapshot, gap) {
                Some((blocks, gain)) => SetupStep::pasting(PASTE_SCOPES, blocks, gain),
                // Pasting a block wouldn't help, for example because an existing block takes
                // precedence.
                None => SetupStep::new(&GapRemedy::new(SET_SCOPE), 0),
            }
        }
        _ if remedy.is(SET_VARIABLES) => match propose_variable_block(advisor.snapshot, gap) {
            Some(block) => SetupStep::pasting(
                PASTE_VARIABLES,
                block.lines().map(str::to_owned).collect(),
                resources,
            ),
            None => SetupStep::new(remedy, resources),
        },
        _ if gap.reason.needs_state() || remedy.refresh_scope() > Some(RefreshScope::Modules) => {
            SetupStep {
                needs_credentials: true,
                ..SetupStep::new(remedy, count_state_gain(advisor, coverage, gap))
            }
        }
        _ => SetupStep::new(remedy, resources),
    })
}

const PASTE_SCOPES: &str = "add this to gantrycd.hcl, filling in your account IDs";
const PASTE_VARIABLES: &str = "in gantrycd.hcl, set the variables that your pipeline passes to \
    each stack, either with `var_files` or with a block like the one below";

/// Estimates how many more resources would be compared after fetching state for the stacks in the
/// gap `states`. If the stacks have no state yet, this includes resources whose IDs can't be
/// derived from the configuration.
fn count_state_gain(advisor: &Advisor, coverage: &Coverage, states: &Gap) -> usize {
    if states.reason != GapReason::NoState {
        return states.extent.resources;
    }
    let reasons = coverage.gaps.iter().map(|gap| gap.reason);
    let reasons: Vec<_> = reasons
        .filter(|reason| reason.is_unknown_id_gap())
        .collect();
    let mut gain = states.extent.resources;
    for stack in &states.stacks {
        let gaps = &advisor.snapshot.stacks.lazy(*stack).outline.coverage.gaps;
        let own = reasons.iter().filter_map(|reason| gaps.get(reason));
        gain += own.map(|extent| extent.resources).sum::<usize>();
    }
    gain
}

impl SetupStep {
    fn pasting(advice: &str, blocks: Vec<String>, gain: usize) -> Self {
        Self {
            advice: advice.to_owned(),
            remedy: None,
            blocks,
            gain,
            needs_context: true,
            needs_credentials: false,
        }
    }

    fn new(remedy: &GapRemedy, gain: usize) -> Self {
        Self {
            advice: remedy.to_string(),
            remedy: Some(remedy.clone()),
            blocks: Vec::new(),
            gain,
            needs_context: false,
            needs_credentials: false,
        }
    }

    fn is_download(&self) -> bool {
        self.remedy == Some(GapRemedy::Refresh(RefreshScope::Modules))
    }

    /// Describes the gap first, for advice that refers to its stacks or directories.
    fn about(self, gap: &Gap) -> Self {
        let subjects = name_subjects(gap).unwrap_or_default();
        let phrase = GapRow::of(gap.reason).phrase;
        Self {
            advice: format!("for {subjects} ({phrase}), {}", self.advice),
            needs_context: true,
            ..self
        }
    }

    fn write(&self, out: &mut fmt::Formatter<'_>, start: &str) -> fmt::Result {
        writeln!(out, "{start}: {}", escape_control_characters(&self.advice))?;
        for block in &self.blocks {
            writeln!(out, "  {}", escape_control_characters(block))?;
        }
        Ok(())
    }
}

/// Writes complete lines, including the final newline.
impl fmt::Display for Recommendation {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.best.write(out, "Next step")?;
        match &self.without_credentials {
            Some(step) => step.write(out, "Another step (no credentials needed)"),
            None => Ok(()),
        }
    }
}
