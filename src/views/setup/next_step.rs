//! Works out why a stack has no current state, and which command would supply it.
//!
//! Many checks need state, and the way to obtain it varies: `refresh` fetches it from a known
//! backend, `init` first discovers missing backend options, and `import-state` is the fallback when
//! we can't locate the state ourselves. The [`Advisor`] picks one [`NextStep`] per stack, and
//! the easiest of them for a summary.
//!
//! A `GapRemedy` is the advice for resolving a [gap](gantrycd_analysis::Gap).

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::PathBuf;
use std::time::SystemTime;

use gantrycd_analysis::{Snapshot, find_state_gap};
use gantrycd_base::text::count_noun;
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_base::text::shell_word;
use gantrycd_checks::Medium;
use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackId, StackInput, WORKSPACE_FILE, WrittenStates,
};
use gantrycd_inputs::settings::{Settings, StateSettings};
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::LazyStack;

use super::Proposal;
use super::backend_example::{BackendExample, find_labels_in_use};
use super::gap_remedies::has_unread_values;
use super::generators::GeneratorSearch;
use super::scopes::ScopeEvidence;
use crate::report::describe_gap;
use crate::report::remedy::{
    CORRECT_FILES, DELETE_COPY, GapRemedy, IMPORT_IF_DEPLOYED, RefreshScope,
};

/// The cause that `NextStep::describe_cause` reports when importing is the only way to obtain a
/// stack's state.
pub const NO_STATE_SOURCE: &str = "it has no remote backend and no readable state file";

/// The maximum number of environment variables to ask for at once. A later run asks for the rest.
const MAX_ENVIRONMENT_VARIABLES: usize = 5;

/// What the user should do next about a stack's missing, outdated or leftover state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum NextStep {
    /// Run `gantrycd-ls init`, which can find the missing backend files or arguments.
    Init,
    Refresh,
    /// Refresh all Terraform workspaces, because the stack's state may not be in `default`.
    RefreshWorkspaces,
    /// Import the state by hand, because gantrycd-ls can't locate it.
    Import,
    /// Import the state by hand, because the named tool generates the backend configuration.
    ImportGenerated(&'static str),
    /// Delete the cached state of a stack whose directory or configuration is gone.
    DeleteCopy,
}

/// Gives advice on obtaining state and improving coverage for the stacks in one snapshot.
pub struct Advisor<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) settings: StateSettings,
    pub(super) medium: Medium,
    /// The settings that `init` would add. `None` in editors, or if they wouldn't complete any
    /// backend.
    pub proposal: Option<Proposal>,
    /// The evidence for proposing scopes, which is read on first use. `None` in editors.
    pub(super) scope_evidence: Option<OnceCell<ScopeEvidence<'a>>>,
    proposed_var_files: OnceCell<BTreeSet<(PathBuf, PathBuf)>>,
    labels_in_use: OnceCell<HashSet<&'a str>>,
    generators: GeneratorSearch,
}

