//! Tests when the value of `terraform.workspace` is known for a stack.

use gantrycd_identity::Address;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

#[test]
fn terraform_workspace_is_known_unless_a_cloud_or_remote_backend_selects_it() {
    // Whether `terraform.workspace` can be evaluated in a stack with this `backend` or `cloud`
    // block. `name` is the name of the stack in its cached state: `a`, or `a@WORKSPACE`. In the
    // fixture, `#- path` starts a file.
    let is_known = |backend: &str, name: &str| {
        let text = formatdoc! {r#"
            #- a/main.tf
            terraform {{
              {backend} {{}}
            }}
            resource "aws_vpc" "v" {{
              cidr_block = terraform.workspace
            }}
            #- .gantrycd/state/a.json
            {{"version": 1, "name": "{name}", "resources": [{{"address": "aws_vpc.v", "attributes": {{}}}}]}}
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        let stack = snapshot.stack_id(name);
        let address = Address::parse("aws_vpc.v").unwrap();
        let value = snapshot.argument_value(stack.unwrap(), &address, "cidr_block");
        value.unwrap().is_wholly_known()
    };
    assert!(is_known(r#"backend "s3""#, "a"));
    assert!(is_known(r#"backend "local""#, "a"));
    // The name of the cached state, `a@dev`, reveals the workspace.
    assert!(is_known("cloud", "a@dev"));
    // Otherwise, these backends may select any workspace.
    assert!(!is_known("cloud", "a"));
    assert!(!is_known(r#"backend "remote""#, "a"));
}
