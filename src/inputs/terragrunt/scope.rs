//! Resolves the references in a Terragrunt file, such as `local.x`, `include.root.locals.x`,
//! `feature.x.value` and `values.x`, and connects the evaluator to Terragrunt's functions.
//!
//! A shared file such as `root.hcl` evaluates differently for each unit that includes it, so a
//! [`FileScope`] represents one file as seen by one unit. Locals are evaluated on demand and
//! cached. References to `dependency` are left unknown, because no state is available at this
//! stage.
//!
//! A problem such as an unreadable or unknown include is recorded as a [`UnitGap`](super::UnitGap).

use std::cell::{Cell, OnceCell, RefCell};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::normalize;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{
    Budget, EvalResult, Location, Marks, ResolvedReference, Scope, Value, ValueEntry, evaluate,
};
use gantrycd_language::syntax::{Attribute, Body, Expression, ExpressionKind, NestedBlock};

use super::context::UnitContext;
use super::file::{TerragruntFile, VALUES_FILE, label};
use super::file_cache::PathEntry;
use super::functions;
use super::gap::UnitGap;
use super::guards::{Failure, visit_body};
use super::merge::MergeStrategy;
use super::sections::Sections;

/// The scope for evaluating one Terragrunt file on behalf of one unit.
pub struct FileScope<'a> {
    pub(super) context: &'a UnitContext<'a>,
    pub(super) file: Arc<TerragruntFile>,
    /// The directory that the file appears to be in. This differs from its real directory if a
    /// stack file copies it.
    pub(super) file_directory: PathBuf,
    /// The result of `get_terragrunt_dir()`: the unit's directory, or that of the file loaded with
    /// `read_terragrunt_config`.
    pub(super) directory: PathBuf,
    pub(super) is_included: bool,
    /// The `values` object, if a stack file passes one.
    values: Option<Value>,
    /// Whether an expression referred to `values` although none were available.
    lacks_values: Cell<bool>,
    /// In a stack file, an object with the values of the `unit` and `stack` variables.
    pub(super) components: OnceCell<Value>,
    /// Cached attribute values, sorted by the attribute's memory address. A value is `None` while
    /// it is being evaluated, or if it exceeded the budget.
    results: RefCell<Vec<(usize, Option<Value>)>>,
    pub(super) includes: OnceCell<Vec<Include<'a>>>,
    sections: OnceCell<Sections>,
}

/// An `include` block.
pub(super) struct Include<'a> {
    pub(super) label: Box<str>,
    /// The location of the `path` argument's value.
    pub(super) location: Location,
    pub(super) strategy: MergeStrategy,
    is_exposed: bool,
    /// The included file's scope, or `None` if the file or merge strategy is unknown.
    pub(super) scope: Option<FileScope<'a>>,
}

impl<'a> FileScope<'a> {
    /// Creates the scope for a file that isn't itself included, such as a unit's own file or a
    /// stack file, and loads its includes.
    pub fn new(
        context: &'a UnitContext<'a>,
        file: Arc<TerragruntFile>,
        directory: &Path,
        values: Option<Value>,
    ) -> Self {
        Self::without_includes(context, file, directory, values).with_includes()
    }

    /// Creates a scope for another file in the same directory, on behalf of the same unit.
    pub(super) fn sibling(&self, file: Arc<TerragruntFile>) -> Self {
        let scope = Self {
            file_directory: self.file_directory.clone(),
            ..Self::without_includes(self.context, file, &self.directory, self.values.clone())
        };
        scope.with_includes()
    }

    fn with_includes(self) -> Self {
        let blocks = self.file.body.blocks("include");
        let includes = blocks.map(|block| self.read_include(block)).collect();
        self.includes.get_or_init(|| includes);
        self
    }

    fn without_includes(
        context: &'a UnitContext<'a>,
        file: Arc<TerragruntFile>,
        directory: &Path,
        values: Option<Value>,
    ) -> Self {
        if file.may_hide_blocks {
            context.add_gap(UnitGap::UnreadableFile);
        }
        Self {
            context,
            file,
            file_directory: directory.to_owned(),
            directory: directory.to_owned(),
            is_included: false,
            values,
            lacks_values: Cell::default(),
            components: OnceCell::new(),
            results: RefCell::default(),
            includes: OnceCell::new(),
            sections: OnceCell::new(),
        }
    }

