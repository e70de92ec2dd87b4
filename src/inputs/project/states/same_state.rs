//! Decides whether two stacks have, or may have, the same state.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::Path;
use std::sync::Arc;

use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::inputs::config::BackendConfig;
use crate::inputs::github::paths::find_repository_root;
use crate::inputs::published::IndexKey;

use crate::inputs::project::discovery::discover::FoundStack;
use crate::inputs::project::{StackId, StackInput, StackOrigin, StateAddress};

/// The properties of a stack that show which state it has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StateIdentity {
    stack: StackId,
    directory: Arc<Path>,
    workspace: Box<str>,
    pub(crate) address: Option<StateAddress>,
    /// Matches the addresses of its other Terraform workspaces.
    pub(crate) workspace_pattern: Option<StateAddress>,
    /// The address by which Terragrunt units read it.
    pub(crate) unit_address: Option<StateAddress>,
    backend: Option<BackendDigest>,
    /// The file with the state, or with its inventory. `None` without a state.
    file: Option<Arc<Path>>,
    lineage: Option<Box<str>>,
    /// Whether recorded rows or a real plan show that the stack is applied.
    is_applied: bool,
    /// The directories of its modules, each once. Empty for a stack without configuration.
    modules: Box<[Arc<Path>]>,
    origin: StackOrigin,
}

/// Stands for the configuration of a backend, whose arguments can be credentials.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct BackendDigest {
    hash: u64,
    has_remote_location: bool,
}

impl BackendDigest {
    fn new(backend: &BackendConfig) -> Self {
        Self {
            hash: BuildHasherDefault::<DefaultHasher>::default().hash_one(backend),
            has_remote_location: backend.has_remote_location(),
        }
    }
}

/// Stacks with equal keys certainly share a state.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum StateKey<'a> {
    /// Two stacks share a state file, for example through `local` backends with the same path.
    File(&'a Path),
    /// Each stack has its own copy of one remote state, for example two checkouts of a repository.
    SameAddress {
        lineage: &'a str,
        address: &'a StateAddress,
    },
    /// The same, if the backend block has only a part of the address.
    SameBackend {
        lineage: &'a str,
        backend: BackendDigest,
        workspace: &'a str,
    },
    /// The stack has no state.
    NoState(StackId),
}

/// The resource of another stack that claims the same object as a new resource.
#[derive(Clone, Copy)]
pub(crate) struct OtherClaim {
    pub(crate) has_same_address: bool,
    pub(crate) is_recorded: bool,
}

impl StateIdentity {
    pub(crate) fn new(stack: &StackInput, address: Option<StateAddress>) -> Self {
        let state = stack.stored_state().or(stack.state.as_ref());
        let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
        let mut seen = FxHashSet::default();
        let modules = nodes.filter(|node| seen.insert(Arc::as_ptr(&node.module)));
        let modules = modules.map(|node| node.module.directory.clone());
        Self {
            stack: stack.id,
            directory: stack.directory.clone(),
            workspace: stack.workspace.clone(),
            address,
            workspace_pattern: stack.workspace_pattern(),
            unit_address: stack.unit_address(),
            backend: stack.backend.as_deref().map(BackendDigest::new),
            file: state.map(|state| state.path.clone()),
            lineage: state.and_then(|state| state.file.lineage.clone()),
            is_applied: stack.records().len() > 0 || stack.plan.is_some(),
            modules: modules.collect(),
            origin: stack.origin.clone(),
        }
    }

    /// The state of a stack of another repository. `may_be_own` if a stack of this workspace may be
    /// that stack under another name.
    pub(crate) fn elsewhere(stack: StackId, state: IndexKey, may_be_own: bool) -> Self {
        let name: Box<str> = state.to_string().into();
        let path: Arc<Path> = Path::new(&*name).into();
        Self {
            stack,
            directory: path.clone(),
            workspace: Box::default(),
            address: None,
            workspace_pattern: None,
            unit_address: None,
            backend: None,
            file: Some(path),
            lineage: None,
            is_applied: true,
            modules: Box::default(),
            origin: if may_be_own {
                StackOrigin::StateOnly(name)
            } else {
                let block = Box::default();
                StackOrigin::External { block, name }
            },
        }
    }

