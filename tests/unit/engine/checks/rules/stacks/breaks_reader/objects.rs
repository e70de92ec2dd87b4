//! Tests for `breaks-reader` when a stack removes an object that another stack reads or uses.

mod data_tests;
mod name_tests;
mod new_reader_tests;
mod use_tests;

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Finding};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const ARN: &str = "arn:aws:sns:eu-west-1:111122223333:sales";
const BY_NAME: &str = indoc! {"
    data 'aws_sns_topic' 't' {
      name = 'sales'
    }
"};
const BREAKS: &str = "error: The next apply destroys a topic that stack `b` reads";
const MAY_BREAK: &str = "warning: The next apply destroys a topic that stack `b` reads";
const DANGLES: &str = "warning: The next apply destroys a topic that stack `b` uses";

/// `a` has the object of `row` in its state, and `b` has read it. `'` stands for `"`.
fn stacks(row: &str, a: &str, b: &str) -> Fixture {
    let text = formatdoc! {"
        #- a/terraform.tfstate
        {row}
        #- a/main.tf
        locals {{}}
        {a}
        #- b/terraform.tfstate
        data.{row}
        aws_x.user untaggable
        #- b/main.tf
        {b}
    "};
    Fixture::new(&text.replace('\'', "\"").replace("ARN", ARN))
}

fn titles<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> String {
    let findings = findings
        .into_iter()
        .filter(|finding| finding.code == "breaks-reader");
    findings
        .map(|finding| format!("{}: {}", finding.severity.as_str(), finding.text.title))
        .collect()
}

fn run(row: &str, a: &str, b: &str) -> String {
    titles(&checks::run(
        &stacks(row, a, b).snapshot(),
        &Default::default(),
    ))
}

fn topic(a: &str, b: &str) -> String {
    run("aws_sns_topic.t arn=ARN", a, b)
}

#[test]
fn only_a_removal_without_a_successor_breaks_the_reader() {
    for (a, expected) in [
        ("", BREAKS),
        (
            indoc! {"
                resource 'aws_sns_topic' 't' {
                  name = 'sales'
                  region = 'eu-west-2'
                }"},
            BREAKS,
        ),
        ("resource 'aws_sns_topic' 't' { name = 'other' }", BREAKS),
        (
            "resource 'aws_sns_topic' 'new' { name_prefix = 'sales' }",
            BREAKS,
        ),
        ("resource 'aws_sqs_queue' 'new' { name = 'sales' }", BREAKS),
        ("resource 'aws_sns_topic' 't' { name = 'sales' }", ""),
        ("resource 'aws_sns_topic' 'new' { name = 'sales' }", ""),
        (
            "resource 'aws_sns_topic' 'new' { name = random_pet.p.id }",
            MAY_BREAK,
        ),
        ("module 'new' { source = 'org/topic/aws' }", MAY_BREAK),
        (
            indoc! {"
                module 'new' { source = 'org/topic/aws' }
                resource 'aws_sns_topic' 'new' { name = 'sales' }"},
            "",
        ),
        (
            indoc! {"
                removed {
                  from = aws_sns_topic.t
                  lifecycle { destroy = false }
                }"},
            "",
        ),
    ] {
        assert_eq!(topic(a, BY_NAME), expected, "{a}");
    }
}

#[test]
fn an_unread_module_is_named_unless_it_has_rows() {
    let row = "aws_sns_topic.t arn=ARN";
    let remote = "module 'dns' { source = 'org/dns/aws' }";
    let nested = formatdoc! {"
        module 'net' {{ source = './net' }}
        #- a/net/main.tf
        {remote}"};
    for (a, expected) in [
        (remote, "`module.dns` is not installed"),
        (&nested, "`module.net.module.dns` is not installed"),
        (
            "module 'dns' { source = './missing' }",
            "`module.dns` couldn't be read",
        ),
    ] {
        let findings = checks::run(&stacks(row, a, BY_NAME).snapshot(), &Default::default());
        assert_eq!(titles(&findings), MAY_BREAK, "{a}");
        assert!(format!("{findings:?}").contains(expected), "{findings:?}");
    }
    let applied = "aws_sns_topic.t arn=ARN\nmodule.dns.aws_x.y untaggable";
    assert_eq!(run(applied, remote, BY_NAME), BREAKS);
}

#[test]
fn only_a_data_source_that_still_names_the_object_breaks() {
    for (body, expected) in [
        ("arn = 'ARN'", BREAKS),
        ("name = null\narn = 'ARN'", BREAKS),
        ("name = lower('SALES')\nregion = 'eu-west-1'", BREAKS),
        ("name = 'sales'\nregion = 'eu-north-1'", ""),
        ("name = 'orders'", ""),
        ("name = random_pet.p.id", MAY_BREAK),
        ("name = 'sales'\ncount = 0", ""),
        ("name = 'sales'\nfilter {}", ""),
        ("tags = { Name = 'sales' }", ""),
    ] {
        let b = formatdoc! {"
            data 'aws_sns_topic' 't' {{
              {body}
            }}"};
        assert_eq!(topic("", &b), expected, "{body}");
    }
    assert_eq!(topic("", "locals {}"), "");
    let ignored = format!("# {}\n{BY_NAME}", gantrycd_identity::comment::IGNORE_TRUE);
    assert_eq!(topic("", &ignored), "");
}

#[test]
fn a_successor_with_a_generated_id_is_found_only_by_name() {
    let row =
        "aws_security_group.g arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1 .name=web";
    let successor = "resource 'aws_security_group' 'new' { name = 'web' }";
    for (a, argument, breaks) in [
        ("", "name = 'web'", true),
        ("", "name = 'db'", false),
        (successor, "name = 'web'", false),
        (successor, "id = 'sg-1'", true),
    ] {
        let b = format!("data 'aws_security_group' 'g' {{ {argument} }}");
        assert_eq!(!run(row, a, &b).is_empty(), breaks, "{a} {b}");
    }
}

#[test]
fn a_new_name_breaks_the_reader() {
    let found = run(
        "aws_iam_user.u arn=arn:aws:iam::111122223333:user/ci",
        "resource 'aws_iam_user' 'u' { name = 'deploy' }",
        "data 'aws_iam_user' 'u' { user_name = 'ci' }",
    );
    assert_eq!(
        found,
        "error: The next apply renames a user that stack `b` reads"
    );
}

#[test]
fn an_argument_with_the_id_uses_the_object() {
    for (body, expected) in [
        ("target = 'ARN'", DANGLES),
        ("actions = ['other', local.topic]", DANGLES),
        (
            "target = 'arn:aws:sns:${local.region}:111122223333:sales'",
            DANGLES,
        ),
        (
            indoc! {"
                notify {
                  topic = 'ARN'
                }"},
            DANGLES,
        ),
        ("target = 'ARN-2'", ""),
        ("target = var.topic", DANGLES),
        ("target = 'ARN'\ncount = 0", ""),
        ("description = 'ARN'", ""),
        ("tags = { Topic = 'ARN' }", ""),
        (
            indoc! {"
                tag {
                  value = 'ARN'
                }"},
            "",
        ),
        ("policy = jsonencode({ Target = 'ARN' })", DANGLES),
        (
            "policy = jsonencode({ Effect = 'Deny', Resource = 'ARN' })",
            "",
        ),
        (
            indoc! {"
                dynamic 'notify' {
                  for_each = []
                  content { topic = 'ARN' }
                }"},
            "",
        ),
    ] {
        let b = formatdoc! {"
            resource 'aws_x' 'user' {{
              {body}
            }}
            variable 'topic' {{ default = 'ARN' }}
            locals {{
              topic = 'ARN'
              region = 'eu-west-1'
            }}"};
        assert_eq!(topic("", &b), expected, "{body}");
    }
    let user = "resource 'aws_x' 'user' { target = 'ARN' }";
    assert_eq!(run("aws_sns_topic.t arn=ARN realm=dev", "", user), "");
}

#[test]
fn an_argument_is_found_by_its_value_and_no_comment_decides() {
    const START: &str = "arn:aws:sns:eu-west-1:111122223333";
    for (value, expected) in [
        ("'START:${local.topic}'", DANGLES),
        ("'${local.start}:sales'", DANGLES),
        ("format('START:%s', local.topic)", DANGLES),
        (
            "join(':', ['arn', 'aws:sns:eu-west-1:111122223333', local.topic])",
            DANGLES,
        ),
        ("replace('START:orders', 'orders', local.topic)", DANGLES),
        ("lower('Arn:aws:sns:eu-west-1:111122223333:SALES')", DANGLES),
        (
            "join('', ['ar', 'n:aws:sns:eu-west-1:111122223333:sales'])",
            DANGLES,
        ),
        ("yamldecode(file('topics.yaml')).sales", DANGLES),
        ("'START:${local.topic}-2'", ""),
        ("'START:${random_pet.p.id}'", ""),
    ] {
        for comment in ["", "# 'arn:sales' 'ARN'"] {
            let start = if value.contains("local.start") {
                START
            } else {
                ""
            };
            let b = formatdoc! {"
                {comment}
                resource 'aws_x' 'user' {{ target = {value} }}
                locals {{
                topic = 'sales'
                start = '{start}'
                }}
                #- b/topics.yaml
                sales: ARN"};
            assert_eq!(topic("", &b.replace("START", START)), expected, "{b}");
        }
    }
}

#[test]
fn a_saved_data_file_updates_the_finding() {
    let b = indoc! {"
        resource 'aws_x' 'user' { target = trimspace(file('t.txt')) }
        #- b/t.txt
        ARN"};
    let fixture = stacks("aws_sns_topic.t arn=ARN", "", b);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    assert_eq!(titles(findings.by_file().all()), DANGLES);
    let path = fixture.path("b/t.txt");
    std::fs::write(&path, "other").unwrap();
    workspace.reload_paths(&[path].into());
    let (snapshot, diff) = analyzer.update(&mut workspace);
    findings.update_single_stack(&snapshot, &diff, &Default::default());
    findings.update_cross_stack(&snapshot);
    assert_eq!(titles(findings.by_file().all()), "");
}

#[test]
fn google_and_azure_have_readers_too() {
    for (resource_type, id) in [
        ("google_pubsub_topic", "projects/shop-live/topics/sales"),
        (
            "azurerm_resource_group",
            "/subscriptions/00000000-1111-2222-3333-444444444444/resourceGroups/sales",
        ),
    ] {
        let row = format!("{resource_type}.t .id={id}");
        let reader = BY_NAME.replace("aws_sns_topic", resource_type);
        assert!(run(&row, "", &reader).starts_with("error"), "{id}");
        let successor = format!("resource '{resource_type}' 'new' {{ name = 'sales' }}");
        assert_eq!(run(&row, &successor, &reader), "");
        let user = format!("resource 'aws_x' 'user' {{ target = '{id}' }}");
        assert!(run(&row, "", &user).starts_with("warning"), "{id}");
    }
}

#[test]
fn an_edit_in_either_stack_updates_the_finding() {
    let fixture = stacks("aws_sns_topic.t arn=ARN", "", BY_NAME);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    for (path, text, expected) in [
        ("b/main.tf", "locals {}", ""),
        ("b/main.tf", BY_NAME, BREAKS),
        (
            "a/main.tf",
            "resource 'aws_sns_topic' 'new' { name = a.b.c }",
            MAY_BREAK,
        ),
        ("a/main.tf", "locals {}", BREAKS),
        (
            "b/main.tf",
            "resource 'aws_x' 'user' { target = 'ARN' }",
            DANGLES,
        ),
        ("b/main.tf", "resource 'aws_x' 'user' {}", ""),
    ] {
        let text = text.replace('\'', "\"").replace("ARN", ARN);
        workspace.open_document(&fixture.path(path), Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &Default::default());
        findings.update_cross_stack(&snapshot);
        assert_eq!(titles(findings.by_file().all()), expected, "{text}");
    }
}
