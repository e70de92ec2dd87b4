//! Spells out a partly unknown argument for a hover, naming each unknown part after the reference
//! that supplies it.
//!
//! ```hcl
//! locals { prefix = "${var.env}-shop" }
//! resource "aws_iam_role" "ci" { name = "${local.prefix}-ci" }
//! ```
//!
//! The role's name is spelled `<var.env>-shop-ci`. A secret is named like an unknown value, and its
//! definition isn't followed.

use gantrycd_identity::Mode;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_identity::shown_id::unknown_part;
use gantrycd_language::eval::{TextPattern, Value};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use super::patterns::is_directive;
use super::{BlockInstance, Evaluation, EvaluationScope, Repetition, is_repeated};

/// How many variables and locals to follow for one argument, which also ends a cycle among them.
const MAX_DEFINITIONS: usize = 32;

/// The number of references after which a part is too complex to be named after them.
const MAX_REFERENCES: usize = 2;

/// Spells out the argument at `path`, or returns `None` if it isn't set. `evaluation` must be an
/// inspection, or secrets would be shown.
pub(crate) fn spell_argument(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    path: &str,
) -> Option<String> {
    let value = evaluation.argument_at(instance, path);
    let is_empty = value.is_collection() && value.children().next().is_none();
    if value.is_null() || value.as_text() == Some("") || is_empty && value.is_wholly_known() {
        return None;
    }
    let spelled = instance.block.attribute(path).and_then(|argument| {
        let scope = EvaluationScope {
            evaluation,
            instance: instance.module_instance,
            repetition: &instance.repetition,
            file: argument.file,
            loop_variables: &[],
        };
        spell_if_informative(&scope, &argument.value, &mut { MAX_DEFINITIONS })
    });
    let known = visible_text(&value).or_else(|| visible_list(&value));
    Some(known.or(spelled).unwrap_or_else(|| unknown_part(path)))
}

fn visible_list(value: &Value) -> Option<String> {
    let texts: Vec<_> = value
        .elements()
        .iter()
        .map(visible_text)
        .collect::<Option<_>>()?;
    (!texts.is_empty() && !value.is_sensitive()).then(|| texts.join(", "))
}

fn visible_text(value: &Value) -> Option<String> {
    let text = value.to_visible_text().filter(|it| !has_placeholder(it))?;
    Some(text.to_string())
}

/// Spells out an expression, unless the name that it is assigned to describes it better.
fn spell_if_informative(
    scope: &EvaluationScope,
    expression: &Expression,
    definitions_left: &mut usize,
) -> Option<String> {
    let is_informative = is_reference(expression)
        || matches!(expression.kind, ExpressionKind::Template(_))
        || scope.pattern(expression).has_text();
    is_informative.then(|| spell(scope, expression, definitions_left))
}

fn spell(scope: &EvaluationScope, expression: &Expression, definitions_left: &mut usize) -> String {
    let evaluation = scope.evaluation;
    let value = evaluation.evaluate_in(scope, expression);
    if let Some(text) = visible_text(&value) {
        return text;
    }
    let spelled = match &expression.kind {
        ExpressionKind::Template(template) if !template.parts.iter().any(is_directive) => {
            let parts = template.parts.iter().filter_map(|part| match part {
                TemplatePart::Literal(text, _) => Some(text.to_string()),
                TemplatePart::Interpolation(inner) => Some(spell(scope, inner, definitions_left)),
                TemplatePart::If(..) | TemplatePart::For(_) => None,
            });
            Some(parts.collect())
        }
        ExpressionKind::Conditional(parts) => {
            let [condition, then, otherwise] = &**parts;
            let condition = evaluation.evaluate_in(scope, condition);
            let is_true = condition.as_bool().filter(|_| !condition.is_sensitive());
            is_true.map(|it| spell(scope, if it { then } else { otherwise }, definitions_left))
        }
        _ if value.is_sensitive() => None,
        _ => spell_definition(scope, expression, definitions_left)
            .or_else(|| spell_other_name(scope, expression, definitions_left)),
    };
    spelled.unwrap_or_else(|| name_gaps(scope, expression))
}

