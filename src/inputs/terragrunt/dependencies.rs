//! The units that a unit declares as dependencies, and the outputs that it reads from them.

use std::path::Path;
use std::sync::Arc;

use crate::base::files::{file_name, normalize};
use crate::base::text::Span;
use crate::language::eval::{KeyLookup, Location, Value};
use crate::language::syntax::{BinaryOperator, Body, Expression, ExpressionKind, TemplatePart};

use super::file::UNIT_FILES;
use super::sections::{LabeledBlock, Sections, field, may_be_true, may_mention};

/// A `dependency` block, or an entry of `dependencies.paths`.
#[derive(Clone, Debug)]
pub(crate) struct DeclaredDependency {
    /// The directory of the other unit.
    pub(crate) directory: Arc<Path>,
    /// The label of the block. `None` for an entry of `paths`.
    pub(crate) name: Option<Arc<str>>,
    /// The header of the block, or the entry.
    pub(crate) location: Location,
    /// The text that gives the path.
    pub(crate) path_location: Location,
    /// Whether Terragrunt asks the other unit for its outputs before each plan.
    pub(crate) fetches_outputs: bool,
    pub(crate) reads: Vec<(OutputReference, OutputFallback)>,
}

/// `dependency.NAME.outputs.OUTPUT`
#[derive(Clone, Debug)]
pub(crate) struct OutputReference {
    dependency: Arc<str>,
    pub(crate) output: Arc<str>,
    /// The name of the output, without quotes.
    pub(crate) location: Location,
    /// The whole reference, in the same file.
    pub(crate) reference: Span,
    /// Whether an error in it fails the whole file.
    is_unconditional: bool,
}

/// When the apply of a unit works without an output that it reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OutputFallback {
    Never,
    /// A mock replaces it, but only if the other unit has no outputs at all.
    WithoutOutputs,
    /// The expression or a mock may replace it at any time.
    Possible,
}

/// The dependencies of the unit in `directory` that are certain.
pub(super) fn find_dependencies(directory: &Path, sections: &Sections) -> Vec<DeclaredDependency> {
    let resolve = |path: &Value| {
        let mut path = normalize(&directory.join(path.as_text()?));
        if UNIT_FILES.contains(&file_name(&path)) {
            path.pop();
        }
        Some(Arc::<Path>::from(path))
    };
    let blocks = sections.dependencies.iter().filter_map(|block| {
        is_enabled(block)?.then_some(())?;
        let references = sections.output_references.iter();
        let own = references.filter(|it| it.dependency == block.label);
        let path = field(&block.value, "config_path")?;
        Some(DeclaredDependency {
            directory: resolve(&path)?,
            path_location: locate(&path, &block.location),
            fetches_outputs: !field(&block.value, "skip_outputs")
                .is_some_and(|it| may_be_true(&it)),
            name: Some(block.label.clone()),
            location: block.location.clone(),
            reads: own
                .map(|it| (it.clone(), find_fallback(block, it)))
                .collect(),
        })
    });
    let mut found: Vec<_> = blocks.collect();
    for list in &sections.dependency_paths {
        for path in list.value.elements() {
            let is_new = |directory: &Arc<Path>| found.iter().all(|it| it.directory != *directory);
            let entry = resolve(path)
                .filter(is_new)
                .map(|directory| DeclaredDependency {
                    directory,
                    name: None,
                    location: locate(path, &list.location),
                    path_location: locate(path, &list.location),
                    fetches_outputs: false,
                    reads: Vec::new(),
                });
            found.extend(entry);
        }
    }
    found
}

fn locate(path: &Value, fallback: &Location) -> Location {
    let origin = path.origin.as_ref();
    origin.map_or(fallback, |origin| &origin.location).clone()
}

/// The blocks and lists with a dependency that [`find_dependencies`] lacks.
pub(super) fn find_unknown_dependencies(sections: &Sections) -> Vec<Location> {
    let is_unknown = |path: &Value| path.as_text().is_none();
    let blocks = sections.dependencies.iter().filter(|block| {
        let path = field(&block.value, "config_path");
        is_enabled(block).is_none_or(|is_on| is_on && path.is_none_or(|it| is_unknown(&it)))
    });
    let lists = sections.dependency_paths.iter();
    let lists =
        lists.filter(|it| !it.value.is_known() || it.value.elements().iter().any(is_unknown));
    let locations = blocks.map(|it| &it.location);
    locations
        .chain(lists.map(|it| &it.location))
        .cloned()
        .collect()
}

