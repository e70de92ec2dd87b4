//! Tests the reasons reported when a stack's files, variable values or state are only partially
//! known.

use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// Each case is two pieces of fixture text to append to `a/main.tf`, followed by the completeness
/// of the stack's files, input variables and state, in that order.
#[test]
fn partially_known_files_inputs_and_state_each_report_a_reason() {
    let state = "#- a/terraform.tfstate\naws_vpc.v id=x\n";
    let partial = indoc! {r#"
        terraform {
          backend "gcs" {}
        }
    "#};
    let remote = indoc! {r#"
        terraform {
          backend "gcs" { bucket = "b" }
        }
    "#};
    let workspace = "#- a/terraform.tfstate.d/dev/terraform.tfstate\naws_vpc.v id=x\n";
    #[rustfmt::skip]
    let cases = [
        (state, "", "Complete Complete Complete"),
        ("", "", "Complete Partial(MayBeModule) Partial(NoLocalState)"),
        ("", "#- gantrycd.hcl\nstack \"a\" {}\n", "Complete Complete Partial(NoLocalState)"),
        (workspace, "", "Complete Partial(Environment) Complete"),
        (remote, "", "Complete Complete Partial(NotFetched)"),
        (remote, state, "Complete Complete Partial(RemoteCopy)"),
        (remote, "#- x.tfvars\nv = 1\n", "Complete Partial(CommandLine) Partial(NotFetched)"),
        (partial, "", "Complete Partial(ConfiguredElsewhere) Partial(NotFetched)"),
        (partial, "#- a/x.tfbackend\n", "Complete Partial(MissingVarFiles) Partial(NotFetched)"),
        (state, "#- a/errored.tfstate\n{\n", "Complete Complete Partial(Unreadable)"),
        (state, "#- a/terragrunt.hcl\nterraform { source = \"x\" }\n", "Partial(Terragrunt) Complete Partial(UnknownBackend)"),
        (state, "#- a/x.tf.json\n{\n", "Partial(Unreadable) Complete Partial(UnknownBackend)"),
    ];
    for (first, second, expected) in cases {
        let main = indoc! {r#"
            #- a/main.tf
            variable "v" {}
            resource "aws_vpc" "v" {}
        "#};
        let snapshot = Fixture::new(&format!("{main}{first}{second}")).snapshot();
        let found = snapshot.stacks.plan_at(0).completeness;
        let found = format!("{:?} {:?} {:?}", found.files, found.inputs, found.state);
        assert_eq!(found, expected, "{first}{second}");
    }
}
