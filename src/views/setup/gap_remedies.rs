//! Chooses what to tell the user to do about each gap, which is a group of resources that couldn't
//! be compared for the same reason.
//!
//! Most reasons have a fixed remedy in the `gap_table` module. The others depend on the stacks
//! involved: an unknown value may call for a variable file, a list of Terraform workspaces or a
//! saved plan.

use std::path::Path;

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::files::clean_path;
use gantrycd_base::text::quote;
use gantrycd_inputs::project::{
    UnreadContent, is_loaded_automatically, is_local, source_directory,
};
use gantrycd_plan::{GapReason, LazyStack};

use super::file_pattern::path_from;
use super::{Advisor, NextStep, environment_advice};
use crate::report::gap_table::{GapRow, RemedyRule};
use crate::report::remedy::{
    ADD_VAR_FILES, CHECK_PLAN, CORRECT_FILES, GapRemedy, INIT_SUBMODULES, RefreshScope,
    SET_VARIABLES, write_scope_example,
};

/// Returns the advice for closing a gap, or `None` if we have none to offer.
pub(super) fn find_remedy(advisor: &Advisor, gap: &Gap) -> Option<GapRemedy> {
    let snapshot = advisor.snapshot;
    let stacks: Vec<_> = (gap.main_stacks.iter())
        .map(|id| &**snapshot.stacks.lazy(*id))
        .collect();
    Some(match GapRow::of(gap.reason).remedy {
        RemedyRule::None => return None,
        // Only a cached state can be deleted. Any other was put there by the user.
        RemedyRule::Fixed(_)
            if gap.reason == GapReason::NoConfiguration
                && stacks.iter().all(|it| it.orphaned_copy().is_none()) =>
        {
            return None;
        }
        // SOPS files stay encrypted in a checkout, so only a plan can show their values.
        RemedyRule::Fixed(_)
            if gap.reason == GapReason::EncryptedFile && !snapshot.missing_content.is_locked =>
        {
            GapRemedy::new(CHECK_PLAN)
        }
        RemedyRule::Fixed(clause) => GapRemedy::new(clause),
        RemedyRule::Refresh(scope) => GapRemedy::Refresh(scope),
        RemedyRule::ObtainState => advisor.advise_on_states(&gap.stacks)?,
        RemedyRule::LocateModule => locate_module(snapshot, stacks),
        RemedyRule::DeclareScope(fallback) => {
            declare_scope(advisor, gap).unwrap_or_else(|| GapRemedy::new(fallback))
        }
        RemedyRule::ProvideValues => environment_advice(stacks.iter().copied())
            .unwrap_or_else(|| provide_values(advisor, gap, &stacks)),
    })
}

/// Explains how to make the local modules of `stacks` readable.
pub(super) fn locate_module<'a>(
    snapshot: &Snapshot,
    stacks: impl IntoIterator<Item = &'a LazyStack>,
) -> GapRemedy {
    let trees = stacks.into_iter().filter_map(|it| it.tree.as_ref());
    for module in trees.flat_map(|tree| tree.distinct_modules()) {
        let sources = module.call_sources().filter(|it| is_local(it));
        for directory in sources.filter_map(|it| source_directory(module, it)) {
            let mut submodules = snapshot.missing_content.empty_submodules.iter();
            if submodules.any(|it| directory.starts_with(it)) {
                return GapRemedy::new(INIT_SUBMODULES);
            }
            let mut ancestors = snapshot.root.ancestors();
            let common = ancestors.find(|it| directory.starts_with(it));
            if let Some(common) = common.filter(|it| **it != *snapshot.root && directory.is_dir()) {
                return GapRemedy::new(format!(
                    "run the same command in {}, because module {} is outside this workspace",
                    quote(clean_path(&path_from(&snapshot.root, common))),
                    quote(path_from(&snapshot.root, &directory))
                ));
            }
        }
    }
    GapRemedy::new("verify the module's `source`, or check a plan with `--plan`")
}

