//! Tests that the advice for a dependency cycle points out an unused `terraform_remote_state`
//! block.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns a stack with a `terraform_remote_state` block for the stack `other`, followed by the
/// blocks in `rest`.
fn stack(name: &str, other: &str, rest: &str) -> String {
    formatdoc! {r#"
        #- {name}/main.tf
        terraform {{
          backend "local" {{}}
        }}
        output "id" {{ value = 1 }}
        data "terraform_remote_state" "{other}" {{
          backend = "local"
          config = {{ path = "../{other}/terraform.tfstate" }}
        }}
        {rest}
    "#}
}

#[test]
fn each_finding_of_a_cycle_names_the_unused_block() {
    let first = stack(
        "a",
        "b",
        r#"output "b" { value = data.terraform_remote_state.b.outputs.id }"#,
    );
    // With a second block that reads `a`, deleting the unused one wouldn't break the cycle.
    let second = indoc! {r#"
        data "terraform_remote_state" "c" {
          backend = "local"
          config = { path = "../a/terraform.tfstate" }
        }
        output "c" { value = data.terraform_remote_state.c.outputs.id }"#};
    // Each case is the rest of stack `b`, and whether the help suggests deleting its block for `a`.
    for (rest, is_unused) in [
        ("", true),
        ("# data.terraform_remote_state.a", true),
        ("locals { a = data.terraform_remote_state.a }", false),
        (
            r#"resource "terraform_data" "x" { depends_on = [data.terraform_remote_state.a] }"#,
            false,
        ),
        (second, false),
    ] {
        let snapshot = Fixture::new(&(first.clone() + &stack("b", "a", rest))).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        assert!(findings.len() >= 2, "{rest}");
        for finding in findings {
            let help = "delete `data.terraform_remote_state.a` from stack `b`, \
                        because nothing refers to it";
            assert_eq!(finding.message().contains(help), is_unused, "{rest}");
        }
    }
}
