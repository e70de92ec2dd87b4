//! The words of a finding or of a problem.
//!
//! They have the parts of a message of `rustc`: a title such as "The next apply destroys a bucket
//! managed by stack `b`", a label at the underlined code, notes, and a help.

use std::fmt::Display;
use std::iter::once;

use gantrycd_base::text::{end_sentence, quote};
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

use super::steps::Step;
use super::{FindingNote, Help, Medium, NoteVisibility, Phrase};

/// The title starts like a sentence. Labels, notes and help start in lower case, as in `rustc`.
/// None of them ends with a full stop.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Text {
    /// The problem, with the harm and the other stack first. At most 60 characters without names.
    pub title: String,
    /// Describes the underlined text.
    pub label: Option<String>,
    /// Consequences and further facts.
    pub notes: Vec<FindingNote>,
    /// Tells the user what to do.
    pub help: Option<Help>,
    /// Other locations that explain the problem.
    pub related: Vec<RelatedLocation>,
}

impl Text {
    /// The title, label, notes and help on one line.
    pub fn message(&self) -> String {
        let start = match &self.label {
            Some(label) => format!("{}: {label}", self.title),
            None => self.title.clone(),
        };
        let notes = self
            .notes_for(NoteVisibility::Messages)
            .map(|note| format!("Note: {note}"));
        let help = self.help().map(|help| format!("Help: {help}"));
        let parts = once(start).chain(notes).chain(help);
        parts.map(end_sentence).collect::<Vec<_>>().join(" ")
    }

    /// The title, label, notes and help, each on its own line.
    pub fn multiline_message(&self, medium: Medium) -> String {
        let start = once(&self.title).chain(&self.label).cloned();
        let notes = self
            .describe_notes(medium)
            .map(|note| format!("note: {note}"));
        let help = self
            .help
            .iter()
            .map(|help| format!("help: {}", help.describe(medium)));
        let lines: Vec<_> = start.chain(notes).chain(help).collect();
        lines.join("\n")
    }

    /// The notes of a full report.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.describe_notes(Medium::Report)
    }

    /// The help in a report.
    pub fn help(&self) -> Option<String> {
        Some(self.help.as_ref()?.describe(Medium::Report))
    }

    /// The step that the help suggests, unless it is free-form text.
    pub fn step(&self) -> Option<&Step> {
        self.help.as_ref()?.step()
    }

    pub(crate) fn set_step(&mut self, step: impl Into<Step>) {
        self.help = Some(step.into().into());
    }

    /// Words the notes. The first related location stands beside them, so none repeats that.
    fn describe_notes(&self, medium: Medium) -> impl Iterator<Item = String> {
        let shown = self.related.first().map(|related| &related.message);
        self.notes_for(NoteVisibility::Reports)
            .map(move |note| note.describe(medium))
            .filter(move |note| Some(note) != shown)
    }

    fn notes_for(&self, visibility: NoteVisibility) -> impl Iterator<Item = Phrase> {
        self.notes
            .iter()
            .filter(move |note| note.is_shown_in(visibility))
            .map(FindingNote::whole)
    }

    pub(crate) fn add_notes(
        &mut self,
        visibility: NoteVisibility,
        notes: impl IntoIterator<Item: Into<FindingNote>>,
    ) {
        let notes = notes.into_iter().map(Into::into);
        self.notes
            .extend(notes.map(|note| FindingNote { visibility, ..note }));
    }

    /// Adds a reason to doubt the finding.
    pub fn add_caveat(&mut self, note: impl Into<FindingNote>) {
        self.add_notes(NoteVisibility::Caveat, [note]);
    }
}

/// A location that explains a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RelatedLocation {
    /// How the location is related to the finding.
    pub message: String,
    /// The location.
    pub location: Location,
    /// Whether it is the block of a resource whose finding is shown elsewhere.
    pub(crate) is_declaration: bool,
}

impl RelatedLocation {
    pub(crate) fn new(message: impl Into<String>, location: Location) -> Self {
        let message = message.into();
        Self {
            message,
            location,
            is_declaration: false,
        }
    }

    pub(crate) fn declaration(address: impl Display, location: Location) -> Self {
        Self {
            is_declaration: true,
            ..Self::new(format!("{} is declared here", quote(address)), location)
        }
    }
}

/// More related locations than these are only counted.
pub const MAX_RELATED: usize = 20;

/// The related locations for the first items. The last one says how many are left out.
pub(crate) fn limit_related<T>(
    mut items: impl Iterator<Item = T>,
    locate: impl Fn(T) -> RelatedLocation,
) -> Vec<RelatedLocation> {
    let mut related: Vec<_> = items.by_ref().take(MAX_RELATED).map(locate).collect();
    append_omitted_count(&mut related, items.count());
    related
}

pub(crate) fn append_omitted_count(related: &mut [RelatedLocation], omitted: usize) {
    if let Some(last) = related.last_mut()
        && omitted > 0
    {
        last.message += &format!(", and {omitted} more");
    }
}
