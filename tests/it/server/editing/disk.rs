//! Tests that findings are updated when state or other files in a copy of `tests/example` change on
//! disk. With `FileEvents::Manual`, the client reports each change through `report_files`. With
//! `RealWatcher`, the server watches the files itself, and `BOTH_WATCHERS` lists both modes.
//!
//! `EXAMPLE_DIAGNOSTICS` lists each file of the unmodified example, followed by its diagnostics as
//! `SEVERITY CODE RANGE`. Among them is a duplicate in both `UPLOADS_FILES`, because `live/legacy`
//! and `live/account` both manage the bucket whose ARN is `UPLOADS`.

use gantrycd_support::test_editor::FileEvents;

use super::{
    EXAMPLE_DIAGNOSTICS, LEGACY_STATE, UPLOADS, UPLOADS_FILES, WORKERS,
    example_diagnostics_without, read_hover, start_watching,
};

/// Returns [`EXAMPLE_DIAGNOSTICS`] with another file's diagnostics inserted before `next_file`.
fn example_diagnostics_with(added: &str, next_file: &str) -> String {
    EXAMPLE_DIAGNOSTICS.replace(
        &format!("\n{next_file}\n"),
        &format!("\n{added}{next_file}\n"),
    )
}

/// Checks that the duplicate disappears when one state file names another bucket, and returns when
/// that change is undone.
fn check_findings_after_a_state_change(file_events: FileEvents) {
    let (example, mut editor) = start_watching(file_events);
    let state = example.read(LEGACY_STATE);
    let other = state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket");
    example.replace(LEGACY_STATE, &other);
    editor.report_files(&[LEGACY_STATE]);
    editor.expect_diagnostics(&example_diagnostics_without(&UPLOADS_FILES));

    example.replace(LEGACY_STATE, &state);
    editor.report_files(&[LEGACY_STATE]);
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    editor.finish();
}

#[test]
fn changed_state_file_updates_findings_if_the_client_watches_files() {
    check_findings_after_a_state_change(FileEvents::Manual);
}

#[test]
fn changed_state_file_updates_findings_if_the_server_watches_files() {
    check_findings_after_a_state_change(FileEvents::RealWatcher);
}

#[test]
fn truncated_state_is_reported_and_the_last_readable_state_stays_in_use() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let (example, mut editor) = start_watching(file_events);
        let state = example.read(LEGACY_STATE);
        editor.open("live/legacy/main.tf");

        let half = &state[..state.len() / 2];
        example.replace(LEGACY_STATE, half);
        editor.report_files(&[LEGACY_STATE]);
        // The stack has no backend block, so the finding is reported in its first file.
        let added = "live/legacy/alerts.tf\n  warning unreadable-state 0:0-0:35\n";
        editor.expect_diagnostics(&example_diagnostics_with(added, "live/legacy/main.tf"));
        let pushed = editor.diagnostics("live/legacy/alerts.tf");
        assert_eq!(
            pushed.list[0]["message"],
            "The state file `live/legacy/terraform.tfstate` for stack `live/legacy` cannot be \
             read\n\
             the file is truncated, so its JSON is incomplete; the last state that could be read \
             is used instead"
        );
        // The hover still shows the identity and the duplicate from the last readable state.
        let (text, _) = read_hover(
            &mut editor,
            "live/legacy/main.tf",
            r#"resource "aws_s3_bucket""#,
        );
        assert!(text.starts_with(&format!("Identity `{UPLOADS}`")), "{text}");
        assert!(text.contains("Also managed by"), "{text}");

        example.replace(LEGACY_STATE, &state);
        editor.report_files(&[LEGACY_STATE]);
        editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
        editor.finish();
    }
}

#[test]
fn deleting_a_file_clears_its_diagnostics() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let (example, mut editor) = start_watching(file_events);
        // `WORKERS` is `emulators/alice/workers.tf`, which has one diagnostic.
        example.remove(WORKERS);
        editor.report_files(&[WORKERS]);
        editor.expect_diagnostics(&example_diagnostics_without(&[WORKERS]));
        editor.finish();
    }
}

#[test]
fn stack_created_during_a_session_is_analyzed_and_watched() {
    let (example, mut editor) = start_watching(FileEvents::RealWatcher);
    // Copy a provider with the malformed realm `localstack/bob`. The lock file marks the new
    // directory as a stack.
    let malformed = example.read("emulators/bob/providers.tf");
    example.write("emulators/carol/.terraform.lock.hcl", "");
    example.write("emulators/carol/providers.tf", &malformed);
    let file = "emulators/carol/providers.tf";
    let added = format!("{file}\n  error malformed-realm 21:44-21:58\n");
    editor.expect_diagnostics(&example_diagnostics_with(&added, "live/account/storage.tf"));
    // This fix is only noticed if the server has started watching the new directory.
    example.replace(
        file,
        malformed.replace("localstack/bob", "localstack-carol"),
    );
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    editor.finish();
}
