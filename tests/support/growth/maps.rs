//! Generates workspaces, called *shapes*, that use a map with `n` entries in various ways.
//! `tests/it/cli/growth.rs` asserts that the number of evaluation steps grows at most linearly with
//! `n`.
//!
//! Most shapes have the form `with_rules(n, &rule_block(FOR_EACH, ENTRY))`. That passes the map to
//! a module as `var.rules`, where a security group rule iterates over `FOR_EACH` and takes its
//! arguments from the map entry `ENTRY`.

use indoc::{formatdoc, indoc};

use super::changes::with_one_reader;
use super::large_inputs::{Files, file, repeat};
use super::shapes::{GrowingShape, Usage, shape};

/// Measures only `check --since`, which compares the files with a base revision.
const SINCE: &[Usage] = &[Usage::Since];
/// The one finding that every workspace from [`with_rules`] produces, whatever its size. It has
/// nothing to do with the map, and only proves that the analysis finished.
const ONE_FINDING: (&str, fn(usize) -> usize) = ("breaks-reader", |_| 1);

/// Each entry lists a name, the commands to measure, the expected finding code with its count for
/// size `n`, and a function that generates the files.
pub const MAPS: &[GrowingShape] = &[
    shape("a map as the input of a module", SINCE, ONE_FINDING, |n| {
        with_rules(n, &rule_block("var.rules", "each.value"))
    }),
    shape("a merged map", SINCE, ONE_FINDING, |n| {
        with_rules(n, &rule_block("merge(var.rules, {})", "each.value"))
    }),
    shape("a map from a loop", SINCE, ONE_FINDING, |n| {
        with_rules(
            n,
            &rule_block("{ for k, v in var.rules : k => v }", "each.value"),
        )
    }),
    shape("a lookup for each key", SINCE, ONE_FINDING, |n| {
        with_rules(
            n,
            &rule_block("toset(keys(var.rules))", "lookup(var.rules, each.key)"),
        )
    }),
    shape(
        "a lookup by the index of each key",
        SINCE,
        ONE_FINDING,
        |n| {
            with_rules(
                n,
                &rule_block(
                    "var.rules",
                    "values(var.rules)[index(sort(keys(var.rules)), each.key)]",
                ),
            )
        },
    ),
    shape("a map filtered with contains", SINCE, ONE_FINDING, |n| {
        with_rules(
            n,
            &rule_block(
                "{ for k, v in var.rules : k => v if contains(keys(var.rules), k) }",
                "each.value",
            ),
        )
    }),
    // Module `e` has one instance per entry, and each instance receives the entire map.
    shape(
        "the whole map as the input of each call",
        SINCE,
        ONE_FINDING,
        |n| {
            let call = indoc! {r#"
                module "e" {
                  source = "../e"
                  for_each = var.rules
                  key = each.key
                  rules = var.rules
                }
            "#};
            let inputs = indoc! {r#"
                variable "key" {}
                variable "rules" { type = map(object({ group = string, cidr = string })) }
            "#};
            let mut files = with_rules(n, call);
            files.push(file(
                "e/main.tf",
                inputs.to_owned() + &rule_block(r#"toset(["a"])"#, "var.rules[var.key]"),
            ));
            files
        },
    ),
    shape("a map nested in another map", SINCE, ONE_FINDING, |n| {
        let all = "locals { all = { prod = { rules = var.rules } } }\n".to_owned();
        with_rules(
            n,
            &(all + &rule_block("var.rules", r#"local.all["prod"].rules[each.key]"#)),
        )
    }),
    shape("lookups with an unknown key", SINCE, ONE_FINDING, |n| {
        let block = rule_block(r#"toset(["a"])"#, "lookup(var.rules, var.unset)");
        // For every 10 entries, add a copy of the block, renamed from `r` to `r0`, `r1`, …
        let copies = repeat(n / 10, |it| block.replace(r#""r""#, &format!(r#""r{it}""#)));
        with_rules(n, &copies)
    }),
    shape(
        "a map of remote states with a renamed output key",
        &[Usage::Json],
        ("breaks-reader", |n| n),
        |n| {
            // `n` stacks rename the key `a` of their output `x`. The stack `hub` still reads that
            // key from all of them, through a single `for_each` data source.
            let mut files = with_one_reader(n, r#"{ renamed = "x", b = "y" }"#);
            let names = Vec::from_iter((0..n).map(|it| format!("s{it}")));
            let hub = formatdoc! {r#"
                data "terraform_remote_state" "s" {{
                  for_each = toset({names:?})
                  backend = "local"
                  config = {{ path = "../${{each.key}}/terraform.tfstate" }}
                }}
                output "all" {{
                  value = [for s in data.terraform_remote_state.s : s.outputs.x.a]
                }}
            "#};
            // This overwrites the file from `with_one_reader`, which has one data source per stack.
            files.push(file("hub/main.tf", hub));
            files
        },
    ),
];

/// Returns a security group rule named `r`. Both parameters are HCL expressions: `for_each`
/// selects the instances, and `entry` is the map entry that supplies each one's arguments.
fn rule_block(for_each: &str, entry: &str) -> String {
    formatdoc! {r#"
        resource "aws_security_group_rule" "r" {{
          for_each = {for_each}
          security_group_id = {entry}.group
          cidr_blocks = [{entry}.cidr]
        }}
    "#}
}

/// Returns the path and contents of a stack's `main.tf`, with an S3 backend, an AWS provider and
/// `blocks`.
pub fn remote_stack(name: &str, blocks: &str) -> (String, String) {
    let start = formatdoc! {r#"
        terraform {{
          backend "s3" {{
            bucket = "states"
            key = {name:?}
          }}
        }}
        provider "aws" {{
          region = "eu-west-1"
          allowed_account_ids = ["111122223333"]
        }}
    "#};
    file(format!("{name}/main.tf"), start + blocks)
}

/// Generates a stack `a` that passes a map with `count` entries, as `var.rules`, to a module that
/// contains `module_blocks`. The module also receives `var.unset`, whose value is unknown.
///
/// The remaining files produce [`ONE_FINDING`]. After that module, `a` calls the module `z`, which
/// refers to the role `ci-y`, and stack `b` renames that role to `ci-EDITED`. The base revision
/// has the old name because [`GrowingShape::write`] commits every `EDITED` as `y`. The comment
/// `# EDITED` makes `a` differ from the base too. Neither stack has state.
fn with_rules(count: usize, module_blocks: &str) -> Files {
    let entries = repeat(count, |it| {
        format!("r{it} = {{ group = data.aws_vpc.v.id, cidr = data.aws_vpc.v.cidr_block }}\n")
    });
    let caller = formatdoc! {r#"
        # EDITED
        variable "unset" {{}}
        data "aws_vpc" "v" {{}}
        locals {{
          rules = {{
        {entries}}}
        }}
        module "m" {{
          source = "../m"
          rules = local.rules
          unset = var.unset
        }}
        module "z" {{
          source = "../z"
        }}
    "#};
    vec![
        remote_stack("a", &caller),
        remote_stack(
            "b",
            "resource \"aws_iam_role\" \"r\" { name = \"ci-EDITED\" }\n",
        ),
        file(
            "m/main.tf",
            formatdoc! {r#"
                variable "rules" {{}}
                variable "unset" {{}}
                {module_blocks}"#},
        ),
        file(
            "z/main.tf",
            "resource \"aws_iam_instance_profile\" \"p\" { role = \"ci-y\" }\n",
        ),
    ]
}
