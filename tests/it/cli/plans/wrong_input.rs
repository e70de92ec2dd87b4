//! Tests that passing the wrong file or invalid options to `--plan` is reported instead of passing
//! silently.
//!
//! `case(name)` copies a workspace from `tests/data/cases/plans`, and `run_with_plan` passes its
//! `plan.json` as the plan for stack `live/b`. Most tests damage the case `forget`, whose plan is
//! valid and passes the check. It has the action `["forget"]`, which removes a resource from state
//! without destroying it.

use super::{case, run_with_plan};
use crate::cli::run;

#[test]
fn an_unusable_plan_file_is_rejected_with_advice_on_producing_one() {
    let example = case("forget");
    let plan = example.read("plan.json");
    // Each case is the content of the file, and part of the expected error. `run` also fails if an
    // error quotes `not-a-real-secret`.
    for (content, cause) in [
        // A binary plan is a ZIP archive.
        ("PK\x03\x04\x14\0not-a-real-secret", "binary plan"),
        (
            "{\"@level\":\"info\",\"type\":\"version\"}\n{\"@level\":\"info\"}\n",
            "log output of `plan -json`",
        ),
        (
            &example.read("live/b/terraform.tfstate"),
            "is state, not a plan",
        ),
        (
            r#"{"format_version":"1.0","values":{}}"#,
            "is state, not a plan",
        ),
        // This is what `show -json` prints for an empty state.
        (r#"{"format_version":"1.0"}"#, "is state, not a plan"),
        (
            r#"{"meta":{},"encrypted_data":"not-a-real-secret"}"#,
            "encrypted",
        ),
        // This is the output of `validate -json`.
        (r#"{"format_version":"1.0","valid":true}"#, "not a plan"),
        ("{}", "not a plan"),
        ("\n", "empty"),
        (
            "Terraform will perform the following actions",
            "none of the file's lines starts a JSON object",
        ),
        (&plan[..plan.len() - 20], "is truncated"),
        (&plan.repeat(2), "extra text after the plan"),
        (
            &plan.replace("\"errored\":false", "\"errored\":true"),
            "the plan failed",
        ),
        // `actions` is a string instead of a list.
        (
            &plan.replace(r#"["forget"]"#, "\"not-a-real-secret\""),
            "unexpected content at byte",
        ),
    ] {
        example.write("plan.json", content);
        // `--fail-on never` only applies to findings, so the exit code is still 2.
        let checked = run_with_plan(&example, "check --fail-on never");
        assert_eq!((checked.code, &*checked.out), (Some(2), ""), "{cause}");
        assert!(checked.err.contains(cause), "{cause}: {}", checked.err);
        // Every error also shows how to produce a usable plan.
        assert!(checked.err.contains(
            "tofu -chdir=live/b show -json plan.bin | gantrycd-ls check --plan live/b=-"
        ));
    }
}

#[test]
fn a_plan_in_a_newer_format_is_rejected_only_if_it_is_incompatible() {
    let example = case("forget");
    let plan = example.read("plan.json");
    // Each case replaces part of the plan, whose `format_version` is 1.2, and expects an exit code.
    for (old, new, code) in [
        // A new major version.
        ("\"1.2\"", "\"2.0\"", 2),
        // An unknown action.
        (r#"["forget"]"#, r#"["shred"]"#, 2),
        // A new minor version with an extra field is compatible.
        ("\"1.2\"", r#""1.9","new":[{}]"#, 0),
    ] {
        example.write("plan.json", plan.replace(old, new));
        let checked = run_with_plan(&example, "check");
        assert_eq!(checked.code, Some(code), "{checked:?}");
        assert_eq!(checked.err.contains("Update gantrycd-ls"), code == 2);
    }
}

#[test]
fn invalid_plan_options_are_rejected_with_the_reason() {
    let example = case("forget");
    // Each case is what follows `--plan`, and part of the expected error.
    for (options, cause) in [
        ("plan.json", "expected a stack and a file"),
        ("=plan.json", "expected a stack and a file"),
        ("live/b=missing.json", "live/b=missing.json"),
        // `live` is a directory.
        ("live/b=live", "live/b=live"),
        // `-` reads standard input, which is empty here.
        ("live/b=-", "empty"),
        ("lve/b=plan.json", "no such stack. Did you mean `live/b`?"),
        ("live/c@prod=plan.json", "no such stack"),
        ("live/b@=plan.json", "no such stack"),
        (
            "live/b=plan.json --plan ./live/b/=plan.json",
            "already has a plan",
        ),
        ("live/a=- --plan live/b=-", "only one plan"),
        ("live/b=plan.json --fix", "cannot be used with"),
        (
            "live/b=plan.json --write-baseline known.json",
            "cannot be used with",
        ),
    ] {
        let arguments: Vec<_> = ["check", "--plan"]
            .into_iter()
            .chain(options.split(' '))
            .collect();
        let checked = run(example.root(), &arguments);
        assert!(
            checked.code == Some(2) && checked.err.contains(cause),
            "{options}: {checked:?}"
        );
    }
}

#[test]
fn a_plan_that_belongs_to_another_stack_produces_a_note() {
    let example = case("replace-option");
    // Swap in the plan from an unrelated case.
    example.write("plan.json", case("force-new-argument").read("plan.json"));
    let note = run_with_plan(&example, "check").err;
    assert!(
        note.contains("another stack: most objects in this stack's state are missing"),
        "{note}"
    );
    // Without state, the plan is compared with the configuration instead.
    example.remove("live/b/terraform.tfstate");
    let note = run_with_plan(&example, "check").err;
    assert!(note.contains("another stack: most of its blocks"), "{note}");
}
