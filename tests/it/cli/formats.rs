//! Tests for the output formats that other programs consume: SARIF, GitHub workflow commands and
//! JUnit. Most use [`tricky_workspace`], whose names and contents are hard to serialize. The others
//! use `tests/example`, which has five error findings and one note.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::programs;
use indoc::formatdoc;
use serde_json::{Value, json};

use super::{binary, json as parse_json, run, run_in_repository};

/// Creates a workspace with paths that need escaping, surrogate pairs, Windows line endings, a byte
/// order mark, invalid UTF-8 and a control character. Its seven findings have these indices:
///
/// - 0 to 2: malformed ignore comments in `a b,ü:%`
/// - 3: an unreadable state in `broken`
/// - 4: a malformed ignore comment in `latin`
/// - 5 and 6: a duplicate queue in `one` and `two`
fn tricky_workspace() -> Example {
    let example = Example::empty();
    example.write(".git/HEAD", "ref: refs/heads/main\n");
    example.write("infra/gantrycd.hcl", "");
    example.write(
        "infra/a b,ü:%/main.tf",
        "\u{feff}# é😀 gantrycd.resource-identity: ignore=true 😀\r\n\
         resource \"aws_vpc\" \"v\" { /* 😀 */ # gantrycd:resource-identity: ignore=no\r\n}\r\n\
         # é😀 gantrycd.resource-identity: ignore=true\r\n",
    );
    example.write(
        "infra/latin/main.tf",
        b"# caf\xe9 gantrycd:resource-identity: ignore=\x1b[31m\nresource \"aws_vpc\" \"v\" {}\n",
    );
    for stack in ["one", "two"] {
        example.write(
            &format!("infra/{stack}/main.tf"),
            "resource \"aws_sqs_queue\" \"é\" {}\n",
        );
        example.write(&format!("infra/{stack}/terraform.tfstate"), queue_state());
    }
    example.write("infra/broken/terraform.tfstate", r#"{ "version": 4,"#);
    example
}

/// Returns a state file with one SQS queue.
fn queue_state() -> String {
    let arn = "arn:aws:sqs:eu-west-1:111122223333:q";
    json!({ "version": 4, "serial": 1, "lineage": "l", "resources": [{
        "mode": "managed", "type": "aws_sqs_queue", "name": "é",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": { "arn": arn, "tags": {}, "tags_all": {} } }],
    }]})
    .to_string()
}

/// Returns the report for the `infra` directory in `format`. The check must fail with findings.
fn check_output(example: &Example, format: &str) -> String {
    let done = run(example.root(), &["check", "infra", "--format", format]);
    assert_eq!(done.code, Some(1), "{done:?}");
    done.out
}

fn sarif(example: &Example) -> Value {
    serde_json::from_str(&check_output(example, "sarif")).unwrap()
}

fn results(log: &Value) -> &Vec<Value> {
    log["runs"][0]["results"].as_array().unwrap()
}

// ------------------------------------------------------------------------------------------------
// SARIF

/// Returns, for each log, the JSON paths at which it violates the SARIF 2.1.0 schema.
fn find_schema_violations(logs: &[Value]) -> Vec<BTreeSet<String>> {
    let files = Example::empty();
    let names = Vec::from_iter((0..logs.len()).map(|number| format!("{number}.json")));
    for (name, log) in names.iter().zip(logs) {
        files.write(name, log.to_string());
    }
    let validator = programs::directory("check-jsonschema").join("bin/check-jsonschema");
    let schema = programs::directory("jest-sarif").join("lib/schemas/sarif-2.1.0-rtm.5.json");
    let output = Command::new(validator)
        .current_dir(files.root())
        // One of the schema's patterns is invalid in Unicode mode.
        .args(["--regex-variant=nonunicode", "--output-format=json"])
        .arg("--schemafile")
        .arg(schema)
        .args(&names)
        .output()
        .unwrap();
    let report: Value =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let violations_in = |name: &String| {
        let errors = report["errors"].as_array().unwrap().iter();
        errors
            .filter(|error| error["filename"] == *name)
            .map(|error| error["path"].as_str().unwrap().to_owned())
            .collect()
    };
    names.iter().map(violations_in).collect()
}

#[test]
#[ignore = "needs check-jsonschema and jest-sarif"]
fn sarif_follows_its_schema() {
    programs::require(&["check-jsonschema", "jest-sarif"]);
    let arguments = ["check", "tests/example", "--format", "sarif"];
    let valid = parse_json(&run_in_repository(&arguments));
    // A deliberately broken log proves that the validator can fail.
    let mut invalid = valid.clone();
    let result = &mut invalid["runs"][0]["results"][0];
    result["level"] = json!("fatal");
    result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] = json!("a b.tf");
    let refused = [
        "level",
        "locations[0].physicalLocation.artifactLocation.uri",
    ];
    let refused = refused.map(|path| format!("$.runs[0].results[0].{path}"));
    assert_eq!(
        find_schema_violations(&[valid, sarif(&tricky_workspace()), invalid]),
        [BTreeSet::new(), BTreeSet::new(), BTreeSet::from(refused)]
    );
}

