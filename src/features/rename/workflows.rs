//! Warns when a GitHub workflow still mentions the old name after a rename, as in
//! `output -raw NAME` or `-target=ADDRESS`.
//!
//! A command's working directory is often computed, so the match may concern a different stack. We
//! therefore list the lines in a note for the user instead of editing them.

use gantrycd_base::text::join_names;
use gantrycd_inputs::github::paths::is_workflow;
use gantrycd_views::ide::Namespace;

use super::Renamer;
use super::code_index::{find_word, has_word};

impl Renamer<'_> {
    pub(super) fn note_workflows(&mut self) {
        let is_output = !self.output_owners().is_empty();
        let word = match self.namespace {
            Namespace::Output if is_output => self.old.to_owned(),
            Namespace::Resource(_) | Namespace::Data(_) | Namespace::Call => {
                self.namespace.reference(self.old)
            }
            _ => return,
        };
        let mut lines = Vec::new();
        for file in &self.index.files {
            if is_workflow(&file.path) && (!is_output || has_word(file, "output")) {
                lines.extend(
                    find_word(file, &word)
                        .iter()
                        .map(|it| self.snapshot.describe_line(it)),
                );
            }
        }
        lines.dedup();
        if !lines.is_empty() {
            let lines = join_names(lines.iter(), ", ");
            self.notes.push(format!(
                "A workflow still uses the old name, so its command may fail. Check {lines}."
            ));
        }
    }
}
