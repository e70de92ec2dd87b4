//! Tests for module sources that refer to a branch or a version range, whose downloads can become
//! outdated, and for the format version of the module store, `.gantrycd/modules`.

use std::fs;

use super::{BUCKET, Fixture, call, state};

#[test]
#[ignore = "needs OpenTofu"]
fn no_deletion_is_predicted_from_a_branch_download_older_than_the_state() {
    let fixture = Fixture::with_opentofu();
    fixture.publish("m", "v1", &[("main.tf", BUCKET)]);
    fixture.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    fixture.stack("b", "github.com/acme/m?ref=main", r#"name = "other""#);
    fixture.reader();
    fixture.refresh("1 module package downloaded");

    // The branch gains a bucket, and the stack is applied.
    let extra = call("./extra", r#"name = "extra""#);
    fixture.publish(
        "m",
        "v2",
        &[("extra.tf", &extra), ("extra/main.tf", BUCKET)],
    );
    let buckets = [("module.m", "logs"), ("module.m.module.m", "extra")];
    fixture
        .workspace
        .write("a/terraform.tfstate", state(&buckets));
    assert_eq!(fixture.findings(), [""; 0]);
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);

    // A tag can't have moved since the download, so the deletion is predicted.
    fixture.stack("a", "github.com/acme/m?ref=v1", r#"name = "logs""#);
    fixture.refresh("2 module packages downloaded");
    fixture
        .workspace
        .write("a/terraform.tfstate", state(&buckets));
    let mut findings = fixture.findings();
    // `b` follows the branch, so it now declares the bucket that `a` loses.
    assert_eq!(
        findings.split_off(1),
        ["a/main.tf unfinished-move", "b/main.tf unfinished-move"]
    );
    assert_eq!(findings, ["a/main.tf breaks-reader"]);

    fixture.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    fixture.outside.remove("git/m.git/extra.tf");
    fixture.publish("m", "v3", &[]);
    fixture.refresh("1 module package downloaded");
    assert_eq!(fixture.findings(), ["a/main.tf breaks-reader"]);
    assert_eq!(
        fixture.stored_packages(),
        ["m", "m"],
        "the copy of v2 is gone"
    );
}

#[test]
#[ignore = "needs OpenTofu"]
fn version_range_is_downloaded_on_every_run_and_identical_files_are_stored_once() {
    let fixture = Fixture::with_opentofu();
    fixture.archive("m-1.0.0", &[("main.tf", BUCKET)]);
    fixture.stack("a", "acme/m/aws", "version = \"~> 1.0\"\n  name = \"x\"");
    fixture.stack("b", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    fixture.refresh("2 module packages downloaded");
    assert_eq!(fixture.stored_packages(), ["m"]);
    assert_eq!(fixture.findings().len(), 2);
    fixture.archive(
        "m-1.1.0",
        &[("main.tf", &BUCKET.replace("var.name", "\"y\""))],
    );
    fixture.refresh("1 module package downloaded, 1 already cached");
    assert_eq!(fixture.stored_packages(), ["m", "m"]);
    assert_eq!(fixture.findings(), [""; 0]);

    // After a failure, the old copy stays.
    fs::remove_dir_all(fixture.outside.path("served")).unwrap();
    fs::create_dir(fixture.outside.path("served")).unwrap();
    assert_eq!(fixture.run("refresh --modules").code, Some(1));
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), [""; 0]);
}

#[test]
fn store_format_1_is_read_and_newer_or_corrupt_records_cause_a_warning() {
    let fixture = Fixture::new(gantrycd_support::programs::Tool::OpenTofu);
    fixture.stack("a", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    // The record's name is a hash of the module's source and version.
    let path = ".gantrycd/modules/aa198b5889df4b22bd1559afbf2b1502.json";
    let record =
        r#"{"version":1,"directory":"m-0","root":"top/","is_pinned":true,"fetched_at_ms":1}"#;
    fixture.workspace.write(path, record);
    fixture
        .workspace
        .write(".gantrycd/modules/m-0/top/main.tf", BUCKET);
    assert_eq!(fixture.check()["summary"]["coverage"]["compared"], 1);

    fixture
        .workspace
        .write(path, record.replace("\"m-0\"", "\"../modules/m-0\""));
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
    for text in [&*record.replace(":1,", ":2,"), "{"] {
        fixture.workspace.write(path, text);
        assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
        let warning =
            format!("{path}: ignored, because it is corrupt or was written by a newer gantrycd-ls");
        assert!(fixture.run("check").err.contains(&warning));
    }
}
