//! The interface through which the expression evaluator accesses its surroundings.
//!
//! The evaluator knows HCL and Terraform's functions, but not what `var.name` refers to or what
//! `file("a.txt")` contains. Terraform modules, Terragrunt files and template files each implement
//! [`Scope`] to provide that. The trait also selects optional evaluation modes, such as marking
//! secrets in values that will be shown to a user.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};

use super::budget::Budget;
use super::convert::EvalResult;
use super::value::{Marks, Value};
use crate::syntax::Expression;

/// Resolves references and reads files for the evaluator, which does no I/O itself.
pub trait Scope {
    /// Resolves the reference that consists of `root` followed by the attribute `names`. For
    /// `var.tags.Name`, the root is `var` and the names are `tags` and `Name`. The evaluator looks
    /// up any names that the scope doesn't consume as attributes of the returned value.
    ///
    /// Implementations must detect reference cycles and return `None` for them.
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference>;

    /// Whether an unresolved reference that starts with `root` is definitely an error, as opposed
    /// to an unknown value.
    fn lacks_variable(&self, _root: &str) -> bool {
        false
    }

    /// Spells the [hole](super::Hole) for an expression whose value is unknown, or `is_secret`.
    /// Returns `None` to leave it anonymous.
    fn name_hole(&self, _expression: &Expression, _is_secret: bool) -> Option<String> {
        None
    }

    /// Whether unset variables are [opaque](Value::is_opaque) strings.
    fn has_opaque_inputs(&self) -> bool {
        false
    }

    /// Returns a value for the unresolved reference at `span`, if that reference stands for an
    /// unknown piece of Terragrunt-generated code.
    fn fill_hole(&self, _span: Span) -> Option<Value> {
        None
    }

    /// Returns the mark that identifies a reference whose value is unknown. The mark propagates to
    /// every result that depends on the reference, so that the caller can tell why a result is
    /// unknown. `span` is the reference's position in its file.
    fn mark_unknown(&self, _root: &str, _names: &[&str], _span: Span) -> Marks {
        Marks::default()
    }

    /// Like `mark_unknown`, but for a function call whose result is unknown even though its
    /// arguments are known. Only called during an inspection.
    fn mark_unknown_call(&self, _name: &str, _span: Span) -> Marks {
        Marks::default()
    }

    /// Returns the marks for each string and number that is written in the evaluated file.
    fn mark_literal(&self) -> Marks {
        Marks::default()
    }

    /// The work budget that this evaluation shares with others. If `None`, the evaluation uses a
    /// fresh budget.
    fn budget(&self) -> Option<&Budget> {
        None
    }

    /// Called when the expression at `span` is unknown because it exceeded a limit.
    fn report_limit(&self, _limit: Limit, _span: Span) {}

    /// Whether a [file](Self::file) is known to exist.
    fn has_file(&self, path: &str) -> bool {
        self.file(path).is_some()
    }

    /// The size of a file in bytes, if known.
    fn file_size(&self, path: &str) -> Option<usize> {
        Some(self.file(path)?.len())
    }

    /// Whether a [file](Self::file) is known to be missing, which makes reading it an error.
    fn lacks_file(&self, _path: &str) -> bool {
        false
    }

    /// Reads a file for a function such as `file` or `templatefile`. Relative paths are resolved
    /// against Terraform's working directory.
    ///
    /// Returns `None` if the file is unknown or missing. A missing file isn't an error in itself,
    /// because it may be created before Terraform runs.
    fn file(&self, _path: &str) -> Option<Arc<[u8]>> {
        None
    }

    /// Registers the source text of a [file](Self::file), so that values read from it can have
    /// locations inside it. Returns the path to use in those locations.
    fn add_data_file(&self, _path: &str, _source: &Source) -> Option<Arc<Path>> {
        None
    }

    /// Lists the files under `directory`, at most `depth` levels deep, for `fileset`. The paths are
    /// relative to `directory`. Returns `None` if the listing is unknown.
    fn files_below(&self, _directory: &str, _depth: usize) -> Option<Vec<String>> {
        None
    }

    /// Whether the scope defines a function with this name. A scope's function takes precedence
    /// over Terraform's built-in one.
    fn has_function(&self, _name: &str) -> bool {
        false
    }

    /// Calls a function that the scope defines. The arguments may be unknown.
    fn call(&self, _name: &str, _arguments: &[Value]) -> EvalResult {
        Ok(Value::unknown())
    }

    /// Whether strings may end up as generated code, as in Terragrunt's `generate` blocks. If so,
    /// their origins record where each [piece](super::TextPiece) was written.
    fn generates_code(&self) -> bool {
        false
    }

    /// Whether this is an inspection, meaning that the values will be shown to a user, as in a
    /// hover. An inspection marks likely secrets as sensitive.
    fn is_inspection(&self) -> bool {
        false
    }

    /// Strings that an inspection must treat as secrets wherever they occur.
    fn secret_texts(&self) -> &[String] {
        &[]
    }

    /// Whether the caller wants to know if the expression will fail during the apply, when all
    /// values are known.
    ///
    /// In this mode, reading an existing entry with an unknown value isn't a possible error. An
    /// error in one operand of `&&` or `||` isn't reported if the other is unknown, because that
    /// operand may turn out to determine the result.
    fn predicts_apply_errors(&self) -> bool {
        false
    }

    /// Whether the expression is known to be evaluated by OpenTofu rather than Terraform.
    fn is_opentofu(&self) -> bool {
        false
    }

    /// The absolute path of Terraform's working directory, for `abspath`.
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

/// The result of [`Scope::resolve`].
#[derive(Clone, Debug)]
pub struct ResolvedReference {
    /// The value of the part of the reference that the scope resolved.
    pub value: Value,
    /// How many of the names after the root the scope consumed. The remaining names are attributes
    /// of `value`.
    pub names_used: usize,
}

impl ResolvedReference {
    /// Creates a result in which `value` corresponds to the root plus the first `names_used` names
    /// of the reference.
    pub fn new(value: Value, names_used: usize) -> Self {
        Self { value, names_used }
    }
}
