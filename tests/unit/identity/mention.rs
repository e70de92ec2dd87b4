//! Tests for finding *mentions*: IDs and names in a resource's attributes that suggest it uses
//! another object. Mentions are only kept as hashes, and are matched against the IDs that other
//! resources *own*. The last tests read both from a saved plan.
//!
//! A `StateRow` is one resource instance in the state.

mod keys;
mod names;
mod plain_name;
mod references;
mod target_types;

use gantrycd_identity::{IdHash, Mention, MentionKind, StateRow, find_ids, is_echo};
use gantrycd_inputs::state;
use gantrycd_support::fixture::state_json;
use serde_json::{Value, json};

const ROLE: &str = "arn:aws:iam::111122223333:role/run";
const SUBNET: &str = "subnet-0123456789abcdef0";
const TABLE: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
const AZURE_SUBNET: &str = "/subscriptions/12345678-1234-1234-1234-123456789abc/resourceGroups/Net\
    /providers/Microsoft.Network/virtualNetworks/main/subnets/web";

/// Returns the hash and kind of each ID in `text`.
fn find_mentions(text: &str) -> Vec<(IdHash, MentionKind)> {
    let mut ids = Vec::new();
    find_ids(text, &mut |id, kind| ids.push((id, kind)));
    ids
}

fn hashes(text: &str) -> Vec<IdHash> {
    find_mentions(text).into_iter().map(|(id, _)| id).collect()
}

/// Returns the hash of an ID. If the ID also mentions its parent, that hash is skipped.
fn hash(text: &str) -> IdHash {
    *hashes(text).last().unwrap_or_else(|| panic!("{text}"))
}

/// Reads a resource instance from a line that gives its address and then its attributes, as
/// `arn=VALUE`, `.NAME=VALUE` or, for a list, `.NAME[]=A,B`.
fn read_row(line: &str) -> StateRow {
    let state = state::read(state_json("", line).as_bytes()).unwrap();
    state.rows.unpack_all()[0].row.clone()
}

/// Reads a resource instance from its JSON in a state file.
fn read_instance(mode: &str, resource_type: &str, instance: Value) -> StateRow {
    let resource =
        json!({"mode": mode, "type": resource_type, "name": "x", "instances": [instance]});
    let state = json!({"version": 4, "resources": [resource]}).to_string();
    state::read(state.as_bytes()).unwrap().rows.unpack_all()[0]
        .row
        .clone()
}

/// Returns the sorted names of the attributes that mention another object.
fn attributes_with_mentions(resource_type: &str, attributes: Value) -> Vec<String> {
    let row = read_instance(
        "managed",
        resource_type,
        json!({ "attributes": attributes }),
    );
    let mentions = row.attributes.mentions.iter();
    let mut names = Vec::from_iter(mentions.map(|it| it.attribute.to_string()));
    names.sort();
    names
}

#[test]
fn id_hashes_are_stable_across_releases() {
    assert_eq!(hash(ROLE).to_string(), "04edbaf6cd5276bc");
    assert_eq!(hash("subnet-0123abcd").to_string(), "8897203bf268d179");
    assert_eq!(IdHash::parse(&hash(ROLE).to_string()), Some(hash(ROLE)));
    // A short ID is only unique within one account and region.
    assert!(hash("subnet-0123abcd").is_regional());
    assert!(!hash(SUBNET).is_regional() && !hash(ROLE).is_regional());
}

#[test]
fn wildcards_and_strings_that_only_resemble_ids_are_not_treated_as_object_ids() {
    for text in [
        // These only resemble a short EC2 ID, which has a known prefix and 8 or 17 hexadecimal
        // digits.
        "correct-horse-battery",
        "password-0123abcd",
        "subnet-0123abc",
        "subnet-0123abcde",
        "my-subnet-0123abcd",
        // A bare GUID could be anything.
        "12345678-1234-1234-1234-123456789abc",
        // The name is missing or is a pattern.
        "arn:aws:s3:::",
        "arn:aws:s3:::logs-*",
        "arn:aws:s3:::logs-${aws:username}/a",
        "arn:aws:iam::*:role/run",
        "arn:aws:secretsmanager:eu-west-1:111122223333:secret:db-??????",
        "arn:aws:logs:eu-west-1:111122223333:*",
        // No stack manages an account, an AWS-managed policy or a session.
        "arn:aws:iam::111122223333:root",
        "arn:aws:iam::aws:policy/ReadOnlyAccess",
        "arn:aws:sts::111122223333:assumed-role/run/session",
        // This is prose.
        "arn:aws:iam::111122223333:role/run is gone",
        // These only resemble Google Cloud or Azure IDs.
        "projects/x/a",
        "projects/-/serviceAccounts/a",
        "https://example.test/projects/shop-prod/topics/a",
        "https://example.test/keys/a/1",
        "/subscriptions/none/resourceGroups/a",
        // These aren't valid JSON documents.
        "{\"Resource\": \"arn:aws:s3:::cut-off",
        r#"["arn:aws:s3:::logs"] and more"#,
    ] {
        assert_eq!(find_mentions(text), [], "{text}");
    }
}

