//! Tests for renaming symbols within a module, and variables and outputs across a module and its
//! callers.
//!
//! In a fixture, `#- path` starts a file. `check` renames the symbol to `new`, starting from each
//! `«old»` in turn, and expects exactly those occurrences to change. `check_refusal` expects the
//! rename at the cursor `$0` to be refused with a message that contains the given reason.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{check, check_refusal, run};

/// Each unmarked `local.old` only looks like a reference. It is in a comment or plain text, is
/// escaped, is shadowed by an iterator called `local`, names a provider or an attribute, or belongs
/// to another module.
#[test]
fn local_is_renamed_in_every_kind_of_file_and_expression() {
    check(indoc! {r#"
        #- main.tf
        locals {
          «old» = 1 # local.old
          older = "local.old $${local.old} ${local.«old»} %{if local.«old» > 0}x%{endif}"
          text  = <<-EOT
            %{for local in local.«old»}${local.old}%{endfor} ${local.«old»}
          EOT
          loop  = { for local, v in local.«old» : local.old => v.old if var.old }
          keys  = { old = local.older, (local.«old») = x.local.old }
        }
        resource "local_file" "a" {
          provider = local.old[local.«old»]
          dynamic "rule" {
            for_each = local.«old»
            iterator = local
            content { a = local.old }
          }
          lifecycle { ignore_changes = [local.old] }
        }
        #- override.tf
        locals { «old» = 2 }
        #- tool.tf
        output "a" { value = local.«old» }
        #- tool.tofu
        output "a" { value = [local.«old»] }
        #- more.tf.json
        {"output": {"b": {"//": "${local.old}", "value": {"${local.«old»}": "\"é\u00e9 ${local.«old»}"}}}}
        #- tests/a.tftest.hcl
        run "own" {
          assert { condition = local.«old» == 1 }
        }
        run "other" {
          module { source = "./other" }
          assert { condition = local.old == 1 }
        }
        #- b.tftest.json
        {"run": {"own": {"assert": {"condition": "${local.«old» == 1}"}}}}
        #- other/main.tf
        locals { old = local.new }
    "#});
}

/// The resource and the subnet data source that are also called `old` stay as they are.
#[test]
fn data_source_is_renamed_without_a_moved_block() {
    check(indoc! {r#"
        #- main.tf
        data "aws_vpc" "«old»" {}
        resource "aws_vpc" "old" {
          a          = [data.aws_vpc.«old»[*].id, data.aws_subnet.old.id, aws_vpc.old]
          depends_on = [data.aws_vpc.«old», "data.aws_vpc.«old»"]
        }
        #- a.tftest.hcl
        override_data { target = data.aws_vpc.«old» }
    "#});
}

#[test]
fn local_rename_is_refused_on_a_name_clash_a_syntax_error_or_a_use_in_generated_code() {
    // Each case is part of the refusal message, and text that continues `main.tf` or starts another
    // file.
    for (reason, more) in [
        ("already in use. See main.tf:2", "locals { new = 1 }"),
        ("already in use", "#- a.tofu\nlocals { new = 1 }"),
        ("syntax error", "#- b.tf\noutput \"a\" { value = [1 2] }"),
        ("syntax error", "#- a.tftest.hcl\nrun \"a\" {"),
        (
            "generated code",
            indoc! {"
                #- b.tf
                # Generated. DO NOT EDIT
                locals { a = local.old }"},
        ),
    ] {
        check_refusal(
            reason,
            &formatdoc! {"
                #- main.tf
                locals {{ $0old = 1 }}
                {more}
            "},
        );
    }
}

/// `live` has its own variable `old`, and its call `b` is to a different module.
#[test]
fn module_variable_is_renamed_in_all_calls_and_test_files() {
    check(indoc! {r#"
        #- modules/m/main.tf
        variable "«old»" {
          validation { condition = var.«old» != "" }
        }
        #- modules/m/tests/a.tftest.hcl
        variables { «old» = 1 }
        run "a" {
          variables { «old» = var.«old» + 1 }
          expect_failures = [var.«old»]
        }
        #- modules/m/tests/terraform.tfvars
        «old» = 2
        #- examples/unused/main.tf.json
        {"module": {"m": {"source": "../../modules/m", "«old»": {"old": 1}}}}
        #- live/main.tf
        variable "old" {}
        module "a" {
          source = "../modules/m/"
          «old»  = var.old
        }
        module "b" {
          source = "acme/m/aws"
          old    = 1
        }
        #- live/a_override.tf
        module "a" { «old» = 2 }
    "#});
}

#[test]
fn variable_rename_is_refused_if_it_may_affect_a_module_that_cannot_be_updated_safely() {
    let module = "#- modules/m/main.tf\nvariable \"$0old\" {}\n";
    for (reason, more) in [
        // The call's source is unknown, or can't be parsed, so it may be this module.
        (
            "computed",
            indoc! {r#"
                #- main.tf
                variable "m" {}
                module "a" { source = "./modules/${var.m}" }"#},
        ),
        (
            "syntax error",
            indoc! {r#"
                #- main.tf
                module "a {
                  source = "./modules/m"
                  old = 1
                }"#},
        ),
        // The test file's `variables` block also sets the variable `old` of the setup module.
        (
            "a file shared with `modules/m/setup`",
            indoc! {r#"
                #- modules/m/setup/main.tf
                variable "old" {}
                #- modules/m/a.tftest.hcl
                variables { old = 1 }
                run "a" {
                  module { source = "./setup" }
                }"#},
        ),
    ] {
        check_refusal(reason, &format!("{module}{more}\n"));
    }
    // The variable is declared in a registry module.
    let call = indoc! {r#"
        #- main.tf
        module "a" {
          source = "acme/m/aws"
          $0old = 1
        }
    "#};
    check_refusal("not in this workspace", call);
}

/// Calls the module `m` once on its own, once with `count` and once with `for_each`.
const CALLS: &str = indoc! {r#"
    #- main.tf
    module "one" { source = "./modules/m" }
    module "list" {
      source = "./modules/m"
      count  = 2
    }
    module "map" {
      source   = "./modules/m"
      for_each = { old = 1 }
    }
"#};

/// Each unmarked `old` is something else: an attribute of the output's value, an instance or map
/// key, a loop variable, or an output of another module.
#[test]
fn module_output_is_renamed_through_instances_loops_and_locals() {
    let uses = indoc! {r#"

        locals {
          a = [module.one.«old».old, module.one["«old»"], try(module.list[0].«old», null), module.other.old]
          b = [module.list[*].«old», module.list.*.«old», one(module.list).«old», module.one[*].«old»]
          c = [module.map.old.«old», module.map[var.k].«old», values(module.map)[*].«old»]
          d = [for old, m in module.map : [m.«old», [for m in var.x : m.old]]]
          e = "%{for m in module.list}${m.«old»}%{endfor}"
          f = { old = var.on ? module.one : null }
          g = [local.f.old.«old», length(module.list), keys(module.map), lookup(module.one, "«old»", 1)]
        }
        resource "x_y" "a" {
          for_each   = { for k, m in module.map : k => m }
          a          = each.value.«old»
          depends_on = [module.one, module.list]
          dynamic "rule" {
            for_each = module.list
            content { a = rule.value.«old» }
          }
        }
        resource "x_y" "b" { a = each.value.old }
        #- a.tftest.hcl
        override_module {
          target  = module.one
          outputs = { «old» = 1 }
        }
        run "m" {
          module { source = "./modules/m" }
          assert { condition = output.«old» }
        }
        run "root" {
          assert { condition = [run.m.«old», module.one.«old», output.old] }
        }
        #- modules/m/main.tf
        output "«old»" { value = 1 }
    "#};
    check(&[CALLS, uses].concat());
}

#[test]
fn output_rename_is_refused_if_it_could_change_the_value_of_an_expression() {
    for (reason, value) in [
        // The whole module object is used, so the output's name is part of the result.
        ("as a whole", "jsonencode(module.one)"),
        ("as a whole", "module.map"),
        ("as a whole", "values(module.one)"),
        ("as a whole", "keys(module.one)"),
        ("as a whole", "[for k, v in module.one : v]"),
        ("as a whole", "[for m in module.list : m]"),
        ("as a whole", "\"${local.alias}\""),
        ("as a whole", "var.on ? module.one : var.other"),
        // The key may or may not be `old`.
        ("computed key", "module.one[var.name]"),
        ("computed key", "lookup(module.list[0], var.name)"),
        // The same `.old` also applies to another object.
        (
            "this output or another one",
            "try(module.list[0], { old = 1 }).old",
        ),
        (
            "this output or another one",
            "[for m in [module.one, module.other] : m.old]",
        ),
        // The expression would start finding the output instead of using its fallback.
        ("already in use", "try(module.one.new, 1)"),
    ] {
        let output = "#- modules/m/main.tf\noutput \"$0old\" { value = 1 }\n";
        let uses = formatdoc! {r#"
            locals {{ alias = module.one }}
            output "a" {{ value = {value} }}
        "#};
        check_refusal(reason, &[CALLS, &uses, output].concat());
    }
}

#[cfg(unix)]
#[test]
fn rename_in_a_symlinked_file_covers_every_module_that_shares_it() {
    // Builds a fixture in which `a/x.tf` and `b/x.tf` are symlinks to `shared/x.tf`.
    let link = |text: &str| {
        let fixture = Fixture::new(text);
        for stack in ["a", "b"] {
            std::os::unix::fs::symlink("../shared/x.tf", fixture.path(stack).join("x.tf")).unwrap();
        }
        fixture
    };
    let fixture = link(indoc! {"
        #- shared/x.tf
        locals { a = local.old }
        #- a/main.tf
        locals { $0old = 1 }
        #- b/main.tf
        locals { old = 2 }
    "});
    let edits = run(&fixture, "new").unwrap().unwrap().edits;
    let paths = Vec::from_iter(edits.iter().map(|it| it.location.path.to_path_buf()));
    assert_eq!(
        paths,
        ["a/main.tf", "b/main.tf", "shared/x.tf"].map(|it| fixture.path(it))
    );

    // Here the shared call resolves to a different module in each stack.
    let fixture = link(indoc! {r#"
        #- shared/x.tf
        module "m" {
          source = "./m"
          old = 1
        }
        #- a/m/main.tf
        variable "$0old" {}
        #- b/m/main.tf
        variable "old" {}
    "#});
    let refusal = run(&fixture, "new").unwrap_err().to_string();
    assert!(refusal.contains("a file shared with `b/x.tf`"), "{refusal}");
}
