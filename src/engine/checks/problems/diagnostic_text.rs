//! Shortens a finding to three lines for an editor: what is wrong, what follows, what to do.

use std::collections::HashSet;

use crate::Finding;
use crate::finding::Audience;

/// The second line takes further notes while it has at most this many characters.
const LINE_WIDTH: usize = 125;

const SEPARATOR: &str = "; ";

/// The texts of a finding in an editor.
pub struct DiagnosticText {
    /// The title; the cause, its consequence and one doubt; the help. Only the title always exists.
    pub lines: Vec<String>,
    /// The notes that the lines lack or shorten.
    pub details: Vec<String>,
}

impl Finding {
    /// Adds a consequence to the second line, which keeps the one that it has.
    pub(super) fn with_further_essential(mut self, note: String) -> Self {
        let find = |audience| self.notes.iter().position(|it| it.audience == audience);
        if let Some(shown) = find(Audience::Essential).or(find(Audience::All)) {
            self.notes[shown].audience = Audience::Essential;
        }
        self.with_essentials([note])
    }

    pub fn diagnostic_text(&self) -> DiagnosticText {
        let notes = |audience: Audience| {
            let notes = self.notes.iter().filter(move |it| it.audience == audience);
            notes.map(|note| note.text.as_str())
        };
        let mut seen = HashSet::new();
        let mut full_caveats = Vec::from_iter(&self.notes);
        full_caveats.retain(|note| note.is_caveat() && seen.insert(note.short()));
        let caveats = Vec::from_iter(full_caveats.first().map(|note| note.short()));

        let mut others = notes(Audience::All)
            .chain(notes(Audience::Editors))
            .peekable();
        let mut parts = Vec::from_iter(notes(Audience::Essential));
        if parts.is_empty() {
            // A note with several ids of Azure would push the help out of sight.
            parts.extend(others.next_if(|note| note.len() <= 2 * LINE_WIDTH));
        }
        parts.splice(..0, self.label.as_deref());
        while let Some(note) = others.next_if(|note| fits_line(&[&parts, &caveats, &[note]])) {
            parts.push(note);
        }
        let shortened = full_caveats
            .into_iter()
            .map(|note| note.text.as_str())
            .filter(|note| !caveats.contains(note));
        let details = others.chain(shortened).map(|note| format!("note: {note}"));
        let details = details.collect();

        parts.extend(caveats);
        let mut lines = vec![self.title.clone()];
        lines.extend((!parts.is_empty()).then(|| parts.join(SEPARATOR)));
        lines.extend(self.help.iter().map(|help| format!("help: {help}")));
        DiagnosticText { lines, details }
    }
}

fn fits_line(lists: &[&[&str]]) -> bool {
    lists.concat().join(SEPARATOR).chars().count() <= LINE_WIDTH
}
