//! Tests for downloading modules from Git, a registry and archives, and for downloads that fail. A
//! *package* is one download, which may contain several modules.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`. `fixture.archive` serves an archive, which is also the registry module
//! `acme/NAME/aws` if it is called `NAME-VERSION`. `BUCKET` is a module that creates a bucket named
//! after its `name` variable.
//!
//! `fixture.stack(NAME, SOURCE, ARGUMENTS)` writes a stack with one module call, and `call` builds
//! just that block. `fixture.refresh` runs `refresh --modules` and asserts its summary.

use gantrycd_support::programs::with_each_tool;
use indoc::indoc;

use super::{BUCKET, Fixture, call};

/// The reason that `check` gives for a stack whose modules are missing.
const NOT_INSTALLED: &str = "module-not-installed";

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn each_remote_module_is_downloaded_once_and_its_resources_are_checked() {
    with_each_tool(|tool| {
        let fixture = Fixture::new(tool);
        let name = r#"name = "logs""#;
        // Builds a module that passes its `name` on to the module at `source`.
        let wrapper = |source, version: &str| {
            let arguments = format!("name = var.name\n  {version}");
            "variable \"name\" {}\n".to_owned() + &call(source, &arguments)
        };
        let to_registry = wrapper("acme/bucket/aws", r#"version = "1.0.0""#);
        let to_sibling = wrapper("../inner", "");
        let files = [
            ("main.tf", BUCKET),
            // `outer` calls `inner`, which calls a module in the registry.
            ("outer/main.tf", &to_sibling),
            ("inner/main.tf", &to_registry),
            // No stack uses this directory, so the module that it calls must not be downloaded.
            ("examples/main.tf", &call("acme/unused/aws", "")),
        ];
        fixture.publish("all", "v1", &files);
        fixture.archive("bucket-1.0.0", &[("main.tf", BUCKET)]);
        let archive = fixture.archive("files-2.0.0", &[("main.tf", BUCKET)]);
        // All four stacks create the bucket `logs`, each through a different kind of source.
        fixture.stack("a", "github.com/acme/all?ref=v1", name);
        fixture.stack(
            "b",
            "git::https://github.com/acme/all.git//outer?ref=v1",
            name,
        );
        fixture.stack(
            "c",
            "acme/bucket/aws",
            &format!("{name}\n  version = \"= 1.0.0\""),
        );
        // `//*` selects the archive's only top-level directory.
        fixture.stack("d", &format!("{archive}//*"), name);
        assert_eq!(
            fixture.unchecked_stacks(NOT_INSTALLED),
            ["a", "b", "c", "d"]
        );

        // `a` and `b` share the Git repository, and `b` and `c` share the registry module.
        fixture.refresh("3 module packages downloaded");
        assert_eq!(
            fixture.package_host.take_downloads(),
            ["bucket-1.0.0.tgz", "files-2.0.0.tgz"]
        );
        // Each package is stored in a directory that is named after its source.
        assert_eq!(fixture.stored_packages(), ["all", "bucket", "files-2"]);
        let duplicates = ["a", "b", "c", "d"].map(|it| format!("{it}/main.tf duplicate-identity"));
        assert_eq!(fixture.findings(), duplicates);
        assert_eq!(fixture.unchecked_stacks(NOT_INSTALLED), [""; 0]);
        assert!(!fixture.workspace.path("a/.terraform").exists());

        fixture.refresh("0 module packages downloaded, 3 already cached");
        assert_eq!(fixture.package_host.take_downloads(), [""; 0]);
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn failed_download_is_reported_and_does_not_stop_the_others() {
    with_each_tool(|tool| {
        let fixture = Fixture::new(tool);
        fixture.publish("good", "v1", &[("main.tf", BUCKET)]);
        // Truncate an archive so that its first file is unpacked before the download fails.
        let cut = fixture.archive("cut", &[("main.tf", BUCKET)]);
        let script = "head -c 300000 /dev/urandom > cut/z; \
                      tar cz -C cut top z | head -c 100000 > served/cut.tgz";
        fixture.shell(fixture.outside.root(), script);
        // Only `a` can be downloaded. The others name a missing tag, the truncated archive and a
        // missing directory.
        fixture.stack("a", "github.com/acme/good?ref=v1", r#"name = "a""#);
        fixture.stack("b", "github.com/acme/good?ref=v9", "");
        fixture.stack("c", &format!("{cut}//top"), "");
        fixture.stack("d", "github.com/acme/good//gone?ref=v1", "");
        let run = fixture.run("refresh --modules");
        assert_eq!(run.code, Some(1), "{run:?}");
        assert_eq!(run.out, "1 module package downloaded, 3 failed\n");
        for part in [
            "github.com/acme/good?ref=v9 (for stack `b`): `",
            "unexpected EOF",
            "(for stack `d`): the package has no directory `gone`",
        ] {
            assert!(run.err.contains(part), "{}", run.err);
        }
        assert_eq!(fixture.unchecked_stacks(NOT_INSTALLED), ["b", "c", "d"]);
        assert_eq!(fixture.stored_packages(), ["good"]);
        // Naming a stack leaves out the failures of the others. Naming an unknown one is an error.
        assert_eq!(fixture.run("refresh --modules a").code, Some(0));
        assert_eq!(fixture.run("refresh --modules e").code, Some(2));
    });
}

#[test]
#[ignore = "needs OpenTofu"]
fn path_module_resolves_the_same_way_whether_refresh_or_tofu_get_downloaded_the_module() {
    let fixture = Fixture::with_opentofu();
    // The bucket's name consists of the contents of the package's file `name`, and the name of the
    // package's directory. OpenTofu names that directory after the module call, `m`.
    let module = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "${file("${path.module}/../name")}-${basename(dirname(path.module))}"
        }
    "#};
    fixture.publish("m", "v1", &[("sub/main.tf", module), ("name", "logs")]);
    fixture.stack("a", "github.com/acme/m//sub?ref=v1", "");
    fixture.refresh("1 module package downloaded");
    let explain = || fixture.run("explain a/module.m.aws_s3_bucket.b").out;
    assert!(explain().contains("arn:aws:s3:::logs-m"), "{}", explain());

    // The copy that `tofu get` installs produces the same name. Editing that copy shows that it
    // takes precedence.
    fixture.shell(&fixture.workspace.path("a"), "tofu get");
    assert!(explain().contains("arn:aws:s3:::logs-m"), "{}", explain());
    fixture
        .workspace
        .write("a/.terraform/modules/m/name", "own");
    assert!(explain().contains("arn:aws:s3:::own-m"), "{}", explain());
    // After an upgrade, the installed copy has the wrong version. It is ignored, but not modified.
    fixture.publish("m", "v2", &[("name", "new")]);
    fixture.stack("a", "github.com/acme/m//sub?ref=v2", "");
    fixture.refresh("1 module package downloaded");
    assert!(explain().contains("arn:aws:s3:::new-m"), "{}", explain());
    assert_eq!(fixture.workspace.read("a/.terraform/modules/m/name"), "own");
}
