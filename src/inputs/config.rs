//! Reads the Terraform configuration in one directory: its resources, providers, module calls,
//! variables, local values, and `moved`, `removed` and `import` blocks, each with its source
//! location. Start with `ConfigFile`, which is one file, and `Module`, which combines a directory's
//! files.
//!
//! This layer only evaluates the expressions that `terraform init` needs, such as module sources
//! and backend arguments. The `plan` crate evaluates the rest.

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
mod ignore_changes;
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

pub use address_index::AddressIndex;
pub use allow_comment::{ALLOW, AllowComment, FOR};
pub(crate) use backend::Backend;
pub use backend::BackendConfig;
pub(crate) use backend_arguments::backend_argument_names;
pub use backend_arguments::{accepting_backends, is_backend_secret};
pub use block::{BlockHeader, BlockRef};
pub(crate) use computed_source::{ComputedSource, SourceEnds};
pub use file::{ConfigFile, IgnoreComment};
pub use generator::Generator;
pub use ignore_changes::IgnoredPart;
pub use mentions::mentions_gantrycd_tag;
pub use merged_block::{Argument, META_ARGUMENTS, MergedBlock};
pub use module::{
    MissingFiles, Module, is_configuration, is_override, is_test_file, is_variables_file,
    provider_name,
};
pub(crate) use named_blocks::NamedBlocks;
pub(crate) use provider::{Alias, PassedProviders, passed_providers};
pub use provider::{ProviderInstance, ProviderRef, normalize_provider_source};
pub use refactoring::{MoveEndpoint, MovedBlock};
pub use references::{ModuleReference, ReferencedPart};
pub(crate) use static_scope::StaticScope;
pub use written_arguments::{ValueDistinctiveness, WrittenArguments};
