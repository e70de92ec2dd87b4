//! Tests for renaming a stack's input variables and outputs, with and without Terragrunt.
//!
//! `«old»` marks each occurrence that must be renamed, and `‹before→after›` any other expected
//! edit.

use indoc::indoc;

use super::{check, check_refusal};

/// Expands `BACKEND(key)` into an S3 backend, and `STATE(key)` into the `terraform_remote_state`
/// arguments that read it.
fn with_backends(text: &str) -> String {
    let [backend, state] =
        [r"BACKEND\((.*)\)", r"STATE\((.*)\)"].map(|it| regex::Regex::new(it).unwrap());
    let text = backend.replace_all(
        text,
        indoc! {r#"
            terraform {
              backend "s3" {
                bucket = "b"
                key = "$1"
              }
            }"#},
    );
    state
        .replace_all(
            &text,
            "backend = \"s3\"\n  config = { bucket = \"b\", key = \"$1\" }",
        )
        .into_owned()
}

#[test]
fn root_variable_is_renamed_in_all_files_that_set_it() {
    check(&with_backends(indoc! {r#"
        #- gantrycd.hcl
        stack "a" {
          var_files = ["../values/a.tfvars"]
          variables = { "«old»" = 1 }
        }
        #- a/main.tf
        BACKEND(a)
        variable "«old»" { default = 0 }
        #- a/terraform.tfvars.json
        {"«old»": {"old": 1}}
        #- a/env/unused.tfvars
        «old» = 2
        #- values/a.tfvars
        «old» = 3
        #- a/nested/main.tf
        BACKEND(b)
        variable "old" {}
        #- a/nested/terraform.tfvars
        old = 4
    "#}));
}

#[test]
fn root_variable_rename_is_refused_if_a_value_could_be_lost() {
    let set = "#- a/terraform.tfvars\nold = 1\n";
    for (reason, set, more) in [
        ("no known file sets it for stack `a`", "", ""),
        (
            "no known file sets it for stack `a`",
            "",
            "#- gantrycd.hcl\nvariables = { old = 1 }",
        ),
        ("already in use", set, "new = 2"),
        (
            "Add the file to the `var_files` setting",
            set,
            indoc! {"
                #- main.tf
                BACKEND(b)
                #- values/prod.tfvars
                old = 2"},
        ),
        (
            "a file shared with `a/setup`",
            set,
            indoc! {r#"
                #- a/setup/main.tf
                #- a/a.tftest.hcl
                run "a" {
                  module { source = "./setup" }
                  variables { a = var.old }
                }"#},
        ),
        (
            "Add the file to the `var_files` setting",
            set,
            "#- values/prod.tfvars\nold = 2",
        ),
        (
            "cannot follow",
            set,
            indoc! {"
                #- .github/workflows/a.yml
                env:
                  TF_VAR_old: x"},
        ),
        (
            "cannot follow",
            set,
            indoc! {"
                #- .github/workflows/a.yml
                env:
                  OPTIONS: -var='old=x'"},
        ),
        (
            "a file shared with stack `b`",
            set,
            indoc! {r#"
                #- gantrycd.hcl
                variables = { old = 1 }
                #- b/main.tf
                BACKEND(b)
                variable "old" {}"#},
        ),
    ] {
        let stack = indoc! {r#"
            #- a/main.tf
            BACKEND(a)
            variable "$0old" { default = 0 }
        "#};
        check_refusal(reason, &with_backends(&format!("{stack}{set}{more}\n")));
    }
}

/// The stack `app` reads the state of `net`, of `other`, and of stacks that can't be determined.
const READER: &str = indoc! {r#"
    #- other/main.tf
    BACKEND(other)
    output "old" { value = 1 }
    #- app/main.tf
    BACKEND(app)
    variable "x" {}
    data "terraform_remote_state" "net" {
      STATE(net)
    }
    data "terraform_remote_state" "all" {
      for_each = toset(["net", "other"])
      STATE(${each.key})
    }
    data "terraform_remote_state" "unknown" {
      STATE(${var.x})
    }
    data "terraform_remote_state" "unrelated" {
      STATE(teams/${var.x})
    }
"#};

#[test]
fn root_output_is_renamed_in_downstream_stacks() {
    let uses = indoc! {r#"

        locals {
          net = data.terraform_remote_state.net.outputs
          a   = [local.net.«old», false ? data.terraform_remote_state.net.outputs["«old»"] : 1]
          b   = data.terraform_remote_state.all["net"].outputs.«old»
          c   = data.terraform_remote_state.all["other"].outputs.old
          d   = [data.terraform_remote_state.unrelated.outputs.old, data.terraform_remote_state.unknown.outputs.a]
          e   = data.terraform_remote_state.ignored[0].outputs.‹old→new›
        }
        # gantrycd:resource-identity: ignore=true
        data "terraform_remote_state" "ignored" {
          count = 0
          STATE(net)
        }
        #- net/main.tf
        BACKEND(net)
        output "«old»" { value = 1 }
    "#};
    check(&with_backends(&[READER, uses].concat()));
}

#[test]
fn output_rename_is_refused_if_a_consumer_has_a_fallback_or_is_ambiguous() {
    let owner = indoc! {r#"
        #- net/main.tf
        BACKEND(net)
        output "$0old" { value = 1 }
    "#};
    for (reason, value) in [
        ("fallback", "try(DATA.net.outputs.old, 1)"),
        ("fallback", r#"lookup(DATA.net.outputs, "old", 1)"#),
        (
            "this output or another one",
            "merge({ old = 1 }, DATA.net.outputs).old",
        ),
        ("this output or another one", "DATA.unknown.outputs.old"),
        (
            "this output or another one",
            "[for s in DATA.all : s.outputs.old]",
        ),
        ("as a whole", "DATA.net.outputs"),
        ("computed key", "DATA.net.outputs[var.x]"),
    ] {
        let value = value.replace("DATA", "data.terraform_remote_state");
        check_refusal(
            reason,
            &with_backends(&format!(
                "{READER}output \"a\" {{ value = {value} }}\n{owner}"
            )),
        );
    }
    let scoped = indoc! {r#"
        check "a" {
          data "terraform_remote_state" "scoped" {}
          assert { condition = data.terraform_remote_state.scoped.outputs.old }
        }
    "#};
    check_refusal(
        "this output or another one",
        &with_backends(&[READER, scoped, owner].concat()),
    );
    let defaults = READER.replacen("STATE", "defaults = { old = 1 }\n  STATE", 1);
    check_refusal("fallback", &with_backends(&(defaults + owner)));
}

/// Two Terragrunt units. Each uppercase word is a symbol that the tests rename in turn.
const UNITS: &str = indoc! {r#"
    #- root.hcl
    locals { INCLUDED = "eu" }
    inputs = { region = local.INCLUDED }
    #- modules/net/main.tf
    variable "region" {}
    output "OUTPUT" { value = 1 }
    #- modules/app/main.tf
    variable "region" {}
    variable "INPUT" {}
    #- net/terragrunt.hcl
    include "root" { path = "../root.hcl" }
    terraform { source = "../modules/net" }
    #- app.hcl
    inputs = { "INPUT" = 0 }
    #- app/terragrunt.hcl
    include "root" { path = "../root.hcl" }
    include "app" { path = "../app.hcl" }
    terraform { source = "../modules/app" }
    locals { LOCAL = {} }
    dependency "net" {
      config_path  = "../net"
      mock_outputs = { OUTPUT = "mock" }
    }
    inputs = merge(local.LOCAL, { INPUT = dependency.net.outputs.OUTPUT })
"#};

#[test]
fn inputs_outputs_and_locals_are_renamed_in_terragrunt_files() {
    let names = ["OUTPUT", "INPUT", "LOCAL", "INCLUDED"];
    for renamed in names {
        let text = UNITS.replace(renamed, "«old»");
        check(
            &names
                .iter()
                .fold(text, |text, other| text.replace(other, "old")),
        );
    }
}

#[test]
fn terragrunt_rename_is_refused_for_shared_computed_or_generated_names() {
    let merged = "mock_outputs_merge_strategy_with_state = \"shallow\"\n  mock_outputs";
    let generate = indoc! {r#"
        generate "a" {
          path = "a.tf"
          if_exists = "skip"
          contents = "locals { a = var.INPUT }"
        }
        dependency"#};
    let disabled = generate.replace("path", "disable = true\n  path");
    // Each case replaces `from` with `to` in the fixture, and then tries to rename `name`.
    for (reason, name, [from, to]) in [
        ("a file shared with", "region", ["", ""]),
        ("fallback", "OUTPUT", ["mock_outputs", merged]),
        (
            "as a whole",
            "OUTPUT",
            ["local.LOCAL", "dependency.net.outputs"],
        ),
        (
            "a mock uses computed keys",
            "OUTPUT",
            [r#"{ OUTPUT = "mock" }"#, "local.LOCAL"],
        ),
        (
            "this output or another one",
            "OUTPUT",
            ["\"../net\"", r#"get_env("NET")"#],
        ),
        (
            "unknown `source`",
            "OUTPUT",
            ["\"../modules/net\"", r#"get_env("NET")"#],
        ),
        (
            "cannot follow",
            "INPUT",
            ["OUTPUT })", "OUTPUT }, tomap({ INPUT = 1 }))"],
        ),
        (
            "may read this file's locals",
            "INCLUDED",
            [
                r#"{ path = "../root.hcl" }"#,
                indoc! {r#"
                    {
                      path = "../root.hcl"
                      expose = true
                    }"#},
            ],
        ),
        ("generated code", "INPUT", ["dependency", generate]),
        (
            "cannot edit that string",
            "INPUT",
            ["dependency", &disabled],
        ),
        (
            "may read this file's locals",
            "shared",
            [
                "locals { LOCAL",
                indoc! {r#"
                    locals { a = read_terragrunt_config("../b.hcl") }
                    #- b.hcl
                    locals { shared = 1 }
                    locals { LOCAL"#},
            ],
        ),
    ] {
        check_refusal(
            reason,
            &UNITS
                .replacen(from, to, 1)
                .replacen(name, &format!("$0{name}"), 1),
        );
    }
}
