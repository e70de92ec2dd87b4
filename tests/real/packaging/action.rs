//! Tests the GitHub Action by running the steps in `action.yml` on an emulated runner, and checks
//! that its inputs and outputs are documented. The action exits with 1 if it finds a problem, and
//! with 2 if it can't complete the check. An `Example` is a temporary directory.

use std::fs;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::indoc;
use serde_json::{Value, json};

use crate::packaging::release::{archive_name, release, serve};
use crate::packaging::runner::Job;
use crate::packaging::yaml::{self, members};
use crate::packaging::{in_repository, read};

/// Returns a workspace in which `live/a` and `live/b` manage the same object. The baseline
/// `known.json` contains that duplicate, and `plan.json` is a plan for `live/b` that replaces it.
fn planned_replacement() -> Example {
    let workspace = Example::copy_of(&in_repository("tests/data/cases/plans/replace-option"));
    let mut check = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    check
        .args(["check", "--write-baseline", "known.json"])
        .env("GANTRYCD_LS_NO_CACHE", "1");
    tools::run(check.current_dir(workspace.root()));
    workspace
}

/// Runs the action with `inputs` in a new job, and asserts that it exits with `code`.
#[track_caller]
fn run<'a>(workspace: &'a Example, inputs: Value, code: i32) -> Job<'a> {
    let mut job = Job::new(workspace);
    assert_eq!(job.run_action(&inputs), code, "{}", job.log);
    job
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn job_passes_with_a_baselined_duplicate_but_fails_if_a_plan_replaces_that_object() {
    let workspace = planned_replacement();
    let job = run(
        &workspace,
        json!({ "baseline": "known.json", "refresh": "true" }),
        0,
    );
    assert!(
        job.summary()
            .starts_with("## gantrycd-ls: no problems found\n")
    );
    assert!(!job.log.contains("::error"), "{}", job.log);

    // The action must ignore the blank lines, the indentation and the `\r`.
    let plans = "\n live/b=plan.json\r\n\n";
    let inputs = json!({ "baseline": "known.json", "plans": plans, "sarif": "a.sarif" });
    let job = run(&workspace, inputs, 1);
    assert!(job.log.contains("\n::error file=live/b/"), "{}", job.log);
    assert!(
        job.summary()
            .contains("the next apply breaks or conflicts with 1 stack")
    );
    assert!(workspace.read("a.sarif").contains(r#""harm": "destroys""#));
    assert_eq!(job.expand("${{ outputs.exit-code }}"), "1");
    let file = job.expand("${{ outputs.summary-file }}");
    assert_eq!(fs::read_to_string(file).unwrap(), job.summary());
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn shell_metacharacters_in_inputs_are_not_interpreted() {
    // Every input that takes a path uses this name. A shell that evaluated it would create the file
    // `ran`.
    let name = "-a \"'$(touch ran)`touch ran`; * \\n";
    let workspace = Example::empty();
    planned_replacement().copy_to(&workspace.path(name));
    let in_directory = |file: &str| workspace.path(name).join(file);
    for (old, new) in [("known.json", ".known"), ("plan.json", ".plan")] {
        fs::rename(in_directory(old), in_directory(&format!("{name}{new}"))).unwrap();
    }
    // The second entry in `paths` is a directory with that name too.
    fs::create_dir(in_directory(name)).unwrap();
    let inputs = json!({
        "working-directory": name,
        "baseline": format!("{name}.known"),
        "plans": format!("live/b={name}.plan"),
        "paths": format!("live\n{name}"),
        "sarif": format!("{name}.sarif"),
    });
    // This marks the working directory as the root of the workspace.
    workspace.write(&format!("{name}/gantrycd.hcl"), "");
    assert!(
        run(&workspace, inputs, 1)
            .summary()
            .contains("the next apply breaks or conflicts with 1 stack")
    );
    assert!(in_directory(&format!("{name}.sarif")).exists());
    assert!(!in_directory("ran").exists());

    // No script may contain a `${{ … }}` expression, because GitHub would paste its value into the
    // script before the shell parses it.
    let steps = &yaml::parse(&read("action.yml"))["runs"]["steps"];
    assert!(
        yaml::items(steps)
            .iter()
            .all(|step| !step["run"].to_string().contains("${{"))
    );
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn incomplete_check_fails_the_job_even_with_fail_on_never() {
    // The backend has no address, so its state can't be fetched.
    let workspace = Example::empty();
    workspace.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "http" {}
            }
        "#},
    );
    // Each input asks for something unavailable: state, a baseline file, or a refresh.
    for (input, value, message) in [
        ("require-states", "true", "The check is incomplete"),
        ("baseline", "missing.json", "The check is incomplete"),
        (
            "refresh",
            "true",
            "State could not be fetched for some stacks",
        ),
    ] {
        let job = run(&workspace, json!({ input: value, "fail-on": "never" }), 2);
        let start = format!("> [!CAUTION]\n> gantrycd-ls: {message}");
        assert!(job.summary().starts_with(&start), "{}", job.summary());
    }

    // An invalid value is an error too, rather than being treated as `false`.
    let job = run(&workspace, json!({ "require-states": "yes" }), 2);
    assert!(
        job.log
            .contains("require-states input must be true or false")
    );
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn only_an_archive_with_the_right_checksum_is_installed() {
    let (workspace, mirror) = (Example::empty(), Example::empty());
    let url = serve(mirror.root());
    // Asserts that the action fails with `message`, and doesn't add a binary to `PATH`.
    let assert_refused = |inputs: Value, message: &str| {
        let job = run(&workspace, inputs, 2);
        assert!(job.log.contains(message), "{}", job.log);
        assert!(!job.environment["PATH"].contains("gantrycd-ls-v"));
    };
    // `release()` is the directory with the real archive and its checksums. The first three cases
    // ask for a version that doesn't exist, an invalid version, and the wrong checksum.
    let sums = fs::read_to_string(release().join("SHA256SUMS")).unwrap();
    assert_refused(
        json!({ "version": "0.0.1" }),
        "Cannot download gantrycd-ls-v0.0.1",
    );
    assert_refused(json!({ "version": "../1" }), "must look like 1.2.3");
    assert_refused(json!({ "sha256": "0".repeat(64) }), "unexpected checksum");
    // The mirror serves a corrupt archive: first without `SHA256SUMS`, then with one that doesn't
    // list the archive, and finally with the real one.
    mirror.write(&archive_name(), "cut off");
    assert_refused(json!({ "release-url": url }), "Cannot download SHA256SUMS");
    mirror.write("SHA256SUMS", sums.replace("linux", "other"));
    assert_refused(json!({ "release-url": url }), "has no entry for");
    mirror.write("SHA256SUMS", &sums);
    assert_refused(json!({ "release-url": url }), "unexpected checksum");

    // The intact archive is installed, even if its checksum is given in uppercase.
    let checksum = sums.split(' ').next().unwrap().to_uppercase();
    let local = format!("file://{}/", release().display());
    let inputs = json!({ "release-url": local, "sha256": checksum, "check": "false" });
    let mut job = run(&workspace, inputs, 0);
    // A later step can run the binary, and `check: false` means that there is no summary.
    assert_eq!(
        job.run_script(&json!({ "run": "gantrycd-ls explain same-slot" })),
        0
    );
    assert_eq!(job.summary(), "");
}

#[test]
fn ci_guide_documents_every_input_and_output_of_the_action() {
    let (action, page) = (yaml::parse(&read("action.yml")), read("docs/guide/ci.md"));
    for (name, _) in members(&action["inputs"]).chain(members(&action["outputs"])) {
        assert!(page.contains(&format!("`{name}`")), "{name}");
    }
}
