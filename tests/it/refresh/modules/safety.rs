//! Tests that credentials in a module source are neither stored nor printed, and that symlinks and
//! paths in a downloaded package can't escape the module store, `.gantrycd/modules`.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`, whose files are in `git/NAME.git`. `fixture.run` panics if the output
//! contains `SECRET`, and `scan_for_secrets` panics if a file does.

use std::fs;
use std::os::unix::fs::symlink;

use gantrycd_support::programs::with_each_tool;
use gantrycd_support::states::SECRET;
use gantrycd_support::tools;

use super::{BUCKET, Fixture};
use crate::refresh::scan_for_secrets;

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn credentials_in_a_module_source_are_never_stored_or_printed() {
    with_each_tool(|tool| {
        let fixture = Fixture::new(tool);
        fixture.publish("m", "v1", &[("main.tf", BUCKET)]);
        fixture.archive("m", &[("main.tf", BUCKET)]);
        fixture.outside.write("local/main.tf", BUCKET);
        fixture.outside.write("local/.env", SECRET);
        let (credentials, host) = (format!("me:{SECRET}@"), &fixture.package_host.host);
        // The sources named `gone` don't exist, so that error messages are tested too. The last
        // source is a directory with the secret in its `.env` file.
        let sources = [
            format!("git::https://{credentials}github.com/acme/m.git?ref=v1"),
            format!("git::https://{credentials}github.com/acme/gone.git"),
            format!("http://{credentials}{host}/m.tgz//top?signature={SECRET}"),
            format!("http://{credentials}{host}/gone.tgz?code={SECRET}"),
            format!("file://{}", fixture.outside.path("local").display()),
        ];
        for (name, source) in ["a", "b", "c", "d", "e"].into_iter().zip(sources) {
            fixture.stack(name, &source, &format!(r#"name = "{name}""#));
        }
        let run = fixture.run("refresh --modules");
        assert_eq!(
            run.out, "3 module packages downloaded, 2 failed\n",
            "{run:?}"
        );
        assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["b", "d"]);
        // `scan_for_secrets` returns how many files it read: the downloads are stored, and no
        // temporary file is left.
        assert_eq!(scan_for_secrets(&fixture.workspace.path(".gantrycd")), 7);
        scan_for_secrets(&fixture.outside.path("cache"));
        assert_eq!(scan_for_secrets(&fixture.outside.path("tmp")), 0);
    });
}

#[test]
#[ignore = "needs OpenTofu"]
fn symlinks_and_paths_in_a_downloaded_module_cannot_reach_files_outside_it() {
    let fixture = Fixture::with_opentofu();
    fixture.outside.write("private/secret.tf", SECRET);
    fixture.outside.write("git/m.git/shared/bucket.tf", BUCKET);
    fs::create_dir(fixture.outside.path("git/m.git/broken")).unwrap();
    for (link, target) in [
        // These links stay inside the package (the downloaded repository), although the third forms
        // a cycle.
        ("main.tf", "shared/bucket.tf".into()),
        ("alias", "shared".into()),
        ("shared/cycle", "..".into()),
        // Git's configuration may contain credentials, so it must not be copied.
        ("config", ".git/config".into()),
        // These links lead out of the package, to a directory and to a file.
        ("outside", fixture.outside.path("private")),
        ("broken/main.tf", fixture.outside.path("private/secret.tf")),
    ] {
        symlink(target, fixture.outside.path(&format!("git/m.git/{link}"))).unwrap();
    }
    fixture.publish("m", "v1", &[]);
    // Each stack uses one directory of the package. Only the first two directories stay inside it,
    // so only `a` and `b` declare the bucket `x`, and are reported as duplicates.
    let directories = ["", "alias", "broken", "outside", "../../../a"];
    for (name, directory) in ["a", "b", "c", "d", "e"].into_iter().zip(directories) {
        let source = format!("github.com/acme/m//{directory}?ref=v1");
        fixture.stack(name, &source, r#"name = "x""#);
    }
    let run = fixture.run("refresh --modules");
    assert!(run.err.contains("has no directory `../../../a`"), "{run:?}");
    let store = fixture.workspace.path(".gantrycd");
    scan_for_secrets(&store);
    // The store contains no symlinks and no Git metadata.
    let mut find = fixture.command("find", &store);
    find.args(". -type l -o -name .git -o -type f -name config".split(' '));
    assert_eq!(tools::run(&mut find), "");
    assert_eq!(
        fixture.findings(),
        [
            "a/main.tf duplicate-identity",
            "b/main.tf duplicate-identity"
        ]
    );
    // `check` reports that it couldn't load the module of the other three stacks.
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["d", "e"]);
    assert_eq!(fixture.unchecked_stacks("unreadable-file"), ["c"]);

    // If the store itself is a symlink, nothing is written to its target, which keeps its one file.
    fs::remove_dir_all(store.join("modules")).unwrap();
    symlink(fixture.outside.path("private"), store.join("modules")).unwrap();
    let run = fixture.run("refresh --modules");
    assert!(run.err.contains("modules is not a directory"), "{run:?}");
    assert_eq!(
        fs::read_dir(fixture.outside.path("private"))
            .unwrap()
            .count(),
        1
    );
}
