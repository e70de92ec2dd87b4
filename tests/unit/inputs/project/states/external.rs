//! Tests for the `external` blocks in `gantrycd.hcl`, which load state from outside the workspace,
//! such as another repository's cached state. Those stacks are named `LABEL:STACK`.
//!
//! In a fixture, `#- path` starts a file. A state line such as `aws_vpc.v id=x` is a resource
//! instance with its identity tag (`id=`) or ARN (`arn=`). `^^^ code: text` expects a finding on
//! the line above whose message contains `text`.

use std::path::Path;

use gantrycd_inputs::internals::ExternalBlock;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// Opens the fixture's `here` directory as the workspace, and returns the names of its stacks.
fn stack_names(text: &str) -> Vec<String> {
    let fixture = Fixture::new(text);
    let registry = std::sync::Arc::new(gantrycd_identity::IdentityRegistry::built_in());
    let mut workspace = gantrycd_inputs::project::Workspace::open(&fixture.path("here"), registry);
    let snapshot = gantrycd_analysis::analyze(&mut workspace);
    snapshot
        .stacks
        .plan_all()
        .map(|it| it.name.to_string())
        .collect()
}

/// Returns the JSON of a cached state without resources, which records its stack as `name`.
fn cached_state(name: &str, lineage: &str, serial: u32) -> String {
    format!(
        r#"{{"version": 1, "name": "{name}", "state": {{"lineage": "{lineage}", "serial": {serial}}}, "resources": []}}"#
    )
}

/// A state that doesn't record a stack name is named after its file. `billing/other.json` and
/// `shared/deep/net.tfstate` match no glob, so they aren't loaded.
#[test]
fn stack_from_external_state_is_prefixed_with_the_label_of_its_external_block() {
    let invoices = cached_state("live/invoices", "l", 1);
    let text = formatdoc! {r#"
        #- here/gantrycd.hcl
        states {{
          external "billing" {{
            path = "../billing/.gantrycd/state/**/*.json"
          }}
          external "files" {{
            path = "../shared/*.tfstate"
          }}
          external "nothing" {{
            path = "../nowhere/*.json"
          }}
        }}
        #- here/a/main.tf
        #- here/a/terraform.tfstate
        aws_vpc.v id=x
        #- billing/.gantrycd/state/live/invoices.json
        {invoices}
        #- billing/.gantrycd/state/unnamed.json
        {{"version": 1, "resources": []}}
        #- billing/other.json
        {{}}
        #- shared/net.tfstate
        aws_vpc.v id=y
        #- shared/deep/net.tfstate
        aws_vpc.v id=z
    "#};
    assert_eq!(
        stack_names(&text),
        ["a", "billing:live/invoices", "billing:unnamed", "files:net"]
    );
}

/// Of several copies, the workspace's own wins (`a`), and otherwise the one with the highest serial
/// (`x:new`). The state in `e` has another lineage but also calls itself `new`, so it is named
/// after its path instead.
#[test]
fn copies_of_a_state_with_the_same_lineage_are_one_stack() {
    let (ours, copy_of_ours) = (cached_state("a", "ours", 1), cached_state("a", "ours", 2));
    let (older, newer) = (
        cached_state("old", "theirs", 1),
        cached_state("new", "theirs", 3),
    );
    let same_name = cached_state("new", "another", 3);
    let text = formatdoc! {r#"
        #- here/gantrycd.hcl
        states {{
          external "x" {{
            path = "../*/.gantrycd/state/**/*.json"
          }}
        }}
        #- here/.gantrycd/state/a.json
        {ours}
        #- b/.gantrycd/state/a.json
        {copy_of_ours}
        #- c/.gantrycd/state/same.json
        {older}
        #- d/.gantrycd/state/same.json
        {newer}
        #- e/.gantrycd/state/same.json
        {same_name}
    "#};
    assert_eq!(
        stack_names(&text),
        ["a", "x:e/.gantrycd/state/same", "x:new"]
    );
}

/// Both buckets are also in the external state, but `ignored` isn't reported, because that state
/// records an ignore comment for it.
#[test]
fn duplicate_of_an_object_in_external_state_is_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        states {
          external "billing" {
            path = "elsewhere/.gantrycd/state/*.json"
          }
        }
        #- a/main.tf
        resource "aws_s3_bucket" "b" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `aws_s3_bucket.b` in stack `a` manages the same object as `aws_s3_bucket.theirs` in stack `billing:live`
        resource "aws_s3_bucket" "ignored" {}
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::x
        aws_s3_bucket.ignored arn=arn:aws:s3:::y
        #- elsewhere/.gantrycd/state/live.json
        {"version": 1, "name": "live", "resources": [
          {"address": "aws_s3_bucket.theirs", "provider": "registry.terraform.io/hashicorp/aws",
           "attributes": {"arn": "arn:aws:s3:::x"}},
          {"address": "aws_s3_bucket.ignored", "provider": "registry.terraform.io/hashicorp/aws",
           "no_identity": {"reason": "opted-out-by-comment", "detail": null},
           "attributes": {"arn": "arn:aws:s3:::y"}}
        ]}
    "#});
}

#[test]
fn only_directories_that_can_match_the_glob_are_visited() {
    let root = Path::new("/w/here");
    let external = |path: &str| ExternalBlock::new(root, "x", path).unwrap();
    let siblings = external("../*-infra/.gantrycd/state/**/*.json");
    // The search starts at `base`, the part of the path before the first wildcard.
    assert_eq!(siblings.base, Path::new("/w"));
    // Each case is a directory name, its depth below `base`, and whether it may contain a match.
    for (name, depth, expected) in [
        ("w", 0, true),
        ("net-infra", 1, true),
        ("other", 1, false),
        (".gantrycd", 2, true),
        ("src", 2, false),
        ("state", 3, true),
        ("anything", 4, true),
        ("anything", 9, true),
        // Even `**` skips directories that never hold state.
        (".git", 9, false),
    ] {
        assert_eq!(siblings.may_contain(name, depth), expected, "{name}");
    }
    // Without `**`, the search stays at the depth of the pattern.
    let flat = external("/shared/*.tfstate");
    assert_eq!(flat.base, Path::new("/shared"));
    assert!(flat.may_contain("a.tfstate", 1));
    assert!(!flat.may_contain("deep", 1) && !flat.may_contain("a.tfstate", 2));
    // A path without wildcards matches only itself.
    let one = external("../a/one.json");
    assert!(one.matches(Path::new("/w/a/one.json")));
    assert!(!one.matches(Path::new("/w/a/another.json")));
    // The alternatives in braces may have different depths.
    let grouped = external("../{a/b,c}/*.json");
    assert!(grouped.may_contain("a", 1) && grouped.may_contain("b", 2));
    assert!(grouped.matches(Path::new("/w/a/b/x.json")));
}
