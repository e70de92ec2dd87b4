//! Generates workspaces of adjustable size `n`, called *shapes*, in which all stacks share one
//! folder, file, output or object. The growth test and benchmark use them to check that the
//! analysis scales.
//!
//! The helper `stacks(n, …)` builds the stacks `s0`, `s1`, … from `(configuration, state)` pairs,
//! and `state(Vec::new())` is an empty state. A *reader* is a stack that consumes another stack's
//! outputs.

use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::large_inputs::{Files, file, repeat};
use super::shapes::{GrowingShape, Usage, resource, shape, stack, stacks, state};

/// The environments that each stack has in the shape "backend files in one folder".
pub const ENVIRONMENTS: [&str; 3] = ["dev", "prod", "stage"];

const REPORTS: &[Usage] = &[Usage::Json, Usage::Sarif];
const DUPLICATE: &str = "duplicate-identity";
const PROVIDER: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};

/// Each entry lists a name, the commands to measure, the expected finding code with its count for
/// size `n`, and a function that generates the files.
pub const LAYOUTS: &[GrowingShape] = &[
    // Every stack and environment has a bucket of its own, so there are no duplicates.
    shape(
        "backend files in one folder",
        &[Usage::Json, Usage::Init],
        (DUPLICATE, |_| 0),
        with_backend_files,
    ),
    // In this shape and the next, only `s0` and `s1` have the same bucket. The units share one
    // module, so their duplicate is reported once, whereas plain stacks each get a finding.
    shape(
        "units with one YAML file",
        &[Usage::Json],
        (DUPLICATE, |_| 1),
        units_with_yaml,
    ),
    shape(
        "stacks with one YAML file",
        &[Usage::Json],
        (DUPLICATE, |_| 2),
        stacks_with_yaml,
    ),
    shape(
        "readers of a renamed output",
        REPORTS,
        ("missing-output", |n| n),
        with_renamed_output,
    ),
    // `aws_iam_policy_attachment` manages all attachments of its policy, so every stack conflicts
    // with the others.
    shape(
        "attachments of one policy",
        REPORTS,
        (DUPLICATE, |n| n),
        |n| {
            let policy = "arn:aws:iam::111122223333:policy/read";
            stacks(n, |it| {
                applied(
                    "aws_iam_policy_attachment",
                    json!({
                        "name": format!("a{it}"), "roles": [format!("r{it}")], "policy_arn": policy,
                    }),
                )
            })
        },
    ),
    // Every stack has applied a notification configuration for the same bucket. A bucket can only
    // have one, so they overwrite each other, which `same-slot` reports.
    shape(
        "notifications of one bucket",
        REPORTS,
        ("same-slot", |n| n),
        |n| stacks(n, |_| notification()),
    ),
    // The same, but nothing has been applied yet.
    shape(
        "new notifications of one bucket",
        &[Usage::Json],
        ("same-slot", |n| n),
        |n| {
            stacks(n, |_| {
                let (configuration, _) = notification();
                (configuration, state(Vec::new()))
            })
        },
    ),
    shape(
        "stacks that create one bucket",
        &[Usage::Json],
        (DUPLICATE, |n| n),
        |n| stacks(n, |_| (bucket("\"files\""), state(Vec::new()))),
    ),
];

