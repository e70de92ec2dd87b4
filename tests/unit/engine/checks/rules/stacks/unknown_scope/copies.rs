//! Tests that copied stacks are found to collide from their configuration alone, as in a fresh
//! clone, and what an `import` block reveals about a stack's account. Names only collide within a
//! *scope* (an account, project or subscription), which `gantrycd.hcl` gives either as a real ID or
//! as an arbitrary label such as `"x"`.
//!
//! `stack(name, blocks)` builds a stack without state, `applied` adds one resource to its state,
//! and `pair(blocks)` builds the identical stacks `a` and `b`. `POLICY` declares an IAM policy, and
//! `POLICY_IN_STATE` is that policy in account 111122223333. `TOPIC` is a Pub/Sub topic, and
//! `REGION` is a provider block for `eu-west-1`. `findings(files, settings)` lists each finding as
//! `STACK CODE`, and `DUPLICATE` is that list when `a` and `b` manage the same object.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{DUPLICATE, POLICY, POLICY_IN_STATE, REGION, TOPIC, applied, findings, pair, stack};

/// Settings that put all stacks in the same account and subscription.
const SCOPES: &str = r#"scopes = { aws = "x", azurerm = "x" }"#;
/// The findings when both stacks use a name that can exist only once.
const SAME_SLOT: &str = "a same-slot, b same-slot";

