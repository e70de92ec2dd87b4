//! Downloads states and modules, and caches them below `.gantrycd`. [`direct`] reads the backends of
//! the large clouds. The user's own `tofu` or `terraform` reads all others.
//!
//! [`command`] has all commands that are ever run; none of them changes an existing state. Only
//! the attributes that identity needs are written to disk.

pub(crate) mod backend_copy;
mod command;
mod deleted_workspaces;
mod direct;
pub(crate) mod https;
mod import;
mod init;
mod inventories;
mod overridden_address;
mod packages;
mod pull;
mod round;
mod run;
mod runtime;
mod schemas;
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

pub(crate) use command::REPOSITORY_VARIABLES;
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
    is_config_newer, is_remote, select_targets,
};
/// Cancels a fetch. All programs that it has started end.
pub use tokio_util::sync::CancellationToken as CancelToken;
use tool::find_program;
pub(crate) use tool::{helper_command, program_output};