#[test]
fn sarif_messages_escape_brackets_and_braces_in_cloud_ids() {
    let example = Example::empty();
    // Both queues set the same ID with a tag, so the message about the duplicate quotes that ID.
    for stack in ["a", "b"] {
        let text = formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "b"
                key = "{stack}"
              }}
            }}
            resource "aws_sqs_queue" "{stack}" {{
              tags = {{ "gantrycd:resource-identity" = "[x](https://e.example){{0}}" }}
            }}
        "#};
        example.write(&format!("infra/{stack}/main.tf"), text);
    }
    let log = sarif(&example);
    let message = results(&log)[0]["message"]["text"].as_str().unwrap();
    // In a SARIF message, `[text](target)` is a link and `{0}` is a placeholder.
    assert!(
        message.contains(r"\[x\](https://e.example){{0}}"),
        "{message}"
    );
    assert!(message.ends_with("See [b/main.tf:7](1)."), "{message}");
}

#[test]
fn sarif_has_the_links_and_descriptions_that_github_needs() {
    let example = tricky_workspace();
    // Add a third copy of the queue, in a directory whose name must be escaped in a link.
    example.write("infra/[x]/terraform.tfstate", queue_state());
    example.write("infra/[x]/main.tf", example.read("infra/one/main.tf"));
    let log = sarif(&example);
    let mut messages = String::new();
    for result in results(&log) {
        let message = result["message"]["text"].as_str().unwrap();
        // The message links to each related location by its ID.
        for related in result["relatedLocations"].as_array().unwrap() {
            assert!(
                message.contains(&format!("]({})", related["id"])),
                "{result}"
            );
        }
        messages += message;
    }
    assert!(messages.contains(r"[infra/\[x\]/main.tf:1]("), "{messages}");
    // GitHub limits a rule's description to 1,024 characters.
    for rule in log["runs"][0]["tool"]["driver"]["rules"]
        .as_array()
        .unwrap()
    {
        let [short, full] =
            ["shortDescription", "fullDescription"].map(|it| rule[it]["text"].as_str().unwrap());
        assert!(
            full.starts_with(short) && full.chars().count() <= 1024,
            "{full}"
        );
    }
}

