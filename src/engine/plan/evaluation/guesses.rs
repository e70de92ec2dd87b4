//! Evaluates names that depend on unknown inputs as if those were the same in every stack, so that
//! equal expressions produce equal strings. This finds likely dependencies between stacks whose variables
//! aren't set.
//!
//! ```hcl
//! # queues
//! resource "aws_sqs_queue" "shop" { name = "shop-${var.env}" }
//!
//! # app
//! data "aws_sqs_queue" "shop" { name = "shop-${var.env}" }
//! ```
//!
//! Without a value for `env`, the name is unknown in both stacks, yet it probably refers to the
//! same object. A *guess* treats `shop-<var.env>` as a known name. A match proves nothing: it
//! only shows that one stack may depend on the other.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::mention::{Guess, NameForm, PlainName, WordHash};
use gantrycd_identity::{IdHash, PlacementPart};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Hole, HoleKind, PartialText, Type, Value};
use rustc_hash::FxHashSet;

use super::{Evaluation, Evaluations, InstanceId};

/// The evaluations of a stack that guess unknown inputs, starting with the one that assumes the
/// least.
pub(crate) struct Guesses<'a> {
    /// The evaluation that guesses the Terraform workspace. It's `None` unless the workspace is
    /// unknown and the code mentions it.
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

    /// Whether a name is nothing but the value of a root variable or the workspace. Unrelated
    /// objects are often named after the same environment, so a guessed name also needs some
    /// literal text.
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
    /// The value of `terraform.workspace`, if it's known or this evaluation guesses it.
    pub(super) fn workspace(&self) -> Option<&str> {
        let guessed = self.guess.map(|_| &*self.stack.workspace);
        self.stack.known_workspace().or(guessed)
    }

    /// Returns the opaque string for a root variable that has no value. Only variables that accept a
    /// string can have one.
    pub(super) fn guess_variable(&self, name: &str, variable: &MergedBlock) -> Option<Value> {
        if self.guess != Some(Guess::EqualInputs) {
            return None;
        }
        let text = Value::text(&HoleKind::Input.hole(&format!("var.{name}")));
        match variable.type_constraint() {
            Some(constraint) => {
                let value = constraint.apply(&text, self.budget());
                (value.ty() == Type::Text && value.is_known()).then_some(value)
            }
            None => Some(text),
        }
    }

    /// Returns the hole for an unknown account or region, if this evaluation guesses them.
    pub(crate) fn guess_placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        match (self.guess, part) {
            (Some(Guess::EqualInputs), PlacementPart::Account) => Some(Hole::SCOPE.as_str().into()),
            (Some(Guess::EqualInputs), PlacementPart::Region) => Some(Hole::REGION.as_str().into()),
            _ => None,
        }
    }

    /// Describes the holes in a name and the text around them. Returns `None` unless this evaluation
    /// guesses.
    pub(super) fn describe_guessed_name(&self, text: &str) -> Option<NameForm> {
        let guess = self.guess?;
        let text = PartialText::from(text);
        let holes: BTreeSet<_> = text.holes().map(Hole::as_str).collect();
        let mut literal: String = text.texts().collect();
        literal.retain(|it| it.is_ascii_alphanumeric());
        Some(NameForm::Guessed {
            guess,
            holes: WordHash::new(&String::from_iter(holes)),
            // The literal text may be behind a hole, as in `substr("jobs-${var.env}", 0, 8)`.
            is_distinctive: text.holes().any(Hole::is_computed)
                || PlainName::is_distinctive(&literal.to_ascii_lowercase()),
        })
    }
}
