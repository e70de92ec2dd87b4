use gantrycd_analysis::Analyzer;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

#[test]
fn a_limit_in_an_installed_module_is_reported_at_its_call() {
    check(indoc! {r#"
        #- main.tf
        module "m" {
        ^^^^^^^^^^ analysis-limit: 50,000 instances
          source = "example/m/aws"
        }
        #- terraform.tfstate
        module.m.aws_vpc.v[0] id=x
        #- .terraform/modules/modules.json
        {"Modules": [{"Key": "m", "Source": "registry.terraform.io/example/m/aws", "Dir": ".terraform/modules/m"}]}
        #- .terraform/modules/m/main.tf
        resource "aws_vpc" "v" {
          count = 200000
        }
    "#});
}

#[test]
fn a_workflow_that_applies_a_stack_names_its_limit() {
    let large = format!("#- s0.sh\n# {}\n", "x".repeat(1 << 20));
    let chain = (0..20).map(|at| format!("#- s{at}.sh\n./s{}.sh\n", at + 1));
    let insertions = format!("echo {}", "${{ env.A }}".repeat(300));
    for (command, scripts, limit) in [
        ("./s0.sh", large, Limit::ScriptSize),
        ("./s0.sh", chain.collect(), Limit::ScriptDepth),
        (&insertions, String::new(), Limit::WorkflowText),
    ] {
        let mark = format!("^^^^^^^^ analysis-limit: {limit}\n");
        for (last_step, mark) in [("terraform apply", &*mark), ("echo", "")] {
            check(&formatdoc! {"
                #- main.tf
                locals {{}}
                {scripts}#- .github/workflows/w.yml
                on: push
                {mark}env:
                  A: {}
                jobs:
                  j:
                    steps:
                      - run: {command}
                      - run: {last_step}
            ", "a".repeat(4096)});
        }
    }
}

/// The edited module alone is within the limit, and the results of the other one are reusable.
#[test]
fn an_edit_counts_the_instances_of_unchanged_modules() {
    let module = |count: usize| {
        formatdoc! {r#"
            resource "aws_vpc" "v" {{
              count = {count}
            }}
        "#}
    };
    let fixture = Fixture::new(&formatdoc! {r#"
        #- s/main.tf
        module "a" {{
          source = "../a"
        }}
        module "b" {{
          source = "../b"
        }}
        #- s/terraform.tfstate
        module.a.aws_vpc.v[0] untaggable
        module.b.aws_vpc.v[0] untaggable
        #- a/main.tf
        {}#- b/main.tf
        {}"#, module(30_000),
    module(1)});
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    for (count, expected) in [(1, None), (30_000, Some(Limit::Instances)), (2, None)] {
        workspace.open_document(&fixture.path("b/main.tf"), Source::new(&module(count)));
        let snapshot = analyzer.update(&mut workspace).0;
        let exceeded = snapshot.stacks.plan_at(0).exceeded_limits();
        assert_eq!(exceeded.into_keys().next(), expected, "{count}");
    }
}
