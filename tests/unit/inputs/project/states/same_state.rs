use gantrycd_inputs::project::SameState;
use gantrycd_inputs::project::SameState::{Different, MayBeSame, Same};
use gantrycd_inputs::project::SameStateReason::*;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::{formatdoc, indoc};

const FULL: &str = indoc! {r#"
    backend "s3" {
      bucket = "states"
      key = "k"
    }"#};
const PARTIAL: &str = r#"backend "s3" {}"#;
const ROW: &str = "aws_s3_bucket.b arn=arn:aws:s3:::shop";

/// A stack that declares the bucket of [`ROW`].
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

fn state(path: &str, lineage: &str, rows: &str) -> String {
    format!("#- {path}.tfstate\n{}\n", state_json(lineage, rows))
}

/// Compares two stacks. They must have a duplicate exactly if their states are different.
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
fn an_address_and_a_lineage_prove_one_state() {
    let (a, b) = (stack("a", FULL), stack("b", FULL));
    let of_a = state("a/terraform", "l", ROW);
    check(&[&a, &b, &of_a], ["b", "a"], MayBeSame(Address));
    for (lineage, expected) in [("l", Same), ("other", Different)] {
        let of_b = state("b/terraform", lineage, ROW);
        check(&[&a, &b, &of_a, &of_b], ["b", "a"], expected);
    }
    let other_key = b.replace("\"k\"", "\"b\"");
    check(&[&a, &other_key, &of_a], ["b", "a"], Different);
}

#[test]
fn a_backend_that_init_may_complete_proves_less_than_an_address() {
    let gcs = r#"backend "gcs" { bucket = "states" }"#;
    let (a, b) = (stack("a", gcs), stack("b", gcs));
    check(&[&a, &b], ["b", "a"], Different);
    check(&[&a, &b.replace("states", "other")], ["b", "a"], Different);
    let (a, b) = (stack("a", PARTIAL), stack("b", PARTIAL));
    check(&[&a, &b], ["b", "a"], Different);
}

#[test]
fn a_state_without_configuration_may_be_a_download() {
    let (a, download) = (stack("a", PARTIAL), state("copy", "l", ROW));
    check(&[&a, &download], ["a", "copy"], MayBeSame(StateOnly));
    let own = state("a/terraform", "own", ROW);
    check(&[&a, &download, &own], ["a", "copy"], Different);
}

#[test]
fn the_default_workspace_may_be_unused() {
    let a = stack("a", PARTIAL);
    let prod = state("a/terraform.tfstate.d/prod/terraform", "prod", ROW);
    for (rows, expected) in [("", MayBeSame(DefaultWorkspace)), (ROW, Different)] {
        let default = state("a/terraform", "default", rows);
        check(&[&a, &prod, &default], ["a", "a@prod"], expected);
    }
}

#[test]
fn the_state_of_a_directory_may_belong_to_a_backend_file() {
    let (a, prod) = (stack("a", PARTIAL), "#- a/prod.tfbackend\nkey = \"p\"\n");
    let own = state("a/terraform", "l", ROW);
    check(&[&a, prod, &own], ["a@prod", "a"], MayBeSame(BackendFile));
    let dev = "#- a/dev.tfbackend\nkey = \"d\"\n";
    check(&[&a, prod, dev], ["a@prod", "a@dev"], Different);
}

#[test]
fn a_called_module_may_have_no_state_of_its_own() {
    let (a, caller) = (
        stack("a", r#"backend "s3" { key = "a" }"#),
        stack("caller", PARTIAL),
    );
    let caller = caller.split("resource").next().unwrap();
    let call = "module \"a\" { source = \"../a\" }\n";
    check(
        &[&a, caller, call],
        ["a", "caller"],
        MayBeSame(CalledModule),
    );
    let own = state("a/terraform", "l", ROW);
    check(&[&a, caller, call, &own], ["a", "caller"], Different);
}

#[test]
fn an_empty_backend_makes_no_stack_of_a_called_module() {
    let files = stack("a", PARTIAL) + &stack("caller", FULL);
    let call = "module \"a\" { source = \"../a\" }\n";
    let own = state("a/terraform", "l", ROW);
    for (more, is_stack) in [("", true), (call, false), (&format!("{call}{own}"), true)] {
        let snapshot = Fixture::new(&format!("{files}{more}")).snapshot();
        assert_eq!(snapshot.stack_id("a").is_some(), is_stack, "{more}");
    }
}
