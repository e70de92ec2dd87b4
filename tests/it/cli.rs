//! Tests for the command line's output, error messages and exit codes, with helpers that the
//! submodules share.
//!
//! Most tests here use `tests/example`, which `Example::copy()` copies to a temporary directory.
//! Its eight stacks have three errors and a note:
//!
//! - `live/account` and `live/legacy` manage the same bucket.
//! - `emulators/alice` and `emulators/bob` manage the same KMS alias.
//! - `emulators/bob` has a malformed realm, which is the tag that keeps equal cloud IDs apart.
//! - `emulators/alice` has a resource that can't be tagged with its realm. That is the note, whose
//!   code is `declaration-does-not-reach`.
//!
//! Findings are written as `SEVERITY CODE PATH START-END`, with zero-based `LINE:COLUMN` positions.
//! A note has the severity `information`.

mod affected;
mod cache;
mod cases;
mod cause_sites;
mod check_pages;
mod conflicts;
mod coverage;
mod explain;
mod finish_move;
mod first_use;
mod fix;
mod flags;
mod formats;
mod gaps;
mod graph;
mod growth;
mod habits;
mod harm;
mod hosts;
pub(crate) mod incidents;
mod init;
mod inputs;
#[cfg(target_os = "linux")]
mod interrupted_writes;
mod limits;
mod links;
mod many_findings;
mod mentions;
mod names;
mod next_steps;
mod order;
mod outside_files;
mod overlaps;
mod plans;
mod provider_files;
mod providers;
mod pull_request_formats;
mod recommendation;
#[cfg(target_os = "linux")]
mod refused_threads;
mod released;
mod released_stores;
mod remote_state;
mod repositories;
mod repository;
mod repository_kinds;
mod scopes;
#[cfg(target_os = "linux")]
mod security;
mod shown_uses;
mod since;
mod split_states;
mod terragrunt;
mod values;
mod wrong_states;

use std::path::Path;
use std::process::{Command, Output, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::TestEditor;
use indoc::indoc;
use serde_json::{Value, json};

/// The exit code, standard output and standard error of one run of the binary.
#[derive(Debug)]
pub(crate) struct Run {
    code: Option<i32>,
    pub(crate) out: String,
    err: String,
}

/// Builds a command that runs `gantrycd-ls` in `directory`, without the cache or AWS credentials.
fn binary(directory: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command.current_dir(directory).args(arguments);
    command.stdin(Stdio::null());
    command.env("GANTRYCD_LS_NO_CACHE", "1");
    // The profile doesn't exist, so `refresh` never contacts S3 with the developer's credentials.
    command
        .env("AWS_PROFILE", "gantrycd-ls-has-no-login")
        .env("AWS_EC2_METADATA_DISABLED", "true");
    command
}

/// Runs the binary in `directory`. Fails the test if the binary panics or prints
/// `not-a-real-secret`, which the tests plant in state files.
pub(crate) fn run(directory: &Path, arguments: &[&str]) -> Run {
    let Output {
        status,
        stdout,
        stderr,
    } = binary(directory, arguments).output().unwrap();
    let run = Run {
        code: status.code(),
        out: String::from_utf8(stdout).unwrap(),
        err: String::from_utf8(stderr).unwrap(),
    };
    for stream in [&run.out, &run.err] {
        assert!(
            !stream.contains("not-a-real-secret"),
            "a secret was printed"
        );
        assert!(!stream.contains("panicked"), "{stream}");
    }
    run
}

/// Parses a run's standard output as JSON.
pub(crate) fn json(run: &Run) -> Value {
    serde_json::from_str(&run.out).unwrap_or_else(|why| panic!("{why}: {run:?}"))
}

/// Returns the text of the editor's only new notification, which must be a warning.
#[track_caller]
fn take_warning(editor: &mut TestEditor) -> String {
    let notices = editor.take_notices();
    assert_eq!(notices.len(), 1, "{notices:#?}");
    let notice = &notices[0];
    notice.strip_prefix("warning: ").expect(notice).to_owned()
}

/// Runs the binary in the root of this project's own repository.
fn run_in_repository(arguments: &[&str]) -> Run {
    run(Path::new(env!("CARGO_MANIFEST_DIR")), arguments)
}

// ------------------------------------------------------------------------------------------------
// The example

/// After an intended change, `GANTRYCD_REGENERATE=1 cargo test --test it cli::` updates
/// `tests/example.check.txt`.
#[test]
fn check_prints_findings_with_source_snippets() {
    let checked = run_in_repository(&["check", "tests/example"]);
    assert_eq!((checked.code, checked.err.as_str()), (Some(1), ""));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/example.check.txt");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &checked.out).unwrap();
    }
    let expected = std::fs::read_to_string(path).unwrap();
    assert_eq!(checked.out, expected);
}

