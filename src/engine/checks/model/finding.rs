//! A finding and its builder.
//!
//! A finding is one fault at one location, such as "The next apply destroys a topic that
//! stack `live/orders` reads" at the header of a `resource` block.

use super::Remedy;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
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
#[allow(missing_docs)] // the four severities of the language server protocol
pub enum Severity {
    Hint,
    Information,
    Warning,
    Error,
}

impl Severity {
    /// The name in settings and in the output.
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Hint => "hint",
            Severity::Information => "information",
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// One fault that a check reports.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The code of the check.
    #[serde(deserialize_with = "deserialize_code")]
    pub code: CheckCode,
    /// How serious it is.
    pub severity: Severity,
    /// The harm between stacks that it reports.
    pub conflict: Option<Arc<Conflict>>,
    pub text: Text,
    /// The text with the fault. Baselines and the formats for programs have this location.
    pub location: Location,
    /// The rows or stacks with the problem. Several stacks can share a block; the texts speak about
    /// the first.
    pub parties: Vec<RowOrStack>,
    /// The address of the resource with the problem; of several, the first.
    pub address: Option<String>,
    /// The sorted stacks that depend on each other. Text output joins the findings of one cycle.
    pub cycle: Option<Arc<[StackId]>>,
    /// Equal for findings that say the same about several resources or stacks. Text output joins
    /// them.
    pub problem_id: Option<Digest>,

    /// The resources of other repositories that explain the problem.
    #[serde(skip)]
    pub elsewhere: Box<[Arc<IndexRow>]>,
    /// The stacks whose states prove the problem, besides the parties of its conflict.
    pub(crate) further_sources: Vec<StackId>,
    /// The stacks whose new state address or directory causes the problem.
    pub moved_stacks: Vec<StackId>,

    /// Whether the severity comes from the settings.
    pub has_custom_severity: bool,
    /// Whether it depends on a stack that may never be deployed. No setting raises its severity.
    pub(crate) is_tentative: bool,
    pub(crate) fix_data: FixData,
    pub(crate) remedy: Remedy,
    /// The symbolic link through which a stack uses the file, if the finding has its real name.
    pub(crate) link: Option<Arc<Path>>,
    pub(crate) causes: Causes,
}

/// The code of a check. With the type written out, serde would borrow it from its input.
pub(crate) type CheckCode = &'static str;

pub(crate) fn deserialize_code<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<CheckCode, D::Error> {
    Ok(Intern::<String>::deserialize(source)?.as_ref())
}

/// Data that a check passes to its quick fixes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum FixData {
    None,
    /// A fix that the check already knows when it reports the problem.
    Prepared(Fix),
    /// Several such fixes, of which the user chooses one.
    Choices(Vec<Fix>),
    /// The finding is about a realm tag with this key.
    RealmKey(Box<str>),
    /// Another finding lists the fix for all readers, or for the whole file.
    WithoutSharedFix,
    /// No fix is possible, so a report need not plan the stack to look for one.
    WithoutFix,
    /// The realm reaches its resource through a reference.
    PassedRealm,
    /// The duplicate exists because a realm or an opt-out does not reach its type.
    UnreachedTag,
    /// These stacks have such a duplicate or note in the same file.
    UnreachedIn(BTreeSet<StackId>),
}

impl Check {
    /// A finding of this check.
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
            further_sources: Vec::new(),
            moved_stacks: Vec::new(),
            has_custom_severity: false,
            is_tentative: false,
            fix_data: FixData::None,
            remedy: Remedy::Plain,
            link: None,
            causes: Causes::default(),
        }
    }
}

impl Finding {
    /// The title, label, notes and help on one line.
    pub fn message(&self) -> String {
        self.text.message()
    }

    /// The order of findings in a file.
    pub(crate) fn sort_key(&self) -> impl Ord {
        let Text {
            title,
            label,
            notes,
            ..
        } = &self.text;
        (self.location.span, self.code, title, label, notes)
    }

    /// The stack with the problem; of several, the first.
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
    pub(crate) fn tentative_in(mut self, stack: StackId) -> Self {
        self.is_tentative = true;
        self.with_severity(Severity::Information)
            .with_caveats([format!(
                "{stack} has no state or remote backend, so it may never be deployed"
            )])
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

    /// Adds a note that editors leave out.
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

    /// Adds a note that related locations make needless.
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

    /// Adds a quick fix that the check already knows.
    pub(crate) fn with_fix(mut self, fix: impl Into<Option<Fix>>) -> Self {
        self.fix_data = fix.into().map_or(FixData::None, FixData::Prepared);
        self
    }

    /// Adds the stack and the address of a row.
    pub(crate) fn with_row(mut self, snapshot: &Snapshot, row: RowRef) -> Self {
        self.parties = vec![row.into()];
        self.address = Some(snapshot.address(row).to_string());
        self
    }
}
