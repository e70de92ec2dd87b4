//! Says what is missing for the state of a stack, and which command supplies it.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::time::SystemTime;

use gantrycd_analysis::{Snapshot, find_state_gap};
use gantrycd_base::text::count_noun;
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_base::text::shell_word;
use gantrycd_checks::Medium;
use gantrycd_identity::{Mode, ProviderRules, ResourceType};
use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackId, StackInput, WORKSPACE_FILE, WrittenStates,
};
use gantrycd_inputs::settings::{Settings, StateSettings};
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::LazyStack;

use super::Proposal;
use super::backend_example::{BackendExample, find_labels_in_use};
use super::generators::GeneratorSearch;
use super::remedy::{Advice, GapRemedy, ScopeExample};
use super::scopes::ScopeEvidence;
use crate::report::describe_gap;

/// The cause that `NextStep::describe_cause` gives if a stack's state can only be imported.
pub const NO_STATE_SOURCE: &str = "it has no remote backend and no readable state file";

/// One remedy asks for at most this many. The next run asks for further ones.
const MAX_ENVIRONMENT_VARIABLES: usize = 5;

/// The step that gives a stack a current state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum NextStep {
    /// `init` finds the backend files or arguments.
    Init,
    Refresh,
    /// The stack may have states only in other Terraform workspaces.
    RefreshWorkspaces,
    /// gantrycd-ls cannot find the state.
    Import,
    /// The same, because this tool generates the backend.
    ImportGenerated(&'static str),
    /// The directory of the stack is gone, but its stored state is still there.
    DeleteCopy,
}

/// Finds the next steps of the stacks in one snapshot.
pub struct Advisor<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) settings: StateSettings,
    pub(super) medium: Medium,
    /// `None` if `init` would complete no backend.
    pub proposal: Option<Proposal>,
    /// Read when it is first needed. `None` for editors.
    pub(super) scope_evidence: Option<OnceCell<ScopeEvidence<'a>>>,
    /// The same for the question whether `init` would add `var_files`.
    pub(super) has_variable_files: Option<OnceCell<bool>>,
    labels_in_use: OnceCell<HashSet<&'a str>>,
    generators: GeneratorSearch,
}