/// Each line lists several ways to refer to one object, and no two lines may share a hash.
#[test]
fn equivalent_arns_or_urls_of_one_object_have_the_same_id_hash() {
    let table = "
        arn:aws:s3:::logs arn:aws:s3:::logs/* arn:aws:s3:::logs/a/${aws:username}
        arn:aws:logs:r:1:log-group:/a/b arn:aws:logs:r:1:log-group:/a/b:* arn:aws:logs:r:1:log-group:/a/b:log-stream:*
        arn:aws:dynamodb:r:1:table/t arn:aws:dynamodb:r:1:table/t/index/* arn:aws:dynamodb:r:1:table/t/stream/*
        arn:aws:secretsmanager:r:1:secret:db-AbCdEf arn:aws:secretsmanager:r:1:secret:db-AbCdEf:password::
        arn:aws:lambda:r:1:function:f arn:aws:lambda:r:1:function:f:* arn:aws:apigateway:r:lambda:path/2015-03-31/functions/arn:aws:lambda:r:1:function:f/invocations
        arn:aws:execute-api:r:1:a1b2c3 arn:aws:execute-api:r:1:a1b2c3/*/GET/a
        projects/shop-prod/global/networks/n https://www.googleapis.com/compute/v1/projects/shop-prod/global/networks/n https://compute.googleapis.com/compute/beta/projects/shop-prod/global/networks/n //compute.googleapis.com/projects/shop-prod/global/networks/n
        projects/shop-prod/topics/t pubsub.googleapis.com/projects/shop-prod/topics/t
        https://www.googleapis.com/storage/v1/b/logs storage.googleapis.com/logs //storage.googleapis.com/projects/_/buckets/logs projects/_/buckets/logs/objects/a
        https://a.vault.azure.net/keys/k https://a.vault.azure.net/keys/K/0123";
    let mut earlier_hashes = Vec::new();
    for line in table.trim().lines() {
        let first = hash(line.split_whitespace().next().unwrap());
        for text in line.split_whitespace() {
            assert_eq!(hashes(text), [first], "{text}");
        }
        assert!(!earlier_hashes.contains(&first), "{line}");
        earlier_hashes.push(first);
    }
    // Azure IDs are case-insensitive, but ARNs aren't.
    assert_eq!(hash(AZURE_SUBNET), hash(&AZURE_SUBNET.to_uppercase()));
    assert_ne!(hash(ROLE), hash(&ROLE.replace("run", "Run")));
}

#[test]
fn dynamodb_stream_arn_refers_to_both_the_stream_and_its_table() {
    let stream = format!("{TABLE}/stream/2026-01-01T00:00:00.000");
    assert_eq!(hashes(&stream), [hash(TABLE), hash(&stream)]);
    assert_ne!(hash(TABLE), hash(&stream));
}

