//! Tests for module sources that refer to a branch or a version range, and for the format version
//! of the module store.

use std::fs;

use super::{BUCKET, Shop, call, state};

#[test]
#[ignore = "needs OpenTofu"]
fn a_copy_of_a_branch_predicts_no_deletion_if_the_state_is_newer() {
    let shop = Shop::with_opentofu();
    shop.publish("m", "v1", &[("main.tf", BUCKET)]);
    shop.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    shop.stack("b", "github.com/acme/m?ref=main", r#"name = "other""#);
    shop.reader();
    shop.refresh("1 module package downloaded");

    // The branch gains a bucket, and the stack is applied.
    let extra = call("./extra", r#"name = "extra""#);
    shop.publish(
        "m",
        "v2",
        &[("extra.tf", &extra), ("extra/main.tf", BUCKET)],
    );
    let buckets = [("module.m", "logs"), ("module.m.module.m", "extra")];
    shop.workspace.write("a/terraform.tfstate", state(&buckets));
    assert_eq!(shop.findings(), [""; 0]);
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);

    // A tag cannot have changed.
    shop.stack("a", "github.com/acme/m?ref=v1", r#"name = "logs""#);
    shop.refresh("2 module packages downloaded");
    shop.workspace.write("a/terraform.tfstate", state(&buckets));
    let mut findings = shop.findings();
    // b follows the branch, so it declares the bucket that a loses.
    assert_eq!(
        findings.split_off(1),
        ["a/main.tf unfinished-move", "b/main.tf unfinished-move"]
    );
    assert_eq!(findings, ["a/main.tf breaks-reader"]);

    shop.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    shop.outside.remove("git/m.git/extra.tf");
    shop.publish("m", "v3", &[]);
    shop.refresh("1 module package downloaded");
    assert_eq!(shop.findings(), ["a/main.tf breaks-reader"]);
    assert_eq!(shop.stored_packages(), ["m", "m"], "the copy of v2 is gone");
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_range_is_downloaded_by_each_run_and_stored_once() {
    let shop = Shop::with_opentofu();
    shop.archive("m-1.0.0", &[("main.tf", BUCKET)]);
    shop.stack("a", "acme/m/aws", "version = \"~> 1.0\"\n  name = \"x\"");
    shop.stack("b", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    shop.refresh("2 module packages downloaded");
    assert_eq!(shop.stored_packages(), ["m"]);
    assert_eq!(shop.findings().len(), 2);
    shop.archive(
        "m-1.1.0",
        &[("main.tf", &BUCKET.replace("var.name", "\"y\""))],
    );
    shop.refresh("1 module package downloaded, 1 already cached");
    assert_eq!(shop.stored_packages(), ["m", "m"]);
    assert_eq!(shop.findings(), [""; 0]);

    // After a failure, the old copy stays.
    fs::remove_dir_all(shop.outside.path("served")).unwrap();
    fs::create_dir(shop.outside.path("served")).unwrap();
    assert_eq!(shop.run("refresh --modules").code, Some(1));
    assert_eq!(shop.stacks_with_gap("module-not-installed"), [""; 0]);
}

#[test]
fn version_1_of_the_store_is_read_and_another_version_is_named() {
    let shop = Shop::new(gantrycd_support::programs::Tool::OpenTofu);
    shop.stack("a", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    let path = ".gantrycd/modules/aa198b5889df4b22bd1559afbf2b1502.json";
    let record =
        r#"{"version":1,"directory":"m-0","root":"top/","is_pinned":true,"fetched_at_ms":1}"#;
    shop.workspace.write(path, record);
    shop.workspace
        .write(".gantrycd/modules/m-0/top/main.tf", BUCKET);
    assert_eq!(shop.check()["summary"]["coverage"]["compared"], 1);

    shop.workspace
        .write(path, record.replace("\"m-0\"", "\"../modules/m-0\""));
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);
    for text in [&*record.replace(":1,", ":2,"), "{"] {
        shop.workspace.write(path, text);
        assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);
        let warning =
            format!("{path}: ignored, because it is corrupt or was written by a newer gantrycd-ls");
        assert!(shop.run("check").err.contains(&warning));
    }
}
