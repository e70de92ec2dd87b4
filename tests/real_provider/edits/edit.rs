//! An edit of the stack `b`, and its effects on the stack `a`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::support::example::Example;

/// The effect of an apply of `b` on `a`. The first five are values of `harm` in a finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    Destroys,
    Renames,
    Breaks,
    Fails,
    TakesOver,
    /// `b` no longer manages a shared object, and `a` still has it.
    Resolves,
}

/// Effects with their addresses in `b`.
pub type Effects = BTreeSet<(Effect, String)>;

enum Step {
    Delete {
        header: String,
    },
    Replace {
        old: &'static str,
        new: &'static str,
    },
    Add(&'static str),
    SetVariables(&'static str),
}

#[derive(Default)]
pub struct Edit {
    pub name: &'static str,
    steps: Vec<Step>,
    /// The options of `plan`.
    pub options: Vec<&'static str>,
    /// The edit's part of the effects of its round. The real apply must confirm it.
    pub effects: Effects,
}

impl Edit {
    pub fn new(name: &'static str) -> Self {
        Self {
            name,
            ..Self::default()
        }
    }

    /// Deletes the block of a resource, a module call or an output.
    pub fn delete(mut self, address: &str) -> Self {
        let header = match address.split_once('.').unwrap() {
            (kind @ ("module" | "output"), label) => format!("{kind} {label:?} {{\n"),
            (resource_type, label) => format!("resource {resource_type:?} {label:?} {{\n"),
        };
        self.steps.push(Step::Delete { header });
        self
    }

    pub fn replace(mut self, old: &'static str, new: &'static str) -> Self {
        self.steps.push(Step::Replace { old, new });
        self
    }

    pub fn append(mut self, block: &'static str) -> Self {
        self.steps.push(Step::Add(block));
        self
    }

    /// Replaces the text of `terraform.tfvars`.
    pub fn set_variables(mut self, text: &'static str) -> Self {
        self.steps.push(Step::SetVariables(text));
        self
    }

    pub fn option(mut self, option: &'static str) -> Self {
        self.options.push(option);
        self
    }

    pub fn expect(mut self, effect: Effect, address: &str) -> Self {
        self.effects.insert((effect, address.to_owned()));
        self
    }

    /// Changes the files of `b`.
    pub fn write(&self, workspace: &Example) {
        let mut text = workspace.read("b/main.tf");
        for step in &self.steps {
            match step {
                Step::Delete { header } => {
                    let (before, rest) = text.split_once(header).expect(self.name);
                    text = [before, rest.split_once("\n}\n").unwrap().1].concat();
                }
                Step::Replace { old, new } => {
                    assert!(text.contains(old), "{}: no {old}", self.name);
                    text = text.replace(old, new);
                }
                Step::Add(block) => text += &format!("\n{block}\n"),
                Step::SetVariables(variables) => workspace.write("b/terraform.tfvars", variables),
            }
        }
        workspace.write("b/main.tf", text);
    }
}