/// Each case is a statement, and the kind of its mention of the role, if it has one. The kind says
/// how strongly the resource depends on the role: a `Permission` stays valid without it, a `Use`
/// needs it, and a `Binding` breaks even if the role is recreated.
#[test]
fn arn_in_a_json_policy_is_a_reference_unless_it_is_denied_excluded_or_a_comment() {
    use MentionKind::{Permission, Use};
    let condition = |operator: &str| json!({ operator: {"aws:SourceArn": ROLE} });
    for (statement, expected) in [
        (
            json!({"Effect": "Allow", "Resource": [ROLE]}),
            Some(Permission),
        ),
        (
            json!({"Effect": "Allow", "Principal": {"AWS": ROLE}}),
            Some(MentionKind::Binding),
        ),
        (
            json!({"Effect": "Allow", "Condition": condition("ArnLike")}),
            Some(Use),
        ),
        // These aren't policy statements. `notification` isn't a negation, despite its `not`.
        (json!({"Type": "Task", "Resource": ROLE}), Some(Use)),
        (
            json!({"secrets": [{"valueFrom": ROLE}], "Effect": [1]}),
            Some(Use),
        ),
        (json!({"notification": ROLE}), Some(Use)),
        // The role is denied or excluded.
        (
            json!({"Effect": "Deny", "Resource": ROLE, "Condition": condition("ArnLike")}),
            None,
        ),
        (json!({"Effect": "Allow", "NotResource": ROLE}), None),
        (
            json!({"Effect": "Allow", "NotPrincipal": {"AWS": [ROLE]}}),
            None,
        ),
        (
            json!({"Effect": "Allow", "Condition": condition("ForAllValues:ArnNotLike")}),
            None,
        ),
        (json!({"resources": [{"anything-but": ROLE}]}), None),
        // Comments and labels only describe.
        (json!({"Comment": ROLE, "dockerLabels": {"a": ROLE}}), None),
    ] {
        // The `Deny` in a neighboring statement must have no effect.
        let document = json!({ "Statement": [statement, {"Effect": "Deny"}] });
        let expected = Vec::from_iter(expected.map(|kind| (hash(ROLE), kind)));
        assert_eq!(
            find_mentions(&format!("\n{document:#}")),
            expected,
            "{document}"
        );
        // The document is also found when it is encoded as a string inside another one.
        assert_eq!(
            find_mentions(&json!([document.to_string()]).to_string()),
            expected
        );
    }
}

#[test]
fn only_attributes_that_use_another_object_are_recorded_as_references() {
    // `id` and `arn` are the function's own IDs, and the dead letter target repeats that ARN. Tags
    // and the description only describe, and the provider computes `signing_job_arn`.
    let function = "arn:aws:lambda:eu-west-1:111122223333:function:f";
    let attributes = json!({
        "id": ROLE, "arn": function, "role": ROLE, "description": ROLE, "signing_job_arn": ROLE,
        "tags": {"a": ROLE}, "tags_all": {"a": ROLE}, "dead_letter_config": [{"target_arn": function}],
        "environment": [{"variables": {"TABLE": TABLE, "AGAIN": TABLE}}],
        "vpc_config": [{"subnet_ids": [SUBNET], "vpc_id": "vpc-0123abcd"}],
    });
    assert_eq!(
        attributes_with_mentions("aws_lambda_function", attributes),
        ["environment", "role", "vpc_config", "vpc_config.vpc_id"]
    );
    // Any type can mention an object, even an unknown one, unless it manages no real object.
    let network = json!({"vpc_id": "vpc-0123abcd", "subnet_id": SUBNET});
    assert_eq!(
        attributes_with_mentions("aws_lb", network.clone()),
        ["subnet_id", "vpc_id"]
    );
    assert_eq!(
        attributes_with_mentions("other_thing", network.clone()).len(),
        2
    );
    assert_eq!(attributes_with_mentions("terraform_data", network), [""; 0]);
    // A nested `description` isn't a mention either.
    let zone = json!({"vpc": [{"vpc_id": "vpc-0123abcd", "description": ROLE}]});
    assert_eq!(attributes_with_mentions("aws_route53_zone", zone), ["vpc"]);
    // `not_scopes` lists exclusions.
    let assignment = json!({"scope": AZURE_SUBNET, "not_scopes": [AZURE_SUBNET]});
    assert_eq!(
        attributes_with_mentions("azurerm_role_assignment", assignment),
        ["scope"]
    );
}

#[test]
fn referenced_arn_is_found_in_state_with_invalid_utf8_and_out_of_range_numbers() {
    // `serde_json` can't write these values, so the state is patched afterwards: `LATIN` becomes
    // `café` in Latin-1, and `HUGE` the number `1e999`.
    let line = format!("aws_lambda_function.a .layers[]=LATIN,HUGE,{ROLE}");
    let text = state_json("", &line).replace("\"HUGE\"", "1e999");
    let (before, after) = text.split_once("LATIN").unwrap();
    let bytes = [before.as_bytes(), b"caf\xe9", after.as_bytes()].concat();
    for parsed in [state::read(&bytes), state::read_stream(&*bytes)] {
        assert_eq!(
            parsed.unwrap().rows.unpack_all()[0].row.attributes.mentions[0].id,
            hash(ROLE)
        );
    }
}

