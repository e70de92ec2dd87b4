//! Chooses what to tell the user to do about each gap, which is a group of resources that couldn't
//! be compared for the same reason.
//!
//! Most reasons map to a fixed remedy, such as downloading a module that isn't installed. Others
//! depend on the stacks involved: an unknown value may call for a variable file, a list of
//! Terraform workspaces or a saved plan. The wording of each remedy is in the `remedy` module.

use std::path::Path;

use gantrycd_analysis::Gap;
use gantrycd_inputs::project::{UnreadContent, is_loaded_automatically};
use gantrycd_inputs::settings::Tool;
use gantrycd_inputs::terragrunt::{UnitGap, UnreadOutputs};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::{GapReason, LazyStack};

use super::next_step::names_workspace;
use super::remedy::{Advice, GapRemedy, ScopeExample};
use super::{Advisor, NextStep, Proposal, environment_advice};

impl Advisor<'_> {
    /// Returns the advice for closing a gap, or `None` if we have none to offer.
    pub(super) fn advise(&self, gap: &Gap) -> Option<Advice> {
        let remedy = match gap.reason {
            GapReason::NoState | GapReason::OldState => return self.advise_on_states(&gap.stacks),
            GapReason::UnknownUses | GapReason::UnknownReplacements => GapRemedy::RefreshChanged,
            GapReason::MayReplace | GapReason::UnconfirmedImport => GapRemedy::Plan,
            GapReason::UnknownRead => GapRemedy::CompareUses,
            GapReason::UnknownId => GapRemedy::SetArgument,
            GapReason::DeletedStack => GapRemedy::FetchOlderState,
            GapReason::HiddenParent => GapRemedy::RevealName,
            GapReason::NoConfiguration => {
                self.stacks_in(gap).find_map(|it| it.orphaned_copy())?;
                GapRemedy::DeleteCopy
            }
            GapReason::ModuleNotInstalled => GapRemedy::RefreshModules,
            GapReason::ModuleInDownload => {
                let tool = self.stacks_in(gap).next().and_then(|it| it.read_tool());
                GapRemedy::InstallWithTool(tool.map_or(Tool::Terraform, |it| it.tool).as_str())
            }
            GapReason::ModuleNotFound
                if !self.snapshot.missing_content.empty_submodules.is_empty() =>
            {
                GapRemedy::InitSubmodules
            }
            GapReason::ModuleNotFound => GapRemedy::CorrectSource,
            GapReason::UnreadableFile | GapReason::UnreadableValues => GapRemedy::CorrectFiles,
            GapReason::UnnamedStack => GapRemedy::AddStacks,
            GapReason::StackOrModule => {
                GapRemedy::NameOrExclude(string_literal(gap.extent.causes.first()?))
            }
            GapReason::LegacyProvider => GapRemedy::UpgradeState,
            GapReason::EncryptedFile if self.snapshot.missing_content.is_locked => {
                GapRemedy::Decrypt
            }
            // SOPS files stay encrypted in a checkout, so only a plan can show their values.
            GapReason::EncryptedFile => GapRemedy::Plan,
            GapReason::UnitFiles(unit_gap) => self.find_unit_remedy(gap, unit_gap),
            GapReason::EmptySubmodule => GapRemedy::InitSubmodules,
            GapReason::SparseCheckout => GapRemedy::DisableSparseCheckout,
            GapReason::UnknownScope | GapReason::UnknownEndpoint
                if self.would_propose_scope(gap) =>
            {
                GapRemedy::AddScopes
            }
            GapReason::UnknownScope => GapRemedy::SetScope(self.find_scope_example(gap, "ID")?),
            GapReason::UnknownEndpoint => self.find_endpoint_remedy(gap),
            GapReason::UnknownScopeWithoutKey => GapRemedy::SetScopeInProvider,
            GapReason::UnknownRegion => GapRemedy::SetPlacement("region"),
            GapReason::UnknownZone => GapRemedy::SetPlacement("zone"),
            GapReason::UnknownValue => self.find_value_remedy(gap),
            GapReason::UnconfirmedDefault => self.find_variable_remedy(),
            GapReason::UnreadUnits
            | GapReason::UnreadFormat
            | GapReason::InvalidTag
            | GapReason::UnsupportedProvider
            | GapReason::NoRule
            | GapReason::Limit => return None,
        };
        Some(remedy.into())
    }

    fn find_value_remedy(&self, gap: &Gap) -> GapRemedy {
        if let Some(remedy) = environment_advice(self.stacks_in(gap)) {
            return remedy;
        }
        let largest = gap
            .main_stacks
            .first()
            .map(|id| self.snapshot.stacks.lazy(*id));
        let Some(largest) = largest else {
            return GapRemedy::Plan;
        };
        let has_workspace = gap.main_causes.iter().any(|it| it.ends_with(".workspace"));
        if (has_workspace || has_variable(gap)) && lacks_workspaces(largest) {
            return GapRemedy::ListWorkspaces;
        }
        if !has_variable(gap) {
            return GapRemedy::Plan;
        }
        if self.stacks_in(gap).all(|it| self.has_unread_values(it)) {
            return GapRemedy::CorrectFiles;
        }

        if let Some(path) = find_missing_var_file(largest) {
            return GapRemedy::CreateVariableFile(self.snapshot.relative(path).to_string());
        }
        // Setting variables wouldn't supply a value for `terraform.workspace`.
        if self.next_step(largest) == Some(NextStep::RefreshWorkspaces) {
            return GapRemedy::RefreshWorkspaces;
        }
        self.find_variable_remedy()
    }

    fn find_variable_remedy(&self) -> GapRemedy {
        if self.finds_variable_files() {
            GapRemedy::AddVariableFiles
        } else {
            GapRemedy::SetVariables
        }
    }

    /// Whether one of the stack's variable files or backend files couldn't be read.
    pub(super) fn has_unread_values(&self, stack: &LazyStack) -> bool {
        let mut files = self
            .snapshot
            .unread_paths
            .iter()
            .filter(|(_, it)| it.content == UnreadContent::Values);
        files.any(|(path, _)| {
            let mut passed = stack.var_files.iter().flatten().chain(&stack.backend_files);
            passed.any(|it| it == path)
                || path.parent() == Some(&stack.directory) && is_loaded_automatically(path)
        })
    }

    /// Whether `init` would propose variable files. Finding out means reading all small files in
    /// the repository, so this returns `false` in editors and once `gantrycd.hcl` exists.
    pub(super) fn finds_variable_files(&self) -> bool {
        let Some(found) = &self.has_variable_files else {
            return false;
        };
        *found.get_or_init(|| {
            self.snapshot.workspace_file().is_none() && Proposal::new(self.snapshot).has_var_files()
        })
    }

    fn find_unit_remedy(&self, gap: &Gap, unit_gap: UnitGap) -> GapRemedy {
        match unit_gap {
            UnitGap::NotDownloaded | UnitGap::OutdatedDownload => GapRemedy::RefreshModules,
            UnitGap::UnknownSource | UnitGap::UnknownInclude | UnitGap::UnknownGeneratedFile => {
                environment_advice(self.stacks_in(gap)).unwrap_or(GapRemedy::Plan)
            }
            UnitGap::ChangedFiles => {
                let hook = self.stacks_in(gap).find_map(|stack| {
                    match stack.unit.as_ref()?.extra_outputs.unread.as_ref()? {
                        UnreadOutputs::Hook(label) => Some(string_literal(label)),
                        UnreadOutputs::Source(_) => None,
                    }
                });
                hook.map_or(GapRemedy::Plan, GapRemedy::ListHooks)
            }
            UnitGap::UnknownDownloadDirectory => GapRemedy::SetDownloadDirectory,
            UnitGap::MissingSource => GapRemedy::CorrectSource,
            UnitGap::UnreadableFile => GapRemedy::CorrectFiles,
            UnitGap::NestedInclude
            | UnitGap::RepeatedGenerateLabel
            | UnitGap::ExistingFile
            | UnitGap::MergedTypes => GapRemedy::CorrectUnit,
            UnitGap::UnreadTemplate | UnitGap::ChangedState | UnitGap::Limit(_) => GapRemedy::Plan,
        }
    }

    fn find_endpoint_remedy(&self, gap: &Gap) -> GapRemedy {
        if let Some(example) = self.find_scope_example(gap, "URL_OR_ID") {
            return GapRemedy::SetEndpoint(example);
        }
        // A Terragrunt unit's provider block may be in a file that wasn't loaded.
        let unit_gaps = self.stacks_in(gap).map(|stack| stack.unit.as_ref()?.gap);
        match unit_gaps.collect::<Option<Vec<_>>>().as_deref() {
            Some([first, ..]) => self.find_unit_remedy(gap, *first),
            _ => GapRemedy::SetEndpointInProvider,
        }
    }

    /// Builds an example `scopes` setting for the first stack in the gap whose missing key is
    /// known.
    fn find_scope_example(&self, gap: &Gap, placeholder: &'static str) -> Option<ScopeExample> {
        self.stacks_in(gap).find_map(|stack| {
            let key = stack
                .outline
                .coverage
                .gaps
                .get(&gap.reason)?
                .causes
                .first()?;
            Some(ScopeExample::new(stack, key, placeholder))
        })
    }

    fn stacks_in(&self, gap: &Gap) -> impl Iterator<Item = &LazyStack> {
        gap.stacks
            .iter()
            .map(|id| &**self.snapshot.stacks.lazy(*id))
    }
}

/// Whether the stack seems to use Terraform workspaces that haven't been listed in the settings.
fn lacks_workspaces(stack: &LazyStack) -> bool {
    stack.origin.suffix().is_none()
        && !stack.is_declared
        && stack.state.is_none()
        && stack.unit.is_none()
        && stack
            .backend
            .as_ref()
            .is_none_or(|it| !it.has_one_workspace())
        && names_workspace(stack)
}

fn has_variable(gap: &Gap) -> bool {
    gap.main_causes
        .iter()
        .any(|cause| cause.starts_with("var."))
}

/// Finds the first of a stack's `var_files` that doesn't exist. One missing file makes all
/// variables unknown, because it could set any of them.
pub(super) fn find_missing_var_file(stack: &LazyStack) -> Option<&Path> {
    let mut paths = stack.var_files.iter().flatten().map(|path| &**path);
    paths.find(|path| path.symlink_metadata().is_err())
}
