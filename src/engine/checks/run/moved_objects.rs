//! Gives the help of an unfinished move to the other findings about its objects.
//!
//! ```hcl
//! # orders: the user has cut this block from shop, whose next apply destroys the table.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//!
//! # reports
//! data "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The reader only suffers because the move destroys the table. So the user must finish the move,
//! and not undo it.

use crate::model::{Finding, codes};

/// Whether the harm of a finding ends once the move of `unfinished` is finished.
pub(crate) fn ends_with_move(finding: &Finding, unfinished: &Finding) -> bool {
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
        if let Some(unfinished) = moves.iter().find(|it| ends_with_move(finding, it)) {
            finding.text.help.clone_from(&unfinished.text.help);
            finding.remedy.clone_from(&unfinished.remedy);
        }
    }
}
