//! Tests that the advice for a dependency cycle points out an unused `terraform_remote_state`
//! block.

use gantrycd_support::fixture::Fixture;

fn stack(name: &str, other: &str, rest: &str) -> String {
    format!(
        "#- {name}/main.tf\nterraform {{\nbackend \"local\" {{}}\n}}\noutput \"id\" {{ value = 1 \
         }}\ndata \"terraform_remote_state\" \"{other}\" {{\nbackend = \"local\"\nconfig = {{ path \
         = \"../{other}/terraform.tfstate\" }}\n}}\n{rest}\n"
    )
}

#[test]
fn each_finding_of_a_cycle_names_the_unused_block() {
    let first = stack(
        "a",
        "b",
        "output \"b\" { value = data.terraform_remote_state.b.outputs.id }",
    );
    let second = "data \"terraform_remote_state\" \"c\" {\nbackend = \"local\"\n\
                  config = { path = \"../a/terraform.tfstate\" }\n}\n\
                  output \"c\" { value = data.terraform_remote_state.c.outputs.id }";
    for (rest, is_unused) in [
        ("", true),
        ("# data.terraform_remote_state.a", true),
        ("locals { a = data.terraform_remote_state.a }", false),
        (
            "resource \"terraform_data\" \"x\" { depends_on = [data.terraform_remote_state.a] }",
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
