//! Tests that when state is available, a finding remains until the affected stack `b` is fixed,
//! even if the owning stack `a` has already been applied.

use indoc::indoc;

use super::deployed::{NETWORK, NOTE, SEARCH, WARNING, user};
use super::*;

const ERROR: [&str; 1] = ["error breaks-reader a"];

pub(super) fn topic(name: &str) -> Value {
    json!({ "arn": TOPIC_ARN.replace("sales", name), "name": name })
}

pub(super) fn with_applied_reader(owner: &str) -> Repository {
    let repository = Repository::new(&[("a", owner), ("b", READER)]);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic("sales"))]);
    repository
}

#[test]
fn a_reader_keeps_its_warning_until_it_has_the_new_name() {
    let repository = with_applied_reader(TOPIC);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), ERROR);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(repository.new_findings(), WARNING);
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
fn the_new_state_confirms_a_default_in_the_old_name() {
    let owner =
        TOPIC.replace(r#"= "sales""#, "= var.n") + "variable \"n\" { default = \"sales\" }\n";
    let repository = with_applied_reader(&owner);
    repository.edit("a/main.tf", "var.n", "\"new-${var.n}\"");
    for (name, expected) in [("new-sales", &WARNING[..]), ("new-other", &NOTHING)] {
        repository.import_state("a", &[("aws_sns_topic.sales", topic(name))]);
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn the_old_name_is_known_although_only_its_written_part_differs() {
    let owner =
        TOPIC.replace("= \"sales", "= \"sale${var.n}") + "variable \"n\" { default = \"s\" }\n";
    let repository = with_applied_reader(&owner);
    repository.edit("a/main.tf", "sale$", "order$");
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(repository.new_findings(), WARNING);
}

#[test]
fn the_reader_of_a_slot_keeps_its_warning() {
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
    assert_eq!(repository.new_findings(), WARNING);
    repository.edit("b/main.tf", "apps/db", "apps/cache");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn a_forgotten_or_moved_object_still_exists() {
    let repository = with_applied_reader(TOPIC);
    repository.write("a/main.tf", "\n");
    repository.import_state("a", &[]);
    assert_eq!(repository.new_findings(), WARNING);
    let removed = indoc! {"
        removed {
          from = aws_sns_topic.sales
          lifecycle { destroy = false }
        }
    "};
    repository.write("a/main.tf", removed);
    assert_eq!(repository.new_findings(), NOTHING);

    repository.write("a/main.tf", "\n");
    repository.add_stack("c", TOPIC);
    repository.import_state("c", &[("aws_sns_topic.sales", topic("sales"))]);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn a_misspelled_new_name_gets_a_note() {
    let repository = with_applied_reader(TOPIC);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "shop-sales""#);
    repository.edit("b/main.tf", r#"= "sales""#, r#"= "shop_sales""#);
    assert_eq!(repository.new_findings(), NOTE);
    repository.edit("b/main.tf", "shop_", "shop-");
    assert_eq!(repository.new_findings(), ["information apply-order b"]);
}

fn subnet(id: &str, range: &str, tier: &str) -> Value {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:subnet/{id}");
    json!({ "arn": arn, "id": id, "cidr_block": range, "tags": { "Tier": tier }, "tags_all": { "Tier": tier } })
}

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
fn a_search_keeps_its_warning_until_it_has_the_new_tag() {
    let repository = Repository::new(&[("a", NETWORK), ("b", SEARCH)]);
    let [old, new] = ["db", "data"].map(|tier| subnet("subnet-0a1b2c3d", "10.1.1.0/24", tier));
    repository.import_state("b", &[("data.aws_subnet.db", old.clone())]);
    repository.edit("a/main.tf", r#"= "db""#, r#"= "data""#);
    for (state, with_new_tag) in [(old, &["information apply-order b"][..]), (new, &NOTHING)] {
        apply_network(&repository, state);
        repository.write("b/main.tf", SEARCH);
        assert_eq!(repository.new_findings(), WARNING);
        repository.edit("b/main.tf", r#"= "db""#, r#"= "data""#);
        assert_eq!(repository.new_findings(), with_new_tag);
    }
}

#[test]
fn the_reader_of_an_output_has_a_note_until_its_apply() {
    let user = user("aws_instance", "subnet_id = OUTPUTS.id");
    let repository = Repository::new(&[("a", NETWORK), ("b", &user)]);
    repository.edit("a/main.tf", "10.1.1.0", "10.1.2.0");
    apply_network(&repository, subnet("subnet-4e5f6a7b", "10.1.2.0/24", "db"));
    for (id, expected) in [
        ("subnet-0a1b2c3d", &NOTE[..]),
        ("subnet-4e5f6a7b", &NOTHING),
    ] {
        repository.import_state("b", &[("aws_instance.x", json!({ "subnet_id": id }))]);
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn the_state_of_a_user_outranks_a_link_of_the_older_revision() {
    let owner = format!("{TOPIC}output \"id\" {{ value = aws_sns_topic.sales.arn }}\n");
    let alarm = user("aws_cloudwatch_metric_alarm", "ok_actions = [OUTPUTS.id]");
    let repository = Repository::new(&[("a", &owner), ("b", &alarm)]);
    repository.edit("a/main.tf", "sales", "pager");
    let rows = [
        ("aws_sns_topic.sales", topic("sales")),
        ("aws_sns_topic.pager", topic("pager")),
        ("output.id", topic("pager")["arn"].clone()),
    ];
    repository.import_state("a", &rows);
    for (name, is_named) in [("sales", true), ("pager", false)] {
        let alarm = json!({ "ok_actions": [topic(name)["arn"]] });
        repository.import_state("b", &[("aws_cloudwatch_metric_alarm.x", alarm)]);
        assert_eq!(
            repository.new_findings().len(),
            usize::from(is_named),
            "{name}"
        );
    }
}

#[test]
fn a_stored_state_follows_its_address_to_another_directory() {
    let repository = with_applied_reader(TOPIC);
    repository.rename("a", "store");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("store/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), ["error breaks-reader store"]);
}

#[test]
fn an_edited_value_counts_beside_a_sample_file_if_the_old_one_fits_the_state() {
    let owner = TOPIC.replace(r#"= "sales""#, "= var.n") + "variable \"n\" {}\n";
    let repository = with_applied_reader(&owner);
    repository.write("a/example.tfvars", "n = \"change-me\"\n");
    for (old, expected) in [("sales", &ERROR[..]), ("unused", &NOTHING)] {
        repository.write("a/terraform.tfvars", format!("n = \"{old}\"\n"));
        repository.commit();
        repository.write("a/terraform.tfvars", "n = \"orders\"\n");
        assert_eq!(repository.new_findings(), expected);
    }
}

#[test]
fn a_search_has_a_note_until_its_state_has_the_new_id() {
    let repository = Repository::new(&[("a", NETWORK), ("b", SEARCH)]);
    repository.edit("a/main.tf", "10.1.1.0", "10.1.2.0");
    apply_network(&repository, subnet("subnet-4e5f6a7b", "10.1.2.0/24", "db"));
    for (id, expected) in [
        ("subnet-0a1b2c3d", &NOTE[..]),
        ("subnet-4e5f6a7b", &NOTHING),
    ] {
        repository.import_state(
            "b",
            &[("data.aws_subnet.db", subnet(id, "10.1.1.0/24", "db"))],
        );
        assert_eq!(repository.new_findings(), expected);
    }
}
