//! Tests that copied stacks are found to collide from their configuration alone, as in a fresh
//! clone. Names only collide within a *scope* (an account, project or subscription), which
//! `gantrycd.hcl` gives either as a real ID or as an arbitrary label such as `"x"`.
//!
//! `stack(name, blocks)` builds a stack without state, and `applied` adds one resource to its
//! state. `POLICY` declares an IAM policy, and `POLICY_ROW` is that policy in account 111122223333.
//! `REGION` is a provider block. `findings(files, settings)` lists each finding as `STACK CODE`.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{DUPLICATE, POLICY, POLICY_ROW, REGION, TOPIC, applied, findings, pair, stack};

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
fn coverage_omits_a_dns_record_whose_zone_id_is_unknown() {
    let files = stack("a", &[&record(r#"name = "shop.test""#)]);
    let snapshot = Fixture::new(&format!("{files}#- gantrycd.hcl\n{SCOPES}\n")).snapshot();
    let stack = snapshot.stacks.iter_lazy().next().unwrap();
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
fn attachment_with_an_unknown_policy_arn_does_not_conflict_with_an_exclusive_list() {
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
fn only_constant_names_are_compared_in_environments_without_variable_files() {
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
fn copy_with_its_own_workspace_key_prefix_is_reported_as_a_duplicate() {
    // Gives both stacks the key `k`, and turns their old keys into different prefixes.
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
fn imported_object_is_a_duplicate_of_a_resource_with_the_same_scope_label() {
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
fn copied_import_does_not_merge_scopes_that_are_declared_as_different() {
    let other = r#"resource "aws_iam_policy" "o" { name = "other" }"#;
    let import = import("aws_iam_policy.o", "arn:aws:iam::111122223333:policy/other");
    let copy = stack("b", &[POLICY, other, &import]);
    for (original, scopes) in [
        (applied("a", &[POLICY], POLICY_ROW), ""),
        (applied("a", &[POLICY], POLICY_ROW), SCOPES),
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
fn account_in_the_state_takes_precedence_over_one_in_an_import() {
    let import = import(
        "aws_iam_policy.p",
        "arn:aws:iam::444455556666:policy/uploads",
    );
    let files = applied("a", &[POLICY], POLICY_ROW)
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
