//! Benchmarks `check` on 1,500 stacks that make 9,000 calls to 100 remote module packages. It
//! reports the time relative to running `cat` on the files that `tofu init` would install, the peak
//! memory, and the cost of `--since`.
//!
//! The benchmark needs Git and the OpenTofu that `.ci/install-programs` installs, and accepts
//! `--binary` and `--keep`. It fails if a package is downloaded twice or a result is wrong.

#[allow(dead_code, reason = "another benchmark uses all of it")]
#[path = "../growth/meter.rs"]
mod meter;
#[path = "../options/mod.rs"]
mod options;
mod workspace;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};
use std::{env, fs, io};

use options::Options;
use serde_json::Value;
use workspace::{CALLS_PER_STACK, Written};

static OPTIONS: LazyLock<Options> = LazyLock::new(Options::read);

const TIME_GOAL: f64 = 5.0;
const MEGABYTES_GOAL: f64 = 400.0;
const SINCE_GOAL: f64 = 2.2;

const CHECK: &[&str] = &["check", "--format", "json"];
const CHECK_SINCE: &[&str] = &["check", "--format", "json", "--since", "HEAD"];

/// One command line has no room for all paths.
const FILES_PER_CAT: usize = 10_000;

fn main() -> io::Result<ExitCode> {
    if let Some(result) = meter::run_as_meter() {
        return result;
    }
    let Some(tofu) = find_opentofu() else {
        println!("skipped: run `.ci/install-programs` to install OpenTofu");
        return Ok(ExitCode::SUCCESS);
    };
    // `cargo test` runs it without `--bench`, only to see that it works.
    let is_bench = env::args().any(|it| it == "--bench");
    let (stacks, packages, rounds) = if is_bench { (1_500, 100, 5) } else { (4, 3, 1) };
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join("modules");
    let written = workspace::write_all(&root, stacks, packages)?;
    let (calls, files) = (stacks * CALLS_PER_STACK, written.installed_files.len());
    println!("{stacks} stacks, {calls} calls of {packages} packages, {files} files after `init`");
    assert_eq!(download(&root, &written.workspace, &tofu)?, packages);
    assert_eq!(download(&root, &written.workspace, &tofu)?, 0);
    for (arguments, expected) in [
        (CHECK, &[][..]),
        (CHECK_SINCE, &["breaks-reader", "data-loss"]),
    ] {
        measure_memory(&written.workspace, arguments, expected)?;
    }
    measure_times(&root, &written, rounds)?;
    if !OPTIONS.keep {
        fs::remove_dir_all(root)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// The directory with the program.
fn find_opentofu() -> Option<PathBuf> {
    let default = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("programs");
    let programs = env::var_os("GANTRYCD_PROGRAMS").map_or(default, PathBuf::from);
    let installed = fs::read_dir(programs).ok()?.flatten();
    let mut directories = installed.map(|entry| entry.path().join("bin"));
    directories.find(|directory| directory.join("tofu").is_file())
}

/// Runs `refresh --modules`, and returns how often git has cloned.
fn download(root: &Path, workspace: &Path, tofu: &Path) -> io::Result<usize> {
    let trace = root.join("git.log");
    fs::write(&trace, "")?;
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths([tofu.into()].into_iter().chain(env::split_paths(&path)));
    let mut command = product(workspace, &["refresh", "--modules"]);
    command.env("PATH", path.map_err(io::Error::other)?);
    command
        .env("GIT_TRACE", &trace)
        .env("GIT_ALLOW_PROTOCOL", "file");
    let start = Instant::now();
    let output = command.output()?;
    assert!(output.status.success(), "{output:?}");
    let summary = String::from_utf8_lossy(&output.stdout);
    println!("  {:>9.1?}  {}", start.elapsed(), summary.trim());
    Ok(fs::read_to_string(trace)?
        .matches("built-in: git clone")
        .count())
}

fn product(workspace: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(&OPTIONS.binary);
    command.args(arguments).current_dir(workspace);
    command.env("GANTRYCD_LS_NO_CACHE", "1");
    command
}

/// `expected` has the codes of the findings.
fn measure_memory(workspace: &Path, arguments: &[&str], expected: &[&str]) -> io::Result<()> {
    let run = |mut command: Command| command.args(arguments).current_dir(workspace).output();
    let (output, cost) = meter::measure(&OPTIONS.binary, run)?;
    let report: Value = serde_json::from_slice(&output?.stdout)?;
    let findings = report["findings"].as_array().into_iter().flatten();
    assert_eq!(Vec::from_iter(findings.map(|it| &it["code"])), expected);
    let coverage = &report["summary"]["coverage"];
    assert!(!coverage.to_string().contains("module-not"), "{coverage}");
    let (megabytes, command) = (cost.megabytes, arguments.join(" "));
    let compared = &coverage["compared"];
    println!("  {megabytes:>6.0} MB  `{command}`, {compared} resources (goal: {MEGABYTES_GOAL})");
    Ok(())
}

fn measure_times(root: &Path, written: &Written, rounds: usize) -> io::Result<()> {
    let cat = written.installed_files.chunks(FILES_PER_CAT).map(|files| {
        let mut cat = Command::new("cat");
        cat.args(files).current_dir(root);
        cat
    });
    let mut steps = [
        cat.collect(),
        vec![product(&written.workspace, CHECK)],
        vec![product(&written.workspace, CHECK_SINCE)],
    ];
    let mut best = [Duration::MAX; 3];
    for _ in 0..rounds {
        for (commands, best) in steps.iter_mut().zip(&mut best) {
            let start = Instant::now();
            for command in commands {
                command
                    .stdout(Stdio::null())
                    .stderr(Stdio::null())
                    .status()?;
            }
            *best = start.elapsed().min(*best);
        }
    }
    let [cat, check, since] = best;
    println!("  {cat:>9.1?}  cat");
    let ratio = check.div_duration_f64(cat);
    println!("  {check:>9.1?}  check: {ratio:.1} times that (goal: {TIME_GOAL})");
    let ratio = since.div_duration_f64(check);
    println!("  {since:>9.1?}  check --since: {ratio:.2} times a plain check (goal: {SINCE_GOAL})");
    Ok(())
}
