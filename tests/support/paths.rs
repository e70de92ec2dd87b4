//! Locates the repository, the binary under test and Cargo's target directory.

use std::env;
use std::path::{Path, PathBuf};

/// The root of this repository.
pub fn repository() -> &'static Path {
    // This crate is in `tests/support`, two levels below the root.
    let support = Path::new(env!("CARGO_MANIFEST_DIR"));
    support.ancestors().nth(2).unwrap()
}

/// The binary under test. Cargo builds it for the tests and benchmarks of the root package.
pub fn binary() -> PathBuf {
    profile().join(format!("gantrycd-ls{}", env::consts::EXE_SUFFIX))
}

/// Cargo's target directory.
pub fn target() -> PathBuf {
    profile().parent().unwrap().to_owned()
}

/// A directory for files that outlive one test.
pub fn scratch() -> PathBuf {
    target().join("tmp")
}

/// Returns `target/PROFILE`, which is the directory above the running test that has Cargo's lock.
fn profile() -> PathBuf {
    let program = env::current_exe().unwrap();
    let is_profile = |directory: &&Path| directory.join(".cargo-lock").exists();
    program.ancestors().find(is_profile).unwrap().to_owned()
}
