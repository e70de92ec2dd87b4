//! Evaluates names that depend on unknown inputs, so that equal expressions give equal texts.
//!
//! `"shop-${var.env}"` is unknown in two stacks, yet it probably names one object. Such a text proves
//! nothing: it only makes a link possible.

use std::sync::Arc;

use gantrycd_identity::PlacementPart;
use gantrycd_identity::mention::Guess;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Type, Value};

use super::{Evaluation, Evaluations};

/// Stand for an unknown account and an unknown region. They have the forms of real ones.
pub(crate) const ANY_ACCOUNT: &str = "999999999999";
const ANY_REGION: &str = "us-any-9";

/// The evaluations of a stack that guess, from the one that assumes least.
pub(crate) struct Guesses<'a> {
    /// `None` unless the code needs an unknown Terraform workspace.
    workspace: Option<Evaluation<'a>>,
    equal_inputs: Evaluation<'a>,
}

impl<'a> Guesses<'a> {
    pub(crate) fn new(evaluations: &Evaluations<'a>) -> Self {
        let guess = |base: &Evaluation<'a>, guess| Evaluation {
            guess: Some(guess),
            hides_outputs: true,
            ..base.with_inputs(base.inputs)
        };
        let mut files = (evaluations.tree.nodes().iter()).flat_map(|node| &node.module.files);
        let needs_workspace = evaluations.stack.known_workspace().is_none()
            && files.any(|file| file.source().text().contains(".workspace"));
        let proven = if evaluations.stack.completeness.inputs.is_partial() {
            evaluations.without_defaults
        } else {
            evaluations.with_defaults
        };
        Self {
            workspace: needs_workspace.then(|| guess(proven, Guess::Workspace)),
            equal_inputs: guess(evaluations.with_defaults, Guess::EqualInputs),
        }
    }

    pub(crate) fn equal_inputs(&self) -> &Evaluation<'a> {
        &self.equal_inputs
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Guess, &Evaluation<'a>)> {
        let workspace = self.workspace.iter().map(|it| (Guess::Workspace, it));
        workspace.chain([(Guess::EqualInputs, &self.equal_inputs)])
    }
}

impl Evaluation<'_> {
    /// The value of `terraform.workspace`.
    pub(super) fn workspace(&self) -> Option<&str> {
        let guessed = self.guess.map(|_| &*self.stack.workspace);
        self.stack.known_workspace().or(guessed)
    }

    /// The stand-in for a root variable without a value. Only a text can have one.
    pub(super) fn guess_variable(&self, name: &str, variable: &MergedBlock) -> Option<Value> {
        if self.guess != Some(Guess::EqualInputs) {
            return None;
        }
        let text = Value::text(&format!("var-{name}-var"));
        match variable.type_constraint() {
            Some(constraint) => {
                let value = constraint.apply(&text, self.budget());
                (value.ty() == Type::Text && value.is_known()).then_some(value)
            }
            None => Some(text),
        }
    }

    /// The stand-in for an unknown part of a placement.
    pub(crate) fn guess_placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        match (self.guess, part) {
            (Some(Guess::EqualInputs), PlacementPart::Account) => Some(ANY_ACCOUNT.into()),
            (Some(Guess::EqualInputs), PlacementPart::Region) => Some(ANY_REGION.into()),
            _ => None,
        }
    }
}
