//! Tests for evaluating expressions in the context of a stack.
//!
//! In a fixture, `#- path` starts a file. `aws_x` is a made-up resource type.

mod computed;
mod declarations;
mod instances;
mod references;
mod scope;
mod unknown_references;
mod values;

use gantrycd_identity::Address;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

/// Evaluates an argument of the resource at `address` in the fixture's only stack. Returns `None`
/// unless the value is a known string.
pub(super) fn evaluate_string(fixture: &str, address: &str, argument: &str) -> Option<String> {
    let fixture = Fixture::new(fixture);
    let snapshot = fixture.snapshot();
    let address = Address::parse(address).unwrap();
    let value = snapshot.argument_value(snapshot.stacks.plan_at(0).id, &address, argument)?;
    value.as_text().map(str::to_owned)
}

#[test]
fn reference_cycles_and_very_long_chains_evaluate_to_unknown() {
    // `local.l0` refers to `local.l1`, and so on.
    let mut long_chain = String::new();
    for at in 0..10_000 {
        long_chain += &formatdoc! {"
            locals {{
              l{at} = local.l{}
            }}
        ", at + 1};
    }
    let fixture = formatdoc! {r#"
        #- main.tf
        locals {{
          a = local.b
          b = "${{local.a}}"
          self = {{ x = local.self }}
        }}
        variable "v" {{
          default = "v"
        }}
        module "m" {{
          source = "./m"
          count  = length(module.m)
          in     = module.m[0].out
        }}
        module "n" {{
          source = "./m"
          in     = module.n.out
        }}
        resource "aws_x" "r" {{
          for_each = aws_x.r
          name     = aws_x.r["a"].name
        }}
        resource "aws_x" "t" {{
          name       = aws_x.t.name
          a          = local.a
          self       = local.self.x
          m          = module.m[0].out
          n          = module.n.out
          long_chain = local.l0
          fine       = var.v
        }}
        {long_chain}
        #- m/main.tf
        variable "in" {{}}
        output "out" {{
          value = var.in
        }}
    "#};
    // Apart from the long chain, each argument leads into a cycle through a resource, locals or a
    // module call.
    for argument in ["name", "a", "self", "m", "n", "long_chain"] {
        assert_eq!(
            evaluate_string(&fixture, "aws_x.t", argument),
            None,
            "{argument}"
        );
    }
    assert_eq!(evaluate_string(&fixture, r#"aws_x.r["a"]"#, "name"), None);
    // The cycles don't affect the block's other arguments.
    assert_eq!(
        evaluate_string(&fixture, "aws_x.t", "fine").as_deref(),
        Some("v")
    );
}
