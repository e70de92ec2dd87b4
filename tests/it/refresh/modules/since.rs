//! Tests that `check --since` finds breaking changes that involve remote modules, even when no
//! state is available. It does so by comparing the configuration with a base revision in Git.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`, and `fixture.refresh` runs `refresh --modules` and asserts its summary.

use indoc::indoc;

use super::Fixture;

/// A module that creates a topic named after its `name` variable.
pub(super) const TOPIC: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" { name = var.name }
"#};

/// Creates a fresh clone without state or downloaded modules. The stacks `orders` and `billing`
/// each create a topic with `v1` of [`TOPIC`], and `billing` also reads the topic of `orders`.
pub(super) fn fresh_clone() -> Fixture {
    let fixture = Fixture::with_opentofu();
    fixture.publish("topic", "v1", &[("main.tf", TOPIC)]);
    fixture.workspace.remove("gantrycd.hcl");
    fixture.stack(
        "orders",
        "github.com/acme/topic?ref=v1",
        r#"name = "orders""#,
    );
    fixture.stack(
        "billing",
        "github.com/acme/topic?ref=v1",
        r#"name = "invoices""#,
    );
    // Add `allowed_account_ids` to the `aws` provider block that `fixture.stack` wrote. Without
    // state, nothing else shows that both stacks use the same account.
    for file in ["orders/main.tf", "billing/main.tf"] {
        let account = indoc! {r#"
            {
              allowed_account_ids = ["111122223333"]
              region = "eu-west-1"
            }"#};
        let text = fixture.workspace.read(file);
        (fixture.workspace).write(file, text.replace(r#"{ region = "eu-west-1" }"#, account));
    }
    let reader = "data \"aws_sns_topic\" \"orders\" { name = \"orders\" }\n";
    fixture.workspace.write("billing/reader.tf", reader);
    // Commit everything, and replace the workspace with a clone of itself.
    let script = "git init -q; git add -A; git commit -qm first; git clone -q . \"$HOME/clone\"; \
                  rm -rf .git *; cp -a \"$HOME/clone/.\" .";
    fixture.shell(fixture.workspace.root(), script);
    // This is `gantrycd-ls init`, which writes a new `gantrycd.hcl`.
    assert_eq!(fixture.run("init").code, Some(0));
    fixture
}

/// Replaces text in the configuration of `orders`.
pub(super) fn edit_orders(fixture: &Fixture, old: &str, new: &str) {
    let text = fixture.workspace.read("orders/main.tf").replace(old, new);
    fixture.workspace.write("orders/main.tf", text);
}

/// Asserts whether `check --since HEAD` reports that the edit to `orders` breaks `billing`.
#[track_caller]
fn assert_breaks_billing(fixture: &Fixture, is_breaking: bool) {
    let run = fixture.run("check --since HEAD --format concise");
    let is_finding = |line: &&str| line.contains("[breaks-reader]") && line.contains("billing");
    let found = Vec::from_iter(run.out.lines().filter(is_finding));
    assert_eq!(found.len(), if is_breaking { 1 } else { 0 }, "{run:?}");
    assert!(found.iter().all(|it| it.starts_with("orders/main.tf")));
    assert_eq!(run.code, Some(if is_breaking { 1 } else { 0 }), "{run:?}");
}

#[test]
#[ignore = "needs OpenTofu"]
fn renaming_an_sns_topic_through_a_remote_module_input_is_a_breaking_change_without_state() {
    let fixture = fresh_clone();
    fixture.refresh("1 module package downloaded");
    assert_breaks_billing(&fixture, false);
    edit_orders(&fixture, r#"name = "orders""#, r#"name = "sales""#);
    assert_breaks_billing(&fixture, true);
}

#[test]
#[ignore = "needs OpenTofu"]
fn module_upgrade_that_renames_an_sns_topic_is_reported_once_the_new_version_is_downloaded() {
    let fixture = fresh_clone();
    // Remove the module call, which precedes the `terraform` block, from `billing`. Once `orders`
    // upgrades, only the base revision will need `v1`.
    fixture.workspace.write("billing/main.tf", {
        let text = fixture.workspace.read("billing/main.tf");
        text[text.find("terraform {").unwrap()..].to_owned()
    });
    // `v2` changes no resource, while `v3` renames the topic.
    fixture.publish("topic", "v2", &[("README.md", "harmless")]);
    let renamed = TOPIC.replace("= var.name", r#"= "${var.name}-events""#);
    fixture.publish("topic", "v3", &[("main.tf", &renamed)]);

    // A plain refresh only downloads `v2`, so `check` explains how to download `v1` as well.
    edit_orders(&fixture, "v1", "v2");
    fixture.refresh("1 module package downloaded");
    let advice = "run `gantrycd-ls refresh --modules --since HEAD`";
    assert!(fixture.run("check --since HEAD").out.contains(advice));
    let run = fixture.run("refresh --modules --since HEAD");
    assert_eq!(run.out, "1 module package downloaded, 1 already cached\n");
    assert!(!fixture.run("check --since HEAD").out.contains(advice));
    assert_breaks_billing(&fixture, false);

    // Until `v3` has been downloaded, nothing is assumed to be deleted.
    edit_orders(&fixture, "v2", "v3");
    assert_breaks_billing(&fixture, false);
    fixture.refresh("1 module package downloaded");
    assert_breaks_billing(&fixture, true);
}
