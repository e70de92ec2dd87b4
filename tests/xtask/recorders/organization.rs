//! Applies and edits a sample organization, six stacks built from public modules, against an AWS
//! emulator. Records the real state, plans and errors, which tests compare with our findings.
//!
//! The edits are read from four files. Those in `HARMFUL_INPUTS` and `HARMFUL_OTHERS` break another
//! stack (a *victim*), and those in `LEGITIMATE` don't. Each starts from the unedited code. The
//! harmless edits in `HISTORY` build on each other, and are applied as a pipeline would: in the
//! order that gantrycd-ls prints, running its check before each apply.

mod trim;

use std::collections::BTreeMap;
use std::path::PathBuf;

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use gantrycd_support::programs::Tool;
use serde_json::Value as Json;

use crate::clones;
use crate::tools::provider::cloud::{Cloud, errors};
use crate::tools::provider::organization::checker::{Checker, is_error_or_warning};
use crate::tools::provider::organization::edit::{self, Edit, Proof, StackEdit};
use crate::tools::provider::organization::recording::{Apply, Case, Recording};
use crate::tools::provider::organization::workspace::{self, STACKS, States};
use crate::tools::provider::organization::{
    HARMFUL_INPUTS, HARMFUL_OTHERS, HISTORY, LEGITIMATE, RECORDING_NAME,
};

/// Creates the bucket for the stacks' S3 backends.
const STATE_BUCKET: &str = r#"resource "aws_s3_bucket" "states" { bucket = "acme-states" }"#;

/// Nothing but this recorder changes the account, so a refresh would find nothing new.
const NO_REFRESH: &str = "-refresh=false";

/// An emulated AWS account in which the organization's stacks have been applied.
struct Run {
    cloud: Cloud,
    /// Runs gantrycd-ls in the *live* workspace, where Terraform runs too and the modules are
    /// installed. Each edit is made elsewhere, and then copied there.
    live: Checker,
    /// Each stack's state after its latest apply.
    states: States,
}

pub fn record_the_organization() {
    let mut run = Run::start();
    let states = run.states.clone();
    let edit_files = [HARMFUL_INPUTS, HARMFUL_OTHERS, LEGITIMATE];
    let edits = edit_files.map(|file| edit::read(file, &states));
    // A case holds everything that is recorded about one edit. `workspace::write` creates a fresh
    // copy of the unedited code.
    let mut cases = BTreeMap::new();
    for edit in edits.iter().flatten() {
        let case = run.plan_edit(edit, &workspace::write(&states));
        cases.insert(edit.name.clone(), case);
    }
    // Some breaking changes only show in the downstream stack's plan after a real apply: the
    // plan fails, or it empties a list. An edit's `proof` says which to expect. Those applies
    // change some IDs, so they must come after all the plans above.
    for edit in edits.iter().flatten() {
        if let Some(Proof::Fails { .. } | Proof::Empties { .. }) = edit.proof {
            let plan = run.plan_affected_stack(edit, &workspace::write(&states));
            cases.get_mut(&edit.name).unwrap().victim_plan = Some(plan);
        }
    }
    // The edits in the history build on each other, so they share one set of files.
    let files = workspace::write(&states);
    for edit in edit::read(HISTORY, &states) {
        let mut case = run.plan_edit(&edit, &files);
        run.apply_in_order(&edit, &mut case);
        cases.insert(edit.name, case);
    }
    packed::write_recording(RECORDING_NAME, &Recording { states, cases });
}

impl Run {
    /// Applies every stack in a new account.
    fn start() -> Self {
        let mut run = Self {
            cloud: clones::start_cloud(Tool::Terraform),
            live: Checker::new(Example::empty()),
            states: States::new(),
        };
        let bucket = Example::empty();
        bucket.write("main.tf", STATE_BUCKET);
        run.cloud.apply(bucket.root());
        for stack in STACKS {
            workspace::copy_root_module(&run.live.workspace, stack, &run.states);
            run.cloud.run(&run.path(stack), &["init"]);
            run.apply(stack, &[]);
        }
        // Refresh every stack, so that its state also lists the rules that other stacks added, as
        // it would in a long-lived organization.
        for stack in STACKS {
            run.apply(stack, &["-refresh-only"]);
        }
        run
    }

