//! The wording of the advice for each coverage gap, meaning a reason why some resources couldn't be
//! compared across stacks.
//!
//! For example, the remedy for missing state is usually to run `gantrycd-ls refresh --all`. Besides
//! its message, a [`GapRemedy`] may provide a command to copy and a refresh that the editor can
//! run. The `gap_remedies` module decides which remedy fits a gap.

use std::cmp::Reverse;
use std::fmt;

use gantrycd_base::text::count_noun;
use gantrycd_checks::scope_fix::format_key;
use gantrycd_checks::{DOWNLOAD_ACTION, FETCH_ACTION, Medium};
use gantrycd_inputs::github::inputs::SiblingStacks;
use gantrycd_inputs::project::StackDefinition;
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::ScopeKey;
use serde_json::{Value, json};

use super::backend_example::BackendExample;

/// An action that closes a coverage gap, displayed as an imperative clause.
///
/// `tests/it/refresh/remedies.rs` extracts the messages from this file, and fails unless each one
/// is followed by a test case.
#[derive(Clone, Debug, thiserror::Error)]
pub enum GapRemedy {
    #[error("run `gantrycd-ls refresh --all`")]
    RefreshAll,
    #[error("run `gantrycd-ls refresh --all --all-workspaces`")]
    RefreshWorkspaces,
    #[error("run `gantrycd-ls refresh --changed`")]
    RefreshChanged,
    #[error("run `gantrycd-ls refresh --modules`")]
    RefreshModules,
    /// Contains a count such as "3 directories".
    #[error("run `gantrycd-ls init` to find out where the state of {0} is stored")]
    AddBackendOptions(String),
    #[error("copy each stack's `-backend-config` options into gantrycd.hcl: {0}")]
    DescribeBackend(BackendExample),
    #[error(
        "import each stack's state with `gantrycd-ls import-state`, or check a plan with `--plan`"
    )]
    Import,
    /// Contains the name of the tool that generates the backend configuration.
    #[error(
        "{0} files aren't supported, so import each stack's state with `gantrycd-ls \
         import-state`, or check a plan with `--plan`"
    )]
    ImportGenerated(&'static str),
    #[error("if a stack is already deployed, import its state with `gantrycd-ls import-state`")]
    ImportIfDeployed,
    #[error(
        "if the stack is gone and its objects have been destroyed or imported elsewhere, delete \
         its cached state with `gantrycd-ls refresh --force STACK`"
    )]
    DeleteCopy,
    #[error("check a saved plan with `--plan STACK=FILE`")]
    Plan,
    #[error(
        "review how the output is used, set the variables for both stacks, or check a plan with \
         `--plan`"
    )]
    CompareUses,
    #[error("set the value in the configuration or a variable file, or check a plan with `--plan`")]
    SetArgument,
    #[error("if the name isn't a secret, wrap it in `nonsensitive()` and apply that stack")]
    RevealName,
    #[error(
        "check out the older revision and fetch the deleted stack's state with `gantrycd-ls \
         refresh`"
    )]
    FetchOlderState,
    /// Contains `terraform` or `tofu`. The command may have to run twice, because it can look for
    /// the path before it has downloaded the module that contains it.
    #[error(
        "run `{0} get` in each stack's directory, and run it again if it can't find the module's \
         path"
    )]
    InstallWithTool(&'static str),
    #[error("verify the module's `source`, or check a plan with `--plan`")]
    CorrectSource,
    #[error("fix the problems reported by `gantrycd-ls check --only syntax,unreadable-file`")]
    CorrectFiles,
    #[error("run `gantrycd-ls init` to add them as stacks, or list them in `exclude`")]
    AddStacks,
    /// Contains one of the directories, quoted.
    #[error(
        "if you apply one of these directories, add it to gantrycd.hcl, as in `stack {0} {{}}`. \
         If it's a module, list it in `exclude`"
    )]
    NameOrExclude(String),
    #[error(
        "if the state is from Terraform 0.12, apply the stack with Terraform 0.13 and fetch its \
         state again. If it's handwritten, set each resource's `provider` the way Terraform does"
    )]
    UpgradeState,
    #[error("run `git-crypt unlock`")]
    Decrypt,
    #[error("run `git submodule update --init`")]
    InitSubmodules,
    #[error("run `git sparse-checkout disable`")]
    DisableSparseCheckout,
    /// Contains entries such as `NAME = "VALUE"`.
    #[error(
        "add the environment variables that Terragrunt reads to gantrycd.hcl, using one \
         environment's values: `environment = {{ {0} }}`"
    )]
    SetEnvironment(String),
    /// Contains the label of one of the hooks, quoted.
    #[error(
        "if a hook doesn't write any files, list it in gantrycd.hcl, as in `harmless_hooks = \
         [{0}]`, or check a plan with `--plan`"
    )]
    ListHooks(String),
    #[error(
        "set `TG_DOWNLOAD_DIR` to a directory in the repository, or check a plan with `--plan`"
    )]
    SetDownloadDirectory,
    #[error("fix the error that `terragrunt render` reports in each unit")]
    CorrectUnit,
    #[error("run `gantrycd-ls init` to add `scopes` to gantrycd.hcl")]
    AddScopes,
    #[error("declare each stack's account, project or subscription in gantrycd.hcl, as in `{0}`")]
    SetScope(ScopeExample),
    #[error("name each stack's cluster or server in gantrycd.hcl, as in `{0}`")]
    SetEndpoint(ScopeExample),
    #[error("set `allowed_account_ids`, `project` or `subscription_id` in the provider block")]
    SetScopeInProvider,
    #[error("set the server's address in a provider block in the root module")]
    SetEndpointInProvider,
    /// Contains the argument name: `region` or `zone`.
    #[error("set the `{0}` that you deploy to in the provider block")]
    SetPlacement(&'static str),
    #[error("set `var_files` or `variables` in gantrycd.hcl, or check a plan with `--plan`")]
    SetVariables,
    #[error("run `gantrycd-ls init` to add `var_files` to gantrycd.hcl")]
    AddVariableFiles,
    /// Contains the path of a missing file.
    #[error(
        "create {0}, or fix `var_files` in gantrycd.hcl, where `*` stands for the part of the \
         stack's name after `@`"
    )]
    CreateVariableFile(String),
    #[error(
        "list your Terraform workspaces under `workspaces` in gantrycd.hcl. `gantrycd-ls init` \
         adds the ones it finds in your files"
    )]
    ListWorkspaces,
}

