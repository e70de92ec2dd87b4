//! Tests for `breaks-reader` when stack `a` destroys an object that stack `b` *uses*, meaning that
//! the object's ID appears in one of its resources. A *row* is a resource instance in the state,
//! written as one line. See [`expand`] for the abbreviations in the fixtures.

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
/// The [`outcome`] when `b` stops using the object, so that it only needs to be applied first.
const WAITS: &str = "b first";

/// Expands the abbreviations in a fixture: `'` is a double quote, `EC2` is the start of an ARN, and
/// `OLD` and `NEW` are the digits of two different IDs.
fn expand(text: &str) -> String {
    text.replace('\'', "\"")
        .replace("EC2", "arn:aws:ec2:eu-west-1:111122223333")
        .replace("OLD", "0aaaaaaaaaaaaaaaa")
        .replace("NEW", "0bbbbbbbbbbbbbbbb")
}

/// Returns the stacks `a` and `b`, each given as its state and its configuration. An object that is
/// only in the state is about to be destroyed.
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

/// Describes the `breaks-reader` findings as `SEVERITY: TITLE`.
fn titles<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> String {
    let findings = findings.into_iter().filter(|it| it.code == "breaks-reader");
    let titles = findings.map(|it| format!("{}: {}", it.severity.as_str(), it.text.title));
    titles.collect()
}

/// Returns the [`titles`], followed by [`WAITS`] if the right apply order resolves a conflict.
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

/// Returns the resource block for [`SERVER`] with the given body.
fn server(body: &str) -> String {
    formatdoc! {"
        resource 'aws_spot_instance_request' 'web' {{
          {body}
        }}"}
}

#[test]
fn id_in_the_state_is_reported_until_the_configuration_stops_using_it() {
    let default = |id| format!("variable 'subnet' {{ default = 'subnet-{id}' }}\n");
    for (b, expected) in [
        (server("subnet_id = 'subnet-OLD'"), USES),
        (server("subnet_id = sensitive('subnet-OLD')"), USES),
        (server("subnet_id = data.aws_ssm_parameter.p.value"), USES),
        (server("subnet_id = 'subnet-NEW'"), WAITS),
        (server("subnet_id = 'subnet-OLD'\ncount = 0"), WAITS),
        (String::new(), WAITS),
        // When the argument is omitted, the provider keeps the server in its current subnet.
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
fn deleting_or_changing_the_argument_ends_the_use_unless_it_is_an_alias() {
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
        // The alias may refer to the key whose ARN is in the state.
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
fn message_names_the_unknown_argument_without_revealing_the_id() {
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
fn pointing_a_data_source_elsewhere_ends_the_use_of_its_old_result() {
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
fn consumer_is_reported_only_if_the_arn_may_no_longer_exist() {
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
fn recreating_a_policy_is_reported_if_a_consumer_blocks_its_deletion() {
    let arn = "arn:aws:iam::111122223333:policy/limit";
    let policy = format!("aws_iam_policy.p arn={arn}");
    let kept = "resource 'aws_iam_policy' 'p' { name = 'limit' }";
    let again = "resource 'aws_iam_policy' 'new' { name = 'limit' }";
    let uses = "warning: The next apply destroys a policy that stack `b` uses";
    // A policy can't be deleted while it's a permissions boundary, whereas a parameter only stores
    // its ARN.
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
fn object_without_an_arn_is_matched_by_its_id() {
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
fn access_to_a_destroyed_bucket_is_a_warning_and_a_destroyed_ami_is_a_note() {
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
    // A running server keeps working without its image.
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
fn note_about_mere_access_is_omitted_if_another_resource_uses_the_object() {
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

/// The provider fills in `managed_policy_arns` with all attached policies, whoever attached them.
#[test]
fn computed_attribute_is_a_use_only_if_the_configuration_sets_it() {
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

/// A realm is a tag that distinguishes objects with the same ID, for example in separate emulators.
#[test]
fn ids_match_only_within_a_realm_and_short_ids_only_within_a_region() {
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
        // Both stacks manage the subnet, so the loss is reported as a duplicate instead.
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
fn id_in_the_configuration_is_reported_without_the_consumers_state() {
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
    // If the state of `b` is empty, the finding is only a note.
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
fn consumer_whose_directory_was_deleted_is_only_a_note() {
    // Only the cached state of `b` remains, which stores hashes of the IDs that it refers to.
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
fn subscription_is_matched_to_its_topic_by_a_sensitive_arn() {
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
fn destroyed_parent_is_not_also_reported_as_breaks_reader() {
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
fn one_finding_lists_consumers_by_data_source_and_by_id() {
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
fn same_link_is_found_from_the_owner_and_from_the_consumer() {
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
