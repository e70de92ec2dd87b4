//! Tests for `related_rows`. Given a resource instance (a *row*), it lists the other instances that
//! manage, read or use the same cloud object, and says whether they do so until or only after the
//! next apply.

use gantrycd_claims::{RowRef, Timing};
use gantrycd_support::fixture::Fixture;
use gantrycd_views::report::related_rows;
use indoc::formatdoc;

#[test]
fn policy_deleted_in_one_stack_and_imported_in_another_lists_each_stack_as_related() {
    let arn = "arn:aws:iam::111122223333:policy/p";
    // `#- PATH` starts a file. The policy is in the state of `a`, but no longer in its empty
    // `main.tf`, and `b` is about to import it.
    let snapshot = Fixture::new(&formatdoc! {"
        #- a/main.tf
        #- a/terraform.tfstate
        aws_iam_policy.p arn={arn}
        #- b/main.tf
        import {{
          to = aws_iam_policy.p
          id = {arn:?}
        }}
    "})
    .snapshot();
    // Returns the stack and timing of each instance that is related to this stack's policy, which
    // is its only row.
    let related = |stack| {
        let only_resource = RowRef {
            stack,
            row: 0.into(),
        };
        let rows = related_rows(&snapshot, &[only_resource]);
        Vec::from_iter(
            rows.iter()
                .map(|related| (related.end.stack(), related.timing)),
        )
    };
    let [a, b] = ["a", "b"].map(|name| snapshot.stack_id(name).unwrap());
    // `b` manages the policy only after the next apply, and `a` only until then.
    assert_eq!(related(a), [(b, Timing::AfterApply)]);
    assert_eq!(related(b), [(a, Timing::UntilApply)]);
}
