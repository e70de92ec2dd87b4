//! Gives the editor tests two stacks with real state, which OpenTofu and the AWS provider produce
//! by applying them to a local AWS emulator (`Cloud`). Both stacks manage the SNS topics `orders`
//! and `news`, so these are duplicates. Each also has a topic of its own.

use std::sync::LazyLock;

use gantrycd_support::{example::Example, programs::Tool, terraform::write_files};

use crate::tools::provider::cloud::{self, Cloud};

/// The configuration of both stacks. Each `#- path` line in it starts a new file.
const FILES: &str = include_str!("applied.txt");

/// The path and contents of each stack's state file. Applying is slow, so all tests share them.
static STATES: LazyLock<[(String, String); 2]> = LazyLock::new(|| {
    let (workspace, cloud) = (Example::empty(), Cloud::start(Tool::OpenTofu));
    write_files(workspace.root(), FILES);
    ["applied/a", "applied/b"].map(|stack| {
        cloud.apply(&workspace.path(stack));
        let path = format!("{stack}/terraform.tfstate");
        let state = workspace.read(&path);
        (path, state)
    })
});

/// Adds the stacks `applied/a` and `applied/b`, along with their state, to `workspace`.
pub(super) fn with_applied_stacks(workspace: Example) -> Example {
    Tool::OpenTofu.require();
    cloud::require();
    write_files(workspace.root(), FILES);
    for (path, state) in &*STATES {
        workspace.write(path, state);
    }
    workspace
}
