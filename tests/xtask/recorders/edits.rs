//! Records how editing one stack affects another that manages the same AWS objects, so that a test
//! can compare the findings of gantrycd-ls with what really happens.
//!
//! Stacks `a` and `b` are applied against an AWS emulator, and then `b` is edited. Each edit is
//! planned on its own, but the edits are applied in groups called *rounds*, so that one slow apply
//! confirms the effects of many. Each recorded plan is a *case*, named after its edit or round.

mod applies;

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use gantrycd_support::programs::{Tool, with_each_tool};

use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::edits::edit::Edit;
use crate::tools::provider::edits::recording::{Case, Cases, recording_name};
use crate::tools::provider::edits::rounds::{self, Round};
use crate::tools::provider::edits::stacks;
use crate::tools::provider::read_state;

/// An emulated AWS account in which both stacks have been applied, and the cases recorded so far.
struct Run {
    cloud: Cloud,
    /// The unedited workspace with both stacks' state, which each plan copies.
    applied: Example,
    cases: Cases,
}

/// Writes one recording for Terraform and one for OpenTofu.
pub fn record_the_plans_and_effects() {
    with_each_tool(|tool| {
        let mut cases = run_everyday_rounds(tool);
        cases.extend(run_destroy_round(tool));
        packed::write_recording(&recording_name(tool), &cases);
    });
}

/// Runs every round except the full destroy. They can share an account, because only the last one
/// changes any objects.
fn run_everyday_rounds(tool: Tool) -> Cases {
    let mut run = Run::start(tool);
    for round in rounds::everyday_rounds() {
        // The account hasn't changed since the last refresh, so these plans can skip it.
        for edit in round.separate_edits(tool) {
            run.plan(edit.name, std::slice::from_ref(edit), "-refresh=false");
        }
        run.apply(&round);
    }
    run.cases
}

/// Destroys all of `b`, in an account of its own.
fn run_destroy_round(tool: Tool) -> Cases {
    let mut run = Run::start(tool);
    run.apply(&rounds::destroy_round());
    run.cases
}

impl Run {
    fn start(tool: Tool) -> Self {
        let cloud = Cloud::start(tool);
        let applied = applies::create(&cloud, tool);
        Self {
            cloud,
            applied,
            cases: Cases::new(),
        }
    }

    /// Plans and applies all of a round's edits together, and records their effects on `a`.
    fn apply(&mut self, round: &Round) {
        let workspace = self.plan(round.name, &round.edits, "-refresh=true");
        let effects = applies::observe_apply(&self.cloud, &workspace);
        self.cases.get_mut(round.name).unwrap().effects = Some(effects);
    }

    /// Makes `edits` in a copy of the workspace, records the plan for `b` as the case `name`, and
    /// returns the copy. `refresh` is the `-refresh` option for the plan.
    fn plan(&mut self, name: &str, edits: &[Edit], refresh: &str) -> Example {
        let workspace = Example::copy_of(self.applied.root());
        // `input` is a hash of the edited code, with which the test detects an outdated recording.
        let input = stacks::edit(&workspace, edits);
        let mut options = vec![refresh];
        options.extend(edits.iter().flat_map(|edit| &edit.options));
        let case = Case {
            input,
            states: ["a", "b"].map(|stack| read_state(&workspace, stack)),
            plan: self.cloud.plan(&workspace.path("b"), &options),
            effects: None,
        };
        // Exactly one round is meant to fail its plan, because of `prevent_destroy`.
        assert_eq!(case.plan["errored"], name == rounds::REFUSED, "{name}");
        self.cases.insert(name.to_owned(), case);
        workspace
    }
}
