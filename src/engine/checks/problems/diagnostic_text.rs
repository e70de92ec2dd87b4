//! Condenses a message into at most three lines for an editor diagnostic: what is wrong, what the
//! consequences are, and what to do.
//!
//! For a replaced VPC, these are the title, the cause along with its worst consequence, and the
//! help. Notes that don't fit are returned separately as details.

use std::collections::HashSet;

use crate::model::{Medium, NoteVisibility, Text};

/// Optional notes are added to the second line as long as it stays within this many characters.
const LINE_WIDTH: usize = 125;

const SEPARATOR: &str = "; ";

/// A problem's message, laid out for an editor.
pub struct DiagnosticText {
    /// Up to three lines: the title, then the cause with its consequences and one caveat, then the
    /// help. Only the title is always present.
    pub lines: Vec<String>,
    /// The notes that were omitted from `lines` or shortened there.
    pub details: Vec<String>,
}

impl Text {
    /// Adds a consequence that must appear on the second line, without displacing the one that is
    /// already shown there.
    pub(super) fn add_essential(&mut self, note: String) {
        let find = |visibility| self.notes.iter().position(|it| it.visibility == visibility);
        if let Some(shown) = find(NoteVisibility::Essential).or(find(NoteVisibility::All)) {
            self.notes[shown].visibility = NoteVisibility::Essential;
        }
        self.add_notes(NoteVisibility::Essential, [note]);
    }

    pub fn diagnostic_text(&self) -> DiagnosticText {
        let notes = |visibility: NoteVisibility| {
            let notes = self
                .notes
                .iter()
                .filter(move |it| it.visibility == visibility);
            notes.map(|note| note.whole().describe(Medium::Editor))
        };
        let mut seen = HashSet::new();
        let mut full_caveats: Vec<_> = self.notes.iter().collect();
        full_caveats.retain(|note| note.is_caveat() && seen.insert(&note.fact));
        let caveats: Vec<_> = full_caveats
            .first()
            .map(|note| note.fact.describe(Medium::Editor))
            .into_iter()
            .collect();

        let mut others = notes(NoteVisibility::All)
            .chain(notes(NoteVisibility::Editors))
            .peekable();
        let mut parts: Vec<_> = notes(NoteVisibility::Essential).collect();
        if parts.is_empty() {
            // Skip very long notes. One with several Azure IDs would push the help out of sight.
            parts.extend(others.next_if(|note| note.len() <= 2 * LINE_WIDTH));
        }
        parts.splice(..0, self.label.clone());
        while let Some(note) =
            others.next_if(|note| fits_line(&[&parts, &caveats, std::slice::from_ref(note)]))
        {
            parts.push(note);
        }
        let shortened = full_caveats
            .into_iter()
            .map(|note| note.whole().describe(Medium::Editor))
            .filter(|note| !caveats.contains(note));
        let details = others.chain(shortened).map(|note| format!("note: {note}"));
        let details = details.collect();

        parts.extend(caveats);
        let mut lines = vec![self.title.clone()];
        lines.extend((!parts.is_empty()).then(|| parts.join(SEPARATOR)));
        lines.extend(
            self.help
                .iter()
                .map(|help| format!("help: {}", help.describe(Medium::Editor))),
        );
        DiagnosticText { lines, details }
    }
}

fn fits_line(lists: &[&[String]]) -> bool {
    lists.concat().join(SEPARATOR).chars().count() <= LINE_WIDTH
}
