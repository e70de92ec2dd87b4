//! Tests for inputs that approach or exceed the limits on how much work the analysis does.
//! Exceeding one produces an `analysis-limit` note.
//!
//! Each entry of `LARGE_INPUTS`, such as "file of 9 MiB" or "chain of 600 locals", generates an
//! expensive stack `c`. Its `limit` field names the limit that it exceeds, if any. The expensive
//! expression yields the invalid realm tag `a/b`, so a `malformed-realm` finding proves that it was
//! fully evaluated. Next to `c` are the ordinary stacks `a` and `b`, which manage the same bucket.

use gantrycd_support::example::Example;
use gantrycd_support::large_inputs::{LARGE_INPUTS, LargeInput, repeat};
use indoc::{formatdoc, indoc};
use serde_json::Value;

use super::{json, run};

fn workspace(input: &LargeInput) -> Example {
    let example = Example::empty();
    for (path, text) in input.files() {
        example.write(&path, text);
    }
    example
}

/// Creates the workspace for the entry of `LARGE_INPUTS` with this name.
fn workspace_named(name: &str) -> Example {
    workspace(LARGE_INPUTS.iter().find(|it| it.name == name).unwrap())
}

fn findings(example: &Example) -> Vec<Value> {
    let report = json(&run(example.root(), &["check", "--format", "json"]));
    report["findings"].as_array().unwrap().clone()
}

