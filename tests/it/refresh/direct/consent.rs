//! Tests that the language server only fetches the state that the user has consented to, and how it
//! stores that consent for each repository. The user's *answer* to the editor's prompt is `keep`
//! (fetch, and keep polling in the background), `once` or `never`.
//!
//! `aws::start` creates a mock S3 bucket with a state of serial 1 at each key. `clone.start_editor`
//! takes the folders to open, where `""` is the directory that contains all repositories. `refresh`
//! executes the language server's `gantrycd.refresh` command, `choose` clicks a button on a prompt,
//! and `keep_current` clicks the button for `keep`.

use std::fs;

use gantrycd_base::files::canonical_path;
use gantrycd_support::released::Release;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::FreshClone;
use super::aws::{self, LOGGED_IN};
use super::editor::{HTTP, keep_current, list_commands};
use super::gateway::Gateway;
use crate::refresh::editor_steps::{
    POLL_INTERVAL, assert_no_message, choose, refresh, take_message,
};

const BOTH_REPOSITORIES: &[&str] = &["own", "other"];

/// An LSP error code.
const INVALID_PARAMS: i64 = -32602;

/// Creates the repositories `own` and `other`. Each has a stack `a`, with a `main.tf`, a `topic.tf`
/// and state in the mock bucket. `other` also has a stack `b`, whose state only the fake `tofu` can
/// read, so fetching `other` would both send a request and run a program.
fn two_repositories(gateway: &Gateway) -> FreshClone<'_> {
    let clone = FreshClone::new(gateway);
    clone.files.remove("gantrycd.hcl");
    clone.install_fake_tool();
    for name in BOTH_REPOSITORIES {
        clone.files.write(&format!("{name}/.git/config"), "");
        clone.add_s3_stack(&format!("{name}/a"), "");
    }
    clone.add_stack("other/b", HTTP);
    clone
}

/// Returns the path of the file that stores a repository's answer, relative to the home directory.
fn consent_file(clone: &FreshClone, repository: &str) -> String {
    let root = canonical_path(clone.files.path(repository)).unwrap();
    let digest = Sha256::digest(root.to_str().unwrap());
    let name = String::from_iter(digest[..16].iter().map(|byte| format!("{byte:02x}")));
    format!(".local/state/gantrycd-ls/repositories/{name}.json")
}

fn stored_answer(clone: &FreshClone, repository: &str) -> Value {
    let text = fs::read(clone.home.path(&consent_file(clone, repository))).unwrap_or_default();
    serde_json::from_slice::<Value>(&text).unwrap_or_default()["answer"].take()
}

/// Answers `never` for the repository `other`, in a session of its own.
fn refuse_other(clone: &FreshClone) {
    refresh(
        &mut clone.start_editor(&["other"], LOGGED_IN),
        json!({ "answer": "never" }),
    );
}

/// Asserts that nothing named `other` was requested from the bucket, and that `tofu` didn't run.
#[track_caller]
fn assert_other_is_untouched(clone: &FreshClone) {
    let requests = clone.gateway.take_requests();
    assert!(
        !requests
            .iter()
            .any(|it| it.host_and_path().contains("other")),
        "{requests:?}"
    );
    assert_eq!(clone.take_calls(), [""; 0]);
}

#[test]
fn refresh_command_skips_a_repository_where_the_user_declined_fetching() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    refuse_other(&clone);
    let mut editor = clone.start_editor(BOTH_REPOSITORIES, LOGGED_IN);
    editor.open("own/a/topic.tf");
    // The argument that the quick fix for fetching state passes to `gantrycd.refresh`.
    let quick_fix = list_commands(&mut editor, "own/a/topic.tf")[0]["arguments"][0].clone();
    editor.open("other/a/topic.tf");
    let [own, other] = ["own", "other"].map(|name| editor.uri(name));
    // Each case has the command's argument, the number of stacks that it fetches, and the
    // repositories that it reports as refused.
    for (argument, refreshed, refused) in [
        // The quick fix in `own` only concerns that repository.
        (quick_fix, 1, json!(null)),
        (json!({ "workspaces": "all" }), 1, json!([other])),
        (json!({ "stacks": ["a"], "force": true }), 1, json!([other])),
        // Only `other` has a stack `b`.
        (json!({ "stacks": ["b"] }), 0, json!([other])),
        (json!({ "uri": own, "answer": "keep" }), 1, json!(null)),
        (json!({ "uri": other }), 0, json!([other])),
    ] {
        let result = refresh(&mut editor, argument.clone());
        assert_eq!(
            [&result["refreshed"], &result["refused"]],
            [&json!(refreshed), &refused],
            "{argument}"
        );
        editor.advance(POLL_INTERVAL);
        assert_other_is_untouched(&clone);
    }
    assert_eq!(stored_answer(&clone, "own"), "keep");
    assert_eq!(stored_answer(&clone, "other"), "never");

    // Only a new answer for `other` itself lifts the refusal.
    let result = refresh(&mut editor, json!({ "uri": other, "answer": "once" }));
    assert_eq!(result["refreshed"], 2, "{result}");
    assert!(!clone.take_calls().is_empty());
    assert_eq!(stored_answer(&clone, "own"), "keep");
}

