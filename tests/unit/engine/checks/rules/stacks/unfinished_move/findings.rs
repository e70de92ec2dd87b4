//! Tests the findings for resources that move from stack `a` to stack `b`. `stack` takes a name,
//! the configuration and the *rows* (resource instances) in the state, and `pasted` cuts blocks
//! from `a` and pastes them into `b`. Expected findings are prefixes of `SEVERITY in STACK: TITLE`.

use gantrycd_analysis::stack_moves;
use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use gantrycd_views::report::ApplyOrder;
use indoc::indoc;
use serde_json::json;

use super::{
    KEY, KEY_ROW, TABLE, TABLE_ROW, VPC, VPC_ROWS, assert_findings, forget, import, pasted, stack,
    summarize,
};

const ORDERS: &str = "aws_dynamodb_table.orders";

/// Returns the apply order, such as `b | a` for "`b` first, then `a`", and whether it's safe.
fn order(text: &str) -> (String, bool) {
    let snapshot = Fixture::new(text).snapshot();
    let order = ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect());
    let waves = order
        .waves
        .iter()
        .map(|wave| String::from_iter(wave.iter().map(|it| it.name())));
    (Vec::from_iter(waves).join(" | "), order.is_safe())
}

/// Returns stack `a`, which forgets the table with a `removed` block, and stack `b` with `blocks`.
fn forgotten(blocks: &[&str]) -> String {
    stack("a", &[&forget(ORDERS)], &[TABLE_ROW]) + &stack("b", blocks, &[])
}

#[test]
fn move_of_several_resources_is_reported_once_in_each_stack() {
    let text = pasted(&[VPC, KEY, TABLE], &[VPC_ROWS, KEY_ROW, TABLE_ROW]);
    let messages = assert_findings(
        &text,
        &[
            "error in a: Stack `a` destroys a table, and stack `b` creates an empty one",
            "warning in b: Stack `a` destroys a table",
        ],
    );
    assert!(
        messages.contains("also includes `aws_kms_key.main`") && !messages.contains("first"),
        "{messages}"
    );
    assert!(!order(&text).1);
}

