//! Tests for renaming resources and module calls, which needs a `moved` block to preserve their
//! objects.
//!
//! `«old»` marks each occurrence that must be renamed, and `‹before→after›` any other expected
//! edit.

use indoc::{formatdoc, indoc};

use super::{check, check_refusal, check_to};

/// Returns a `moved` block as the rename inserts it, preceded by a blank line.
fn moved(from: &str, to: &str) -> String {
    formatdoc! {"


        moved {{
          from = {from}
          to   = {to}
        }}"}
}

#[test]
fn renaming_a_resource_adds_a_moved_block_and_updates_all_addresses() {
    let text = indoc! {r#"
        #- m/main.tf
        resource "aws_vpc" "«old»" {} # stays‹→MOVED›
        resource "aws_subnet" "old" {
          vpc_id = [aws_vpc.«old»[0].id, resource.aws_vpc.«old», data.aws_vpc.old]
          lifecycle { replace_triggered_by = [aws_vpc.«old».id] }
        }
        #- m/override.tf.json
        {"resource": {"aws_vpc": {"«old»": {}}, "aws_subnet": {"old": {"depends_on": ["aws_vpc.«old»[\"a\"]"]}}}}
        #- main.tf
        module "m" { source = "./m" }
        import { to = module.m.aws_vpc.«old»[each.key] }
        import { to = aws_vpc.old }
        moved {
          from = aws_vpc.first
          to   = module.m.aws_vpc.old
        }
        #- a.tftest.hcl
        run "a" {
          plan_options { target = [module.m.aws_vpc.«old»] }
        }
    "#};
    check(&text.replace("MOVED", &moved("aws_vpc.old", "aws_vpc.new")));
}

#[test]
fn renaming_a_module_call_updates_removed_moved_and_import_blocks() {
    let text = indoc! {r#"
        #- main.tf
        module "«old»" { source = "acme/m/aws" }‹→MOVED›
        removed { from = module.«old».aws_vpc.gone }
        moved {
          from = module.«old».aws_vpc.a
          to   = aws_vpc.a
        }
        #- a.tf.json
        {"import": {"to": "module.«old».aws_vpc.b[\"old\"]", "id": "${module.«old».id}"}}
    "#};
    check(&text.replace("MOVED", &moved("module.old", "module.new")));
}

#[test]
fn renaming_back_to_an_earlier_name_rewrites_the_chain_of_moved_blocks() {
    // Renames `c` to `new`. `first` and `second` are the `[from, to]` of two existing `moved`
    // blocks, and `added` is the block that the rename should insert.
    let check_chain = |new: &str, first: [&str; 2], second: [&str; 2], added: &str| {
        let blocks =
            [first, second].map(|[from, to]| moved(&format!("x_y.{from}"), &format!("x_y.{to}")));
        check_to(
            new,
            &format!(
                "#- main.tf\nresource \"x_y\" \"«c»\" {{}}‹→{added}›{}\n",
                blocks.concat()
            ),
        );
    };
    check_chain("d", ["a", "b"], ["b", "c"], &moved("x_y.c", "x_y.d"));
    check_chain("a", ["‹a→c›", "‹b→a›"], ["b", "c"], "");
    check_chain("b", ["a", "‹b→c›"], ["‹b→c›", "‹c→b›"], "");
}

#[test]
fn moved_block_is_written_as_json_in_a_json_file() {
    for start in [
        r#"‹→"moved": [NEW],›"#,
        r#""moved": [OTHER‹→, NEW›],"#,
        r#""moved": ‹→[›OTHER‹→, NEW]›,"#,
    ] {
        let start = start
            .replace("NEW", r#"{"from": "x_y.old", "to": "x_y.new"}"#)
            .replace("OTHER", r#"{"from": "x_y.a", "to": "x_y.b"}"#);
        check(
            &[
                "#- main.tf.json\n{",
                &start,
                r#""resource": {"x_y": {"«old»": {}}}}"#,
                "\n",
            ]
            .concat(),
        );
    }
}

#[test]
fn a_move_that_could_lose_an_object_is_refused() {
    let crossing = moved("aws_vpc.old[0]", "aws_vpc.a") + &moved("aws_vpc.a", "aws_vpc.old[1]");
    for (reason, more) in [
        ("already in use", "removed { from = aws_vpc.new }"),
        ("already in use", &moved("aws_vpc.new", "aws_vpc.other")),
        ("already in use", &moved("aws_vpc.other", "aws_vpc.new")),
        (
            "already in the state of stack `a`",
            "#- a/terraform.tfstate\naws_vpc.new",
        ),
        (
            "change to `count`",
            "#- a/terraform.tfstate\naws_vpc.old[0]",
        ),
        (
            "older than 1.1",
            r#"terraform { required_version = "~> 0.14" }"#,
        ),
        ("another moves objects out of it", &crossing),
    ] {
        check_refusal(
            reason,
            &formatdoc! {r#"
                #- a/main.tf
                resource "aws_vpc" "$0old" {{}}
                {more}
            "#},
        );
    }
}

/// Renaming the call changes the directory that the module is downloaded to, and so `path.module`.
#[test]
fn rename_is_refused_inside_a_downloaded_module_or_if_its_path_matters() {
    let text = indoc! {r#"
        #- main.tf
        module "CALL" { source = "acme/m/aws" }MOVED
        #- .terraform/modules/modules.json
        {"Modules": [{"Key": "old", "Source": "acme/m/aws", "Dir": ".terraform/modules/old"}]}
        #- .terraform/modules/old/main.tf
        resource "x_y" "NAME" { a = file("${path.module}/a") }
    "#};
    let added = format!("‹→{}›", moved("module.old", "module.new"));
    check(&text.replace("CALL", "«old»").replace("MOVED", &added));
    let text = text.replace("MOVED", "");
    check_refusal(
        "`path.module`",
        &text.replace("CALL", "$0old").replace("file", ""),
    );
    check_refusal(
        "a downloaded module",
        &text.replace("CALL", "old").replace("NAME", "$0a"),
    );
}

#[test]
fn downloaded_module_call_is_renamed_only_if_path_module_just_reads_files() {
    let text = indoc! {r#"
        #- main.tf
        module "CALL" { source = "acme/m/aws" }MOVED
        #- .terraform/modules/modules.json
        {"Modules": [{"Key": "old", "Source": "acme/m/aws", "Dir": ".terraform/modules/old"}]}
        #- .terraform/modules/old/main.tf
        resource "x_y" "z" { a = VALUE }
    "#};
    let added = format!("‹→{}›", moved("module.old", "module.new"));
    let renamed = text.replace("CALL", "«old»").replace("MOVED", &added);
    for value in [
        r#"templatefile("${path.module}/a", { dir = "b" })"#,
        r#"templatefile("a", { b = core::file("${path.module}/b") })"#,
        r#"fileset(path.module, "*.json")"#,
    ] {
        check(&renamed.replace("VALUE", value));
    }
    let refused = text.replace("CALL", "$0old").replace("MOVED", "");
    for value in [
        r#"templatefile("${path.module}/a", { dir = path.module })"#,
        r#"templatefile(["a", { dir = path.module }]...)"#,
        r#"fileset(".", "${path.module}/*")"#,
        "provider::x::profile(path.module)",
    ] {
        check_refusal("`path.module`", &refused.replace("VALUE", value));
    }
}

#[test]
fn module_rename_is_refused_until_a_newly_added_count_inside_it_is_applied() {
    let text = indoc! {r#"
        #- a/main.tf
        module "CALL" { source = "../m" }MOVED
        #- m/main.tf
        resource "aws_vpc" "main" { count = 1 }
        #- a/terraform.tfstate
        module.old.aws_vpc.main"#};
    check_refusal(
        "Apply stack `a` first",
        &(text.replace("CALL", "$0old").replace("MOVED", "") + "\n"),
    );
    let added = format!("‹→{}›", moved("module.old", "module.new"));
    check(&(text.replace("CALL", "«old»").replace("MOVED", &added) + "[0]\n"));
}
