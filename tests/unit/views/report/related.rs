//! Tests for `related_rows`, which finds the resource instances in other stacks that are connected
//! to the same object, and says when each connection exists.

use gantrycd_claims::{RowRef, Timing};
use gantrycd_support::fixture::Fixture;
use gantrycd_views::report::related_rows;
use indoc::formatdoc;

#[test]
fn a_deleted_resource_and_its_import_are_related() {
    let arn = "arn:aws:iam::111122223333:policy/p";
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
        let rows = related_rows(
            &snapshot,
            &[RowRef {
                stack,
                row: 0.into(),
            }],
        );
        Vec::from_iter(
            rows.iter()
                .map(|related| (related.end.stack(), related.timing)),
        )
    };
    let [a, b] = [0, 1].map(|at| snapshot.stacks.plan_at(at).id);
    assert_eq!(related(a), [(b, Timing::AfterApply)]);
    assert_eq!(related(b), [(a, Timing::UntilApply)]);
}
