//! Compares the speed of splitting files into blocks with that of parsing them with `hcl-edit`.
//!
//! Reads the directory in `GANTRYCD_HCL_CORPUS`, or repeats the files in `tests/hcl` if it is not set.
//! Skips files that `hcl-edit` refuses, because it stops at the first error.

use std::hint::black_box;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use gantrycd_base::text::Source;
use gantrycd_language::syntax::HclFile;
use hcl::edit::parser::parse_body;

static CORPUS: LazyLock<Vec<Source>> = LazyLock::new(|| {
    let own = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/hcl");
    let root = std::env::var_os("GANTRYCD_HCL_CORPUS").map_or(own.into(), PathBuf::from);
    let mut walk = ignore::WalkBuilder::new(root);
    let files: Vec<Source> = walk
        .standard_filters(false)
        .build()
        .flatten()
        .filter(|it| it.path().extension().is_some_and(|it| it == "tf"))
        .filter_map(|it| Source::from_bytes(&std::fs::read(it.path()).ok()?).ok())
        .filter(|it| parse_body(it.text()).is_ok())
        .collect();
    let bytes = size(&files).max(1);
    let times = 1_000_000_usize.div_ceil(bytes);
    files
        .iter()
        .cycle()
        .take(files.len() * times)
        .cloned()
        .collect()
});

fn size(files: &[Source]) -> usize {
    files.iter().map(|it| it.text().len()).sum()
}

/// Prints the best speed of several rounds for both, and for the search for comments.
fn main() {
    let best = |work: &dyn Fn()| {
        let rounds = (0..7).map(|_| {
            let start = Instant::now();
            work();
            start.elapsed()
        });
        rounds.min().unwrap_or(Duration::MAX).as_secs_f64()
    };
    let bytes = size(&CORPUS) as f64;
    let split = best(&|| {
        CORPUS
            .iter()
            .for_each(|it| drop(HclFile::from_source(it.clone())))
    });
    let parse = best(&|| CORPUS.iter().for_each(|it| drop(parse_body(it.text()))));
    let files = Vec::from_iter(CORPUS.iter().cloned().map(HclFile::from_source));
    let comments = best(&|| {
        for file in &files {
            black_box(file.comments().len());
        }
    });
    println!(
        "{:.1} MB in {} files: split {:.0} MB/s, parse {:.0} MB/s, ratio {:.1}; comments {:.0} MB/s",
        bytes / 1e6,
        CORPUS.len(),
        bytes / split / 1e6,
        bytes / parse / 1e6,
        parse / split,
        bytes / comments / 1e6,
    );
}
