//! The notes of a finding, and those that several steps add.
//!
//! A note follows the title, as in "note: the next plan in stack `app` fails". An editor has less
//! room than a report, so each note says which outputs show it.

use std::fmt::Display;

use gantrycd_identity::ProviderRules;
use serde::{Deserialize, Serialize};

use super::Phrase;

/// The maximum number of doubts, or of resources in other repositories, that get their own note.
pub(crate) const MAX_NOTES: usize = 3;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct FindingNote {
    /// The short form.
    pub(crate) fact: Phrase,
    /// The reason or the remedy that follows the fact.
    pub(crate) rest: Phrase,
    pub(crate) visibility: NoteVisibility,
    /// Whether the rest is advice about `scopes`, which a fetch of the states makes needless.
    pub(crate) advises_scopes: bool,
}

impl<Fact: Into<Phrase>> From<Fact> for FindingNote {
    fn from(fact: Fact) -> Self {
        Self {
            fact: fact.into(),
            rest: Phrase::default(),
            visibility: NoteVisibility::All,
            advises_scopes: false,
        }
    }
}

impl FindingNote {
    /// A doubt that the setting `scopes` decides.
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

    /// Adds words that the short form leaves out.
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
            NoteVisibility::All | NoteVisibility::Essential | NoteVisibility::Caveat => true,
            NoteVisibility::Reports => output != NoteVisibility::Editors,
            NoteVisibility::OnlyReports => output == NoteVisibility::Reports,
            NoteVisibility::Editors | NoteVisibility::Messages | NoteVisibility::Stories => {
                output == self.visibility
            }
        }
    }
}

/// Selects where a note appears.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum NoteVisibility {
    /// For a consequence. An editor has the first in its message, and more if they fit.
    All,
    /// For a consequence that the message in an editor needs more than the first.
    Essential,
    /// For a reason to doubt the finding. A story keeps these notes too.
    Caveat,
    /// For a detail. An editor has it in a related location, the hover or the help page.
    Reports,
    /// For the part of a summary that the related locations of a report lack.
    OnlyReports,
    /// For the short form of a detail.
    Editors,
    /// For a fact that reports show in a related location, or that people do not need. Only
    /// the message on one line has it.
    Messages,
    /// For what the title says, as a note of a story with another title.
    Stories,
}

pub(crate) fn describe_assumed_apply(revision: &str) -> FindingNote {
    format!("this assumes that revision `{revision}` is deployed").into()
}

pub(crate) fn describe_assumed_scope(resource_type: &str) -> FindingNote {
    let noun = ProviderRules::for_type(resource_type).behavior.scope_noun();
    FindingNote::for_unknown_scope(&format!(
        "this assumes that these stacks use the same {noun}"
    ))
}