#[test]
fn referenced_ids_are_found_in_legacy_flat_state_attributes() {
    let flat = json!({
        "vpc_config.0.subnet_ids.4711": SUBNET, "tags.a": ROLE,
    });
    let row = read_instance(
        "managed",
        "aws_lambda_function",
        json!({ "attributes_flat": flat }),
    );
    let (id, attribute, kind) = (hash(SUBNET), "vpc_config".into(), MentionKind::Use);
    assert_eq!(
        *row.attributes.mentions,
        [Mention {
            target_types: None,
            id,
            attribute,
            kind
        }]
    );
}

#[test]
fn data_source_refers_to_the_ids_in_its_results_but_not_in_its_filters() {
    let attributes =
        json!({"id": "eu-west-1", "ids": [SUBNET], "filter": [{"values": ["vpc-0123abcd"]}]});
    let row = read_instance("data", "aws_subnets", json!({ "attributes": attributes }));
    let ids = Vec::from_iter(row.attributes.mentions.iter().map(|it| it.id));
    assert_eq!(ids, [hash(SUBNET)]);
    // A data source doesn't own the object that it finds.
    assert_eq!(
        read_row(&format!("data.aws_iam_role.a arn={ROLE}"))
            .own_ids()
            .count(),
        0
    );
}

/// Each line is a resource instance (see [`read_row`]), and after `=>` the IDs that it owns. A
/// policy or association that reuses its parent's ID owns none.
#[test]
fn resource_owns_its_ids_unless_it_reuses_those_of_its_parent_object() {
    let table = format!(
        "aws_subnet.a arn=arn:aws:ec2:r:1:subnet/{SUBNET} => arn:aws:ec2:r:1:subnet/{SUBNET} {SUBNET}
        aws_nat_gateway.a .id=nat-0123abcd => nat-0123abcd
        aws_dynamodb_table.a arn={TABLE} .stream_arn={TABLE}/stream/1 => {TABLE} {TABLE}/stream/1
        aws_cloudwatch_log_group.a arn=arn:aws:logs:r:1:log-group:a:* => arn:aws:logs:r:1:log-group:a
        aws_lambda_alias.a arn=arn:aws:lambda:r:1:function:f:live => arn:aws:lambda:r:1:function:f:live
        aws_sns_topic_policy.a arn=arn:aws:sns:r:1:t .id=arn:aws:sns:r:1:t =>
        aws_cloudwatch_event_target.a arn={ROLE} =>
        aws_vpc_endpoint_policy.a .id=vpce-0123abcd =>
        google_secret_manager_secret.a .id=projects/shop-prod/secrets/s .name=projects/12/secrets/s => projects/shop-prod/secrets/s projects/12/secrets/s
        google_storage_bucket.a .self_link=https://www.googleapis.com/storage/v1/b/logs => projects/_/buckets/logs
        google_pubsub_topic_iam_policy.a .id=projects/shop-prod/topics/t =>
        azurerm_subnet.a .id={AZURE_SUBNET} => {AZURE_SUBNET}
        azurerm_subnet_route_table_association.a .id={AZURE_SUBNET} =>
        azurerm_unlisted_setting.a .id={AZURE_SUBNET} .subnet_id={AZURE_SUBNET} =>"
    );
    for line in table.lines() {
        let (row, ids) = line.split_once("=>").unwrap();
        let mut expected = Vec::from_iter(ids.split_whitespace().map(hash));
        expected.sort();
        assert_eq!(Vec::from_iter(read_row(row).own_ids()), expected, "{row}");
    }
    // An S3 object doesn't own its bucket's ARN.
    let object = read_row("aws_s3_object.a arn=arn:aws:s3:::logs/a");
    assert!(object.own_ids().all(|id| id != hash("arn:aws:s3:::logs")));
    // A borrowed ID is a mention of the object that it belongs to.
    let policy = read_row("aws_sns_topic_policy.a arn=arn:aws:sns:r:1:t");
    assert_eq!(policy.attributes.mentions[0].id, hash("arn:aws:sns:r:1:t"));
}

