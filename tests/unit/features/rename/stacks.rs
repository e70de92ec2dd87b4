//! Tests for renaming a stack's input variables and outputs, with and without Terragrunt.
//!
//! In a fixture, `#- path` starts a file. `check` renames the symbol to `new`, starting from each
//! `«old»` in turn, and expects exactly those occurrences to change, along with any edits written
//! as `‹before→after›`. `check_refusal` expects the rename at the cursor `$0` to be refused with a
//! message that contains the given reason.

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

/// `a/nested` is a separate stack with its own variable `old`.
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
fn root_variable_rename_is_refused_unless_everything_that_sets_it_can_be_updated_safely() {
    let tfvars = "#- a/terraform.tfvars\nold = 1\n";
    // Each case is part of the refusal message, the stack's `terraform.tfvars` (empty if it has
    // none), and text to append to the fixture.
    for (reason, tfvars, more) in [
        // Without a variable file, a pipeline may be passing the old name. A value in
        // `gantrycd.hcl` doesn't rule that out, because Terraform never reads that file.
        ("no known file sets it for stack `a`", "", ""),
        (
            "no known file sets it for stack `a`",
            "",
            "#- gantrycd.hcl\nvariables = { old = 1 }",
        ),
        // The variable file already sets `new`.
        ("already in use", tfvars, "new = 2"),
        // `values/prod.tfvars` could belong to either stack.
        (
            "Add the file to the `var_files` setting",
            tfvars,
            indoc! {"
                #- main.tf
                BACKEND(b)
                #- values/prod.tfvars
                old = 2"},
        ),
        // A test run of another module uses the variable.
        (
            "a file shared with `a/setup`",
            tfvars,
            indoc! {r#"
                #- a/setup/main.tf
                #- a/a.tftest.hcl
                run "a" {
                  module { source = "./setup" }
                  variables { a = var.old }
                }"#},
        ),
        // A variable file that no stack lists is an obstacle even if there is only one stack.
        (
            "Add the file to the `var_files` setting",
            tfvars,
            "#- values/prod.tfvars\nold = 2",
        ),
        // A workflow passes the variable by name.
        (
            "cannot follow",
            tfvars,
            indoc! {"
                #- .github/workflows/a.yml
                env:
                  TF_VAR_old: x"},
        ),
        (
            "cannot follow",
            tfvars,
            indoc! {"
                #- .github/workflows/a.yml
                env:
                  OPTIONS: -var='old=x'"},
        ),
        // The setting also applies to the variable `old` of stack `b`.
        (
            "a file shared with stack `b`",
            tfvars,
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
        check_refusal(reason, &with_backends(&format!("{stack}{tfvars}{more}\n")));
    }
}

/// The stack `app` reads the state of `net` and of `other`. Its data source `unknown` could read
/// any stack, whereas `unrelated` can't read `net`, because its key starts with `teams/`. The tests
/// append to `app/main.tf`, and add the stack `net`.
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

/// References are renamed even in an untaken branch, or through a disabled and ignored data source.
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
fn root_output_rename_is_refused_if_a_downstream_use_has_a_fallback_or_is_ambiguous() {
    let owner = indoc! {r#"
        #- net/main.tf
        BACKEND(net)
        output "$0old" { value = 1 }
    "#};
    for (reason, value) in [
        // `app` would silently use the fallback until `net` is applied.
        ("fallback", "try(DATA.net.outputs.old, 1)"),
        ("fallback", r#"lookup(DATA.net.outputs, "old", 1)"#),
        // The same `.old` could also refer to something else.
        (
            "this output or another one",
            "merge({ old = 1 }, DATA.net.outputs).old",
        ),
        ("this output or another one", "DATA.unknown.outputs.old"),
        (
            "this output or another one",
            "[for s in DATA.all : s.outputs.old]",
        ),
        // The output's name is part of the value, or may be the value of `var.x`.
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
    // A data source inside a `check` block could read any stack.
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
    // Add `defaults` to the data source `net`. They are a fallback too.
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
    // Rename one symbol at a time. The others are also called `old`, and must stay as they are.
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
fn terragrunt_rename_is_refused_if_a_use_cannot_be_updated_safely() {
    let merged = "mock_outputs_merge_strategy_with_state = \"shallow\"\n  mock_outputs";
    let generate = indoc! {r#"
        generate "a" {
          path = "a.tf"
          if_exists = "skip"
          contents = "locals { a = var.INPUT }"
        }
        dependency"#};
    let disabled = generate.replace("path", "disable = true\n  path");
    // Each case is part of the refusal message, the symbol to rename, and an edit that replaces the
    // first `from` in `UNITS` with `to`.
    for (reason, name, [from, to]) in [
        // No edit is needed: `root.hcl` passes `region` to both modules.
        ("a file shared with", "region", ["", ""]),
        // Add a merge strategy to the dependency. A mock that is merged with the state acts as a
        // fallback.
        ("fallback", "OUTPUT", ["mock_outputs", merged]),
        // The inputs become `merge(dependency.net.outputs, …)`, which uses every output name.
        (
            "as a whole",
            "OUTPUT",
            ["local.LOCAL", "dependency.net.outputs"],
        ),
        // With `mock_outputs = local.LOCAL`, the mock's keys aren't written out.
        (
            "a mock uses computed keys",
            "OUTPUT",
            [r#"{ OUTPUT = "mock" }"#, "local.LOCAL"],
        ),
        // The dependency's path, or the module of `net`, is unknown.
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
        // The input is also passed through `tomap`.
        (
            "cannot follow",
            "INPUT",
            ["OUTPUT })", "OUTPUT }, tomap({ INPUT = 1 }))"],
        ),
        // `expose` lets the including unit read the locals of `root.hcl`.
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
        // Insert a `generate` block that uses the variable. It prevents the rename even if it is
        // disabled.
        ("generated code", "INPUT", ["dependency", generate]),
        (
            "cannot edit that string",
            "INPUT",
            ["dependency", &disabled],
        ),
        // `app` loads a new file `b.hcl`, which declares the local `shared`. The rest of
        // `app/terragrunt.hcl` ends up in that file too.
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
