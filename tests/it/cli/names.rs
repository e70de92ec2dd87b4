//! Tests that names with special characters aren't interpreted as markup or commands, in the output
//! of any command or in the editor.
//!
//! `AWKWARD_NAMES` contains Markdown, HTML, a Mermaid directive, terminal escape codes and CI
//! commands. The workspace uses each as a directory, tag, resource name, output and so on. One name
//! has the word `BREAK` after a newline. Finding `BREAK` in the output therefore proves that names
//! were printed, and finding it at the start of a line means that the newline wasn't escaped.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_base::text::escape_control_characters;
use gantrycd_language::syntax::string_literal;
use gantrycd_support::example::Example;
use gantrycd_support::names::{AWKWARD_NAMES, assert_names_stay_text, assert_no_commands};
use gantrycd_support::test_editor::{FileEvents, TestEditor, range};
use gantrycd_support::tools::full_or;
use indoc::{formatdoc, indoc};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use pulldown_cmark::{Event, Options, Parser, Tag};
use serde_json::{Value, json};

use crate::cli::{binary, run, take_warning};

/// The upstream stack, which puts a name in every place that a finding or hover may quote. In these
/// templates, `NAME` is replaced with a quoted awkward name, and `STATE` with the path to the
/// upstream stack's state.
const OWNER: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
    provider "aws" {
      default_tags { tags = { "gantrycd:resource-identity-realm" = "live" } }
    }
    provider "aws" {
      alias = "malformed"
      default_tags { tags = { "gantrycd:resource-identity" = NAME, "gantrycd:resource-identity-realm" = NAME } }
    }
    locals { tags = { "gantrycd:resource-identity" = NAME } }
    resource "aws_sqs_queue" "kept" { tags = local.tags }
    resource "aws_sqs_queue" "many" {
      for_each = toset([NAME, "b"])
      tags     = { "gantrycd:resource-identity" = each.key, "gantrycd:resource-identity-realm" = NAME }
    }
    resource "aws_route" "untaggable" { tags = { "gantrycd:resource-identity" = NAME } }
    # gantrycd:resource-identity: ignore=NAME
    resource "aws_vpc" "new" { provider = aws.malformed }
    # gantrycd:resource-identity: ignore=true
    resource "aws_vpc" NAME {}
    output "described" {
      value       = 1
      description = NAME
    }
"#};

/// The downstream stack, which reads the state of [`OWNER`] and manages two of the same queues.
const READER: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
    data "terraform_remote_state" "owner" {
      backend = "local"
      config  = { path = STATE }
    }
    locals {
      deleted   = data.terraform_remote_state.owner.outputs[NAME]
      described = data.terraform_remote_state.owner.outputs.described
    }
    resource "aws_sqs_queue" "kept" {
      tags = { "gantrycd:resource-identity" = NAME, "gantrycd:resource-identity-realm" = "live" }
    }
    resource "aws_sqs_queue" "gone" {
      tags = { "gantrycd:resource-identity" = NAME, "gantrycd:resource-identity-realm" = "old" }
    }
"#};

const WORKFLOW: &str = indoc! {r#"
    jobs:
      deploy:
        environment: NAME
        env: { TF_VAR_realm: "${{ vars.REALM }}" }
"#};

/// Returns the state of both stacks. [`OWNER`] has no block for `gone`, so its next apply destroys
/// a queue that [`READER`] manages.
fn state(name: &str) -> String {
    let queue = |label: &str, realm: &str, key: Value| {
        let tags = json!({ "gantrycd:resource-identity": name, "gantrycd:resource-identity-realm": realm });
        json!({
            "mode": "managed", "type": "aws_sqs_queue", "name": label,
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "index_key": key, "attributes": { "tags": tags, "tags_all": tags } }],
        })
    };
    let resources = [
        queue("kept", "live", Value::Null),
        queue("gone", "old", Value::Null),
        queue("many", name, name.into()),
        queue("many", "valid", "b".into()),
        queue(name, "other", Value::Null),
    ];
    let outputs = json!({ name: { "value": 1 }, "described": { "value": 1 } });
    json!({ "version": 4, "serial": 1, "lineage": name, "outputs": outputs, "resources": resources })
        .to_string()
}

