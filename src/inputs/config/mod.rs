//! The configuration of one directory: resources, providers, module calls, variables, locals and
//! refactorings, each with its location.
//!
//! Evaluates only the expressions that `init` needs; `plan` evaluates the others.

mod address_index;
mod allow_comment;
mod backend;
mod block;
mod block_outline;
mod body_cache;
mod computed_source;
mod facts;
mod file;
mod generator;
mod id_mentions;
mod mentions;
mod merged_block;
mod module;
mod named_blocks;
mod provider;
mod refactoring;
mod references;
mod static_scope;
mod variable;

pub(crate) use address_index::AddressIndex;
pub(crate) use allow_comment::{ALLOW, AllowComment};
pub use backend::{Backend, BackendConfig};
pub use block::{BlockHeader, BlockRef, HeaderLabel};
pub(crate) use computed_source::{ComputedSource, SourceEnds};
pub use file::{ConfigFile, IgnoreComment};
pub use generator::Generator;
pub(crate) use id_mentions::{IdMention, IdMentions};
pub use mentions::mentions_gantrycd_tag;
pub use merged_block::{Argument, IgnoredPart, MergedBlock};
pub(crate) use module::is_variables_file;
pub use module::{MissingFiles, Module, is_configuration, is_ignored, is_override, provider_name};
pub use named_blocks::NamedBlocks;
pub use provider::{
    Alias, PassedProviders, ProviderInstance, ProviderRef, normalize_provider_source,
    passed_providers,
};
pub use refactoring::{MoveEndpoint, MoveScope, MovedBlock};
pub(crate) use references::UsedNames;
pub use references::{ReferencedPart, ResourceReference};
pub(crate) use static_scope::StaticScope;
