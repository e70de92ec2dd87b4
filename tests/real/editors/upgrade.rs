//! Creates a clone without state for testing module upgrades. Stack `orders` calls a module that
//! creates a topic, and stack `billing` reads that topic.

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::programs::Tool;

pub(super) struct Upgrade {
    pub(super) workspace: Example,
    /// The directory of `tofu`.
    pub(super) tools: String,
    _module: Example,
}

impl Upgrade {
    /// The call has `v1`. `v2` is harmless, and `v3` renames the topic.
    pub(super) fn new() -> Self {
        Tool::OpenTofu.require();
        let module = Example::empty();
        git::run(module.root(), "init");
        for (tag, name) in [("v1", "orders"), ("v2", "orders"), ("v3", "sales")] {
            module.write(
                "main.tf",
                format!("# {tag}\nresource \"aws_sns_topic\" \"t\" {{ name = \"{name}\" }}\n"),
            );
            git::commit_all(module.root());
            git::run(module.root(), &format!("tag {tag}"));
        }
        let workspace = Example::empty();
        let source = format!("git::file://{}?ref=v1", module.root().display());
        workspace.write(
            "orders/main.tf",
            format!("module \"topic\" {{\n  source = \"{source}\"\n}}\n"),
        );
        workspace.write(
            "billing/main.tf",
            "data \"aws_sns_topic\" \"t\" { name = \"orders\" }\n",
        );
        for stack in ["orders", "billing"] {
            let setup = format!(
                "terraform {{\n  backend \"s3\" {{\n    bucket = \"states\"\n    key = \
                 \"{stack}\"\n  }}\n}}\nprovider \"aws\" {{ region = \"eu-west-1\" }}\n"
            );
            workspace.write(&format!("{stack}/setup.tf"), setup);
        }
        git::run(workspace.root(), "init");
        git::commit_all(workspace.root());
        Self {
            workspace,
            tools: Tool::OpenTofu.search_path().display().to_string(),
            _module: module,
        }
    }
}
