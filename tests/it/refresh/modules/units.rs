//! Tests for downloading the remote module sources of Terragrunt units.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`, and `fixture.refresh` runs `refresh --modules` and asserts its summary.
//! `BUCKET` is a module that creates a bucket named after its `name` variable.

use indoc::formatdoc;

use super::{BUCKET, Fixture, call, state};

/// Writes a unit that deploys the module at `source` with the input `name = "logs"`.
pub(super) fn write_unit(fixture: &Fixture, name: &str, source: &str) {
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
    fixture
        .workspace
        .write(&format!("{name}/terragrunt.hcl"), text);
}

#[test]
#[ignore = "needs OpenTofu"]
fn unit_sources_are_downloaded_without_running_terragrunt() {
    let fixture = Fixture::with_opentofu();
    // Both units end up creating the bucket `logs` with this registry module, `acme/bucket/aws`.
    // `b` uses it directly, and `a` through the modules `root` and `inner` in a Git repository.
    fixture.archive("bucket-1.0.0", &[("main.tf", BUCKET)]);
    let registry_call = call("acme/bucket/aws", "version = \"1.0.0\"\n  name = var.name");
    let inner = format!("variable \"name\" {{}}\n{registry_call}");
    let root = format!(
        "variable \"name\" {{}}\n{}",
        call("../inner", "name = var.name")
    );
    fixture.publish(
        "m",
        "v1",
        &[("root/main.tf", &root), ("inner/main.tf", &inner)],
    );
    write_unit(
        &fixture,
        "a",
        "git::https://github.com/acme/m.git//root?ref=v1",
    );
    write_unit(&fixture, "b", "tfr:///acme/bucket/aws?version=1.0.0");
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a", "b"]);
    fixture.refresh("2 module packages downloaded");
    assert_eq!(fixture.package_host.take_downloads(), ["bucket-1.0.0.tgz"]);
    let duplicates = ["a", "b"].map(|it| format!("{it}/terragrunt.hcl duplicate-identity"));
    assert_eq!(fixture.findings(), duplicates);
    assert!(fixture.run("check").out.contains("arn:aws:s3:::logs"));
    assert!(!fixture.workspace.path("a/.terragrunt-cache").exists());
}

#[test]
#[ignore = "needs OpenTofu"]
fn terragrunt_source_downloaded_before_the_last_apply_causes_no_false_breaking_change() {
    let fixture = Fixture::with_opentofu();
    fixture.publish("m", "v1", &[("main.tf", BUCKET)]);
    // Without a `ref`, the source follows the default branch.
    write_unit(&fixture, "a", "github.com/acme/m");
    // Add a stack that reads the bucket `extra`.
    fixture.add_bucket_reader();
    fixture.refresh("1 module package downloaded");
    // Simulate an apply after the download, which creates `extra` in a module that the download
    // lacks. The branch may have gained that module in the meantime, so `a` is left unchecked.
    fixture
        .workspace
        .write("a/terraform.tfstate", state(&[("module.new", "extra")]));
    assert_eq!(fixture.findings(), [""; 0]);
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
    // A new download still lacks the module, so `extra` really would be destroyed.
    fixture.refresh("1 module package downloaded");
    assert_eq!(fixture.findings(), ["a/terragrunt.hcl breaks-reader"]);
}
