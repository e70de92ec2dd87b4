//! Compares the speed of our parser with that of `hcl-edit` on the same blocks. The ratio does not
//! depend on the machine.
//!
//! Reads the directory in `GANTRYCD_HCL_CORPUS`, or `tests/` if it is not set.

use std::hint::black_box;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use gantrycd_base::text::Source;
use gantrycd_language::syntax::{BlockId, HclFile};

fn main() {
    // `cargo test` runs it without `--bench`, only to see that it works
    let rounds = if std::env::args().any(|it| it == "--bench") {
        5
    } else {
        1
    };
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let root = std::env::var_os("GANTRYCD_HCL_CORPUS").map_or(own, PathBuf::from);
    let walk = ignore::WalkBuilder::new(root)
        .standard_filters(false)
        .build();
    let files: Vec<HclFile> = walk
        .flatten()
        .filter(|it| it.path().extension().is_some_and(|it| it == "tf"))
        .filter_map(|it| Source::from_bytes(&std::fs::read(it.path()).ok()?).ok())
        .map(HclFile::from_source)
        .collect();
    let blocks: Vec<(&HclFile, BlockId)> = files
        .iter()
        .flat_map(|file| file.blocks().map(move |(id, _)| (file, id)))
        .filter(|(file, id)| {
            hcl::edit::parser::parse_body(file.source().slice(file.block_span(*id))).is_ok()
        })
        .collect();
    let bytes: usize = blocks
        .iter()
        .map(|(file, id)| file.block_span(*id).len())
        .sum();
    let (mut own_time, mut hcl_edit_time) = (Duration::MAX, Duration::MAX);
    for _ in 0..rounds {
        own_time = own_time.min(time(&blocks, |file, id| {
            black_box(file.parse_body(id));
        }));
        hcl_edit_time = hcl_edit_time.min(time(&blocks, |file, id| {
            black_box(
                hcl::edit::parser::parse_body(file.source().slice(file.block_span(id))).is_ok(),
            );
        }));
    }
    let speed = |time: Duration| bytes as f64 / 1e6 / time.as_secs_f64();
    println!("{} blocks, {:.1} MB", blocks.len(), bytes as f64 / 1e6);
    println!("body       {:8.0} MB/s", speed(own_time));
    println!("hcl-edit   {:8.0} MB/s", speed(hcl_edit_time));
    println!("ratio      {:8.2}", speed(own_time) / speed(hcl_edit_time));
}

fn time(blocks: &[(&HclFile, BlockId)], read: impl Fn(&HclFile, BlockId)) -> Duration {
    let start = Instant::now();
    blocks.iter().for_each(|(file, id)| read(file, *id));
    start.elapsed()
}
