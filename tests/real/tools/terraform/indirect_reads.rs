//! Tests removing or changing an output that downstream stacks use indirectly, for example through
//! `merge`.
//!
//! Each case in `indirect_reads.txt` is one line that describes a downstream stack. Record their
//! real plans with `cargo xtask record_the_indirect_reads`.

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

const UNIT: &str = indoc! {r#"
    remote_state {
      backend = "local"
      config  = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
    }"#};

/// The part of the upstream stack `a` that doesn't change.
const OWNER: &str = indoc! {r#"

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

/// The rest of stack `a`, after the change.
pub const AFTER: &str = indoc! {r#"

    output "new" { value = "v" }
    output "nulled" { value = null }
    locals { db = { host = "h" } }
"#};

/// A downstream stack, parsed from a `RESULT ANSWER: CODE` line. The top of `indirect_reads.txt`
/// explains the shorthand in the code.
pub struct Reader {
    pub name: String,
    /// Whether the stack's real plan fails after the change.
    fails: bool,
    /// The expected result of [`find_answer`] after the change.
    answer: &'static str,
    pub code: &'static str,
}

impl Reader {
    pub fn all() -> impl Iterator<Item = Self> {
        let lines = include_str!("indirect_reads.txt").lines();
        let cases = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
        cases.enumerate().map(|(number, line)| {
            let (verdict, code) = line.split_once(": ").unwrap();
            let (result, answer) = verdict.split_once(' ').unwrap();
            Self {
                name: format!("reader{number:02}"),
                fails: result == "fails",
                answer,
                code,
            }
        })
    }

    /// Whether this is a Terragrunt unit, which uses `dependency` instead of
    /// `terraform_remote_state`.
    pub fn is_unit(&self) -> bool {
        self.code.contains("inputs =")
    }

    pub fn write(&self, workspace: &Example) {
        let (arguments, code) = self.code.split_once(" | ").unwrap_or(("", self.code));
        let text = if self.is_unit() {
            formatdoc! {r#"
                #- main.tf
                {BACKEND}
                variable "vpc" {{}}
                #- terragrunt.hcl
                {UNIT}
                dependency "a" {{; config_path = "../a"; {arguments}; }}
                {code}
            "#}
            .replace("ALL", "dependency.a.outputs")
            .replace("KEY", r#"get_env("TF_VAR_key")"#)
        } else {
            formatdoc! {r#"
                #- main.tf
                {BACKEND}
                variable "key" {{}}
                data "terraform_remote_state" "a" {{; backend = "local"; config = {{ path = "../a/terraform.tfstate" }}; {arguments}; }}
                {code}
            "#}.replace("ALL", "data.terraform_remote_state.a.outputs").replace("KEY", "var.key")
        };
        write_files(&workspace.path(&self.name), &text.replace("; ", "\n"));
    }
}

pub fn write_owner(workspace: &Example, outputs: &str) {
    workspace.write("a/terragrunt.hcl", UNIT);
    workspace.write("a/main.tf", format!("{BACKEND}{OWNER}{outputs}"));
}

/// Runs `check` and lists the outputs it reports, with `?` after those that only get a warning. If
/// there are none, returns `gap` if a reference couldn't be checked, and `quiet` otherwise.
fn find_answer(workspace: &Example) -> String {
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
    let (recorded, mut wrong): (Json, _) = (read_recorded(RECORDING), Vec::new());
    let state = json!({
        "version": 4, "serial": 1, "lineage": "a", "resources": [], "outputs": recorded["outputs"],
    });
    for reader in Reader::all() {
        assert_eq!(
            recorded["fails"][reader.code], reader.fails,
            "{}",
            reader.code
        );
        // Unless the expected answer admits uncertainty, it must agree with the real plan.
        let has_doubt = reader.answer == "gap" || reader.answer.ends_with('?');
        assert!(has_doubt || reader.fails != (reader.answer == "quiet"));
        let workspace = Example::empty();
        workspace.write("a/terraform.tfstate", state.to_string());
        reader.write(&workspace);
        for (outputs, expected) in [(BEFORE, "quiet"), (AFTER, reader.answer)] {
            write_owner(&workspace, outputs);
            let answer = find_answer(&workspace);
            if answer != expected {
                wrong.push(format!("{answer}, not {expected}: {}", reader.code));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
