//! Checks of files that cannot be read, and of settings.

pub(crate) mod analysis_limit;
pub(crate) mod github_settings;
pub(crate) mod syntax;
pub(crate) mod unreadable_file;
pub(crate) mod unreadable_state;
pub(crate) mod workspace_file;
