//! Tests for moves between stacks that can only be recognized from the base revision's source,
//! because the resource was renamed, its name has a new prefix, or its stack was deleted.

use indoc::{formatdoc, indoc};

use super::*;

const KEY: &str = indoc! {r#"
    resource "aws_kms_key" "main" {
      description         = "orders"
      enable_key_rotation = true
    }
"#};
const TABLE: &str = indoc! {r#"
    resource "aws_dynamodb_table" "orders" {
      name = "${local.prefix}-orders"
    }
"#};
const KEY_ID: &str = "1234abcd-12ab-34cd-56ef-1234567890ab";
const WARNINGS: [&str; 2] = [
    "warning unfinished-move orders",
    "warning unfinished-move shop",
];

fn key_row(address: &'static str, id: &str) -> (&'static str, Value) {
    let arn = format!("arn:aws:kms:eu-west-1:111122223333:key/{id}");
    (address, json!({ "arn": arn, "id": id }))
}

fn table_row() -> (&'static str, Value) {
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/shop-orders";
    let attributes = json!({ "arn": arn, "id": "shop-orders", "name": "shop-orders" });
    ("aws_dynamodb_table.orders", attributes)
}

/// The change deletes `old` from `shop`, and adds `new` to `orders`.
fn paste(old: &str, new: &str) -> Repository {
    let repository = Repository::new(&[("shop", old), ("orders", TOPIC)]);
    for stack in ["shop", "orders"] {
        let locals = formatdoc! {r#"
            locals {{
              prefix = "{stack}"
            }}
        "#};
        repository.write(&format!("{stack}/locals.tf"), locals);
    }
    repository.commit();
    repository.write("shop/main.tf", "");
    repository.write("orders/pasted.tf", new);
    repository
}

fn store_states(repository: &Repository, rows: &[(&str, Value)]) {
    repository.import_state("shop", rows);
    let topic = ("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }));
    repository.import_state("orders", &[topic]);
}

#[test]
fn an_equal_block_with_a_new_label_moves() {
    let repository = paste(KEY, &KEY.replace("main", "orders"));
    assert_eq!(repository.new_findings(), WARNINGS);
    store_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
    let text = repository.run("check --since=HEAD").out;
    assert!(text.contains("finish-move --since HEAD"), "{text}");
    assert_eq!(
        repository.run("affected --since=HEAD --order").code,
        Some(1)
    );
    assert!(
        repository
            .run("finish-move")
            .err
            .contains("add `--since HEAD`")
    );

    assert_eq!(
        repository.run("finish-move --since=HEAD --write").code,
        Some(0)
    );
    assert!(repository.read("orders/pasted.tf").contains(KEY_ID));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
#[ignore = "slow"]
fn an_intended_deletion_beside_an_unrelated_object_is_only_listed() {
    let other = KEY.replace("main", "logs").replace("orders", "logs");
    let empty = "resource \"aws_kms_key\" \"main\" {}\n";
    for (old, new) in [(KEY, &*other), (empty, &*empty.replace("main", "logs"))] {
        let repository = paste(old, new);
        assert_eq!(repository.new_findings(), NOTHING);
        store_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
        assert_eq!(repository.new_findings(), NOTHING);
        let messages = repository.run("check --since=HEAD").out;
        assert!(
            messages.contains("destroys `aws_kms_key.main`"),
            "{messages}"
        );
    }
}

#[test]
fn another_environment_without_a_state_is_no_destination() {
    let repository = Repository::new(&[("shop", KEY), ("orders", KEY)]);
    repository.import_state("shop", &[key_row("aws_kms_key.main", KEY_ID)]);
    repository.write("shop/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn a_block_beside_another_prefix_loses_its_data() {
    let repository = paste(TABLE, TABLE);
    assert_eq!(repository.new_findings(), WARNINGS);
    store_states(&repository, &[table_row()]);
    assert_eq!(repository.new_findings(), WARNINGS);
    let refused = repository.run("finish-move --since=HEAD --write");
    assert!(
        refused.err.contains("give it the values from the state"),
        "{refused:?}"
    );
    assert_eq!(repository.read("orders/pasted.tf"), TABLE);

    repository.edit("orders/pasted.tf", "${local.prefix}", "shop");
    assert_eq!(repository.run("finish-move --write").code, Some(0));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn equal_blocks_with_new_labels_are_not_mixed_up() {
    let keys = |labels: [&str; 2]| labels.map(|it| KEY.replace("main", it)).concat();
    let repository = paste(&keys(["a", "b"]), &keys(["c", "d"]));
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    store_states(
        &repository,
        &[
            key_row("aws_kms_key.a", KEY_ID),
            key_row("aws_kms_key.b", &other_id),
        ],
    );
    assert_eq!(repository.new_findings(), WARNINGS);
    let refused = repository.run("finish-move --since=HEAD");
    assert!(refused.err.contains("could get mixed up"), "{refused:?}");
}

#[test]
fn a_merge_without_a_state_names_the_missing_imports() {
    let repository = paste(KEY, KEY);
    repository.delete_directory("shop");
    assert_eq!(repository.new_findings(), [WARNINGS[0]]);
    assert_eq!(repository.run("finish-move --since=HEAD").code, Some(1));
    let import = formatdoc! {r#"
        import {{
          to = aws_kms_key.main
          id = "{KEY_ID}"
        }}
    "#};
    repository.write("orders/imports.tf", import);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn a_merge_with_a_stored_state_gets_its_imports() {
    let blocks = KEY.to_owned() + &TABLE.replace("${local.prefix}", "shop");
    let repository = paste(&blocks, &blocks);
    store_states(
        &repository,
        &[key_row("aws_kms_key.main", KEY_ID), table_row()],
    );
    repository.delete_directory("shop");
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
    let finished = repository.run("finish-move --write");
    assert_eq!(finished.out.matches("+import {").count(), 2, "{finished:?}");
    assert!(!finished.out.contains("removed"));

    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("refresh --force shop") && !text.contains("`removed`"),
        "{text}"
    );
    assert_eq!(repository.run("refresh --force shop").code, Some(0));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn a_new_import_is_checked_without_a_state() {
    let database = indoc! {r#"
        resource "aws_rds_cluster" "main" {
          cluster_identifier  = "shop"
          snapshot_identifier = "last"
        }
        import {
          to = aws_rds_cluster.main
          id = "shop"
        }
    "#};
    let repository = paste("", database);
    assert_eq!(repository.new_findings(), [WARNINGS[0]]);
    repository.commit();
    assert_eq!(repository.run("check").code, Some(0));
}

fn password(label: &str, parameter: &str) -> String {
    formatdoc! {r#"
        resource "random_password" "{label}" {{
          length = 32
        }}
        resource "aws_ssm_parameter" "{label}" {{
          name  = "{parameter}"
          value = random_password.{label}.result
        }}
    "#}
}

fn store_password(repository: &Repository) {
    let arn = "arn:aws:ssm:eu-west-1:111122223333:parameter/shop";
    let parameter = (
        "aws_ssm_parameter.old",
        json!({ "arn": arn, "name": "shop" }),
    );
    store_states(repository, &[parameter, ("random_password.old", json!({}))]);
}

#[test]
fn a_common_block_moves_only_with_its_user() {
    let repository = paste(&password("old", "shop"), &password("new", "other"));
    store_password(&repository);
    assert_eq!(repository.new_findings(), NOTHING);

    repository.write("module/main.tf", password("this", "shop"));
    repository.write(
        "orders/pasted.tf",
        indoc! {r#"
            module "m" {
              source = "../module"
            }
        "#},
    );
    assert_eq!(repository.new_findings(), WARNINGS);
    let refused = repository.run("finish-move --since=HEAD");
    assert!(
        refused.err.contains("`module.m.random_password.this`: "),
        "{refused:?}"
    );
}

#[test]
fn another_description_outweighs_a_common_label() {
    let repository = paste(KEY, &KEY.replace("orders", "search"));
    store_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("orders/pasted.tf", KEY.replace("true", "false"));
    assert_eq!(repository.new_findings(), WARNINGS);
}

#[test]
fn a_new_import_meets_a_deleted_key_whose_id_is_unknown() {
    let key = KEY.replace("main", "new").replace("orders", "search");
    let import = formatdoc! {r#"
        import {{
          to = aws_kms_key.new
          id = "{KEY_ID}"
        }}
    "#};
    let repository = paste(KEY, &(key + &import));
    assert_eq!(repository.new_findings(), WARNINGS);
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    store_states(&repository, &[key_row("aws_kms_key.main", &other_id)]);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn a_call_with_a_new_label_moves_before_its_module_is_installed() {
    let call = |label: &str| {
        formatdoc! {r#"
            module "{label}" {{
              source = "acme/kms/aws"
              name = "x"
            }}
        "#}
    };
    let repository = paste(&call("old"), &call("new"));
    let (_, attributes) = key_row("", KEY_ID);
    let state = json!({ "version": 4, "serial": 1, "lineage": "shop", "resources": [{
        "module": "module.old", "mode": "managed", "type": "aws_kms_key", "name": "this",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": attributes }],
    }] });
    repository.write("shop.json", state.to_string());
    repository.run("import-state shop shop.json");
    assert_eq!(repository.new_findings(), WARNINGS);
}

#[test]
fn a_description_shows_a_move_with_a_new_label_and_an_edit() {
    let tagged = KEY.replace(
        r#"description         = "orders""#,
        r#"tags = merge({}, { Name = "orders" })"#,
    );
    for old in [KEY, &tagged] {
        let repository = paste(old, &old.replace("main", "new").replace("true", "false"));
        assert_eq!(repository.new_findings(), WARNINGS);
        store_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
        assert!(
            repository
                .run("finish-move --since=HEAD")
                .out
                .contains(KEY_ID)
        );
    }
}

#[test]
fn another_name_or_account_is_no_merge() {
    let call = |name: &str| {
        formatdoc! {r#"
            module "t" {{
              source = "../modules/t"
              name = "{name}"
            }}
        "#}
    };
    let repository = Repository::new(&[("shop", &call("scratch")), ("orders", TOPIC)]);
    let table = TABLE.replace("local.prefix", "var.name");
    repository.write(
        "modules/t/main.tf",
        format!("variable \"name\" {{}}\n{table}{KEY}"),
    );
    repository.commit();
    repository.delete_directory("shop");
    repository.write("orders/pasted.tf", call("sales"));
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("orders/pasted.tf", call("scratch"));
    assert_eq!(repository.new_findings(), [WARNINGS[0]]);
    repository.edit("orders/setup.tf", "1111", "4444");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn each_environment_has_its_own_merge() {
    let (repository, environments) = (Repository::new(&[]), ["dev", "prod", "stage"]);
    for name in environments {
        repository.add_stack(&format!("{name}/old"), KEY);
        repository.add_stack(&format!("{name}/new"), &TOPIC.replace("sales", name));
    }
    repository.commit();
    for name in environments {
        repository.delete_directory(&format!("{name}/old"));
        repository.write(&format!("{name}/new/pasted.tf"), KEY);
    }
    assert_eq!(repository.new_findings().len(), environments.len());
    let text = repository.run("check --since=HEAD").out;
    for name in environments {
        let title = format!(
            "`{name}/new` recreates this key, which belongs to the deleted stack `{name}/old`"
        );
        assert!(text.contains(&title), "{text}");
    }
}

#[test]
fn a_common_label_with_another_name_is_no_move() {
    let pool = indoc! {r#"
        resource "aws_cognito_user_pool" "this" {
          name = "customers"
        }
    "#};
    assert_eq!(paste(pool, pool).new_findings(), WARNINGS);
    let findings = paste(pool, &pool.replace("customers", "staff")).new_findings();
    assert!(
        findings.iter().all(|it| it.starts_with("information")),
        "{findings:?}"
    );
}
