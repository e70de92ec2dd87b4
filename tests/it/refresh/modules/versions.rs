//! Tests for module sources that refer to a branch or a version range, whose downloads can become
//! outdated, and for the format version of the module store, `.gantrycd/modules`.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`. `fixture.archive` adds a version to the registry, and `fixture.refresh`
//! runs `refresh --modules` and asserts its summary. `BUCKET` is a module that creates a bucket
//! named after its `name` variable. `state` takes pairs of a module address and a bucket name.

use std::fs;

use super::{BUCKET, Fixture, call, state};

#[test]
#[ignore = "needs OpenTofu"]
fn module_downloaded_from_a_branch_before_the_last_apply_causes_no_false_breaking_change() {
    let fixture = Fixture::with_opentofu();
    fixture.publish("m", "v1", &[("main.tf", BUCKET)]);
    fixture.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    fixture.stack("b", "github.com/acme/m?ref=main", r#"name = "other""#);
    // Add a stack that reads the bucket `extra`.
    fixture.add_bucket_reader();
    fixture.refresh("1 module package downloaded");

    // The branch gains the bucket `extra`, and `a` is applied. The old download lacks that bucket,
    // which must not be mistaken for a deletion.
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

    // Pin `a` to the tag `v1`, which lacks `extra`, and make its state newer than the download
    // again. A tag can't have moved in the meantime, so the deletion is reported.
    fixture.stack("a", "github.com/acme/m?ref=v1", r#"name = "logs""#);
    fixture.refresh("2 module packages downloaded");
    fixture
        .workspace
        .write("a/terraform.tfstate", state(&buckets));
    let findings = fixture.findings();
    assert_eq!(findings[0], "a/main.tf breaks-reader");
    // `b` follows the branch, so it now declares the bucket that `a` loses.
    assert_eq!(
        findings[1..],
        ["a/main.tf unfinished-move", "b/main.tf unfinished-move"]
    );

    // The branch drops the bucket again. This download is newer than the state, so it is trusted.
    fixture.stack("a", "github.com/acme/m?ref=main", r#"name = "logs""#);
    fixture.outside.remove("git/m.git/extra.tf");
    fixture.publish("m", "v3", &[]);
    fixture.refresh("1 module package downloaded");
    assert_eq!(fixture.findings(), ["a/main.tf breaks-reader"]);
    assert_eq!(
        fixture.stored_packages(),
        ["m", "m"],
        "only v1 and v3 should be left in the store"
    );
}

#[test]
#[ignore = "needs OpenTofu"]
fn module_with_a_version_range_is_downloaded_on_each_refresh_but_a_pinned_one_only_once() {
    let fixture = Fixture::with_opentofu();
    fixture.archive("m-1.0.0", &[("main.tf", BUCKET)]);
    fixture.stack("a", "acme/m/aws", "version = \"~> 1.0\"\n  name = \"x\"");
    fixture.stack("b", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    fixture.refresh("2 module packages downloaded");
    // Both constraints resolve to 1.0.0, whose files are only stored once.
    assert_eq!(fixture.stored_packages(), ["m"]);
    assert_eq!(
        fixture.findings().len(),
        2,
        "both stacks declare bucket `x`"
    );

    // Only `a` picks up 1.1.0, which names its bucket `y` and so resolves the duplicate.
    fixture.archive(
        "m-1.1.0",
        &[("main.tf", &BUCKET.replace("var.name", "\"y\""))],
    );
    fixture.refresh("1 module package downloaded, 1 already cached");
    assert_eq!(fixture.stored_packages(), ["m", "m"]);
    assert_eq!(fixture.findings(), [""; 0]);

    // If the registry loses the module, the download fails but the old copy stays in use.
    fs::remove_dir_all(fixture.outside.path("served")).unwrap();
    fs::create_dir(fixture.outside.path("served")).unwrap();
    assert_eq!(fixture.run("refresh --modules").code, Some(1));
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), [""; 0]);
}

#[test]
fn downloaded_module_is_ignored_if_its_metadata_file_is_invalid_or_from_a_newer_release() {
    let fixture = Fixture::new(gantrycd_support::programs::Tool::OpenTofu);
    fixture.stack("a", "acme/m/aws", "version = \"1.0.0\"\n  name = \"x\"");
    // Each download has a JSON record that names the directory with its files. The record's file
    // name is a hash of the module's source and version.
    let path = ".gantrycd/modules/aa198b5889df4b22bd1559afbf2b1502.json";
    let record =
        r#"{"version":1,"directory":"m-0","root":"top/","is_pinned":true,"fetched_at_ms":1}"#;
    fixture.workspace.write(path, record);
    fixture
        .workspace
        .write(".gantrycd/modules/m-0/top/main.tf", BUCKET);
    // `compared` counts the resources checked for duplicates. It includes the module's bucket, so
    // the record was read.
    assert_eq!(fixture.check()["summary"]["coverage"]["compared"], 1);

    // The directory must be a plain name, so that a record can't point outside the store.
    fixture
        .workspace
        .write(path, record.replace("\"m-0\"", "\"../modules/m-0\""));
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);

    let newer_format = record.replace(r#""version":1"#, r#""version":2"#);
    let corrupt = "{";
    for text in [&*newer_format, corrupt] {
        fixture.workspace.write(path, text);
        assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
        let warning =
            format!("{path}: ignored, because it is corrupt or was written by a newer gantrycd-ls");
        assert!(fixture.run("check").err.contains(&warning));
    }
}
