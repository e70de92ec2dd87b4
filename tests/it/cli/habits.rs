//! Tests for conveniences that users expect from other linters, such as `completions`,
//! `explain CODE` and suggestions for misspelled names.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};

use crate::cli::{json, run, run_in_repository};

#[cfg(unix)]
#[test]
fn bash_completes_commands_and_codes() {
    let script = run_in_repository(&["completions", "bash"]).out;
    let directory = Example::empty();
    directory.write("completions.bash", script);
    let complete = |words: &str| {
        let script = formatdoc! {r#"
            source completions.bash
            COMP_WORDS=(gantrycd-ls {words}) COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
            read -r _ _ function _ < <(complete -p gantrycd-ls | sed 's/ -o [a-z]*//g')
            "$function" gantrycd-ls "${{COMP_WORDS[COMP_CWORD]}}" "${{COMP_WORDS[COMP_CWORD - 1]}}"
            echo "${{COMPREPLY[*]}}"
        "#};
        tools::run(
            Command::new("bash")
                .args(["-c", &script])
                .current_dir(directory.root()),
        )
    };
    assert_eq!(complete("aff"), "affected\n");
    assert_eq!(complete("check --format gitl"), "gitlab\n");
    assert_eq!(complete("check --only breaks"), "breaks-reader\n");
    for shell in ["zsh", "fish", "powershell", "elvish"] {
        assert!(
            run_in_repository(&["completions", shell])
                .out
                .contains("import-state")
        );
    }
    assert_eq!(run_in_repository(&["completions", "csh"]).code, Some(2));
}

/// A recipe is a section of the manual that a finding's help text can refer to by name.
#[test]
fn explain_prints_a_manual_recipe_unless_a_stack_has_the_same_name() {
    let workspace = Example::empty();
    let explain = |name| json(&run(workspace.root(), &["explain", name, "--format=json"]));
    for name in ["next-apply", "if-the-edit-may-be-applied"] {
        let document = explain(name);
        assert_eq!(document["asked"], "recipe");
        let page = document["recipe"]["page"].as_str().unwrap();
        assert!(page.contains("Reverting an edit is only safe"), "{page}");
        assert_eq!(run(workspace.root(), &["explain", name]).out, page);
    }
    workspace.write(
        "next-apply/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#},
    );
    assert_eq!(explain("next-apply")["asked"], "stack");
}

#[test]
fn explain_describes_a_finding_code_without_a_workspace() {
    let directory = Example::empty();
    let page = include_str!("../../../docs/checks/same-slot.md").replace(
        "[change that, or suppress a finding](../checks.md#suppress-a-finding)",
        "change that, or suppress a finding (in the manual)",
    );
    let explained = run(directory.root(), &["explain", "same-slot"]);
    assert_eq!((explained.code, &explained.out), (Some(0), &page));
    let document = json(&run(
        directory.root(),
        &["explain", "same-slot", "--format=json"],
    ));
    assert_eq!(document["asked"], "check");
    assert_eq!(
        document["check"],
        json!({ "code": "same-slot", "severity": "error", "page": page })
    );
}

#[test]
fn a_stack_is_explained_with_its_state_dependencies_and_findings() {
    let example = Example::with_remote_state();
    example.write("gantrycd.hcl", "");
    let explained = run(example.root(), &["explain", "live/account"]);
    assert_eq!(explained.code, Some(0), "{explained:?}");
    for part in [
        "  state      live/account/terraform.tfstate, serial ",
        "  Reads from\n    none found\n",
        "      data.terraform_remote_state.account reads the state\n",
        "      data.aws_acm_certificate.wildcard reads aws_acm_certificate.wildcard\n",
        "  Findings\n    error[duplicate-identity]: This bucket is also managed by stack \
         `live/legacy`\n",
    ] {
        let text = explained.out.replace("after the next apply: ", "");
        assert!(text.contains(part), "{part} in {text}");
    }

    // After its output is removed, the stack that reads it shows the dependency and a finding.
    example.write("live/account/remote.tf", "");
    let document = json(&run(
        &example.path("live/web"),
        &["explain", ".", "--format=json"],
    ));
    let stack = &document["stacks"][0];
    assert_eq!(
        (&document["asked"], &stack["name"]),
        (&json!("stack"), &json!("live/web"))
    );
    let reads = stack["reads"].as_array().unwrap();
    assert!(
        reads
            .iter()
            .any(|read| read["owner"]["stack"] == "live/account"),
        "{stack}"
    );
    assert_eq!(stack["findings"][0]["code"], "missing-output");
}

#[test]
fn a_directory_is_explained_with_all_its_stacks() {
    let workspace = Example::with_backend_file();
    workspace.write("a/dev.tfbackend", "key = \"dev\"\nbucket = \"states\"\n");
    let text = run(workspace.root(), &["explain", "a/"]).out;
    for part in [
        "a@dev\n",
        "a@prod\n",
        "s3:states/dev",
        "s3 is missing `bucket`",
        "-backend-config=a/dev.tfbackend",
    ] {
        assert!(text.contains(part), "{part} in {text}");
    }
    assert!(
        !run(workspace.root(), &["explain", "a@dev"])
            .out
            .contains("a@prod")
    );
}

#[test]
fn a_misspelled_stack_or_code_gets_a_suggestion() {
    for (written, meant) in [("live/wbe", "live/web"), ("same-slto", "same-slot")] {
        let explained = run_in_repository(&["explain", written, "tests/example"]);
        let message = format!("`{written}` was not found; did you mean `{meant}`?\n");
        assert_eq!((explained.code, explained.err), (Some(1), message));
    }
}

#[test]
fn graph_format_is_inferred_from_the_output_file_extension() {
    let example = Example::copy();
    for (arguments, format) in [
        (&["-o", "a.HTML"][..], "html"),
        (&["-o", "a.mmd"], "mermaid"),
        (&["-o", "a.txt"], "dot"),
        (&["-o", "a.svg", "--format", "dot"], "dot"),
    ] {
        run(example.root(), &[&["graph"], arguments].concat());
        let expected = run(example.root(), &["graph", "--format", format]).out;
        assert_eq!(example.read(arguments[1]), expected, "{arguments:?}");
    }
}

#[test]
fn affected_json_lists_stacks_for_a_ci_matrix_and_unused_files() {
    let workspace = Example::with_backend_file();
    workspace.write("other/prod.tfvars", "");
    let affected = |file| json(&run(workspace.root(), &["affected", "--format=json", file]));
    let stack = json!({
        "name": "a@prod", "directory": "a", "workspace": "default",
        "backend_files": ["a/prod.tfbackend"], "backend_config": {}, "var_files": [], "wave": 1,
        "is_dependent": false,
    });
    assert_eq!(
        affected("a/main.tf"),
        json!({
            "version": 1, "stacks": [stack], "unused_files": [],
            "deleted_stacks": [], "order_cycles": [], "is_order_safe": true,
        })
    );
    assert_eq!(
        affected("other/prod.tfvars"),
        json!({
            "version": 1, "stacks": [], "unused_files": ["other/prod.tfvars"],
            "deleted_stacks": [], "order_cycles": [], "is_order_safe": true,
        })
    );
}

#[test]
fn naming_a_directory_with_several_stacks_is_an_error_that_lists_them() {
    let workspace = Example::with_backend_file();
    workspace.write("a/dev.tfbackend", "key = \"dev\"\n");
    workspace.write(
        "b/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    workspace.write(
        "a/plan.txt",
        include_str!("../../data/cases/plans/no-changes/plan.json"),
    );
    for (directory, command) in [
        ("", "check --plan a=a/plan.txt"),
        ("a", "check --plan .=plan.txt"),
        ("", "import-state a a/plan.txt"),
    ] {
        let refused = run(
            &workspace.path(directory),
            &Vec::from_iter(command.split(' ')),
        );
        assert_eq!(refused.code, Some(2));
        assert!(
            refused.err.ends_with(": choose one of `a@dev`, `a@prod`\n"),
            "{refused:?}"
        );
    }
}
