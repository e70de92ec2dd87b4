//! Tests that `explain` prints the value of a local or variable, and where that value comes from.

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use indoc::indoc;

use super::{json, run};

/// A stack and a Terragrunt unit that both use the module `m`. Each `#- PATH` line starts a file.
const FILES: &str = indoc! {r#"
    #- m/main.tf
    variable "stage" {}
    locals { name = "shop-${var.stage}" }
    #- live/a/main.tf
    terraform {
      backend "local" {}
    }
    variable "env" {}
    module "m" {
      source = "../../m"
      stage  = var.env
    }
    #- live/a/terraform.tfvars
    env = "prod"
    #- live/unit/terragrunt.hcl
    terraform { source = "../../m" }
    locals { team = upper("web") }
"#};

#[test]
fn explain_prints_the_value_of_a_local_or_variable_and_where_it_was_set() {
    let workspace = Example::empty();
    write_files(workspace.root(), FILES);
    let explain =
        |subject, format| run(workspace.root(), &["explain", subject, "--format", format]);
    // A subject is a stack's name, a slash and an address. The stack is optional.
    assert_eq!(
        explain("live/a/module.m.local.name", "text").out,
        "local.name\n\"shop-prod\" in `live/a`, from env in terraform.tfvars \
         (live/a/terraform.tfvars:1)\n"
    );
    for (subject, value) in [
        ("live/a/var.env", "\"prod\""),
        ("var.env", "\"prod\""),
        ("live/unit/local.team", "\"WEB\""),
        // The unit doesn't set `stage`, so that part of the string is unknown.
        ("live/unit/local.name", "\"shop-${…}\""),
    ] {
        let report = json(&explain(subject, "json"));
        // `asked` says what kind of subject this is.
        assert_eq!(report["asked"], "value");
        assert_eq!(report["values"][0]["value"], value, "{subject}");
    }
    // In this stack, the local is inside `module.m`, so the root module has no such value.
    assert_eq!(explain("live/a/local.name", "text").code, Some(1));
}
