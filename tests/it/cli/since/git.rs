//! Tests how `--since` uses Git: it has to handle incomplete clones and submodules, and must not
//! write to the repository.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! `Repository::new` commits the given stacks on `main`. Findings are listed as `SEVERITY CODE
//! STACK`. Exit code 1 means that findings failed the check, and 2 that it couldn't run.

use indoc::indoc;

use super::*;

/// Clones `origin` with these options. It uses a `file://` URL, because Git ignores `--depth` and
/// `--filter` for plain paths.
pub(super) fn clone(origin: &Repository, options: &str) -> Repository {
    let clone = Repository(Example::empty());
    clone.git(&format!(
        "clone {options} file://{} .",
        origin.root().display()
    ));
    clone
}

/// Returns a repository on the branch `change`, which deletes a topic that stack `orders` reads.
fn with_breaking_branch() -> Repository {
    let origin = Repository::new(&[("events", TOPIC), ("orders", TOPIC_LOOKUP)]);
    origin.git("checkout -b change");
    origin.write("events/main.tf", "");
    origin.commit();
    // Allow partial clones with `--filter`.
    origin.git("config uploadpack.allowFilter true");
    origin
}

#[test]
fn incomplete_clone_error_suggests_a_git_command_that_fetches_the_base() {
    let origin = with_breaking_branch();
    let commit = origin.git("rev-parse main");
    for (options, revision) in [
        // A shallow clone of one branch lacks the base, however it is named.
        ("--depth=1", "origin/main"),
        ("--depth=1", "main"),
        ("--depth=1", "HEAD^"),
        ("--depth=1", commit.trim()),
        // This one has `origin/main`, but not the history that leads to the merge base.
        ("--depth=1 --no-single-branch", "origin/main"),
        // A partial clone has the commits, but not their contents.
        ("--filter=blob:none", "origin/main"),
        ("--filter=tree:0", "origin/main"),
    ] {
        let clone = clone(&origin, options);
        let failed = clone.run(&format!("check --since={revision}"));
        assert_eq!((failed.code, &*failed.out), (Some(2), ""), "{failed:?}");
        // Run the command that the error quotes, and check again.
        let command = failed.err.split("with `git ").nth(1).unwrap();
        clone.git(command.split('`').next().unwrap());
        let findings = clone.findings(&format!("--since={revision}"));
        assert_eq!(findings, ["warning breaks-reader events"], "{failed:?}");
    }
}

#[test]
fn invalid_revision_or_missing_repository_exits_with_code_2() {
    let repository = with_breaking_branch();
    // A revision that looks like an option must not reach Git as one, or the first would create the
    // file `written`.
    for revision in ["--output=written", "--all", "main..change", ""] {
        let failed = repository.run(&format!("check --since={revision}"));
        assert_eq!(failed.code, Some(2), "{failed:?}");
    }
    assert!(!repository.path("written").exists());
    repository.delete_directory(".git");
    // An invalid `.git` file stops Git from finding a repository in a parent directory.
    repository.write(".git", "");
    let failed = repository.run("affected --since=main");
    assert_eq!(failed.code, Some(2));
    assert!(
        failed
            .err
            .contains("`git rev-parse` failed while comparing revisions"),
        "{failed:?}"
    );
}

#[test]
fn since_writes_nothing_to_the_repository_and_ignores_line_ending_changes() {
    let repository = with_breaking_branch();
    repository.write("orders/main.tf", TOPIC_LOOKUP.replace('\n', "\r\n"));
    let read_index = || fs::read(repository.path(".git/index")).unwrap();
    let before = read_index();
    assert_eq!(repository.run("check --since=main").code, Some(1));
    // `orders` isn't listed, because only its line endings changed.
    assert_eq!(repository.run("affected --since=main").out, "events\n");
    assert_eq!(read_index(), before);
    assert_eq!(
        repository.git("status --short --ignored").trim(),
        "M orders/main.tf"
    );
}

#[test]
fn since_works_when_the_workspace_is_a_subdirectory_of_the_repository() {
    let repository = Repository::new(&[("live/events", TOPIC), ("live/orders", TOPIC_LOOKUP)]);
    // The settings file makes `live` the root, so stack names are relative to it.
    repository.write("live/gantrycd.hcl", "");
    repository.write("live/events/main.tf", "");
    let findings = repository.findings("--since=HEAD live/events");
    assert_eq!(findings, ["warning breaks-reader events"]);
}

#[test]
fn submodule_is_compared_with_the_commit_recorded_in_the_base() {
    let modules = Repository::new(&[]);
    modules.write("topic/main.tf", TOPIC);
    modules.commit();
    let call = indoc! {r#"
        module "topic" {
          source = "../modules/topic"
        }
    "#};
    let repository = Repository::new(&[("events", call), ("orders", TOPIC_LOOKUP)]);
    let source = modules.root().display();
    repository.git(&format!(
        "-c protocol.file.allow=always submodule add {source} modules"
    ));
    // This setting hides the submodule from `git diff`, but must not hide it from `--since`.
    repository.git("config --file=.gitmodules submodule.modules.ignore all");
    repository.commit();
    // The deletion is found both before and after it is committed in the submodule.
    repository.write("modules/topic/main.tf", "");
    assert_eq!(repository.run("affected --since=HEAD").out, "events\n");
    repository.git("-C modules commit --all --message=change");
    assert_eq!(repository.new_findings(), ["warning breaks-reader events"]);
}
