//! Tests that a stack in the repository root is called "the root stack" in sentences, and `.`
//! everywhere else, such as in commands and JSON fields.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, `TOPIC_LOOKUP` reads it, and `BUCKET` declares the bucket
//! `shop-logs` as `aws_s3_bucket.logs`. `remote_state(KEY)` reads the output `id` of the stack with
//! that backend key.

use regex::Regex;

use super::*;

/// Returns a repository in which the root stack and stack `b` each rename something that the other
/// reads, and both declare the same bucket. The root stack thus appears in many kinds of message.
fn with_mutual_breakage() -> Repository {
    // The root stack has the topic `sales` and the output `id`, and stack `b` has the topic
    // `stock`.
    let stock = |code: &str| code.replace("sales", "stock");
    let root = [
        TOPIC,
        &stock(TOPIC_LOOKUP),
        BUCKET,
        "output \"id\" { value = 1 }\n",
    ]
    .concat();
    let other = [TOPIC_LOOKUP, &stock(TOPIC), BUCKET, &remote_state(".")].concat();
    let repository = Repository::new(&[(".", &root), ("b", &other)]);
    // Rename all three.
    repository.edit("main.tf", r#"= "sales""#, r#"= "orders""#);
    repository.edit("main.tf", "\"id\"", "\"key\"");
    repository.edit("b/main.tf", r#"= "stock""#, r#"= "store""#);
    repository
}

/// Asserts that prose never calls the stack `.` or "stack the root stack", and that the commands
/// quoted in it never say "root stack".
fn assert_naming_in_prose(text: &str) {
    let command = Regex::new(r"`(gantrycd-ls|stack) [^`]*`|allow [\w-]+( [\w./@,-]+)+").unwrap();
    for found in command.find_iter(text) {
        assert!(!found.as_str().contains("root stack"), "{text}");
    }
    // Matches `.` or `.@WORKSPACE` as a word of its own, with or without backticks, and the doubled
    // nouns "stack the root" and "unit the root".
    let mistake =
        Regex::new(r"(?m)(^|[ (])`?\.(@\w+)?([ ,;)`]|\.? |$)|(stack|unit) the root").unwrap();
    assert_eq!(
        mistake.find(&command.replace_all(text, "COMMAND")),
        None,
        "{text}"
    );
}

/// Walks `value`, the JSON field called `key`. Fields that contain prose are checked with
/// [`assert_naming_in_prose`], and no other field may say "root stack".
fn assert_naming_in_json(key: &str, value: &Value) {
    match value {
        Value::Object(fields) => fields
            .iter()
            .for_each(|(key, it)| assert_naming_in_json(key, it)),
        Value::Array(items) => items.iter().for_each(|it| assert_naming_in_json(key, it)),
        Value::String(text) => match key {
            "title" | "message" | "label" | "notes" | "help" | "text" | "description" | "value" => {
                assert_naming_in_prose(text)
            }
            _ => assert!(!text.contains("root stack"), "{key}: {text}"),
        },
        // Numbers, booleans and null can't name a stack.
        _ => {}
    }
}

/// Checks how the stack is named in reports, JSON output, diagnostics, code lenses and hovers.
fn assert_all_outputs(repository: &Repository) {
    for options in [
        "--details",
        "--format=markdown",
        "--format=github",
        "--format=concise",
    ] {
        let output = run(repository.root(), &["check", "--since=HEAD", options]);
        assert!(output.out.contains("the root stack"), "{output:?}");
        assert_naming_in_prose(&(output.out + &output.err));
    }
    assert_naming_in_prose(&repository.run("status").err);
    assert_naming_in_prose(&repository.run("affected --order --since=HEAD").err);
    for command in [
        "check --since=HEAD",
        "status",
        "export",
        "graph",
        "affected --since=HEAD",
        "explain .",
        "explain aws_s3_bucket.logs",
    ] {
        let output = repository.run(&format!("{command} --format=json"));
        assert!(output.out.contains("\".\""), "{command}: {output:?}");
        assert_naming_in_json("", &json(&output));
    }

    let mut editor = TestEditor::start(repository.root());
    let mut responses = Vec::new();
    assert_naming_in_prose(&editor.all_problems().join("\n"));
    for file in ["main.tf", "setup.tf", "b/main.tf"] {
        let document = json!({ "uri": editor.uri(file) });
        responses
            .push(editor.request("textDocument/codeLens", json!({ "textDocument": document })));
        for line in 0..repository.read(file).lines().count() {
            // Column 9 is where the type starts in a `resource` header.
            let at =
                json!({ "textDocument": document, "position": { "line": line, "character": 9 } });
            responses.push(editor.request("textDocument/hover", at));
        }
    }
    let responses = Value::from(responses);
    assert!(responses.to_string().contains("the root stack"));
    assert_naming_in_json("", &responses);
}

#[test]
#[ignore = "slow"]
fn top_level_stack_is_called_the_root_stack_in_messages_but_a_dot_in_commands_and_json() {
    let repository = with_mutual_breakage();
    assert_all_outputs(&repository);
    // State produces different messages, so check again with it, and with a Terraform workspace.
    let state = [
        ("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN })),
        (
            "aws_s3_bucket.logs",
            json!({ "arn": "arn:aws:s3:::shop-logs" }),
        ),
        ("output.id", json!(1)),
    ];
    repository.import_state(".", &state);
    repository.import_state(".@prod", &state);
    assert_all_outputs(&repository);
}

#[test]
fn baseline_hashes_of_findings_in_the_root_stack_are_stable() {
    let repository = Repository::new(&[(".", BUCKET), ("b", BUCKET)]);
    repository.run("check --write-baseline=baseline.json");
    let baseline = repository.read("baseline.json");
    // A baseline identifies known findings by hash. Existing baselines contain these hashes for the
    // duplicate bucket, so the way that messages name the stack must not change them.
    for hash in [
        "4aa233ece16a43ccf5bb975fcbc38664",
        "4e4ae9bd2edbdd320fb8d4a5cc0f0ac4",
        "b1dc35ae2fc7dd8f8b3de3a649bb5e75",
        "f7ae3f32ae0553a34ee4eca67f850bce",
    ] {
        assert!(baseline.contains(hash), "{baseline}");
    }
}
