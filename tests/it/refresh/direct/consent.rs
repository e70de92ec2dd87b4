//! Tests that the user's consent to fetch state applies to a single repository, no matter how the
//! fetch is started.

use std::fs;

use gantrycd_base::files::canonical_path;
use gantrycd_support::released::{RELEASES_WITH_EDITORS, released};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::FreshClone;
use super::aws::{self, LOGGED_IN};
use super::editor::{HTTP, keep_current, list_commands};
use super::gateway::Gateway;
use crate::refresh::editor_steps::{ROUND, assert_no_message, choose, refresh, take_message};

const BOTH: &[&str] = &["own", "other"];

/// The repositories `own` and `other`. A fetch of `other` sends a request, and runs the tool.
fn two_repositories(gateway: &Gateway) -> FreshClone<'_> {
    let clone = FreshClone::new(gateway);
    clone.files.remove("gantrycd.hcl");
    clone.install_fake_tool();
    for name in BOTH {
        clone.files.write(&format!("{name}/.git/config"), "");
        clone.add_s3_stack(&format!("{name}/a"), "");
    }
    clone.add_stack("other/b", HTTP);
    clone
}

/// Relative to the home directory.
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

fn refuse_other(clone: &FreshClone) {
    refresh(
        &mut clone.start_editor(&["other"], LOGGED_IN),
        json!({ "answer": "never" }),
    );
}

#[track_caller]
fn assert_other_is_untouched(clone: &FreshClone) {
    let requests = clone.gateway.take_requests();
    assert!(
        !requests.iter().any(|it| it.place().contains("other")),
        "{requests:?}"
    );
    assert_eq!(clone.take_calls(), [""; 0]);
}

#[test]
fn no_command_fetches_a_refused_repository_beside_another_one() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    refuse_other(&clone);
    let mut editor = clone.start_editor(BOTH, LOGGED_IN);
    editor.open("own/a/topic.tf");
    let quick_fix = list_commands(&mut editor, "own/a/topic.tf")[0]["arguments"][0].clone();
    editor.open("other/a/topic.tf");
    let other = editor.uri("other");
    for (argument, refreshed, refused) in [
        (quick_fix, 1, json!(null)),
        (json!({ "workspaces": "all" }), 1, json!([other])),
        (json!({ "stacks": ["a"], "force": true }), 1, json!([other])),
        (json!({ "stacks": ["b"] }), 0, json!([other])),
        (json!({ "answer": "keep" }), 1, json!(null)),
        (json!({ "uri": other }), 0, json!([other])),
    ] {
        let result = refresh(&mut editor, argument.clone());
        assert_eq!(
            [&result["refreshed"], &result["refused"]],
            [&json!(refreshed), &refused],
            "{argument}"
        );
        editor.advance(ROUND);
        assert_other_is_untouched(&clone);
    }
    assert_eq!(stored_answer(&clone, "own"), "keep");
    assert_eq!(stored_answer(&clone, "other"), "never");

    let result = refresh(&mut editor, json!({ "uri": other, "answer": "once" }));
    assert_eq!(result["refreshed"], 2, "{result}");
    assert!(!clone.take_calls().is_empty());
    assert_eq!(stored_answer(&clone, "own"), "keep");
}

#[test]
fn a_refusal_holds_for_the_settings_and_below_an_open_directory() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    refuse_other(&clone);
    let mut editor = clone.start_editor(BOTH, LOGGED_IN);
    editor.configure(json!({ "gantrycd": { "states": { "refresh_on_save": true } } }));
    editor.settle();
    for file in ["other/a/main.tf", "other/b/main.tf", "own/a/main.tf"] {
        editor.open(file);
        editor.save(file);
    }
    editor.settle();
    assert!(!clone.stored("own", "a").is_empty());
    assert_other_is_untouched(&clone);

    let message = keep_current(&mut clone.start_editor(&[""], LOGGED_IN));
    assert_eq!(
        message,
        "gantrycd: 1 of 1 stack refreshed; skipped other, where you turned off fetching"
    );
    assert_other_is_untouched(&clone);
}

#[test]
fn a_nested_repository_is_refused_and_allowed_alone() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    let file = editor.uri("other/a/main.tf");
    refresh(&mut editor, json!({ "uri": file, "answer": "never" }));
    assert_eq!(refresh(&mut editor, json!({}))["refreshed"], 1);
    assert_other_is_untouched(&clone);
    let result = refresh(&mut editor, json!({ "uri": file, "answer": "once" }));
    assert_eq!(result["summary"], "2 of 2 stacks refreshed");
    assert_eq!(stored_answer(&clone, ""), json!(null));
}

#[test]
fn an_answer_without_a_uri_is_for_the_file_in_use() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let mut editor = clone.start_editor(BOTH, LOGGED_IN);
    let refusal = editor.execute("gantrycd.refresh", json!([{ "answer": "keep" }]));
    assert_eq!(refusal.unwrap_err()["code"], -32602);
    editor.open("own/a/topic.tf");
    assert_eq!(
        refresh(&mut editor, json!({ "answer": "keep" }))["refreshed"],
        1
    );
    editor.advance(ROUND);
    assert_other_is_untouched(&clone);
    assert_eq!(stored_answer(&clone, "other"), json!(null));
}

#[test]
fn a_retry_repeats_only_what_has_failed() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    bucket.lock().faults.push(aws::error("400", "ExpiredToken"));
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    choose(&mut editor, "Fetch once");
    assert!(editor.status()["fetchFailure"].is_string());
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
fn a_newer_file_gives_no_consent_and_an_unstored_answer_holds() {
    let (gateway, _) = aws::start(&["own/a", "other/a"]);
    let clone = two_repositories(&gateway);
    let newer = r#"{"version":9,"root":"","answer":"keep","backends":[]}"#;
    clone.home.write(&consent_file(&clone, "other"), newer);
    let mut editor = clone.start_editor(&["other"], LOGGED_IN);
    choose(&mut editor, "Not for this repository");
    assert!(take_message(&mut editor).contains("only applies until the server stops"));
    editor.change_folders(&["own"], &[]);
    assert_eq!(refresh(&mut editor, json!({}))["refreshed"], 1);
    editor.advance(ROUND);
    assert_other_is_untouched(&clone);
    assert_eq!(clone.home.read(&consent_file(&clone, "other")), newer);
}

#[test]
fn the_answers_of_a_release_still_count() {
    for release in RELEASES_WITH_EDITORS {
        assert_answers_count(release);
    }
}

fn assert_answers_count(release: &str) {
    let (gateway, _) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.files.remove("gantrycd.hcl");
    let answers = ["keep", "never", "once"];
    for answer in answers {
        clone.add_stack(&format!("{answer}/a"), &aws::backend("a", ""));
        let stored = fs::read(released(&format!("{release}/consent/{answer}.json"))).unwrap();
        clone.home.write(&consent_file(&clone, answer), stored);
    }
    let list_fetched = || answers.map(|answer| !clone.stored(answer, "a").is_empty());
    let mut editor = clone.start_editor(&answers, LOGGED_IN);
    editor.advance(10 * ROUND);
    assert_no_message(&mut editor);
    assert_eq!(list_fetched(), [true, false, false], "{release}");
    refresh(&mut editor, json!({ "workspaces": "all" }));
    assert_eq!(list_fetched(), [true, false, true], "{release}");
}
