//! Finds and installs the editors and other tools that tests drive, and provides helpers for
//! running commands, waiting, and scaling tests down for a quick run.
//!
//! Tools that are available from a package registry are installed under the target directory.
//! Everything else must already be present, and `.ci/full` installs it on Debian.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use super::paths;

/// Fails unless these Debian packages, or equivalent programs from another source, are installed.
#[track_caller]
pub fn require(packages: &[&str]) {
    for package in packages {
        assert!(is_installed(package), "this test needs {package}");
    }
}

/// Setting this environment variable to `1` makes tests use all their inputs instead of a sample,
/// and checks recorded output against the real tools. `.ci/full` sets it.
const SLOW_TESTS: &str = "GANTRYCD_SLOW_TESTS";

pub fn are_slow_tests_on() -> bool {
    std::env::var_os(SLOW_TESTS).is_some_and(|value| value == "1")
}

/// Chooses a test's size: `full` if the slow tests are on, and `small` otherwise.
pub fn full_or<T>(full: T, small: T) -> T {
    if are_slow_tests_on() { full } else { small }
}

/// Whether to test the input called `name`. This selects about one in `count` inputs, or all of
/// them if the slow tests are on. It depends only on the name, so adding an input doesn't change
/// the rest of the sample.
pub fn is_sampled(name: &str, count: u32) -> bool {
    are_slow_tests_on() || crc32fast::hash(name.as_bytes()).is_multiple_of(count)
}

/// Whether the program or file that tests need from a Debian package is available.
fn is_installed(package: &str) -> bool {
    match package {
        "binutils" => find_program(&["strip"]).is_some(),
        "chromium" => chromium().is_some(),
        // Editor plugins are detected by loading them.
        "elpa-eglot" => {
            let load = "(progn (require 'package) (package-initialize) (require 'eglot))";
            succeeds("emacs", &["--batch", "--eval", load])
        }
        "emacs-nox" => find_program(&["emacs"]).is_some(),
        "fonts-dejavu-core" => Path::new("/usr/share/fonts").exists(),
        "libkrb5-dev" => Path::new("/usr/include/krb5.h").exists(),
        // The tests need Node.js 26 or later.
        "nodejs" => succeeds(
            "node",
            &[
                "-e",
                "process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)",
            ],
        ),
        "postgresql" => postgresql().is_some(),
        "python3-venv" => succeeds("python3", &["-c", "import ensurepip, venv"]),
        "vim-ale" => {
            let load = "try | packadd ale | catch | cquit | endtry";
            succeeds(
                "vim",
                &[
                    "-N",
                    "-u",
                    "NONE",
                    "-es",
                    "--not-a-term",
                    "-c",
                    load,
                    "-c",
                    "qall!",
                ],
            )
        }
        "vim-nox" => find_program(&["vim"]).is_some(),
        program => find_program(&[program]).is_some(),
    }
}

fn succeeds(program: &str, arguments: &[&str]) -> bool {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    command.output().is_ok_and(|it| it.status.success())
}

/// Returns the first program on the `PATH` with one of these names.
fn find_program(names: &[&str]) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    let files =
        std::env::split_paths(&path).flat_map(|it| names.iter().map(move |name| it.join(name)));
    files.into_iter().find(|it| it.is_file())
}

/// Returns the path of Chromium or Chrome, if either is installed.
pub fn chromium() -> Option<PathBuf> {
    find_program(&["chromium", "chromium-browser", "google-chrome"])
}

/// Returns the `bin` directory of the newest PostgreSQL installation.
pub fn postgresql() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").ok()?.flatten();
    let directories = versions.map(|it| it.path().join("bin"));
    directories.filter(|it| it.join("initdb").is_file()).max()
}

/// Returns the directory to install `tool` in, and a lock file that keeps parallel tests out until
/// it is dropped.
pub fn install_directory(tool: &str) -> (PathBuf, File) {
    let target = paths::target();
    let directory = target.join("editors").join(tool);
    fs::create_dir_all(&directory).unwrap();
    let lock = File::create(directory.join("lock")).unwrap();
    lock.lock().unwrap();
    (directory, lock)
}

/// Installs `program` from a Debian 13 package, and returns a script that starts it. `variable` is
/// an environment variable that the program needs, as `NAME=path/in/the/package`.
pub fn from_debian_13(package: &str, program: &str, variable: &str) -> PathBuf {
    let (_, _lock) = install_directory("debian-13");
    let mut script = Command::new(paths::repository().join(".ci/debian-13"));
    run(script.args([package, program, variable])).trim().into()
}

/// Runs a command, and returns its standard output. Panics with all of its output if it fails.
pub fn run(command: &mut Command) -> String {
    let output = command
        .output()
        .unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into_owned());
    assert!(
        output.status.success(),
        "{command:?}: {}\n{stdout}{stderr}",
        output.status
    );
    stdout
}

/// Polls until `is_met` returns true. `condition` describes it in the panic message if that takes
/// five minutes, a deadline that only serves to stop a hung test.
#[track_caller]
pub fn wait_until(condition: &str, mut is_met: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(300);
    while !is_met() {
        assert!(
            Instant::now() < deadline,
            "timed out waiting until {condition}"
        );
        thread::sleep(Duration::from_millis(10));
    }
}

/// Sleeps until all existing files are old enough for gantrycd-ls to cache. It skips files that
/// changed in the last two seconds, and a test can't backdate their `ctime`.
pub fn wait_until_cacheable() {
    thread::sleep(Duration::from_millis(2100));
}

/// Waits for a process to exit, killing it if it is still running at `deadline`.
pub fn wait_or_kill(process: &mut Child, deadline: Instant) -> ExitStatus {
    loop {
        if let Some(status) = process.try_wait().unwrap() {
            return status;
        }
        if Instant::now() > deadline {
            process.kill().unwrap();
            return process.wait().unwrap();
        }
        thread::sleep(Duration::from_millis(10));
    }
}
