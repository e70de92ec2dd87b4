//! Tests for breaking changes whose effect is uncertain. Stack `a` deletes something that stack `b`
//! consumes, which is normally an error. A consumer that can't be evaluated produces a warning
//! instead, and one that has already been destroyed produces a note.
//!
//! `TOPIC_LOOKUP` is `data "aws_sns_topic" "t" { name = "pages" }`, and `write_topic_consumer`
//! writes a stack that contains it. `write_with_state` writes a stack from its configuration and
//! the resources in its state.

use indoc::indoc;

use super::*;

/// A call to a registry module that isn't installed.
const REMOTE_CALL: &str = indoc! {r#"
    module "m" {
      source = "org/m/aws"
    }
"#};
const REMOTE_STATE_OF_A: &str = indoc! {r#"
    data "terraform_remote_state" "a" {
      backend = "local"
      config = { path = "../a/terraform.tfstate" }
    }
"#};

/// The options for four ways to check stack `a`, with and without a path and a saved plan.
const CHECK_OPTIONS: [&[&str]; 4] = [
    &[],
    &["a"],
    &["--plan", "a=plan.txt"],
    &["a", "--plan", "a=plan.txt", "--require-states"],
];

/// Creates stack `a`, whose state has `resource` and the output `old` although its configuration no
/// longer declares them. The matching saved plan is in `plan.txt`.
fn with_deleted(resource: Value) -> Example {
    let workspace = empty_workspace();
    write_with_state(&workspace, "a", "", std::slice::from_ref(&resource));
    let outputs = json!({ "old": { "value": "x", "type": "string" } });
    let state = workspace.read("a/terraform.tfstate");
    let state = state.replace("\"outputs\":{}", &format!("\"outputs\":{outputs}"));
    workspace.write("a/terraform.tfstate", state);

    // Build the plan as `terraform show -json` prints it. It deletes the resource and the output.
    let (resource_type, name) = (&resource["type"], &resource["name"]);
    let values = &resource["instances"][0]["attributes"];
    let mut prior_resource = json!({
        "address": format!("{resource_type}.{name}").replace('"', ""),
        "mode": "managed", "type": resource_type, "name": name,
        "provider_name": "registry.terraform.io/hashicorp/aws",
    });
    let mut change = prior_resource.clone();
    prior_resource["values"] = values.clone();
    change["change"] = json!({ "actions": ["delete"], "before": values, "after": null });
    let plan = json!({
        "format_version": "1.2", "terraform_version": "1.11.5", "planned_values": {},
        "resource_changes": [change],
        "output_changes": { "old": { "actions": ["delete"], "before": "x", "after": null } },
        "prior_state": {
            "values": { "outputs": outputs, "root_module": { "resources": [prior_resource] } },
        },
    });
    workspace.write("plan.txt", plan.to_string());
    workspace
}

/// Returns a resource that keeps the state of `b` from being empty, which would mean that the stack
/// is new or has been destroyed.
fn unrelated_topic() -> Value {
    topic_in_state("aws_sns_topic.own", "own")
}

/// Like [`with_deleted`], for the topic `pages`.
fn with_deleted_topic() -> Example {
    with_deleted(topic_in_state("aws_sns_topic.t", "pages"))
}

/// Asserts that each of [`CHECK_OPTIONS`] reports exactly one finding in stack `a`, with this
/// severity and a message that contains `reason`.
#[track_caller]
fn assert_reported(workspace: &Example, severity: &str, reason: &str) {
    for options in CHECK_OPTIONS {
        let report = check_json(workspace, options);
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
fn deleting_an_object_is_only_a_warning_if_its_consumer_cannot_be_evaluated() {
    // This looks up `name = "${var.env}pages"`, and the variable has no value.
    let by_variable =
        TOPIC_LOOKUP.replace("\"pages\"", "\"${var.env}pages\"") + "variable \"env\" {}\n";
    // Each case is the configuration of `b`, the module prefix of the data source in its state, and
    // the reason that the warning gives.
    for (code, module, reason) in [
        (REMOTE_CALL, "module.m.", "`module.m` is not installed"),
        (&by_variable, "", "the value of `var.env` is unknown"),
        // The argument becomes `name = (`.
        (
            &TOPIC_LOOKUP.replace("\"pages\"", "("),
            "",
            "`b/main.tf` has a syntax error",
        ),
    ] {
        let workspace = with_deleted_topic();
        let read = topic_in_state(&format!("{module}data.aws_sns_topic.t"), "pages");
        write_with_state(&workspace, "b", code, &[read]);
        assert_reported(&workspace, "warning", reason);
    }
}

#[test]
fn deleting_an_object_used_in_an_undownloaded_terragrunt_module_is_a_warning() {
    let workspace = with_deleted_topic();
    write_topic_consumer(&workspace, "b");
    // Keep the state of `b`, but replace its configuration with a Terragrunt unit.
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
fn deleting_an_output_is_only_a_warning_if_its_consumer_has_a_syntax_error() {
    let workspace = with_deleted_topic();
    let broken = indoc! {"
        locals {
          a = data.terraform_remote_state.a.outputs.old +
        }
    "};
    write_with_state(
        &workspace,
        "b",
        &[REMOTE_STATE_OF_A, broken].concat(),
        &[unrelated_topic()],
    );
    assert_reported(&workspace, "warning", "`b/main.tf` has a syntax error");
}

#[test]
fn deleting_a_policy_attached_in_an_uninstalled_module_is_only_a_warning() {
    let arn = "arn:aws:iam::111122223333:policy/p";
    let workspace = with_deleted(resource_in_state(
        "aws_iam_policy.p",
        json!({ "arn": arn, "id": arn }),
    ));
    let attachment = resource_in_state(
        "module.m.aws_iam_role_policy_attachment.p",
        json!({ "id": "r-1", "role": "r", "policy_arn": arn }),
    );
    write_with_state(&workspace, "b", REMOTE_CALL, &[attachment]);
    assert_reported(&workspace, "warning", "`module.m` is not installed");
}

#[test]
fn deleting_an_object_is_only_a_note_once_the_stack_that_used_it_has_been_destroyed() {
    // Stack `b` consumes either the topic or the output. For the topic, the lookup's `name` becomes
    // `arn = "arn:aws:sns:…:pages"`.
    let by_id = TOPIC_LOOKUP.replace("name = \"", "arn = \"arn:aws:sns:eu-west-1:111122223333:");
    let by_output = [
        REMOTE_STATE_OF_A,
        indoc! {"
            locals {
              a = data.terraform_remote_state.a.outputs.old
            }
        "},
    ];
    for code in [by_id, by_output.concat()] {
        let workspace = with_deleted_topic();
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

        // With anything in its state, the stack is in use again.
        write_with_state(&workspace, "b", &code, &[unrelated_topic()]);
        assert_reported(&workspace, "error", "The next apply");
    }
}

#[test]
fn text_and_markdown_group_references_to_the_same_missing_output() {
    let workspace = with_deleted_topic();
    // The output `never` has never existed, and stack `a` is about to delete `old`.
    let reads = indoc! {"
        locals {
          a = data.terraform_remote_state.a.outputs.never
          b = data.terraform_remote_state.a.outputs.never
          c = data.terraform_remote_state.a.outputs.never
          d = data.terraform_remote_state.a.outputs.old
          e = data.terraform_remote_state.a.outputs.old
        }
    "};
    let code = [REMOTE_STATE_OF_A, reads].concat();
    write_with_state(&workspace, "b", &code, &[unrelated_topic()]);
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
    // JSON doesn't group them: it has a warning per reference, and the error in stack `a`.
    let report = check_json(&workspace, &[]);
    assert_eq!(report["findings"].as_array().unwrap().len(), 6);
    assert_eq!(report["summary"]["warnings"], 5);
}

#[test]
fn the_word_provider_in_a_comment_in_an_unparsable_file_does_not_hide_a_breaking_change() {
    // Stack `a` renames, and so replaces, the topic that `b` looks up. If unparsable text might
    // declare a provider, that prediction isn't safe to make. Words in a comment can't declare one,
    // so the finding must be the same with and without them.
    for comment in ["", "# provider required_providers"] {
        let workspace = empty_workspace();
        let code = indoc! {r#"
            resource "aws_sns_topic" "t" {
              name = "other"
            }
        "#};
        write_with_state(
            &workspace,
            "a",
            code,
            &[topic_in_state("aws_sns_topic.t", "pages")],
        );
        workspace.write("a/broken.tf", format!("?? [\n  {comment}\n]\n"));
        write_topic_consumer(&workspace, "b");
        let found = list_findings(&workspace, &["--only", "breaks-reader"]);
        assert_eq!(found, ["a breaks-reader"], "{comment}");
    }
}
