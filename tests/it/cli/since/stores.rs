//! Tests which objects count as holding data, and which edits to them fail `check --since`.
//!
//! Each edit is made in stack `a`, both without state and with it.

use super::losses::{LOSS, TABLE, table_attributes};
use super::unchecked_edits::list_unchecked;
use super::*;

fn declare(resource_type: &str, body: &str) -> String {
    format!("resource \"{resource_type}\" \"this\" {{\n{body}\n}}\n")
}

/// Replaces `old` with `new` in a resource's block, or deletes the block if `old` is empty. Returns
/// a repository without state, and one whose state has the `attributes`.
fn edit(
    (resource_type, body): (&str, &str),
    attributes: Value,
    (old, new): (&str, &str),
) -> [Repository; 2] {
    let code = declare(resource_type, body);
    [None, Some(attributes)].map(|attributes| {
        let repository = Repository::new(&[("a", &code)]);
        if let Some(attributes) = attributes {
            repository.import_state("a", &[(&format!("{resource_type}.this"), attributes)]);
        }
        repository.edit("a/main.tf", if old.is_empty() { &code } else { old }, new);
        repository
    })
}

#[track_caller]
fn assert_findings(repositories: &[Repository], expected: &[&str]) {
    for repository in repositories {
        assert_eq!(repository.findings("--since=HEAD"), expected);
    }
}

/// Asserts that the report neither fails nor mentions a possible loss.
#[track_caller]
fn assert_harmless(repositories: &[Repository]) {
    for repository in repositories {
        let report = repository.run("check --since=HEAD --details");
        assert_eq!(report.code, Some(0), "{report:?}");
        assert!(!report.out.contains("losing"), "{report:?}");
    }
}

