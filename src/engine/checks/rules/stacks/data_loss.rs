//! The next apply destroys an object that holds data.
//!
//! This check needs no second stack. It also reports encryption keys, and other lasting losses,
//! such as the messages of a queue. A deletion is often intended, so raise the
//! [severity](../reference/settings.md#checks) if it should fail `check`. For a block that you cut
//! from one stack, [finish the move](../guide/move-a-resource.md).
//!
//! There is no finding if the destruction is uncertain.
//!
//! # Example
//!
//! ```hcl
//! #- live/shop/main.tf
//! resource "aws_dynamodb_table" "orders" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ data-loss: replaces a table, which loses its data
//!   name = "shop-orders"
//! }
//! #- live/shop/terraform.tfstate
//! aws_dynamodb_table.orders arn=arn:aws:dynamodb:eu-west-1:111122223333:table/orders .name=orders
//! ```
//!
//! # Fixed
//!
//! The table keeps its name.
//!
//! ```hcl
//! #- live/shop/main.tf
//! resource "aws_dynamodb_table" "orders" {
//!   name = "orders"
//! }
//! ```

use rayon::prelude::*;

use crate::base::text::with_article;
use crate::engine::analysis::{Snapshot, find_data_losses};
use crate::engine::checks::finding::Audience;
use crate::engine::checks::fixes::keep_fix::{describe_loss_remedy, keep_fix};
use crate::engine::checks::fixes::restore_fix::restore_fix;
use crate::engine::checks::{Check, CheckScope, Finding, Fix, Severity};
use crate::engine::claims::RowRef;
use crate::engine::plan::{Action, object_noun};
use crate::identity::ResourceType;

use super::harm_wording::describe_change;

pub(crate) const CHECK: Check = Check {
    code: "data-loss",
    page: include_str!("../../../../../docs/checks/data-loss.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let rows = find_data_losses(snapshot).into_par_iter();
    rows.filter_map(|row| finding(snapshot, row)).collect()
}

fn finding(snapshot: &Snapshot, row: RowRef) -> Option<Finding> {
    let resource_type = &snapshot.address(row).resource_type;
    let (known, noun) = (
        ResourceType::find(resource_type),
        object_noun(resource_type),
    );
    let is_replaced = snapshot.row(row).change.action == Action::Replace;
    let verb = if is_replaced { "replaces" } else { "destroys" };
    let (result, note) = if known.is_key {
        (
            "which may encrypt data".to_owned(),
            format!("data that the {noun} encrypts can no longer be read"),
        )
    } else {
        let content = known.loses.unwrap_or("its data");
        (
            format!("which loses {content}"),
            format!("the {noun} loses {content} for good"),
        )
    };
    let help = if is_replaced && known.holds_data {
        format!("undo the edit, or add a second {noun} and copy the data to it first")
    } else if is_replaced {
        format!("undo the edit, or add a second {noun} beside this one")
    } else {
        format!(
            "if you still need the {noun}, {}",
            describe_loss_remedy(snapshot, row)
        )
    };
    let location = snapshot
        .change_location(row)
        .or_else(|| snapshot.state_location(row))?;
    let mut finding = CHECK
        .finding(
            location,
            format!("The next apply {verb} {}, {result}", with_article(noun)),
        )
        .with_label(describe_change(snapshot, row))
        .with_notes_for(Audience::Stories, [note])
        .with_help(help)
        .with_row(snapshot, row)
        .with_changing_row(row);
    finding.further_sources = vec![row.stack];
    Some(finding)
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let row = finding.parties.first().and_then(|party| party.row());
    let keep = row.and_then(|row| keep_fix(snapshot, row).or_else(|| restore_fix(snapshot, row)));
    Vec::from_iter(keep)
}

impl Finding {
    pub(in crate::engine::checks) fn is_data_loss(&self) -> bool {
        self.code == CHECK.code
    }
}
