//! The `--plan STACK=FILE` option of `check`, `explain` and `affected`.
//!
//! Normally we predict a stack's next apply from its configuration and state. This option supplies
//! the real plan instead, as the output of `terraform show -json`. The module reads each plan,
//! loads the workspace with it, and explains what to do if the file isn't a plan or doesn't match a
//! stack.

mod notes;
mod scopes;
mod sensitive_fixes;

use std::fs::File;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::sync::Arc;

pub(super) use notes::find_notes;
pub(super) use sensitive_fixes::remove_sensitive_fixes;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::canonical_path;
use gantrycd_base::text::nearest::nearest;
use gantrycd_base::text::{quote, shell_word};
use gantrycd_inputs::project::{GivenPlan, Workspace, normalize};

use super::LoadedWorkspace;

use gantrycd_inputs::settings::ScopeValues;
use gantrycd_inputs::state::saved_plan::{PlanFileError, read_plan};
use gantrycd_plan::is_needed_argument;
use gantrycd_views::report::suggest_stacks_in;

use super::stack_argument::{possible_names, split_suffix};

const STANDARD_INPUT: &str = "-";

#[derive(clap::Args)]
pub(super) struct PlanOptions {
    /// Use a stack's real plan instead of predicting it. FILE is the output of `show -json
    /// plan.bin`, or - for standard input. Can be repeated for more stacks
    #[arg(long, value_name = "STACK=FILE", value_parser = PlanOption::parse)]
    plan: Vec<PlanOption>,
    /// The account, project or subscription for the stacks passed to --plan, such as
    /// aws=111122223333 or aws.dns=444455556666. Overrides `scopes` in gantrycd.hcl. Can be
    /// repeated for more providers
    #[arg(long, value_name = "PROVIDER=ID", requires = "plan", value_parser = scopes::parse)]
    scope: Vec<(String, String)>,
}

#[derive(Clone)]
struct PlanOption {
    stack: String,
    file: String,
}

