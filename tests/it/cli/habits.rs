//! Tests for command-line conveniences: shell completions, `explain` for a manual page, finding
//! code or stack, the output formats of `graph` and `affected`, and help with misspelled or
//! ambiguous names.
//!
//! `Example::with_backend_file()` has one stack, `a@prod`: the directory `a` with the backend file
//! `prod.tfbackend`, which sets a `key` but no `bucket`. Each further backend file adds a stack.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};

use crate::cli::{json, run, run_in_repository};

#[cfg(unix)]
#[test]
fn bash_completion_suggests_commands_formats_and_finding_codes() {
    let script = run_in_repository(&["completions", "bash"]).out;
    let directory = Example::empty();
    directory.write("completions.bash", script);
    // Simulates pressing Tab after `gantrycd-ls WORDS`, by calling the function that the script
    // registers with Bash. Returns the suggestions.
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
    // For the other shells, only check that the script mentions one of our commands.
    for shell in ["zsh", "fish", "powershell", "elvish"] {
        let script = run_in_repository(&["completions", shell]).out;
        assert!(script.contains("import-state"));
    }
    // An unsupported shell is a usage error.
    assert_eq!(run_in_repository(&["completions", "csh"]).code, Some(2));
}

/// The JSON output calls such a page a "recipe". A finding's help text can refer to it by name.
#[test]
fn explain_prints_a_manual_page_unless_a_stack_has_the_same_name() {
    let workspace = Example::empty();
    let explain = |name| json(&run(workspace.root(), &["explain", name, "--format=json"]));
    // The first name is a whole page, and the second is a section of that page.
    for name in ["next-apply", "if-the-edit-may-be-applied"] {
        let document = explain(name);
        // `asked` says what kind of thing the name was taken to mean.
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
    // `explain` prints the page from the manual, with its link turned into plain text.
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
fn explain_shows_the_state_dependencies_and_findings_of_a_stack() {
    // In this copy of `tests/example`, `live/web` reads the state and a certificate of
    // `live/account`, which manages the same bucket as `live/legacy`.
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
        // Ignore the prefix that marks a dependency as not yet applied.
        let text = explained.out.replace("after the next apply: ", "");
        assert!(text.contains(part), "{part} in {text}");
    }

    // Delete the output that `live/web` reads, which gives that stack a finding. This time, run
    // `explain .` inside the stack's directory.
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
fn explain_shows_every_stack_in_a_directory() {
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
    let only_dev = run(workspace.root(), &["explain", "a@dev"]).out;
    assert!(!only_dev.contains("a@prod"));
}

#[test]
fn explain_suggests_a_correction_for_a_misspelled_stack_or_finding_code() {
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
        // DOT is the default for an unknown extension.
        (&["-o", "a.txt"], "dot"),
        // An explicit format wins over the extension.
        (&["-o", "a.svg", "--format", "dot"], "dot"),
    ] {
        run(example.root(), &[&["graph"], arguments].concat());
        let expected = run(example.root(), &["graph", "--format", format]).out;
        let output_file = arguments[1];
        assert_eq!(example.read(output_file), expected, "{arguments:?}");
    }
}

#[test]
fn affected_json_lists_affected_stacks_and_files_that_no_stack_uses() {
    let workspace = Example::with_backend_file();
    workspace.write("other/prod.tfvars", "");
    let affected = |file| json(&run(workspace.root(), &["affected", "--format=json", file]));
    // `wave` is the position in the apply order, and `is_dependent` marks a stack that is only
    // listed because it depends on a changed one.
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
fn ambiguous_stack_name_is_rejected_with_a_list_of_candidates() {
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
    // Each case is the working directory, and a command that needs a single stack.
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
