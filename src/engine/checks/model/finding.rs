//! Defines [`Finding`], the diagnostic that a check produces, and the builder methods for it.
//!
//! A finding reports one issue at one location, such as "The next apply destroys a topic that stack
//! `live/orders` reads" on the header of a `resource` block. Besides the message, it carries the
//! data needed to compute quick fixes and to group it with other findings caused by the same edit.

use super::Remedy;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{NamedLoss, Snapshot};
use gantrycd_base::cache::Digest;
use gantrycd_claims::{Conflict, RowOrStack, RowRef};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::published::IndexRow;
use gantrycd_language::eval::Location;
use internment::Intern;
use serde::{Deserialize, Deserializer, Serialize};

use super::causes::Causes;
use super::{Check, FindingNote, Fix, NoteVisibility, RelatedLocation, Text};

/// How serious a finding is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs)] // the four LSP severities
pub enum Severity {
    Hint,
    Information,
    Warning,
    Error,
}

impl Severity {
    /// Returns the name used in settings and output.
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Hint => "hint",
            Severity::Information => "information",
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// A single issue reported by a check.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The code of the check that reported the finding.
    #[serde(deserialize_with = "deserialize_code")]
    pub code: CheckCode,
    pub severity: Severity,
    /// The cross-stack conflict that the finding reports, if any.
    pub conflict: Option<Arc<Conflict>>,
    pub text: Text,
    /// The offending source text. This is the location used in baselines and JSON output.
    pub location: Location,
    /// The resource instances or stacks that the finding is about. There can be several when stacks
    /// share a block, in which case the message describes the first.
    pub parties: Vec<RowOrStack>,
    /// The address of the resource that the finding is about, or of the first if there are several.
    pub address: Option<String>,
    /// The stacks in a dependency cycle, sorted. Text output groups the findings for each cycle.
    pub cycle: Option<Arc<[StackId]>>,
    /// A digest shared by findings that say the same thing about different resources or stacks, so
    /// that text output can group them.
    pub problem_id: Option<Digest>,

    /// The resources in other repositories that are involved in the finding.
    #[serde(skip)]
    pub elsewhere: Box<[Arc<IndexRow>]>,
    /// Stacks whose state is evidence for the finding, in addition to the parties to `conflict`.
    pub(crate) other_evidence_stacks: Vec<StackId>,
    /// The stacks that cause the finding by changing their state address or directory.
    pub moved_stacks: Vec<StackId>,

    /// Whether the user's settings override the severity.
    pub has_custom_severity: bool,
    /// Whether the finding depends on a stack that may never be deployed. If so, settings can't
    /// raise its severity.
    pub(crate) is_tentative: bool,
    /// What an `allow` comment has to name to accept the finding. Empty if nothing is lost.
    pub losses: Vec<NamedLoss>,
    /// Whether the change under review introduces the `losses`, so that neither an older comment
    /// nor a baseline can accept them.
    pub has_new_losses: bool,
    pub(crate) fix_data: FixData,
    pub(crate) remedy: Remedy,
    /// The symlink through which a stack uses the file, if `location` was rewritten to the
    /// symlink's target.
    pub(crate) link: Option<Arc<Path>>,
    pub(crate) causes: Causes,
}

/// A check's code. The alias hides the `&str` from serde, which would otherwise try to borrow it
/// from the input.
pub(crate) type CheckCode = &'static str;

pub(crate) fn deserialize_code<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<CheckCode, D::Error> {
    Ok(Intern::<String>::deserialize(source)?.as_ref())
}

/// Extra data that a check attaches to a finding for computing its quick fixes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum FixData {
    None,
    /// A fix that the check built while reporting the finding.
    Prepared(Fix),
    /// Several prepared fixes for the user to choose from.
    Choices(Vec<Fix>),
    /// The finding is about the realm tag with this key.
    RealmKey(Box<str>),
    /// Leave out the fix that covers all consumers or the whole file, because it is listed
    /// separately.
    WithoutSharedFix,
    /// No fix is possible, so a report doesn't need to plan the stack to look for one.
    WithoutFix,
    /// The realm reaches its resource through a reference, such as a variable.
    PassedRealm,
    /// The duplicate exists because the resource type can't carry a realm or opt-out tag.
    UnreachedTag,
    /// The stacks that have a duplicate or note about an unreached tag in the same file, so that
    /// one fix can cover them all.
    UnreachedIn(BTreeSet<StackId>),
}