#[derive(Debug, thiserror::Error)]
enum PlanOptionError {
    #[error("expected a stack and a file, as in --plan live/web=plan.json")]
    Malformed,
    #[error("only one plan can come from standard input. Save the others in files")]
    RepeatedInput,
    #[error("standard input is a terminal")]
    Terminal,
    #[error("{0}")]
    Unreadable(#[from] io::Error),
    #[error(transparent)]
    File(#[from] PlanFileError),
    #[error("this stack already has a plan. Pass only one plan per stack")]
    RepeatedStack,
    #[error("there is no such stack. {0}Run `gantrycd-ls status` to list the stacks")]
    UnknownStack(String),
    #[error("this directory contains one stack per environment: {0}")]
    Directory(String),
}

impl PlanOptions {
    pub(super) fn is_empty(&self) -> bool {
        self.plan.is_empty()
    }

    /// Reads the plans, loads the workspace that contains `path` with them, and prints any warnings
    /// and notes about the plans.
    pub(super) fn load_workspace(&self, path: &Path) -> Result<LoadedWorkspace, String> {
        if let Some(second) = self
            .plan
            .iter()
            .filter(|it| it.file == STANDARD_INPUT)
            .nth(1)
        {
            return Err(second.describe(&PlanOptionError::RepeatedInput));
        }
        let root = super::workspace_root(&super::resolve(path)?);
        let scopes = scopes::collect(&self.scope).map_err(|error| format!("--scope: {error}"))?;
        if !self.is_empty() {
            Workspace::preload_provider_files(&root);
        }
        let plans = self.plan.iter().map(|option| {
            option
                .read(&root, &scopes)
                .map_err(|error| option.describe(&error))
        });
        let plans: Vec<_> = plans.collect::<Result<_, _>>()?;
        let loaded = super::load_workspace_with_plans(path, &plans)?;
        for (option, plan) in self.plan.iter().zip(&plans) {
            check_attached(&loaded.snapshot, plan).map_err(|error| option.describe(&error))?;
        }
        for stack in loaded.snapshot.stacks.iter_lazy() {
            if let Some(plan) = &stack.rejected_plan {
                super::print_message(format!(
                    "warning: the plan for {} was ignored, because {}. Create a new plan, or \
                     fetch state if your copy is outdated",
                    stack.id, plan.misfit
                ));
            }
        }
        for warning in scopes::find_warnings(&loaded.snapshot) {
            super::print_message(format!("warning: {warning}"));
        }
        for note in find_notes(&loaded.snapshot) {
            super::print_message(format!("note: {note}"));
        }
        Ok(loaded)
    }
}

impl PlanOption {
    fn parse(text: &str) -> Result<Self, PlanOptionError> {
        // Both the stack and the file may contain `=`, as in `env=prod`, so prefer a split whose
        // file exists.
        let splits = text
            .match_indices('=')
            .map(|(at, _)| (&text[..at], &text[at + 1..]));
        let mut splits = splits.filter(|(stack, file)| !stack.is_empty() && !file.is_empty());
        let existing = splits
            .clone()
            .find(|(_, file)| *file == STANDARD_INPUT || Path::new(file).exists());
        let (stack, file) = existing
            .or(splits.next())
            .ok_or(PlanOptionError::Malformed)?;
        Ok(Self {
            stack: stack.into(),
            file: file.into(),
        })
    }

    fn read(&self, root: &Path, scopes: &ScopeValues) -> Result<Arc<GivenPlan>, PlanOptionError> {
        let current = canonical_path(".")?;
        let (path, (state, saved)) = match &*self.file {
            STANDARD_INPUT if io::stdin().is_terminal() => return Err(PlanOptionError::Terminal),
            STANDARD_INPUT => {
                // With `< FILE`, this link resolves to the plan file. We need its path so that it
                // isn't mistaken for a state file.
                let file = canonical_path("/dev/stdin")
                    .ok()
                    .filter(|it| it.starts_with(root));
                (
                    file.unwrap_or_else(|| root.join(STANDARD_INPUT)),
                    read_plan(&mut io::stdin().lock(), is_needed_argument)?,
                )
            }
            file => (
                normalize(&current.join(file)),
                read_plan(&mut File::open(file)?, is_needed_argument)?,
            ),
        };
        Ok(Arc::new(GivenPlan {
            stack_names: possible_names(&self.stack, root, &current),
            path: path.into(),
            prior_state: state.into(),
            saved,
            scopes: scopes.clone(),
        }))
    }

    /// Formats `error` for this option. If the file isn't a readable plan, the message includes the
    /// commands that produce one.
    fn describe(&self, error: &PlanOptionError) -> String {
        let Self { stack, file } = self;
        let message = format!("--plan {stack}={file}: {error}");
        let directory = split_suffix(stack).0;
        match error {
            PlanOptionError::File(
                PlanFileError::NewFormat(_) | PlanFileError::UnknownAction(_),
            ) => message,
            PlanOptionError::File(_)
            | PlanOptionError::Terminal
            | PlanOptionError::Unreadable(_) => {
                let (origin, program) = if Path::new(directory).join("terragrunt.hcl").exists() {
                    ("", "terragrunt --working-dir")
                } else {
                    (", from `tofu` or `terraform`", "tofu -chdir")
                };
                let (directory, stack) = (shell_word(directory), shell_word(stack));
                format!(
                    "{message}\n  help: pass the JSON of a saved plan{origin}:\n    \
                     {program}={directory} plan -out=plan.bin\n    \
                     {program}={directory} show -json plan.bin | gantrycd-ls check --plan {stack}=-"
                )
            }
            _ => message,
        }
    }
}

/// Verifies that `plan` was assigned to a stack, and otherwise works out why it wasn't.
fn check_attached(snapshot: &Snapshot, plan: &Arc<GivenPlan>) -> Result<(), PlanOptionError> {
    let mut attached = snapshot
        .stacks
        .iter_lazy()
        .filter_map(|stack| stack.given_plan());
    if attached.any(|it| Arc::ptr_eq(it, plan)) {
        return Ok(());
    }
    if snapshot
        .stacks
        .iter_lazy()
        .any(|stack| plan.stack_names.contains(&stack.name))
    {
        return Err(PlanOptionError::RepeatedStack);
    }
    let mut names = plan.stack_names.iter();
    if let Some(help) = names.find_map(|name| suggest_stacks_in(snapshot, name)) {
        return Err(PlanOptionError::Directory(help));
    }
    let similar = nearest(
        &plan.stack_names[0],
        snapshot.stacks.iter_lazy().map(|stack| &*stack.name),
    );
    let suggestion = similar.map(|it| format!("Did you mean {}? ", quote(it.word)));
    Err(PlanOptionError::UnknownStack(
        suggestion.unwrap_or_default(),
    ))
}
