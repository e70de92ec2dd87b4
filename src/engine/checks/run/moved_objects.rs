//! Copies the advice from an `unfinished-move` finding to the other findings that the same move
//! causes.
//!
//! ```hcl
//! # orders: the user moved this block here from `shop`, whose next apply destroys the table.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//!
//! # reports
//! data "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The data source only breaks because the move destroys the table, so its finding should tell the
//! user to finish the move instead of undoing it.

use crate::model::{Finding, codes};

/// Whether finishing the move that `unfinished` reports would also resolve `finding`.
pub(crate) fn is_resolved_by_move(finding: &Finding, unfinished: &Finding) -> bool {
    let Some(conflict) = &finding.conflict else {
        return false;
    };
    [codes::BREAKS_READER, codes::DESTROYS_PARENT].contains(&finding.code)
        && conflict
            .causing_row()
            .is_some_and(|row| unfinished.causes.moved_rows.contains(&row))
}

pub(super) fn share_help_of_moves(findings: &mut [Finding]) {
    let (moves, others): (Vec<_>, Vec<_>) = findings
        .iter_mut()
        .partition(|finding| !finding.causes.moved_rows.is_empty());
    for finding in others {
        if let Some(unfinished) = moves.iter().find(|it| is_resolved_by_move(finding, it)) {
            finding.text.help.clone_from(&unfinished.text.help);
            finding.remedy.clone_from(&unfinished.remedy);
        }
    }
}
