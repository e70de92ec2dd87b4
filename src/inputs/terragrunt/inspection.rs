//! Evaluates units again for a user who reads their values, so that secrets get a mark.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use dashmap::DashMap;
use gantrycd_base::text::secrets::{holds_secret, is_switch};
use gantrycd_language::eval::{Location, Marks, Value};
use gantrycd_language::syntax::Expression;
use parking_lot::Mutex;

use super::scope::FileScope;
use super::unit::Unit;

/// Shorter secrets are not searched for in other values, because they would match by chance.
const MIN_SECRET_LENGTH: usize = 4;

/// The values that a user asks about.
#[derive(Clone, Copy)]
pub enum UnitQuestion<'a> {
    /// The merged `inputs`.
    Inputs,
    /// An expression of the file with this path.
    Expression(&'a Path, &'a Expression),
}

/// The name of a function without a known result, and its call.
type UnknownCall = (Box<str>, Location);

/// The answer to a [`UnitQuestion`] in one unit.
pub struct UnitAnswer {
    pub value: Value,
    /// The calls that make it unknown, sorted.
    pub unknown_calls: Vec<UnknownCall>,
}

pub(super) struct UnitInspection<'a> {
    question: UnitQuestion<'a>,
    /// Those of all inspected units, because units share the files that they read.
    pub(super) secret_texts: Vec<String>,
    /// By the directory of the unit or of the stack file.
    values: DashMap<PathBuf, Value>,
    /// By the number of their mark.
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
            .hidden_by_content(&self.secret_texts);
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

/// The texts in the sensitive parts of a value that are long enough to search for.
pub fn list_marked_texts(value: &Value) -> Vec<String> {
    if !value.is_sensitive() {
        return value.children().flat_map(list_marked_texts).collect();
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
    /// Whether the unit's module marks this variable as a secret. Terragrunt has no sensitive
    /// values, but the variables that get them are marked.
    pub fn has_sensitive_variable(&self, name: &str) -> bool {
        let variable = self.module.variables.get(name);
        variable.is_some_and(|block| block.secret_mark().is_sensitive())
    }
}

impl FileScope<'_> {
    /// Records the value if this is the inspected file.
    pub(super) fn inspect(&self) {
        if let Some(inspection) = self.context.shared.inspection
            && let UnitQuestion::Expression(file, expression) = inspection.question
            && *file == *self.file.path
        {
            // Otherwise the next unit would reuse the file, and get no value.
            self.context.mark_unit_specific();
            let directory = self.context.directory;
            if !inspection.values.contains_key(directory) {
                let value = self.evaluate(expression);
                inspection.values.insert(directory.to_owned(), value);
            }
        }
    }

    /// In an inspection, marks the secrets of a value that has this name.
    pub(super) fn hide_secrets(&self, name: &str, value: Value) -> Value {
        match self.context.shared.inspection {
            Some(_) => value.hidden_by_name(name),
            None => value,
        }
    }
}
