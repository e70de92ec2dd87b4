//! Turns Terragrunt's files into units: a root module, its variables, its backend and its
//! dependencies.
//!
//! Runs no program. Values from the environment, from commands and from other units are unknown.
//! See <https://docs.terragrunt.com/reference/hcl/>.

mod arguments;
mod backend;
mod context;
mod dependencies;
mod dependent_inputs;
mod download;
mod exclusion;
mod features;
mod file;
mod file_cache;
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
mod scope;
mod sections;
mod stack_file;
#[cfg(test)]
mod tests;
mod unit;
mod units;

pub(crate) use arguments::VariableArgument;
pub(crate) use dependencies::{DeclaredDependency, OutputNeed};
pub(crate) use dependent_inputs::DependentInput;
pub(crate) use download::{VERSION_FILE, is_in_download};
pub(crate) use file::{
    CACHE_DIRECTORY, STACK_DIRECTORY, UNIT_FILES, is_entry_file, may_be_terragrunt_file, parse_body,
};
pub(crate) use file_cache::TrackedFile;
pub(crate) use gap::UnitGap;
pub(crate) use generated::GeneratedFile;
pub(crate) use inspection::{UnitAnswer, UnitQuestion, list_marked_texts};
pub(crate) use outputs::UnreadOutputs;
pub(crate) use unit::Unit;
pub(crate) use units::{BrokenFile, UnitChanges, UnitFiles, Units};
