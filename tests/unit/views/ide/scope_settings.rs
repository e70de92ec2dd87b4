//! Tests for completion and hover in the `scopes` setting of `gantrycd.hcl`, which says which
//! account or project each provider configuration uses. `$0` marks the cursor.

use gantrycd_support::fixture::{completions, hover};
use indoc::indoc;

/// A stack, followed by the start of `gantrycd.hcl`, to which each test appends its content.
const STACK: &str = indoc! {r#"
    #- a/main.tf
    provider "aws" {
      alias               = "dns"
      allowed_account_ids = ["111122223333"]
    }
    resource "aws_vpc" "v" {}
    #- gantrycd.hcl
"#};

#[test]
fn provider_keys_and_known_scopes_are_completed() {
    let lines = |text: &str| {
        let completions = completions(&format!("{STACK}{text}\n")).into_iter();
        Vec::from_iter(completions.map(|(_, line)| line))
    };
    assert_eq!(
        lines(indoc! {r#"
            stack "a" {
            scopes = {
            $0
            }
            }"#}),
        ["aws", "\"aws.dns\"", "azurerm", "google"]
    );
    assert_eq!(
        lines(indoc! {r#"
            scopes = {
            aws = "prod"
            "aws.x" = "$0"
            }"#}),
        [r#""aws.x" = "111122223333""#, r#""aws.x" = "prod""#]
    );
}

#[test]
fn a_hover_explains_keys_ids_and_labels() {
    for (entry, expected) in [
        (
            r#""aws.d$0ns" = "x""#,
            "account used by provider `aws` with the alias `dns`",
        ),
        (
            r#"aws = "pr$0od""#,
            "share the same account.\n\nUsed by 1 stack: `a`",
        ),
        (r#"google = "shop-pr$0od""#, "The project ID."),
    ] {
        let text = hover(&format!("{STACK}scopes = {{ {entry} }}\n")).unwrap();
        assert!(text.contains(expected), "{text}");
    }
}
