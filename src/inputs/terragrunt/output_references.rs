//! Finds the references of one file to the outputs of dependencies.

use std::path::Path;
use std::sync::Arc;

use crate::base::text::Span;
use crate::language::eval::{Location, Value};
use crate::language::syntax::{Body, Expression, ExpressionKind};

use super::functions::locate_config;
use super::guards::{Failure, Guards, visit_body};
use super::scope::FileScope;
use super::sections::LabeledBlock;

/// `dependency.NAME.outputs.OUTPUT`
#[derive(Clone, Debug)]
pub(super) struct OutputReference {
    pub(super) dependency: Arc<str>,
    /// The file that declares the dependency, if `read_terragrunt_config` has given it.
    pub(super) declaring_file: Option<Arc<ReadConfig>>,
    pub(super) output: SelectedName,
    /// The name after that of the output.
    pub(super) member: Option<SelectedName>,
    pub(super) failure: Failure,
}

/// The last name of a reference.
#[derive(Clone, Debug)]
pub(crate) struct SelectedName {
    pub(crate) text: Arc<str>,
    /// Without quotes.
    pub(crate) location: Location,
    /// The whole reference, in the same file.
    pub(crate) reference: Span,
}

/// A file with `dependency` blocks that `read_terragrunt_config` has evaluated.
#[derive(Debug)]
pub(super) struct ReadConfig {
    /// The paths of its dependencies start at the directory of this path.
    pub(super) path: Arc<Path>,
    pub(super) dependencies: Vec<LabeledBlock>,
    pub(super) references: Vec<OutputReference>,
}

/// The references in a body, and in the files that it reads. Call it after the evaluation of the
/// body, which finds these files.
pub(super) fn find_output_references(scope: &FileScope, body: &Body) -> Vec<OutputReference> {
    let mut found = Vec::new();
    let has_read_configs = !scope.context.read_configs().is_empty();
    if !scope.file.mentions_outputs && !has_read_configs {
        return found;
    }
    visit_body(scope, body, &mut |expression, guards| {
        if let Some(reference) = as_output_reference(scope, expression, guards) {
            found.push(reference);
            return false;
        }
        if has_read_configs && let Some(config) = as_read_config(scope, expression, guards) {
            let failure = guards.failure();
            found.extend(config.references.iter().map(|reference| OutputReference {
                declaring_file: (reference.declaring_file.clone()).or_else(|| Some(config.clone())),
                failure: reference.failure.clone().and(failure.clone()),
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
    let (source, last) = split_last_name(expression)?;
    let (before, second_last) = split_last_name(source)?;
    let select = |(text, span): (&str, Span), whole: &Expression| SelectedName {
        text: text.into(),
        location: scope.file.location(span),
        reference: whole.span,
    };
    let (block, output, member) = match split_last_name(before) {
        Some((block, ("outputs", _))) if !is_dependency_root(block) => {
            let member = select(last, expression);
            (block, select(second_last, source), Some(member))
        }
        _ if second_last.0 == "outputs" => (before, select(last, expression), None),
        _ => return None,
    };
    let (dependency, declaring_file) = match split_last_name(block) {
        Some((root, (label, _))) if is_dependency_root(root) => {
            (!guards.uses_loop_variable(root)).then(|| (label.into(), None))?
        }
        _ => find_read_block(scope, &guards.evaluate(block))?,
    };
    Some(OutputReference {
        dependency,
        declaring_file,
        output,
        member,
        failure: guards.failure(),
    })
}

fn is_dependency_root(expression: &Expression) -> bool {
    matches!(&expression.kind, ExpressionKind::Variable(name) if **name == *"dependency")
}

/// The label and the file of the `dependency` block that has this value.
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
        let mut blocks = file.dependencies.iter();
        let block = blocks.find(|block| locate_path(&block.value) == location)?;
        Some((block.label.clone(), Some(file.clone())))
    });
    // Several files can include one block, and its path then has several meanings.
    matches.next().filter(|_| matches.next().is_none())
}

/// The file of a call of `read_terragrunt_config`, if it has dependencies.
fn as_read_config(
    scope: &FileScope,
    expression: &Expression,
    guards: &Guards,
) -> Option<Arc<ReadConfig>> {
    let call = expression.call_of("read_terragrunt_config")?;
    let path = guards.evaluate(call.arguments.first()?);
    let (path, _) = locate_config(scope, path.as_text()?)?;
    let mut configs = scope.context.read_configs().into_iter();
    configs.find(|config| *config.path == *path)
}

/// Splits `source.name`, `source["name"]` or `lookup(source, "name")`.
fn split_last_name(expression: &Expression) -> Option<(&Expression, (&str, Span))> {
    match &expression.kind {
        ExpressionKind::Attribute(source, name) => Some((source, (&name.text, name.span))),
        ExpressionKind::Index(source, key) => Some((source, key.literal()?)),
        _ => match &expression.call_of("lookup")?.arguments[..] {
            [source, key] => Some((source, key.literal()?)),
            _ => None,
        },
    }
}
