//! Explains why a value is unknown by collecting the references responsible. For
//! `"${local.team}-${var.env}"`, a hover can then point out that `var.env` has no value.
//!
//! Each reference that is a root cause, such as an unset variable, is assigned a numbered mark,
//! which the evaluator propagates to every value derived from it. A result's marks thus identify
//! its causes. The list may be incomplete, so an empty list doesn't prove anything.

use gantrycd_base::text::Span;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Location, Marks};

use crate::model::{UnknownReason, UnknownReference};

use super::instances::is_repeated;
use super::scope::EvaluationScope;
use super::{Evaluation, OutputSource};

/// The maximum number of references reported for one value.
const MAX_REFERENCES: usize = 5;

impl Evaluation<'_> {
    /// Starts collecting the references that make values unknown. This slows down evaluation, so it
    /// is reserved for explanations.
    pub(crate) fn collect_unknown_references(&self) {
        self.unknown_references.replace(Some(Vec::new()));
    }

    /// Returns the collected references that correspond to a value's `marks`, sorted and limited to
    /// [`MAX_REFERENCES`].
    pub(crate) fn unknown_references(&self, marks: Marks) -> Vec<UnknownReference> {
        let collected = self.unknown_references.borrow();
        let collected = collected.as_deref().unwrap_or_default();
        let numbers = marks.reference_numbers();
        let mut references: Vec<_> = numbers.map(|number| collected[number].clone()).collect();
        references.sort();
        references.truncate(MAX_REFERENCES);
        references
    }
}

impl EvaluationScope<'_> {
    /// Records an unknown reference and returns its mark, which is the same for equal references.
    /// Returns no mark if collection is off or the reference isn't the root cause.
    pub(super) fn collect_reference(&self, root: &str, names: &[&str], span: Span) -> Marks {
        if self.evaluation.unknown_references.borrow().is_none() {
            return Marks::default();
        }
        let unknown = self.find_reason(root, names, span);
        unknown.map_or_default(|it| self.collect_unknown(it))
    }

    pub(super) fn collect_unknown(&self, unknown: UnknownReference) -> Marks {
        let mut collected = self.evaluation.unknown_references.borrow_mut();
        let collected = collected.get_or_insert_default();
        let number = collected.iter().position(|known| *known == unknown);
        Marks::unknown_reference(number.unwrap_or_else(|| {
            collected.push(unknown);
            collected.len() - 1
        }))
    }

    /// Determines why a reference is unknown. Returns `None` if the reference isn't itself the
    /// cause, as in a cycle.
    fn find_reason(&self, root: &str, names: &[&str], span: Span) -> Option<UnknownReference> {
        let evaluation = self.evaluation;
        let instance = evaluation.instance_data(self.instance);
        let node = &evaluation.tree.nodes()[instance.module_node];
        let reason = match (root, names) {
            ("var", [name, ..]) => {
                if let Some(variable) = node.module.variables.get(name) {
                    return Some(UnknownReference {
                        reference: format!("var.{name}").into(),
                        location: variable.base().header_location(),
                        reason: self.find_variable_reason(name, variable)?,
                    });
                }
                UnknownReason::Undeclared
            }
            ("local", [name, ..]) if node.module.local(name).is_none() => UnknownReason::Undeclared,
            ("module", [call, ..]) => match evaluation.called_node(self.instance, call) {
                Some(_) if node.module.calls.get(call).is_some_and(is_repeated) => {
                    UnknownReason::UnknownInstances
                }
                Some(_) => return None,
                None => UnknownReason::UnreadModule,
            },
            ("each" | "count", _) => UnknownReason::UnknownInstances,
            ("terraform" | "tofu" | "path", _) => UnknownReason::RuntimeValue,
            ("self" | "local", _) | (_, []) => return None,
            ("data", [data_type, ..])
                if evaluation.is_inspection && OutputSource::from_type(data_type).is_some() =>
            {
                UnknownReason::OtherState
            }
            _ => UnknownReason::ProviderValue,
        };
        Some(UnknownReference {
            reference: self.file.source().slice(span).into(),
            location: Location::new(&self.file.path, span),
            reason,
        })
    }

    fn find_variable_reason(&self, name: &str, variable: &MergedBlock) -> Option<UnknownReason> {
        let evaluation = self.evaluation;
        let instance = evaluation.instance_data(self.instance);
        let caller = &evaluation.tree.nodes()[instance.module_node].caller;
        let is_given = match caller {
            Some((_, call)) => call.attribute(name).is_some(),
            None if evaluation.inputs.values.contains_key(name)
                || !evaluation.inputs.is_complete =>
            {
                return Some(UnknownReason::MayHaveValue);
            }
            None => false,
        };
        (!is_given && variable.attribute("default").is_none()).then_some(UnknownReason::NoValue)
    }
}
