//! The tables of slots, lists and parents describe what the real provider does.
//!
//! The real runs take minutes, so `tests/xtask/recorders/overlaps` records them. The tests
//! compare the tables and the binary with these recordings.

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
