//! Evaluates names that depend on unknown inputs, so that equal expressions give equal texts.
//!
//! ```hcl
//! # queues
//! resource "aws_sqs_queue" "shop" { name = "shop-${var.env}" }
//!
//! # app
//! data "aws_sqs_queue" "shop" { name = "shop-${var.env}" }
//! ```
//!
//! Without a value for `env`, the name is unknown in both stacks, yet it probably names one object.
//! A guess evaluates both names to `shop-var-env-var`. Such a text proves nothing: it only makes a
//! link between the stacks possible.

use std::cell::OnceCell;
use std::sync::Arc;

use gantrycd_identity::mention::{Guess, PlainName};
use gantrycd_identity::{IdHash, PlacementPart};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Type, Value};
use rustc_hash::FxHashSet;

use super::{Evaluation, Evaluations, InstanceId};

/// Stand for an unknown account and an unknown region. They have the forms of real ones.
pub(crate) const ANY_ACCOUNT: &str = "999999999999";
const ANY_REGION: &str = "us-any-9";

/// The evaluations of a stack that guess, from the one that assumes least.
pub(crate) struct Guesses<'a> {
    /// `None` unless the code needs an unknown Terraform workspace.
    workspace: Option<Evaluation<'a>>,
    equal_inputs: Evaluation<'a>,
    bare_inputs: OnceCell<FxHashSet<IdHash>>,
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
            bare_inputs: OnceCell::new(),
        }
    }

    /// Whether a name is the whole value of a root variable or of the workspace. Unrelated objects
    /// are named after one environment, so a guess needs a literal text beside it.
    pub(crate) fn is_bare_input(&self, name: IdHash) -> bool {
        let evaluation = &self.equal_inputs;
        let inputs = self.bare_inputs.get_or_init(|| {
            let variables = evaluation.tree.root_module().variables.names();
            let texts = variables.filter_map(|name| {
                evaluation
                    .variable_value(InstanceId::ROOT, name)?
                    .to_visible_text()
            });
            let texts = texts.chain(evaluation.workspace().map(Arc::from));
            texts
                .filter_map(|text| Some(PlainName::find(&text)?.id))
                .collect()
        });
        inputs.contains(&name)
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