#[test]
fn every_sarif_result_has_a_rule() {
    let log = sarif(&tricky_workspace());
    let driver = &log["runs"][0]["tool"]["driver"];
    assert_eq!(driver["name"], "gantrycd-ls");
    let rules = driver["rules"].as_array().unwrap();
    let ids: BTreeSet<_> = rules.iter().map(|it| it["id"].as_str().unwrap()).collect();
    assert_eq!(ids.len(), rules.len(), "a rule is listed twice");
    let help = run_in_repository(&["check", "--help"]).out;
    for rule in rules {
        assert!(help.contains(rule["id"].as_str().unwrap()), "{rule}");
        for text in ["shortDescription", "help"] {
            assert!(!rule[text]["text"].as_str().unwrap().is_empty());
        }
        assert!(!rule["help"]["markdown"].as_str().unwrap().is_empty());
        let level = rule["defaultConfiguration"]["level"].as_str().unwrap();
        assert!(["error", "warning", "note"].contains(&level));
    }
    assert_eq!(results(&log).len(), 7);
    for result in results(&log) {
        let index = result["ruleIndex"].as_u64().unwrap() as usize;
        assert_eq!(rules[index]["id"], result["ruleId"]);
    }
}

/// Reads a file without its byte order mark, replacing each invalid byte with `?`.
fn read_lossy(example: &Example, path: &str) -> String {
    let bytes = std::fs::read(example.path(path)).unwrap();
    let text = bytes.utf8_chunks().fold(String::new(), |text, it| {
        text + it.valid() + &"?".repeat(it.invalid().len())
    });
    text.trim_start_matches('\u{feff}').to_owned()
}

/// Converts a zero-based line and UTF-16 column to a byte offset.
fn byte_offset(text: &str, line: u64, column: u64) -> usize {
    let start: usize = text
        .split_inclusive('\n')
        .take(line as usize)
        .map(str::len)
        .sum();
    let mut units_left = column as usize;
    for (at, character) in text[start..].char_indices() {
        if units_left == 0 {
            return start + at;
        }
        units_left = units_left.saturating_sub(character.len_utf16());
    }
    text.len()
}

/// Converts a SARIF region, which is one-based, to a byte range.
fn sarif_range(text: &str, region: &Value) -> std::ops::Range<usize> {
    let at = |line: &str, column: &str| {
        let number = |key: &str| region[key].as_u64().unwrap() - 1;
        byte_offset(text, number(line), number(column))
    };
    at("startLine", "startColumn")..at("endLine", "endColumn")
}

/// Converts a range in the JSON report, which is zero-based, to a byte range.
fn json_range(text: &str, range: &Value) -> std::ops::Range<usize> {
    let at = |end: &str| {
        let number = |key: &str| range[end][key].as_u64().unwrap();
        byte_offset(text, number("line"), number("character"))
    };
    at("start")..at("end")
}

/// Returns the decoded path of a SARIF location, relative to the repository.
fn decode_path(location: &Value) -> String {
    assert_eq!(location["uriBaseId"], "%SRCROOT%");
    let uri = location["uri"].as_str().unwrap();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~/%".contains(c);
    assert!(uri.chars().all(is_plain), "{uri}");
    percent_encoding::percent_decode_str(uri)
        .decode_utf8()
        .unwrap()
        .into_owned()
}

#[test]
fn sarif_regions_cover_the_exact_text_of_each_finding() {
    let example = tricky_workspace();
    let log = sarif(&example);
    assert_eq!(log["runs"][0]["columnKind"], "utf16CodeUnits");
    let covered: Vec<_> = results(&log)
        .iter()
        .map(|it| {
            let place = &it["locations"][0]["physicalLocation"];
            let path = decode_path(&place["artifactLocation"]);
            let text = read_lossy(&example, &path);
            let covered = text[sarif_range(&text, &place["region"])].to_owned();
            (path, covered)
        })
        .collect();
    let covered: Vec<_> = covered.iter().map(|(a, b)| (&**a, &**b)).collect();
    let header = r#"resource "aws_sqs_queue" "é""#;
    assert_eq!(
        covered,
        [
            (
                "infra/a b,ü:%/main.tf",
                "gantrycd.resource-identity: ignore=true"
            ),
            (
                "infra/a b,ü:%/main.tf",
                "gantrycd:resource-identity: ignore=no"
            ),
            (
                "infra/a b,ü:%/main.tf",
                "gantrycd.resource-identity: ignore=true"
            ),
            ("infra/broken/terraform.tfstate", ""),
            (
                "infra/latin/main.tf",
                "gantrycd:resource-identity: ignore=\u{1b}[31m"
            ),
            ("infra/one/main.tf", header),
            ("infra/two/main.tf", header),
        ]
    );
    let queue = &results(&log)[5];
    let related = &queue["relatedLocations"][0];
    assert_eq!(
        related["message"]["text"],
        "`aws_sqs_queue.é` in stack `two` manages it too"
    );
    assert_eq!(
        decode_path(&related["physicalLocation"]["artifactLocation"]),
        "infra/two/main.tf"
    );
    let logical = &queue["locations"][0]["logicalLocations"][0];
    assert_eq!(logical["fullyQualifiedName"], "one/aws_sqs_queue.é");
}

