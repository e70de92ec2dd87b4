//! Tests for `breaks-reader` when stack `a` destroys an object that stack `b` *reads* with a data
//! source or *uses* by its ID in an argument. An object is destroyed if it's in the state of `a`
//! but no longer in its configuration. An expected title of `""` means that there is no finding.
//!
//! In the fixtures, `'` stands for `"`, `ARN` for the ARN of the topic `sales`, and `#- path`
//! starts a file. A state has one line per resource: its address, then attributes written as
//! `arn=…` or `.NAME=…`. `aws_x` is a made-up type.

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
/// A data source that reads the topic `sales`.
const LOOKUP_BY_NAME: &str = indoc! {"
    data 'aws_sns_topic' 't' {
      name = 'sales'
    }
"};
const BREAKS_READ: &str = "error: The next apply destroys a topic that stack `b` reads";
/// Like [`BREAKS_READ`], but only a warning, because the data source may still find a topic.
const MAY_BREAK_READ: &str = "warning: The next apply destroys a topic that stack `b` reads";
const BREAKS_USE: &str = "warning: The next apply destroys a topic that stack `b` uses";

/// Returns two stacks with the configurations `a` and `b`. `instance` is the line for the object in
/// the state of `a`. The state of `b` contains a data source that has read that object, and the
/// resource `aws_x.user`.
fn stacks(instance: &str, a: &str, b: &str) -> Fixture {
    let text = formatdoc! {"
        #- a/terraform.tfstate
        {instance}
        #- a/main.tf
        locals {{}}
        {a}
        #- b/terraform.tfstate
        data.{instance}
        aws_x.user untaggable
        #- b/main.tf
        {b}
    "};
    Fixture::new(&text.replace('\'', "\"").replace("ARN", ARN))
}

/// Describes the `breaks-reader` findings as `SEVERITY: TITLE`.
fn titles<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> String {
    let findings = findings
        .into_iter()
        .filter(|finding| finding.code == "breaks-reader");
    findings
        .map(|finding| format!("{}: {}", finding.severity.as_str(), finding.text.title))
        .collect()
}

/// Returns the [`titles`] of the findings for [`stacks`].
fn findings_for(instance: &str, a: &str, b: &str) -> String {
    titles(&checks::run(
        &stacks(instance, a, b).snapshot(),
        &Default::default(),
    ))
}

/// Like [`findings_for`], with the topic `sales` as the object.
fn topic_findings(a: &str, b: &str) -> String {
    findings_for("aws_sns_topic.t arn=ARN", a, b)
}

#[test]
fn destroying_a_topic_is_reported_unless_one_with_the_same_name_replaces_it() {
    for (a, expected) in [
        // The topic is deleted.
        ("", BREAKS_READ),
        // Its replacement has another region, name or type, so the data source can't find it.
        (
            indoc! {"
                resource 'aws_sns_topic' 't' {
                  name = 'sales'
                  region = 'eu-west-2'
                }"},
            BREAKS_READ,
        ),
        (
            "resource 'aws_sns_topic' 't' { name = 'other' }",
            BREAKS_READ,
        ),
        (
            "resource 'aws_sns_topic' 'new' { name_prefix = 'sales' }",
            BREAKS_READ,
        ),
        (
            "resource 'aws_sqs_queue' 'new' { name = 'sales' }",
            BREAKS_READ,
        ),
        // A topic called `sales` still exists after the apply.
        ("resource 'aws_sns_topic' 't' { name = 'sales' }", ""),
        ("resource 'aws_sns_topic' 'new' { name = 'sales' }", ""),
        // An unknown name, or a module that isn't installed, may turn out to be `sales`.
        (
            "resource 'aws_sns_topic' 'new' { name = random_pet.p.id }",
            MAY_BREAK_READ,
        ),
        ("module 'new' { source = 'org/topic/aws' }", MAY_BREAK_READ),
        // The module doesn't matter once another block certainly creates `sales`.
        (
            indoc! {"
                module 'new' { source = 'org/topic/aws' }
                resource 'aws_sns_topic' 'new' { name = 'sales' }"},
            "",
        ),
        // The topic leaves the state without being destroyed.
        (
            indoc! {"
                removed {
                  from = aws_sns_topic.t
                  lifecycle { destroy = false }
                }"},
            "",
        ),
    ] {
        assert_eq!(topic_findings(a, LOOKUP_BY_NAME), expected, "{a}");
    }
}

#[test]
fn destroying_a_topic_is_only_a_warning_if_a_new_unreadable_module_may_recreate_it() {
    let instance = "aws_sns_topic.t arn=ARN";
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
        let findings = checks::run(
            &stacks(instance, a, LOOKUP_BY_NAME).snapshot(),
            &Default::default(),
        );
        assert_eq!(titles(&findings), MAY_BREAK_READ, "{a}");
        assert!(format!("{findings:?}").contains(expected), "{findings:?}");
    }
    // A module that has been applied and contains no topics isn't expected to create one.
    let applied = "aws_sns_topic.t arn=ARN\nmodule.dns.aws_x.y untaggable";
    assert_eq!(findings_for(applied, remote, LOOKUP_BY_NAME), BREAKS_READ);
}

#[test]
fn data_source_is_reported_only_if_it_still_looks_up_the_destroyed_object() {
    for (body, expected) in [
        // These look up the destroyed topic by its ARN or name.
        ("arn = 'ARN'", BREAKS_READ),
        ("name = null\narn = 'ARN'", BREAKS_READ),
        ("name = lower('SALES')\nregion = 'eu-west-1'", BREAKS_READ),
        // These look up a different topic.
        ("name = 'sales'\nregion = 'eu-north-1'", ""),
        ("name = 'orders'", ""),
        // The unknown name may still be `sales`.
        ("name = random_pet.p.id", MAY_BREAK_READ),
        // The data source is disabled.
        ("name = 'sales'\ncount = 0", ""),
        // The data source now searches by criteria that its state doesn't record.
        ("name = 'sales'\nfilter {}", ""),
        ("tags = { Name = 'sales' }", ""),
    ] {
        let b = formatdoc! {"
            data 'aws_sns_topic' 't' {{
              {body}
            }}"};
        assert_eq!(topic_findings("", &b), expected, "{body}");
    }
    // Deleting the data source, or adding an ignore comment to it, also ends the dependency.
    assert_eq!(topic_findings("", "locals {}"), "");
    let ignored = format!(
        "# {}\n{LOOKUP_BY_NAME}",
        gantrycd_identity::comment::IGNORE_TRUE
    );
    assert_eq!(topic_findings("", &ignored), "");
}

#[test]
fn recreated_security_group_breaks_lookups_by_id_but_not_by_name() {
    let instance =
        "aws_security_group.g arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1 .name=web";
    let successor = "resource 'aws_security_group' 'new' { name = 'web' }";
    // Each case is the configuration of `a`, the argument of the data source in `b`, and whether
    // the lookup breaks. The successor has the same name as the old group, but AWS assigns it a new
    // ID.
    for (a, argument, breaks) in [
        ("", "name = 'web'", true),
        ("", "name = 'db'", false),
        (successor, "name = 'web'", false),
        (successor, "id = 'sg-1'", true),
    ] {
        let b = format!("data 'aws_security_group' 'g' {{ {argument} }}");
        assert_eq!(!findings_for(instance, a, &b).is_empty(), breaks, "{a} {b}");
    }
}

#[test]
fn renaming_an_object_breaks_its_data_source() {
    let found = findings_for(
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
fn destroying_an_object_is_reported_if_an_argument_depends_on_its_arn() {
    for (body, expected) in [
        ("target = 'ARN'", BREAKS_USE),
        ("actions = ['other', local.topic]", BREAKS_USE),
        (
            "target = 'arn:aws:sns:${local.region}:111122223333:sales'",
            BREAKS_USE,
        ),
        (
            indoc! {"
                notify {
                  topic = 'ARN'
                }"},
            BREAKS_USE,
        ),
        // This is the ARN of the topic `sales-2`.
        ("target = 'ARN-2'", ""),
        // The variable defaults to the ARN.
        ("target = var.topic", BREAKS_USE),
        // The resource is disabled.
        ("target = 'ARN'\ncount = 0", ""),
        // Descriptions and tags only mention the topic, and keep working without it.
        ("description = 'ARN'", ""),
        ("tags = { Topic = 'ARN' }", ""),
        (
            indoc! {"
                tag {
                  value = 'ARN'
                }"},
            "",
        ),
        // An ARN in a JSON document is a dependency, unless the policy denies access to it.
        ("policy = jsonencode({ Target = 'ARN' })", BREAKS_USE),
        (
            "policy = jsonencode({ Effect = 'Deny', Resource = 'ARN' })",
            "",
        ),
        // The dynamic block produces no blocks.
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
        assert_eq!(topic_findings("", &b), expected, "{body}");
    }
    // A topic in another realm (an emulator, for instance) is a different object.
    let consumer = "resource 'aws_x' 'user' { target = 'ARN' }";
    assert_eq!(
        findings_for("aws_sns_topic.t arn=ARN realm=dev", "", consumer),
        ""
    );
}

/// Each expression must be evaluated even if the ARN appears nowhere in the text of the file, so
/// every case runs both with and without a comment that contains it. `START` stands for the ARN up
/// to the name of the topic.
#[test]
fn reference_to_a_destroyed_topic_is_found_when_an_expression_computes_its_arn() {
    const START: &str = "arn:aws:sns:eu-west-1:111122223333";
    for (value, expected) in [
        ("'START:${local.topic}'", BREAKS_USE),
        ("'${local.start}:sales'", BREAKS_USE),
        ("format('START:%s', local.topic)", BREAKS_USE),
        (
            "join(':', ['arn', 'aws:sns:eu-west-1:111122223333', local.topic])",
            BREAKS_USE,
        ),
        ("replace('START:orders', 'orders', local.topic)", BREAKS_USE),
        (
            "lower('Arn:aws:sns:eu-west-1:111122223333:SALES')",
            BREAKS_USE,
        ),
        (
            "join('', ['ar', 'n:aws:sns:eu-west-1:111122223333:sales'])",
            BREAKS_USE,
        ),
        ("yamldecode(file('topics.yaml')).sales", BREAKS_USE),
        // The first ARN belongs to another topic, and the second is unknown.
        ("'START:${local.topic}-2'", ""),
        ("'START:${random_pet.p.id}'", ""),
    ] {
        for comment in ["", "# 'arn:sales' 'ARN'"] {
            // Other cases leave `local.start` empty, so that it doesn't put an ARN in the file.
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
            assert_eq!(
                topic_findings("", &b.replace("START", START)),
                expected,
                "{b}"
            );
        }
    }
}

#[test]
fn finding_disappears_when_the_destroyed_arn_is_removed_from_a_file_that_the_consumer_reads() {
    let b = indoc! {"
        resource 'aws_x' 'user' { target = trimspace(file('t.txt')) }
        #- b/t.txt
        ARN"};
    let fixture = stacks("aws_sns_topic.t arn=ARN", "", b);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    assert_eq!(titles(findings.by_file().all()), BREAKS_USE);
    let path = fixture.path("b/t.txt");
    std::fs::write(&path, "other").unwrap();
    workspace.reload_paths(&[path].into());
    let (snapshot, diff) = analyzer.update(&mut workspace);
    findings.update_single_stack(&snapshot, &diff, &Default::default());
    findings.update_cross_stack(&snapshot);
    assert_eq!(titles(findings.by_file().all()), "");
}

#[test]
fn destroying_a_google_or_azure_object_that_another_stack_needs_is_reported() {
    for (resource_type, id) in [
        ("google_pubsub_topic", "projects/shop-live/topics/sales"),
        (
            "azurerm_resource_group",
            "/subscriptions/00000000-1111-2222-3333-444444444444/resourceGroups/sales",
        ),
    ] {
        let instance = format!("{resource_type}.t .id={id}");
        // Destroying the object is an error for a data source, unless a successor takes its name.
        let reader = LOOKUP_BY_NAME.replace("aws_sns_topic", resource_type);
        assert!(
            findings_for(&instance, "", &reader).starts_with("error"),
            "{id}"
        );
        let successor = format!("resource '{resource_type}' 'new' {{ name = 'sales' }}");
        assert_eq!(findings_for(&instance, &successor, &reader), "");
        // For a resource that refers to it by ID, it's a warning.
        let consumer = format!("resource 'aws_x' 'user' {{ target = '{id}' }}");
        assert!(
            findings_for(&instance, "", &consumer).starts_with("warning"),
            "{id}"
        );
    }
}

#[test]
fn editing_either_stack_updates_the_finding_about_a_destroyed_topic() {
    let fixture = stacks("aws_sns_topic.t arn=ARN", "", LOOKUP_BY_NAME);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    // Each step is the file to edit, its new text, and the expected finding. The edits accumulate.
    // At first, `a` destroys the topic and `b` reads it.
    for (path, text, expected) in [
        ("b/main.tf", "locals {}", ""),
        ("b/main.tf", LOOKUP_BY_NAME, BREAKS_READ),
        (
            "a/main.tf",
            "resource 'aws_sns_topic' 'new' { name = a.b.c }",
            MAY_BREAK_READ,
        ),
        ("a/main.tf", "locals {}", BREAKS_READ),
        (
            "b/main.tf",
            "resource 'aws_x' 'user' { target = 'ARN' }",
            BREAKS_USE,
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
