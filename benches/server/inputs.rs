//! Measures keystroke latency in files that supply input values to stacks: `.tfvars` files and
//! Terragrunt configuration.

use std::path::Path;
use std::{fs, io};

use crate::editor::{connect, wait_for_analysis};
use crate::keys::Typed;
use crate::options::measured_or;
use crate::table::Column;

/// Half of them are Terragrunt units.
const STACKS: usize = 1000;
const QUEUES: usize = 20;

const ROOT: &str = r#"remote_state {
  backend  = "s3"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { bucket = "states", key = path_relative_to_include() }
}
"#;

const UNIT: &str = r#"include "root" {
  path = find_in_parent_folders("root.hcl")
}
terraform {
  source = "../../modules/queues"
}
"#;

const CALLER: &str = r#"terraform {
  backend "s3" {}
}
variable "realm" { default = "blue" }
module "queues" {
  source = "../../modules/queues"
  realm  = var.realm
}
"#;

/// Each letter at `|` changes a finding in the file.
const VALUE: &str = "realm = \"a b|\"\n";
const INPUTS: &str = "inputs = { realm = \"a b|\" }\n";

pub fn measure(binary: &Path) -> io::Result<()> {
    let (workspace, cache) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let stacks = measured_or(STACKS, 40);
    write_workspace(workspace.path(), stacks)?;
    let mut editor = connect(workspace.path(), binary, cache.path());
    wait_for_analysis(&mut editor);
    let mut column = Column::new(stacks);
    for (what, file, text) in [
        ("a .tfvars file", "live/0/terraform.tfvars", VALUE),
        ("terragrunt.hcl", "units/0/terragrunt.hcl", INPUTS),
        ("a file that all units include", "units/root.hcl", INPUTS),
    ] {
        editor.open(file);
        let end = editor.text(file).len();
        let mut typed = Typed::begin(&mut editor, file, end, text);
        let name = format!("key to its list, {what}");
        column.add(name, "", typed.keys(&mut editor));
        typed.undo(&mut editor);
    }
    editor.finish();
    Ok(())
}

fn write_workspace(root: &Path, stacks: usize) -> io::Result<()> {
    let write = |directory: &str, name: &str, text: &str| {
        fs::create_dir_all(root.join(directory))?;
        fs::write(root.join(directory).join(name), text)
    };
    let mut module = "variable \"realm\" { default = \"blue\" }\n".to_owned();
    for number in 0..QUEUES {
        module += &format!(
            r#"resource "aws_sqs_queue" "q{number}" {{
  tags = {{ "gantrycd:resource-identity-realm" = var.realm }}
}}
"#
        );
    }
    write("modules/queues", "main.tf", &module)?;
    write("units", "root.hcl", ROOT)?;
    for number in 0..stacks / 2 {
        write(&format!("units/{number}"), "terragrunt.hcl", UNIT)?;
        write(&format!("live/{number}"), "main.tf", CALLER)?;
        write(&format!("live/{number}"), "terraform.tfvars", "")?;
    }
    Ok(())
}
