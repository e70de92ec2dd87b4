//! Turns Terragrunt's files into units: a root module, its variables, its backend and its
//! dependencies.
//!
//! Runs no program. Values from the environment, from commands and from other units are unknown.
//! See <https://docs.terragrunt.com/reference/hcl/>.
//!
//! `terragrunt render` is no substitute: it runs the repository's programs, needs the outputs of
//! dependencies, and gives no locations. Each unit records the paths that it looked at, so an edit
//! evaluates only the units that read the file.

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
pub use inspection::{UnitAnswer, UnitQuestion, list_marked_texts};
pub use outputs::UnreadOutputs;
pub use unit::Unit;
pub use units::{BrokenFile, UnitFiles};
pub(crate) use units::{UnitChanges, Units};