/// Returns the `(configuration, state)` of a stack with one resource that has been applied, with
/// the same `attributes` in both.
fn applied(resource_type: &str, attributes: Value) -> (String, String) {
    let arguments = attributes.as_object().into_iter().flatten();
    let arguments =
        Vec::from_iter(arguments.map(|(name, value)| format!("  {name} = {value}\n"))).concat();
    let mut recorded = resource("a", vec![json!({ "attributes": attributes })]);
    recorded["type"] = resource_type.into();
    (
        formatdoc! {r#"
            {PROVIDER}resource "{resource_type}" "a" {{
            {arguments}}}
        "#},
        state(vec![recorded]),
    )
}

fn notification() -> (String, String) {
    applied("aws_s3_bucket_notification", json!({ "bucket": "uploads" }))
}

/// Returns a provider block and a bucket, whose `name` is an HCL expression.
fn bucket(name: &str) -> String {
    formatdoc! {r#"
        {PROVIDER}resource "aws_s3_bucket" "b" {{
          bucket = {name}
        }}
    "#}
}

/// Returns a root module with an empty backend block and a bucket named `var.name`.
fn module_with_name() -> String {
    bucket("var.name")
        + indoc! {r#"
            variable "name" {}
            terraform {
              backend "s3" {}
            }
        "#}
}

/// Generates `count` root modules, each with a backend file and a variable file in
/// `config/ENVIRONMENT` for every environment.
fn with_backend_files(count: usize) -> Files {
    let mut files = Files::new();
    for number in 0..count {
        files.push(file(
            format!("stacks/s{number}/main.tf"),
            module_with_name(),
        ));
        for environment in ENVIRONMENTS {
            let path = format!("config/{environment}/s{number}");
            let backend = formatdoc! {r#"
                bucket = "states"
                key = "{path}"
                region = "eu-west-1"
            "#};
            files.push(file(format!("{path}.backend.hcl"), backend));
            files.push(file(
                format!("{path}.tfvars"),
                format!("name = \"{environment}-{number}\"\n"),
            ));
        }
    }
    files
}

/// Generates `stacks.yaml`, with a bucket name for each stack. The first two names are the same,
/// which creates a duplicate.
fn yaml_file(count: usize) -> (String, String) {
    file(
        "stacks.yaml",
        repeat(count, |it| {
            // Both `s0` and `s1` get `files-1`.
            let bucket = it.max(1);
            formatdoc! {"
                s{it}:
                  name: files-{bucket}
                  team: t{it}
            "}
        }),
    )
}

/// Generates `count` Terragrunt units that look up their bucket name in `stacks.yaml`.
fn units_with_yaml(count: usize) -> Files {
    let root = indoc! {r#"
        locals {
          all = yamldecode(file("${get_parent_terragrunt_dir()}/stacks.yaml"))
        }
        remote_state {
          backend = "s3"
          config  = { bucket = "states", key = path_relative_to_include(), region = "eu-west-1" }
        }
        inputs = { name = local.all[basename(get_terragrunt_dir())].name }
    "#};
    let unit = indoc! {r#"
        include "root" {
          path = find_in_parent_folders("root.hcl")
        }
        terraform {
          source = "../module"
        }
    "#};
    let units = (0..count).map(|it| file(format!("s{it}/terragrunt.hcl"), unit));
    units
        .chain([
            file("root.hcl", root),
            file("module/main.tf", module_with_name()),
            yaml_file(count),
        ])
        .collect()
}

/// Generates `count` plain stacks that look up their bucket name in `stacks.yaml`.
fn stacks_with_yaml(count: usize) -> Files {
    let locals = indoc! {r#"
        locals {
          all = yamldecode(file("../stacks.yaml"))
        }
    "#};
    let mut files = stacks(count, |it| {
        (
            bucket(&format!("local.all.s{it}.name")) + locals,
            state(Vec::new()),
        )
    });
    files.push(yaml_file(count));
    files
}

/// Generates `count` stacks that read the output `vpc_id` of stack `network`. That output is still
/// in the state, but the configuration has renamed it to `main_vpc_id`.
fn with_renamed_output(count: usize) -> Files {
    // Returns a state with one output. `LINEAGE` is later replaced with the stack's name.
    let with_output = |name: &str| {
        let outputs = json!({ name: { "value": "x", "type": "string" } });
        let state = json!({
            "version": 4, "serial": 1, "lineage": "LINEAGE", "outputs": outputs, "resources": [],
        });
        state.to_string()
    };
    let reader = indoc! {r#"
        data "terraform_remote_state" "network" {
          backend = "local"
          config  = { path = "../network/terraform.tfstate" }
        }
        output "vpc" {
          value = data.terraform_remote_state.network.outputs.vpc_id
        }
    "#};
    let owner = indoc! {r#"
        output "main_vpc_id" {
          value = "x"
        }
    "#};
    let mut files = stacks(count, |_| (reader.to_owned(), with_output("vpc")));
    files.extend(stack("network", (owner.to_owned(), with_output("vpc_id"))));
    files
}
