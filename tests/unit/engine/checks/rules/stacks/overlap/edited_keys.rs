//! Tests for edits that change the overlap key of a resource without an identity. The key is what
//! matches the resource with conflicting ones in other stacks.

use gantrycd_checks as checks;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::readers::in_cluster;
use super::{assert_harm, block, workspace};

#[test]
fn only_some_attributes_replace_the_object() {
    let provider = indoc! {r#"
        provider "github" {
          owner = "acme"
        }
    "#}
    .to_owned();
    let secret = block("github_actions_environment_secret", "");
    let b = [
        &*(provider.clone() + &secret),
        "github_actions_environment_secret.x .repository=shop .environment=prod",
    ];
    for (repository, name, expected) in [
        ("shop", "live", "a destroys-parent destroys"),
        ("store", "prod", ""),
    ] {
        let body = format!("repository = {repository:?};environment = {name:?}");
        let a = provider.clone() + &block("github_repository_environment", &body);
        assert_harm(
            [
                &a,
                "github_repository_environment.x .repository=shop .environment=prod",
            ],
            b,
            expected,
        );
    }
}

#[test]
fn the_names_of_a_manifest_come_from_its_yaml() {
    let manifest = |kind, metadata| {
        let body =
            format!("yaml_body = <<E;---;apiVersion: v1;kind: {kind};metadata: {{ {metadata} }};E");
        let source = indoc! {r#"
            terraform {
              required_providers {
                kubectl = { source = "alekc/kubectl" }
              }
            }
        "#};
        in_cluster(&block("kubectl_manifest", &body)).replace("kubernetes", "kubectl") + source
    };
    let owner = "kubectl_manifest.x .api_version=v1 .kind=Namespace .name=shop";
    let content = "kubectl_manifest.x .api_version=v1 .kind=Secret .name=s .namespace=shop";
    for (a, b, expected) in [
        ("name: shop", "name: s, namespace: shop", ""),
        (
            "name: store",
            "name: s, namespace: shop",
            "a destroys-parent destroys",
        ),
        ("name: store", "name: s, namespace: store", ""),
        ("name: [", "name: s, namespace: shop", ""),
    ] {
        assert_harm(
            [&manifest("Namespace", a), owner],
            [&manifest("Secret", b), content],
            expected,
        );
    }
    let namespace = manifest("Namespace", "name: shop");
    assert_harm(
        [&namespace, owner],
        [&namespace, ""],
        "b same-slot takes-over",
    );
}

/// Parsing the text of 32 KB takes 4,000 steps, and a stack has 2,000,000.
#[test]
fn a_manifest_is_parsed_once_and_counts_as_steps() {
    let plan = |count: usize, name: &str| {
        let padding = "x".repeat(32_000);
        let fixture = Fixture::new(&formatdoc! {r#"
            #- main.tf
            terraform {{
              backend "local" {{}}
              required_providers {{
                kubectl = {{ source = "alekc/kubectl" }}
              }}
            }}
            provider "kubectl" {{ host = "https://cluster.example" }}
            locals {{ rest = "apiVersion: v1\nkind: Secret\n# {padding}" }}
            resource "kubectl_manifest" "m" {{
              count              = {count}
              override_namespace = "n${{count.index}}"
              yaml_body          = "metadata: {{ name: {name} }}\n${{local.rest}}"
            }}
            #- terraform.tfstate
            {{"version": 4, "serial": 1, "lineage": "a", "resources": []}}
        "#});
        let snapshot = fixture.snapshot();
        let findings = checks::run(&snapshot, &Default::default());
        let codes = Vec::from_iter(findings.iter().map(|it| it.code));
        (
            snapshot
                .stacks
                .iter_lazy()
                .next()
                .unwrap()
                .outline
                .coverage
                .compared,
            codes,
        )
    };
    assert_eq!(plan(600, "shared"), (600, vec![]));
    assert_eq!(plan(10, "m${count.index}"), (10, vec![]));
    let (compared, codes) = plan(600, "m${count.index}");
    assert!(compared < 600, "{compared}");
    assert_eq!(codes, ["analysis-limit"]);
}

#[test]
fn no_fix_keeps_an_object_that_another_type_would_fail_to_create() {
    let b = in_cluster(&block("kubernetes_secret", ""));
    for (name, has_fix) in [("shop", false), ("store", true)] {
        let a = in_cluster(&block(
            "kubernetes_namespace_v1",
            &format!("metadata {{;name = {name:?};}}"),
        ));
        let fixture = Fixture::new(&workspace(
            [&a, "kubernetes_namespace.x .metadata.name=shop"],
            [
                &b,
                "kubernetes_secret.x .metadata.name=s .metadata.namespace=shop",
            ],
        ));
        let snapshot = fixture.snapshot();
        let findings = checks::run(&snapshot, &Default::default());
        let finding = findings
            .iter()
            .find(|it| it.code == "destroys-parent")
            .unwrap();
        assert_eq!(
            finding
                .fixes(&snapshot)
                .iter()
                .any(|it| it.title.starts_with("Keep")),
            has_fix
        );
    }
}
