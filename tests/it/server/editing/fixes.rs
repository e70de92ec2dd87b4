//! Tests for code actions and the edits that they make, mostly in a copy of `tests/example`.
//!
//! In the example, `MAIN` is `emulators/alice/main.tf`, whose `KMS_ALIAS` is a duplicate of the
//! alias in `emulators/bob`. Its quick fix inserts an ignore comment. A *safe* fix, such as
//! correcting a typo, needs no decision from the user.
//!
//! `$0` marks a position in a snippet of a file, and two of them mark a range. `only` is LSP's
//! filter for the kinds of code actions.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FILE_START, TestEditor, WHOLE_FILE, error_code, uri};
use indoc::indoc;
use serde_json::{Value, json};

use super::{
    IGNORE_COMMENT, IN_KMS_ALIAS, KMS_ALIAS, LEGACY_STATE, MAIN, UPLOADS, UPLOADS_FILES, WORKERS,
    example_diagnostics_without, modern_capabilities, modern_editor, read_hover, start, state,
    titles,
};

const NO_ACTIONS: [Value; 0] = [];

/// The position at which the quick fix for [`KMS_ALIAS`] inserts its comment.
const BEFORE_KMS_ALIAS: &str = r#"$0resource "aws_kms_alias""#;

/// The capabilities of a client that only requests a code action's edit once the user picks it.
fn resolving_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"]["codeAction"] = json!({
        "dataSupport": true,
        "resolveSupport": { "properties": ["command", "edit"] },
    });
    capabilities
}

#[test]
fn a_fix_is_offered_on_its_finding_and_nowhere_else() {
    for capabilities in [modern_capabilities(), resolving_capabilities()] {
        check_where_a_fix_is_offered(capabilities);
    }
}

