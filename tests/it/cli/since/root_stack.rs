//! Tests that a stack in the repository root is called "the root stack" in sentences, and `.`
//! everywhere else, such as in commands and JSON fields.

use regex::Regex;

use super::*;

/// Returns a repository in which the root stack and stack `b` each break the other.
fn with_mutual_breakage() -> Repository {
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
    repository.edit("main.tf", r#"= "sales""#, r#"= "orders""#);
    repository.edit("main.tf", "\"id\"", "\"key\"");
    repository.edit("b/main.tf", r#"= "stock""#, r#"= "store""#);
    repository
}

/// Asserts that prose never calls the stack `.` or "stack the root stack", and that the commands
/// quoted in it never say "root stack".
fn assert_sentences(text: &str) {
    let command = Regex::new(r"`(gantrycd-ls|stack) [^`]*`").unwrap();
    for found in command.find_iter(text) {
        assert!(!found.as_str().contains("root stack"), "{text}");
    }
    let mistake =
        Regex::new(r"(?m)(^|[ (])`?\.(@\w+)?([ ,;)`]|\.? |$)|(stack|unit) the root").unwrap();
    assert_eq!(
        mistake.find(&command.replace_all(text, "COMMAND")),
        None,
        "{text}"
    );
}

/// Checks the JSON fields that contain prose with [`assert_sentences`], and asserts that no other
/// field says "root stack".
fn assert_fields(key: &str, value: &Value) {
    match value {
        Value::Object(fields) => fields.iter().for_each(|(key, it)| assert_fields(key, it)),
        Value::Array(items) => items.iter().for_each(|it| assert_fields(key, it)),
        Value::String(text) => match key {
            "title" | "message" | "label" | "notes" | "help" | "text" | "description" | "value" => {
                assert_sentences(text)
            }
            _ => assert!(!text.contains("root stack"), "{key}: {text}"),
        },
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
        let done = run(repository.root(), &["check", "--since=HEAD", options]);
        assert!(done.out.contains("the root stack"), "{done:?}");
        assert_sentences(&(done.out + &done.err));
    }
    assert_sentences(&repository.run("status").err);
    assert_sentences(&repository.run("affected --order --since=HEAD").err);
    for command in [
        "check --since=HEAD",
        "status",
        "export",
        "graph",
        "affected --since=HEAD",
        "explain .",
        "explain aws_s3_bucket.logs",
    ] {
        let done = repository.run(&format!("{command} --format=json"));
        assert!(done.out.contains("\".\""), "{command}: {done:?}");
        assert_fields("", &json(&done));
    }

    let mut editor = TestEditor::start(repository.root());
    let mut answers = Vec::new();
    assert_sentences(&editor.all_problems().join("\n"));
    for file in ["main.tf", "setup.tf", "b/main.tf"] {
        let document = json!({ "uri": editor.uri(file) });
        answers.push(editor.request("textDocument/codeLens", json!({ "textDocument": document })));
        for line in 0..repository.read(file).lines().count() {
            // Column 9 is where the type starts in a `resource` header.
            let at =
                json!({ "textDocument": document, "position": { "line": line, "character": 9 } });
            answers.push(editor.request("textDocument/hover", at));
        }
    }
    let answers = Value::from(answers);
    assert!(answers.to_string().contains("the root stack"));
    assert_fields("", &answers);
}

#[test]
#[ignore = "slow"]
fn root_stack_is_spelled_out_in_prose_but_is_a_dot_in_commands_and_json() {
    let repository = with_mutual_breakage();
    assert_all_outputs(&repository);
    let rows = [
        ("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN })),
        (
            "aws_s3_bucket.logs",
            json!({ "arn": "arn:aws:s3:::shop-logs" }),
        ),
        ("output.id", json!(1)),
    ];
    repository.import_state(".", &rows);
    repository.import_state(".@prod", &rows);
    assert_all_outputs(&repository);
}

#[test]
fn baseline_hashes_for_the_root_stack_match_existing_baselines() {
    let repository = Repository::new(&[(".", BUCKET), ("b", BUCKET)]);
    repository.run("check --write-baseline=baseline.json");
    let baseline = repository.read("baseline.json");
    // Users' baselines contain these hashes, so they must not change.
    for hash in [
        "4aa233ece16a43ccf5bb975fcbc38664",
        "4e4ae9bd2edbdd320fb8d4a5cc0f0ac4",
        "b1dc35ae2fc7dd8f8b3de3a649bb5e75",
        "f7ae3f32ae0553a34ee4eca67f850bce",
    ] {
        assert!(baseline.contains(hash), "{baseline}");
    }
}