impl<'a> Advisor<'a> {
    pub fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            medium: Medium::Report,
            proposal: Proposal::if_helpful(snapshot),
            scope_evidence: Some(OnceCell::new()),
            has_variable_files: Some(OnceCell::new()),
            ..Self::quick(
                snapshot,
                snapshot.merged_settings(&Settings::default()).states,
            )
        }
    }

    /// An advisor for editors. It never recommends `init`, because that needs all small files.
    pub fn quick(snapshot: &'a Snapshot, settings: StateSettings) -> Self {
        Self {
            snapshot,
            settings,
            medium: Medium::Editor,
            proposal: None,
            scope_evidence: None,
            has_variable_files: None,
            labels_in_use: OnceCell::new(),
            generators: GeneratorSearch::default(),
        }
    }

    /// Finds the user's next step for the state of a stack. Returns `None` if the stack has a
    /// current state.
    pub fn next_step(&self, stack: &LazyStack) -> Option<NextStep> {
        if stack.orphaned_copy().is_some() {
            return Some(NextStep::DeleteCopy);
        }
        find_state_gap(self.snapshot, stack, &self.settings, SystemTime::now())?;
        let is_completed = self
            .proposal
            .as_ref()
            .is_some_and(|it| it.completes(stack.base_name()));
        let backend = stack.backend.as_deref().filter(|it| !it.is_local());
        Some(match backend {
            _ if stack.origin.is_external() => return None,
            Some(_) if is_completed => NextStep::Init,
            Some(backend) if has_other_workspaces(stack, backend) => NextStep::RefreshWorkspaces,
            Some(_) if stack.find_state_address().is_some() || is_initialised(stack) => {
                NextStep::Refresh
            }
            // Terragrunt knows the parts of a unit that are unknown here.
            _ if stack
                .unit
                .as_ref()
                .is_some_and(|it| backend.is_some() || it.gap.is_some()) =>
            {
                NextStep::Refresh
            }
            _ => match self.generators.find(&self.snapshot.root, &stack.directory) {
                Some(generator) => NextStep::ImportGenerated(generator.name),
                None => NextStep::Import,
            },
        })
    }

    /// A sentence with the next command. `None` if all stacks have a state.
    pub fn describe_missing_states(&self) -> Option<String> {
        let stacks = self.snapshot.stacks.iter_lazy();
        let missing = stacks.filter(|it| it.state.is_none() && self.next_step(it).is_some());
        let missing: Vec<_> = missing.map(|stack| stack.id).collect();
        let stacks = count_noun(missing.len(), "stack");
        if missing.is_empty() {
            return None;
        }
        let advice = self.advise_on_states(&missing)?.describe(self.medium);
        Some(format!("there is no state for {stacks}: {advice}."))
    }

    /// The steps for stacks without a current state. `None` if no command of this workspace helps.
    pub(super) fn advise_on_states(&self, stacks: &[StackId]) -> Option<Advice> {
        // `init` changes which stacks exist, so it comes before all other steps.
        if let Some(proposal) = &self.proposal {
            return Some(proposal.remedy().into());
        }
        let mut groups: BTreeMap<_, (GapRemedy, usize)> = BTreeMap::new();
        for stack in stacks.iter().map(|it| self.snapshot.stacks.lazy(*it)) {
            if let Some((order, remedy)) = self.find_state_remedy(stack) {
                let (first, count) = groups.entry(order).or_insert((remedy.clone(), 0));
                // A wider `refresh` also serves the other stacks of its group.
                if remedy.refresh_scope() > first.refresh_scope() {
                    *first = remedy;
                }
                *count += 1;
            }
        }
        Advice::for_groups(groups.into_values().collect())
    }

    /// The remedy for one stack, after the position of its group in a message.
    fn find_state_remedy(&self, stack: &LazyStack) -> Option<(u8, GapRemedy)> {
        Some(match self.next_step(stack) {
            None if has_older_copy(stack) => (0, GapRemedy::RefreshChanged),
            None | Some(NextStep::Init) => return None,
            Some(NextStep::Refresh) => (0, GapRemedy::RefreshAll),
            Some(NextStep::RefreshWorkspaces) => (0, GapRemedy::RefreshWorkspaces),
            Some(NextStep::ImportGenerated(tool)) => (1, GapRemedy::ImportGenerated(tool)),
            Some(NextStep::Import) => self.find_remedy_without_address(stack),
            Some(NextStep::DeleteCopy) => (6, GapRemedy::DeleteCopy),
        })
    }

    fn find_remedy_without_address(&self, stack: &LazyStack) -> (u8, GapRemedy) {
        match self.find_backend_example(stack) {
            Some(_) if self.has_unread_values(stack) => (2, GapRemedy::CorrectFiles),
            Some(example) => (3, GapRemedy::DescribeBackend(example)),
            None if stack.completeness.is_deployed() => (5, GapRemedy::Import),
            None => (4, GapRemedy::ImportIfDeployed),
        }
    }

    /// Builds an example with the arguments that the backend of a stack lacks. Returns `None`
    /// unless `backend_config` can complete the backend.
    fn find_backend_example(&self, stack: &StackInput) -> Option<BackendExample> {
        BackendExample::new(self.snapshot, stack, |label| {
            let in_use = self
                .labels_in_use
                .get_or_init(|| find_labels_in_use(self.snapshot));
            in_use.contains(label)
        })
    }

    /// A step of one stack, as a clause in the imperative. The summary has the same step for all.
    pub fn describe_step(&self, step: NextStep, stack: &StackInput) -> String {
        match self.find_backend_example(stack) {
            Some(example) if step == NextStep::Import => format!("in {WORKSPACE_FILE}, {example}"),
            _ => format!("run `{}`", step.command(stack)),
        }
    }
}

/// The block that makes the new names of a stack count, if it has neither a state nor a backend.
pub fn find_first_scope(stack: &StackInput) -> Option<ScopeExample> {
    if stack.completeness.is_deployed() {
        return None;
    }
    let tree = stack.tree.as_ref()?;
    let blocks = tree
        .distinct_modules()
        .flat_map(|module| module.resources());
    let mut types = blocks.filter_map(|block| block.base().resource());
    let (_, resource_type, _) = types.find(|(mode, resource_type, _)| {
        *mode == Mode::Managed && ResourceType::find(resource_type).has_predictable_id()
    })?;
    let key = ProviderRules::for_type(resource_type).scope_name();
    Some(ScopeExample::new(stack, key, "ID"))
}

fn has_older_copy(stack: &LazyStack) -> bool {
    !stack.origin.is_external() && stack.state.iter().any(|it| it.file.is_from_older_release())
}

