//! Defines the fuzz targets, each of which checks the invariants of one parser. libFuzzer and
//! `cargo test --test it fuzz::` run the same code.

pub mod cache;
pub mod eval;
pub mod hcl;
pub mod json_config;
mod json_input;
pub mod lsp_framing;
pub mod plan;
pub mod shell;
mod spans;
pub mod state;
pub mod yaml;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;

/// One parser and its inputs.
pub struct Target {
    /// The name of the target's folder in each of `fuzz/seeds`, `fuzz/failed` and `fuzz/corpus`.
    pub name: &'static str,
    /// Panics if the parser violates a property for this input.
    pub check: fn(&[u8]),
    /// Returns extra seed inputs, borrowed from the data files of other tests.
    pub fixtures: fn() -> Vec<Vec<u8>>,
}

impl Target {
    /// The inputs that mutations start from.
    pub fn seeds(&self) -> Vec<Vec<u8>> {
        let mut seeds = (self.fixtures)();
        seeds.extend(read_files(&format!("fuzz/seeds/{}", self.name), ""));
        seeds.extend(self.failed_inputs());
        seeds
    }

    /// The inputs that once violated a property.
    pub fn failed_inputs(&self) -> Vec<Vec<u8>> {
        read_files(&format!("fuzz/failed/{}", self.name), "")
    }

    /// Writes the seeds into the folder that cargo-fuzz passes to libFuzzer.
    #[allow(dead_code)] // only the fuzzers call it
    pub fn write_corpus(&self) {
        let corpus = tests_folder().join("fuzz/corpus").join(self.name);
        fs::create_dir_all(&corpus).unwrap();
        for (number, seed) in self.seeds().iter().enumerate() {
            fs::write(corpus.join(format!("seed-{number}")), seed).unwrap();
        }
    }
}

/// Locates the repository's `tests` folder, whether this file is compiled as part of the `it`
/// tests or of the fuzzers' own crate.
fn tests_folder() -> PathBuf {
    let crate_root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut candidates = crate_root.ancestors().map(|folder| folder.join("tests"));
    candidates.find(|tests| tests.is_dir()).unwrap()
}

/// Reads the files at or below `path` whose names end with `suffix`, ordered by path. `path` is
/// relative to the `tests` folder.
fn read_files(path: &str, suffix: &str) -> Vec<Vec<u8>> {
    let entries = ignore::WalkBuilder::new(tests_folder().join(path))
        .standard_filters(false)
        .sort_by_file_path(Ord::cmp)
        .build();
    let paths = entries.flatten().map(ignore::DirEntry::into_path);
    paths
        .filter(|path| path.is_file() && path.to_string_lossy().ends_with(suffix))
        .map(|path| fs::read(path).unwrap())
        .collect()
}

/// Parses `input` as the file at `path`. Returns `None` if it can't be decoded as text.
fn parse_file(path: &str, input: &[u8]) -> Option<Arc<ConfigFile>> {
    let source = Source::from_bytes(input).ok()?;
    Some(ConfigFile::parse(Path::new(path).into(), source).into())
}

/// Derives a number below `bound` from a hash of the input, for reproducible choices such as where
/// to truncate it.
fn pick_below(bound: usize, input: &[u8]) -> usize {
    let mix = |hash: usize, byte: &u8| hash.wrapping_mul(31).wrapping_add(usize::from(*byte));
    input.iter().fold(0, mix) % bound
}
