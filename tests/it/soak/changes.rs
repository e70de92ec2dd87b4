//! Implements the soak test's steps that change files on disk. Each step returns a description of
//! what it did for the failure log, or `None` if there was nothing to do.
//!
//! The soak test runs a long random session, and checks that the language server still agrees with
//! a freshly started one. `random.below(n)` picks a number in `0..n`, `disk.original` holds the
//! initial contents of each file, and `report_files` tells the server what changed.

use std::fs;

use indoc::indoc;

use crate::soak::disk::Disk;
use crate::soak::edits::SNIPPETS;
use crate::soak::script::{Script, is_state};

/// Contents for `gantrycd.hcl`: two valid `checks` blocks, an unclosed one, two variables that hold
/// malformed realms, and an empty string, which stands for deleting the file.
const SETTINGS: [&str; 6] = [
    indoc! {r#"
        checks {
          duplicate-identity = "off"
        }
    "#},
    indoc! {r#"
        checks {
          duplicate-identity = { severity = "warning", exclude = ["live/media/**"] }
        }
    "#},
    "checks {\n  no-such-check = \"hint\"\n",
    "variables = { realm = \"c d\" }\n",
    indoc! {r#"
        stack "live/billing/service-000" {
          variables = { realm = "é f" }
        }
    "#},
    "",
];

/// An empty file, truncated JSON, a Git LFS pointer, an old state version, and UTF-16.
const INVALID_STATES: [&[u8]; 5] = [
    b"",
    b"{",
    b"version https://git-lfs.github.com/spec/v1\n",
    b"{\"version\": 3}",
    b"\xff\xfe{\0}\0",
];

impl Script {
    /// Overwrites a state file with its original, another stack's state, a truncated state or
    /// garbage.
    pub(super) fn overwrite_state(&mut self) -> Option<String> {
        let states: Vec<_> = self.disk.original.keys().cloned().collect();
        let states: Vec<_> = states.into_iter().filter(|it| is_state(it)).collect();
        let (to, from) = (self.pick(&states)?, self.pick(&states)?);
        // One time in three, use the state of the randomly chosen stack `from`.
        let mut content = match self.random.below(3) {
            0 => self.disk.original[&from].clone(),
            _ => self.disk.original[&to].clone(),
        };
        let description = match self.random.below(5) {
            0 => {
                content = INVALID_STATES[self.random.below(INVALID_STATES.len())].to_vec();
                "garbage"
            }
            1 => {
                content.truncate(self.random.below(content.len()));
                "truncated state"
            }
            _ => "state",
        };
        // Write either in place or atomically, since a file watcher sees different events for each.
        let write = match self.random.below(2) {
            0 => Disk::write,
            _ => Disk::replace,
        };
        write(&self.disk, &to, &content);
        self.editor.report_files(&[&to]);
        Some(format!("wrote {description} from {from} to {to}"))
    }

    /// Renames, deletes or edits a file outside of the editor.
    pub(super) fn change_file(&mut self) -> Option<String> {
        let files: Vec<_> = self.disk.all_files();
        let file = self.pick(&files)?;
        match self.random.below(3) {
            0 => {
                let to = format!("{}_renamed.tf", file.trim_end_matches(".tf"));
                fs::rename(self.disk.path(&file), self.disk.path(&to)).unwrap();
                self.editor.report_files(&[&file, &to]);
                Some(format!("renamed {file} to {to}"))
            }
            1 => {
                self.disk.remove(&file);
                self.editor.report_files(&[&file]);
                Some(format!("deleted {file}"))
            }
            _ => {
                let mut text = self.disk.text(&file);
                let at = self.random_line_start(&text);
                text.insert_str(at, SNIPPETS[self.random.below(SNIPPETS.len())]);
                self.disk.replace(&file, text.as_bytes());
                self.editor.report_files(&[&file]);
                Some(format!("edited {file} at {at} on the disk"))
            }
        }
    }

    /// Renames or deletes the directory of a stack or of a module.
    pub(super) fn change_directory(&mut self) -> Option<String> {
        let files = self.disk.files("/main.tf");
        let file = self.pick(&files)?;
        let directory = file.trim_end_matches("/main.tf");
        let all_files = self.disk.all_files();
        let files_inside = all_files
            .iter()
            .filter(|it| it.starts_with(&format!("{directory}/")));
        // Some clients report each file, and others only the directory.
        let mut changes: Vec<_> = match self.random.below(2) {
            0 => vec![directory],
            _ => files_inside.map(String::as_str).collect(),
        };
        if self.random.below(2) == 0 {
            self.disk.remove(directory);
            self.editor.report_files(&changes);
            return Some(format!("deleted {directory}"));
        }
        let to = format!("{directory}-renamed");
        if self.disk.path(&to).exists() {
            return None;
        }
        fs::rename(self.disk.path(directory), self.disk.path(&to)).unwrap();
        changes.push(&to);
        self.editor.report_files(&changes);
        Some(format!("renamed {directory} to {to}"))
    }

    /// Restores the original contents of a directory, and deletes any files or renamed copy that
    /// earlier steps created.
    pub(super) fn restore_directory(&mut self) -> Option<String> {
        let files: Vec<_> = self.disk.original.keys().cloned().collect();
        let file = self.pick(&files)?;
        let (directory, _) = file.rsplit_once('/')?;
        let prefix = format!("{directory}/");
        let mut changes = Vec::new();
        for file in self.disk.all_files() {
            if file.starts_with(&prefix) && !self.disk.original.contains_key(&file) {
                self.disk.remove(&file);
                changes.push(file);
            }
        }
        let renamed = format!("{directory}-renamed");
        if self.disk.path(&renamed).exists() {
            self.disk.remove(&renamed);
            changes.push(renamed);
        }
        for (file, content) in &self.disk.original {
            if file.starts_with(&prefix) {
                self.disk.replace(file, content);
                changes.push(file.clone());
            }
        }
        let changes: Vec<_> = changes.iter().map(String::as_str).collect();
        self.editor.report_files(&changes);
        Some(format!("restored {directory}"))
    }

    /// Replaces or deletes a `gantrycd.hcl`, in the editor if it is open and otherwise on disk.
    pub(super) fn change_settings(&mut self) -> Option<String> {
        // `one` and `two` are the generated workspaces.
        let file = ["one/gantrycd.hcl", "two/gantrycd.hcl"][self.random.below(2)];
        let text = SETTINGS[self.random.below(SETTINGS.len())];
        if self.editor.documents().any(|(path, ..)| path == file) {
            self.editor.set_text(file, text);
        } else if text.is_empty() && self.disk.path(file).exists() {
            self.disk.remove(file);
            self.editor.report_files(&[file]);
        } else {
            self.disk.replace(file, text.as_bytes());
            self.editor.report_files(&[file]);
        }
        Some(format!("set {file} to {text:?}"))
    }
}
