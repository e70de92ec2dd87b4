//! The `status` command, which shows where each stack's state comes from or, if it has none, why
//! not and how to fetch it.
//!
//! Cross-stack checks are only as complete as the available state, so this is how users find out
//! what is left to set up. After the list of stacks, it notes what can't be checked yet and
//! recommends the next step. `explain` reuses the per-stack descriptions.

use std::process::ExitCode;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, escape_control_characters, join_briefly};
use gantrycd_checks::group_by_key;
use gantrycd_fetch::stack_states_json;
use gantrycd_inputs::project::{LikelyRole, WORKSPACE_FILE};
use gantrycd_inputs::settings::{Settings, StateSettings};
use gantrycd_inputs::state::{InventoryFact, merge_objects};
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::{GapReason, Stack};
use gantrycd_views::report::describe_state;
use gantrycd_views::report::json::FORMAT_VERSION;
use gantrycd_views::setup::{Advisor, CoverageReport, NO_STATE_SOURCE, environment_advice};
use serde_json::{Value, json};

use super::{OutputFormat, WorkspaceArgs};

pub(super) fn run(arguments: &WorkspaceArgs) -> Result<ExitCode, String> {
    let snapshot = super::load_workspace(&arguments.path)?.snapshot;
    super::warn_unreadable_states(&snapshot);
    let settings = snapshot.merged_settings(&Settings::default()).states;
    let advisor = Advisor::new(&snapshot);
    let coverage = CoverageReport::new(&advisor);
    let copies: Vec<_> = snapshot
        .skipped_copies
        .iter()
        .map(|it| snapshot.relative(it))
        .collect();
    if arguments.format == OutputFormat::Json {
        let states = stack_states_json(&snapshot, &settings, SystemTime::now());
        let stacks = states.into_iter().zip(snapshot.stacks.plan_all());
        let stacks = stacks.map(|(state, stack)| {
            merge_objects([state, next_step_json(&snapshot, &advisor, stack)])
        });
        super::print_json(&json!({
            "version": FORMAT_VERSION,
            "stacks": Vec::from_iter(stacks),
            "coverage": coverage,
            "skipped_copies": copies,
        }))?;
        return Ok(ExitCode::SUCCESS);
    }
    let lines = list_stacks(&snapshot, &advisor, &settings);
    let lines = lines
        .iter()
        .map(|line| escape_control_characters(line) + "\n");
    super::print(&lines.into_iter().collect::<String>())?;
    let step = coverage.recommend(&advisor);
    super::print_gaps(&coverage, coverage.messages_above(step.as_ref()));
    let step = step.map_or_default(|step| step.to_string());
    if !copies.is_empty() {
        let names = join_briefly(copies.len(), &copies);
        super::print_message(format!(
            "note: skipped as a second checkout or a Git-ignored copy: {names}"
        ));
    }
    let modules = snapshot.list_unused(LikelyRole::Module);
    if !modules.is_empty() {
        super::print_message(format!(
            "note: these directories look like modules or examples, and no stack calls them: {}. \
             To check one as a stack, add `stack \"DIRECTORY\" {{}}` to {WORKSPACE_FILE}",
            join_briefly(modules.len(), &modules)
        ));
    }
    let without_address = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.address_gap().is_some());
    if let Some(advice) = environment_advice(without_address.map(|it| &**it)) {
        super::print_message(format!("note: to locate the missing state, {advice}"));
    }
    if let Some(proposal) = &advisor.proposal {
        super::print_message(format!(
            "note: `gantrycd-ls init` would add this to {WORKSPACE_FILE}:"
        ));
        let blocks = proposal.edit(&snapshot).blocks;
        blocks
            .iter()
            .flat_map(|it| it.lines())
            .for_each(super::print_message);
    }
    step.lines().for_each(super::print_message);
    Ok(ExitCode::SUCCESS)
}

/// Renders a line for each stack. Stacks that need the same advice are grouped, and it is printed
/// only for the first.
fn list_stacks(snapshot: &Snapshot, advisor: &Advisor, settings: &StateSettings) -> Vec<String> {
    let stacks = snapshot.stacks.plan_all();
    let stacks: Vec<_> = stacks
        .map(|stack| (stack, StackAdvice::new(snapshot, advisor, stack)))
        .collect();
    let groups = group_by_key(&stacks, |(stack, advice)| {
        let step = advisor.next_step(snapshot.stacks.lazy(stack.id));
        (!advice.causes.is_empty()).then(|| (step, advice.causes.clone()))
    });
    let mut lines = Vec::new();
    for ((first, advice), others) in groups {
        let state = describe(snapshot, first, settings);
        lines.push(format!("{}: {state}{}", first.name, advice.text));
        if !others.is_empty() {
            lines.push(format!(
                "  same for {}:",
                count_noun(others.len(), "more stack")
            ));
        }
        for (stack, _) in others {
            lines.push(match describe(snapshot, stack, settings) {
                own if own == state => format!("    {}", stack.name),
                own => format!("    {}: {own}", stack.name),
            });
        }
    }
    lines
}

