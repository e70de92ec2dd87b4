//! Tests that with a cache from the base revision, checking a pull request only plans (predicts the
//! next apply of) the stacks that it affects. The work is measured with the counters of `--stats`.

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
    let stacks = full_or(100, 20);
    let shape = Shape {
        rows_per_stack: 30,
        state_bytes: 72_000,
        largest_file: 5_000,
        files_per_stack: 5,
        ..Shape::settled(stacks)
    };
    let workspace = SavedWorkspace::new(shape, false).unwrap();
    commit_all(workspace.root()).unwrap();
    let base = workspace.beside("cache").unwrap();
    let first = check(&workspace, Some(&base), &[]);
    // Even with an empty cache, each resource is unpacked at most 1.5 times on average.
    assert!(
        2 * count(&first, "resources unpacked") <= 3 * count(&first, "resources"),
        "{first:?}"
    );
    assert_eq!(count(&check(&workspace, Some(&base), &[]), "plans"), 0);

    for request in PullRequest::ALL {
        let (cache, _restored) = (
            workspace.beside("restored").unwrap(),
            request.apply(workspace.root()).unwrap(),
        );
        copy_cache(&base, &cache).unwrap();
        let [cached, fresh] =
            [Some(&*cache), None].map(|it| check(&workspace, it, &["--since", "HEAD"]));
        assert_eq!(
            String::from_utf8_lossy(&cached.stdout),
            String::from_utf8_lossy(&fresh.stdout)
        );
        assert_eq!(
            cached.status.code(),
            Some(request.is_harmful().into()),
            "{request:?}: {cached:?}"
        );
        // Pick the counter to check and its limit, which grows with the number of stacks that the
        // change reaches.
        let (name, limit) = match request {
            PullRequest::OwnerArgument | PullRequest::ReaderArgument | PullRequest::NewOutput => {
                let unpacked = count(&cached, "resources unpacked");
                assert!(
                    2 * unpacked < count(&cached, "resources"),
                    "{request:?}: {unpacked}"
                );
                ("plans", 4)
            }
            PullRequest::Deletion => ("plans", 4 + 2 * CONSUMER_COUNT),
            PullRequest::ParameterValue | PullRequest::OutputValue => {
                ("plans", 4 + 2 * stacks / 20)
            }
            PullRequest::ModuleTag | PullRequest::ModuleComment => (
                "evaluation steps",
                2 * count(&first, "evaluation steps") * count_callers(stacks) / stacks,
            ),
        };
        let counted = count(&cached, name);
        assert!(
            counted <= limit,
            "{request:?}: {counted} {name}, not {limit}"
        );
    }
}
