//! Writes and edits the configuration of the test stacks `a` and `b`. Both manage the objects in
//! `shared.tf` and a few of their own, and `a` also reads some objects and outputs of `b`.

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use gantrycd_support::programs::Tool;

use super::edit::Edit;

const SHARED: &str = include_str!("stacks/shared.tf");
const ONLY_A: &str = include_str!("stacks/only_a.tf");
const ONLY_B: &str = include_str!("stacks/only_b.tf");
const READERS: &str = include_str!("stacks/readers.tf");
/// The module that `shared.tf` calls as `module.billing`.
const MODULE: &str = r#"resource "aws_sns_topic" "invoices" { name = "invoices" }"#;

/// Creates a workspace with the unedited configuration of both stacks.
pub fn write(tool: Tool) -> Example {
    let workspace = Example::empty();
    // A file such as `.terraform-version` tells gantrycd-ls which of the two tools is in use.
    let (file, version) = tool.version_file();
    workspace.write(&file, version);
    workspace.write("gantrycd.hcl", "");
    workspace.write("modules/billing/main.tf", MODULE);
    workspace.write("a/readers.tf", READERS);
    for (stack, own) in [("a", ONLY_A), ("b", ONLY_B)] {
        workspace.write(&format!("{stack}/main.tf"), format!("{SHARED}\n{own}"));
        workspace.write(
            &format!("{stack}/terraform.tfvars"),
            r#"environment = "prod""#,
        );
    }
    workspace
}

/// Makes the edits in `b`, and returns a hash of the resulting configuration and `plan` options,
/// which is used to detect an outdated recording.
pub fn edit(workspace: &Example, edits: &[Edit]) -> String {
    let mut input = String::new();
    for edit in edits {
        edit.write(workspace);
        input += &edit.options.concat();
    }
    for file in [
        "a/main.tf",
        "a/readers.tf",
        "b/main.tf",
        "b/terraform.tfvars",
    ] {
        input += &workspace.read(file);
    }
    packed::hash_input(&input)
}
