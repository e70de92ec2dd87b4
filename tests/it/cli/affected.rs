//! Tests for the `affected` command, which lists the stacks that changed files may affect.

use gantrycd_support::example::Example;
use indoc::indoc;

use super::run;

/// A stack that calls the module in [`QUEUE`], and another module whose directory was deleted.
const API: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
    module "queue" {
      source   = "../modules/queue"
      for_each = toset(["orders"])
      name     = each.key
    }
    module "deleted" {
      source = "../modules/deleted"
    }
"#};

/// A module that reads a template named after its input, which is `orders.json` for [`API`].
const QUEUE: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sqs_queue" "q" {
      policy = templatefile("${path.module}/${var.name}.json", {})
    }
"#};

/// A stack that reads files through a glob, and through paths that are only partly known.
const WEB: &str = indoc! {r#"
    provider "aws" {}
    variable "unknown" {}
    resource "aws_s3_object" "o" {
      for_each = fileset("../site", "**/*.html")
      nested {
        hash = filemd5("../scripts/${var.unknown}.sh")
        text = file(format("%s/../texts/%s.txt", path.module, var.unknown))
      }
    }
"#};

#[test]
fn a_stack_is_affected_by_its_configuration_and_the_files_it_reads() {
    let workspace = Example::empty();
    for (path, text) in [
        (
            "gantrycd.hcl",
            indoc! {r#"
                stack "api" {
                  var_files = ["*.tfvars"]
                }
            "#},
        ),
        ("api/main.tf", API),
        ("api/dev.tfbackend", ""),
        ("api/prod.tfbackend", ""),
        ("api/prod.tfvars", ""),
        ("modules/queue/main.tf", QUEUE),
        ("web/main.tf", WEB),
    ] {
        workspace.write(path, text);
    }
    let api = "api@dev\napi@prod\n";
    // Each case is the arguments to `affected`, and the stacks that it should print.
    for (files, expected) in [
        ("", ""),
        ("modules/queue/main.tf", api),
        ("modules/deleted/main.tf", api),
        ("modules/queue/orders.json", api),
        (
            "modules/queue/other.json modules/queue/examples/main.tf",
            "",
        ),
        ("api/prod.tfvars web/deleted.tf", "api@prod\nweb\n"),
        ("api/dev.tfbackend", "api@dev\n"),
        ("api/other.tfvars web/README.md site/a.css texts/a.sh", ""),
        ("web/env/prod.tfvars", "web\n"),
        ("web/.terraform.lock.hcl", "web\n"),
        ("site/a/index.html", "web\n"),
        ("scripts/start.sh", "web\n"),
        ("-C api ../texts/a.txt", "web\n"),
    ] {
        let arguments: Vec<_> = ["affected"]
            .into_iter()
            .chain(files.split_whitespace())
            .collect();
        let listed = run(workspace.root(), &arguments);
        assert_eq!((listed.code, &*listed.out), (Some(0), expected), "{files}");
    }
}

#[test]
fn backslash_module_sources_and_mark_glob_as_read_are_followed() {
    let workspace = Example::empty();
    workspace.write("api/main.tf", API.replace("../modules/", r"..\\modules\\"));
    workspace.write("modules/queue/main.tf", QUEUE);
    workspace.write("unit/main.tf", "");
    let unit = indoc! {r#"
        locals {
          files = mark_glob_as_read("../data/*.yaml")
        }
    "#};
    workspace.write("unit/terragrunt.hcl", unit);
    for (file, expected) in [
        ("modules/queue/orders.json", "api\n"),
        ("data/deleted.yaml", "unit\n"),
        ("data/README.md", ""),
        ("other/teams.yaml", ""),
    ] {
        assert_eq!(
            run(workspace.root(), &["affected", file]).out,
            expected,
            "{file}"
        );
    }
}

#[cfg(unix)]
#[test]
fn deleting_a_symlink_target_affects_the_stack_with_the_link() {
    let workspace = Example::empty();
    workspace.write("a/main.tf", WEB);
    workspace.write("b/main.tf", WEB);
    std::os::unix::fs::symlink("../shared/x.tf", workspace.path("a/x.tf")).unwrap();
    assert_eq!(
        run(workspace.root(), &["affected", "shared/x.tf"]).out,
        "a\n"
    );
}
