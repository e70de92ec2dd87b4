//! Tests for deciding whether a directory that nothing calls is a root module, and therefore a
//! stack, or just a reusable module or an example.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Each case is a directory with one resource, the fixture text to append to its `main.tf`, and
/// whether it is a stack.
#[test]
fn examples_and_reusable_modules_are_not_stacks() {
    let provider = "provider \"aws\" {}\n";
    let standard = "#- vpc/variables.tf\n#- vpc/outputs.tf\n";
    #[rustfmt::skip]
    let cases = [
        ("vpc", String::new(), true),
        ("vpc", standard.to_owned(), false),
        ("vpc", format!("{provider}{standard}"), true),
        ("vpc", format!("{standard}#- vpc/terraform.tfvars\n"), true),
        ("vpc", format!("{standard}#- vpc/.terraform.lock.hcl\n"), true),
        ("modules/aws/vpc", String::new(), false),
        ("modules/vpc", provider.to_owned(), true),
        ("examples/vpc", provider.to_owned(), false),
        ("cmd/testdata/vpc", provider.to_owned(), false),
        ("example", provider.to_owned(), false),
        ("example", indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#}.to_owned(), true),
        ("example", "#- gantrycd.hcl\nstack \"example\" {}\n".to_owned(), true),
        ("example", "#- example/terraform.tfstate\naws_vpc.v id=x\n".to_owned(), true),
        ("test/vpc", provider.to_owned(), true),
    ];
    for (directory, rest, is_stack) in cases {
        let text = formatdoc! {r#"
            #- {directory}/main.tf
            resource "aws_vpc" "v" {{}}
            {rest}"#};
        let count = Fixture::new(&text).snapshot().stacks.iter_lazy().count();
        assert_eq!(count, usize::from(is_stack), "{text}");
    }
}
