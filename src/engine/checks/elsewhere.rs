//! Completes a finding that names resources of other repositories.

use std::time::{Duration, SystemTime};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{ClaimIndex, DuplicateGroup, RowRef};
use crate::inputs::published::IndexRow;

use super::{Finding, Severity, format_age};

/// More resources of other repositories than these get no note of their own.
const MAX_NOTES: usize = 3;

/// The origin of a problem between two repositories. It decides the severity.
#[derive(Clone, Copy)]
pub(super) enum ProblemOrigin {
    /// The states have it already. Another repository's pipeline must not fail this one.
    Recorded,
    /// The next plan or apply of this configuration has it.
    Planned,
}

impl ProblemOrigin {
    pub(super) fn planned_if(is_planned: bool) -> Self {
        if is_planned {
            Self::Planned
        } else {
            Self::Recorded
        }
    }
}

impl Finding {
    /// Adds those of `rows` that are in other repositories. If there are any, the finding rests on
    /// what others have published, so it is no error.
    pub(super) fn with_rows_elsewhere(
        mut self,
        snapshot: &Snapshot,
        rows: impl IntoIterator<Item = RowRef>,
        origin: ProblemOrigin,
    ) -> Self {
        let rows = rows.into_iter();
        self.elsewhere = rows
            .filter_map(|row| snapshot.row_elsewhere(row).cloned())
            .collect();
        if self.elsewhere.is_empty() {
            return self;
        }
        self.source_stacks.retain(|stack| !stack.is_elsewhere());
        self.severity = self.severity.min(match origin {
            ProblemOrigin::Recorded => Severity::Information,
            ProblemOrigin::Planned => Severity::Warning,
        });
        let notes = self.elsewhere.iter().take(MAX_NOTES);
        self.notes.extend(notes.map(|row| describe_source(row)));
        let outdated = snapshot.index_outdated_by();
        self.with_notes(
            outdated.map(|age| format!("the index does not answer; its last answer is {age} old")),
        )
    }

    /// The link to the first resource of another repository that has one.
    pub(crate) fn link_elsewhere(&self) -> Option<String> {
        self.elsewhere.iter().find_map(|row| row.url())
    }

    /// The index that the finding comes from.
    pub(super) fn claim_index<'a>(&self, snapshot: &'a Snapshot) -> &'a ClaimIndex {
        let elsewhere = snapshot.claims_elsewhere();
        let elsewhere = elsewhere.filter(|_| !self.elsewhere.is_empty());
        elsewhere.unwrap_or(&snapshot.claims)
    }

    pub(super) fn duplicate_group<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a DuplicateGroup> {
        let duplicates = &self.claim_index(snapshot).duplicates;
        duplicates.get(self.object.as_ref()?).map(|group| &**group)
    }
}

/// The time since a stack of another repository was published.
pub(crate) fn published_age(row: &IndexRow) -> Duration {
    let age = SystemTime::now().duration_since(row.stack.published_at);
    age.unwrap_or_default()
}

/// `live/a in github.com/acme/a was published 3 days ago (ask #team): <https://…>`
fn describe_source(row: &IndexRow) -> String {
    let age = format_age(published_age(row));
    let mut note = format!("{} was published {age} ago", row.stack.describe());
    if let Some(person) = row.stack.person_to_ask() {
        note += &format!(" (ask {person})");
    }
    // The brackets keep the full stop of a message out of the link.
    match (row.url(), row.position()) {
        (Some(url), _) => format!("{note}: <{url}>"),
        (None, Some(position)) => format!("{note}: {position}"),
        (None, None) => note,
    }
}
