//! Tests for data sources that read a slot (a name that only one resource can occupy, such as a
//! Kubernetes secret's) while another stack removes, renames or creates the resource in it.

use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_support::fixture::{Fixture, check};
use indoc::indoc;

use super::endpoints::provider;
use super::{block, forget, workspace};

/// The secret `db` in the state of stack `a`.
const OWNER: &str = "kubernetes_secret.x .metadata.name=db .metadata.namespace=default";
/// The data source for that secret in the state of stack `b`.
const READER: &str = "data.kubernetes_secret_v1.x .metadata.name=db .metadata.namespace=default";

/// Prepends a provider block, so that all stacks use the same cluster.
pub(super) fn in_cluster(blocks: &str) -> String {
    provider(r#"host = "https://k8s.acme.example""#) + blocks
}

/// Returns a resource block for a secret whose name is the expression `name`.
fn secret(name: &str) -> String {
    block(
        "kubernetes_secret",
        &format!("metadata {{;name = {name};}}"),
    )
}

/// Like [`secret`], but returns a data source.
fn reader(name: &str) -> String {
    secret(name).replace(
        "resource \"kubernetes_secret",
        "data \"kubernetes_secret_v1",
    )
}

#[test]
fn data_source_is_reported_only_if_its_secret_may_no_longer_exist() {
    let (old, new) = ("\"db\"", "\"db-2\"");
    let other_block = |name| secret(name).replace("\"x\"", "\"y\"");
    // Each case is the new configuration of `a` and of `b`, and the severity of `breaks-reader`.
    for (a, b, expected) in [
        (String::new(), reader(old), Some(Severity::Warning)),
        (secret(new), reader(old), Some(Severity::Warning)),
        (String::new(), reader("var.name"), Some(Severity::Warning)),
        (
            other_block("var.name"),
            reader(old),
            Some(Severity::Warning),
        ),
        (secret(old), reader(old), None),
        (secret(new), reader(new), None),
        (other_block(old), reader(old), None),
        (forget("kubernetes_secret"), reader(old), None),
        (String::new(), String::new(), None),
    ] {
        let text = workspace([&in_cluster(&a), OWNER], [&in_cluster(&b), READER]);
        let findings = checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        let found = findings.iter().find(|it| it.code == "breaks-reader");
        assert_eq!(found.map(|it| it.severity), expected, "{text}");
    }
}

#[test]
fn renaming_a_secret_that_another_repository_reads_is_reported() {
    let mark = "\"x\" {\n^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ breaks-reader: github.com/acme/payments";
    let a = in_cluster(&secret("\"db-2\"").replace("\"x\" {", mark));
    let text = workspace([&a, OWNER], [&in_cluster(&reader("\"db\"")), READER]);
    check(&text.replace("#- b/", "#- github.com/acme/payments/b/"));
}

#[test]
fn new_data_source_waits_for_the_stack_that_creates_its_secret() {
    let [a, b] = [secret, reader].map(|block| in_cluster(&block("\"db\"")));
    check(&workspace([&a, OWNER], [&b, ""]));
    let mark = indoc! {r#"
        "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ apply-order: Apply stack `a` first: it creates this secret"#};
    check(&workspace([&a, ""], [&b.replace("\"x\" {", mark), ""]));
}
