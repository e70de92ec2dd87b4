//! Tests for moves between stacks that can only be recognized from the base revision's source,
//! because the resource was renamed, its name has a new prefix, or its stack was deleted. Blocks
//! move from `shop` to `orders`. A *merge* is a move that also deletes the source stack.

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
/// The findings for a move, in the destination and in the source stack.
const UNFINISHED_MOVE: [&str; 2] = [
    "warning unfinished-move orders",
    "warning unfinished-move shop",
];

/// Returns the state entry for a KMS key.
fn key_row(address: &'static str, id: &str) -> (&'static str, Value) {
    let arn = format!("arn:aws:kms:eu-west-1:111122223333:key/{id}");
    (address, json!({ "arn": arn, "id": id }))
}

/// Returns the state entry for the table as stack `shop` created it.
fn table_row() -> (&'static str, Value) {
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/shop-orders";
    let attributes = json!({ "arn": arn, "id": "shop-orders", "name": "shop-orders" });
    ("aws_dynamodb_table.orders", attributes)
}

/// Returns a repository whose uncommitted change deletes `old` from `shop` and adds `new` to
/// `orders`. Each stack sets `local.prefix` to its own name.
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

/// Caches a state with `rows` for `shop`, and one with an unrelated topic for `orders`.
fn import_states(repository: &Repository, rows: &[(&str, Value)]) {
    repository.import_state("shop", rows);
    let topic = ("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }));
    repository.import_state("orders", &[topic]);
}

#[test]
fn identical_block_with_a_new_resource_name_is_recognized_as_a_move() {
    let repository = paste(KEY, &KEY.replace("main", "orders"));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    import_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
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
fn deletion_next_to_an_unrelated_new_key_is_listed_but_not_reported_as_a_move() {
    let other = KEY.replace("main", "logs").replace("orders", "logs");
    let empty = "resource \"aws_kms_key\" \"main\" {}\n";
    for (old, new) in [(KEY, &*other), (empty, &*empty.replace("main", "logs"))] {
        let repository = paste(old, new);
        assert_eq!(repository.new_findings(), NOTHING);
        import_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
        assert_eq!(repository.new_findings(), NOTHING);
        let messages = repository.run("check --since=HEAD").out;
        assert!(
            messages.contains("destroys `aws_kms_key.main`"),
            "{messages}"
        );
    }
}

#[test]
fn existing_block_in_another_environment_is_not_the_destination_of_a_move() {
    let repository = Repository::new(&[("shop", KEY), ("orders", KEY)]);
    repository.import_state("shop", &[key_row("aws_kms_key.main", KEY_ID)]);
    repository.write("shop/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn finish_move_refuses_a_table_whose_name_changes_in_the_new_stack() {
    let repository = paste(TABLE, TABLE);
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    import_states(&repository, &[table_row()]);
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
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
fn finish_move_refuses_identical_renamed_blocks_that_could_be_mixed_up() {
    let keys = |labels: [&str; 2]| labels.map(|it| KEY.replace("main", it)).concat();
    let repository = paste(&keys(["a", "b"]), &keys(["c", "d"]));
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    import_states(
        &repository,
        &[
            key_row("aws_kms_key.a", KEY_ID),
            key_row("aws_kms_key.b", &other_id),
        ],
    );
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    let refused = repository.run("finish-move --since=HEAD");
    assert!(refused.err.contains("could get mixed up"), "{refused:?}");
}

#[test]
fn merging_stacks_without_state_warns_until_the_import_is_added() {
    let repository = paste(KEY, KEY);
    repository.delete_directory("shop");
    assert_eq!(repository.new_findings(), [UNFINISHED_MOVE[0]]);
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
fn finish_move_writes_the_imports_for_merged_stacks_from_cached_state() {
    let blocks = KEY.to_owned() + &TABLE.replace("${local.prefix}", "shop");
    let repository = paste(&blocks, &blocks);
    import_states(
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
fn new_import_that_would_replace_the_object_is_reported_without_state() {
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
    assert_eq!(repository.new_findings(), [UNFINISHED_MOVE[0]]);
    repository.commit();
    assert_eq!(repository.run("check").code, Some(0));
}

/// Returns a random password and an SSM parameter that stores it, both with the resource name
/// `label`.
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

fn import_password_state(repository: &Repository) {
    let arn = "arn:aws:ssm:eu-west-1:111122223333:parameter/shop";
    let parameter = (
        "aws_ssm_parameter.old",
        json!({ "arn": arn, "name": "shop" }),
    );
    import_states(repository, &[parameter, ("random_password.old", json!({}))]);
}

#[test]
fn generic_random_password_is_a_move_only_if_the_resource_using_it_moves_too() {
    let repository = paste(&password("old", "shop"), &password("new", "other"));
    import_password_state(&repository);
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
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    let refused = repository.run("finish-move --since=HEAD");
    assert!(
        refused.err.contains("`module.m.random_password.this`: "),
        "{refused:?}"
    );
}

#[test]
fn key_with_the_same_resource_name_but_another_description_is_not_a_move() {
    let repository = paste(KEY, &KEY.replace("orders", "search"));
    import_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("orders/pasted.tf", KEY.replace("true", "false"));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
}

#[test]
fn new_import_is_matched_with_a_deleted_key_unless_state_shows_another_id() {
    let key = KEY.replace("main", "new").replace("orders", "search");
    let import = formatdoc! {r#"
        import {{
          to = aws_kms_key.new
          id = "{KEY_ID}"
        }}
    "#};
    let repository = paste(KEY, &(key + &import));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    import_states(&repository, &[key_row("aws_kms_key.main", &other_id)]);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn renamed_module_call_is_recognized_as_a_move_before_the_module_is_installed() {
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
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
}

#[test]
fn matching_description_or_name_tag_identifies_a_renamed_and_edited_move() {
    let tagged = KEY.replace(
        r#"description         = "orders""#,
        r#"tags = merge({}, { Name = "orders" })"#,
    );
    for old in [KEY, &tagged] {
        let repository = paste(old, &old.replace("main", "new").replace("true", "false"));
        assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
        import_states(&repository, &[key_row("aws_kms_key.main", KEY_ID)]);
        assert!(
            repository
                .run("finish-move --since=HEAD")
                .out
                .contains(KEY_ID)
        );
    }
}

#[test]
fn module_call_with_another_name_or_account_is_not_a_merge_of_stacks() {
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
    assert_eq!(repository.new_findings(), [UNFINISHED_MOVE[0]]);
    repository.edit("orders/setup.tf", "1111", "4444");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn merged_stacks_are_matched_within_each_environment() {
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
fn generic_resource_name_with_a_different_object_name_is_not_a_move() {
    let pool = indoc! {r#"
        resource "aws_cognito_user_pool" "this" {
          name = "customers"
        }
    "#};
    assert_eq!(paste(pool, pool).new_findings(), UNFINISHED_MOVE);
    let findings = paste(pool, &pool.replace("customers", "staff")).new_findings();
    assert!(
        findings.iter().all(|it| it.starts_with("information")),
        "{findings:?}"
    );
}
