//! Tests for evaluating expressions in the context of a stack.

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
pub(super) fn text(fixture: &str, address: &str, argument: &str) -> Option<String> {
    let fixture = Fixture::new(fixture);
    let snapshot = fixture.snapshot();
    let address = Address::parse(address).unwrap();
    let value = snapshot.argument_value(snapshot.stacks.plan_at(0).id, &address, argument)?;
    value.as_text().map(str::to_owned)
}

#[test]
fn reference_cycles_and_very_long_chains_evaluate_to_unknown() {
    let mut chain = String::new();
    for at in 0..10_000 {
        chain += &formatdoc! {"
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
          name  = aws_x.t.name
          a     = local.a
          self  = local.self.x
          m     = module.m[0].out
          n     = module.n.out
          chain = local.l0
          fine  = var.v
        }}
        {chain}
        #- m/main.tf
        variable "in" {{}}
        output "out" {{
          value = var.in
        }}
    "#};
    for argument in ["name", "a", "self", "m", "n", "chain"] {
        assert_eq!(text(&fixture, "aws_x.t", argument), None, "{argument}");
    }
    assert_eq!(text(&fixture, r#"aws_x.r["a"]"#, "name"), None);
    assert_eq!(text(&fixture, "aws_x.t", "fine").as_deref(), Some("v"));
}