    fn read_include(&self, block: &NestedBlock) -> Include<'a> {
        let span = block.body.attribute("path").map(|it| it.text_span());
        let strategy = MergeStrategy::parse(self.attribute(&block.body, "merge_strategy"));
        let scope = self.attribute(&block.body, "path").and_then(|path| {
            let path = self.resolve_path(path.as_text()?);
            let file = self.context.shared_file(&self.context.entry(&path)?)?;
            let values = self.values.clone();
            Some(Self {
                file_directory: path.parent()?.to_owned(),
                is_included: true,
                ..Self::without_includes(self.context, file, &self.directory, values)
            })
        });
        let scope = if strategy.is_some() { scope } else { None };
        match &scope {
            None => self.context.add_gap(UnitGap::UnknownInclude),
            Some(scope) if scope.file.body.blocks("include").next().is_some() => {
                self.context.add_gap(UnitGap::NestedInclude);
            }
            Some(_) => {}
        }
        let expose = self.attribute(&block.body, "expose");
        Include {
            label: label(block).into(),
            location: self.file.location(span.unwrap_or(block.header)),
            strategy: strategy.unwrap_or(MergeStrategy::Shallow),
            is_exposed: expose.and_then(|it| it.as_bool()) == Some(true),
            scope,
        }
    }

    pub(super) fn includes(&self) -> &[Include<'a>] {
        self.includes.get().map_or(&[], Vec::as_slice)
    }

    /// Returns this file's evaluated blocks and arguments, without merging its includes.
    pub(super) fn sections(&self) -> &Sections {
        let body = &self.file.body;
        self.sections.get_or_init(|| {
            self.inspect();
            Sections::read(self, body)
        })
    }

    pub(super) fn evaluate(&self, expression: &Expression) -> Value {
        evaluate(expression, self, &self.file.path)
    }

    /// Evaluates an argument in `body`. Returns `None` if it is unset or null.
    pub(super) fn attribute(&self, body: &Body, name: &str) -> Option<Value> {
        Some(self.evaluate(body.attribute(name)?)).filter(|value| !value.is_null())
    }

    /// Evaluates a block's arguments into an object.
    pub(super) fn block_value(&self, block: &NestedBlock) -> Value {
        let entries = block
            .body
            .attributes
            .iter()
            .map(|it| self.entry(it, self.evaluate(&it.value)));
        Value::object(entries.collect())
    }

    fn entry(&self, attribute: &Attribute, value: Value) -> ValueEntry {
        ValueEntry {
            key_location: Some(self.file.location(attribute.name.span)),
            ..ValueEntry::new(&attribute.name.text, value)
        }
    }

    /// Resolves a path relative to `get_terragrunt_dir()`, and normalizes it.
    pub(super) fn resolve_path(&self, path: &str) -> PathBuf {
        normalize(&self.directory.join(path))
    }

    /// Looks up a path for `file`, `fileexists` or `templatefile`, which resolve paths relative to
    /// this file.
    fn entry_beside(&self, path: &str) -> Option<Arc<PathEntry>> {
        self.function_entry(&normalize(&self.file_directory.join(path)))
    }

    /// Looks up a path that a function in this file reads. Returns `None` if it is outside the
    /// repository.
    pub(super) fn function_entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        self.context.function_entry(path, &self.file.path)
    }

    fn local_attributes(&self) -> impl Iterator<Item = &Attribute> {
        let blocks = self.file.body.blocks("locals");
        blocks.flat_map(|block| &block.body.attributes)
    }

    /// Evaluates an attribute and caches the result. Returns `None` on a reference cycle, or if the
    /// value exceeds the budget.
    pub(super) fn evaluate_once(&self, attribute: &Attribute) -> Option<Value> {
        let key = std::ptr::from_ref(attribute).addr();
        let find = || self.results.borrow().binary_search_by_key(&key, |it| it.0);
        match find() {
            Ok(position) => return self.results.borrow()[position].1.clone(),
            Err(position) => self.results.borrow_mut().insert(position, (key, None)),
        }
        let value = self.hide_secrets(&attribute.name.text, self.evaluate(&attribute.value));
        let value = Some(value).filter(|it| self.context.budget.keep(it));
        let position = find().ok()?;
        self.results.borrow_mut()[position].1.clone_from(&value);
        value
    }

    pub(super) fn evaluate_locals(&self) {
        self.inspect();
        self.local_attributes()
            .for_each(|local| _ = self.evaluate_once(local));
    }

    /// Evaluates all of the file's locals into an object.
    pub(super) fn locals(&self) -> Value {
        let value = |local| self.evaluate_once(local).unwrap_or_else(Value::unknown);
        let entries = self.local_attributes().map(|it| self.entry(it, value(it)));
        Value::object(entries.collect())
    }

    /// Resolves the local called `name`. `names_before` is the number of names between the
    /// reference's root and `name`: 0 for `local.x`, and 2 for `include.root.locals.x`.
    fn resolve_local(&self, name: &str, names_before: usize) -> Option<ResolvedReference> {
        match self.local_attributes().find(|it| *it.name.text == *name) {
            Some(local) => Some(ResolvedReference::new(
                self.evaluate_once(local)?,
                names_before + 1,
            )),
            None => (!self.file.has_errors).then(|| missing_attribute(names_before)),
        }
    }

    fn resolve_include(&self, names: &[&str]) -> Option<ResolvedReference> {
        let (include, used) = match (self.includes(), names) {
            ([only], _) if only.label.is_empty() => (only, 0),
            (all, [label, ..]) => (all.iter().find(|it| *it.label == **label)?, 1),
            _ => return None,
        };
        if !include.is_exposed {
            return None;
        }
        let scope = include.scope.as_ref()?;
        let value = match names[used..] {
            ["locals", name, ..] => return scope.resolve_local(name, used + 1),
            ["locals"] => return Some(ResolvedReference::new(scope.locals(), used + 1)),
            _ => scope.sections().to_value(scope),
        };
        Some(ResolvedReference::new(value, used))
    }

    /// Returns the `values` passed by a stack file, falling back to the unit's
    /// `terragrunt.values.hcl`.
    fn values(&self) -> Option<Value> {
        let values = self.values.clone().or_else(|| {
            let entry = self.context.entry(&self.directory.join(VALUES_FILE))?;
            let value = || functions::read_variables_file(self.context, &entry);
            entry.exists().then(value)
        });
        self.lacks_values.set(values.is_none());
        Some(self.hide_secrets("values", values?))
    }

    /// Whether the file is a template that needs `values` from a stack file but didn't receive any.
    /// Call this after evaluating the file.
    pub(super) fn is_template(&self) -> bool {
        let mut needs_values = false;
        if self.lacks_values.get() {
            visit_body(self, &self.file.body, &mut |expression, guards| {
                needs_values |= matches!(
                    &expression.kind,
                    ExpressionKind::Variable(name) if *name == "values"
                ) && !guards.uses_loop_variable(expression)
                    && guards.failure() != Failure::Never;
                !needs_values
            });
        }
        needs_values
    }
}

