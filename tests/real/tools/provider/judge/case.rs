//! Defines a test case, which is a change to a few stacks, and its text file format:
//!
//! ```text
//! # A description of the change
//!
//! #= before
//! #- a/main@.tf
//! output "net@" { value = "one" }
//! #- a/old@.tf
//! locals {}
//!
//! #= after
//! #- a/main@.tf
//! output "net@" { value = null }
//! #- a/old@.tf is deleted
//! ```
//!
//! Each `#=` section lists only the files that differ from the previous section. An optional third
//! section, `#= respelled`, writes `after` in a different but equivalent way.
//!
//! `@` is a placeholder for the case's *marker*, such as `q0007`, which keeps its names unique when
//! many cases share a workspace.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

/// File contents, keyed by path.
pub type Files = BTreeMap<String, String>;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub name: String,
    pub description: String,
    pub before: Files,
    pub after: Files,
    /// The same configuration as `after`, written in a different but equivalent way.
    pub respelled: Files,
}

/// Returns the marker for a case number, such as `q0007` for 7.
pub fn mark(number: usize) -> String {
    format!("q{number:04}")
}

/// Returns the case number of the first [`mark`] in a string.
pub fn find_mark(text: &str) -> Option<usize> {
    let mut rests = text.split('q').skip(1);
    rests.find_map(|rest| rest.get(..4)?.parse().ok())
}

/// Whether a file is given to the real tools but not to gantrycd-ls. Such files have `hidden` in
/// their path, and simulate `-var` options and other repositories.
pub fn is_hidden(path: &str) -> bool {
    path.contains("hidden")
}

/// Returns the stack that a file belongs to. Stack `a` owns the directory `a`, as well as
/// directories such as `a-modules`.
pub fn stack_of(path: &str) -> Option<&str> {
    path.split_once('/')?.0.split('-').next()
}

/// Returns the stack names in alphabetical order, which is also the order they are first applied
/// in.
pub fn stacks(files: &Files) -> BTreeSet<&str> {
    let code = files.keys().filter(|path| path.ends_with(".tf"));
    code.filter_map(|path| stack_of(path)).collect()
}

/// Returns the paths that were added, edited or deleted.
fn changed_paths<'a>(old: &'a Files, new: &'a Files) -> BTreeSet<&'a str> {
    let paths = old.keys().chain(new.keys()).map(String::as_str);
    (paths.filter(|path| old.get(*path) != new.get(*path))).collect()
}

impl Case {
    pub fn edited_paths(&self) -> BTreeSet<&str> {
        changed_paths(&self.before, &self.after)
    }

    pub fn edited_stacks(&self) -> BTreeSet<&str> {
        let paths = self.edited_paths().into_iter();
        paths.filter_map(stack_of).collect()
    }

    /// Parses a case file. A missing section at the end has the same files as the one before it.
    pub fn parse(name: &str, text: &str) -> Self {
        let mut sections = text.split("\n#= ");
        let description = sections.next().unwrap().trim_start_matches("# ").trim();
        // Each section is applied on top of the previous ones.
        let mut files = Files::new();
        let [before, after, respelled] = std::array::from_fn(|_| {
            for file in sections.next().unwrap_or("").split("#- ").skip(1) {
                let (path, text) = file.split_once('\n').unwrap();
                match path.strip_suffix(" is deleted") {
                    Some(path) => files.remove(path),
                    None => files.insert(path.to_owned(), text.to_owned()),
                };
            }
            files.clone()
        });
        Self {
            name: name.to_owned(),
            description: description.to_owned(),
            before,
            after,
            respelled,
        }
    }
}

/// Writes the case file format, which [`Case::parse`] reads back.
impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "# {}", self.description)?;
        for (title, old, new) in [
            ("before", &Files::new(), &self.before),
            ("after", &self.before, &self.after),
            ("respelled", &self.after, &self.respelled),
        ] {
            if old != new {
                writeln!(f, "\n#= {title}")?;
            }
            for path in changed_paths(old, new) {
                match new.get(path) {
                    Some(text) => write!(f, "#- {path}\n{text}")?,
                    None => writeln!(f, "#- {path} is deleted")?,
                }
            }
        }
        Ok(())
    }
}
