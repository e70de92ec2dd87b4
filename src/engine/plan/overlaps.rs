//! Finds the points where a stack's resources can conflict with different resources in other
//! stacks, both now and after the next apply.
//!
//! ```hcl
//! # invoices
//! resource "aws_s3_bucket_notification" "invoices" { bucket = "acme-uploads" }
//!
//! # images
//! resource "aws_s3_bucket_notification" "images" { bucket = "acme-uploads" }
//! ```
//!
//! A bucket has only one notification configuration, so each apply overwrites the other stack's. We
//! call this a *slot*. Similarly, a *list* owns all children of an object, like a route table's
//! `route` blocks, and a *parent* contains other objects, like a DNS zone. Two resources are
//! compared if they have the same *key*, which is a hash of a few attributes (here, the bucket).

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
    /// Describes the attributes that make up an overlap's key, along with their values. The result
    /// may be empty.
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

    /// Whether a resource instance fills a slot, through which a second resource for the same
    /// object can be detected in another stack.
    pub fn has_slot(&self, row: RowId) -> bool {
        overlap_uses_of_row(&self.overlap_uses, row)
            .iter()
            .any(|used| used.role() == OverlapRole::Slot && !used.is_alternative_key())
    }
}
