//! Chooses the one step that compares the most further resources. `init`, `status` and `check` end
//! with it.

use std::cmp::Reverse;
use std::fmt;
use std::mem::{Discriminant, discriminant};

use gantrycd_analysis::{Coverage, Gap};
use gantrycd_base::text::{count_noun, escape_control_characters};
use gantrycd_plan::GapReason;

use super::coverage_report::describe_extent;
use super::remedy::GapRemedy;
use super::scope_blocks::propose_scope_blocks;
use super::variable_block::propose_variable_block;
use super::{Advisor, environment_advice};

/// The best step. If it needs credentials, the best one without them follows.
///
/// If nothing could be compared at all, there is only one step, and it avoids credentials if it can.
pub struct Recommendation {
    best: SetupStep,
    without_credentials: Option<SetupStep>,
}

struct SetupStep {
    /// A clause in the imperative.
    advice: String,
    /// The gap that it closes, if the advice needs that context. Shown instead of the gain.
    reason: Option<String>,
    /// The kind of the remedy that it repeats.
    remedy: Option<Discriminant<GapRemedy>>,
    /// The lines to paste into `gantrycd.hcl`.
    blocks: Vec<String>,
    /// An estimate of the resources that it adds to the compared ones.
    gain: usize,
    needs_credentials: bool,
}

impl Recommendation {
    pub(super) fn has_remedy(&self, remedy: Discriminant<GapRemedy>) -> bool {
        self.without_credentials
            .iter()
            .chain([&self.best])
            .any(|step| step.remedy == Some(remedy))
    }

    /// Finds the step of the set-up that adds the most compared resources. Returns `None` if only a
    /// plan can close a gap.
    pub(super) fn find(advisor: &Advisor, coverage: &Coverage) -> Option<Self> {
        // `init` changes which stacks exist, so all other numbers change with it.
        if let Some(proposal) = &advisor.proposal {
            return Some(Self::only(SetupStep::new(&proposal.remedy(), 0)));
        }
        let gaps = coverage.gaps.iter().filter(|gap| gap.reason.is_of_setup());
        let mut steps: Vec<_> = gaps
            .filter_map(|gap| find_step(advisor, coverage, gap))
            .collect();
        let is_first_step = coverage.compared == 0;
        let last_resort = Some(discriminant(&GapRemedy::ImportIfDeployed));
        // Of two equal steps, the states come first, because only they show what exists.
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
        let download = Some(discriminant(&GapRemedy::RefreshModules));
        let is_download = |step: &SetupStep| step.remedy == download;
        if best.needs_credentials && steps.as_slice().iter().any(is_download) {
            // Without a state, the resources of a missing module cannot be counted, so its gain says nothing.
            without_credentials = steps.find(is_download);
        } else if best.needs_credentials {
            // Scopes and variables of a unit often come from its environment, so that goes first.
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

    fn only(best: SetupStep) -> Self {
        Self {
            best,
            without_credentials: None,
        }
    }
}

fn find_step(advisor: &Advisor, coverage: &Coverage, gap: &Gap) -> Option<SetupStep> {
    let advice = advisor.advise(gap)?;
    let resources = gap.extent.resources;
    let remedy = advice.largest();
    Some(match remedy {
        GapRemedy::Plan => return None,
        // There is probably no state to import, so any other step comes first.
        GapRemedy::ImportIfDeployed => SetupStep::new(remedy, 0),
        // A further stack without a state compares nothing, and neither does a deleted one.
        GapRemedy::AddStacks | GapRemedy::NameOrExclude(_) | GapRemedy::DeleteCopy => SetupStep {
            // The remedy says "it" or "them", and the summary may leave out the line of its gap.
            advice: format!("{}: {remedy}", describe_extent(gap)),
            ..SetupStep::new(remedy, 0)
        },
        GapRemedy::SetEndpoint(_)
        | GapRemedy::SetEndpointInProvider
        | GapRemedy::CorrectSource
        | GapRemedy::UpgradeState => SetupStep {
            reason: Some(describe_extent(gap)),
            ..SetupStep::new(remedy, resources)
        },
        GapRemedy::SetScope(_) => match propose_scope_blocks(advisor.snapshot, gap) {
            Some((blocks, gain)) => SetupStep::pasting(PASTE_SCOPES, blocks, gain),
            // A weaker block cannot override the one that the stack has.
            None => SetupStep::new(&GapRemedy::SetScopeInProvider, 0),
        },
        GapRemedy::SetVariables => match propose_variable_block(advisor.snapshot, gap) {
            Some(block) => SetupStep::pasting(
                PASTE_VARIABLES,
                block.lines().map(str::to_owned).collect(),
                resources,
            ),
            None => SetupStep::new(remedy, resources),
        },
        _ if gap.reason.needs_state() || matches!(remedy, GapRemedy::RefreshWorkspaces) => {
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

/// Counts the resources that would be compared after a fetch of the states in a gap. A state also
/// has the ids that the configuration of its stack does not show.
fn count_state_gain(advisor: &Advisor, coverage: &Coverage, states: &Gap) -> usize {
    if states.reason != GapReason::NoState {
        return states.extent.resources;
    }
    let reasons = coverage.gaps.iter().map(|gap| gap.reason);
    let reasons: Vec<_> = reasons.filter(|reason| reason.is_of_unknown_id()).collect();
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
            reason: None,
            remedy: None,
            blocks,
            gain,
            needs_credentials: false,
        }
    }

    fn new(remedy: &GapRemedy, gain: usize) -> Self {
        Self {
            advice: remedy.to_string(),
            reason: None,
            remedy: Some(discriminant(remedy)),
            blocks: Vec::new(),
            gain,
            needs_credentials: false,
        }
    }

    fn write(&self, out: &mut fmt::Formatter<'_>, start: &str) -> fmt::Result {
        write!(out, "{start}: {}", escape_control_characters(&self.advice))?;
        if let Some(reason) = &self.reason {
            write!(out, ". Reason: {}", escape_control_characters(reason))?;
        } else if self.gain > 0 {
            let resources = count_noun(self.gain, "resource");
            write!(out, " (adds about {resources} to the comparison)")?;
        }
        writeln!(out)?;
        for block in &self.blocks {
            writeln!(out, "  {}", escape_control_characters(block))?;
        }
        Ok(())
    }
}

/// Whole lines.
impl fmt::Display for Recommendation {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.best.write(out, "Next step")?;
        match &self.without_credentials {
            Some(step) => step.write(out, "Another step (no credentials needed)"),
            None => Ok(()),
        }
    }
}