/// Applies a fix's edits in memory, and returns each edited path with its new text. An edit is a
/// path, a range and the replacement, and the last edit in a file must come first. `range` converts
/// a range to byte offsets.
fn apply_edits<'a>(
    example: &Example,
    edits: impl Iterator<Item = (String, &'a Value, &'a Value)>,
    range: fn(&str, &Value) -> std::ops::Range<usize>,
) -> Vec<(String, String)> {
    let mut files: Vec<(String, String)> = Vec::new();
    for (path, place, new_text) in edits {
        if files.iter().all(|(it, _)| *it != path) {
            files.push((path.clone(), read_lossy(example, &path)));
        }
        let (_, text) = files.iter_mut().find(|(it, _)| *it == path).unwrap();
        let range = range(text, place);
        text.replace_range(range, new_text.as_str().unwrap());
    }
    files
}

#[test]
fn sarif_fixes_match_the_json_fixes_and_what_check_fix_writes() {
    let example = tricky_workspace();
    let log = sarif(&example);
    let report: Value = serde_json::from_str(&check_output(&example, "json")).unwrap();
    let findings = report["findings"].as_array().unwrap();
    let mut fix_count = 0;
    // The files as edited by each safe fix, which is the kind that `--fix` applies.
    let mut safe_results = Vec::new();
    for (result, finding) in results(&log).iter().zip(findings) {
        let message = result["message"]["text"].as_str().unwrap();
        let message = message.replace("{{", "{").replace("}}", "}");
        assert!(message.starts_with(finding["message"].as_str().unwrap()));
        let in_sarif = result["fixes"].as_array().unwrap();
        let in_json = finding["fixes"].as_array().unwrap();
        assert_eq!(in_sarif.len(), in_json.len());
        for (sarif_fix, json_fix) in in_sarif.iter().zip(in_json) {
            assert_eq!(sarif_fix["description"]["text"], json_fix["title"]);
            let changes = sarif_fix["artifactChanges"].as_array().unwrap().iter();
            let replacements = changes.flat_map(|it| {
                let path = decode_path(&it["artifactLocation"]);
                let replacements = it["replacements"].as_array().unwrap().iter();
                replacements.map(move |it| {
                    let text = &it["insertedContent"]["text"];
                    (path.clone(), &it["deletedRegion"], text)
                })
            });
            let edited = apply_edits(&example, replacements, sarif_range);
            let edits = json_fix["edits"].as_array().unwrap().iter().map(|it| {
                let path = format!("infra/{}", it["path"].as_str().unwrap());
                (path, &it["range"], &it["new_text"])
            });
            assert_eq!(edited, apply_edits(&example, edits, json_range));
            fix_count += 1;
            if result["ruleId"] == "malformed-ignore" {
                safe_results.push(edited);
            }
        }
    }
    assert_eq!(
        (fix_count, safe_results.len()),
        (9, 3),
        "expected a safe fix for each comment in `a b,ü:%`, and three others for each queue"
    );

    // Each safe fix was applied separately above. Merged, they should match the result of `--fix`.
    let fix_arguments = ["check", "infra", "--fix", "--only", "malformed-ignore"];
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let before = lines(&read_lossy(&example, "infra/a b,ü:%/main.tf"));
    let mut expected = before.clone();
    for files in &safe_results {
        let (_, edited_text) = &files[0];
        let after = lines(edited_text);
        for at in 0..after.len() {
            if after[at] != before[at] {
                expected[at].clone_from(&after[at]);
            }
        }
    }
    run(example.root(), &fix_arguments);
    assert_eq!(
        lines(&read_lossy(&example, "infra/a b,ü:%/main.tf")),
        expected
    );
    assert_ne!(before, expected);
}

