//! Turns the user's selection, such as `refresh live/*` or `--workspace prod`, into the list of
//! stacks to fetch state for.
//!
//! Each [`FetchTarget`] is one directory in one Terraform workspace, named like `live/network` or
//! `live/network@blue`. A target doesn't have to be a known stack yet, since a workspace may only
//! be discovered by fetching it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_base::text::{describe_stack, quote, shell_word};
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackOrigin, WorkspaceScheme, is_editable, normalize, relative,
};
use gantrycd_inputs::settings::{InvalidGlob, StackName, StateSettings, Tool, compile_glob};
use gantrycd_inputs::state::{StateFormat, StoredAddress};
use gantrycd_plan::LazyStack;
use gantrycd_views::report::suggest_stacks_in;
use tempfile::TempDir;

use super::direct::digest_direct_backend;
use super::tool_errors;

/// Which stacks to fetch.
#[derive(Clone, Debug)]
pub enum StackFilter {
    /// Stacks that match these names or globs, or are under these paths. Paths can be absolute or
    /// relative to the workspace root.
    Named(Vec<String>),
    /// All stacks with remote state, which is any state that isn't a file in the workspace.
    All,
    /// Like `All`, but only stacks whose cached state is missing, outdated or older than their
    /// configuration.
    Changed,
}

/// Which Terraform workspaces to fetch.
#[derive(Clone, Debug, Default)]
pub enum WorkspaceFilter {
    /// The default workspace, plus those that are declared in `gantrycd.hcl` or have cached state.
    #[default]
    Known,
    /// Workspaces with these names.
    Named(Vec<String>),
    /// All workspaces that the backend lists.
    All,
}

/// The user's choice of stacks and Terraform workspaces to fetch.
#[derive(Clone, Debug)]
pub struct TargetSelection {
    pub stacks: StackFilter,
    /// Which Terraform workspaces to fetch for each selected stack.
    pub workspaces: WorkspaceFilter,
}

/// A stack to fetch state for, along with what the fetch has learned about it so far.
#[derive(Clone)]
pub struct FetchTarget {
    /// The stack's name.
    pub name: Box<str>,
    /// The absolute path of the stack's directory.
    pub directory: Arc<Path>,
    /// The stack's Terraform workspace.
    pub(crate) workspace: Box<str>,
    pub(super) scheme: WorkspaceScheme,
    /// Whether the user selected this stack by its name or path, as opposed to all or all changed
    /// stacks.
    pub(super) is_named: bool,
    /// Whether the user explicitly asked for this workspace.
    pub(super) is_requested: bool,
    /// Whether this target represents all of the directory's workspaces, which have yet to be
    /// listed.
    pub(super) has_all_workspaces: bool,
    /// For a `default` target, the directory's other workspaces that this run also fetches.
    pub(super) fetched_workspaces: Vec<String>,
    /// Whether the workspace appeared in the backend's list.
    pub(super) workspace_exists: bool,
    /// Whether S3 denied permission to list workspaces. Terraform and OpenTofu hide that error and
    /// just list `default`.
    pub(super) is_list_denied: bool,
    /// Whether a direct read found encrypted state, which proves that it exists. Only Terraform or
    /// OpenTofu can decrypt it.
    pub(super) has_state: bool,
    /// The stack itself, or a stack for another Terraform workspace with the same backend.
    pub(super) stack: Arc<LazyStack>,
    /// A temporary directory with an initialized copy of the backend. If `None`, commands use the
    /// stack's own directory.
    pub(super) temporary: Option<Arc<TempDir>>,
    pub(super) tool: Option<Tool>,
    /// Secrets from the backend configuration, to be masked in error messages.
    pub(super) secrets: Vec<String>,
    /// A note for the user, which is copied into the result.
    pub(super) note: Option<String>,
}

impl FetchTarget {
    /// Computes a digest of the backend arguments, which determine the state's address and the
    /// credentials used. Returns `None` if the backend can't be read directly.
    pub fn digest_backend(&self) -> Option<String> {
        digest_direct_backend(&self.stack).ok()
    }

