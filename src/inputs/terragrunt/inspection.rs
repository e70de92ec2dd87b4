//! Records the value that one expression of a Terragrunt file has in each unit.

use std::path::{Path, PathBuf};

use dashmap::DashMap;

use crate::language::eval::Value;
use crate::language::syntax::Expression;

use super::scope::FileScope;

/// An expression that a user asks about.
pub(super) struct UnitInspection<'a> {
    pub(super) file: &'a Path,
    pub(super) expression: &'a Expression,
    /// By the directory of the unit or of the stack file.
    pub(super) values: DashMap<PathBuf, Value>,
}

impl FileScope<'_> {
    /// Records the value if this is the inspected file.
    pub(super) fn inspect(&self) {
        let inspection = self.context.shared.inspection;
        if let Some(inspection) = inspection.filter(|it| *it.file == *self.file.path) {
            // Otherwise the next unit would reuse the file, and get no value.
            self.context.mark_unit_specific();
            let directory = self.context.directory;
            if !inspection.values.contains_key(directory) {
                let value = self.evaluate(inspection.expression);
                inspection.values.insert(directory.to_owned(), value);
            }
        }
    }
}
