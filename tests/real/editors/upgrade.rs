//! Creates a Git repository without any state, in which the editor tests upgrade a module by
//! changing its `ref`. Stack `orders` calls the module, which creates a topic, and stack `billing`
//! looks that topic up by name.

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::programs::Tool;
use indoc::formatdoc;

pub(super) struct Upgrade {
    pub(super) workspace: Example,
    /// The directory that contains `tofu`, to be added to `PATH`.
    pub(super) tools: String,
    /// The module's own Git repository, which is deleted when this is dropped.
    _module: Example,
}

impl Upgrade {
    /// Tags three versions of the module, and makes `orders` use `v1`. Upgrading to `v2` only
    /// changes a comment, whereas `v3` renames the topic and so breaks `billing`.
    pub(super) fn new() -> Self {
        Tool::OpenTofu.require();
        let module = Example::empty();
        git::run(module.root(), "init");
        for (tag, name) in [("v1", "orders"), ("v2", "orders"), ("v3", "sales")] {
            module.write(
                "main.tf",
                formatdoc! {r#"
                    # {tag}
                    resource "aws_sns_topic" "t" {{ name = "{name}" }}
                "#},
            );
            git::commit_all(module.root());
            git::run(module.root(), &format!("tag {tag}"));
        }
        let workspace = Example::empty();
        let source = format!("git::file://{}?ref=v1", module.root().display());
        workspace.write(
            "orders/main.tf",
            formatdoc! {r#"
                module "topic" {{
                  source = "{source}"
                }}
            "#},
        );
        workspace.write(
            "billing/main.tf",
            "data \"aws_sns_topic\" \"t\" { name = \"orders\" }\n",
        );
        for stack in ["orders", "billing"] {
            let setup = formatdoc! {r#"
                terraform {{
                  backend "s3" {{
                    bucket = "states"
                    key = "{stack}"
                  }}
                }}
                provider "aws" {{ region = "eu-west-1" }}
            "#};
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
