//! Tests that the copies in Terragrunt's `download_dir` aren't mistaken for units, but are used as
//! the source of remote modules.
//!
//! In a fixture, `#- path` starts a file, and the state line `aws_vpc.v id=x` is a VPC with the
//! identity tag `x`. A `UnitGap` is the reason why a unit can't be fully evaluated.

use std::fs;

use gantrycd_inputs::internals::hash_text;
use gantrycd_inputs::project::is_editable;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

#[test]
fn downloaded_copy_of_a_unit_is_not_a_stack() {
    let unit = |directory: &str| {
        formatdoc! {r#"
            #- {directory}/terragrunt.hcl
            #- {directory}/main.tf
            resource "aws_vpc" "v" {{}}
            #- {directory}/terraform.tfstate
            aws_vpc.v id=x
        "#}
    };
    // This file marks `.cache/x/y` and everything below it as a download. `.cache/x/yz` merely
    // starts with the same characters, so it stays a stack.
    let marker = "#- .cache/x/y/.terragrunt-source-version\n";
    let text = ["a", ".cache/x/y", ".cache/x/y/sub", ".cache/x/yz"]
        .map(unit)
        .concat();
    let snapshot = Fixture::new(&format!("{marker}{text}")).snapshot();
    let names = snapshot.stacks.iter_lazy().map(|it| &*it.name);
    assert_eq!(Vec::from_iter(names), [".cache/x/yz", "a"]);
}

/// Unit `a` has a VPC in its state, and uses a remote module of which `.cache` holds a copy. The
/// copy no longer declares the VPC, so a destroy is predicted if the copy is found.
///
/// Each case is the `download_dir` of `a`, the unit that the copy was downloaded for, and the
/// expected `UnitGap` and action for the VPC.
#[test]
fn a_remote_module_is_found_in_the_download_directory_of_its_unit() {
    let found = (None, Action::Destroy);
    let missing = (Some(UnitGap::NotDownloaded), Action::Unknown);
    let unknown = (Some(UnitGap::UnknownDownloadDirectory), Action::Unknown);
    // The value `"/other"`, followed by a `gantrycd.hcl` whose `TG_DOWNLOAD_DIR` overrides it.
    let overridden_by_environment = indoc! {r#"
        "/other"
        #- gantrycd.hcl
        environment = { TG_DOWNLOAD_DIR = "../.cache" }"#};
    for (directory, downloaded_for, expected) in [
        ("\"${get_repo_root()}/.cache\"", "a", found),
        ("\"${get_repo_root()}/.cache\"", "b", missing),
        (overridden_by_environment, "a", found),
        // An empty string selects the default, `.terragrunt-cache`.
        ("\"\"", "a", missing),
        // The directory is outside the repository, or can't be evaluated.
        ("\"/other\"", "a", unknown),
        (r#"get_env("CACHE")"#, "a", unknown),
    ] {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- .git/HEAD
            #- a/terraform.tfstate
            module.m.aws_vpc.v id=x
            #- a/terragrunt.hcl
            terraform {{ source = "git::https://example.com/m?ref=v1" }}
            download_dir = {directory}
        "#});
        // Terragrunt downloads to a path made of the hashes of the unit's directory and its source.
        let unit = hash_text(fixture.path(downloaded_for).to_str().unwrap());
        let copy = fixture.path(&format!(".cache/{unit}/{}", hash_text("source")));
        fs::create_dir_all(copy.join("inner")).unwrap();
        for (name, text) in [
            (".terragrunt-source-version", &*hash_text("ref=v1")),
            ("main.tf", r#"module "m" { source = "./inner" }"#),
            ("inner/main.tf", "locals {}"),
        ] {
            fs::write(copy.join(name), text).unwrap();
        }
        let snapshot = fixture.snapshot();
        let stack = snapshot.stacks.plan(snapshot.stack_id("a").unwrap());
        let gap = stack.unit.as_ref().unwrap().gap;
        assert_eq!((gap, stack.rows[0].change.action), expected, "{directory}");
        // A downloaded file isn't the user's to edit.
        assert!(!is_editable(&copy.join("main.tf")));
    }
}

/// A download is recognized by two consecutive directories whose names are hashes.
#[test]
fn paths_that_only_resemble_download_directories_stay_editable() {
    // This name is as long as a hash, but is not one.
    let name = "customer-portal-eu-west-1-0";
    assert!(is_editable(format!("/{name}/{name}/main.tf").as_ref()));
    // These are real hashes, but another directory separates them.
    assert!(is_editable(
        format!("/{0}/a/{0}/main.tf", hash_text("")).as_ref()
    ));
}
