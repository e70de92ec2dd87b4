//! Tests that `--since` finds breaking changes that involve remote modules, even when no state is
//! available.

use indoc::indoc;

use super::Shop;

pub(super) const TOPIC: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" { name = var.name }
"#};

/// A fresh clone in which `billing` reads the topic of `orders`.
pub(super) fn clone() -> Shop {
    let shop = Shop::with_opentofu();
    shop.publish("topic", "v1", &[("main.tf", TOPIC)]);
    shop.workspace.remove("gantrycd.hcl");
    shop.stack(
        "orders",
        "github.com/acme/topic?ref=v1",
        r#"name = "orders""#,
    );
    shop.stack(
        "billing",
        "github.com/acme/topic?ref=v1",
        r#"name = "invoices""#,
    );
    for file in ["orders/main.tf", "billing/main.tf"] {
        let account = indoc! {r#"
            {
              allowed_account_ids = ["111122223333"]
              region = "eu-west-1"
            }"#};
        let text = shop.workspace.read(file);
        (shop.workspace).write(file, text.replace(r#"{ region = "eu-west-1" }"#, account));
    }
    let reader = "data \"aws_sns_topic\" \"orders\" { name = \"orders\" }\n";
    shop.workspace.write("billing/reader.tf", reader);
    let script = "git init -q; git add -A; git commit -qm first; git clone -q . \"$HOME/clone\"; \
                  rm -rf .git *; cp -a \"$HOME/clone/.\" .";
    shop.shell(shop.workspace.root(), script);
    assert_eq!(shop.run("init").code, Some(0));
    shop
}

pub(super) fn edit_owner(shop: &Shop, old: &str, new: &str) {
    let text = shop.workspace.read("orders/main.tf").replace(old, new);
    shop.workspace.write("orders/main.tf", text);
}

#[track_caller]
fn assert_breaks_billing(shop: &Shop, expected: bool) {
    let run = shop.run("check --since HEAD --format concise");
    let is_finding = |line: &&str| line.contains("[breaks-reader]") && line.contains("billing");
    let found = Vec::from_iter(run.out.lines().filter(is_finding));
    assert_eq!(found.len(), usize::from(expected), "{run:?}");
    assert!(found.iter().all(|it| it.starts_with("orders/main.tf")));
    assert_eq!(run.code, Some(expected.into()), "{run:?}");
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_new_user_learns_which_stack_reads_a_renamed_topic() {
    let shop = clone();
    shop.refresh("1 module package downloaded");
    assert_breaks_billing(&shop, false);
    edit_owner(&shop, r#"name = "orders""#, r#"name = "sales""#);
    assert_breaks_billing(&shop, true);
}

#[test]
#[ignore = "needs OpenTofu"]
fn an_upgrade_is_compared_with_the_older_version_of_the_module() {
    let shop = clone();
    shop.workspace.write("billing/main.tf", {
        let text = shop.workspace.read("billing/main.tf");
        text[text.find("terraform {").unwrap()..].to_owned()
    });
    shop.publish("topic", "v2", &[("README.md", "harmless")]);
    let renamed = TOPIC.replace("= var.name", r#"= "${var.name}-events""#);
    shop.publish("topic", "v3", &[("main.tf", &renamed)]);
    edit_owner(&shop, "v1", "v2");
    shop.refresh("1 module package downloaded");
    let advice = "run `gantrycd-ls refresh --modules --since HEAD`";
    assert!(shop.run("check --since HEAD").out.contains(advice));
    let run = shop.run("refresh --modules --since HEAD");
    assert_eq!(run.out, "1 module package downloaded, 1 already cached\n");
    assert!(!shop.run("check --since HEAD").out.contains(advice));
    assert_breaks_billing(&shop, false);

    // A version that is not downloaded deletes nothing.
    edit_owner(&shop, "v2", "v3");
    assert_breaks_billing(&shop, false);
    shop.refresh("1 module package downloaded");
    assert_breaks_billing(&shop, true);
}
