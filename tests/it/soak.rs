//! Tests that after a long session, the language server gives the same results as a freshly started
//! one.
//!
//! A random script edits, opens, closes and saves documents, replaces state, renames and deletes
//! files, adds and removes folders, and cancels requests. At regular intervals, the client's
//! diagnostics must match those of a new server, and every request must have been answered. If slow
//! tests are enabled, sessions outside Git also check that memory use doesn't keep growing.
//!
//! A seed determines the whole session. If it is even, the server watches files itself, and if it
//! is divisible by three, the client uses pull diagnostics. For example, this runs 50,000 steps
//! with seed 7, and compares the two servers every 500 steps:
//!
//! `GANTRYCD_SOAK_STEPS=50000 GANTRYCD_SOAK_SEED=7 GANTRYCD_SOAK_EVERY=500 cargo test --release
//! --test it soak:: -- --nocapture`
//!
//! A failure prints its seed and step. To find the step that caused it, set `GANTRYCD_SOAK_STEPS`
//! to the printed step and lower `GANTRYCD_SOAK_EVERY`.

mod cached_check;
mod changes;
mod disk;
mod edits;
#[path = "../../benches/generate/mod.rs"]
mod generate;
#[cfg(unix)]
mod pull_requests;
mod script;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::thread::panicking;

use gantrycd_support::test_editor::{FileEvents, TestEditor};
use gantrycd_support::tools::{are_slow_tests_on, full_or};
use script::Script;
use serde_json::Value;

/// The memory check needs this many samples: three for each third of the session.
const MEMORY_SAMPLES: usize = 9;

#[test]
fn diagnostics_after_many_random_edits_match_a_freshly_started_server() {
    let seed = number_from_environment("GANTRYCD_SOAK_SEED", 1);
    run_session(seed, Workspace::Plain);
}

#[test]
#[ignore = "slow"]
fn lsp_pull_diagnostics_after_many_random_edits_match_a_freshly_started_server() {
    let seed = number_from_environment("GANTRYCD_SOAK_SEED", 1);
    // A seed that is divisible by three selects pull diagnostics.
    run_session(3 * seed, Workspace::Plain);
}

#[test]
fn diagnostics_after_many_random_edits_in_a_git_repository_match_a_freshly_started_server() {
    run_session(
        number_from_environment("GANTRYCD_SOAK_SEED", 1),
        Workspace::InGit,
    );
}

#[derive(PartialEq)]
enum Workspace {
    Plain,
    /// One folder is a Git repository, so the server also compares the edits with a base revision.
    InGit,
}

fn run_session(seed: usize, workspace: Workspace) {
    let has_base = workspace == Workspace::InGit;
    let interval = number_from_environment("GANTRYCD_SOAK_EVERY", 50);
    // By default, run enough steps for the memory check if slow tests are enabled, or else 20.
    let step_limit = number_from_environment(
        "GANTRYCD_SOAK_STEPS",
        full_or(MEMORY_SAMPLES * interval, 20),
    );
    let mut script = Script::begin(seed as u64, has_base);
    let mut recent = RecentSteps {
        seed,
        step: 0,
        steps: VecDeque::new(),
    };
    let mut memory = Vec::new();
    while recent.step < step_limit {
        recent.step += 1;
        recent.steps.push_back(script.step());
        if recent.steps.len() > interval {
            recent.steps.pop_front();
        }
        if recent.step.is_multiple_of(interval) || recent.step == step_limit {
            assert_matches_new_server(&mut script);
            memory.push(gantrycd_support::process::memory(
                script.editor.connection.process_id(),
            ));
            let megabytes = memory[memory.len() - 1] as f64 / 1e6;
            println!("{} steps, {megabytes:.1} MB", recent.step);
        }
    }
    // The difference from a base revision keeps growing, so more memory wouldn't prove a leak.
    if are_slow_tests_on() && !has_base {
        assert_memory_is_stable(&memory);
    }
}

fn number_from_environment(name: &str, default: usize) -> usize {
    let text = std::env::var(name).ok();
    text.map_or(default, |it| it.parse().unwrap())
}

