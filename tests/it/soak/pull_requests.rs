//! Tests that with a cache from the base revision, checking a pull request only plans (predicts the
//! next apply of) the stacks that it affects. The work is measured with the counters of `--stats`.
//!
//! The generated workspace has no duplicates, and its stacks read each other's outputs and
//! SSM parameters. Each `PullRequest` is a typical edit to a stack that many others read (the
//! *owner*), to one of those *readers*, or to a shared module.

use std::path::Path;
use std::process::{Command, Output};

use gantrycd_support::tools::full_or;

use super::generate::Shape;
use super::generate::pull_requests::{
    CONSUMER_COUNT, PullRequest, commit_all, copy_cache, count_callers, read_stat,
};
use super::generate::saved_workspace::SavedWorkspace;

/// Runs `check --stats` with the given cache directory, or with caching turned off.
fn check(workspace: &SavedWorkspace, cache: Option<&Path>, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .args(["check", "--stats"])
        .args(arguments)
        .arg(workspace.root());
    // Two threads may duplicate a piece of work, which would make the counters vary.
    command
        .env("RAYON_NUM_THREADS", "1")
        .env_remove("GANTRYCD_LS_NO_CACHE");
    match cache {
        Some(cache) => command.env("XDG_CACHE_HOME", cache),
        None => command.env("GANTRYCD_LS_NO_CACHE", "1"),
    };
    command.output().unwrap()
}

/// Reads one of the `--stats` counters.
fn count(output: &Output, name: &str) -> usize {
    read_stat(&output.stderr, name).unwrap() as usize
}

#[test]
#[ignore = "slow"]
fn cached_check_of_a_pull_request_plans_only_the_affected_stacks() {
    // Use 100 stacks if slow tests are enabled, or else 20.
    let stacks = full_or(100, 20);
    let shape = Shape {
        // The average number of resource instances in a state.
        rows_per_stack: 30,
        state_bytes: 72_000,
        largest_file: 5_000,
        files_per_stack: 5,
        ..Shape::settled(stacks)
    };
    let is_kept_after_test = false;
    let workspace = SavedWorkspace::new(shape, is_kept_after_test).unwrap();
    commit_all(workspace.root()).unwrap();
    // Fill a cache directory next to the workspace, as CI would on the default branch.
    let base_cache = workspace.beside("cache").unwrap();
    let cold_run = check(&workspace, Some(&base_cache), &[]);
    // A resource is "unpacked" when it is decoded from the compact form in which state is kept.
    // Even with an empty cache, that happens at most 1.5 times per resource on average.
    assert!(
        2 * count(&cold_run, "resources unpacked") <= 3 * count(&cold_run, "resources"),
        "{cold_run:?}"
    );
    // `plans` counts how often a stack is planned. If nothing has changed, none needs to be.
    assert_eq!(
        count(&check(&workspace, Some(&base_cache), &[]), "plans"),
        0
    );

    for pull_request in PullRequest::ALL {
        let cache = workspace.beside("restored").unwrap();
        let _undo_on_drop = pull_request.apply(workspace.root()).unwrap();
        copy_cache(&base_cache, &cache).unwrap();
        let [cached, fresh] =
            [Some(&*cache), None].map(|it| check(&workspace, it, &["--since", "HEAD"]));
        assert_eq!(
            String::from_utf8_lossy(&cached.stdout),
            String::from_utf8_lossy(&fresh.stdout)
        );
        // `check` exits with 1 if the pull request breaks another stack, and with 0 otherwise.
        assert_eq!(
            cached.status.code(),
            Some(pull_request.is_harmful().into()),
            "{pull_request:?}: {cached:?}"
        );
        // Pick the counter to check and its limit, which grows with the number of stacks that the
        // change reaches.
        let (name, limit) = match pull_request {
            // Editing a display name or adding an unused output affects no other stack, so most
            // resources must stay packed. Four plans are the allowance for the edited stack.
            PullRequest::OwnerArgument | PullRequest::ReaderArgument | PullRequest::NewOutput => {
                let unpacked = count(&cached, "resources unpacked");
                assert!(
                    2 * unpacked < count(&cached, "resources"),
                    "{pull_request:?}: {unpacked}"
                );
                ("plans", 4)
            }
            // Allow two more plans for each stack that reads the deleted topic.
            PullRequest::Deletion => ("plans", 4 + 2 * CONSUMER_COUNT),
            // One stack in 20 reads the changed parameter or output, so allow two more for each.
            PullRequest::ParameterValue | PullRequest::OutputValue => {
                ("plans", 4 + 2 * stacks / 20)
            }
            // A third of the stacks call the edited module, so should need about a third of the
            // cold run's work on evaluating expressions. Allow twice that.
            PullRequest::ModuleTag | PullRequest::ModuleComment => (
                "evaluation steps",
                2 * count(&cold_run, "evaluation steps") * count_callers(stacks) / stacks,
            ),
        };
        let counted = count(&cached, name);
        assert!(
            counted <= limit,
            "{pull_request:?}: {counted} {name}, but the limit is {limit}"
        );
    }
}
