//! Helpers shared by the tests and benchmarks.
//!
//! Most tests start from one of three modules: [`fixture`] builds a workspace from a string and
//! checks its findings, [`example`] provides a temporary directory to run the binary in, and
//! [`test_editor`] drives the language server.

pub mod example;
pub mod fixture;
pub mod git;
pub mod growth;
pub mod incidents;
pub mod index_client;
pub mod large_inputs;
pub mod law_cases;
pub mod manual;
pub mod mock;
pub mod names;
pub mod organization;
pub mod packed;
pub mod paths;
pub mod postgres;
pub mod postgres_proxy;
pub mod process;
pub mod programs;
pub mod random;
pub mod released;
pub mod rename;
pub mod repositories;
pub mod review;
pub mod server;
pub mod simulated_aws;
pub mod stack;
pub mod states;
pub mod terminal;
pub mod terraform;
pub mod terragrunt;
pub mod test_editor;
pub mod tools;
