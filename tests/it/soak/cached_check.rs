//! Tests that `check` prints exactly the same output with and without its cache as files change.
//!
//! The files of a small workspace each have several versions, and every step switches one file to
//! another version. For example, `reads-file/name.txt`, from which a stack reads its bucket name,
//! is first missing, then contains `logs`, and then `more`.
//!
//! The test first goes through all versions in order, and then picks them at random.
//! `GANTRYCD_SOAK_CHECKS` sets the number of random steps.

mod versions;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_support::tools::wait_until_cacheable;
use versions::{EMPTY_STACKS, FIXED_FILES, Version, changing_files, state};

use crate::soak::generate::Random;
use crate::soak::number_from_environment;

/// The result of a cached run of `check`.
struct CachedRun {
    output: String,
    /// How many stacks were *planned*: their next apply was predicted, not read from the cache.
    stacks_planned: usize,
}

/// A temporary directory that holds the workspace and the user's cache.
struct Workspace(tempfile::TempDir);

impl Workspace {
    fn root(&self) -> PathBuf {
        self.0.path().join("workspace")
    }

    /// Switches a file to `version`. All versions get the same modification time, as if `cp -p` had
    /// restored them.
    fn write(&self, file: &str, version: &Version) {
        let path = self.root().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        if path.is_symlink() || matches!(version, Version::Missing | Version::Link(_)) {
            _ = fs::remove_file(&path);
        }
        match version {
            Version::Missing => {}
            Version::Link(target) => link(target, &path),
            Version::Text(text) => {
                fs::write(&path, text).unwrap();
                let file = File::options().write(true).open(path).unwrap();
                let time = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
                file.set_modified(time).unwrap();
            }
        }
    }

    /// Runs `check` with and without the cache, and asserts that the output is the same. `step`
    /// describes the last change, for failure messages.
    fn compare(&self, format: &str, step: &str) -> CachedRun {
        let cached = check(&self.root(), Some(&self.0.path().join("cache")), format);
        let fresh = check(&self.root(), None, format);
        let [cached_text, text] = [&cached, &fresh].map(|it| String::from_utf8_lossy(&it.stdout));
        assert_eq!(cached_text, text, "{step}");
        // The workspace always has at least one error.
        assert_eq!(cached.status.code(), Some(1), "{step}: {cached:?}");
        let stats = String::from_utf8_lossy(&cached.stderr);
        let planned = stats
            .lines()
            .find_map(|it| it.strip_prefix("stacks planned"));
        CachedRun {
            output: text.into_owned(),
            stacks_planned: planned.unwrap().trim().parse().unwrap(),
        }
    }
}

#[cfg(unix)]
fn link(target: &str, path: &Path) {
    std::os::unix::fs::symlink(target, path).unwrap();
}

/// Copies the file instead, because creating a symlink requires a privilege on Windows.
#[cfg(not(unix))]
fn link(target: &str, path: &Path) {
    fs::copy(path.parent().unwrap().join(target), path).unwrap();
}

/// Runs `check --stats` with the given cache directory, or with caching turned off.
pub fn check(root: &Path, cache: Option<&Path>, format: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .args(["check", "--stats", "--format", format])
        .arg(root);
    command.env_remove("GANTRYCD_LS_NO_CACHE");
    match cache {
        Some(cache) => command.env("XDG_CACHE_HOME", cache),
        None => command.env("GANTRYCD_LS_NO_CACHE", "1"),
    };
    command.output().unwrap()
}

#[test]
#[ignore = "slow"]
fn check_prints_the_same_output_with_and_without_the_cache() {
    let (workspace, files) = (Workspace(tempfile::tempdir().unwrap()), changing_files());
    for (file, text) in FIXED_FILES {
        workspace.write(file, &Version::Text((*text).into()));
    }
    // These stacks need a state, even an empty one, or they wouldn't be planned at all.
    for stack in EMPTY_STACKS {
        workspace.write(&format!("{stack}/terraform.tfstate"), &state(stack, &[]));
    }
    for (file, versions) in &files {
        workspace.write(file, &versions[0]);
    }
    // Files that changed in the last two seconds aren't cached, so wait for them to age.
    wait_until_cacheable();
    let first = workspace.compare("json", "first check");
    let (mut last_output, stack_count) = (first.output, first.stacks_planned);
    // With a warm cache, only `a` and `b` are planned again, because they manage the same bucket.
    // This uses the text format, since JSON and SARIF also plan the stacks that quick fixes affect.
    assert_eq!(workspace.compare("text", "second check").stacks_planned, 2);
    workspace.compare("sarif", "third check");

    // Go through the versions in order. Each must change the output, or it couldn't reveal a stale
    // cache.
    let mut without_effect = BTreeSet::new();
    for (file, versions) in &files {
        for (number, version) in versions.iter().enumerate().skip(1) {
            let step = format!("version {number} of {file}");
            workspace.write(file, version);
            let planned = workspace.compare("text", &step).stacks_planned;
            let output = workspace.compare("json", &step).output;
            // These files only affect a few stacks, so the others must come from the cache.
            if ["b/main.tf", "b/terraform.tfstate", "module/main.tf"].contains(file) {
                assert!(planned < stack_count, "{step}");
            }
            if output == last_output {
                without_effect.insert(step);
            }
            last_output = output;
        }
    }
    assert_eq!(without_effect, BTreeSet::new(), "these steps prove nothing");

    let seed = number_from_environment("GANTRYCD_SOAK_SEED", 1);
    let mut random = Random::new(seed as u64);
    for step in 0..number_from_environment("GANTRYCD_SOAK_CHECKS", 30) {
        let (file, versions) = &files[random.below(files.len())];
        let number = random.below(versions.len());
        workspace.write(file, &versions[number]);
        // Wait only now and then, to cover both cacheable and freshly changed files.
        if step % 10 == 0 {
            wait_until_cacheable();
        }
        let format = ["json", "json", "text"][random.below(3)];
        let step = format!("seed {seed}, step {step}: version {number} of {file}");
        workspace.compare(format, &step);
    }
}
