//! Tests the finding for values in `gantrycd.hcl` that go unused because other `stack` blocks take
//! precedence.

use gantrycd_support::fixture::{Fixture, run_check};
use indoc::{formatdoc, indoc};

#[test]
fn setting_that_other_blocks_override_for_every_stack_is_reported() {
    let (x, y) = ("variables = { x = 1 }", "variables = { y = 1 }");
    // Each case is the setting in a `live/*` block, the label and setting of a later block that
    // takes precedence, and the key that is reported as unused, if any.
    #[rustfmt::skip]
    let cases = [
        (x, "live/{a,b}", y, Some("variables")),
        ("var_files = []", "live/{a,b}", y, Some("var_files")),
        (r#"environment = { X = "1" }"#, "live/{a,b}", y, Some("environment")),
        (x, "live/a", y, None),
        (x, "live/{a,b}", "variables = { x = 2 }", None),
        (x, "live/{a,b}", r#"scopes = { aws = "dev" }"#, None),
    ];
    for (first, label, second, key) in cases {
        let stack = indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#};
        let text = formatdoc! {r#"
            #- live/a/main.tf
            {stack}
            #- live/b/main.tf
            {stack}
            #- gantrycd.hcl
            stack "live/*" {{ {first} }}
            stack "{label}" {{ {second} }}
        "#};
        let findings = run_check(&Fixture::new(&text).snapshot(), "workspace-file");
        let titles = Vec::from_iter(findings.iter().map(|it| it.text.title.to_string()));
        let expected = key.map(|key| format!("This `{key}` setting doesn't apply to any stack"));
        assert_eq!(titles, Vec::from_iter(expected), "{text}");
    }
}
