//! Reads a workspace's local files (configuration, state and settings) and discovers its stacks. A
//! *stack* is a root module paired with one state.
//!
//! Start with `project::Workspace`, which holds everything that was read and reloads files as they
//! change. `project::discover` finds the stacks in it, which the engine then plans and compares.
//! Downloads happen in `gantrycd_fetch`, and this crate only reads their results.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | What it reads |
//! |---|---|
//! | `state` | State files, cached state and saved plans, keeping only the values we need |
//! | `published` | The records that repositories publish to the organization index |
//! | `config` | A module's `.tf` files |
//! | `packages` | Remote modules downloaded by `refresh --modules` |
//! | `settings` | `gantrycd.hcl` and editor settings |
//! | `github` | `.github/settings.hcl` and workflows |
//! | `terragrunt` | Terragrunt units, without running Terragrunt |
//! | `project` | The whole workspace, using all of the above |
//! | `git` | An older revision of the workspace, by running read-only `git` commands |

pub mod config;
pub mod git;
pub mod github;
pub mod packages;
pub mod project;
pub mod published;
pub mod settings;
pub mod state;
pub mod terragrunt;

/// Internal items exposed only for `tests/unit`.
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
    pub use crate::state::recognize::may_be_state;
    pub use crate::terragrunt::context::{SharedContext, UnitContext};
    pub use crate::terragrunt::download::hash_text;
    pub use crate::terragrunt::file::STACK_FILE;
    pub use crate::terragrunt::file_cache::FileCache;
    pub use crate::terragrunt::scope::FileScope;
    pub use crate::terragrunt::stack_file::StackContents;
    pub use crate::terragrunt::unit::{UnitPlacement, find_own_file};
}
