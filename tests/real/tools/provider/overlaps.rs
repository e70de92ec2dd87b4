//! Tests that the built-in overlap rules match the real provider's behavior. An *overlap* is a
//! conflict between resources that manage different objects:
//!
//! - Two resources compete for a *slot*, such as a bucket's only policy.
//! - One resource manages a whole *list*, and removes the entries that another adds.
//! - One resource destroys a *parent*, such as a DNS zone, that contains another.
//!
//! The real runs take minutes, so `tests/xtask/recorders/overlaps` records them. The tests in the
//! submodules compare both the rules and the findings with these recordings.

pub mod evidence;
pub mod matrix;
pub mod second_copy;

use std::fs;
use std::path::Path;

const DIRECTORY: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/real/tools/provider/overlaps"
);

/// Reads a Terraform configuration file from the `overlaps` directory.
pub fn read_configuration(name: &str) -> String {
    fs::read_to_string(Path::new(DIRECTORY).join(name)).unwrap()
}
