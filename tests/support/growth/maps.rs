//! Generates workspaces that use one map with `n` entries in various ways. The number of evaluation
//! steps must grow at most linearly with `n`.

use indoc::{formatdoc, indoc};

use super::changes::with_one_reader;
use super::large_inputs::{Files, file, repeat};
use super::shapes::{GrowingShape, Usage, shape};

const SINCE: &[Usage] = &[Usage::Since];
/// The one finding that every workspace from [`with_rules`] produces, whatever its size.
const ONE_BROKEN_READER: (&str, fn(usize) -> usize) = ("breaks-reader", |_| 1);

/// Each entry lists a name, the commands to measure, the expected finding code with its count for
/// size `n`, and a function that generates the files.
pub const MAPS: &[GrowingShape] = &[
    shape(
        "a map as the input of a module",
        SINCE,
        ONE_BROKEN_READER,
        |n| with_rules(n, &rule("var.rules", "each.value")),
    ),
    shape("a merged map", SINCE, ONE_BROKEN_READER, |n| {
        with_rules(n, &rule("merge(var.rules, {})", "each.value"))
    }),
    shape("a map from a loop", SINCE, ONE_BROKEN_READER, |n| {
        with_rules(n, &rule("{ for k, v in var.rules : k => v }", "each.value"))
    }),
    shape("a lookup for each key", SINCE, ONE_BROKEN_READER, |n| {
        with_rules(
            n,
            &rule("toset(keys(var.rules))", "lookup(var.rules, each.key)"),
        )
    }),
    shape("the position of each key", SINCE, ONE_BROKEN_READER, |n| {
        with_rules(
            n,
            &rule(
                "var.rules",
                "values(var.rules)[index(sort(keys(var.rules)), each.key)]",
            ),
        )
    }),
    shape("a search among the keys", SINCE, ONE_BROKEN_READER, |n| {
        with_rules(
            n,
            &rule(
                "{ for k, v in var.rules : k => v if contains(keys(var.rules), k) }",
                "each.value",
            ),
        )
    }),
    shape(
        "the whole map as the input of each call",
        SINCE,
        ONE_BROKEN_READER,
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
                inputs.to_owned() + &rule(r#"toset(["a"])"#, "var.rules[var.key]"),
            ));
            files
        },
    ),
    shape("a map below an index", SINCE, ONE_BROKEN_READER, |n| {
        let all = "locals { all = { prod = { rules = var.rules } } }\n".to_owned();
        with_rules(
            n,
            &(all + &rule("var.rules", r#"local.all["prod"].rules[each.key]"#)),
        )
    }),
    shape(
        "lookups with an unknown key",
        SINCE,
        ONE_BROKEN_READER,
        |n| {
            let block = rule(r#"toset(["a"])"#, "lookup(var.rules, var.unset)");
            with_rules(
                n,
                &repeat(n / 10, |it| block.replace("\"r\"", &format!("\"r{it}\""))),
            )
        },
    ),
    shape(
        "a map of states with a renamed key",
        &[Usage::Json],
        ("breaks-reader", |n| n),
        |n| {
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
            files.push(file("hub/main.tf", hub));
            files
        },
    ),
];

/// Returns a security group rule with `for_each = instances`, which takes its arguments from the
/// expression `entry`.
fn rule(instances: &str, entry: &str) -> String {
    formatdoc! {r#"
        resource "aws_security_group_rule" "r" {{
          for_each = {instances}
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
/// contains the blocks in `users`.
///
/// Stack `a` then calls a second module, which refers to the role `ci-y`. Stack `b` renames that
/// role, because `EDITED` is `y` in the base revision. The resulting finding shows that the
/// analysis got past the map. Neither stack has state.
fn with_rules(count: usize, users: &str) -> Files {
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
                {users}"#},
        ),
        file(
            "z/main.tf",
            "resource \"aws_iam_instance_profile\" \"p\" { role = \"ci-y\" }\n",
        ),
    ]
}
