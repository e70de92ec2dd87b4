//! Tests how changes to the outputs of stack `a` affect the downstream stack `b`.
//!
//! In the fixtures, `'` stands for `"`, and `remote` for the outputs of `a`. A state of just
//! `output.y` belongs to a stack that has been applied but has no resources yet.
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

/// The ways in which one stack can read another's outputs.
#[derive(Clone, Copy, Debug)]
enum Wiring {
    RemoteState,
    TfeOutputs,
    Terragrunt,
}

const WIRINGS: [Wiring; 3] = [Wiring::RemoteState, Wiring::TfeOutputs, Wiring::Terragrunt];

const TERRAGRUNT_BACKEND: &str = indoc! {"
    remote_state {
      backend = 'local'
      config = { path = '${get_terragrunt_dir()}/terraform.tfstate' }
    }
"};

/// Builds a fixture with the stacks `a` and `b`, each given as `[configuration, state]`. In `b`,
/// `local.x` is set to the expression `read`.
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
                {TERRAGRUNT_BACKEND}#- b/read.tf
                variable 'x' {{}}
                locals {{ x = var.x }}
                #- b/terragrunt.hcl
                {TERRAGRUNT_BACKEND}dependency 'a' {{ config_path = '../a' }}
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

/// Asserts that the most severe finding matches `expected`, which is `SEVERITY CODE`, optionally
/// followed by `: ` and part of the message. An empty string expects no warning or error.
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

/// A state with two security groups, whose IDs are both in the output `groups`.
const GROUPS_STATE: &str = indoc! {"
    aws_security_group.old arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000a .id=sg-0000000000000000a
    aws_security_group.new arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000b .id=sg-0000000000000000b
    output.groups={'old':'sg-0000000000000000a','new':'sg-0000000000000000b'}"};

#[test]
fn destroying_a_security_group_spares_a_rule_that_switches_to_another() {
    let a = indoc! {"
        resource 'aws_security_group' 'new' {}
        output 'groups' { value = { old = aws_security_group.new.id, new = aws_security_group.new.id } }"};
    let b = [
        "resource 'aws_security_group_rule' 'r' { security_group_id = local.x }",
        "aws_security_group_rule.r .security_group_id=sg-0000000000000000a untaggable",
    ];
    for wiring in WIRINGS {
        assert_worst(
            &stacks(wiring, [a, GROUPS_STATE], "remote.groups.new", b),
            "",
        );
        let stays = stacks(wiring, [a, GROUPS_STATE], "remote.groups.old", b);
        assert_worst(&stays, "error destroys-parent");
    }
}

#[test]
fn destroying_a_security_group_spares_a_rule_disabled_by_a_default() {
    let a = "resource 'aws_security_group' 'new' {}\noutput 'groups' { value = { old = '' } }";
    let state = indoc! {"
        aws_security_group_rule.r[0] .security_group_id=sg-0000000000000000a untaggable
        aws_s3_bucket.b arn=arn:aws:s3:::passed"};
    // The bucket in the state has another name, which shows that defaults are being overridden.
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
            [a, GROUPS_STATE],
            "remote.groups.old",
            [&b, state],
        );
        assert_worst(&text, expected);
    }
}

#[test]
fn destroying_a_topic_spares_a_subscription_that_switches_to_another() {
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

/// Two buckets. `logs` has a notification configuration, and a bucket can only have one, so a
/// second is reported as `same-slot`.
const BUCKETS: &str = indoc! {"
    resource 'aws_s3_bucket' 'logs' { bucket = 'logs' }
    resource 'aws_s3_bucket' 'other' { bucket = 'other' }
    resource 'aws_s3_bucket_notification' 'n' { bucket = 'logs' }
"};
const BUCKET_ROWS: &str = indoc! {"
    aws_s3_bucket.logs arn=arn:aws:s3:::logs .bucket=logs
    aws_s3_bucket.other arn=arn:aws:s3:::other .bucket=other
    aws_s3_bucket_notification.n .bucket=logs untaggable
    output.buckets={'k':'logs','l':'other'}"};
/// A stack that adds a notification configuration to the bucket `local.x`.
const NEW_NOTIFICATION: [&str; 2] = [
    "resource 'aws_s3_bucket_notification' 'n' { bucket = local.x }",
    "output.y",
];

/// Returns the configuration of `a`, whose output `buckets` is set to `value`.
fn bucket_owner(value: &str) -> String {
    format!("{BUCKETS}output 'buckets' {{ value = {value} }}")
}

/// Builds a fixture in which `a` outputs `value`, and `b` adds a notification to the bucket `read`.
fn bucket_stacks(wiring: Wiring, value: &str, read: &str) -> String {
    let owner = bucket_owner(value);
    stacks(wiring, [&owner, BUCKET_ROWS], read, NEW_NOTIFICATION)
}

/// A value for the output `buckets` that matches the state.
const SAME_BUCKETS: &str = "{ k = aws_s3_bucket.logs.id, l = 'other' }";
/// The finding is only a warning if it relies on an output that may be about to change.
const MAY_CHANGE: &str = "warning same-slot: an output that the next apply of stack `a` may change";

#[test]
fn conflict_through_an_output_is_only_a_warning_if_the_output_may_change() {
    for wiring in WIRINGS {
        for (value, read, expected) in [
            (SAME_BUCKETS, "remote.buckets.k", "error same-slot"),
            (SAME_BUCKETS, "remote.buckets.l", ""),
            (
                "{ k = 'logs', l = 'x' }",
                "remote.buckets.k",
                "error same-slot",
            ),
            (
                "{ k = 'other', l = 'other' }",
                "remote.buckets.k",
                MAY_CHANGE,
            ),
            (
                "timestamp() == '' ? {} : null",
                "remote.buckets.k",
                MAY_CHANGE,
            ),
            ("{ k = 'other', l = 'other' }", "'logs'", "error same-slot"),
        ] {
            assert_worst(&bucket_stacks(wiring, value, read), expected);
        }
    }
}

#[test]
fn new_resource_follows_the_output_of_a_replaced_bucket() {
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
        assert_worst(&text, MAY_CHANGE);
        let without_own = text.replacen(r#"resource "aws_s3_bucket_notification""#, "# ", 1);
        assert_worst(&without_own, "");
    }
}

#[test]
fn replacement_breaks_a_new_consumer_that_hardcodes_the_name_but_not_one_using_the_output() {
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
fn new_resource_is_not_assumed_to_use_the_old_id_in_a_changing_output() {
    let a = indoc! {"
        resource 'aws_security_group' 'new' {}
        output 'groups' { value = { old = aws_security_group.new.id } }"};
    let b = "# sg-0000000000000000a\nresource 'aws_lb' 'l' { security_groups = [local.x] }";
    for (read, expected) in [
        ("remote.groups.old", ""),
        ("'sg-0000000000000000a'", "warning breaks-reader"),
    ] {
        assert_worst(
            &stacks(
                Wiring::RemoteState,
                [a, GROUPS_STATE],
                read,
                [b, "output.y"],
            ),
            expected,
        );
    }
}

#[test]
fn output_value_is_traced_through_a_typed_module_variable() {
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
fn terragrunt_input_uses_the_dependency_output_unless_it_may_be_overridden() {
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
fn changed_output_shape_only_breaks_consumers_that_rely_on_the_old_shape() {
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

/// For example, `role_arn` must be a string and `subnet_ids` a list. This is only assumed for
/// providers that we know.
#[test]
fn changed_output_type_breaks_an_argument_whose_name_implies_the_old_type() {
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
fn terragrunt_can_pass_any_collection_to_a_string_variable() {
    let a = ["output 'id' { value = { a = 'x' } }", "output.id=['x']"];
    let text = stacks(Wiring::Terragrunt, a, "remote.id", ["", "output.y"]);
    for (ty, expected) in [("list(string)", "error breaks-reader"), ("string", "")] {
        let variable = format!(r#"variable "x" {{ type = {ty} }}"#);
        assert_worst(&text.replace(r#"variable "x" {}"#, &variable), expected);
    }
}

#[test]
fn list_outputs_that_shrink_together_do_not_break_a_consumer() {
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
fn emptying_an_output_is_not_reported_if_the_consumer_is_already_destroyed() {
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
fn downstream_stack_is_replanned_when_upstream_state_changes_but_not_on_edits() {
    let fixture = Fixture::new(&bucket_stacks(
        Wiring::RemoteState,
        SAME_BUCKETS,
        "remote.buckets.k",
    ));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (settings, mut findings) = (Default::default(), None);
    // Returns whether `b` was planned again, and the severities of all findings.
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
fn downstream_reads_are_checked_against_outputs_that_are_not_applied_yet() {
    const MISMATCH: &str = "warning missing-output: doesn't match the outputs of stack `a`";
    let a = [
        indoc! {r#"
            output "new" { value = { host = "h" } }
            output "off" { value = null }"#},
        r#"output.old={"host":"h"}"#,
    ];
    for wiring in WIRINGS {
        for (read, expected) in [
            ("remote.new.port", MISMATCH),
            ("remote.off", MISMATCH),
            ("merge(remote, {}).nwe", MISMATCH),
            ("remote.nwe", "warning missing-output: has no output named"),
            ("remote.new.host", ""),
            ("try(remote.new.port, remote.off, 80)", ""),
            (r#"timestamp() == "" ? remote.new.port : 80"#, ""),
        ] {
            assert_worst(&stacks(wiring, a, read, ["", "output.y"]), expected);
        }
    }
    // Neither an unrelated error in `b` nor a type guessed from an argument's name is reported.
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

/// `b` forwards an output of `a` as its own output `y`, which `c` reads.
#[test]
fn change_forwarded_through_another_stack_is_listed_as_unchecked() {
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

/// If the default can't be trusted, the read is listed as unchecked instead of being reported.
#[test]
fn default_that_selects_an_output_key_is_trusted_only_if_the_state_has_that_key() {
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
fn removing_a_key_from_a_json_or_yaml_output_breaks_consumers_that_decode_it() {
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
