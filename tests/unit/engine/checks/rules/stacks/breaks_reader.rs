//! Tests for `breaks-reader`. If it is uncertain whether a consumer still needs an object, or
//! whether a new object takes its place, the finding is a warning that explains why. In the
//! fixtures, `'` stands for `"`.

mod objects;
mod searches;

use Expected::{Error, Information, Quiet, Warning};
use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Severity};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const TOPIC: &str = "aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:prod-pages";
const READER: &str = "data 'aws_sns_topic' 't' { name = 'prod-pages' }";
const REMOTE_CALL: &str = "module 'm' { source = 'org/m/aws' }";
const BY_VARIABLE: &str =
    "variable 'env' {}\ndata 'aws_sns_topic' 't' { name = '${var.env}-pages' }";

/// The worst finding about harm, with a part of its message.
#[derive(Clone, Copy, Debug)]
enum Expected {
    Quiet,
    Information(&'static str),
    Warning(&'static str),
    Error,
}

#[track_caller]
fn assert_harm(text: &str, expected: Expected) {
    let text = text.replace('\'', "\"") + "\n";
    let (severity, reason) = match expected {
        Quiet => (None, ""),
        Information(reason) => (Some(Severity::Information), reason),
        Warning(reason) => (Some(Severity::Warning), reason),
        Error => (Some(Severity::Error), ""),
    };
    for fixture in [Fixture::new(&text), Fixture::noisy(&text)] {
        let findings = checks::run(&fixture.snapshot(), &Default::default());
        let harms = findings.iter().filter(|it| it.conflict.is_some());
        let worst = harms.max_by_key(|it| (it.severity, it.is_cause()));
        let message = worst.map(|it| it.message()).unwrap_or_default();
        assert_eq!(worst.map(|it| it.severity), severity, "{text}{message}");
        assert!(message.contains(reason), "{text}{message}");
    }
}

/// `a` has the topic in its state, and `b` has read it at `address`.
fn topic_stacks(a: &str, address: &str, b: &str) -> String {
    formatdoc! {"
        #- a/terraform.tfstate
        {TOPIC}
        #- a/main.tf
        locals {{}}
        {a}
        #- b/terraform.tfstate
        {}
        #- b/main.tf
        {b}", TOPIC.replace("aws_sns_topic.t", address)}
}

#[test]
fn a_reader_in_an_unread_module_counts_until_its_call_is_gone() {
    for (b, expected) in [
        (
            REMOTE_CALL,
            Warning(
                "`module.m` is not installed. To be sure, run `gantrycd-ls refresh --modules b`",
            ),
        ),
        (
            "module 'm' { source = './missing' }",
            Warning("`module.m` couldn't be read"),
        ),
        (
            indoc! {"
                module 'm' {
                  source = 'org/m/aws'
                  count = 0
                }"},
            Quiet,
        ),
        ("module 'other' { source = 'org/m/aws' }", Quiet),
    ] {
        assert_harm(
            &topic_stacks("", "module.m.data.aws_sns_topic.t", b),
            expected,
        );
    }
}

#[test]
fn a_reader_counts_until_its_block_asks_for_another_object() {
    let data = |body: &str| {
        formatdoc! {"
            variable 'env' {{}}
            data 'aws_sns_topic' 't' {{
            {body}
            }}"}
    };
    let default = |value: &str| BY_VARIABLE.replace("{}", &format!("{{ default = '{value}' }}"));
    for (b, expected) in [
        (
            BY_VARIABLE.to_owned(),
            Warning("the value of `var.env` is unknown"),
        ),
        (default("prod"), Error),
        (default("dev"), Warning("the value of `var.env` is unknown")),
        (
            formatdoc! {"
                {BY_VARIABLE}
                #- b/terraform.tfvars
                env = 'dev'"},
            Quiet,
        ),
        (data("name = '${var.env}-alerts'"), Quiet),
        (data("name = 'new-${var.env}'"), Quiet),
        (
            data("name = lower(x.y.z)"),
            Warning("`data.aws_sns_topic.t.name` is unknown"),
        ),
        (data("name = var.env\nregion = 'us-east-1'"), Quiet),
        (data("name = var.env\nfilter {}"), Quiet),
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
        assert_harm(&topic_stacks("", "data.aws_sns_topic.t", &b), expected);
    }
}

#[test]
fn a_reader_with_an_unknown_count_may_be_gone() {
    let data = indoc! {"
        data 'aws_sns_topic' 't' {
          count = var.n
          name = 'prod-pages'
        }"};
    let unknown = Warning("the instances of `data.aws_sns_topic.t[0]` are unknown");
    for (variable, expected) in [
        ("", unknown),
        ("default = 0", unknown),
        ("default = 1", Error),
    ] {
        let b = format!("variable 'n' {{ {variable} }}\n{data}");
        assert_harm(&topic_stacks("", "data.aws_sns_topic.t[0]", &b), expected);
    }
}

#[test]
fn a_reader_without_configuration_counts() {
    let text = topic_stacks("", "data.aws_sns_topic.t", "").replace("#- b/main.tf\n", "");
    assert_harm(&text, Warning("its configuration is not in this workspace"));
}

#[test]
fn one_certain_reader_makes_an_error() {
    let uncertain = topic_stacks("", "data.aws_sns_topic.t", BY_VARIABLE);
    let certain = formatdoc! {"
        #- c/main.tf
        {READER}
        #- c/terraform.tfstate
        data.{TOPIC}"};
    assert_harm(&format!("{uncertain}\n{certain}"), Error);
}

#[test]
fn a_successor_is_certain_possible_or_excluded() {
    let new = |body: &str| {
        formatdoc! {"
            variable 'env' {{}}
            resource 'aws_sns_topic' 'new' {{
              {body}
            }}"}
    };
    let by_variable = new("name = '${var.env}-pages'");
    let default = |value: &str| by_variable.replace("{}", &format!("{{ default = '{value}' }}"));
    let unknown =
        Warning("stack `a` may create an object with the same name: the value of `var.env`");
    for (a, expected) in [
        (by_variable.clone(), unknown),
        (default("prod"), Quiet),
        (default("dev"), unknown),
        (
            new("name = x.y.z"),
            Warning("the value of `aws_sns_topic.new.name` is unknown"),
        ),
        (new("name = 'new-${var.env}'"), Error),
        (new("name = '${var.env}-alerts'"), Error),
        (
            new("name = var.env").replace("sns_topic", "sqs_queue"),
            Error,
        ),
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
        assert_harm(&topic_stacks(&a, "data.aws_sns_topic.t", READER), expected);
    }
}

#[test]
fn an_equal_expression_is_a_successor() {
    for (name, expected) in [
        ("'${var.env}-pages'", Quiet),
        ("'${local.prefix}pages'", Quiet),
        ("'${var.team}-pages'", Warning("`var.env` is unknown")),
    ] {
        let a = formatdoc! {"
            variable 'env' {{}}
            variable 'team' {{}}
            locals {{ prefix = '${{var.env}}-' }}
            resource 'aws_sns_topic' 'new' {{ name = {name} }}"};
        assert_harm(
            &topic_stacks(&a, "data.aws_sns_topic.t", BY_VARIABLE),
            expected,
        );
    }
}

#[test]
fn a_tainted_object_keeps_its_unknown_name() {
    let a = "resource 'aws_sns_topic' 't' { name = x.y.z }";
    let text = topic_stacks(a, "data.aws_sns_topic.t", READER);
    assert_harm(&text.replacen(TOPIC, &format!("{TOPIC} tainted"), 1), Quiet);
}

#[test]
fn an_applied_module_may_create_the_types_that_it_has() {
    let text = topic_stacks(REMOTE_CALL, "data.aws_sns_topic.t", READER);
    for (row, expected) in [
        (
            "aws_sns_topic.other untaggable",
            Warning("`module.m` is not installed"),
        ),
        ("aws_sqs_queue.other untaggable", Error),
    ] {
        assert_harm(
            &text.replacen(TOPIC, &format!("{TOPIC}\nmodule.m.{row}"), 1),
            expected,
        );
    }
}

const SOURCE: &str = indoc! {"
    data 'terraform_remote_state' 'a' {
      backend = 'local'
      config = { path = '../a/terraform.tfstate' }
    }
    variable 'on' {}
"};

/// `a` removes its output `old`. In `b`, `OUT` stands for the outputs of `a`.
fn output_stacks(b: &str) -> String {
    let backend = indoc! {"
        terraform {
          backend 'local' {}
        }
    "};
    formatdoc! {"
        #- a/main.tf
        {backend}output 'kept' {{ value = 1 }}
        #- a/terraform.tfstate
        output.old
        output.kept
        #- b/main.tf
        {backend}{}", b.replace("OUT", "data.terraform_remote_state.a.outputs")}
}

#[test]
fn a_read_of_an_output_counts_until_terraform_certainly_skips_it() {
    let (syntax, unknown) = (
        Warning("has a syntax error"),
        Warning("evaluated depends on an unknown value"),
    );
    for (b, expected) in [
        ("resource 'x' 'y' { a = OUT.old }", Error),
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
        (
            indoc! {"
                resource 'x' 'y' {
                  a = OUT.kept +
                  # OUT.old
                }"},
            Quiet,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                a = try(OUT.old, 1)
                b = (
                }"},
            Quiet,
        ),
        (
            indoc! {"
                resource 'x' 'y' {
                  a = OUT.never +
                }"},
            Quiet,
        ),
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
            Quiet,
        ),
        ("locals { a = var.on ? OUT.old : 1 }", unknown),
        ("locals { a = false ? OUT.old : 1 }", Quiet),
        ("locals { a = can(OUT.old) ? OUT.old : 1 }", Quiet),
        ("locals { a = [for it in var.on : OUT.old] }", unknown),
        ("locals { a = [for it in [] : OUT.old] }", Quiet),
    ] {
        assert_harm(&output_stacks(&format!("{SOURCE}{b}")), expected);
    }
}

#[test]
fn a_data_source_for_a_state_may_be_broken_or_counted() {
    for (argument, read, expected) in [
        (
            "x = (",
            "OUT.old",
            Warning("`b/main.tf` has a syntax error"),
        ),
        ("x = (", "OUT.kept", Quiet),
        (
            "count = var.on",
            "data.terraform_remote_state.a[0].outputs.old",
            Warning("the instances of `data.terraform_remote_state.a` are unknown"),
        ),
        (
            "count = 0",
            "data.terraform_remote_state.a[*].outputs.old",
            Quiet,
        ),
    ] {
        let source = SOURCE.replace("}\n}", &format!("}}\n  {argument}\n}}"));
        let b = format!("{source}#- b/use.tf\nlocals {{ a = {read} }}");
        assert_harm(&output_stacks(&b), expected);
    }
}

const APPLIED: &str = "#- b/terraform.tfstate\ndata.terraform_remote_state.a untaggable";

#[test]
fn a_state_whose_address_is_partly_known_may_be_that_of_the_owner() {
    let unknown = Warning("the location of the state that `data.terraform_remote_state.a` reads");
    for (path, read, state, expected) in [
        (
            "../${var.on}/terraform.tfstate",
            "OUT.old",
            APPLIED,
            unknown,
        ),
        ("../${var.on}/terraform.tfstate", "OUT.old", "", Quiet),
        ("../${var.on}/terraform.tfstate", "OUT.kept", APPLIED, Quiet),
        (
            "../${var.on}/terraform.tfstate",
            "OUT.never",
            APPLIED,
            Quiet,
        ),
        (
            "../${var.on}/terraform.tfstate",
            "try(OUT.old, 1)",
            APPLIED,
            Quiet,
        ),
        (
            "../net-${var.on}/terraform.tfstate",
            "OUT.old",
            APPLIED,
            Quiet,
        ),
    ] {
        let source = SOURCE.replace("../a/terraform.tfstate", path);
        let b = format!("{source}locals {{ a = {read} }}\n{state}");
        assert_harm(&output_stacks(&b), expected);
    }
}

#[test]
fn an_unread_module_may_need_each_output_that_it_gets() {
    for (arguments, expected) in [
        ("net = OUT", Warning("`module.m` is not installed")),
        (
            "net = data.terraform_remote_state.a",
            Warning("`module.m` is not installed"),
        ),
        ("net = OUT.old", Error),
        ("net = OUT.kept", Quiet),
        ("net = OUT\ncount = 0", Quiet),
        ("depends_on = [data.terraform_remote_state.a]", Quiet),
    ] {
        let b = formatdoc! {"
            {SOURCE}module 'm' {{
              source = 'org/m/aws'
              {arguments}
            }}"};
        assert_harm(&output_stacks(&b), expected);
    }
}

#[test]
fn an_edit_of_a_possible_reader_updates_the_finding() {
    let source = SOURCE.replace("../a/", "../${var.on}/");
    let text = output_stacks(&format!("{source}#- b/use.tf\n{APPLIED}\n"));
    let fixture = Fixture::new(&text.replace('\'', "\""));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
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
fn a_reader_with_an_empty_state_is_not_harmed() {
    let empty =
        "#- b/terraform.tfstate\n{'version': 4, 'serial': 9, 'outputs': {}, 'resources': []}";
    let arn = TOPIC.split_once('=').unwrap().1;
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
    let output = |name: &str| output_stacks(&format!("{SOURCE}locals {{ a = OUT.{name} }}"));
    for (text, if_never_applied) in [
        (output("old"), Error),
        (output("never"), Warning("has no output named")),
        (
            object(&format!("data 'aws_sns_topic' 't' {{ arn = '{arn}' }}")),
            Error,
        ),
    ] {
        assert_harm(&text, if_never_applied);
        assert_harm(
            &format!("{text}\n{empty}"),
            Information("the state of stack `b` is empty"),
        );
    }
}

#[test]
fn an_overlap_with_an_unread_block_is_a_warning() {
    let policy = "arn:aws:iam::111122223333:policy/p";
    let attachment = format!("aws_iam_role_policy_attachment.x .role=r .policy_arn={policy}");
    let slot = "aws_s3_bucket_policy.x .bucket=logs";
    let list = indoc! {"
        resource 'aws_route53_zone' 'z' {
          vpc { vpc_id = 'vpc-1' }
        }"};
    let unread = Warning("this assumes that stack `b` still needs it: `module.m` is not installed");
    for (a, a_row, b_row, expected) in [
        (
            "",
            &*format!("aws_iam_policy.p arn={policy}"),
            &*attachment,
            unread,
        ),
        ("", slot, slot, unread),
        (
            list,
            "aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1",
            "aws_route53_zone_association.x .zone_id=Z1 .vpc_id=vpc-2",
            unread,
        ),
        // Both states prove this one.
        (
            "resource 'aws_s3_bucket_policy' 'x' { bucket = 'logs' }",
            slot,
            slot,
            Error,
        ),
    ] {
        let text = |b: &str| {
            formatdoc! {"
                #- a/main.tf
                locals {{}}
                {a}
                #- a/terraform.tfstate
                {a_row}
                #- b/terraform.tfstate
                module.m.{b_row}
                #- b/main.tf
                {b}"}
        };
        assert_harm(&text(REMOTE_CALL), expected);
        let is_parent = a_row.starts_with("aws_iam_policy");
        assert_harm(
            &text(indoc! {"
                module 'm' {
                  source = 'org/m/aws'
                  count = 0
                }"}),
            if is_parent {
                Information("Apply stack `b` first")
            } else {
                Quiet
            },
        );
    }
}
