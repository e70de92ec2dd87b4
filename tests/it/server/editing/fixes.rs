//! Tests for code actions and the edits that they make.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, range, uri};
use indoc::indoc;
use serde_json::{Value, json};

use super::{
    COMMENT, LEGACY, MAIN, UPLOADS, UPLOADS_FILES, example_without, modern_capabilities,
    modern_editor, read_hover, start, state, titles,
};

/// A client that requests the edit of a code action only when the user chooses it.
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
    for at in [
        [5, 0, 5, 0],
        [5, 15, 5, 15],
        [5, 30, 5, 30],
        [5, 3, 5, 9],
        [5, 0, 5, 30],
        [3, 0, 8, 0],
    ] {
        let actions = editor.code_actions(MAIN, at, Some(&["quickfix"]));
        assert_eq!(titles(&actions), ignore, "{at:?}");
        assert_eq!(actions[0]["kind"], "quickfix");
    }
    for at in [
        [4, 0, 4, 0],
        [5, 31, 5, 31],
        [6, 0, 6, 0],
        [6, 2, 8, 1],
        [9999, 0, 9999, 0],
    ] {
        let actions = editor.code_actions(MAIN, at, None);
        assert_eq!(titles(&actions), [""; 0], "{at:?}");
    }
    editor.finish();
}

#[test]
fn code_actions_are_filtered_by_kind() {
    let (_example, mut editor) = start(modern_capabilities());
    let kms_alias = [5, 3, 5, 3];
    let fix: &[&str] = &["Ignore aws_kms_alias.app with a comment"];
    for (only, offered) in [
        (&["quickfix"][..], fix),
        (&["refactor", "quickfix"], fix),
        (&[""], fix),
        (&["quickfix.gantrycd"], &[]),
        (&["quick"], &[]),
        (&["refactor"], &[]),
        (&["source.fixAll"], &[]),
        (&[], &[]),
    ] {
        let actions = editor.code_actions(MAIN, kms_alias, Some(only));
        assert_eq!(titles(&actions), offered, "{only:?}");
    }
    // the queue has no finding: to opt it out is a refactoring
    let queue = [10, 3, 10, 3];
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
fn a_fix_names_the_diagnostics_that_it_fixes() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    let sent = editor.diagnostics(MAIN).list.clone();
    // some clients send only these properties back
    let bare = json!({ "code": sent[0]["code"], "message": "", "range": sent[0]["range"] });
    let other = json!({ "code": "other", "message": "", "range": sent[0]["range"] });
    for (diagnostics, fixed) in [
        (json!([sent[0]]), json!([sent[0]])),
        (json!([bare, other]), json!([bare])),
        (json!([other]), json!(null)),
        (json!([]), json!(null)),
    ] {
        let context = json!({ "diagnostics": diagnostics });
        let actions = editor.code_actions_with(MAIN, [5, 0, 5, 30], context);
        assert_eq!(actions.len(), 1);
        assert_eq!(actions[0]["diagnostics"], fixed);
    }
    editor.finish();
}