/// Advises adding `scopes`, or returns `None` if no key of that setting would close the gap.
fn declare_scope(advisor: &Advisor, gap: &Gap) -> Option<GapRemedy> {
    let (subject, placeholder) = match gap.reason {
        GapReason::UnknownScope => ("account, project or subscription", "ID"),
        GapReason::UnknownEndpoint => ("cluster or server", "URL_OR_ID"),
        _ => return None,
    };
    if advisor.would_propose_scope(gap) {
        let clause = "run `gantrycd-ls init` to add `scopes` to gantrycd.hcl";
        return Some(GapRemedy::new(clause));
    }
    let mut stacks = gap
        .stacks
        .iter()
        .map(|id| advisor.snapshot.stacks.lazy(*id));
    let example = stacks.clone().find_map(|stack| {
        let extent = stack.outline.coverage.gaps.get(&gap.reason)?;
        Some(write_scope_example(
            stack,
            extent.causes.first()?,
            placeholder,
        ))
    });
    if let Some(example) = example {
        let clause = format!("declare each stack's {subject} in gantrycd.hcl, as in `{example}`");
        return Some(GapRemedy::new(clause));
    }
    // A Terragrunt unit's provider block may be in a file that wasn't loaded.
    let reason = stacks.find_map(|it| it.unit.as_ref()?.gap)?.into();
    find_remedy(
        advisor,
        &Gap {
            reason,
            ..gap.clone()
        },
    )
}

/// `stacks` starts with the one that has the most resources in the gap.
fn provide_values(advisor: &Advisor, gap: &Gap, stacks: &[&LazyStack]) -> GapRemedy {
    let snapshot = advisor.snapshot;
    let mut causes = gap.main_causes.iter();
    let has_workspace = causes.clone().any(|it| it.ends_with(".workspace"));
    let has_variable =
        gap.reason == GapReason::UnconfirmedDefault || causes.any(|it| it.starts_with("var."));
    let Some(largest) = stacks.first() else {
        return GapRemedy::new(CHECK_PLAN);
    };
    if (has_workspace || has_variable) && lacks_workspaces(largest) {
        GapRemedy::new(
            "list your Terraform workspaces under `workspaces` in gantrycd.hcl. `gantrycd-ls \
             init` adds the ones it finds in your files",
        )
    } else if !has_variable {
        GapRemedy::new(CHECK_PLAN)
    } else if stacks.iter().all(|it| has_unread_values(snapshot, it)) {
        GapRemedy::new(CORRECT_FILES)
    } else if let Some(path) = find_missing_var_file(largest) {
        GapRemedy::new(format!(
            "create {}, or fix `var_files` in gantrycd.hcl, where `*` stands for the part of the \
             stack's name after `@`",
            snapshot.relative(path)
        ))
    } else if advisor.next_step(largest) == Some(NextStep::RefreshWorkspaces) {
        // Setting variables wouldn't supply a value for `terraform.workspace`.
        GapRemedy::Refresh(RefreshScope::AllWorkspaces)
    } else if (advisor.proposed_var_files().iter())
        .any(|(directory, _)| stacks.iter().any(|it| *it.directory == **directory))
    {
        GapRemedy::new(ADD_VAR_FILES)
    } else {
        GapRemedy::new(SET_VARIABLES)
    }
}

/// Whether one of the stack's variable files or backend files couldn't be read.
pub(super) fn has_unread_values(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    let files = snapshot.unread_paths.iter();
    let mut files = files.filter(|(_, it)| it.content == UnreadContent::Values);
    files.any(|(path, _)| {
        let mut passed = stack.var_files.iter().flatten().chain(&stack.backend_files);
        passed.any(|it| it == path)
            || path.parent() == Some(&stack.directory) && is_loaded_automatically(path)
    })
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
        && stack.names_workspace()
}

/// Finds the first of a stack's `var_files` that doesn't exist. One missing file makes all
/// variables unknown, because it could set any of them.
pub(super) fn find_missing_var_file(stack: &LazyStack) -> Option<&Path> {
    let mut paths = stack.var_files.iter().flatten().map(|path| &**path);
    paths.find(|path| path.symlink_metadata().is_err())
}
