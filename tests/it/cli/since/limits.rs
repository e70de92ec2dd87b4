//! Tests that the output says so when a size limit cuts short the search for an object's consumers,
//! or for the stack that a block was moved from. Each test commits a few stacks, edits them, and
//! runs `check --since=HEAD` with one of two limits lowered: `StackSteps` caps the evaluation steps
//! in one stack, and `MoveOrigins` caps the stacks that a block may have come from.

use gantrycd_base::limits::TEST_LIMITS_ENV_VAR;
use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::Repository;
use crate::cli::binary;

const ROLE: &str = indoc! {r#"
    resource "aws_iam_role" "ci" {
      name = "ci-prod"
    }
"#};

/// Refers to [`ROLE`] through an expression that exceeds [`FEW_STEPS`]. The profile's own ID
/// doesn't depend on `role`, so only the search for consumers evaluates it.
const INSTANCE_PROFILE: &str = indoc! {r#"
    resource "aws_iam_instance_profile" "p" {
      name = "p"
      role = [for it in range(900) : "ci-prod"][0]
    }
"#};

const FEW_STEPS: &str = r#"{"StackSteps": 500}"#;

/// Runs gantrycd-ls with `limits` as JSON overrides and with caching enabled. Returns the exit
/// code, and stdout followed by stderr.
fn run_with_limits(
    repository: &Repository,
    cache: &Example,
    limits: &str,
    arguments: &str,
) -> (Option<i32>, String) {
    let output = binary(repository.root(), &Vec::from_iter(arguments.split(' ')))
        .env_remove("GANTRYCD_LS_NO_CACHE")
        .env("XDG_CACHE_HOME", cache.root())
        .env(TEST_LIMITS_ENV_VAR, limits)
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

#[test]
fn check_reports_hitting_the_evaluation_limit_only_if_it_needs_the_consumers_of_a_deleted_object() {
    let (repository, cache) = (
        Repository::new(&[("a", INSTANCE_PROFILE), ("b", ROLE)]),
        Example::empty(),
    );
    let run = |limits, arguments| run_with_limits(&repository, &cache, limits, arguments).1;
    // While nothing is deleted, `check` needs no consumers, whereas `graph` always does.
    assert!(!run(FEW_STEPS, "check").contains("limit"));
    assert!(run(FEW_STEPS, "graph").contains("dependencies of stack `a` may be missing"));

    repository.write("b/main.tf", "");
    let truncated = run(FEW_STEPS, "check --since=HEAD");
    assert!(
        truncated.contains("information[analysis-limit]"),
        "{truncated}"
    );
    assert!(truncated.contains("1 edit not checked"), "{truncated}");
    let details = run(FEW_STEPS, "check --since=HEAD --details");
    assert!(
        details.contains("Analysis limit reached (500 steps in one stack)"),
        "{details}"
    );

    // With the default limits, the consumer is found. Neither run may reuse what the other cached.
    let complete = run("", "check --since=HEAD");
    assert!(
        complete.contains("warning[breaks-reader]") && !complete.contains("limit"),
        "{complete}"
    );
    assert_eq!(run(FEW_STEPS, "check --since=HEAD"), truncated);
}

#[test]
fn hitting_the_limit_on_move_candidates_warns_only_if_a_resource_may_have_moved_between_stacks() {
    let table = |name| {
        formatdoc! {r#"
            resource "aws_dynamodb_table" "t" {{
              name = "{name}"
            }}
        "#}
    };
    let repository = Repository::new(&[("dev/app", &table("dev")), ("prod/app", &table("prod"))]);
    let cache = Example::empty();
    let run = |limits| run_with_limits(&repository, &cache, limits, "check --since=HEAD");
    let (no_origins, one_origin) = (r#"{"MoveOrigins": 0}"#, r#"{"MoveOrigins": 1}"#);
    for name in ["dev", "prod"] {
        repository.write(&format!("{name}/app/main.tf"), "");
    }
    // No stack adds a table, so nothing can have moved.
    assert!(!run(no_origins).1.contains("limit"));

    // Now both tables move to new stacks, but the limit allows no candidate for their origin.
    for name in ["dev", "prod"] {
        repository.add_stack(&format!("{name}/db"), &table(name));
    }
    let (code, text) = run(no_origins);
    assert_eq!(
        (code, text.matches("warning[analysis-limit]").count()),
        (Some(1), 1),
        "{text}"
    );

    // Two stacks remove the same address, which exceeds the limit. But each table's name matches
    // only one of them, so both moves are still found.
    let (_, text) = run(one_origin);
    assert!(
        text.contains("unfinished-move") && !text.contains("limit"),
        "{text}"
    );
}

#[test]
fn resource_moved_from_a_deleted_sibling_stack_is_found_even_with_too_many_candidate_stacks() {
    let key = "resource \"aws_kms_key\" \"main\" {}\n";
    let repository = Repository::new(&[
        ("dev/old", key),
        ("prod/old", key),
        ("dev/new", ROLE),
        ("prod/new", INSTANCE_PROFILE),
    ]);
    for name in ["dev", "prod"] {
        repository.delete_directory(&format!("{name}/old"));
        repository.write(&format!("{name}/new/pasted.tf"), key);
    }
    // The keys have no name, so either deleted stack could be the origin, which exceeds the limit.
    // Each key is still matched with the stack in its own parent directory.
    let (limits, cache) = (r#"{"MoveOrigins": 1}"#, Example::empty());
    let (_, text) = run_with_limits(&repository, &cache, limits, "check --since=HEAD");
    assert_eq!(
        text.matches("warning[unfinished-move]").count(),
        2,
        "{text}"
    );
}