    pub(super) fn is_default_workspace(&self) -> bool {
        &*self.workspace == DEFAULT_WORKSPACE
    }

    pub(super) fn has_backend(&self, kind: &str) -> bool {
        self.stack
            .backend
            .as_ref()
            .is_some_and(|backend| *backend.kind == *kind)
    }

    /// Whether commands have to go through Terragrunt, because this is a unit with no temporary
    /// copy of its backend.
    pub(super) fn runs_terragrunt(&self) -> bool {
        self.stack.unit.is_some() && self.temporary.is_none()
    }

    /// Returns the target for the same directory in another Terraform workspace.
    pub(super) fn with_workspace(&self, workspace: &str) -> Self {
        let origin = StackOrigin::in_workspace(self.stack.base_name(), workspace);
        Self {
            name: origin.to_string().into(),
            workspace: workspace.into(),
            has_all_workspaces: false,
            ..self.clone()
        }
    }

    /// Returns the state address to record in the cache. Returns `None` if this target was derived
    /// from another stack that has its own backend file, since that file doesn't apply to the
    /// directory's other stacks.
    pub(super) fn stored_address(&self) -> Option<StoredAddress> {
        let is_own = self.name == self.stack.name || !self.stack.origin.is_backend_file();
        if !is_own {
            return None;
        }
        self.stack.stored_address(&self.workspace)
    }

    fn into_requested(self) -> Self {
        Self {
            is_requested: true,
            ..self
        }
    }
}

/// Why a name or glob doesn't select a stack that can be fetched.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    #[error(transparent)]
    InvalidGlob(#[from] InvalidGlob),
    #[error("{} has no configuration, so its backend is not known", describe_stack(.0))]
    NoConfiguration(String),
    #[error(
        "{stack} has no configuration, so its backend is not known: to delete its cached state, \
         run `gantrycd-ls refresh --force {name}`",
        stack = describe_stack(.0),
        name = shell_word(.0)
    )]
    OrphanedCopy(String),
    #[error("there is no stack named {} in this workspace: {hint}", quote(.name))]
    UnknownStack { name: String, hint: String },
}

/// Resolves a selection to fetch targets, sorted by name.
pub fn select_targets(
    snapshot: &Snapshot,
    settings: &StateSettings,
    selection: &TargetSelection,
) -> Result<Vec<FetchTarget>, TargetError> {
    let remote = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.has_remote_state());
    let selected: Vec<FetchTarget> = match &selection.stacks {
        StackFilter::All => remote.map(target).collect(),
        StackFilter::Changed => {
            let changed = remote.filter(|stack| is_config_newer(snapshot, stack));
            changed.map(target).collect()
        }
        StackFilter::Named(names) => {
            let matching = names.iter().map(|name| matching_targets(snapshot, name));
            matching.collect::<Result<Vec<_>, _>>()?.concat()
        }
    };
    // A name such as `network@blue` already specifies its workspace.
    let names_workspace = match &selection.stacks {
        StackFilter::Named(names) => names
            .iter()
            .any(|name| parse_name(snapshot, name).suffix().is_some()),
        _ => false,
    };
    let mut targets = Vec::new();
    for target in selected {
        match &selection.workspaces {
            _ if names_workspace && !target.is_default_workspace() => targets.push(target),
            // A stack defined by a backend file only has the default workspace.
            WorkspaceFilter::Named(names) if target.stack.origin.is_backend_file() => {
                let is_selected = names.iter().any(|name| name == DEFAULT_WORKSPACE);
                targets.extend(is_selected.then(|| target.into_requested()));
            }
            _ if target.stack.origin.is_backend_file() => targets.push(target),
            WorkspaceFilter::Known => {
                targets.extend(find_hidden_default(snapshot, &target));
                targets.push(target);
            }
            WorkspaceFilter::Named(names) => {
                let named = names.iter().map(|name| target.with_workspace(name));
                targets.extend(named.map(FetchTarget::into_requested));
            }
            // The workspace comes from `TF_WORKSPACE`, so there is no list to expand.
            WorkspaceFilter::All if target.scheme == WorkspaceScheme::FromVariable => {
                targets.push(target);
            }
            WorkspaceFilter::All => targets.push(FetchTarget {
                has_all_workspaces: true,
                ..target.with_workspace(DEFAULT_WORKSPACE)
            }),
        }
    }
    let mut seen = BTreeSet::new();
    targets.retain(|target| seen.insert((target.name.clone(), target.has_all_workspaces)));
    targets.sort_by(|a, b| a.name.cmp(&b.name));
    for target in &mut targets {
        target.is_named = matches!(selection.stacks, StackFilter::Named(_));
        target.tool = settings.tool(StackName {
            full: &target.name,
            directory: target.stack.base_name(),
        });
    }
    Ok(targets)
}

