//! Tests for `breaks-reader` when stack `a` destroys an object that stack `b` *uses*, meaning that
//! the object's ID appears in one of its resources. An expected outcome of `""` means no finding.
//!
//! A state has one line per resource: its address, then attributes written as `arn=…`, `.NAME=…`
//! or, for a list, `.NAME[]=…`. The word `untaggable` leaves out the tag attributes, as for a type
//! that has no tags. In the fixtures, `#- path` starts a file, `'` stands for `"`, `EC2` for the
//! start of an EC2 ARN, and `OLD` and `NEW` for the digits of two different IDs.

mod edited_users;

use gantrycd_analysis::{Analyzer, find_conflicts};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Finding};
use gantrycd_claims::{ConflictSubject, RowRef, links_from, links_to_row, shared_keys};
use gantrycd_identity::find_ids;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// The state line of the subnet that `a` destroys in most tests.
const SUBNET: &str = "aws_subnet.s arn=EC2:subnet/subnet-OLD .id=subnet-OLD";
/// The state line of an EC2 server in `b` that runs in [`SUBNET`].
const SERVER: &str =
    "aws_spot_instance_request.web arn=EC2:instance/i-0123456789abcdef0 .subnet_id=subnet-OLD";
const USES: &str = "warning: The next apply destroys a subnet that stack `b` uses";
/// Like [`USES`], but only informational.
const NOTE: &str = "information: The next apply destroys a subnet that stack `b` uses";
/// The [`outcome`] when `b` stops using the object, so that it only needs to be applied first.
const APPLY_B_FIRST: &str = "b first";

/// Expands the abbreviations that are listed at the top of this file.
fn expand(text: &str) -> String {
    text.replace('\'', "\"")
        .replace("EC2", "arn:aws:ec2:eu-west-1:111122223333")
        .replace("OLD", "0aaaaaaaaaaaaaaaa")
        .replace("NEW", "0bbbbbbbbbbbbbbbb")
}

/// The contents of a stack's state file and of its `main.tf`.
struct Stack<'a> {
    state: &'a str,
    config: &'a str,
}

impl<'a> Stack<'a> {
    /// A stack whose next apply destroys everything in `state`, because no block declares it.
    fn destroying(state: &'a str) -> Self {
        Self::with_state(state)
    }

    fn with_state(state: &'a str) -> Self {
        Self { state, config: "" }
    }

    fn and_config(self, config: &'a str) -> Self {
        Self { config, ..self }
    }
}

/// Returns a workspace with the stacks `a` and `b`.
fn two_stacks(a: Stack, b: Stack) -> Fixture {
    stacks((a.state, a.config), (b.state, b.config))
}

/// Like [`two_stacks`], with each stack given as its state and its configuration.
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

