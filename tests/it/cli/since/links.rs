//! Tests for links, the dependencies that are inferred when one stack mentions the name of another
//! stack's object. Without state, a matching name only links two stacks if nothing else, such as
//! the resource type or the parent object, contradicts it. The tests read the links from `graph`.

use indoc::{formatdoc, indoc};

use super::*;

/// Returns a block named `x`, such as `resource "aws_sqs_queue" "x"`, with these lines as its body.
fn block(header: &str, lines: &[&str]) -> String {
    let body = lines.join("\n");
    formatdoc! {r#"
        {header} "x" {{
          {body}
        }}
    "#}
}

/// Returns a queue and a data source that looks it up. Both set `name` to this expression, in which
/// `var.env` is unknown.
fn queue_and_lookup(name: &str) -> [String; 2] {
    ["resource", "data"].map(|mode| {
        formatdoc! {r#"
            variable "env" {{}}
            {mode} "aws_sqs_queue" "x" {{
              name = {name}
            }}
        "#}
    })
}

/// Lists the dependencies that `graph` finds among these stacks, as `CONSUMER OWNER`.
fn list_dependencies(stacks: &[(&str, &str)]) -> Vec<String> {
    let graph = json(&Repository::new(stacks).run("graph --format=json"));
    let dependencies = graph["dependencies"].as_array().unwrap().iter();
    dependencies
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
fn matching_name_creates_a_dependency_only_if_the_resource_types_match() {
    let named = |header| block(header, &[r#"name = "web-shop""#]);
    assert_only_first_links(
        &named(r#"resource "aws_cloudwatch_log_group""#),
        [
            named(r#"data "aws_cloudwatch_log_group""#),
            named(r#"data "aws_ecr_repository""#),
        ],
    );

    // `chart` names a Helm chart, so it doesn't refer to a release with that name.
    let release = r#"resource "helm_release""#;
    let owner = block(release, &[r#"name = "reloader""#]);
    let other = block(release, &[r#"name = "other""#, r#"chart = "reloader""#]);
    assert!(list_dependencies(&[("a", &owner), ("b", &other)]).is_empty());
}

#[test]
fn dependency_on_an_uninstalled_module_is_inferred_only_from_its_name_argument() {
    // The module presumably creates the API `orders-api`, and only refers to `shop-apim`.
    let call = indoc! {r#"
        module "x" {
          source              = "acme/api-management-api/azurerm"
          name                = "orders-api"
          api_management_name = "shop-apim"
        }
    "#};
    assert_only_first_links(
        call,
        [
            block(
                r#"data "azurerm_api_management_api""#,
                &[r#"name = "orders-api""#],
            ),
            block(
                r#"data "azurerm_api_management""#,
                &[r#"name = "shop-apim""#],
            ),
        ],
    );
}

#[test]
fn name_with_an_unknown_variable_creates_a_dependency_only_if_it_also_has_literal_text() {
    for (name, link_count) in [("\"shop-${var.env}\"", 1), ("var.env", 0)] {
        let [owner, consumer] = queue_and_lookup(name);
        assert_eq!(
            list_dependencies(&[("a", &owner), ("b", &consumer)]).len(),
            link_count,
            "{name}"
        );
    }
}

#[test]
fn same_name_in_another_namespace_bucket_or_vault_creates_no_dependency() {
    // `MODE` stands for `resource` or `data`, and `PARENT` for a namespace, bucket or key vault.
    for template in [
        indoc! {r#"
            MODE "kubernetes_secret" "x" {
              metadata {
                name      = "audit-queue"
                namespace = "PARENT"
              }
            }
        "#},
        indoc! {r#"
            MODE "kubernetes_config_map_v1" "x" {
              metadata {
                name      = "audit-queue"
                namespace = "PARENT"
              }
            }
        "#},
        indoc! {r#"
            MODE "aws_s3_object" "x" {
              key    = "ca.pem"
              bucket = "PARENT"
            }
        "#},
        indoc! {r#"
            data "azurerm_key_vault" "x" {
              name = "PARENT"
            }
            MODE "azurerm_key_vault_secret" "x" {
              name         = "login-url"
              key_vault_id = data.azurerm_key_vault.x.id
            }
        "#},
    ] {
        let fill = |mode, parent| template.replace("MODE", mode).replace("PARENT", parent);
        assert_only_first_links(
            &fill("resource", "shop"),
            [fill("data", "shop"), fill("data", "billing")],
        );
    }
}

#[test]
fn lookup_that_matches_two_stacks_depends_only_on_the_one_in_its_environment() {
    let [owner, consumer] = queue_and_lookup(r#""jobs-${var.env}""#);
    // Both owners match, so the directory decides. `lab` has no owner, so `lab/web` isn't linked.
    let stacks = [
        ("dev/base", &*owner),
        ("prod/base", &owner),
        ("prod/web", &consumer),
        ("lab/web", &consumer),
    ];
    assert_eq!(list_dependencies(&stacks), ["prod/web prod/base"]);
}
