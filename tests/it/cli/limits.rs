//! Tests for inputs that approach or exceed the limits of the analysis.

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

fn named(name: &str) -> Example {
    workspace(LARGE_INPUTS.iter().find(|it| it.name == name).unwrap())
}

fn findings(example: &Example) -> Vec<Value> {
    let report = json(&run(example.root(), &["check", "--format", "json"]));
    report["findings"].as_array().unwrap().clone()
}

fn messages(findings: &[Value], code: &str) -> Vec<String> {
    let with_code = findings.iter().filter(|it| it["code"] == code);
    with_code
        .map(|it| it["message"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn large_inputs_of_real_repositories_are_evaluated() {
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
fn a_note_names_the_limit_and_other_stacks_are_checked() {
    for input in LARGE_INPUTS {
        let Some(limit) = input.limit else { continue };
        let findings = findings(&workspace(input));
        let notes = messages(&findings, "analysis-limit");
        let names_limit = |note: &String| note.contains(&format!("the limit of {limit}."));
        assert!(notes.iter().any(names_limit), "{}: {notes:?}", input.name);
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
fn the_note_is_at_the_expression_and_does_not_fail_the_check() {
    let example = named("file of 9 MiB");
    let checked = run(example.root(), &["check", "c"]);
    assert_eq!(checked.code, Some(0));
    let start = "information[analysis-limit]: Part of stack `c` is too large to analyze\n \
                 --> c/main.tf:5:17\n";
    assert!(checked.out.starts_with(start), "{}", checked.out);
}

#[test]
fn explain_names_the_limit() {
    let example = named("chain of 600 locals");
    let limit = "500 levels of expressions and references";
    let text = run(example.root(), &["explain", "c/main.tf:1"]).out;
    assert!(
        text.replace("\n                   ", " ").contains(limit),
        "{text}"
    );
    let explained = json(&run(
        example.root(),
        &["explain", "c/main.tf:1", "--format", "json"],
    ));
    assert_eq!(explained["resources"][0]["limits"][0]["limit"], limit);
}

/// Stack `b` keeps the shared bucket only if `count` is 1.
#[test]
fn an_instance_beyond_a_limit_is_not_destroyed() {
    let destroys = |count: &str| {
        let example = named("file of 9 MiB");
        let block = formatdoc! {r#"
            resource "aws_s3_bucket" "b" {{
              count = {count}
            }}
        "#};
        example.write("b/main.tf", block);
        findings(&example).iter().any(|it| it["harm"] == "destroys")
    };
    assert!(destroys(r#"try(file("main.tf") + 1, 0)"#));
    for count in [
        "1e12",
        r#"try(length(file("../c/text")), 0)"#,
        "can(setproduct(range(1000), range(1000))) ? 1 : 0",
        "length(try(setproduct(range(1000), range(1000)), []))",
        "length([for it in setproduct(range(1000), range(1000)) : it if it[0] + it[1] == 0])",
    ] {
        assert!(!destroys(count), "{count}");
    }
}

#[test]
fn a_cycle_is_no_limit() {
    let example = named("fileset of 1,100 files");
    let block = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "${aws_s3_bucket.b.bucket}${aws_s3_bucket.b.bucket}"
          tags = { "gantrycd:resource-identity-realm" = aws_s3_bucket.b.bucket }
        }
    "#};
    example.write("c/main.tf", block);
    assert_eq!(messages(&findings(&example), "analysis-limit"), [""; 0]);
}

/// Each instance would take steps for all others, if the evaluator copied them.
#[test]
#[ignore = "slow"]
fn instances_that_select_their_part_of_a_large_value_stay_within_the_limits() {
    let example = named("chain of 70 locals");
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
    assert_eq!(messages(&findings, "malformed-realm").len(), 1);
}

#[test]
fn too_deep_files_name_the_limit() {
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
