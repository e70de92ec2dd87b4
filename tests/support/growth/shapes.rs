//! Defines [`GrowingShape`], a workspace of adjustable size `n` with its expected findings, and the
//! basic set of them, [`SHAPES`]. The growth tests and benchmark generate each shape at several
//! sizes, to catch work that grows faster than the input.
//!
//! Most shapes consist of the S3 buckets `files-0`, `files-1`, … The main helpers, which are at the
//! end of the file, are:
//!
//! - `bucket_blocks("b", n)` declares the buckets as the resources `b0`, `b1`, …, and
//!   `buckets("b", n)` lists their state entries.
//! - `for_each_block(n)` declares them as instances of one resource `b`, with `bucket = each.key`,
//!   and `keyed_buckets("b", n)` is its state entry.
//! - `two_stacks` (named `a` and `b`) and `stacks` (named `s0`, `s1`, …) build stacks from
//!   `(configuration, state)` pairs.
//! - `with_duplicates_in_b(n, configuration, entries)` builds stack `a` from its arguments, next to
//!   a stack `b` that manages all `n` buckets.
//!
//! A *reader* is a stack that consumes another stack's objects or outputs.

use std::fs;
use std::path::Path;
use std::process::Command;

use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::large_inputs::{Files, file, repeat};

/// A command or editor interaction to measure on a workspace.
#[derive(Clone, Copy, Debug)]
pub enum Usage {
    /// `check`, with its default output.
    Text,
    /// `check --format json`.
    Json,
    /// `check --format sarif`.
    Sarif,
    /// `check --fix`.
    Fix,
    /// `check --since`. A shape marks its edits with the word `EDITED`, which is replaced with `y`
    /// in the base commit.
    Since,
    /// `finish-move --write`.
    Move,
    /// `gantrycd-ls init`.
    Init,
    /// Requesting the code actions on the first line of `a/main.tf`.
    Actions,
    /// Typing inside the string `"PREFIX"`, which must be on the first line of `a/main.tf`.
    Typing,
}

/// A workspace that can be generated at any size.
pub struct GrowingShape {
    pub name: &'static str,
    pub usages: &'static [Usage],
    pub files: fn(usize) -> Files,
    /// The code of the findings that the workspace produces.
    pub code: &'static str,
    /// How many of those findings the JSON output contains at a given size. The text output may
    /// show fewer, because it groups both sides of a duplicate into one problem.
    pub findings: fn(usize) -> usize,
}

impl GrowingShape {
    /// Writes the workspace into the empty directory `root`. If the shape is used with `--since`,
    /// this first commits its base revision.
    pub fn write(&self, root: &Path, size: usize) {
        let files = (self.files)(size);
        let write_all = |edited: &str| {
            for (path, text) in files.iter().chain([&file("gantrycd.hcl", "")]) {
                let path = root.join(path);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, text.replace("EDITED", edited)).unwrap();
            }
        };
        if self
            .usages
            .iter()
            .any(|usage| matches!(usage, Usage::Since))
        {
            write_all("y");
            let author = "-c user.name=test -c user.email=test@example.test";
            for arguments in ["init -q", "add -A", &format!("{author} commit -qm all")] {
                let mut git = Command::new("git");
                let status = git.args(arguments.split(' ')).current_dir(root).status();
                assert!(status.unwrap().success());
            }
        }
        write_all("EDITED");
    }
}

impl Usage {
    /// Returns the command-line arguments, or `None` for an interaction with the language server.
    pub fn arguments(self) -> Option<&'static [&'static str]> {
        Some(match self {
            Self::Text => &["check"],
            Self::Json => &["check", "--format", "json"],
            Self::Sarif => &["check", "--format", "sarif"],
            Self::Fix => &["check", "--fix"],
            Self::Since => &["check", "--since", "HEAD"],
            Self::Move => &["finish-move", "--write"],
            Self::Init => &["init"],
            Self::Actions | Self::Typing => return None,
        })
    }
}

/// `check` in each output format, `check --fix`, and code actions.
const ALL: &[Usage] = &[
    Usage::Text,
    Usage::Json,
    Usage::Sarif,
    Usage::Fix,
    Usage::Actions,
];
const JSON: &[Usage] = &[Usage::Json];
const MOVE: &[Usage] = &[Usage::Json, Usage::Move];
const DUPLICATE: &str = "duplicate-identity";

/// All that is left of a stack's configuration once its resources have been deleted.
pub const LOCAL_BACKEND: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
"#};

