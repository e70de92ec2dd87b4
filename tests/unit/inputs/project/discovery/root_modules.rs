//! Tests for deciding whether a directory that nothing calls is a root module, and therefore a
//! stack, or just a reusable module or an example. In the fixtures, `#- path` starts a file.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Each case is a directory with one resource, the fixture text to append to its `main.tf`, and
/// whether it is a stack.
#[test]
fn examples_and_reusable_modules_are_not_stacks() {
    let provider = "provider \"aws\" {}\n";
    let module_files = "#- vpc/variables.tf\n#- vpc/outputs.tf\n";
    #[rustfmt::skip]
    let cases = [
        ("vpc", String::new(), true),
        // `variables.tf` and `outputs.tf` suggest a module, unless there is also a provider block,
        // variable values or a lock file.
        ("vpc", module_files.to_owned(), false),
        ("vpc", format!("{provider}{module_files}"), true),
        ("vpc", format!("{module_files}#- vpc/terraform.tfvars\n"), true),
        ("vpc", format!("{module_files}#- vpc/.terraform.lock.hcl\n"), true),
        // So does a path below `modules`.
        ("modules/aws/vpc", String::new(), false),
        ("modules/vpc", provider.to_owned(), true),
        // Examples have provider blocks too, so it takes a backend, a `stack` block or state.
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
        // `test` is a common name for a deployed environment.
        ("test/vpc", provider.to_owned(), true),
    ];
    for (directory, rest, is_stack) in cases {
        let text = formatdoc! {r#"
            #- {directory}/main.tf
            resource "aws_vpc" "v" {{}}
            {rest}"#};
        let stack_count = Fixture::new(&text).snapshot().stacks.iter_lazy().count();
        assert_eq!(stack_count, if is_stack { 1 } else { 0 }, "{text}");
    }
}
