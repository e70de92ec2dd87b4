//! Tests the findings for resources that move from stack `a` to stack `b`.
//!
//! `stack(name, blocks, rows)` builds a stack in AWS account 111122223333, where each *row* is a
//! resource in its state: an address followed by attributes. `pasted(blocks, rows)` builds stack
//! `a` with only the rows and stack `b` with only the blocks, as after a cut and paste. Constants
//! such as `KEY` and `KEY_ROW` are a resource's block and its row. `forget` returns a `removed`
//! block that keeps the object. `assert_findings` expects a prefix of `SEVERITY in STACK: TITLE`
//! for each finding, and returns the messages.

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

/// Returns the order in which to apply the stacks, such as `b | a` for "`b` first, then `a`".
fn order(text: &str) -> String {
    let snapshot = Fixture::new(text).snapshot();
    let order = ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect());
    let waves = order
        .waves
        .iter()
        .map(|wave| String::from_iter(wave.iter().map(|it| it.name())));
    Vec::from_iter(waves).join(" | ")
}

/// Whether the stacks can be applied in some order without losing data.
fn has_safe_order(text: &str) -> bool {
    let snapshot = Fixture::new(text).snapshot();
    ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect()).is_safe()
}

/// Comments out `allowed_account_ids`, so that the provider blocks no longer reveal the account.
fn without_account(text: &str) -> String {
    text.replace("allowed_account_ids", "# ids")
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
    // No apply order would save the table, so the message mustn't say which stack to apply first.
    assert!(
        messages.contains("also includes `aws_kms_key.main`") && !messages.contains("first"),
        "{messages}"
    );
    assert!(!has_safe_order(&text));
}