/// `None` if it is unknown.
fn is_enabled(block: &LabeledBlock) -> Option<bool> {
    field(&block.value, "enabled").map_or(Some(true), |it| it.as_bool())
}

fn find_fallback(block: &LabeledBlock, reference: &OutputReference) -> OutputFallback {
    let field = |name| field(&block.value, name);
    let is_set = |name| field(name).is_some_and(|it| may_be_true(&it));
    if !reference.is_unconditional || is_set("skip_outputs") {
        return OutputFallback::Possible;
    }
    let has_mock = field("mock_outputs")
        .is_some_and(|mocks| !matches!(mocks.get(&reference.output), KeyLookup::Absent));
    let is_allowed = field("mock_outputs_allowed_terraform_commands")
        .is_none_or(|commands| commands.elements().is_empty() || may_mention(&commands, "apply"));
    let is_merged = match field("mock_outputs_merge_strategy_with_state") {
        Some(strategy) => strategy.as_text() != Some("no_merge"),
        None => is_set("mock_outputs_merge_with_state"),
    };
    match (has_mock && is_allowed, is_merged) {
        (false, _) => OutputFallback::Never,
        (true, false) => OutputFallback::WithoutOutputs,
        (true, true) => OutputFallback::Possible,
    }
}

/// The references to outputs in a body and its nested blocks.
pub(super) fn find_output_references(path: &Arc<Path>, body: &Body) -> Vec<OutputReference> {
    let mut found = Vec::new();
    for attribute in &body.attributes {
        visit(path, &attribute.value, true, &mut found);
    }
    for block in &body.blocks {
        found.extend(find_output_references(path, &block.body));
    }
    found
}

fn visit(
    path: &Arc<Path>,
    expression: &Expression,
    is_unconditional: bool,
    found: &mut Vec<OutputReference>,
) {
    if let Some((dependency, (output, span))) = as_output_reference(expression) {
        return found.push(OutputReference {
            dependency: dependency.into(),
            output: output.into(),
            location: Location::new(path, span),
            reference: expression.span,
            is_unconditional,
        });
    }
    // The number of children at the start whose errors always count.
    let unconditional = match &expression.kind {
        ExpressionKind::Call(call) if matches!(&*call.name.text, "try" | "can") => 0,
        ExpressionKind::Binary(BinaryOperator::And | BinaryOperator::Or, ..) => 0,
        ExpressionKind::Template(template) if template.parts.iter().any(is_directive) => 0,
        ExpressionKind::Conditional(_) | ExpressionKind::For(_) | ExpressionKind::Splat(_) => 1,
        _ => usize::MAX,
    };
    for (position, child) in expression.children().into_iter().enumerate() {
        visit(
            path,
            child,
            is_unconditional && position < unconditional,
            found,
        );
    }
}

fn is_directive(part: &TemplatePart) -> bool {
    matches!(part, TemplatePart::If(..) | TemplatePart::For(_))
}

/// The names of the dependency and of the output, with the span of the latter.
fn as_output_reference(expression: &Expression) -> Option<(&str, (&str, Span))> {
    let (outputs, output) = split_last_name(expression)?;
    let (block, ("outputs", _)) = split_last_name(outputs)? else {
        return None;
    };
    let (root, (dependency, _)) = split_last_name(block)?;
    matches!(&root.kind, ExpressionKind::Variable(name) if **name == *"dependency")
        .then_some((dependency, output))
}

/// Splits `source.name` or `source["name"]`.
fn split_last_name(expression: &Expression) -> Option<(&Expression, (&str, Span))> {
    match &expression.kind {
        ExpressionKind::Attribute(source, name) => Some((source, (&name.text, name.span))),
        ExpressionKind::Index(source, key) => Some((source, key.literal()?)),
        _ => None,
    }
}
