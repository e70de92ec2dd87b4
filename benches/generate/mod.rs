//! Generates a workspace of any size, together with the results that analyzing it should produce.
//!
//! The generator is independent of the product's analysis. It records which object each resource
//! instance manages as it writes the state, and derives the expected results from those records.
//! The same `Shape` always produces the same bytes.
//!
//! Out of every twenty stacks, eighteen deploy to live accounts and two to a developer's emulator.
//! All emulators use the same ARNs, but each has its own realm. The number of dependencies and
//! duplicates per stack doesn't grow with the number of stacks.
//!
//! As in real code, names and tags come from locals and from variables with defaults, and policies
//! build ARNs from them. A few states contain a deposed object that the next apply destroys.

#![allow(dead_code)] // each benchmark uses a part of it

mod blocks;
mod kinds;
mod known;
pub mod pull_requests;
mod random;
pub mod saved_workspace;
mod settled;
mod stack;
mod state;
mod writer;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::{fmt, fs, io};

use kinds::{KINDS, MODULES};
pub use random::Random;
use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use serde::{Deserialize, Serialize};
use stack::{Claim, is_emulator};

/// The number of stacks that share one copy of the local modules.
pub const STACKS_PER_MODULE: usize = 250;

/// The size of a workspace.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    /// The number of stacks. Each is a directory with a state.
    pub stacks: usize,
    /// The number of `.tf` files in each stack, at least 4. Local modules have their own files.
    pub files_per_stack: usize,
    /// The average number of rows in a state, at least 16.
    pub rows_per_stack: usize,
    /// The average size of a state in bytes, at least 2.3 kB for each row.
    pub state_bytes: usize,
    /// The number of queues that two or three stacks manage.
    pub shared_queues: usize,
    /// The size of the largest file in bytes.
    pub largest_file: usize,
    /// Workspaces with different seeds have different names and values.
    pub seed: u64,
    /// Whether it is a workspace in daily use: it has no duplicates, and its stacks pass values on.
    pub is_settled: bool,
}

impl Shape {
    /// A workspace with this number of stacks, each of a typical size.
    pub const fn with_stacks(stacks: usize) -> Self {
        Self {
            stacks,
            files_per_stack: 10,
            rows_per_stack: 200,
            state_bytes: 440_000,
            shared_queues: 2 * stacks,
            largest_file: 300_000,
            seed: 1,
            is_settled: false,
        }
    }

    pub const fn settled(stacks: usize) -> Self {
        Self {
            is_settled: true,
            ..Self::with_stacks(stacks)
        }
    }
}

/// The size of the written workspace, and the results that a reader must find.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Answers {
    /// The number of `.tf` files, with those of local modules.
    pub files: usize,
    /// Their size in bytes.
    pub file_bytes: usize,
    /// The number of rows in all states.
    pub rows: usize,
    /// The size of all states in bytes.
    pub state_bytes: usize,
    /// The number of identities that rows of several stacks claim.
    pub duplicates_across: usize,
    /// The number of identities that several rows of only one stack claim.
    pub duplicates_in_stack: usize,
    /// The number of dependencies between two stacks.
    pub dependencies: usize,
    /// Every finding, sorted.
    pub findings: Vec<Finding>,
    /// The blocks of each identity that several stacks claim.
    pub across: Vec<Vec<FileLine>>,
    /// The path of the largest file.
    pub largest: String,
}

impl fmt::Display for Answers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} files with {:.0} MB, {} rows in {:.0} MB of states, {} findings",
            self.files,
            self.file_bytes as f64 / 1e6,
            self.rows,
            self.state_bytes as f64 / 1e6,
            self.findings.len()
        )
    }
}

/// A line of a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct FileLine {
    /// The path relative to the root, with `/`.
    pub path: String,
    /// Counted from 0.
    pub line: usize,
}

/// An expected finding.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// Its first line.
    pub location: FileLine,
    /// The code of its check.
    pub code: String,
}

/// Facts about a stack, noted while it is written.
#[derive(Default)]
struct Notes {
    stack: usize,
    /// Each claim with its block. `None` for a block in a module.
    claims: Vec<(Claim, Option<FileLine>)>,
    reads: Vec<Claim>,
    findings: Vec<Finding>,
    files: usize,
    file_bytes: usize,
    rows: usize,
    state_bytes: usize,
}

