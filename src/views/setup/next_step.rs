//! Says what is missing for the state of a stack, and which command supplies it.

use std::collections::BTreeSet;
use std::time::SystemTime;

use crate::base::text::join_names;
use crate::engine::analysis::Snapshot;
use crate::engine::plan::Stack;
use crate::inputs::config::BackendConfig;
use crate::inputs::project::{DEFAULT_WORKSPACE, WORKSPACE_FILE, WrittenStates};
use crate::inputs::terragrunt::UnitGap;
use crate::views::report::describe_gap;

use super::Proposal;
use super::generators::StackGenerator;

const IMPORT_ADVICE: &str =
    "Import each state with `gantrycd-ls import-state`, or check a plan with `--plan`.";

/// The step that gives a stack a current state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NextStep {
    /// `init` finds the backend files.
    Init,
    Refresh,
    /// The stack may have states only in other Terraform workspaces.
    RefreshWorkspaces,
    /// gantrycd-ls cannot find the state.
    Import,
    /// The same, because this tool generates the backend.
    ImportGenerated(&'static str),
}

/// Finds the next steps of the stacks in one snapshot.
pub(crate) struct Advisor<'a> {
    snapshot: &'a Snapshot,
    /// `None` if `init` would complete no backend.
    pub(crate) proposal: Option<Proposal>,
}

impl<'a> Advisor<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            proposal: Proposal::if_helpful(snapshot),
        }
    }

    /// `None` if the stack has a current state.
    pub(crate) fn next_step(&self, stack: &Stack) -> Option<NextStep> {
        let is_current = stack.state.as_ref().is_some_and(|state| {
            let is_old = self
                .snapshot
                .settings()
                .states
                .is_old(stack, SystemTime::now())
                .is_some();
            !is_old && !state.file.is_from_older_release()
        });
        let is_completed = self
            .proposal
            .as_ref()
            .is_some_and(|it| it.completes(stack.base_name()));
        let backend = stack.backend.as_deref().filter(|it| !it.is_local());
        Some(match backend {
            _ if is_current || stack.origin.is_external() => return None,
            Some(_) if is_completed => NextStep::Init,
            Some(backend) if has_other_workspaces(stack, backend) => NextStep::RefreshWorkspaces,
            Some(_) if stack.state_address.is_some() || is_initialised(stack) => NextStep::Refresh,
            // Terragrunt knows the parts of a unit that are unknown here.
            _ if stack
                .unit
                .as_ref()
                .is_some_and(|it| backend.is_some() || it.gap.is_some()) =>
            {
                NextStep::Refresh
            }
            _ => match StackGenerator::find(&self.snapshot.root, &stack.directory) {
                Some(generator) => NextStep::ImportGenerated(generator.name),
                None => NextStep::Import,
            },
        })
    }

    /// The sentences for all stacks without a state.
    pub(crate) fn summarise(&self) -> Vec<String> {
        let steps: Vec<_> = self.steps_without_state().collect();
        let refresh = [
            (
                NextStep::RefreshWorkspaces,
                "refresh --all --all-workspaces",
            ),
            (NextStep::Refresh, "refresh --all"),
        ];
        let refresh = refresh.into_iter().find(|(step, _)| steps.contains(step));
        let import =
            format!("Some states cannot be found; `gantrycd-ls status` says why. {IMPORT_ADVICE}");
        let sentences = [
            self.proposal.as_ref().map(Proposal::recommendation),
            refresh.map(|(_, command)| format!("Fetch the states with `gantrycd-ls {command}`.")),
            self.generator_advice()
                .or(steps.contains(&NextStep::Import).then_some(import)),
        ];
        sentences.into_iter().flatten().collect()
    }

    /// The sentences for stacks whose states are missing because of a generator.
    pub(crate) fn generator_advice(&self) -> Option<String> {
        self.steps_without_state().find_map(|step| match step {
            NextStep::ImportGenerated(name) => Some(format!(
                "gantrycd-ls does not read the files of {name}. {IMPORT_ADVICE}"
            )),
            _ => None,
        })
    }

    fn steps_without_state(&self) -> impl Iterator<Item = NextStep> {
        let stacks = self.snapshot.stacks.iter_lazy();
        let without_state = stacks.filter(|it| it.state.is_none());
        without_state.filter_map(|it| self.next_step(it.force()))
    }
}

