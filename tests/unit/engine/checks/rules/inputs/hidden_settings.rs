//! When several `stack` blocks in `gantrycd.hcl` match a stack, its variables, variable files and
//! environment all come from just one of them. Tests that such a setting is reported if another
//! block takes precedence for every stack, so that it is never used.
//!
//! In a fixture, `#- path` starts a file.

use gantrycd_support::fixture::{Fixture, run_check};
use indoc::{formatdoc, indoc};

#[test]
fn stack_setting_in_gantrycd_hcl_is_reported_if_another_block_always_takes_precedence() {
    let (sets_x, sets_y) = ("variables = { x = 1 }", "variables = { y = 1 }");
    // Each case is the setting in a `live/*` block, the label and setting of a later block that
    // takes precedence, and the key that is reported as unused, if any.
    #[rustfmt::skip]
    let cases = [
        (sets_x, "live/{a,b}", sets_y, Some("variables")),
        ("var_files = []", "live/{a,b}", sets_y, Some("var_files")),
        (r#"environment = { X = "1" }"#, "live/{a,b}", sets_y, Some("environment")),
        // The first block still applies to `live/b`.
        (sets_x, "live/a", sets_y, None),
        // The later block sets the same variable, so no value is missing.
        (sets_x, "live/{a,b}", "variables = { x = 2 }", None),
        // `scopes` doesn't compete with variables.
        (sets_x, "live/{a,b}", r#"scopes = { aws = "dev" }"#, None),
    ];
    for (setting, later_label, later_setting, unused_key) in cases {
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
            stack "live/*" {{ {setting} }}
            stack "{later_label}" {{ {later_setting} }}
        "#};
        let findings = run_check(&Fixture::new(&text).snapshot(), "workspace-file");
        let titles = Vec::from_iter(findings.iter().map(|it| it.text.title.to_string()));
        let expected =
            unused_key.map(|key| format!("This `{key}` setting doesn't apply to any stack"));
        assert_eq!(titles, Vec::from_iter(expected), "{text}");
    }
}
