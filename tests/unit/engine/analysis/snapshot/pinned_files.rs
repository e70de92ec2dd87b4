//! Tests that when a cached stack is planned on demand, `fileset` returns the same files as in its
//! original plan, even if the directory has changed since.

use std::fs;

use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::wait_until_cacheable;
use indoc::indoc;

#[test]
fn cached_stack_keeps_its_original_fileset_result_when_planned_later() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        terraform {
          backend "s3" {}
        }
        resource "aws_s3_bucket" "b" {
          for_each = fileset("names", "**")
          bucket   = basename(each.key)
        }
        #- a/names/team/first
    "#});
    wait_until_cacheable();
    let snapshot = fixture.cached_snapshot();
    let stack = snapshot.stacks.iter_lazy().next().unwrap();
    assert!(stack.if_planned().is_none());

    fs::remove_dir_all(fixture.path("a/names/team")).unwrap();
    fs::write(fixture.path("a/names/second"), "").unwrap();
    let rows = stack.force().rows.unpack_all().iter();
    let addresses = Vec::from_iter(rows.map(|row| row.address.to_string()));
    assert_eq!(addresses, [r#"aws_s3_bucket.b["team/first"]"#]);
    assert!(!stack.file_dependencies_unchanged());
}
