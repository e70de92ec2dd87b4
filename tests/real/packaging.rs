//! Tests for the release packages, the GitHub Action and the CI recipes in the docs.
//!
//! This file only holds the helpers with which its modules read the files of gantrycd-ls's own
//! repository, such as `action.yml`.

#![cfg(target_os = "linux")]

mod action;
mod build;
mod cache;
mod linux;
mod notices;
mod pre_commit;
mod recipes;
mod release;
mod runner;
mod yaml;

use std::fs;
use std::path::{Path, PathBuf};

/// Resolves a path relative to the root of this repository.
fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// Reads a file from this repository.
fn read(path: &str) -> String {
    fs::read_to_string(in_repository(path)).unwrap()
}
