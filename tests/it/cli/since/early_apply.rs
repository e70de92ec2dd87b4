//! Tests for changes whose effect depends on what the states show to be applied already. In most,
//! stack `a` applies an edit before it is merged. Its plan is then empty, but `check --since` has
//! to keep reporting the edit until the downstream stack `b` is fixed. Importing a state with the
//! new values simulates the apply.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! `NETWORK` declares a VPC and a subnet tagged `Tier = "db"`, whose ID is the output `id`.
//! `SUBNET_LOOKUP` finds the subnet by that tag, and in `output_consumer`, `OUTPUTS` stands for the
//! outputs of `a`. Findings are listed as `SEVERITY CODE STACK`.

use indoc::indoc;

use super::deployed::{
    BREAKS_READER_NOTE, BREAKS_READER_WARNING, NETWORK, SUBNET_LOOKUP, output_consumer,
};
use super::*;

const BREAKS_READER_ERROR: [&str; 1] = ["error breaks-reader a"];

/// Returns the state attributes of the topic with this name.
pub(super) fn topic(name: &str) -> Value {
    json!({ "arn": TOPIC_ARN.replace("sales", name), "name": name })
}

/// Commits `owner` as stack `a` and a lookup of the topic `sales` as stack `b`, with that topic in
/// both states.
pub(super) fn with_applied_reader(owner: &str) -> Repository {
    let repository = Repository::new(&[("a", owner), ("b", TOPIC_LOOKUP)]);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic("sales"))]);
    repository
}

