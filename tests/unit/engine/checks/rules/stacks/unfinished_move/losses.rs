//! Tests which deleted and new resources `unfinished-move` recognizes as a move, and that its
//! severity depends on what would be lost by recreating the object.
//!
//! `stack(name, blocks, rows)` builds a stack in AWS account 111122223333, where each *row* is a
//! resource in its state: an address followed by attributes. `pasted(blocks, rows)` builds stack
//! `a` with only the rows and stack `b` with only the blocks, as after a cut and paste. Constants
//! such as `KEY` and `KEY_ROW` are a resource's block and its row. `forget` returns a `removed`
//! block that keeps the object. `assert_findings` expects a prefix of `SEVERITY in STACK: TITLE`
//! for each finding, and returns the messages. `finish` applies the "Finish the move" fix, asserts
//! that it works, and returns the edited files. `assert_refused` expects part of the reason why
//! there's no fix.

use gantrycd_support::fixture::Fixture;
use gantrycd_views::report::ApplyOrder;
use indoc::{formatdoc, indoc};

use super::fix::{assert_refused, finish};
use super::{
    KEY, KEY_ROW, TABLE, TABLE_ROW, VPC, VPC_ROWS, assert_findings, forget, import, pasted, stack,
};

/// The findings when the move may lose data.
const LOSS: [&str; 2] = ["warning in a: Stack `a` destroys", "warning in b"];
/// The findings when the object can be recreated without losing anything.
const NOTE: [&str; 2] = ["information in a: Stack `a` destroys", "information in b"];

