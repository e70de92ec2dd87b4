//! Downloads state and modules and caches them under `.gantrycd`, so that the analysis can work
//! from local files alone.
//!
//! [`direct`] reads state from the backends of the major clouds over HTTP. For other backends, we
//! run the user's own `tofu` or `terraform`, which the code calls "the tool". [`command`] defines
//! the commands for that, none of which modifies existing state.
//!
//! State contains secrets, so only the attributes that the analysis needs are written to disk.
//!
//! Caching the wrong state, or wrongly recording that a stack has none, would hide conflicts. So
//! when in doubt, a fetch fails and keeps the previous copy.

mod backend_copy;
mod command;
mod deleted_workspaces;
mod direct;
mod import;
mod init;
mod inventories;
mod last_init;
mod overridden_address;
mod packages;
mod pull;
mod round;
mod run;
mod runtime;
mod schemas;
mod shared_address;
mod status;
mod store;
mod stored_copy;
mod targets;
mod terragrunt;
mod tool;
mod tool_errors;
mod unit_backend;
mod unresponsive_servers;
mod workspaces;

pub use direct::{Logins, Obstacle};
pub use import::import_state;
pub use packages::{
    PackageOutcome, PackageRequest, PackageResult, PackageRun, PackageSummary,
    find_package_requests, find_stacks, list_package_requests,
};
pub use pull::{FailureKind, FetchFailure, FetchOutcome};
pub use round::PollRound;
pub use run::{FetchProgress, FetchRun, FetchSummary};
pub use runtime::start_runtime;
pub use status::stack_states_json;
pub use store::write_private;
pub use targets::{
    FetchTarget, StackFilter, TargetError, TargetSelection, WorkspaceFilter, find_target,
    is_config_newer, select_targets,
};
/// Cancels a fetch, which also kills the programs that it started.
pub use tokio_util::sync::CancellationToken as CancelToken;

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::backend_copy::copy_backend;
}
