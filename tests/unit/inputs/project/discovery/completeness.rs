//! Tests the reasons reported when a stack's files, variable values or state are only partially
//! known. Checks rely on these to avoid drawing conclusions from missing information.
//!
//! In the fixtures, `#- path` starts a file. `aws_vpc.v id=x` is a state with one resource.

use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// Each case is two pieces of fixture text to append to `a/main.tf`, and the expected result. That
/// has three words, for the stack's files, its input variables and its state. Each is either
/// `Complete` or `Partial(REASON)`.
#[test]
fn stack_records_why_its_files_variables_or_state_are_only_partly_known() {
    let state = "#- a/terraform.tfstate\naws_vpc.v id=x\n";
    let partial_backend = indoc! {r#"
        terraform {
          backend "gcs" {}
        }
    "#};
    let remote_backend = indoc! {r#"
        terraform {
          backend "gcs" { bucket = "b" }
        }
    "#};
    let dev_workspace = "#- a/terraform.tfstate.d/dev/terraform.tfstate\naws_vpc.v id=x\n";
    #[rustfmt::skip]
    let cases = [
        (state, "", "Complete Complete Complete"),
        // Without state, a backend or a provider, this may be a module, unless a `stack` block says
        // otherwise.
        ("", "", "Complete Partial(MayBeModule) Partial(NoLocalState)"),
        ("", "#- gantrycd.hcl\nstack \"a\" {}\n", "Complete Complete Partial(NoLocalState)"),
        // No variable file is known to belong to the Terraform workspace `dev`.
        (dev_workspace, "", "Complete Partial(Environment) Complete"),
        // Remote state is either missing, or a local copy that may be out of date.
        (remote_backend, "", "Complete Complete Partial(NotFetched)"),
        (remote_backend, state, "Complete Complete Partial(RemoteCopy)"),
        // A `.tfvars` file elsewhere may be passed on the command line.
        (remote_backend, "#- x.tfvars\nv = 1\n", "Complete Partial(CommandLine) Partial(NotFetched)"),
        // A pipeline that completes the backend, with or without a backend file, probably passes
        // variables too.
        (partial_backend, "", "Complete Partial(ConfiguredElsewhere) Partial(NotFetched)"),
        (partial_backend, "#- a/x.tfbackend\n", "Complete Partial(MissingVarFiles) Partial(NotFetched)"),
        // Another version of the state is invalid JSON.
        (state, "#- a/errored.tfstate\n{\n", "Complete Complete Partial(Unreadable)"),
        // Configuration that we can't read may declare a remote backend.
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
