//! Tests how changes to the outputs of stack `a` affect the downstream stack `b`.
//!
//! [`stacks`] builds each fixture. Stack `b` always declares `local.x`, whose expression is called
//! the *read*. For example, the read `remote.groups.old` gives `local.x` the value of `groups.old`
//! in the outputs of `a`. Most tests then check the result with [`assert_worst_finding`].
//!
//! In the fixtures, `#- path` starts a file. A state has one line per resource instance, with
//! attributes as `arn=…` or `.NAME=…` (`untaggable` means that it has no tags), and one
//! `output.NAME=JSON` line per output.
//!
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

/// The configuration of a stack that needs nothing besides the read.
const NO_BLOCKS: &str = "";
/// The state of a stack that has been applied, but has no resources yet.
const NO_RESOURCES: &str = "output.y";
/// The expectation that there is no warning or error.
const NO_FINDING: &str = "";

const TERRAGRUNT_BACKEND: &str = indoc! {r#"
    remote_state {
      backend = "local"
      config = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
    }
"#};

/// Builds a fixture with the stacks `a` and `b`, each given as `[configuration, state]`. In `read`,
/// the word `remote` is replaced with the `wiring`'s way to refer to the outputs of `a`.
fn stacks(wiring: Wiring, [a, a_state]: [&str; 2], read: &str, [b, b_state]: [&str; 2]) -> String {
    let (outputs, files) = match wiring {
        Wiring::RemoteState => (
            "data.terraform_remote_state.a.outputs",
            indoc! {r#"
                #- b/read.tf
                terraform {
                  backend "local" {}
                }
                data "terraform_remote_state" "a" {
                  backend = "local"
                  config = { path = "../a/terraform.tfstate" }
                }
                locals { x = READ }"#}
            .to_owned(),
        ),
        Wiring::TfeOutputs => (
            "data.tfe_outputs.a.nonsensitive_values",
            indoc! {r#"
                #- a/cloud.tf
                terraform {
                  cloud {
                    organization = "o"
                    workspaces { name = "a" }
                  }
                }
                #- b/read.tf
                terraform {
                  backend "local" {}
                }
                data "tfe_outputs" "a" {
                  organization = "o"
                  workspace = "a"
                }
                locals { x = READ }"#}
            .to_owned(),
        ),
        Wiring::Terragrunt => (
            "dependency.a.outputs",
            formatdoc! {r#"
                #- a/terragrunt.hcl
                {TERRAGRUNT_BACKEND}#- b/read.tf
                variable "x" {{}}
                locals {{ x = var.x }}
                #- b/terragrunt.hcl
                {TERRAGRUNT_BACKEND}dependency "a" {{ config_path = "../a" }}
                locals {{ key = "k" }}
                inputs = {{ x = READ }}"#},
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
}

/// Asserts that the most severe finding matches `expected`, which is `SEVERITY CODE`, optionally
/// followed by `: ` and part of the message. Data loss within one stack is ignored.
#[track_caller]
fn assert_worst_finding(text: &str, expected: &str) {
    let (kind, part) = expected.split_once(": ").unwrap_or((expected, ""));
    // The noisy variant adds comments and unrelated resources, which must make no difference.
    for fixture in [Fixture::new(text), Fixture::noisy(text)] {
        let findings = checks::run(&fixture.snapshot(), &Default::default());
        let serious = findings
            .iter()
            .filter(|it| it.severity >= Severity::Warning && !it.is_data_loss());
        // Among equally severe findings, prefer the one in the stack that causes the conflict.
        let worst = serious.max_by_key(|it| (it.severity, it.is_cause()));
        let found = worst.map(|it| format!("{} {}", it.severity.as_str(), it.code));
        let message = worst.map(|it| format!("{} {:?}", it.message(), it.text.label));
        let message = message.unwrap_or_default();
        assert_eq!(found.unwrap_or_default(), kind, "{text}{message}");
        assert!(message.contains(part), "{text}{message}");
    }
}

/// A state with two security groups, whose IDs are both in the output `groups`.
const GROUPS_STATE: &str = indoc! {r#"
    aws_security_group.old arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000a .id=sg-0000000000000000a
    aws_security_group.new arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0000000000000000b .id=sg-0000000000000000b
    output.groups={"old":"sg-0000000000000000a","new":"sg-0000000000000000b"}"#};

#[test]
fn deleted_security_group_is_not_reported_if_its_rule_moves_to_another_group() {
    // `a` deletes the group `old`, to which the rule in `b` is attached. Reading `groups.new` moves
    // the rule right away, but `groups.old` is still the old group's ID until `a` is applied.
    let a = indoc! {r#"
        resource "aws_security_group" "new" {}
        output "groups" { value = { old = aws_security_group.new.id, new = aws_security_group.new.id } }"#};
    let b = [
        r#"resource "aws_security_group_rule" "r" { security_group_id = local.x }"#,
        "aws_security_group_rule.r .security_group_id=sg-0000000000000000a untaggable",
    ];
    for wiring in WIRINGS {
        assert_worst_finding(
            &stacks(wiring, [a, GROUPS_STATE], "remote.groups.new", b),
            NO_FINDING,
        );
        let uses_old = stacks(wiring, [a, GROUPS_STATE], "remote.groups.old", b);
        assert_worst_finding(&uses_old, "error destroys-parent");
    }
}

#[test]
fn deleted_security_group_is_not_reported_if_a_variable_default_disables_its_rule() {
    // `a` deletes the group `old`. The rule in `b` is attached to it, and depends on `var.access`.
    let a = indoc! {r#"
        resource "aws_security_group" "new" {}
        output "groups" { value = { old = "" } }"#};
    let state = indoc! {"
        aws_security_group_rule.r[0] .security_group_id=sg-0000000000000000a untaggable
        aws_s3_bucket.b arn=arn:aws:s3:::passed"};
    // The bucket in the state is named `passed`, not `x`, which shows that the pipeline overrides
    // defaults. The default of `access` then can't be trusted either.
    let overridden_default = indoc! {r#"
        variable "name" { default = "x" }
        resource "aws_s3_bucket" "b" { bucket = var.name }"#};
    // Each case is the default of `var.access`, more code or files for `b`, and the finding.
    for (default, extra, expected) in [
        (false, "", NO_FINDING),
        (true, "", "error destroys-parent"),
        (
            false,
            "#- b/terraform.tfvars\naccess = true",
            "error destroys-parent",
        ),
        (
            false,
            overridden_default,
            "warning destroys-parent: are unknown",
        ),
    ] {
        let b = formatdoc! {r#"
            variable "access" {{ default = {default} }}
            resource "aws_security_group_rule" "r" {{
              count = var.access ? 1 : 0
              security_group_id = local.x
            }}
            {extra}"#};
        let text = stacks(
            Wiring::RemoteState,
            [a, GROUPS_STATE],
            "remote.groups.old",
            [&b, state],
        );
        assert_worst_finding(&text, expected);
    }
}

#[test]
fn deleted_topic_is_not_reported_if_its_subscription_moves_to_another_topic() {
    // `a` deletes the topic `old`, which is the first element of `topics` in its state.
    let a = [
        indoc! {r#"
            resource "aws_sns_topic" "new" { name = "new" }
            output "topics" { value = [aws_sns_topic.new.arn, aws_sns_topic.new.arn] }"#},
        indoc! {r#"
            aws_sns_topic.old arn=arn:aws:sns:eu-west-1:111122223333:old
            aws_sns_topic.new arn=arn:aws:sns:eu-west-1:111122223333:new
            output.topics=["arn:aws:sns:eu-west-1:111122223333:old","arn:aws:sns:eu-west-1:111122223333:new"]"#},
    ];
    let b = [
        r#"resource "aws_sns_topic_subscription" "s" { topic_arn = local.x }"#,
        "aws_sns_topic_subscription.s .topic_arn=arn:aws:sns:eu-west-1:111122223333:old untaggable",
    ];
    for wiring in WIRINGS {
        assert_worst_finding(&stacks(wiring, a, "remote.topics[1]", b), NO_FINDING);
        let uses_old = stacks(wiring, a, "remote.topics[0]", b);
        assert_worst_finding(&uses_old, "error destroys-parent");
    }
}

/// Two buckets, of which `logs` has a notification configuration. A bucket can only have one, so a
/// second is reported as `same-slot`, the code for two resources that manage the same setting.
const BUCKETS: &str = indoc! {r#"
    resource "aws_s3_bucket" "logs" { bucket = "logs" }
    resource "aws_s3_bucket" "other" { bucket = "other" }
    resource "aws_s3_bucket_notification" "n" { bucket = "logs" }
"#};
const BUCKETS_STATE: &str = indoc! {r#"
    aws_s3_bucket.logs arn=arn:aws:s3:::logs .bucket=logs
    aws_s3_bucket.other arn=arn:aws:s3:::other .bucket=other
    aws_s3_bucket_notification.n .bucket=logs untaggable
    output.buckets={"k":"logs","l":"other"}"#};
/// A stack that adds a notification configuration to the bucket `local.x`.
const NEW_NOTIFICATION: [&str; 2] = [
    r#"resource "aws_s3_bucket_notification" "n" { bucket = local.x }"#,
    NO_RESOURCES,
];

/// Returns the configuration of `a`, whose output `buckets` is set to `value`.
fn bucket_owner(value: &str) -> String {
    format!(r#"{BUCKETS}output "buckets" {{ value = {value} }}"#)
}

/// Builds a fixture in which `a` outputs `value`, and `b` adds a notification to the bucket `read`.
fn bucket_stacks(wiring: Wiring, value: &str, read: &str) -> String {
    let owner = bucket_owner(value);
    stacks(wiring, [&owner, BUCKETS_STATE], read, NEW_NOTIFICATION)
}

/// A value for the output `buckets` that matches the state.
const SAME_BUCKETS: &str = r#"{ k = aws_s3_bucket.logs.id, l = "other" }"#;
/// The expected finding when a conflict relies on an output that may be about to change.
const MAY_CHANGE: &str = "warning same-slot: an output that the next apply of stack `a` may change";

#[test]
fn conflict_over_a_bucket_name_read_from_an_output_is_a_warning_if_the_output_may_change() {
    for wiring in WIRINGS {
        for (value, read, expected) in [
            // `k` is `logs`, which already has a notification, while `l` has none.
            (SAME_BUCKETS, "remote.buckets.k", "error same-slot"),
            (SAME_BUCKETS, "remote.buckets.l", NO_FINDING),
            // Only an unrelated key changes.
            (
                r#"{ k = "logs", l = "x" }"#,
                "remote.buckets.k",
                "error same-slot",
            ),
            // `k` is still `logs` in the state, but is about to become `other`.
            (
                r#"{ k = "other", l = "other" }"#,
                "remote.buckets.k",
                MAY_CHANGE,
            ),
            // The next value is unknown.
            (
                r#"timestamp() == "" ? {} : null"#,
                "remote.buckets.k",
                MAY_CHANGE,
            ),
            // `b` hardcodes the name, so the output doesn't matter.
            (
                r#"{ k = "other", l = "other" }"#,
                r#""logs""#,
                "error same-slot",
            ),
        ] {
            assert_worst_finding(&bucket_stacks(wiring, value, read), expected);
        }
    }
}

#[test]
fn two_notifications_still_conflict_if_both_follow_their_bucket_to_a_new_name() {
    // `a` renames the bucket, and its notification follows. The one that `b` adds through the
    // output would end up on the same bucket.
    let a = indoc! {r#"
        resource "aws_s3_bucket" "logs" { bucket = "renamed" }
        resource "aws_s3_bucket" "other" { bucket = "other" }
        resource "aws_s3_bucket_notification" "n" { bucket = aws_s3_bucket.logs.id }
        output "buckets" { value = { k = aws_s3_bucket.logs.id, l = "other" } }"#};
    for wiring in WIRINGS {
        let text = stacks(
            wiring,
            [a, BUCKETS_STATE],
            "remote.buckets.k",
            NEW_NOTIFICATION,
        );
        assert_worst_finding(&text, MAY_CHANGE);
        // Commenting out the notification in `a` resolves the conflict.
        let without_notification_in_a =
            text.replacen(r#"resource "aws_s3_bucket_notification""#, "# ", 1);
        assert_worst_finding(&without_notification_in_a, NO_FINDING);
    }
}

#[test]
fn renamed_bucket_breaks_a_new_consumer_only_if_it_hardcodes_the_old_name() {
    let a = indoc! {r#"
        resource "aws_s3_bucket" "logs" { bucket = "renamed" }
        output "id" { value = aws_s3_bucket.logs.id }"#};
    let a_state = indoc! {r#"
        aws_s3_bucket.logs arn=arn:aws:s3:::logs .bucket=logs .id=logs
        output.id="logs""#};
    for (b, finding_if_hardcoded) in [
        (
            r#"data "aws_s3_bucket" "b" { bucket = local.x }"#,
            "error breaks-reader",
        ),
        (
            r#"resource "aws_s3_bucket_policy" "p" { bucket = local.x }"#,
            "warning destroys-parent",
        ),
    ] {
        for (read, expected) in [
            ("remote.id", NO_FINDING),
            (r#""logs""#, finding_if_hardcoded),
        ] {
            assert_worst_finding(
                &stacks(Wiring::RemoteState, [a, a_state], read, [b, NO_RESOURCES]),
                expected,
            );
        }
    }

    // A consumer that has already read the old bucket is reported even if it uses the output, but
    // only as possibly affected.
    let applied = [
        r#"data "aws_s3_bucket" "b" { bucket = local.x }"#,
        "data.aws_s3_bucket.b arn=arn:aws:s3:::logs",
    ];
    let fixture = Fixture::new(&stacks(
        Wiring::RemoteState,
        [a, a_state],
        "remote.id",
        applied,
    ));
    let findings = checks::run(&fixture.snapshot(), &Default::default());
    assert!(findings[0].conflict.as_ref().unwrap().is_uncertain());
}

#[test]
fn deleted_security_group_breaks_a_new_consumer_only_if_it_hardcodes_the_id() {
    // `a` deletes the group `old`, and points its output at `new`. The HCL comment in `b` mentions
    // the old ID, which must not be mistaken for a use of it.
    let a = indoc! {r#"
        resource "aws_security_group" "new" {}
        output "groups" { value = { old = aws_security_group.new.id } }"#};
    let b = indoc! {r#"
        # sg-0000000000000000a
        resource "aws_lb" "l" { security_groups = [local.x] }"#};
    for (read, expected) in [
        ("remote.groups.old", NO_FINDING),
        (r#""sg-0000000000000000a""#, "warning breaks-reader"),
    ] {
        assert_worst_finding(
            &stacks(
                Wiring::RemoteState,
                [a, GROUPS_STATE],
                read,
                [b, NO_RESOURCES],
            ),
            expected,
        );
    }
}

#[test]
fn conflict_is_found_when_an_upstream_output_passes_through_a_typed_module_variable() {
    for ty in [
        "map(string)",
        "object({ k = string, m = optional(bool) })",
        "any",
    ] {
        let owner = bucket_owner(SAME_BUCKETS);
        let b = formatdoc! {r#"
            module "m" {{
              source = "../m"
              all = local.x
            }}
            #- m/main.tf
            variable "all" {{ type = {ty} }}
            resource "aws_s3_bucket_notification" "n" {{ bucket = var.all["k"] }}"#};
        let b = [&b, NO_RESOURCES];
        let text = stacks(
            Wiring::RemoteState,
            [&owner, BUCKETS_STATE],
            "remote.buckets",
            b,
        );
        assert_worst_finding(&text, "error same-slot");
    }
}

#[test]
fn terragrunt_input_uses_the_dependency_output_unless_it_may_be_overridden() {
    let text = bucket_stacks(
        Wiring::Terragrunt,
        SAME_BUCKETS,
        "remote.buckets[local.key]",
    );
    // These build variants of the fixture, with another argument in the `dependency` block, or with
    // `inputs` wrapped in `merge(…, other)`.
    let path = r#"config_path = "../a" }"#;
    let with_argument = |line| text.replace(path, &format!("\nconfig_path = \"../a\"\n{line}\n}}"));
    let merged = |other| {
        let start = text.replace("inputs = {", "inputs = merge({");
        format!("{}, {other})\n", start.trim_end())
    };
    // `b` adds a second notification to the bucket `logs`. That is only reported if its input `x`
    // is known to hold the dependency's output (`is_known`).
    for (text, is_known) in [
        // Mock outputs only apply if the dependency has no real ones.
        (with_argument("mock_outputs = { buckets = {} }"), true),
        (with_argument("skip_outputs = true"), false),
        (merged("{ y = 1 }"), true),
        // The result of a command overrides `x`, or may do so.
        (merged(r#"{ x = run_cmd("a") }"#), false),
        (merged(r#"jsondecode(run_cmd("a"))"#), false),
        // A variable file takes precedence over Terragrunt's inputs.
        (
            text.clone() + "#- b/terraform.tfvars\nx = \"other\"\n",
            false,
        ),
    ] {
        assert_worst_finding(
            &text,
            if is_known {
                "error same-slot"
            } else {
                NO_FINDING
            },
        );
    }
}

#[test]
fn changed_output_shape_only_breaks_consumers_that_rely_on_the_old_shape() {
    let state = r#"output.db={"name":"t","ips":["x"]}"#;
    let renamed = r#"{ table_name = "t", ips = ["x"] }"#;
    for wiring in WIRINGS {
        for (value, read, expected) in [
            (
                renamed,
                "remote.db.name",
                "error breaks-reader: by changing the output `db`",
            ),
            (renamed, "remote.db.table_name", NO_FINDING),
            (renamed, r#"try(remote.db.name, "x")"#, NO_FINDING),
            (
                r#"{ name = "t", ips = [] }"#,
                "remote.db.ips[0]",
                "error breaks-reader: gets shorter",
            ),
            (r#"{ name = "t", ips = [] }"#, "remote.db.name", NO_FINDING),
            // The new value is sensitive or unknown, so nothing proves that the read fails.
            ("sensitive({})", "remote.db.name", NO_FINDING),
            ("jsondecode(timestamp())", "remote.db.name", NO_FINDING),
        ] {
            let a = format!(r#"output "db" {{ value = {value} }}"#);
            assert_worst_finding(
                &stacks(wiring, [&a, state], read, [NO_BLOCKS, NO_RESOURCES]),
                expected,
            );
        }
    }
}

/// An argument's name can show which type it takes: `role_arn` must be a string, and `subnet_ids` a
/// list. This is only assumed for supported providers, so the made-up `other_x` is never reported.
#[test]
fn changed_output_type_breaks_an_id_or_arn_argument_that_needs_the_old_type() {
    let (string, list, map) = (r#""x""#, r#"["x"]"#, r#"{ a = "x" }"#);
    // Each case is the output's old and new value, the argument in `b` that uses it, and whether
    // that argument breaks.
    for (before, after, line, is_broken) in [
        (string, list, "role_arn = local.x", true),
        (string, list, "subnet_ids = [local.x]", true),
        (list, map, "subnets = local.x", true),
        (list, string, "vpc_config { subnet_ids = local.x }", true),
        // The new value has the type that the argument needs.
        (string, list, "role_arn = local.x[0]", false),
        (string, list, "subnet_ids = local.x", false),
        (list, map, "subnets = values(local.x)", false),
        (list, r#"toset(["x"])"#, "subnets = local.x", false),
        // `linked_database_id` is a known exception to the naming rule, and `content` suggests no
        // type.
        (string, list, "linked_database_id = local.x", false),
        (string, list, "content = local.x", false),
    ] {
        let a = [
            format!(r#"output "o" {{ value = {after} }}"#),
            format!("output.o={before}"),
        ];
        for (resource_type, is_known) in [("aws_x", true), ("other_x", false)] {
            let b = formatdoc! {r#"
                resource "{resource_type}" "r" {{
                  {line}
                }}"#};
            let text = stacks(
                Wiring::RemoteState,
                [&a[0], &a[1]],
                "remote.o",
                [&b, NO_RESOURCES],
            );
            assert_worst_finding(
                &text,
                if is_broken && is_known {
                    "error breaks-reader"
                } else {
                    NO_FINDING
                },
            );
        }
    }
}

#[test]
fn terragrunt_can_pass_any_collection_to_a_string_variable() {
    // The output changes from a list to a map. Terragrunt passes inputs as `TF_VAR_*` strings, so a
    // string variable accepts either.
    let a = [
        r#"output "id" { value = { a = "x" } }"#,
        r#"output.id=["x"]"#,
    ];
    let text = stacks(
        Wiring::Terragrunt,
        a,
        "remote.id",
        [NO_BLOCKS, NO_RESOURCES],
    );
    for (ty, expected) in [
        ("list(string)", "error breaks-reader"),
        ("string", NO_FINDING),
    ] {
        let variable = format!(r#"variable "x" {{ type = {ty} }}"#);
        assert_worst_finding(&text.replace(r#"variable "x" {}"#, &variable), expected);
    }
}

#[test]
fn consumer_that_indexes_one_list_output_by_another_is_not_broken_if_both_shrink() {
    let state = indoc! {r#"
        output.names=["a","b"]
        output.ids=["x","y"]"#};
    let b = [
        indoc! {r#"
            resource "terraform_data" "d" {
              count = length(local.x.names)
              input = local.x.ids[count.index]
            }"#},
        NO_RESOURCES,
    ];
    // `ids` shrinks to one element. That only breaks `b` if `names` is known to still have two.
    for (names, expected) in [
        (r#"["a"]"#, NO_FINDING),
        (r#"split(",", timestamp())"#, NO_FINDING),
        (r#"["a", "b"]"#, "error breaks-reader: the output `ids`"),
    ] {
        let a = formatdoc! {r#"
            output "names" {{ value = {names} }}
            output "ids" {{ value = ["x"] }}"#};
        assert_worst_finding(
            &stacks(Wiring::RemoteState, [&a, state], "remote", b),
            expected,
        );
    }
}

#[test]
fn emptying_an_output_is_not_reported_if_the_consumer_is_already_destroyed() {
    // The state of `b` is completely empty. Emptying the list looks like part of the same teardown,
    // but changing it to a string doesn't.
    for (value, expected) in [
        ("[]", NO_FINDING),
        (r#""x""#, "warning breaks-reader: its state is empty"),
    ] {
        let a = format!(r#"output "ips" {{ value = {value} }}"#);
        let b = [NO_BLOCKS, r#"{"version": 4}"#];
        let text = stacks(
            Wiring::RemoteState,
            [&a, r#"output.ips=["x"]"#],
            "remote.ips[0]",
            b,
        );
        assert_worst_finding(&text, expected);
    }
}

#[test]
fn downstream_stack_is_replanned_only_when_the_upstream_state_changes() {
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

    // Pointing `k` at the other bucket in `a` only makes the conflict uncertain.
    let owner = fixture.path("a/main.tf");
    let edited = bucket_owner(r#"{ k = "other", l = "other" }"#);
    workspace.open_document(&owner, Source::new(&edited));
    assert_eq!(step(&mut workspace), (false, vec![Severity::Warning]));

    // Once the state of `a` has the new value too, `b` reads it, which resolves the conflict.
    let state = fixture.path("a/terraform.tfstate");
    let a_state = BUCKETS_STATE.replace(r#""k":"logs""#, r#""k":"other""#);
    std::fs::write(&state, state_json("a", &a_state)).unwrap();
    workspace.reload_paths(&BTreeSet::from([state]));
    assert_eq!(step(&mut workspace), (true, vec![]));
}

#[test]
fn downstream_reads_are_checked_against_outputs_that_are_not_applied_yet() {
    const MISMATCH: &str = "warning missing-output: doesn't match the outputs of stack `a`";
    // The outputs `new` and `off` aren't in the state yet.
    let a = [
        indoc! {r#"
            output "new" { value = { host = "h" } }
            output "off" { value = null }"#},
        r#"output.old={"host":"h"}"#,
    ];
    for wiring in WIRINGS {
        for (read, expected) in [
            // `new` has no `port`, a null output is left out of the state, and `nwe` is a typo.
            ("remote.new.port", MISMATCH),
            ("remote.off", MISMATCH),
            ("merge(remote, {}).nwe", MISMATCH),
            ("remote.nwe", "warning missing-output: has no output named"),
            ("remote.new.host", NO_FINDING),
            // The failing reads are caught by `try`, or may never be evaluated.
            ("try(remote.new.port, remote.off, 80)", NO_FINDING),
            (r#"timestamp() == "" ? remote.new.port : 80"#, NO_FINDING),
        ] {
            assert_worst_finding(
                &stacks(wiring, a, read, [NO_BLOCKS, NO_RESOURCES]),
                expected,
            );
        }
    }
    // Neither an unrelated error in `b` nor an object passed to `key_id`, whose type is only
    // inferred from its name, is reported as a mismatch.
    for b in [
        "locals { y = [][0] }",
        r#"resource "aws_x" "r" { key_id = local.x }"#,
    ] {
        assert_worst_finding(
            &stacks(Wiring::RemoteState, a, "remote.new", [b, NO_RESOURCES]),
            NO_FINDING,
        );
    }
}

/// `b` forwards the output `vpc` of `a` as its own output `y`. A third stack `c` reads either that
/// or the constant `z`, and is only affected if it reads `y` and `a` removes `vpc`.
#[test]
fn removed_output_that_reaches_a_third_stack_is_listed_as_unchecked() {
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
    // Each case is the configuration of `a`, the output that `c` reads, and what is listed as
    // unchecked for `c`.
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

/// The output `s` loses every key but `prod`, and what `b` reads depends on `var.env`, whose
/// default the pipeline may override. Unless the output has the key `dev` in the state, the read is
/// listed as unchecked instead of being reported.
#[test]
fn removing_an_output_key_read_via_a_variable_default_is_reported_only_if_the_key_is_in_state() {
    let b = [r#"variable "env" { default = "dev" }"#, NO_RESOURCES];
    let (plain, secret) = (
        r#"output "s" { value = { prod = 1 } }"#,
        indoc! {r#"
            output "s" {
              value = { prod = 1 }
              sensitive = true
            }"#},
    );
    for (a, read, expected) in [
        // The state has the key `dev`, so the default is plausible.
        (
            [plain, r#"output.s={"prod":1,"dev":1}"#],
            "remote.s[var.env]",
            "error breaks-reader",
        ),
        // The state has no key `dev`, so the default can't be what `b` was applied with.
        (
            [plain, r#"output.s={"prod":1,"old":1}"#],
            "remote.s[var.env]",
            NO_FINDING,
        ),
        // The read only fails if the default is overridden.
        (
            [plain, r#"output.s={"prod":1,"old":1}"#],
            r#"var.env == "prod" ? remote.s.old : 0"#,
            NO_FINDING,
        ),
        // The keys of a sensitive output aren't available.
        (
            [
                secret,
                r#"{"version":4,"outputs":{"s":{"value":{"prod":1},"sensitive":true}}}"#,
            ],
            "remote.s[var.env]",
            NO_FINDING,
        ),
    ] {
        let text = stacks(Wiring::RemoteState, a, read, b);
        assert_worst_finding(&text, expected);
        let unchecked = find_unknown_reads(&Fixture::new(&text).snapshot(), StackId::new("b"));
        let is_listed_as_unchecked = !unchecked.is_empty();
        assert_eq!(is_listed_as_unchecked, expected == NO_FINDING, "{text}");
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
            (
                "jsonencode({ new = 1 })",
                "jsondecode(remote.s).new",
                NO_FINDING,
            ),
            (
                "jsonencode({ new = 1 })",
                "try(jsondecode(remote.s).old, 0)",
                NO_FINDING,
            ),
            ("jsonencode({ new = 1 })", "remote.s", NO_FINDING),
        ] {
            let a = format!(r#"output "s" {{ value = {value} }}"#);
            let text = stacks(wiring, [&a, "output.s"], read, [NO_BLOCKS, NO_RESOURCES]);
            assert_worst_finding(&text, expected);
            // Each case has a definite result, so nothing is listed as unchecked.
            let snapshot = Fixture::new(&text).snapshot();
            assert!(
                find_unknown_reads(&snapshot, StackId::new("b")).is_empty(),
                "{text}"
            );
        }
    }
}
