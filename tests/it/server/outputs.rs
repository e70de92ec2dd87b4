//! Tests the findings, code lenses, references, completion and fixes for outputs that other stacks
//! read. Most tests use the language server, and two also run `gantrycd-ls check`.
//!
//! `$0` marks a position in a snippet of a file, and two of them mark a range.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::TestEditor;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::cli;

const OUTPUTS: &str = "net/outputs.tf";
const READER: &str = "app/main.tf";

/// Configuration that makes the outputs of stack `net` available as `local.net`.
const REMOTE_STATE: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
    data "terraform_remote_state" "net" {
      backend = "local"
      config  = { path = "../net/terraform.tfstate" }
    }
    locals { net = data.terraform_remote_state.net.outputs }
"#};

/// Creates three stacks: `net` has the outputs `vpc` and `unread`, `app` needs `vpc`, and `web`
/// reads it with a fallback.
fn workspace() -> Example {
    let example = Example::empty();
    example.write(
        "net/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#},
    );
    example.write(
        OUTPUTS,
        indoc! {r#"
            output "unread" { description = "Spare." }
            output "vpc" { value = 1 }
        "#},
    );
    example.write("app/source.tf", REMOTE_STATE);
    example.write(READER, "locals { a = local.net.vpc }\n");
    example.write("web/source.tf", REMOTE_STATE);
    example.write("web/main.tf", "locals { a = try(local.net[\"vpc\"], 1) }\n");
    example
}

#[test]
fn code_lens_and_references_of_an_output_lead_to_the_stacks_that_read_it() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    editor.open(OUTPUTS);
    editor.open(READER);
    let reads = json!([
        { "uri": editor.uri(READER), "range": editor.range_at(READER, "vpc") },
        { "uri": editor.uri("web/main.tf"), "range": editor.range_at("web/main.tf", "vpc") },
    ]);
    let document = editor.document_params(OUTPUTS);
    let lenses = editor.request("textDocument/codeLens", document);
    assert_eq!(lenses.as_array().unwrap().len(), 1, "`unread` has no lens");
    let lens = editor.request("codeLens/resolve", lenses[0].clone());
    assert_eq!(lens["range"], editor.range_at(OUTPUTS, r#"output "vpc""#));
    assert_eq!(lens["command"]["title"], "read by 2 stacks");
    // The last argument lists the locations to show.
    assert_eq!(lens["command"]["arguments"][2], reads);
    for file in [OUTPUTS, READER] {
        let mut params = editor.params_at(file, "v$0pc");
        params["context"] = json!({ "includeDeclaration": false });
        assert_eq!(editor.request("textDocument/references", params), reads);
    }
}

#[test]
fn output_names_of_the_upstream_stack_are_completed() {
    let example = workspace();
    let mut editor = TestEditor::start(example.root());
    // Each case has an expression in `app`, and whether the outputs of `net` are offered at `$0`.
    for (value, is_completed) in [
        ("data.terraform_remote_state.net.outputs.$0", true),
        ("local.alias.$0", true),
        ("local.net.v$0p", true),
        (r#"local.net["$0"]"#, true),
        (r#"lookup(local.net, "$0", 1)"#, true),
        ("\"a-${local.net.$0}\"", true),
        ("[for net in [local.net] : net.$0]", true),
        // Completion also works in unfinished expressions.
        ("upper(local.net.$0", true),
        ("[\"a-${local.net.$0", true),
        // The cursor is too deep, not deep enough, or in a comment.
        ("local.net.vpc.$0", false),
        ("local.$0", false),
        ("1 # local.net.$0", false),
    ] {
        let text = formatdoc! {"
            locals {{
              a = {}
              alias = local.net
            }}
        ", value.replace("$0", "")};
        editor.open_with(READER, &text);
        let found = editor.complete_at(READER, value);
        editor.close(READER);
        let items = found["items"].as_array().into_iter().flatten();
        let labels: Vec<_> = items.map(|item| &item["label"]).collect();
        let expected: &[&str] = if is_completed {
            &["unread", "vpc"]
        } else {
            &[]
        };
        assert_eq!(labels, expected, "{value}");
        // A completion includes the output's description.
        assert_eq!(found.to_string().contains("Spare."), is_completed);
    }
}

/// Returns a file's diagnostics, asserting that there are exactly `COUNT`.
#[track_caller]
fn expect_diagnostics<const COUNT: usize>(editor: &mut TestEditor, file: &str) -> [Value; COUNT] {
    editor.diagnostics(file).list.clone().try_into().unwrap()
}

#[test]
fn renamed_output_is_reported_with_a_fix_that_updates_its_readers() {
    // With state, the server knows that the next apply removes the output. Without it, the server
    // only sees that the output is missing from the configuration.
    for (has_state, code) in [(true, "breaks-reader"), (false, "missing-output")] {
        let example = workspace();
        if has_state {
            let state =
                json!({ "version": 4, "lineage": "l", "outputs": { "vpc": {} }, "resources": [] });
            example.write("net/terraform.tfstate", state.to_string());
        }
        let mut editor = TestEditor::start(example.root());
        editor.open(OUTPUTS);
        editor.replace(OUTPUTS, "vpc", "network");
        let [found] = expect_diagnostics(&mut editor, OUTPUTS);
        assert_eq!(found["code"], code);
        assert_eq!(found["range"]["start"]["line"], 1, "the renamed output");
        assert!(
            found["message"]
                .as_str()
                .unwrap()
                .contains("breaks stack `app` by removing the output `vpc`")
        );
        let [in_reader] = expect_diagnostics(&mut editor, READER);
        let [in_app, in_web] = [READER, "web/main.tf"].map(|file| editor.range_at(file, "vpc"));
        assert_eq!(in_reader["range"], in_app);

        let fix = &editor.code_actions_at(OUTPUTS, "network$0")[0];
        assert_eq!(
            fix["title"],
            "Update references from `vpc` to `network` (apply stack `net` first)"
        );
        let edits = json!({
            editor.uri(READER): [{ "range": in_app, "newText": "network" }],
            editor.uri("web/main.tf"): [{ "range": in_web, "newText": "network" }],
        });
        assert_eq!(fix["edit"]["changes"], edits);
        // Update the only reader that needs the output, which resolves the finding and its fixes.
        editor.open_with(READER, "locals { a = local.net.network }\n");
        // A note on line 1 says to apply `net` first, but only if state shows that `network`
        // doesn't exist yet.
        let note = has_state.then_some("1 information apply-order");
        assert_eq!(editor.problems(READER), note.as_slice());
        assert!(
            editor
                .code_actions_at(OUTPUTS, r#"output "network"#)
                .is_empty()
        );
    }
}

/// Creates the Terragrunt units `dev/net` and `prod/net`, which share the module `net`. Each has a
/// sibling unit `app` that reads the output named `output`.
fn units_with_one_module(output: &str) -> Example {
    let example = Example::empty();
    example.write(OUTPUTS, "output \"vpc\" { value = 1 }\n");
    for stage in ["dev", "prod"] {
        example.write(
            &format!("{stage}/net/terragrunt.hcl"),
            "terraform { source = \"../../net\" }\n",
        );
        example.write(&format!("{stage}/app/main.tf"), "variable \"a\" {}\n");
        let reader = formatdoc! {r#"
            dependency "net" {{ config_path = "../net" }}
            inputs = {{ a = dependency.net.outputs.{output} }}
        "#};
        example.write(&format!("{stage}/app/terragrunt.hcl"), reader);
    }
    example
}

#[test]
fn a_renamed_output_of_a_shared_module_has_one_diagnostic_and_one_fix() {
    let example = units_with_one_module("vpc");
    let mut editor = TestEditor::start(example.root());
    editor.open(OUTPUTS);
    editor.replace(OUTPUTS, "vpc", "network");
    let [found] = expect_diagnostics(&mut editor, OUTPUTS);
    let lines = Vec::from_iter(found["message"].as_str().unwrap().lines());
    let title = "The next applies in 2 stacks remove the output `vpc` that stacks `dev/app` and \
                 `prod/app` need";
    assert_eq!(lines[0], title);
    assert_eq!(lines.len(), 3, "the message stays short");

    // Apart from the generic actions that fetch state or suppress the finding, there is a single
    // fix, which edits both `app` units.
    let mut fixes = editor.code_actions_at(OUTPUTS, "n$0etwork");
    assert_eq!(fixes.pop().unwrap()["title"], "Fetch state");
    fixes.retain(|fix| {
        !fix["title"]
            .as_str()
            .unwrap()
            .starts_with("Suppress missing-output")
    });
    assert_eq!(fixes.len(), 1);
    assert_eq!(
        fixes[0]["title"],
        "Update references from `vpc` to `network` (apply stacks `dev/net` and `prod/net` first)"
    );
    assert_eq!(fixes[0]["edit"]["changes"].as_object().unwrap().len(), 2);
}

#[test]
fn check_reports_a_shared_modules_missing_output_once_in_text_but_per_stack_in_json() {
    // Both `app` units read `subnet`, which the module doesn't have.
    let example = units_with_one_module("subnet");
    let text = cli::run(example.root(), &["check"]).out;
    assert_eq!(text.matches("[missing-output]").count(), 1, "{text}");
    assert!(text.contains("with this root module: `prod/net`"), "{text}");
    assert!(text.contains("prod/app/terragrunt.hcl:2"), "{text}");
    let report = cli::json(&cli::run(example.root(), &["check", "--format", "json"]));
    assert_eq!(report["findings"].as_array().unwrap().len(), 2);
}

#[test]
fn repeated_reads_of_a_missing_output_share_one_diagnostic() {
    let example = workspace();
    example.write(
        READER,
        indoc! {"
            locals {
              a = local.net.unred
              b = local.net.unred
              c = local.net.zone
            }
        "},
    );
    let diagnostics = json!({ "publishDiagnostics": { "relatedInformation": true } });
    let mut editor = TestEditor::builder(example.root())
        .capabilities(json!({ "textDocument": diagnostics }))
        .start();
    editor.open(READER);
    // Neither `unred` nor `zone` exists. The second read of `unred` becomes a related location.
    let [unred, zone] = expect_diagnostics(&mut editor, READER);
    let second_read = &unred["relatedInformation"][0]["location"];
    assert_eq!(
        second_read["range"],
        editor.range_at(READER, "b = local.net.$0unred$0")
    );
    assert_eq!(zone["range"], editor.range_at(READER, "zone"));
}

#[test]
fn finding_for_a_removed_output_says_that_it_assumes_a_conditional_reader_needs_it() {
    let example = workspace();
    // The next apply removes `old`, which `app` only reads if an unknown variable is true.
    let state = json!({ "version": 4, "lineage": "l", "outputs": { "old": {} }, "resources": [] });
    example.write("net/terraform.tfstate", state.to_string());
    example.write(
        READER,
        indoc! {r#"
            variable "on" {}
            locals { a = var.on ? local.net.old : 1 }
        "#},
    );
    let mut editor = TestEditor::start(example.root());
    let [found] = expect_diagnostics(&mut editor, "net/main.tf");
    let lines = Vec::from_iter(found["message"].as_str().unwrap().lines());
    let caveat = "this assumes that stack `app` still needs it";
    assert!(lines.len() == 3 && lines[1].ends_with(caveat), "{lines:?}");
    // The editor shows only the caveat, while `check` goes on to give the reason.
    let explained = crate::cli::run(example.root(), &["check"]).out;
    assert!(explained.contains(&format!("{caveat}: ")), "{explained}");
}
