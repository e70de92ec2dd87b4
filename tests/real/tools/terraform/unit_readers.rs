//! Tests findings in Terragrunt units against what the real Terragrunt does: whether reading a
//! dependency's output fails, and whether a unit is applied at all.
//!
//! The cases for the first question are in `unit_readers.txt`. In each, the unit `app` reads an
//! output of the unit `net`, which may not exist:
//!
//! ```text
//! #= hook: turned off
//! #> E=dev: fails
//! #! warning missing-output: Stack `net` has no output named `subnet_id`
//! #- net/terragrunt.hcl
//! …
//! ```
//!
//! - `#=` starts a case and names it.
//! - `#>` says whether the real apply of `app` `works` or `fails` for one value of the environment
//!   variable `E`, which some configurations read.
//! - `#!` is a fragment of the one expected finding. Without any, there must be no finding.
//! - `#-` starts a file. The files before the first case are shared by all cases.
//!
//! `cargo xtask record_the_readers_of_units` runs the real applies and records their results. It
//! uses the public items in this file.

use std::collections::BTreeMap;
use std::process::Output;
use std::sync::Arc;

use gantrycd_analysis as analysis;
use gantrycd_checks as checks;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::example::Example;
use gantrycd_support::terraform::{read_recorded, write_files};
use gantrycd_support::{programs, terragrunt};
use indoc::formatdoc;

const CASES: &str = include_str!("unit_readers.txt");
pub const RECORDING: &str = "unit_readers";

/// The real results for each case, such as `dev: fails`, keyed by case name.
pub type Results = BTreeMap<String, Vec<String>>;

/// The text of one case, starting with its name.
pub struct Case(&'static str);

impl Case {
    pub fn all() -> impl Iterator<Item = Self> {
        CASES.split("\n#= ").skip(1).map(Self)
    }

    pub fn name(&self) -> &'static str {
        self.0.lines().next().unwrap()
    }

    /// Returns the lines that start with `mark`, without that prefix.
    pub fn lines(&self, mark: &'static str) -> impl Iterator<Item = &'static str> {
        self.0.lines().filter_map(move |it| it.strip_prefix(mark))
    }

    /// Writes the files that all cases share, followed by this case's own.
    pub fn workspace(&self) -> Example {
        let workspace = Example::empty();
        write_files(workspace.root(), CASES.split("\n#= ").next().unwrap());
        write_files(workspace.root(), self.0);
        workspace
    }
}

/// Runs a Terragrunt command in `directory`, with the environment variable `E` set to `value`.
pub fn terragrunt(workspace: &Example, directory: &str, command: &str, value: &str) -> Output {
    terragrunt::command(&workspace.path(directory), &workspace.path(".git/home"))
        .args(command.split(' '))
        // In Terragrunt 1.0, reading a stack file's outputs is an experimental feature.
        .env("TG_EXPERIMENT", "stack-dependencies")
        .env("E", value)
        .output()
        .unwrap()
}

/// Returns each finding as `SEVERITY CODE: MESSAGE`.
fn describe_findings(workspace: &Example) -> Vec<String> {
    let registry = Arc::new(IdentityRegistry::built_in());
    let snapshot = analysis::analyze(&mut Workspace::open(workspace.root(), registry));
    let findings = checks::run(&snapshot, &Settings::default()).into_iter();
    let lines =
        findings.map(|it| format!("{} {}: {}", it.severity.as_str(), it.code, it.message()));
    lines.collect()
}

#[test]
fn terragrunt_unit_gets_a_missing_output_warning_only_if_its_real_apply_fails() {
    let recorded: Results = read_recorded(RECORDING);
    assert_eq!(recorded.len(), Case::all().count());
    let mut wrong = Vec::new();
    for case in Case::all() {
        let (name, found) = (case.name(), describe_findings(&case.workspace()));
        // The results written in the case must be the recorded ones.
        assert_eq!(
            recorded[name],
            Vec::from_iter(case.lines("#> E=")),
            "{name}"
        );
        let fragments = Vec::from_iter(case.lines("#! "));
        let fails = recorded[name].iter().any(|it| it.ends_with("fails"));
        let is_as_expected = match &found[..] {
            [] => fragments.is_empty(),
            // If every real apply succeeds, the finding may only be informational.
            [only] => {
                !fragments.is_empty()
                    && fragments.iter().all(|it| only.contains(it))
                    && (fails || only.starts_with("information"))
            }
            _ => false,
        };
        wrong.extend((!is_as_expected).then(|| format!("{name}: {found:?}")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// The unit in `new` declares the same bucket as stack `old`. That duplicate must be reported
/// exactly when the real `terragrunt run --all apply` would apply a unit with the same settings.
#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn duplicate_in_a_unit_is_reported_only_if_terragrunt_applies_the_unit() {
    programs::require(&["terragrunt", "opentofu"]);
    let exclude = |action| {
        formatdoc! {r#"
            exclude {{
              if = true
              actions = ["{action}"]
            }}"#}
    };
    // Each entry is the contents of `terragrunt.hcl`, and whether Terragrunt applies that unit.
    let units = [
        // Only an exclusion that covers `apply` stops the unit from being applied.
        (exclude("destroy"), true),
        (exclude("plan"), true),
        (exclude("apply"), false),
        (exclude("all"), false),
        (exclude("all_except_output"), false),
        // Terragrunt's `values` is undefined in these units, but `try` and `can` guard against
        // that, so they can still be applied.
        (r#"inputs = { n = try(values.n, "jobs") }"#.to_owned(), true),
        (
            r#"inputs = { n = can(values.n) ? values.n : "jobs" }"#.to_owned(),
            true,
        ),
    ];

    // Let the real Terragrunt apply one unit per entry. Those that it applies leave a state file.
    let real = Example::empty();
    for (number, (unit, _)) in units.iter().enumerate() {
        let state = real.path(&format!("{number}.tfstate"));
        real.write(&format!("u{number}/terragrunt.hcl"), unit);
        real.write(
            &format!("u{number}/main.tf"),
            formatdoc! {r#"
                variable "n" {{ default = "jobs" }}
                terraform {{
                  backend "local" {{ path = {state:?} }}
                }}
                output "n" {{ value = var.n }}
            "#},
        );
    }
    let (directory, value_of_e) = ("", "");
    let output = terragrunt(&real, directory, "run --all apply", value_of_e);
    assert!(output.status.success(), "{output:?}");

    // Then try each entry as the `terragrunt.hcl` of `new`, whose bucket `jobs` is also in `old`.
    let checked = Example::empty();
    let stack_with_bucket = |state_key: &str, bucket: &str| {
        formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "states"
                key    = "{state_key}"
              }}
            }}
            variable "n" {{ default = "jobs" }}
            resource "aws_s3_bucket" "b" {{ bucket = {bucket} }}
        "#}
    };
    checked.write("old/main.tf", stack_with_bucket("old", "\"jobs\""));
    checked.write("new/main.tf", stack_with_bucket("new", "var.n"));
    for (number, (unit, is_applied)) in units.iter().enumerate() {
        let state = real.path(&format!("{number}.tfstate"));
        assert_eq!(state.exists(), *is_applied, "{unit}");
        checked.write("new/terragrunt.hcl", unit);
        let found = describe_findings(&checked);
        assert_eq!(!found.is_empty(), *is_applied, "{unit}: {found:?}");
    }
}
