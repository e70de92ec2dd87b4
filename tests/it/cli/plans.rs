//! Tests for `check --plan` and `explain --plan`, which read a saved Terraform or OpenTofu plan.
//!
//! Each case in `tests/data/cases/plans` has two stacks, `live/a` and `live/b`, a real `plan.json`
//! for `live/b`, and an `expected.json`. For example, in the case `replace-option`, `plan -replace`
//! replaces the topic `pager`, which both stacks manage. Its `expected.json` asks for a finding
//! that names `live/a` and `aws_sns_topic.pager`, and says "destroy" or "replace".
//!
//! A finding's `harm` field says what the apply does, such as `destroys` or `fails`.

mod changes;
mod wrong_input;

use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::example::Example;
use serde_json::Value;

use crate::cli::{Run, binary, json, run};

/// Returns the directory that contains the cases.
fn cases() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases/plans")
}

/// Returns a temporary copy of the case with this name.
fn case(name: &str) -> Example {
    Example::copy_of(&cases().join(name))
}

/// Runs `command` with `plan.json` as the plan for `live/b`.
fn run_with_plan(example: &Example, command: &str) -> Run {
    let arguments: Vec<_> = command
        .split(' ')
        .chain(["--plan", "live/b=plan.json"])
        .collect();
    run(example.root(), &arguments)
}

/// Iterates over a JSON array, treating a missing one as empty.
fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn findings(example: &Example) -> Vec<Value> {
    items(&json(&run_with_plan(example, "check --format json"))["findings"])
        .cloned()
        .collect()
}

/// Returns the distinct `harm` values of all warnings and errors, sorted and separated by spaces.
fn harms(example: &Example) -> String {
    let findings = findings(example);
    let failing = findings.iter().filter(|it| it["severity"] != "information");
    let mut harms: Vec<_> = failing.filter_map(|it| it["harm"].as_str()).collect();
    harms.sort_unstable();
    harms.dedup();
    harms.join(" ")
}

fn edit_plan(example: &Example, edit: impl FnOnce(&mut Value)) {
    let mut plan = serde_json::from_str(&example.read("plan.json")).unwrap();
    edit(&mut plan);
    example.write("plan.json", plan.to_string());
}

/// Returns whether a finding's message contains `word`.
fn message_contains(finding: &Value, word: &Value) -> bool {
    finding["message"]
        .as_str()
        .unwrap()
        .contains(word.as_str().unwrap())
}

/// Compares the report with `expected.json`. Each of its `findings` needs a warning or error that
/// contains all strings in `naming` and one from `any`. No finding may contain a string from
/// `never`, and `note` is the expected standard error.
fn assert_expected(example: &Example) {
    let expected: Value = serde_json::from_str(&example.read("expected.json")).unwrap();
    let checked = run_with_plan(example, "check --format json --exclude data-loss");
    let report = json(&checked);
    let context = format!("{}\n{}", expected["about"], checked.out);
    for wanted in items(&expected["findings"]) {
        let is_found = items(&report["findings"]).any(|finding| {
            matches!(finding["severity"].as_str(), Some("warning" | "error"))
                && items(&wanted["naming"]).all(|word| message_contains(finding, word))
                && items(&wanted["any"]).any(|word| message_contains(finding, word))
        });
        assert!(is_found && checked.code == Some(1), "{wanted}: {context}");
    }
    for word in items(&expected["never"]) {
        assert!(
            !items(&report["findings"]).any(|it| message_contains(it, word)),
            "{word}: {context}"
        );
    }
    let note = expected["note"].as_str().unwrap_or_default();
    assert_eq!(checked.err, note, "{context}");
}

#[test]
fn check_reports_the_conflicts_in_recorded_terraform_plans_with_or_without_a_state_file() {
    for entry in fs::read_dir(cases()).unwrap() {
        let example = Example::copy_of(&entry.unwrap().path());
        assert_expected(&example);
        // The plan includes the prior state, so the state file isn't needed. Not every case has
        // one.
        _ = fs::remove_file(example.path("live/b/terraform.tfstate"));
        assert_expected(&example);
    }
}

#[test]
fn dropping_a_table_index_that_another_stack_uses_produces_a_note() {
    // The plan drops the DynamoDB index `by-customer`, which a policy in `live/a` names. It keeps
    // `by-day`, some of whose attributes are unknown until the apply.
    let example = case("wildcard-and-index");
    let has_note = || {
        let title = "of a table that stack `live/a` uses".into();
        findings(&example)
            .iter()
            .any(|it| message_contains(it, &title))
    };
    assert!(has_note());
    // There is no note if `live/a` uses a different index.
    for file in ["live/a/main.tf", "live/a/terraform.tfstate"] {
        example.write(file, example.read(file).replace("by-customer", "by-day"));
    }
    assert!(!has_note());
}

#[test]
fn check_and_explain_name_the_argument_that_forces_replacement() {
    // A new `hash_key` replaces a table that both stacks manage.
    let example = case("force-new-argument");
    let explain = "explain live/b/aws_dynamodb_table.sales";
    for command in ["check", explain] {
        let output = run_with_plan(&example, command).out;
        assert!(output.contains("because `hash_key` changes"), "{output}");
    }
    let explained = json(&run_with_plan(
        &example,
        &format!("{explain} --format json"),
    ));
    let planned = &explained["resources"][0]["planned"];
    assert_eq!(
        [&planned["why"], &planned["action"], &planned["cause"]],
        ["plan", "replace", "hash_key changes"]
    );
}

