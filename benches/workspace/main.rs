//! Benchmarks `check` on large workspaces, both in full and with `--since` for typical pull
//! requests. Times are reported relative to running `cat` on the same files.
//!
//! Run it with `cargo bench --bench workspace -- --stacks
//! 1000,10000`, where `--stacks` lists the workspace sizes. `--keep` keeps the workspaces for the next run, and `--against
//! BINARY` also measures another build. The benchmark fails if a finding is missing or wrong, or if
//! the cache changes the output.

mod answers;
#[path = "../generate/mod.rs"]
mod generate;
#[path = "../options/mod.rs"]
mod options;

use std::io;
use std::path::Path;
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use generate::Shape;
use generate::pull_requests::{PullRequest, commit_all, copy_cache, read_stat};
use generate::saved_workspace::SavedWorkspace;
use options::{Options, measured_or};

const ROUNDS: usize = 3;

struct Run {
    name: String,
    time: Duration,
    output: Output,
}

fn main() -> io::Result<()> {
    let options = Options::read();
    let programs = Vec::from_iter([&options.binary].into_iter().chain(&options.against));
    for shape in options
        .stacks
        .iter()
        .flat_map(|&it| [Shape::settled(it), Shape::with_stacks(it)])
    {
        let workspace = SavedWorkspace::new(shape, options.keep)?;
        println!("{} stacks: {}", shape.stacks, workspace.answers);
        if shape.is_settled {
            commit_all(workspace.root())?;
        }
        let (mut cat, mut rounds) = (
            Vec::new(),
            Vec::from_iter(programs.iter().map(|_| Vec::new())),
        );
        // The programs take turns, so a busy machine slows all alike.
        for _ in 0..measured_or(ROUNDS, 1) {
            cat.push(workspace.time_cat()?);
            for (program, rounds) in programs.iter().zip(&mut rounds) {
                rounds.push(run_round(&workspace, shape, program)?);
            }
        }
        answers::compare(
            &serde_json::from_slice(&rounds[0][0][0].output.stdout)?,
            &workspace.answers,
        );
        let cat = median(cat);
        println!("  {cat:>9.2?}  cat");
        for (program, rounds) in programs.iter().zip(&rounds) {
            println!("  {}", program.display());
            print_runs(rounds, cat);
        }
    }
    Ok(())
}

fn run_round(workspace: &SavedWorkspace, shape: Shape, program: &Path) -> io::Result<Vec<Run>> {
    let check = |name: &str, cache: &Path, arguments: &[&str]| {
        let mut command = Command::new(program);
        command
            .args(["check", "--stats"])
            .args(arguments)
            .arg(workspace.root());
        let start = Instant::now();
        let output = command.env("XDG_CACHE_HOME", cache).output()?;
        io::Result::Ok(Run {
            name: name.to_owned(),
            time: start.elapsed(),
            output,
        })
    };
    let (base, json) = (workspace.beside("cache")?, ["--format", "json"]);
    let mut runs = vec![
        check("first check", &base, &json)?,
        check("second check", &base, &json)?,
    ];
    assert!(
        runs[0].output.stdout == runs[1].output.stdout,
        "the cache changes the output"
    );
    if !shape.is_settled {
        runs.push(check("second check, as text", &base, &[])?);
        return Ok(runs);
    }
    for request in PullRequest::ALL {
        let (cache, _restored) = (
            workspace.beside("restored")?,
            request.apply(workspace.root())?,
        );
        copy_cache(&base, &cache)?;
        let run = check(&format!("{request:?}"), &cache, &["--since", "HEAD"])?;
        assert_eq!(
            run.output.status.code(),
            Some(request.is_harmful().into()),
            "{request:?}"
        );
        runs.push(run);
    }
    Ok(runs)
}

fn print_runs(rounds: &[Vec<Run>], cat: Duration) {
    for (position, Run { name, output, .. }) in rounds[0].iter().enumerate() {
        let time = median(rounds.iter().map(|runs| runs[position].time).collect());
        let ratio = time.div_duration_f64(cat);
        let [plans, steps, megabytes] = ["plans", "evaluation steps", "peak memory"]
            .map(|it| read_stat(&output.stderr, it).unwrap_or(f64::NAN));
        println!(
            "  {time:>9.2?}  {name}: {ratio:.1} × cat, {plans} plans, {steps} steps, \
             {megabytes:.0} MB"
        );
    }
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}