    /// Makes an edit in `files`, copies them to the live workspace, and plans the edited stacks.
    /// Stacks that the edit marks `unplanned`, and those whose plan fails, are left out.
    fn plan_edit(&self, edit: &Edit, files: &Example) -> Case {
        println!("{}", edit.name);
        // `input` lets the tests detect that the edit has changed since it was recorded.
        let input = edit.write(files);
        files.copy_to(self.live.workspace.root());
        let stacks = edit
            .stacks
            .iter()
            .filter(|edited| edited.option.as_deref() != Some("unplanned"));
        let plans = stacks.filter_map(|edited| {
            let plan = self.plan(&edited.stack, &edited.plan_options()).ok()?;
            Some((edited.stack.clone(), plan))
        });
        Case {
            input,
            plans: plans.collect(),
            ..Case::default()
        }
    }

    /// Applies a breaking change, and returns the first affected stack's plan or its errors.
    /// Restores the edited stack afterward.
    fn plan_affected_stack(&mut self, edit: &Edit, files: &Example) -> Result<Json, String> {
        println!("{}: planning the affected stack", edit.name);
        let stack = &edit.stacks[0].stack;
        let path = self.path(stack);
        let original = Example::copy_of(files.root());
        let state = self.cloud.run(&path, &["state", "pull"]);
        edit.write(files);
        files.copy_to(self.live.workspace.root());
        self.apply(stack, &[NO_REFRESH]);
        let plan = self.plan(&edit.victims[0], &[]);

        // Push the old state back, because reverting the code wouldn't undo a `moved` block.
        original.copy_to(self.live.workspace.root());
        self.cloud.run(&path, &["get"]);
        original.write("state.json", state);
        let file = original.path("state.json");
        let push = ["state", "push", "-force", file.to_str().unwrap()];
        self.cloud.run(&path, &push);
        self.apply(stack, &[]);
        plan
    }

    /// Applies the edited stacks in the order that gantrycd-ls prints, and adds each apply to
    /// `case`. Panics if the check before an apply reports an error or warning.
    ///
    /// If the edit expects the reverse order to fail, that order is tried first to record the
    /// errors.
    fn apply_in_order(&mut self, edit: &Edit, case: &mut Case) {
        if edit.reversed_error.is_some() {
            let last = self.path(edit.order.last().unwrap());
            let options = ["-auto-approve", NO_REFRESH];
            case.reversed_errors = join_errors(&self.cloud.attempt(&last, "apply", &options));
            self.pull_state(edit.order.last().unwrap());
        }
        // Give gantrycd-ls the current state, here and before each check.
        self.live.import_states(&self.states);
        for stack in &self.live.order(edit) {
            // The first stack's plan is still valid, but the others must see the earlier applies.
            let plan = if case.applies.is_empty() {
                case.plans[stack].clone()
            } else {
                let edited = edit.stacks.iter().find(|edited| edited.stack == *stack);
                let options = edited.map(StackEdit::plan_options).unwrap();
                self.plan(stack, &options).unwrap()
            };
            self.live.import_states(&self.states);
            let findings = self.live.check_before_apply(stack, &plan);
            println!("{}: applies {stack} after {findings:?}", edit.name);
            assert!(!findings.iter().any(|it| is_error_or_warning(it)));
            case.applies.push(Apply {
                stack: stack.clone(),
                states_before: self.states.clone(),
                plan,
            });
            self.cloud.run(&self.path(stack), &["apply", "plan.bin"]);
            self.pull_state(stack);
        }
    }

    /// Saves a plan as `plan.bin`, and returns either its trimmed JSON or its errors.
    fn plan(&self, stack: &str, options: &[&str]) -> Result<Json, String> {
        let path = self.path(stack);
        self.cloud.run(&path, &["get"]);
        let options = [&[NO_REFRESH], options].concat();
        let errors = join_errors(&self.cloud.save_plan(&path, &options));
        if !errors.is_empty() {
            return Err(errors);
        }
        Ok(trim::trim_plan(self.cloud.show_plan(&path)))
    }

    fn apply(&mut self, stack: &str, options: &[&str]) {
        let path = self.path(stack);
        self.cloud.run(&path, &["get"]);
        let arguments = [&["apply", "-auto-approve"], options].concat();
        self.cloud.run(&path, &arguments);
        self.pull_state(stack);
    }

    fn pull_state(&mut self, stack: &str) {
        let state = self.cloud.run(&self.path(stack), &["state", "pull"]);
        let state = trim::trim_state(serde_json::from_str(&state).unwrap());
        self.states.insert(stack.to_owned(), state);
    }

    fn path(&self, stack: &str) -> PathBuf {
        self.live.workspace.path(&workspace::directory(stack))
    }
}

fn join_errors(log: &[Json]) -> String {
    let lines = errors(log).map(|error| format!("{} {}", error["summary"], error["detail"]));
    lines.collect::<Vec<_>>().join("\n")
}
