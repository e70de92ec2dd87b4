//! Tests that fixes account for the surrounding code, such as existing `moved` and `import` blocks
//! and other uses of a value. The *realm* tag separates objects that have the same ID. It can't
//! contain `/`, so a fix changes `shop/web` to `shop-web`.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. These come from the parent module:
//!
//! - `workspace(main, state, others)` builds stack `a` plus other files, with `'` standing for `"`.
//! - `BUCKET` is the state of `aws_s3_bucket.b`, and `SHARES_BUCKET` is a stack that also manages
//!   that bucket.
//! - `fix_harm` applies the fix that saves the bucket from destruction, and returns the edited file
//!   on one line.

use gantrycd_support::fixture::{actions, check_action};
use indoc::{formatdoc, indoc};

use super::{BUCKET, SHARES_BUCKET, fix_harm, workspace};

fn moved(from: &str, to: &str) -> String {
    formatdoc! {"
        moved {{
          from = aws_s3_bucket.{from}
          to = aws_s3_bucket.{to}
        }}
    "}
}

#[test]
fn fix_that_prevents_a_destroy_corrects_existing_moved_and_import_blocks() {
    let import = indoc! {"
        import {
          to = aws_s3_bucket.b
          id = 'shop-files'
        }
    "};
    let renamed = "resource 'aws_s3_bucket' 'c' { bucket = 'shop-files' }\n";
    let removed = "removed { from = aws_s3_bucket.b lifecycle { destroy = false } }";
    let (a_to_b, b_to_c) = (moved("a", "b"), moved("b", "c"));
    // Each case is the configuration before and after the fix. The bucket is `b` in the state, and
    // most cases rename it to `c`.
    for (before, after) in [
        // A search and replace from `b` to `c` also changed an earlier move, so the fix restores
        // it.
        (
            moved("a", "c") + renamed,
            format!("{a_to_b}{renamed}{b_to_c}"),
        ),
        // These moves contradict the new one, so they are deleted.
        (moved("c", "b") + renamed, format!("{renamed}{b_to_c}")),
        (moved("c", "c") + renamed, format!("{renamed}{b_to_c}")),
        // The import's target is no longer declared, so it is deleted.
        (format!("{renamed}{import}"), format!("{renamed}{b_to_c}")),
        // Without a renamed resource, the fix adds a `removed` block instead.
        (format!("{import}{a_to_b}"), format!("{a_to_b}{removed}")),
        (import.to_owned(), removed.to_owned()),
    ] {
        let after = Vec::from_iter(after.split_whitespace()).join(" ");
        assert_eq!(
            fix_harm(&workspace(&before, BUCKET, SHARES_BUCKET)),
            Some(after)
        );
    }
}

#[test]
fn fix_that_adds_a_removed_block_for_a_module_deletes_its_import_blocks() {
    let import = indoc! {"
        import {
          to = module.m[0].aws_vpc.v
          id = 'vpc-1'
        }
    "};
    assert_eq!(
        fix_harm(&workspace(
            import,
            &format!("module.m[0].{BUCKET}"),
            SHARES_BUCKET
        ))
        .unwrap(),
        "removed { from = module.m lifecycle { destroy = false } }"
    );
}

#[test]
fn realm_fix_edits_the_tag_instead_of_a_local_that_is_used_elsewhere() {
    let main = indoc! {r#"
        locals { team = "shop$0/web" }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = local.team }
        }
    "#};
    // While only the tag uses the local, the fix changes the local to `"shop-web"`.
    check_action(
        &format!("#- main.tf\n{main}"),
        "Change the realm",
        &main.replace("$0/", "-"),
    );
    // Once anything else uses the local, the fix puts the new value in the tag instead.
    for other in [
        r#"resource "aws_cloudwatch_log_group" "g" { name = "/${local.team}" }"#,
        r#"resource "unknown_type" "t" { path = "${local.team}/${aws_sqs_queue.q.id}" }"#,
        r#"output "team" { value = local.team }"#,
    ] {
        let after = main
            .replace("$0", "")
            .replace("local.team", r#""shop-web""#);
        check_action(
            &formatdoc! {"
                #- main.tf
                {main}#- other.tf
                {other}
            "},
            "in the tag",
            &after,
        );
    }
}

#[test]
fn realm_fix_does_not_edit_a_tag_in_a_module_that_has_other_callers() {
    let text = indoc! {r#"
        #- a/terraform.tfvars
        team = "shop$0/web"
        #- m/main.tf
        variable "realm" {}
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
        #- a/main.tf
        provider "aws" {}
        variable "team" {}
        module "m" {
          source = "../m"
          realm  = var.team
        }
    "#};
    // At first, the fix can edit the value in the variable file.
    assert_eq!(actions(text), [r#"Change the realm to "shop-web""#]);
    // Once an output uses the variable too, it edits the module's tag instead.
    let text = text.to_owned() + "output \"team\" { value = var.team }\n";
    assert_eq!(
        actions(&text),
        [r#"Change the realm to "shop-web" in the tag"#]
    );
    // With a second call, that would change the other realm too, so there is no fix.
    let text = text
        + indoc! {r#"
            module "n" {
              source = "../m"
              realm = "other"
            }
        "#};
    assert_eq!(actions(&text), [""; 0]);
}

#[test]
fn realm_fix_is_not_offered_if_it_would_force_a_replacement() {
    let text = indoc! {r#"
        #- main.tf
        locals { tags = { "gantrycd:resource-identity-realm" = "shop$0/web" } }
        resource "aws_cloudwatch_log_group" "g" {
          name = NAME
          tags = local.tags
        }
        #- terraform.tfstate
        aws_cloudwatch_log_group.g arn=arn:aws:logs:eu-west-1:111122223333:log-group:shop/web
    "#};
    // The fix is offered, unless the log group's name is derived from the tag's value.
    assert_eq!(actions(&text.replace("NAME", r#""shop/web""#)).len(), 1);
    assert_eq!(
        actions(&text.replace("NAME", "values(local.tags)[0]")),
        [""; 0]
    );
}

#[test]
fn malformed_realm_tag_has_no_fix_if_other_code_reads_it_by_key() {
    // Each case is a tag with a malformed value or a misspelled key, and the title of its fix.
    for (key, value, title) in [
        (
            "gantrycd:resource-identity-realm",
            "shop$0/web",
            "Change the realm",
        ),
        ("gantrycd:resource-identity-$0relm", "blue", "Write"),
    ] {
        let main = formatdoc! {r#"
            #- main.tf
            locals {{ tags = {{ a = 1, {key:?} = {value:?} }} }}
            resource "aws_sqs_queue" "q" {{ tags = local.tags }}
        "#};
        // An output uses the expression, in which `KEY` stands for the tag's key.
        for (expression, has_fix) in [
            ("local.tags[KEY]", false),
            ("lookup(local.tags, KEY, 1)", false),
            // A use inside a comment doesn't count.
            ("1 /* local.tags[KEY] */", true),
        ] {
            let expression = expression.replace("KEY", &format!("{:?}", key.replace("$0", "")));
            let titles = actions(&format!("{main}output \"x\" {{ value = {expression} }}\n"));
            assert_eq!(
                titles.iter().any(|it| it.starts_with(title)),
                has_fix,
                "{expression}"
            );
        }
    }
}

#[test]
fn fix_that_deletes_tags_also_removes_them_from_ignore_changes() {
    // A KMS alias doesn't support tags, so the fix deletes them.
    let before = indoc! {r#"
        #- main.tf
        resource "aws_kms_alias" "a" {
          tags = { "gantrycd:resource$0-identity" = "a" }
          lifecycle { ignore_changes = [tags["x"], name] }
        }
    "#};
    let after = indoc! {r#"
        resource "aws_kms_alias" "a" {
          lifecycle { ignore_changes = [name] }
        }
    "#};
    check_action(before, "Delete the tags", after);
}

#[test]
fn fix_does_not_delete_a_block_that_another_terraform_workspace_may_need() {
    // A `removed` block would require deleting this resource, which `prod` still needs.
    let block = "resource 'aws_s3_bucket' 'b' { count = terraform.workspace == 'prod' ? 1 : 0 }\n";
    assert_eq!(fix_harm(&workspace(block, BUCKET, SHARES_BUCKET)), None);
}