/// Writes a workspace below `root`.
///
/// # Errors
/// A file cannot be written.
pub fn generate(root: &Path, shape: Shape) -> io::Result<Answers> {
    let shared = shared_queues(shape);
    let mut answers = Answers {
        largest: writer::largest(),
        ..Answers::default()
    };
    modules(root, shape, &mut answers)?;
    let stack = |index| writer::write(root, shape, &shared, index);
    let notes: io::Result<Vec<_>> = (0..shape.stacks).into_par_iter().map(stack).collect();
    answers.compute(notes?);
    if shape.is_settled {
        settled::write_module(root)?;
    }
    fs::write(root.join("gantrycd.hcl"), WORKSPACE_FILE)?;
    Ok(answers)
}

const WORKSPACE_FILE: &str = "checks {\n  lonely-realm = \"hint\"\n}\n";

/// The stacks that manage each of the shared queues. They are among the same hundred, so the first
/// hundred stacks are equal in all larger workspaces.
fn shared_queues(shape: Shape) -> Vec<BTreeSet<usize>> {
    let mut random = Random::new(shape.seed);
    let mut shared = vec![BTreeSet::new(); shape.shared_queues];
    for (queue, stacks) in shared.iter_mut().enumerate() {
        let hundred = queue * shape.stacks / shape.shared_queues / 100;
        let end = shape.stacks.min(100 * (hundred + 1));
        let live = Vec::from_iter((end.saturating_sub(100)..end).filter(|it| !is_emulator(*it)));
        let members = 2 + random.below(2);
        while stacks.len() < members {
            stacks.insert(live[random.below(live.len())]);
        }
    }
    shared
}

/// Writes the local modules, one copy for each [`STACKS_PER_MODULE`] stacks.
fn modules(root: &Path, shape: Shape, answers: &mut Answers) -> io::Result<()> {
    let mut random = Random::new(shape.seed);
    for version in 0..shape.stacks.div_ceil(STACKS_PER_MODULE) {
        for (module, kinds) in MODULES {
            let mut main = String::new();
            for kind in kinds {
                let kind = &KINDS[*kind];
                let tags = kind
                    .taggable
                    .then(|| "merge(var.tags, { Name = var.name })".to_owned());
                main += &blocks::bare_resource(&mut random, kind, "this", "", "${var.name}", tags);
            }
            let directory = root.join(format!("modules/v{version}/{module}"));
            fs::create_dir_all(&directory)?;
            for (name, text) in [
                ("main.tf", main.trim_end()),
                ("variables.tf", blocks::MODULE_INPUTS),
            ] {
                answers.files += 1;
                answers.file_bytes += text.len();
                fs::write(directory.join(name), text)?;
            }
        }
    }
    Ok(())
}

impl Answers {
    fn compute(&mut self, notes: Vec<Notes>) {
        let mut claims: HashMap<Claim, BTreeMap<usize, Vec<Option<FileLine>>>> = HashMap::new();
        let mut reads = Vec::new();
        for mut notes in notes {
            self.files += notes.files;
            self.file_bytes += notes.file_bytes;
            self.rows += notes.rows;
            self.state_bytes += notes.state_bytes;
            self.findings.append(&mut notes.findings);
            for (claim, location) in notes.claims {
                let stacks = claims.entry(claim).or_default();
                stacks.entry(notes.stack).or_default().push(location);
            }
            reads.extend(notes.reads.into_iter().map(|it| (notes.stack, it)));
        }
        let dependencies = |(reader, claim): &(usize, Claim)| -> usize {
            let owners = claims.get(claim).into_iter().flatten();
            let others = owners.filter(|(stack, _)| *stack != reader);
            others.map(|(_, rows)| rows.len()).sum()
        };
        self.dependencies = reads.iter().map(dependencies).sum();
        for stacks in claims.values() {
            let code = match stacks.values().map(Vec::len).sum::<usize>() {
                0 | 1 => continue,
                _ if stacks.len() > 1 => "duplicate-identity",
                _ => "duplicate-in-stack",
            };
            let locations = stacks.values().flatten().cloned();
            let locations: BTreeSet<_> = locations
                .map(|it| it.expect("modules have names of their own"))
                .collect();
            self.findings
                .extend(locations.iter().map(|location| Finding {
                    location: location.clone(),
                    code: code.into(),
                }));
            match stacks.len() {
                1 => self.duplicates_in_stack += 1,
                _ => self.across.push(locations.into_iter().collect()),
            }
        }
        // A duplicate replaces the note of its block.
        let duplicates = BTreeSet::from_iter(self.across.iter().flatten());
        self.findings.retain(|it| {
            it.code != "declaration-does-not-reach" || !duplicates.contains(&it.location)
        });
        self.duplicates_across = self.across.len();
        self.across.sort();
        self.findings.sort();
    }
}
