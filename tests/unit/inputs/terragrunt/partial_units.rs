//! Tests for Terragrunt units that can only be partially evaluated. In most of them, unit `app`
//! reads the output `subnet_id` of unit `net`, which is in the state but no longer in the module.
//! The cases without state are in `tests/real/tools/terraform/unit_readers.txt`.

use gantrycd_checks::run;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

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

/// Returns the upstream unit `net`. `settings` goes inside its `terraform` block, and `rest`
/// follows that block.
fn owner(source: &str, settings: &str, rest: &str) -> String {
    formatdoc! {"
        #- net/terragrunt.hcl
        terraform {{
          source = {source}
          {settings}
        }}
        {rest}
    "}
}

/// Returns the downstream unit `app`, with extra `arguments` in its `dependency` block.
fn reader(arguments: &str) -> String {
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
fn owners(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    Vec::from_iter(snapshot.dependencies().map(|it| it.owner.stack.label()))
}

/// Each case is the upstream unit, the arguments of the `dependency` block, and the findings.
#[test]
fn removed_output_is_an_error_only_if_the_removal_and_the_read_are_certain() {
    let local = "\"../modules/net\"";
    let either = format!(r#"get_env("E") == "" ? {local} : "tfr:///shop/net/aws""#);
    let generate = |code: &str| {
        formatdoc! {r#"
            generate "g" {{
              path = "g.tf"
              contents = get_env("E") == "" ? "" : {code:?}
            }}"#}
    };
    let harmless = "#- gantrycd.hcl\nharmless_hooks = [\"lint\"]";
    let unknown = r#"enabled = get_env("E") == """#;
    let proven = "warning missing-output, error breaks-reader";
    #[rustfmt::skip]
    let cases = [
        (owner(local, "", &generate("locals {}")), "", proven),
        (owner(local, "", &generate(r#"output "subnet_id" {}"#)), "", ""),
        (owner(local, HOOK, ""), "", "information missing-output"),
        (owner(local, HOOK, harmless), "", proven),
        (owner(local, HOOK, &harmless.replace("lint", "other")), "", "information missing-output"),
        (owner(&either, "", ""), "", "warning missing-output"),
        (owner(&either, "", ""), unknown, "information missing-output"),
        (owner(local, "", ""), unknown, "warning missing-output, warning breaks-reader"),
    ];
    for (owner, arguments, expected) in cases {
        let found = findings(&[FILES, &owner, &reader(arguments)].concat());
        assert_eq!(found, expected, "{owner}{arguments}");
    }
}

#[test]
fn dependency_in_read_terragrunt_config_applies_only_if_its_outputs_are_used() {
    let net = owner("\"../modules/net\"", "", "");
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
    assert_eq!(owners(&text("local.c.dependency.net.outputs.id")), ["net"]);
    assert!(owners(&text("local.c.locals.a")).is_empty());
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
        owners(&text),
        ["base/.terragrunt-stack/a", "base/.terragrunt-stack/b"]
    );
    assert_eq!(findings(&text), "");
}

/// `values` is normally supplied by the stack file that generates a unit from a template.
#[test]
fn terragrunt_file_that_requires_values_is_a_template_rather_than_a_unit() {
    for (value, is_unit) in [
        (r#"try(values.n, "a")"#, true),
        (r#"try(values["n"], "a")"#, true),
        (r#"try(lookup(values, "n", "b"), "a")"#, true),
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
        let values = Vec::from_iter(units.map(|it| it.input_variables.values["n"].as_text()));
        assert_eq!(
            values,
            Vec::from_iter(is_unit.then_some(Some("a"))),
            "{value}"
        );
    }
}

/// Each local doubles the number of possible contents, any of which might declare the output.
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
    let owner = owner("\"../modules/net\"", "", &rest);
    assert_eq!(findings(&[FILES, &owner, &reader("")].concat()), "");
}
