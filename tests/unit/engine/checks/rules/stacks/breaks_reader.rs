//! Tests for `breaks-reader`, which reports that the next apply of stack `a` removes an object or
//! output that stack `b` still reads. If it's uncertain whether `b` still needs it, or whether a
//! new object takes its place, the finding is a warning that explains why.
//!
//! In a fixture, `#- path` starts a file and `'` stands for `"`. Each line of a state is a resource
//! address followed by its attributes, as in `arn=…` or `.name=…`. `x.y.z` is a value that
//! gantrycd-ls can't know.

mod objects;
mod searches;

use Expected::{Error, Information, NoFinding, Warning};
use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Severity};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// The topic as it appears in a state file.
const TOPIC: &str = "aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:prod-pages";
/// A data source that reads the topic.
const READER: &str = "data 'aws_sns_topic' 't' { name = 'prod-pages' }";
/// A call to a module that isn't installed, so its contents are unknown.
const UNINSTALLED_MODULE: &str = "module 'm' { source = 'org/m/aws' }";
/// A data source that reads the topic if `var.env` is `prod`.
const READER_BY_VARIABLE: &str =
    "variable 'env' {}\ndata 'aws_sns_topic' 't' { name = '${var.env}-pages' }";

/// The severity of the most severe finding, along with part of its message.
#[derive(Clone, Copy, Debug)]
enum Expected {
    NoFinding,
    Information(&'static str),
    Warning(&'static str),
    Error,
}

/// Asserts the most severe finding about a conflict between the stacks in the fixture `text`.
#[track_caller]
fn assert_conflict(text: &str, expected: Expected) {
    let text = text.replace('\'', "\"") + "\n";
    let (severity, reason) = match expected {
        NoFinding => (None, ""),
        Information(reason) => (Some(Severity::Information), reason),
        Warning(reason) => (Some(Severity::Warning), reason),
        Error => (Some(Severity::Error), ""),
    };
    // Adding unrelated code (`noisy`) must not change the result.
    for fixture in [Fixture::new(&text), Fixture::noisy(&text)] {
        let findings = checks::run(&fixture.snapshot(), &Default::default());
        let conflicts = findings.iter().filter(|it| it.conflict.is_some());
        // Among equally severe findings, prefer the one in the stack that causes the conflict.
        let worst = conflicts.max_by_key(|it| (it.severity, it.is_cause()));
        let message = worst.map(|it| it.message()).unwrap_or_default();
        assert_eq!(worst.map(|it| it.severity), severity, "{text}{message}");
        assert!(message.contains(reason), "{text}{message}");
    }
}

/// Returns two stacks with the configurations `a` and `b`. Stack `a` has the topic in its state, so
/// it destroys the topic unless it still declares it. Stack `b` last read it with the data source
/// at `address`.
fn topic_stacks(a: &str, address: &str, b: &str) -> String {
    let data_source = TOPIC.replace("aws_sns_topic.t", address);
    formatdoc! {"
        #- a/terraform.tfstate
        {TOPIC}
        #- a/main.tf
        locals {{}}
        {a}
        #- b/terraform.tfstate
        {data_source}
        #- b/main.tf
        {b}"}
}

#[test]
fn destroying_a_topic_read_inside_an_unreadable_module_is_a_warning_until_the_call_is_removed() {
    for (b, expected) in [
        (
            UNINSTALLED_MODULE,
            Warning(
                "`module.m` is not installed. To be sure, run `gantrycd-ls refresh --modules b`",
            ),
        ),
        (
            "module 'm' { source = './missing' }",
            Warning("`module.m` couldn't be read"),
        ),
        // The call has no instances or is gone, so `b` stops reading the topic.
        (
            indoc! {"
                module 'm' {
                  source = 'org/m/aws'
                  count = 0
                }"},
            NoFinding,
        ),
        ("module 'other' { source = 'org/m/aws' }", NoFinding),
    ] {
        assert_conflict(
            &topic_stacks("", "module.m.data.aws_sns_topic.t", b),
            expected,
        );
    }
}

#[test]
fn destroying_a_topic_is_reported_unless_its_data_source_certainly_looks_up_another_one() {
    // Returns the data source with the given body, and a variable `env` whose value is unknown.
    let data = |body: &str| {
        formatdoc! {"
            variable 'env' {{}}
            data 'aws_sns_topic' 't' {{
            {body}
            }}"}
    };
    // Returns `READER_BY_VARIABLE` with `value` as the default of `var.env`.
    let default =
        |value: &str| READER_BY_VARIABLE.replace("{}", &format!("{{ default = '{value}' }}"));
    for (b, expected) in [
        (
            READER_BY_VARIABLE.to_owned(),
            Warning("the value of `var.env` is unknown"),
        ),
        // A default that matches the state confirms the name. A different one may be overridden.
        (default("prod"), Error),
        (default("dev"), Warning("the value of `var.env` is unknown")),
        // A variable file is trusted, and selects another topic.
        (
            formatdoc! {"
                {READER_BY_VARIABLE}
                #- b/terraform.tfvars
                env = 'dev'"},
            NoFinding,
        ),
        // No value of `var.env` turns these into `prod-pages`.
        (data("name = '${var.env}-alerts'"), NoFinding),
        (data("name = 'new-${var.env}'"), NoFinding),
        (
            data("name = lower(x.y.z)"),
            Warning("`data.aws_sns_topic.t.name` is unknown"),
        ),
        // The data source now looks in another region, or searches by filter.
        (data("name = var.env\nregion = 'us-east-1'"), NoFinding),
        (data("name = var.env\nfilter {}"), NoFinding),
        // The configuration has a syntax error, or is encrypted with git-crypt.
        (
            data("name = 'prod-pages'\nx = ("),
            Warning("`b/main.tf` has a syntax error"),
        ),
        (
            "data 'aws_sns_topic' {".to_owned(),
            Warning("`b/main.tf` has a syntax error"),
        ),
        (
            "#- b/secret.tf\n\0GITCRYPT\0".to_owned(),
            Warning("this assumes that stack `b` still needs it"),
        ),
    ] {
        assert_conflict(&topic_stacks("", "data.aws_sns_topic.t", &b), expected);
    }
}

#[test]
fn destroying_a_topic_is_only_a_warning_if_its_data_source_has_an_unknown_count() {
    let data = indoc! {"
        data 'aws_sns_topic' 't' {
          count = var.n
          name = 'prod-pages'
        }"};
    let unknown = Warning("the instances of `data.aws_sns_topic.t[0]` are unknown");
    // Each case is the body of the `variable "n"` block, and the expected finding.
    for (variable, expected) in [
        ("", unknown),
        // The state contains an instance, so this default may be overridden.
        ("default = 0", unknown),
        ("default = 1", Error),
    ] {
        let b = format!("variable 'n' {{ {variable} }}\n{data}");
        assert_conflict(&topic_stacks("", "data.aws_sns_topic.t[0]", &b), expected);
    }
}

#[test]
fn destroying_a_topic_is_only_a_warning_if_the_consumers_configuration_is_missing() {
    // Remove `b/main.tf`, which leaves only the state of `b`.
    let text = topic_stacks("", "data.aws_sns_topic.t", "").replace("#- b/main.tf\n", "");
    assert_conflict(&text, Warning("its configuration is not in this workspace"));
}

#[test]
fn destroyed_topic_is_an_error_if_any_consumer_certainly_reads_it() {
    let uncertain = topic_stacks("", "data.aws_sns_topic.t", READER_BY_VARIABLE);
    let certain = formatdoc! {"
        #- c/main.tf
        {READER}
        #- c/terraform.tfstate
        data.{TOPIC}"};
    assert_conflict(&format!("{uncertain}\n{certain}"), Error);
}

#[test]
fn destroying_a_topic_is_an_error_unless_a_new_resource_may_take_its_name() {
    // Returns a new topic for `a` with the given body, and a variable `env` whose value is unknown.
    let new = |body: &str| {
        formatdoc! {"
            variable 'env' {{}}
            resource 'aws_sns_topic' 'new' {{
              {body}
            }}"}
    };
    let by_variable = new("name = '${var.env}-pages'");
    // Returns `by_variable` with `value` as the default of `var.env`.
    let default = |value: &str| by_variable.replace("{}", &format!("{{ default = '{value}' }}"));
    let unknown = Warning("stack `a` may create an object in its place: the value of `var.env`");
    // There is no finding if `a` certainly creates a topic with the same name, a warning if it may,
    // and an error if it can't.
    for (a, expected) in [
        (by_variable.clone(), unknown),
        (default("prod"), NoFinding),
        // A default that gives another name may be overridden.
        (default("dev"), unknown),
        (
            new("name = x.y.z"),
            Warning("the value of `aws_sns_topic.new.name` is unknown"),
        ),
        // No value of `var.env` turns these into `prod-pages`.
        (new("name = 'new-${var.env}'"), Error),
        (new("name = '${var.env}-alerts'"), Error),
        // The new resource is a queue, which can't replace a topic.
        (
            new("name = var.env").replace("sns_topic", "sqs_queue"),
            Error,
        ),
        // An unknown `count` only matters if the name matches, and `count = 0` creates nothing.
        (
            new("count = var.env\nname = 'prod-pages'"),
            Warning("instances of `aws_sns_topic.new`"),
        ),
        (new("count = var.env\nname = 'other'"), Error),
        (new("count = 0\nname = 'prod-pages'"), Error),
        (
            indoc! {"
                module 'm' {
                  source = 'org/m/aws'
                  count = 0
                }"}
            .to_owned(),
            Error,
        ),
    ] {
        assert_conflict(&topic_stacks(&a, "data.aws_sns_topic.t", READER), expected);
    }
}

#[test]
fn no_finding_if_a_new_topic_and_the_data_source_use_the_same_name_expression() {
    // Each case is the name of the new topic in `a`. `b` looks up `${var.env}-pages`.
    for (name, expected) in [
        ("'${var.env}-pages'", NoFinding),
        // This expands to the same expression.
        ("'${local.prefix}pages'", NoFinding),
        ("'${var.team}-pages'", Warning("`var.env` is unknown")),
    ] {
        let a = formatdoc! {"
            variable 'env' {{}}
            variable 'team' {{}}
            locals {{ prefix = '${{var.env}}-' }}
            resource 'aws_sns_topic' 'new' {{ name = {name} }}"};
        assert_conflict(
            &topic_stacks(&a, "data.aws_sns_topic.t", READER_BY_VARIABLE),
            expected,
        );
    }
}

#[test]
fn tainted_topic_is_assumed_to_be_recreated_under_the_same_name() {
    let a = "resource 'aws_sns_topic' 't' { name = x.y.z }";
    let text = topic_stacks(a, "data.aws_sns_topic.t", READER);
    // Mark the topic as tainted in the state of `a`.
    assert_conflict(
        &text.replacen(TOPIC, &format!("{TOPIC} tainted"), 1),
        NoFinding,
    );
}

#[test]
fn uninstalled_module_is_assumed_to_create_only_resource_types_found_in_its_state() {
    let text = topic_stacks(UNINSTALLED_MODULE, "data.aws_sns_topic.t", READER);
    // Each case is a resource that is added under `module.m` in the state of `a`. If the module
    // already manages a topic, it might also create the destroyed one again.
    for (state, expected) in [
        (
            "aws_sns_topic.other untaggable",
            Warning("`module.m` is not installed"),
        ),
        ("aws_sqs_queue.other untaggable", Error),
    ] {
        assert_conflict(
            &text.replacen(TOPIC, &format!("{TOPIC}\nmodule.m.{state}"), 1),
            expected,
        );
    }
}

/// Reads the state of stack `a`, and declares a variable whose value is unknown.
const REMOTE_STATE: &str = indoc! {"
    data 'terraform_remote_state' 'a' {
      backend = 'local'
      config = { path = '../a/terraform.tfstate' }
    }
    variable 'on' {}
"};

/// Returns two stacks. Stack `a` removes its output `old`, keeps its output `kept`, and has never
/// had one called `never`. The argument is the configuration of stack `b`, in which `OUT` stands
/// for `data.terraform_remote_state.a.outputs`.
fn output_stacks(b: &str) -> String {
    let backend = indoc! {"
        terraform {
          backend 'local' {}
        }
    "};
    let b = b.replace("OUT", "data.terraform_remote_state.a.outputs");
    formatdoc! {"
        #- a/main.tf
        {backend}
        output 'kept' {{ value = 1 }}
        #- a/terraform.tfstate
        output.old
        output.kept
        #- b/main.tf
        {backend}{b}"}
}

#[test]
fn removed_output_is_reported_unless_its_reference_is_never_evaluated() {
    let (syntax, unknown) = (
        Warning("has a syntax error"),
        Warning("evaluated depends on an unknown value"),
    );
    for (b, expected) in [
        ("resource 'x' 'y' { a = OUT.old }", Error),
        // The reference is still found in a block with a syntax error, but is less certain.
        (
            indoc! {"
                resource 'x' 'y' {
                a = OUT.old
                b = (
                }"},
            syntax,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                  a = OUT.old +
                }"},
            syntax,
        ),
        ("resource 'x' {{\na = OUT.old\n}", syntax),
        (
            indoc! {"
                locals {
                all = OUT
                }
                resource 'x' 'y' {
                a = [local.all.old
                }"},
            syntax,
        ),
        // Despite the syntax error, it is clear that these blocks do not require `old`.
        (
            indoc! {"
                resource 'x' 'y' {
                  a = OUT.kept +
                  # OUT.old
                }"},
            NoFinding,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                a = try(OUT.old, 1)
                b = (
                }"},
            NoFinding,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                  a = OUT.never +
                }"},
            NoFinding,
        ),
        // The reference is only evaluated for some values of `var.on`, or not at all.
        (
            indoc! {"
                resource 'x' 'y' {
                  count = var.on
                  a = OUT.old
                }"},
            unknown,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                  count = 0
                  a = OUT.old
                }"},
            NoFinding,
        ),
        ("locals { a = var.on ? OUT.old : 1 }", unknown),
        ("locals { a = false ? OUT.old : 1 }", NoFinding),
        ("locals { a = can(OUT.old) ? OUT.old : 1 }", NoFinding),
        ("locals { a = [for it in var.on : OUT.old] }", unknown),
        ("locals { a = [for it in [] : OUT.old] }", NoFinding),
    ] {
        assert_conflict(&output_stacks(&format!("{REMOTE_STATE}{b}")), expected);
    }
}

#[test]
fn removing_an_output_is_only_a_warning_if_the_remote_state_block_is_invalid_or_may_be_disabled() {
    // Each case is an extra argument for the `terraform_remote_state` block, the expression that
    // `b` reads, and the expected finding.
    for (argument, read, expected) in [
        (
            "x = (",
            "OUT.old",
            Warning("`b/main.tf` has a syntax error"),
        ),
        ("x = (", "OUT.kept", NoFinding),
        (
            "count = var.on",
            "data.terraform_remote_state.a[0].outputs.old",
            Warning("the instances of `data.terraform_remote_state.a` are unknown"),
        ),
        (
            "count = 0",
            "data.terraform_remote_state.a[*].outputs.old",
            NoFinding,
        ),
    ] {
        // Add `argument` to the end of the `terraform_remote_state` block.
        let source = REMOTE_STATE.replace("}\n}", &format!("}}\n  {argument}\n}}"));
        let b = format!("{source}#- b/use.tf\nlocals {{ a = {read} }}");
        assert_conflict(&output_stacks(&b), expected);
    }
}

/// A state for `b`, which shows that it has been applied with the remote state data source.
const APPLIED: &str = "#- b/terraform.tfstate\ndata.terraform_remote_state.a untaggable";

#[test]
fn removing_an_output_is_a_warning_if_a_partly_known_remote_state_path_may_point_to_its_stack() {
    let unknown = Warning("the location of the state that `data.terraform_remote_state.a` reads");
    // Each case is the `path` in the `terraform_remote_state` block, the expression that `b` reads,
    // the state file of `b`, and the expected finding.
    for (path, read, state, expected) in [
        (
            "../${var.on}/terraform.tfstate",
            "OUT.old",
            APPLIED,
            unknown,
        ),
        // Without state, nothing suggests that `b` has ever read from `a`.
        ("../${var.on}/terraform.tfstate", "OUT.old", "", NoFinding),
        // These references don't require the removed output.
        (
            "../${var.on}/terraform.tfstate",
            "OUT.kept",
            APPLIED,
            NoFinding,
        ),
        (
            "../${var.on}/terraform.tfstate",
            "OUT.never",
            APPLIED,
            NoFinding,
        ),
        (
            "../${var.on}/terraform.tfstate",
            "try(OUT.old, 1)",
            APPLIED,
            NoFinding,
        ),
        // This path can't lead to `a`.
        (
            "../net-${var.on}/terraform.tfstate",
            "OUT.old",
            APPLIED,
            NoFinding,
        ),
    ] {
        let source = REMOTE_STATE.replace("../a/terraform.tfstate", path);
        let b = format!("{source}locals {{ a = {read} }}\n{state}");
        assert_conflict(&output_stacks(&b), expected);
    }
}

#[test]
fn uninstalled_module_is_assumed_to_need_every_output_passed_to_it() {
    // Each case is the module call's arguments. Whether the module needs `old` is uncertain if it
    // receives all the outputs, and certain if it receives `old` itself.
    for (arguments, expected) in [
        ("net = OUT", Warning("`module.m` is not installed")),
        (
            "net = data.terraform_remote_state.a",
            Warning("`module.m` is not installed"),
        ),
        ("net = OUT.old", Error),
        ("net = OUT.kept", NoFinding),
        ("net = OUT\ncount = 0", NoFinding),
        ("depends_on = [data.terraform_remote_state.a]", NoFinding),
    ] {
        let b = formatdoc! {"
            {REMOTE_STATE}
            module 'm' {{
              source = 'org/m/aws'
              {arguments}
            }}"};
        assert_conflict(&output_stacks(&b), expected);
    }
}

#[test]
fn finding_is_updated_when_the_consumer_switches_to_another_output() {
    // The path of the remote state is only partly known, and `b/use.tf` starts out empty.
    let source = REMOTE_STATE.replace("../a/", "../${var.on}/");
    let text = output_stacks(&format!("{source}#- b/use.tf\n{APPLIED}\n"));
    let fixture = Fixture::new(&text.replace('\'', "\""));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    // Each step is the output that `b` reads, and the number of findings.
    for (name, count) in [("old", 1), ("kept", 0), ("old", 1)] {
        let text = format!("locals {{ a = data.terraform_remote_state.a.outputs.{name} }}\n");
        workspace.open_document(&fixture.path("b/use.tf"), Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &Default::default());
        findings.update_cross_stack(&snapshot);
        assert_eq!(findings.by_file().all().count(), count, "{name}");
    }
}

#[test]
fn breaking_a_consumer_whose_state_is_empty_is_only_informational() {
    let empty =
        "#- b/terraform.tfstate\n{'version': 4, 'serial': 9, 'outputs': {}, 'resources': []}";
    let arn = TOPIC.split_once('=').unwrap().1;
    // Returns stack `a`, which destroys the topic, and stack `b` with the given configuration.
    let object = |b: &str| {
        formatdoc! {"
            #- a/terraform.tfstate
            {TOPIC}
            #- a/main.tf
            locals {{}}
            #- b/main.tf
            terraform {{
              backend 'local' {{}}
            }}
            {b}"}
    };
    // Returns two stacks, where `b` reads the output `name` from `a`.
    let output = |name: &str| output_stacks(&format!("{REMOTE_STATE}locals {{ a = OUT.{name} }}"));
    // Each case is a consumer, and its finding while it has no state file at all. An empty state
    // suggests instead that the stack was torn down and may never be applied again.
    for (text, if_never_applied) in [
        (output("old"), Error),
        (output("never"), Warning("has no output named")),
        (
            object(&format!("data 'aws_sns_topic' 't' {{ arn = '{arn}' }}")),
            Error,
        ),
    ] {
        assert_conflict(&text, if_never_applied);
        assert_conflict(
            &format!("{text}\n{empty}"),
            Information("the state of stack `b` is empty"),
        );
    }
}

#[test]
fn breaking_a_resource_in_an_uninstalled_module_is_only_a_warning() {
    let policy = "arn:aws:iam::111122223333:policy/p";
    let attachment = format!("aws_iam_role_policy_attachment.x .role=r .policy_arn={policy}");
    let bucket_policy = "aws_s3_bucket_policy.x .bucket=logs";
    let zone_with_one_vpc = indoc! {"
        resource 'aws_route53_zone' 'z' {
          vpc { vpc_id = 'vpc-1' }
        }"};
    let not_installed =
        Warning("this assumes that stack `b` still needs it: `module.m` is not installed");
    // Each case is the configuration of `a`, the resource in the state of `a`, the resource in the
    // module of `b`, and the expected finding.
    for (a, a_state, b_state, expected) in [
        // `a` destroys a policy that `b` attaches to a role.
        (
            "",
            &*format!("aws_iam_policy.p arn={policy}"),
            &*attachment,
            not_installed,
        ),
        // `a` deletes a bucket policy that `b` also manages.
        ("", bucket_policy, bucket_policy, not_installed),
        // The inline `vpc` block in `a` removes the association that `b` added.
        (
            zone_with_one_vpc,
            "aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1",
            "aws_route53_zone_association.x .zone_id=Z1 .vpc_id=vpc-2",
            not_installed,
        ),
        // Both states contain this policy, so the conflict is certain without the module.
        (
            "resource 'aws_s3_bucket_policy' 'x' { bucket = 'logs' }",
            bucket_policy,
            bucket_policy,
            Error,
        ),
    ] {
        let text = |b: &str| {
            formatdoc! {"
                #- a/main.tf
                locals {{}}
                {a}
                #- a/terraform.tfstate
                {a_state}
                #- b/terraform.tfstate
                module.m.{b_state}
                #- b/main.tf
                {b}"}
        };
        assert_conflict(&text(UNINSTALLED_MODULE), expected);
        // With `count = 0`, `b` deletes its resource, which ends every conflict. In the first case,
        // `b` must still be applied first, to detach the policy before `a` destroys it.
        let destroys_attached_policy = a_state.starts_with("aws_iam_policy");
        assert_conflict(
            &text(indoc! {"
                module 'm' {
                  source = 'org/m/aws'
                  count = 0
                }"}),
            if destroys_attached_policy {
                Information("Apply stack `b` first")
            } else {
                NoFinding
            },
        );
    }
}
