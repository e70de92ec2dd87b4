//! Tests for Terragrunt units that can only be partially evaluated. The cases without state are in
//! `tests/real/tools/terraform/unit_readers.txt`.

use gantrycd_checks::run;
use gantrycd_support::fixture::Fixture;

const FILES: &str = r#"#- modules/net/main.tf
output "id" { value = 1 }
#- net/terraform.tfstate
output.id
output.subnet_id
#- app/main.tf
variable "subnet" {}
"#;

const HOOK: &str = "before_hook \"lint\" {\ncommands = [\"apply\"]\nexecute = [\"./lint.sh\"]\n}";

fn owner(source: &str, settings: &str, rest: &str) -> String {
    format!("#- net/terragrunt.hcl\nterraform {{\nsource = {source}\n{settings}\n}}\n{rest}\n")
}

fn reader(arguments: &str) -> String {
    format!(
        "#- app/terragrunt.hcl\ndependency \"net\" {{\nconfig_path = \"../net\"\n{arguments}\n}}\n\
         inputs = {{ subnet = dependency.net.outputs.subnet_id }}\n"
    )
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
    let either = format!("get_env(\"E\") == \"\" ? {local} : \"tfr:///shop/net/aws\"");
    let generate = |code: &str| {
        format!(
            "generate \"g\" {{\npath = \"g.tf\"\ncontents = get_env(\"E\") == \"\" ? \"\" : \
             {code:?}\n}}"
        )
    };
    let harmless = "#- gantrycd.hcl\nharmless_hooks = [\"lint\"]";
    let unknown = "enabled = get_env(\"E\") == \"\"";
    let proven = "warning missing-output, error breaks-reader";
    #[rustfmt::skip]
    let cases = [
        (owner(local, "", &generate("locals {}")), "", proven),
        (owner(local, "", &generate("output \"subnet_id\" {}")), "", ""),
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
        format!(
            "{FILES}{}#- common.hcl\nlocals {{ a = 1 }}\ndependency \"net\" {{ config_path = \
             \"net\" }}\n#- app/terragrunt.hcl\nlocals {{ c = \
             read_terragrunt_config(\"../common.hcl\") }}\ninputs = {{ subnet = {value} }}\n",
            owner("\"../modules/net\"", "", "")
        )
    };
    assert_eq!(owners(&text("local.c.dependency.net.outputs.id")), ["net"]);
    assert!(owners(&text("local.c.locals.a")).is_empty());
}

#[test]
fn a_dependency_on_a_stack_file_is_one_on_each_unit() {
    let unit = |name| format!("unit \"{name}\" {{\nsource = \"../unit\"\npath = \"{name}\"\n}}\n");
    let text = format!(
        "#- unit/terragrunt.hcl\n#- unit/main.tf\noutput \"id\" {{ value = 1 }}\n\
         #- base/terragrunt.stack.hcl\n{}{}#- app/main.tf\nvariable \"id\" {{}}\n\
         #- app/terragrunt.hcl\ndependency \"base\" {{ config_path = \"../base\" }}\n\
         inputs = {{ id = dependency.base.outputs.a.id }}\n",
        unit("a"),
        unit("b")
    );
    assert_eq!(
        owners(&text),
        ["base/.terragrunt-stack/a", "base/.terragrunt-stack/b"]
    );
    assert_eq!(findings(&text), "");
}

#[test]
fn only_a_file_that_fails_without_values_is_a_template() {
    for (value, is_unit) in [
        ("try(values.n, \"a\")", true),
        ("try(values[\"n\"], \"a\")", true),
        ("try(lookup(values, \"n\", \"b\"), \"a\")", true),
        ("values.n", false),
        ("try(values.m, values.n)", false),
        ("lookup(values, \"n\", \"a\")", false),
    ] {
        let text = format!(
            "#- a/main.tf\nvariable \"n\" {{}}\n#- a/terragrunt.hcl\ninputs = {{ n = {value} }}\n"
        );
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
    let rest = format!(
        "locals {{\nl0 = get_env(\"E\") == \"\" ? \"\" : \" \"\n{locals}}}\n\
         generate \"g\" {{\npath = \"g.tf\"\ncontents = local.l12\n}}"
    );
    let owner = owner("\"../modules/net\"", "", &rest);
    assert_eq!(findings(&[FILES, &owner, &reader("")].concat()), "");
}