#[test]
fn check_prints_findings_as_json() {
    let checked = run_in_repository(&["check", "tests/example", "--format", "json"]);
    assert_eq!((checked.code, checked.err.as_str()), (Some(1), ""));
    let mut report = json(&checked);
    assert_eq!(report["version"], 1);
    // `take` leaves `null` behind, which is what the comparison of the whole summary expects.
    let coverage = report["summary"]["coverage"].take();
    assert_eq!([&coverage["compared"], &coverage["total"]], [45, 50]);
    // `rows` counts resource instances. A duplicate is one error here, although it has a finding in
    // each stack below.
    let summary = json!({
        "stacks": 8, "files": 43, "rows": 63, "errors": 3, "warnings": 0,
        "stacks_without_state": 0, "stacks_with_older_inventory": 0, "rows_not_compared": 4,
        "omitted_fixes": 0,
        "units_not_predicted": 0, "unread_stack_files": 0, "stacks_never_applied": 0, "coverage": null,
        "index": { "state": "off", "answered_at": null },
    });
    assert_eq!(report["summary"], summary);
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(
        formatted_findings(&checked),
        [
            "error duplicate-identity emulators/alice/main.tf 5:0-5:30",
            "information declaration-does-not-reach emulators/alice/workers.tf 6:0-6:42",
            "error duplicate-identity emulators/bob/main.tf 5:0-5:30",
            "error malformed-realm emulators/bob/providers.tf 21:44-21:58",
            "error duplicate-identity live/account/storage.tf 1:0-1:34",
            "error duplicate-identity live/legacy/main.tf 3:0-3:43",
        ]
    );
    // The fifth finding is the duplicate bucket in `live/account`.
    let uploads = &findings[4];
    assert_eq!(uploads["stack"], "live/account");
    assert_eq!(uploads["address"], "aws_s3_bucket.uploads");
    assert_eq!(uploads["related"][0]["path"], "live/legacy/main.tf");
    let title = "Replace with a data source, and keep it in stack `live/legacy`";
    assert_eq!(uploads["fixes"][0]["title"], title);
    let fix = &uploads["fixes"][1];
    assert_eq!(fix["title"], "Ignore aws_s3_bucket.uploads with a comment");
    let edit = &fix["edits"][0];
    assert_eq!(edit["path"], "live/account/storage.tf");
    // The block already has a comment on the file's first line, and the new one goes above it.
    assert_eq!(edit["range"]["start"], json!({ "line": 0, "character": 0 }));
    assert_eq!(edit["range"]["end"], edit["range"]["start"]);
    let comment = "# gantrycd:resource-identity: ignore=true\n";
    assert_eq!(edit["new_text"], comment);
}

/// Returns the findings that `check --format json` printed, formatted by [`format_finding`].
fn formatted_findings(checked: &Run) -> Vec<String> {
    let report = json(checked);
    let findings = report["findings"].as_array().unwrap().iter();
    findings.map(format_finding).collect()
}

/// Formats a JSON finding as `SEVERITY CODE PATH START-END`, with zero-based `LINE:COLUMN`
/// positions.
fn format_finding(finding: &Value) -> String {
    let word = |key: &str| finding[key].as_str().unwrap().to_owned();
    let at = |end: &str| {
        let at = &finding["range"][end];
        format!("{}:{}", at["line"], at["character"])
    };
    let (severity, code, path) = (word("severity"), word("code"), word("path"));
    format!("{severity} {code} {path} {}-{}", at("start"), at("end"))
}

