//! Decides whether two stacks share, or might share, the same state.
//!
//! Two stacks that manage one bucket are normally in conflict. But if they are really the same
//! deployment seen twice, such as two checkouts with the same backend, reporting a duplicate would
//! be a false positive. We compare state files, lineages and backend addresses, and return a reason
//! when the answer is only "maybe".

mod separate;

use super::state_selection::locating_arguments;
use std::ffi::OsStr;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::Checkout;
use serde::{Deserialize, Serialize};

use crate::config::BackendConfig;
use crate::github::paths::find_repository_root;
use crate::project::{StackId, StackInput, StackOrigin, StateAddress};
use crate::published::IndexKey;

/// The result of [`StateIdentity::compare`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SameState {
    Same,
    MayBeSame(SameStateReason),
    Different,
}

/// Why a stack might share another stack's state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SameStateReason {
    /// Both stacks write to the same address, and their lineages aren't known to differ.
    Address,
    /// Both backends point at the same state, but `init` may be given arguments that change this.
    Backend,
    /// The other stack is only a state file, without configuration. It may be a downloaded copy of
    /// this stack's state, or the same state under an earlier name.
    StateOnly,
    /// This stack is the `default` workspace of the other stack's directory, and may be unused.
    DefaultWorkspace,
    /// This stack is defined by a backend file, and the state found in its directory may really be
    /// its own.
    BackendFile,
    /// This stack is another environment in the other stack's directory, but no state, variable
    /// file or workflow shows that it is applied. Its backend may only be used for plans or by
    /// other directories.
    OtherEnvironment,
    /// The other stack calls this one as a module, and Terraform ignores the backend of a child
    /// module.
    CalledModule,
}

/// The facts about a stack that determine which state it uses.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateIdentity {
    stack: StackId,
    directory: Arc<Path>,
    workspace: Box<str>,
    pub address: Option<StateAddress>,
    /// The state address of the stack's other Terraform workspaces, with a placeholder for their
    /// name.
    pub workspace_pattern: Option<StateAddress>,
    /// The address that Terragrunt `dependency` blocks use to read the state.
    pub unit_address: Option<StateAddress>,
    backend: Option<BackendDigest>,
    may_have_partial_backend: bool,
    is_unconfirmed_environment: bool,
    /// The path of the state file or cached state, or `None` if the stack has no state.
    file: Option<Arc<Path>>,
    lineage: Option<Box<str>>,
    /// Whether the stack is known to be deployed, because its state contains resources or a saved
    /// plan was passed.
    is_applied: bool,
    /// Whether the backend is known to have no state for the stack.
    is_never_applied: bool,
    /// The distinct directories of the stack's modules. Empty for a stack without configuration.
    modules: Box<[Arc<Path>]>,
    origin: StackOrigin,
}

/// A hash of a backend's configuration, kept instead of the arguments because they can include
/// credentials.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct BackendDigest {
    hash: u64,
    has_remote_location: bool,
    /// Whether every argument that locates the state is known. If not, a script could pass any
    /// value for the rest.
    has_whole_address: bool,
}

impl BackendDigest {
    fn new(backend: &BackendConfig) -> Self {
        let is_known =
            |name: &&str| matches!(backend.arguments.get(*name), Some(Some(value)) if value != "");
        Self {
            hash: BuildHasherDefault::<DefaultHasher>::default().hash_one(backend),
            has_remote_location: backend.has_remote_location(),
            has_whole_address: locating_arguments(&backend.kind).iter().all(is_known),
        }
    }
}

/// Identifies a stack's state. Stacks with equal keys definitely share a state.
#[derive(PartialEq, Eq, Hash)]
pub enum StateKey<'a> {
    /// The path of a state file, which stacks can share through `local` backends with the same
    /// `path`, for example.
    File(&'a OsStr),
    /// A remote state, identified by lineage and address. Each stack may have its own copy, as in
    /// two checkouts of a repository.
    SameAddress {
        lineage: &'a str,
        address: &'a StateAddress,
    },
    /// Like `SameAddress`, for a backend block that specifies only part of the address.
    SameBackend {
        lineage: &'a str,
        backend: BackendDigest,
        workspace: &'a str,
    },
    /// The stack has no state, so its key is unique.
    NoState(StackId),
}

/// Describes a match between a new resource and another stack's resource that manages the same
/// object.
#[derive(Clone, Copy)]
pub struct OtherClaim {
    pub has_same_address: bool,
    pub is_recorded: bool,
    /// Whether the new resource's ID is declared in a tag instead of coming from the provider.
    pub is_declared: bool,
}

impl StateIdentity {
    pub fn new(stack: &StackInput, address: Option<StateAddress>) -> Self {
        let state = stack.stored_state().or(stack.state.as_ref());
        let state = if stack.assumed.is_none() { state } else { None };
        let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
        let modules = modules.map(|module| module.directory.clone());
        Self {
            stack: stack.id,
            directory: stack.directory.clone(),
            workspace: stack.workspace.clone(),
            address,
            workspace_pattern: stack.workspace_pattern(),
            unit_address: stack.unit_address(),
            backend: stack.backend.as_deref().map(BackendDigest::new),
            may_have_partial_backend: stack.may_have_partial_backend(),
            is_unconfirmed_environment: stack.is_unconfirmed_environment(),
            file: state.map(|state| state.path.clone()),
            lineage: state.and_then(|state| state.file.lineage.clone()),
            is_applied: state.is_some() && stack.record_count() > 0 || stack.plan.is_some(),
            is_never_applied: stack.is_never_applied(),
            modules: modules.collect(),
            origin: stack.origin.clone(),
        }
    }

