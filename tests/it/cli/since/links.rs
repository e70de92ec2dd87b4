//! Tests for links, the dependencies that are inferred when one stack mentions the name of another
//! stack's object. Without state, a matching string only links two stacks if no other evidence,
//! such as the resource type or the parent object, contradicts the match.

use indoc::formatdoc;

use super::*;

/// Returns a block named `x`. In `body`, `; ` separates the lines.
fn block(header: &str, body: &str) -> String {
    let body = body.replace("; ", "\n");
    formatdoc! {r#"
        {header} "x" {{
          {body}
        }}
    "#}
}

/// Lists the dependencies that `graph` finds among these stacks, as `CONSUMER OWNER`.
fn list_dependencies(stacks: &[(&str, &str)]) -> Vec<String> {
    let graph = json(&Repository::new(stacks).run("graph --format=json"));
    let lines = graph["dependencies"].as_array().unwrap().iter();
    lines
        .map(|it| {
            ["reader", "owner"]
                .map(|end| it[end].as_str().unwrap())
                .join(" ")
        })
        .collect()
}

/// Asserts that a stack with the code `linked` depends on `owner`, and one with `other` doesn't.
#[track_caller]
fn assert_only_first_links(owner: &str, [linked, other]: [String; 2]) {
    assert_eq!(
        list_dependencies(&[("a", owner), ("b", &linked), ("c", &other)]),
        ["b a"]
    );
}

#[test]
fn matching_name_links_stacks_only_if_the_resource_type_fits() {
    let name = r#"name = "web-shop""#;
    assert_only_first_links(
        &block(r#"resource "aws_cloudwatch_log_group""#, name),
        [
            r#"data "aws_cloudwatch_log_group""#,
            r#"data "aws_ecr_repository""#,
        ]
        .map(|it| block(it, name)),
    );
    let [own, other] = [
        r#"name = "reloader""#,
        r#"name = "other"; chart = "reloader""#,
    ]
    .map(|it| block(r#"resource "helm_release""#, it));
    assert!(list_dependencies(&[("a", &own), ("b", &other)]).is_empty());
}

#[test]
fn uninstalled_module_is_linked_only_through_its_name_argument() {
    let call = block(
        "module",
        r#"source = "acme/api-management-api/azurerm"; name = "orders-api"; api_management_name = "shop-apim""#,
    );
    assert_only_first_links(
        &call,
        [
            block(
                r#"data "azurerm_api_management_api""#,
                r#"name = "orders-api""#,
            ),
            block(r#"data "azurerm_api_management""#, r#"name = "shop-apim""#),
        ],
    );
}

#[test]
fn partly_unknown_name_links_stacks_only_if_it_contains_literal_text() {
    for (name, count) in [("\"shop-${var.env}\"", 1), ("var.env", 0)] {
        let [owner, user] = ["resource", "data"].map(|it| {
            block(
                &format!("variable \"env\" {{}}\n{it} \"aws_sqs_queue\""),
                &format!("name = {name}"),
            )
        });
        assert_eq!(
            list_dependencies(&[("a", &owner), ("b", &user)]).len(),
            count,
            "{name}"
        );
    }
}

#[test]
fn same_name_under_a_different_parent_does_not_link_stacks() {
    let vault = block(r#"data "azurerm_key_vault""#, r#"name = "PARENT""#);
    for template in [
        block(
            r#"MODE "kubernetes_secret""#,
            r#"metadata {; name = "audit-queue"; namespace = "PARENT"; }"#,
        ),
        block(
            r#"MODE "kubernetes_config_map_v1""#,
            r#"metadata {; name = "audit-queue"; namespace = "PARENT"; }"#,
        ),
        block(
            r#"MODE "aws_s3_object""#,
            r#"key = "ca.pem"; bucket = "PARENT""#,
        ),
        vault
            + &block(
                r#"MODE "azurerm_key_vault_secret""#,
                r#"name = "login-url"; key_vault_id = data.azurerm_key_vault.x.id"#,
            ),
    ] {
        let fill = |mode, parent| template.replace("MODE", mode).replace("PARENT", parent);
        assert_only_first_links(
            &fill("resource", "shop"),
            [fill("data", "shop"), fill("data", "billing")],
        );
    }
}

#[test]
fn ambiguous_name_links_only_to_the_owner_in_the_same_environment() {
    let [owner, user] = ["resource", "data"].map(|it| {
        block(
            &format!("variable \"env\" {{}}\n{it} \"aws_sqs_queue\""),
            r#"name = "jobs-${var.env}""#,
        )
    });
    let stacks = [
        ("dev/base", &*owner),
        ("prod/base", &owner),
        ("prod/web", &user),
        ("lab/web", &user),
    ];
    assert_eq!(list_dependencies(&stacks), ["prod/web prod/base"]);
}
