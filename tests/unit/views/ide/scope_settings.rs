use gantrycd_support::fixture::{completions, hover};

const STACK: &str = r#"
#- a/main.tf
provider "aws" {
  alias               = "dns"
  allowed_account_ids = ["111122223333"]
}
resource "aws_vpc" "v" {}
#- gantrycd.hcl
"#;

#[test]
fn keys_and_known_values_are_completed() {
    let lines = |text: &str| {
        let completions = completions(&format!("{STACK}{text}\n")).into_iter();
        Vec::from_iter(completions.map(|(_, line)| line))
    };
    assert_eq!(
        lines("stack \"a\" {\nscopes = {\n$0\n}\n}"),
        ["aws", "\"aws.dns\"", "azurerm", "google"]
    );
    assert_eq!(
        lines("scopes = {\naws = \"prod\"\n\"aws.x\" = \"$0\"\n}"),
        ["\"aws.x\" = \"111122223333\"", "\"aws.x\" = \"prod\""]
    );
}

#[test]
fn a_hover_explains_keys_ids_and_labels() {
    for (entry, expected) in [
        (
            "\"aws.d$0ns\" = \"x\"",
            "account used by provider `aws` with the alias `dns`",
        ),
        (
            "aws = \"pr$0od\"",
            "share the same account.\n\nUsed by 1 stack: `a`",
        ),
        ("google = \"shop-pr$0od\"", "The project ID."),
    ] {
        let text = hover(&format!("{STACK}scopes = {{ {entry} }}\n")).unwrap();
        assert!(text.contains(expected), "{text}");
    }
}
