//! Tests for `dependency` blocks, which make one Terragrunt unit a consumer of another's outputs.
//!
//! Removing an output that is still read causes `breaks-reader` in the upstream unit and
//! `missing-output` in the downstream one. In a fixture, `#- path` starts a file, the state line
//! `output.NAME` records an output, `$0` is the cursor, and `^^^ code: text` expects a finding on
//! the line above whose message contains `text`.

use gantrycd_support::fixture::{Fixture, check, describe_targets};
use indoc::{formatdoc, indoc};

/// The upstream unit `network`, which only declares the output `subnet_id`, and the module of the
/// downstream unit `app`.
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

/// The state of `network`. It still contains `vpc_id`, so the next apply removes that output.
const NETWORK_STATE: &str = indoc! {"
    #- network/terraform.tfstate
    output.vpc_id
    output.subnet_id
"};

/// Returns [`NETWORK`] with a `^^^` mark that expects `finding` at the unit's module source.
fn network_with_finding(finding: &str) -> String {
    let source = "  source = \"../modules/network\"\n";
    let marked = formatdoc! {r#"
        source = "../modules/network"
                  ^^^^^^^^^^^^^^^^^^ {finding}
    "#};
    NETWORK.replace(source, &marked)
}

/// Returns the code of each finding in the fixture.
fn codes(text: &str) -> Vec<&'static str> {
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    findings.iter().map(|it| it.code).collect()
}

/// Returns the unit `app`, which depends on `network`. `arguments` go in its `dependency` block,
/// and `value` is the expression for its input.
fn app_unit(arguments: &str, value: &str) -> String {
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
    let network = network_with_finding("error breaks-reader: breaks stack `app`");
    check(&formatdoc! {r#"
        {network}{NETWORK_STATE}#- app/terragrunt.hcl
        dependency "net" {{
          config_path = "../network"
        }}
        inputs = {{ vpc = dependency.net.outputs.vpc_id }}
                                                ^^^^^^ missing-output: removes the output `vpc_id`: this reference makes every apply in stack `app` fail
    "#});
}

/// Each case is the extra arguments of the `dependency` block, the expression that reads the
/// removed output, and whether the removal is reported.
#[test]
fn removed_output_is_not_reported_if_a_fallback_or_mock_covers_the_apply() {
    let read = "dependency.net.outputs.vpc_id";
    let mock = "mock_outputs = { vpc_id = \"m\" }\n";
    let merged = format!("{mock}mock_outputs_merge_strategy_with_state = \"shallow\"\n");
    let only_plan = format!(r#"{merged}mock_outputs_allowed_terraform_commands = ["plan"]"#);
    for (arguments, value, is_reported) in [
        ("", r#"dependency.net.outputs["vpc_id"]"#, true),
        // The expression has a fallback, or never evaluates the reference.
        ("", &format!(r#"try({read}, "")"#), false),
        ("", &format!(r#"true ? "" : {read}"#), false),
        ("", r#"lookup(dependency.net.outputs, "vpc_id", "")"#, false),
        // Terragrunt doesn't fetch the outputs at all.
        ("skip_outputs = true", read, false),
        ("enabled = false", read, false),
        // The dependency may be enabled.
        (r#"enabled = get_env("A") == """#, read, true),
        // By default, Terragrunt only uses mocks if the state has no outputs at all.
        (mock, read, true),
        // With a merge strategy, the mock fills in the missing output.
        (&merged, read, false),
        // It doesn't if it mocks another output instead, or is only allowed for `plan`.
        (&merged.replace("vpc_id", "other"), read, true),
        (&only_plan, read, true),
    ] {
        let found = codes(&[NETWORK, NETWORK_STATE, &app_unit(arguments, value)].concat());
        // There is one finding in each unit.
        let expected_count = if is_reported { 2 } else { 0 };
        assert_eq!(found.len(), expected_count, "{arguments} {value}");
    }
    // Turn the only `output` block of `network` into a `locals` block. The apply then leaves no
    // outputs at all, so the mock is used even without a merge strategy.
    let without_outputs = NETWORK.replace(r#"output "subnet_id""#, "locals");
    assert!(codes(&[&without_outputs, NETWORK_STATE, &app_unit(mock, read)].concat()).is_empty());
}

#[test]
fn missing_output_read_under_an_unknown_condition_is_reported_only_if_it_is_in_state() {
    let app = app_unit(
        "",
        r#"get_env("A") == "" ? dependency.net.outputs.vpc_id : """#,
    );
    // Without state, nothing shows that the output ever existed, so the branch may be unused.
    assert!(codes(&[NETWORK, &app].concat()).is_empty());
    let network = network_with_finding("warning breaks-reader: may break stack `app`");
    check(&[&network, NETWORK_STATE, &app].concat());
}

#[test]
fn missing_output_is_not_reported_if_the_upstream_module_is_not_downloaded() {
    // The same unit, but with a registry module as its source.
    let remote = NETWORK.replace(
        "../modules/network",
        "tfr:///shop/network/aws?version=1.0.0",
    );
    let app = app_unit("", "dependency.net.outputs.vpc_id");
    // With the local module, we can see that `vpc_id` is missing.
    assert_eq!(codes(&[NETWORK, &app].concat()), ["missing-output"]);
    assert!(codes(&[remote, app].concat()).is_empty());
}

#[test]
fn cycle_of_dependency_blocks_is_reported_in_both_units() {
    // Append a dependency on `app` to `network/terragrunt.hcl`.
    let network = NETWORK.replace(
        "#- app/main.tf",
        "dependencies { paths = [\"../app\"] }\n#- app/main.tf",
    );
    let text = [network, app_unit("", "1")].concat();
    assert_eq!(codes(&text), ["dependency-cycle"; 2]);
    let snapshot = Fixture::new(&text).snapshot();
    // Neither unit reads an output, so both dependencies are of the kind `declared`.
    assert_eq!(
        Vec::from_iter(snapshot.dependencies().map(|it| it.kind())),
        ["declared"; 2]
    );
}

#[test]
fn go_to_definition_jumps_to_the_upstream_output_or_unit() {
    // Returns each target as `path:line text`.
    let definition = |text: &str| {
        let fixture = Fixture::new(&[NETWORK, text].concat());
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let definition = gantrycd_views::ide::definition(&snapshot, &path, offset).unwrap();
        describe_targets(&snapshot, &definition.targets)
    };
    let output = definition(&app_unit("", "dependency.net.outputs.sub$0net_id"));
    assert_eq!(output, [r#"modules/network/main.tf:1 output "subnet_id""#]);
    // Put the cursor in the label of `dependency "net"`.
    let unit = definition(&app_unit("", "1").replace("dependency \"n", "dependency \"n$0"));
    assert_eq!(unit, ["network/terragrunt.hcl:2 ../modules/network"]);
}

#[test]
fn terraform_remote_state_finds_a_unit_by_its_remote_state_block() {
    let backend = indoc! {r#"
        remote_state {
          backend = "s3"
          config = { bucket = "states", key = "net" }
        }
    "#};
    // Append the block to `network/terragrunt.hcl`.
    let network = NETWORK.replace("#- app/main.tf", &format!("{backend}#- app/main.tf"));
    // This continues `app/main.tf`, so `app` is a plain Terraform stack here.
    let app = indoc! {r#"
        terraform {
          backend "s3" {}
        }
        data "terraform_remote_state" "n" {
          backend = "s3"
          config = { bucket = "states", key = "net" }
        }
    "#};
    let snapshot = Fixture::new(&[&network, app].concat()).snapshot();
    assert_eq!(
        Vec::from_iter(snapshot.dependencies().map(|it| it.kind())),
        ["remote-state"]
    );
}
