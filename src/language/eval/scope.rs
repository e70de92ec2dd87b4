//! The interface between the evaluator and the module: references and files.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};

use super::budget::Budget;
use super::convert::EvalResult;
use super::value::{Marks, Value};

/// Resolves references and reads files for the evaluator, which does no I/O itself.
pub trait Scope {
    /// Returns the value of the reference `root` followed by the attributes `names`. For
    /// `var.tags.Name` the root is `var`, and the names are `tags` and `Name`. The evaluator itself
    /// resolves the names that the scope does not use.
    ///
    /// The scope has to detect cycles and return `None` for them.
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference>;

    /// Whether a reference that starts with `root`, and that is not resolved, is certainly an error.
    fn lacks_variable(&self, _root: &str) -> bool {
        false
    }

    /// The value of a reference that stands for an unknown piece of generated code.
    fn fill_hole(&self, _span: Span) -> Option<Value> {
        None
    }

    /// The mark for a reference without a known value, which results that depend on it get too.
    /// `span` is the reference in its file.
    fn mark_unknown(&self, _root: &str, _names: &[&str], _span: Span) -> Marks {
        Marks::default()
    }

    /// For an inspection: the same for a function that gives no result, although its arguments are known.
    fn mark_unknown_call(&self, _name: &str, _span: Span) -> Marks {
        Marks::default()
    }

    /// The budget that this evaluation shares with others. Without one, it gets its own.
    fn budget(&self) -> Option<&Budget> {
        None
    }

    /// Notes that a limit makes the expression at `span` unknown.
    fn report_limit(&self, _limit: Limit, _span: Span) {}

    /// Whether a [file](Self::file) certainly exists.
    fn has_file(&self, path: &str) -> bool {
        self.file(path).is_some()
    }

    /// The number of bytes in a file, if it is known.
    fn file_size(&self, path: &str) -> Option<usize> {
        Some(self.file(path)?.len())
    }

    /// Whether a [file](Self::file) is certainly missing, so that reading it is an error.
    fn lacks_file(&self, _path: &str) -> bool {
        false
    }

    /// The content of the file that was passed to `file` or `templatefile`. Relative
    /// paths start at the directory that Terraform runs in. `None` if the file is unknown or missing:
    /// it may be created before Terraform runs.
    fn file(&self, _path: &str) -> Option<Arc<[u8]>> {
        None
    }

    /// Keeps the text of a [file](Self::file) in which values will have locations. Returns the path
    /// for these locations.
    fn add_data_file(&self, _path: &str, _source: &Source) -> Option<Arc<Path>> {
        None
    }

    /// The files below a directory, down to `depth` levels, for `fileset`. Their paths start at this
    /// directory. `None` if they are unknown.
    fn files_below(&self, _directory: &str, _depth: usize) -> Option<Vec<String>> {
        None
    }

    /// Whether the scope has a function with this name. It replaces that of Terraform.
    fn has_function(&self, _name: &str) -> bool {
        false
    }

    /// Calls a function of the scope. Arguments can be unknown.
    fn call(&self, _name: &str, _arguments: &[Value]) -> EvalResult {
        Ok(Value::unknown())
    }

    /// Whether texts can become code, so that their origins need a
    /// [`Composition`](super::Composition).
    fn generates_code(&self) -> bool {
        false
    }

    /// Whether a user will read the values, so that secrets get a mark, and an unknown text keeps its
    /// known pieces.
    fn is_inspection(&self) -> bool {
        false
    }

    /// For an inspection: texts that are secrets wherever they occur.
    fn secret_texts(&self) -> &[String] {
        &[]
    }

    /// Whether the question is if the apply fails, when all values are known. An entry with an unknown
    /// value then exists, and an unknown operand may hide the error of the other one.
    fn asks_for_failures(&self) -> bool {
        false
    }

    /// Whether OpenTofu certainly evaluates the expression.
    fn is_opentofu(&self) -> bool {
        false
    }

    /// The absolute path of the directory that Terraform runs in, for `abspath`.
    fn working_directory(&self) -> Option<&Path> {
        None
    }
}

/// The empty scope, in which every reference is unknown.
impl Scope for () {
    fn resolve(&self, _: &str, _: &[&str]) -> Option<ResolvedReference> {
        None
    }
}

/// The value of a reference.
#[derive(Clone, Debug)]
pub struct ResolvedReference {
    /// The value.
    pub value: Value,
    /// The number of names that belong to the reference. The others are attributes of the value.
    pub names_used: usize,
}

impl ResolvedReference {
    /// Creates a resolved reference. `value` is the result of the first `names_used` names of the
    /// reference.
    pub fn new(value: Value, names_used: usize) -> Self {
        Self { value, names_used }
    }
}
