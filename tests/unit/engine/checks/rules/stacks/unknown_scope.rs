//! Tests how a provider's *scope* (its account, project or subscription) determines whether
//! resources with the same name collide. The `scopes` setting in `gantrycd.hcl` gives either the
//! real ID or a *label*, which is any other string.
//!
//! Equal names in two stacks are reported as `unknown-scope` while a scope is unknown. In the same
//! scope, they are a `duplicate-identity`, or a `same-slot` if the name is unique but doesn't
//! determine the object's ID. Within one stack, they are a `duplicate-in-stack`. `workspace-file`
//! reports a mistake in `gantrycd.hcl`.
//!
//! In a fixture, `#- path` starts a file. `check` expects a finding wherever a line is underlined
//! with `^^^ severity code: part of the message`.

mod copies;

use std::fs;

use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, apply_edits, check};
use indoc::{formatdoc, indoc};

const POLICY: &str = r#"resource "aws_iam_policy" "p" { name = "uploads" }"#;
const SECRET: &str = r#"resource "aws_secretsmanager_secret" "s" { name = "key" }"#;
const TOPIC: &str = r#"resource "google_pubsub_topic" "t" { name = "sales" }"#;
const REGION: &str = r#"provider "aws" { region = "eu-west-1" }"#;
/// The policy as it appears in a state file, which reveals its account.
const POLICY_IN_STATE: &str = "aws_iam_policy.p arn=arn:aws:iam::111122223333:policy/uploads";