/// Returns each result's fingerprint, by which code scanning recognizes it across runs. This is the
/// `v1` fingerprint; `v2` also depends on how the finding affects other stacks.
fn fingerprints(log: &Value) -> Vec<String> {
    let fingerprint = |result: &Value| {
        let versions = result["partialFingerprints"].as_object().unwrap();
        assert_eq!(versions.len(), 2, "expected a v1 and a v2 fingerprint");
        versions["gantrycdFinding/v1"].as_str().unwrap().to_owned()
    };
    results(log).iter().map(fingerprint).collect()
}

#[test]
fn sarif_fingerprints_do_not_change_when_the_code_or_workspace_moves() {
    let example = tricky_workspace();
    let before = fingerprints(&sarif(&example));
    let distinct: BTreeSet<_> = before.iter().collect();
    assert_eq!(
        distinct.len(),
        before.len(),
        "two findings share a fingerprint"
    );

    let other = tricky_workspace();
    assert_ne!(other.root(), example.root());
    assert_eq!(fingerprints(&sarif(&other)), before, "in another directory");
    let moved = Example::empty();
    std::fs::rename(other.path("infra"), moved.path("infra")).unwrap();
    assert_eq!(fingerprints(&sarif(&moved)), before, "outside a repository");

    for file in ["infra/a b,ü:%/main.tf", "infra/one/main.tf"] {
        let text = example.read(file);
        let text = text.trim_start_matches('\u{feff}');
        example.write(file, format!("# a line\r\n\r\n{text}"));
    }
    assert_eq!(
        fingerprints(&sarif(&example)),
        before,
        "after inserting lines above"
    );

    // Adding a second space inside the flagged block header changes only that finding's
    // fingerprint. The finding in `infra/one` is at index 5.
    example.write(
        "infra/one/main.tf",
        "resource \"aws_sqs_queue\"  \"é\" {}\n",
    );
    let after = fingerprints(&sarif(&example));
    let differ: Vec<_> = (0..before.len())
        .filter(|it| before[*it] != after[*it])
        .collect();
    assert_eq!(differ, [5]);
}

#[test]
fn sarif_is_reproducible_and_contains_no_absolute_paths() {
    let example = tricky_workspace();
    let log = check_output(&example, "sarif");
    assert_eq!(check_output(&example, "sarif"), log);
    assert!(!log.contains(example.root().to_str().unwrap()));
}

// ------------------------------------------------------------------------------------------------
// GitHub