#[test]
fn deleting_a_store_of_any_provider_fails_and_deleting_a_setting_passes() {
    for (resource_type, expected) in [
        ("aws_lightsail_database", &LOSS[..]),
        ("aws_sqs_queue", &LOSS),
        ("google_pubsub_subscription", &LOSS),
        ("azurerm_synapse_workspace", &LOSS),
        ("cloudflare_r2_bucket", &LOSS),
        ("snowflake_database", &LOSS),
        ("hcloud_volume", &LOSS),
        ("aws_db_parameter_group", &NOTHING),
        ("snowflake_warehouse", &NOTHING),
        ("hcloud_volume_attachment", &NOTHING),
    ] {
        let block = (resource_type, r#"name = "shop""#);
        let deleted = edit(block, json!({ "id": "shop", "name": "shop" }), ("", ""));
        assert_findings(&deleted, expected);
    }
}

#[test]
fn deleting_a_type_that_only_may_hold_data_is_listed_with_or_without_state() {
    let arn = "arn:aws:kendra:eu-west-1:111122223333:index/shop";
    let block = ("aws_kendra_index", r#"name = "shop""#);
    for repository in edit(block, json!({ "arn": arn, "name": "shop" }), ("", "")) {
        assert_eq!(repository.findings("--since=HEAD"), NOTHING);
        let lines = list_unchecked(&repository).concat();
        assert!(lines.contains("deletes `aws_kendra_index.this`"), "{lines}");
    }
}

#[test]
fn passing_report_names_a_lost_disk_without_saying_that_data_is_lost() {
    let arn = "arn:aws:ec2:eu-west-1:111122223333:instance/i-0123456789abcdef0";
    let block = ("aws_instance", r#"ami = "ami-0123456789abcdef0""#);
    for repository in edit(block, json!({ "arn": arn }), ("", "")) {
        let report = repository.run("check --since=HEAD");
        assert_eq!(report.code, Some(0));
        assert_contains_but_not(&report.out, "its disk", "data is lost");
    }
}

#[test]
fn losing_a_parameter_fails_only_if_its_value_was_set_by_hand() {
    let arn = "arn:aws:ssm:eu-west-1:111122223333:parameter/token";
    let described = "name = \"token\"\ntype = \"SecureString\"\nvalue = \"change-me\"";
    for (ignored, expected) in [("[value]", &LOSS[..]), ("all", &LOSS), ("[tags]", &NOTHING)] {
        let body = format!("{described}\nlifecycle {{ ignore_changes = {ignored} }}");
        let attributes = json!({ "arn": arn, "name": "token", "type": "SecureString" });
        let block = ("aws_ssm_parameter", &*body);
        assert_findings(&edit(block, attributes.clone(), ("", "")), expected);
        if ignored != "all" {
            assert_findings(&edit(block, attributes, ("\"token", "\"key")), expected);
        }
    }
}

#[test]
fn shrinking_a_disk_fails_and_growing_it_is_not_mentioned() {
    let id = "projects/shop/zones/europe-west1-b/disks/orders";
    let attributes = json!({
        "id": id, "project": "shop", "zone": "europe-west1-b", "name": "orders", "size": 200,
    });
    let body = "project = \"shop\"\nzone = \"europe-west1-b\"\nname = \"orders\"\nsize = 200";
    let resize = |size| {
        edit(
            ("google_compute_disk", body),
            attributes.clone(),
            ("200", size),
        )
    };
    assert_findings(&resize("100"), &LOSS);
    assert_harmless(&resize("1000"));
    for repository in resize("var.size") {
        assert!(
            list_unchecked(&repository)
                .concat()
                .contains("losing its data")
        );
    }
}

#[test]
fn state_alone_shows_that_a_disk_has_outgrown_its_block() {
    let body = "project = \"shop\"\nzone = \"europe-west1-b\"\nname = \"orders\"\nsize = 200";
    let id = "projects/shop/zones/europe-west1-b/disks/orders";
    for (size, expected) in [(300, &LOSS[..]), (200, &NOTHING), (100, &NOTHING)] {
        let repository = Repository::new(&[("a", &declare("google_compute_disk", body))]);
        let attributes = json!({ "id": id, "name": "orders", "size": size });
        repository.import_state("a", &[("google_compute_disk.this", attributes)]);
        assert_eq!(repository.findings(""), expected, "{size}");
    }
}

#[test]
fn deleting_a_view_or_a_replica_passes_unless_it_may_be_a_primary() {
    let arn = "arn:aws:rds:eu-west-1:111122223333:db:reports";
    let database = |source: &str| json!({ "arn": arn, "replicate_source_db": source });
    let delete = |block, attributes| edit(block, attributes, ("", ""));
    let replica = ("aws_db_instance", r#"replicate_source_db = "orders""#);
    assert_harmless(&delete(replica, database("orders")));
    let unknown = ("aws_db_instance", "replicate_source_db = var.source");
    assert_findings(&delete(unknown, database("")), &LOSS);
    // The state shows that someone has promoted the replica.
    assert_findings(&delete(replica, database(""))[1..], &LOSS);

    let id = "projects/shop/datasets/sales/tables/daily";
    let view = ("google_bigquery_table", "view { query = \"SELECT 1\" }");
    assert_harmless(&delete(
        view,
        json!({ "id": id, "view": [{ "query": "SELECT 1" }] }),
    ));
    let table = ("google_bigquery_table", "table_id = \"daily\"");
    assert_findings(&delete(table, json!({ "id": id, "view": [] })), &LOSS);

    let server = "azurerm_postgresql_flexible_server";
    let promoted = (
        server,
        "create_mode = \"Replica\"\nreplication_role = \"None\"",
    );
    let attributes = json!({ "create_mode": "Replica", "replication_role": "None" });
    assert_findings(&delete(promoted, attributes), &LOSS);
    let replica = (server, "create_mode = \"Replica\"");
    assert_harmless(&delete(replica, json!({ "create_mode": "Replica" })));
}

#[test]
fn deletion_policy_comes_from_the_resource_then_the_provider_then_the_type() {
    let policy = |value: &str| match value {
        "" => String::new(),
        _ => format!("deletion_policy = \"{value}\""),
    };
    for (resource_type, own, of_provider, expected) in [
        ("google_firestore_database", "", "", &NOTHING[..]),
        ("google_firestore_database", "", "DELETE", &LOSS),
        ("google_firestore_database", "DELETE", "", &LOSS),
        ("google_storage_bucket", "", "", &LOSS),
        ("google_storage_bucket", "", "ABANDON", &NOTHING),
        ("google_storage_bucket", "DELETE", "ABANDON", &LOSS),
    ] {
        let provider = format!(
            "provider \"google\" {{\nproject = \"shop\"\n{}\n}}\n",
            policy(of_provider)
        );
        let resource = declare(resource_type, &format!("name = \"shop\"\n{}", policy(own)));
        let repository = Repository::new(&[("a", &(provider.clone() + &resource))]);
        repository.write("a/main.tf", provider);
        let found = repository.findings("--since=HEAD");
        assert_eq!(found, expected, "{resource_type} {own} {of_provider}");
    }
}

#[test]
fn importing_a_store_is_listed_unless_it_comes_from_another_stack() {
    let import = "import {\n  to = aws_dynamodb_table.fares\n  id = \"fares\"\n}\n";
    let removed =
        "removed {\n  from = aws_dynamodb_table.fares\n  lifecycle { destroy = false }\n}\n";
    for is_moved in [false, true] {
        let repository = Repository::new(&[("a", ""), ("b", if is_moved { TABLE } else { "" })]);
        let table = [("aws_dynamodb_table.fares", table_attributes("id"))];
        repository.import_state("a", &[]);
        repository.import_state("b", &table[..usize::from(is_moved)]);
        repository.write("a/main.tf", format!("{import}{TABLE}"));
        repository.write("b/main.tf", if is_moved { removed } else { "" });
        let lines = list_unchecked(&repository).concat();
        assert_eq!(lines.contains("losing its data"), !is_moved, "{lines}");
    }
}

#[test]
fn new_depends_on_is_listed_only_if_it_defers_a_read_that_a_store_needs() {
    let call =
        "module \"m\" {\n  source = \"../volume\"\n}\nresource \"terraform_data\" \"first\" {}\n";
    for (argument, is_listed) in [("kms_key_id", true), ("iops", false)] {
        let repository = Repository::new(&[("a", call)]);
        let key = "data \"aws_kms_key\" \"main\" { key_id = \"alias/main\" }\n";
        let body =
            format!("availability_zone = \"eu-west-1a\"\n{argument} = data.aws_kms_key.main.arn");
        repository.write(
            "volume/main.tf",
            key.to_owned() + &declare("aws_ebs_volume", &body),
        );
        repository.commit();
        repository.edit(
            "a/main.tf",
            "  source",
            "  depends_on = [terraform_data.first]\n  source",
        );
        let lines = list_unchecked(&repository).concat();
        assert_eq!(lines.contains("losing its data"), is_listed, "{lines}");
    }
}

#[test]
fn new_binding_that_ignores_its_members_is_listed_if_another_stack_adds_a_member() {
    let role = "project = \"shop\"\nrole = \"roles/viewer\"";
    let member = declare(
        "google_project_iam_member",
        &format!("{role}\nmember = \"group:a@example.com\""),
    );
    let binding = format!("{role}\nmembers = []\nlifecycle {{ ignore_changes = [members] }}");
    for other in [&*member, ""] {
        let repository = Repository::new(&[("a", ""), ("b", other)]);
        repository.write("a/main.tf", declare("google_project_iam_binding", &binding));
        assert_eq!(list_unchecked(&repository).is_empty(), other.is_empty());
    }
}
