//! Tests how changes to the outputs of stack `a` affect the downstream stack `b`.
//!
//! In the fixtures, `'` stands for `"`, and `remote` for the outputs of `a`.
//! `tests/real/tools/terraform/output_shapes.rs` compares many more output shapes with real plans.

use std::collections::BTreeSet;

use gantrycd_analysis::Analyzer;
use gantrycd_analysis::internals::find_unknown_reads;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Severity};
use gantrycd_inputs::project::StackId;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::{formatdoc, indoc};

/// The ways in which a stack reads outputs.
#[derive(Clone, Copy, Debug)]
enum Wiring {
    RemoteState,
    TfeOutputs,
    Terragrunt,
}

const WIRINGS: [Wiring; 3] = [Wiring::RemoteState, Wiring::TfeOutputs, Wiring::Terragrunt];

const UNIT: &str = indoc! {"
    remote_state {
      backend = 'local'
      config = { path = '${get_terragrunt_dir()}/terraform.tfstate' }
    }
"};

/// Each stack has a configuration and a state. In `b`, `local.x` has the value of `read`.
fn stacks(wiring: Wiring, [a, a_state]: [&str; 2], read: &str, [b, b_state]: [&str; 2]) -> String {
    let (outputs, files) = match wiring {
        Wiring::RemoteState => (
            "data.terraform_remote_state.a.outputs",
            indoc! {"
                #- b/read.tf
                terraform {
                  backend 'local' {}
                }
                data 'terraform_remote_state' 'a' {
                  backend = 'local'
                  config = { path = '../a/terraform.tfstate' }
                }
                locals { x = READ }"}
            .to_owned(),
        ),
        Wiring::TfeOutputs => (
            "data.tfe_outputs.a.nonsensitive_values",
            indoc! {"
                #- a/cloud.tf
                terraform {
                  cloud {
                    organization = 'o'
                    workspaces { name = 'a' }
                  }
                }
                #- b/read.tf
                terraform {
                  backend 'local' {}
                }
                data 'tfe_outputs' 'a' {
                  organization = 'o'
                  workspace = 'a'
                }
                locals { x = READ }"}
            .to_owned(),
        ),
        Wiring::Terragrunt => (
            "dependency.a.outputs",
            formatdoc! {"
                #- a/terragrunt.hcl
                {UNIT}#- b/read.tf
                variable 'x' {{}}
                locals {{ x = var.x }}
                #- b/terragrunt.hcl
                {UNIT}dependency 'a' {{ config_path = '../a' }}
                locals {{ key = 'k' }}
                inputs = {{ x = READ }}"},
        ),
    };
    let files = files.replace("READ", &read.replace("remote", outputs));
    formatdoc! {"
        #- a/main.tf
        {a}
        #- a/terraform.tfstate
        {a_state}
        #- b/main.tf
        {b}
        #- b/terraform.tfstate
        {b_state}
        {files}
    "}
    .replace('\'', "\"")
}

/// Compares the most severe finding with `SEVERITY CODE: TEXT`. Information counts as none.
#[track_caller]
fn assert_worst(text: &str, expected: &str) {
    let (kind, part) = expected.split_once(": ").unwrap_or((expected, ""));
    for fixture in [Fixture::new(text), Fixture::noisy(text)] {
        let findings = checks::run(&fixture.snapshot(), &Default::default());
        let serious = findings
            .iter()
            .filter(|it| it.severity >= Severity::Warning);
        let worst = serious.max_by_key(|it| (it.severity, it.is_cause()));
        let found = worst.map(|it| format!("{} {}", it.severity.as_str(), it.code));
        let message = worst.map(|it| format!("{} {:?}", it.message(), it.text.label));
        let message = message.unwrap_or_default();
        assert_eq!(found.unwrap_or_default(), kind, "{text}{message}");
        assert!(message.contains(part), "{text}{message}");
    }
}

const GROUPS: &str = "\
aws_security_group.old arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000a .id=sg-0000000000000000a
aws_security_group.new arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000b .id=sg-0000000000000000b
output.groups={'old':'sg-0000000000000000a','new':'sg-0000000000000000b'}";

#[test]
fn a_rule_that_moves_to_another_group_is_no_victim() {
    let a = indoc! {"
        resource 'aws_security_group' 'new' {}
        output 'groups' { value = { old = aws_security_group.new.id, new = aws_security_group.new.id } }"};
    let b = [
        "resource 'aws_security_group_rule' 'r' { security_group_id = local.x }",
        "aws_security_group_rule.r .security_group_id=sg-0000000000000000a untaggable",
    ];
    for wiring in WIRINGS {
        assert_worst(&stacks(wiring, [a, GROUPS], "remote.groups.new", b), "");
        let stays = stacks(wiring, [a, GROUPS], "remote.groups.old", b);
        assert_worst(&stays, "error destroys-parent");
    }
}

#[test]
fn a_rule_that_a_default_turns_off_is_no_victim() {
    let a = "resource 'aws_security_group' 'new' {}\noutput 'groups' { value = { old = '' } }";
    let state = "aws_security_group_rule.r[0] .security_group_id=sg-0000000000000000a untaggable\n\
                 aws_s3_bucket.b arn=arn:aws:s3:::passed";
    let contradicted =
        "variable 'name' { default = 'x' }\nresource 'aws_s3_bucket' 'b' { bucket = var.name }";
    for (default, further, expected) in [
        (false, "", ""),
        (true, "", "error destroys-parent"),
        (
            false,
            "#- b/terraform.tfvars\naccess = true",
            "error destroys-parent",
        ),
        (false, contradicted, "warning destroys-parent: are unknown"),
    ] {
        let b = formatdoc! {"
            variable 'access' {{ default = {default} }}
            resource 'aws_security_group_rule' 'r' {{
              count = var.access ? 1 : 0
              security_group_id = local.x
            }}
            {further}"};
        let text = stacks(
            Wiring::RemoteState,
            [a, GROUPS],
            "remote.groups.old",
            [&b, state],
        );
        assert_worst(&text, expected);
    }
}

#[test]
fn a_subscription_that_moves_to_another_topic_is_no_victim() {
    let a = [
        indoc! {"
            resource 'aws_sns_topic' 'new' { name = 'new' }
            output 'topics' { value = [aws_sns_topic.new.arn, aws_sns_topic.new.arn] }"},
        indoc! {"
            aws_sns_topic.old arn=arn:aws:sns:eu-west-1:111122223333:old
            aws_sns_topic.new arn=arn:aws:sns:eu-west-1:111122223333:new
            output.topics=['arn:aws:sns:eu-west-1:111122223333:old','arn:aws:sns:eu-west-1:111122223333:new']"},
    ];
    let b = [
        "resource 'aws_sns_topic_subscription' 's' { topic_arn = local.x }",
        "aws_sns_topic_subscription.s .topic_arn=arn:aws:sns:eu-west-1:111122223333:old untaggable",
    ];
    for wiring in WIRINGS {
        assert_worst(&stacks(wiring, a, "remote.topics[1]", b), "");
        let stays = stacks(wiring, a, "remote.topics[0]", b);
        assert_worst(&stays, "error destroys-parent");
    }
}

const BUCKETS: &str = indoc! {"
    resource 'aws_s3_bucket' 'logs' { bucket = 'logs' }
    resource 'aws_s3_bucket' 'other' { bucket = 'other' }
    resource 'aws_s3_bucket_notification' 'n' { bucket = 'logs' }
"};
const BUCKET_ROWS: &str = "\
aws_s3_bucket.logs arn=arn:aws:s3:::logs .bucket=logs
aws_s3_bucket.other arn=arn:aws:s3:::other .bucket=other
aws_s3_bucket_notification.n .bucket=logs untaggable
output.buckets={'k':'logs','l':'other'}";
const NEW_NOTIFICATION: [&str; 2] = [
    "resource 'aws_s3_bucket_notification' 'n' { bucket = local.x }",
    "output.y",
];

fn bucket_owner(value: &str) -> String {
    format!("{BUCKETS}output 'buckets' {{ value = {value} }}")
}

fn bucket_stacks(wiring: Wiring, value: &str, read: &str) -> String {
    let owner = bucket_owner(value);
    stacks(wiring, [&owner, BUCKET_ROWS], read, NEW_NOTIFICATION)
}

const SAME_BUCKETS: &str = "{ k = aws_s3_bucket.logs.id, l = 'other' }";
const UNSTABLE: &str = "warning same-slot: an output that the next apply of stack `a` may change";

#[test]
fn a_new_resource_has_the_key_from_an_output_unless_the_output_may_change() {
    for wiring in WIRINGS {
        for (value, read, expected) in [
            (SAME_BUCKETS, "remote.buckets.k", "error same-slot"),
            (SAME_BUCKETS, "remote.buckets.l", ""),
            (
                "{ k = 'logs', l = 'x' }",
                "remote.buckets.k",
                "error same-slot",
            ),
            ("{ k = 'other', l = 'other' }", "remote.buckets.k", UNSTABLE),
            (
                "timestamp() == '' ? {} : null",
                "remote.buckets.k",
                UNSTABLE,
            ),
            ("{ k = 'other', l = 'other' }", "'logs'", "error same-slot"),
        ] {
            assert_worst(&bucket_stacks(wiring, value, read), expected);
        }
    }
}

#[test]
fn a_new_resource_follows_a_replaced_parent() {
    let a = indoc! {"
        resource 'aws_s3_bucket' 'logs' { bucket = 'renamed' }
        resource 'aws_s3_bucket' 'other' { bucket = 'other' }
        resource 'aws_s3_bucket_notification' 'n' { bucket = aws_s3_bucket.logs.id }
        output 'buckets' { value = { k = aws_s3_bucket.logs.id, l = 'other' } }"};
    for wiring in WIRINGS {
        let text = stacks(
            wiring,
            [a, BUCKET_ROWS],
            "remote.buckets.k",
            NEW_NOTIFICATION,
        );
        assert_worst(&text, UNSTABLE);
        let without_own = text.replacen(r#"resource "aws_s3_bucket_notification""#, "# ", 1);
        assert_worst(&without_own, "");
    }
}

#[test]
fn a_new_reader_follows_the_output_of_a_replaced_object() {
    let a = indoc! {r#"
        resource "aws_s3_bucket" "logs" { bucket = "renamed" }
        output "id" { value = aws_s3_bucket.logs.id }"#};
    let rows = "aws_s3_bucket.logs arn=arn:aws:s3:::logs .bucket=logs .id=logs\noutput.id=\"logs\"";
    for (b, harm) in [
        (
            r#"data "aws_s3_bucket" "b" { bucket = local.x }"#,
            "error breaks-reader",
        ),
        (
            r#"resource "aws_s3_bucket_policy" "p" { bucket = local.x }"#,
            "warning destroys-parent",
        ),
    ] {
        for (read, expected) in [("remote.id", ""), (r#""logs""#, harm)] {
            assert_worst(
                &stacks(Wiring::RemoteState, [a, rows], read, [b, "output.y"]),
                expected,
            );
        }
    }
    let applied = [
        r#"data "aws_s3_bucket" "b" { bucket = local.x }"#,
        "data.aws_s3_bucket.b arn=arn:aws:s3:::logs",
    ];
    let fixture = Fixture::new(&stacks(
        Wiring::RemoteState,
        [a, rows],
        "remote.id",
        applied,
    ));
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    assert!(findings[0].conflict.as_ref().unwrap().is_uncertain());
}

#[test]
fn a_new_resource_does_not_use_the_old_id_of_an_output() {
    let a = indoc! {"
        resource 'aws_security_group' 'new' {}
        output 'groups' { value = { old = aws_security_group.new.id } }"};
    let b = "# sg-0000000000000000a\nresource 'aws_lb' 'l' { security_groups = [local.x] }";
    for (read, expected) in [
        ("remote.groups.old", ""),
        ("'sg-0000000000000000a'", "warning breaks-reader"),
    ] {
        assert_worst(
            &stacks(Wiring::RemoteState, [a, GROUPS], read, [b, "output.y"]),
            expected,
        );
    }
}

#[test]
fn an_output_passes_through_a_typed_variable() {
    for ty in [
        "map(string)",
        "object({ k = string, m = optional(bool) })",
        "any",
    ] {
        let owner = bucket_owner(SAME_BUCKETS);
        let b = formatdoc! {"
            module 'm' {{
              source = '../m'
              all = local.x
            }}
            #- m/main.tf
            variable 'all' {{ type = {ty} }}
            resource 'aws_s3_bucket_notification' 'n' {{ bucket = var.all['k'] }}"};
        let b = [&b, "output.y"];
        let text = stacks(
            Wiring::RemoteState,
            [&owner, BUCKET_ROWS],
            "remote.buckets",
            b,
        );
        assert_worst(&text, "error same-slot");
    }
}

#[test]
fn a_unit_gets_the_output_only_if_nothing_replaces_it() {
    let text = bucket_stacks(
        Wiring::Terragrunt,
        SAME_BUCKETS,
        "remote.buckets[local.key]",
    );
    let path = r#"config_path = "../a" }"#;
    let with_argument = |line| text.replace(path, &format!("\nconfig_path = \"../a\"\n{line}\n}}"));
    let merged = |other| {
        let start = text.replace("inputs = {", "inputs = merge({");
        format!("{}, {other})\n", start.trim_end())
    };
    for (text, is_known) in [
        (with_argument("mock_outputs = { buckets = {} }"), true),
        (with_argument("skip_outputs = true"), false),
        (merged("{ y = 1 }"), true),
        (merged(r#"{ x = run_cmd("a") }"#), false),
        (merged(r#"jsondecode(run_cmd("a"))"#), false),
        (
            text.clone() + "#- b/terraform.tfvars\nx = \"other\"\n",
            false,
        ),
    ] {
        assert_worst(&text, if is_known { "error same-slot" } else { "" });
    }
}

#[test]
fn another_shape_breaks_only_a_reader_that_needs_the_old_one() {
    let state = "output.db={'name':'t','ips':['x']}";
    let renamed = "{ table_name = 't', ips = ['x'] }";
    for wiring in WIRINGS {
        for (value, read, expected) in [
            (
                renamed,
                "remote.db.name",
                "error breaks-reader: by changing the output `db`",
            ),
            (renamed, "remote.db.table_name", ""),
            (renamed, "try(remote.db.name, 'x')", ""),
            (
                "{ name = 't', ips = [] }",
                "remote.db.ips[0]",
                "error breaks-reader: gets shorter",
            ),
            ("{ name = 't', ips = [] }", "remote.db.name", ""),
            ("sensitive({})", "remote.db.name", ""),
            ("jsondecode(timestamp())", "remote.db.name", ""),
        ] {
            let a = format!("output 'db' {{ value = {value} }}");
            assert_worst(
                &stacks(wiring, [&a, state], read, ["", "output.y"]),
                expected,
            );
        }
    }
}

#[test]
fn the_name_of_an_argument_shows_its_type() {
    let (text, list, map) = ("'x'", "['x']", "{ a = 'x' }");
    for (before, after, line, is_broken) in [
        (text, list, "role_arn = local.x", true),
        (text, list, "subnet_ids = [local.x]", true),
        (list, map, "subnets = local.x", true),
        (list, text, "vpc_config { subnet_ids = local.x }", true),
        (text, list, "role_arn = local.x[0]", false),
        (text, list, "subnet_ids = local.x", false),
        (list, map, "subnets = values(local.x)", false),
        (list, "toset(['x'])", "subnets = local.x", false),
        (text, list, "linked_database_id = local.x", false),
        (text, list, "content = local.x", false),
    ] {
        let a = [
            format!("output 'o' {{ value = {after} }}"),
            format!("output.o={before}"),
        ];
        for (resource_type, is_known) in [("aws_x", true), ("other_x", false)] {
            let b = formatdoc! {"
                resource '{resource_type}' 'r' {{
                  {line}
                }}"};
            let text = stacks(
                Wiring::RemoteState,
                [&a[0], &a[1]],
                "remote.o",
                [&b, "output.y"],
            );
            assert_worst(
                &text,
                if is_broken && is_known {
                    "error breaks-reader"
                } else {
                    ""
                },
            );
        }
    }
}

#[test]
fn a_unit_passes_a_collection_as_text_to_a_variable_for_texts() {
    let a = ["output 'id' { value = { a = 'x' } }", "output.id=['x']"];
    let text = stacks(Wiring::Terragrunt, a, "remote.id", ["", "output.y"]);
    for (ty, expected) in [("list(string)", "error breaks-reader"), ("string", "")] {
        let variable = format!(r#"variable "x" {{ type = {ty} }}"#);
        assert_worst(&text.replace(r#"variable "x" {}"#, &variable), expected);
    }
}

#[test]
fn outputs_that_change_together_break_no_reader() {
    let state = "output.names=['a','b']\noutput.ids=['x','y']";
    let b = [
        indoc! {"
            resource 'terraform_data' 'd' {
              count = length(local.x.names)
              input = local.x.ids[count.index]
            }"},
        "output.y",
    ];
    for (names, expected) in [
        ("['a']", ""),
        ("split(',', timestamp())", ""),
        ("['a', 'b']", "error breaks-reader: the output `ids`"),
    ] {
        let a = format!("output 'names' {{ value = {names} }}\noutput 'ids' {{ value = ['x'] }}");
        assert_worst(
            &stacks(Wiring::RemoteState, [&a, state], "remote", b),
            expected,
        );
    }
}

#[test]
fn a_teardown_does_not_harm_a_reader_with_an_empty_state() {
    for (value, expected) in [
        ("[]", ""),
        ("'x'", "warning breaks-reader: its state is empty"),
    ] {
        let a = format!("output 'ips' {{ value = {value} }}");
        let b = ["", "{'version': 4}"];
        let text = stacks(
            Wiring::RemoteState,
            [&a, "output.ips=['x']"],
            "remote.ips[0]",
            b,
        );
        assert_worst(&text, expected);
    }
}

#[test]
fn only_a_new_state_of_the_owner_plans_the_reader_again() {
    let fixture = Fixture::new(&bucket_stacks(
        Wiring::RemoteState,
        SAME_BUCKETS,
        "remote.buckets.k",
    ));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (settings, mut findings) = (Default::default(), None);
    let mut step = |workspace: &mut _| {
        let (snapshot, diff) = analyzer.update(workspace);
        let findings = findings.get_or_insert_with(|| CheckRunner::new(&snapshot, &settings));
        findings.update_single_stack(&snapshot, &diff, &settings);
        findings.update_cross_stack(&snapshot);
        let severities = Vec::from_iter(findings.by_file().all().map(|it| it.severity));
        (diff.stacks.contains(&StackId::new("b")), severities)
    };
    assert_eq!(step(&mut workspace), (true, vec![Severity::Error]));

    let owner = fixture.path("a/main.tf");
    let edited = bucket_owner("{ k = 'other', l = 'other' }").replace('\'', "\"");
    workspace.open_document(&owner, Source::new(&edited));
    assert_eq!(step(&mut workspace), (false, vec![Severity::Warning]));

    let state = fixture.path("a/terraform.tfstate");
    let rows = BUCKET_ROWS.replace("'k':'logs'", "'k':'other'");
    std::fs::write(&state, state_json("a", &rows.replace('\'', "\""))).unwrap();
    workspace.reload_paths(&BTreeSet::from([state]));
    assert_eq!(step(&mut workspace), (true, vec![]));
}

#[test]
fn an_edited_reader_must_fit_the_next_outputs() {
    const MISFIT: &str = "warning missing-output: doesn't match the outputs of stack `a`";
    let a = [
        indoc! {r#"
            output "new" { value = { host = "h" } }
            output "off" { value = null }"#},
        r#"output.old={"host":"h"}"#,
    ];
    for wiring in WIRINGS {
        for (read, expected) in [
            ("remote.new.port", MISFIT),
            ("remote.off", MISFIT),
            ("merge(remote, {}).nwe", MISFIT),
            ("remote.nwe", "warning missing-output: has no output named"),
            ("remote.new.host", ""),
            ("try(remote.new.port, remote.off, 80)", ""),
            (r#"timestamp() == "" ? remote.new.port : 80"#, ""),
        ] {
            assert_worst(&stacks(wiring, a, read, ["", "output.y"]), expected);
        }
    }
    // Neither another mistake of the reader nor a guess about a type counts.
    for b in [
        "locals { y = [][0] }",
        r#"resource "aws_x" "r" { key_id = local.x }"#,
    ] {
        assert_worst(
            &stacks(Wiring::RemoteState, a, "remote.new", [b, "output.y"]),
            "",
        );
    }
}

#[test]
fn a_stack_behind_a_relay_gets_a_gap() {
    let relay = indoc! {r#"
        output "y" { value = local.x }
        output "z" { value = "z" }
        #- c/main.tf
        terraform {
          backend "local" {}
        }
        data "terraform_remote_state" "b" {
          backend = "local"
          config  = { path = "../b/terraform.tfstate" }
        }
        locals { x = data.terraform_remote_state.b.outputs.NAME }"#};
    let (kept, removed) = (
        r#"output "vpc" { value = "v" }"#,
        r#"output "other" { value = 1 }"#,
    );
    for (a, name, expected) in [
        (removed, "y", &["`y` in stack `b`"][..]),
        (removed, "z", &[]),
        (kept, "y", &[]),
    ] {
        let b = [
            &relay.replace("NAME", name),
            "output.y=\"v\"\noutput.z=\"z\"",
        ];
        let text = stacks(
            Wiring::RemoteState,
            [a, r#"output.vpc="v""#],
            "try(remote.vpc, null)",
            b,
        );
        assert_eq!(
            find_unknown_reads(&Fixture::new(&text).snapshot(), StackId::new("c")),
            expected,
            "{text}"
        );
    }
}

#[test]
fn a_default_of_the_reader_decides_only_if_the_recorded_output_fits_it() {
    let b = [r#"variable "env" { default = "dev" }"#, "output.y"];
    let (plain, secret) = (
        r#"output "s" { value = { prod = 1 } }"#,
        indoc! {r#"
            output "s" {
              value = { prod = 1 }
              sensitive = true
            }"#},
    );
    for (a, read, expected) in [
        (
            [plain, r#"output.s={"prod":1,"dev":1}"#],
            "remote.s[var.env]",
            "error breaks-reader",
        ),
        (
            [plain, r#"output.s={"prod":1,"old":1}"#],
            "remote.s[var.env]",
            "",
        ),
        (
            [plain, r#"output.s={"prod":1,"old":1}"#],
            r#"var.env == "prod" ? remote.s.old : 0"#,
            "",
        ),
        (
            [
                secret,
                r#"{"version":4,"outputs":{"s":{"value":{"prod":1},"sensitive":true}}}"#,
            ],
            "remote.s[var.env]",
            "",
        ),
    ] {
        let text = stacks(Wiring::RemoteState, a, read, b);
        assert_worst(&text, expected);
        let gaps = find_unknown_reads(&Fixture::new(&text).snapshot(), StackId::new("b"));
        assert_eq!(gaps.is_empty(), !expected.is_empty(), "{text}");
    }
}

#[test]
fn a_reader_needs_a_key_in_a_document() {
    let breaks = "error breaks-reader: doesn't match how downstream stacks use it";
    for wiring in WIRINGS {
        for (value, read, expected) in [
            (
                "jsonencode({ new = 1 })",
                "jsondecode(remote.s).old",
                breaks,
            ),
            (
                "yamlencode({ new = 1 })",
                "yamldecode(remote.s).old",
                breaks,
            ),
            ("jsonencode({ new = 1 })", "jsondecode(remote.s).new", ""),
            (
                "jsonencode({ new = 1 })",
                "try(jsondecode(remote.s).old, 0)",
                "",
            ),
            ("jsonencode({ new = 1 })", "remote.s", ""),
        ] {
            let a = format!(r#"output "s" {{ value = {value} }}"#);
            let text = stacks(wiring, [&a, "output.s"], read, ["", "output.y"]);
            assert_worst(&text, expected);
            let snapshot = Fixture::new(&text).snapshot();
            assert!(
                find_unknown_reads(&snapshot, StackId::new("b")).is_empty(),
                "{text}"
            );
        }
    }
}
