//! Tests that module sources and backend arguments that contain references, such as `source =
//! "../${var.kind}"`, resolve to the same paths as in `terraform init` and `tofu init`.
//!
//! In the configurations, each `#- path` line starts a file.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_support::programs::Tool;
use gantrycd_support::terraform::{recorded_by, write_files};
use indoc::indoc;
use serde_json::Value as Json;

use crate::tools::terraform::analyze;

/// Module calls with computed sources. `CONST` is a placeholder for `const = true`, which Terraform
/// requires on these variables and OpenTofu doesn't.
const SOURCES: &str = indoc! {r#"
    #- app/main.tf
    variable "given" {
      default = "queue"
      CONST
    }
    variable "unset" {
      default = "queue"
      CONST
    }
    locals {
      modules = "../modules"
      names   = { first = "topic" }
    }
    module "local" { source = "${local.modules}/queue" }
    module "function" { source = join("/", [local.modules, local.names.first]) }
    module "path_root" { source = "${path.root}/../modules/queue" }
    module "path_module" { source = "${path.module}/../modules/topic" }
    module "path_cwd" { source = "${path.cwd}/../modules/queue" }
    module "abspath" { source = abspath("../modules/topic") }
    module "given" { source = "../modules/${var.given}" }
    module "unset" { source = "../modules/${var.unset}" }
    module "passed" {
      source = "../modules/outer"
      kind   = var.given
    }
    module "not_passed" { source = "../modules/outer" }
    provider "terraform" {}
    #- app/terraform.tfvars
    given = "topic"
    #- gantrycd.hcl
    stack "app" {}
    #- modules/outer/outer.tf
    variable "kind" {
      default = "queue"
      CONST
    }
    module "inner" { source = "../${var.kind}" }
    module "from_root" { source = "${abspath(path.root)}/../modules/queue" }
    #- modules/queue/queue.tf
    resource "terraform_data" "queue" {}
    #- modules/topic/topic.tf
    resource "terraform_data" "topic" {}
"#};

/// Identifies a module by the name of its only file. Paths can't be compared, because
/// `terraform init` copies some modules.
fn only_file_name(directory: &Path) -> String {
    let file = fs::read_dir(directory).unwrap().next().unwrap().unwrap();
    file.file_name().into_string().unwrap()
}

#[test]
fn computed_module_sources_resolve_to_the_modules_that_terraform_installs() {
    for (tool, constant) in [(Tool::Terraform, "const = true"), (Tool::OpenTofu, "")] {
        let root = tempfile::tempdir().unwrap();
        write_files(root.path(), &SOURCES.replace("CONST", constant));
        let app = root.path().join("app");

        let snapshot = analyze(root.path(), "app");
        assert_eq!(snapshot.stacks.len(), 1);
        let tree = snapshot.stacks.plan_at(0).tree.as_ref().unwrap();
        // Both sides map each module call, such as `passed.inner`, to the module that it resolves
        // to. Skip the root module, and any module that we aren't sure about (`is_outdated`).
        let nodes = tree.nodes().iter_enumerated().skip(1);
        let resolved: BTreeMap<_, _> = nodes
            .filter(|(_, node)| !node.is_outdated)
            .map(|(at, node)| {
                (
                    tree.call_path(at).join("."),
                    only_file_name(&node.module.directory),
                )
            })
            .collect();

        let installed = recorded_by(tool, &format!("computed-sources-{}", tool.name()), || {
            tool.run(&app, &["init", "-input=false"], &[]);
            let manifest = fs::read(app.join(".terraform/modules/modules.json")).unwrap();
            let manifest: Json = serde_json::from_slice(&manifest).unwrap();
            let entries = manifest["Modules"].as_array().unwrap().iter();
            let entries = entries.map(|it| ["Key", "Dir"].map(|key| it[key].as_str().unwrap()));
            // The entry with an empty key is the root module.
            entries
                .filter(|[key, _]| !key.is_empty())
                .map(|[key, directory]| (key.to_owned(), only_file_name(&app.join(directory))))
                .collect::<BTreeMap<_, _>>()
        });
        assert_eq!(resolved, installed, "{tool:?}");
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn state_is_found_when_the_backend_path_comes_from_a_local() {
    Tool::OpenTofu.require();
    let root = tempfile::tempdir().unwrap();
    let files = indoc! {r#"
        #- net/backend.tf
        terraform {
          backend "local" { path = local.path }
        }
        #- net/main.tf
        locals { path = "${path.module}/../states/net.state" }
        resource "terraform_data" "d" {}
    "#};
    write_files(root.path(), files);
    for command in [&["init"][..], &["apply", "-auto-approve"]] {
        Tool::OpenTofu.run(&root.path().join("net"), command, &[]);
    }
    let snapshot = analyze(root.path(), "net");
    // The stack only has a resource instance if we found the state that OpenTofu wrote.
    let instance_counts = snapshot
        .stacks
        .plan_all()
        .map(|it| (&*it.name, it.records().len()));
    assert_eq!(Vec::from_iter(instance_counts), [("net", 1)]);
}