#[test]
fn applied_rename_warns_until_the_consumer_uses_the_new_name() {
    let repository = with_applied_reader(TOPIC);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), BREAKS_READER_ERROR);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
    assert_eq!(
        editor::list_problems(&mut TestEditor::start(repository.root())),
        [
            "a/main.tf:2 warning breaks-reader: Stack `a` no longer has a topic that stack `b` \
             needs"
        ]
    );
    repository.edit("b/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn applied_rename_warns_only_if_the_new_state_confirms_the_variable_default() {
    // The topic has `name = var.n`, whose default is `sales`.
    let owner =
        TOPIC.replace(r#"= "sales""#, "= var.n") + "variable \"n\" { default = \"sales\" }\n";
    let repository = with_applied_reader(&owner);
    repository.edit("a/main.tf", "var.n", "\"new-${var.n}\"");
    for (name, expected) in [
        // This name shows that `var.n` has its default, so the old name was `sales`.
        ("new-sales", &BREAKS_READER_WARNING[..]),
        // Here the variable was overridden, so this was never the topic that `b` reads.
        ("new-other", &NOTHING),
    ] {
        repository.import_state("a", &[("aws_sns_topic.sales", topic(name))]);
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn applied_rename_warns_if_it_changes_the_literal_text_around_a_variable() {
    let owner =
        TOPIC.replace("= \"sales", "= \"sale${var.n}") + "variable \"n\" { default = \"s\" }\n";
    let repository = with_applied_reader(&owner);
    // The name changes from `"sale${var.n}"` to `"order${var.n}"`, which is from `sales` to
    // `orders` with the default `s`.
    repository.edit("a/main.tf", "sale$", "order$");
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
}

#[test]
fn applied_deletion_of_a_vault_secret_warns_until_the_consumer_is_updated() {
    let provider = indoc! {r#"
        provider "vault" {
          address = "https://vault.acme.example"
        }
    "#};
    let secret = indoc! {r#"
        resource "vault_kv_secret_v2" "x" {
          mount = "secret"
          name = "apps/db"
        }
    "#};
    let reader = indoc! {r#"
        data "vault_generic_secret" "x" {
          path = "secret/apps/db"
        }
    "#};
    let repository = Repository::new(&[
        ("a", &[provider, secret].concat()),
        ("b", &[provider, reader].concat()),
    ]);
    repository.write("a/main.tf", provider);
    repository.import_state("a", &[]);
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
    repository.edit("b/main.tf", "apps/db", "apps/cache");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn applied_deletion_does_not_warn_if_the_object_was_forgotten_or_moved() {
    let repository = with_applied_reader(TOPIC);
    repository.write("a/main.tf", "\n");
    repository.import_state("a", &[]);
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
    // With a `removed` block, the topic left the state without being destroyed.
    let removed = indoc! {"
        removed {
          from = aws_sns_topic.sales
          lifecycle { destroy = false }
        }
    "};
    repository.write("a/main.tf", removed);
    assert_eq!(repository.new_findings(), NOTHING);

    // The topic also still exists if another stack's state contains it.
    repository.write("a/main.tf", "\n");
    repository.add_stack("c", TOPIC);
    repository.import_state("c", &[("aws_sns_topic.sales", topic("sales"))]);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn consumer_that_misspells_the_new_name_is_reported_as_a_note() {
    let repository = with_applied_reader(TOPIC);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "shop-sales""#);
    repository.edit("b/main.tf", r#"= "sales""#, r#"= "shop_sales""#);
    assert_eq!(repository.new_findings(), BREAKS_READER_NOTE);
    // With the right name, all that is left is to apply `b` after `a`.
    repository.edit("b/main.tf", "shop_", "shop-");
    assert_eq!(repository.new_findings(), ["information apply-order b"]);
}

/// Returns the state attributes of a subnet with this ID, CIDR block and `Tier` tag.
fn subnet(id: &str, range: &str, tier: &str) -> Value {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:subnet/{id}");
    json!({ "arn": arn, "id": id, "cidr_block": range, "tags": { "Tier": tier }, "tags_all": { "Tier": tier } })
}

/// Imports the state of [`NETWORK`] for stack `a`, with these attributes for its subnet.
fn apply_network(repository: &Repository, subnet: Value) {
    let vpc = ("aws_vpc.main", json!({ "tags": { "Name": "shop" } }));
    repository.import_state(
        "a",
        &[
            vpc,
            ("output.id", subnet["id"].clone()),
            ("aws_subnet.db", subnet),
        ],
    );
}

#[test]
fn changed_tag_warns_until_the_lookup_uses_the_new_value() {
    let repository = Repository::new(&[("a", NETWORK), ("b", SUBNET_LOOKUP)]);
    let [old, new] = ["db", "data"].map(|tier| subnet("subnet-0a1b2c3d", "10.1.1.0/24", tier));
    repository.import_state("b", &[("data.aws_subnet.db", old.clone())]);
    repository.edit("a/main.tf", r#"= "db""#, r#"= "data""#);
    // The warning is the same before and after `a` applies the tag. Once the lookup is fixed, `b`
    // only has to wait if `a` hasn't been applied yet.
    for (state, expected_once_fixed) in [(old, &["information apply-order b"][..]), (new, &NOTHING)]
    {
        apply_network(&repository, state);
        repository.write("b/main.tf", SUBNET_LOOKUP);
        assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
        repository.edit("b/main.tf", r#"= "db""#, r#"= "data""#);
        assert_eq!(repository.new_findings(), expected_once_fixed);
    }
}

#[test]
fn applied_replacement_leaves_a_note_until_the_output_consumer_is_applied() {
    let consumer = output_consumer("aws_instance", "subnet_id = OUTPUTS.id");
    let repository = Repository::new(&[("a", NETWORK), ("b", &consumer)]);
    repository.edit("a/main.tf", "10.1.1.0", "10.1.2.0");
    apply_network(&repository, subnet("subnet-4e5f6a7b", "10.1.2.0/24", "db"));
    // The state of `b` contains the ID of the old subnet at first, and then that of the new one.
    for (id, expected) in [
        ("subnet-0a1b2c3d", &BREAKS_READER_NOTE[..]),
        ("subnet-4e5f6a7b", &NOTHING),
    ] {
        repository.import_state("b", &[("aws_instance.x", json!({ "subnet_id": id }))]);
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn consumer_of_a_replaced_topic_is_reported_only_while_its_state_contains_the_old_arn() {
    let owner = format!("{TOPIC}output \"id\" {{ value = aws_sns_topic.sales.arn }}\n");
    let alarm = output_consumer("aws_cloudwatch_metric_alarm", "ok_actions = [OUTPUTS.id]");
    let repository = Repository::new(&[("a", &owner), ("b", &alarm)]);
    // Replace the topic `sales` with `pager`, in both its address and its name.
    repository.edit("a/main.tf", "sales", "pager");
    // Stack `a` is partly applied: the output has the new topic's ARN, but the old topic still
    // exists.
    let owner_state = [
        ("aws_sns_topic.sales", topic("sales")),
        ("aws_sns_topic.pager", topic("pager")),
        ("output.id", topic("pager")["arn"].clone()),
    ];
    repository.import_state("a", &owner_state);
    for (name, is_reported) in [("sales", true), ("pager", false)] {
        let alarm = json!({ "ok_actions": [topic(name)["arn"]] });
        repository.import_state("b", &[("aws_cloudwatch_metric_alarm.x", alarm)]);
        assert_eq!(
            repository.new_findings().len(),
            usize::from(is_reported),
            "{name}"
        );
    }
}

#[test]
fn cached_state_is_still_used_after_its_stack_moves_to_another_directory() {
    let repository = with_applied_reader(TOPIC);
    repository.rename("a", "store");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("store/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), ["error breaks-reader store"]);
}

#[test]
fn renaming_a_topic_in_tfvars_is_reported_only_if_the_old_name_matches_the_state() {
    // The topic has `name = var.n`, which has no default.
    let owner = TOPIC.replace(r#"= "sales""#, "= var.n") + "variable \"n\" {}\n";
    let repository = with_applied_reader(&owner);
    // A second variable file must not hide the edit. The state has the name `sales`, so the edit
    // is only reported if `terraform.tfvars` had that value before.
    repository.write("a/example.tfvars", "n = \"change-me\"\n");
    for (old, expected) in [("sales", &BREAKS_READER_ERROR[..]), ("unused", &NOTHING)] {
        repository.write("a/terraform.tfvars", format!("n = \"{old}\"\n"));
        repository.commit();
        repository.write("a/terraform.tfvars", "n = \"orders\"\n");
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn applied_replacement_leaves_a_note_until_the_lookup_is_refreshed() {
    let repository = Repository::new(&[("a", NETWORK), ("b", SUBNET_LOOKUP)]);
    repository.edit("a/main.tf", "10.1.1.0", "10.1.2.0");
    apply_network(&repository, subnet("subnet-4e5f6a7b", "10.1.2.0/24", "db"));
    // The state of `b` contains the ID of the old subnet at first, and then that of the new one.
    for (id, expected) in [
        ("subnet-0a1b2c3d", &BREAKS_READER_NOTE[..]),
        ("subnet-4e5f6a7b", &NOTHING),
    ] {
        repository.import_state(
            "b",
            &[("data.aws_subnet.db", subnet(id, "10.1.1.0/24", "db"))],
        );
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn applied_deletion_of_a_parent_is_reported_until_another_stack_has_created_it() {
    let group = r#"resource "aws_cloudwatch_log_group" "g" { name = "sales" }"#;
    let stream = indoc! {r#"
        resource "aws_cloudwatch_log_stream" "s" {
          log_group_name = "sales"
          name           = "web"
        }
    "#};
    let repository = Repository::new(&[("a", group), ("b", stream), ("c", "")]);
    repository.write("a/main.tf", "");
    repository.write("c/main.tf", group);
    repository.import_state("a", &[]);
    // Without its state, `c` may have taken the group over.
    assert_eq!(repository.new_findings(), BREAKS_READER_NOTE);
    repository.import_state("c", &[]);
    assert_eq!(repository.new_findings(), BREAKS_READER_WARNING);
    let arn = "arn:aws:logs:eu-west-1:111122223333:log-group:sales";
    let created = json!({ "arn": arn, "name": "sales" });
    repository.import_state("c", &[("aws_cloudwatch_log_group.g", created)]);
    assert_eq!(repository.new_findings(), NOTHING);
}