/// Creates three stacks for each awkward name: `NAME`, `NAME-reader` and `NAME-unreadable`. Also
/// returns the files that an editor can open.
fn workspace() -> (Example, Vec<String>) {
    let example = Example::empty();
    example.write(".git/HEAD", "");
    let mut files = Vec::new();
    let mut write = |path: String, text: String| {
        example.write(&path, &text);
        files.push(path);
    };
    for name in AWKWARD_NAMES {
        let owner_state = string_literal(&format!("../{name}/terraform.tfstate"));
        let fill = |text: &str| {
            let text = text.replace("NAME", &string_literal(name));
            text.replace("STATE", &owner_state)
        };
        write(format!("{name}/main.tf"), fill(OWNER));
        write(format!("{name}-reader/main.tf"), fill(READER));
        write(format!(".github/workflows/{name}.yml"), fill(WORKFLOW));
        example.write(&format!("{name}/terraform.tfstate"), state(name));
        example.write(&format!("{name}-reader/terraform.tfstate"), state(name));
        example.write(&format!("{name}-unreadable/terraform.tfstate"), "{");
        // `check` quotes the line that has a syntax error.
        example.write(&format!("{name}-unreadable/main.tf"), format!("a = {name}"));
    }
    let names = Vec::from_iter(AWKWARD_NAMES.iter().map(|name| string_literal(name)));
    // Also use the names in our own settings and in the GitHub settings, partly in invalid places
    // so that error messages quote them. `names[1]` is the name with Markdown and HTML.
    let (markdown_name, names) = (&names[1], names.join(", "));
    let globs = format!(r#"[{markdown_name}, "a`[Z](e.example)"]"#);
    write(
        "gantrycd.hcl".into(),
        formatdoc! {"
            checks {{
              bare-null = {{ exclude = {globs} }}
            }}
            exclude = [[{names}]]
        "},
    );
    write(
        ".github/settings.hcl".into(),
        format!("variables = [{{ name = \"REALM\", value = {markdown_name} }}, {names}]\n"),
    );
    (example, files)
}

/// Returns both output streams of a command, which runs without any program on its `PATH`.
fn output(example: &Example, arguments: &[&str]) -> String {
    let mut command = binary(example.root(), arguments);
    let output = command.env("PATH", example.path("none")).output().unwrap();
    // A panic exits with 101.
    assert_ne!(output.status.code(), Some(101), "{output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
#[ignore = "slow"]
fn special_characters_are_escaped_in_the_output_of_every_command() {
    let (example, files) = workspace();
    let mut commands: Vec<Vec<&str>> = [
        "check",
        "check --require-states --quiet",
        "check --format json",
        "check --format sarif",
        "check --format concise",
        "check --format gitlab",
        "check --format markdown",
        "init --dry-run",
        "status",
        "status --format json",
        "export",
        "export --format json",
        "explain aws_sqs_queue.kept",
        "explain aws_sqs_queue.many",
        "explain aws_sqs_queue.many --format json",
        "refresh --all",
        "graph --format dot",
        "graph --format mermaid",
        "graph --format svg",
        "graph --format html",
        "graph --format json",
        "github plan",
    ]
    .map(|command| command.split(' ').collect())
    .into();
    commands.push(Vec::from_iter(
        ["affected"].into_iter().chain(files.iter().map(|it| &**it)),
    ));
    // Error messages quote their arguments, so those must be escaped too.
    let all = AWKWARD_NAMES.concat();
    let (plan, glob) = (format!("{all}=none.json"), format!("{all}["));
    commands.extend([
        vec!["check", &all],
        vec!["check", "--baseline", &all],
        vec!["check", "--plan", &plan],
        vec!["explain", &all],
        vec!["refresh", &all],
        vec!["import-state", &all, "none.json"],
        vec!["graph", "--format", "dot", "--stack", &glob],
        vec!["graph", "--format", "dot", "--realm", &all],
        vec!["check", "--fix"],
    ]);
    for arguments in commands {
        println!("{arguments:?}");
        let output = output(&example, &arguments);
        assert!(output.contains("BREAK"), "no name in: {output}");
        // No control characters, CI commands or line breaks from a name may get through.
        assert_names_stay_text(&output);
    }
}

#[test]
fn stack_and_resource_names_cannot_inject_ci_commands_into_junit_or_github_reports() {
    let (example, _) = workspace();
    let junit = output(&example, &["check", "--format", "junit"]);
    // The `[` is escaped, so that CI doesn't see an `##[error]` command.
    assert!(junit.contains("##&#91;error]"), "{junit}");
    assert_no_commands(&junit);
    let annotations = run(example.root(), &["check", "--format", "github"]).out;
    assert!(annotations.contains("BREAK"), "{annotations}");
    // Each line must be one of our own annotations, with no second command inside.
    for line in annotations.lines() {
        let (command, rest) = line.split_once(" file=").unwrap();
        assert!(["::error", "::warning", "::notice"].contains(&command));
        assert_no_commands(rest);
    }
}

#[test]
fn stack_and_resource_names_cannot_inject_markup_into_the_markdown_report() {
    let (example, _) = workspace();
    let markdown = run(example.root(), &["check", "--format", "markdown"]).out;
    let mut headings = 0;
    for event in Parser::new_ext(
        &markdown,
        Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH,
    ) {
        match event {
            Event::Start(Tag::Heading { .. }) => headings += 1,
            // Outside inline code, GitHub would turn these into mentions, references or links.
            Event::Text(text) => assert!(
                !text.contains(['@', '#', '`']) && !text.contains("www."),
                "{text}"
            ),
            // The only HTML is our own collapsible section.
            Event::Html(html) => {
                let without_count = html.replace(char::is_numeric, "");
                let tags = ["<details><summary> findings</summary>", "</details>"];
                assert!(tags.contains(&without_count.trim()), "{html}");
            }
            // The report uses these elements itself. Any other must have come from a name.
            Event::Start(Tag::Paragraph | Tag::List(None) | Tag::Item | Tag::Strong)
            | Event::Start(Tag::HtmlBlock)
            | Event::Code(_)
            | Event::End(_) => {}
            other => panic!("{other:?} in:\n{markdown}"),
        }
    }
    // More headings than the report's own would mean that a `# Z` line in a name became one.
    assert!(markdown.contains("BREAK") && headings <= 3, "{markdown}");
}

#[test]
fn explain_accepts_stack_names_with_special_characters() {
    let (example, _) = workspace();
    let status = crate::cli::json(&run(example.root(), &["status", "--format", "json"]));
    let stacks = status["stacks"].as_array().unwrap();
    // Try every stack if slow tests are on, and otherwise every fifth.
    for stack in stacks.iter().step_by(full_or(1, 5)) {
        let name = stack["name"].as_str().unwrap();
        let explained = run(example.root(), &["explain", "--", name]);
        assert_eq!(explained.code, Some(0), "{explained:?}");
        assert_names_stay_text(&explained.out);
    }
}

#[test]
fn json_output_preserves_special_characters_in_stack_names() {
    let (example, _) = workspace();
    for command in ["export", "status", "graph"] {
        let document = crate::cli::json(&run(example.root(), &[command, "--format", "json"]));
        let document = document.to_string();
        for name in AWKWARD_NAMES {
            assert!(document.contains(&json!(name).to_string()), "{name:?}");
        }
    }
}

#[test]
fn stack_names_cannot_inject_directives_into_a_mermaid_graph() {
    let (example, _) = workspace();
    let graph = run(example.root(), &["graph", "--format", "mermaid"]).out;
    // One name contains the directive `%%{init: {}}%%`.
    assert!(graph.contains("init") && !graph.contains("%%"), "{graph}");
}

/// Asserts that names only appear in inline code, and that everything else is plain text, a list, a
/// table or a link to a file. Returns the inline code spans.
#[track_caller]
fn assert_plain_markdown(markdown: &str) -> Vec<String> {
    let mut code = Vec::new();
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match event {
            Event::Code(text) => code.push(text.into_string()),
            Event::Text(text) => assert!(
                !["`", "www.", "](", "\u{1b}"]
                    .iter()
                    .any(|it| text.contains(it))
                    && !text.starts_with("BREAK"),
                "{text:?} in:\n{markdown}"
            ),
            Event::Start(Tag::Link { dest_url, .. }) => {
                let path = dest_url.strip_prefix("file://").expect(markdown);
                let path = percent_decode_str(path.split('#').next().unwrap());
                assert!(
                    Path::new(&*path.decode_utf8_lossy()).is_file(),
                    "{markdown}"
                );
            }
            // Hovers use these elements themselves. Any other must have come from a name.
            Event::Start(
                Tag::Paragraph
                | Tag::List(None)
                | Tag::Item
                | Tag::Table(_)
                | Tag::TableHead
                | Tag::TableRow
                | Tag::TableCell,
            )
            | Event::End(_)
            | Event::SoftBreak
            | Event::HardBreak => {}
            other => panic!("{other:?} in:\n{markdown}"),
        }
    }
    code
}

/// Returns the LSP position at the end of each word in the templates above that may have a hover or
/// completions.
fn word_positions(text: &str) -> Vec<Value> {
    let word = regex::Regex::new(r#"resource|data|provider|gantrycd|described|REALM|bare|: ""#);
    let word = word.unwrap();
    let lines = text.lines().enumerate();
    let positions = lines.flat_map(|(number, line)| {
        let words = word.find_iter(line);
        words.map(move |word| json!({ "line": number, "character": word.end() }))
    });
    positions.collect()
}

#[test]
fn special_characters_in_names_are_escaped_in_hovers_and_other_editor_text() {
    let (example, files) = workspace();
    let hints = json!({ "inlayHints": { "enable": true } });
    let mut editor = TestEditor::builder(example.root())
        .settings(hints)
        .file_events(FileEvents::Manual)
        .start();
    let graph = editor.execute("gantrycd.showGraph", json!([{ "open": false }]));
    assert!(graph.is_ok(), "{graph:?}");

    // Open every file, and collect its hovers and its labels (inlay hints, code lenses and
    // symbols). `descriptions` counts the completions that show an awkward name as an output's
    // description.
    let (mut hovers, mut descriptions, mut labels) = (Vec::new(), 0, Vec::new());
    for file in files {
        let (text, path) = (example.read(&file), example.path(&file));
        let path = utf8_percent_encode(path.to_str().unwrap(), NON_ALPHANUMERIC).to_string();
        let document = json!({ "uri": format!("file://{}", path.replace("%2F", "/")) });
        let item = json!({ "uri": document["uri"], "languageId": "terraform", "version": 1, "text": text });
        editor.notify("textDocument/didOpen", json!({ "textDocument": item }));
        for position in word_positions(&text) {
            let at = json!({ "textDocument": document, "position": position });
            let hover = editor.request("textDocument/hover", at.clone());
            hovers.extend(hover["contents"]["value"].as_str().map(str::to_owned));
            let completions = editor.request("textDocument/completion", at);
            for item in completions["items"].as_array().into_iter().flatten() {
                if item["label"] == "described" {
                    let lines = item["documentation"]["value"].as_str().unwrap();
                    // A description may have several lines, so here `BREAK` may start one.
                    assert_plain_markdown(&lines.replace("BREAK", "Its own line"));
                    descriptions += 1;
                }
            }
        }
        // No file is as long as 99 lines, so this range covers all of it.
        let whole = json!({ "textDocument": document, "range": range([0, 0, 99, 0]) });
        let hints = editor.request("textDocument/inlayHint", whole.clone());
        labels.extend(strings_at(&hints, "/label"));
        let lenses = editor.request("textDocument/codeLens", whole);
        for lens in lenses.as_array().into_iter().flatten() {
            let lens = editor.request("codeLens/resolve", lens.clone());
            labels.extend(strings_at(&json!([lens]), "/command/title"));
        }
    }
    let symbols = editor.request("workspace/symbol", json!({ "query": "BREAK" }));
    labels.extend(strings_at(&symbols, "/name"));

    // Each fragment identifies a kind of hover, so that all of them are known to be covered.
    for kind in [
        "Also managed",     // A duplicate.
        "\n- ",             // A list.
        "reads the state",  // A `terraform_remote_state` block.
        "malformed",        // An invalid realm tag.
        "ordinary comment", // An invalid ignore comment.
        "On GitHub",        // A GitHub variable or environment.
    ] {
        assert!(hovers.iter().any(|hover| hover.contains(kind)), "{kind}");
    }
    // Every name appears in some hover, as inline code.
    let code = BTreeSet::from_iter(hovers.iter().flat_map(|it| assert_plain_markdown(it)));
    assert_eq!(descriptions, AWKWARD_NAMES.len());
    for name in AWKWARD_NAMES {
        assert!(code.contains(&escape_control_characters(name)), "{name:?}");
    }
    // Labels are plain text, so only control characters matter there.
    assert!(labels.iter().any(|label| label.contains("BREAK")));
    labels.retain(|label| label.contains(char::is_control));
    assert_eq!(labels, [""; 0]);
}

/// Returns the string at a JSON pointer in each item of `list`.
fn strings_at(list: &Value, pointer: &str) -> Vec<String> {
    let items = list.as_array().into_iter().flatten();
    let texts = items.map(|item| item.pointer(pointer).unwrap().as_str().unwrap());
    texts.map(str::to_owned).collect()
}

/// VS Code shows `[label](command:…)` in a notification as a link that runs the command.
#[test]
fn stack_names_and_settings_cannot_inject_command_links_into_editor_notifications() {
    const LINK: &str = "[Z](command:z)";
    let example = Example::empty();
    let backend = indoc! {r#"
        terraform {
          backend "s3" {}
        }
    "#};
    example.write(&format!("{LINK}/main.tf"), backend);
    let mut editor = TestEditor::builder(example.root())
        .env("PATH", example.path("none"))
        .settings(json!({ "checks": { LINK: "off" } }))
        .start();
    // Provoke four messages that quote the link: an unknown check in the settings, an unknown
    // subject for `explain`, an unknown stack, and a refresh that can't find Terraform.
    let invalid_setting = take_warning(&mut editor);
    let unknown_subject = editor
        .execute("gantrycd.explain", json!([{ "subject": LINK }]))
        .unwrap();
    let unknown_stack = editor
        .execute(
            "gantrycd.refresh",
            json!([{ "stacks": [format!("no{LINK}")] }]),
        )
        .unwrap_err();
    editor.execute("gantrycd.refresh", json!([{}])).unwrap();
    let failed_refresh = take_warning(&mut editor);
    for message in [
        invalid_setting,
        unknown_subject.to_string(),
        unknown_stack.to_string(),
        failed_refresh,
    ] {
        // The inserted space keeps the text from being a link.
        assert!(message.contains("[Z] (command:z)"), "{message}");
        assert!(!message.contains(LINK), "{message}");
    }
}