/// What a refresh has to fetch to close a gap. Later variants fetch state for more stacks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RefreshScope {
    Modules,
    Changed,
    All,
    AllWorkspaces,
}

/// An example `stack` block that sets a scope (an account, project or subscription). We don't
/// suggest the top-level `scopes` setting, because it would put every environment in the same
/// account.
#[derive(Clone, Debug)]
pub struct ScopeExample {
    label: String,
    key: ScopeKey,
    placeholder: &'static str,
}

/// The remedies for one gap, each with the number of stacks that need it. The list is never empty.
pub(super) struct Advice(Vec<(GapRemedy, usize)>);

impl GapRemedy {
    /// Returns the shell command that closes the gap, if there is one. Uppercase words such as
    /// `STACK` are placeholders for the user to fill in.
    pub(super) fn command(&self) -> Option<String> {
        let command = match self {
            Self::RefreshAll => "gantrycd-ls refresh --all",
            Self::RefreshWorkspaces => "gantrycd-ls refresh --all --all-workspaces",
            Self::RefreshChanged => "gantrycd-ls refresh --changed",
            Self::RefreshModules => "gantrycd-ls refresh --modules",
            Self::AddBackendOptions(..)
            | Self::AddScopes
            | Self::AddStacks
            | Self::AddVariableFiles => "gantrycd-ls init",
            Self::DescribeBackend(_) => "gantrycd-ls status",
            Self::Import | Self::ImportGenerated(_) | Self::ImportIfDeployed => {
                "gantrycd-ls import-state STACK FILE"
            }
            Self::DeleteCopy => "gantrycd-ls refresh --force STACK",
            Self::Plan
            | Self::CompareUses
            | Self::SetArgument
            | Self::CorrectSource
            | Self::ListHooks(_)
            | Self::SetDownloadDirectory
            | Self::SetVariables => "gantrycd-ls check --plan STACK=FILE",
            Self::InstallWithTool(tool) => return Some(format!("{tool} -chdir=DIRECTORY get")),
            Self::CorrectFiles => "gantrycd-ls check --only syntax,unreadable-file",
            Self::Decrypt => "git-crypt unlock",
            Self::InitSubmodules => "git submodule update --init",
            Self::DisableSparseCheckout => "git sparse-checkout disable",
            Self::SetEnvironment(_)
            | Self::CreateVariableFile(_)
            | Self::ListWorkspaces
            | Self::CorrectUnit
            | Self::UpgradeState
            | Self::NameOrExclude(_)
            | Self::RevealName
            | Self::FetchOlderState
            | Self::SetScope(_)
            | Self::SetEndpoint(_)
            | Self::SetScopeInProvider
            | Self::SetEndpointInProvider
            | Self::SetPlacement(_) => return None,
        };
        Some(command.to_owned())
    }

