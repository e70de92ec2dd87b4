//! Generates workspaces of adjustable size `n`, called *shapes*, in which one edit affects many
//! stacks or objects. The growth test and benchmark use them to check that the analysis scales.
//!
//! A *reader* is a stack that consumes another stack's outputs or objects. The shapes use these
//! helpers:
//!
//! - `stack`, `stacks` (named `s0`, `s1`, …) and `two_stacks` (named `a` and `b`) build stacks from
//!   `(configuration, state)` pairs.
//! - `buckets("b", n)` lists the state entries `aws_s3_bucket.b0`, `b1`, … for the buckets
//!   `files-0`, `files-1`, …
//! - `for_each_block(n)` declares those buckets in the single resource `aws_s3_bucket.b`, with
//!   `bucket = each.key`. `keyed_buckets("b", n)` is its state entry.

use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::large_inputs::{Files, file, repeat};
use super::maps::remote_stack;
use super::shapes::{
    GrowingShape, LOCAL_BACKEND, Usage, buckets, for_each_block, keyed_buckets, remote_state,
    resource, shape, stack, stacks, state, two_stacks,
};

const JSON: &[Usage] = &[Usage::Json];

/// Each entry lists a name, the commands to measure, the expected finding code with its count for
/// size `n`, and a function that generates the files.
pub const CHANGES: &[GrowingShape] = &[
    // In the first three shapes, `n` stacks have applied a shared module whose output is
    // `{ a = "x", b = "y" }`, and one reader uses the key `a` from each of them.
    //
    // The module renames `a`, which breaks the reader.
    shape(
        "one reader of a renamed key",
        JSON,
        ("breaks-reader", |n| n),
        |n| with_one_reader(n, r#"{ renamed = "x", b = "y" }"#),
    ),
    // The module drops the key `b`, which the reader doesn't use.
    shape(
        "one reader beside a dropped key",
        JSON,
        ("breaks-reader", |_| 0),
        |n| with_one_reader(n, r#"{ a = "x" }"#),
    ),
    // The module only changes the value of `b`. The base commit has `y` wherever `EDITED` appears.
    shape(
        "one reader of an edited module",
        &[Usage::Since],
        ("breaks-reader", |_| 0),
        |n| with_one_reader(n, r#"{ a = "x", b = "EDITED" }"#),
    ),
    shape(
        "an edit beside equal slots",
        &[Usage::Since],
        ("same-slot", |_| 0),
        with_equal_slots,
    ),
    // No stack has state in the next three shapes.
    shape(
        "an output removed from every stack",
        &[Usage::Since],
        ("breaks-reader", |n| n - 1),
        with_partly_known_states,
    ),
    // The report shows all environments as one problem, at the module's edited line.
    shape(
        "a queue renamed in a shared module",
        &[Usage::Since],
        ("breaks-reader", |_| 1),
        with_shared_queue_module,
    ),
    // One-line blocks have no lines in common, so the whole file is a single hunk of the diff.
    shape(
        "blocks deleted in one hunk",
        &[Usage::Since],
        ("data-loss", |n| n),
        |n| {
            let block = |it| {
                format!("resource \"aws_sqs_queue\" \"EDITED{it}\" {{ name = \"EDITED-{it}\" }}\n")
            };
            vec![remote_stack("a", &repeat(n, block))]
        },
    ),
    // Each bucket in the state of stack `a` has had its block moved to a new stack of its own. Both
    // ends of each move are reported.
    shape(
        "a split into many stacks",
        &[Usage::Json, Usage::Move],
        ("unfinished-move", |n| n / 10 * 2),
        |n| {
            // Use fewer stacks, because every pair is compared. A real split involves far fewer
            // stacks than a whole repository has.
            let n = n / 10;
            let block = |it| {
                formatdoc! {r#"
                    resource "aws_s3_bucket" "b{it}" {{
                      bucket = "files-{it}"
                    }}
                "#}
            };
            let mut files = stacks(n, |it| (block(it), state(Vec::new())));
            files.extend(stack("a", (LOCAL_BACKEND.into(), state(buckets("b", n)))));
            files
        },
    ),
    shape(
        "units that share a state",
        JSON,
        ("shared-state", |n| n),
        with_one_state_for_all_units,
    ),
    // Stack `a` renames a `for_each` resource without a `moved` block, and its bucket names become
    // unknown. Stack `b` looks up every one of the old buckets.
    shape(
        "a new label for unknown names",
        JSON,
        ("breaks-reader", |n| n),
        |n| {
            // The resource becomes `aws_s3_bucket.renamed`, and its bucket names get a prefix from
            // a variable that has no value.
            let owner = for_each_block(n)
                .replace("\"b\"", "\"renamed\"")
                .replace("each.key", "\"${var.prefix}${each.key}\"");
            // The reader has the original block and state entry, turned into a data source.
            let mut lookups = keyed_buckets("b", n);
            lookups[0]["mode"] = json!("data");
            two_stacks([
                (
                    owner + "variable \"prefix\" {}\n",
                    state(keyed_buckets("b", n)),
                ),
                (
                    for_each_block(n).replace("resource", "data"),
                    state(lookups),
                ),
            ])
        },
    ),
    // The roles share a name, but are in different accounts, so replacing one breaks no other
    // stack.
    shape(
        "replaced objects with one name",
        JSON,
        ("breaks-reader", |_| 0),
        with_one_name_in_many_accounts,
    ),
    // Stack `b` reads `n` outputs, none of which is among the `n` that stack `a` declares.
    shape(
        "missing outputs among many",
        JSON,
        ("missing-output", |n| n),
        |n| {
            let declared = repeat(n, |it| {
                formatdoc! {r#"
                    output "other_{it}" {{
                      value = 1
                    }}
                "#}
            });
            let reads = repeat(n, |it| {
                formatdoc! {r#"
                    output "o{it}" {{
                      value = data.terraform_remote_state.a.outputs.absent_{it}
                    }}
                "#}
            });
            two_stacks([
                (declared, state(Vec::new())),
                (remote_state("a", "a") + &reads, state(Vec::new())),
            ])
        },
    ),
    // Stack `a` changes the name of every bucket that stack `b` looks up.
    shape(
        "renamed objects in one file",
        JSON,
        ("breaks-reader", |n| n / 10),
        |n| {
            // Use fewer buckets, because no fix is offered for a stack with too many removals.
            let n = n / 10;
            let blocks = repeat(n, |it| {
                formatdoc! {r#"
                    resource "aws_s3_bucket" "b{it}" {{
                      bucket = "files-{it}"
                    }}
                "#}
            });
            // `a` now names its buckets `new-0`, `new-1`, … while `b` has the original blocks and
            // state entries, turned into data sources.
            let mut reads = buckets("b", n);
            reads
                .iter_mut()
                .for_each(|read| read["mode"] = json!("data"));
            two_stacks([
                (blocks.replace("files-", "new-"), state(buckets("b", n))),
                (blocks.replace("resource", "data"), state(reads)),
            ])
        },
    ),
    // Each stack adds five subnets to the same VPC. Their ranges all differ, so none conflict.
    shape("new subnets of one VPC", JSON, ("same-slot", |_| 0), |n| {
        let subnet = |it: usize| {
            let (high, low) = (it / 256, it % 256);
            formatdoc! {r#"
                resource "aws_subnet" "s{it}" {{
                  vpc_id = "vpc-0123456789abcdef0"
                  cidr_block = "10.{high}.{low}.0/24"
                }}
            "#}
        };
        Vec::from_iter((0..n / 5).map(|stack| {
            remote_stack(
                &format!("s{stack}"),
                &repeat(5, |it| subnet(5 * stack + it)),
            )
        }))
    }),
    // The stacks share a state, but declare the same resource, so none destroys another's.
    shape(
        "equal stacks with one state",
        JSON,
        ("shared-state", |_| 0),
        |n| {
            let text = indoc! {r#"
                terraform {
                  backend "s3" {
                    bucket = "states"
                    key = "one"
                  }
                }
                resource "aws_vpc" "v" {}
            "#};
            Vec::from_iter((0..n).map(|it| file(format!("s{it}/main.tf"), text)))
        },
    ),
];

/// Generates `count` stacks that export a shared module's output as `x`, and a stack `hub` that
/// reads `x.a` from all of them.
///
/// In the state, `x` has the keys `a` and `b`. `value` is the module's new expression for it.
pub fn with_one_reader(count: usize, value: &str) -> Files {
    // Returns a state with these outputs and no resources.
    let with_outputs = |outputs: Value| {
        state(Vec::new()).replace("\"outputs\":{}", &format!("\"outputs\":{outputs}"))
    };
    let recorded = json!({ "x": {
        "value": { "a": "x", "b": "y" },
        "type": ["object", { "a": "string", "b": "string" }],
    } });
    let owner = indoc! {r#"
        module "m" {
          source = "../m"
        }
        output "x" {
          value = module.m.x
        }
    "#};
    let mut files = stacks(count, |_| {
        (owner.to_owned(), with_outputs(recorded.clone()))
    });
    let reads = repeat(count, |it| {
        let name = format!("s{it}");
        remote_state(&name, &name)
            + &formatdoc! {r#"
                output "{name}" {{
                  value = data.terraform_remote_state.{name}.outputs.x.a
                }}
            "#}
    });
    files.extend(stack("hub", (reads, state(Vec::new()))));
    files.push(file(
        "m/main.tf",
        formatdoc! {r#"
            output "x" {{
              value = {value}
            }}
        "#},
    ));
    files
}

/// Generates `count` edited stacks whose gateways attach to the same ten VPC IDs. They don't
/// conflict, because each stack has its own account.
fn with_equal_slots(count: usize) -> Files {
    let configuration = indoc! {r#"
        # EDITED
        resource "aws_internet_gateway" "g" {
          count  = 10
          vpc_id = "vpc-${count.index}"
        }
    "#};
    stacks(count, |account| {
        let instance = |it| {
            let id = format!("igw-{account}x{it}");
            let arn = format!("arn:aws:ec2:eu-west-1:1{account:011}:internet-gateway/{id}");
            let attributes = json!({ "id": id, "arn": arn, "vpc_id": format!("vpc-{it}") });
            json!({ "index_key": it, "attributes": attributes })
        };
        let mut gateways = resource("g", (0..10).map(instance).collect());
        gateways["type"] = json!("aws_internet_gateway");
        (configuration.to_owned(), state(vec![gateways]))
    })
}

/// Generates `count` Terragrunt units that all inherit the same backend key.
fn with_one_state_for_all_units(count: usize) -> Files {
    let root = indoc! {r#"
        remote_state {
          backend = "s3"
          config  = { bucket = "states", key = "one", region = "eu-west-1" }
        }
    "#};
    let mut files = vec![file("root.hcl", root)];
    for number in 0..count {
        let unit = indoc! {r#"
            include "root" {
              path = find_in_parent_folders("root.hcl")
            }
        "#};
        let module = formatdoc! {r#"
            terraform {{
              backend "s3" {{}}
            }}
            resource "aws_vpc" "v{number}" {{}}
        "#};
        files.push(file(format!("s{number}/terragrunt.hcl"), unit));
        files.push(file(format!("s{number}/main.tf"), module));
    }
    files
}

/// Generates `count` stacks in different accounts, each of which renames its own IAM role `deploy`.
fn with_one_name_in_many_accounts(count: usize) -> Files {
    stacks(count, |number| {
        let arn = format!("arn:aws:iam::{:012}:role/deploy", number + 1);
        let resources = [
            (
                "aws_iam_role",
                json!({
                    "arn": arn, "id": "deploy", "name": "deploy",
                    "unique_id": "a1b2c3d4e5f6a7b8c9d0e",
                }),
            ),
            (
                "aws_iam_instance_profile",
                json!({ "arn": arn.replace("role/", "instance-profile/"), "role": "deploy" }),
            ),
        ];
        let resources = resources.map(|(resource_type, attributes)| {
            let mut entry = resource("r", vec![json!({ "attributes": attributes })]);
            entry["type"] = json!(resource_type);
            entry
        });
        let blocks = indoc! {r#"
            resource "aws_iam_role" "r" {
              name = "renamed"
            }
            resource "aws_iam_instance_profile" "r" {}
        "#};
        (blocks.to_owned(), state(resources.into()))
    })
}

/// Generates stacks that each rename their output, and read that of the previous stack. The
/// pipeline passes the bucket that holds their states.
fn with_partly_known_states(count: usize) -> Files {
    let stack = |it: usize| {
        let previous = it.checked_sub(1).unwrap_or(count);
        let code = formatdoc! {r#"
            terraform {{
              backend "s3" {{ key = "service{it}x" }}
            }}
            variable "bucket" {{}}
            data "terraform_remote_state" "up" {{
              backend = "s3"
              config  = {{ bucket = var.bucket, key = "service{previous}x" }}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {{ Up = data.terraform_remote_state.up.outputs.y }}
            }}
            output "EDITED" {{ value = aws_sqs_queue.q.arn }}
        "#};
        file(format!("s{it}/main.tf"), code)
    };
    (0..count).map(stack).collect()
}

/// Generates environments with two stacks each, whose accounts are unknown. One calls a module that
/// renames its queue, and the other looks the queue up.
fn with_shared_queue_module(count: usize) -> Files {
    let environment = |it| {
        let stacks = [
            ("queues", r#"module "q" { source = "../../modules/q" }"#),
            ("app", r#"data "aws_sqs_queue" "q" { name = "jobs-y" }"#),
        ];
        stacks.map(|(name, code)| {
            let (path, text) = remote_stack(&format!("e{it}/{name}"), code);
            (path, text.replace("allowed_account_ids", "# accounts"))
        })
    };
    let queue = r#"resource "aws_sqs_queue" "q" { name = "jobs-EDITED" }"#;
    let stacks = (0..count / 2).flat_map(environment);
    stacks.chain([file("modules/q/main.tf", queue)]).collect()
}
