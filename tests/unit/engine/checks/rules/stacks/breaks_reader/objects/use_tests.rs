//! Tests for removing an object whose ID appears in another stack's state.

mod edited_users;

use gantrycd_analysis::{Analyzer, find_conflicts};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Finding};
use gantrycd_claims::{ConflictSubject, RowRef, all_links, links_from, links_to_row, shared_keys};
use gantrycd_identity::find_ids;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const SUBNET: &str = "aws_subnet.s arn=EC2:subnet/subnet-OLD .id=subnet-OLD";
const SERVER: &str =
    "aws_spot_instance_request.web arn=EC2:instance/i-0123456789abcdef0 .subnet_id=subnet-OLD";
const USES: &str = "warning: The next apply destroys a subnet that stack `b` uses";
const NOTE: &str = "information: The next apply destroys a subnet that stack `b` uses";
const WAITS: &str = "b first";

fn expand(text: &str) -> String {
    text.replace('\'', "\"")
        .replace("EC2", "arn:aws:ec2:eu-west-1:111122223333")
        .replace("OLD", "0aaaaaaaaaaaaaaaa")
        .replace("NEW", "0bbbbbbbbbbbbbbbb")
}

/// Each stack is its state and its configuration.
fn stacks((a_state, a): (&str, &str), (b_state, b): (&str, &str)) -> Fixture {
    Fixture::new(&expand(&formatdoc! {"
        #- a/terraform.tfstate
        {a_state}
        #- a/main.tf
        locals {{}}
        {a}
        #- b/terraform.tfstate
        {b_state}
        #- b/main.tf
        locals {{}}
        {b}
    "}))
}

fn titles<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> String {
    let findings = findings.into_iter().filter(|it| it.code == "breaks-reader");
    let titles = findings.map(|it| format!("{}: {}", it.severity.as_str(), it.text.title));
    titles.collect()
}

/// The titles, or [`WAITS`] if the harm depends on the order of the applies.
fn outcome(fixture: &Fixture) -> String {
    let snapshot = fixture.snapshot();
    let conflicts = shared_keys(&snapshot.claims);
    let mut conflicts = conflicts.flat_map(|key| find_conflicts(&snapshot, &key));
    let waits = conflicts.any(|it| it.subject != ConflictSubject::State && it.is_resolved());
    titles(&checks::run(&snapshot, &Default::default())) + if waits { WAITS } else { "" }
}

fn findings(fixture: &Fixture) -> Vec<Finding> {
    checks::run(&fixture.snapshot(), &Default::default())
}

fn server(body: &str) -> String {
    formatdoc! {"
        resource 'aws_spot_instance_request' 'web' {{
          {body}
        }}"}
}

#[test]
fn a_recorded_use_lasts_until_the_configuration_ends_it() {
    let default = |id| format!("variable 'subnet' {{ default = 'subnet-{id}' }}\n");
    for (b, expected) in [
        (server("subnet_id = 'subnet-OLD'"), USES),
        (server("subnet_id = sensitive('subnet-OLD')"), USES),
        (server("subnet_id = data.aws_ssm_parameter.p.value"), USES),
        (server("subnet_id = 'subnet-NEW'"), WAITS),
        (server("subnet_id = 'subnet-OLD'\ncount = 0"), WAITS),
        (String::new(), WAITS),
        // The provider keeps the subnet of a server.
        (server(""), USES),
        (default("OLD") + &server("subnet_id = var.subnet"), USES),
        (default("NEW") + &server("subnet_id = var.subnet"), USES),
        (
            server("subnet_id = 'subnet-NEW'\nlifecycle { ignore_changes = [subnet_id] }"),
            NOTE,
        ),
        (
            server("subnet_id = 'subnet-OLD'\nlifecycle { ignore_changes = [ami] }"),
            USES,
        ),
        (
            indoc! {"
                removed {
                  from = aws_spot_instance_request.web
                  lifecycle { destroy = false }
                }"}
            .into(),
            USES,
        ),
        (
            format!(
                "# {}\n{}",
                gantrycd_identity::comment::IGNORE_TRUE,
                server("subnet_id = 'subnet-OLD'")
            ),
            "",
        ),
    ] {
        assert_eq!(
            outcome(&stacks((SUBNET, ""), (SERVER, &b))),
            expected,
            "{b}"
        );
    }
}

#[test]
fn a_deleted_argument_ends_the_use_unless_the_provider_keeps_it() {
    let key = "aws_kms_key.k arn=arn:aws:kms:eu-west-1:111122223333:key/1234";
    let logs = "aws_cloudwatch_log_group.l .kms_key_id=arn:aws:kms:eu-west-1:111122223333:key/1234";
    let uses = "warning: The next apply destroys a key that stack `b` uses";
    for (body, expected) in [
        ("", WAITS),
        ("kms_key_id = null", WAITS),
        (
            "kms_key_id = 'arn:aws:kms:eu-west-1:111122223333:key/5678'",
            WAITS,
        ),
        // The state can have the id of an object that the configuration names.
        ("kms_key_id = 'alias/logs'", uses),
    ] {
        let b = formatdoc! {"
            resource 'aws_cloudwatch_log_group' 'l' {{
              {body}
            }}"};
        assert_eq!(outcome(&stacks((key, ""), (logs, &b))), expected, "{body}");
    }
}

#[test]
fn an_unknown_argument_is_named() {
    let remote = "module 'app' { source = 'org/app/aws' }";
    for (row, b, expected) in [
        (
            SERVER.into(),
            server("subnet_id = var.x"),
            "the value of `aws_spot_instance_request.web.subnet_id` is unknown",
        ),
        (
            format!("module.app.{SERVER}"),
            remote.into(),
            "`module.app` is not installed",
        ),
    ] {
        let found = findings(&stacks((SUBNET, ""), (&row, &b)));
        assert_eq!(titles(&found), USES);
        let notes = found[0].message();
        assert!(
            notes.contains(expected) && notes.contains("`subnet_id`"),
            "{notes}"
        );
        assert!(
            !format!("{found:?}").contains("0aaaa"),
            "the id may be sensitive in b"
        );
    }
}

#[test]
fn an_edited_data_source_ends_the_use_that_it_supplied() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    let topic = format!("aws_sns_topic.t arn={arn}");
    let state = format!("data.{topic}\naws_cloudwatch_metric_alarm.a .alarm_actions[]={arn}");
    for (name, expected) in [
        (
            "sales",
            "error: The next apply destroys a topic that stack `b` reads",
        ),
        ("orders", WAITS),
    ] {
        let b = formatdoc! {"
            data 'aws_sns_topic' 't' {{ name = '{name}' }}
            resource 'aws_cloudwatch_metric_alarm' 'a' {{ alarm_actions = [data.aws_sns_topic.t.arn] }}"};
        assert_eq!(outcome(&stacks((&topic, ""), (&state, &b))), expected);
    }
}

#[test]
fn only_a_lost_id_harms_its_user() {
    let arn = "arn:aws:iam::111122223333:role/run";
    let role = format!("aws_iam_role.r arn={arn}");
    let task = format!("aws_ecs_task_definition.t .execution_role_arn={arn}");
    let b = "resource 'aws_ecs_task_definition' 't' { execution_role_arn = var.role }";
    let uses = "warning: The next apply destroys a role that stack `b` uses";
    for (a, expected) in [
        ("resource 'aws_iam_role' 'r' { name = 'run' }", ""),
        ("resource 'aws_iam_role' 'new' { name = 'run' }", ""),
        (
            indoc! {"
                removed {
                  from = aws_iam_role.r
                  lifecycle { destroy = false }
                }"},
            "",
        ),
        ("resource 'aws_iam_role' 'r' { name = 'other' }", uses),
        (
            indoc! {"
                resource 'aws_iam_role' 'new' {
                  name = 'run'
                  path = '/tasks/'
                }"},
            uses,
        ),
        (
            "resource 'aws_iam_role' 'new' { name = random_pet.p.id }",
            uses,
        ),
    ] {
        assert_eq!(outcome(&stacks((&role, a), (&task, b))), expected, "{a}");
    }
    let renamed = "resource 'aws_iam_role' 'r' { name = 'other' }";
    let help = findings(&stacks((&role, renamed), (&task, b)))[0]
        .text
        .help
        .clone();
    assert!(
        help.unwrap()
            .to_phrase()
            .to_string()
            .contains("beside the old one")
    );
}

#[test]
fn a_user_that_prevents_the_deletion_is_harmed_by_an_equal_successor() {
    let arn = "arn:aws:iam::111122223333:policy/limit";
    let policy = format!("aws_iam_policy.p arn={arn}");
    let kept = "resource 'aws_iam_policy' 'p' { name = 'limit' }";
    let again = "resource 'aws_iam_policy' 'new' { name = 'limit' }";
    let uses = "warning: The next apply destroys a policy that stack `b` uses";
    for (a, user, attribute, expected) in [
        (kept, "aws_iam_role", "permissions_boundary", ""),
        (again, "aws_iam_role", "permissions_boundary", uses),
        (again, "aws_ssm_parameter", "insecure_value", ""),
        ("", "aws_ssm_parameter", "insecure_value", uses),
    ] {
        let state = format!("{user}.u .{attribute}={arn}");
        let b = format!("resource '{user}' 'u' {{ {attribute} = '{arn}' }}");
        let found = outcome(&stacks((&policy, a), (&state, &b)));
        assert_eq!(found, expected, "{a} {user}");
    }
}

#[test]
fn an_owner_needs_no_identity() {
    let route = "aws_route.r untaggable .nat_gateway_id=nat-OLD";
    let b = "resource 'aws_route' 'r' { nat_gateway_id = 'nat-OLD' }";
    let found = outcome(&stacks(("aws_nat_gateway.n .id=nat-OLD", ""), (route, b)));
    assert_eq!(
        found,
        "warning: The next apply destroys a gateway that stack `b` uses"
    );
    let kept = (
        "aws_nat_gateway.n .id=nat-OLD",
        "resource 'aws_nat_gateway' 'n' {}",
    );
    assert_eq!(outcome(&stacks(kept, (route, b))), "");
}

#[test]
fn a_permission_on_data_warns_and_a_surviving_user_gets_a_note() {
    let bucket = "aws_s3_bucket.b arn=arn:aws:s3:::logs";
    let b = "resource 'aws_iam_role_policy' 'p' { policy = var.policy }";
    let warning = "warning: The next apply destroys a bucket that stack `b` uses";
    for (effect, expected) in [("Allow", warning), ("Deny", "")] {
        let policy = format!(
            "aws_iam_role_policy.p untaggable \
             .policy={{'Statement':[{{'Effect':'{effect}','Resource':'arn:aws:s3:::logs/*'}}]}}"
        );
        assert_eq!(outcome(&stacks((bucket, ""), (&policy, b))), expected);
    }
    let image = "aws_ami.i arn=arn:aws:ec2:eu-west-1::image/ami-OLD .id=ami-OLD";
    let user = (
        "aws_spot_instance_request.web .ami=ami-OLD",
        &*server("ami = 'ami-OLD'"),
    );
    let found = findings(&stacks((image, ""), user));
    assert!(titles(&found).starts_with("information"), "{found:?}");
    assert_eq!(found[0].harm(), None);
    assert_eq!(outcome(&stacks((image, ""), (user.0, ""))), "");
}

#[test]
fn a_permission_gets_no_note_beside_a_real_use() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:logs";
    let topic = format!("aws_sns_topic.t arn={arn}");
    let policy = format!("aws_iam_role_policy.p .policy={{'Effect':'Allow','Resource':'{arn}'}}");
    let b = indoc! {"
        resource 'aws_iam_role_policy' 'p' { policy = var.policy }
        resource 'aws_flow_log' 'f' { log_destination = var.bucket }"};
    for (log, has_note) in [("none", true), (arn, false)] {
        let state = format!("{policy}\naws_flow_log.f .log_destination={log}");
        let notes = findings(&stacks((&topic, ""), (&state, b)))[0]
            .text
            .notes()
            .collect::<Vec<_>>()
            .join("\n");
        assert_eq!(notes.contains("only grants access"), has_note, "{notes}");
    }
}

#[test]
fn an_echo_counts_only_if_the_configuration_sets_it() {
    let arn = "arn:aws:iam::111122223333:policy/read";
    let policy = format!("aws_iam_policy.p arn={arn}");
    let role = format!("aws_iam_role.r .managed_policy_arns[]={arn}");
    let uses = "warning: The next apply destroys a policy that stack `b` uses";
    for (body, expected) in [
        ("", ""),
        ("managed_policy_arns = null", ""),
        ("managed_policy_arns = var.policies", uses),
    ] {
        let b = formatdoc! {"
            resource 'aws_iam_role' 'r' {{
              {body}
            }}"};
        assert_eq!(
            outcome(&stacks((&policy, ""), (&role, &b))),
            expected,
            "{body}"
        );
    }
}

#[test]
fn ids_meet_within_one_realm_and_short_ones_within_one_region() {
    let far = SERVER.replace("EC2", "arn:aws:ec2:us-east-1:111122223333");
    let short = |row: &str| row.replace("OLD", "0123abcd");
    let emulated = |row: &str| row.replace("EC2", "arn:aws:ec2:eu-west-1:000000000000");
    for (owner, user, expected) in [
        (format!("{SUBNET} realm=dev"), SERVER.into(), ""),
        (SUBNET.into(), format!("{SERVER} realm=dev"), ""),
        (
            format!("{SUBNET} realm=dev"),
            format!("{SERVER} realm=dev"),
            USES,
        ),
        (SUBNET.into(), far.clone(), USES),
        (short(SUBNET), short(&far), ""),
        (short(SUBNET), short(SERVER), USES),
        (emulated(SUBNET), emulated(SERVER), ""),
        (format!("{SUBNET} id=null"), SERVER.into(), ""),
        // The finding of the duplicate says that `b` loses its subnet.
        (SUBNET.into(), format!("{SERVER}\n{SUBNET}"), ""),
    ] {
        let tags = "tags = { 'gantrycd:resource-identity-realm' = 'dev' }";
        let tags = if user.contains("realm") { tags } else { "" };
        let b = server(&format!("subnet_id = var.subnet\n{tags}"));
        let found = findings(&stacks((&owner, ""), (&user, &b)));
        assert_eq!(titles(&found), expected, "{owner}\n{user}");
    }
}

#[test]
fn an_id_in_the_configuration_needs_no_state() {
    let owner = formatdoc! {"
        #- a/terraform.tfstate
        {SUBNET}
        #- a/main.tf
        locals {{}}
    "};
    for (b, expected) in [
        (server("subnet_id = 'subnet-OLD'"), USES),
        (
            server("subnet_id = 'subnet-${local.digits}'") + "\nlocals { digits = 'OLD' }",
            USES,
        ),
        (
            server("subnet_id = var.s")
                + indoc! {"

                    variable 's' {}
                    #- b/terraform.tfvars
                    s = 'subnet-OLD'"},
            USES,
        ),
        (
            server(indoc! {"
                dynamic 'network' {
                  for_each = ['subnet-OLD']
                  content { subnet = network.value }
                }"}),
            USES,
        ),
        (server("subnet_id = 'subnet-NEW'"), ""),
        (server("subnet_id = 'subnet-OLD'\ncount = 0"), ""),
        (server("tags = { Old = 'subnet-OLD' }"), ""),
        (server("for_each = toset(['subnet-OLD'])"), ""),
    ] {
        let backend = indoc! {"
            terraform {
              backend 's3' {}
            }"};
        let fixture = Fixture::new(&expand(&format!("{owner}#- b/main.tf\n{backend}\n{b}\n")));
        assert_eq!(outcome(&fixture), expected, "{b}");
    }
    let destroyed = stacks(
        (SUBNET, ""),
        (
            "{'version': 4, 'resources': []}",
            &server("subnet_id = 'subnet-OLD'"),
        ),
    );
    assert_eq!(outcome(&destroyed), NOTE);
}

#[test]
fn a_stack_whose_directory_is_gone_gets_a_note() {
    let mut hashes = Vec::new();
    find_ids(&expand("subnet-OLD"), &mut |id, _| hashes.push(id));
    let row = format!(
        "{{'address': 'aws_spot_instance_request.web', 'provider': \
         'registry.terraform.io/hashicorp/aws', 'attributes': {{}}, 'mentions': [{{'hash': '{}', \
         'attribute': 'subnet_id'}}]}}",
        hashes[0]
    );
    let fixture = Fixture::new(&expand(&formatdoc! {"
        #- a/terraform.tfstate
        {SUBNET}
        #- a/main.tf
        locals {{}}
        #- .gantrycd/state/b.json
        {{'version': 1, 'name': 'b', 'cached_at': 1, 'facts': ['mentions'], 'resources': [{row}]}}
    "}));
    assert_eq!(titles(&findings(&fixture)), NOTE);
}

#[test]
fn a_sensitive_id_names_a_parent() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    let state = format!(
        "{{'version': 4, 'resources': [{{'mode': 'managed', 'type': 'aws_sns_topic_subscription', \
         'name': 's', 'provider': 'provider[\\'registry.terraform.io/hashicorp/aws\\']', \
         'instances': [{{'attributes': {{'arn': '{arn}:1234', 'topic_arn': '{arn}'}}, \
         'sensitive_attributes': [[{{'type': 'get_attr', 'value': 'topic_arn'}}]]}}]}}]}}"
    );
    let b =
        "resource 'aws_sns_topic_subscription' 's' { topic_arn = data.aws_ssm_parameter.p.value }";
    for (name, expected) in [("orders", &["destroys-parent"][..]), ("sales", &[])] {
        let a = format!("resource 'aws_sns_topic' 't' {{ name = '{name}' }}");
        let found = findings(&stacks(
            (&format!("aws_sns_topic.t arn={arn}"), &a),
            (&state, b),
        ));
        assert_eq!(Vec::from_iter(found.iter().map(|it| it.code)), expected);
    }
}

#[test]
fn a_parent_gets_no_second_finding() {
    let vpc = "aws_vpc.v arn=EC2:vpc/vpc-OLD .id=vpc-OLD";
    let group = "aws_security_group.g arn=EC2:security-group/sg-NEW .name=web .vpc_id=vpc-OLD";
    let b = indoc! {"
        resource 'aws_security_group' 'g' {
          name = 'web'
          vpc_id = var.vpc
        }"};
    let found = findings(&stacks((vpc, ""), (group, b)));
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| it.code)),
        ["destroys-parent"]
    );
}

#[test]
fn one_finding_names_readers_and_users() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    let topic = format!("aws_sns_topic.t arn={arn}");
    let c = formatdoc! {"
        resource 'aws_cloudwatch_metric_alarm' 'a' {{ alarm_actions = var.topics }}
        #- c/terraform.tfstate
        data.{topic}
        #- c/main.tf
        data 'aws_sns_topic' 't' {{ name = 'sales' }}"};
    let alarm = format!("aws_cloudwatch_metric_alarm.a .alarm_actions[]={arn}");
    let found = findings(&stacks((&topic, ""), (&alarm, &c)));
    assert_eq!(
        titles(&found),
        "error: The next apply destroys a topic that stacks `c` and `b` need"
    );
    let note = "`aws_cloudwatch_metric_alarm.a` in stack `b` refers to it by ID in `alarm_actions`";
    assert_eq!(found[0].text.related[1].message, note);
}

#[test]
fn uses_are_found_from_both_sides() {
    let kept = (SUBNET, "resource 'aws_subnet' 's' {}");
    let snapshot = stacks(kept, (SERVER, &server("subnet_id = var.x"))).snapshot();
    let [owner, user] = ["a", "b"].map(|name| RowRef {
        stack: snapshot.stack_id(name).unwrap(),
        row: 0.into(),
    });
    let (claims, configured) = (
        &snapshot.claims,
        gantrycd_analysis::configured_uses(&snapshot),
    );
    let links = all_links(claims, configured);
    assert_eq!(
        Vec::from_iter(links.iter().map(|it| (it.owner.row(), it.user.row()))),
        [(Some(owner), Some(user))]
    );
    assert_eq!(links_to_row(claims, owner, configured), links);
    assert_eq!(links_from(claims, &[user.stack], configured), links);
    assert_eq!(links_from(claims, &[owner.stack], configured), []);
}

#[test]
fn an_edit_in_either_stack_updates_the_finding() {
    for (owner, block) in [
        (SUBNET, "resource 'aws_subnet' 's' {}"),
        (
            "aws_subnet.s .id=subnet-OLD",
            "resource 'aws_subnet' 's' {}",
        ),
    ] {
        let fixture = stacks((owner, block), (SERVER, &server("subnet_id = var.x")));
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let mut findings =
            CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
        let new = "resource 'aws_spot_instance_request' 'new' { subnet_id = 'subnet-OLD' }";
        for (path, text, expected) in [
            ("a/main.tf", "locals {}", USES),
            ("b/main.tf", &server("subnet_id = 'subnet-NEW'"), ""),
            ("b/main.tf", new, USES),
            ("b/main.tf", "locals {}", ""),
            ("b/main.tf", &server("subnet_id = var.x"), USES),
            ("a/main.tf", block, ""),
        ] {
            workspace.open_document(&fixture.path(path), Source::new(&expand(text)));
            let (snapshot, diff) = analyzer.update(&mut workspace);
            findings.update_single_stack(&snapshot, &diff, &Default::default());
            findings.update_cross_stack(&snapshot);
            assert_eq!(titles(findings.by_file().all()), expected, "{text}");
        }
    }
}
