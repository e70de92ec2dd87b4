//! Re-evaluates Terragrunt units in order to show their values to the user, for example in a hover.
//! We call this an *inspection*.
//!
//! Terragrunt has no notion of sensitive values, so an inspection marks likely secrets itself,
//! based on their names and on the module's sensitive variables. It also tracks which function
//! calls, such as `run_cmd`, make a value unknown.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use dashmap::DashMap;
use gantrycd_base::text::secrets::{holds_secret, is_switch};
use gantrycd_language::eval::{Location, Marks, Value};
use gantrycd_language::syntax::Expression;
use parking_lot::Mutex;

use super::scope::FileScope;
use super::unit::Unit;

/// The minimum length of a secret that we search for in other values. Shorter ones would match by
/// coincidence.
const MIN_SECRET_LENGTH: usize = 4;

/// The value that the user wants to see for each unit.
#[derive(Clone, Copy)]
pub enum UnitQuestion<'a> {
    /// The unit's `inputs`, after merging its includes.
    Inputs,
    /// An expression in the file at the given path.
    Expression(&'a Path, &'a Expression),
}

/// The name and location of a function call whose result is unknown.
type UnknownCall = (Box<str>, Location);

/// The answer to a [`UnitQuestion`] for one unit.
pub struct UnitAnswer {
    pub value: Value,
    /// The function calls that make `value` partly or entirely unknown, sorted.
    pub unknown_calls: Vec<UnknownCall>,
}

/// Collects the answers to a [`UnitQuestion`] while units are being re-evaluated.
pub(super) struct UnitInspection<'a> {
    question: UnitQuestion<'a>,
    /// The secret strings from all inspected units. They are pooled because units share the files
    /// they read.
    pub(super) secret_texts: Vec<String>,
    /// The answers so far, keyed by the directory of the unit or stack file.
    values: DashMap<PathBuf, Value>,
    /// The unknown calls, indexed by the reference number in their `Marks`.
    unknown_calls: Mutex<Vec<UnknownCall>>,
}

impl<'a> UnitInspection<'a> {
    pub(super) fn new(question: UnitQuestion<'a>, units: &[&Unit]) -> Self {
        let mut texts = BTreeSet::new();
        for unit in units {
            for input in unit.inputs.entries() {
                let is_marked = unit.has_sensitive_variable(&input.key);
                if is_marked || holds_secret(&input.key) {
                    let mut own = BTreeSet::new();
                    collect_texts(&input.value, &mut own);
                    texts.extend(own.into_iter().filter(|text| is_marked || !is_switch(text)));
                }
            }
        }
        Self {
            question,
            secret_texts: texts.into_iter().collect(),
            values: DashMap::new(),
            unknown_calls: Mutex::default(),
        }
    }

    pub(super) fn mark_unknown_call(&self, call: UnknownCall) -> Marks {
        let mut calls = self.unknown_calls.lock();
        let number = calls.iter().position(|known| *known == call);
        Marks::unknown_reference(number.unwrap_or_else(|| {
            calls.push(call);
            calls.len() - 1
        }))
    }

    pub(super) fn find_answer(&self, directory: &Path) -> Option<UnitAnswer> {
        let value = self
            .values
            .get(directory)?
            .mark_secrets_by_content(&self.secret_texts);
        let calls = self.unknown_calls.lock();
        let numbers = value.marks_of_unknown_parts().reference_numbers();
        let mut unknown_calls: Vec<_> = numbers.map(|number| calls[number].clone()).collect();
        unknown_calls.sort();
        Some(UnitAnswer {
            value,
            unknown_calls,
        })
    }

    pub(super) fn record_inputs(&self, unit: &Unit) {
        if let UnitQuestion::Inputs = self.question {
            self.values
                .insert(unit.directory.to_path_buf(), unit.inputs.clone());
        }
    }
}

/// Returns the strings in a value's sensitive parts that are long enough to search for in other
/// values.
pub fn list_sensitive_strings(value: &Value) -> Vec<String> {
    if !value.is_sensitive() {
        return value.children().flat_map(list_sensitive_strings).collect();
    }
    let mut texts = BTreeSet::new();
    collect_texts(value, &mut texts);
    texts.into_iter().collect()
}

fn collect_texts(value: &Value, texts: &mut BTreeSet<String>) {
    match value.as_text() {
        Some(text) if text.len() >= MIN_SECRET_LENGTH => _ = texts.insert(text.to_owned()),
        _ => value
            .children()
            .for_each(|child| collect_texts(child, texts)),
    }
}

impl Unit {
    /// Whether the unit's module marks the variable `name` as a secret. Terragrunt has no sensitive
    /// values of its own, so we rely on the variables that receive its inputs.
    pub fn has_sensitive_variable(&self, name: &str) -> bool {
        let variable = self.module.variables.get(name);
        variable.is_some_and(|block| block.secret_mark().is_sensitive())
    }
}

impl FileScope<'_> {
    /// Evaluates and records the inspected expression, if it belongs to this scope's file.
    pub(super) fn inspect(&self) {
        if let Some(inspection) = self.context.shared.inspection
            && let UnitQuestion::Expression(file, expression) = inspection.question
            && *file == *self.file.path
        {
            // Otherwise the next unit would reuse the file's cached result and never record a
            // value.
            self.context.mark_unit_specific();
            let directory = self.context.directory;
            if !inspection.values.contains_key(directory) {
                let value = self.evaluate(expression);
                inspection.values.insert(directory.to_owned(), value);
            }
        }
    }

    /// During an inspection, marks the parts of `value` as sensitive that `name` or their own keys
    /// suggest are secrets. Otherwise returns the value unchanged.
    pub(super) fn hide_secrets(&self, name: &str, value: Value) -> Value {
        match self.context.shared.inspection {
            Some(_) => value.mark_secrets_by_name(name),
            None => value,
        }
    }
}
