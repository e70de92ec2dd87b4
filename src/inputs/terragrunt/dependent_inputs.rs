//! Captures the inputs of a Terragrunt unit that read dependency outputs, such as
//! `vpc_id = dependency.vpc.outputs.id`.
//!
//! Units are evaluated before any state is available, so these inputs are unknown at first. We keep
//! each expression along with the values of its other references, which lets the planner
//! re-evaluate it once it has the outputs.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_language::eval::{
    Budget, EvalResult, KeyLookup, Location, ResolvedReference, Scope, Value,
    evaluate_with_uncertainty,
};
use gantrycd_language::syntax::{Body, EntryExpression, Expression, ExpressionKind, KeyExpression};

use super::Unit;
use super::scope::FileScope;
use super::sections::Sections;

/// An expression that reads dependency outputs, saved for later evaluation. This is usually an
/// entry in `inputs = { … }` or in an object passed to `inputs = merge(…)`. For other expressions,
/// such as an interpolation in a `generate` block's `contents`, `name` is empty.
#[derive(Clone, Debug)]
pub struct DependentInput {
    pub name: Arc<str>,
    key: Location,
    expression: Expression,
    /// The values of references other than dependency outputs, keyed by their source text.
    references: Vec<(String, ResolvedReference)>,
}

impl DependentInput {
    /// Returns the literal key that the expression selects from the reference at `reference`, such
    /// as `sales` in `arns["sales"]`.
    pub fn find_selected_key(&self, reference: Span) -> Option<&str> {
        let mut expression = &self.expression;
        loop {
            match &expression.kind {
                ExpressionKind::Attribute(source, name) if source.span == reference => {
                    return Some(&name.text);
                }
                ExpressionKind::Index(source, key) if source.span == reference => {
                    return Some(key.literal()?.0);
                }
                _ => {
                    expression = expression
                        .children()
                        .into_iter()
                        .find(|child| child.span.contains(reference))?
                }
            }
        }
    }

    fn from_entry(scope: &FileScope, entry: &EntryExpression) -> Option<Self> {
        let key = match &entry.key {
            KeyExpression::Name(name) => name.span,
            KeyExpression::Expression(key) => key.span,
        };
        Self::new(scope, (entry.key.literal()?.0, key), &entry.value)
    }

    pub(super) fn new(
        scope: &FileScope,
        (name, key): (&str, Span),
        expression: &Expression,
    ) -> Option<Self> {
        if !reads_dependency(expression) {
            return None;
        }
        let mut references = Vec::new();
        add_references(scope, expression, &mut references);
        Some(Self {
            name: name.into(),
            key: scope.file.location(key),
            expression: expression.clone(),
            references,
        })
    }

    /// Wraps any expression in a Terragrunt file so that its value can be shown to the user. Only
    /// references to dependency outputs will resolve. The others stay unknown, because secrets in
    /// their values wouldn't be marked as sensitive here.
    pub fn for_inspection(file: &Arc<Path>, expression: &Expression) -> Self {
        Self {
            name: Arc::default(),
            key: Location::new(file, expression.span),
            expression: expression.clone(),
            references: Vec::new(),
        }
    }

    /// Returns the location of the input's expression.
    pub fn location(&self) -> Location {
        Location::new(&self.key.path, self.expression.span)
    }

    /// Evaluates the input against the outputs of the unit's dependencies, including their mocks.
    /// `outputs` looks up an upstream unit's outputs by its directory. See
    /// [`evaluate_with_uncertainty`] for the return value.
    pub fn evaluate(
        &self,
        unit: &Unit,
        outputs: &dyn Fn(&Path) -> Option<Value>,
        budget: &Budget,
    ) -> (EvalResult, bool) {
        let resolve = |root: &str, names: &[&str]| {
            let ("dependency", [label, "outputs", ..]) = (root, names) else {
                let text = reference_text(root, names);
                let (_, resolved) = self.references.iter().find(|(other, _)| *other == text)?;
                return Some(resolved.clone());
            };
            let dependency = unit
                .dependencies
                .iter()
                .find(|it| it.name.as_deref() == Some(*label))?;
            let outputs = dependency.mocks.apply(outputs(&dependency.directory)?)?;
            Some(ResolvedReference::new(outputs, 2))
        };
        let scope = InputScope {
            resolve: &resolve,
            budget,
        };
        evaluate_with_uncertainty(&self.expression, &scope, &self.key.path)
    }
}

