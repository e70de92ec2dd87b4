//! Defines the advice for closing a coverage gap, meaning a reason why some resources couldn't be
//! compared across stacks.
//!
//! For example, the remedy for missing state is usually to run `gantrycd-ls refresh --all`. Besides
//! its message, a [`GapRemedy`] may provide a command to copy and a refresh that the editor can
//! run.

use gantrycd_checks::scope_fix::format_key;
use gantrycd_checks::{DOWNLOAD_ACTION, FETCH_ACTION, Medium};
use gantrycd_inputs::github::inputs::SiblingStacks;
use gantrycd_inputs::project::StackDefinition;
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::ScopeKey;
use serde_json::{Value, json};

pub(crate) const CHECK_PLAN: &str = "check a saved plan with `--plan STACK=FILE`";
pub(crate) const CORRECT_FILES: &str =
    "fix the problems reported by `gantrycd-ls check --only syntax,unreadable-file`";
pub(crate) const INIT_SUBMODULES: &str = "run `git submodule update --init`";
pub(crate) const SET_VARIABLES: &str =
    "set `var_files` or `variables` in gantrycd.hcl, or check a plan with `--plan`";
pub(crate) const ADD_VAR_FILES: &str = "run `gantrycd-ls init` to add `var_files` to gantrycd.hcl";
pub(crate) const IMPORT_IF_DEPLOYED: &str =
    "if a stack is already deployed, import its state with `gantrycd-ls import-state STACK FILE`";
pub(crate) const DELETE_COPY: &str = "if the stack is gone and its objects have been destroyed or \
    imported elsewhere, delete its cached state with `gantrycd-ls refresh --force STACK`";

/// An action that closes a coverage gap, displayed as an imperative clause.
///
/// `tests/it/refresh/remedies.rs` follows each of them, and checks that the gap shrinks.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum GapRemedy {
    #[error("run `gantrycd-ls refresh {}`", .0.options())]
    Refresh(RefreshScope),
    #[error("{0}")]
    Other(String),
}

/// What a refresh has to fetch to close a gap. Later variants fetch state for more stacks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RefreshScope {
    Modules,
    Changed,
    All,
    AllWorkspaces,
}

impl GapRemedy {
    pub(crate) fn new(clause: impl Into<String>) -> Self {
        Self::Other(clause.into())
    }

    pub(crate) fn is(&self, clause: &str) -> bool {
        matches!(self, Self::Other(own) if own == clause)
    }

    /// Returns the shell command that the remedy names, if there is one. Uppercase words such as
    /// `STACK` are placeholders for the user to fill in.
    pub(crate) fn command(&self) -> Option<String> {
        let clause = self.to_string();
        let mut code = clause.split('`').skip(1).step_by(2);
        let programs = ["gantrycd-ls ", "git ", "git-crypt ", "terraform "];
        code.find_map(|span| {
            let plan = span
                .starts_with("--plan")
                .then_some("gantrycd-ls check --plan STACK=FILE");
            let own = programs.iter().any(|it| span.starts_with(it));
            own.then_some(span).or(plan).map(str::to_owned)
        })
    }

    pub(crate) fn describe(&self, medium: Medium) -> String {
        match (self, medium) {
            (Self::Refresh(RefreshScope::Modules), Medium::Editor) => {
                format!("run \"{DOWNLOAD_ACTION}\"")
            }
            (Self::Refresh(_), Medium::Editor) => format!("run \"{FETCH_ACTION}\""),
            _ => self.to_string(),
        }
    }

    /// Returns what to refresh if the remedy is a `refresh` that the editor can run for the user.
    pub(crate) fn refresh_scope(&self) -> Option<RefreshScope> {
        match self {
            Self::Refresh(scope) => Some(*scope),
            Self::Other(_) => None,
        }
    }
}

impl RefreshScope {
    fn options(self) -> &'static str {
        match self {
            Self::All => "--all",
            Self::AllWorkspaces => "--all --all-workspaces",
            Self::Changed => "--changed",
            Self::Modules => "--modules",
        }
    }

    /// Returns the argument for the `gantrycd.refresh` editor command. That command always
    /// downloads modules too.
    pub fn editor_argument(self) -> Value {
        match self {
            Self::All => json!({ "stacks": "all" }),
            Self::AllWorkspaces => json!({ "stacks": "all", "workspaces": "all" }),
            Self::Changed => json!({ "stacks": "changed" }),
            Self::Modules => json!({ "stacks": "changed", "states": false }),
        }
    }
}

/// Writes an example `stack` block that sets a scope (an account, project or subscription). We
/// don't suggest the top-level `scopes` setting, because it would put every environment in the same
/// account.
pub(crate) fn write_scope_example(stack: &StackDefinition, key: &str, placeholder: &str) -> String {
    // A label that is just the directory name wouldn't match its other Terraform workspaces.
    let label = if stack.siblings == SiblingStacks::OtherWorkspaces {
        format!("{{{0},{0}@*}}", globset::escape(stack.base_name()))
    } else {
        stack.name.to_string()
    };
    let (label, key) = (string_literal(&label), ScopeKey::new(key, None));
    let key = format_key(&key);
    format!("stack {label} {{ scopes = {{ {key} = \"{placeholder}\" }} }}")
}