/// A compact constructor for the tables of shapes.
pub const fn shape(
    name: &'static str,
    usages: &'static [Usage],
    (code, findings): (&'static str, fn(usize) -> usize),
    files: fn(usize) -> Files,
) -> GrowingShape {
    GrowingShape {
        name,
        usages,
        files,
        code,
        findings,
    }
}

/// Each entry lists a name, the commands to measure, the expected finding code with its count for
/// size `n`, and a function that generates the files. A duplicate is reported in both stacks, so
/// `n` duplicated buckets produce `2 * n` findings.
pub const SHAPES: &[GrowingShape] = &[
    shape(
        "duplicates with for_each",
        ALL,
        (DUPLICATE, |n| 2 * n),
        |n| {
            let state = state(keyed_buckets("b", n));
            two_stacks([
                (for_each_block(n), state.clone()),
                (for_each_block(n), state),
            ])
        },
    ),
    // Stack `a` adds a prefix to the name of every bucket, while `b` looks up the old names.
    shape(
        "a new prefix for buckets that are read",
        &[Usage::Json, Usage::Typing],
        ("breaks-reader", |n| n),
        |n| {
            let block = for_each_block(n).replace("each.key", "\"${local.prefix}${each.key}\"");
            let owner = format!("locals {{ prefix = \"PREFIX\" }}\n{block}");
            // The reader has the original block and state entry, turned into a data source.
            let mut lookups = keyed_buckets("b", n);
            lookups[0]["mode"] = json!("data");
            let reader = for_each_block(n).replace("resource", "data");
            two_stacks([
                (owner, state(keyed_buckets("b", n))),
                (reader, state(lookups)),
            ])
        },
    ),
    shape(
        "duplicates in separate blocks",
        ALL,
        (DUPLICATE, |n| 2 * n),
        |n| with_duplicates_in_b(n, bucket_blocks("b", n), buckets("b", n)),
    ),
    shape(
        "duplicates with references",
        JSON,
        (DUPLICATE, |n| 2 * n),
        |n| {
            let outputs = repeat(n, |it| {
                formatdoc! {r#"
                    output "o{it}" {{
                      value = aws_s3_bucket.b{it}.arn
                    }}
                "#}
            });
            with_duplicates_in_b(n, bucket_blocks("b", n) + &outputs, buckets("b", n))
        },
    ),
    // All blocks have moved to `b`, but the buckets are still in the state of `a`. That is reported
    // once per stack, however many buckets there are.
    shape(
        "a split into two stacks",
        MOVE,
        ("unfinished-move", |_| 2),
        |n| {
            two_stacks([
                (String::new(), state(buckets("b", n))),
                (bucket_blocks("b", n), state(Vec::new())),
            ])
        },
    ),
    shape(
        "a split with for_each",
        MOVE,
        ("unfinished-move", |_| 2),
        |n| {
            two_stacks([
                (String::new(), state(keyed_buckets("b", n))),
                (for_each_block(n), state(Vec::new())),
            ])
        },
    ),
    // In the following shapes, `a` refactors, imports or deletes buckets that `b` also manages.
    shape(
        "moved blocks",
        &[Usage::Text, Usage::Json],
        (DUPLICATE, |n| 2 * n),
        |n| {
            let moved = repeat(n, |it| moved_block(&format!("old{it}"), &format!("b{it}")));
            with_duplicates_in_b(n, bucket_blocks("b", n) + &moved, buckets("old", n))
        },
    ),
    shape(
        "moved blocks into for_each",
        JSON,
        (DUPLICATE, |n| 2 * n),
        |n| {
            let moved = repeat(n, |it| {
                moved_block(&format!("old{it}"), &format!(r#"b["files-{it}"]"#))
            });
            with_duplicates_in_b(n, for_each_block(n) + &moved, buckets("old", n))
        },
    ),
    shape(
        "import blocks",
        &[Usage::Text, Usage::Json],
        (DUPLICATE, |n| 2 * n),
        |n| {
            let imports = repeat(n, |it| import_block(&format!("b{it}"), it));
            with_duplicates_in_b(n, bucket_blocks("b", n) + &imports, Vec::new())
        },
    ),
    shape(
        "import blocks into for_each",
        JSON,
        (DUPLICATE, |n| 2 * n),
        |n| {
            let imports = repeat(n, |it| import_block(&format!(r#"b["files-{it}"]"#), it));
            with_duplicates_in_b(n, for_each_block(n) + &imports, Vec::new())
        },
    ),
    shape("removed blocks", JSON, (DUPLICATE, |n| 2 * n), |n| {
        let removed = repeat(n, |it| {
            formatdoc! {"
                removed {{
                  from = aws_s3_bucket.b{it}
                  lifecycle {{
                    destroy = true
                  }}
                }}
            "}
        });
        with_duplicates_in_b(n, removed, buckets("b", n))
    }),
    shape("deleted blocks", JSON, (DUPLICATE, |n| 2 * n), |n| {
        with_duplicates_in_b(n, LOCAL_BACKEND.into(), buckets("b", n))
    }),
    shape("renamed blocks", JSON, (DUPLICATE, |n| 2 * n), |n| {
        with_duplicates_in_b(n, bucket_blocks("b", n), buckets("old", n))
    }),
    shape(
        "deleted keys of for_each",
        JSON,
        (DUPLICATE, |n| 2 * n),
        |n| {
            // The keys are now `other-0`, `other-1`, …, while the state still has the old ones.
            let block = for_each_block(n).replace("files-", "other-");
            with_duplicates_in_b(n, block, keyed_buckets("b", n))
        },
    ),
    // Every block in `a` has an `allow` comment above it, which leaves only the findings in `b`.
    shape("allow comments", JSON, (DUPLICATE, |n| n), |n| {
        let allowed = "\n# gantrycd-ls: allow duplicate-identity\nresource";
        with_duplicates_in_b(
            n,
            bucket_blocks("b", n).replace("resource", allowed),
            buckets("b", n),
        )
    }),
    // Every block in `a` has an ignore comment above it. An ignored resource has no identity, so
    // neither stack reports a duplicate.
    shape("ignore comments", JSON, (DUPLICATE, |_| 0), |n| {
        let ignored = "\n# gantrycd:resource-identity: ignore=true\nresource";
        with_duplicates_in_b(
            n,
            bucket_blocks("b", n).replace("resource", ignored),
            buckets("b", n),
        )
    }),
    // Every bucket sets its identity tag to a bare `null`, which `--fix` repairs.
    shape(
        "safe fixes in one file",
        &[Usage::Json, Usage::Fix],
        ("bare-null", |n| n),
        |n| {
            // This replaces each block's closing brace, so it becomes the last argument.
            let tags = "\n  tags = { \"gantrycd:resource-identity\" = null }\n}";
            vec![file(
                "a/main.tf",
                bucket_blocks("b", n).replace("\n}", tags),
            )]
        },
    ),
    // Every bucket has the realm `a/b`, which is invalid because of the slash.
    shape(
        "a .tf.json file on one line",
        &[Usage::Text, Usage::Json],
        ("malformed-realm", |n| n),
        |n| {
            let block = json!({ "tags": { "gantrycd:resource-identity-realm": "a/b" } });
            let blocks: Value = (0..n).map(|it| (format!("b{it}"), block.clone())).collect();
            let text = json!({ "resource": { "aws_s3_bucket": blocks } }).to_string();
            vec![
                file("a/main.tf.json", text),
                file("a/terraform.tfstate", state(buckets("b", n))),
            ]
        },
    ),
    // Each stack reads the state of the next, and the last one reads the first.
    shape(
        "stacks in one cycle",
        &[Usage::Text, Usage::Json],
        ("dependency-cycle", |n| n),
        |n| {
            stacks(n, |it| {
                (
                    remote_state("next", &format!("s{}", (it + 1) % n)),
                    state(Vec::new()),
                )
            })
        },
    ),
    // Stack `a` reads the state of every other stack, and each of those reads `a`.
    shape(
        "stacks that each form a cycle with one hub",
        JSON,
        ("dependency-cycle", |n| 2 * n),
        |n| {
            let mut files = stacks(n, |_| (remote_state("a", "a"), state(Vec::new())));
            files.push(file(
                "a/main.tf",
                repeat(n, |it| remote_state(&format!("s{it}"), &format!("s{it}"))),
            ));
            files.push(file("a/terraform.tfstate", state(Vec::new())));
            files
        },
    ),
    shape(
        "stacks with one bucket",
        &[Usage::Text, Usage::Json],
        (DUPLICATE, |n| n),
        |n| stacks(n, |_| (bucket_blocks("b", 1), state(buckets("b", 1)))),
    ),
    shape(
        "stacks that share a state",
        JSON,
        ("shared-state", |n| n),
        |n| {
            let backend = indoc! {r#"
                terraform {
                  backend "s3" {
                    bucket = "states"
                    key = "one"
                  }
                }
            "#};
            let configuration = |it| format!("{backend}resource \"aws_vpc\" \"v{it}\" {{}}\n");
            (0..n)
                .map(|it| file(format!("s{it}/main.tf"), configuration(it)))
                .collect()
        },
    ),
    // One finding covers all the stacks that look up the deleted bucket.
    shape(
        "readers of a deleted bucket",
        JSON,
        ("breaks-reader", |_| 1),
        |n| {
            let data = indoc! {r#"
                data "aws_s3_bucket" "b0" {
                  bucket = "files-0"
                }
            "#};
            // In the readers' state, the bucket is a data source.
            let reader_state = state(buckets("b", 1)).replace("\"managed\"", "\"data\"");
            let mut files = stacks(n, |_| (data.to_owned(), reader_state.clone()));
            files.push(file("a/main.tf", LOCAL_BACKEND));
            files.push(file("a/terraform.tfstate", state(buckets("b", 1))));
            files
        },
    ),
    // The same, but the other stacks hardcode its ARN instead of looking it up.
    shape(
        "references to a deleted bucket",
        &[Usage::Text, Usage::Json],
        ("breaks-reader", |_| 1),
        |n| {
            let mut files = stacks(n, bucket_consumer);
            let backend = LOCAL_BACKEND.into();
            files.extend(stack("a", (backend, state(buckets("b", 1)))));
            files
        },
    ),
    // There are `n` pairs of stacks, in which one deletes a bucket that the other refers to.
    shape(
        "stacks that delete used buckets",
        JSON,
        ("breaks-reader", |n| n),
        |n| {
            let pair = |number: usize| {
                // The helpers use the bucket `files-0`, but each pair needs one of its own.
                let rename = |text: String| text.replace("files-0", &format!("files-{number}"));
                let (block, consumer_state) = bucket_consumer(number);
                let backend = LOCAL_BACKEND.into();
                let owner = (backend, rename(state(buckets("b", 1))));
                [
                    stack(&format!("a{number}"), owner),
                    stack(
                        &format!("b{number}"),
                        (rename(block), rename(consumer_state)),
                    ),
                ]
            };
            (0..n).flat_map(pair).flatten().collect()
        },
    ),
    // Stack `a` deletes all its buckets. Stack `b` has the same blocks and state entries that `a`
    // had, turned into data sources.
    shape(
        "deleted buckets of one reader",
        JSON,
        ("breaks-reader", |n| n),
        |n| {
            let reader_state = state(buckets("b", n)).replace("\"managed\"", "\"data\"");
            two_stacks([
                (LOCAL_BACKEND.into(), state(buckets("b", n))),
                (
                    bucket_blocks("b", n).replace("resource", "data"),
                    reader_state,
                ),
            ])
        },
    ),
    shape(
        "readers of a missing output",
        JSON,
        ("missing-output", |n| n),
        |n| {
            let mut files = stacks(n, |_| {
                (remote_state("a", "a") + &output_reads(1), state(Vec::new()))
            });
            files.push(file(
                "a/main.tf",
                indoc! {r#"
                    output "other" {
                      value = 1
                    }
                "#},
            ));
            files.push(file("a/terraform.tfstate", state(Vec::new())));
            files
        },
    ),
    shape("missing outputs", JSON, ("missing-output", |n| n), |n| {
        let others = repeat(10, |it| {
            formatdoc! {r#"
                output "other{it}" {{
                  value = 1
                }}
            "#}
        });
        two_stacks([
            (others, state(Vec::new())),
            (remote_state("a", "a") + &output_reads(n), state(Vec::new())),
        ])
    }),
    // The outputs that `b` reads are still in the state of `a`, but no longer in its configuration.
    shape("deleted outputs", JSON, ("breaks-reader", |n| n), |n| {
        let outputs: Value = (0..n)
            .map(|it| (format!("o{it}"), json!({ "value": 1, "type": "number" })))
            .collect();
        let owner_state =
            state(Vec::new()).replace("\"outputs\":{}", &format!("\"outputs\":{outputs}"));
        two_stacks([
            (LOCAL_BACKEND.into(), owner_state),
            (remote_state("a", "a") + &output_reads(n), state(Vec::new())),
        ])
    }),
];

/// Declares the buckets `files-0`, `files-1`, … in separate blocks named `{name}0`, `{name}1`, …
fn bucket_blocks(name: &str, count: usize) -> String {
    repeat(count, |it| {
        formatdoc! {r#"
            resource "aws_s3_bucket" "{name}{it}" {{
              bucket = "files-{it}"
            }}
        "#}
    })
}

/// Declares the buckets `files-0`, `files-1`, … in a single `for_each` block named `b`.
pub fn for_each_block(count: usize) -> String {
    let keys = repeat(count, |it| format!("    \"files-{it}\",\n"));
    formatdoc! {r#"
        resource "aws_s3_bucket" "b" {{
          for_each = toset([
        {keys}  ])
          bucket = each.key
        }}
    "#}
}

fn moved_block(from: &str, to: &str) -> String {
    formatdoc! {"
        moved {{
          from = aws_s3_bucket.{from}
          to = aws_s3_bucket.{to}
        }}
    "}
}

/// Returns a block that imports the bucket `files-{number}` as `aws_s3_bucket.{to}`.
fn import_block(to: &str, number: usize) -> String {
    formatdoc! {r#"
        import {{
          to = aws_s3_bucket.{to}
          id = "files-{number}"
        }}
    "#}
}

/// Returns a `terraform_remote_state` block called `name` that reads the local state of `stack`.
pub fn remote_state(name: &str, stack: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "{name}" {{
          backend = "local"
          config = {{ path = "../{stack}/terraform.tfstate" }}
        }}
    "#}
}

/// Returns blocks that read the outputs `o0`, `o1`, … of the remote state `a`.
fn output_reads(count: usize) -> String {
    repeat(count, |it| {
        formatdoc! {r#"
            output "read{it}" {{
              value = data.terraform_remote_state.a.outputs.o{it}
            }}
        "#}
    })
}

/// Returns the `(configuration, state)` of a stack whose Lambda function refers to the bucket
/// `files-0` by ARN.
fn bucket_consumer(number: usize) -> (String, String) {
    let bucket = "arn:aws:s3:::files-0";
    let block = formatdoc! {r#"
        resource "aws_lambda_function" "f" {{
          environment {{
            variables = {{ BUCKET = "{bucket}" }}
          }}
        }}
    "#};
    let attributes = json!({
        "arn": format!("arn:aws:lambda:eu-west-1:111122223333:function:f{number}"),
        "environment": [{ "variables": { "BUCKET": bucket } }],
    });
    let mut function = resource("f", vec![json!({ "attributes": attributes })]);
    function["type"] = json!("aws_lambda_function");
    (block, state(vec![function]))
}

/// Returns the state's instance object for the bucket `files-{number}`.
fn instance(number: usize) -> Value {
    let name = format!("files-{number}");
    let arn = format!("arn:aws:s3:::{name}");
    json!({ "attributes": { "arn": arn, "id": name, "bucket": name, "tags": {}, "tags_all": {} } })
}

/// Returns the state's entry for `aws_s3_bucket.{name}`. Callers overwrite `type` or `mode` to get
/// other kinds of resource.
pub fn resource(name: &str, instances: Vec<Value>) -> Value {
    json!({
        "mode": "managed", "type": "aws_s3_bucket", "name": name, "instances": instances,
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
    })
}

/// Returns the state resources that correspond to [`bucket_blocks`].
pub fn buckets(name: &str, count: usize) -> Vec<Value> {
    (0..count)
        .map(|it| resource(&format!("{name}{it}"), vec![instance(it)]))
        .collect()
}

/// Returns the state resource that corresponds to [`for_each_block`].
pub fn keyed_buckets(name: &str, count: usize) -> Vec<Value> {
    let keyed = |number| {
        let mut instance = instance(number);
        instance["index_key"] = json!(format!("files-{number}"));
        instance
    };
    vec![resource(name, (0..count).map(keyed).collect())]
}

/// Returns a state file with a placeholder for its lineage, which [`stack`] fills in.
pub fn state(resources: Vec<Value>) -> String {
    let state = json!({
        "version": 4, "serial": 1, "lineage": "LINEAGE", "outputs": {}, "resources": resources,
    });
    state.to_string()
}

/// Returns the `main.tf` and `terraform.tfstate` of the stack `name`.
pub fn stack(name: &str, (configuration, state): (String, String)) -> [(String, String); 2] {
    [
        file(format!("{name}/main.tf"), configuration),
        file(
            format!("{name}/terraform.tfstate"),
            state.replace("LINEAGE", name),
        ),
    ]
}

/// Generates the stacks `s0`, `s1`, …, calling `content` for each one's `(configuration, state)`.
pub fn stacks(count: usize, content: impl Fn(usize) -> (String, String)) -> Files {
    (0..count)
        .flat_map(|it| stack(&format!("s{it}"), content(it)))
        .collect()
}

/// Generates the stacks `a` and `b` from their `(configuration, state)`.
pub fn two_stacks([a, b]: [(String, String); 2]) -> Files {
    [stack("a", a), stack("b", b)].concat()
}

/// Generates a stack `a` with this `configuration`, and with `resources` in its state. Stack `b`
/// already manages the first `count` buckets, so any of them that `a` manages is a duplicate.
fn with_duplicates_in_b(count: usize, configuration: String, resources: Vec<Value>) -> Files {
    two_stacks([
        (configuration, state(resources)),
        (bucket_blocks("b", count), state(buckets("b", count))),
    ])
}