/// Moves `block` from stack `a`, whose state contains `row`, to a stack `b` whose state and account
/// are both unknown.
fn in_new_directory(block: &str, row: &str) -> String {
    stack("a", &[], &[row])
        + indoc! {r#"
            #- b/.terraform.lock.hcl
            #- b/main.tf
            provider "aws" { region = "eu-west-1" }
        "#}
        + block
}

#[test]
fn data_loss_is_reported_even_if_the_new_state_and_account_are_unknown() {
    let database = r#"resource "aws_db_instance" "main" { identifier = "shop" }"#;
    let database_row = "aws_db_instance.main arn=arn:aws:rds:eu-west-1:111122223333:db:shop";
    let unknown_name = TABLE.replace(r#"= "orders""#, "= var.name") + "\nvariable \"name\" {}";
    for (block, row) in [
        (database, database_row),
        (KEY, KEY_ROW),
        (&unknown_name, TABLE_ROW),
    ] {
        let text = in_new_directory(block, row);
        assert_findings(&text, &LOSS);
        let snapshot = Fixture::new(&text).snapshot();
        assert!(!ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect()).is_safe());
    }
    // A VPC holds no data.
    assert_findings(&in_new_directory(VPC, VPC_ROWS), &NOTE);
    // A profile doesn't reveal the account either.
    let with_profile = stack("b", &[KEY], &[]).replace(
        r#"allowed_account_ids = ["111122223333"]"#,
        r#"profile = "orders""#,
    );
    assert_findings(&(stack("a", &[], &[KEY_ROW]) + &with_profile), &LOSS);
}

#[test]
fn move_that_loses_a_generated_secret_or_a_value_set_outside_terraform_is_a_warning() {
    let parameter = |line: &str| {
        let block = formatdoc! {r#"
            resource "aws_ssm_parameter" "p" {{
              name = "p"
              {line}
            }}"#};
        let row = "aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/p";
        pasted(&[&block], &[row])
    };
    // Terraform doesn't compare an ignored or write-only value, so it may have been set by hand.
    for line in [
        "lifecycle { ignore_changes = [value] }",
        r#"value_wo = "x""#,
    ] {
        assert!(assert_findings(&parameter(line), &LOSS).contains("set by hand is lost"));
    }
    // Here the block describes the value completely.
    for line in [r#"value = "x""#, "lifecycle { ignore_changes = [tags] }"] {
        assert_findings(&parameter(line), &NOTE);
    }
    // These types generate a new secret when they're recreated.
    for resource_type in ["aws_iam_access_key", "random_password", "tls_private_key"] {
        let block = format!(r#"resource "{resource_type}" "x" {{}}"#);
        assert_findings(&pasted(&[&block], &[&format!("{resource_type}.x")]), &LOSS);
    }
}

#[test]
fn move_to_a_new_address_is_recognized_by_the_cidr_block_or_bucket_prefix() {
    // The module call is renamed from `edge` to `vpc`, so only the CIDR block identifies the VPC.
    let rows = Vec::from_iter(VPC_ROWS.lines().map(|row| format!("module.edge.{row}")));
    let call = r#"module "vpc" { source = "../m" }"#;
    let network = pasted(&[call], &[&rows.join("\n")]) + &format!("#- m/main.tf\n{VPC}\n");
    assert!(finish(&network).contains("to = module.vpc.aws_route_table.main"));
    // With the CIDR block `10.1.0.0/16`, it's a different VPC.
    assert_findings(&network.replace("\"10.0.", "\"10.1."), &[]);

    let bucket = |name: &str| {
        let row = format!("aws_s3_bucket.logs arn=arn:aws:s3:::{name} .id={name} .bucket={name}");
        pasted(
            &[r#"resource "aws_s3_bucket" "audit" { bucket_prefix = "logs-" }"#],
            &[&row],
        )
    };
    // Only the first name has the kind of suffix that Terraform generates for `bucket_prefix`.
    assert_findings(&bucket("logs-20260102030405060700000001"), &LOSS);
    assert_findings(&bucket("logs-2026"), &[]);
}

#[test]
fn missing_import_is_a_warning_if_a_third_stack_uses_the_object() {
    let group_row = "aws_security_group.x .id=sg-0123456789abcdef0 .vpc_id=vpc-0123456789abcdef0 \
                arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-0123456789abcdef0";
    let group = r#"resource "aws_security_group" "x" { vpc_id = "vpc-0123456789abcdef0" }"#;
    let removed = [forget("aws_vpc.main"), forget("aws_route_table.main")].join("\n");
    let text = stack("a", &[&removed], &[VPC_ROWS]) + &stack("b", &[VPC], &[]);
    // Stack `a` forgets the VPC, and `b` creates a new one instead of importing it. That only
    // matters once `c` has a security group in the old VPC.
    assert_findings(&text, &["information in a", "information in b"]);
    assert_findings(
        &(text + &stack("c", &[group], &[group_row])),
        &[
            "information in a",
            "warning in b: Stack `a` stops managing a VPC",
        ],
    );
}

#[test]
fn move_is_a_warning_if_another_resource_blocks_deleting_the_old_object() {
    let provider = indoc! {r#"
        provider "google" {
          project = "acme-live"
          region = "us-east1"
        }"#};
    let subnet = r#"resource "google_compute_subnetwork" "s" { name = "apps" }"#;
    let id = "projects/acme-live/regions/us-east1/subnetworks/apps";
    let old = stack(
        "a",
        &[provider],
        &[&format!("google_compute_subnetwork.s .id={id}")],
    );
    assert_findings(
        &(old.clone() + &stack("b", &[provider, subnet], &[])),
        &NOTE,
    );

    // An existing instance uses the old subnetwork, so Google Cloud would refuse to delete it.
    let machine = indoc! {r#"
        resource "google_compute_instance" "m" {
          name = "m"
          network_interface { subnetwork = google_compute_subnetwork.s.id }
        }"#};
    let row = format!(
        "google_compute_instance.m .id=projects/acme-live/zones/us-east1-b/instances/m \
         .network_interface.subnetwork={id}"
    );
    let text = old + &stack("b", &[provider, subnet, machine], &[&row]);
    assert!(assert_findings(&text, &LOSS).contains("can't be deleted while"));
}

/// The state shows that the stack is applied with Terraform, for which `destroy` defaults to true.
#[test]
fn removed_block_without_a_destroy_argument_is_reported_as_a_loss() {
    let removed = indoc! {"
        removed {
          from = aws_kms_key.main
        }"};
    let text = stack("a", &[removed], &[KEY_ROW]) + &stack("b", &[KEY], &[]);
    assert_findings(&text, &LOSS);
    assert!(finish(&text).contains("destroy = false"));
}

/// With `overwrite = true`, creating the parameter takes over the existing one and writes its
/// value, even if `ignore_changes` suggests that the real value was set by hand.
#[test]
fn takeover_is_a_warning_if_it_overwrites_a_value_set_outside_terraform() {
    let text = |line: &str| {
        let block = formatdoc! {r#"
            resource "aws_ssm_parameter" "p" {{
              name = "p"
              overwrite = true
              {line}
            }}"#};
        let row = "aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/p";
        stack("a", &[&forget("aws_ssm_parameter.p")], &[row]) + &stack("b", &[&block], &[])
    };
    assert_findings(&text(""), &["information in a", "information in b"]);
    let ignoring = text("lifecycle { ignore_changes = [value] }");
    assert_findings(
        &ignoring,
        &["information in a", "warning in b: Stack `b` takes over"],
    );
}

#[test]
fn move_is_detected_even_if_count_is_removed_or_becomes_for_each() {
    // Moves one KMS key for each instance key in `old_keys`, into a block with the meta-argument
    // `repetition`. The ID of the Nth KMS key starts with the digit N.
    let text = |old_keys: &[&str], repetition: &str| {
        let rows = old_keys.iter().enumerate().map(|(number, key)| {
            let row = KEY_ROW.replace("1234abcd", &format!("{number}234abcd"));
            row.replacen(".main", &format!(".main[{key}]"), 1)
        });
        let block = KEY.replace("{}", &format!("{{ {repetition} }}"));
        pasted(&[&block], &[&Vec::from_iter(rows).join("\n")])
    };
    // `count = 1` is removed, and then `count = 2` becomes `for_each` with the same keys.
    assert!(finish(&text(&["0"], "")).contains("to = aws_kms_key.main\n"));
    let written = finish(&text(&["0", "1"], r#"for_each = toset(["1", "0"])"#));
    assert!(
        written.contains("main[\"1\"]\n  id = \"1234abcd"),
        "{written}"
    );
    // Nothing shows which index became `x` and which became `y`.
    assert_refused(
        &text(&["0", "1"], r#"for_each = toset(["x", "y"])"#),
        "could get mixed up",
    );
    // A different `for_each` key suggests a different object.
    assert_findings(&text(&["\"x\""], r#"for_each = toset(["y"])"#), &[]);
}

/// The provider may leave a default subnet in place when its resource is destroyed.
#[test]
fn fix_writes_removed_and_import_blocks_for_a_default_subnet() {
    let block = r#"resource "aws_default_subnet" "x" { availability_zone = "eu-west-1a" }"#;
    let row = "aws_default_subnet.x .availability_zone=eu-west-1a \
               arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0123456789abcdef0";
    let snapshot = Fixture::new(&pasted(&[block], &[row])).snapshot();
    let (fix, _) = super::fix::finish_first_move(&snapshot).unwrap();
    let written = String::from_iter(fix.edits.iter().map(|edit| &*edit.new_text));
    assert!(
        written.contains("removed {") && written.contains("import {"),
        "{written}"
    );
}

#[test]
fn unknown_resource_type_is_assumed_to_hold_data() {
    let block = r#"resource "hcloud_volume" "db" { name = "tenant-data" }"#;
    let row = "hcloud_volume.db .id=4711 .name=tenant-data";
    let text = pasted(&[block], &[row]);
    // The message mustn't suggest the `scopes` setting, since we know nothing about this provider.
    assert!(!assert_findings(&text, &LOSS).contains("scopes"));
    let snapshot = Fixture::new(&text).snapshot();
    assert!(!ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect()).is_safe());
    // The import ID format is unknown, so the fix only works once the user has written the import.
    assert_refused(&text, "write its `import` block yourself");
    assert!(
        finish(&pasted(
            &[block, &import("hcloud_volume.db", "4711")],
            &[row]
        ))
        .contains("removed {")
    );

    // The volume is recognized by its `name` argument: it's still a move at the address
    // `hcloud_volume.other`, but not with the name `search-data`.
    assert_findings(&pasted(&[&block.replace("db", "other")], &[row]), &LOSS);
    assert_findings(&pasted(&[&block.replace("tenant", "search")], &[row]), &[]);
    // Disks and images hold data too, whereas a `time_offset` doesn't.
    for (resource_type, expected) in [
        ("aws_lightsail_disk", LOSS),
        ("aws_ami", LOSS),
        ("time_offset", NOTE),
    ] {
        let block = format!(r#"resource "{resource_type}" "x" {{}}"#);
        assert_findings(
            &pasted(&[&block], &[&format!("{resource_type}.x")]),
            &expected,
        );
    }
}

#[test]
fn move_to_a_new_address_is_recognized_by_the_name_tag() {
    let block = r#"resource "aws_efs_file_system" "new" { tags = { Name = "ledger" } }"#;
    // `tag:Name=` sets a tag in the state.
    let row = "aws_efs_file_system.old tag:Name=ledger \
        arn=arn:aws:elasticfilesystem:eu-west-1:111122223333:file-system/fs-0123456789abcdef0";
    assert_findings(&pasted(&[block], &[row]), &LOSS);
    assert!(finish(&pasted(&[block], &[row])).contains("fs-0123456789abcdef0"));
    // It isn't a move if the old file system has another name, region or account.
    for (old, new) in [
        ("ledger", "logs"),
        ("eu-west-1", "eu-west-2"),
        ("1111", "4444"),
    ] {
        assert_findings(&pasted(&[block], &[&row.replace(old, new)]), &[]);
    }
}
