//! Tests that fixes account for the surrounding code, such as existing `moved` and `import` blocks
//! and other uses of a value. In fixtures passed to `workspace`, `'` stands for `"`.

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
fn fix_that_keeps_an_object_corrects_existing_moved_and_import_blocks() {
    let import = indoc! {"
        import {
          to = aws_s3_bucket.b
          id = 'shop-files'
        }
    "};
    let renamed = "resource 'aws_s3_bucket' 'c' { bucket = 'shop-files' }\n";
    let removed = "removed { from = aws_s3_bucket.b lifecycle { destroy = false } }";
    let (earlier, new) = (moved("a", "b"), moved("b", "c"));
    for (before, after) in [
        (
            moved("a", "c") + renamed,
            format!("{earlier}{renamed}{new}"),
        ),
        (moved("c", "b") + renamed, format!("{renamed}{new}")),
        (moved("c", "c") + renamed, format!("{renamed}{new}")),
        (format!("{renamed}{import}"), format!("{renamed}{new}")),
        (format!("{import}{earlier}"), format!("{earlier}{removed}")),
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
    check_action(
        &format!("#- main.tf\n{main}"),
        "Change the realm",
        &main.replace("$0/", "-"),
    );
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
fn realm_fix_does_not_edit_a_module_tag_that_other_callers_rely_on() {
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
    assert_eq!(actions(text), [r#"Change the realm to "shop-web""#]);
    let text = text.to_owned() + "output \"team\" { value = var.team }\n";
    assert_eq!(
        actions(&text),
        [r#"Change the realm to "shop-web" in the tag"#]
    );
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
    assert_eq!(actions(&text.replace("NAME", r#""shop/web""#)).len(), 1);
    assert_eq!(
        actions(&text.replace("NAME", "values(local.tags)[0]")),
        [""; 0]
    );
}

#[test]
fn tag_is_not_fixed_if_other_code_reads_it_by_key() {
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
        for (value, has_fix) in [
            ("local.tags[KEY]", false),
            ("lookup(local.tags, KEY, 1)", false),
            ("1 /* local.tags[KEY] */", true),
        ] {
            let value = value.replace("KEY", &format!("{:?}", key.replace("$0", "")));
            let titles = actions(&format!("{main}output \"x\" {{ value = {value} }}\n"));
            assert_eq!(
                titles.iter().any(|it| it.starts_with(title)),
                has_fix,
                "{value}"
            );
        }
    }
}

#[test]
fn fix_that_deletes_tags_also_removes_them_from_ignore_changes() {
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
    let block = "resource 'aws_s3_bucket' 'b' { count = terraform.workspace == 'prod' ? 1 : 0 }\n";
    assert_eq!(fix_harm(&workspace(block, BUCKET, SHARES_BUCKET)), None);
}
