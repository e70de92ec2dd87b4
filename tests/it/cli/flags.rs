//! Tests for the command-line options of `check`, such as `--only`, `--fail-on`, `--color`,
//! `--quiet`, `--stats` and path arguments. A few also cover how it reports missing state and
//! symlinked files.
//!
//! Most use the eight stacks in `tests/example`, which `Example::copy()` copies. They have two
//! `duplicate-identity` errors, a `malformed-realm` error, and a note (severity `information`)
//! whose code is `declaration-does-not-reach`.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::{Run, format_finding, json, run, run_in_repository};

/// Runs `check` on a copy of the example, with a misspelled ignore comment added so that there is a
/// `malformed-ignore` warning as well as errors and a note.
fn check(arguments: &[&str]) -> Run {
    let example = Example::copy();
    example.write(
        "live/web/near.tf",
        "# gantrycd.resource-identity: ignore=true\n",
    );
    let done = run(example.root(), &[&["check"], arguments].concat());
    assert_eq!(done.err, "");
    done
}

/// Returns the codes of the reported findings, without consecutive repeats.
fn codes(arguments: &[&str]) -> Vec<String> {
    let report = json(&check(&[arguments, &["--format", "json"]].concat()));
    let findings = report["findings"].as_array().unwrap().iter();
    let mut codes: Vec<_> = findings
        .map(|it| it["code"].as_str().unwrap().to_owned())
        .collect();
    codes.dedup();
    codes
}

#[test]
fn exit_code_is_1_if_a_finding_reaches_the_fail_on_severity() {
    let exit_code =
        |only: &str, fail_on: &[&str]| check(&[&["--only", only], fail_on].concat()).code;
    // Each case is the only finding code to report, and the severity that it has.
    for (only, severity) in [
        ("malformed-realm", "error"),
        ("malformed-ignore", "warning"),
        ("declaration-does-not-reach", "information"),
    ] {
        let thresholds = ["hint", "information", "warning", "error", "never"];
        let finding_rank = thresholds.iter().position(|it| *it == severity).unwrap();
        for (threshold_rank, fail_on) in thresholds.iter().enumerate() {
            let expected = Some(if finding_rank >= threshold_rank { 1 } else { 0 });
            let code = exit_code(only, &["--fail-on", fail_on]);
            assert_eq!(code, expected, "{severity} with --fail-on {fail_on}");
        }
        // The default threshold is `warning`.
        let expected = Some(if severity == "information" { 0 } else { 1 });
        assert_eq!(exit_code(only, &[]), expected, "{severity}");
    }
}

#[test]
fn only_and_exclude_filter_findings_by_code() {
    let realm = ["malformed-realm"];
    assert_eq!(codes(&["--only", "malformed-realm"]), realm);
    let both = ["malformed-realm", "malformed-ignore"];
    assert_eq!(codes(&["--only", "malformed-realm,malformed-ignore"]), both);
    let repeated = ["--only", "malformed-realm", "--only=malformed-ignore"];
    assert_eq!(codes(&repeated), both);
    let other_codes = "duplicate-identity,declaration-does-not-reach";
    assert_eq!(codes(&["--exclude", other_codes]), both);
    // `--exclude` takes precedence over `--only`.
    let combined = [&repeated[..], &["--exclude", "malformed-ignore"]].concat();
    assert_eq!(codes(&combined), realm);
    // Findings that are filtered out don't appear in the summary either.
    let report = json(&check(&["--only", "malformed-ignore", "--format", "json"]));
    assert_eq!(report["summary"]["errors"], 0);
    assert_eq!(report["summary"]["warnings"], 1);
}

#[test]
fn an_unknown_finding_code_or_severity_is_an_error_with_a_suggestion() {
    for flag in ["--only", "--exclude"] {
        let done = run_in_repository(&[
            "check",
            "tests/example",
            flag,
            "malformed-realm,malformd-ignore",
        ]);
        assert_eq!((done.code, done.out.as_str()), (Some(2), ""));
        let text = format!("error: invalid value 'malformd-ignore' for '{flag} <CODE>'");
        assert!(done.err.starts_with(&text), "{}", done.err);
        let tip = "tip: a similar value exists: 'malformed-ignore'";
        assert!(done.err.contains(tip), "{}", done.err);
    }
    let done = run_in_repository(&["check", "tests/example", "--fail-on", "info"]);
    assert_eq!(done.code, Some(2));
    assert!(done.err.contains("'information'"), "{}", done.err);
}

/// Returns each finding as `SEVERITY CODE PATH START-END`, with zero-based positions.
fn format_findings(done: &Run) -> Vec<String> {
    let report = json(done);
    report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(format_finding)
        .collect()
}

