//! Tests for renaming resources and module calls, which needs a `moved` block to preserve their
//! objects.
//!
//! In a fixture, `#- path` starts a file, and `x_y` is a made-up resource type. Uppercase words
//! such as `MOVED` are placeholders that the test fills in.
//!
//! - `check` renames the symbol to `new`, starting from each `«old»` in turn, and expects exactly
//!   those occurrences to change. `check_to` does the same with another new name.
//! - `‹before→after›` marks any other expected edit, so `‹→text›` is an insertion.
//! - `check_refusal` expects the rename at the cursor `$0` to be refused with a message that
//!   contains the given reason.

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

/// The existing `moved` block keeps its old target, from which the new block continues. The root
/// module's `aws_vpc.old` is a different resource.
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
    // A new name extends the chain a → b → c.
    check_chain("d", ["a", "b"], ["b", "c"], &moved("x_y.c", "x_y.d"));
    // Going back to `a` would close a cycle, so the chain becomes b → c → a.
    check_chain("a", ["‹a→c›", "‹b→a›"], ["b", "c"], "");
    // Going back to `b` makes it a → c → b.
    check_chain("b", ["a", "‹b→c›"], ["‹b→c›", "‹c→b›"], "");
}

#[test]
fn moved_block_is_written_as_json_in_a_json_file() {
    // The file has no `moved` property, a list of moves, or a single move that must become a list.
    for moved_property in [
        r#"‹→"moved": [NEW],›"#,
        r#""moved": [OTHER‹→, NEW›],"#,
        r#""moved": ‹→[›OTHER‹→, NEW]›,"#,
    ] {
        let moved_property = moved_property
            .replace("NEW", r#"{"from": "x_y.old", "to": "x_y.new"}"#)
            .replace("OTHER", r#"{"from": "x_y.a", "to": "x_y.b"}"#);
        check(
            &[
                "#- main.tf.json\n{",
                &moved_property,
                r#""resource": {"x_y": {"«old»": {}}}}"#,
                "\n",
            ]
            .concat(),
        );
    }
}

#[test]
fn resource_rename_is_refused_if_a_moved_block_would_be_unsafe() {
    let crossing = moved("aws_vpc.old[0]", "aws_vpc.a") + &moved("aws_vpc.a", "aws_vpc.old[1]");
    for (reason, more) in [
        // A `removed` or `moved` block mentions the new name.
        ("already in use", "removed { from = aws_vpc.new }"),
        ("already in use", &moved("aws_vpc.new", "aws_vpc.other")),
        ("already in use", &moved("aws_vpc.other", "aws_vpc.new")),
        (
            "already in the state of stack `a`",
            "#- a/terraform.tfstate\naws_vpc.new",
        ),
        // The block lost its `count`, and a `moved` block would disable the implicit move from
        // `[0]`.
        (
            "change to `count`",
            "#- a/terraform.tfstate\naws_vpc.old[0]",
        ),
        // This version doesn't support `moved` blocks.
        (
            "older than 1.1",
            r#"terraform { required_version = "~> 0.14" }"#,
        ),
        // One `moved` block moves an instance out of `aws_vpc.old`, and another moves one into it.
        // A third could change the order of those two.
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
fn rename_is_refused_inside_a_downloaded_module_or_if_it_changes_a_stored_path_module() {
    let text = indoc! {r#"
        #- main.tf
        module "CALL" { source = "acme/m/aws" }MOVED
        #- .terraform/modules/modules.json
        {"Modules": [{"Key": "old", "Source": "acme/m/aws", "Dir": ".terraform/modules/old"}]}
        #- .terraform/modules/old/main.tf
        resource "x_y" "NAME" { a = file("${path.module}/a") }
    "#};
    let added = format!("‹→{}›", moved("module.old", "module.new"));
    // The call can be renamed as long as the path is only used to read a file.
    check(&text.replace("CALL", "«old»").replace("MOVED", &added));
    let text = text.replace("MOVED", "");
    // Deleting `file` leaves `a = ("${path.module}/a")`, which stores the path itself in the
    // resource.
    check_refusal(
        "`path.module`",
        &text.replace("CALL", "$0old").replace("file", ""),
    );
    // The next download would undo a rename inside the module.
    check_refusal(
        "a downloaded module",
        &text.replace("CALL", "old").replace("NAME", "$0a"),
    );
}

/// Renaming the call changes `path.module`, because the download directory is named after it.
#[test]
fn call_to_a_downloaded_module_can_be_renamed_if_it_uses_path_module_only_to_read_files() {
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
    // In these, the path may end up in the resource's argument.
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
fn module_rename_is_refused_while_a_resource_in_it_has_an_unapplied_count() {
    let text = indoc! {r#"
        #- a/main.tf
        module "CALL" { source = "../m" }MOVED
        #- m/main.tf
        resource "aws_vpc" "main" { count = 1 }
        #- a/terraform.tfstate
        module.old.aws_vpc.main"#};
    // The resource has `count`, but its address in the state has no index yet.
    check_refusal(
        "Apply stack `a` first",
        &(text.replace("CALL", "$0old").replace("MOVED", "") + "\n"),
    );
    // After the apply, the address ends in `[0]`.
    let added = format!("‹→{}›", moved("module.old", "module.new"));
    check(&(text.replace("CALL", "«old»").replace("MOVED", &added) + "[0]\n"));
}