/// Resolves a reference to an empty object, so that selecting its next name is an error.
fn missing_attribute(names_used: usize) -> ResolvedReference {
    ResolvedReference::new(Value::object(Vec::new()), names_used)
}

impl Scope for FileScope<'_> {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        match (root, names) {
            ("local", [name, ..]) => self.resolve_local(name, 0),
            ("include", _) => self.resolve_include(names),
            ("feature", [name, "value", ..]) => Some(ResolvedReference::new(
                self.hide_secrets(name, self.feature(name)?),
                2,
            )),
            ("values", _) => Some(ResolvedReference::new(self.values()?, 0)),
            ("unit" | "stack", _) => {
                let components = self.components.get()?.entry_value(root)?;
                Some(ResolvedReference::new(components.clone(), 0))
            }
            _ => None,
        }
    }

    /// Whether an unresolved reference is definitely an error. This is only the case for `values`,
    /// and not within `read_terragrunt_config`, where a file may inherit its caller's `values`.
    fn lacks_variable(&self, root: &str) -> bool {
        root == "values" && !self.context.is_in_read_file()
    }

    fn budget(&self) -> Option<&Budget> {
        Some(&self.context.budget)
    }

    fn report_limit(&self, limit: Limit, _: Span) {
        self.context.add_gap(UnitGap::Limit(limit));
    }

    fn has_file(&self, path: &str) -> bool {
        self.entry_beside(path).is_some_and(|it| it.is_file())
    }

    /// Whether a file is definitely missing. In a Terraform module, an apply might create the file
    /// first, but that can't happen here.
    fn lacks_file(&self, path: &str) -> bool {
        self.entry_beside(path).is_some_and(|it| !it.exists())
    }

    fn file(&self, path: &str) -> Option<Arc<[u8]>> {
        self.context.bytes(&*self.entry_beside(path)?)
    }

    fn add_data_file(&self, path: &str, source: &Source) -> Option<Arc<Path>> {
        let entry = self.entry_beside(path)?;
        self.context.add_data_file(&entry, source);
        Some(entry.path.clone())
    }

    fn has_function(&self, name: &str) -> bool {
        functions::find(name).is_some()
    }

    fn call(&self, name: &str, arguments: &[Value]) -> EvalResult {
        functions::find(name).map_or(Ok(Value::unknown()), |call| call(self, arguments))
    }

    fn is_inspection(&self) -> bool {
        self.context.shared.inspection.is_some()
    }

    fn mark_unknown_call(&self, name: &str, span: Span) -> Marks {
        match self.context.shared.inspection {
            Some(inspection) => {
                inspection.mark_unknown_call((name.into(), self.file.location(span)))
            }
            None => Marks::default(),
        }
    }

    fn secret_texts(&self) -> &[String] {
        let inspection = self.context.shared.inspection;
        inspection.map_or(&[], |inspection| &inspection.secret_texts)
    }

    fn generates_code(&self) -> bool {
        true
    }
}
