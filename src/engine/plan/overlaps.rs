//! Finds the slots, lists and parents that the resources of a stack use, now and after the next apply.

mod configuration;
mod realms;
mod row_uses;
mod values;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::identity::IdentityRegistry;
use crate::identity::overlap::{
    ListEntry, OverlapEffect, OverlapKey, OverlapRole, OverlapRule, RuleId,
};
use crate::inputs::project::RowId;
use crate::inputs::published::PublishedOverlap;

use super::{Action, Stack};

pub(super) use configuration::StackConfiguration;
pub(super) use row_uses::{OverlapFinder, OverlapRow, PlannedChange};

/// One row has a role in one slot, list or parent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct OverlapUse {
    pub row: RowId,
    pub key: OverlapKey,
    pub rule: RuleId,
    /// The action on this use. A row whose key changes destroys one use and creates another.
    pub action: Action,
    /// The effect of the rule, after the arguments that change it.
    pub effect: OverlapEffect,
    pub details: Option<Arc<UseDetails>>,
}

/// The parts of a use that most uses lack.
#[derive(PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct UseDetails {
    /// The entries of a list, or those that a child stands for.
    entries: Box<[ListEntry]>,
    /// The words for the key of a new use. Those of a recorded use follow from its row.
    description: Box<str>,
}

impl OverlapUse {
    /// A use from the organization index, which stays. `None` if this release lacks its rule.
    pub(crate) fn from_published(row: RowId, published: &PublishedOverlap) -> Option<Self> {
        let details = (!published.entries.is_empty()).then(|| UseDetails {
            entries: published.entries[..].into(),
            description: Box::default(),
        });
        Some(Self {
            row,
            key: published.key,
            rule: RuleId::from_stable_id(published.rule)?,
            action: Action::Keep,
            effect: published.effect,
            details: details.map(Arc::new),
        })
    }

    pub(crate) fn rule(&self) -> &'static OverlapRule {
        self.rule.rule()
    }

    pub(crate) fn role(&self) -> OverlapRole {
        self.rule().role
    }

    pub(crate) fn entries(&self) -> &[ListEntry] {
        self.details
            .as_ref()
            .map_or(&[], |details| &details.entries)
    }

    /// Whether the use starts with the next apply.
    pub(crate) fn is_new(&self) -> bool {
        matches!(self.action, Action::Create | Action::Import)
    }

    /// Whether the stack has the use after its next apply, as far as is known.
    pub(crate) fn stays(&self) -> bool {
        !matches!(self.action, Action::Destroy | Action::Forget)
    }
}

/// The uses of a stack without configuration.
pub(super) fn find_recorded_uses(stack: &Stack, registry: &IdentityRegistry) -> Vec<OverlapUse> {
    let (mut finder, mut uses) = (OverlapFinder::new(stack, registry, None), Vec::new());
    for ((position, record), resolved) in stack.records_enumerated().zip(&stack.rows) {
        let row = OverlapRow {
            position,
            address: &record.row.address,
            resolved,
            record: Some(record),
            change: None,
        };
        finder.add_uses(&row, &mut uses);
    }
    uses
}

/// The uses of one row in a list that is sorted by row.
pub(crate) fn overlap_uses_of_row(uses: &[OverlapUse], row: RowId) -> &[OverlapUse] {
    let rest = &uses[uses.partition_point(|used| used.row < row)..];
    &rest[..rest.partition_point(|used| used.row == row)]
}

impl Stack {
    /// The attributes that make the key of a use, with their values. It can be empty.
    pub(crate) fn describe_overlap_use(&self, used: &OverlapUse) -> String {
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
    pub(crate) fn has_slot(&self, row: RowId) -> bool {
        let mut uses = overlap_uses_of_row(&self.overlap_uses, row).iter();
        uses.any(|used| used.role() == OverlapRole::Slot)
    }
}
