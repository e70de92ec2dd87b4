//! Tests that the advice suits the situation when two stacks manage the same object, or when it
//! moves from one to the other. The usual quick fix doesn't work with an old Terraform version, for
//! one of several instances, or with outdated state.
//!
//! In a fixture, `#- path` starts a file. A state lists one resource per line, as its address and
//! attributes. A `Recipe` is a procedure in the manual that help text can refer to.

use gantrycd_checks::Finding;
use gantrycd_checks::steps::Recipe;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const AWS: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
const ORDERS: &str = r#"resource "aws_dynamodb_table" "orders" { name = "orders" }"#;

/// Returns the state line for a DynamoDB table called `name`, at `aws_dynamodb_table.ADDRESS`.
fn table_state(address: &str, name: &str) -> String {
    format!(
        "aws_dynamodb_table.{address} .id={name} .name={name} \
         arn=arn:aws:dynamodb:eu-west-1:111122223333:table/{name}\n"
    )
}

/// Returns a stack with the configuration `blocks` and the resources in `state`. The state also has
/// an output, so that the stack is deployed even without any resources.
fn stack(name: &str, blocks: &str, state: &str) -> String {
    formatdoc! {"
        #- {name}/main.tf
        {AWS}{blocks}
        #- {name}/terraform.tfstate
        output.x
        {state}"}
}

/// Returns the block `aws_dynamodb_table.all`, whose `arguments` include `count` or `for_each`.
fn tables(arguments: &str) -> String {
    formatdoc! {r#"
        resource "aws_dynamodb_table" "all" {{
          {arguments}
        }}
    "#}
}

/// Returns the first finding's message, followed by the titles of its fixes.
fn describe(text: &str) -> String {
    let fixture = Fixture::new(text);
    let snapshot = fixture.snapshot();
    let findings = run_without_data_loss(&snapshot, &Default::default());
    let finding: &Finding = &findings[0];
    let titles = finding.fixes(&snapshot).into_iter().map(|fix| fix.title);
    format!("{} {:?}", finding.message(), Vec::from_iter(titles))
}

/// A `removed` block needs Terraform 1.7, and can't target a single instance.
#[test]
fn help_suggests_a_removed_block_only_for_a_whole_resource_and_a_recent_terraform_version() {
    let stack_b = stack("b", ORDERS, &table_state("orders", "orders"));
    let by_key = table_state(r#"all["orders"]"#, "orders");
    let by_position = table_state("all[0]", "orders") + &table_state("all[1]", "stock");
    // In each case, stack `a` is about to destroy the table `orders`, which `b` also manages.
    // `help` is part of the expected advice, and `ForgetByHand` removes an object from the state
    // manually.
    for (stack_a, help) in [
        // The whole block is gone.
        (
            stack("a", "", &table_state("x", "orders")),
            "use a `removed` block",
        ),
        // Terraform is too old.
        (
            stack("a", "", &by_key) + "#- a/.terraform-version\n1.6.0\n",
            Recipe::ForgetByHand.name(),
        ),
        // The block remains, and only the instance is gone.
        (
            stack("a", &tables("for_each = {}\nname = each.key"), &by_key),
            Recipe::ForgetByHand.name(),
        ),
        // Another table shifts into the instance's index.
        (
            stack("a", &tables("count = 1\nname = \"stock\""), &by_position),
            "shares its block with other instances",
        ),
    ] {
        let found = describe(&(stack_a + &stack_b));
        assert!(found.contains(help), "{found}");
    }
}

#[test]
fn moving_one_count_instance_to_another_stack_requires_for_each_first() {
    let state = table_state("all[0]", "orders") + &table_state("all[1]", "stock");
    // The table `orders` moves to `b`, and `blocks` is what remains in `a`.
    let describe_move =
        |blocks: &str| describe(&(stack("a", blocks, &state) + &stack("b", ORDERS, "")));
    // `stock` would shift to index 0, so the "Finish the move" fix isn't offered.
    let shifted = describe_move(&tables("count = 1\nname = [\"stock\"][count.index]"));
    assert!(
        shifted.contains("Convert that block to `for_each`"),
        "{shifted}"
    );
    assert!(!shifted.contains("Finish the move"), "{shifted}");

    // Once `stock` has a key instead of an index, the fix is offered.
    let moved = indoc! {r#"
        moved {
          from = aws_dynamodb_table.all[1]
          to = aws_dynamodb_table.all["stock"]
        }"#};
    let keyed = describe_move(&(tables("for_each = toset([\"stock\"])\nname = each.key") + moved));
    assert!(keyed.contains("Finish the move of 1 resource"), "{keyed}");
}

/// Cached state is marked as outdated once `gantrycd-ls refresh` finds that the backend differs.
#[test]
fn duplicate_based_on_outdated_cached_state_suggests_a_refresh_instead_of_a_fix() {
    let describe_with_cache = |blocks: &str, is_outdated: bool| {
        let cached_state = serde_json::json!({
            "version": 1, "name": "a", "outdated": is_outdated, "facts": ["ids", "lifecycle"],
            "resources": [{
                "address": "aws_s3_bucket.b", "complete": true,
                "provider": "registry.terraform.io/hashicorp/aws",
                "attributes": { "arn": "arn:aws:s3:::logs", "tags": {}, "tags_all": {} },
            }],
        });
        let bucket = r#"resource "aws_s3_bucket" "b" { bucket = "logs" }"#;
        let stack_b = stack("b", bucket, "aws_s3_bucket.b arn=arn:aws:s3:::logs\n");
        describe(&formatdoc! {"
            #- a/main.tf
            {AWS}{blocks}
            #- .gantrycd/state/a.json
            {cached_state}
            {stack_b}"})
    };
    let bucket = |name: &str| format!(r#"resource "aws_s3_bucket" "b" {{ bucket = {name:?} }}"#);
    // Both states contain the bucket. Stack `a` has either deleted its block, or still declares it.
    for (blocks, fix) in [
        (String::new(), "Keep the object"),
        (bucket("logs"), "Replace with a data source"),
    ] {
        let [current, outdated] =
            [false, true].map(|is_outdated| describe_with_cache(&blocks, is_outdated));
        assert!(current.contains(fix), "{current}");
        assert!(!outdated.contains(fix), "{outdated}");
        assert!(outdated.contains("`gantrycd-ls refresh a`"), "{outdated}");
    }
}
