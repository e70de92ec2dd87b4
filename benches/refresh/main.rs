//! Measures how long it takes to get from a fresh clone to a result, by running `refresh --all` and
//! `check` on 200 stacks with state in S3. Times are reported relative to an `rclone copy` of the
//! bucket.
//!
//! The second run uses a new checkout and a new copy of the binary, but restores `.gantrycd` and
//! the user's cache from the first run, as a CI pipeline would. The benchmark accepts `--binary`
//! and `--keep`, and fails if the findings differ from those with local state.

mod bucket;
#[path = "../generate/mod.rs"]
mod generate;
#[path = "../options/mod.rs"]
mod options;

use std::path::Path;
use std::process::{Command, Output};
use std::time::{Duration, Instant};
use std::{env, fs, io};

use bucket::Bucket;
use generate::Shape;
use options::Options;
use serde_json::Value;

const FIRST_GOAL: f64 = 1.5;
const SECOND_GOAL: f64 = 0.5;

const CHECK: [&str; 3] = ["check", "--format", "json"];

/// The directories that a pipeline restores, relative to that of the job.
const RESTORED: [&str; 2] = ["clone/.gantrycd", ".cache/gantrycd-ls"];

fn main() -> io::Result<()> {
    let Some(rclone) = bucket::find_rclone() else {
        println!("skipped: run `.ci/install-programs` to install rclone");
        return Ok(());
    };
    // `cargo test` runs it without `--bench`, only to see that it works.
    let is_bench = env::args().any(|it| it == "--bench");
    let (stacks, rounds) = if is_bench { (200, 5) } else { (20, 1) };
    let options = Options::read();
    let directory = tempfile::Builder::new()
        .prefix("gantrycd-ls-refresh-")
        .disable_cleanup(options.keep)
        .tempdir()?;
    let root = directory.path();
    let (origin, disk) = (root.join("origin"), root.join("disk"));
    let shape = Shape {
        state_bytes: 500_000,
        ..Shape::with_stacks(stacks)
    };
    println!("{stacks} stacks, {}", generate::generate(&origin, shape)?);
    let mut local = Command::new(&options.binary);
    local
        .args(CHECK)
        .current_dir(&origin)
        .env("GANTRYCD_LS_NO_CACHE", "1");
    let pipeline = Pipeline {
        root,
        binary: &options.binary,
        findings: list_findings(&local.output()?)?,
        states: bucket::move_states(&origin, &disk)?,
        bucket: Bucket::serve(rclone, &disk)?,
    };
    let (mut copies, mut firsts, mut seconds) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..rounds {
        copies.push(pipeline.time_copy()?);
        firsts.push(pipeline.time_job(&[])?);
        seconds.push(pipeline.time_job(&RESTORED)?);
    }
    copies.sort();
    let copy = copies[rounds / 2];
    println!("  {copy:>9.1?}  rclone copy --transfers 16 (medians of {rounds} rounds)");
    for (name, mut times, goal) in [
        ("first", firsts, FIRST_GOAL),
        ("second", seconds, SECOND_GOAL),
    ] {
        times.sort_by_key(|(refresh, check)| *refresh + *check);
        let (refresh, check) = times[rounds / 2];
        let (sum, ratio) = (refresh + check, (refresh + check).div_duration_f64(copy));
        println!("  {sum:>9.1?}  {name} run: {ratio:.2} times that (goal: {goal})");
        println!("             refresh {refresh:.1?}, check {check:.1?}");
    }
    Ok(())
}

struct Pipeline<'a> {
    root: &'a Path,
    binary: &'a Path,
    findings: Vec<String>,
    states: usize,
    bucket: Bucket,
}

impl Pipeline<'_> {
    fn time_copy(&self) -> io::Result<Duration> {
        let directory = tempfile::tempdir_in(self.root)?;
        flush_disk()?;
        let (output, duration) = time(&mut self.bucket.copy_command(directory.path()))?;
        assert!(output.status.success(), "{output:?}");
        Ok(duration)
    }

    /// The times of `refresh` and `check`. The job gets the `restored` directories of the last one.
    fn time_job(&self, restored: &[&str]) -> io::Result<(Duration, Duration)> {
        let (job, last) = (self.root.join("job"), self.root.join("last-job"));
        _ = fs::remove_dir_all(&last);
        _ = fs::rename(&job, &last);
        copy_directory(&self.root.join("origin"), &job.join("clone"))?;
        for path in restored.iter().filter(|path| last.join(path).exists()) {
            copy_directory(&last.join(path), &job.join(path))?;
        }
        let program = job.join("gantrycd-ls");
        fs::copy(self.binary, &program)?;
        flush_disk()?;
        let run = |arguments: &[&str]| {
            time(
                self.bucket
                    .client(&program, &job)
                    .args(arguments)
                    .current_dir(job.join("clone")),
            )
        };
        let (refreshed, refresh) = run(&["refresh", "--all"])?;
        let (checked, check) = run(&CHECK)?;
        assert!(refreshed.status.success(), "{refreshed:?}");
        let summary = String::from_utf8_lossy(&refreshed.stdout);
        assert_eq!(
            summary.contains(&format!("({} unchanged)", self.states)),
            !restored.is_empty()
        );
        assert!(
            list_findings(&checked)? == self.findings,
            "the findings differ"
        );
        Ok((refresh, check))
    }
}

/// Otherwise a measured program would wait for the files of the preparation.
fn flush_disk() -> io::Result<()> {
    Command::new("sync").status().map(drop)
}

fn time(command: &mut Command) -> io::Result<(Output, Duration)> {
    let start = Instant::now();
    Ok((command.output()?, start.elapsed()))
}

/// The code and the file of each finding.
fn list_findings(check: &Output) -> io::Result<Vec<String>> {
    let report: Value = serde_json::from_slice(&check.stdout)?;
    let findings = report["findings"].as_array().into_iter().flatten();
    Ok(findings
        .map(|it| format!("{} {}", it["code"], it["path"]))
        .collect())
}

fn copy_directory(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            copy_directory(&entry.path(), &to.join(entry.file_name()))?;
        } else {
            fs::copy(entry.path(), to.join(entry.file_name()))?;
        }
    }
    Ok(())
}
