//! Describes an edit to stack `b` and its expected effects on stack `a`, which manages or reads
//! some of the same objects.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use serde::{Deserialize, Serialize};

use crate::tools::provider::step::Step;

/// What applying `b` does to `a`. All variants except `Resolves` are values of a finding's `harm`
/// field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// `b` destroys an object that `a` also manages.
    Destroys,
    /// `b` renames an object that `a` also manages.
    Renames,
    /// `b` removes an object or output that `a` reads.
    Breaks,
    /// The apply fails, because `b` tries to create an object that `a` already manages.
    Fails,
    /// `b` starts managing an object that belongs to `a`.
    TakesOver,
    /// `b` stops managing a shared object without destroying it, which resolves the duplicate.
    Resolves,
}

/// Effects, each paired with the address in `b` that causes it.
pub type Effects = BTreeSet<(Effect, String)>;

/// A named edit to `b`, built by chaining its steps and its expected effects.
#[derive(Default)]
pub struct Edit {
    pub name: &'static str,
    steps: Vec<Step>,
    /// Additional command-line options for `plan`.
    pub options: Vec<&'static str>,
    /// The effects expected of this edit, which the real apply must confirm.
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
        let address = address.to_owned();
        self.steps.push(Step::Delete { address });
        self
    }

    /// Replaces text in the configuration.
    pub fn replace(mut self, old: &str, new: &str) -> Self {
        let (old, new) = (old.to_owned(), new.to_owned());
        self.steps.push(Step::Replace { old, new });
        self
    }

    /// Adds a block to the configuration.
    pub fn append(mut self, block: &str) -> Self {
        let text = block.to_owned();
        self.steps.push(Step::Append { text });
        self
    }

    /// Overwrites `terraform.tfvars`.
    pub fn set_variables(mut self, text: &str) -> Self {
        let (file, text) = ("terraform.tfvars".to_owned(), text.to_owned());
        self.steps.push(Step::Write { file, text });
        self
    }

    /// Passes a command-line option to `terraform plan` or `tofu plan`.
    pub fn option(mut self, option: &'static str) -> Self {
        self.options.push(option);
        self
    }

    /// Expects the resource or output at `address` in `b` to have `effect` on `a`.
    pub fn expect(mut self, effect: Effect, address: &str) -> Self {
        self.effects.insert((effect, address.to_owned()));
        self
    }

    /// Makes the edit in the files of `b`.
    pub fn write(&self, workspace: &Example) {
        for step in &self.steps {
            step.write(workspace, "b");
        }
    }
}
