//! Finds a Terragrunt file's references to dependency outputs, such as `dependency.vpc.outputs.id`,
//! so that we can tell which units break when an output is removed.
//!
//! This also covers index syntax, `lookup`, and dependencies declared in a file loaded with
//! `read_terragrunt_config`. Each reference records whether a missing output would make the file
//! fail, which it wouldn't inside `try`, for example.

use std::cell::LazyCell;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind};

use super::dependent_inputs::DependentInput;
use super::functions::locate_config;
use super::guards::{Failure, Guards, visit_expression};
use super::scope::FileScope;
use super::sections::LabeledBlock;

/// A reference of the form `dependency.NAME.outputs.OUTPUT`, or a prefix such as
/// `dependency.NAME.outputs`.
#[derive(Clone, Debug)]
pub(super) struct OutputReference {
    /// The label of the `dependency` block, or `None` if the reference may be to any of them.
    pub(super) dependency: Option<Arc<str>>,
    /// The file that declares the dependency, if it was loaded with `read_terragrunt_config`.
    pub(super) declaring_file: Option<Arc<ReadConfig>>,
    pub(super) location: Location,
    /// The selected output, or `None` if the outputs are used as a whole object.
    pub(super) output: Option<SelectedName>,
    /// The name selected from the output, such as `id` in `outputs.vpc.id`.
    pub(super) member: Option<SelectedName>,
    pub(super) failure: Failure,
    /// The enclosing expression, if it has to be evaluated to find out whether it requires an
    /// output.
    pub(super) expression: Option<Arc<DependentInput>>,
}

/// A name that a reference selects, such as `id` in `outputs.id` or `outputs["id"]`.
#[derive(Clone, Debug)]
pub struct SelectedName {
    pub text: Arc<str>,
    /// The location of the name, excluding any quotes.
    pub location: Location,
    /// The span of the whole reference, in the same file as `location`.
    pub reference: Span,
    /// Whether the name is spelled out at `location`, instead of being computed by an expression.
    pub is_literal: bool,
}

/// A file evaluated by `read_terragrunt_config` that declares or refers to dependencies.
#[derive(Debug)]
pub(super) struct ReadConfig {
    /// The file's path. The paths of its dependencies are relative to its directory.
    pub(super) path: Arc<Path>,
    pub(super) dependencies: Vec<LabeledBlock>,
    pub(super) references: Vec<OutputReference>,
}

/// Returns the output references in `body` and in the files that it loads with
/// `read_terragrunt_config`. Call this after evaluating the body, since that is what discovers
/// those files.
pub(super) fn find_output_references(scope: &FileScope, body: &Body) -> Vec<OutputReference> {
    let mut found = Vec::new();
    if !scope.file.mentions_outputs && scope.context.read_configs().is_empty() {
        return found;
    }
    for argument in body.argument_paths() {
        let is_inputs = argument.attribute.name.text == "inputs";
        for (key, part) in split_object(argument.expression) {
            let mut references = find_in_expression(scope, part);
            let input = if is_inputs { key } else { "" };
            let expression = LazyCell::new(|| {
                DependentInput::new(scope, (input, part.span), part).map(Arc::new)
            });
            for reference in references
                .iter_mut()
                .filter(|it| it.declaring_file.is_none())
            {
                if reference.output.is_none() || reference.failure == Failure::Never {
                    reference.expression.clone_from(&expression);
                }
            }
            found.extend(references);
        }
    }
    found
}

/// Splits an object expression into its keys and values, looking through `merge`. For example,
/// `merge(a, { b = c })` becomes `a` with an empty key, and `c` with the key `b`.
fn split_object(object: &Expression) -> Vec<(&str, &Expression)> {
    if let Some(merge) = object.call_of("merge") {
        return merge.arguments.iter().flat_map(split_object).collect();
    }
    let entries = object
        .entries()
        .iter()
        .map(|entry| Some((entry.key.literal()?.0, &entry.value)));
    match entries.collect::<Option<Vec<_>>>() {
        Some(entries) if !entries.is_empty() => entries,
        _ => vec![("", object)],
    }
}

fn find_in_expression(scope: &FileScope, root: &Expression) -> Vec<OutputReference> {
    let mut found = Vec::new();
    let mut looked_up = None;
    visit_expression(scope, root, &mut |expression, guards| {
        if looked_up == Some(expression.span) {
            return false;
        }
        if let Some([source, key, _]) = expression.call_of("lookup").map(|it| &it.arguments[..])
            && let Some(whole) = as_output_reference(scope, source, guards)
            && whole.output.is_none()
            && split_last_name(scope, source, guards).is_some_and(|(_, it)| *it.text == *"outputs")
            && let output @ Some(_) = select_key(scope, key, expression, guards)
        {
            found.push(OutputReference {
                output,
                failure: Failure::Never,
                ..whole
            });
            looked_up = Some(source.span);
        } else if let Some(reference) = as_output_reference(scope, expression, guards) {
            found.push(reference);
            return false;
        } else if let ExpressionKind::Attribute(block, _) = &expression.kind
            && matches!(&block.kind, ExpressionKind::Attribute(root, _) if is_dependency_root(root))
        {
            // An attribute other than `outputs`, such as `dependency.a.config_path`.
            return false;
        } else if let Some(config) = as_read_config(scope, expression, guards) {
            let failure = guards.failure();
            found.extend(config.references.iter().map(|reference| OutputReference {
                declaring_file: (reference.declaring_file.clone()).or_else(|| Some(config.clone())),
                failure: reference.failure.clone().and(failure.clone()),
                // The expression uses the other file's dependency labels, so it can't be
                // re-evaluated for this unit.
                expression: None,
                ..reference.clone()
            }));
        }
        true
    });
    found
}