#[test]
fn missing_import_is_an_error_unless_creating_the_object_adopts_it() {
    assert_findings(
        &forgotten(&[TABLE]),
        &[
            "information in a",
            "error in b: Stack `b` can't create this table",
        ],
    );
    let row = "aws_sns_topic.x arn=arn:aws:sns:eu-west-1:111122223333:x";
    let text = stack("a", &[&forget("aws_sns_topic.x")], &[row])
        + &stack(
            "b",
            &[r#"resource "aws_sns_topic" "x" { name = "x" }"#],
            &[],
        );
    assert_findings(
        &text,
        &["information in a", "information in b: Stack `b` takes over"],
    );
}

#[test]
fn the_new_stack_imports_first_unless_it_needs_a_new_output() {
    let import = import(ORDERS, "orders");
    let text = forgotten(&[TABLE, &import]);
    assert_findings(
        &text,
        &["information in a: Apply stack `b` first: it imports this table"],
    );
    assert_eq!(order(&text), ("b | a".to_owned(), true));

    let read = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "local"
          config  = { path = "../a/terraform.tfstate" }
        }
        output "y" { value = data.terraform_remote_state.a.outputs.new }"#};
    let outputs = indoc! {r#"
        output "new" { value = 1 }
        output "old" { value = 1 }"#};
    let text = stack("a", &[&forget(ORDERS), outputs], &[TABLE_ROW, "output.old"])
        + &stack("b", &[TABLE, &import, read], &[]);
    assert_eq!(order(&text), ("a | b".to_owned(), true));
}

#[test]
fn import_into_a_block_with_another_name_is_reported_as_a_destruction() {
    let by_id = import(ORDERS, "orders");
    let by_identity = by_id.replace(r#"id = "orders""#, r#"identity = { name = "orders" }"#);
    for (name, import) in [
        ("b-orders", &by_id),
        ("order", &by_id),
        ("b-orders", &by_identity),
    ] {
        let table = TABLE.replace("= \"orders", &format!("= \"{name}"));
        let text = forgotten(&[&table, import]);
        for text in [text.replace("allowed_account_ids", "# ids"), text] {
            assert_findings(
                &text,
                &[
                    "information in a",
                    "error in b: Stack `b` imports this table from stack `a` and then destroys it",
                ],
            );
        }
        assert_findings(
            &stack("b", &[&table, import], &[]),
            &["error in b: Stack `b` imports this table and then destroys it"],
        );
        let ignoring = table
            .replace('{', "{\n")
            .replace('}', "\nlifecycle { ignore_changes = [name] }\n}");
        assert_findings(&stack("b", &[&ignoring, import], &[]), &[]);
    }
    for id in ["orders", "orders@eu-west-1"] {
        assert_findings(&stack("b", &[TABLE, &import(ORDERS, id)], &[]), &[]);
    }
    assert_findings(
        &stack("b", &[TABLE, &import(ORDERS, "left-over")], &[TABLE_ROW]),
        &[],
    );
}

#[test]
fn import_that_a_saved_plan_replaces_is_reported() {
    let before = json!({"name": "orders", "id": "orders", "arn": "arn:aws:dynamodb:eu-west-1:111122223333:table/orders"});
    let plan = json!({"format_version": "1.2", "planned_values": {}, "configuration": {}, "resource_changes": [{
        "address": ORDERS, "mode": "managed", "type": "aws_dynamodb_table", "name": "orders",
        "provider_name": "hashicorp/aws",
        "change": {"actions": ["delete", "create"], "importing": {"id": "orders"},
            "replace_paths": [["hash_key"]], "before": before, "after": {"name": "orders"}},
    }]});
    let snapshot = Fixture::new(&forgotten(&[TABLE, &import(ORDERS, "orders")]))
        .snapshot_with_plan("b", &plan);
    let findings = run_without_data_loss(&snapshot, &Default::default());
    let error = findings
        .iter()
        .find(|it| it.severity == checks::Severity::Error)
        .unwrap();
    assert!(error.message().contains(
        "from stack `a` and then destroys it: stack `b` replaces \
         `aws_dynamodb_table.orders`, because `hash_key` changes"
    ));
}

#[test]
fn move_of_an_object_with_a_generated_id_is_reported_as_uncertain() {
    let messages = assert_findings(
        &pasted(&[KEY], &[KEY_ROW]),
        &["warning in a: Stack `a` destroys a key", "warning in b"],
    );
    assert!(messages.contains("looks like a move, but may not be one"));
    assert_findings(
        &pasted(&[VPC], &[VPC_ROWS]),
        &["information in a: Stack `a` destroys", "information in b"],
    );
}

#[test]
fn different_account_region_address_or_argument_rules_out_a_move() {
    let a = stack("a", &[], &[KEY_ROW, VPC_ROWS, TABLE_ROW]);
    // Each case is the pasted block, and a text replacement that is applied to stack `b`.
    for (block, old, new) in [
        (KEY, "111122223333", "444455556666"),
        (KEY, "eu-west-1", "us-east-1"),
        (KEY, "{}", r#"{ region = "us-east-1" }"#),
        (KEY, "\"main\"", "\"other\""),
        (KEY, "{}", r#"{ key_usage = "SIGN_VERIFY" }"#),
        (VPC, "10.0.", "10.1."),
        (TABLE, "= \"orders", "= \"sales"),
        (TABLE, "111122223333", "444455556666"),
    ] {
        assert_findings(
            &(a.clone() + &stack("b", &[block], &[]).replace(old, new)),
            &[],
        );
    }
    assert_findings(
        &(a + &stack("b", &[KEY], &[&KEY_ROW.replace("1234abcd", "ffffffff")])),
        &[],
    );
}

#[test]
fn unknown_account_or_state_lowers_the_severity() {
    let renamed = TABLE.replacen("orders", "renamed", 1);
    let text = pasted(&[&renamed], &[TABLE_ROW]).replace("allowed_account_ids", "# ids");
    assert!(
        assert_findings(&text, &["warning in a", "warning in b"]).contains("different accounts")
    );

    // Replaces the local state of `b` with a remote backend whose state hasn't been fetched.
    let unfetched = |text: String| {
        text.replace(
            "#- b/terraform.tfstate\noutput.x",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }"#},
        )
    };
    let messages = assert_findings(
        &unfetched(pasted(&[TABLE], &[TABLE_ROW])),
        &["warning in a", "warning in b"],
    );
    assert!(messages.contains("no state is available for stack `b`"));
    let split_off =
        unfetched(pasted(&[TABLE], &[TABLE_ROW])).replace("allowed_account_ids", "# ids");
    assert_findings(&split_off, &["warning in a", "warning in b"]);
    assert_findings(
        &unfetched(forgotten(&[TABLE])),
        &["information in a", "information in b"],
    );
    let new_directory = pasted(&[TABLE], &[TABLE_ROW]).replace(
        "#- b/terraform.tfstate\noutput.x",
        "#- b/.terraform.lock.hcl",
    );
    assert_findings(&new_directory, &["warning in a", "warning in b"]);
    // Both stacks declare the VPC, so `b` looks like another environment rather than a destination.
    assert_findings(
        &unfetched(stack("a", &[VPC], &[KEY_ROW, VPC_ROWS]) + &stack("b", &[VPC, KEY], &[])),
        &[],
    );
}

#[test]
fn allow_comment_suppresses_the_finding_only_for_its_own_resource() {
    let comment = "# gantrycd-ls: allow unfinished-move";
    let text = pasted(&[comment, TABLE], &[TABLE_ROW]);
    let wait = "information in b: Apply stack `a` first: it destroys the old table";
    assert_findings(&text, &[wait]);
    assert_eq!(order(&text), ("a | b".to_owned(), true));
    let text = pasted(&[comment, TABLE, KEY], &[TABLE_ROW, KEY_ROW]);
    assert_findings(
        &text,
        &[
            "warning in a: Stack `a` destroys a key",
            "information in b: This must wait for stack `a`",
            "warning in b",
        ],
    );
}

#[test]
fn import_by_identity_is_reported_if_the_old_stack_destroys_the_object() {
    let import = indoc! {r#"
        import {
          to = aws_vpc.x
          identity = { id = "vpc-0123456789abcdef0" }
        }"#};
    let text = pasted(&[r#"resource "aws_vpc" "x" {}"#, import], &[VPC_ROWS]);
    assert_findings(
        &text,
        &[
            "error in a: The next apply destroys a VPC managed by stack `b`",
            "error in b",
        ],
    );
}

#[test]
fn destruction_is_still_reported_if_the_import_id_has_a_typo() {
    let text = pasted(&[TABLE, &import(ORDERS, "order")], &[TABLE_ROW]);
    let found = summarize(&run_without_data_loss(
        &Fixture::new(&text).snapshot(),
        &Default::default(),
    ));
    assert!(
        found[0].starts_with("warning in a: Stack `a` destroys a table"),
        "{found:?}"
    );
}

#[test]
fn object_that_a_third_stack_still_manages_is_not_considered_moved() {
    let text = forgotten(&[TABLE]) + &stack("c", &[TABLE], &[TABLE_ROW]);
    assert!(stack_moves(&Fixture::new(&text).snapshot()).is_empty());
}

#[test]
fn import_is_reported_if_a_new_random_suffix_forces_its_replacement() {
    let table = TABLE.replace(r#"= "orders""#, "= local.name");
    let suffix = indoc! {r#"
        resource "random_id" "s" {}
        locals { name = "or${random_id.s.hex}" }"#};
    let text = forgotten(&[&table, &import(ORDERS, "orders"), suffix]);
    let messages = assert_findings(
        &text,
        &[
            "information in a",
            "error in b: Stack `b` imports this table from stack `a` and then",
        ],
    );
    assert!(
        messages.contains("`name` gets a new value from `random_id.s`"),
        "{messages}"
    );
    let imported = text.replace("locals", &(import("random_id.s", "AAAA") + "\nlocals"));
    assert_findings(
        &imported.replace("{}", "{ keepers = { a = 1 } }"),
        &[
            "information in a",
            "error in b: Stack `b` imports this table",
            "error in b: Stack `b` imports this random value",
        ],
    );
    for harmless in [
        imported,
        text.replace("random_id.s.hex", "data.x.y.hex"),
        format!("{text}random_id.s\n"),
    ] {
        assert_findings(&harmless, &["information in a: Apply stack `b` first"]);
    }
}

#[test]
fn volume_with_different_encryption_is_not_considered_moved() {
    let row = "aws_ebs_volume.x .id=vol-0123456789abcdef0 .encrypted=false \
               arn=arn:aws:ec2:eu-west-1:111122223333:volume/vol-0123456789abcdef0";
    let volume = r#"resource "aws_ebs_volume" "x" { encrypted = false }"#;
    assert_findings(
        &pasted(&[volume], &[row]),
        &["warning in a", "warning in b"],
    );
    assert_findings(&pasted(&[&volume.replace("false", "true")], &[row]), &[]);
}

#[test]
fn help_suggests_reviewing_the_plan_if_the_old_stack_may_drop_the_object() {
    let optional = TABLE
        .replace('{', "{\ncount = var.n\n")
        .replace('}', "\n}\nvariable \"n\" {}");
    for (block, is_advised) in [(&*optional, true), (TABLE, false)] {
        let text = stack("a", &[block], &[TABLE_ROW]) + &stack("b", &[TABLE], &[]);
        let messages = assert_findings(&text, &["error in a", "error in b"]);
        assert_eq!(
            messages.contains("review the real plan for stack `a`"),
            is_advised,
            "{messages}"
        );
    }
}

#[test]
fn apply_order_finding_warns_against_applying_a_stack_with_an_unfinished_move() {
    let read = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "local"
          config  = { path = "../a/terraform.tfstate" }
        }
        output "y" { value = data.terraform_remote_state.a.outputs.new }"#};
    let outputs = indoc! {r#"
        output "new" { value = 1 }
        output "old" { value = 1 }"#};
    let text =
        stack("a", &[outputs], &[TABLE_ROW, "output.old"]) + &stack("b", &[TABLE, read], &[]);
    let findings = run_without_data_loss(&Fixture::new(&text).snapshot(), &Default::default());
    let wait = findings.iter().find(|it| it.code == "apply-order").unwrap();
    assert!(
        wait.message()
            .contains("don't apply stack `a` until its `unfinished-move`"),
        "{}",
        wait.message()
    );
}

const CLUSTER: &str = r#"provider "kubernetes" { host = "https://k.acme.example" }"#;
const CLAIM: &str = "kubernetes_persistent_volume_claim.p";
const CLAIM_BLOCK: &str = indoc! {r#"
    resource "kubernetes_persistent_volume_claim" "p" {
      metadata {
        name      = "files"
        namespace = "shop"
      }
    }"#};

#[test]
fn volume_claim_is_reported_if_pasted_renamed_or_its_namespace_is_destroyed() {
    let row = format!("{CLAIM} .id=shop/files .metadata.name=files .metadata.namespace=shop");
    let versioned = CLAIM_BLOCK.replace("claim", "claim_v1");
    let text = stack("a", &[CLUSTER], &[&row]) + &stack("b", &[CLUSTER, &versioned], &[]);
    assert_findings(&text, &["error in a: Stack `a` destroys", "warning in b"]);

    let finished = stack(
        "b",
        &[CLUSTER, CLAIM_BLOCK, &import(CLAIM, "shop/files")],
        &[],
    ) + &stack("a", &[CLUSTER, &forget(CLAIM)], &[&row]);
    assert_findings(&finished, &["information in a: Apply stack `b` first"]);
    assert_findings(
        &finished.replace(r#""files""#, r#""other""#),
        &["information in a", "error in b: Stack `b` imports"],
    );
    let with_parent = finished + "kubernetes_namespace.n .id=shop .metadata.name=shop\n";
    let findings =
        run_without_data_loss(&Fixture::new(&with_parent).snapshot(), &Default::default());
    assert!(
        findings.iter().any(|it| it.code == "destroys-parent"),
        "{:?}",
        summarize(&findings)
    );
}

#[test]
fn stack_without_a_local_state_is_assumed_to_be_new_if_the_old_stack_has_one() {
    let text = forgotten(&[TABLE]).replace(
        "#- b/terraform.tfstate\noutput.x",
        indoc! {r#"
            terraform {
              backend "local" {}
            }"#},
    );
    // Without its own `scopes` setting, `b` might be an example that is never deployed.
    let text = text
        + indoc! {r#"
            #- gantrycd.hcl
            stack "b" { scopes = { aws = "111122223333" } }
        "#};
    assert_findings(
        &text,
        &[
            "information in a",
            "warning in b: Stack `b` can't create this table",
        ],
    );
    assert_eq!(order(&text.replace(&forget(ORDERS), "")).0, "a | b");
}
