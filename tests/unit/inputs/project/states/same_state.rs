//! Tests for deciding whether two stacks use the same state. The answer is `Same`, `Different`, or
//! `MayBeSame` with a reason. Both stacks manage the same bucket, which is only reported as a
//! duplicate if their states are `Different`.
//!
//! In a fixture, `#- path` starts a file. The stack `a@prod` is directory `a` with the Terraform
//! workspace or backend file `prod`. A *lineage* is the ID that all versions of one state share.

use gantrycd_inputs::project::SameState;
use gantrycd_inputs::project::SameState::{Different, MayBeSame, Same};
use gantrycd_inputs::project::SameStateReason::*;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::{formatdoc, indoc};

/// A backend that specifies the state's address: its bucket and key.
const FULL_BACKEND: &str = indoc! {r#"
    backend "s3" {
      bucket = "states"
      key = "k"
    }"#};
/// A backend that leaves the state's location to `terraform init -backend-config`.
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

/// Returns the fixture text for the state file at `path`, with one resource instance for each line
/// of `instances`.
fn state(path: &str, lineage: &str, instances: &str) -> String {
    format!("#- {path}\n{}\n", state_json(lineage, instances))
}

/// Builds a workspace from `files`, and compares the first named stack's state with the second's.
/// The order matters, because some reasons only hold in one direction. Also checks that a duplicate
/// is reported if and only if the states are different.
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
    let state_of_a = state("a/terraform.tfstate", "l", BUCKET);
    // Without the state of `b`, only the addresses can be compared.
    check(&[&a, &b, &state_of_a], ["b", "a"], MayBeSame(Address));
    // Once both states are available, their lineages decide.
    for (lineage, expected) in [("l", Same), ("other", Different)] {
        let state_of_b = state("b/terraform.tfstate", lineage, BUCKET);
        check(&[&a, &b, &state_of_a, &state_of_b], ["b", "a"], expected);
    }
    // With the key `b` instead of `k`, the addresses differ.
    let other_key = b.replace("\"k\"", "\"b\"");
    check(&[&a, &other_key, &state_of_a], ["b", "a"], Different);
}

/// `terraform init -backend-config` can give each stack a different location.
#[test]
fn identical_partial_backends_do_not_imply_the_same_state() {
    // This backend is partial too, since it sets no `prefix`.
    let gcs = r#"backend "gcs" { bucket = "states" }"#;
    let (a, b) = (stack("a", gcs), stack("b", gcs));
    check(&[&a, &b], ["b", "a"], Different);
    // The result is the same as if `b` used another bucket.
    check(&[&a, &b.replace("states", "other")], ["b", "a"], Different);
    let (a, b) = (stack("a", PARTIAL_BACKEND), stack("b", PARTIAL_BACKEND));
    check(&[&a, &b], ["b", "a"], Different);
}

/// `copy.tfstate` has no configuration next to it, so it is a stack of its own, named `copy`. It
/// may just be a download of `a`'s remote state.
#[test]
fn state_file_without_configuration_is_not_a_duplicate_of_a_stack_whose_state_is_missing() {
    let (a, download) = (
        stack("a", PARTIAL_BACKEND),
        state("copy.tfstate", "l", BUCKET),
    );
    check(&[&a, &download], ["a", "copy"], MayBeSame(StateOnly));
    // Once `a` has a state with another lineage, the file can no longer be a copy of it.
    let own_state = state("a/terraform.tfstate", "own", BUCKET);
    check(&[&a, &download, &own_state], ["a", "copy"], Different);
}

#[test]
fn empty_default_workspace_is_not_a_duplicate_of_a_named_workspace() {
    let a = stack("a", PARTIAL_BACKEND);
    let prod = state(
        "a/terraform.tfstate.d/prod/terraform.tfstate",
        "prod",
        BUCKET,
    );
    // The `default` workspace may be unused, unless its state contains the bucket too.
    for (instances, expected) in [("", MayBeSame(DefaultWorkspace)), (BUCKET, Different)] {
        let default = state("a/terraform.tfstate", "default", instances);
        check(&[&a, &prod, &default], ["a", "a@prod"], expected);
    }
}

#[test]
fn stack_defined_by_a_tfbackend_file_is_not_a_duplicate_of_the_state_in_its_directory() {
    let a = stack("a", PARTIAL_BACKEND);
    let prod = "#- a/prod.tfbackend\nkey = \"p\"\n";
    let own_state = state("a/terraform.tfstate", "l", BUCKET);
    check(
        &[&a, prod, &own_state],
        ["a@prod", "a"],
        MayBeSame(BackendFile),
    );
    // Two backend files with different keys select different states.
    let dev = "#- a/dev.tfbackend\nkey = \"d\"\n";
    check(&[&a, prod, dev], ["a@prod", "a@dev"], Different);
}

/// Terraform ignores the backend of a child module, so `a` may never be applied on its own.
#[test]
fn called_module_with_a_backend_but_no_state_is_not_a_duplicate_of_its_caller() {
    let (a, caller) = (
        stack("a", r#"backend "s3" { key = "a" }"#),
        stack("caller", PARTIAL_BACKEND),
    );
    // Cut `caller/main.tf` off before its own bucket resource. `call` is appended instead, so that
    // the caller only manages the bucket in the module.
    let caller = caller.split("resource").next().unwrap();
    let call = "module \"a\" { source = \"../a\" }\n";
    check(
        &[&a, caller, call],
        ["a", "caller"],
        MayBeSame(CalledModule),
    );
    let own = state("a/terraform.tfstate", "l", BUCKET);
    // A state shows that `a` is also applied on its own.
    check(&[&a, caller, call, &own], ["a", "caller"], Different);
}

#[test]
fn called_module_with_an_empty_backend_is_a_stack_only_if_it_has_state() {
    let files = stack("a", PARTIAL_BACKEND) + &stack("caller", FULL_BACKEND);
    let call = "module \"a\" { source = \"../a\" }\n";
    let own = state("a/terraform.tfstate", "l", BUCKET);
    // `a` is a stack at first, stops being one when `caller/main.tf` calls it, and becomes one
    // again when it has state.
    for (appended, is_stack) in [("", true), (call, false), (&format!("{call}{own}"), true)] {
        let snapshot = Fixture::new(&format!("{files}{appended}")).snapshot();
        assert_eq!(snapshot.stack_id("a").is_some(), is_stack, "{appended}");
    }
}
