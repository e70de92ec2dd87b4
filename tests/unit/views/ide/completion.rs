//! Tests for completing gantrycd's tags and comments. In a fixture, `#- PATH` starts a file, and
//! `$0` marks the cursor.

mod allow_comment;
mod ignore_comment;
mod tags;

use gantrycd_support::fixture::Fixture;
use indoc::indoc;

#[test]
fn tag_keys_are_completed_in_a_shared_tf_file_only_once_a_stack_symlinks_to_it() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "v" {
          tags = local.tags
        }
        #- shared/tags.tf
        locals {
          tags = { gan$0 }
        }
    "#});
    let (shared, offset) = fixture.cursor();
    let count = || gantrycd_views::ide::completion(&fixture.snapshot(), &shared, offset).len();
    // No stack includes the shared file yet, so nothing shows that this map holds tags.
    assert_eq!(count(), 0);
    std::os::unix::fs::symlink(&shared, fixture.path("a/tags.tf")).unwrap();
    // Now the keys of gantrycd's two tags, realm and ID, are offered.
    assert_eq!(count(), 2);
}
