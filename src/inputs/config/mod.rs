//! The configuration of one directory: resources, providers, module calls, variables, locals and
//! refactorings, each with its location.
//!
//! Evaluates only the expressions that `init` needs; `plan` evaluates the others.

mod address_index;
mod allow_comment;
mod backend;
mod backend_arguments;
mod block;
mod block_outline;
mod body_cache;
mod broken_text;
mod computed_source;
mod facts;
mod file;
mod generator;
mod mentions;
mod merged_block;
mod module;
mod named_blocks;
mod provider;
mod refactoring;
mod references;
mod static_scope;
mod variable;
mod written_arguments;

pub(crate) use address_index::AddressIndex;
pub(crate) use allow_comment::{ALLOW, AllowComment};
pub(crate) use backend::{Backend, BackendConfig};
pub(crate) use backend_arguments::{accepting_backends, backend_argument_names, is_backend_secret};
pub(crate) use block::{BlockHeader, BlockRef};
pub(crate) use computed_source::{ComputedSource, SourceEnds};
pub use file::ConfigFile;
pub(crate) use file::IgnoreComment;
pub use generator::Generator;
pub(crate) use mentions::mentions_gantrycd_tag;
pub(crate) use merged_block::{Argument, IgnoredPart, META_ARGUMENTS, MergedBlock};
pub(crate) use module::{
    MissingFiles, is_override, is_test_file, is_variables_file, provider_name,
};
pub use module::{Module, is_configuration};
pub(crate) use named_blocks::NamedBlocks;
pub(crate) use provider::{
    Alias, PassedProviders, ProviderInstance, ProviderRef, normalize_provider_source,
    passed_providers,
};
pub(crate) use refactoring::{MoveEndpoint, MovedBlock};
pub(crate) use references::ReferencedPart;
pub(crate) use static_scope::StaticScope;
pub(crate) use written_arguments::{WrittenArguments, WrittenDetail};
