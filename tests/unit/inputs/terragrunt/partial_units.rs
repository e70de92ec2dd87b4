//! Tests for Terragrunt units that can only be partially evaluated, usually because `get_env`
//! returns an unknown value. In a fixture, `#- path` starts a file, and the state line
//! `output.NAME` records an output. The cases without state are in
//! `tests/real/tools/terraform/unit_readers.txt`.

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
fn dependency_in_read_terragrunt_config_applies_only_if_its_outputs_are_used() {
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
fn dependency_on_a_stack_file_depends_on_each_of_its_units() {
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

/// `values` is normally supplied by the stack file that generates a unit from a template.
#[test]
fn terragrunt_file_that_requires_values_is_a_template_rather_than_a_unit() {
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
fn generated_file_with_too_many_possible_contents_suppresses_findings() {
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