/// Returns the messages of the findings with this code.
fn messages(findings: &[Value], code: &str) -> Vec<String> {
    let with_code = findings.iter().filter(|it| it["code"] == code);
    with_code
        .map(|it| it["message"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn large_but_realistic_configurations_do_not_exceed_the_analysis_limits() {
    for input in LARGE_INPUTS.iter().filter(|it| it.limit.is_none()) {
        let findings = findings(&workspace(input));
        let count = |code| messages(&findings, code).len();
        assert_eq!(
            (count("malformed-realm"), count("analysis-limit")),
            (1, 0),
            "{}",
            input.name
        );
    }
}

#[test]
#[ignore = "slow"]
fn exceeding_an_analysis_limit_produces_a_note_and_other_stacks_are_still_checked() {
    for input in LARGE_INPUTS {
        let Some(limit) = input.limit else { continue };
        let findings = findings(&workspace(input));
        let notes = messages(&findings, "analysis-limit");
        let names_limit = |note: &String| note.contains(&format!("the limit of {limit}."));
        assert!(notes.iter().any(names_limit), "{}: {notes:?}", input.name);
        // The only other findings are the duplicate bucket's, one each in `a` and `b`.
        assert_eq!(
            messages(&findings, "duplicate-identity").len(),
            2,
            "{}",
            input.name
        );
        assert_eq!(
            findings.len(),
            notes.len() + 2,
            "{}: {findings:#?}",
            input.name
        );
    }
}

#[test]
fn analysis_limit_note_points_at_the_expensive_expression_and_does_not_fail_the_check() {
    let example = workspace_named("file of 9 MiB");
    let checked = run(example.root(), &["check", "c"]);
    assert_eq!(checked.code, Some(0));
    // This position is the `file("text")` call that reads the large file.
    let start = "information[analysis-limit]: Part of stack `c` is too large to analyze\n \
                 --> c/main.tf:5:17\n";
    assert!(checked.out.starts_with(start), "{}", checked.out);
}

#[test]
fn explain_says_which_analysis_limit_was_exceeded() {
    let example = workspace_named("chain of 600 locals");
    let limit = "500 levels of expressions and references";
    let text = run(example.root(), &["explain", "c/main.tf:1"]).out;
    // Undo the line wrapping in the output.
    let unwrapped = text.replace("\n                   ", " ");
    assert!(unwrapped.contains(limit), "{text}");
    let explained = json(&run(
        example.root(),
        &["explain", "c/main.tf:1", "--format", "json"],
    ));
    assert_eq!(explained["resources"][0]["limits"][0]["limit"], limit);
}

/// Stack `b` destroys the shared bucket if its `count` is 0. `try` and `can` catch a real error,
/// but exceeding one of our limits must leave the count unknown instead.
#[test]
fn a_count_too_expensive_to_evaluate_is_not_assumed_to_destroy_the_resource() {
    let destroys = |count: &str| {
        let example = workspace_named("file of 9 MiB");
        let block = formatdoc! {r#"
            resource "aws_s3_bucket" "b" {{
              count = {count}
            }}
        "#};
        example.write("b/main.tf", block);
        findings(&example).iter().any(|it| it["harm"] == "destroys")
    };
    // Adding 1 to the text of a file is a real error, so this count is 0.
    assert!(destroys(r#"try(file("main.tf") + 1, 0)"#));
    for count in [
        // Too many instances.
        "1e12",
        // `c/text` is the 9 MiB file.
        r#"try(length(file("../c/text")), 0)"#,
        // The remaining products have a million elements.
        "can(setproduct(range(1000), range(1000))) ? 1 : 0",
        "length(try(setproduct(range(1000), range(1000)), []))",
        "length([for it in setproduct(range(1000), range(1000)) : it if it[0] + it[1] == 0])",
    ] {
        assert!(!destroys(count), "{count}");
    }
}

#[test]
fn a_reference_cycle_is_not_reported_as_exceeding_an_analysis_limit() {
    // Any workspace will do, because the test replaces the configuration of stack `c`.
    let example = workspace_named("fileset of 1,100 files");
    let block = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "${aws_s3_bucket.b.bucket}${aws_s3_bucket.b.bucket}"
          tags = { "gantrycd:resource-identity-realm" = aws_s3_bucket.b.bucket }
        }
    "#};
    example.write("c/main.tf", block);
    assert_eq!(messages(&findings(&example), "analysis-limit"), [""; 0]);
}

/// If the evaluator copied the whole map for each instance, the number of steps would be quadratic.
#[test]
#[ignore = "slow"]
fn indexing_a_large_map_from_each_for_each_instance_stays_within_the_analysis_limits() {
    // Any workspace will do, because the test replaces the configuration of stack `c`.
    let example = workspace_named("chain of 70 locals");
    let entries = repeat(4000, |it| format!("k{it} = \"r\"\n"));
    let blocks = formatdoc! {r#"
        locals {{
          all = {{
            {entries}last = "a/b"
          }}
        }}
        resource "aws_vpc" "v" {{
          for_each = local.all
          name = lookup(local.all, each.key, "")
        }}
        resource "aws_subnet" "s" {{
          for_each = local.all
          tags = {{ "gantrycd:resource-identity-realm" = aws_vpc.v[each.key].name }}
        }}
    "#};
    example.write("c/main.tf", blocks);
    let findings = findings(&example);
    assert_eq!(messages(&findings, "analysis-limit"), [""; 0]);
    // Only the last entry is an invalid realm, so the evaluation reached the end of the map.
    assert_eq!(messages(&findings, "malformed-realm").len(), 1);
}

#[test]
fn files_nested_too_deeply_report_the_nesting_limit() {
    for levels in [200, 5000] {
        let nested = "[".repeat(levels) + &"]".repeat(levels);
        for (path, text) in [
            (
                "deep/main.tf",
                formatdoc! {"
                    locals {{
                      a = {nested}
                    }}
                "},
            ),
            (
                "deep/main.tf.json",
                format!(r#"{{"locals": {{"a": {nested}}}}}"#),
            ),
            (".github/settings.yml", format!("environments: {nested}\n")),
            (".github/workflows/apply.yml", format!("jobs: {nested}\n")),
        ] {
            let example = Example::empty();
            example.write("gantrycd.hcl", "");
            example.write(path, text);
            let out = run(example.root(), &["check", "--format", "json"]).out;
            let message = "nested too deeply to analyze: the limit is 150 levels of nesting";
            assert!(out.contains(message), "{path}, {levels}: {out}");
        }
    }
}
