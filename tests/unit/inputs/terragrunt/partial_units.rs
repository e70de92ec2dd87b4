//! Tests for Terragrunt units that can only be partially evaluated. The cases without state are in
//! `tests/real/tools/terraform/unit_readers.txt`.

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

const HOOK: &str = indoc! {r#"
    before_hook "lint" {
    commands = ["apply"]
    execute = ["./lint.sh"]
    }"#};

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

fn findings(text: &str) -> String {
    let findings = run(&Fixture::new(text).snapshot(), &Default::default());
    let lines = findings
        .iter()
        .map(|it| format!("{} {}", it.severity.as_str(), it.code));
    Vec::from_iter(lines).join(", ")
}

fn owners(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    Vec::from_iter(snapshot.dependencies().map(|it| it.owner.stack.label()))
}

#[test]
fn only_a_proven_removal_is_an_error() {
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
fn a_read_file_is_a_dependency_only_if_an_output_is_read() {
    let text = |value: &str| {
        formatdoc! {r#"
            {FILES}{}#- common.hcl
            locals {{ a = 1 }}
            dependency "net" {{ config_path = "net" }}
            #- app/terragrunt.hcl
            locals {{ c = read_terragrunt_config("../common.hcl") }}
            inputs = {{ subnet = {value} }}
        "#, owner("\"../modules/net\"", "", "")}
    };
    assert_eq!(owners(&text("local.c.dependency.net.outputs.id")), ["net"]);
    assert!(owners(&text("local.c.locals.a")).is_empty());
}

#[test]
fn a_dependency_on_a_stack_file_is_one_on_each_unit() {
    let unit = |name| {
        formatdoc! {r#"
            unit "{name}" {{
              source = "../unit"
              path = "{name}"
            }}
        "#}
    };
    let text = formatdoc! {r#"
        #- unit/terragrunt.hcl
        #- unit/main.tf
        output "id" {{ value = 1 }}
        #- base/terragrunt.stack.hcl
        {}{}#- app/main.tf
        variable "id" {{}}
        #- app/terragrunt.hcl
        dependency "base" {{ config_path = "../base" }}
        inputs = {{ id = dependency.base.outputs.a.id }}
    "#, unit("a"),
    unit("b")};
    assert_eq!(
        owners(&text),
        ["base/.terragrunt-stack/a", "base/.terragrunt-stack/b"]
    );
    assert_eq!(findings(&text), "");
}

#[test]
fn only_a_file_that_fails_without_values_is_a_template() {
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

/// Each local doubles the number of branches.
#[test]
fn too_many_branches_are_unknown() {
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