#[test]
fn missing_import_is_an_error_unless_creating_the_resource_adopts_the_existing_object() {
    assert_findings(
        &forgotten(&[TABLE]),
        &[
            "information in a",
            "error in b: Stack `b` can't create this table",
        ],
    );
    // Creating an SNS topic that already exists succeeds, and returns the existing one.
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
fn importing_stack_is_applied_first_unless_it_needs_a_new_output_of_the_old_stack() {
    let import = import(ORDERS, "orders");
    let text = forgotten(&[TABLE, &import]);
    assert_findings(
        &text,
        &["information in a: Apply stack `b` first: it imports this table"],
    );
    assert_eq!(order(&text), "b | a");
    assert!(has_safe_order(&text));

    // Now `b` also reads the output `new`, which isn't in the state of `a` yet.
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
    assert_eq!(order(&text), "a | b");
    assert!(has_safe_order(&text));
}

#[test]
fn import_is_an_error_if_a_different_table_name_forces_replacement() {
    let by_id = import(ORDERS, "orders");
    let by_identity = by_id.replace(r#"id = "orders""#, r#"identity = { name = "orders" }"#);
    // The imported table is called `orders`, but the block sets another `name`.
    for (name, import) in [
        ("b-orders", &by_id),
        ("order", &by_id),
        ("b-orders", &by_identity),
    ] {
        let table = TABLE.replace("= \"orders", &format!("= \"{name}"));
        let text = forgotten(&[&table, import]);
        for text in [without_account(&text), text] {
            assert_findings(
                &text,
                &[
                    "information in a",
                    "error in b: Stack `b` imports this table from stack `a` and then destroys it",
                ],
            );
        }
        // It's also an error if no other stack managed the table, unless `name` changes are
        // ignored.
        assert_findings(
            &stack("b", &[&table, import], &[]),
            &["error in b: Stack `b` imports this table and then destroys it"],
        );
        let ignoring = table
            .replace('{', "{\n")
            .replace('}', "\nlifecycle { ignore_changes = [name] }\n}");
        assert_findings(&stack("b", &[&ignoring, import], &[]), &[]);
    }
    // These IDs match the block's name.
    for id in ["orders", "orders@eu-west-1"] {
        assert_findings(&stack("b", &[TABLE, &import(ORDERS, id)], &[]), &[]);
    }
    // Terraform skips an import whose address is already in the state.
    assert_findings(
        &stack("b", &[TABLE, &import(ORDERS, "left-over")], &[TABLE_ROW]),
        &[],
    );
}

#[test]
fn import_is_an_error_if_the_saved_plan_replaces_the_imported_object() {
    let before = json!({
        "name": "orders",
        "id": "orders",
        "arn": "arn:aws:dynamodb:eu-west-1:111122223333:table/orders",
    });
    let plan = json!({
        "format_version": "1.2",
        "planned_values": {},
        "configuration": {},
        "resource_changes": [{
            "address": ORDERS, "mode": "managed", "type": "aws_dynamodb_table", "name": "orders",
            "provider_name": "hashicorp/aws",
            "change": {
                "actions": ["delete", "create"],
                "importing": {"id": "orders"},
                "replace_paths": [["hash_key"]],
                "before": before,
                "after": {"name": "orders"},
            },
        }],
    });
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
    // Recreating a VPC loses nothing, so the severity is lower.
    assert_findings(
        &pasted(&[VPC], &[VPC_ROWS]),
        &["information in a: Stack `a` destroys", "information in b"],
    );
}

#[test]
fn new_resource_that_differs_from_the_deleted_one_is_not_reported_as_a_move() {
    let a = stack("a", &[], &[KEY_ROW, VPC_ROWS, TABLE_ROW]);
    // Each case is the pasted block, and a text replacement that is applied to stack `b`.
    for (block, old, new) in [
        // The key is in another account or region.
        (KEY, "111122223333", "444455556666"),
        (KEY, "eu-west-1", "us-east-1"),
        (KEY, "{}", r#"{ region = "us-east-1" }"#),
        // The key has another address or usage.
        (KEY, "\"main\"", "\"other\""),
        (KEY, "{}", r#"{ key_usage = "SIGN_VERIFY" }"#),
        // The VPC has another CIDR block.
        (VPC, "10.0.", "10.1."),
        // The table is named `sales`, or is in another account.
        (TABLE, "= \"orders", "= \"sales"),
        (TABLE, "111122223333", "444455556666"),
    ] {
        assert_findings(
            &(a.clone() + &stack("b", &[block], &[]).replace(old, new)),
            &[],
        );
    }
    // Stack `b` already has a key of its own at this address.
    assert_findings(
        &(a + &stack("b", &[KEY], &[&KEY_ROW.replace("1234abcd", "ffffffff")])),
        &[],
    );
}

#[test]
fn severity_is_lower_if_the_account_or_state_of_the_new_stack_is_unknown() {
    // The address becomes `aws_dynamodb_table.renamed`, so only the `name` argument links the block
    // to the old table.
    let renamed = TABLE.replacen("orders", "renamed", 1);
    let text = without_account(&pasted(&[&renamed], &[TABLE_ROW]));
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
    let both_unknown = without_account(&unfetched(pasted(&[TABLE], &[TABLE_ROW])));
    assert_findings(&both_unknown, &["warning in a", "warning in b"]);
    // Stack `b` may already have the table in its state, in which case it needs no import.
    assert_findings(
        &unfetched(forgotten(&[TABLE])),
        &["information in a", "information in b"],
    );
    // Stack `b` has been initialized, but has neither a backend nor a state.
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
    let comment = "# gantrycd-ls: allow unfinished-move a/aws_dynamodb_table.orders delete";
    let text = pasted(&[comment, TABLE], &[TABLE_ROW]);
    // Recreating the table is now intended, but its name is taken until `a` has destroyed it.
    let wait = "information in b: Apply stack `a` first: it destroys the old table";
    assert_findings(&text, &[wait]);
    assert_eq!(order(&text), "a | b");
    assert!(has_safe_order(&text));
    // The comment doesn't cover the key.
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
    // The ID should be `orders`.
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
    // `imported` adds an `import` block for the suffix. That doesn't help if the `random_id` has
    // `keepers`, which an import can't read.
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
        // The suffix is imported too.
        imported,
        // The suffix is unknown, so it may be unchanged.
        text.replace("random_id.s.hex", "data.x.y.hex"),
        // The suffix is already in the state of `b`, which is the fixture's last file.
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
    // `optional` is the table with `count = var.n`, so stack `a` may or may not keep it. With
    // either block, the errors report that the two stacks declare the same table.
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
    // Stack `b` needs a new output of `a`, but applying `a` would destroy the table.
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
const VOLUME_CLAIM: &str = "kubernetes_persistent_volume_claim.p";
const VOLUME_CLAIM_BLOCK: &str = indoc! {r#"
    resource "kubernetes_persistent_volume_claim" "p" {
      metadata {
        name      = "files"
        namespace = "shop"
      }
    }"#};

#[test]
fn move_that_would_destroy_a_persistent_volume_claim_is_reported() {
    let row =
        format!("{VOLUME_CLAIM} .id=shop/files .metadata.name=files .metadata.namespace=shop");
    // The claim is pasted into `b`, as the equivalent `_v1` resource type.
    let versioned = VOLUME_CLAIM_BLOCK.replace("claim", "claim_v1");
    let text = stack("a", &[CLUSTER], &[&row]) + &stack("b", &[CLUSTER, &versioned], &[]);
    assert_findings(&text, &["error in a: Stack `a` destroys", "warning in b"]);

    // With `removed` and `import` blocks, the move is safe unless the claim's name changes.
    let finished = stack(
        "b",
        &[
            CLUSTER,
            VOLUME_CLAIM_BLOCK,
            &import(VOLUME_CLAIM, "shop/files"),
        ],
        &[],
    ) + &stack("a", &[CLUSTER, &forget(VOLUME_CLAIM)], &[&row]);
    assert_findings(&finished, &["information in a: Apply stack `b` first"]);
    assert_findings(
        &finished.replace(r#""files""#, r#""other""#),
        &["information in a", "error in b: Stack `b` imports"],
    );
    // This line adds the namespace to the state of `a`. Nothing declares it, so `a` destroys it.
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
    // Stack `b` uses the local backend, but has no state file.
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
    // Without the `removed` block, `a` has to destroy the table before `b` can create it.
    assert_eq!(order(&text.replace(&forget(ORDERS), "")), "a | b");
}