#[test]
fn declining_to_fetch_state_also_blocks_fetches_on_save_and_from_a_parent_folder() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    refuse_other(&clone);
    let mut editor = clone.start_editor(BOTH_REPOSITORIES, LOGGED_IN);
    editor.configure(json!({ "gantrycd": { "states": { "refresh_on_save": true } } }));
    editor.settle();
    for file in ["other/a/main.tf", "other/b/main.tf", "own/a/main.tf"] {
        editor.open(file);
        editor.save(file);
    }
    editor.settle();
    assert!(!clone.cached_state("own", "a").is_empty());
    assert_other_is_untouched(&clone);

    // Consenting for the folder that contains both repositories doesn't lift the refusal either.
    let message = keep_current(&mut clone.start_editor(&[""], LOGGED_IN));
    assert_eq!(
        message,
        "gantrycd: 1 of 1 stack refreshed; skipped other, where you turned off fetching"
    );
    assert_other_is_untouched(&clone);
}

#[test]
fn consent_to_fetch_state_in_a_nested_repository_does_not_apply_to_its_parent_folder() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    let file = editor.uri("other/a/main.tf");
    // Declining for `other` still lets the stack in `own` be fetched.
    refresh(&mut editor, json!({ "uri": file, "answer": "never" }));
    assert_eq!(refresh(&mut editor, json!({}))["refreshed"], 1);
    assert_other_is_untouched(&clone);
    // Accepting for `other` fetches just its two stacks, and stores nothing for the parent folder.
    let result = refresh(&mut editor, json!({ "uri": file, "answer": "once" }));
    assert_eq!(result["summary"], "2 of 2 stacks refreshed");
    assert_eq!(stored_answer(&clone, ""), json!(null));
}

#[test]
fn consent_to_fetch_state_that_names_none_of_several_repositories_is_rejected() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let mut editor = clone.start_editor(BOTH_REPOSITORIES, LOGGED_IN);
    editor.open("own/a/topic.tf");
    let refusal = editor.execute("gantrycd.refresh", json!([{ "answer": "keep" }]));
    assert_eq!(refusal.unwrap_err()["code"], INVALID_PARAMS);
    editor.advance(POLL_INTERVAL);
    assert_other_is_untouched(&clone);
    for repository in ["own", "other"] {
        assert_eq!(stored_answer(&clone, repository), json!(null));
    }
}

#[test]
fn retry_button_fetches_only_the_stacks_that_failed() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    // Make the first download fail.
    bucket.lock().faults.push(aws::error("400", "ExpiredToken"));
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    choose(&mut editor, "Fetch once");
    assert!(editor.status()["fetchFailure"].is_string());
    // This stack is added after the failure, so the retry must not fetch it.
    clone.install_fake_tool();
    clone.add_stack("a/other", HTTP);
    editor.report_files(&["a/other/main.tf"]);
    assert!(choose(&mut editor, "Retry").contains("Your AWS credentials have expired."));
    assert_eq!(
        take_message(&mut editor),
        "gantrycd: 1 of 1 stack refreshed"
    );
    assert_other_is_untouched(&clone);
}

#[test]
fn consent_file_in_a_newer_format_is_neither_trusted_nor_overwritten() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let newer = r#"{"version":9,"root":"","answer":"keep","backends":[]}"#;
    clone.home.write(&consent_file(&clone, "other"), newer);
    let mut editor = clone.start_editor(&["other"], LOGGED_IN);
    // The stored `keep` is ignored, so the user is prompted. The new answer can't be saved.
    choose(&mut editor, "Not for this repository");
    assert!(take_message(&mut editor).contains("only applies until the server stops"));
    // Also open `own`. The unsaved answer still protects `other`.
    editor.change_folders(&["own"], &[]);
    assert_eq!(refresh(&mut editor, json!({}))["refreshed"], 1);
    editor.advance(POLL_INTERVAL);
    assert_other_is_untouched(&clone);
    assert_eq!(clone.home.read(&consent_file(&clone, "other")), newer);
}

#[test]
fn consent_files_from_earlier_releases_are_still_honored() {
    for release in Release::that_changed(&["consent"]) {
        assert_answers_are_honored(release);
    }
}

/// Creates one repository for each answer, named after it, with the consent file that `release`
/// wrote.
fn assert_answers_are_honored(release: Release) {
    let (gateway, _) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.files.remove("gantrycd.hcl");
    let answers = ["keep", "never", "once"];
    for answer in answers {
        clone.add_stack(&format!("{answer}/a"), &aws::backend("a", ""));
        let stored = release.read(&format!("consent/{answer}.json"));
        clone.home.write(&consent_file(&clone, answer), stored);
    }
    let list_fetched = || answers.map(|answer| !clone.cached_state(answer, "a").is_empty());
    let mut editor = clone.start_editor(&answers, LOGGED_IN);
    // Nobody is prompted again, and background polls only fetch `keep`.
    editor.advance(10 * POLL_INTERVAL);
    assert_no_message(&mut editor);
    assert_eq!(list_fetched(), [true, false, false], "{release:?}");
    // An explicit fetch also covers `once`.
    refresh(&mut editor, json!({ "workspaces": "all" }));
    assert_eq!(list_fetched(), [true, false, true], "{release:?}");
}
