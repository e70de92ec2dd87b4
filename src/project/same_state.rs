//! Decides whether two stacks have, or may have, the same state.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::Path;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::config::BackendConfig;

use super::{StackId, StackInput, StateAddress};

/// The properties of a stack that show which state it has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StateIdentity {
    stack: StackId,
    directory: Arc<Path>,
    workspace: Box<str>,
    pub(crate) address: Option<StateAddress>,
    backend: Option<BackendDigest>,
    /// The file with the state, or with its inventory. `None` without a state.
    file: Option<Arc<Path>>,
    lineage: Option<Box<str>>,
    has_rows: bool,
    /// The directories of its modules. Empty for a stack without configuration.
    modules: Box<[Arc<Path>]>,
    is_external: bool,
    has_name_suffix: bool,
    has_own_backend_file: bool,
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
        let state = stack.state.as_ref();
        let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
        Self {
            stack: stack.id,
            directory: stack.directory.clone(),
            workspace: stack.workspace.clone(),
            address,
            backend: stack.backend.as_deref().map(BackendDigest::new),
            file: state.map(|state| state.path.clone()),
            lineage: state.and_then(|state| state.file.lineage.clone()),
            has_rows: stack.records().len() > 0,
            modules: nodes.map(|node| node.module.directory.clone()).collect(),
            is_external: stack.origin.is_external(),
            has_name_suffix: stack.origin.suffix().is_some(),
            has_own_backend_file: stack.origin.is_backend_file(),
        }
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
        if self.has_rows {
            return false;
        }
        if other.modules.is_empty() {
            // A downloaded copy of the remote state, or its inventory from before the directory was
            // renamed. An external stack is neither.
            return self.file.is_none()
                && self.backend.is_some()
                && !other.is_external
                && claim.has_same_address;
        }
        if self.directory == other.directory {
            // An unused `default` workspace, or a state that belongs to one of the backend files.
            return !self.has_name_suffix
                || self.has_own_backend_file && !other.has_name_suffix && claim.is_recorded;
        }
        // Terraform ignores the backend of a called module.
        let is_called = other.modules.contains(&self.directory);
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
