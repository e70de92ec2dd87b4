//! The message of a finding, or of a problem (a group of findings with the same cause).
//!
//! It is structured like a `rustc` diagnostic: a title such as "The next apply destroys a bucket
//! managed by stack `b`", a label for the underlined code, notes, and a help line.

use std::fmt::Display;
use std::iter::once;

use gantrycd_base::text::{end_sentence, quote};
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

use super::steps::{Recipe, Step};
use super::{FindingNote, Help, Medium, NoteVisibility, Phrase};

/// The size above which a message leaves out its `allow` comments, because GitHub cuts off a long
/// annotation before its help.
const MAX_COMMENT_BYTES: usize = 2_000;

/// The parts of a diagnostic message. The title is capitalized, while labels, notes and help start
/// in lowercase, as in `rustc`. None of them ends with a period.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Text {
    /// States what is wrong, leading with the impact and the other stack involved. At most 60
    /// characters, not counting names.
    pub title: String,
    /// Describes the underlined code.
    pub label: Option<String>,
    /// Consequences, details and caveats.
    pub notes: Vec<FindingNote>,
    /// How to accept the loss. Reports show this after the notes, while editors offer a quick fix.
    pub acceptance: Option<AcceptanceNote>,
    /// Tells the user what to do.
    pub help: Option<Help>,
    /// Other locations that help explain the finding.
    pub related: Vec<RelatedLocation>,
}

impl Text {
    /// Formats the title, label, notes and help as a single line.
    pub fn message(&self) -> String {
        let start = match &self.label {
            Some(label) => format!("{}: {label}", self.title),
            None => self.title.clone(),
        };
        let notes = self
            .notes_for(NoteVisibility::Messages)
            .map(|note| format!("Note: {note}"));
        let acceptance = self.acceptance.iter().map(|it| {
            let comments = Vec::from_iter(it.comments.iter().map(quote)).join(" and ");
            format!("Note: {} {comments}", it.instruction)
        });
        let help = self.help().map(|help| format!("Help: {help}"));
        let parts = once(start).chain(notes).chain(acceptance).chain(help);
        parts.map(end_sentence).collect::<Vec<_>>().join(" ")
    }

    /// Formats the title, label, notes and help on separate lines.
    pub fn multiline_message(&self, medium: Medium) -> String {
        let start = once(&self.title).chain(&self.label).cloned();
        let notes = self
            .describe_notes(medium)
            .map(|note| format!("note: {note}"));
        let help = self
            .help
            .iter()
            .map(|help| format!("help: {}", help.describe(medium)));
        let acceptance = self.acceptance.iter().filter(|_| medium == Medium::Report);
        let acceptance = acceptance.map(|it| {
            let mut comments = it.comments.join("\n");
            if comments.len() > MAX_COMMENT_BYTES {
                comments = "omitted for space: run `gantrycd-ls check` to see them".to_owned();
            }
            format!("note: {}\n{comments}", it.instruction)
        });
        let lines: Vec<_> = start.chain(notes).chain(acceptance).chain(help).collect();
        lines.join("\n")
    }

    /// Returns the notes as worded in a full report.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.describe_notes(Medium::Report)
    }

    /// Returns the help as worded in a report.
    pub fn help(&self) -> Option<String> {
        Some(self.help.as_ref()?.describe(Medium::Report))
    }

    /// Returns the step that the help suggests, or `None` if the help is missing or free-form.
    pub fn step(&self) -> Option<&Step> {
        self.help.as_ref()?.step()
    }

    /// Returns the recipe that the help refers to, if any.
    pub fn recipe(&self) -> Option<Recipe> {
        self.help.as_ref()?.to_phrase().recipe()
    }

    pub(crate) fn set_step(&mut self, step: impl Into<Step>) {
        match &mut self.help {
            Some(help) => help.set_step(step.into()),
            None => self.help = Some(step.into().into()),
        }
    }

    /// Formats the notes for a full report, skipping any that would repeat the first related
    /// location's message, which is displayed next to them.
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

    /// Adds a note that explains why the finding may be wrong.
    pub fn add_caveat(&mut self, note: impl Into<FindingNote>) {
        self.add_notes(NoteVisibility::Caveat, [note]);
    }
}

/// The `allow` comments that accept a loss, and the words that introduce them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AcceptanceNote {
    /// A clause that ends with a colon.
    pub instruction: String,
    pub comments: Vec<String>,
}

/// A secondary location that helps explain a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RelatedLocation {
    /// Explains how the location relates to the finding.
    pub message: String,
    pub location: Location,
    /// Whether this points to a resource's own block, for a finding that is displayed somewhere
    /// else.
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

/// The maximum number of related locations to list. Any beyond that are only counted.
pub const MAX_RELATED: usize = 20;

/// Converts up to [`MAX_RELATED`] items into related locations. If any are left out, the last
/// message says how many.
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
