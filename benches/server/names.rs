//! Measures hovering over a value that all stacks share, and renaming an output that all of them
//! read.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use gantrycd_support::test_editor::{TestEditor, uri};
use serde_json::json;

use crate::BLOCK;
use crate::editor::{connect, wait_for_analysis};
use crate::keys::{Typed, repeated};
use crate::table::Column;

const MODULE: &str = r#"locals {
  name = lower("${var.project}-${var.stage}-queue")
}
variable "project" { default = "shop" }
variable "stage" { type = string }
variable "network" { type = string }
resource "aws_sqs_queue" "this" {
  name = local.name
  tags = { Network = var.network }
}
"#;

const READER: &str = r#"variable "stage" { type = string }
data "terraform_remote_state" "network" {
  backend = "s3"
  config  = { bucket = "states", key = "network" }
}
module "queue" {
  source  = "../../modules/queue"
  stage   = var.stage
  network = data.terraform_remote_state.network.outputs.vpc_id
}
"#;

pub fn measure(binary: &Path) -> io::Result<()> {
    let mut column = Column::new(250);
    let [hover, key] = with_readers(binary, 250, |editor, _| time_hover(editor))?;
    column.add_one(
        "hover in a module of 250 stacks".to_owned(),
        "≤ 100 ms",
        hover,
    );
    column.add_ratio("the same ÷ a key", "≤ 20", hover, Some(key));
    let mut column = Column::new(500);
    let [few, many] = [50, 500].map(|count| {
        with_readers(binary, count, |editor, root| {
            time_rename(editor, root, count)
        })
    });
    let (few, many) = (few?, many?);
    column.add_one("rename with 500 readers".to_owned(), "", many);
    column.add_ratio("the same ÷ 50 readers", "≤ 15", many, Some(few));
    Ok(())
}

fn with_readers<T>(
    binary: &Path,
    count: usize,
    measure: impl FnOnce(&mut TestEditor, &Path) -> T,
) -> io::Result<T> {
    let (workspace, cache) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let root = workspace.path();
    let write = |directory: &str, name: &str, text: &str| {
        fs::create_dir_all(root.join(directory))?;
        fs::write(root.join(directory).join(name), text)
    };
    let backend = |key: &str| {
        format!(
            "terraform {{\n  backend \"s3\" {{\n    bucket = \"states\"\n    key = \"{key}\"\n  \
             }}\n}}\n"
        )
    };
    write("modules/queue", "main.tf", MODULE)?;
    write(
        "network",
        "main.tf",
        "output \"vpc_id\" { value = \"vpc-1\" }\n",
    )?;
    write("network", "backend.tf", &backend("network"))?;
    for number in 0..count {
        let stack = format!("live/{number}");
        write(&stack, "main.tf", READER)?;
        write(&stack, "backend.tf", &backend(&stack))?;
        write(
            &stack,
            "terraform.tfvars",
            &format!("stage = \"s{number}\"\n"),
        )?;
    }
    let mut editor = connect(root, binary, cache.path());
    wait_for_analysis(&mut editor);
    let result = measure(&mut editor, root);
    editor.finish();
    Ok(result)
}

/// The medians of the hover, and of a key in the file of one stack.
fn time_hover(editor: &mut TestEditor) -> [Duration; 2] {
    let [module, stack] = ["modules/queue/main.tf", "live/0/main.tf"];
    editor.open(module);
    editor.open(stack);
    let keys = Typed::begin(editor, stack, READER.len(), BLOCK).keys(editor);
    let hovers = repeated(editor, &mut |editor| {
        let id = editor.send_request_at("textDocument/hover", module, "locals {\n  n".len());
        let hover = editor.answer(id).unwrap().to_string();
        assert!(
            hover.contains("shop-s0-queue") && hover.contains("240 more values"),
            "{hover}"
        );
    });
    [hovers, keys].map(|times| times.percentile(50))
}

fn time_rename(editor: &mut TestEditor, root: &Path, readers: usize) -> Duration {
    let params = json!({
        "textDocument": { "uri": uri(&root.join("network/main.tf")) },
        "position": { "line": 0, "character": 9 },
        "newName": "network_id",
    });
    let times = repeated(editor, &mut |editor| {
        let id = editor.send_request("textDocument/rename", params.clone());
        let edit = editor.answer(id).unwrap().to_string();
        assert_eq!(edit.matches("network_id").count(), readers + 1);
    });
    times.percentile(50)
}