#[test]
fn export_contains_identities_duplicates_and_dependencies() {
    let exported = run_in_repository(&["export", "tests/example", "--format", "json"]);
    assert_eq!((exported.code, exported.err.as_str()), (Some(0), ""));
    let export = json(&exported);
    assert_eq!(export["version"], 1);
    let stacks = export["stacks"].as_array().unwrap();
    let names: Vec<_> = stacks
        .iter()
        .map(|it| it["name"].as_str().unwrap())
        .collect();
    assert_eq!(
        names,
        [
            "emulators/alice",
            "emulators/bob",
            "live/account",
            "live/legacy",
            "live/orders",
            "live/web",
            "other-clouds/azure",
            "other-clouds/google",
        ]
    );
    let resource = |stack_name: &str, address: &str| {
        let stack = stacks.iter().find(|it| it["name"] == stack_name).unwrap();
        let resources = stack["resources"].as_array().unwrap();
        let found = resources.iter().find(|it| it["address"] == address);
        found.unwrap_or_else(|| panic!("{address} is not exported"))
    };
    let id = "arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504";
    let certificate = resource("live/account", "aws_acm_certificate.wildcard");
    assert_eq!(certificate["cloud_identity_id"], id);
    assert_eq!(certificate["cloud_identity_realm"], json!(null));
    assert_eq!(certificate["source"]["path"], "live/account/dns.tf");
    // A data source has no identity of its own, but records the one that it looks up.
    let reader = resource("live/web", "data.aws_acm_certificate.wildcard");
    assert_eq!(reader["cloud_identity_id"], json!(null));
    assert_eq!(reader["no_identity"]["reason"], "data-source");
    assert_eq!(reader["looks_up"]["cloud_identity_id"], id);
    let queue = resource("emulators/alice", "aws_sqs_queue.orders");
    assert_eq!(queue["cloud_identity_realm"], "localstack-alice");
    let queue = resource("emulators/bob", "aws_sqs_queue.orders");
    assert_eq!(queue["no_identity"]["reason"], "malformed-realm");
    let ignored = resource("live/legacy", "aws_cloudwatch_log_group.audit");
    assert_eq!(ignored["no_identity"]["reason"], "opted-out-by-comment");

    let ids = |key: &str| {
        let entries = export[key].as_array().unwrap();
        let ids = entries
            .iter()
            .map(|it| it["cloud_identity_id"].as_str().unwrap());
        ids.map(str::to_owned).collect::<Vec<_>>()
    };
    let duplicates = [
        "arn:aws:kms:eu-west-1:000000000000:alias/app",
        "arn:aws:s3:::example-shop-uploads-eu-west-1",
    ];
    assert_eq!(ids("duplicates"), duplicates);
    let dependency = json!({
        "kind": "inferred",
        "reader": { "stack": "live/web", "address": "data.aws_acm_certificate.wildcard" },
        "owner": { "stack": "live/account", "address": "aws_acm_certificate.wildcard" },
        "cloud_identity_id": id,
        "cloud_identity_realm": null,
        "type": "aws_acm_certificate",
    });
    let dependencies = export["dependencies"].as_array().unwrap();
    assert!(dependencies.contains(&dependency));
    assert_eq!(
        dependencies.len(),
        4,
        "expected the certificate, the zone, the role and the security group"
    );

    let again = run_in_repository(&["export", "tests/example", "--format", "json"]);
    assert_eq!(
        again.out, exported.out,
        "the same input gives the same bytes"
    );
}

#[test]
fn export_is_readable_text_by_default() {
    let exported = run_in_repository(&["export", "tests/example"]);
    assert_eq!((exported.code, exported.err.as_str()), (Some(0), ""));
    for line in [
        "live/legacy",
        "  aws_s3_bucket.customer_uploads  arn:aws:s3:::example-shop-uploads-eu-west-1",
        "  aws_cloudwatch_log_group.audit  no identity: an ignore comment opts this resource out",
        "  aws_sqs_queue.orders  arn:aws:sqs:eu-west-1:000000000000:orders in realm \
         localstack-alice",
        "duplicate arn:aws:s3:::example-shop-uploads-eu-west-1: `aws_s3_bucket.uploads` in stack \
         `live/account`, `aws_s3_bucket.customer_uploads` in stack `live/legacy`",
        "`data.aws_acm_certificate.wildcard` in stack `live/web` reads \
         `aws_acm_certificate.wildcard` in stack `live/account`",
    ] {
        assert!(
            exported.out.lines().any(|it| it == line),
            "{line}\n{}",
            exported.out
        );
    }
}

#[cfg(unix)]
#[test]
fn directory_names_cannot_send_escape_codes_to_the_terminal() {
    let example = Example::empty();
    let state = Example::copy().read("live/orders/terraform.tfstate");
    example.write("x\u{1b}[31m\n/terraform.tfstate", state);
    let exported = run(example.root(), &["export"]);
    assert!(!exported.out.contains('\u{1b}'), "{}", exported.out);
    let mut lines = exported.out.lines();
    assert!(lines.any(|it| it == r"x\u{1b}[31m\n"), "{}", exported.out);
}

