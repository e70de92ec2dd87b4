//! Tests that credentials in a module source are neither stored nor printed, and that a package's
//! links and paths can't escape the module store.

use std::fs;
use std::os::unix::fs::symlink;

use gantrycd_support::programs::with_each_tool;
use gantrycd_support::states::SECRET;
use gantrycd_support::tools;

use super::{BUCKET, Shop};
use crate::refresh::search_secrets;

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn no_login_of_a_source_is_stored_or_printed() {
    with_each_tool(|tool| {
        let shop = Shop::new(tool);
        shop.publish("m", "v1", &[("main.tf", BUCKET)]);
        shop.archive("m", &[("main.tf", BUCKET)]);
        shop.outside.write("local/main.tf", BUCKET);
        shop.outside.write("local/.env", SECRET);
        let (login, host) = (format!("me:{SECRET}@"), &shop.server.host);
        let sources = [
            format!("git::https://{login}github.com/acme/m.git?ref=v1"),
            format!("git::https://{login}github.com/acme/gone.git"),
            format!("http://{login}{host}/m.tgz//top?signature={SECRET}"),
            format!("http://{login}{host}/gone.tgz?code={SECRET}"),
            format!("file://{}", shop.outside.path("local").display()),
        ];
        for (name, source) in ["a", "b", "c", "d", "e"].into_iter().zip(sources) {
            shop.stack(name, &source, &format!(r#"name = "{name}""#));
        }
        let run = shop.run("refresh --modules");
        assert_eq!(
            run.out, "3 module packages downloaded, 2 failed\n",
            "{run:?}"
        );
        assert_eq!(shop.stacks_with_gap("module-not-installed"), ["b", "d"]);
        assert_eq!(search_secrets(&shop.workspace.path(".gantrycd")), 7);
        search_secrets(&shop.outside.path("cache"));
        assert_eq!(search_secrets(&shop.outside.path("tmp")), 0);
    });
}

#[test]
#[ignore = "needs OpenTofu"]
fn no_link_and_no_path_of_a_package_leaves_the_store() {
    let shop = Shop::with_opentofu();
    shop.outside.write("private/secret.tf", SECRET);
    shop.outside.write("git/m.git/shared/bucket.tf", BUCKET);
    fs::create_dir(shop.outside.path("git/m.git/broken")).unwrap();
    for (link, target) in [
        ("main.tf", "shared/bucket.tf".into()),
        ("alias", "shared".into()),
        ("shared/cycle", "..".into()),
        ("config", ".git/config".into()),
        ("outside", shop.outside.path("private")),
        ("broken/main.tf", shop.outside.path("private/secret.tf")),
    ] {
        symlink(target, shop.outside.path(&format!("git/m.git/{link}"))).unwrap();
    }
    shop.publish("m", "v1", &[]);
    let directories = ["", "alias", "broken", "outside", "../../../a"];
    for (name, directory) in ["a", "b", "c", "d", "e"].into_iter().zip(directories) {
        let source = format!("github.com/acme/m//{directory}?ref=v1");
        shop.stack(name, &source, r#"name = "x""#);
    }
    let run = shop.run("refresh --modules");
    assert!(run.err.contains("has no directory `../../../a`"), "{run:?}");
    let store = shop.workspace.path(".gantrycd");
    search_secrets(&store);
    let mut find = shop.command("find", &store);
    find.args(". -type l -o -name .git -o -type f -name config".split(' '));
    assert_eq!(tools::run(&mut find), "");
    assert_eq!(
        shop.findings(),
        [
            "a/main.tf duplicate-identity",
            "b/main.tf duplicate-identity"
        ]
    );
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["d", "e"]);
    assert_eq!(shop.stacks_with_gap("unreadable-file"), ["c"]);

    // A repository cannot redirect the store.
    fs::remove_dir_all(store.join("modules")).unwrap();
    symlink(shop.outside.path("private"), store.join("modules")).unwrap();
    let run = shop.run("refresh --modules");
    assert!(run.err.contains("modules is not a directory"), "{run:?}");
    assert_eq!(
        fs::read_dir(shop.outside.path("private")).unwrap().count(),
        1
    );
}