impl Unit {
    /// Whether mocks may override the real outputs of the dependency in `directory`, which makes
    /// their values unknown.
    pub fn may_mock_outputs(&self, directory: &Path) -> bool {
        self.dependencies
            .iter()
            .any(|it| *it.directory == *directory && it.mocks.apply(Value::unknown()).is_none())
    }
}

/// Returns the entries in one file's `inputs` that read dependency outputs.
pub(super) fn find_dependent_inputs(scope: &FileScope, body: &Body) -> Vec<DependentInput> {
    if !scope.file.mentions_outputs {
        return Vec::new();
    }
    let Some(inputs) = body.attribute("inputs") else {
        return Vec::new();
    };
    let objects = match inputs.call_of("merge") {
        Some(merge) => &merge.arguments[..],
        None => std::slice::from_ref(&**inputs),
    };
    let entries = objects.iter().flat_map(Expression::entries);
    entries
        .filter_map(|entry| DependentInput::from_entry(scope, entry))
        .collect()
}

/// Returns the interpolations in one file's `generate` blocks that read dependency outputs.
pub(super) fn find_dependent_pieces(scope: &FileScope, body: &Body) -> Vec<DependentInput> {
    let blocks = body
        .blocks("generate")
        .filter(|_| scope.file.mentions_outputs);
    let pieces = blocks
        .filter_map(|it| it.body.attribute("contents"))
        .flat_map(|it| it.children());
    pieces
        .filter_map(|it| DependentInput::new(scope, ("", it.span), it))
        .collect()
}

/// Drops the inputs that `parent` may also set, because a deep merge would combine both values.
pub(super) fn drop_merged_inputs(inputs: &mut Vec<DependentInput>, parent: &Value) {
    inputs.retain(|input| matches!(parent.get(&input.name), KeyLookup::Absent));
}

/// Takes the dependent inputs from a unit's merged sections, leaving out those that another entry
/// overrides.
pub(super) fn take_effective_inputs(sections: &mut Sections) -> Box<[DependentInput]> {
    let mut inputs = std::mem::take(&mut sections.dependent_inputs);
    // If the unit reads a `feature` default, a captured local may depend on it. Defaults can be
    // overridden, so keep no inputs in that case.
    let values = sections.inputs_without_defaults.is_none();
    let values = if values {
        sections.inputs.as_ref()
    } else {
        None
    };
    inputs.retain(|input| match values.map(|it| it.get(&input.name)) {
        Some(KeyLookup::Entry(entry)) => entry.key_location.as_ref() == Some(&input.key),
        _ => false,
    });
    inputs.into()
}

pub(super) fn take_dependent_pieces(sections: &mut Sections) -> Box<[DependentInput]> {
    let mut pieces = std::mem::take(&mut sections.dependent_pieces);
    pieces.retain(|_| sections.inputs_without_defaults.is_none());
    pieces.into()
}

/// Resolves the references in an expression and adds them to `found`. This walks the syntax, so it
/// includes references that an evaluation without outputs would skip, such as those in the body of
/// a loop over the outputs.
fn add_references(
    scope: &FileScope,
    expression: &Expression,
    found: &mut Vec<(String, ResolvedReference)>,
) {
    let mut names = Vec::new();
    let mut source = expression;
    while let ExpressionKind::Attribute(inner, name) = &source.kind {
        names.insert(0, name.text.as_str());
        source = inner;
    }
    if let Some(root) = source.variable()
        && let Some(resolved) = scope.resolve(root, &names)
    {
        found.push((reference_text(root, &names), resolved));
    }
    for child in source.children() {
        add_references(scope, child, found);
    }
}

fn reads_dependency(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Variable(name) => **name == *"dependency",
        ExpressionKind::Attribute(source, _) => reads_dependency(source),
        _ => expression.children().into_iter().any(reads_dependency),
    }
}

fn reference_text(root: &str, names: &[&str]) -> String {
    [root, &names.join(".")].join(".")
}

type Resolver<'a> = &'a dyn Fn(&str, &[&str]) -> Option<ResolvedReference>;

/// The scope for re-evaluating a [`DependentInput`]. It provides neither file access nor
/// Terragrunt's functions.
struct InputScope<'a> {
    resolve: Resolver<'a>,
    budget: &'a Budget,
}

impl Scope for InputScope<'_> {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        (self.resolve)(root, names)
    }

    fn predicts_apply_errors(&self) -> bool {
        true
    }

    fn budget(&self) -> Option<&Budget> {
        Some(self.budget)
    }
}
