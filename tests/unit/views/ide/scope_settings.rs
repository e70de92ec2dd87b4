//! Tests for completion in the `scopes` setting of `gantrycd.hcl`, which says which
//! account or project each provider configuration uses. `$0` marks the cursor.
//!
//! A key names a provider, as in `aws` or `aws.ALIAS`. Its value is either the real ID or a label
//! such as `prod`, which stands for the same account wherever it is used.

use gantrycd_support::fixture::completions;
use indoc::indoc;

/// A stack, followed by the start of `gantrycd.hcl`, to which each test appends its content. A `#-
/// PATH` line starts a file.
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
fn scopes_setting_is_completed_with_provider_names_and_known_accounts() {
    // Returns what the cursor's line becomes after accepting each completion.
    let lines = |text: &str| {
        let completions = completions(&format!("{STACK}{text}\n")).into_iter();
        Vec::from_iter(completions.map(|(_, line)| line))
    };
    // The keys are the supported providers, plus the alias that stack `a` declares.
    assert_eq!(
        lines(indoc! {r#"
            stack "a" {
            scopes = {
            $0
            }
            }"#}),
        ["aws", "\"aws.dns\"", "azurerm", "google"]
    );
    // The values are the account from the provider block, and the label that is already in use.
    assert_eq!(
        lines(indoc! {r#"
            scopes = {
            aws = "prod"
            "aws.x" = "$0"
            }"#}),
        [r#""aws.x" = "111122223333""#, r#""aws.x" = "prod""#]
    );
}
