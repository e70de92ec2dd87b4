//! Tests for Terragrunt units whose own file doesn't tell the whole story: they depend on an
//! unknown `get_env` value, a hook, a file read with `read_terragrunt_config`, or a stack file
//! (`terragrunt.stack.hcl`). The tests check which dependencies and removed outputs we still find,
//! and whether the directory is a unit at all.
//!
//! In a fixture, `#- path` starts a file, and the state line `output.NAME` records an output.
//! `tests/real/tools/terraform/unit_readers.rs` covers missing outputs when there is no state.

use gantrycd_checks::run;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// The modules of the units `net` and `app`, and the state of `net`. The output `subnet_id` is in
/// the state but no longer in the module, so the next apply removes it.
const FILES: &str = indoc! {r#"
    #- modules/net/main.tf
    output "id" { value = 1 }
    #- net/terraform.tfstate
    output.id
    output.subnet_id
    #- app/main.tf
    variable "subnet" {}
"#};

/// A hook that runs an unknown script, which could change the module's files.
const HOOK: &str = indoc! {r#"
    before_hook "lint" {
      commands = ["apply"]
      execute = ["./lint.sh"]
    }"#};

/// Returns the upstream unit `net`. `hook` goes inside its `terraform` block, and `rest`
/// follows that block.
fn net_unit(source: &str, hook: &str, rest: &str) -> String {
    formatdoc! {"
        #- net/terragrunt.hcl
        terraform {{
          source = {source}
          {hook}
        }}
        {rest}
    "}
}

/// Returns the downstream unit `app`, which reads `subnet_id`. `arguments` go in its `dependency`
/// block.
fn app_unit(arguments: &str) -> String {
    formatdoc! {r#"
        #- app/terragrunt.hcl
        dependency "net" {{
          config_path = "../net"
          {arguments}
        }}
        inputs = {{ subnet = dependency.net.outputs.subnet_id }}
    "#}
}

/// Returns `SEVERITY CODE` for each finding, separated by commas.
fn findings(text: &str) -> String {
    let findings = run(&Fixture::new(text).snapshot(), &Default::default());
    let lines = findings
        .iter()
        .map(|it| format!("{} {}", it.severity.as_str(), it.code));
    Vec::from_iter(lines).join(", ")
}

/// Returns the upstream stack of each dependency.
fn upstream_stacks(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    Vec::from_iter(snapshot.dependencies().map(|it| it.owner.stack.label()))
}

/// Each case is the unit `net`, the arguments of the `dependency` block in `app`, and the findings.
/// `missing-output` is reported in `app`, and `breaks-reader` in `net`.
#[test]
fn removed_output_is_an_error_only_if_it_certainly_breaks_the_consumer() {
    let local = "\"../modules/net\"";
    let local_or_remote = format!(r#"get_env("E") == "" ? {local} : "tfr:///shop/net/aws""#);
    // Generates a file that either is empty or contains `code`.
    let generate = |code: &str| {
        formatdoc! {r#"
            generate "g" {{
              path = "g.tf"
              contents = get_env("E") == "" ? "" : {code:?}
            }}"#}
    };
    // Settings that declare the hook `lint` harmless, and settings that name another hook instead.
    let harmless = "#- gantrycd.hcl\nharmless_hooks = [\"lint\"]";
    let other_hook = harmless.replace("lint", "other");
    let maybe_enabled = r#"enabled = get_env("E") == """#;
    let proven = "warning missing-output, error breaks-reader";
    #[rustfmt::skip]
    let cases = [
        // A generated file only matters if it might declare the output.
        (net_unit(local, "", &generate("locals {}")), "", proven),
        (net_unit(local, "", &generate(r#"output "subnet_id" {}"#)), "", ""),
        // The hook might add the output, unless the settings declare that very hook harmless.
        (net_unit(local, HOOK, ""), "", "information missing-output"),
        (net_unit(local, HOOK, harmless), "", proven),
        (net_unit(local, HOOK, &other_hook), "", "information missing-output"),
        // We can't tell which module is used, and only the local one is known to lack the output.
        (net_unit(&local_or_remote, "", ""), "", "warning missing-output"),
        // The dependency may be disabled, which lowers the severity.
        (net_unit(&local_or_remote, "", ""), maybe_enabled, "information missing-output"),
        (net_unit(local, "", ""), maybe_enabled, "warning missing-output, warning breaks-reader"),
    ];
    for (net, arguments, expected) in cases {
        let found = findings(&[FILES, &net, &app_unit(arguments)].concat());
        assert_eq!(found, expected, "{net}{arguments}");
    }
}

#[test]
fn dependency_from_read_terragrunt_config_is_inherited_only_if_its_outputs_are_used() {
    let net = net_unit("\"../modules/net\"", "", "");
    let text = |value: &str| {
        formatdoc! {r#"
            {FILES}{net}#- common.hcl
            locals {{ a = 1 }}
            dependency "net" {{ config_path = "net" }}
            #- app/terragrunt.hcl
            locals {{ c = read_terragrunt_config("../common.hcl") }}
            inputs = {{ subnet = {value} }}
        "#}
    };
    assert_eq!(
        upstream_stacks(&text("local.c.dependency.net.outputs.id")),
        ["net"]
    );
    assert!(upstream_stacks(&text("local.c.locals.a")).is_empty());
}

#[test]
fn dependency_on_terragrunt_stack_hcl_is_a_dependency_on_each_of_its_units() {
    let unit = |name| {
        formatdoc! {r#"
            unit "{name}" {{
              source = "../unit"
              path = "{name}"
            }}
        "#}
    };
    let units = unit("a") + &unit("b");
    let text = formatdoc! {r#"
        #- unit/terragrunt.hcl
        #- unit/main.tf
        output "id" {{ value = 1 }}
        #- base/terragrunt.stack.hcl
        {units}#- app/main.tf
        variable "id" {{}}
        #- app/terragrunt.hcl
        dependency "base" {{ config_path = "../base" }}
        inputs = {{ id = dependency.base.outputs.a.id }}
    "#};
    assert_eq!(
        upstream_stacks(&text),
        ["base/.terragrunt-stack/a", "base/.terragrunt-stack/b"]
    );
    // `outputs.a` names a unit, so it must not be reported as a missing output.
    assert_eq!(findings(&text), "");
}

/// `values` is supplied by the stack file that generates a unit from a template, so a file that
/// fails without it is only a template. Each case is an input, and whether `a` is a unit.
#[test]
fn terragrunt_hcl_that_needs_values_from_a_stack_file_is_not_a_unit() {
    for (value, is_unit) in [
        // `try` falls back to "a" if there are no `values`.
        (r#"try(values.n, "a")"#, true),
        (r#"try(values["n"], "a")"#, true),
        (r#"try(lookup(values, "n", "b"), "a")"#, true),
        // These fail without `values`.
        ("values.n", false),
        ("try(values.m, values.n)", false),
        (r#"lookup(values, "n", "a")"#, false),
    ] {
        let text = formatdoc! {r#"
            #- a/main.tf
            variable "n" {{}}
            #- a/terragrunt.hcl
            inputs = {{ n = {value} }}
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        let units = snapshot.stacks.plan_all().filter(|it| it.unit.is_some());
        let inputs = Vec::from_iter(units.map(|it| it.input_variables.values["n"].as_text()));
        let expected = if is_unit { vec![Some("a")] } else { vec![] };
        assert_eq!(inputs, expected, "{value}");
    }
}

/// Each of the twelve locals doubles the number of possible contents. That is too many to check, so
/// we have to assume that one of them declares the removed output.
#[test]
fn removed_output_is_not_reported_if_a_generated_file_has_too_many_variants_to_check() {
    // Returns a local that picks the previous one in both branches of an unknown condition.
    let local = |n: usize| {
        format!(
            "l{} = get_env(\"E\") == \"\" ? local.l{n} : local.l{n}\n",
            n + 1
        )
    };
    let locals = String::from_iter((0..12).map(local));
    let rest = formatdoc! {r#"
        locals {{
          l0 = get_env("E") == "" ? "" : " "
        {locals}}}
        generate "g" {{
          path = "g.tf"
          contents = local.l12
        }}"#};
    let net = net_unit("\"../modules/net\"", "", &rest);
    assert_eq!(findings(&[FILES, &net, &app_unit("")].concat()), "");
}
