//! Parses the files in `edits`, which describe edits to a test organization of six stacks, and
//! their expected results. For example, this edit to stack `data` harms stack `web`:
//!
//! ```text
//! == bucket-label
//! edit data
//! - module "uploads"
//! + module "files"
//! harms web
//! proof loses module.uploads.aws_s3_bucket.this[0] arn
//! finds warning breaks-reader web
//! ```
//!
//! These lines describe the edit:
//!
//! - `== NAME` starts an edit.
//! - `edit STACK [OPTION]` selects the stack for the following steps. `OPTION` is either an option
//!   for `plan`, or the word `unplanned` if no plan should be recorded.
//! - `- OLD` replaces text, `append` adds text, and `write FILE` writes a file. Each takes its new
//!   text from the `+ TEXT` lines below it.
//! - `delete ADDRESS` deletes a block, and `remove` deletes the stack's directory.
//!
//! These describe its result:
//!
//! - `harms STACK...` lists the stacks that the edit harms, and `proof ...` says how the real tools
//!   confirm that (see [`Proof`]).
//! - `finds SEVERITY CODE STACK...` expects a finding from `check` with the plans, and lists the
//!   other stacks that the finding names.
//! - `missed REASON` marks a harmful edit that `check` is known not to report.
//! - `order STACK...` is the order in which the real applies succeed.
//! - `reversed fails TEXT` is the error that the last stack fails with if it is applied first.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_support::example::Example;

use super::workspace::{self, States};
use crate::tools::provider::step::Step;

#[derive(Default)]
pub struct Edit {
    pub name: String,
    pub stacks: Vec<StackEdit>,
    /// The stacks that the edit harms, which is empty for a legitimate edit.
    pub victims: Vec<String>,
    pub proof: Option<Proof>,
    /// The expected findings, from the `finds` lines.
    pub findings: BTreeSet<String>,
    pub is_missed: bool,
    /// The order in which to apply the stacks.
    pub order: Vec<String>,
    /// The error to expect if they are applied in the opposite order.
    pub reversed_error: Option<String>,
}

/// The part of an edit that changes one stack.
pub struct StackEdit {
    pub stack: String,
    pub option: Option<String>,
    steps: Vec<Step>,
}

/// The evidence from the real tools that justifies labeling an edit "harmful".
pub enum Proof {
    /// The plan deletes or changes this attribute's value, which every affected stack has in its
    /// state.
    Loses { address: String, attribute: String },
    /// The plan imports an object that the affected stack manages.
    Imports { address: String },
    /// After the real apply, the affected stack's plan fails with this error.
    Fails { error: String },
    /// After the real apply, the affected stack's plan empties a list in this resource.
    Empties { address: String },
}

/// Parses one file of edits, replacing each `{{STACK BLOCK ATTRIBUTE}}` with its value in `states`.
pub fn read(file: &str, states: &States) -> Vec<Edit> {
    let path = workspace::source(&format!("edits/{file}.txt"));
    let text = workspace::paste_ids(&fs::read_to_string(path).unwrap(), states);
    text.split("\n== ").skip(1).map(Edit::parse).collect()
}

impl Edit {
    fn parse(text: &str) -> Self {
        let mut lines = text.lines().peekable();
        let mut edit = Self {
            name: lines.next().unwrap().to_owned(),
            ..Self::default()
        };
        while let Some(line) = lines.next() {
            let (word, rest) = split_word(line);
            // Consumes the following lines that start with `prefix`, and returns them without it.
            let mut take = |prefix: &str| -> Vec<&str> {
                let taken = std::iter::from_fn(|| lines.next_if(|line| line.starts_with(prefix)));
                taken.map(|line| &line[prefix.len()..]).collect()
            };
            let step = match word {
                "-" => Step::Replace {
                    old: [vec![rest], take("- ")].concat().join("\n"),
                    new: take("+ ").join("\n"),
                },
                "append" => Step::Append {
                    text: take("+ ").join("\n"),
                },
                "write" => Step::Write {
                    file: rest.to_owned(),
                    text: take("+ ").join("\n"),
                },
                "delete" => Step::Delete {
                    address: rest.to_owned(),
                },
                "remove" => Step::RemoveDirectory,
                _ => {
                    edit.parse_property(word, rest);
                    continue;
                }
            };
            edit.stacks.last_mut().unwrap().steps.push(step);
        }
        edit
    }

    fn parse_property(&mut self, word: &str, rest: &str) {
        let mut words = rest.split(' ').map(str::to_owned);
        match word {
            "edit" => self.stacks.push(StackEdit {
                stack: words.next().unwrap(),
                option: words.next(),
                steps: Vec::new(),
            }),
            "harms" => self.victims = words.collect(),
            "proof" => self.proof = Some(Proof::parse(rest)),
            "finds" => self.findings.extend([rest.to_owned()]),
            "missed" => self.is_missed = true,
            "order" => self.order = words.collect(),
            "reversed" => self.reversed_error = Some(split_word(rest).1.to_owned()),
            // Skip comments and blank lines.
            "#" | "" => {}
            _ => panic!("{}: unknown word {word}", self.name),
        }
    }

    /// Makes the edit, and returns a hash of the resulting configuration and `plan` options, which
    /// is used to detect an outdated recording.
    pub fn write(&self, workspace: &Example) -> String {
        for StackEdit { stack, steps, .. } in &self.stacks {
            for step in steps {
                step.write(workspace, &workspace::directory(stack));
            }
        }
        let options = self.stacks.iter().flat_map(StackEdit::plan_options);
        workspace::hash_input(workspace, &options.collect::<String>())
    }
}

impl StackEdit {
    pub fn plan_options(&self) -> Vec<&str> {
        self.option.as_deref().into_iter().collect()
    }
}

impl Proof {
    fn parse(text: &str) -> Self {
        let (word, rest) = split_word(text);
        let (address, attribute) = split_word(rest);
        let (address, attribute) = (address.to_owned(), attribute.to_owned());
        match word {
            "loses" => Self::Loses { address, attribute },
            "imports" => Self::Imports { address },
            "empties" => Self::Empties { address },
            "fails" => Self::Fails {
                error: rest.to_owned(),
            },
            _ => panic!("unknown proof {text}"),
        }
    }
}

/// Splits a line into its first word and the rest.
fn split_word(line: &str) -> (&str, &str) {
    line.split_once(' ').unwrap_or((line, ""))
}
