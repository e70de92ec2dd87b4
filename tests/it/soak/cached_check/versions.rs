//! Defines the workspace for the parent module's test, which checks that the cache of `check` never
//! goes stale. The test applies the versions of each file in order, and every version must change
//! the output.
//!
//! Stacks `a` and `b` both manage the bucket `logs`. Most other stacks get a bucket name from one
//! kind of input, such as a symlink or a variable file. Changing that name to or from `logs` adds
//! or removes a duplicate. Start reading at [`changing_files`].

use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

/// What a path contains at one step of the test.
pub enum Version {
    Missing,
    Text(String),
    /// A symlink to this relative path.
    Link(&'static str),
}

/// The path and contents of each file that never changes.
pub const FIXED_FILES: &[(&str, &str)] = &[
    (".git/HEAD", ""),
    // The two targets of the symlink `linked/link.tf`.
    (
        "shared/one.tf",
        indoc! {r#"
            resource "aws_s3_bucket" "linked" {
              bucket = "logs"
            }
        "#},
    ),
    (
        "shared/two.tf",
        indoc! {r#"
            resource "aws_s3_bucket" "linked" {
              bucket = "other"
            }
        "#},
    ),
    (
        "linked/backend.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#},
    ),
    (
        "reads-file/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
            resource "aws_s3_bucket" "b" {
              bucket = trimspace(file("name.txt"))
            }
        "#},
    ),
    (
        "variables/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
            variable "name" {}
            variable "realm" {}
            resource "aws_s3_bucket" "b" {
              bucket = var.name
            }
            resource "aws_vpc" "v" {
              tags = { "gantrycd:resource-identity-realm" = var.realm }
            }
        "#},
    ),
    (
        "units/one/terragrunt.hcl",
        indoc! {r#"
            include "root" {
              path = find_in_parent_folders("root.hcl")
            }
        "#},
    ),
    (
        "units/one/main.tf",
        indoc! {r#"
            variable "name" {}
            resource "aws_s3_bucket" "b" {
              bucket = var.name
            }
        "#},
    ),
    // Reads the output `url` of stack `a`.
    (
        "reader/main.tf",
        indoc! {r#"
            data "terraform_remote_state" "a" {
              backend = "local"
              config = { path = "../a/terraform.tfstate" }
            }
            output "x" {
              value = data.terraform_remote_state.a.outputs.url
            }
            terraform {
              backend "local" {}
            }
        "#},
    ),
    // Adds a notification to whichever bucket an output of stack `owner` names.
    (
        "follower/main.tf",
        indoc! {r#"
            data "terraform_remote_state" "o" {
              backend = "local"
              config = { path = "../owner/terraform.tfstate" }
            }
            resource "aws_s3_bucket_notification" "n" {
              bucket = data.terraform_remote_state.o.outputs.buckets.main
            }
        "#},
    ),
    // Has a remote backend, so its bucket is only known from cached state.
    (
        "remote/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
            resource "aws_s3_bucket" "b" {}
        "#},
    ),
];

/// The stacks that are given an empty state, because the next apply is only predicted for stacks
/// that have one.
pub const EMPTY_STACKS: &[&str] = &[
    "follower",
    "linked",
    "reader",
    "reads-file",
    "realms",
    "units/one",
    "variables",
];

const BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "logs" {
      bucket = "logs"
    }
"#};
const POLICY: &str = indoc! {r#"
    resource "aws_s3_bucket_policy" "logs" {
      bucket = "logs"
    }
"#};
const MODULE_CALL: &str = indoc! {r#"
    module "m" {
      source = "../module"
    }
"#};
const OUTPUT: &str = indoc! {r#"
    output "url" {
      value = 1
    }
"#};
const BACKEND: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
"#};
const MODULE_QUEUE: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      name = "jobs"
    }
"#};
/// Uses the realm `twowords`. One version of `module/main.tf` has the malformed realm `two words`,
/// so its quick fix can suggest this similar one.
const SIMILAR_REALM: &str = indoc! {r#"
    resource "aws_s3_bucket" "b" {
      bucket = "realm"
      tags = { "gantrycd:resource-identity-realm" = "twowords" }
    }
"#};
const NOTIFICATION: &str = indoc! {r#"
    resource "aws_s3_bucket_notification" "n" {
      bucket = "logs"
    }
"#};

/// Returns the path of each changing file and its versions, starting with the initial one.
pub fn changing_files() -> Vec<(&'static str, Vec<Version>)> {
    let bucket = |name: &str| {
        resource_state(
            "aws_s3_bucket.logs",
            json!({ "arn": bucket_arn(name), "bucket": name }),
        )
    };
    let policy = resource_state("aws_s3_bucket_policy.logs", json!({ "bucket": "logs" }));
    let notification = resource_state("aws_s3_bucket_notification.n", json!({ "bucket": "logs" }));
    let mut queue = resource_state(
        "aws_sqs_queue.q",
        json!({ "arn": "arn:aws:sqs:eu-west-1:111122223333:jobs" }),
    );
    queue["module"] = json!("module.m");
    let logs = bucket("logs");
    vec![
        (
            "a/terraform.tfstate",
            vec![state("a", &[&logs, &policy, &queue, &notification])],
        ),
        // Move the findings down a line, add an output, add a conflicting notification, and finally
        // break the syntax.
        (
            "b/main.tf",
            vec![
                text(&[BUCKET, POLICY, MODULE_CALL]),
                text(&["\n", BUCKET, POLICY, MODULE_CALL]),
                text(&[
                    BUCKET,
                    POLICY,
                    MODULE_CALL,
                    indoc! {r#"
                        output "x" {
                          value = aws_s3_bucket.logs.arn
                        }
                    "#},
                ]),
                text(&[BUCKET, POLICY, MODULE_CALL, NOTIFICATION]),
                text(&[
                    BUCKET,
                    MODULE_CALL,
                    indoc! {"
                        locals {
                          a =
                        }
                    "},
                ]),
            ],
        ),
        // The bucket's name changes from `logs` to `gone` and back. Both have four letters, so the
        // file's size can't reveal the change.
        (
            "b/terraform.tfstate",
            vec![
                state("b", &[&logs, &policy, &queue]),
                state("b", &[&bucket("gone"), &policy, &queue]),
                state("b", &[&logs, &policy, &queue]),
            ],
        ),
        // A new stack appears, and then stops calling the module.
        (
            "c/main.tf",
            vec![
                Version::Missing,
                text(&[BACKEND, MODULE_CALL]),
                text(&[BACKEND]),
            ],
        ),
        // Move the module's resource down a line, and then add a malformed realm.
        (
            "module/main.tf",
            vec![
                text(&[MODULE_QUEUE]),
                text(&["# moved\n", MODULE_QUEUE]),
                text(&[MODULE_QUEUE, &vpc_with_realm("\"two words\"")]),
            ],
        ),
        // Add a valid realm that resembles the module's malformed one.
        (
            "realms/main.tf",
            vec![text(&[BACKEND]), text(&[BACKEND, SIMILAR_REALM])],
        ),
        // This file and the next two each supply a bucket name, which is `logs` in one version.
        (
            "linked/link.tf",
            vec![
                Version::Link("../shared/two.tf"),
                Version::Link("../shared/one.tf"),
            ],
        ),
        (
            "reads-file/name.txt",
            vec![Version::Missing, text(&["logs"]), text(&["more"])],
        ),
        (
            "variables/terraform.tfvars",
            vec![text(&["name = \"more\"\n"]), text(&["name = \"logs\"\n"])],
        ),
        // The workflow sets a realm, which a slash makes malformed.
        (
            ".github/workflows/apply.yml",
            vec![workflow("fine"), workflow("a/b"), workflow("a/b/c")],
        ),
        // A Terragrunt input, and then cached state, changes a bucket name to `logs`.
        (
            "units/root.hcl",
            vec![terragrunt_root("unit"), terragrunt_root("logs")],
        ),
        (
            ".gantrycd/state/remote.json",
            vec![cached_state("none"), cached_state("logs")],
        ),
        // The output in the state starts pointing `follower` at the bucket `owned`, which already
        // has a notification.
        (
            "owner/terraform.tfstate",
            vec![owner_state("other"), owner_state("owned")],
        ),
        // The output that `follower` reads names another bucket, and then loses the key `main`.
        (
            "owner/main.tf",
            [
                r#"main = "owned""#,
                r#"main = "other""#,
                r#"first = "owned""#,
            ]
            .map(owner_configuration)
            .into(),
        ),
        (
            "b/.terraform-version",
            vec![Version::Missing, text(&["1.5.0"])],
        ),
        // Delete the output that `reader` needs, delete the bucket, and finally suppress the
        // duplicate.
        (
            "a/main.tf",
            vec![
                text(&[BUCKET, POLICY, MODULE_CALL, NOTIFICATION, OUTPUT]),
                text(&[BUCKET, POLICY, MODULE_CALL, NOTIFICATION]),
                text(&[POLICY, MODULE_CALL, NOTIFICATION, OUTPUT]),
                text(&[
                    "# gantrycd-ls: allow duplicate-identity\n",
                    BUCKET,
                    POLICY,
                    MODULE_CALL,
                    OUTPUT,
                ]),
            ],
        ),
        (
            "gantrycd.hcl",
            vec![
                text(&[]),
                text(&[indoc! {r#"
                    checks {
                      malformed-realm = "off"
                    }
                "#}]),
            ],
        ),
    ]
}

/// Builds a state with the given resources and the output `url`.
pub fn state(lineage: &str, resources: &[&Value]) -> Version {
    let outputs = json!({ "url": { "value": 1 } });
    let state = json!({
        "version": 4, "serial": 1, "lineage": lineage, "outputs": outputs, "resources": resources,
    });
    Version::Text(state.to_string())
}

/// Builds the state of `owner`, whose output tells `follower` which bucket to add a notification
/// to.
fn owner_state(output: &str) -> Version {
    let attributes = json!({ "arn": bucket_arn("owned"), "bucket": "owned" });
    let resources = [
        resource_state("aws_s3_bucket.b", attributes),
        resource_state("aws_s3_bucket_notification.n", json!({ "bucket": "owned" })),
    ];
    let outputs = json!({ "buckets": { "value": { "main": output } } });
    Version::Text(json!({ "version": 4, "outputs": outputs, "resources": resources }).to_string())
}

/// Builds the configuration of `owner`, with `entry` as the only entry in its `buckets` output.
fn owner_configuration(entry: &str) -> Version {
    Version::Text(formatdoc! {r#"
        resource "aws_s3_bucket" "b" {{}}
        resource "aws_s3_bucket_notification" "n" {{}}
        output "buckets" {{
          value = {{ {entry} }}
        }}
    "#})
}

/// Builds a version by concatenating `parts`.
fn text(parts: &[&str]) -> Version {
    Version::Text(parts.concat())
}

fn bucket_arn(name: &str) -> String {
    format!("arn:aws:s3:::{name}")
}

/// Returns a resource whose realm tag is the HCL expression `value`.
fn vpc_with_realm(value: &str) -> String {
    formatdoc! {r#"
        resource "aws_vpc" "v" {{
          tags = {{ "gantrycd:resource-identity-realm" = {value} }}
        }}
    "#}
}

/// Builds a Terragrunt `root.hcl` that sets the input `name`.
fn terragrunt_root(name: &str) -> Version {
    Version::Text(formatdoc! {r#"
        inputs = {{ name = "{name}" }}
        remote_state {{
          backend = "local"
          config = {{ path = "${{get_terragrunt_dir()}}/terraform.tfstate" }}
        }}
    "#})
}

/// Builds a GitHub workflow that applies the stack `variables` with the given `realm`.
fn workflow(realm: &str) -> Version {
    Version::Text(formatdoc! {r#"
        on: push
        jobs:
          apply:
            env: {{ TF_VAR_realm: "{realm}" }}
            steps:
              - run: tofu apply -auto-approve
                working-directory: variables
    "#})
}

/// Builds the cached state of the stack `remote`, which manages `bucket`.
fn cached_state(bucket: &str) -> Version {
    let resource = json!({
        "address": "aws_s3_bucket.b",
        "provider": "registry.terraform.io/hashicorp/aws",
        "attributes": { "arn": bucket_arn(bucket), "tags": {}, "tags_all": {} },
    });
    Version::Text(json!({ "version": 1, "name": "remote", "resources": [resource] }).to_string())
}

/// Builds an entry for a state's `resources`, with a single instance.
fn resource_state(address: &str, mut attributes: Value) -> Value {
    let (resource_type, name) = address.split_once('.').unwrap();
    // In this fixture, the resources with an ARN are the ones that support tags.
    if attributes["arn"].is_string() {
        (attributes["tags"], attributes["tags_all"]) = (json!({}), json!({}));
    }
    json!({
        "mode": "managed", "type": resource_type, "name": name,
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": attributes }],
    })
}
