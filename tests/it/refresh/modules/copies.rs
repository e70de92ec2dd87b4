//! Tests which copy of a remote module is analyzed: the one that `refresh --modules` downloaded, or
//! one that OpenTofu or Terragrunt installed. Damaged copies aren't used, and if there are two, the
//! newer one wins.
//!
//! `fixture.publish(NAME, TAG, FILES)` commits to the branch `main` of a local stand-in for
//! `github.com/acme/NAME`, and `fixture.refresh` runs `refresh --modules` and asserts its summary.
//! `BUCKET` is a module that creates a bucket named after its `name` variable.
//! `fixture.unchecked_stacks(REASON)` lists the stacks that `check` couldn't fully analyze.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_support::programs::Tool;
use gantrycd_support::released::Release;
use gantrycd_support::terraform::write_files;
use gantrycd_support::tools::wait_until;

use super::{BUCKET, Fixture, state};

/// The finding when stack `a` would destroy the bucket that another stack reads.
const BREAKS_READER: [&str; 1] = ["a/main.tf breaks-reader"];

/// Creates the stack `a`, whose state has the bucket `extra` that another stack reads. `a` calls
/// the module at the Git ref `revision`. Any `bucket_name` but `extra` would destroy that bucket.
fn fixture_with_reader(revision: &str, bucket_name: &str) -> Fixture {
    let fixture = Fixture::with_opentofu();
    fixture.publish("m", "v1", &[("main.tf", BUCKET), ("empty/.gitkeep", "")]);
    let source = format!("github.com/acme/m?ref={revision}");
    fixture.stack("a", &source, &format!(r#"name = "{bucket_name}""#));
    fixture.add_bucket_reader();
    import_state(&fixture, 1);
    fixture
}

/// Caches state for `a` with this serial, in which the module has created the bucket `extra`.
fn import_state(fixture: &Fixture, serial: u64) {
    let state = state(&[("module.m", "extra")]);
    let state = state.replace("\"serial\":1", &format!("\"serial\":{serial}"));
    fixture.workspace.write("pulled", state);
    assert_eq!(fixture.run("import-state a pulled").code, Some(0));
}

/// Returns the path of `main.tf` in the only downloaded package.
fn stored_file(fixture: &Fixture) -> PathBuf {
    let mut entries = fs::read_dir(fixture.workspace.path(".gantrycd/modules")).unwrap();
    let directory = entries.find_map(|it| Some(it.ok()?.path()).filter(|path| path.is_dir()));
    directory.unwrap().join("main.tf")
}

/// Waits for the clock to advance, because cached state is timestamped in whole seconds.
fn wait_for_next_second() {
    let now = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    let start = now();
    wait_until("the next second starts", || now() > start);
}

#[test]
#[ignore = "needs OpenTofu"]
fn module_downloaded_from_a_branch_becomes_outdated_only_when_the_stack_is_applied_again() {
    // Renaming the bucket breaks its reader, but that is only reported if the download is used.
    let fixture = fixture_with_reader("main", "renamed");
    fixture.refresh("1 module package downloaded");
    wait_for_next_second();
    // Caching the same serial again means that nothing was applied, so the download is still used.
    import_state(&fixture, 1);
    assert_eq!(fixture.findings(), BREAKS_READER);
    // A new serial may come from applying a newer commit of the branch, so the download is no
    // longer trusted.
    import_state(&fixture, 2);
    assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
}

#[test]
#[ignore = "needs OpenTofu"]
fn damaged_module_is_downloaded_again_or_else_reported_as_not_installed() {
    // A tag and a branch behave the same way here.
    for revision in ["v1", "main"] {
        let fixture = fixture_with_reader(revision, "extra");
        fixture.refresh("1 module package downloaded");
        // A file that was edited is restored by the next download.
        fs::write(stored_file(&fixture), "variable \"name\" {}\n").unwrap();
        fixture.refresh("1 module package downloaded");
        assert_eq!(fs::read_to_string(stored_file(&fixture)).unwrap(), BUCKET);

        // Damage the download again by renaming its file, and delete the module's Git repository so
        // that it can't be restored.
        fs::rename(
            stored_file(&fixture),
            stored_file(&fixture).with_file_name("x.tf"),
        )
        .unwrap();
        fs::remove_dir_all(fixture.outside.path("git")).unwrap();
        assert_eq!(fixture.run("refresh --modules").code, Some(1));
        assert_eq!(fixture.unchecked_stacks("module-not-installed"), ["a"]);
    }
}

#[test]
fn modules_downloaded_by_earlier_releases_are_still_reused() {
    // `modules.txt` is a project that calls one remote module, and `modules/stored` holds each
    // release's download of that module.
    for release in Release::that_changed(&["modules/stored"]) {
        let fixture = Fixture::new(Tool::OpenTofu);
        let files = include_str!("../../../released/modules.txt");
        write_files(fixture.workspace.root(), files);
        release.restore_cache("modules/stored", &fixture.workspace);
        fixture.refresh("0 module packages downloaded, 1 already cached");
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn newer_module_copy_is_analyzed_if_both_tofu_get_and_refresh_downloaded_one() {
    let fixture = fixture_with_reader("main", "extra");
    // The commits `v1` and `v3` declare the bucket and `v2` doesn't, so the findings show which
    // copy is used.
    let install = || fixture.shell(&fixture.workspace.path("a"), "tofu get -update");
    install();
    assert_eq!(fixture.findings(), [""; 0]);
    fixture.publish("m", "v2", &[("main.tf", "variable \"name\" {}\n")]);
    fixture.refresh("1 module package downloaded");
    assert_eq!(fixture.findings(), BREAKS_READER);
    fixture.publish("m", "v3", &[("main.tf", BUCKET)]);
    install();
    assert_eq!(fixture.findings(), [""; 0]);
}

#[test]
#[ignore = "needs OpenTofu"]
fn newer_module_copy_is_analyzed_if_both_terragrunt_and_refresh_downloaded_one() {
    let fixture = Fixture::with_opentofu();
    let files = &fixture.workspace;
    // The download lacks the bucket in the state, so analyzing it causes a finding.
    fixture.publish("m", "v1", &[("main.tf", "variable \"name\" {}\n")]);
    super::units::write_unit(&fixture, "a", "github.com/acme/m");
    fixture.add_bucket_reader();
    files.write("a/terraform.tfstate", state(&[("", "extra")]));
    fixture.refresh("1 module package downloaded");
    // Terragrunt's copy is newer and declares the bucket `extra`, so there is no finding.
    let terragrunt_copy = "a/.terragrunt-cache/unit/source";
    files.write(
        &format!("{terragrunt_copy}/main.tf"),
        BUCKET.replace("var.name", "\"extra\""),
    );
    // Terragrunt records a hash of the source's query string, which is empty here.
    let version_path = format!("{terragrunt_copy}/.terragrunt-source-version");
    files.write(&version_path, "2jmj7l5rSw0yVb_vlWAYkK_YBwk");
    assert_eq!(fixture.findings(), [""; 0]);
    // Backdate Terragrunt's copy, which makes the download the newer one.
    let version_file = fs::File::options()
        .write(true)
        .open(files.path(&version_path));
    let earlier = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    version_file.unwrap().set_modified(earlier).unwrap();
    assert_eq!(fixture.findings(), ["a/terragrunt.hcl breaks-reader"]);
}
