//! Tests for `dependency` blocks, which make one Terragrunt unit a consumer of another's outputs.

use gantrycd_support::fixture::{Fixture, check, describe_targets};
use indoc::{formatdoc, indoc};

const NETWORK: &str = indoc! {r#"
    #- modules/network/main.tf
    output "subnet_id" { value = "s" }
    #- network/terragrunt.hcl
    terraform {
      source = "../modules/network"
    }
    #- app/main.tf
    variable "vpc" {}
"#};

const RECORDED: &str = indoc! {"
    #- network/terraform.tfstate
    output.vpc_id
    output.subnet_id
"};

fn codes(text: &str) -> Vec<&'static str> {
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    findings.iter().map(|it| it.code).collect()
}

fn reader(arguments: &str, value: &str) -> String {
    formatdoc! {r#"
        #- app/terragrunt.hcl
        dependency "net" {{
          config_path = "../network"
          {arguments}
        }}
        inputs = {{ vpc = {value} }}
    "#}
}

#[test]
fn a_removed_output_breaks_the_unit_that_reads_it() {
    let owner = NETWORK.replace(
        "\"../modules/network\"\n",
        "\"../modules/network\"\n            ^^^^^^^^^^^^^^^^^^ error breaks-reader: breaks stack \
         `app`\n",
    );
    check(&formatdoc! {r#"
        {owner}{RECORDED}#- app/terragrunt.hcl
        dependency "net" {{
          config_path = "../network"
        }}
        inputs = {{ vpc = dependency.net.outputs.vpc_id }}
                                                ^^^^^^ missing-output: removes the output `vpc_id`: this reference makes every apply in stack `app` fail
    "#});
}

#[test]
fn a_fallback_or_a_mock_that_counts_in_an_apply_means_no_finding() {
    let read = "dependency.net.outputs.vpc_id";
    let mock = "mock_outputs = { vpc_id = \"m\" }\n";
    let merged = format!("{mock}mock_outputs_merge_strategy_with_state = \"shallow\"\n");
    let only_plan = format!(r#"{merged}mock_outputs_allowed_terraform_commands = ["plan"]"#);
    for (arguments, value, is_reported) in [
        ("", r#"dependency.net.outputs["vpc_id"]"#, true),
        ("", &format!(r#"try({read}, "")"#), false),
        ("", &format!(r#"true ? "" : {read}"#), false),
        ("", r#"lookup(dependency.net.outputs, "vpc_id", "")"#, false),
        ("skip_outputs = true", read, false),
        ("enabled = false", read, false),
        (r#"enabled = get_env("A") == """#, read, true),
        // Terragrunt uses mocks only for a state without any output.
        (mock, read, true),
        (&merged, read, false),
        (&merged.replace("vpc_id", "other"), read, true),
        (&only_plan, read, true),
    ] {
        let found = codes(&[NETWORK, RECORDED, &reader(arguments, value)].concat());
        assert_eq!(
            found.len(),
            2 * usize::from(is_reported),
            "{arguments} {value}"
        );
    }
    let without_outputs = NETWORK.replace(r#"output "subnet_id""#, "locals");
    assert!(codes(&[&without_outputs, RECORDED, &reader(mock, read)].concat()).is_empty());
}

#[test]
fn an_unknown_branch_is_only_a_doubt_about_a_recorded_output() {
    let reader = reader(
        "",
        r#"get_env("A") == "" ? dependency.net.outputs.vpc_id : """#,
    );
    assert!(codes(&[NETWORK, &reader].concat()).is_empty());
    let owner = NETWORK.replace(
        "\"../modules/network\"\n",
        "\"../modules/network\"\n            ^^^^^^^^^^^^^^^^^^ warning breaks-reader: may break \
         stack `app`\n",
    );
    check(&[&owner, RECORDED, &reader].concat());
}

#[test]
fn an_owner_with_an_unknown_module_may_have_any_output() {
    let remote = NETWORK.replace(
        "../modules/network",
        "tfr:///shop/network/aws?version=1.0.0",
    );
    let reader = reader("", "dependency.net.outputs.vpc_id");
    assert_eq!(codes(&[NETWORK, &reader].concat()), ["missing-output"]);
    assert!(codes(&[remote, reader].concat()).is_empty());
}

#[test]
fn declared_dependencies_can_form_a_cycle() {
    let back = NETWORK.replace(
        "#- app/main.tf",
        "dependencies { paths = [\"../app\"] }\n#- app/main.tf",
    );
    let text = [back, reader("", "1")].concat();
    assert_eq!(codes(&text), ["dependency-cycle"; 2]);
    let snapshot = Fixture::new(&text).snapshot();
    assert_eq!(
        Vec::from_iter(snapshot.dependencies().map(|it| it.kind())),
        ["declared"; 2]
    );
}

#[test]
fn a_reference_leads_to_the_output_and_a_block_to_the_unit() {
    let definition = |text: &str| {
        let fixture = Fixture::new(&[NETWORK, text].concat());
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let definition = gantrycd_views::ide::definition(&snapshot, &path, offset).unwrap();
        describe_targets(&snapshot, &definition.targets)
    };
    let output = definition(&reader("", "dependency.net.outputs.sub$0net_id"));
    assert_eq!(output, [r#"modules/network/main.tf:1 output "subnet_id""#]);
    let unit = definition(&reader("", "1").replace("dependency \"n", "dependency \"n$0"));
    assert_eq!(unit, ["network/terragrunt.hcl:2 ../modules/network"]);
}

#[test]
fn a_remote_state_block_is_the_address_for_other_readers() {
    let backend = indoc! {r#"
        remote_state {
          backend = "s3"
          config = { bucket = "states", key = "net" }
        }
    "#};
    let owner = NETWORK.replace("#- app/main.tf", &format!("{backend}#- app/main.tf"));
    let reader = indoc! {r#"
        terraform {
          backend "s3" {}
        }
        data "terraform_remote_state" "n" {
          backend = "s3"
          config = { bucket = "states", key = "net" }
        }
    "#};
    let snapshot = Fixture::new(&[&owner, reader].concat()).snapshot();
    assert_eq!(
        Vec::from_iter(snapshot.dependencies().map(|it| it.kind())),
        ["remote-state"]
    );
}
