//! The notes attached to a finding, plus the wording of a few notes about assumptions.
//!
//! A note adds a consequence, detail or caveat after the title, as in "note: the next plan in stack
//! `app` fails". An editor has less room than a terminal report, so each note has a short form and
//! says which outputs should show it.

use std::fmt::Display;

use gantrycd_identity::ProviderRules;
use serde::{Deserialize, Serialize};

use super::Phrase;

/// The maximum number of notes of one kind, such as caveats or resources in other repositories.
pub(crate) const MAX_NOTES: usize = 3;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct FindingNote {
    /// The main statement, which also serves as the short form.
    pub(crate) fact: Phrase,
    /// The explanation or advice that follows `fact` in the long form.
    pub(crate) rest: Phrase,
    pub(crate) visibility: NoteVisibility,
    /// Whether `rest` advises setting `scopes`, which fetching state would make unnecessary.
    pub(crate) advises_scopes: bool,
    /// Whether the note says that the base revision is assumed to be deployed. A report says that
    /// once for all its problems.
    pub(crate) assumes_deployed_base: bool,
}

impl<Fact: Into<Phrase>> From<Fact> for FindingNote {
    fn from(fact: Fact) -> Self {
        Self {
            fact: fact.into(),
            rest: Phrase::default(),
            visibility: NoteVisibility::All,
            advises_scopes: false,
            assumes_deployed_base: false,
        }
    }
}

impl FindingNote {
    /// Creates a note about an uncertainty that setting `scopes` would resolve.
    pub(crate) fn for_unknown_scope(uncertainty: &str) -> Self {
        Self {
            advises_scopes: true,
            ..Self::from(uncertainty).followed_by("To be sure, set `scopes` in `gantrycd.hcl`")
        }
    }

    pub(crate) fn because(self, reason: impl Display) -> Self {
        self.extended(": ", reason.to_string())
    }

    pub(crate) fn followed_by(self, sentence: impl Into<Phrase>) -> Self {
        self.extended(". ", sentence)
    }

    /// Appends text to the long form only.
    pub(crate) fn extended(mut self, separator: &str, words: impl Into<Phrase>) -> Self {
        self.rest = self.rest.then(separator).then(words);
        self
    }

    pub fn whole(&self) -> Phrase {
        self.fact.clone().then(self.rest.clone())
    }

    pub(crate) fn is_caveat(&self) -> bool {
        self.visibility == NoteVisibility::Caveat
    }

    pub(crate) fn is_shown_in(&self, output: NoteVisibility) -> bool {
        match self.visibility {
            NoteVisibility::All
            | NoteVisibility::Essential
            | NoteVisibility::Caveat
            | NoteVisibility::Reports => true,
            NoteVisibility::OnlyReports => output == NoteVisibility::Reports,
            NoteVisibility::Messages | NoteVisibility::ProblemSummaries => {
                output == self.visibility
            }
        }
    }
}

/// Controls which outputs show a note.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum NoteVisibility {
    /// A consequence, shown everywhere. A short message always includes the first one, unless there
    /// are `Essential` notes.
    All,
    /// A consequence that a short message always includes, ahead of any `All` notes.
    Essential,
    /// A reason why the finding may be wrong. These notes are carried over into problem summaries.
    Caveat,
    /// A detail that editor diagnostics omit, because a related location, the hover or the help
    /// page covers it.
    Reports,
    /// Shown only in full reports. Covers the part of a `Messages` note that the related locations
    /// don't convey.
    OnlyReports,
    /// Shown only in the single-line message. Used for facts that reports show as a related
    /// location, or that human readers don't need.
    Messages,
    /// Restates the title, for use as a note when the finding is part of a problem with a different
    /// title.
    ProblemSummaries,
}

pub(crate) fn describe_assumed_apply(revision: &str) -> FindingNote {
    FindingNote {
        assumes_deployed_base: true,
        ..format!("this assumes that revision `{revision}` is deployed").into()
    }
}

pub(crate) fn describe_assumed_scope(resource_type: &str) -> FindingNote {
    let noun = ProviderRules::for_type(resource_type).behavior.scope_noun();
    FindingNote::for_unknown_scope(&format!(
        "this assumes that these stacks use the same {noun}"
    ))
}
