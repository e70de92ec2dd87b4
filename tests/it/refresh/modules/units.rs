//! Tests for downloading the remote module sources of Terragrunt units.

use indoc::formatdoc;

use super::{BUCKET, Shop, call, state};

pub(super) fn write_unit(shop: &Shop, name: &str, source: &str) {
    let text = formatdoc! {r#"
        terraform {{
          source = "{source}"
        }}
        inputs = {{ name = "logs" }}
        remote_state {{
          backend = "s3"
          config = {{ bucket = "states", key = "{name}" }}
        }}
        generate "provider" {{
          path = "provider.tf"
          if_exists = "overwrite"
          contents = "provider \"aws\" {{ region = \"eu-west-1\" }}"
        }}
    "#};
    shop.workspace
        .write(&format!("{name}/terragrunt.hcl"), text);
}

#[test]
#[ignore = "needs OpenTofu"]
fn units_get_their_modules_without_terragrunt() {
    let shop = Shop::with_opentofu();
    shop.archive("bucket-1.0.0", &[("main.tf", BUCKET)]);
    let nested = call("acme/bucket/aws", "version = \"1.0.0\"\n  name = var.name");
    let nested = format!("variable \"name\" {{}}\n{nested}");
    let root = format!(
        "variable \"name\" {{}}\n{}",
        call("../inner", "name = var.name")
    );
    shop.publish(
        "m",
        "v1",
        &[("root/main.tf", &root), ("inner/main.tf", &nested)],
    );
    write_unit(
        &shop,
        "a",
        "git::https://github.com/acme/m.git//root?ref=v1",
    );
    write_unit(&shop, "b", "tfr:///acme/bucket/aws?version=1.0.0");
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a", "b"]);
    shop.refresh("2 module packages downloaded");
    assert_eq!(shop.server.take_downloads(), ["bucket-1.0.0.tgz"]);
    let duplicates = ["a", "b"].map(|it| format!("{it}/terragrunt.hcl duplicate-identity"));
    assert_eq!(shop.findings(), duplicates);
    assert!(shop.run("check").out.contains("arn:aws:s3:::logs"));
    assert!(!shop.workspace.path("a/.terragrunt-cache").exists());
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_unit_predicts_no_deletion_from_a_copy_that_is_older_than_its_state() {
    let shop = Shop::with_opentofu();
    shop.publish("m", "v1", &[("main.tf", BUCKET)]);
    write_unit(&shop, "a", "github.com/acme/m");
    shop.reader();
    shop.refresh("1 module package downloaded");
    shop.workspace
        .write("a/terraform.tfstate", state(&[("module.new", "extra")]));
    assert_eq!(shop.findings(), [""; 0]);
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);
    shop.refresh("1 module package downloaded");
    assert_eq!(shop.findings(), ["a/terragrunt.hcl breaks-reader"]);
}