#[test]
fn check_and_status_report_missing_state_and_refresh_says_why_it_fetches_nothing() {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    example.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    example.write("b/main.tf", "resource \"aws_vpc\" \"b\" {}\n");
    example.write("b/terraform.tfstate", r#"{"version": 4, "resources": []}"#);
    let first_line = |done: Run| done.out.lines().next().unwrap().to_owned();
    assert_eq!(
        first_line(run(example.root(), &["check"])),
        "0 errors, 0 warnings, 0 notes in 2 stacks, 1 without a state. Compared 1 of 1 resource."
    );
    let status = run(example.root(), &["status"]);
    assert!(status.out.starts_with("a: no state; "));
    assert!(status.out.contains("\nb: b/terraform.tfstate\n"));
    // Version 3 of the state format isn't supported.
    example.write("b/terraform.tfstate", r#"{"version": 3}"#);
    let status = run(example.root(), &["status"]);
    assert!(
        status
            .out
            .contains("\nb: b/terraform.tfstate cannot be read; ")
    );
    // Without a remote backend there is nothing to fetch, and `refresh` says why.
    example.write("a/main.tf", "terraform {}\n");
    for (option, why) in [
        ("--all", "no stack has a remote backend"),
        ("--changed", "every remote stack's cached state is newer"),
    ] {
        let done = run(example.root(), &["refresh", option]);
        assert_eq!(done.code, Some(0));
        assert!(done.out.contains(why), "{}", done.out);
    }
}

#[test]
fn an_external_state_path_that_matches_no_file_produces_a_warning() {
    let example = Example::empty();
    example.write("shop/a/main.tf", "");
    // An `external` block adds state files from outside the workspace, whose root is `shop`.
    let external = |path: &str| {
        formatdoc! {r#"
            states {{
              external "b" {{ path = "{path}" }}
            }}
        "#}
    };
    example.write("b/a.tfstate", r#"{"version": 4, "resources": []}"#);
    for (path, text) in [
        ("../b/*.tfstate", ""),
        (
            "../bb/*.tfstate",
            "warning: gantrycd.hcl: the `path` in `external \"b\"` doesn't match any files\n",
        ),
    ] {
        example.write("shop/gantrycd.hcl", external(path));
        let done = run(&example.path("shop"), &["check"]);
        assert_eq!((done.code, &*done.err), (Some(0), text), "{path}");
    }
}

#[test]
fn paths_limit_the_report_but_not_the_analysis() {
    let example = Example::copy();
    example.write("gantrycd.hcl", "");
    // The paths are relative to the current directory, `live`. Each duplicate's other half is
    // outside them, so it must have been analyzed although it isn't reported.
    let done = run(
        &example.path("live"),
        &[
            "check",
            "legacy",
            "../emulators/bob/main.tf",
            "--format=json",
        ],
    );
    assert_eq!(done.code, Some(1));
    assert_eq!(
        format_findings(&done),
        [
            "error duplicate-identity emulators/bob/main.tf 5:0-5:30",
            "error duplicate-identity live/legacy/main.tf 3:0-3:43",
        ]
    );
    assert_eq!(json(&done)["summary"]["stacks"], 8);
    // The order of the paths doesn't matter, and neither does repeating one.
    let (legacy, bob) = ("live/legacy", "emulators/bob/main.tf");
    let reversed = run(
        example.root(),
        &["check", "--format=json", bob, legacy, legacy],
    );
    assert_eq!(format_findings(&reversed), format_findings(&done));
}

#[test]
fn a_path_in_another_workspace_is_an_error() {
    let example = Example::copy();
    // The copy has no `gantrycd.hcl` or `.git`, so the first path becomes the workspace root.
    let refused = |paths: &[&str]| {
        let done = run(example.root(), &[&["check"], paths].concat());
        assert_eq!((done.code, done.out.as_str()), (Some(2), ""));
        done.err
    };
    let root = example.path("live/web");
    assert_eq!(
        refused(&["live/web", "live/orders"]),
        format!(
            "error: live/orders is not in the same workspace as live/web (rooted at {}). Check \
             them separately, or create a gantrycd.hcl in a directory that contains both\n",
            root.display()
        )
    );
    assert_eq!(
        refused(&["live/web", "live/ordres"]),
        "error: the path `live/ordres` doesn't exist\n"
    );
    // Paths inside the first path's root belong to the same workspace.
    let done = run(example.root(), &["check", "live", "live/orders"]);
    assert_eq!((done.code, done.err.as_str()), (Some(1), ""));
}

#[cfg(unix)]
#[test]
fn a_symlinked_file_is_reported_under_the_path_of_the_link() {
    let example = Example::copy();
    example.write("gantrycd.hcl", "");
    example.write("shared.txt", "# gantrycd.resource-identity: ignore=true\n");
    let link = example.path("live/web/shared.tf");
    std::os::unix::fs::symlink("../../shared.txt", link).unwrap();
    let done = run(
        example.root(),
        &["check", "live/web/shared.tf", "--format=json"],
    );
    let warning = "warning malformed-ignore live/web/shared.tf 0:2-0:41";
    assert_eq!(format_findings(&done), [warning]);
}

#[test]
fn piped_output_is_uncolored_unless_color_is_forced_for_the_text_format() {
    let is_colored = |arguments: &[&str]| {
        let done = run_in_repository(&[&["check", "tests/example"], arguments].concat());
        // The `github` format prints its coverage summary to standard error.
        let has_coverage = arguments.contains(&"github");
        assert_eq!((done.code, !done.err.is_empty()), (Some(1), has_coverage));
        done.out.contains("\u{1b}[")
    };
    assert!(!is_colored(&[]), "on a pipe");
    assert!(!is_colored(&["--color", "auto"]));
    assert!(!is_colored(&["--color", "never"]));
    assert!(is_colored(&["--color", "always"]));
    for format in ["json", "sarif", "github", "junit"] {
        assert!(
            !is_colored(&["--color=always", "--format", format]),
            "{format}"
        );
    }
}

#[test]
fn quiet_prints_only_the_summary() {
    let done = check(&["--quiet"]);
    let expected = "3 errors, 1 warning, 1 note in 8 stacks. Compared 45 of 50 resources.\n";
    assert_eq!((done.code, done.out.as_str()), (Some(1), expected));
    let clean = check(&["-q", "--only", "syntax"]);
    assert_eq!((clean.code, clean.out.as_str()), (Some(0), ""));
    for format in ["json", "sarif", "github", "junit"] {
        let done = run_in_repository(&["check", "tests/example", "-q", "--format", format]);
        let expected = "error: --quiet only works with --format text\n";
        assert_eq!((done.code, done.err.as_str()), (Some(2), expected));
        assert_eq!(done.out, "");
    }
}

#[test]
fn help_lists_options_formats_and_finding_codes() {
    let help = run_in_repository(&["check", "--help"]).out;
    for word in [
        "--format",
        "--fix",
        "--fail-on",
        "--only",
        "--exclude",
        "--color",
        "--quiet",
        "NO_COLOR",
        "gantrycd.hcl",
        "sarif",
        "github",
        "junit",
        "malformed-realm",
        "syntax",
    ] {
        assert!(help.contains(word), "{word}\n{help}");
    }
}

/// Some repositories keep their provider blocks in one file, and link to it from every stack.
#[cfg(unix)]
#[test]
fn a_finding_in_a_file_with_several_symlinks_is_reported_once() {
    let example = Example::empty();
    example.write(
        "provider.tf",
        indoc! {r#"
            provider "aws" {
              endpoints {
                s3 = "http://localhost:4566"
              }
            }
        "#},
    );
    for stack in ["a", "b"] {
        example.write(
            &format!("{stack}/main.tf"),
            "resource \"aws_sqs_queue\" \"q\" {}\n",
        );
        std::os::unix::fs::symlink(
            "../provider.tf",
            example.path(&format!("{stack}/provider.tf")),
        )
        .unwrap();
    }
    let report = json(&run(example.root(), &["check", "--format", "json"]));
    let findings = report["findings"].as_array().unwrap();
    let lines: Vec<_> = findings.iter().map(format_finding).collect();
    assert_eq!(lines, ["hint emulator-without-realm provider.tf 2:10-2:31"]);
    // The hint asks for a realm tag, to tell the emulator's objects from others with the same ID.
    // No fix is offered, because it would give both stacks the same realm.
    assert_eq!(findings[0]["fixes"].as_array().unwrap().len(), 0);
}

#[test]
fn statistics_are_printed_to_standard_error() {
    let example = Example::copy();
    let plain = run(example.root(), &["check", "--format", "json"]);
    let with_stats = run(example.root(), &["check", "--format", "json", "--stats"]);
    assert_eq!((plain.code, plain.out), (with_stats.code, with_stats.out));
    assert_eq!(plain.err, "");
    // Returns the number on the first line that starts with `name`. Trailing spaces in a name keep
    // it from matching a longer one.
    let value = |name: &str| {
        let line = with_stats.err.lines().find(|it| it.starts_with(name));
        let line = line.unwrap_or_else(|| panic!("{name}: {}", with_stats.err));
        let value = line[name.len()..].split_whitespace().next().unwrap();
        value.parse::<f64>().unwrap()
    };
    // Every phase of the run takes some time.
    for name in ["listing", "configuration", "states ", "snapshot", "checks"] {
        assert!(value(name) > 0.0, "{name}: {}", with_stats.err);
    }
    let times = with_stats
        .err
        .lines()
        .filter_map(|it| it.strip_suffix(" ms"));
    let times = times.map(|it| it.rsplit(' ').next().unwrap().parse::<f64>().unwrap());
    // The times of the phases add up to the total, which is itself one of the lines in `times`.
    let sum_of_phases = times.sum::<f64>() - value("total");
    assert!(
        (sum_of_phases - value("total")).abs() < 1.0,
        "{}",
        with_stats.err
    );
    assert!(value("fixes and output") > 0.0, "{}", with_stats.err);
    // The remaining lines are counters, which should be plausible.
    assert!(value("blocks parsed") > 0.0 && value("blocks  ") > 0.0);
    let report = json(&run(example.root(), &["check", "--format", "json"]));
    assert_eq!(report["summary"]["files"].as_f64(), Some(value("files")));
    assert!(value("bytes of states") > value("resources"));
    #[cfg(target_os = "linux")]
    assert!(value("peak memory") > 1.0);
}