#[test]
fn secrets_in_state_are_never_printed() {
    // `run` fails the test if the output contains this secret.
    let state = Example::copy().read("live/orders/terraform.tfstate");
    assert!(state.contains("not-a-real-secret"));
    for format in ["text", "json"] {
        for command in ["check", "export"] {
            run_in_repository(&[command, "tests/example", "--format", format]);
        }
    }
}

#[test]
fn check_can_be_limited_to_a_path() {
    let example = Example::copy();
    let findings_in =
        |path| formatted_findings(&run(example.root(), &["check", path, "--format", "json"]));
    // Without `gantrycd.hcl` or `.git` above it, the path's directory is the whole workspace.
    let bob = "error malformed-realm providers.tf 21:44-21:58";
    assert_eq!(findings_in("emulators/bob"), [bob]);
    assert_eq!(findings_in("emulators/bob/providers.tf"), [bob]);
    assert_eq!(findings_in("emulators/bob/main.tf"), [""; 0]);

    // Once `gantrycd.hcl` marks the root, all stacks are read and the path only filters the report.
    example.write("gantrycd.hcl", "");
    let checked = run(example.root(), &["check", "live/legacy/main.tf"]);
    assert_eq!((checked.code, checked.err.as_str()), (Some(1), ""));
    assert!(
        checked.out.starts_with("error[duplicate-identity]"),
        "{}",
        checked.out
    );
    assert!(
        checked
            .out
            .contains("1 error, 0 warnings, 0 notes in 8 stacks"),
        "{}",
        checked.out
    );
    // The path defaults to the current directory, and this stack has no findings.
    let checked = run(&example.path("live/orders"), &["check"]);
    assert_eq!((checked.code, checked.err.as_str()), (Some(0), ""));
}

