//! Chooses the one next step that a resource's hover may suggest.

use gantrycd_base::text::end_sentence;
use gantrycd_inputs::project::StackId;

use super::{HoverPrinter, code, prose};
use crate::report::Need;
use crate::setup::{Advisor, NextStep, is_lone_directory};

const LONE_DIRECTORY: &str = "Only this directory is being checked. To compare it with other \
                              stacks, open their parent folder in your editor.";

pub(super) const PROVIDE_VARIABLES: &str =
    "Provide the values with `var_files` or `variables` in `gantrycd.hcl`.";

const PROVIDE_OVERRIDES: &str = "If you override them, set `var_files` in `gantrycd.hcl`.";

/// What only the language server knows about the state of a file's stacks and of the editor.
#[derive(Default)]
pub struct StateHints {
    /// The reasons why the cached state may be missing an apply.
    pub warnings: Vec<String>,
    /// The title of the quick fix that fetches state, if it is on offer.
    pub fetch_action: Option<&'static str>,
    /// How many lines the diagnostics above the hover take up.
    pub diagnostic_height: usize,
    /// Whether the snapshot only contains a few stacks, because the rest are still being analyzed.
    pub is_partial: bool,
}

impl HoverPrinter<'_> {
    pub(super) fn find_step(&self, stack: StackId, need: &Need) -> Option<String> {
        match need {
            Need::State => self.find_state_step(stack),
            Need::Scope(noun) => (self.find_state_step(stack))
                .or_else(|| Some(format!("Set the {noun} with `scopes` in `gantrycd.hcl`."))),
            Need::Variables => Some(PROVIDE_VARIABLES.to_owned()),
            Need::Endpoint(key) => {
                let setting = code(format!("scopes = {{ {key} = \"NAME\" }}"));
                Some(format!("Name it with {setting} in `gantrycd.hcl`."))
            }
            Need::Instances => (self.snapshot.stacks.lazy(stack).has_unverifiable_defaults())
                .then(|| PROVIDE_OVERRIDES.to_owned()),
            Need::Nothing => None,
        }
    }

    /// Says how to obtain a stack's state. Returns `None` if it has state or shows no sign of being
    /// deployed.
    fn find_state_step(&self, stack: StackId) -> Option<String> {
        let stack = self.snapshot.stacks.lazy(stack);
        if stack.state.is_some() || !stack.completeness.is_deployed() {
            return None;
        }
        let has_backend_files = stack
            .backend
            .as_ref()
            .is_some_and(|it| it.accepts_backend_files());
        let command = match Advisor::quick(self.snapshot, self.states.clone()).next_step(stack)? {
            NextStep::Refresh | NextStep::RefreshWorkspaces
                if self.hints.fetch_action.is_some() =>
            {
                return self.fetch_step();
            }
            // Searching for backend files is too slow for a hover, so just suggest `init`, which
            // reports if it finds none.
            NextStep::Import if has_backend_files => {
                return Some("Run `gantrycd-ls init` to locate the state.".to_owned());
            }
            step => step.command(stack),
        };
        Some(format!("Run {} to get the state.", code(command)))
    }

    fn fetch_step(&self) -> Option<String> {
        Some(format!("Quick fix: \"{}\"", self.hints.fetch_action?))
    }

    /// Appends the warnings about stale state to `lines`, and ends them with the most pressing step.
    pub(super) fn add_state_warnings(&self, lines: &mut Vec<String>, step: Option<String>) {
        let warnings = &self.hints.warnings;
        lines.extend(warnings.iter().map(|it| prose(&end_sentence(it.clone()))));
        let step = if warnings.is_empty() {
            step
        } else {
            self.fetch_step()
        };
        if is_lone_directory(self.snapshot) {
            lines.push(LONE_DIRECTORY.to_owned());
        } else if let Some(step) = step {
            match lines.last_mut() {
                Some(last) => *last += &format!(" {step}"),
                None => lines.push(step),
            }
        }
    }
}