/// Names the environment variables of the units whose module or state address is not known.
pub(crate) fn environment_advice(snapshot: &Snapshot) -> Option<String> {
    let incomplete = snapshot.stacks.iter_lazy().filter_map(|stack| {
        let unit = stack.unit.as_ref()?;
        let has_unknown_part = matches!(
            unit.gap,
            Some(UnitGap::UnknownSource | UnitGap::UnknownInclude | UnitGap::UnknownGeneratedFile)
        );
        (has_unknown_part || stack.address_gap().is_some()).then_some(unit)
    });
    let names = BTreeSet::from_iter(incomplete.flat_map(|unit| &unit.unknown_variables));
    let list = join_names(names.iter(), ", ");
    (!names.is_empty()).then(|| {
        format!(
            "Terragrunt units read these environment variables: {list}. If one selects the module or \
             the state, give each unit its value with `environment` in {WORKSPACE_FILE}."
        )
    })
}

fn has_other_workspaces(stack: &Stack, backend: &BackendConfig) -> bool {
    if *stack.workspace != *DEFAULT_WORKSPACE || stack.state.is_some() {
        false
    } else if backend.is_cloud() {
        stack.state_address.is_none()
            && backend
                .arguments
                .get("workspaces")
                .is_some_and(Option::is_some)
    } else {
        stack.state_address.is_some()
            && (!matches!(stack.written_states(), WrittenStates::Own)
                || stack.supports_workspaces() && names_workspace(stack))
    }
}

/// An unused local proves nothing, but it is a reason to look for other workspaces.
fn names_workspace(stack: &Stack) -> bool {
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    let mut files = nodes.flat_map(|node| &node.module.files);
    files.any(|file| {
        let mut names = ["terraform.workspace", "tofu.workspace"].iter();
        names.any(|name| file.source().text().contains(name) && file.code().contains(name))
    })
}

/// Whether `init` of Terraform has recorded the whole backend in the directory.
fn is_initialised(stack: &Stack) -> bool {
    stack
        .directory
        .join(".terraform/terraform.tfstate")
        .is_file()
}

impl NextStep {
    /// Why gantrycd-ls has no current state of the stack.
    pub(crate) fn describe_cause(self, stack: &Stack) -> String {
        let gap = stack
            .address_gap()
            .map(|it| describe_gap("the backend", &it));
        match (self, gap) {
            (Self::ImportGenerated(name), _) => format!("the files of {name} are not read"),
            (Self::RefreshWorkspaces, _) => "it may be in other Terraform workspaces".to_owned(),
            (Self::Refresh, _) | (Self::Import, None) if stack.state.is_some() => {
                "the copy is outdated".to_owned()
            }
            (Self::Refresh, _) => "it was not fetched".to_owned(),
            (Self::Init | Self::Import, Some(gap)) => gap,
            (Self::Init, None) => "its backend files are not in `backend_files`".to_owned(),
            (Self::Import, None) => {
                "it has no remote backend and no readable state file".to_owned()
            }
        }
    }

    /// The command for a shell. The user replaces `FILE` and `NAME`.
    pub(crate) fn command(self, stack: &Stack) -> String {
        let is_plain = |it: char| it.is_alphanumeric() || "/@._-".contains(it);
        let mut name = stack.name.to_string();
        if !name.chars().all(is_plain) {
            name = format!("'{}'", name.replace('\'', r"'\''"));
        }
        let arguments = match self {
            Self::Init => "init".to_owned(),
            Self::Refresh => format!("refresh {name}"),
            Self::RefreshWorkspaces => format!("refresh {name} --all-workspaces"),
            Self::ImportGenerated(_) if stack.origin.suffix().is_none() => {
                format!("import-state {name}@NAME FILE")
            }
            Self::Import | Self::ImportGenerated(_) => format!("import-state {name} FILE"),
        };
        format!("gantrycd-ls {arguments}")
    }
}
