//! Tests the "Finish the move" fix, which adds `removed` blocks to the old stack and `import`
//! blocks to the new one.
//!
//! `stack(name, blocks, rows)` builds a stack in AWS account 111122223333, where each *row* is a
//! resource in its state: an address followed by attributes. `pasted(blocks, rows)` builds stack
//! `a` with only the rows and stack `b` with only the blocks, as after a cut and paste. Constants
//! such as `KEY` and `KEY_ROW` are a resource's block and its row. `forget` returns a `removed`
//! block that keeps the object. `#- path` starts another file, and `a@prod` is stack `a` in the
//! Terraform workspace `prod`.

use std::collections::BTreeSet;

use gantrycd_analysis::stack_moves;
use gantrycd_checks as checks;
use gantrycd_checks::{Finding, Severity};
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

use super::{
    AWS, KEY, KEY_ROW, TABLE, TABLE_ROW, VPC, VPC_ROWS, assert_findings, forget, import, pasted,
    stack, summarize,
};

/// Applies the fix, which must be the only one that the findings offer, and returns the text of the
/// edited files. Asserts that only notes about the apply order remain afterwards, with both Windows
/// and Unix line endings.
#[track_caller]
pub(super) fn finish(text: &str) -> String {
    let mut written = String::new();
    for fixture in [Fixture::windows(text), Fixture::new(text)] {
        let snapshot = fixture.snapshot();
        let findings = run_without_data_loss(&snapshot, &Default::default());
        // Every finding must offer the same single fix.
        let mut fixes = Vec::from_iter(findings.iter().map(|it| it.fixes(&snapshot)));
        fixes.dedup();
        let refusal = finish_first_move(&snapshot).err();
        assert!(
            fixes.len() == 1 && fixes[0].len() == 1,
            "{refusal:?} {:#?}",
            summarize(&findings)
        );
        let fix = &fixes[0][0];
        // Only safe fixes are applied without asking, and this one needs a review.
        assert!(!fix.is_safe);
        written.clear();
        for path in BTreeSet::from_iter(fix.edits.iter().map(|it| &it.location.path)) {
            let edits = fix.edits.iter().filter(|it| it.location.path == *path);
            let new = gantrycd_support::fixture::apply_edits(path, &Vec::from_iter(edits.cloned()));
            std::fs::write(path, &new).unwrap();
            written += &new;
        }
        let after = run_without_data_loss(&fixture.snapshot(), &Default::default());
        let is_apply_order_note = |it: &Finding| {
            it.severity == Severity::Information && it.text.title.contains("first: it imports")
        };
        assert!(
            !after.is_empty() && after.iter().all(is_apply_order_note),
            "{:#?}\n{written}",
            summarize(&after)
        );
    }
    written
}

/// Asserts that the move is reported without a fix, for a reason that contains `cause`.
#[track_caller]
pub(super) fn assert_refused(text: &str, cause: &str) {
    let fixture = Fixture::new(text);
    let snapshot = fixture.snapshot();
    let result = finish_first_move(&snapshot);
    let refusal = result
        .err()
        .expect("the fix should be refused")
        .describe()
        .to_string();
    assert!(refusal.contains(cause), "{refusal}");
    let findings = run_without_data_loss(&snapshot, &Default::default());
    let mut moves = findings
        .iter()
        .filter(|it| it.code == "unfinished-move")
        .peekable();
    assert!(moves.peek().is_some() && moves.all(|it| it.fixes(&snapshot).is_empty()));
}

/// Returns the fix for the first move and the snapshot after applying it, or the reason why there
/// is no fix.
pub(super) fn finish_first_move(
    snapshot: &gantrycd_analysis::Snapshot,
) -> Result<(checks::Fix, gantrycd_analysis::Snapshot), checks::internals::MoveRefusal> {
    let moves = [checks::DirectoryMove::new(
        snapshot,
        &stack_moves(snapshot)[0],
    )];
    let (mut fixes, after) = checks::finish_together(snapshot, &moves)?.unwrap();
    Ok((fixes.remove(0), after))
}

