//! Tests that no response depends on a secret, no matter which expressions the secret passes
//! through.
//!
//! Searching the responses for the secret would miss encoded forms of it. Instead, the test creates
//! two workspaces that differ only in the secret, and requires identical responses from both.
//!
//! The only test is at the end. `generate_files` builds a workspace that passes the secret through
//! random expressions, and `collect_responses` asks the language server about all of them.

use gantrycd_support::test_editor::{FileEvents, TestEditor, WHOLE_FILE};
use gantrycd_support::{example::Example, random::Random, terraform::write_files};
use indoc::{formatdoc, indoc};
use regex::Regex;
use serde_json::{Value, json};

/// The fixed part of the workspace, in which a `#- path` line starts each file. `SECRET` is
/// replaced with a different value in each of the two workspaces.
const FILES: &str = indoc! {r#"
    #- m/main.tf
    variable "hidden" { sensitive = true }
    variable "passed" { type = any }
    #- a/inputs.tf
    terraform {
      backend "local" {}
    }
    variable "marked" { sensitive = true }
    variable "DB_PASS" {}
    #- a/terraform.tfvars
    marked  = "SECRET"
    DB_PASS = "SECRET"
    #- data/app.yaml
    db: { host: visible, password: SECRET }
    #- data/app.json
    {"host": "visible", "env": [{"name": "API_TOKEN", "value": "SECRET"}]}
    #- data/pod.yaml
    automountServiceAccountToken: false
    host: visible
    #- data/id.pem
    -----BEGIN PRIVATE KEY-----SECRET
    #- data/password.txt
    SECRET
    #- data/wrap.tpl
    <${text}>
    #- data/read.tpl
    ${upper(yamldecode(file("../data/app.yaml")).db.password)}!
"#};

/// Expressions that yield a secret that Terraform wouldn't mark as sensitive.
const SOURCES: [&str; 15] = [
    r#""use_token: true\ntoken: no,SECRET""#,
    r#"jsonencode({ password = "SECRET" })"#,
    r#"jsonencode([{ name = "DB_PASSWORD", value = "SECRET" }])"#,
    r#"jsonencode({ ParameterKey = "DBPassword", ParameterValue = "SECRET" })"#,
    r#"{ for key in ["token"] : key => "SECRET" }["token"]"#,
    r#"values(zipmap(["dbPass"], ["SECRET"]))[0]"#,
    r#""x-${yamldecode(file("../data/app.yaml")).db.password}""#,
    r#"jsondecode(file("../data/app.json")).env[0].value"#,
    r#"file("../data/app.yaml")"#,
    r#"file("../data/app.json")"#,
    r#"file("../data/id.pem")"#,
    r#"filebase64("../data/id.pem")"#,
    r#"file("../data/password.txt")"#,
    r#"templatefile("../data/read.tpl", {})"#,
    r#""postgres://app:SECRET@db""#,
];

/// Expressions that derive a new string from the string `X`.
const TRANSFORMS: [&str; 18] = [
    "base64encode(X)",
    "upper(X)",
    "md5(X)",
    "urlencode(X)",
    r#""a-${X}""#,
    r#""${X}-${timestamp()}""#,
    r#"format("%s-%s", X, timestamp())"#,
    r#"join("_", split("", X))"#,
    r#"join("", [for part in [X] : strrev(part)])"#,
    "yamlencode([X])",
    "jsondecode(jsonencode([X]))[0]",
    "keys({ (X) = 1 })[0]",
    r#"lookup(zipmap(["k"], [X]), "k")"#,
    "one(toset([X]))",
    "coalesce([X]...)",
    r#"(true ? X : "")"#,
    r#"try(X, "")"#,
    r#"templatefile("../data/wrap.tpl", { text = X })"#,
];

/// Wraps an expression in `depth` randomly chosen [`TRANSFORMS`].
fn transform(random: &mut Random, source: &str, depth: usize) -> String {
    (0..depth).fold(source.to_owned(), |inner, _| {
        random.pick(&TRANSFORMS).replace('X', &inner)
    })
}

/// Generates the arguments `v0`, `v1` and so on, which transform each of [`SOURCES`] and
/// `extra_sources` at depths 0 to 3.
fn generate_arguments(random: &mut Random, extra_sources: &[&str]) -> String {
    let mut lines = Vec::new();
    for source in SOURCES.iter().chain(extra_sources) {
        for depth in 0..4 {
            lines.push(format!(
                "v{} = {}\n",
                lines.len(),
                transform(random, source, depth)
            ));
        }
    }
    lines.concat()
}

/// Extends [`FILES`] with a Terragrunt unit and a root module, whose locals `v0`, `v1` and so on
/// use the secret in many ways. The root module also has twelve buckets named after the secret, and
/// five control locals (`yaml` to `switches`) that aren't secret and contain the word `visible`.
fn generate_files(random: &mut Random) -> String {
    let in_module = generate_arguments(
        random,
        &["var.marked", "var.DB_PASS", "nonsensitive(var.DB_PASS)"],
    );
    let in_unit = generate_arguments(random, &["local.plain"]);
    let mut files = formatdoc! {r#"
        {FILES}#- unit/terragrunt.hcl
        terraform {{ source = "../m" }}
        locals {{
        plain = "of-unit-SECRET"
        {in_unit}}}
        inputs = {{ hidden = local.plain, passed = {{ a = upper(local.plain), b = upper(local.v0), c = 1 }} }}
        #- a/main.tf
        locals {{
        yaml = upper(yamldecode(file("../data/app.yaml")).db.host)
        json = upper(jsondecode(file("../data/app.json")).host)
        urls = upper("https://visible:443/a@b arn:aws:secretsmanager:::secret:db secret_name=db")
        pod = upper(file("../data/pod.yaml"))
        switches = upper(jsonencode([{{ use_token = "yes" }}, {{ name = "USE_TOKEN", value = "no" }}, "visible"]))
        {in_module}}}
    "#};
    // The slash makes these realms malformed, so that diagnostics and fixes involve the secret too.
    for number in 0..12 {
        let name = transform(random, "var.marked", number % 3);
        files += &formatdoc! {r#"
            resource "aws_s3_bucket" "b{number}" {{
              bucket = {name}
              tags   = {{ "gantrycd:resource-identity-realm" = "a/${{{name}}}" }}
            }}
        "#};
    }
    files
}

/// Returns the text that the `gantrycd.explain` command shows for an address.
fn explain(editor: &mut TestEditor, subject: &str) -> Value {
    let response = editor.execute("gantrycd.explain", json!([{ "subject": subject }]));
    response.unwrap()["text"].take()
}

/// Collects everything that the server shows for a workspace: the hover of each argument and key,
/// the diagnostics and their fixes, explanations, and the sidebar tree.
fn collect_responses(files: &str) -> Vec<String> {
    let workspace = Example::empty();
    write_files(workspace.root(), files);
    let mut editor = TestEditor::builder(workspace.root())
        .file_events(FileEvents::Manual)
        .start();
    let mut responses = Vec::new();
    let key = Regex::new(r"\w+ += ").unwrap();
    for file in ["a/main.tf", "a/terraform.tfvars", "unit/terragrunt.hcl"] {
        for (line, text) in (0..).zip(workspace.read(file).lines()) {
            for found in key.find_iter(text) {
                responses.push(json!(editor.hover(file, line, found.start() as u32)));
            }
        }
        let params = editor.document_params(file);
        responses.push(editor.request("textDocument/diagnostic", params));
        responses.extend(editor.code_actions(file, WHOLE_FILE, None));
    }
    // Explain all twelve buckets, and one local for each of the first twelve sources. A source has
    // four locals, so `4 * number + 1` is the one that transforms it once.
    for number in 0..12 {
        responses.push(explain(
            &mut editor,
            &format!("a/local.v{}", 4 * number + 1),
        ));
        responses.push(explain(&mut editor, &format!("aws_s3_bucket.b{number}")));
    }
    // Values that only resemble secrets, or sit next to one, must stay visible.
    for (subject, visible) in [
        ("a/local.yaml", "VISIBLE"),
        ("a/local.json", "VISIBLE"),
        ("a/local.urls", "VISIBLE"),
        ("a/local.pod", "VISIBLE"),
        ("a/local.switches", "VISIBLE"),
        ("unit/var.passed", "{ a = sensitive, b = sensitive, c = 1 }"),
    ] {
        let text = explain(&mut editor, subject).to_string();
        assert!(text.contains(visible), "{text}");
    }
    // Walk the whole sidebar tree, starting from its root.
    let mut nodes = vec![json!({})];
    while let Some(node) = nodes.pop() {
        let children = editor.request("gantrycd/tree", node);
        let parents = children
            .as_array()
            .unwrap()
            .iter()
            .filter(|child| child["hasChildren"] == true);
        nodes.extend(parents.map(|parent| json!({ "node": parent["id"] })));
        responses.push(children);
    }
    // Remove the temporary directory, which differs between the two workspaces.
    let root = workspace.root().to_str().unwrap();
    Vec::from_iter(responses.iter().map(|it| it.to_string().replace(root, "")))
}

#[test]
fn responses_are_identical_for_workspaces_that_differ_only_in_a_secret() {
    let seed = std::env::var("GANTRYCD_SEED").map_or(1, |it| it.parse().unwrap());
    let files = generate_files(&mut Random(seed));
    let [first, second] =
        ["hunter2", "qwzxjk7"].map(|it| collect_responses(&files.replace("SECRET", it)));
    // Many responses must show a redacted value, or the comparison would prove nothing.
    assert!(first.iter().filter(|it| it.contains("`sensitive`")).count() > 100);
    assert_eq!(first.len(), second.len());
    for (first, second) in first.iter().zip(&second) {
        assert_eq!(first, second, "{files}");
    }
}
