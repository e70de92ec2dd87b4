//! Parses the command-line options that several benchmarks share.

#![allow(dead_code)] // each benchmark uses a part of them

use std::path::PathBuf;
use std::time::Duration;

/// `full` in `cargo bench`. `cargo test` checks only the answers, so it takes `small`.
pub fn measured_or<T>(full: T, small: T) -> T {
    let is_measured = std::env::args().any(|argument| argument == "--bench");
    if is_measured { full } else { small }
}

/// `--stacks 100,1000 --keep --seconds 60`.
pub struct Options {
    /// The numbers of stacks of the workspaces to measure.
    pub stacks: Vec<usize>,
    /// Whether to keep the generated workspaces for the next run.
    pub keep: bool,
    /// How long the benchmark types.
    pub typing: Duration,
    /// The build to measure. By default, Cargo builds it.
    pub binary: PathBuf,
    /// Another build of the binary to compare with.
    pub against: Option<PathBuf>,
    /// Whether to compare a server that has a base with one that has none.
    pub base: bool,
}

impl Options {
    /// Reads the command line. Cargo adds `--bench`.
    pub fn read() -> Self {
        let mut options = Self {
            stacks: measured_or(vec![100, 1000], vec![30]),
            keep: false,
            typing: Duration::from_secs(measured_or(10, 1)),
            binary: env!("CARGO_BIN_EXE_gantrycd-ls").into(),
            against: None,
            base: false,
        };
        let mut arguments = std::env::args().skip(1);
        while let Some(argument) = arguments.next() {
            let mut numbers = || -> Vec<usize> {
                let numbers = arguments.next().unwrap_or_default();
                let numbers: Result<_, _> = numbers.split(',').map(str::parse).collect();
                numbers.unwrap_or_else(|_| panic!("{argument} is followed by numbers: 100,1000"))
            };
            match argument.as_str() {
                "--bench" => {}
                "--against" => {
                    options.against = Some(arguments.next().expect("a binary follows").into())
                }
                "--binary" => options.binary = arguments.next().expect("a binary follows").into(),
                "--base" => options.base = true,
                "--keep" => options.keep = true,
                "--stacks" => options.stacks = numbers(),
                "--seconds" => options.typing = Duration::from_secs(numbers()[0] as u64),
                other => {
                    panic!("{other} is no option; see benches/options/mod.rs")
                }
            }
        }
        options
    }
}