/// Names the environment variables of the units whose module or state address is not known.
pub fn environment_advice<'a>(stacks: impl Iterator<Item = &'a LazyStack>) -> Option<GapRemedy> {
    let incomplete = stacks.filter_map(|stack| {
        let unit = stack.unit.as_ref()?;
        let has_unknown_part = matches!(
            unit.gap,
            Some(UnitGap::UnknownSource | UnitGap::UnknownInclude | UnitGap::UnknownGeneratedFile)
        );
        (has_unknown_part || stack.address_gap().is_some()).then_some(unit)
    });
    let mut readers: BTreeMap<&str, usize> = BTreeMap::new();
    for name in incomplete.flat_map(|unit| &unit.unknown_variables) {
        *readers.entry(name).or_default() += 1;
    }
    // No secret belongs into the settings.
    let mut names: Vec<_> = readers
        .into_iter()
        .filter(|(it, _)| !is_secret_name(it))
        .collect();
    names.sort_by_key(|(_, count)| Reverse(*count));
    let entries = names.iter().take(MAX_ENVIRONMENT_VARIABLES);
    let entries: Vec<_> = entries
        .map(|(name, _)| format!("{name} = \"VALUE\""))
        .collect();
    (!entries.is_empty()).then(|| GapRemedy::SetEnvironment(entries.join(", ")))
}

fn has_other_workspaces(stack: &StackInput, backend: &BackendConfig) -> bool {
    if *stack.workspace != *DEFAULT_WORKSPACE || stack.is_declared || stack.state.is_some() {
        false
    } else if backend.is_cloud() {
        stack.find_state_address().is_none()
            && backend
                .arguments
                .get("workspaces")
                .is_some_and(Option::is_some)
    } else {
        stack.find_state_address().is_some()
            && (!matches!(stack.written_states(), WrittenStates::Own)
                || stack.supports_workspaces() && names_workspace(stack))
    }
}

/// Whether the code of a stack has `terraform.workspace` or `tofu.workspace`. An unused local
/// proves nothing, but it is a reason to look for other workspaces.
pub(super) fn names_workspace(stack: &StackInput) -> bool {
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    let mut files = nodes.flat_map(|node| &node.module.files);
    files.any(|file| {
        ["terraform.workspace", "tofu.workspace"]
            .iter()
            .any(|name| file.source().text().contains(name) && file.code().contains(name))
    })
}

/// Whether `init` of Terraform has recorded the whole backend in the directory.
fn is_initialised(stack: &StackInput) -> bool {
    stack
        .directory
        .join(".terraform/terraform.tfstate")
        .is_file()
}

impl NextStep {
    /// Why gantrycd-ls has no current state of the stack.
    pub fn describe_cause(self, stack: &StackInput) -> String {
        let gap = stack
            .address_gap()
            .map(|it| describe_gap("the backend", &it));
        if let Some(address) = stack.former_address() {
            return format!("its backend has changed, and the cached state is from {address}");
        }
        match (self, gap) {
            (Self::DeleteCopy, _) => {
                "its directory is gone or has no configuration. To delete the cached state"
                    .to_owned()
            }
            (Self::Refresh, _) if stack.has_left_over_state() => {
                "this state file doesn't come from the stack's backend".to_owned()
            }
            (Self::Refresh, _) if stack.has_outdated_copy() => {
                "`refresh` found that its backend has different state, or none".to_owned()
            }
            (Self::Refresh, _) if stack.is_never_applied() => {
                "it may have been applied since then".to_owned()
            }
            (Self::ImportGenerated(name), _) => format!("{name} files aren't supported"),
            (Self::RefreshWorkspaces, _) => {
                "its state may be in other Terraform workspaces".to_owned()
            }
            (Self::Refresh, _) | (Self::Import, None) if stack.state.is_some() => {
                "the cached state is outdated".to_owned()
            }
            (Self::Refresh, _) => "nothing has been fetched from its backend yet".to_owned(),
            (Self::Init | Self::Import, Some(gap)) => gap,
            (Self::Init, None) => "its `-backend-config` options aren't in gantrycd.hcl".to_owned(),
            (Self::Import, None) => NO_STATE_SOURCE.to_owned(),
        }
    }

    /// The command for a shell. The user replaces `FILE` and `NAME`.
    pub fn command(self, stack: &StackInput) -> String {
        let name = shell_word(&stack.name);
        let arguments = match self {
            Self::Init => "init".to_owned(),
            Self::Refresh => format!("refresh {name}"),
            Self::DeleteCopy => format!("refresh --force {name}"),
            Self::RefreshWorkspaces => format!("refresh {name} --all-workspaces"),
            Self::ImportGenerated(_) if stack.origin.suffix().is_none() => {
                format!("import-state {name}@NAME FILE")
            }
            Self::Import | Self::ImportGenerated(_) => format!("import-state {name} FILE"),
        };
        format!("gantrycd-ls {arguments}")
    }
}
