//! Tests that the overlap tables match the real provider's behavior. An overlap is a conflict
//! between different resources through a slot (a bucket's only policy), a list or a parent.
//!
//! The real runs take minutes, so `tests/xtask/recorders/overlaps` records them. The tests compare
//! both the tables and the findings with these recordings.

pub mod evidence;
pub mod matrix;
pub mod second_copy;

use std::fs;
use std::path::Path;

const DIRECTORY: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/real/tools/provider/overlaps"
);

pub fn read_configuration(name: &str) -> String {
    fs::read_to_string(Path::new(DIRECTORY).join(name)).unwrap()
}