    /// The addresses by which other stacks can read the state.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &StateAddress> + Clone {
        self.address.iter().chain(&self.unit_address)
    }

    pub(crate) fn key(&self) -> StateKey<'_> {
        let Some(file) = &self.file else {
            return StateKey::NoState(self.stack);
        };
        match (&self.lineage, &self.address, self.backend) {
            (Some(lineage), Some(address @ StateAddress::Remote(_)), _) => {
                StateKey::SameAddress { lineage, address }
            }
            (Some(lineage), _, Some(backend)) if backend.has_remote_location => {
                StateKey::SameBackend {
                    lineage,
                    backend,
                    workspace: &self.workspace,
                }
            }
            _ => StateKey::File(file),
        }
    }

    /// Whether both stacks certainly have the same state.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.stack == other.stack || self.key() == other.key()
    }

    /// Whether this is a second checkout of the other stack, whose state was not fetched.
    pub(crate) fn is_unfetched_checkout_of(&self, other: &Self) -> bool {
        self.file.is_none()
            && (other.file.is_some() || other.stack < self.stack)
            && self.workspace == other.workspace
            && self
                .backend
                .is_some_and(|backend| backend.has_remote_location)
            && (self.backend == other.backend
                || self.address.is_some() && self.address == other.address)
    }

    /// Whether a stack without recorded rows may be the other stack under another name, or a part of
    /// it. Its predicted object is then not a second claim.
    pub(crate) fn may_be_applied_as(&self, other: &Self, claim: OtherClaim) -> bool {
        if self.is_applied {
            return false;
        }
        if other.modules.is_empty() {
            // A downloaded copy of the remote state, or its inventory from before the directory was
            // renamed. An external stack is neither.
            return self.file.is_none()
                && self.backend.is_some()
                && !other.origin.is_external()
                && claim.has_same_address;
        }
        if self.directory == other.directory {
            // An unused `default` workspace, or a state that belongs to one of the backend files.
            return self.origin.suffix().is_none()
                || self.origin.is_backend_file()
                    && other.origin.suffix().is_none()
                    && claim.is_recorded;
        }
        // Terraform ignores the backend of a called module.
        let is_called = other.modules.contains(&self.directory) && self.unit_address.is_none();
        // In a git worktree below the root, a partial backend does not show that the state is the same.
        let is_checkout = self.file.is_none()
            && self.address.is_none()
            && self
                .backend
                .is_some_and(|backend| !backend.has_remote_location)
            && self.backend == other.backend
            && Path::new(self.stack.name()).ends_with(other.stack.name());
        is_called || is_checkout && claim.has_same_address
    }
}

/// Removes each stack whose state is only a copy or an earlier version of another stack's state.
/// With both, all its resources would be duplicates.
pub(crate) fn remove_copies(stacks: &mut Vec<FoundStack>) {
    let mut by_lineage: HashMap<&str, Vec<_>> = HashMap::new();
    for (position, stack) in stacks.iter().enumerate() {
        if let Some(state) = &stack.state
            && let Some(lineage) = state.lineage()
        {
            // Of two equal versions, the first counts as newer.
            let version = (state.file.serial, Reverse(position));
            by_lineage
                .entry(lineage)
                .or_default()
                .push((stack, version));
        }
    }
    let mut is_copy = vec![false; stacks.len()];
    for versions in by_lineage.values() {
        for (stack, version @ (_, Reverse(position))) in versions {
            let mut others = versions.iter();
            is_copy[*position] =
                others.any(|(other, theirs)| is_copy_of(stack, other, version < theirs));
        }
    }
    let mut is_copy = is_copy.into_iter();
    stacks.retain(|_| is_copy.next() == Some(false));
}

/// Decides between two stacks whose states have one lineage. A copied directory stays a stack,
/// because the user can apply it.
fn is_copy_of(stack: &FoundStack, other: &FoundStack, is_older: bool) -> bool {
    use StackOrigin::{BackendFile, External, StateOnly};
    let is_beside = stack.directory == other.directory;
    match (&stack.origin, &other.origin) {
        (External { .. }, External { .. }) => is_older,
        (External { .. }, _) => true,
        (_, External { .. }) | (BackendFile { .. }, _) => false,
        // A backup, a download, or the inventory of a directory that was renamed.
        _ if stack.module.is_none() && other.module.is_some() => true,
        (StateOnly(_), StateOnly(_)) => is_beside && is_older,
        // Adding or renaming a backend file renames its stack, and leaves the old inventory.
        (StateOnly(_), _) | (_, BackendFile { .. }) => is_beside,
        _ => false,
    }
}

/// The position of a directory in a checkout of a git repository.
pub(crate) struct CheckoutPosition<'a> {
    /// `None` outside of a repository.
    root: Option<&'a Path>,
    /// Relative to `root`, if there is one.
    path: &'a Path,
    is_linked_worktree: bool,
}

impl<'a> CheckoutPosition<'a> {
    pub(crate) fn find(directory: &'a Path) -> Self {
        let root = find_repository_root(directory);
        let path = root.and_then(|root| directory.strip_prefix(root).ok());
        Self {
            root,
            path: path.unwrap_or(directory),
            is_linked_worktree: root.is_some_and(is_linked_worktree),
        }
    }

    /// Whether the directories are in two git worktrees, or at the same path in two clones.
    pub(crate) fn is_version_of(&self, other: &Self) -> bool {
        self.root != other.root
            && (self.path == other.path || self.is_linked_worktree || other.is_linked_worktree)
    }
}

/// In a linked worktree, `.git` is a file with the line `gitdir: …/worktrees/NAME`.
fn is_linked_worktree(root: &Path) -> bool {
    crate::base::files::read_text(&root.join(".git"))
        .is_ok_and(|it| it.rsplit('/').nth(1) == Some("worktrees"))
}
