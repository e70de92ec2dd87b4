//! Tests the findings when stack `b` reads a Kubernetes secret with a data source, while stack `a`
//! removes, renames or creates that secret.
//!
//! `workspace` builds the two stacks, each from `[configuration, state]`. A state line is an
//! address followed by `.ATTRIBUTE=VALUE` pairs. `check` asserts that the findings are exactly
//! those marked with `^^^ code: part of the message`, so a fixture without marks must have none.

use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

use super::endpoints::provider;
use super::{forget, workspace};

/// The secret `db` in the state of stack `a`.
const SECRET_STATE: &str = "kubernetes_secret.x .metadata.name=db .metadata.namespace=default";
/// The data source for that secret in the state of stack `b`.
const DATA_SOURCE_STATE: &str =
    "data.kubernetes_secret_v1.x .metadata.name=db .metadata.namespace=default";

/// Prepends a provider block, so that all stacks use the same cluster.
pub(super) fn in_cluster(blocks: &str) -> String {
    provider(r#"host = "https://k8s.acme.example""#) + blocks
}

/// Returns a resource block for a secret whose name is the expression `name`.
fn secret(name: &str) -> String {
    formatdoc! {r#"
        resource "kubernetes_secret" "x" {{
          metadata {{
            name = {name}
          }}
        }}
    "#}
}

/// Like [`secret`], but returns a data source.
fn data_source(name: &str) -> String {
    secret(name).replace(
        "resource \"kubernetes_secret",
        "data \"kubernetes_secret_v1",
    )
}

#[test]
fn deleting_or_renaming_a_kubernetes_secret_is_reported_if_another_stack_still_reads_it() {
    let (old, new) = ("\"db\"", "\"db-2\"");
    // The same block, but at the address `kubernetes_secret.y`.
    let at_new_address = |name| secret(name).replace("\"x\"", "\"y\"");
    let (deleted, warning) = (String::new, Some(Severity::Warning));
    // Each case is the new configuration of `a` and of `b`, and the severity of `breaks-reader`.
    for (a, b, expected) in [
        // The secret is deleted or renamed, but `b` still reads the old name.
        (deleted(), data_source(old), warning),
        (secret(new), data_source(old), warning),
        // An unknown name doesn't show that `b` has switched, or that `a` recreates the secret.
        (deleted(), data_source("var.name"), warning),
        (at_new_address("var.name"), data_source(old), warning),
        // The secret that `b` reads exists after the apply.
        (secret(old), data_source(old), None),
        (secret(new), data_source(new), None),
        (at_new_address(old), data_source(old), None),
        // `forget` returns a `removed` block that leaves the secret in the cluster.
        (forget("kubernetes_secret"), data_source(old), None),
        // Nothing reads the secret anymore.
        (deleted(), deleted(), None),
    ] {
        let text = workspace(
            [&in_cluster(&a), SECRET_STATE],
            [&in_cluster(&b), DATA_SOURCE_STATE],
        );
        let findings = checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        let found = findings.iter().find(|it| it.code == "breaks-reader");
        assert_eq!(found.map(|it| it.severity), expected, "{text}");
    }
}

#[test]
fn renaming_a_secret_that_another_repository_reads_is_reported() {
    // Stack `a` renames the secret to `db-2`. `mark` replaces the end of the block's first line, to
    // put the expected finding below it.
    let mark = indoc! {r#"
        "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ breaks-reader: github.com/acme/payments"#};
    let a = in_cluster(&secret("\"db-2\"").replace("\"x\" {", mark));
    let text = workspace(
        [&a, SECRET_STATE],
        [&in_cluster(&data_source("\"db\"")), DATA_SOURCE_STATE],
    );
    // Files under this path form a second repository, known through the organization index.
    check(&text.replace("#- b/", "#- github.com/acme/payments/b/"));
}

#[test]
fn stack_that_creates_a_secret_must_be_applied_before_the_stack_that_reads_it() {
    let [a, b] = [secret, data_source].map(|block| in_cluster(&block("\"db\"")));
    // There's nothing to wait for if `a` has already created the secret.
    check(&workspace([&a, SECRET_STATE], [&b, ""]));
    // Otherwise, a finding is expected below the first line of the data source.
    let mark = indoc! {r#"
        "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ apply-order: Apply stack `a` first: it creates this secret"#};
    check(&workspace([&a, ""], [&b.replace("\"x\" {", mark), ""]));
}
