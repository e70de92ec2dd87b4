//! Condenses a message to what happens, why, and one next step.
//!
//! An editor shows three lines at most, and a report shows two notes. The full message is available
//! from `check --details` and `explain`.

use std::collections::HashSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::NodeId;

use crate::model::{FindingNote, Medium, NoteVisibility, Text};

const MAX_REPORT_NOTES: usize = 2;

/// A report adds further consequences to its first note while that stays within this many bytes.
const NOTE_WIDTH: usize = 125;

const SEPARATOR: &str = "; ";

impl Text {
    /// Adds a consequence that every short message must include, without displacing the one that it
    /// already includes.
    pub(super) fn add_essential(&mut self, note: String) {
        let find = |visibility| self.notes.iter().position(|it| it.visibility == visibility);
        if let Some(shown) = find(NoteVisibility::Essential).or(find(NoteVisibility::All)) {
            self.notes[shown].visibility = NoteVisibility::Essential;
        }
        self.add_notes(NoteVisibility::Essential, [note]);
    }

    pub fn assumes_deployed_base(&self) -> bool {
        self.notes.iter().any(|note| note.assumes_deployed_base)
    }

    /// Lays the message out for an editor: the title, then the cause with its worst consequence and
    /// one caveat, then the help. Only the title is always present. If the editor can't offer the
    /// actions that the help would name, `help_medium` makes it name our commands instead.
    pub fn diagnostic_lines(&self, place: &Place, help_medium: Medium) -> Vec<String> {
        let (worst, _) = self.split_consequences(Medium::Editor);
        let caveat = self
            .caveats()
            .next()
            .map(|it| it.fact.describe(Medium::Editor));
        let reasons: Vec<_> = self
            .label
            .iter()
            .cloned()
            .chain(worst)
            .chain(caveat)
            .collect();
        let reasons = (!reasons.is_empty()).then(|| reasons.join(SEPARATOR));
        let help = self
            .help
            .iter()
            .map(|it| format!("help: {}", it.describe(help_medium)));
        // In a shared file, the title starts with the stack's name, so addresses needn't repeat it.
        let named = (self.title.strip_prefix("Stack ")).and_then(|it| it.split_once(": "));
        let shorten = |line: String| match named {
            Some((name, _)) => line.replace(&format!("` in stack {name}"), "`"),
            None => place.shorten(&line),
        };
        let rest = reasons.into_iter().chain(help).map(shorten);
        [self.title.clone()].into_iter().chain(rest).collect()
    }

    /// Returns a copy for an editor that is short of space, with only the title, caveats and help.
    pub fn without_reasons(&self) -> Self {
        let mut text = self.clone();
        text.label = None;
        text.notes.retain(FindingNote::is_caveat);
        text
    }

    /// Picks the notes for a report: the consequences, then the caveats, then the details. The
    /// assumption that the base revision is deployed is left to the report's summary.
    pub fn short_notes(&self, detail: Option<String>) -> Vec<String> {
        let (mut worst, others) = self.split_consequences(Medium::Report);
        let mut others = others.into_iter().peekable();
        while let Some(note) = others.next_if(|it| worst.concat().len() + it.len() <= NOTE_WIDTH) {
            worst.push(note);
        }
        let caveats: Vec<_> = self
            .caveats()
            .filter(|it| !it.assumes_deployed_base)
            .collect();
        let caveats = match caveats[..] {
            [only] => vec![only.whole().to_string()],
            _ => caveats.iter().map(|it| it.fact.to_string()).collect(),
        };
        let details = self.notes.iter().filter(|note| {
            matches!(
                note.visibility,
                NoteVisibility::Reports | NoteVisibility::OnlyReports
            )
        });
        [worst, caveats]
            .into_iter()
            .filter(|parts| !parts.is_empty())
            .map(|parts| parts.join(SEPARATOR))
            .chain(others)
            .chain(details.map(|note| note.whole().to_string()))
            .chain(detail)
            .filter(|note| self.related.first().is_none_or(|it| it.message != *note))
            .take(MAX_REPORT_NOTES)
            .collect()
    }

    /// Returns the consequences that must be shown, and then those that may be.
    fn split_consequences(&self, medium: Medium) -> (Vec<String>, Vec<String>) {
        let [mut worst, mut others] =
            [NoteVisibility::Essential, NoteVisibility::All].map(|wanted| {
                let notes = self.notes.iter().filter(|it| it.visibility == wanted);
                Vec::from_iter(notes.map(|note| note.whole().describe(medium)))
            });
        // Skip a very long note. One with several Azure IDs would push the help out of sight.
        if worst.is_empty() && others.first().is_some_and(|it| it.len() <= 2 * NOTE_WIDTH) {
            worst.push(others.remove(0));
        }
        (worst, others)
    }

    fn caveats(&self) -> impl Iterator<Item = &FindingNote> {
        let mut seen = HashSet::new();
        let caveats = self.notes.iter().filter(|note| note.is_caveat());
        caveats.filter(move |note| seen.insert(&note.fact))
    }
}

/// The file that a message is shown in, whose path may already say which stack is meant.
#[derive(Default)]
pub struct Place {
    /// How messages name the file's stack. `None` if the file is shared or in a module.
    stack: Option<String>,
}

impl Place {
    pub fn new(snapshot: &Snapshot, path: &Path) -> Self {
        let nodes = path.parent().map(|it| snapshot.nodes_of_directory(it));
        let stack = match nodes {
            Some([only]) if only.node == NodeId::ROOT => Some(only.stack.to_string()),
            _ => None,
        };
        Self { stack }
    }

    /// Leaves out the stack's name after an address, and says "this stack" elsewhere.
    pub fn shorten(&self, text: &str) -> String {
        match &self.stack {
            Some(stack) => text
                .replace(&format!("` in {stack}"), "`")
                .replace(stack, "this stack"),
            None => text.to_owned(),
        }
    }

    /// Shortens the label of a related location, where "this stack" would seem to mean the one with
    /// the problem. The code itself becomes the subject: "still reads it".
    pub fn shorten_related(&self, label: &str) -> String {
        let Some(stack) = &self.stack else {
            return label.to_owned();
        };
        let rest = label
            .strip_prefix(&format!("{stack} "))
            .filter(|it| !it.starts_with("and "));
        rest.unwrap_or(label).replace(&format!("` in {stack}"), "`")
    }
}
