//! Tests for `gantrycd-ls affected FILE...`, which lists the stacks that may be affected if those
//! files change. The files needn't exist, since they may have been deleted.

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
    // Each `.tfbackend` file makes `api` a separate stack, which uses the `.tfvars` of its name.
    let both_api_stacks = "api@dev\napi@prod\n";
    // Each case is the arguments to `affected`, and the stacks that it should print.
    for (files, expected) in [
        ("", ""),
        ("modules/queue/main.tf", both_api_stacks),
        ("modules/deleted/main.tf", both_api_stacks),
        ("modules/queue/orders.json", both_api_stacks),
        // A provider may read any file below a module or stack, such as a function's code.
        ("modules/queue/src/handler.py", both_api_stacks),
        ("web/chart/templates/job.yaml", "web\n"),
        ("web/chart", "web\n"),
        // The module's examples are modules of their own.
        ("modules/queue/examples/main.tf", ""),
        ("api/prod.tfvars web/deleted.tf", "api@prod\nweb\n"),
        ("api/dev.tfbackend", "api@dev\n"),
        // These are in no stack's directory, and match no glob or partly known path.
        ("README.md modules/README.md texts/a.sh", ""),
        // `web` doesn't declare its variable files, so it may use any that are below it.
        ("web/env/prod.tfvars", "web\n"),
        ("web/.terraform.lock.hcl", "web\n"),
        // These match the glob and the two partly known paths in `WEB`.
        ("site/a/index.html", "web\n"),
        ("scripts/start.sh", "web\n"),
        // `-C` changes the directory that paths are relative to.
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
fn a_file_only_affects_the_nearest_stack_above_it() {
    let workspace = Example::empty();
    workspace.write("outer/main.tf", WEB);
    workspace.write("outer/inner/main.tf", WEB);
    workspace.write(
        "unit/terragrunt.hcl",
        r#"terraform { source = "tfr:///a/b/c" }"#,
    );
    for (file, expected) in [
        ("outer/src/handler.py", "outer\n"),
        ("outer/inner/src/handler.py", "outer/inner\n"),
        ("unit/src/handler.py", "unit\n"),
    ] {
        assert_eq!(run(workspace.root(), &["affected", file]).out, expected);
    }
}

#[test]
fn a_file_affects_a_stack_that_names_its_directory() {
    for (path, expected) in [
        ("${path.module}/../../functions/api", "live/a\n"),
        ("${path.root}/../../functions/api/", "live/a\n"),
        ("../../functions/api/handler.py", "live/a\n"),
        ("${path.module}/../../functions/${var.name}", "live/a\n"),
        ("${local.root}/functions/api", "live/a\n"),
        ("${path.cwd}/../../functions/api", "live/a\n"),
        ("./../../functions/api", "live/a\n"),
        ("${abspath(path.module)}/../../functions/api", "live/a\n"),
        (
            r#"${format("%s/functions/%s", local.root, "api")}"#,
            "live/a\n",
        ),
        ("${local.root}/functions/web", ""),
        ("${abspath(local.root)}", ""),
        ("${path.module}/../../functions/api-v2", ""),
        ("${path.module}/../functions/api", ""),
        ("../../${var.name}", ""),
    ] {
        let workspace = Example::empty();
        let archive = format!("data \"archive_file\" \"a\" {{ source_dir = \"{path}\" }}\n");
        let root = "locals { root = \"${path.module}/../..\" }\n";
        workspace.write("live/a/main.tf", WEB.to_owned() + root + &archive);
        let listed = run(workspace.root(), &["affected", "functions/api/handler.py"]);
        assert_eq!(listed.out, expected, "{path}");
    }
}

#[test]
fn a_file_affects_a_unit_whose_input_names_its_directory() {
    let workspace = Example::empty();
    let unit = indoc! {r#"
        terraform { source = "git::https://example.com/function.git?ref=v1" }
        inputs = { code = ["${get_terragrunt_dir()}/../../functions/api"] }
    "#};
    workspace.write("live/a/terragrunt.hcl", unit);
    for (file, expected) in [("api/main.py", "live/a\n"), ("web/main.py", "")] {
        let listed = run(
            workspace.root(),
            &["affected", &format!("functions/{file}")],
        );
        assert_eq!(listed.out, expected, "{file}");
    }
}

#[test]
fn files_read_through_a_backslash_path_or_a_terragrunt_glob_affect_their_stack() {
    let workspace = Example::empty();
    // Stack `api` writes its module sources with Windows path separators.
    workspace.write("api/main.tf", API.replace("../modules/", r"..\\modules\\"));
    workspace.write("modules/queue/main.tf", QUEUE);
    // `unit` is a Terragrunt unit, which declares the files it reads with `mark_glob_as_read`.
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
    // The link's target doesn't exist, as if it had just been deleted.
    std::os::unix::fs::symlink("../shared/x.tf", workspace.path("a/x.tf")).unwrap();
    assert_eq!(
        run(workspace.root(), &["affected", "shared/x.tf"]).out,
        "a\n"
    );
}