#[test]
fn an_applied_fix_removes_the_finding() {
    let (example, mut editor) = start(modern_capabilities());
    // a closed document has no version
    let actions = editor.code_actions(MAIN, [5, 3, 5, 3], None);
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(
        *document,
        json!({ "uri": uri(&example.path(MAIN)), "version": null })
    );

    editor.open(MAIN);
    editor.edit(MAIN, &[([5, 0, 5, 0], "\n")]);

    let actions = editor.code_actions(MAIN, [6, 3, 6, 3], None);
    assert_eq!(
        titles(&actions),
        ["Ignore aws_kms_alias.app with a comment"]
    );
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 2 });
    let edit = json!({ "range": range([6, 0, 6, 0]), "newText": COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    assert_eq!(actions[0]["edit"], json!({ "documentChanges": [change] }));

    editor.edit(MAIN, &[([6, 0, 6, 0], COMMENT)]);
    let pushed = editor.diagnostics(MAIN);
    assert_eq!(pushed.version, Some(3));
    assert_eq!(pushed.to_string(), "");
    // without a second claim, there is no duplicate
    assert_eq!(editor.diagnostics("emulators/bob/main.tf").to_string(), "");
    for line in [6, 7] {
        assert_eq!(
            editor.code_actions(MAIN, [line, 3, line, 3], None),
            [json!(null); 0]
        );
    }
    let (text, _) = read_hover(&mut editor, MAIN, 7, 3);
    assert!(text.starts_with("No identity: an ignore comment"), "{text}");
    editor.finish();
}

#[test]
fn the_server_announces_its_kinds_of_code_actions() {
    let without = |property: &str| {
        let mut capabilities = resolving_capabilities();
        let actions = &mut capabilities["textDocument"]["codeAction"];
        actions.as_object_mut().unwrap().remove(property);
        capabilities
    };
    let mut other_property = resolving_capabilities();
    other_property["textDocument"]["codeAction"]["resolveSupport"]["properties"] =
        json!(["command"]);
    for (capabilities, resolves) in [
        (resolving_capabilities(), true),
        (modern_capabilities(), false),
        (json!({}), false),
        (without("dataSupport"), false),
        (without("resolveSupport"), false),
        (other_property, false),
    ] {
        let example = Example::empty();
        let editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let provider = &editor.server_capabilities["codeActionProvider"];
        let kinds = json!(["quickfix", "refactor.rewrite", "source.fixAll.gantrycd"]);
        assert_eq!(provider["codeActionKinds"], kinds);
        assert_eq!(
            provider.get("resolveProvider"),
            resolves.then_some(&json!(true))
        );
        editor.finish();
    }
}

#[test]
fn the_edit_of_a_fix_is_computed_when_the_user_chooses_it() {
    let (_example, mut editor) = start(modern_capabilities());
    let at = [5, 3, 5, 3];
    let whole = editor.code_actions(MAIN, at, None);
    editor.finish();

    let (example, mut editor) = start(resolving_capabilities());
    editor.open(MAIN);
    let sent = editor.diagnostics(MAIN).list.clone();
    let context = json!({ "diagnostics": [sent[0]] });
    let mut offered = editor.code_actions_with(MAIN, at, context);
    assert_eq!(titles(&offered), titles(&whole));
    let offered = offered.remove(0);
    assert_eq!(offered.get("edit"), None);
    assert!(offered["data"].to_string().len() < 500);

    let chosen = editor.request("codeAction/resolve", offered.clone());
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 1 });
    let edit = json!({ "range": range([5, 0, 5, 0]), "newText": COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    let mut expected = offered;
    expected["edit"] = json!({ "documentChanges": [change] });
    assert_eq!(chosen, expected);
    // an action with an edit is returned unchanged
    let again = editor.request("codeAction/resolve", chosen.clone());
    assert_eq!(again, chosen);
    editor.finish();
}

/// The error code for requests about a text or finding that has changed.
const CONTENT_MODIFIED: i64 = -32801;

#[test]
fn a_fix_is_refused_after_the_text_changed() {
    let (example, mut editor) = start(resolving_capabilities());
    let at = [5, 3, 5, 3];
    editor.open(MAIN);
    let offered = editor.code_actions(MAIN, at, None).remove(0);
    editor.take_all();

    // although the fix would be the same
    editor.edit(MAIN, &[([6, 0, 6, 0], "# within\n")]);
    let refused = editor.request_at_once("codeAction/resolve", offered.clone());
    assert_eq!(refused.unwrap_err()["code"], CONTENT_MODIFIED);
    // the same text again, with a new version
    editor.edit(MAIN, &[([6, 0, 7, 0], "")]);
    let resolved = editor.request_at_once("codeAction/resolve", offered.clone());
    let document = &resolved.unwrap()["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 3);
    // the diagnostics have not changed, so the server does not send them again
    editor.assert_silent();

    // another text with the version for which the fix was offered
    editor.close(MAIN);
    assert_eq!(editor.diagnostics(MAIN).version, None);
    editor.open_with(MAIN, &format!("{}# below\n", example.read(MAIN)));
    let refused = editor.request_error("codeAction/resolve", offered);
    assert_eq!(refused, CONTENT_MODIFIED);
    for data in [json!(null), json!([1]), json!({ "uri": "untitled:a" })] {
        let other = json!({ "title": "x", "kind": "quickfix", "data": data });
        let refused = editor.request_error("codeAction/resolve", other);
        assert_eq!(refused, CONTENT_MODIFIED);
    }
    editor.finish();
}

#[test]
fn a_fix_is_refused_after_its_finding_disappeared() {
    const STORAGE: &str = "live/account/storage.tf";
    let (example, mut editor) = start(resolving_capabilities());
    let offered = editor.code_actions(STORAGE, [1, 3, 1, 3], None).remove(0);
    assert_eq!(offered["kind"], "quickfix");
    let state = example.read(LEGACY);
    example.replace(
        LEGACY,
        state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket"),
    );
    editor.expect_diagnostics(&example_without(&UPLOADS_FILES));
    let refused = editor.request_error("codeAction/resolve", offered);
    assert_eq!(refused, CONTENT_MODIFIED);
    editor.finish();
}

/// A workspace with a misspelt key, which has a safe fix, and a duplicate, which does not.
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
    let line = example.read(FILE).lines().count() as u32 - 2;
    for capabilities in [modern_capabilities(), resolving_capabilities()] {
        let mut editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let start = [0, 0, 0, 0];
        for only in ["source.fixAll.gantrycd", "source.fixAll", "source", ""] {
            let actions = editor.code_actions(FILE, start, Some(&[only]));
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
            let edit = json!({ "range": range([line, 11, line, 45]), "newText": new_text });
            assert_eq!(*edits, json!([edit]));
        }
        for only in [
            &["source.fixAll.eslint"][..],
            &["source.organizeImports"],
            &["source.fixAll.gantrycd.more"],
            &["quickfix", "refactor"],
        ] {
            assert_eq!(
                editor.code_actions(FILE, start, Some(only)),
                [json!(null); 0]
            );
        }
        // menus do not list it
        assert_eq!(editor.code_actions(FILE, start, None), [json!(null); 0]);
        // this file has only fixes that need a decision
        let fixes = editor.code_actions(MAIN, [5, 0, 5, 0], Some(&["source.fixAll"]));
        assert_eq!(fixes, [json!(null); 0]);
        editor.finish();
    }
}

#[test]
fn a_safe_fix_is_preferred() {
    const FILE: &str = "live/legacy/main.tf";
    let example = workspace_with_misspelled_key();
    let mut editor = modern_editor(&example).start();
    let end = [0, 0, 9999, 0];
    let actions = editor.code_actions(FILE, end, Some(&["quickfix"]));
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
fn installed_modules_get_no_fixes() {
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
            ]}"#};
    example.write(".terraform/modules/modules.json", modules);
    let block = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-relam" = "x" }
        }
    "#};
    example.write(INSTALLED, block);
    let queue = r#""module": "module.logs", "type": "aws_sqs_queue", "name": "q""#;
    let arn = r#""arn": "arn:aws:sqs:eu-west-1:111122223333:q""#;
    example.write("terraform.tfstate", state(queue, arn));
    let mut editor = modern_editor(&example).start();
    editor.open(INSTALLED);
    let (text, _) = read_hover(&mut editor, INSTALLED, 0, 3);
    assert!(text.starts_with("Identity "), "{text}");
    for only in [None, Some(&["source"][..]), Some(&["quickfix"][..])] {
        let actions = editor.code_actions(INSTALLED, [0, 0, 9999, 0], only);
        assert_eq!(actions, [json!(null); 0]);
    }
    editor.expect_diagnostics("");
    editor.finish();
}
