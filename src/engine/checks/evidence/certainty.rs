//! Turns the strength of a finding's evidence into a severity. `check`, `check --since` and the
//! editor all go through [`Finding::limit_to`], so they never disagree.
//!
//! A check picks the severity that its finding deserves if everything it says is true. Each doubt
//! can then only lower it: an assumption to a warning, and a mere possibility to a note.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{AffectedConsumer, Ambiguity, Certainty, Confidence, HarmUncertainty};

use crate::fixes::keep_fix::move_step;
use crate::model::{Finding, FindingNote, Remedy, Severity};

impl Finding {
    /// Lowers the severity to the highest one that `certainty` supports, unless the user has
    /// configured it.
    pub(crate) fn limit_to(&mut self, certainty: Certainty) {
        let limit = match certainty {
            Certainty::Certain => Severity::Error,
            Certainty::Likely => Severity::Warning,
            Certainty::Possible => Severity::Information,
        };
        if !self.has_custom_severity {
            self.severity = self.severity.min(limit);
        }
    }

    /// Withdraws the fixes that change state, which an assumption never justifies. `moved` blocks
    /// stay, because they are correct whoever uses the object.
    pub(crate) fn withdraw_state_changes(&mut self, snapshot: &Snapshot) {
        if !matches!(
            &self.remedy,
            Remedy::Keep(rows) if rows.iter().all(|row| move_step(snapshot, *row).is_some())
        ) {
            self.remedy = Remedy::default();
        }
    }
}

/// Whether a consumer is only affected if an assumption holds.
pub(super) fn is_assumed(consumer: &AffectedConsumer) -> bool {
    consumer.is_harmed()
        && (matches!(consumer.confidence, Confidence::Assumed(_))
            || consumer.uncertainty == Some(HarmUncertainty::AssumedAccess))
}

/// States why a consumer is taken to refer to the object or output, if that is an assumption.
pub(crate) fn describe_assumed_link(consumer: &AffectedConsumer) -> Option<FindingNote> {
    let Confidence::Assumed(ambiguity) = consumer.confidence else {
        return None;
    };
    let assumption = match ambiguity {
        Ambiguity::UnknownScope => {
            return Some(FindingNote::for_unknown_scope(
                "this assumes that these stacks use the same account or server",
            ));
        }
        Ambiguity::UnknownValues => {
            "unknown values, such as variables or the account, are the same in these stacks"
        }
        Ambiguity::OtherParent => "the name refers to an object in the same parent",
        Ambiguity::UnknownState => "the partly known state addresses are the same",
        Ambiguity::UnknownObject => "the edited block creates the object with this name",
        Ambiguity::SeveralObjects | Ambiguity::OnlyText => "the name refers to this object",
    };
    Some(
        FindingNote::from(format!("this assumes that {assumption}"))
            .because("no other stack is a better match"),
    )
}
