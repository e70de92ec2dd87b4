//! Tests for edits to the arguments that match a resource with conflicting ones in other stacks,
//! such as a Kubernetes object's name and namespace. `assert_conflicts` takes the configuration and
//! state of stacks `a` and `b`, and the expected findings as `STACK CODE EFFECT`. In a block's
//! body, `;` stands for a line break.

use gantrycd_checks as checks;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::readers::in_cluster;
use super::{assert_conflicts, block, workspace};

#[test]
fn renaming_a_github_environment_destroys_it_but_renaming_its_repository_does_not() {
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
        assert_conflicts(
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
fn kubectl_manifest_is_matched_by_the_name_and_namespace_in_its_yaml() {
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
    // Each case is the new metadata of the namespace in `a`, and of the secret in `b`.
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
        assert_conflicts(
            [&manifest("Namespace", a), owner],
            [&manifest("Secret", b), content],
            expected,
        );
    }
    let namespace = manifest("Namespace", "name: shop");
    assert_conflicts(
        [&namespace, owner],
        [&namespace, ""],
        "b same-slot takes-over",
    );
}

/// Parsing a 32 KB manifest costs 4,000 evaluation steps, and a stack may use 2,000,000, so 600
/// distinct manifests exceed the limit.
#[test]
fn identical_manifests_are_parsed_once_and_distinct_ones_hit_the_step_limit() {
    // Returns the number of resources that were compared, and the codes of the findings.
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
fn keep_fix_is_not_offered_if_a_new_resource_would_collide_with_the_kept_object() {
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
