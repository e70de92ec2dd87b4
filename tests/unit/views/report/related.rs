//! Tests for `related_rows`, which finds the resource instances in other stacks that are connected
//! to the same object, and says when each connection exists.

use gantrycd_claims::{RowRef, Timing};
use gantrycd_support::fixture::Fixture;
use gantrycd_views::report::related_rows;
use indoc::formatdoc;

#[test]
fn resource_deleted_in_one_stack_is_related_to_its_import_in_another() {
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
    // Lists the stack and timing of everything related to a stack's only resource.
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