/// Returns a target for the directory's `default` workspace, if that isn't a known stack. When a
/// directory has declared workspaces, `default` only becomes a stack once its state shows that it
/// is in use.
fn find_hidden_default(snapshot: &Snapshot, declared: &FetchTarget) -> Option<FetchTarget> {
    is_default_hidden(snapshot, &declared.stack).then(|| declared.with_workspace(DEFAULT_WORKSPACE))
}

fn is_default_hidden(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    stack.is_declared && snapshot.stack_id(stack.base_name()).is_none()
}

/// Finds the target with exactly this name, which may be a Terraform workspace that isn't a known
/// stack yet.
pub fn find_target(snapshot: &Snapshot, name: &str) -> Result<FetchTarget, TargetError> {
    let stack = snapshot
        .stacks
        .iter_lazy()
        .find(|stack| *stack.name == *name);
    let target = stack.map(target);
    target
        .or_else(|| target_in_new_workspace(snapshot, name))
        .or_else(|| find_declared(snapshot, name).map(|it| it.with_workspace(DEFAULT_WORKSPACE)))
        .ok_or_else(|| unknown_stack(snapshot, name))
}

fn matching_targets(snapshot: &Snapshot, name: &str) -> Result<Vec<FetchTarget>, TargetError> {
    let name = name.trim_end_matches('/');
    if let Some(stack) = snapshot
        .stacks
        .iter_lazy()
        .find(|stack| *stack.name == *name)
    {
        return match &stack.tree {
            Some(_) => Ok(vec![target(stack)]),
            None if stack.orphaned_copy().is_some() => {
                Err(TargetError::OrphanedCopy(name.to_owned()))
            }
            None => Err(TargetError::NoConfiguration(name.to_owned())),
        };
    }
    let path = normalize(&snapshot.root.join(name));
    let below = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.directory.starts_with(&path));
    if below.clone().next().is_some() {
        return Ok(below
            .filter(|it| it.has_remote_state())
            .map(target)
            .collect());
    }
    let glob = compile_glob(name)?;
    let stacks = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.tree.is_some());
    let matching = stacks.filter(|stack| {
        glob.is_match(&*stack.name)
            || is_default_hidden(snapshot, stack) && glob.is_match(stack.base_name())
    });
    let targets: Vec<_> = matching.map(target).collect();
    if targets.is_empty() {
        let target = find_target(snapshot, name)?;
        if target.stack.origin.is_backend_file() {
            return Err(unknown_stack(snapshot, name));
        }
        return Ok(vec![target]);
    }
    Ok(targets)
}

/// Builds the target for `directory@workspace` when the directory is known but the workspace isn't.
fn target_in_new_workspace(snapshot: &Snapshot, name: &str) -> Option<FetchTarget> {
    let origin = parse_name(snapshot, name);
    let stack = find_in_directory(snapshot, origin.directory()?)?;
    Some(target(stack).with_workspace(origin.suffix()?))
}

/// Returns the target for the first workspace that `gantrycd.hcl` declares for a directory.
fn find_declared(snapshot: &Snapshot, directory: &str) -> Option<FetchTarget> {
    snapshot
        .stacks
        .iter_lazy()
        .find(|it| it.is_declared && it.base_name() == directory)
        .map(target)
}