#[test]
fn sensitive_ids_are_still_matched_but_kept_only_as_hashes() {
    let marks =
        ["arn", "permissions_boundary"].map(|it| json!([{"type": "get_attr", "value": it}]));
    let attributes = json!({"arn": ROLE, "permissions_boundary": TABLE});
    let instance = json!({"attributes": attributes, "sensitive_attributes": marks});
    let row = read_instance("managed", "aws_iam_role", instance);
    assert_eq!(Vec::from_iter(row.own_ids()), [hash(ROLE)]);
    assert_eq!(row.attributes.mentions[0].id, hash(TABLE));
    assert!(!format!("{row:?}").contains("arn:aws"));
}

/// Reads a plan with a single change, and returns the resource's prior state and that change.
fn read_change(
    resource_type: &str,
    change: Value,
) -> (StateRow, state::saved_plan::ResourceChange) {
    let recorded =
        json!({"mode": "managed", "type": resource_type, "name": "x", "values": change["before"]});
    let plan = json!({
        "format_version": "1.2",
        "prior_state": {"values": {"root_module": {"resources": [recorded]}}},
        "resource_changes": [{"address": format!("{resource_type}.x"), "provider_name": "aws", "change": change}],
    });
    let read = state::saved_plan::read_plan(&mut plan.to_string().as_bytes(), |_, _| false);
    let (state, mut plan) = read.unwrap();
    (
        state.rows.unpack_all()[0].row.clone(),
        plan.changes.remove(0),
    )
}

#[test]
fn saved_plan_yields_the_ids_that_a_resource_refers_to_before_and_after_a_change() {
    let (recorded, change) = read_change(
        "aws_lambda_function",
        json!({
            "actions": ["update"],
            "before": {"role": ROLE, "vpc_config": [{"subnet_ids": [SUBNET]}]},
            "after": {"role": ROLE, "vpc_config": [{}]},
            "after_unknown": {"layers": [], "vpc_config": [{"subnet_ids": true}]},
        }),
    );
    // Before the change, the function mentions the role and the subnet. Afterwards, its subnets are
    // unknown, which leaves the role.
    assert_eq!(recorded.attributes.mentions.len(), 2);
    let after = change.after.unwrap();
    assert_eq!(after.row.attributes.mentions.len(), 1);
    assert_eq!(after.unknown_attributes, [Box::from("vpc_config")]);
}

#[test]
fn saved_plan_yields_the_ids_that_stop_existing_after_a_change() {
    // Returns the IDs that a planned change makes invalid.
    let lost = |resource_type: &str, actions: &[&str], before: &Value, after: Value| {
        let change = json!({"actions": actions, "before": before, "after": after});
        read_change(resource_type, change).1.lost_ids
    };
    // A table has two IDs, its own ARN and its stream's. Disabling the stream loses only the
    // latter.
    let stream = format!("{TABLE}/stream/1");
    let table = json!({"arn": TABLE, "stream_arn": stream, "stream_enabled": true});
    let change_table = |actions, after| lost("aws_dynamodb_table", actions, &table, after);
    assert_eq!(
        change_table(&["update"], json!({"stream_enabled": true})),
        []
    );
    let disabled = json!({"arn": TABLE, "stream_enabled": false});
    assert_eq!(change_table(&["update"], disabled), [hash(&stream)]);
    assert_eq!(change_table(&["delete", "create"], json!({})).len(), 2);
    assert_eq!(change_table(&["delete"], Value::Null).len(), 2);
    assert_eq!(change_table(&["forget"], Value::Null), []);

    // A task definition has two IDs as well. A replacement always loses the revision's ARN, but
    // only loses the family's if the family is renamed.
    let family = "arn:aws:ecs:r:1:task-definition/web";
    let revision = format!("{family}:3");
    let task = json!({"arn": revision, "arn_without_revision": family, "family": "web"});
    let replace = |after| {
        lost(
            "aws_ecs_task_definition",
            &["create", "delete"],
            &task,
            after,
        )
    };
    assert_eq!(replace(json!({"family": "web"})), [hash(&revision)]);
    assert_eq!(replace(json!({"family": "shop"})).len(), 2);
}

/// An echo is an attribute that the provider populates from other resources, such as a security
/// group's separately managed rules.
#[test]
fn attributes_that_the_provider_fills_in_from_other_resources_are_recognized() {
    assert!(is_echo("aws_security_group", "ingress") && is_echo("aws_sqs_queue", "policy"));
    assert!(!is_echo("aws_security_group", "vpc_id") && !is_echo("aws_sqs_queue_policy", "policy"));
}
