//! Tests for the `affected` command, which lists the stacks that changed files may affect.

use gantrycd_support::example::Example;
use indoc::indoc;

use super::run;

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

const QUEUE: &str = indoc! {r#"

    variable "name" {}
    resource "aws_sqs_queue" "q" {
      policy = templatefile("${path.module}/${var.name}.json", {})
    }
"#};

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
fn a_stack_is_listed_for_its_configuration_and_for_the_files_that_it_reads() {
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
fn a_source_with_backslashes_and_a_marked_glob_count() {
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
fn the_target_of_a_link_counts_even_if_it_is_deleted() {
    let workspace = Example::empty();
    workspace.write("a/main.tf", WEB);
    workspace.write("b/main.tf", WEB);
    std::os::unix::fs::symlink("../shared/x.tf", workspace.path("a/x.tf")).unwrap();
    assert_eq!(
        run(workspace.root(), &["affected", "shared/x.tf"]).out,
        "a\n"
    );
}