/// Returns a DNS record in the zone found by a data source with the arguments `zone`.
fn record(zone: &str) -> String {
    formatdoc! {r#"
        data "aws_route53_zone" "z" {{
          {zone}
        }}
        resource "aws_route53_record" "r" {{
          zone_id = data.aws_route53_zone.z.zone_id
          name = "www"
          type = "A"
        }}"#}
}

#[test]
fn dns_records_conflict_if_their_zones_come_from_identical_data_sources() {
    const ZONE: &str = r#"name = "shop.test""#;
    let other_scope = format!("{SCOPES}\nstack \"b\" {{ scopes = {{ aws = \"y\" }} }}");
    for (zones, settings, expected) in [
        ([ZONE, ZONE], SCOPES, SAME_SLOT),
        // A null argument is the same as none.
        (
            [ZONE, "name = \"shop.test\"\ntags = null"],
            SCOPES,
            SAME_SLOT,
        ),
        // These lookups may find different zones.
        (
            [ZONE, "name = \"shop.test\"\nprivate_zone = true"],
            SCOPES,
            "",
        ),
        ([ZONE, r#"name = "blog.test""#], SCOPES, ""),
        (["name = timestamp()"; 2], SCOPES, ""),
        // The accounts differ, or are unknown.
        ([ZONE, ZONE], &other_scope, ""),
        ([ZONE, ZONE], "", ""),
    ] {
        let [a, b] = zones.map(record);
        let files = stack("a", &[&a]) + &stack("b", &[REGION, &b]);
        assert_eq!(findings(&files, settings), expected, "{zones:?} {settings}");
    }
}

/// The record can be matched with one that uses an identical data source, but not with one that has
/// the zone's real ID. The coverage report therefore mustn't count it as checked.
#[test]
fn dns_record_with_an_unknown_zone_id_is_not_counted_as_checked() {
    let files = stack("a", &[&record(r#"name = "shop.test""#)]);
    let snapshot = Fixture::new(&format!("{files}#- gantrycd.hcl\n{SCOPES}\n")).snapshot();
    let stack = snapshot.stacks.iter_lazy().next().unwrap();
    // `overlap_uses` lists the ways in which the stack's resources can conflict with others.
    let can_conflict = !stack.force().overlap_uses.is_empty();
    assert!(can_conflict);
    assert_eq!(stack.outline.coverage.compared, 0);
}

#[test]
fn security_groups_in_the_default_vpc_conflict_only_in_the_same_region() {
    const GROUP: &str = indoc! {r#"
        data "aws_vpc" "v" { default = true }
        resource "aws_security_group" "g" {
          name = "web"
          vpc_id = data.aws_vpc.v.id
        }"#};
    let other = REGION.replace("eu-", "us-");
    // The stacks' regions are the same, different or unknown.
    for ([a, b], expected) in [
        ([REGION; 2], SAME_SLOT),
        ([REGION, &other], ""),
        ([""; 2], ""),
    ] {
        let files = stack("a", &[a, GROUP]) + &stack("b", &[b, GROUP]);
        assert_eq!(findings(&files, SCOPES), expected, "{b}");
    }
}

/// Stack `a` detaches every policy that isn't in its list. The ARN from the data source is unknown,
/// so it may be the listed one.
#[test]
fn iam_attachment_with_an_unknown_policy_arn_does_not_conflict_with_attachments_exclusive() {
    let list = indoc! {r#"
        resource "aws_iam_role_policy_attachments_exclusive" "l" {
          role_name = "ci"
          policy_arns = ["arn:aws:iam::aws:policy/ReadOnlyAccess"]
        }"#};
    for (arn, is_reported) in [
        ("data.aws_iam_policy.p.arn", false),
        ("\"arn:aws:iam::aws:policy/Other\"", true),
    ] {
        let attachment = formatdoc! {r#"
            data "aws_iam_policy" "p" {{ name = "ReadOnlyAccess" }}
            resource "aws_iam_role_policy_attachment" "c" {{
              role = "ci"
              policy_arn = {arn}
            }}"#};
        let files = stack("a", &[REGION, list]) + &stack("b", &[REGION, &attachment]);
        assert_eq!(
            findings(&files, SCOPES).contains("exclusive-list"),
            is_reported
        );
    }
}

#[test]
fn vault_looked_up_by_name_is_matched_to_the_stack_that_creates_it() {
    // Returns a secret in a vault that is either a `resource` or a `data` block. `prefix` starts
    // the reference to that block.
    let secret = |keyword: &str, prefix: &str, vault: &str| {
        formatdoc! {r#"
            {keyword} "azurerm_key_vault" "v" {{
              name = "{vault}"
              resource_group_name = "g"
            }}
            resource "azurerm_key_vault_secret" "s" {{
              name = "key"
              key_vault_id = {prefix}azurerm_key_vault.v.id
            }}"#}
    };
    let owner = stack("a", &[&secret("resource", "", "shop")]);
    for (vault, expected) in [("shop", SAME_SLOT), ("blog", "")] {
        let files = owner.clone() + &stack("b", &[&secret("data", "data.", vault)]);
        assert_eq!(findings(&files, SCOPES), expected);
    }
}

/// Returns a directory with the stacks `NAME@dev` and `NAME@prod`, which have backend files but no
/// variable files. It declares a policy with `arguments`.
fn environments(name: &str, arguments: &str) -> String {
    let backend = |it| {
        formatdoc! {r#"
            #- {name}/{it}.tfbackend
            bucket = "{it}"
            key = "{name}"
        "#}
    };
    let backends = ["dev", "prod"].map(backend).concat();
    formatdoc! {r#"
        #- {name}/main.tf
        terraform {{
          backend "s3" {{}}
        }}
        variable "v" {{ default = 1 }}
        resource "aws_iam_policy" "p" {{
          {arguments}
        }}
        {backends}"#}
}

#[test]
fn names_that_depend_on_variables_are_not_compared_in_environments_without_tfvars() {
    // The environments of one directory aren't reported as duplicates of each other.
    assert_eq!(findings(&environments("a", r#"name = "p""#), SCOPES), "");
    for (arguments, expected) in [
        (
            r#"name = "p""#,
            "a@dev duplicate-identity, b@dev duplicate-identity",
        ),
        // Each environment may override the variable's default, so neither a name, a `count` nor a
        // custom ID (the tag) that depends on it is known.
        (r#"name = "p${var.v}""#, ""),
        ("name = \"p\"\ncount = var.v", ""),
        (
            r#"tags = { "gantrycd:resource-identity" = "p${var.v}" }"#,
            "",
        ),
        (
            indoc! {r#"
                tags = { "gantrycd:resource-identity" = "p" }
                count = var.v"#},
            "",
        ),
    ] {
        let files = environments("a", arguments) + &environments("b", arguments);
        assert_eq!(findings(&files, SCOPES), expected, "{arguments}");
    }
}

#[test]
fn stacks_that_differ_only_in_workspace_key_prefix_are_reported_as_duplicates() {
    // Both backends end up with `key = "k"`, and with the stack's name as `workspace_key_prefix`.
    let files = pair(&[POLICY]).replace("key = ", "key = \"k\"\nworkspace_key_prefix = ");
    assert_eq!(findings(&files, SCOPES), DUPLICATE);
}

fn import(to: &str, id: &str) -> String {
    formatdoc! {r#"
        import {{
          to = {to}
          id = "{id}"
        }}"#}
}

/// The import ID reveals the real account, project or subscription behind the label `X`.
#[test]
fn import_duplicates_a_resource_of_the_same_name_in_a_stack_with_the_same_scopes_setting() {
    const GROUP: &str = r#"resource "azurerm_resource_group" "g" { name = "shop" }"#;
    for (block, to, id) in [
        (
            POLICY,
            "aws_iam_policy.p",
            "arn:aws:iam::111122223333:policy/uploads",
        ),
        (
            TOPIC,
            "google_pubsub_topic.t",
            "projects/acme-prod/topics/sales",
        ),
        (
            GROUP,
            "azurerm_resource_group.g",
            "/subscriptions/aaaaaaaa-2222-3333-4444-555555555555/resourceGroups/shop",
        ),
    ] {
        let files = stack("a", &[block]) + &stack("b", &[block, &import(to, id)]);
        let settings = r#"scopes = { aws = "X", azurerm = "X", google = "X" }"#;
        assert_eq!(findings(&files, settings), DUPLICATE, "{to}");
    }
}

/// Stack `b` has a leftover import from the account of `a`, but is declared to use another account.
#[test]
fn leftover_import_causes_no_duplicate_if_scopes_puts_the_stacks_in_different_accounts() {
    let other = r#"resource "aws_iam_policy" "o" { name = "other" }"#;
    let import = import("aws_iam_policy.o", "arn:aws:iam::111122223333:policy/other");
    let copy = stack("b", &[POLICY, other, &import]);
    // The account of `a` is known from its state (with or without a label), or from the settings.
    for (original, scopes) in [
        (applied("a", &[POLICY], POLICY_IN_STATE), ""),
        (applied("a", &[POLICY], POLICY_IN_STATE), SCOPES),
        (
            stack("a", &[POLICY]),
            r#"scopes = { aws = "111122223333" }"#,
        ),
    ] {
        let settings = format!("{scopes}\nstack \"b\" {{ scopes = {{ aws = \"y\" }} }}");
        assert_eq!(findings(&(original + &copy), &settings), "", "{scopes}");
    }
}

#[test]
fn aws_account_in_the_state_takes_precedence_over_the_account_in_an_import_id() {
    let import = import(
        "aws_iam_policy.p",
        "arn:aws:iam::444455556666:policy/uploads",
    );
    let files = applied("a", &[POLICY], POLICY_IN_STATE)
        + &stack("b", &[POLICY])
        + &stack("c", &[POLICY, &import]);
    let found = findings(&files, SCOPES);
    // The label `x` stands for the account of `a`, so the policy in `b` duplicates the one in `a`.
    assert!(
        found.starts_with("a ") && found.contains("b duplicate-identity"),
        "{found}"
    );
    // The import in `c` isn't reported as contradicting the `scopes` setting.
    assert!(!found.contains("workspace-file"), "{found}");
}