impl Check {
    /// Creates a finding for this check, with the default severity.
    pub(crate) fn finding(&self, location: Location, title: impl Into<String>) -> Finding {
        Finding {
            code: self.code,
            severity: self.severity,
            conflict: None,
            text: Text {
                title: title.into(),
                ..Text::default()
            },
            location,
            parties: Vec::new(),
            address: None,
            cycle: None,
            problem_id: None,
            elsewhere: Box::default(),
            other_evidence_stacks: Vec::new(),
            moved_stacks: Vec::new(),
            has_custom_severity: false,
            is_tentative: false,
            losses: Vec::new(),
            has_new_losses: false,
            fix_data: FixData::None,
            remedy: Remedy::Plain,
            link: None,
            causes: Causes::default(),
        }
    }
}

impl Finding {
    /// Formats the title, label, notes and help as a single line.
    pub fn message(&self) -> String {
        self.text.message()
    }

    /// Returns the key that orders findings within a file.
    pub(crate) fn sort_key(&self) -> impl Ord {
        let Text {
            title,
            label,
            notes,
            ..
        } = &self.text;
        (self.location.span, self.code, title, label, notes)
    }

    /// Returns the stack that the finding is about, or the first if there are several.
    pub fn stack(&self) -> Option<StackId> {
        Some(self.parties.first()?.stack)
    }

    pub fn stack_name(&self) -> Option<&'static str> {
        self.stack().map(StackId::name)
    }

    pub(crate) fn with_severity(mut self, severity: Severity) -> Self {
        self.severity = severity;
        self
    }

    /// Downgrades the finding to a note because `stack` may never be deployed, and says so.
    pub(crate) fn tentative_in(self, stack: StackId) -> Self {
        self.tentative(format!(
            "{stack} has no state or remote backend, so it might not be deployed"
        ))
    }

    /// Downgrades the finding to a note because a realm may tell the objects apart, and says so.
    pub(crate) fn with_unknown_tags_in(self, stack: StackId) -> Self {
        self.tentative(format!(
            "its tags are unknown in {stack}, and could set a realm"
        ))
    }

    fn tentative(mut self, caveat: String) -> Self {
        self.is_tentative = true;
        self.with_severity(Severity::Information)
            .with_caveats([caveat])
    }

    pub(crate) fn with_label(mut self, label: impl Into<String>) -> Self {
        self.text.label = Some(label.into());
        self
    }

    pub(crate) fn with_note(self, note: impl Into<String>) -> Self {
        self.with_notes([note])
    }

    pub(crate) fn with_notes(self, notes: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(NoteVisibility::All, notes)
    }

    pub(crate) fn with_essentials(self, notes: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(NoteVisibility::Essential, notes)
    }

    /// Adds a note that appears in reports but not in editor diagnostics.
    pub(crate) fn with_detail(self, detail: impl Into<String>) -> Self {
        self.with_details([detail])
    }

    pub(crate) fn with_details(self, details: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(NoteVisibility::Reports, details)
    }

    pub(crate) fn with_notes_for(
        mut self,
        visibility: NoteVisibility,
        notes: impl IntoIterator<Item: Into<FindingNote>>,
    ) -> Self {
        self.text.add_notes(visibility, notes);
        self
    }

    /// Adds a note that only appears in the single-line message, because other outputs convey the
    /// same through related locations.
    pub(crate) fn with_summary(self, summary: impl Into<String>) -> Self {
        self.with_notes_for(NoteVisibility::Messages, [summary])
    }

    pub(crate) fn with_caveats(self, caveats: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(NoteVisibility::Caveat, caveats)
    }

    pub(crate) fn with_choices(mut self, fixes: impl IntoIterator<Item = Fix>) -> Self {
        self.fix_data = FixData::Choices(fixes.into_iter().collect());
        self
    }

    pub(crate) fn with_related(mut self, label: impl Into<String>, location: Location) -> Self {
        self.text
            .related
            .push(RelatedLocation::new(label, location));
        self
    }

    /// Attaches a prepared quick fix, replacing any existing fix data.
    pub(crate) fn with_fix(mut self, fix: impl Into<Option<Fix>>) -> Self {
        self.fix_data = fix.into().map_or(FixData::None, FixData::Prepared);
        self
    }

    /// Makes the resource instance `row` the finding's only party, and records its address.
    pub(crate) fn with_row(mut self, snapshot: &Snapshot, row: RowRef) -> Self {
        self.parties = vec![row.into()];
        self.address = Some(snapshot.address(row).to_string());
        self
    }
}