impl<'a> Advisor<'a> {
    pub fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            medium: Medium::Report,
            proposal: Proposal::if_helpful(snapshot),
            scope_evidence: Some(OnceCell::new()),
            ..Self::quick(
                snapshot,
                snapshot.merged_settings(&Settings::default()).states,
            )
        }
    }

    /// Creates an advisor for editors. It never recommends `init`, because that would require
    /// reading all small files in the workspace.
    pub fn quick(snapshot: &'a Snapshot, settings: StateSettings) -> Self {
        Self {
            snapshot,
            settings,
            medium: Medium::Editor,
            proposal: None,
            scope_evidence: None,
            proposed_var_files: OnceCell::new(),
            labels_in_use: OnceCell::new(),
            generators: GeneratorSearch::default(),
        }
    }

    /// Returns what the user should do about a stack's state. Returns `None` if the stack has
    /// current state, needs none or is external to this workspace.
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
            Some(_) if stack.find_state_address().is_some() || is_initialized(stack) => {
                NextStep::Refresh
            }
            // Terragrunt itself can resolve the parts of a unit that we couldn't.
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

    /// Says how many stacks have no state and how to obtain it. Returns `None` if there is nothing
    /// to do.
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

    /// Returns the directories to which `init` would add `var_files`, paired with those files.
    /// Finding out means reading all small files in the repository, so there are none in editors or
    /// once `gantrycd.hcl` exists.
    pub(super) fn proposed_var_files(&self) -> &BTreeSet<(PathBuf, PathBuf)> {
        self.proposed_var_files.get_or_init(|| {
            if self.medium == Medium::Editor || self.snapshot.workspace_file().is_some() {
                return BTreeSet::new();
            }
            Proposal::new(self.snapshot).var_files
        })
    }

    /// Returns the easiest step that supplies current state for some of `stacks`, or `None` if
    /// nothing that can be done in this workspace would help.
    pub(super) fn advise_on_states(&self, stacks: &[StackId]) -> Option<GapRemedy> {
        // `init` changes which stacks exist, so it has to come before any other step.
        if let Some(proposal) = &self.proposal {
            return Some(proposal.remedy());
        }
        let stacks = stacks.iter().map(|it| self.snapshot.stacks.lazy(*it));
        let remedies = stacks.filter_map(|it| self.find_state_remedy(it));
        // A broader `refresh` also covers the other stacks that need one.
        let easiest = remedies.min_by_key(|(rank, it)| (*rank, Reverse(it.refresh_scope())));
        easiest.map(|(_, remedy)| remedy)
    }

    /// Returns the remedy for one stack, preceded by a rank. Lower ranks are suggested first.
    fn find_state_remedy(&self, stack: &LazyStack) -> Option<(u8, GapRemedy)> {
        let refresh = |scope| Some((0, GapRemedy::Refresh(scope)));
        let import = "import each stack's state with `gantrycd-ls import-state STACK FILE`, or \
            check a plan with `--plan`";
        let (rank, clause) = match self.next_step(stack) {
            None if has_older_copy(stack) => return refresh(RefreshScope::Changed),
            None | Some(NextStep::Init) => return None,
            Some(NextStep::Refresh) => return refresh(RefreshScope::All),
            Some(NextStep::RefreshWorkspaces) => return refresh(RefreshScope::AllWorkspaces),
            Some(NextStep::ImportGenerated(tool)) => {
                (1, format!("{tool} files aren't supported, so {import}"))
            }
            Some(NextStep::Import) => match self.find_backend_example(stack) {
                Some(_) if has_unread_values(self.snapshot, stack) => (2, CORRECT_FILES.into()),
                Some(example) => {
                    let copy = "copy each stack's `-backend-config` options into gantrycd.hcl";
                    (3, format!("{copy}: {example}"))
                }
                None if stack.completeness.is_deployed() => (4, import.into()),
                None => (5, IMPORT_IF_DEPLOYED.into()),
            },
            Some(NextStep::DeleteCopy) => (6, DELETE_COPY.into()),
        };
        Some((rank, GapRemedy::Other(clause)))
    }

    /// Builds an example `backend_config` for the arguments that `stack` is missing. Returns `None`
    /// if that setting can't complete the backend.
    fn find_backend_example(&self, stack: &StackInput) -> Option<BackendExample> {
        BackendExample::new(self.snapshot, stack, |label| {
            let in_use = self
                .labels_in_use
                .get_or_init(|| find_labels_in_use(self.snapshot));
            in_use.contains(label)
        })
    }

    /// Describes the step for a single stack as an imperative clause, such as "run
    /// `gantrycd-ls refresh live/web`".
    pub fn describe_step(&self, step: NextStep, stack: &StackInput) -> String {
        match self.find_backend_example(stack) {
            Some(example) if step == NextStep::Import => format!("in {WORKSPACE_FILE}, {example}"),
            _ => format!("run `{}`", step.command(stack)),
        }
    }
}

fn has_older_copy(stack: &LazyStack) -> bool {
    !stack.origin.is_external() && stack.state.iter().any(|it| it.file.is_from_older_release())
}

/// Advises setting the environment variables that Terragrunt units read, considering only units
/// whose configuration or state address is partly unknown. The most widely used variables come
/// first.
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
    // Never suggest putting a secret in the settings.
    let mut names: Vec<_> = readers
        .into_iter()
        .filter(|(it, _)| !is_secret_name(it))
        .collect();
    names.sort_by_key(|(_, count)| Reverse(*count));
    let entries = names.iter().take(MAX_ENVIRONMENT_VARIABLES);
    let entries: Vec<_> = entries
        .map(|(name, _)| format!("{name} = \"VALUE\""))
        .collect();
    (!entries.is_empty()).then(|| {
        GapRemedy::new(format!(
            "add the environment variables that Terragrunt reads to gantrycd.hcl, using one \
             environment's values: `environment = {{ {} }}`",
            entries.join(", ")
        ))
    })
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
                || stack.supports_workspaces() && stack.names_workspace())
    }
}

/// Whether `terraform init` has saved the full backend configuration in the stack's directory.
fn is_initialized(stack: &StackInput) -> bool {
    stack
        .directory
        .join(".terraform/terraform.tfstate")
        .is_file()
}

impl NextStep {
    /// Explains why gantrycd-ls has no current state for the stack.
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

    /// Returns the shell command for this step. `FILE` and `NAME` are placeholders for the user to
    /// fill in.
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
