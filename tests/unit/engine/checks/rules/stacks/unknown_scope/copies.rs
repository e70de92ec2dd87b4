//! Tests for copied stacks in a fresh clone, where collisions have to be detected from the
//! configuration alone. `findings` takes the files and `gantrycd.hcl`, and lists `STACK CODE` for
//! each finding. A *scope* is an account, project or subscription, given by its ID or a label.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{DUPLICATE, POLICY, POLICY_ROW, REGION, TOPIC, applied, findings, pair, stack};

/// Settings that put all stacks in the same account and subscription.
const SCOPES: &str = r#"scopes = { aws = "x", azurerm = "x" }"#;
const SLOT: &str = "a same-slot, b same-slot";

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
fn records_conflict_if_identical_lookups_find_their_zone() {
    const ZONE: &str = r#"name = "shop.test""#;
    let other_scope = format!("{SCOPES}\nstack \"b\" {{ scopes = {{ aws = \"y\" }} }}");
    for (zones, settings, expected) in [
        ([ZONE, ZONE], SCOPES, SLOT),
        ([ZONE, "name = \"shop.test\"\ntags = null"], SCOPES, SLOT),
        (
            [ZONE, "name = \"shop.test\"\nprivate_zone = true"],
            SCOPES,
            "",
        ),
        ([ZONE, r#"name = "blog.test""#], SCOPES, ""),
        (["name = timestamp()"; 2], SCOPES, ""),
        ([ZONE, ZONE], &other_scope, ""),
        ([ZONE, ZONE], "", ""),
    ] {
        let [a, b] = zones.map(record);
        let files = stack("a", &[&a]) + &stack("b", &[REGION, &b]);
        assert_eq!(findings(&files, settings), expected, "{zones:?} {settings}");
    }
}

#[test]
fn record_matched_only_through_a_lookup_is_not_counted_as_compared() {
    let files = stack("a", &[&record(r#"name = "shop.test""#)]);
    let snapshot = Fixture::new(&format!("{files}#- gantrycd.hcl\n{SCOPES}\n")).snapshot();
    let stack = snapshot.stacks.iter_lazy().next().unwrap();
    assert!(!stack.force().overlap_uses.is_empty());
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
    for ([a, b], expected) in [([REGION; 2], SLOT), ([REGION, &other], ""), ([""; 2], "")] {
        let files = stack("a", &[a, GROUP]) + &stack("b", &[b, GROUP]);
        assert_eq!(findings(&files, SCOPES), expected, "{b}");
    }
}

#[test]
fn attachment_is_not_reported_if_its_lookup_may_match_the_exclusive_list() {
    let list = indoc! {r#"
        resource "aws_iam_role_policy_attachments_exclusive" "l" {
          role_name = "ci"
          policy_arns = ["arn:aws:iam::aws:policy/ReadOnlyAccess"]
        }"#};
    for (arn, is_removed) in [
        ("data.aws_iam_policy.p.arn", false),
        ("\"arn:aws:iam::aws:policy/Other\"", true),
    ] {
        let child = formatdoc! {r#"
            data "aws_iam_policy" "p" {{ name = "ReadOnlyAccess" }}
            resource "aws_iam_role_policy_attachment" "c" {{
              role = "ci"
              policy_arn = {arn}
            }}"#};
        let files = stack("a", &[REGION, list]) + &stack("b", &[REGION, &child]);
        assert_eq!(
            findings(&files, SCOPES).contains("exclusive-list"),
            is_removed
        );
    }
}

#[test]
fn vault_looked_up_by_name_is_matched_to_the_stack_that_creates_it() {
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
    for (vault, expected) in [("shop", SLOT), ("blog", "")] {
        let files = owner.clone() + &stack("b", &[&secret("data", "data.", vault)]);
        assert_eq!(findings(&files, SCOPES), expected);
    }
}

/// Returns a directory with the environments `dev` and `prod`, which have backend files but no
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
    assert_eq!(findings(&environments("a", r#"name = "p""#), SCOPES), "");
    for (arguments, expected) in [
        (
            r#"name = "p""#,
            "a@dev duplicate-identity, b@dev duplicate-identity",
        ),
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

#[test]
fn import_id_reveals_the_real_id_behind_a_scope_label() {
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
    assert!(
        found.starts_with("a ") && found.contains("b duplicate-identity"),
        "{found}"
    );
    assert!(!found.contains("workspace-file"), "{found}");
}
