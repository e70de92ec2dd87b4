//! Which slots, lists and parents do the resources of a stack use, now and after the next apply?
//!
//! ```hcl
//! # invoices
//! resource "aws_s3_bucket_notification" "invoices" { bucket = "acme-uploads" }
//!
//! # images
//! resource "aws_s3_bucket_notification" "images" { bucket = "acme-uploads" }
//! ```
//!
//! A bucket has only one such setting, so each apply overwrites that of the other stack. This is a
//! *slot*. A *list* owns all children of an object, as the `route` blocks of a route table do. A
//! *parent* contains other objects, as a DNS zone does. Two resources are compared if they have the
//! same *key*: a hash of a few attributes, here of the bucket.

mod configuration;
mod new_names;
mod realms;
mod recorded_names;
mod row_uses;
mod values;

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_inputs::project::RowId;

use super::model::{OverlapUse, Stack, overlap_uses_of_row};

pub(super) use configuration::StackConfiguration;
pub(super) use recorded_names::KeyNames;
pub(super) use row_uses::{OverlapFinder, OverlapRow, PlannedChange};

impl Stack {
    /// The attributes that make the key of a use, with their values. It can be empty.
    pub fn describe_overlap_use(&self, used: &OverlapUse) -> String {
        let row = used.row;
        match (self.record(row), &used.details) {
            (Some(record), _) if !used.is_new() => {
                let claim = self.rows[row].recorded_claim();
                used.rule()
                    .describe(&|input| values::recorded(&record.row, claim, input))
            }
            (_, Some(details)) => details.description.to_string(),
            (_, None) => String::new(),
        }
    }

    /// Whether a slot lets other stacks find a second resource for the object of a row.
    pub fn has_slot(&self, row: RowId) -> bool {
        overlap_uses_of_row(&self.overlap_uses, row)
            .iter()
            .any(|used| used.role() == OverlapRole::Slot && !used.is_further_key())
    }
}
