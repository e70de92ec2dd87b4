//! Tests conflicts between stacks when an edit changes what identifies an object, such as its name
//! or namespace. For example, renaming a namespace destroys the secrets that another stack has in
//! it. For a `kubectl_manifest`, those names are parsed from its YAML, within a limit on the work.
//!
//! `assert_conflicts` takes the configuration and state of stacks `a` and `b`, and the expected
//! findings as `STACK CODE EFFECT`, or `""` for none. `block` returns a resource named `x`, and
//! `in_cluster` adds a provider for the one cluster that all stacks share. A state has one line per
//! resource: its address, then its attributes as `.NAME=…` or `.BLOCK.NAME=…`.

use gantrycd_checks as checks;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::readers::in_cluster;
use super::{assert_conflicts, block, workspace};

#[test]
fn renaming_a_github_environment_destroys_its_secrets_but_renaming_the_repository_does_not() {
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
    // Stack `a` has the environment `prod` in the repository `shop`, and `b` has a secret in it.
    // Each case is the new repository and environment name in `a`.
    for (repository, name, expected) in [
        ("shop", "live", "a destroys-parent destroys"),
        ("store", "prod", ""),
    ] {
        let body = formatdoc! {"
            repository = {repository:?}
            environment = {name:?}"};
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
        let body = formatdoc! {"
            yaml_body = <<YAML
            ---
            apiVersion: v1
            kind: {kind}
            metadata: {{ {metadata} }}
            YAML"};
        let source = indoc! {r#"
            terraform {
              required_providers {
                kubectl = { source = "alekc/kubectl" }
              }
            }
        "#};
        // The replacement turns the `kubernetes` provider block into a `kubectl` one.
        in_cluster(&block("kubectl_manifest", &body)).replace("kubernetes", "kubectl") + source
    };
    let namespace_state = "kubectl_manifest.x .api_version=v1 .kind=Namespace .name=shop";
    let secret_state = "kubectl_manifest.x .api_version=v1 .kind=Secret .name=s .namespace=shop";
    // Each case is the new metadata of the namespace in `a`, and of the secret in `b`.
    for (a, b, expected) in [
        // Nothing changes.
        ("name: shop", "name: s, namespace: shop", ""),
        // The namespace is renamed, but the secret stays behind.
        (
            "name: store",
            "name: s, namespace: shop",
            "a destroys-parent destroys",
        ),
        // The secret moves with it.
        ("name: store", "name: s, namespace: store", ""),
        // The YAML is invalid, so the new name is unknown.
        ("name: [", "name: s, namespace: shop", ""),
    ] {
        assert_conflicts(
            [&manifest("Namespace", a), namespace_state],
            [&manifest("Secret", b), secret_state],
            expected,
        );
    }
    // Stack `b` adds a manifest for the namespace that `a` already manages.
    let namespace = manifest("Namespace", "name: shop");
    assert_conflicts(
        [&namespace, namespace_state],
        [&namespace, ""],
        "b same-slot takes-over",
    );
}

/// Parsing a 32 KB manifest costs 4,000 evaluation steps, and a stack may use 2,000,000, so 600
/// distinct manifests exceed the limit.
#[test]
fn many_large_kubectl_manifests_exceed_the_analysis_limit_unless_they_are_identical() {
    // Analyzes `count` manifests whose name is the template `name`. Returns the number of resources
    // that were checked for conflicts, and the codes of the findings.
    let analyze = |count: usize, name: &str| {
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
    // Identical manifests are only parsed once, and a few distinct ones fit within the limit.
    assert_eq!(analyze(600, "shared"), (600, vec![]));
    assert_eq!(analyze(10, "m${count.index}"), (10, vec![]));
    let (compared, codes) = analyze(600, "m${count.index}");
    assert!(compared < 600, "{compared}");
    assert_eq!(codes, ["analysis-limit"]);
}

#[test]
fn fix_that_keeps_a_deleted_namespace_is_not_offered_if_a_new_resource_reuses_its_name() {
    let b = in_cluster(&block("kubernetes_secret", ""));
    // Stack `a` swaps the `kubernetes_namespace` called `shop` for a `kubernetes_namespace_v1`
    // called `name`. The "Keep the object" fix would leave `shop` in the cluster, so creating it
    // again would fail.
    for (name, has_fix) in [("shop", false), ("store", true)] {
        let a = in_cluster(&block(
            "kubernetes_namespace_v1",
            &formatdoc! {"
                metadata {{
                  name = {name:?}
                }}"},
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