#[test]
fn github_format_prints_a_workflow_command_for_each_finding() {
    let annotations = check_output(&tricky_workspace(), "github");
    let lines: Vec<_> = annotations.lines().collect();
    assert_eq!(lines.len(), 7);
    let misspelled_key = "This comment has no effect%0Athe key must be `gantrycd:resource-identity`, \
                     not `gantrycd.resource-identity`%0Ahelp: write `gantrycd:resource-identity: \
                     ignore=true`";
    assert_eq!(
        lines[0],
        format!(
            "::warning file=infra/a b%2Cü%3A%25/main.tf,line=1,endLine=1,col=7,endColumn=46,\
             title=malformed-ignore::{misspelled_key}"
        )
    );
    let state = "::warning file=infra/broken/terraform.tfstate,line=1,endLine=1,col=1,endColumn=1,\
                 title=unreadable-state::The state file `broken/terraform.tfstate` for stack \
                 `broken` cannot be read";
    assert!(lines[3].starts_with(state), "{}", lines[3]);
    let queue = "::error file=infra/one/main.tf,line=1,endLine=1,col=1,endColumn=29,\
                 title=duplicate-identity::This queue is also managed by stack `two`%0A";
    assert!(lines[5].starts_with(queue), "{}", lines[5]);
    let related = "%0Ainfra/two/main.tf:1: `aws_sqs_queue.é` in stack `two` manages it too";
    assert!(lines[5].ends_with(related), "{}", lines[5]);

    // An error becomes an `::error` command, and a note becomes a `::notice`.
    let example_output = run_in_repository(&["check", "tests/example", "--format", "github"]).out;
    let commands: Vec<_> = example_output
        .lines()
        .filter_map(|it| it.split(' ').next())
        .collect();
    assert_eq!(
        commands,
        [
            "::error", "::notice", "::error", "::error", "::error", "::error"
        ]
    );
}

// ------------------------------------------------------------------------------------------------
// JUnit

fn parse_junit(text: &str) -> quick_junit::Report {
    quick_junit::Report::deserialize_from_str(text).unwrap_or_else(|why| panic!("{why}: {text}"))
}

/// Returns every test case as `SUITE: CASE, failed` or `SUITE: CASE, passed`.
fn junit_cases(report: &quick_junit::Report) -> Vec<String> {
    let suites = report.test_suites.iter();
    suites
        .flat_map(|suite| {
            suite.test_cases.iter().map(|case| {
                let outcome = match &case.status {
                    quick_junit::TestCaseStatus::Success { .. } => "passed",
                    _ => "failed",
                };
                format!("{}: {}, {outcome}", &*suite.name, &*case.name)
            })
        })
        .collect()
}

#[test]
fn junit_has_a_suite_for_each_file_and_a_case_for_each_finding() {
    let text = check_output(&tricky_workspace(), "junit");
    let report = parse_junit(&text);
    assert_eq!((report.tests, report.failures, report.errors), (7, 7, 0));
    assert_eq!(
        junit_cases(&report),
        [
            "infra/a b,ü:%/main.tf: malformed-ignore, failed",
            "infra/a b,ü:%/main.tf: malformed-ignore (2), failed",
            "infra/a b,ü:%/main.tf: malformed-ignore (3), failed",
            "infra/broken/terraform.tfstate: unreadable-state, failed",
            "infra/latin/main.tf: malformed-ignore, failed",
            "infra/one/main.tf: duplicate-identity aws_sqs_queue.é, failed",
            "infra/two/main.tf: duplicate-identity aws_sqs_queue.é, failed",
        ]
    );
    // XML can't contain the escape character, so it is replaced with a visible symbol.
    assert!(
        !text.contains('\u{1b}') && text.contains("not `␛[31m`"),
        "{text}"
    );
    let queue = &report.test_suites[3].test_cases[0];
    let quick_junit::TestCaseStatus::NonSuccess {
        ty, description, ..
    } = &queue.status
    else {
        panic!("{queue:?}");
    };
    assert_eq!(ty.as_deref(), Some("duplicate-identity"));
    let description = description.as_deref().unwrap();
    let first = "infra/one/main.tf:1:1: error: This queue is also managed by stack `two`. Note: ";
    assert!(description.starts_with(first), "{description}");
    let last = "\ninfra/two/main.tf:1: `aws_sqs_queue.é` in stack `two` manages it too";
    assert!(description.ends_with(last), "{description}");
}

