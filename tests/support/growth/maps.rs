//! Generates workspaces with one large map. The number of evaluation steps must grow at most
//! linearly with its entries.

use super::changes::with_one_reader;
use super::large_inputs::{Files, file, repeat};
use super::shapes::{GrowingShape, Usage, shape};

const SINCE: &[Usage] = &[Usage::Since];
const HARM: (&str, fn(usize) -> usize) = ("breaks-reader", |_| 1);

pub const MAPS: &[GrowingShape] = &[
    shape("a map as the input of a module", SINCE, HARM, |n| {
        with_rules(n, &rule("var.rules", "each.value"))
    }),
    shape("a merged map", SINCE, HARM, |n| {
        with_rules(n, &rule("merge(var.rules, {})", "each.value"))
    }),
    shape("a map from a loop", SINCE, HARM, |n| {
        with_rules(n, &rule("{ for k, v in var.rules : k => v }", "each.value"))
    }),
    shape("a lookup for each key", SINCE, HARM, |n| {
        with_rules(
            n,
            &rule("toset(keys(var.rules))", "lookup(var.rules, each.key)"),
        )
    }),
    shape("the position of each key", SINCE, HARM, |n| {
        with_rules(
            n,
            &rule(
                "var.rules",
                "values(var.rules)[index(sort(keys(var.rules)), each.key)]",
            ),
        )
    }),
    shape("a search among the keys", SINCE, HARM, |n| {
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
        HARM,
        |n| {
            let call = "module \"e\" {\n  source = \"../e\"\n  for_each = var.rules\n  key = \
                        each.key\n  rules = var.rules\n}\n";
            let inputs = "variable \"key\" {}\nvariable \"rules\" { type = map(object({ group = \
                          string, cidr = string })) }\n";
            let mut files = with_rules(n, call);
            files.push(file(
                "e/main.tf",
                inputs.to_owned() + &rule("toset([\"a\"])", "var.rules[var.key]"),
            ));
            files
        },
    ),
    shape("a map below an index", SINCE, HARM, |n| {
        let all = "locals { all = { prod = { rules = var.rules } } }\n".to_owned();
        with_rules(
            n,
            &(all + &rule("var.rules", "local.all[\"prod\"].rules[each.key]")),
        )
    }),
    shape("lookups with an unknown key", SINCE, HARM, |n| {
        let block = rule("toset([\"a\"])", "lookup(var.rules, var.unset)");
        with_rules(
            n,
            &repeat(n / 10, |it| block.replace("\"r\"", &format!("\"r{it}\""))),
        )
    }),
    shape(
        "a map of states with a renamed key",
        &[Usage::Json],
        ("breaks-reader", |n| n),
        |n| {
            let mut files = with_one_reader(n, "{ renamed = \"x\", b = \"y\" }");
            let names = Vec::from_iter((0..n).map(|it| format!("s{it}")));
            let hub = format!(
                "data \"terraform_remote_state\" \"s\" {{\n  for_each = toset({names:?})\n  \
                 backend = \"local\"\n  config = {{ path = \"../${{each.key}}/terraform.tfstate\" \
                 }}\n}}\noutput \"all\" {{\n  value = [for s in data.terraform_remote_state.s : \
                 s.outputs.x.a]\n}}\n"
            );
            files.push(file("hub/main.tf", hub));
            files
        },
    ),
];

fn rule(instances: &str, entry: &str) -> String {
    format!(
        "resource \"aws_security_group_rule\" \"r\" {{\n  for_each = {instances}\n  \
         security_group_id = {entry}.group\n  cidr_blocks = [{entry}.cidr]\n}}\n"
    )
}

pub fn remote_stack(name: &str, blocks: &str) -> (String, String) {
    let start = format!(
        "terraform {{\n  backend \"s3\" {{\n    bucket = \"states\"\n    key = {name:?}\n  }}\n}}\n\
         provider \"aws\" {{\n  region = \"eu-west-1\"\n  allowed_account_ids = \
         [\"111122223333\"]\n}}\n"
    );
    file(format!("{name}/main.tf"), start + blocks)
}

/// After the users of the map, `a` names a role that `b` replaces. Neither has a state.
fn with_rules(count: usize, users: &str) -> Files {
    let entries = repeat(count, |it| {
        format!("r{it} = {{ group = data.aws_vpc.v.id, cidr = data.aws_vpc.v.cidr_block }}\n")
    });
    let caller = format!(
        "# EDITED\nvariable \"unset\" {{}}\ndata \"aws_vpc\" \"v\" {{}}\nlocals {{\n  rules = {{\n\
         {entries}}}\n}}\nmodule \"m\" {{\n  source = \"../m\"\n  rules = local.rules\n  unset = \
         var.unset\n}}\nmodule \"z\" {{\n  source = \"../z\"\n}}\n"
    );
    vec![
        remote_stack("a", &caller),
        remote_stack(
            "b",
            "resource \"aws_iam_role\" \"r\" { name = \"ci-EDITED\" }\n",
        ),
        file(
            "m/main.tf",
            format!("variable \"rules\" {{}}\nvariable \"unset\" {{}}\n{users}"),
        ),
        file(
            "z/main.tf",
            "resource \"aws_iam_instance_profile\" \"p\" { role = \"ci-y\" }\n",
        ),
    ]
}
