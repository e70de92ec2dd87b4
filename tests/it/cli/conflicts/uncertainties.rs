//! Tests for breaking changes whose effect is uncertain. Stack `a` deletes something that stack `b`
//! consumes. A consumer that can't be evaluated produces a warning instead of an error, and one
//! that has already been destroyed produces a note.

use indoc::indoc;

use super::*;

/// A call to a registry module that isn't installed.
const REMOTE_CALL: &str = indoc! {r#"
    module "m" {
      source = "org/m/aws"
    }
"#};
const STATE_READER: &str = indoc! {r#"
    data "terraform_remote_state" "a" {
      backend = "local"
      config = { path = "../a/terraform.tfstate" }
    }
"#};

/// The options for four ways to check stack `a`, with and without a path and a saved plan.
const RUNS: [&[&str]; 4] = [
    &[],
    &["a"],
    &["--plan", "a=plan.txt"],
    &["a", "--plan", "a=plan.txt", "--require-states"],
];

/// Creates stack `a`, whose state has `resource` and the output `old` although its configuration no
/// longer declares them. The matching saved plan is in `plan.txt`.
fn deleted(resource: Value) -> Example {
    let workspace = workspace();
    write_with_state(&workspace, "a", "", std::slice::from_ref(&resource));
    let outputs = json!({ "old": { "value": "x", "type": "string" } });
    let state = workspace.read("a/terraform.tfstate");
    let state = state.replace("\"outputs\":{}", &format!("\"outputs\":{outputs}"));
    workspace.write("a/terraform.tfstate", state);

    let (resource_type, name) = (&resource["type"], &resource["name"]);
    let values = &resource["instances"][0]["attributes"];
    let mut row = json!({
        "address": format!("{resource_type}.{name}").replace('"', ""),
        "mode": "managed", "type": resource_type, "name": name,
        "provider_name": "registry.terraform.io/hashicorp/aws",
    });
    let mut change = row.clone();
    row["values"] = values.clone();
    change["change"] = json!({ "actions": ["delete"], "before": values, "after": null });
    let plan = json!({
        "format_version": "1.2", "terraform_version": "1.11.5", "planned_values": {},
        "resource_changes": [change],
        "output_changes": { "old": { "actions": ["delete"], "before": "x", "after": null } },
        "prior_state": { "values": { "outputs": outputs, "root_module": { "resources": [row] } } },
    });
    workspace.write("plan.txt", plan.to_string());
    workspace
}

fn deleted_topic() -> Example {
    deleted(topic("aws_sns_topic.t", "pages"))
}

/// Asserts that each of [`RUNS`] reports exactly one finding in stack `a`, with this severity and a
/// message that contains `reason`.
#[track_caller]
fn assert_reported(workspace: &Example, severity: &str, reason: &str) {
    for options in RUNS {
        let report = check(workspace, options);
        let findings = report["findings"].as_array().unwrap().iter();
        let [finding] = Vec::from_iter(findings.filter(|it| it["stack"] == "a"))[..] else {
            panic!("{options:?}: {report:#}")
        };
        assert_eq!(finding["severity"], severity, "{options:?}: {finding:#}");
        let message = finding["message"].as_str().unwrap();
        assert!(message.contains(reason), "{options:?}: {message}");
    }
}

#[test]
fn a_consumer_that_cannot_be_evaluated_produces_a_warning() {
    let by_variable = READER.replace("\"pages\"", "\"${var.env}pages\"") + "variable \"env\" {}\n";
    for (code, module, reason) in [
        (REMOTE_CALL, "module.m.", "`module.m` is not installed"),
        (&by_variable, "", "the value of `var.env` is unknown"),
        (
            &READER.replace("\"pages\"", "("),
            "",
            "`b/main.tf` has a syntax error",
        ),
    ] {
        let workspace = deleted_topic();
        let read = topic(&format!("{module}data.aws_sns_topic.t"), "pages");
        write_with_state(&workspace, "b", code, &[read]);
        assert_reported(&workspace, "warning", reason);
    }
}

#[test]
fn a_consumer_in_an_undownloaded_terragrunt_module_produces_a_warning() {
    let workspace = deleted_topic();
    write_reader(&workspace, "b");
    workspace.remove("b/main.tf");
    let unit = indoc! {r#"
        terraform {
          source = "git::https://git.example/m.git?ref=v1"
        }
    "#};
    workspace.write("b/terragrunt.hcl", unit);
    assert_reported(
        &workspace,
        "warning",
        "the remote module hasn't been downloaded",
    );
}

#[test]
fn an_output_reference_with_a_syntax_error_produces_a_warning() {
    let workspace = deleted_topic();
    let broken = indoc! {"
        locals {
          a = data.terraform_remote_state.a.outputs.old +
        }
    "};
    let own = topic("aws_sns_topic.own", "own");
    write_with_state(&workspace, "b", &[STATE_READER, broken].concat(), &[own]);
    assert_reported(&workspace, "warning", "`b/main.tf` has a syntax error");
}

#[test]
fn an_attachment_in_an_uninstalled_module_produces_a_warning() {
    let arn = "arn:aws:iam::111122223333:policy/p";
    let workspace = deleted(resource(
        "aws_iam_policy.p",
        json!({ "arn": arn, "id": arn }),
    ));
    let attachment = resource(
        "module.m.aws_iam_role_policy_attachment.p",
        json!({ "id": "r-1", "role": "r", "policy_arn": arn }),
    );
    write_with_state(&workspace, "b", REMOTE_CALL, &[attachment]);
    assert_reported(&workspace, "warning", "`module.m` is not installed");
}

#[test]
fn deleting_an_object_passes_once_its_consumer_has_been_destroyed() {
    let by_id = READER.replace("name = \"", "arn = \"arn:aws:sns:eu-west-1:111122223333:");
    let by_output = [
        STATE_READER,
        indoc! {"
            locals {
              a = data.terraform_remote_state.a.outputs.old
            }
        "},
    ];
    for code in [by_id, by_output.concat()] {
        let workspace = deleted_topic();
        // A state that has never held anything belongs to a new stack, not to a destroyed one.
        write_with_state(&workspace, "b", &code, &[]);
        assert_reported(&workspace, "error", "The next apply");

        // A higher serial shows that the stack has been applied before, so it was destroyed.
        let state = workspace.read("b/terraform.tfstate");
        workspace.write(
            "b/terraform.tfstate",
            state.replace("\"serial\":1", "\"serial\":2"),
        );
        assert_reported(&workspace, "information", "the state of stack `b` is empty");
        let markdown = run(workspace.root(), &["check", "--format", "markdown"]);
        assert_eq!(markdown.code, Some(0));
        assert!(
            !markdown.out.contains("breaks or conflicts with"),
            "{}",
            markdown.out
        );

        write_with_state(&workspace, "b", &code, &[topic("aws_sns_topic.own", "own")]);
        assert_reported(&workspace, "error", "The next apply");
    }
}

#[test]
fn text_and_markdown_group_references_to_the_same_missing_output() {
    let workspace = deleted_topic();
    let read = |line: &str| {
        let (local, output) = line.split_once(' ').unwrap();
        format!("  {local} = data.terraform_remote_state.a.outputs.{output}\n")
    };
    // Each entry is a local value and the output it reads. `never` has never existed.
    let reads = ["a never", "b never", "c never", "d old", "e old"]
        .map(read)
        .concat();
    let code = format!("{STATE_READER}locals {{\n{reads}}}\n");
    write_with_state(&workspace, "b", &code, &[topic("aws_sns_topic.own", "own")]);
    for (format, code) in [
        ("text", "[missing-output]"),
        ("markdown", "`missing-output`"),
    ] {
        let text = run(workspace.root(), &["check", "--format", format]).out;
        assert_eq!(text.matches(code).count(), 1, "{text}");
        assert!(text.contains("1 error, 1 warning, 0 notes"), "{text}");
        // The five local values are on these lines, below the provider and the data source.
        for line in 9..=13 {
            let is_shown = text.contains(&format!("{line} |   "))
                || text.contains(&format!("b/main.tf:{line}"));
            assert!(is_shown, "{line}: {text}");
        }
    }
    let report = check(&workspace, &[]);
    assert_eq!(report["findings"].as_array().unwrap().len(), 6);
    assert_eq!(report["summary"]["warnings"], 5);
}

#[test]
fn keywords_in_a_comment_inside_a_syntax_error_do_not_change_findings() {
    for comment in ["", "# provider required_providers"] {
        let workspace = workspace();
        let code = indoc! {r#"
            resource "aws_sns_topic" "t" {
              name = "other"
            }
        "#};
        write_with_state(&workspace, "a", code, &[topic("aws_sns_topic.t", "pages")]);
        workspace.write("a/broken.tf", format!("?? [\n  {comment}\n]\n"));
        write_reader(&workspace, "b");
        let found = reported(&workspace, &["--only", "breaks-reader"]);
        assert_eq!(found, ["a breaks-reader"], "{comment}");
    }
}
