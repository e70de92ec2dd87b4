//! Helpers that the test programs and benchmarks share.

#![allow(dead_code)] // each binary uses a part of it

pub mod client;
pub mod editor;
pub mod example;
pub mod growth;
pub mod index_client;
pub mod large_inputs;
pub mod law_cases;
pub mod manual;
pub mod names;
pub mod organization;
pub mod postgres;
pub mod postgres_proxy;
pub mod process;
pub mod programs;
pub mod random;
pub mod released;
pub mod rename;
pub mod repositories;
pub mod server;
pub mod simulated_aws;
pub mod states;
pub mod terminal;
pub mod terraform;
pub mod terragrunt;
pub mod tools;
