//! Tests the help text for a dependency cycle in which stacks `a` and `b` read each other's state.
//! If nothing in `b` refers to its `terraform_remote_state` block, deleting that block is the
//! easiest fix, so every finding should suggest it. In a fixture, `#- path` starts a file.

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
fn help_for_a_cycle_suggests_deleting_a_remote_state_block_only_if_nothing_uses_it() {
    let stack_a = stack(
        "a",
        "b",
        r#"output "b" { value = data.terraform_remote_state.b.outputs.id }"#,
    );
    // With a second block that reads `a`, deleting the unused one wouldn't break the cycle.
    let second_reader = indoc! {r#"
        data "terraform_remote_state" "c" {
          backend = "local"
          config = { path = "../a/terraform.tfstate" }
        }
        output "c" { value = data.terraform_remote_state.c.outputs.id }"#};
    // Each case is the rest of stack `b`, and whether the help suggests deleting its block for `a`.
    for (rest, suggests_deletion) in [
        // Nothing refers to the block, or only a comment does.
        ("", true),
        ("# data.terraform_remote_state.a", true),
        // An expression or `depends_on` refers to it.
        ("locals { a = data.terraform_remote_state.a }", false),
        (
            r#"resource "terraform_data" "x" { depends_on = [data.terraform_remote_state.a] }"#,
            false,
        ),
        (second_reader, false),
    ] {
        let snapshot = Fixture::new(&(stack_a.clone() + &stack("b", "a", rest))).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        // Both stacks report the cycle.
        assert!(findings.len() >= 2, "{rest}");
        for finding in findings {
            let help = "delete `data.terraform_remote_state.a` from stack `b`, \
                        because nothing refers to it";
            assert_eq!(
                finding.message().contains(help),
                suggests_deletion,
                "{rest}"
            );
        }
    }
}