#[test]
fn plan_option_accepts_a_path_as_the_stack_name() {
    let example = case("replace-option");
    let absolute = format!("{}=plan.json", example.path("live/b").display());
    example.write("env=prod.json", example.read("plan.json"));
    // Each case is the working directory and the value of `--plan`.
    for (directory, option) in [
        ("", "./live/b/=plan.json"),
        // Only the first `=` separates the stack from the file, here `env=prod.json`.
        ("", "live/b@default=env=prod.json"),
        ("", &absolute),
        ("live/b", ".=../../plan.json"),
        ("live/b", "live/b=../../plan.json"),
        ("live", "b=../plan.json"),
    ] {
        let checked = run(&example.path(directory), &["check", "--plan", option]);
        // Only the plan can reveal that `-replace` was passed, so it must have been read.
        assert!(checked.out.contains("-replace"), "{option}: {checked:?}");
    }
}

#[test]
fn a_plan_can_be_checked_for_a_terraform_workspace_without_state() {
    // This first plan of `live/b` conflicts with `live/a`. It is passed for the Terraform workspace
    // `prod`, which we haven't seen before.
    let example = case("names-from-outside");
    let checked = run(
        example.root(),
        &["check", "--plan", "live/b@prod=plan.json"],
    );
    assert!(
        checked.code == Some(1) && checked.out.contains("live/b@prod"),
        "{checked:?}"
    );
    assert!(checked.err.contains("new Terraform workspace"));
}

#[test]
fn a_plan_file_is_neither_discovered_as_a_stack_nor_cached() {
    let example = case("replace-option");
    // Rename the resource `pager` to `onlyinplan` in the plan, as a marker to search the cache for.
    // Then save the plan under a name that would normally be discovered as a stack.
    let plan = example.read("plan.json").replace(
        "\"name\":\"pager\",\"provider",
        "\"name\":\"onlyinplan\",\"provider",
    );
    assert!(plan.contains("onlyinplan"));
    example.write("live/next.tfstate", plan);
    let cache = Example::empty();
    for option in ["live/b=live/next.tfstate", "live/b=-"] {
        let mut command = binary(
            example.root(),
            &["check", "--format", "json", "--plan", option],
        );
        command
            .env_remove("GANTRYCD_LS_NO_CACHE")
            .env("XDG_CACHE_HOME", cache.root());
        command.stdin(fs::File::open(example.path("live/next.tfstate")).unwrap());
        let report: Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
        assert_eq!(report["summary"]["stacks"], 2, "{option}");
        assert!(items(&report["findings"]).any(|it| it["harm"] == "destroys"));
    }
    for entry in ignore::Walk::new(cache.root()) {
        let bytes = fs::read(entry.unwrap().path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains("onlyinplan"));
    }
}

#[test]
fn a_baselined_duplicate_is_reported_when_a_plan_replaces_the_object() {
    let example = case("replace-option");
    run(example.root(), &["check", "--write-baseline", "known.json"]);
    assert_eq!(
        run_with_plan(&example, "check --baseline known.json").code,
        Some(1)
    );
    // Without the replacement, only the duplicate remains, which the baseline suppresses.
    edit_plan(&example, |plan| _ = plan["resource_changes"].take());
    assert_eq!(
        run_with_plan(&example, "check --baseline known.json").code,
        Some(0)
    );
}

#[test]
fn a_conflict_over_a_sensitive_name_is_reported_without_revealing_it() {
    // The second name looks different once it is escaped, but still contains `heron`.
    for name in ["hidden-heron", "Hidden&heron%41é"] {
        // The plan creates a log group whose sensitive name is already taken in `live/a`.
        let example = case("sensitive-name");
        for file in ["plan.json", "live/a/terraform.tfstate"] {
            example.write(file, example.read(file).replace("hidden-heron", name));
        }
        assert_eq!(harms(&example), "fails");
        assert_hidden(
            &example,
            "heron",
            &[
                "aws_cloudwatch_log_group.tenant",
                "aws_cloudwatch_log_group.customer",
                // A near miss must not be answered with a suggestion that completes the name.
                "arn:aws:logs:eu-west-1:123456789012:log-group:/hidden-hero",
            ],
        );
    }
}

/// Asserts that `secret` doesn't appear in any format of `check`, or in `explain` for `subjects`.
fn assert_hidden(example: &Example, secret: &str, subjects: &[&str]) {
    let checks = [
        "text", "concise", "json", "sarif", "github", "gitlab", "markdown", "junit",
    ]
    .map(|it| format!("check --format {it}"));
    let explanations = subjects
        .iter()
        .flat_map(|subject| ["text", "json"].map(|it| format!("explain {subject} --format {it}")));
    for command in checks.into_iter().chain(explanations) {
        let ran = run_with_plan(example, &command);
        assert_ne!(ran.code, Some(2), "{ran:?}");
        assert!(
            !ran.out.contains(secret) && !ran.err.contains(secret),
            "{command}: {ran:?}"
        );
        // Redacting the secret must leave the JSON valid.
        if command.ends_with("json") {
            json(&ran);
        }
    }
}
