//! Runs gantrycd-ls on the test organization, six stacks in `live` that are built from public
//! modules, and summarizes each finding as a short string such as `error breaks-reader web`.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use serde_json::Value as Json;

use super::edit::Edit;
use super::workspace::{self, STACKS, States};
use crate::tools::provider::{check, items, run_binary, text};

pub struct Checker {
    pub workspace: Example,
    /// The serial of each stack's most recently imported state.
    serials: BTreeMap<String, u64>,
}

impl Checker {
    pub fn new(workspace: Example) -> Self {
        Self {
            workspace,
            serials: BTreeMap::new(),
        }
    }

    /// Returns an independent copy of the workspace, including its cached state.
    pub fn copy(&self) -> Self {
        Self {
            workspace: Example::copy_of(self.workspace.root()),
            serials: self.serials.clone(),
        }
    }

    /// Caches the recorded states with `gantrycd-ls import-state`, skipping those that haven't
    /// changed since the last call.
    pub fn import_states(&mut self, states: &States) {
        for (stack, state) in states {
            let serial = state["serial"].as_u64().unwrap();
            if self.serials.insert(stack.clone(), serial) != Some(serial) {
                let file = Example::empty();
                file.write("state.json", state.to_string());
                let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
                command
                    .current_dir(self.workspace.root())
                    .args(["import-state", &workspace::directory(stack)])
                    .arg(file.path("state.json"));
                tools::run(&mut command);
            }
        }
    }

    /// Returns the edited stacks in the order printed by `affected --order`, and asserts that no
    /// two of them may be applied at the same time.
    pub fn order(&self, edit: &Edit) -> Vec<String> {
        let directories = edit.stacks.iter().map(|it| workspace::directory(&it.stack));
        let directories: Vec<_> = directories.collect();
        let mut arguments = vec!["affected", "--order"];
        arguments.extend(directories.iter().map(String::as_str));
        let report = run_binary(self.workspace.root(), &arguments);
        let waves = items(&report["stacks"]).iter().map(|stack| {
            let name = text(&stack["name"]).trim_start_matches("live/");
            (stack["wave"].as_u64().unwrap(), name.to_owned())
        });
        // Stacks that may be applied at the same time share a wave, and would collapse into one
        // entry.
        let waves: BTreeMap<_, _> = waves.collect();
        assert_eq!(waves.len(), edit.stacks.len(), "{}: {report}", edit.name);
        waves.into_values().collect()
    }

    /// Summarizes the findings of `check --before-apply` for one stack's plan.
    pub fn check_before_apply(&self, stack: &str, plan: &Json) -> BTreeSet<String> {
        self.check(
            stack,
            [(&stack.to_owned(), plan)],
            &["--before-apply", "--require-states"],
        )
    }

    /// Runs `check` with the given plans, and summarizes each finding as `SEVERITY CODE STACK...`.
    ///
    /// The summary lists the stacks that the finding is in or mentions, except for `edited_stack`.
    /// Pass an empty string to list them all.
    pub fn check<'a>(
        &self,
        edited_stack: &str,
        plans: impl IntoIterator<Item = (&'a String, &'a Json)>,
        options: &[&str],
    ) -> BTreeSet<String> {
        let files = Example::empty();
        let plans = plans.into_iter().map(|(stack, plan)| {
            files.write(stack, plan.to_string());
            let (directory, file) = (workspace::directory(stack), files.path(stack));
            format!("--plan={directory}={}", file.display())
        });
        let plans: Vec<_> = plans.collect();
        // `data-loss` is about a single stack, while these tests are about effects on other stacks.
        let mut arguments = [options, &["--exclude=data-loss"]].concat();
        arguments.extend(plans.iter().map(String::as_str));
        let findings = check(self.workspace.root(), &arguments);
        let summaries = findings
            .iter()
            .map(|finding| summarize(finding, edited_stack));
        summaries.collect()
    }
}

/// Formats a finding as described for [`Checker::check`].
fn summarize(finding: &Json, edited_stack: &str) -> String {
    let is_named = |stack: &&str| {
        let name = workspace::directory(stack);
        *stack != edited_stack
            && (finding["stack"] == name || text(&finding["message"]).contains(&name))
    };
    let mut words = vec![text(&finding["severity"]), text(&finding["code"])];
    words.extend(STACKS.into_iter().filter(is_named));
    words.join(" ")
}

/// Whether a finding summarized by [`Checker::check`] would block a pull request.
pub fn is_error_or_warning(finding: &str) -> bool {
    finding.starts_with("error") || finding.starts_with("warning")
}