#[test]
fn gantrycd_hcl_sets_severities() {
    let example = Example::copy();
    // Returns the exit code and each finding as `SEVERITY CODE`, without consecutive repeats.
    let check = |settings: &str| {
        example.write("gantrycd.hcl", settings);
        let checked = run(example.root(), &["check", "--format", "json"]);
        assert_eq!(checked.err, "");
        let report = json(&checked);
        let findings = report["findings"].as_array().unwrap().iter();
        let severities = findings.map(|it| format!("{} {}", it["severity"], it["code"]));
        let mut severities: Vec<_> = severities.map(|it| it.replace('"', "")).collect();
        severities.dedup();
        (checked.code, severities.join(", "))
    };
    let (code, text) = check(indoc! {r#"
        checks {
          duplicate-identity = "hint"
          malformed-realm = "information"
          declaration-does-not-reach = "off"
        }
    "#});
    let expected = "hint duplicate-identity, information malformed-realm, hint duplicate-identity";
    assert_eq!((code, text.as_str()), (Some(0), expected));
    let (code, text) = check(indoc! {r#"
        checks {
          duplicate-identity = { exclude = ["live/**", "emulators/**"] }
          malformed-realm = "off"
        }
    "#});
    let expected = "information declaration-does-not-reach";
    assert_eq!((code, text.as_str()), (Some(0), expected));
    let (code, text) = check(indoc! {r#"
        checks {
          duplicate-identity = "off"
          malformed-realm = "off"
          declaration-does-not-reach = "warning"
        }
    "#});
    let expected = "warning declaration-does-not-reach";
    assert_eq!((code, text.as_str()), (Some(1), expected));
    // There is no check called `declaration-reaches`, so `gantrycd.hcl` itself gets an error.
    let (code, text) = check(indoc! {r#"
        checks {
          duplicate-identity = "off"
          malformed-realm = "off"
          declaration-reaches = "off"
        }
    "#});
    let expected = "information declaration-does-not-reach, error workspace-file";
    assert_eq!((code, text.as_str()), (Some(1), expected));
}

// ------------------------------------------------------------------------------------------------
// Bad input

/// Asserts that `check` and `export` both exit with code 2 for `path`, and print only `message`.
fn expect_error(example: &Example, path: &str, message: &str) {
    for command in ["check", "export"] {
        for format in ["text", "json"] {
            let done = run(example.root(), &[command, path, "--format", format]);
            assert_eq!(done.code, Some(2), "{done:?}");
            assert_eq!((done.out.as_str(), done.err.as_str()), ("", message));
        }
    }
}

#[test]
fn a_missing_path_is_an_error() {
    let message = "error: the path `no/such/place` doesn't exist\n";
    expect_error(&Example::copy(), "no/such/place", message);
}

#[test]
fn a_directory_without_configuration_is_an_error() {
    let example = Example::empty();
    example.write("docs/README.md", "# Nothing to see here\n");
    // Terraform test files are not configuration, whether or not they can be read.
    example.write("docs/a.tftest.hcl", "run \"a\" {}\n");
    example.write("docs/b.tftest.hcl", b"\xff\0");
    let message = "error: no configuration or state found in `docs`\n";
    expect_error(&example, "docs", message);
    let message = "error: no configuration or state found in `docs/README.md`\n";
    expect_error(&example, "docs/README.md", message);
}

#[test]
fn a_directory_with_only_an_empty_state_is_an_error() {
    let example = Example::empty();
    // One state file is empty, and the other is really a directory.
    example.write("zero/terraform.tfstate", "");
    example.write("directory/terraform.tfstate/README.md", "");
    for path in ["zero", "directory", "zero/terraform.tfstate"] {
        let message = format!("error: no configuration or state found in `{path}`\n");
        expect_error(&example, path, &message);
    }
}

#[test]
fn a_directory_with_only_utf_16_files_is_an_error() {
    let example = Example::empty();
    let utf16 = "\u{feff}resource \"a\" \"b\" {}\n".encode_utf16();
    let utf16: Vec<_> = utf16.flat_map(u16::to_le_bytes).collect();
    example.write("a/main.tf", &utf16);
    let message = "warning: main.tf: the file is UTF-16; save it as UTF-8\n\
                error: none of the files could be read in `a`\n";
    expect_error(&example, "a", message);
}

/// Runs `check` on an edited copy of the example. Returns the exit code, standard error, and the
/// findings that disappeared (`-`) or appeared (`+`) compared with the original.
fn compare_with_original(example: &Example) -> (Option<i32>, String, Vec<String>) {
    let before = formatted_findings(&run_in_repository(&[
        "check",
        "tests/example",
        "--format",
        "json",
    ]));
    let checked = run(example.root(), &["check", "--format", "json"]);
    let after = formatted_findings(&checked);
    let lost = before.iter().filter(|it| !after.contains(it));
    let new = after.iter().filter(|it| !before.contains(it));
    let lost = lost.map(|it| format!("- {it}"));
    let new = new.map(|it| format!("+ {it}"));
    (checked.code, checked.err, lost.chain(new).collect())
}

#[test]
fn a_truncated_state_is_reported_and_the_other_stacks_are_still_checked() {
    let example = Example::copy();
    let path = "live/legacy/terraform.tfstate";
    let state = example.read(path);
    example.write(path, &state[..state.len() / 2]);
    let (code, err, differences) = compare_with_original(&example);
    // Without its state, the stack's duplicate is downgraded from an error to a note.
    assert_eq!((code, err.as_str()), (Some(1), ""));
    assert_eq!(
        differences,
        [
            "- error duplicate-identity live/account/storage.tf 1:0-1:34",
            "- error duplicate-identity live/legacy/main.tf 3:0-3:43",
            "+ information duplicate-identity live/account/storage.tf 1:0-1:34",
            "+ warning unreadable-state live/legacy/alerts.tf 0:0-0:35",
            "+ information duplicate-identity live/legacy/main.tf 3:0-3:43",
        ]
    );
    let checked = run(example.root(), &["check"]);
    let text = "warning[unreadable-state]: The state file `live/legacy/terraform.tfstate` for \
                stack `live/legacy` cannot be read\n";
    assert!(
        checked
            .out
            .contains("^ the file is truncated, so its JSON is incomplete")
    );
    assert!(checked.out.contains(text), "{}", checked.out);

    // `export` has no findings, so it warns on standard error and still lists every stack.
    let exported = run(example.root(), &["export", "--format", "json"]);
    let text = "warning: live/legacy/terraform.tfstate: the file is truncated, so its JSON is \
                incomplete\n";
    assert_eq!((exported.code, exported.err.as_str()), (Some(0), text));
    assert_eq!(json(&exported)["stacks"].as_array().unwrap().len(), 8);
}

#[test]
fn a_truncated_state_is_reported_even_if_its_directory_has_no_tf_files() {
    let example = Example::empty();
    example.write("a/terraform.tfstate", r#"{ "version": 4,"#);
    let checked = run(example.root(), &["check", "a"]);
    assert_eq!((checked.code, checked.err.as_str()), (Some(1), ""));
    assert!(
        checked.out.starts_with("warning[unreadable-state]"),
        "{}",
        checked.out
    );
    assert!(
        checked.out.contains("--> terraform.tfstate\n"),
        "{}",
        checked.out
    );
}

#[test]
fn a_state_path_that_is_an_empty_file_or_a_directory_is_treated_as_missing() {
    for is_empty_file in [true, false] {
        let example = Example::copy();
        let path = "live/legacy/terraform.tfstate";
        if is_empty_file {
            example.write(path, "")
        } else {
            example.remove(path);
            example.write("live/legacy/terraform.tfstate/README.md", "");
        }
        let (code, err, differences) = compare_with_original(&example);
        assert_eq!((code, err.as_str()), (Some(1), ""));
        assert_eq!(
            differences,
            [
                "- error duplicate-identity live/account/storage.tf 1:0-1:34",
                "- error duplicate-identity live/legacy/main.tf 3:0-3:43",
                "+ information duplicate-identity live/account/storage.tf 1:0-1:34",
                "+ information duplicate-identity live/legacy/main.tf 3:0-3:43",
            ]
        );
    }
}

#[test]
fn a_file_that_is_not_utf_8_does_not_affect_other_files() {
    let example = Example::copy();
    let path = "live/account/storage.tf";
    let text = example.read(path);
    let utf16: Vec<_> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    example.write(path, [&b"\xff\xfe"[..], &utf16].concat());
    let (code, err, differences) = compare_with_original(&example);
    assert_eq!(code, Some(1));
    let message = "warning: live/account/storage.tf: the file is UTF-16; save it as UTF-8\n";
    assert_eq!(err, message);
    // `live/legacy`, which manages the same bucket, keeps its finding.
    assert_eq!(
        differences,
        [
            "- error duplicate-identity live/account/storage.tf 1:0-1:34",
            "+ warning unreadable-file live/account/storage.tf 0:0-0:0",
        ]
    );

    // One invalid byte doesn't hide the rest of the file. It is appended as line 45.
    let example = Example::copy();
    example.write(path, [text.as_bytes(), b"# caf\xe9\n"].concat());
    let (code, err, differences) = compare_with_original(&example);
    let message = "warning: live/account/storage.tf: line 45 contains invalid UTF-8; the \
                rest of the file was read\n";
    assert_eq!((code, err.as_str()), (Some(1), message));
    assert_eq!(differences, [""; 0]);
}

#[test]
fn a_closed_output_pipe_does_not_change_the_exit_code() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    for (arguments, code) in [
        (["check", "tests/example", "--format=text"], 1),
        (["check", "tests/example", "--format=json"], 1),
        (["export", "tests/example", "--format=text"], 0),
        (["export", "tests/example", "--format=json"], 0),
    ] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = binary(root, &arguments);
        let done = command.stdout(writer).stderr(Stdio::piped()).spawn();
        let done = done.unwrap().wait_with_output().unwrap();
        assert_eq!(done.status.code(), Some(code));
        assert_eq!(String::from_utf8_lossy(&done.stderr), "");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn writing_the_report_to_a_full_disk_is_an_error() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let full = std::fs::File::options().write(true).open("/dev/full");
    let mut check = binary(root, &["check", "tests/example"]);
    let done = check.stdout(full.unwrap()).stderr(Stdio::piped());
    let done = done.spawn().unwrap().wait_with_output().unwrap();
    assert_eq!(done.status.code(), Some(2));
    let message = "error: No space left on device (os error 28)\n";
    assert_eq!(String::from_utf8_lossy(&done.stderr), message);
}

#[test]
fn invalid_arguments_are_errors_but_help_and_version_need_no_command() {
    for arguments in [
        // An unknown command, an unknown format, and paths that don't exist.
        &["chekc"][..],
        &["check", "--format", "xml"],
        &["check", "a", "b"],
    ] {
        let done = run_in_repository(arguments);
        assert_eq!((done.code, done.out.as_str()), (Some(2), ""));
        assert!(done.err.starts_with("error: "), "{}", done.err);
    }
    // `--version` and `--help` are valid without a command.
    let version = run_in_repository(&["--version"]);
    let expected = concat!("gantrycd-ls ", env!("CARGO_PKG_VERSION"), "\n");
    assert_eq!((version.code, version.out.as_str()), (Some(0), expected));
    let help = run_in_repository(&["--help"]);
    assert_eq!(help.code, Some(0));
    assert!(
        help.out.contains("check") && help.out.contains("export"),
        "{}",
        help.out
    );
}