/// Returns the [`titles`] of the findings, followed by [`APPLY_B_FIRST`] if `b` stops using the
/// destroyed object in its own next apply.
fn outcome(fixture: &Fixture) -> String {
    let snapshot = fixture.snapshot();
    let conflicts = shared_keys(&snapshot.claims);
    let mut conflicts = conflicts.flat_map(|key| find_conflicts(&snapshot, &key));
    // Look for a conflict that is about an object, rather than a shared state file, and that the
    // next applies resolve without any loss.
    let needs_apply_order =
        conflicts.any(|it| it.subject != ConflictSubject::State && it.is_resolved());
    titles(&checks::run(&snapshot, &Default::default()))
        + if needs_apply_order { APPLY_B_FIRST } else { "" }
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
fn destroying_a_subnet_is_reported_until_the_consumers_configuration_stops_using_its_id() {
    // Declares `var.subnet`, with the subnet `id` as its default.
    let default = |id| format!("variable 'subnet' {{ default = 'subnet-{id}' }}\n");
    for (b, expected) in [
        // The argument still is, or may be, the ID in the state.
        (server("subnet_id = 'subnet-OLD'"), USES),
        (server("subnet_id = sensitive('subnet-OLD')"), USES),
        (server("subnet_id = data.aws_ssm_parameter.p.value"), USES),
        // The server moves to another subnet, is disabled or is deleted.
        (server("subnet_id = 'subnet-NEW'"), APPLY_B_FIRST),
        (server("subnet_id = 'subnet-OLD'\ncount = 0"), APPLY_B_FIRST),
        (String::new(), APPLY_B_FIRST),
        // When the argument is omitted, the provider keeps the server in its current subnet.
        (server(""), USES),
        // A pipeline may override a default, so even a new one doesn't prove that the server moves.
        (default("OLD") + &server("subnet_id = var.subnet"), USES),
        (default("NEW") + &server("subnet_id = var.subnet"), USES),
        // Ignoring changes to this argument lowers the severity, but ignoring another doesn't.
        (
            server("subnet_id = 'subnet-NEW'\nlifecycle { ignore_changes = [subnet_id] }"),
            NOTE,
        ),
        (
            server("subnet_id = 'subnet-OLD'\nlifecycle { ignore_changes = [ami] }"),
            USES,
        ),
        // The server leaves the state, but keeps running in the subnet.
        (
            indoc! {"
                removed {
                  from = aws_spot_instance_request.web
                  lifecycle { destroy = false }
                }"}
            .into(),
            USES,
        ),
        // An ignore comment turns off dependency detection for the block.
        (
            format!(
                "# {}\n{}",
                gantrycd_identity::comment::IGNORE_TRUE,
                server("subnet_id = 'subnet-OLD'")
            ),
            "",
        ),
    ] {
        let fixture = two_stacks(
            Stack::destroying(SUBNET),
            Stack::with_state(SERVER).and_config(&b),
        );
        assert_eq!(outcome(&fixture), expected, "{b}");
    }
}

#[test]
fn log_group_that_stops_using_a_destroyed_key_only_needs_to_be_applied_first() {
    let key = "aws_kms_key.k arn=arn:aws:kms:eu-west-1:111122223333:key/1234";
    let logs = "aws_cloudwatch_log_group.l .kms_key_id=arn:aws:kms:eu-west-1:111122223333:key/1234";
    let uses = "warning: The next apply destroys a key that stack `b` uses";
    for (body, expected) in [
        ("", APPLY_B_FIRST),
        ("kms_key_id = null", APPLY_B_FIRST),
        (
            "kms_key_id = 'arn:aws:kms:eu-west-1:111122223333:key/5678'",
            APPLY_B_FIRST,
        ),
        // The alias may refer to the key whose ARN is in the state.
        ("kms_key_id = 'alias/logs'", uses),
    ] {
        let b = formatdoc! {"
            resource 'aws_cloudwatch_log_group' 'l' {{
              {body}
            }}"};
        let fixture = two_stacks(
            Stack::destroying(key),
            Stack::with_state(logs).and_config(&b),
        );
        assert_eq!(outcome(&fixture), expected, "{body}");
    }
}

#[test]
fn message_names_the_consumers_unknown_argument_without_revealing_the_destroyed_subnets_id() {
    let remote = "module 'app' { source = 'org/app/aws' }";
    // Each case is the server's line in the state of `b`, the configuration of `b`, and part of the
    // expected message.
    for (instance, b, expected) in [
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
        let fixture = two_stacks(
            Stack::destroying(SUBNET),
            Stack::with_state(&instance).and_config(&b),
        );
        let found = findings(&fixture);
        assert_eq!(titles(&found), USES);
        let notes = found[0].message();
        assert!(
            notes.contains(expected) && notes.contains("`subnet_id`"),
            "{notes}"
        );
        assert!(
            !format!("{found:?}").contains("0aaaa"),
            "the ID must not be shown, since it may be sensitive in `b`"
        );
    }
}

#[test]
fn stack_whose_data_source_switches_away_from_a_destroyed_topic_only_needs_to_be_applied_first() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    let topic = format!("aws_sns_topic.t arn={arn}");
    // `a` destroys the topic `sales`, which an alarm in `b` gets from a data source. Each case is
    // the name that the data source now looks up, and the outcome.
    let state = format!("data.{topic}\naws_cloudwatch_metric_alarm.a .alarm_actions[]={arn}");
    for (name, expected) in [
        (
            "sales",
            "error: The next apply destroys a topic that stack `b` reads",
        ),
        ("orders", APPLY_B_FIRST),
    ] {
        let b = formatdoc! {"
            data 'aws_sns_topic' 't' {{ name = '{name}' }}
            resource 'aws_cloudwatch_metric_alarm' 'a' {{ alarm_actions = [data.aws_sns_topic.t.arn] }}"};
        let fixture = two_stacks(
            Stack::destroying(&topic),
            Stack::with_state(&state).and_config(&b),
        );
        assert_eq!(outcome(&fixture), expected);
    }
}

#[test]
fn consumer_of_a_role_is_reported_only_if_the_roles_arn_may_no_longer_exist() {
    let arn = "arn:aws:iam::111122223333:role/run";
    let role = format!("aws_iam_role.r arn={arn}");
    let task = format!("aws_ecs_task_definition.t .execution_role_arn={arn}");
    let b = "resource 'aws_ecs_task_definition' 't' { execution_role_arn = var.role }";
    let uses = "warning: The next apply destroys a role that stack `b` uses";
    for (a, expected) in [
        // The role is kept, recreated with the same ARN, or only dropped from the state.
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
        // The name and path are part of the ARN, and an unknown name may differ.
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
        let fixture = two_stacks(
            Stack::with_state(&role).and_config(a),
            Stack::with_state(&task).and_config(b),
        );
        assert_eq!(outcome(&fixture), expected, "{a}");
    }
    // For a renamed role, the help advises adding the new one before removing the old one.
    let renamed = "resource 'aws_iam_role' 'r' { name = 'other' }";
    let fixture = two_stacks(
        Stack::with_state(&role).and_config(renamed),
        Stack::with_state(&task).and_config(b),
    );
    let help = findings(&fixture)[0].text.help.clone();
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
    let recreated = "resource 'aws_iam_policy' 'new' { name = 'limit' }";
    let uses = "warning: The next apply destroys a policy that stack `b` uses";
    // Each case is the configuration of `a`, the type of the consumer, the attribute that holds the
    // policy's ARN, and the outcome. A policy can't be deleted while it's a permissions boundary,
    // whereas a parameter only stores its ARN, which stays the same if the policy is recreated.
    for (a, consumer, attribute, expected) in [
        (kept, "aws_iam_role", "permissions_boundary", ""),
        (recreated, "aws_iam_role", "permissions_boundary", uses),
        (recreated, "aws_ssm_parameter", "insecure_value", ""),
        ("", "aws_ssm_parameter", "insecure_value", uses),
    ] {
        let state = format!("{consumer}.u .{attribute}={arn}");
        let b = format!("resource '{consumer}' 'u' {{ {attribute} = '{arn}' }}");
        let fixture = two_stacks(
            Stack::with_state(&policy).and_config(a),
            Stack::with_state(&state).and_config(&b),
        );
        let found = outcome(&fixture);
        assert_eq!(found, expected, "{a} {consumer}");
    }
}

#[test]
fn destroying_a_nat_gateway_without_an_arn_is_reported_if_a_route_uses_its_id() {
    let gateway = "aws_nat_gateway.n .id=nat-OLD";
    let route = "aws_route.r untaggable .nat_gateway_id=nat-OLD";
    let b = "resource 'aws_route' 'r' { nat_gateway_id = 'nat-OLD' }";
    let fixture = two_stacks(
        Stack::destroying(gateway),
        Stack::with_state(route).and_config(b),
    );
    let found = outcome(&fixture);
    assert_eq!(
        found,
        "warning: The next apply destroys a gateway that stack `b` uses"
    );
    let a = "resource 'aws_nat_gateway' 'n' {}";
    let fixture = two_stacks(
        Stack::with_state(gateway).and_config(a),
        Stack::with_state(route).and_config(b),
    );
    assert_eq!(outcome(&fixture), "");
}

#[test]
fn destroying_an_object_is_a_warning_only_if_its_consumer_needs_it_to_keep_working() {
    let bucket = "aws_s3_bucket.b arn=arn:aws:s3:::logs";
    let warning = "warning: The next apply destroys a bucket that stack `b` uses";
    // A policy that allows access needs the bucket, but one that denies access works without it.
    for (effect, expected) in [("Allow", warning), ("Deny", "")] {
        let policy = format!(
            "aws_iam_role_policy.p untaggable \
             .policy={{'Statement':[{{'Effect':'{effect}','Resource':'arn:aws:s3:::logs/*'}}]}}"
        );
        let b = format!(
            "resource 'aws_iam_role_policy' 'p' {{\npolicy = jsonencode({{ Statement = \
             [{{ Effect = '{effect}', Resource = 'arn:aws:s3:::logs/*' }}] }})\n}}"
        );
        let fixture = two_stacks(
            Stack::destroying(bucket),
            Stack::with_state(&policy).and_config(&b),
        );
        assert_eq!(outcome(&fixture), expected);
    }

    // A running server keeps working without its image, so the finding is only a note.
    let image = "aws_ami.i arn=arn:aws:ec2:eu-west-1::image/ami-OLD .id=ami-OLD";
    let running = "aws_spot_instance_request.web .ami=ami-OLD";
    let b = server("ami = 'ami-OLD'");
    let fixture = two_stacks(
        Stack::destroying(image),
        Stack::with_state(running).and_config(&b),
    );
    let found = findings(&fixture);
    assert!(titles(&found).starts_with("information"), "{found:?}");
    assert_eq!(found[0].harm(), None, "no damage should be predicted");

    // A server that `b` destroys doesn't need the image either, whichever stack is applied first.
    let fixture = two_stacks(Stack::destroying(image), Stack::destroying(running));
    assert_eq!(outcome(&fixture), "");
}

#[test]
fn finding_says_that_a_consumer_only_grants_access_unless_it_also_uses_the_destroyed_topic() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:logs";
    let topic = format!("aws_sns_topic.t arn={arn}");
    let policy = format!("aws_iam_role_policy.p .policy={{'Effect':'Allow','Resource':'{arn}'}}");
    let b = indoc! {"
        resource 'aws_iam_role_policy' 'p' { policy = var.policy }
        resource 'aws_flow_log' 'f' { log_destination = var.bucket }"};
    // The policy always grants access to the topic. Each case is the destination of the flow log,
    // and whether the finding notes that `b` "only grants access".
    for (log, has_note) in [("none", true), (arn, false)] {
        let state = format!("{policy}\naws_flow_log.f .log_destination={log}");
        let fixture = two_stacks(
            Stack::destroying(&topic),
            Stack::with_state(&state).and_config(b),
        );
        let notes = findings(&fixture)[0]
            .text
            .notes()
            .collect::<Vec<_>>()
            .join("\n");
        assert_eq!(notes.contains("only grants access"), has_note, "{notes}");
    }
}

/// The provider fills in `managed_policy_arns` with all attached policies, whoever attached them.
#[test]
fn role_depends_on_a_policy_in_managed_policy_arns_only_if_its_configuration_sets_that_argument() {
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
        let fixture = two_stacks(
            Stack::destroying(&policy),
            Stack::with_state(&role).and_config(&b),
        );
        assert_eq!(outcome(&fixture), expected, "{body}");
    }
}

/// A *realm* is a tag that distinguishes objects with the same ID, for example in separate
/// emulators. In a state line, `realm=` sets it. Each case is the state of `a`, the state of `b`,
/// and the expected finding.
#[test]
fn subnet_id_in_another_stack_is_matched_only_if_it_must_refer_to_the_same_subnet() {
    let in_other_region = SERVER.replace("EC2", "arn:aws:ec2:us-east-1:111122223333");
    let with_short_id = |instance: &str| instance.replace("OLD", "0123abcd");
    let emulated = |instance: &str| instance.replace("EC2", "arn:aws:ec2:eu-west-1:000000000000");
    for (owner, consumer, expected) in [
        // The subnet and the server must be in the same realm.
        (format!("{SUBNET} realm=dev"), SERVER.into(), ""),
        (SUBNET.into(), format!("{SERVER} realm=dev"), ""),
        (
            format!("{SUBNET} realm=dev"),
            format!("{SERVER} realm=dev"),
            USES,
        ),
        // A 17-digit ID is globally unique, but an old 8-digit ID is only unique in its region.
        (SUBNET.into(), in_other_region.clone(), USES),
        (with_short_id(SUBNET), with_short_id(&in_other_region), ""),
        (with_short_id(SUBNET), with_short_id(SERVER), USES),
        // The all-zero account belongs to an emulator, and the stacks may each have their own.
        (emulated(SUBNET), emulated(SERVER), ""),
        // The subnet has opted out, by setting gantrycd's identity tag to `null`.
        (format!("{SUBNET} id=null"), SERVER.into(), ""),
        // Both stacks manage the subnet, so the loss is reported as a duplicate instead.
        (SUBNET.into(), format!("{SERVER}\n{SUBNET}"), ""),
    ] {
        // Give the block the same realm as its state, so that the next apply doesn't change it.
        let tags = "tags = { 'gantrycd:resource-identity-realm' = 'dev' }";
        let tags = if consumer.contains("realm") { tags } else { "" };
        let b = server(&format!("subnet_id = var.subnet\n{tags}"));
        let fixture = two_stacks(
            Stack::destroying(&owner),
            Stack::with_state(&consumer).and_config(&b),
        );
        let found = findings(&fixture);
        assert_eq!(titles(&found), expected, "{owner}\n{consumer}");
    }
}

#[test]
fn hardcoded_id_of_a_destroyed_subnet_is_reported_even_if_the_consumer_has_no_state() {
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
        // Another ID, a disabled resource, a tag and an instance key aren't uses of the subnet.
        (server("subnet_id = 'subnet-NEW'"), ""),
        (server("subnet_id = 'subnet-OLD'\ncount = 0"), ""),
        (server("tags = { Old = 'subnet-OLD' }"), ""),
        (server("for_each = toset(['subnet-OLD'])"), ""),
    ] {
        // A remote backend means that `b` may have a state which we haven't fetched.
        let backend = indoc! {"
            terraform {
              backend 's3' {}
            }"};
        let fixture = Fixture::new(&expand(&format!("{owner}#- b/main.tf\n{backend}\n{b}\n")));
        assert_eq!(outcome(&fixture), expected, "{b}");
    }
    // If the state of `b` is empty, the finding is only a note.
    let empty_state = "{'version': 4, 'resources': []}";
    let b = server("subnet_id = 'subnet-OLD'");
    let with_empty_state = two_stacks(
        Stack::destroying(SUBNET),
        Stack::with_state(empty_state).and_config(&b),
    );
    assert_eq!(outcome(&with_empty_state), NOTE);
}

#[test]
fn breaking_a_consumer_whose_directory_was_deleted_is_only_a_note() {
    // Only the cached state of `b` remains, which stores hashes of the IDs that it refers to.
    let mut hashes = Vec::new();
    find_ids(&expand("subnet-OLD"), &mut |id, _| hashes.push(id));
    let instance = format!(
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
        {{'version': 1, 'name': 'b', 'cached_at': 1, 'facts': ['mentions'], 'resources': [{instance}]}}
    "}));
    assert_eq!(titles(&findings(&fixture)), NOTE);
}

#[test]
fn replacing_a_topic_is_reported_even_if_the_subscriptions_topic_arn_is_sensitive() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    // The state of `b` has one subscription, whose `topic_arn` is marked as sensitive.
    let state = format!(
        "{{'version': 4, 'resources': [{{'mode': 'managed', 'type': 'aws_sns_topic_subscription', \
         'name': 's', 'provider': 'provider[\\'registry.terraform.io/hashicorp/aws\\']', \
         'instances': [{{'attributes': {{'arn': '{arn}:1234', 'topic_arn': '{arn}'}}, \
         'sensitive_attributes': [[{{'type': 'get_attr', 'value': 'topic_arn'}}]]}}]}}]}}"
    );
    let b =
        "resource 'aws_sns_topic_subscription' 's' { topic_arn = data.aws_ssm_parameter.p.value }";
    // Renaming the topic from `sales` replaces it, which destroys the subscription inside it.
    for (name, expected) in [("orders", &["destroys-parent"][..]), ("sales", &[])] {
        let a = format!("resource 'aws_sns_topic' 't' {{ name = '{name}' }}");
        let topic = format!("aws_sns_topic.t arn={arn}");
        let fixture = two_stacks(
            Stack::with_state(&topic).and_config(&a),
            Stack::with_state(&state).and_config(b),
        );
        let found = findings(&fixture);
        assert_eq!(Vec::from_iter(found.iter().map(|it| it.code)), expected);
    }
}

#[test]
fn destroying_a_vpc_with_another_stacks_security_group_is_reported_only_as_destroys_parent() {
    let vpc = "aws_vpc.v arn=EC2:vpc/vpc-OLD .id=vpc-OLD";
    let group = "aws_security_group.g arn=EC2:security-group/sg-NEW .name=web .vpc_id=vpc-OLD";
    let b = indoc! {"
        resource 'aws_security_group' 'g' {
          name = 'web'
          vpc_id = var.vpc
        }"};
    let fixture = two_stacks(
        Stack::destroying(vpc),
        Stack::with_state(group).and_config(b),
    );
    let found = findings(&fixture);
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| it.code)),
        ["destroys-parent"]
    );
}

