//! Runs the real programs, and saves each edit as a case for the binary.
//!
//! A case is a directory with `workspace`, as it is before the apply, `plan.json` and `effects.json`.

use std::fs;
use std::path::Path;

use serde_json::json;

use super::edit::{Edit, Effects};
use super::rounds::{self, Round};
use super::stacks;
use crate::cloud::Cloud;
use crate::support::example::Example;
use crate::support::programs::Tool;

/// An account in which both stacks are applied.
struct Run<'a> {
    tool: Tool,
    cloud: Cloud,
    applied: Example,
    cases: &'a Path,
}

pub fn save_everyday_cases(tool: Tool, cases: &Path) {
    let run = Run::start(tool, cases);
    for round in rounds::everyday_rounds() {
        if round.edits.len() > 1 {
            run.plan_separately(&round);
        }
        let real = run.apply(&round);
        let listed = round
            .edits
            .into_iter()
            .flat_map(|edit| edit.effects)
            .collect();
        let differences: Vec<_> = real.symmetric_difference(&listed).collect();
        assert!(
            differences.is_empty(),
            "{}: the real apply differs in {differences:?}",
            round.name
        );
    }
}

pub fn save_destroy_case(tool: Tool, cases: &Path) {
    let effects = Run::start(tool, cases).apply(&rounds::destroy_round());
    assert!(effects.len() > super::SHARED_TYPES, "{effects:?}");
}

impl<'a> Run<'a> {
    fn start(tool: Tool, cases: &'a Path) -> Self {
        let cloud = Cloud::start(tool);
        let applied = stacks::create(&cloud, tool);
        Self {
            tool,
            cloud,
            applied,
            cases,
        }
    }

    /// A plan takes seconds, so the tools take turns. Nothing has changed since the last refresh.
    fn plan_separately(&self, round: &Round) {
        let turns = round.edits.iter().zip(Tool::ALL.into_iter().cycle());
        for (edit, _) in turns.filter(|(_, tool)| *tool == self.tool) {
            self.plan(edit.name, std::slice::from_ref(edit), "-refresh=false");
            self.save_effects(edit.name, &edit.effects);
        }
    }

    fn apply(&self, round: &Round) -> Effects {
        let workspace = self.plan(round.name, &round.edits, "-refresh=true");
        let effects = stacks::observe_apply(&self.cloud, &workspace);
        self.save_effects(round.name, &effects);
        effects
    }

    /// Edits a copy of the workspace, and plans `b` in it.
    fn plan(&self, case: &str, edits: &[Edit], refresh: &str) -> Example {
        let workspace = Example::copy_of(self.applied.root());
        let mut options = vec![refresh];
        for edit in edits {
            edit.write(&workspace);
            options.extend(&edit.options);
        }
        workspace.copy_to(&self.cases.join(case).join("workspace"));
        let plan = self.cloud.plan(&workspace.path("b"), &options);
        assert_eq!(plan["errored"], case == rounds::REFUSED, "{case}");
        fs::write(self.cases.join(case).join("plan.json"), plan.to_string()).unwrap();
        workspace
    }

    fn save_effects(&self, case: &str, effects: &Effects) {
        fs::write(
            self.cases.join(case).join("effects.json"),
            json!(effects).to_string(),
        )
        .unwrap();
    }
}