fn assert_matches_new_server(script: &mut Script) {
    // A new server lacks the session's history, so first make that history irrelevant: restore
    // damaged state files, mark stale documents as edited, and resume any paused background work.
    script.repair_states();
    script.edit_differing_documents();
    script.release_job();
    let mut fresh = script.fresh();
    let expected = all_diagnostics(&mut fresh);
    fresh.finish();
    let found = all_diagnostics(&mut script.editor);
    if found != expected {
        let difference = difference(&found, &expected);
        // A difference is only acceptable while a real file watcher may still have events to
        // deliver.
        assert!(
            script.file_events == FileEvents::RealWatcher,
            "{difference}"
        );
        let condition = format!("the watcher has reported all changes; at first, {difference}");
        script
            .editor
            .wait_until(&condition, |editor| all_diagnostics(editor) == expected);
    }
    // Every request must have been answered, and the server must not have reported an error.
    script.check_messages();
}

type Diagnostics = BTreeMap<String, Vec<Value>>;

/// Returns the sorted diagnostics of each file. Only the server that saw an edit knows where a
/// deleted block was, so findings about such blocks are reduced to their titles, and listed under
/// the key `deleted blocks` instead of a file.
fn all_diagnostics(editor: &mut TestEditor) -> Diagnostics {
    let mut all = Diagnostics::new();
    let mut deletions = BTreeSet::new();
    for (file, diagnostics) in editor.all_diagnostics() {
        for diagnostic in &diagnostics.list {
            let range = &diagnostic["range"];
            let is_about_deleted_block = diagnostic["code"] == "breaks-reader"
                || diagnostic
                    .to_string()
                    .contains("it is no longer in the configuration");
            // An empty range stands in for the deleted `output` block. These findings are skipped.
            let is_at_deleted_output =
                diagnostic["code"] == "missing-output" && range["start"] == range["end"];
            if is_about_deleted_block {
                deletions.extend(diagnostic["message"].as_str().unwrap().lines().next());
            } else if !is_at_deleted_output {
                all.entry(file.to_owned())
                    .or_default()
                    .push(diagnostic.clone());
            }
        }
    }
    all.insert(
        "deleted blocks".into(),
        deletions.into_iter().map(Value::from).collect(),
    );
    for list in all.values_mut() {
        list.sort_by_cached_key(Value::to_string);
    }
    all
}

/// Describes the diagnostics that only one of the two servers reports.
fn difference(old: &Diagnostics, fresh: &Diagnostics) -> String {
    let mut text = String::from("the diagnostics differ from those of a new server:\n");
    let mut files: Vec<_> = old.keys().chain(fresh.keys()).collect();
    files.sort();
    files.dedup();
    for file in files {
        let in_file = |all: &Diagnostics| all.get(file).cloned().unwrap_or_default();
        let (old, fresh) = (in_file(old), in_file(fresh));
        for (whose, these, others) in [("old server", &old, &fresh), ("new server", &fresh, &old)] {
            for it in these.iter().filter(|it| !others.contains(it)) {
                text += &format!("  {file}: only {whose}: {it:#}\n");
            }
        }
    }
    text
}

/// Asserts that the server doesn't use much more memory in the last third of the session than in
/// the first.
fn assert_memory_is_stable(memory: &[u64]) {
    assert!(
        memory.len() >= MEMORY_SAMPLES,
        "the session is too short to compare its memory: lower GANTRYCD_SOAK_EVERY"
    );
    let third = memory.len() / 3;
    let median = |part: &[u64]| {
        let mut part = part.to_vec();
        part.sort();
        part[part.len() / 2]
    };
    let (first, last) = (
        median(&memory[..third]),
        median(&memory[memory.len() - third..]),
    );
    println!("{first} bytes of memory in the first third, {last} in the last");
    // Allow 20% plus 8 MB, because the server is still filling its caches at first, and the
    // allocator holds on to some memory.
    assert!(last < first + first / 5 + 8_000_000, "the memory grows");
}

/// Prints the last steps after a failure.
struct RecentSteps {
    seed: usize,
    step: usize,
    steps: VecDeque<String>,
}

impl Drop for RecentSteps {
    fn drop(&mut self) {
        if panicking() {
            println!("the last steps:");
            for step in &self.steps {
                println!("  {step}");
            }
            println!("seed {}, step {}", self.seed, self.step);
        }
    }
}