/// Parses a stack name given by the user into its directory and suffix.
fn parse_name(snapshot: &Snapshot, name: &str) -> StackOrigin {
    StackOrigin::parse(name, |it| find_in_directory(snapshot, it).is_some())
}

/// Finds the first stack that has configuration in `directory`, which is relative to the workspace
/// root.
fn find_in_directory<'a>(snapshot: &'a Snapshot, directory: &str) -> Option<&'a Arc<LazyStack>> {
    let mut stacks = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.tree.is_some());
    stacks.find(|stack| stack.origin.directory() == Some(directory))
}

pub(super) fn unknown_stack(snapshot: &Snapshot, name: &str) -> TargetError {
    let names = snapshot.stacks.iter_lazy().map(|stack| &*stack.name);
    let nearest = names
        .map(|other| (strsim::damerau_levenshtein(other, name), other))
        .min();
    let hint = suggest_stacks_in(snapshot, name).unwrap_or_else(|| match nearest {
        Some((..=2, nearest)) => format!("did you mean {}?", quote(nearest)),
        _ => "run `gantrycd-ls status` to list the stacks".to_owned(),
    });
    let name = name.to_owned();
    TargetError::UnknownStack { name, hint }
}

fn target(stack: &Arc<LazyStack>) -> FetchTarget {
    FetchTarget {
        name: stack.name.clone(),
        directory: stack.directory.clone(),
        workspace: stack.workspace.clone(),
        scheme: WorkspaceScheme::new(stack),
        is_named: false,
        is_requested: false,
        has_all_workspaces: false,
        fetched_workspaces: Vec::new(),
        workspace_exists: false,
        is_list_denied: false,
        has_state: false,
        stack: stack.clone(),
        temporary: None,
        tool: None,
        secrets: backend_secrets(stack),
        note: None,
    }
}

/// Whether a stack's configuration was modified after its state was cached. Also returns `true` if
/// the cached state is missing, outdated or from an older release.
pub fn is_config_newer(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    // Compare modification times with each other, because a network drive's clock may differ from
    // ours.
    let modified = |path: &Path| -> Option<SystemTime> { path.metadata().ok()?.modified().ok() };
    let cached = stack.state.as_ref();
    let cached = cached.filter(|state| {
        state.file.format == StateFormat::Inventory
            && !state.file.is_outdated
            && !state.file.is_from_older_release()
    });
    let Some(cached_at) = cached.and_then(|state| modified(&state.path)) else {
        return true;
    };
    let modules = stack.tree.iter().flat_map(|tree| tree.nodes());
    let files = modules.clone().flat_map(|node| &node.module.files);
    let mut editable = files
        .map(|file| &file.path)
        // Deleting or moving a file only changes its directory's modification time.
        .chain(modules.map(|node| &node.module.directory))
        .chain(&stack.backend_files)
        .chain(stack.unit.iter().flat_map(|unit| unit.read_files()))
        .map(|path| snapshot.resolve_symlink(path))
        .filter(|path| is_editable(path));
    editable.any(|path| modified(path).is_some_and(|modified_at| modified_at > cached_at))
}

/// Returns the values of secret backend arguments, such as `password`.
fn backend_secrets(stack: &LazyStack) -> Vec<String> {
    let written = stack.backend.iter().flat_map(|it| it.arguments.clone());
    let known = written.filter_map(|(name, value)| Some((name, value?)));
    (known.chain(stack.backend_arguments_from_environment()))
        .filter_map(|(name, value)| Some((name, value.as_str()?.to_owned())))
        .filter(|(name, value)| {
            is_secret_name(name) && value.len() >= tool_errors::MIN_SECRET_LENGTH
        })
        .map(|(_, value)| value)
        .collect()
}

/// Returns a target's directory relative to the workspace root.
pub(super) fn relative_directory(snapshot: &Snapshot, target: &FetchTarget) -> Box<str> {
    relative(&snapshot.root, &target.directory)
}