    fn describe(&self, medium: Medium) -> String {
        match self.refresh_scope() {
            Some(RefreshScope::Modules) if medium == Medium::Editor => {
                format!("run \"{DOWNLOAD_ACTION}\"")
            }
            Some(_) if medium == Medium::Editor => format!("run \"{FETCH_ACTION}\""),
            _ => self.to_string(),
        }
    }

    /// Returns what to refresh if the remedy is a `refresh` that the editor can run for the user.
    pub(super) fn refresh_scope(&self) -> Option<RefreshScope> {
        match self {
            Self::RefreshAll => Some(RefreshScope::All),
            Self::RefreshWorkspaces => Some(RefreshScope::AllWorkspaces),
            Self::RefreshChanged => Some(RefreshScope::Changed),
            Self::RefreshModules => Some(RefreshScope::Modules),
            _ => None,
        }
    }
}

impl RefreshScope {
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

impl ScopeExample {
    pub(super) fn new(stack: &StackDefinition, key: &str, placeholder: &'static str) -> Self {
        // A label that is just the directory name wouldn't match its other Terraform workspaces.
        let label = if stack.siblings == SiblingStacks::OtherWorkspaces {
            format!("{{{0},{0}@*}}", globset::escape(stack.base_name()))
        } else {
            stack.name.to_string()
        };
        Self {
            label,
            key: ScopeKey::new(key, None),
            placeholder,
        }
    }
}

impl fmt::Display for ScopeExample {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let label = string_literal(&self.label);
        let key = format_key(&self.key);
        let value = self.placeholder;
        write!(
            out,
            "stack {label} {{ scopes = {{ {key} = \"{value}\" }} }}"
        )
    }
}

impl Advice {
    pub(super) fn describe(&self, medium: Medium) -> String {
        if let [(remedy, _)] = &self.0[..] {
            return remedy.describe(medium);
        }
        let clauses: Vec<_> = self
            .0
            .iter()
            .map(|(remedy, count)| {
                format!(
                    "for {}, {}",
                    count_noun(*count, "stack"),
                    remedy.describe(medium)
                )
            })
            .collect();
        clauses.join("; ")
    }

    pub(super) fn for_groups(groups: Vec<(GapRemedy, usize)>) -> Option<Self> {
        (!groups.is_empty()).then_some(Self(groups))
    }

    pub(super) fn is_single(&self) -> bool {
        self.0.len() == 1
    }

    pub(super) fn first(&self) -> &GapRemedy {
        &self.0[0].0
    }

    /// Returns the remedy that the most stacks need, or the first one on a tie.
    pub(super) fn largest(&self) -> &GapRemedy {
        let largest = self.0.iter().min_by_key(|(_, count)| Reverse(*count));
        largest.map_or(self.first(), |(remedy, _)| remedy)
    }
}

impl From<GapRemedy> for Advice {
    fn from(remedy: GapRemedy) -> Self {
        Self(vec![(remedy, 0)])
    }
}