fn as_output_reference(
    scope: &FileScope,
    expression: &Expression,
    guards: &Guards,
) -> Option<OutputReference> {
    // Collect each selected name with the expression it is selected from. The longest form we need
    // has four: `LABEL.outputs.OUTPUT.MEMBER`.
    let mut steps = Vec::new();
    let mut root = expression;
    while steps.len() < 4
        && let Some(step) = split_last_name(scope, root, guards)
    {
        root = step.0;
        steps.insert(0, step);
    }
    let mut steps = steps.into_iter();
    let is_outputs = |(_, name): &(&Expression, SelectedName)| *name.text == *"outputs";
    let (dependency, declaring_file) = if is_dependency_root(root) {
        let label = steps.next().map(|(_, label)| label.text);
        if guards.uses_loop_variable(root) || steps.next().is_some_and(|it| !is_outputs(&it)) {
            return None;
        }
        (label, None)
    } else {
        let (block, _) = steps.find(is_outputs)?;
        let (label, file) = find_read_block(scope, &guards.evaluate(block))?;
        (Some(label), file)
    };
    Some(OutputReference {
        dependency,
        declaring_file,
        location: scope.file.location(expression.span),
        output: steps.next().map(|(_, name)| name),
        member: steps.next().map(|(_, name)| name),
        failure: guards.failure(),
        expression: None,
    })
}

fn is_dependency_root(expression: &Expression) -> bool {
    matches!(&expression.kind, ExpressionKind::Variable(name) if **name == *"dependency")
}

/// Finds the `dependency` block that evaluated to `value` among the files loaded with
/// `read_terragrunt_config`, and returns its label and file.
fn find_read_block(
    scope: &FileScope,
    value: &Value,
) -> Option<(Arc<str>, Option<Arc<ReadConfig>>)> {
    let locate_path = |block: &Value| {
        let entry = block.entries().iter().find(|it| *it.key == *"config_path");
        entry?.key_location.clone()
    };
    let location = Some(locate_path(value)?);
    let mut matches = scope.context.read_configs().into_iter().filter_map(|file| {
        let block = file
            .dependencies
            .iter()
            .find(|block| locate_path(&block.value) == location)?;
        Some((block.label.clone(), Some(file.clone())))
    });
    // Several files may include the same block, in which case its path is ambiguous.
    let found = matches.next()?;
    matches.next().is_none().then_some(found)
}

/// If `expression` calls `read_terragrunt_config` on a file that declares or refers to
/// dependencies, returns that file.
fn as_read_config(
    scope: &FileScope,
    expression: &Expression,
    guards: &Guards,
) -> Option<Arc<ReadConfig>> {
    let call = expression.call_of("read_terragrunt_config")?;
    let configs = scope.context.read_configs();
    if configs.is_empty() {
        return None;
    }
    let path = guards.evaluate(call.arguments.first()?);
    let (path, _) = locate_config(scope, path.as_text()?)?;
    configs.into_iter().find(|config| *config.path == *path)
}

/// Splits `source.name`, `source[key]` or `lookup(source, key)` into the source and the selected
/// name. Returns `None` for other expressions, or if the key is unknown.
fn split_last_name<'a>(
    scope: &FileScope,
    expression: &'a Expression,
    guards: &Guards,
) -> Option<(&'a Expression, SelectedName)> {
    let (source, key) = match &expression.kind {
        ExpressionKind::Attribute(source, name) => {
            let name = SelectedName {
                text: name.text.as_str().into(),
                location: scope.file.location(name.span),
                reference: expression.span,
                is_literal: true,
            };
            return Some((source, name));
        }
        ExpressionKind::Index(source, key) => (&**source, &**key),
        _ => match &expression.call_of("lookup")?.arguments[..] {
            [source, key] => (source, key),
            _ => return None,
        },
    };
    Some((source, select_key(scope, key, expression, guards)?))
}

fn select_key(
    scope: &FileScope,
    key: &Expression,
    reference: &Expression,
    guards: &Guards,
) -> Option<SelectedName> {
    Some(SelectedName {
        text: guards.evaluate(key).to_visible_text()?,
        location: scope.file.location(key.text_span()),
        reference: reference.span,
        is_literal: key.literal().is_some(),
    })
}
