//! Resolves the references of one Terragrunt file, as one unit sees it.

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

/// One file in the evaluation of a unit.
pub struct FileScope<'a> {
    pub(super) context: &'a UnitContext<'a>,
    pub(super) file: Arc<TerragruntFile>,
    /// The directory in which the file seems to lie. A stack file can copy it there.
    pub(super) file_directory: PathBuf,
    /// The value of `get_terragrunt_dir`: the directory of the unit, or of the file that is read.
    pub(super) directory: PathBuf,
    pub(super) is_included: bool,
    /// The value of `values`, if a stack file sets it.
    values: Option<Value>,
    /// Whether an expression needed `values`, and there were none.
    lacks_values: Cell<bool>,
    /// In a stack file: the value of `unit` and `stack`.
    pub(super) components: OnceCell<Value>,
    /// By the address of their attribute. `None` while a value is being evaluated.
    results: RefCell<Vec<(usize, Option<Value>)>>,
    pub(super) includes: OnceCell<Vec<Include<'a>>>,
    sections: OnceCell<Sections>,
}

/// An `include` block.
pub(super) struct Include<'a> {
    pub(super) label: Box<str>,
    /// The value of `path`.
    pub(super) location: Location,
    pub(super) strategy: MergeStrategy,
    is_exposed: bool,
    /// `None` if the file is unknown.
    pub(super) scope: Option<FileScope<'a>>,
}

impl<'a> FileScope<'a> {
    /// The scope of a unit's own file, or of a stack file.
    pub fn new(
        context: &'a UnitContext<'a>,
        file: Arc<TerragruntFile>,
        directory: &Path,
        values: Option<Value>,
    ) -> Self {
        Self::without_includes(context, file, directory, values).with_includes()
    }

    /// The scope of another file in the same directory, for the same unit.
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

    /// The blocks and arguments of this file alone.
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

    /// The value of an argument. `None` if it is not set, or null.
    pub(super) fn attribute(&self, body: &Body, name: &str) -> Option<Value> {
        Some(self.evaluate(body.attribute(name)?)).filter(|value| !value.is_null())
    }

    /// The arguments of a block as an object.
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

    /// The absolute form of a path that starts at the unit.
    pub(super) fn resolve_path(&self, path: &str) -> PathBuf {
        normalize(&self.directory.join(path))
    }

    /// The entry for `file`, `fileexists` or `templatefile`, whose paths start at this file.
    fn entry_beside(&self, path: &str) -> Option<Arc<PathEntry>> {
        self.function_entry(&normalize(&self.file_directory.join(path)))
    }

    /// The entry that a function in this file reads. `None` outside of the repository.
    pub(super) fn function_entry(&self, path: &Path) -> Option<Arc<PathEntry>> {
        self.context.function_entry(path, &self.file.path)
    }

    fn local_attributes(&self) -> impl Iterator<Item = &Attribute> {
        let blocks = self.file.body.blocks("locals");
        blocks.flat_map(|block| &block.body.attributes)
    }

    /// Evaluates an attribute once. `None` if it refers to itself.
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

    /// All locals as an object.
    pub(super) fn locals(&self) -> Value {
        let value = |local| self.evaluate_once(local).unwrap_or_else(Value::unknown);
        let entries = self.local_attributes().map(|it| self.entry(it, value(it)));
        Value::object(entries.collect())
    }

    /// Resolves `NAME` of `local.NAME`, after `names_before` other names.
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

    /// The values from the stack file, or else from the file beside the unit.
    fn values(&self) -> Option<Value> {
        let values = self.values.clone().or_else(|| {
            let entry = self.context.entry(&self.directory.join(VALUES_FILE))?;
            let value = || functions::read_variables_file(self.context, &entry);
            entry.exists().then(value)
        });
        self.lacks_values.set(values.is_none());
        Some(self.hide_secrets("values", values?))
    }

    /// Whether the file fails without the `values` of a stack file. Call it after the evaluation.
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

/// An object without attributes, so that the next name of the reference is an error.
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

    /// Whether an unresolved reference is certainly an error, which holds only for `values`. A file
    /// that is read may get the `values` of its reader.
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

    /// Whether a file is certainly missing. Unlike in a module, no apply creates the file first.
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
