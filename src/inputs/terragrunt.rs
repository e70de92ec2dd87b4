//! Evaluates Terragrunt configuration into units. A unit is a directory that Terragrunt can apply,
//! and we treat it as one stack with a root module, variables, a backend and dependencies. See
//! <https://docs.terragrunt.com/reference/hcl/>.
//!
//! We don't run any programs, so values that come from commands, from other units, or from
//! environment variables not listed in our settings are unknown. `terragrunt render` isn't an
//! alternative, because it runs the repository's programs, needs dependency outputs and doesn't
//! report source locations.
//!
//! Each unit records the paths it accessed, so an edit only re-evaluates the units that read the
//! edited file. Start with `unit` for the evaluation of one unit, and `units` for incremental
//! updates.

mod arguments;
mod backend;
pub(crate) mod context;
mod dependencies;
mod dependent_inputs;
pub(crate) mod download;
mod exclusion;
mod features;
pub(crate) mod file;
pub(crate) mod file_cache;
mod functions;
mod gap;
mod generated;
mod guards;
mod hooks;
mod inspection;
mod known_syntax;
mod merge;
mod mocks;
mod output_references;
mod outputs;
mod root_module;
pub(crate) mod scope;
mod sections;
pub(crate) mod stack_file;
pub(crate) mod unit;
mod units;

pub use arguments::VariableArgument;
pub use dependencies::{DeclaredDependency, OutputNeed};
pub use dependent_inputs::DependentInput;
pub(crate) use download::{VERSION_FILE, is_in_download};
pub(crate) use file::CACHE_DIRECTORY;
pub use file::{STACK_DIRECTORY, UNIT_FILES, is_entry_file, may_be_terragrunt_file, parse_body};
pub(crate) use file_cache::TrackedFile;
pub use gap::UnitGap;
pub use generated::GeneratedFile;
pub use inspection::{UnitAnswer, UnitQuestion, list_sensitive_strings};
pub use outputs::UnreadOutputs;
pub use unit::Unit;
pub use units::{BrokenFile, UnitFiles};
pub(crate) use units::{UnitChanges, Units};
