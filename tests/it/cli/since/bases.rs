//! Tests that the language server picks the right base revision to compare with, or explains why
//! there is none. Among the branches that the team shares, such as `origin/main`, it should pick
//! the one whose merge base is nearest to `HEAD`.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it. Each
//! repository starts with one commit on `main`.

use std::process::Command;

use gantrycd_support::test_editor::{EditorBuilder, TestEditor};

use super::*;

/// Commits stack `a` with a topic, and stack `b` that reads it.
fn commit_topic_and_consumer(repository: &Repository) {
    repository.add_stack("a", TOPIC);
    repository.add_stack("b", TOPIC_LOOKUP);
    repository.commit();
}

/// Configures an editor that receives the server's status notifications.
fn with_status(repository: &Repository) -> EditorBuilder {
    TestEditor::builder(repository.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
}

/// Asserts that the server picks `revision` as the base, that the checkout lacks `commits_behind`
/// of its commits, and that deleting the topic from stack `a` produces a warning.
#[track_caller]
fn assert_base(repository: &Repository, revision: &str, commits_behind: usize) {
    let mut editor = with_status(repository).start();
    let status = editor.status();
    let base = &status["bases"][0];
    assert_eq!(
        [&base["revision"], &base["commitsBehind"]],
        [&json!(revision), &json!(commits_behind)]
    );
    editor.open_with("a/main.tf", "\n");
    let problems = editor::list_problems(&mut editor);
    assert!(
        problems.len() == 1 && problems[0].contains("a topic that stack `b` reads"),
        "{problems:?}"
    );
}

/// Runs the Git command that a message suggests.
pub(super) fn follow_advice(repository: &Repository, message: &str) {
    let mut quoted = message.split('`').skip(1).step_by(2);
    let command = quoted.find(|it| it.starts_with("git ")).expect(message);
    tools::run(
        Command::new("sh")
            .args(["-c", command])
            .current_dir(repository.root()),
    );
}

#[test]
fn editor_compares_with_the_upstream_remote_instead_of_an_outdated_fork() {
    let upstream = Repository::new(&[]);
    let fork = git::clone(&upstream, "--quiet");
    commit_topic_and_consumer(&upstream);
    let repository = git::clone(&fork, "--quiet");
    repository.git(&format!(
        "remote add -f upstream {}",
        upstream.root().display()
    ));
    repository.git("checkout --no-track -b change upstream/main");
    assert_base(&repository, "upstream/main", 0);
}

#[test]
fn editor_compares_with_origin_main_instead_of_a_stale_origin_master() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("branch --move master");
    let repository = git::clone(&origin, "--quiet");
    origin.git("branch --move main");
    commit_topic_and_consumer(&origin);
    // Fetching doesn't prune, so the clone now has `origin/master` as well as the newer
    // `origin/main`.
    repository.git("fetch");
    assert_base(&repository, "origin/main", 1);
}

#[test]
fn editor_compares_with_develop_only_on_branches_created_from_it() {
    let origin = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    origin.git("checkout -b develop");
    origin.commit();
    origin.git("checkout main");
    let repository = git::clone(&origin, "--quiet");
    // The clone is on `main`, so this branch starts from there.
    repository.git("checkout -b repair");
    assert_base(&repository, "origin/main", 0);
    repository.git("checkout --no-track -b change origin/develop");
    assert_base(&repository, "origin/develop", 0);
}

#[test]
fn editor_compares_with_the_tracked_remote_branch_unless_the_user_pushed_to_it() {
    let origin = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    origin.git("checkout -b release");
    origin.commit();
    origin.git("checkout main");
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change origin/release");
    assert_base(&repository, "origin/release", 0);
    repository.write("a/main.tf", "\n");
    repository.commit();
    // After a push, the tracked branch contains the user's own deletion. Comparing with it would
    // hide that change, whether or not it has the local branch's name.
    for name in ["change", "other-name"] {
        repository.git(&format!("push --set-upstream origin HEAD:{name}"));
        assert_base(&repository, "origin/main", 0);
    }
}

#[test]
fn editor_compares_with_the_branch_being_merged_even_without_a_remote() {
    let repository = Repository::new(&[]);
    commit_topic_and_consumer(&repository);
    // On `main` without a remote, only uncommitted edits are compared.
    assert_base(&repository, "HEAD", 0);
    repository.git("checkout -b change HEAD^");
    repository.git("merge --no-ff --no-commit main");
    assert_base(&repository, "main", 0);
}

/// Returns the warning that explains why there is no base, and asserts that the status notification
/// also lists it under `gaps`, the things that weren't checked.
fn take_base_warning(editor: &mut TestEditor) -> String {
    let message = take_warning(editor);
    assert_eq!(editor.status()["coverage"]["gaps"][0], message);
    message
}

#[test]
fn suggested_git_commands_fetch_the_base_that_an_incomplete_clone_lacks() {
    let origin = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("checkout -b change");
    origin.write("a/main.tf", "\n");
    origin.commit();
    origin.git("checkout main");
    // `steps` is the number of suggestions that the user has to follow.
    for (option, steps) in [
        ("--filter=blob:none", 1),
        ("--single-branch", 1),
        // This implies `--single-branch`, so the clone lacks both `main` and the history.
        ("--depth=1", 2),
    ] {
        let repository = git::clone(&origin, &format!("{option} --branch=change"));
        for _ in 0..steps {
            let warning = take_base_warning(&mut with_status(&repository).start());
            follow_advice(&repository, &warning);
        }
        assert_base(&repository, "origin/main", 0);
    }
}

#[test]
fn git_failure_is_shown_with_its_reason() {
    let repository = Repository::new(&[("a", TOPIC)]);
    let mut editor = with_status(&repository).env("PATH", "").start();
    assert!(take_base_warning(&mut editor).contains("not on the PATH"));
    repository.write(".git/index", "damaged");
    assert!(take_base_warning(&mut with_status(&repository).start()).contains("index file"));
}
