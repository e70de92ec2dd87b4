//! Tests for navigating from a `terraform_remote_state` data source to the stack and the outputs
//! that it reads. In a fixture, `#- PATH` starts a file, and `$0` marks the cursor.

use gantrycd_support::fixture::{Fixture, describe_targets, hover};
use gantrycd_views::ide;
use indoc::{formatdoc, indoc};

/// Stack `web` reads the state of `a` and `b` through three data sources. Its `main.tf` comes last,
/// so that tests can append code to it.
const WORKSPACE: &str = indoc! {r#"
    #- a/main.tf
    terraform {
      backend "http" { address = "https://example.com/a" }
    }
    output "id" { value = 1 }
    #- b/main.tf
    terraform {
      backend "http" { address = "https://example.com/b" }
    }
    output "id" { value = 2 }
    #- web/main.tf
    terraform {
      backend "http" {}
    }
    data "terraform_remote_state" "one" {
      backend = "http"
      config  = { address = "https://example.com/a" }
    }
    data "terraform_remote_state" "each" {
      for_each = toset(["a", "b", "elsewhere"])
      backend  = "http"
      config   = { address = "https://example.com/${each.key}" }
    }
    data "terraform_remote_state" "optional" {
      count   = var.unknown
      backend = "http"
      config  = { address = "https://example.com/b" }
    }
"#};

/// Returns the definitions at the cursor, as `PATH:LINE HEADER`.
fn definitions(text: &str) -> Vec<String> {
    let fixture = Fixture::new(text);
    let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
    let definition = ide::definition(&snapshot, &path, offset);
    definition.map_or_else(Vec::new, |it| describe_targets(&snapshot, &it.targets))
}

#[test]
fn remote_output_reference_leads_to_the_output_block() {
    let (a, b) = (r#"a/main.tf:4 output "id""#, r#"b/main.tf:4 output "id""#);
    // Each case is the rest of a reference that starts with `data.terraform_remote_state.`, and the
    // outputs that it leads to.
    for (reference, expected) in [
        ("one.outputs.i$0d", &[a][..]),
        (r#"o$0ne.outputs["id"].name"#, &[a]),
        (r#"each["b"].outputs.i$0d"#, &[b]),
        // The key is unknown, so it may be either stack.
        ("each[var.key].outputs.i$0d", &[a, b]),
        // The count is unknown, but any instance reads `b`.
        ("optional[0].outputs.i$0d", &[b]),
        ("optional[*].outputs.i$0d", &[b]),
        // There is no such stack, output or data source, or the attribute isn't an output.
        (r#"each["elsewhere"].outputs.i$0d"#, &[]),
        ("one.outputs.miss$0ing", &[]),
        ("one.config.i$0d", &[]),
        ("missing.outputs.i$0d", &[]),
    ] {
        let block = formatdoc! {r#"
            resource "aws_lb" "l" {{
              logs {{
                name = "x-${{data.terraform_remote_state.{reference}}}"
              }}
            }}
        "#};
        assert_eq!(
            definitions(&[WORKSPACE, &block].concat()),
            expected,
            "{reference}"
        );
    }
}

#[test]
fn definition_hover_and_lens_of_a_remote_state_block_show_the_stack_that_it_reads() {
    // Put the cursor on the header of the data source `one`.
    let text = WORKSPACE.replace("\"one\"", r#"$0"one""#);
    assert_eq!(definitions(&text), [r#"a/main.tf:2 backend "http""#]);
    assert_eq!(
        hover(&text).unwrap(),
        "Reads the state of [stack `a`](a/main.tf:2)"
    );
    // Only `each["a"]` has been applied, so the lenses mark the other reads as upcoming.
    let state = indoc! {r#"
        #- web/terraform.tfstate
        data.terraform_remote_state.each["a"]
    "#};
    let fixture = Fixture::new(&(text + state));
    let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
    let lenses = ide::lens_spans(&snapshot, &path).into_iter();
    let lenses = lenses.filter_map(|(span, it)| ide::lens(&snapshot, &path, span.start, it));
    assert_eq!(
        lenses.map(|lens| lens.title).collect::<Vec<_>>(),
        [
            // The lenses of the blocks `one` and `each`. `optional`, whose count is unknown, has
            // none.
            "after the next apply: reads the state of a",
            "reads the state of a; after the next apply: reads the state of b"
        ]
    );
    // The call hierarchy shows that two data sources in `web` read stack `a`.
    let [a, web] = ["a", "web"].map(|name| snapshot.stack_id(name).unwrap());
    let readers = ide::reader_stacks(&snapshot, a);
    assert_eq!((readers[0].stack, readers[0].data_sources.len()), (web, 2));
}
