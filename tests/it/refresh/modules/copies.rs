//! Tests which copy of a remote module is analyzed. Damaged copies aren't used, and if there are
//! two, the newer one wins.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::released::{RELEASES_WITH_SERVER, released};
use gantrycd_support::terraform::write_files;
use gantrycd_support::tools::wait_until;

use super::{BUCKET, Shop, state};

const HARM: [&str; 1] = ["a/main.tf breaks-reader"];

/// `a` gets the bucket `extra` from a module, and another stack reads it.
fn shop_with_reader(revision: &str, name: &str) -> Shop {
    let shop = Shop::with_opentofu();
    shop.publish("m", "v1", &[("main.tf", BUCKET), ("empty/.gitkeep", "")]);
    let source = format!("github.com/acme/m?ref={revision}");
    shop.stack("a", &source, &format!(r#"name = "{name}""#));
    shop.reader();
    import_state(&shop, 1);
    shop
}

fn import_state(shop: &Shop, serial: u64) {
    let state = state(&[("module.m", "extra")]);
    let state = state.replace("\"serial\":1", &format!("\"serial\":{serial}"));
    shop.workspace.write("pulled", state);
    assert_eq!(shop.run("import-state a pulled").code, Some(0));
}

fn stored_file(shop: &Shop) -> PathBuf {
    let mut entries = fs::read_dir(shop.workspace.path(".gantrycd/modules")).unwrap();
    let directory = entries.find_map(|it| Some(it.ok()?.path()).filter(|path| path.is_dir()));
    directory.unwrap().join("main.tf")
}

/// The date of an inventory has only seconds.
fn wait_for_next_second() {
    let now = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    let start = now();
    wait_until("the next second starts", || now() > start);
}

#[test]
#[ignore = "needs OpenTofu"]
fn only_a_changed_state_outdates_a_download() {
    let shop = shop_with_reader("main", "renamed");
    shop.refresh("1 module package downloaded");
    wait_for_next_second();
    import_state(&shop, 1);
    assert_eq!(shop.findings(), HARM);
    import_state(&shop, 2);
    assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);
}

#[test]
#[ignore = "needs OpenTofu"]
fn damaged_files_are_replaced_or_deleted() {
    for revision in ["v1", "main"] {
        let shop = shop_with_reader(revision, "extra");
        shop.refresh("1 module package downloaded");
        fs::write(stored_file(&shop), "variable \"name\" {}\n").unwrap();
        shop.refresh("1 module package downloaded");
        assert_eq!(fs::read_to_string(stored_file(&shop)).unwrap(), BUCKET);

        fs::rename(
            stored_file(&shop),
            stored_file(&shop).with_file_name("x.tf"),
        )
        .unwrap();
        fs::remove_dir_all(shop.outside.path("git")).unwrap();
        assert_eq!(shop.run("refresh --modules").code, Some(1));
        assert_eq!(shop.stacks_with_gap("module-not-installed"), ["a"]);
    }
}

#[test]
fn the_download_of_a_release_matches_its_hash() {
    for release in RELEASES_WITH_SERVER {
        let shop = Shop::new(Tool::OpenTofu);
        let files = include_str!("../../../released/modules.txt");
        write_files(shop.workspace.root(), files);
        let stored = Example::copy_of(&released(&format!("{release}/modules/stored")));
        stored.copy_to(&shop.workspace.path(".gantrycd"));
        shop.refresh("0 module packages downloaded, 1 already cached");
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn the_newer_one_of_an_installed_and_a_stored_copy_counts() {
    let shop = shop_with_reader("main", "extra");
    let install = || shop.shell(&shop.workspace.path("a"), "tofu get -update");
    install();
    assert_eq!(shop.findings(), [""; 0]);
    shop.publish("m", "v2", &[("main.tf", "variable \"name\" {}\n")]);
    shop.refresh("1 module package downloaded");
    assert_eq!(shop.findings(), HARM);
    shop.publish("m", "v3", &[("main.tf", BUCKET)]);
    install();
    assert_eq!(shop.findings(), [""; 0]);
}

#[test]
#[ignore = "needs OpenTofu"]
fn the_newer_one_of_terragrunts_and_a_stored_copy_counts() {
    let shop = Shop::with_opentofu();
    let files = &shop.workspace;
    shop.publish("m", "v1", &[("main.tf", "variable \"name\" {}\n")]);
    super::units::write_unit(&shop, "a", "github.com/acme/m");
    shop.reader();
    files.write("a/terraform.tfstate", state(&[("", "extra")]));
    shop.refresh("1 module package downloaded");
    let download = "a/.terragrunt-cache/unit/source";
    files.write(
        &format!("{download}/main.tf"),
        BUCKET.replace("var.name", "\"extra\""),
    );
    // The hash of an empty query.
    let version = format!("{download}/.terragrunt-source-version");
    files.write(&version, "2jmj7l5rSw0yVb_vlWAYkK_YBwk");
    assert_eq!(shop.findings(), [""; 0]);
    let version = fs::File::options().write(true).open(files.path(&version));
    let earlier = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    version.unwrap().set_modified(earlier).unwrap();
    assert_eq!(shop.findings(), ["a/terragrunt.hcl breaks-reader"]);
}
