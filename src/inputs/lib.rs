//! Reads states, configuration and settings, and finds the stacks of a workspace.

pub mod config;
pub mod github;
pub mod packages;
pub mod project;
pub mod published;
pub mod settings;
pub mod state;
pub mod terragrunt;

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::github::file::path::Provenance;
    pub use crate::github::workflows::shell::UNKNOWN;
    pub use crate::github::workflows::terraform_call::{
        InputOptions, TerraformCall, TerraformCommand, find_terraform_calls,
    };
    pub use crate::packages::source::UnitSource;
    pub use crate::project::discovery::provider_version::choose_version;
    pub use crate::project::loading::disk::{Listing, check_entry};
    pub use crate::project::loading::layout::WorkspaceLayout;
    pub use crate::project::loading::load::load_state;
    pub use crate::project::loading::manifest::{InstalledModule, satisfies};
    pub use crate::project::loading::reload::{reload_state, reload_state_with};
    pub use crate::project::loading::walk::Walk;
    pub use crate::project::states::external::ExternalBlock;
    pub use crate::settings::YEAR;
    pub use crate::settings::placeholders::find_invalid_placeholder;
    pub use crate::state::recognise::may_be_show_output;
    pub use crate::terragrunt::context::{SharedContext, UnitContext};
    pub use crate::terragrunt::download::hash_text;
    pub use crate::terragrunt::file::STACK_FILE;
    pub use crate::terragrunt::file_cache::FileCache;
    pub use crate::terragrunt::scope::FileScope;
    pub use crate::terragrunt::stack_file::StackContents;
    pub use crate::terragrunt::unit::{UnitPlacement, find_own_file};
}
