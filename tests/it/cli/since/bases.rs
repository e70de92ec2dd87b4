//! Tests that the language server finds the right base revision, or explains why there is none.

use std::process::Command;

use gantrycd_support::test_editor::{EditorBuilder, TestEditor};

use super::*;

/// The team adds a topic and its reader.
fn add_pair(repository: &Repository) {
    repository.add_stack("a", TOPIC);
    repository.add_stack("b", READER);
    repository.commit();
}

fn with_status(repository: &Repository) -> EditorBuilder {
    TestEditor::builder(repository.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
}

/// The deletion of the topic must warn.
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
fn a_fork_stays_behind() {
    let upstream = Repository::new(&[]);
    let fork = git::clone(&upstream, "--quiet");
    add_pair(&upstream);
    let repository = git::clone(&fork, "--quiet");
    repository.git(&format!(
        "remote add -f upstream {}",
        upstream.root().display()
    ));
    repository.git("checkout --no-track -b change upstream/main");
    assert_base(&repository, "upstream/main", 0);
}

#[test]
fn a_renamed_branch_stays_behind() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("branch --move master");
    let repository = git::clone(&origin, "--quiet");
    origin.git("branch --move main");
    add_pair(&origin);
    repository.git("fetch");
    assert_base(&repository, "origin/main", 1);
}

#[test]
fn develop_counts_only_for_its_own_branches() {
    let origin = Repository::new(&[("a", TOPIC), ("b", READER)]);
    origin.git("checkout -b develop");
    origin.commit();
    origin.git("checkout main");
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b repair");
    assert_base(&repository, "origin/main", 0);
    repository.git("checkout --no-track -b change origin/develop");
    assert_base(&repository, "origin/develop", 0);
}

#[test]
fn a_tracked_branch_counts_unless_it_is_the_own_one() {
    let origin = Repository::new(&[("a", TOPIC), ("b", READER)]);
    origin.git("checkout -b release");
    origin.commit();
    origin.git("checkout main");
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change origin/release");
    assert_base(&repository, "origin/release", 0);
    repository.write("a/main.tf", "\n");
    repository.commit();
    for name in ["change", "other-name"] {
        repository.git(&format!("push --set-upstream origin HEAD:{name}"));
        assert_base(&repository, "origin/main", 0);
    }
}

#[test]
fn an_unfinished_merge_counts_also_without_a_remote() {
    let repository = Repository::new(&[]);
    add_pair(&repository);
    assert_base(&repository, "HEAD", 0);
    repository.git("checkout -b change HEAD^");
    repository.git("merge --no-ff --no-commit main");
    assert_base(&repository, "main", 0);
}

/// The message that the user gets. The status must have it too.
fn take_gap(editor: &mut TestEditor) -> String {
    let message = take_warning(editor);
    assert_eq!(editor.status()["coverage"]["gaps"][0], message);
    message
}

#[test]
fn the_remedy_for_an_incomplete_clone_brings_the_warning() {
    let origin = Repository::new(&[("a", TOPIC), ("b", READER)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("checkout -b change");
    origin.write("a/main.tf", "\n");
    origin.commit();
    origin.git("checkout main");
    for (option, steps) in [
        ("--filter=blob:none", 1),
        ("--single-branch", 1),
        ("--depth=1", 2),
    ] {
        let repository = git::clone(&origin, &format!("{option} --branch=change"));
        for _ in 0..steps {
            let gap = take_gap(&mut with_status(&repository).start());
            follow_advice(&repository, &gap);
        }
        assert_base(&repository, "origin/main", 0);
    }
}

#[test]
fn a_failure_of_git_is_shown_with_its_reason() {
    let repository = Repository::new(&[("a", TOPIC)]);
    let mut editor = with_status(&repository).env("PATH", "").start();
    assert!(take_gap(&mut editor).contains("not on the PATH"));
    repository.write(".git/index", "damaged");
    assert!(take_gap(&mut with_status(&repository).start()).contains("index file"));
}