fn check_where_a_fix_is_offered(capabilities: Value) {
    let (_example, mut editor) = start(capabilities);
    let ignore = ["Ignore aws_kms_alias.app with a comment"];
    let around_header = indoc! {r#"
        $0}

        resource "aws_kms_alias" "app" {
          name          = "alias/app"
          target_key_id = aws_kms_key.app.key_id
        $0}
    "#};
    // The fix is offered for any cursor or selection that touches the block's header.
    for snippet in [
        r#"$0resource "aws_kms_alias" "app""#,
        r#"resource "aws_k$0ms_alias" "app""#,
        r#"resource "aws_kms_alias" "app"$0"#,
        r#"res$0ource $0"aws_kms_alias" "app""#,
        r#"$0resource "aws_kms_alias" "app"$0"#,
        around_header,
    ] {
        let at = editor.locate(MAIN, snippet);
        let actions = editor.code_actions(MAIN, at, Some(&["quickfix"]));
        assert_eq!(titles(&actions), ignore, "{at:?}");
        assert_eq!(actions[0]["kind"], "quickfix");
    }

    let body = indoc! {r#"
          $0name          = "alias/app"
          target_key_id = aws_kms_key.app.key_id
        }$0
    "#};
    let past_the_end = [9999, 0, 9999, 0];
    // It isn't offered on the line above the header, after the header, or in the body.
    for at in [
        editor.locate(MAIN, "$0\nresource \"aws_kms_alias\""),
        editor.locate(MAIN, r#""aws_kms_alias" "app" $0{"#),
        editor.locate(MAIN, "$0  name "),
        editor.locate(MAIN, body),
        past_the_end,
    ] {
        let actions = editor.code_actions(MAIN, at, None);
        assert_eq!(titles(&actions), [""; 0], "{at:?}");
    }
    editor.finish();
}

#[test]
fn code_actions_are_filtered_by_kind() {
    let (_example, mut editor) = start(modern_capabilities());
    let kms_alias = editor.locate(MAIN, IN_KMS_ALIAS);
    let fix: &[&str] = &["Ignore aws_kms_alias.app with a comment"];
    for (only, offered) in [
        (&["quickfix"][..], fix),
        (&["refactor", "quickfix"], fix),
        // Kinds form a hierarchy separated by dots, whose root is the empty string.
        (&[""], fix),
        // Neither a more specific kind nor a partial word matches.
        (&["quickfix.gantrycd"], &[]),
        (&["quick"], &[]),
        // Nor do other kinds, or an empty filter.
        (&["refactor"], &[]),
        (&["source.fixAll"], &[]),
        (&[], &[]),
    ] {
        let actions = editor.code_actions(MAIN, kms_alias, Some(only));
        assert_eq!(titles(&actions), offered, "{only:?}");
    }
    // The queue has no finding, so ignoring it is a refactoring rather than a quick fix.
    let queue = editor.locate(MAIN, r#"res$0ource "aws_sqs_queue""#);
    let refactoring: &[&str] = &["Ignore aws_sqs_queue.orders with a comment"];
    for (only, offered) in [
        (&["refactor.rewrite"][..], refactoring),
        (&["refactor"], refactoring),
        (&["refactor.extract"], &[]),
        (&["quickfix"], &[]),
    ] {
        let actions = editor.code_actions(MAIN, queue, Some(only));
        assert_eq!(titles(&actions), offered, "{only:?}");
    }
    editor.finish();
}

#[test]
fn quick_fix_lists_the_client_diagnostics_that_it_resolves() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    let sent = editor.diagnostics(MAIN).list.clone();
    // Some clients send back only these properties of a diagnostic.
    let bare = json!({ "code": sent[0]["code"], "message": "", "range": sent[0]["range"] });
    let other = json!({ "code": "other", "message": "", "range": sent[0]["range"] });
    // Each case has the diagnostics in the request, then those that the action should list.
    for (diagnostics, fixed) in [
        (json!([sent[0]]), json!([sent[0]])),
        (json!([bare, other]), json!([bare])),
        (json!([other]), json!(null)),
        (json!([]), json!(null)),
    ] {
        let context = json!({ "diagnostics": diagnostics });
        let actions = editor.code_actions_with(MAIN, editor.locate(MAIN, KMS_ALIAS), context);
        assert_eq!(actions.len(), 1);
        assert_eq!(actions[0]["diagnostics"], fixed);
    }
    editor.finish();
}

#[test]
fn applying_the_ignore_fix_removes_the_duplicate_from_both_stacks() {
    let (example, mut editor) = start(modern_capabilities());
    // A closed document has no version.
    let actions = editor.code_actions_at(MAIN, IN_KMS_ALIAS);
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(
        *document,
        json!({ "uri": uri(&example.path(MAIN)), "version": null })
    );

    // After an edit, the fix refers to the new version and position.
    editor.open(MAIN);
    editor.edit_at(MAIN, BEFORE_KMS_ALIAS, "\n");

    let actions = editor.code_actions_at(MAIN, IN_KMS_ALIAS);
    assert_eq!(
        titles(&actions),
        ["Ignore aws_kms_alias.app with a comment"]
    );
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 2 });
    let edit =
        json!({ "range": editor.range_at(MAIN, BEFORE_KMS_ALIAS), "newText": IGNORE_COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    assert_eq!(actions[0]["edit"], json!({ "documentChanges": [change] }));

    // Apply the fix, as the editor would.
    editor.edit_at(MAIN, BEFORE_KMS_ALIAS, IGNORE_COMMENT);
    let published = editor.diagnostics(MAIN);
    assert_eq!(published.version, Some(3));
    assert_eq!(published.to_string(), "");
    // The other stack is now the only one that manages the alias, so its finding goes too.
    assert_eq!(editor.diagnostics("emulators/bob/main.tf").to_string(), "");
    // Nothing more is offered on the new comment or on the resource.
    for snippet in ["# g$0antrycd:", IN_KMS_ALIAS] {
        assert_eq!(editor.code_actions_at(MAIN, snippet), NO_ACTIONS);
    }
    let (text, _) = read_hover(&mut editor, MAIN, IN_KMS_ALIAS);
    assert!(text.starts_with("No identity: an ignore comment"), "{text}");
    editor.finish();
}

#[test]
fn server_advertises_its_code_action_kinds_and_whether_it_resolves_edits() {
    let without = |property: &str| {
        let mut capabilities = resolving_capabilities();
        let actions = &mut capabilities["textDocument"]["codeAction"];
        actions.as_object_mut().unwrap().remove(property);
        capabilities
    };
    let mut resolves_only_commands = resolving_capabilities();
    resolves_only_commands["textDocument"]["codeAction"]["resolveSupport"]["properties"] =
        json!(["command"]);
    // Edits are only resolved later if the client supports `data` and can resolve `edit`.
    for (capabilities, is_resolved_later) in [
        (resolving_capabilities(), true),
        (modern_capabilities(), false),
        (json!({}), false),
        (without("dataSupport"), false),
        (without("resolveSupport"), false),
        (resolves_only_commands, false),
    ] {
        let example = Example::empty();
        let editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let provider = &editor.server_capabilities["codeActionProvider"];
        let kinds = json!([
            "quickfix",
            "refactor.rewrite",
            "source.fixAll.gantrycd",
            "source.ignoreUnreached.gantrycd"
        ]);
        assert_eq!(provider["codeActionKinds"], kinds);
        assert_eq!(
            provider.get("resolveProvider"),
            is_resolved_later.then_some(&json!(true))
        );
        editor.finish();
    }
}

#[test]
fn the_edit_of_a_fix_is_computed_when_the_user_chooses_it() {
    // For comparison, list the actions for a client that receives edits right away.
    let (_example, mut editor) = start(modern_capabilities());
    let at = editor.locate(MAIN, IN_KMS_ALIAS);
    let with_edits = editor.code_actions(MAIN, at, None);
    editor.finish();

    let (example, mut editor) = start(resolving_capabilities());
    editor.open(MAIN);
    let sent = editor.diagnostics(MAIN).list.clone();
    let context = json!({ "diagnostics": [sent[0]] });
    let mut offered = editor.code_actions_with(MAIN, at, context);
    assert_eq!(titles(&offered), titles(&with_edits));
    let offered = offered.remove(0);
    assert_eq!(offered.get("edit"), None);
    // The data that identifies the action stays small.
    assert!(offered["data"].to_string().len() < 500);

    let chosen = editor.request("codeAction/resolve", offered.clone());
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 1 });
    let edit =
        json!({ "range": editor.range_at(MAIN, BEFORE_KMS_ALIAS), "newText": IGNORE_COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    let mut expected = offered;
    expected["edit"] = json!({ "documentChanges": [change] });
    assert_eq!(chosen, expected);
    // An action that already has an edit is returned unchanged.
    let again = editor.request("codeAction/resolve", chosen.clone());
    assert_eq!(again, chosen);
    editor.finish();
}

#[test]
fn code_action_resolve_request_fails_after_the_document_has_changed() {
    let (example, mut editor) = start(resolving_capabilities());
    let at = editor.locate(MAIN, IN_KMS_ALIAS);
    editor.open(MAIN);
    let offered = editor.code_actions(MAIN, at, None).remove(0);
    editor.take_all();

    // Any change to the text invalidates the action, even if the fix would be the same.
    editor.edit_at(MAIN, "$0  name ", "# within\n");
    let refused = editor.request_at_once("codeAction/resolve", offered.clone());
    assert_eq!(refused.unwrap_err()["code"], error_code::CONTENT_MODIFIED);
    // Undoing the change makes it valid again, for the new version.
    editor.replace(MAIN, "# within\n", "");
    let resolved = editor.request_at_once("codeAction/resolve", offered.clone());
    let document = &resolved.unwrap()["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 3);
    // The diagnostics haven't changed, so the server doesn't send them again.
    editor.assert_silent();

    // A different text is refused even if it has the version that the fix was offered for.
    editor.close(MAIN);
    assert_eq!(editor.diagnostics(MAIN).version, None);
    editor.open_with(MAIN, &format!("{}# below\n", example.read(MAIN)));
    let refused = editor.request_error("codeAction/resolve", offered);
    assert_eq!(refused, error_code::CONTENT_MODIFIED);
    // So is an action whose `data` the server didn't produce.
    for data in [json!(null), json!([1]), json!({ "uri": "untitled:a" })] {
        let other = json!({ "title": "x", "kind": "quickfix", "data": data });
        let refused = editor.request_error("codeAction/resolve", other);
        assert_eq!(refused, error_code::CONTENT_MODIFIED);
    }
    editor.finish();
}

#[test]
fn code_action_resolve_request_fails_after_its_finding_has_disappeared() {
    const STORAGE: &str = "live/account/storage.tf";
    let (example, mut editor) = start(resolving_capabilities());
    let offered = editor.code_actions_at(STORAGE, "res$0ource").remove(0);
    assert_eq!(offered["kind"], "quickfix");
    // The bucket is a duplicate of one in `live/legacy`, until that stack's state names another.
    let legacy_state = example.read(LEGACY_STATE);
    example.replace(
        LEGACY_STATE,
        legacy_state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket"),
    );
    editor.expect_diagnostics(&example_diagnostics_without(&UPLOADS_FILES));
    let refused = editor.request_error("codeAction/resolve", offered);
    assert_eq!(refused, error_code::CONTENT_MODIFIED);
    editor.finish();
}

/// Copies the example, and adds a misspelled tag key to a file that already has a duplicate. Only
/// the misspelling has a safe fix.
fn workspace_with_misspelled_key() -> Example {
    let example = Example::copy();
    let file = example.read("live/legacy/main.tf");
    let queue = indoc! {r#"

        resource "aws_sqs_queue" "jobs" {
          tags = { "gantrycd:resource-identity-relam" = "jobs" }
        }
    "#};
    example.write("live/legacy/main.tf", file + queue);
    example
}

#[test]
fn fix_all_applies_every_safe_fix_of_a_file() {
    const FILE: &str = "live/legacy/main.tf";
    let example = workspace_with_misspelled_key();

    for capabilities in [modern_capabilities(), resolving_capabilities()] {
        let mut editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let misspelled = editor.range_at(FILE, "\"gantrycd:resource-identity-relam\"");
        // The action's own kind and each of its ancestors select it.
        for only in ["source.fixAll.gantrycd", "source.fixAll", "source", ""] {
            let actions = editor.code_actions(FILE, FILE_START, Some(&[only]));
            let [action] = &actions[..] else {
                panic!("{only}: {actions:#?}");
            };
            assert_eq!(action["kind"], "source.fixAll.gantrycd");
            let action = match action.get("edit") {
                Some(_) => action.clone(),
                None => editor.request("codeAction/resolve", action.clone()),
            };
            let edits = &action["edit"]["documentChanges"][0]["edits"];
            let new_text = "\"gantrycd:resource-identity-realm\"";
            let edit = json!({ "range": misspelled, "newText": new_text });
            assert_eq!(*edits, json!([edit]));
        }
        // Unrelated or more specific kinds don't.
        for only in [
            &["source.fixAll.eslint"][..],
            &["source.organizeImports"],
            &["source.fixAll.gantrycd.more"],
            &["quickfix", "refactor"],
        ] {
            assert_eq!(
                editor.code_actions(FILE, FILE_START, Some(only)),
                NO_ACTIONS
            );
        }
        // The action is only offered when asked for by kind, so it doesn't show up in menus.
        assert_eq!(editor.code_actions(FILE, FILE_START, None), NO_ACTIONS);
        // This file has only fixes that need a decision from the user.
        let at = editor.locate(MAIN, BEFORE_KMS_ALIAS);
        let fixes = editor.code_actions(MAIN, at, Some(&["source.fixAll"]));
        assert_eq!(fixes, NO_ACTIONS);
        editor.finish();
    }
}

/// The kind of the "ignore all" code action, which adds an ignore comment to every resource that
/// the realm in `default_tags` doesn't apply to.
const IGNORE_UNREACHED: &str = "source.ignoreUnreached.gantrycd";

#[test]
fn ignore_all_action_adds_a_comment_to_each_resource_that_default_tags_do_not_apply_to() {
    let (_example, mut editor) = start(modern_capabilities());
    // `default_tags` don't apply to autoscaling groups. The file `WORKERS` in Alice's stack has
    // one, and this adds a second.
    editor.open(WORKERS);
    let second_group = "resource \"aws_autoscaling_group\" \"spare\" {}\n";
    editor.prepend(WORKERS, second_group);
    // Each case has a file and the number of comments to insert. The alias in `MAIN` can't have
    // tags, so `default_tags` don't apply to it either.
    for (file, resources) in [(WORKERS, 2), (MAIN, 1)] {
        let actions = editor.code_actions(file, FILE_START, Some(&[IGNORE_UNREACHED]));
        let [action] = &actions[..] else {
            panic!("{file}: {actions:#?}");
        };
        let edits = action["edit"]["documentChanges"][0]["edits"].as_array();
        let texts = Vec::from_iter(edits.unwrap().iter().map(|edit| &edit["newText"]));
        assert_eq!(texts, vec![IGNORE_COMMENT; resources], "{file}");
    }
    editor.finish();
}

#[test]
fn ignore_all_action_is_only_offered_on_explicit_request_and_for_default_tags_findings() {
    let (_example, mut editor) = start(modern_capabilities());
    for (file, only) in [
        // This file has a duplicate bucket, which has nothing to do with `default_tags`.
        ("live/legacy/main.tf", Some(&[IGNORE_UNREACHED][..])),
        // An editor may run all `source` actions on save, which mustn't suppress findings.
        (WORKERS, Some(&["source"])),
        (WORKERS, None),
    ] {
        let actions = editor.code_actions(file, WHOLE_FILE, only);
        let is_offered = actions.iter().any(|it| it["kind"] == IGNORE_UNREACHED);
        assert!(!is_offered, "{file} {only:?}");
    }
    editor.finish();
}

#[test]
fn only_the_safe_fix_is_marked_as_preferred() {
    const FILE: &str = "live/legacy/main.tf";
    let example = workspace_with_misspelled_key();
    let mut editor = modern_editor(&example).start();

    let actions = editor.code_actions(FILE, WHOLE_FILE, Some(&["quickfix"]));
    assert!(titles(&actions).contains(&"Ignore aws_s3_bucket.customer_uploads with a comment"));
    let (preferred, others): (Vec<_>, Vec<_>) = actions
        .into_iter()
        .partition(|it| it.get("isPreferred") == Some(&json!(true)));
    assert_eq!(
        titles(&preferred),
        ["Write gantrycd:resource-identity-realm"]
    );
    assert!(others.iter().all(|it| it.get("isPreferred").is_none()));
    editor.finish();
}

#[test]
fn no_fixes_are_offered_in_installed_modules() {
    const INSTALLED: &str = ".terraform/modules/logs/main.tf";
    let example = Example::empty();
    example.write(
        "main.tf",
        indoc! {r#"
            module "logs" {
              source = "example/logs/aws"
            }
        "#},
    );
    let modules = indoc! {r#"
        {"Modules": [
          {"Key": "", "Source": "", "Dir": "."},
          {"Key": "logs", "Source": "registry.terraform.io/example/logs/aws", "Dir": ".terraform/modules/logs"}
        ]}
    "#};
    example.write(".terraform/modules/modules.json", modules);
    let block = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-relam" = "x" }
        }
    "#};
    example.write(INSTALLED, block);
    // Write a state file that contains the module's queue, with this ARN.
    let queue = r#""module": "module.logs", "type": "aws_sqs_queue", "name": "q""#;
    let arn = r#""arn": "arn:aws:sqs:eu-west-1:111122223333:q""#;
    example.write("terraform.tfstate", state(queue, arn));
    let mut editor = modern_editor(&example).start();
    // The hover shows that the file is analyzed, yet its misspelled key has no fix or diagnostic.
    editor.open(INSTALLED);
    let (text, _) = read_hover(&mut editor, INSTALLED, "res$0ource");
    assert!(text.starts_with("Identity "), "{text}");
    for only in [None, Some(&["source"][..]), Some(&["quickfix"][..])] {
        let actions = editor.code_actions(INSTALLED, WHOLE_FILE, only);
        assert_eq!(actions, NO_ACTIONS);
    }
    editor.expect_diagnostics("");
    editor.finish();
}
