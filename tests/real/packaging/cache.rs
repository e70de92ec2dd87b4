//! Tests how the GitHub Action and the CI recipes in the manual use the cache provided by GitHub or
//! GitLab. The cache holds fetched state and analysis results, so that a pull request only has to
//! analyze the stacks that it affects.
//!
//! The recipes run in a [`Repository`], where stack `live/reader` reads an output of `live/web`. A
//! job exits with 1 if it finds a problem, and with 2 if it lacks state that it needs.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, state};
use indoc::indoc;
use serde_json::{Value, json};

use crate::packaging::recipes::{FIRST_WORKFLOW, Repository, STATE_WORKFLOW, recipe};
use crate::packaging::runner::{Job, newest_entry};
use crate::packaging::yaml::{items, text};

#[test]
#[ignore = "needs binutils, curl and jq"]
fn action_uses_state_from_the_ci_cache_only_after_refreshing_it_from_the_backend() {
    // Stacks `a`, `b` and `c` keep their state in a mock S3 bucket.
    let bucket = StateBucket::start(["a", "b", "c"].map(|key| (key, state(key, 1))).into());
    let (workspace, cache) = (Example::empty(), Example::empty());
    workspace.write("gantrycd.hcl", "");
    for name in ["a", "b", "c"] {
        workspace.write(&format!("{name}/main.tf"), bucket.backend(name));
    }
    // Runs the action without any local state, asserts that it exits with `code`, and returns its
    // log.
    let run = |event: &str, is_private: bool, mut inputs: Value, code: i32| {
        _ = fs::remove_dir_all(workspace.path(".gantrycd"));
        let mut job = Job::new(&workspace);
        job.skip_installation();
        job.cache = Some(cache.root().to_owned());
        job.context["github"]["event"]["repository"]["private"] = is_private.to_string().into();
        job.environment
            .insert("GITHUB_EVENT_NAME".into(), event.into());
        inputs["working-directory"] = "a".into();
        inputs["modules"] = "false".into();
        assert_eq!(job.run_action(&inputs), code, "{}", job.log);
        job.log
    };
    let (private, public) = (true, false);
    let refresh = || json!({ "refresh": "true" });
    // Nothing is saved in a public repository, with caching off, or on `pull_request_target`.
    run("push", public, refresh(), 0);
    run("push", private, json!({ "cache": "false" }), 0);
    run("pull_request_target", private, refresh(), 0);
    let newest_cache_entry = || newest_entry(cache.root(), "");
    assert_eq!(newest_cache_entry(), None);
    let saved = |path: &str| newest_cache_entry().unwrap().join(path);

    // A push to a private repository fills the cache.
    run("push", private, refresh(), 0);
    assert!(saved("analysis/gantrycd-ls").exists());
    // Without a refresh, the saved state isn't used.
    run("push", private, json!({ "require-states": "true" }), 2);
    assert!(!workspace.path(".gantrycd/state").exists());

    // Give `b` a backend without an address, so that its state can't be fetched, and delete `c`.
    // Only the state of `a` may remain, both in the workspace and in the cache.
    workspace.write(
        "b/main.tf",
        indoc! {r#"
            terraform {
              backend "http" {}
            }
        "#},
    );
    workspace.remove("c/main.tf");
    let log = run("pull_request", private, refresh(), 2);
    assert!(
        log.contains("1 of 2 stacks refreshed (1 unchanged)"),
        "{log}"
    );
    for states in [workspace.path(".gantrycd/state"), saved("state")] {
        let names = fs::read_dir(states)
            .unwrap()
            .map(|it| it.unwrap().file_name());
        assert_eq!(Vec::from_iter(names), ["a.json"]);
    }
}

/// The number of extra stacks, which no pull request in these tests affects.
const OTHER_STACKS: usize = 10;

/// Returns a repository with [`OTHER_STACKS`] extra stacks, each with an existing warning about a
/// misspelled ignore comment.
fn repository_with_old_findings() -> Repository {
    let repository = Repository::new();
    let names = Vec::from_iter((0..OTHER_STACKS).map(|number| format!("other{number}")));
    let states = names.iter().map(|name| (name.as_str(), state(name, 1)));
    let bucket = StateBucket::start(states.collect());
    let block = indoc! {r#"
        # gantrycd.resource-identity: ignore=true
        resource "terraform_data" "d" {}
    "#};
    for name in &names {
        let path = format!("live/{name}/main.tf");
        repository.files.write(&path, bucket.backend(name) + block);
    }
    commit_edit(&repository);
    repository
}

/// Runs a shell script in the repository, and asserts that it succeeds.
fn run_in(repository: &Repository, script: &str) {
    let mut job = Job::new(&repository.files);
    let code = job.run_script(&json!({ "run": script }));
    assert_eq!(code, 0, "{}", job.log);
}

/// Makes a harmless edit to `live/web`, and commits all files.
fn commit_edit(repository: &Repository) {
    let script = "echo \"locals { n$(git rev-list --count HEAD) = 1 }\" >> live/web/main.tf
        git add -A
        git -c user.name=a -c user.email=a commit -qm a";
    run_in(repository, script);
}

/// Returns a job in a clean checkout of a new commit. Unless `is_harmless` is true, the plan for
/// `live/web` removes an output that another stack reads.
fn next_job(repository: &Repository, is_harmless: bool) -> Job<'_> {
    run_in(repository, "git clean -fdx; rm -r live; git checkout .");
    commit_edit(repository);
    repository.job_with_binary(is_harmless)
}

/// Asserts whether the job started with a warm cache, in which case it analyzed fewer stacks than
/// [`OTHER_STACKS`]. The `plans` line that `--stats` prints is the number of analyzed stacks.
#[track_caller]
fn assert_cache_use(job: &Job, is_warm: bool) {
    let mut lines = job.log.lines();
    let count = lines.find_map(|line| line.strip_prefix("plans "));
    let count: usize = count.expect(&job.log).trim().parse().unwrap();
    assert_eq!(count < OTHER_STACKS, is_warm, "{}", job.log);
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn github_pull_request_job_reuses_the_cache_saved_by_a_push() {
    let repository = repository_with_old_findings();
    // Each job downloads this module again, including the file `name` that it reads. That must not
    // invalidate the cache.
    let module = Example::empty();
    module.write("name", "jobs");
    let queue = indoc! {r#"
        variable "n" {}
        resource "aws_sqs_queue" "q" { name = "${file("${path.module}/name")}${var.n}" }
    "#};
    module.write("main.tf", queue);
    let source = module.root().display();
    for number in 0..OTHER_STACKS {
        let call = format!("module \"m\" {{\n source = \"file://{source}\"\n n = {number}\n}}\n");
        let path = format!("live/other{number}/call.tf");
        repository.files.write(&path, &call);
    }
    commit_edit(&repository);
    // Each case runs the `check` job of one workflow for a push, and then a job of a second
    // workflow for a pull request. Workflows are named by their heading in the manual. `code` is
    // the exit code of both jobs, and `cache_entries` is how many entries they save in total.
    for (push_workflow, code, pull_request_workflow, pull_request_job, cache_entries) in [
        (FIRST_WORKFLOW, 0, FIRST_WORKFLOW, "check", 2),
        (STATE_WORKFLOW, 0, STATE_WORKFLOW, "check", 2),
        // This workflow only runs on pull requests, so it uses the cache of another one.
        (STATE_WORKFLOW, 0, "With plans", "plan", 1),
        // Only code scanning reports the existing warnings, so only it exits with 1.
        ("Code scanning", 1, "Code scanning", "check", 2),
    ] {
        let cache = Example::empty();
        for (event, heading, name) in [
            ("push", push_workflow, "check"),
            ("pull_request", pull_request_workflow, pull_request_job),
        ] {
            let workflow = recipe(heading);
            let runs_on_event = workflow["on"] == event || workflow["on"].get(event).is_some();
            assert!(runs_on_event);
            // The commit is harmless, and only the pull request should find a warm cache.
            let mut job = next_job(&repository, true);
            job.skip_installation();
            job.cache = Some(cache.root().to_owned());
            job.context["github"]["event"]["repository"]["private"] = "true".into();
            job.context["matrix"]["stack"] = json!({
                "name": "live/web", "directory": "live/web", "backend_files": [], "var_files": [],
            });
            for (variable, value) in [
                ("GITHUB_EVENT_NAME", event),
                ("GITHUB_JOB", name),
                // This makes the action pass `--stats`.
                ("RUNNER_DEBUG", "1"),
            ] {
                job.environment.insert(variable.into(), value.into());
            }
            let steps = &workflow["jobs"][name]["steps"];
            assert_eq!(job.run_steps(steps), code, "{}", job.log);
            assert_cache_use(&job, event == "pull_request");
        }
        assert_eq!(fs::read_dir(cache.root()).unwrap().count(), cache_entries);
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn gitlab_merge_request_reuses_the_cache_of_the_default_branch() {
    let repository = repository_with_old_findings();
    let recipe = &recipe("GitLab")["gantrycd"];
    // Without this rule, GitLab doesn't set the merge request variables.
    assert!(text(&recipe["rules"][0]["if"]).contains("merge_request_event"));
    assert!(text(&recipe["rules"][1]["if"]).contains("$CI_DEFAULT_BRANCH"));
    let cache = &recipe["cache"];
    // The cache key ends with the merge request's number, which is empty on the default branch.
    // Merge requests must fall back to the default branch's key.
    let default_key = text(&cache["key"]).strip_suffix("$CI_MERGE_REQUEST_IID");
    assert_eq!(default_key, Some(text(&cache["fallback_keys"][0])));
    assert_eq!(cache["when"], "always");
    let script = Vec::from_iter(items(&recipe["script"]).iter().map(text)).join("\n");
    let step = json!({ "run": format!("{script} --stats"), "env": recipe["variables"] });
    let directory = repository.files.path(text(&cache["paths"][0]));

    // A harmless push to the default branch starts with a cold cache, and fills it.
    let mut push = next_job(&repository, true);
    assert_eq!(push.run_script(&step), 0, "{}", push.log);
    assert_cache_use(&push, false);
    let saved = Example::copy_of(&directory);

    // Each merge request starts from the push's cache, which must not hide a breaking change.
    for is_harmless in [true, false] {
        let mut job = next_job(&repository, is_harmless);
        saved.copy_to(&directory);
        crate::packaging::recipes::open_merge_request(&mut job);
        assert_eq!(
            job.run_script(&step),
            i32::from(!is_harmless),
            "{}",
            job.log
        );
        assert_cache_use(&job, true);
    }
}
