//! Shortens a problem to three lines for an editor: what is wrong, what follows, what to do.
//!
//! For a replaced VPC, these are the title, the cause with its worst result, and the help.
//! Notes that do not fit become details.

use std::collections::HashSet;

use crate::model::{Medium, NoteVisibility, Text};

/// The second line takes further notes while it has at most this many characters.
const LINE_WIDTH: usize = 125;

const SEPARATOR: &str = "; ";

/// The texts of a problem in an editor.
pub struct DiagnosticText {
    /// The title; the cause, its consequence and one doubt; the help. Only the title always exists.
    pub lines: Vec<String>,
    /// The notes that the lines lack or shorten.
    pub details: Vec<String>,
}

impl Text {
    /// Adds a consequence to the second line, which keeps the one that it has.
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
            // A note with several ids of Azure would push the help out of sight.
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
