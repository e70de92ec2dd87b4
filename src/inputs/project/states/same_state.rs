//! Decides whether two stacks have, or may have, the same state.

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

/// Why a stack may have the state of another one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SameStateReason {
    /// Both write to one address, and their lineages do not differ.
    Address,
    /// Their backends name one state, but `init` may get other arguments.
    Backend,
    /// The other stack has no configuration here. Its state may be a download of this stack's state,
    /// or that state under an earlier name.
    StateOnly,
    /// It is the `default` workspace of the other stack's directory, and may be unused.
    DefaultWorkspace,
    /// The state in its directory may belong to its backend file.
    BackendFile,
    /// It is another environment of the other stack's directory. No state, variable file or workflow
    /// shows that it is applied too, so its backend may serve only for plans or other directories.
    OtherEnvironment,
    /// The other stack calls it as a module, and Terraform ignores the backend of a called module.
    CalledModule,
}

/// The properties of a stack that show which state it has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateIdentity {
    stack: StackId,
    directory: Arc<Path>,
    workspace: Box<str>,
    pub address: Option<StateAddress>,
    /// Matches the addresses of its other Terraform workspaces.
    pub workspace_pattern: Option<StateAddress>,
    /// The address by which Terragrunt units read it.
    pub unit_address: Option<StateAddress>,
    backend: Option<BackendDigest>,
    may_have_partial_backend: bool,
    is_unconfirmed_environment: bool,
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
pub struct BackendDigest {
    hash: u64,
    has_remote_location: bool,
    /// Whether each argument that locates the state is known. Otherwise a script may pass any.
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

/// Stacks with equal keys certainly share a state.
#[derive(PartialEq, Eq, Hash)]
pub enum StateKey<'a> {
    /// Two stacks share a state file, for example through `local` backends with the same path.
    File(&'a OsStr),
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
pub struct OtherClaim {
    pub has_same_address: bool,
    pub is_recorded: bool,
    /// Whether a tag declares the id of the new resource.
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
            modules: modules.collect(),
            origin: stack.origin.clone(),
        }
    }

    /// The state of a stack of another repository. `own` is its relation to the stacks of this
    /// workspace.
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
            modules: Box::default(),
            origin: if own != SameState::Different {
                StackOrigin::StateOnly(name)
            } else {
                let block = Box::default();
                StackOrigin::External { block, name }
            },
        }
    }

    /// Whether a state or a real plan shows which objects the stack has.
    pub fn is_known(&self) -> bool {
        self.file.is_some() || self.is_applied
    }

    /// The addresses by which other stacks can read the state.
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

    /// Whether both stacks certainly have the same state.
    pub fn is_same(&self, other: &Self) -> bool {
        self.stack == other.stack || self.key() == other.key()
    }

    /// Decides whether this stack has the state of another one. A reason can hold in only one
    /// direction.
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

    /// Finds a reason why a stack without recorded rows may be the other one under another name, or
    /// a part of it.
    fn compare_origins(&self, other: &Self) -> Option<SameStateReason> {
        // The paths are normalized, and bytes are much faster to compare.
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

    /// Whether a new resource of this stack may be the resource of the other stack. It is then no
    /// second claim.
    pub fn may_repeat(&self, other: &Self, claim: OtherClaim) -> bool {
        let SameState::MayBeSame(reason) = self.compare(other) else {
            return false;
        };
        match reason {
            // Of two stacks without a state, the first counts.
            SameStateReason::Address | SameStateReason::Backend => {
                // Stacks with their own `workspace_key_prefix` share only the unused `default`.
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

/// Whether two directories are in two checkouts of one repository. A workspace skips the second one,
/// unless a project has both below its root.
pub fn are_checkouts_of_one(directories: [&Path; 2]) -> bool {
    let [first, second] = directories.map(find_repository_root);
    first != second
        && matches!(directories.map(Checkout::find), [Some(a), Some(b)] if a.is_copy_of(&b))
}
