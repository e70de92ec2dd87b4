//! A stack that is loaded from the cache is only *planned* (evaluated by gantrycd-ls) once its
//! resources are needed. Tests that `fileset` then returns the same files as when the stack was
//! cached, even if the directory has changed since.
//!
//! In a fixture, `#- path` starts a file.

use std::fs;

use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::wait_until_cacheable;
use indoc::indoc;

#[test]
fn fileset_in_a_cached_stack_returns_the_files_that_existed_when_it_was_cached() {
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
    // Files that were written moments ago aren't cached.
    wait_until_cacheable();
    let snapshot = fixture.cached_snapshot();
    let stack = snapshot.stacks.iter_lazy().next().unwrap();
    assert!(
        stack.if_planned().is_none(),
        "the stack should come from the cache"
    );

    fs::remove_dir_all(fixture.path("a/names/team")).unwrap();
    fs::write(fixture.path("a/names/second"), "").unwrap();
    // `force` plans the stack, which still sees the deleted file and not the new one.
    let instances = stack.force().rows.unpack_all().iter();
    let addresses = Vec::from_iter(instances.map(|it| it.address.to_string()));
    assert_eq!(addresses, [r#"aws_s3_bucket.b["team/first"]"#]);
    // The change is detected nonetheless, so that the stack can be analyzed again.
    assert!(!stack.file_dependencies_unchanged());
}
