//! Tests that `check` stays usable in a repository with many findings. When several stacks manage
//! one bucket, each has a finding, but reports show and count them as a single problem. A baseline
//! file can suppress the findings that are already known.

use gantrycd_support::example::Example;
use gantrycd_support::states::bucket;
use indoc::{formatdoc, indoc};
use serde_json::Value;

use super::{json, run};

const BLOCK: &str = "resource \"aws_s3_bucket\" \"b\" {}\n";

/// Adds the stacks `NAME00`, `NAME01`, …, which all manage the bucket `NAME`.
fn add_stacks(example: &Example, name: &str, count: usize) {
    let state = bucket(&format!("arn:aws:s3:::{name}"), 1).to_string();
    for number in 0..count {
        example.write(&format!("{name}{number:02}/main.tf"), BLOCK);
        example.write(&format!("{name}{number:02}/terraform.tfstate"), &state);
    }
}

/// Creates a workspace from pairs of a bucket's name and the number of stacks that manage it.
fn workspace(buckets: &[(&str, usize)]) -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "checks { data-loss = \"off\" }\n");
    for (name, count) in buckets {
        add_stacks(&example, name, *count);
    }
    example
}

#[test]
fn text_output_reports_a_duplicate_once_for_all_its_stacks() {
    let example = workspace(&[("logs", 2)]);
    let out = run(example.root(), &["check"]).out;
    let (report, summary) = out.split_once("\n\n").unwrap();
    assert_eq!(
        report,
        indoc! {r#"
            error[duplicate-identity]: This bucket is also managed by stack `logs01`
             --> logs00/main.tf:1:1
              |
            1 | resource "aws_s3_bucket" "b" {}
              | ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
              |
             --> logs01/main.tf:1:1
              |
            1 | resource "aws_s3_bucket" "b" {}
              | ---------------------------- `aws_s3_bucket.b` manages it too
              = note: the shared ID is `arn:aws:s3:::logs`
              = note: they overwrite each other's changes
              = help: keep it in one stack. In the others, replace the resource and any duplicated settings with `removed` blocks that set `lifecycle { destroy = false }`"#}
    );
    assert!(
        summary.starts_with("1 error, 0 warnings, 0 notes in 2 stacks"),
        "{summary}"
    );
}

#[test]
fn text_output_shows_at_most_three_locations_of_a_duplicate() {
    // Each case is the number of stacks, the path to check, and the note about omitted locations.
    for (stacks, path, omitted) in [
        (3, ".", None),
        (27, ".", Some("and 24 more locations")),
        (27, "logs26", Some("and 24 more locations")),
    ] {
        let out = run(workspace(&[("logs", stacks)]).root(), &["check", path]).out;
        assert_eq!(out.matches("error[").count(), 1, "{out}");
        assert_eq!(out.matches("--> ").count(), 3, "{out}");
        // Extract "and N more locations", without the rest of its line.
        let more_locations = out
            .lines()
            .map(|it| it.trim_start_matches([' ', '=']))
            .find(|it| it.starts_with("and "))
            .and_then(|it| it.split([';', '(']).next().map(str::trim_end));
        assert_eq!(more_locations, omitted);
    }
}

#[test]
fn text_output_names_the_stacks_that_share_a_resource_block() {
    let example = workspace(&[("logs", 1)]);
    let state = example.read("logs00/terraform.tfstate");
    // The Terraform workspace `blue` is a second stack with the same configuration and bucket.
    example.write("logs00/terraform.tfstate.d/blue/terraform.tfstate", state);
    let out = run(example.root(), &["check"]).out;
    assert!(
        out.contains("= this block is shared by stacks `logs00` and `logs00@blue`\n"),
        "{out}"
    );
}

/// GitHub only shows the first 10 annotations, so one large duplicate must not crowd out the
/// others.
#[test]
fn github_format_annotates_every_duplicated_bucket_before_annotating_one_twice() {
    let example = workspace(&[("a", 3), ("b", 2)]);
    let out = run(example.root(), &["check", "--format", "github"]).out;
    // Take the directory from each `::error file=DIRECTORY/main.tf,…` line.
    let stacks: Vec<_> = out
        .lines()
        .filter_map(|line| line.split(['=', '/']).nth(1))
        .collect();
    assert_eq!(stacks, ["a00", "b00", "a01", "a02", "b01"]);
}

#[test]
fn json_lists_every_finding_but_counts_each_duplicate_once() {
    let example = workspace(&[("a", 27), ("b", 2)]);
    let report = |format| json(&run(example.root(), &["check", "--format", format]));
    let length = |list: &Value| list.as_array().unwrap().len();
    let (json, sarif) = (report("json"), report("sarif"));
    assert_eq!(json["summary"]["errors"], 2);
    assert_eq!(length(&json["findings"]), 29);
    // A finding lists at most 20 related locations.
    assert_eq!(length(&json["findings"][0]["related"]), 20);
    assert_eq!(
        length(&sarif["runs"][0]["results"][0]["relatedLocations"]),
        20
    );
}

#[test]
fn a_baseline_hides_known_findings_only() {
    let example = workspace(&[("logs", 2)]);
    let written = run(example.root(), &["check", "--write-baseline", "known.json"]);
    assert_eq!(
        (written.code, &*written.err),
        (Some(0), "wrote 1 problem to known.json\n")
    );
    // The baseline identifies a finding by the same fingerprint as SARIF.
    let sarif = json(&run(example.root(), &["check", "--format", "sarif"]));
    let fingerprint = &sarif["runs"][0]["results"][0]["partialFingerprints"]["gantrycdFinding/v1"];
    assert!(
        example
            .read("known.json")
            .contains(fingerprint.as_str().unwrap())
    );
    // Returns the exit code, and the stacks with findings that the baseline doesn't suppress.
    let check = || {
        let done = run(
            example.root(),
            &["check", "--baseline", "known.json", "--format", "json"],
        );
        let report = json(&done);
        let findings = report["findings"].as_array().unwrap().iter();
        (
            done.code,
            findings
                .map(|finding| finding["stack"].clone())
                .collect::<Vec<_>>(),
        )
    };
    // A known finding stays suppressed when its line number changes.
    example.write("logs00/main.tf", format!("# moves the block\n\n{BLOCK}"));
    assert_eq!(check(), (Some(0), vec![]));
    // A third stack starts managing the bucket, and only its finding is new.
    add_stacks(&example, "logs", 3);
    assert_eq!(check(), (Some(1), vec!["logs02".into()]));
    run(example.root(), &["check", "--write-baseline", "known.json"]);
    assert_eq!(check(), (Some(0), vec![]));
}

#[test]
fn an_unreadable_or_unwritable_baseline_is_an_error() {
    let example = workspace(&[("logs", 2)]);
    example.write("cut.json", r#"{"version": 1, "fingerprints": ["#);
    example.write("newer.json", r#"{"version": 3, "fingerprints": []}"#);
    for (option, file, verb) in [
        ("--baseline", "missing.json", "read"),
        ("--baseline", "cut.json", "read"),
        ("--baseline", "newer.json", "read"),
        ("--write-baseline", "missing/known.json", "write"),
    ] {
        let done = run(example.root(), &["check", option, file]);
        assert_eq!((done.code, &*done.out), (Some(2), ""));
        assert!(
            done.err
                .contains(&format!("cannot {verb} the baseline {file}: ")),
            "{}",
            done.err
        );
    }
}

#[test]
fn at_most_32_quick_fixes_per_file_are_validated_for_a_report() {
    // Both stacks have the same 40 buckets in their state, but only `b` declares them, so each
    // bucket has a finding with a fix. In a fixture, `#- PATH` starts a file, and a state has one
    // `ADDRESS arn=ARN` line per resource.
    let state = String::from_iter(
        (0..40).map(|n| format!("aws_s3_bucket.b{n} arn=arn:aws:s3:::logs-{n}\n")),
    );
    let blocks =
        String::from_iter((0..40).map(|n| format!("resource \"aws_s3_bucket\" \"b{n}\" {{}}\n")));
    let fixture = gantrycd_support::fixture::Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        provider "aws" {{}}
        #- a/terraform.tfstate
        {state}#- b/main.tf
        {blocks}#- b/terraform.tfstate
        {state}"#});
    let snapshot = fixture.snapshot();
    // Validating a fix is expensive, so a report only tries 32 per file. That leaves 8 of these 40.
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    assert_eq!(
        gantrycd_checks::list_fixes(&snapshot, &findings).untried_count,
        8
    );
}
