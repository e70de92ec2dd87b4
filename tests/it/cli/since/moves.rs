//! Tests for moving a resource between stacks, where a single change cuts a block from `shop` and
//! pastes it into `orders`. The move is unfinished until `orders` has an `import` block and `shop`
//! has a `removed` block, which `finish-move` can write.
//!
//! `Repository::new` puts every stack in the AWS account `111122223333`, which is set in its
//! `setup.tf`. Findings are listed as `SEVERITY CODE STACK`. Exit code 1 means that a command
//! failed or refused.

use indoc::indoc;

use super::*;

const TABLE: &str = indoc! {r#"
    resource "aws_dynamodb_table" "orders" {
      name = "orders"
    }
"#};
const KMS_KEY: &str = "resource \"aws_kms_key\" \"main\" {}\n";

/// Commits `blocks` in stack `shop`, then moves them to `orders/pasted.tf` without committing.
/// Stack `orders` also has an unrelated bucket and topic.
fn cut_and_paste(blocks: &str) -> Repository {
    let repository = Repository::new(&[("shop", blocks), ("orders", &format!("{BUCKET}{TOPIC}"))]);
    repository.write("shop/main.tf", "");
    repository.write("orders/pasted.tf", blocks);
    repository
}

/// Caches a state with the table and the `extra` resources for `shop`, and an empty one for
/// `orders`.
fn import_states(repository: &Repository, extra: &[(&str, Value)]) {
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
    let table = (
        "aws_dynamodb_table.orders",
        json!({ "arn": arn, "id": "orders", "name": "orders" }),
    );
    repository.import_state("shop", &[&[table], extra].concat());
    repository.import_state("orders", &[]);
}

#[test]
fn move_between_stacks_is_reported_without_state_but_needs_state_to_be_finished() {
    let expected = [
        "warning unfinished-move orders",
        "warning unfinished-move shop",
    ];
    for blocks in [TABLE, KMS_KEY] {
        let repository = cut_and_paste(blocks);
        assert_eq!(repository.new_findings(), expected, "{blocks}");
        let text = repository.run("check --since=main shop").out;
        assert!(
            text.contains("come from the state of stack `shop`"),
            "{text}"
        );
        // In another account, the pasted block is a different object, so nothing moves.
        repository.edit("orders/setup.tf", "111122223333", "444455556666");
        assert_eq!(repository.new_findings(), NOTHING, "{blocks}");
    }
}

#[test]
fn block_that_already_existed_in_the_other_stack_is_not_a_move() {
    let repository = Repository::new(&[("shop", KMS_KEY), ("orders", KMS_KEY)]);
    repository.write("shop/main.tf", "");
    repository.write("orders/more.tf", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn check_and_affected_fail_until_finish_move_writes_the_import_and_removed_blocks() {
    let repository = cut_and_paste(TABLE);
    import_states(&repository, &[]);
    let apply_order = "affected --since=main --order";
    let commands = [
        "check --fix",
        "check shop",
        "check --since=main shop",
        apply_order,
    ];
    let exit_codes = || commands.map(|command| repository.run(command).code);
    // Without `--write`, this only prints a diff. Not even `check --fix` writes the blocks.
    let preview = repository.run("finish-move");
    assert!(
        preview.out.contains("+++ b/orders/pasted.tf\n") && preview.out.contains("+removed {"),
        "{preview:?}"
    );
    assert_eq!(exit_codes(), [Some(1); 4]);
    assert_eq!(repository.read("orders/pasted.tf"), TABLE);

    assert_eq!(repository.run("finish-move shop --write").out, preview.out);
    assert_eq!(exit_codes(), [Some(0); 4]);
    // `orders` has to import the table before `shop` forgets it.
    assert_eq!(repository.run(apply_order).out, "orders\nshop\n");
    assert_eq!(repository.run("finish-move --write").out, "");
}

#[test]
fn finish_move_writes_nothing_if_one_of_the_moves_is_refused() {
    let repository = cut_and_paste(TABLE);
    // An access key also moves, from `shop` to `keys`. That is refused, because an import would
    // lose its secret.
    repository.add_stack("keys", r#"resource "aws_iam_access_key" "ci" {}"#);
    repository.import_state("keys", &[]);
    import_states(
        &repository,
        &[("aws_iam_access_key.ci", json!({ "id": "ci" }))],
    );
    repository.commit();
    let refused = repository.run("finish-move --write");
    assert_eq!(refused.code, Some(1));
    assert!(
        refused.err.contains("`aws_iam_access_key.ci`: "),
        "{refused:?}"
    );
    assert_eq!(repository.git("status --short"), "");
    // Naming a stack finishes only its own move.
    assert_eq!(repository.run("finish-move orders --write").code, Some(0));
    assert!(repository.read("orders/pasted.tf").contains("import {"));
}

#[test]
fn finish_move_warns_that_a_table_pasted_under_another_name_will_still_be_destroyed() {
    // The pasted table is named `sales`, so it doesn't take over the table `orders` in the state.
    let repository = cut_and_paste(&TABLE.replace("= \"orders", "= \"sales"));
    import_states(&repository, &[]);
    let messages = repository.run("finish-move").err;
    assert!(
        messages.contains("still destroys `aws_dynamodb_table.orders` in stack `shop`"),
        "{messages}"
    );
}

#[test]
fn baseline_for_an_unfinished_move_does_not_cover_a_second_moved_resource() {
    let repository = cut_and_paste(TABLE);
    import_states(&repository, &[]);
    repository.run("check --write-baseline known.json");
    assert_eq!(repository.run("check --baseline known.json").code, Some(0));
    // The state of `shop` now also contains a bucket that only `orders` declares.
    import_states(
        &repository,
        &[(
            "aws_s3_bucket.logs",
            json!({ "arn": "arn:aws:s3:::shop-logs" }),
        )],
    );
    assert_eq!(
        repository.run("check --baseline known.json shop").code,
        Some(1)
    );
}

#[test]
fn move_with_a_handwritten_import_only_asks_for_a_removed_block() {
    let repository = cut_and_paste(indoc! {r#"
        resource "helm_release" "web" {
          name = "web"
        }
    "#});
    let help = "in stack `shop`, use a `removed` block with `lifecycle { destroy = false }`";
    // Until there is an `import` block, a `removed` block alone would be the wrong advice.
    assert!(!repository.run("check --since=HEAD").out.contains(help));

    let import = indoc! {r#"
        import {
          to = helm_release.web
          id = "default/web"
        }
    "#};
    repository.write("orders/import.tf", import);
    let text = repository.run("check --since=HEAD").out;
    assert!(text.contains(help), "{text}");

    let removed = indoc! {"
        removed {
          from = helm_release.web
          lifecycle { destroy = false }
        }
    "};
    repository.write("shop/main.tf", removed);
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn renamed_module_suggests_a_moved_block_and_deleted_module_a_removed_block() {
    let repository =
        Repository::new(&[("shop", "module \"old\" { source = \"../modules/data\" }\n")]);
    repository.write("modules/data/main.tf", [TABLE, BUCKET].concat());
    repository.commit();
    repository.edit("shop/main.tf", "old", "new");
    let text = repository.run("check --since=HEAD").out;
    assert!(text.contains("from `module.old` to `module.new`"), "{text}");

    repository.write("shop/main.tf", "");
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("a `removed` block") && !text.contains("`moved`"),
        "{text}"
    );
}