/// Spells out the definition of the variable, local or module output that `reference` names.
fn spell_definition(
    scope: &EvaluationScope,
    reference: &Expression,
    definitions_left: &mut usize,
) -> Option<String> {
    let (instance, symbol) = scope.evaluation.find_symbol(scope.instance, reference)?;
    let definition = scope.evaluation.find_definition(instance, &symbol)?;
    *definitions_left = definitions_left.checked_sub(1)?;
    let expression = &definition.argument.value;
    spell_if_informative(&definition.scope(), expression, definitions_left)
}

/// Spells out the name of the resource that a reference such as `aws_iam_role.ci.name` points to.
fn spell_other_name(
    scope: &EvaluationScope,
    reference: &Expression,
    definitions_left: &mut usize,
) -> Option<String> {
    let ExpressionKind::Attribute(resource, argument) = &reference.kind else {
        return None;
    };
    let ExpressionKind::Attribute(resource_type, name) = &resource.kind else {
        return None;
    };
    let (evaluation, resource_type) = (scope.evaluation, resource_type.variable()?);
    let module = evaluation
        .stack
        .node_module(evaluation.module_node(scope.instance));
    let block = module.resource(Mode::Managed, resource_type, &name.text)?;
    let definition = block.attribute(&argument.text)?;
    if is_repeated(block) || !is_name_argument(resource_type, &argument.text) {
        return None;
    }
    *definitions_left = definitions_left.checked_sub(1)?;
    let scope = EvaluationScope {
        repetition: &Repetition::Single,
        file: definition.file,
        loop_variables: &[],
        ..*scope
    };
    spell_if_informative(&scope, &definition.value, definitions_left)
}

/// Names the gaps in an expression's known text after its unknown references: in order if there is
/// one for each gap, as in `format("%s-%s", var.a, var.b)`, and otherwise as a whole.
fn name_gaps(scope: &EvaluationScope, expression: &Expression) -> String {
    let mut references = Vec::new();
    list_unknown_references(scope, expression, &mut references);
    let pattern = Some(scope.pattern(expression)).filter(|it| it.as_whole_text().is_none());
    let pattern = pattern.unwrap_or_else(TextPattern::unknown);
    let mut texts = pattern.texts_around_gaps();
    let is_one_each = texts.clone().count() == references.len() + 1;
    let together = match &references[..] {
        [] => "unknown".to_owned(),
        all if all.len() <= MAX_REFERENCES => all.join(", "),
        [first, ..] => format!("{first}, …"),
    };
    let mut spelled = texts.next().unwrap_or_default().to_owned();
    for (gap, text) in texts.enumerate() {
        let name = if is_one_each {
            references[gap]
        } else {
            &together
        };
        spelled.extend([&unknown_part(name), text]);
    }
    spelled
}

fn list_unknown_references<'a>(
    scope: &EvaluationScope<'a>,
    expression: &Expression,
    references: &mut Vec<&'a str>,
) {
    let source = scope.file.source().slice(expression.span);
    if is_reference(expression) {
        let value = scope.evaluation.evaluate_in(scope, expression);
        let is_hidden = !value.is_wholly_known() || value.all_marks().is_sensitive();
        if (is_hidden || value.as_text().is_some_and(has_placeholder))
            && !references.contains(&source)
        {
            references.push(source);
        }
    } else if let ExpressionKind::For(parts) = &expression.kind {
        // The other references may be to the loop's own variables.
        list_unknown_references(scope, &parts.collection, references);
    } else {
        for child in expression.children() {
            list_unknown_references(scope, child, references);
        }
    }
}

/// Whether an expression is a chain such as `var.names[0]` or `aws_vpc.main.id`.
fn is_reference(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Variable(_) => true,
        ExpressionKind::Attribute(source, _) | ExpressionKind::Index(source, _) => {
            is_reference(source)
        }
        _ => false,
    }
}