/// Describes a stack's state, followed by any advice on what to do next.
pub(super) fn describe_status(
    snapshot: &Snapshot,
    advisor: &Advisor,
    stack: &Stack,
    settings: &StateSettings,
) -> String {
    describe(snapshot, stack, settings) + &StackAdvice::new(snapshot, advisor, stack).text
}

#[derive(Default)]
struct StackAdvice {
    /// The advice to append to the description of the state, including its leading punctuation.
    text: String,
    /// The causes behind the advice. They don't include the stack's name, so they can be used to
    /// group stacks.
    causes: Vec<String>,
}

impl StackAdvice {
    fn new(snapshot: &Snapshot, advisor: &Advisor, stack: &Stack) -> Self {
        let mut advice = Self::default();
        let coverage = CoverageReport::for_stack(advisor, stack.id);
        for step in find_steps(snapshot, advisor, stack, &coverage) {
            if step.cause == NO_STATE_SOURCE && stack.unreadable.is_empty() {
                advice.text += &format!(
                    ", and no remote backend to fetch it from. If it's deployed, {}",
                    step.clause
                );
                advice.causes.push(step.cause);
            } else {
                advice.add(step.cause, &format!(": {}", step.clause));
            }
        }
        if let Some(gap) = unit_gap(stack) {
            advice.add(
                format!("its next apply can't be predicted, because {gap}"),
                "",
            );
        }
        advice
    }

    fn add(&mut self, cause: String, remedy: &str) {
        self.text += &format!("; {cause}{remedy}");
        self.causes.push(cause);
    }
}

fn describe(snapshot: &Snapshot, stack: &Stack, settings: &StateSettings) -> String {
    match (&stack.state, stack.unreadable.first()) {
        (Some(state), _) => {
            let details = describe_state(stack, Some(settings));
            let origin = if *state.file.missing_facts == [InventoryFact::ProviderKeys] {
                ", cached with different provider rules"
            } else if state.file.is_from_older_release() {
                ", cached by an older gantrycd-ls"
            } else {
                ""
            };
            format!("{}{details}{origin}", snapshot.relative(&state.path))
        }
        (None, Some(unread)) => format!("{} cannot be read", snapshot.relative(&unread.path)),
        (None, None) if stack.is_never_applied() => {
            format!("never applied{}", describe_state(stack, Some(settings)))
        }
        (None, None) => "no state".to_owned(),
    }
}

pub(super) fn next_step_json(snapshot: &Snapshot, advisor: &Advisor, stack: &Stack) -> Value {
    let coverage = CoverageReport::for_stack(advisor, stack.id);
    let step = find_steps(snapshot, advisor, stack, &coverage).next();
    let step = step.map(|it| json!({ "cause": it.cause, "command": it.command }));
    json!({ "next_step": step, "unknown_apply": unit_gap(stack), "coverage": coverage })
}

struct StackStep {
    cause: String,
    /// The human-readable instruction, which may suggest a setting instead of `command`.
    clause: String,
    command: String,
}

/// Returns the steps still needed to fetch a stack's state and install its modules.
fn find_steps(
    snapshot: &Snapshot,
    advisor: &Advisor,
    stack: &Stack,
    coverage: &CoverageReport,
) -> impl Iterator<Item = StackStep> + use<> {
    let fetch = advisor.next_step(snapshot.stacks.lazy(stack.id));
    let fetch = fetch.map(|step| StackStep {
        cause: step.describe_cause(stack),
        clause: advisor.describe_step(step, stack),
        command: step.command(stack),
    });
    // For a Terragrunt unit, `unit_gap` already suggests the command.
    let install = (coverage.gap(GapReason::ModuleNotInstalled))
        .filter(|_| unit_gap(stack).is_none())
        .and_then(|gap| gap.command.clone())
        .map(|command| StackStep {
            cause: "a module is not installed".to_owned(),
            clause: format!("run `{command}`"),
            command,
        });
    fetch.into_iter().chain(install)
}

fn unit_gap(stack: &Stack) -> Option<String> {
    let gap = stack.unit.as_ref()?.gap?;
    Some(match gap {
        UnitGap::NotDownloaded => format!("{gap}; run `gantrycd-ls refresh --modules`"),
        UnitGap::OutdatedDownload => {
            format!("{gap}; run `gantrycd-ls refresh --modules` to update it")
        }
        _ => gap.to_string(),
    })
}
