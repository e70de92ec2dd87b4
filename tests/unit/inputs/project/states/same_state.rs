//! Tests for deciding whether two stacks use the same state. Both stacks in each test manage the
//! same bucket, which is only a duplicate if their states are known to be different.

use gantrycd_inputs::project::SameState;
use gantrycd_inputs::project::SameState::{Different, MayBeSame, Same};
use gantrycd_inputs::project::SameStateReason::*;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::{formatdoc, indoc};

const FULL_BACKEND: &str = indoc! {r#"
    backend "s3" {
      bucket = "states"
      key = "k"
    }"#};
const PARTIAL_BACKEND: &str = r#"backend "s3" {}"#;
/// The bucket's line in a fixture's state file.
const BUCKET: &str = "aws_s3_bucket.b arn=arn:aws:s3:::shop";

/// Returns the fixture text for a stack that declares the bucket.
fn stack(directory: &str, backend: &str) -> String {
    let bucket = r#"resource "aws_s3_bucket" "b" { bucket = "shop" }"#;
    formatdoc! {"
        #- {directory}/main.tf
        terraform {{
          {backend}
        }}
        {bucket}
    "}
}

/// Returns the fixture text for the state file `PATH.tfstate`, with the resource instances in
/// `rows`.
fn state(path: &str, lineage: &str, rows: &str) -> String {
    format!("#- {path}.tfstate\n{}\n", state_json(lineage, rows))
}

/// Compares the states of the two named stacks, and checks that a duplicate is reported exactly if
/// they are different.
#[track_caller]
fn check(files: &[&str], names: [&str; 2], expected: SameState) {
    let fixture = Fixture::new(&files.concat());
    let snapshot = fixture.snapshot();
    let ids = names.map(|name| snapshot.stack_id(name).expect(name));
    let [own, other] = ids.map(|id| &snapshot.claims.facts(id).state);
    assert_eq!(own.compare(other), expected);
    assert_eq!(snapshot.duplicate_count() > 0, expected == Different);
}

#[test]
fn same_backend_address_and_lineage_mean_the_same_state() {
    let (a, b) = (stack("a", FULL_BACKEND), stack("b", FULL_BACKEND));
    let of_a = state("a/terraform", "l", BUCKET);
    check(&[&a, &b, &of_a], ["b", "a"], MayBeSame(Address));
    for (lineage, expected) in [("l", Same), ("other", Different)] {
        let of_b = state("b/terraform", lineage, BUCKET);
        check(&[&a, &b, &of_a, &of_b], ["b", "a"], expected);
    }
    let other_key = b.replace("\"k\"", "\"b\"");
    check(&[&a, &other_key, &of_a], ["b", "a"], Different);
}

/// `init -backend-config` can give each stack a different location.
#[test]
fn identical_partial_backends_do_not_imply_the_same_state() {
    let gcs = r#"backend "gcs" { bucket = "states" }"#;
    let (a, b) = (stack("a", gcs), stack("b", gcs));
    check(&[&a, &b], ["b", "a"], Different);
    check(&[&a, &b.replace("states", "other")], ["b", "a"], Different);
    let (a, b) = (stack("a", PARTIAL_BACKEND), stack("b", PARTIAL_BACKEND));
    check(&[&a, &b], ["b", "a"], Different);
}

#[test]
fn standalone_state_file_may_be_a_copy_of_the_state_of_an_unfetched_stack() {
    let (a, download) = (stack("a", PARTIAL_BACKEND), state("copy", "l", BUCKET));
    check(&[&a, &download], ["a", "copy"], MayBeSame(StateOnly));
    let own = state("a/terraform", "own", BUCKET);
    check(&[&a, &download, &own], ["a", "copy"], Different);
}

#[test]
fn empty_default_workspace_is_not_a_duplicate_of_a_named_workspace() {
    let a = stack("a", PARTIAL_BACKEND);
    let prod = state("a/terraform.tfstate.d/prod/terraform", "prod", BUCKET);
    for (rows, expected) in [("", MayBeSame(DefaultWorkspace)), (BUCKET, Different)] {
        let default = state("a/terraform", "default", rows);
        check(&[&a, &prod, &default], ["a", "a@prod"], expected);
    }
}

#[test]
fn the_state_of_a_directory_may_belong_to_a_backend_file() {
    let (a, prod) = (
        stack("a", PARTIAL_BACKEND),
        "#- a/prod.tfbackend\nkey = \"p\"\n",
    );
    let own = state("a/terraform", "l", BUCKET);
    check(&[&a, prod, &own], ["a@prod", "a"], MayBeSame(BackendFile));
    let dev = "#- a/dev.tfbackend\nkey = \"d\"\n";
    check(&[&a, prod, dev], ["a@prod", "a@dev"], Different);
}

#[test]
fn called_module_with_a_backend_but_no_state_is_not_a_duplicate_of_its_caller() {
    let (a, caller) = (
        stack("a", r#"backend "s3" { key = "a" }"#),
        stack("caller", PARTIAL_BACKEND),
    );
    // Drop the caller's own bucket, so that it only manages the one in the module.
    let caller = caller.split("resource").next().unwrap();
    let call = "module \"a\" { source = \"../a\" }\n";
    check(
        &[&a, caller, call],
        ["a", "caller"],
        MayBeSame(CalledModule),
    );
    let own = state("a/terraform", "l", BUCKET);
    check(&[&a, caller, call, &own], ["a", "caller"], Different);
}

#[test]
fn called_module_with_an_empty_backend_is_a_stack_only_if_it_has_state() {
    let files = stack("a", PARTIAL_BACKEND) + &stack("caller", FULL_BACKEND);
    let call = "module \"a\" { source = \"../a\" }\n";
    let own = state("a/terraform", "l", BUCKET);
    for (more, is_stack) in [("", true), (call, false), (&format!("{call}{own}"), true)] {
        let snapshot = Fixture::new(&format!("{files}{more}")).snapshot();
        assert_eq!(snapshot.stack_id("a").is_some(), is_stack, "{more}");
    }
}
