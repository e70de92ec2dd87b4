//! Tests for the language server from a client's point of view.

mod completion;
#[cfg(unix)]
mod damaged_cache;
mod drafts;
mod editing;
mod init_notice;
mod large_workspace;
mod navigation;
mod outputs;
mod overview;
mod protocol;
mod provider_files;
mod released;
#[cfg(unix)]
mod repositories;
mod scopes;
mod secrets;
mod sensitive_ids;
mod settling;
mod shared_module;
mod typing;
mod unsaved_edits;
#[cfg(unix)]
mod window;
mod without_states;
