//! Tests for recognizing that a resource moved to another stack when its two blocks don't spell out
//! the same ID. The cloud may generate the ID (a KMS key, a Cognito user pool), the block may have
//! been renamed or edited, or the source stack may have been deleted, which we call a *merge*.
//!
//! In most tests, a block moves from stack `shop` to stack `orders`. That is reported as
//! `unfinished-move` until `finish-move` has written the `import` and `removed` blocks. One test
//! covers the other cause of that finding: an import that would replace its object.
//!
//! Every stack is in the AWS account `111122223333`, which is set in its `setup.tf`. `TOPIC`
//! declares an unrelated SNS topic. `new_findings` runs `check --since=HEAD`, and lists its
//! findings as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

const KMS_KEY: &str = indoc! {r#"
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
/// The finding in the destination stack, which is the only one if the source stack was deleted.
const IN_DESTINATION: &str = "warning unfinished-move orders";
/// The findings for a move, in the destination and in the source stack.
const UNFINISHED_MOVE: [&str; 2] = [IN_DESTINATION, "warning unfinished-move shop"];

/// Returns the state entry for a KMS key: its address and its attributes.
fn key_in_state(address: &'static str, id: &str) -> (&'static str, Value) {
    let arn = format!("arn:aws:kms:eu-west-1:111122223333:key/{id}");
    (address, json!({ "arn": arn, "id": id }))
}

/// Returns the state entry for the table as stack `shop` created it.
fn table_in_state() -> (&'static str, Value) {
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/shop-orders";
    let attributes = json!({ "arn": arn, "id": "shop-orders", "name": "shop-orders" });
    ("aws_dynamodb_table.orders", attributes)
}

/// Returns a repository whose uncommitted change deletes `old` from `shop` and adds `new` to
/// `orders`. Each stack sets `local.prefix` to its own name.
fn cut_and_paste(old: &str, new: &str) -> Repository {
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

/// Caches a state with `resources` for `shop`, and one with an unrelated topic for `orders`.
fn import_states(repository: &Repository, resources: &[(&str, Value)]) {
    repository.import_state("shop", resources);
    let topic = ("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }));
    repository.import_state("orders", &[topic]);
}

#[test]
fn block_moved_to_another_stack_under_a_new_resource_name_is_an_unfinished_move() {
    // The pasted block is `aws_kms_key.orders` instead of `aws_kms_key.main`.
    let repository = cut_and_paste(KMS_KEY, &KMS_KEY.replace("main", "orders"));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    import_states(&repository, &[key_in_state("aws_kms_key.main", KEY_ID)]);
    let text = repository.run("check --since=HEAD").out;
    assert!(text.contains("finish-move --since HEAD"), "{text}");
    // `affected --order` fails too while the move is unfinished.
    assert_eq!(
        repository.run("affected --since=HEAD --order").code,
        Some(1)
    );
    // Without the base revision, the old block's arguments are unknown, so the move isn't found.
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
fn deleting_a_kms_key_and_adding_an_unrelated_one_to_another_stack_is_not_a_move() {
    // This key has `logs` as both its resource name and its description.
    let other = KMS_KEY.replace("main", "logs").replace("orders", "logs");
    let empty = "resource \"aws_kms_key\" \"main\" {}\n";
    // The keys have different descriptions, or no arguments that could show them to be the same.
    for (old, new) in [(KMS_KEY, &*other), (empty, &*empty.replace("main", "logs"))] {
        let repository = cut_and_paste(old, new);
        assert_eq!(repository.new_findings(), NOTHING);
        import_states(&repository, &[key_in_state("aws_kms_key.main", KEY_ID)]);
        assert_eq!(repository.new_findings(), NOTHING);
        let messages = repository.run("check --since=HEAD").out;
        assert!(
            messages.contains("destroys `aws_kms_key.main`"),
            "{messages}"
        );
    }
}

#[test]
fn deleting_a_block_is_not_a_move_if_the_other_stack_already_had_an_identical_one() {
    let repository = Repository::new(&[("shop", KMS_KEY), ("orders", KMS_KEY)]);
    repository.import_state("shop", &[key_in_state("aws_kms_key.main", KEY_ID)]);
    repository.write("shop/main.tf", "");
    let report = repository.run("check --since=HEAD --exclude=data-loss");
    assert_eq!(report.code, Some(0));
}

#[test]
fn finish_move_refuses_a_table_whose_name_changes_in_the_new_stack() {
    // The same block names the table `shop-orders` in one stack and `orders-orders` in the other.
    let repository = cut_and_paste(TABLE, TABLE);
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    import_states(&repository, &[table_in_state()]);
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    let refused = repository.run("finish-move --since=HEAD --write");
    assert!(
        refused.err.contains("give it the values from the state"),
        "{refused:?}"
    );
    assert_eq!(repository.read("orders/pasted.tf"), TABLE);

    // Restoring the name `shop-orders` lets the move finish. The block now matches the table in the
    // cached state, so `--since` isn't needed.
    repository.edit("orders/pasted.tf", "${local.prefix}", "shop");
    assert_eq!(repository.run("finish-move --write").code, Some(0));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn finish_move_refuses_identical_renamed_blocks_that_could_be_mixed_up() {
    let keys = |labels: [&str; 2]| labels.map(|it| KMS_KEY.replace("main", it)).concat();
    let repository = cut_and_paste(&keys(["a", "b"]), &keys(["c", "d"]));
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    import_states(
        &repository,
        &[
            key_in_state("aws_kms_key.a", KEY_ID),
            key_in_state("aws_kms_key.b", &other_id),
        ],
    );
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    let refused = repository.run("finish-move --since=HEAD");
    assert!(refused.err.contains("could get mixed up"), "{refused:?}");
}

#[test]
fn merging_stacks_without_state_warns_until_the_import_is_added() {
    let repository = cut_and_paste(KMS_KEY, KMS_KEY);
    repository.delete_directory("shop");
    assert_eq!(repository.new_findings(), [IN_DESTINATION]);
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
    let blocks = KMS_KEY.to_owned() + &TABLE.replace("${local.prefix}", "shop");
    let repository = cut_and_paste(&blocks, &blocks);
    import_states(
        &repository,
        &[key_in_state("aws_kms_key.main", KEY_ID), table_in_state()],
    );
    repository.delete_directory("shop");
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
    // The blocks kept their addresses, so the cached state identifies them without `--since`.
    let finished = repository.run("finish-move --write");
    assert_eq!(finished.out.matches("+import {").count(), 2, "{finished:?}");
    assert!(!finished.out.contains("removed"), "{finished:?}");

    // The deleted stack has no code to put a `removed` block in, so the advice is to drop its
    // cached state instead.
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
    // An import can't read `snapshot_identifier`, so the apply would see it as new and replace the
    // cluster.
    let repository = Repository::new(&[("orders", TOPIC)]);
    repository.write("orders/database.tf", database);
    assert_eq!(repository.new_findings(), [IN_DESTINATION]);
    // Without `--since` or state, the import may have been applied long ago.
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

/// Caches a state for `shop` that contains the resources of `password("old", "shop")`.
fn import_password_state(repository: &Repository) {
    let arn = "arn:aws:ssm:eu-west-1:111122223333:parameter/shop";
    let parameter = (
        "aws_ssm_parameter.old",
        json!({ "arn": arn, "name": "shop" }),
    );
    import_states(repository, &[parameter, ("random_password.old", json!({}))]);
}

#[test]
fn random_password_is_treated_as_moved_only_if_the_resource_using_it_moves_too() {
    // Any two passwords look alike, and the new one is stored in a different parameter.
    let repository = cut_and_paste(&password("old", "shop"), &password("new", "other"));
    import_password_state(&repository);
    assert_eq!(repository.new_findings(), NOTHING);

    // Here the parameter `shop` moves too, into a module, which identifies its password.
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
    // `finish-move` refuses, because an `import` block would put the password in the source code.
    let refused = repository.run("finish-move --since=HEAD");
    let reason = "`module.m.random_password.this`: the import ID is the secret itself";
    assert!(refused.err.contains(reason), "{refused:?}");
}

#[test]
fn kms_key_pasted_into_another_stack_is_a_move_unless_its_description_changes() {
    let repository = cut_and_paste(KMS_KEY, &KMS_KEY.replace("orders", "search"));
    import_states(&repository, &[key_in_state("aws_kms_key.main", KEY_ID)]);
    assert_eq!(repository.new_findings(), NOTHING);
    // Key rotation doesn't identify a key, so changing only that is still a move.
    repository.write("orders/pasted.tf", KMS_KEY.replace("true", "false"));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
}

#[test]
fn deleting_a_kms_key_and_importing_one_in_another_stack_is_a_move_unless_their_ids_differ() {
    // The new key has another resource name and description, so only the `import` block suggests a
    // move.
    let key = KMS_KEY.replace("main", "new").replace("orders", "search");
    let import = formatdoc! {r#"
        import {{
          to = aws_kms_key.new
          id = "{KEY_ID}"
        }}
    "#};
    let repository = cut_and_paste(KMS_KEY, &(key + &import));
    assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
    // The state reveals that the deleted key isn't the imported one.
    let other_id = KEY_ID.replace("1234abcd", "ffffffff");
    import_states(&repository, &[key_in_state("aws_kms_key.main", &other_id)]);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn renamed_module_call_moved_to_another_stack_is_recognized_without_downloading_the_module() {
    let call = |label: &str| {
        formatdoc! {r#"
            module "{label}" {{
              source = "acme/kms/aws"
              name = "x"
            }}
        "#}
    };
    let repository = cut_and_paste(&call("old"), &call("new"));
    // The module isn't downloaded, so only the state shows that `module.old` contains a key.
    let (_, attributes) = key_in_state("", KEY_ID);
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
fn move_of_a_renamed_and_edited_kms_key_is_recognized_by_its_description_or_name_tag() {
    // This key has a `Name` tag instead of a description.
    let tagged = KMS_KEY.replace(
        r#"description         = "orders""#,
        r#"tags = merge({}, { Name = "orders" })"#,
    );
    for old in [KMS_KEY, &tagged] {
        // The pasted block has a new resource name, and turns key rotation off.
        let repository = cut_and_paste(old, &old.replace("main", "new").replace("true", "false"));
        assert_eq!(repository.new_findings(), UNFINISHED_MOVE);
        import_states(&repository, &[key_in_state("aws_kms_key.main", KEY_ID)]);
        assert!(
            repository
                .run("finish-move --since=HEAD")
                .out
                .contains(KEY_ID)
        );
    }
}

#[test]
fn module_call_from_a_deleted_stack_is_a_move_only_with_the_same_name_input_and_aws_account() {
    let call = |name: &str| {
        formatdoc! {r#"
            module "t" {{
              source = "../modules/t"
              name = "{name}"
            }}
        "#}
    };
    let repository = Repository::new(&[("shop", &call("scratch")), ("orders", TOPIC)]);
    // The module contains a KMS key and the table `${var.name}-orders`.
    let table = TABLE.replace("local.prefix", "var.name");
    repository.write(
        "modules/t/main.tf",
        format!("variable \"name\" {{}}\n{table}{KMS_KEY}"),
    );
    repository.commit();
    repository.delete_directory("shop");
    // The pasted call first passes another name, and then the original one.
    repository.write("orders/pasted.tf", call("sales"));
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("orders/pasted.tf", call("scratch"));
    assert_eq!(repository.new_findings(), [IN_DESTINATION]);
    // Put `orders` in the account `444422223333`.
    repository.edit("orders/setup.tf", "1111", "4444");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn merging_stacks_in_every_environment_reports_each_move_within_its_own_environment() {
    let (repository, environments) = (Repository::new(&[]), ["dev", "prod", "stage"]);
    for name in environments {
        repository.add_stack(&format!("{name}/old"), KMS_KEY);
        repository.add_stack(&format!("{name}/new"), &TOPIC.replace("sales", name));
    }
    repository.commit();
    for name in environments {
        // Merge `old` into `new`. The key's block is identical in all three environments.
        repository.delete_directory(&format!("{name}/old"));
        repository.write(&format!("{name}/new/pasted.tf"), KMS_KEY);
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
fn cognito_user_pool_pasted_into_another_stack_is_a_move_unless_the_pool_name_changes() {
    let pool = indoc! {r#"
        resource "aws_cognito_user_pool" "this" {
          name = "customers"
        }
    "#};
    // The pool's ID is generated, so its name is what shows that it's the same pool.
    assert_eq!(cut_and_paste(pool, pool).new_findings(), UNFINISHED_MOVE);
    // With another name, one pool is deleted and an unrelated one added, which is at most a note.
    let findings = cut_and_paste(pool, &pool.replace("customers", "staff")).new_findings();
    assert!(
        findings.iter().all(|it| it.starts_with("information")),
        "{findings:?}"
    );
}
