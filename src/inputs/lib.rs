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
    pub use crate::settings::YEAR;
    pub use crate::terragrunt::context::{SharedContext, UnitContext};
    pub use crate::terragrunt::download::hash_text;
    pub use crate::terragrunt::file::STACK_FILE;
    pub use crate::terragrunt::file_cache::FileCache;
    pub use crate::terragrunt::scope::FileScope;
    pub use crate::terragrunt::stack_file::StackContents;
    pub use crate::terragrunt::unit::{UnitPlacement, find_own_file};
}