#[test]
fn fix_writes_only_the_removed_and_import_blocks_that_are_missing() {
    let (removed, imported) = (
        forget("aws_dynamodb_table.orders"),
        import("aws_dynamodb_table.orders", "orders"),
    );
    // The table's move starts with neither block, with only `removed`, or with both. The VPC's
    // always needs both.
    for (in_a, in_b) in [("", ""), (&*removed, ""), (&*removed, &*imported)] {
        let written = finish(
            &(stack("a", &[in_a], &[TABLE_ROW, VPC_ROWS]) + &stack("b", &[TABLE, VPC, in_b], &[])),
        );
        for block in [
            &removed,
            &imported,
            &forget("aws_vpc.main"),
            &import("aws_route_table.main", "rtb-0123456789abcdef0"),
        ] {
            assert_eq!(written.matches(block).count(), 1, "{written}");
        }
    }
}

#[test]
fn module_call_is_moved_as_a_whole_even_under_a_new_name() {
    let rows = [TABLE_ROW, KEY_ROW]
        .map(|row| format!("module.db.{row}"))
        .join("\n");
    let text = pasted(&[r#"module "orders" { source = "../m" }"#], &[&rows]);
    let written = finish(&format!("{text}#- m/main.tf\n{TABLE}\n{KEY}\n"));
    assert!(
        written.contains(&forget("module.db"))
            && written.contains("to = module.orders.aws_kms_key.main")
    );
    // The module no longer declares the key, so neither stack would manage it.
    assert_refused(
        &format!("{text}#- m/main.tf\n{TABLE}\n"),
        "`module.db.aws_kms_key.main`: stack `a` would forget it too",
    );
    // If the module isn't installed, the move is still reported, but can't be fixed.
    let text = pasted(&[r#"module "db" { source = "acme/db/aws" }"#], &[&rows]);
    assert_refused(
        &text,
        "`module.db` is not installed; run `gantrycd-ls refresh --modules b`",
    );
    assert_findings(&text, &["warning in a", "warning in b"]);
}

#[test]
fn moving_a_resource_back_deletes_its_old_removed_block() {
    let (table, other) = (forget("aws_dynamodb_table.orders"), forget("aws_vpc.old"));
    let old_import = import("aws_dynamodb_table.orders", "orders");
    let text =
        stack("a", &[&old_import], &[TABLE_ROW]) + &stack("b", &[&table, &other, TABLE], &[]);
    let written = finish(&text);
    // Each `main.tf` starts with a provider block, and the one in `b` comes last.
    let (_, in_b) = written.rsplit_once("provider").unwrap();
    assert!(!in_b.contains(&table) && in_b.contains(&other), "{written}");
    // The old `import` block is deleted from `a`, and an identical one is added to `b`.
    assert_eq!(written.matches(&old_import).count(), 1, "{written}");

    // Likewise, the `removed` block for a module is deleted from `b` and added to `a`.
    let (call, row) = (
        r#"module "db" { source = "../m" }"#,
        format!("module.db.{TABLE_ROW}"),
    );
    let text = pasted(&[call, &forget("module.db")], &[&row]);
    let written = finish(&format!("{text}#- m/main.tf\n{TABLE}\n"));
    assert_eq!(
        written.matches(&forget("module.db")).count(),
        1,
        "{written}"
    );
}

#[test]
fn fix_is_refused_if_the_new_address_is_the_source_of_a_moved_block() {
    let moved = indoc! {"
        moved {
          from = aws_dynamodb_table.orders
          to = aws_dynamodb_table.gone
        }"};
    let blocks = [TABLE, moved, &forget("aws_dynamodb_table.gone")];
    assert_refused(
        &pasted(&blocks, &[TABLE_ROW]),
        "a `moved` block in stack `b` has this address as its `from`",
    );
}

/// A `removed` block can't refer to a single instance, so the instance first needs an address of
/// its own.
#[test]
fn fix_gives_a_for_each_instance_its_own_address_so_that_a_removed_block_can_name_it() {
    let left_in_a = indoc! {r#"
        resource "aws_dynamodb_table" "all" {
          for_each = toset(["sales"])
          name = each.key
        }"#};
    // The state has the instances `all["orders"]` and `all["sales"]`, and only the first one moves.
    let row = TABLE_ROW.replacen(".orders", r#".all["orders"]"#, 1);
    let written = finish(
        &(stack("a", &[left_in_a], &[&row, &row.replace("orders", "sales")])
            + &stack("b", &[TABLE], &[])),
    );
    assert!(
        written.contains("to   = aws_dynamodb_table.moved_all_orders"),
        "{written}"
    );
    assert!(written.contains(&forget("aws_dynamodb_table.moved_all_orders")));
}

#[test]
fn each_workspace_imports_its_own_object() {
    // Each workspace has a table named after it. `row` returns that table's state line.
    let table = TABLE.replace(r#"= "orders""#, "= terraform.workspace");
    let row = |name| {
        TABLE_ROW
            .replace("=orders", &format!("={name}"))
            .replace("/orders", &format!("/{name}"))
    };
    let text = pasted(&[&table], &[&row("default")])
        + "#- a/terraform.tfstate.d/prod/terraform.tfstate\n"
        + &row("prod");
    let written = finish(&formatdoc! {"
        {text}
        #- b/terraform.tfstate.d/prod/terraform.tfstate
        output.x
    "});
    assert!(written.contains(
        r#"{ "default" = "default", "prod" = "prod" } : name => id if name == terraform.workspace"#
    ));
    // If `b` has no `prod` workspace, nothing would import that workspace's table.
    assert_refused(&text, "stack `a@prod` would forget it too");
}

#[test]
fn fix_adds_generate_blocks_to_terragrunt_units_instead_of_editing_modules() {
    let unit = |name: &str, blocks: &str, rows: &str| {
        formatdoc! {r#"
            #- modules/{name}/main.tf
            {AWS}{blocks}
            #- {name}/terragrunt.hcl
            terraform {{
              source = "../modules/{name}"
            }}
            remote_state {{
              backend  = "local"
              generate = {{ path = "backend.tf", if_exists = "overwrite" }}
              config   = {{ path = "${{get_terragrunt_dir()}}/terraform.tfstate" }}
            }}
            #- {name}/terraform.tfstate
            output.x
            {rows}
        "#}
    };
    let written = finish(&(unit("a", "", TABLE_ROW) + &unit("b", TABLE, "")));
    assert!(
        written.contains(r#"generate "moved_out""#) && written.contains(r#"generate "moved_in""#)
    );
    // The provider blocks are in the modules, so this shows that neither module was edited.
    assert!(!written.contains("provider"));
}

#[test]
fn import_id_includes_the_region_that_the_resource_sets() {
    // The table sets `region = "us-east-1"`, whereas the provider uses `eu-west-1`.
    let table = TABLE
        .replace('{', "{\n")
        .replace('}', "\nregion = \"us-east-1\"\n}");
    let written = finish(&pasted(
        &[&table],
        &[&TABLE_ROW.replace("eu-west", "us-east")],
    ));
    assert!(written.contains("\"orders@us-east-1\""));
}

#[test]
fn fix_requires_bucket_versioning_to_move_along_with_its_bucket() {
    let bucket = r#"resource "aws_s3_bucket" "x" { bucket = "files" }"#;
    let rows = [
        "aws_s3_bucket.x arn=arn:aws:s3:::files .id=files .bucket=files",
        "aws_s3_bucket_versioning.x .id=files .bucket=files",
    ];
    let versioning =
        r#"resource "aws_s3_bucket_versioning" "renamed" { bucket = aws_s3_bucket.x.id }"#;
    assert!(
        finish(&pasted(&[bucket, versioning], &rows))
            .contains(&import("aws_s3_bucket_versioning.renamed", "files"))
    );
    assert_refused(
        &pasted(&[bucket], &rows),
        "`aws_s3_bucket_versioning.x`: a moved object may need it",
    );
    // A `removed` block with `destroy = true` shows that the setting is dropped on purpose.
    let intended = forget("aws_s3_bucket_versioning.x").replace("false", "true");
    finish(&(stack("a", &[&intended], &rows) + &stack("b", &[bucket], &[])));
    // Bucket names are global, so the move is detected across accounts, but the fix is refused.
    let elsewhere = stack("b", &[bucket], &[]).replace("111122223333", "444455556666");
    assert_refused(
        &(stack("a", &[], &rows[..1]) + &elsewhere),
        "stack `b` uses a different account",
    );
}

#[test]
fn refused_fix_explains_the_reason() {
    let table = pasted(&[TABLE], &[TABLE_ROW]);
    // The table's state line, with the ARN of `KEY` as its encryption key.
    let encrypted = format!(
        "{TABLE_ROW} .server_side_encryption.kms_key_arn={}",
        KEY_ROW.split_once("arn=").unwrap().1
    );
    let unknown_name = TABLE.replace(r#"= "orders""#, "= var.name") + "\nvariable \"name\" {}";
    // Each case is a move, and part of the reason why it has no fix.
    for (text, cause) in [
        (
            pasted(
                &[TABLE, r#"resource "aws_new_type" "x" {}"#],
                &[TABLE_ROW, "aws_new_type.x"],
            ),
            "`aws_new_type.x`: the import ID format for this type is unknown",
        ),
        // An import can't recover an access key's secret.
        (
            pasted(
                &[TABLE, r#"resource "aws_iam_access_key" "x" {}"#],
                &[TABLE_ROW, "aws_iam_access_key.x"],
            ),
            "`aws_iam_access_key.x`: ",
        ),
        // The table is encrypted with a key that `a` would destroy.
        (
            pasted(&[TABLE], &[&encrypted, KEY_ROW]),
            "`aws_kms_key.main`: a moved object may need it",
        ),
        (
            pasted(&[&unknown_name], &[TABLE_ROW]),
            "`aws_dynamodb_table.orders`: its name is unknown",
        ),
        (
            pasted(&[KEY], &[KEY_ROW]) + &stack("c", &[KEY], &[]),
            "one of the resources could just as well have moved to or from stack `c`",
        ),
        // `removed` blocks need Terraform 1.7, and `import` blocks need 1.5.
        (
            format!("{table}#- a/.terraform-version\n1.6.0\n"),
            "`removed` blocks",
        ),
        (
            format!("{table}#- b/.terraform-version\n1.4.0\n"),
            "`import` blocks",
        ),
    ] {
        assert_refused(&text, cause);
    }
}

#[test]
fn fix_moves_a_resource_out_of_a_module_instance_so_that_a_removed_block_can_name_it() {
    let left_in_a = indoc! {r#"
        module "all" {
          source = "../m"
          for_each = {}
        }"#};
    let a = stack(
        "a",
        &[left_in_a],
        &[&format!(r#"module.all["p"].{TABLE_ROW}"#)],
    );
    let written = finish(&format!(
        "{a}{}#- m/main.tf\n{TABLE}\n",
        stack("b", &[TABLE], &[])
    ));
    assert!(written.contains(&forget("aws_dynamodb_table.moved_all_p_orders")));
}

#[test]
fn fix_is_refused_if_the_new_directory_lacks_the_workspace_of_the_old_stack() {
    // The table is named after its workspace, which is `orders` in `a`.
    let table = TABLE.replace(r#"= "orders""#, "= terraform.workspace");
    let text = formatdoc! {"
        #- a/main.tf
        {AWS}
        #- a/terraform.tfstate.d/orders/terraform.tfstate
        {TABLE_ROW}
        #- b/.terraform.lock.hcl
        #- b/main.tf
        {AWS}{table}
    "};
    assert_findings(&text, &["warning in a@orders", "warning in b"]);
    assert_refused(&text, "stack `b` has no known workspace `orders`");
    // A table with a different name isn't a move at all.
    assert_findings(&text.replace("terraform.workspace", "\"sales\""), &[]);
}

#[test]
fn kms_keys_are_imported_into_the_workspace_with_the_same_name() {
    let mut text = formatdoc! {"
        #- a/main.tf
        {AWS}
        #- b/main.tf
        {AWS}{KEY}
    "};
    for (name, id) in [("dev", "dddddddd"), ("prod", "ffffffff")] {
        let (file, row) = (
            format!("terraform.tfstate.d/{name}/terraform.tfstate"),
            KEY_ROW.replace("1234abcd", id),
        );
        text += &formatdoc! {"
            #- a/{file}
            {row}
            #- b/{file}
            output.x
        "};
    }
    let written = finish(&text);
    assert!(
        written.contains(r#""dev" = "dddddddd"#) && written.contains(r#""prod" = "ffffffff"#),
        "{written}"
    );
}

#[test]
fn generated_import_applies_only_to_its_terraform_workspace_even_if_no_other_is_known() {
    let text = |workspace_of_b: &str| {
        formatdoc! {"
            #- a/main.tf
            {AWS}
            #- a/terraform.tfstate.d/dev/terraform.tfstate
            {KEY_ROW}
            #- b/main.tf
            {AWS}{KEY}
            #- b/terraform.tfstate.d/{workspace_of_b}/terraform.tfstate
            output.x
        "}
    };
    assert!(finish(&text("dev")).contains("if name == terraform.workspace"));
    // The key is in the workspace `dev`, but `b` only has `prod`.
    assert_refused(&text("prod"), "seem to be different environments");
}

#[test]
fn import_id_is_the_table_name_from_the_state_if_ignore_changes_covers_the_name() {
    let table = indoc! {r#"
        resource "aws_dynamodb_table" "orders" {
          name = "new"
          lifecycle { ignore_changes = [name] }
        }"#};
    assert!(finish(&pasted(&[table], &[TABLE_ROW])).contains(r#"id = "orders""#));
}

/// The workspaces of `all` share their files, so a block written for one environment would also
/// take effect in the other.
#[test]
fn fix_is_refused_if_only_one_side_of_the_move_uses_workspaces() {
    // `row` and `table` return the state line and the block of a table called `name`.
    let row = |name: &str| {
        TABLE_ROW
            .replace("=orders", &format!("={name}"))
            .replace("/orders", &format!("/{name}"))
    };
    let table = |name: &str| TABLE.replace(r#"= "orders""#, &format!("= {name}"));
    let workspace = |name: &str, rows: &str| {
        formatdoc! {"
            #- all/terraform.tfstate.d/{name}/terraform.tfstate
            output.x
            {rows}
        "}
    };
    let refusal = "don't all move to or from the same directory";

    // In `merged`, the tables move from the directories `dev` and `prod` into workspaces of `all`.
    // In `split`, they move the other way.
    let mut merged = format!("#- all/main.tf\n{AWS}{}\n", table("terraform.workspace"));
    let mut split = format!("#- all/main.tf\n{AWS}");
    for name in ["dev", "prod"] {
        merged += &(workspace(name, "") + &stack(name, &[], &[&row(name)]));
        split +=
            &(workspace(name, &row(name)) + &stack(name, &[&table(&format!("{name:?}"))], &[]));
        assert_refused(&split, refusal);
    }
    assert_refused(&merged, refusal);
}
