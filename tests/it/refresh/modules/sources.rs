//! Tests for the different kinds of module sources, and for failed downloads.

use gantrycd_support::programs::with_each_tool;
use indoc::indoc;

use super::{BUCKET, Shop, call};

const NOT_INSTALLED: &str = "module-not-installed";

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn each_package_is_downloaded_once_and_compared() {
    with_each_tool(|tool| {
        let shop = Shop::new(tool);
        let (name, passed) = (r#"name = "logs""#, "name = var.name");
        let wrapper = |source, more: &str| {
            "variable \"name\" {}\n".to_owned() + &call(source, &format!("{passed}\n  {more}"))
        };
        let to_registry = wrapper("acme/bucket/aws", r#"version = "1.0.0""#);
        let to_sibling = wrapper("../inner", "");
        let files = [
            ("main.tf", BUCKET),
            ("outer/main.tf", &to_sibling),
            ("inner/main.tf", &to_registry),
            ("examples/main.tf", &call("acme/unused/aws", "")),
        ];
        shop.publish("all", "v1", &files);
        shop.archive("bucket-1.0.0", &[("main.tf", BUCKET)]);
        let archive = shop.archive("files-2.0.0", &[("main.tf", BUCKET)]);
        shop.stack("a", "github.com/acme/all?ref=v1", name);
        shop.stack(
            "b",
            "git::https://github.com/acme/all.git//outer?ref=v1",
            name,
        );
        shop.stack(
            "c",
            "acme/bucket/aws",
            &format!("{name}\n  version = \"= 1.0.0\""),
        );
        shop.stack("d", &format!("{archive}//*"), name);
        assert_eq!(shop.stacks_with_gap(NOT_INSTALLED), ["a", "b", "c", "d"]);

        shop.refresh("3 module packages downloaded");
        assert_eq!(
            shop.server.take_downloads(),
            ["bucket-1.0.0.tgz", "files-2.0.0.tgz"]
        );
        assert_eq!(shop.stored_packages(), ["all", "bucket", "files-2"]);
        let duplicates = ["a", "b", "c", "d"].map(|it| format!("{it}/main.tf duplicate-identity"));
        assert_eq!(shop.findings(), duplicates);
        assert_eq!(shop.stacks_with_gap(NOT_INSTALLED), [""; 0]);
        assert!(!shop.workspace.path("a/.terraform").exists());

        shop.refresh("0 module packages downloaded, 3 already cached");
        assert_eq!(shop.server.take_downloads(), [""; 0]);
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn a_failed_download_is_a_reason_and_the_others_continue() {
    with_each_tool(|tool| {
        let shop = Shop::new(tool);
        shop.publish("good", "v1", &[("main.tf", BUCKET)]);
        // The tool unpacks the first file before it fails.
        let cut = shop.archive("cut", &[("main.tf", BUCKET)]);
        let script = "head -c 300000 /dev/urandom > cut/z; \
                      tar cz -C cut top z | head -c 100000 > served/cut.tgz";
        shop.shell(shop.outside.root(), script);
        shop.stack("a", "github.com/acme/good?ref=v1", r#"name = "a""#);
        shop.stack("b", "github.com/acme/good?ref=v9", "");
        shop.stack("c", &format!("{cut}//top"), "");
        shop.stack("d", "github.com/acme/good//gone?ref=v1", "");
        let run = shop.run("refresh --modules");
        assert_eq!(run.code, Some(1), "{run:?}");
        assert_eq!(run.out, "1 module package downloaded, 3 failed\n");
        for part in [
            "github.com/acme/good?ref=v9 (for stack `b`): `",
            "unexpected EOF",
            "(for stack `d`): the package has no directory `gone`",
        ] {
            assert!(run.err.contains(part), "{}", run.err);
        }
        assert_eq!(shop.stacks_with_gap(NOT_INSTALLED), ["b", "c", "d"]);
        assert_eq!(shop.stored_packages(), ["good"]);
        assert_eq!(shop.run("refresh --modules a").code, Some(0));
        assert_eq!(shop.run("refresh --modules e").code, Some(2));
    });
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_stored_module_has_the_path_and_the_files_of_an_installed_one() {
    let shop = Shop::with_opentofu();
    let module = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "${file("${path.module}/../name")}-${basename(dirname(path.module))}"
        }
    "#};
    shop.publish("m", "v1", &[("sub/main.tf", module), ("name", "logs")]);
    shop.stack("a", "github.com/acme/m//sub?ref=v1", "");
    shop.refresh("1 module package downloaded");
    let explain = || shop.run("explain a/module.m.aws_s3_bucket.b").out;
    assert!(explain().contains("arn:aws:s3:::logs-m"), "{}", explain());

    // A current installation wins, and one of another version does not.
    shop.shell(&shop.workspace.path("a"), "tofu get");
    assert!(explain().contains("arn:aws:s3:::logs-m"), "{}", explain());
    shop.workspace.write("a/.terraform/modules/m/name", "own");
    assert!(explain().contains("arn:aws:s3:::own-m"), "{}", explain());
    shop.publish("m", "v2", &[("name", "new")]);
    shop.stack("a", "github.com/acme/m//sub?ref=v2", "");
    shop.refresh("1 module package downloaded");
    assert!(explain().contains("arn:aws:s3:::new-m"), "{}", explain());
    assert_eq!(shop.workspace.read("a/.terraform/modules/m/name"), "own");
}