    /// Creates the identity of a stack in another repository, known from the organization index.
    /// `own` says whether it shares state with a stack in this workspace.
    pub fn elsewhere(stack: StackId, state: IndexKey, own: SameState) -> Self {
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
            may_have_partial_backend: false,
            is_unconfirmed_environment: false,
            file: Some(path),
            lineage: None,
            is_applied: true,
            is_never_applied: false,
            modules: Box::default(),
            origin: if own != SameState::Different {
                StackOrigin::StateOnly(name)
            } else {
                let block = Box::default();
                StackOrigin::External { block, name }
            },
        }
    }

    /// Whether we know which objects the stack manages, from its state, its lack of one or a saved
    /// plan.
    pub fn is_known(&self) -> bool {
        self.file.is_some() || self.is_applied || self.is_never_applied
    }

    /// Lists the addresses at which other stacks can read this state.
    pub fn addresses(&self) -> impl Iterator<Item = &StateAddress> + Clone {
        self.address.iter().chain(&self.unit_address)
    }

    pub fn key(&self) -> StateKey<'_> {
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
            _ => StateKey::File(file.as_os_str()),
        }
    }

    /// Whether the two stacks definitely share a state.
    pub fn is_same(&self, other: &Self) -> bool {
        self.stack == other.stack || self.key() == other.key()
    }

    /// Decides whether this stack shares `other`'s state. The comparison isn't symmetric, because
    /// some reasons only hold in one direction.
    pub fn compare(&self, other: &Self) -> SameState {
        if self.is_same(other) {
            return SameState::Same;
        }
        let reason = self.compare_backends(other);
        let reason = reason.or_else(|| self.compare_origins(other));
        debug_assert!(reason.is_none() || !Self::find_separate([self, other].into_iter())[0]);
        reason.map_or(SameState::Different, SameState::MayBeSame)
    }

    fn compare_backends(&self, other: &Self) -> Option<SameStateReason> {
        let has_one_address = self.address.is_some() && self.address == other.address;
        let has_one_backend = self.backend.is_some_and(|it| it.has_remote_location)
            && (self.backend, &self.workspace) == (other.backend, &other.workspace);
        let is_partial = self.may_have_partial_backend || other.may_have_partial_backend;
        match [self, other].map(|it| it.lineage.as_deref().filter(|it| !it.is_empty())) {
            [Some(own), Some(other)] => {
                (own == other && has_one_address).then_some(SameStateReason::Address)
            }
            _ if has_one_address && !is_partial => Some(SameStateReason::Address),
            _ if has_one_address || has_one_backend => {
                let is_whole = [self, other]
                    .iter()
                    .all(|it| it.backend.is_none_or(|backend| backend.has_whole_address));
                (is_whole || self.directory == other.directory).then_some(SameStateReason::Backend)
            }
            _ => None,
        }
    }

    /// If this stack isn't known to be applied, finds a reason why it might be `other` under a
    /// different name, or a part of it.
    fn compare_origins(&self, other: &Self) -> Option<SameStateReason> {
        // The paths are normalized, so compare their bytes, which is much faster than comparing
        // components.
        let is_own = |directory: &Arc<Path>| directory.as_os_str() == self.directory.as_os_str();
        if self.is_applied {
            None
        } else if other.modules.is_empty() {
            (self.file.is_none() && self.backend.is_some() && !other.origin.is_external())
                .then_some(SameStateReason::StateOnly)
        } else if is_own(&other.directory) && self.origin.suffix().is_none() {
            Some(SameStateReason::DefaultWorkspace)
        } else if is_own(&other.directory) && other.origin.suffix().is_none() {
            (self.origin.is_backend_file()).then_some(SameStateReason::BackendFile)
        } else if is_own(&other.directory) {
            (self.is_unconfirmed_environment).then_some(SameStateReason::OtherEnvironment)
        } else if other.modules.iter().any(is_own) && self.unit_address.is_none() {
            Some(SameStateReason::CalledModule)
        } else {
            None
        }
    }

    /// Whether a new resource in this stack might really be the same resource as the one in
    /// `other`. If so, the two shouldn't be reported as a duplicate.
    pub fn may_repeat(&self, other: &Self, claim: OtherClaim) -> bool {
        let SameState::MayBeSame(reason) = self.compare(other) else {
            return false;
        };
        match reason {
            // If neither stack has state, treat the first as the original.
            SameStateReason::Address | SameStateReason::Backend => {
                // Stacks with different `workspace_key_prefix` values only share the unused
                // `default` workspace.
                let patterns =
                    (self.workspace_pattern.as_ref()).zip(other.workspace_pattern.as_ref());
                let is_second = other.stack < self.stack && patterns.is_none_or(|(a, b)| a == b);
                self.file.is_none() && (other.file.is_some() || is_second)
            }
            SameStateReason::OtherEnvironment => {
                other.is_applied || !other.is_unconfirmed_environment || other.stack < self.stack
            }
            _ if claim.is_declared => false,
            SameStateReason::StateOnly => claim.has_same_address,
            SameStateReason::BackendFile => claim.is_recorded,
            SameStateReason::DefaultWorkspace | SameStateReason::CalledModule => true,
        }
    }
}

/// Whether the directories are in separate checkouts of the same repository. A workspace normally
/// skips a second checkout, but keeps it if a project deliberately has both under its root.
pub fn are_checkouts_of_same_repository(directories: [&Path; 2]) -> bool {
    let [first, second] = directories.map(find_repository_root);
    first != second
        && matches!(directories.map(Checkout::find), [Some(a), Some(b)] if a.is_copy_of(&b))
}
