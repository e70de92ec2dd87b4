//! Measures `check --format json` on a large workspace, as ratios to `cat` of the same files, and its
//! peak memory.
//!
//! `cargo bench --bench workspace -- --stacks 1000,10000` sets the numbers of stacks. `--keep` keeps the
//! workspaces for the next run. `--against BINARY` measures another build too. The benchmark fails if a
//! finding is missing or wrong, or if the cache changes the output.

mod answers;
#[path = "../generate/mod.rs"]
mod generate;
#[path = "../options/mod.rs"]
mod options;

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io};

use generate::Shape;
use generate::saved_workspace::{Restored, SavedWorkspace};
use options::Options;

/// The runs of one round, each with its goal as a ratio to `cat`.
const RUNS: [(&str, f64); 5] = [
    ("without a cache", 5.5),
    ("first check", 5.5),
    ("second check, nothing changed", 1.0),
    ("second check, one stack edited", 1.0),
    ("as text, without a cache", 5.5),
];

const MEGABYTES_GOAL: f64 = 200.0;

const ROUNDS: usize = 5;

/// The time and the peak memory of one run.
#[derive(Clone, Copy)]
struct Cost {
    time: Duration,
    megabytes: f64,
}

fn main() -> io::Result<()> {
    let options = Options::read();
    let programs = Vec::from_iter([&options.binary].into_iter().chain(&options.against));
    let mut smallest: Option<(usize, Cost)> = None;
    for &stacks in &options.stacks {
        let workspace = SavedWorkspace::new(Shape::with_stacks(stacks), options.keep)?;
        println!("{stacks} stacks: {}", workspace.answers);
        verify(&workspace, &options.binary)?;
        let (mut cat, mut rounds) = (Vec::new(), vec![Vec::new(); programs.len()]);
        // The programs take turns, so a busy machine slows all alike.
        for _ in 0..ROUNDS {
            cat.push(workspace.time_cat()?);
            for (program, rounds) in programs.iter().zip(&mut rounds) {
                rounds.push(run_round(&workspace, program)?);
            }
        }
        let cat = median(cat);
        println!("  {cat:>9.1?}  cat");
        for (program, rounds) in programs.iter().zip(&rounds) {
            println!("  {}", program.display());
            for (run, (name, goal)) in RUNS.into_iter().enumerate() {
                let Cost { time, megabytes } = median_cost(rounds, run);
                let ratio = time.div_duration_f64(cat);
                println!(
                    "  {time:>9.1?}  {name}: {ratio:.2} × cat (goal: {goal}), {megabytes:.0} MB \
                     (goal for 1000 stacks: {MEGABYTES_GOAL})"
                );
            }
        }
        if let [own, other] = &rounds[..] {
            for (run, (name, _)) in RUNS.into_iter().enumerate() {
                let [own, other] = [own, other].map(|it| median_cost(it, run).time);
                println!(
                    "  {name}: {:.3} × the other build",
                    own.div_duration_f64(other)
                );
            }
        }
        let first = median_cost(&rounds[0], 1);
        let (fewer, cost) = *smallest.get_or_insert((stacks, first));
        if fewer != stacks {
            println!(
                "  first check ÷ that of {fewer} stacks: {:.1} × the time, {:.1} × the memory",
                first.time.div_duration_f64(cost.time),
                first.megabytes / cost.megabytes
            );
        }
    }
    Ok(())
}

/// Compares the findings with the known ones, and the cached output with the fresh one.
fn verify(workspace: &SavedWorkspace, program: &Path) -> io::Result<()> {
    let cache = workspace.beside("cache")?;
    let print =
        |cache| Ok::<_, io::Error>(check(workspace, program, "json", cache).output()?.stdout);
    let fresh = print(None)?;
    answers::compare(&serde_json::from_slice(&fresh)?, &workspace.answers);
    for run in ["first", "second"] {
        assert!(print(Some(&cache))? == fresh, "the {run} output differs");
    }
    let _restored = edit_one_stack(workspace)?;
    let edited = print(None)?;
    assert!(edited != fresh, "the edit moves no finding");
    assert!(print(Some(&cache))? == edited, "the edit is not noticed");
    Ok(())
}

/// The costs of [`RUNS`].
fn run_round(workspace: &SavedWorkspace, program: &Path) -> io::Result<[Cost; 5]> {
    let cache = workspace.beside("cache")?;
    let run = |cache| measure(check(workspace, program, "json", cache));
    let [uncached, first, second] = [run(None)?, run(Some(&cache))?, run(Some(&cache))?];
    let _restored = edit_one_stack(workspace)?;
    Ok([
        uncached,
        first,
        second,
        run(Some(&cache))?,
        measure(check(workspace, program, "text", None))?,
    ])
}

/// Adds a resource above a duplicate.
fn edit_one_stack(workspace: &SavedWorkspace) -> io::Result<Restored> {
    let path = workspace.root().join(&workspace.answers.across[0][0].path);
    let restored = Restored::new(path.clone());
    let block = "resource \"aws_sqs_queue\" \"added\" {\n  name = \"added\"\n}\n\n";
    fs::write(&path, block.to_owned() + &fs::read_to_string(&path)?)?;
    Ok(restored)
}

fn check(
    workspace: &SavedWorkspace,
    program: &Path,
    format: &str,
    cache: Option<&Path>,
) -> Command {
    let mut command = Command::new(program);
    command.args(["check", "--format", format, "--stats"]);
    command.arg(workspace.root());
    match cache {
        Some(cache) => command.env("XDG_CACHE_HOME", cache),
        None => command.env("GANTRYCD_LS_NO_CACHE", "1"),
    };
    command
}

fn measure(mut check: Command) -> io::Result<Cost> {
    let start = Instant::now();
    let output = check.stdout(Stdio::null()).output()?;
    let time = start.elapsed();
    assert_eq!(output.status.code(), Some(1), "the workspace has errors");
    let stats = String::from_utf8_lossy(&output.stderr);
    let peak = stats.lines().find_map(|it| it.strip_prefix("peak memory"));
    let megabytes = peak.and_then(|it| it.trim_end_matches("MB").trim().parse().ok());
    Ok(Cost {
        time,
        megabytes: megabytes.unwrap_or(f64::NAN),
    })
}

fn median_cost(rounds: &[[Cost; 5]], run: usize) -> Cost {
    let costs = rounds.iter().map(|round| round[run]);
    Cost {
        time: median(costs.clone().map(|cost| cost.time).collect()),
        megabytes: costs.map(|cost| cost.megabytes).fold(f64::NAN, f64::max),
    }
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}
