//! Defines a test case, which is a change to a few stacks, and its text file format.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

/// Texts by path. `@` stands for the [`mark`] of the case.
pub type Files = BTreeMap<String, String>;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub name: String,
    pub description: String,
    pub before: Files,
    pub after: Files,
    /// Means the same to Terraform as `after`.
    pub respelled: Files,
}

/// A word that keeps the names of a case apart from those of other cases.
pub fn mark(number: usize) -> String {
    format!("q{number:04}")
}

/// The number of the first mark in a text.
pub fn find_mark(text: &str) -> Option<usize> {
    let mut rests = text.split('q').skip(1);
    rests.find_map(|rest| rest.get(..4)?.parse().ok())
}

/// Whether only the real tools get a file. It stands for `-var`, or for another repository.
pub fn is_hidden(path: &str) -> bool {
    path.contains("hidden")
}

/// The stack `a` has the directory `a`, and others such as `a-modules`.
pub fn stack_of(path: &str) -> Option<&str> {
    path.split_once('/')?.0.split('-').next()
}

/// The stacks in the order of their first applies.
pub fn stacks(files: &Files) -> BTreeSet<&str> {
    let code = files.keys().filter(|path| path.ends_with(".tf"));
    code.filter_map(|path| stack_of(path)).collect()
}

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

    pub fn parse(name: &str, text: &str) -> Self {
        let mut sections = text.split("\n#= ");
        let description = sections.next().unwrap().trim_start_matches("# ").trim();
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

/// Each section has the files that differ from the previous section.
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