/// Returns a stack with a remote backend whose state hasn't been fetched.
fn stack(name: &str, blocks: &[&str]) -> String {
    let backend = formatdoc! {r#"
        backend "s3" {{
          bucket = "states"
          key = "{name}"
        }}"#};
    let blocks = blocks.join("\n");
    formatdoc! {"
        #- {name}/main.tf
        terraform {{
          {backend}
        }}
        {blocks}
    "}
}

/// Like [`stack`], with a state that contains `row`: a resource's address and attributes.
fn applied(name: &str, blocks: &[&str], row: &str) -> String {
    format!(
        "{}#- {name}/terraform.tfstate\n{row}\n",
        stack(name, blocks)
    )
}

/// Returns the stacks `a` and `b`, which both declare `blocks`.
fn pair(blocks: &[&str]) -> String {
    stack("a", blocks) + &stack("b", blocks)
}

/// Lists the findings as `STACK CODE`, separated by commas.
fn list_findings(fixture: &Fixture) -> String {
    let findings = checks::run(&fixture.snapshot(), &Settings::default());
    let names = findings.iter().map(|finding| {
        let stack = finding.stack_name().unwrap_or("-");
        format!("{stack} {}", finding.code)
    });
    Vec::from_iter(names).join(", ")
}

/// Like [`list_findings`], for `files` with `settings` as their `gantrycd.hcl`.
fn findings(files: &str, settings: &str) -> String {
    list_findings(&Fixture::new(&format!(
        "{files}#- gantrycd.hcl\n{settings}\n"
    )))
}

const UNKNOWN: &str = "a unknown-scope, b unknown-scope";
const DUPLICATE: &str = "a duplicate-identity, b duplicate-identity";

#[test]
fn scopes_setting_decides_whether_equal_names_are_duplicates() {
    // Puts all stacks in the account `x`, and then gives `b` the scopes in `value`.
    let override_in_b = |value: &str| {
        formatdoc! {r#"
            scopes = {{ aws = "x" }}
            stack "b" {{ scopes = {value} }}"#}
    };
    for (settings, expected) in [
        ("", UNKNOWN),
        (r#"scopes = { aws = "111122223333" }"#, DUPLICATE),
        ("scopes = { aws = 111122223333 }", DUPLICATE),
        // A label can be any string.
        (
            r#"scopes = { aws = "prod: *", kubernetes = "x" }"#,
            DUPLICATE,
        ),
        // `null` turns off the comparison.
        ("scopes = { aws = null }", ""),
        // Neither entry covers the default `aws` provider.
        (r#"scopes = { "aws.dns" = "x", google = "x" }"#, UNKNOWN),
        (r#"stack "a" { scopes = { aws = "x" } }"#, "b unknown-scope"),
        (&override_in_b(r#"{ aws = "y" }"#), ""),
        (&override_in_b("{ aws = null }"), ""),
        // A `stack` block only overrides the providers that it lists.
        (&override_in_b(r#"{ google = "y" }"#), DUPLICATE),
        // An exact stack name takes precedence over a later glob.
        (
            &(override_in_b(r#"{ aws = "y" }"#) + "\nstack \"*\" { scopes = { aws = \"z\" } }"),
            "",
        ),
    ] {
        assert_eq!(findings(&pair(&[POLICY]), settings), expected, "{settings}");
    }
}

#[test]
fn equal_names_conflict_once_scopes_puts_both_stacks_in_one_account_project_or_subscription() {
    let group = r#"resource "azurerm_resource_group" "g" { name = "shop" }"#;
    let item = r#"resource "google_compute_project_metadata_item" "i" { key = "k" }"#;
    let slot = "a same-slot, b same-slot";
    let settings = r#"scopes = { aws = "X", google = "X", azurerm = "X" }"#;
    for (block, expected) in [
        (group, DUPLICATE),
        (TOPIC, DUPLICATE),
        (SECRET, slot),
        (item, slot),
    ] {
        let files = pair(&[REGION, block]);
        assert_eq!(findings(&files, ""), UNKNOWN, "{block}");
        assert_eq!(findings(&files, settings), expected, "{block}");
    }
    // A scope doesn't include a region, so secrets only get the note unless the provider sets one.
    assert_eq!(findings(&pair(&[SECRET]), ""), UNKNOWN);
    assert_eq!(findings(&pair(&[SECRET]), settings), "");
}

#[test]
fn provider_alias_needs_its_own_entry_in_scopes() {
    let provider = r#"provider "aws" { alias = "dns" }"#;
    let policy = indoc! {r#"
        resource "aws_iam_policy" "p" {
          provider = aws.dns
          name = "uploads"
        }"#};
    let files = stack("a", &[POLICY]) + &stack("b", &[provider, policy]);
    assert_eq!(
        findings(&files, r#"scopes = { aws = "x" }"#),
        "b unknown-scope"
    );
    assert_eq!(
        findings(&files, r#"scopes = { aws = "x", "aws.dns" = "x" }"#),
        DUPLICATE
    );
    assert_eq!(
        findings(&files, r#"scopes = { aws = "x", "aws.dns" = "y" }"#),
        ""
    );
}

#[test]
fn provider_in_a_module_inherits_the_scope_unless_it_sets_credentials() {
    let call = r#"module "m" { source = "../modules/m" }"#;
    let with_credentials = r#"provider "aws" { profile = "other" }"#;
    // Both stacks share the module's resource block, so the duplicate is only reported once.
    for (provider, expected) in [(REGION, "a duplicate-identity"), (with_credentials, "")] {
        let files = format!(
            "{}#- modules/m/main.tf\n{provider}\n{POLICY}\n",
            pair(&[call])
        );
        assert_eq!(findings(&files, r#"scopes = { aws = "x" }"#), expected);
    }
}

#[test]
fn equal_names_are_not_reported_if_the_stacks_use_different_aws_profiles_or_roles() {
    let profile = |name: &str| format!(r#"provider "aws" {{ profile = {name} }}"#);
    let role = |arn: &str| {
        formatdoc! {r#"
            provider "aws" {{
              assume_role {{ role_arn = {arn} }}
            }}"#}
    };
    // Different credentials suggest different accounts, so not even `unknown-scope` is reported.
    for (one, other, expected) in [
        (profile("\"dev\""), profile("\"dev\""), UNKNOWN),
        (profile("\"dev\""), profile("\"prod\""), ""),
        (profile("\"dev\""), String::new(), ""),
        (role("data.x.a.arn"), role("data.x.a.arn"), UNKNOWN),
        (role("data.x.a.arn"), role("data.x.b.arn"), ""),
    ] {
        let files = stack("a", &[&one, POLICY]) + &stack("b", &[&other, POLICY]);
        assert_eq!(findings(&files, ""), expected, "{one} {other}");
    }
}

#[test]
fn account_known_for_one_stack_applies_to_stacks_with_the_same_value_in_scopes() {
    let allowed = r#"provider "aws" { allowed_account_ids = ["111122223333"] }"#;
    let topic_in_state = "google_pubsub_topic.t .id=projects/shop-prod/topics/sales";
    let settings = r#"scopes = { aws = "PROD", google = "PROD" }"#;
    // Stack `a` reveals its real account or project, through its state or its provider block.
    for (a, block) in [
        (applied("a", &[POLICY], POLICY_IN_STATE), POLICY),
        (stack("a", &[allowed, POLICY]), POLICY),
        (applied("a", &[TOPIC], topic_in_state), TOPIC),
    ] {
        let files = a + &stack("b", &[block]);
        assert_eq!(findings(&files, ""), "b unknown-scope", "{files}");
        assert_eq!(findings(&files, settings), DUPLICATE, "{files}");
    }
}

#[test]
fn scopes_setting_that_contradicts_the_state_is_reported() {
    // The state of `a` is in account 111122223333, and that of `b` in 999922223333.
    let in_other_account = POLICY_IN_STATE.replace("1111", "9999");
    let (applied_a, applied_b) = (
        applied("a", &[POLICY], POLICY_IN_STATE),
        applied("b", &[POLICY], &in_other_account),
    );
    let unapplied = stack("b", &[POLICY]);
    check(&formatdoc! {r#"
        {applied_a}{unapplied}
        #- gantrycd.hcl
        scopes = {{ aws = "444455556666" }}
                         ^^^^^^^^^^^^^^ warning workspace-file: Stack `a` uses a different account: `111122223333`
    "#});
    // One label can't stand for both accounts.
    let third = stack("c", &[POLICY]);
    check(&formatdoc! {r#"
        {applied_a}{applied_b}{third}
        #- gantrycd.hcl
        stack "*" {{
          scopes = {{ aws = "prod" }}
                           ^^^^^^ warning workspace-file: stack `a` uses `111122223333`, but stack `b` uses `999922223333`
        }}
    "#});
    // A setting that agrees with the state isn't reported.
    assert_eq!(
        findings(&applied_a, r#"scopes = { aws = "111122223333" }"#),
        ""
    );
}

#[test]
fn aws_caller_identity_takes_its_account_from_scopes_only_if_that_is_a_real_account_id() {
    let bucket = indoc! {r#"
        data "aws_caller_identity" "me" {}
        resource "aws_s3_bucket" "b" { bucket = "x${data.aws_caller_identity.me.account_id}" }"#};
    assert_eq!(
        findings(&pair(&[bucket]), r#"scopes = { aws = "prod" }"#),
        ""
    );
    // Only a real ID makes the bucket names known, and therefore comparable.
    let id = r#"scopes = { aws = "111122223333" }"#;
    assert_eq!(findings(&pair(&[bucket]), id), DUPLICATE);
}

/// A stack without a backend or state may be an example that is never deployed, so its duplicates
/// are only notes. Giving it a scope in a `stack` block marks it as deployed.
#[test]
fn duplicate_in_undeployed_stacks_is_an_error_once_a_stack_block_sets_their_scope() {
    let files = formatdoc! {"
        #- a/main.tf
        {POLICY}
        #- b/main.tf
        {REGION}
        {POLICY}
    "};
    for (settings, severity) in [
        (r#"scopes = { aws = "x" }"#, "information"),
        (r#"stack "*" { scopes = { aws = "x" } }"#, "error"),
    ] {
        assert_eq!(findings(&files, settings), DUPLICATE);
        let snapshot = Fixture::new(&format!("{files}#- gantrycd.hcl\n{settings}\n")).snapshot();
        for finding in gantrycd_checks::run(&snapshot, &Default::default()) {
            assert_eq!(finding.severity.as_str(), severity);
        }
    }
}

/// The policy's name comes from `variables` in `gantrycd.hcl`, so the duplicate would go undetected
/// if a fix overrode that setting.
#[test]
fn quick_fixes_that_add_scopes_to_gantrycd_hcl_preserve_its_other_settings() {
    let policy = indoc! {r#"
        variable "name" {}
        resource "aws_iam_policy" "p" { name = var.name }"#};
    let values = r#"variables = { name = "uploads" }"#;
    let applied_a = applied("a", &[POLICY], POLICY_IN_STATE);
    for files in [pair(&[policy]), applied_a + &stack("b", &[policy])] {
        // The fixes have to work with each of these layouts of `gantrycd.hcl`.
        for settings in [
            format!(r#"stack "*" {{ {values} }}"#),
            formatdoc! {r#"
                stack "a" {{ {values} }}
                stack "b" {{
                  {values} # why
                }}"#},
            format!("{values}\nstack \"a\" {{}}\nstack \"b\" {{ scopes = {{ google = \"X\" }} }}"),
            format!("{values}\nstack \"b\" {{ scopes = null }}"),
        ] {
            // The first fix declares that the accounts are the same, and the second that they
            // differ.
            for (position, expected) in [DUPLICATE, ""].into_iter().enumerate() {
                let fixture = Fixture::new(&format!("{files}#- gantrycd.hcl\n{settings}"));
                let (snapshot, path) = (fixture.snapshot(), fixture.path("gantrycd.hcl"));
                let found = checks::run(&snapshot, &Settings::default());
                let fix = &found.last().unwrap().fixes(&snapshot)[position];
                let edited = apply_edits(&path, &fix.edits);
                fs::write(&path, &edited).unwrap();
                assert_eq!(list_findings(&fixture), expected, "{edited}");
            }
        }
    }
}

#[test]
fn same_name_twice_in_one_stack_is_a_duplicate_even_if_the_account_is_unknown() {
    // Whether two resources of type `kind`, with the bodies `one` and `other`, are duplicates.
    let are_duplicates = |kind: &str, one: &str, other: &str| {
        let blocks = [("x", one), ("y", other)];
        let blocks = blocks.map(|(name, body)| {
            formatdoc! {r#"
                resource "{kind}" "{name}" {{
                  {body}
                }}"#}
        });
        let rest = indoc! {r#"
            variable "team" {}
            variable "optional" { default = null }
            provider "aws" { alias = "other" }"#};
        let files = stack("a", &[&blocks[0], &blocks[1], rest]);
        // The variable file suggests a second environment, so variable defaults aren't trusted.
        let found = findings(&format!("{files}#- prod.tfvars\nteam = \"x\"\n"), "");
        assert!(
            ["", "a duplicate-in-stack, a duplicate-in-stack"].contains(&&*found),
            "{found}"
        );
        !found.is_empty()
    };
    let copies_are_duplicates = |kind: &str, body: &str| are_duplicates(kind, body, body);
    let name = r#"name = "uploads""#;
    for kind in [
        "aws_iam_policy",
        "aws_sqs_queue",
        "aws_secretsmanager_secret",
        "google_pubsub_topic",
        "azurerm_resource_group",
    ] {
        assert!(copies_are_duplicates(kind, name), "{kind}");
        // The variable is unknown, but has the same value in both blocks.
        assert!(
            copies_are_duplicates(kind, r#"name = "${var.team}-uploads""#),
            "{kind}"
        );
        assert!(copies_are_duplicates(kind, "name = var.team"), "{kind}");
        assert!(!are_duplicates(kind, name, r#"name = "other""#), "{kind}");
    }
    for body in [
        // Each call returns a different value.
        r#"name = "x-${uuid()}""#,
        // If the name is null, the provider generates a unique one.
        "name = var.optional",
        r#"name = var.team == "" ? null : "x""#,
        // `count.index` belongs to each block, so equal expressions prove nothing.
        "count = 1\nname = \"${var.team}-${count.index}\"",
        // There may be no instances.
        "count = length(var.team)\nname = \"x\"",
        // The provider appends a unique suffix.
        r#"name_prefix = "x""#,
        // This tag opts out of duplicate detection.
        indoc! {r#"
            name = "x"
            tags = { "gantrycd:resource-identity" = "null" }"#},
    ] {
        assert!(!copies_are_duplicates("aws_iam_policy", body), "{body}");
    }
    // The second resource may be in another account, region or project.
    for (kind, other) in [
        ("aws_iam_policy", "provider = aws.other"),
        ("aws_sqs_queue", r#"region = "eu-west-1""#),
        ("aws_sqs_queue", "region = var.team"),
        ("google_pubsub_topic", r#"project = "shop-prod""#),
        ("google_pubsub_topic", "project = var.team"),
    ] {
        assert!(
            !are_duplicates(kind, name, &format!("{name}\n{other}")),
            "{other}"
        );
    }
}

#[test]
fn module_called_twice_creates_a_duplicate_only_if_its_arguments_are_equal() {
    let call = |name: &str, team: &str| {
        formatdoc! {r#"
            module "{name}" {{
              source = "../modules/m"
              team = {team}
            }}"#}
    };
    let module = indoc! {r#"
        #- modules/m/main.tf
        variable "team" {}
        resource "aws_iam_policy" "p" { name = "${var.team}-uploads" }
    "#};
    // Each case is the `team` argument of the two calls, and the findings.
    for (one, other, expected) in [
        ("data.x.a.name", "data.x.b.name", ""),
        ("\"shop\"", "\"shop\"", "a duplicate-in-stack"),
    ] {
        let files = stack("a", &[&call("one", one), &call("other", other)]) + module;
        assert_eq!(findings(&files, ""), expected);
    }
}

#[test]
fn globally_unique_azure_names_conflict_without_a_known_subscription() {
    let block = |kind: &str, group: &str| {
        formatdoc! {r#"
            resource "{kind}" "x" {{
              name = "shoplogs"
              resource_group_name = "{group}"
            }}"#}
    };
    let china = r#"provider "azurerm" { environment = "china" }"#;
    let slot = "a same-slot, b same-slot";
    // Each case is the resource types in `a` and `b`, a provider block for `b`, and the findings.
    for (one, other, provider, expected) in [
        (
            "azurerm_storage_account",
            "azurerm_storage_account",
            "",
            slot,
        ),
        ("azurerm_key_vault", "azurerm_key_vault", "", slot),
        // Web apps and function apps share one namespace, unlike storage accounts and vaults.
        (
            "azurerm_linux_web_app",
            "azurerm_windows_function_app",
            "",
            slot,
        ),
        ("azurerm_storage_account", "azurerm_key_vault", "", ""),
        // Azure China is a separate cloud with its own names.
        (
            "azurerm_storage_account",
            "azurerm_storage_account",
            china,
            "",
        ),
    ] {
        let files = stack("a", &[&block(one, "a")]) + &stack("b", &[&block(other, "b"), provider]);
        assert_eq!(findings(&files, ""), expected, "{one} {other}");
    }
    // If `a` has already created the account, only the newcomer `b` is reported.
    let row = "azurerm_storage_account.x .id=/subscriptions/11111111-2222-3333-4444-555555555555\
               /resourceGroups/a/providers/Microsoft.Storage/storageAccounts/shoplogs";
    let [one, other] = ["a", "b"].map(|group| block("azurerm_storage_account", group));
    let files = applied("a", &[&one], row) + &stack("b", &[&other]);
    assert_eq!(findings(&files, ""), "b same-slot");
}