#[test]
fn one_finding_lists_both_a_stack_that_looks_up_a_topic_and_one_that_uses_its_arn() {
    let arn = "arn:aws:sns:eu-west-1:111122223333:sales";
    let topic = format!("aws_sns_topic.t arn={arn}");
    // The configuration of `b`, whose alarm uses the topic, followed by the files of stack `c`,
    // which looks it up.
    let b_and_c = formatdoc! {"
        resource 'aws_cloudwatch_metric_alarm' 'a' {{ alarm_actions = var.topics }}
        #- c/terraform.tfstate
        data.{topic}
        #- c/main.tf
        data 'aws_sns_topic' 't' {{ name = 'sales' }}"};
    let alarm = format!("aws_cloudwatch_metric_alarm.a .alarm_actions[]={arn}");
    let fixture = two_stacks(
        Stack::destroying(&topic),
        Stack::with_state(&alarm).and_config(&b_and_c),
    );
    let found = findings(&fixture);
    assert_eq!(
        titles(&found),
        "error: The next apply destroys a topic that stacks `c` and `b` need"
    );
    let note = "`aws_cloudwatch_metric_alarm.a` in stack `b` refers to it by ID in `alarm_actions`";
    assert_eq!(found[0].text.related[1].message, note);
}

/// A *link* records that a resource in one stack refers to an object in another.
#[test]
fn dependency_on_a_subnet_is_found_starting_from_either_the_subnet_or_its_consumer() {
    let (a, b) = ("resource 'aws_subnet' 's' {}", server("subnet_id = var.x"));
    let snapshot = two_stacks(
        Stack::with_state(SUBNET).and_config(a),
        Stack::with_state(SERVER).and_config(&b),
    )
    .snapshot();
    // A *row* is a resource instance in a state, and a `RowRef` identifies one by its stack and its
    // position. Each of these states has only one.
    let only_resource_in = |stack| RowRef {
        stack: snapshot.stack_id(stack).unwrap(),
        row: 0.into(),
    };
    let (subnet, consumer) = (only_resource_in("a"), only_resource_in("b"));
    // Links are found from `claims`, the index of the objects that each stack manages or uses, and
    // from the IDs that appear in the configurations.
    let index = &snapshot.claims;
    let configured_ids = gantrycd_analysis::configured_uses(&snapshot);

    // A link's `owner` is the resource that manages the object, and its `user` is the consumer.
    // `row()` returns the resource instance at that end, or `None` if it isn't in a state.
    let links = links_from(index, &index.stack_ids(), configured_ids);
    let ends = Vec::from_iter(links.iter().map(|link| (link.owner.row(), link.user.row())));
    assert_eq!(ends, [(Some(subnet), Some(consumer))]);
    // The link leads to the subnet, and starts in `b` but not in `a`.
    assert_eq!(links_to_row(index, subnet, configured_ids), links);
    assert_eq!(links_from(index, &[consumer.stack], configured_ids), links);
    assert_eq!(links_from(index, &[subnet.stack], configured_ids), []);
}

#[test]
fn editing_either_stack_updates_the_finding_about_a_destroyed_subnet() {
    // The subnet is recorded with and without its ARN.
    for (owner, block) in [
        (SUBNET, "resource 'aws_subnet' 's' {}"),
        (
            "aws_subnet.s .id=subnet-OLD",
            "resource 'aws_subnet' 's' {}",
        ),
    ] {
        let b = server("subnet_id = var.x");
        let fixture = two_stacks(
            Stack::with_state(owner).and_config(block),
            Stack::with_state(SERVER).and_config(&b),
        );
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let mut findings =
            CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
        let new = "resource 'aws_spot_instance_request' 'new' { subnet_id = 'subnet-OLD' }";
        // Each step is the file to edit, its new text, and the expected finding. The edits
        // accumulate, starting with the deletion of the subnet's block.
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
