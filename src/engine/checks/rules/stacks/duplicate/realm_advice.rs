//! Chooses the advice for a duplicate that may really be separate objects with the same ID, for
//! example on two emulators.
//!
//! ```hcl
//! # Two stacks contain this code, and each runs against its own LocalStack.
//! provider "aws" {
//!   endpoints { sqs = "http://localhost:4566" }
//! }
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! We suggest a realm (a tag that keeps equal IDs apart), or an ignore comment if the resource type
//! doesn't support tags. This replaces the usual advice to add a `removed` block, which would leave
//! one of the two objects unmanaged.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_claims::{Duplicate, RowRef};

use crate::fixes::download_calls::is_downloaded;
use crate::fixes::tag_reach::{
    find_missed_declaration, find_separating_declaration, quote_declaration,
};
use crate::model::steps::Add;
use crate::model::{Finding, FixData};

pub(super) struct RealmAdvice {
    /// Why the resources may be separate objects despite having the same identity.
    reason: String,
    pub(super) step: Add,
    /// Whether an ignore comment is needed, because the user separated the stacks with tags that
    /// this resource type doesn't support.
    pub(super) needs_comment: bool,
}

impl RealmAdvice {
    /// Finds the advice for a duplicate. Returns `None` if neither a tag nor an emulator suggests
    /// that the objects are separate.
    pub(super) fn find(snapshot: &Snapshot, group: &Duplicate, rows: &[RowRef]) -> Option<Self> {
        if let Some((row, declaration)) = find_separating_declaration(snapshot, rows) {
            return Some(Self::for_untaggable_type(snapshot, row, &declaration));
        }
        let stack = rows
            .iter()
            .find(|row| snapshot.stack(**row).uses_emulator)?
            .stack;
        let declarations: BTreeSet<_> = rows
            .iter()
            .map(|row| find_missed_declaration(snapshot, *row))
            .collect();
        // Compare realms rather than endpoints: `localhost` is a different emulator on each
        // machine, and one emulator can have several addresses.
        let has_one_realm =
            group.key.realm.is_some() || declarations.len() == 1 && !declarations.contains(&None);
        (group.claimants().across_stacks && !has_one_realm).then(|| Self {
            reason: format!(
                "{stack} uses an emulator, so these may be separate objects with the same ID"
            ),
            step: Add::Realms,
            needs_comment: false,
        })
    }

    fn for_untaggable_type(snapshot: &Snapshot, row: RowRef, declaration: &str) -> Self {
        let stack = row.stack;
        let resource_type = &snapshot.address(row).resource_type;
        let is_emulated = snapshot.stack(row).uses_emulator;
        let declaration = quote_declaration(declaration);
        let subject = if is_emulated {
            format!("{stack} uses an emulator, but its {declaration}")
        } else {
            format!("the {declaration} in {stack}")
        };
        Self {
            reason: format!(
                "{subject} does not reach {}, so the resources get the same identity",
                quote(resource_type)
            ),
            step: Add::IgnoreComment {
                is_emulated,
                is_at_call: is_downloaded(snapshot, row),
            },
            needs_comment: true,
        }
    }

    pub(super) fn add_to(&self, mut finding: Finding) -> Finding {
        if self.needs_comment {
            finding.fix_data = FixData::UnreachedTag;
        }
        finding.with_note(&self.reason).with_step(self.step.clone())
    }
}
