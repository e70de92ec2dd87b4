//! Tests for `analysis-limit`, which reports that a stack is too large to be analyzed completely.
//!
//! In a fixture, `#- path` starts a file, and `^^^ CODE: TEXT` marks an expected finding whose
//! message contains `TEXT`. Any unmarked finding fails the test. The states only serve to make
//! their directories stacks.

use gantrycd_analysis::Analyzer;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

#[test]
fn too_many_instances_in_a_downloaded_module_are_reported_at_its_call() {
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

/// Each module is within the limit of 50,000 instances on its own. Only `b` is edited, so the
/// results for `a` can be reused, but its instances must still be included in the total.
#[test]
fn instances_in_unedited_modules_still_count_toward_the_limit_after_an_edit() {
    let module = |count: usize| {
        formatdoc! {r#"
            resource "aws_vpc" "v" {{
              count = {count}
            }}
        "#}
    };
    let large = module(30_000);
    let small = module(1);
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
        {large}
        #- b/main.tf
        {small}"#});
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    // Each step sets the `count` in `b`, and gives the limit that the stack then exceeds.
    for (count, expected) in [(1, None), (30_000, Some(Limit::Instances)), (2, None)] {
        workspace.open_document(&fixture.path("b/main.tf"), Source::new(&module(count)));
        let snapshot = analyzer.update(&mut workspace).0;
        let exceeded = snapshot.stacks.plan_at(0).exceeded_limits();
        assert_eq!(exceeded.into_keys().next(), expected, "{count}");
    }
}
