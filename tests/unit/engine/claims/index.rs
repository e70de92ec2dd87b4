//! Tests for `ClaimIndex`, which records the objects that each stack manages or reads, and finds
//! the duplicates and dependencies between stacks.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_claims::{ClaimIndex, Harm, broken_readers, readers_of, update_index};
use gantrycd_inputs::project::StackId;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// Stacks `b` and `c` both have the bucket `logs` in their state, and `d` reads it. The
/// configuration of `b` no longer declares the bucket, so its next apply destroys it.
const WORKSPACE: &str = indoc! {r#"
    #- b/main.tf
    terraform {
      backend "s3" { secret_key = "hunter2" }
    }
    #- b/terraform.tfstate
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- c/terraform.tfstate
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- d/main.tf
    data "aws_s3_bucket" "x" { bucket = "logs" }
    #- d/terraform.tfstate
    data.aws_s3_bucket.x arn=arn:aws:s3:::logs
"#};

/// `facts` returns a stack's entries in the index. They are cached, so they must not contain
/// secrets such as the backend's `secret_key`.
#[test]
fn index_rebuilt_from_serialized_entries_finds_the_same_conflicts() {
    let snapshot = Fixture::new(WORKSPACE).snapshot();
    let mut index = ClaimIndex::default();
    for stack in snapshot.stacks.plan_all().rev() {
        let stored = postcard::to_vec(snapshot.claims.facts(stack.id)).unwrap();
        assert!(!String::from_utf8_lossy(&stored).contains("hunter2"));
        update_index(
            &mut index,
            vec![(stack.id, Some(postcard::from_bytes(&stored).unwrap()))],
        );
    }
    assert_eq!(index.duplicates, snapshot.claims.duplicates);
    assert!(index.dependencies().eq(snapshot.dependencies()));

    // The rebuilt index shows that `b` destroys the bucket, which breaks `d`.
    let (bucket, duplicate) = index.duplicates.get_min().unwrap();
    assert_eq!(duplicate.harm(), Some(Harm::Destroys));
    // `owner` is the bucket's resource in `b`, and `row` is its position within that stack.
    let owner = index.managers_of(bucket)[0].row();
    let readers = readers_of(&index, index.facts(owner.stack), owner.row, bucket);
    let conflict = broken_readers(&index, owner, &readers).unwrap();
    assert_eq!(conflict.consumer_stacks()[0].name(), "d");

    // Once `b` is removed from the index, only the dependency of `d` on `c` remains.
    update_index(&mut index, vec![(StackId::new("b"), None)]);
    assert!(index.duplicates.is_empty() && index.removed_objects.is_empty());
    assert_eq!(index.dependencies().count(), 1);
}

#[test]
fn adding_an_unrelated_stack_or_comment_does_not_recompute_duplicates() {
    let fixture = Fixture::new(WORKSPACE);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (before, _) = analyzer.update(&mut workspace);
    let backend = Source::new(indoc! {r#"
        terraform {
          backend "s3" {}
        }
    "#});
    workspace.open_document(&fixture.path("a/main.tf"), backend);
    workspace.open_document(&fixture.path("b/notes.tf"), Source::new("# a comment\n"));
    let (after, diff) = analyzer.update(&mut workspace);
    // The new stack `a` was noticed, yet both snapshots share the same map of duplicates.
    assert!(diff.stack_list_changed);
    assert!(before.claims.duplicates.ptr_eq(&after.claims.duplicates));
}
