//! Tests that removing or changing an output of stack `a` is reported if a downstream stack uses it
//! indirectly, for example through `merge`.
//!
//! Each line of `indirect_reads.txt` describes one downstream stack, or *reader*, as `PLAN
//! EXPECTED: HCL`. `ALL` stands for the object with all outputs of `a`:
//!
//! ```text
//! fails vpc: locals { x = merge(ALL, { z = 1 }).vpc }
//! works quiet: locals { x = merge(ALL, { z = 1 }).other }
//! ```
//!
//! `PLAN` says whether the reader's real plan `fails` or `works` after the change. `EXPECTED` is
//! what `check` must report:
//!
//! - The affected outputs, such as `vpc,zone`, with `?` after any that only gets a warning.
//! - `gap`, if there is no finding but the reader's reference is listed as not checked.
//! - `quiet`, if there is neither.
//!
//! Record the real plans with `cargo xtask record_the_indirect_reads`.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::terraform::{read_recorded, write_files};
use indoc::{formatdoc, indoc};
use serde_json::{Value as Json, json};

pub const RECORDING: &str = "indirect_reads";
const BACKEND: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }"#};

/// The part of `terragrunt.hcl` that keeps the state in the unit's own directory.
const TERRAGRUNT_REMOTE_STATE: &str = indoc! {r#"
    remote_state {
      backend = "local"
      config  = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
    }"#};

/// The part of the upstream stack `a` that doesn't change.
const UNCHANGED: &str = indoc! {r#"

    resource "terraform_data" "db" { input = local.db }
    output "other" { value = "o" }
    output "db" { value = local.db }
    output "stored" { value = terraform_data.db.output }
    output "secret" {
      value     = local.db
      sensitive = true
    }
"#};

/// The rest of stack `a`, before the change.
pub const BEFORE: &str = indoc! {r#"

    output "vpc" { value = "v" }
    output "zone" { value = "z" }
    output "nulled" { value = "n" }
    locals { db = { vpc = "v", host = "h" } }
"#};

/// The rest of stack `a`, after the change: `vpc` and `zone` are gone, `nulled` is null, and the
/// outputs built from `local.db` lose their key `vpc`.
pub const AFTER: &str = indoc! {r#"

    output "new" { value = "v" }
    output "nulled" { value = null }
    locals { db = { host = "h" } }
"#};

/// A downstream stack, parsed from one line of `indirect_reads.txt`.
pub struct Reader {
    pub name: String,
    /// Whether the stack's real plan fails after the change.
    fails: bool,
    /// What `check` must report after the change.
    expected: &'static str,
    /// The reader's HCL, with these abbreviations:
    ///
    /// - `ALL` is the object with all outputs of `a`.
    /// - `KEY` is the string `vpc`, read from the environment.
    /// - `; ` is a line break.
    /// - Any text before ` | ` goes into the `terraform_remote_state` or `dependency` block.
    pub code: &'static str,
}

impl Reader {
    pub fn all() -> impl Iterator<Item = Self> {
        let lines = include_str!("indirect_reads.txt").lines();
        let cases = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
        cases.enumerate().map(|(number, line)| {
            let (verdict, code) = line.split_once(": ").unwrap();
            let (result, expected) = verdict.split_once(' ').unwrap();
            Self {
                name: format!("reader{number:02}"),
                fails: result == "fails",
                expected,
                code,
            }
        })
    }

    /// Whether this is a Terragrunt unit, which uses `dependency` instead of
    /// `terraform_remote_state`.
    pub fn is_unit(&self) -> bool {
        self.code.contains("inputs =")
    }

    /// Writes the reader into a directory named after it.
    pub fn write(&self, workspace: &Example) {
        let (arguments, code) = self.code.split_once(" | ").unwrap_or(("", self.code));
        let text = if self.is_unit() {
            let files = formatdoc! {r#"
                #- main.tf
                {BACKEND}
                variable "vpc" {{}}
                #- terragrunt.hcl
                {TERRAGRUNT_REMOTE_STATE}
                dependency "a" {{
                  config_path = "../a"
                  {arguments}
                }}
                {code}
            "#};
            files
                .replace("ALL", "dependency.a.outputs")
                .replace("KEY", r#"get_env("TF_VAR_key")"#)
        } else {
            let files = formatdoc! {r#"
                #- main.tf
                {BACKEND}
                variable "key" {{}}
                data "terraform_remote_state" "a" {{
                  backend = "local"
                  config  = {{ path = "../a/terraform.tfstate" }}
                  {arguments}
                }}
                {code}
            "#};
            files
                .replace("ALL", "data.terraform_remote_state.a.outputs")
                .replace("KEY", "var.key")
        };
        write_files(&workspace.path(&self.name), &text.replace("; ", "\n"));
    }
}

/// Writes stack `a`, where `outputs` is either [`BEFORE`] or [`AFTER`].
pub fn write_owner(workspace: &Example, outputs: &str) {
    workspace.write("a/terragrunt.hcl", TERRAGRUNT_REMOTE_STATE);
    workspace.write("a/main.tf", format!("{BACKEND}{UNCHANGED}{outputs}"));
}

/// Runs `check`, and summarizes the result in the form of `EXPECTED`.
fn summarize_check(workspace: &Example) -> String {
    let mut check = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    check
        .current_dir(workspace.root())
        .env("GANTRYCD_LS_NO_CACHE", "1");
    let output = check
        .args(["check", "--format=json", "--only=breaks-reader"])
        .output();
    let report: Json = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    let mut outputs = Vec::new();
    for finding in report["findings"].as_array().unwrap() {
        let name = finding["address"]
            .as_str()
            .unwrap()
            .trim_start_matches("output.");
        outputs.push(match finding["severity"].as_str().unwrap() {
            "error" => name.to_owned(),
            "warning" if finding.to_string().contains("still needs it") => {
                format!("{name}?")
            }
            _ => panic!("{finding}"),
        });
    }
    outputs.sort_unstable();
    match outputs[..] {
        [] if report.to_string().contains("unknown-read") => "gap".into(),
        [] => "quiet".into(),
        _ => outputs.join(","),
    }
}

#[test]
#[ignore = "slow"]
fn output_change_that_breaks_a_consumer_is_reported_or_listed_as_unchecked() {
    let recorded: Json = read_recorded(RECORDING);
    let mut wrong = Vec::new();
    let state = json!({
        "version": 4, "serial": 1, "lineage": "a", "resources": [], "outputs": recorded["outputs"],
    });
    for reader in Reader::all() {
        // First validate the case itself, which must state the result of the real plan.
        assert_eq!(
            recorded["fails"][reader.code], reader.fails,
            "{}",
            reader.code
        );
        // Unless the expected summary admits uncertainty, it must agree with the real plan.
        let has_doubt = reader.expected == "gap" || reader.expected.ends_with('?');
        let expects_a_finding = reader.expected != "quiet";
        assert!(has_doubt || expects_a_finding == reader.fails);

        let workspace = Example::empty();
        workspace.write("a/terraform.tfstate", state.to_string());
        reader.write(&workspace);
        for (outputs, expected) in [(BEFORE, "quiet"), (AFTER, reader.expected)] {
            write_owner(&workspace, outputs);
            let summary = summarize_check(&workspace);
            if summary != expected {
                wrong.push(format!("{summary}, not {expected}: {}", reader.code));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