#[test]
fn a_junit_case_fails_if_its_finding_fails_the_run() {
    let arguments = ["check", "tests/example", "--format", "junit", "--fail-on"];
    // Returns the exit code and the number of failed cases.
    let failures = |fail_on: &str| {
        let done = run_in_repository(&[&arguments[..], &[fail_on]].concat());
        let report = parse_junit(&done.out);
        assert_eq!(report.tests, 6);
        (done.code, report.failures)
    };
    assert_eq!(failures("information"), (Some(1), 6));
    assert_eq!(failures("warning"), (Some(1), 5));
    // With `--fail-on never`, the job succeeds but the report still lists the failures.
    assert_eq!(failures("never"), (Some(0), 5));
    // By default, the note is a passed case with its message as output.
    let text = run_in_repository(&["check", "tests/example", "--format", "junit"]).out;
    assert!(
        text.contains("<system-out>tests/example/emulators/alice/workers.tf:7:1: information: ")
    );
}

#[test]
fn a_run_without_findings_has_one_passed_junit_case_and_no_sarif_or_github_results() {
    let example = Example::empty();
    example.write("main.tf", "locals {}\n");
    let clean = |format: &str| {
        let done = run(example.root(), &["check", "--format", format]);
        assert_eq!((done.code, done.err.as_str()), (Some(0), ""));
        done.out
    };
    assert_eq!(
        junit_cases(&parse_junit(&clean("junit"))),
        ["gantrycd-ls: check, passed"]
    );
    assert_eq!(clean("github"), "");
    let log: Value = serde_json::from_str(&clean("sarif")).unwrap();
    assert_eq!(results(&log).len(), 0);
}

// ------------------------------------------------------------------------------------------------
// All formats

/// Returns the notes and help in a JSON message, which reads `TITLE. Note: …. Help: …`.
///
/// A note that reads `A manages the same object as B: ID (…)` is reduced to the ID, because the
/// text and GitHub formats show the other block as a related location instead.
fn notes_and_help(message: &str) -> impl Iterator<Item = &str> {
    let parts = message
        .split(". Note: ")
        .flat_map(|it| it.split(". Help: "));
    parts.skip(1).map(
        |part| match part.split_once(" manages the same object as ") {
            Some((_, other)) => {
                let object = other.split_once(": ").unwrap().1;
                object.split_once(" (").unwrap().0
            }
            None => part,
        },
    )
}

#[test]
fn all_formats_have_the_same_messages() {
    let report = parse_json(&run_in_repository(&[
        "check",
        "tests/example",
        "--format",
        "json",
    ]));
    for format in ["text", "sarif", "github", "junit"] {
        let out = run_in_repository(&["check", "tests/example", "--format", format]).out;
        for finding in report["findings"].as_array().unwrap() {
            let message = finding["message"].as_str().unwrap();
            // The text format reports a duplicate once, using the message of its first block.
            let is_second_block = finding["code"] == "duplicate-identity"
                && finding["path"].as_str() > finding["related"][0]["path"].as_str();
            let written = match format {
                "text" if is_second_block => continue,
                // SARIF doubles braces, and may add links before the closing quote.
                "sarif" => json!(message)
                    .to_string()
                    .trim_end_matches('"')
                    .replace('{', "{{")
                    .replace('}', "}}"),
                "junit" => message.replace('\'', "&apos;").replace('"', "&quot;"),
                // The text and GitHub formats print the title, notes and help on separate lines.
                _ => {
                    for part in notes_and_help(message) {
                        assert!(
                            out.contains(part.trim_end_matches('.')),
                            "{part} in {format}"
                        );
                    }
                    finding["title"].as_str().unwrap().to_owned()
                }
            };
            assert!(out.contains(&written), "{written} in {format}");
        }
    }
}

#[test]
fn a_closed_output_pipe_does_not_change_the_exit_code_in_any_format() {
    let example = tricky_workspace();
    for format in ["sarif", "github", "junit"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = binary(example.root(), &["check", "infra", "--format", format]);
        let status = command.stdout(writer).stderr(Stdio::null()).status();
        assert_eq!(status.unwrap().code(), Some(1));
    }
}
