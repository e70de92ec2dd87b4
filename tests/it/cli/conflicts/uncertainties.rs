//! Tests for breaking changes whose effect is uncertain. A consumer that can't be evaluated
//! produces a warning, and one that has already been destroyed produces a note.

use indoc::indoc;

use super::*;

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

/// The options for each way to check `a`.
const RUNS: [&[&str]; 4] = [
    &[],
    &["a"],
    &["--plan", "a=plan.txt"],
    &["a", "--plan", "a=plan.txt", "--require-states"],
];

/// `a` has deleted the block of a resource and its output `old`. Its plan is in `plan.txt`.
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

/// Each run reports one finding in `a`, with this severity and a message that has `reason`.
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
fn a_reader_that_cannot_be_evaluated_gives_a_warning() {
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
fn a_reader_in_a_unit_that_is_not_downloaded_gives_a_warning() {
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
fn a_read_of_an_output_in_broken_text_gives_a_warning() {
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
fn an_attachment_in_a_module_that_is_not_installed_gives_a_warning() {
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
fn a_teardown_in_the_right_order_passes() {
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
fn the_text_has_one_report_for_each_missing_output() {
    let workspace = deleted_topic();
    let read = |line: &str| {
        let (local, output) = line.split_once(' ').unwrap();
        format!("  {local} = data.terraform_remote_state.a.outputs.{output}\n")
    };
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
fn a_comment_in_broken_text_decides_no_finding() {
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
