//! Spells out a partly unknown argument, giving each unknown part a name. A hover names it after the
//! reference that supplies it, whereas a comparison of two revisions names it after its digest.
//!
//! ```hcl
//! locals { prefix = "${var.env}-shop" }
//! resource "aws_iam_role" "ci" { name = "${local.prefix}-ci" }
//! ```
//!
//! The role's name is spelled `<var.env>-shop-ci`. A secret is named like an unknown value, and its
//! definition isn't followed.

use std::iter::zip;

use gantrycd_identity::Mode;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_identity::shown_id::unknown_part;
use gantrycd_identity::spelled_names::extend_parts;
use gantrycd_inputs::config::{ConfigFile, MergedBlock};
use gantrycd_language::eval::{TextPattern, Value};
use gantrycd_language::syntax::{Call, Expression, ExpressionKind, TemplatePart};

use super::patterns::is_directive;
use super::{BlockInstance, Evaluation, EvaluationScope, Repetition, is_repeated};

/// How many variables and locals to follow for one argument, which also ends a cycle among them.
const MAX_DEFINITIONS: usize = 32;

/// The number of references after which a part is too complex to be named after them.
const MAX_REFERENCES: usize = 2;

/// Returns a digest that changes whenever an unknown expression's value may.
pub(crate) type PartDigester<'a> = &'a dyn Fn(&EvaluationScope, &Expression) -> u64;

/// Spells out the argument at `path` for a hover, or returns `None` if it isn't set. `evaluation`
/// must be an inspection, or secrets would be shown.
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
    let spelled = with_expression(instance.block, path, |file, expression| {
        Speller::new(None).spell_if_informative(&evaluation.scope(instance, file), expression)
    });
    let known = visible_text(&value).or_else(|| visible_list(&value));
    Some(known.or(spelled).unwrap_or_else(|| unknown_part(path)))
}

/// Spells out the expression at `path`, naming its unknown parts so that equal names mean equal
/// values. Returns `None` unless the block contains exactly one such expression.
pub(crate) fn spell_with(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    path: &str,
    digest: PartDigester,
) -> Option<String> {
    with_expression(instance.block, path, |file, expression| {
        Some(Speller::new(Some(digest)).spell(&evaluation.scope(instance, file), expression))
    })
}

fn with_expression(
    block: &MergedBlock,
    path: &str,
    spell: impl FnOnce(&ConfigFile, &Expression) -> Option<String>,
) -> Option<String> {
    let Some((keyword, name)) = path.split_once('.') else {
        return block
            .attribute(path)
            .and_then(|it| spell(it.file, &it.value));
    };
    match (
        &block.blocks(keyword)[..],
        &block.dynamic_blocks(keyword)[..],
    ) {
        ([(file, nested)], []) => spell(file, nested.body.attribute(name)?),
        _ => None,
    }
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

struct Speller<'a> {
    /// Names the unknown parts. Without it, they are named for display.
    digest: Option<PartDigester<'a>>,
    definitions_left: usize,
}

impl<'a> Speller<'a> {
    fn new(digest: Option<PartDigester<'a>>) -> Self {
        Self {
            digest,
            definitions_left: MAX_DEFINITIONS,
        }
    }

    /// Spells out an expression, unless the name that it is assigned to describes it better.
    fn spell_if_informative(
        &mut self,
        scope: &EvaluationScope,
        expression: &Expression,
    ) -> Option<String> {
        let is_informative = is_reference(expression)
            || matches!(expression.kind, ExpressionKind::Template(_))
            || scope.pattern(expression).has_text();
        match &expression.kind {
            _ if is_informative => Some(self.spell(scope, expression)),
            ExpressionKind::Call(call) => self.spell_call(scope, call),
            _ => None,
        }
    }

    fn spell(&mut self, scope: &EvaluationScope, expression: &Expression) -> String {
        let evaluation = scope.evaluation;
        let value = evaluation.evaluate_in(scope, expression);
        if let Some(text) = visible_text(&value) {
            return text;
        }
        let spelled = match &expression.kind {
            ExpressionKind::Template(template) if !template.parts.iter().any(is_directive) => {
                let parts = template.parts.iter().filter_map(|part| match part {
                    TemplatePart::Literal(text, _) => Some(text.to_string()),
                    TemplatePart::Interpolation(inner) => Some(self.spell(scope, inner)),
                    TemplatePart::If(..) | TemplatePart::For(_) => None,
                });
                Some(parts.collect())
            }
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let condition = evaluation.evaluate_in(scope, condition);
                let is_true = condition.as_bool().filter(|_| !condition.is_sensitive());
                is_true.map(|it| self.spell(scope, if it { then } else { otherwise }))
            }
            _ if value.is_sensitive() => None,
            ExpressionKind::Call(call) => self.spell_call(scope, call),
            _ => (self.spell_definition(scope, expression))
                .or_else(|| self.spell_other_name(scope, expression)),
        };
        spelled.unwrap_or_else(|| self.name_gaps(scope, expression))
    }

    /// Spells out a call that only joins strings or treats each character on its own, such as the
    /// usual way to name an Azure storage account: `lower(replace("${var.env}-logs", "-", ""))`.
    fn spell_call(&mut self, scope: &EvaluationScope, call: &Call) -> Option<String> {
        let read = |argument| visible_text(&scope.evaluation.evaluate_in(scope, argument));
        match (call.name.text.as_str(), &call.arguments[..]) {
            _ if call.expands_last => None,
            ("format", [format, values @ ..]) => {
                let format = read(format)?;
                let texts: Vec<_> = format.split("%s").collect();
                if texts.len() != values.len() + 1 || texts.iter().any(|it| it.contains('%')) {
                    return None;
                }
                let rest = zip(values, &texts[1..]).map(|(it, text)| self.spell(scope, it) + text);
                Some(texts[0].to_owned() + &String::from_iter(rest))
            }
            ("join", [separator, list]) if let ExpressionKind::Tuple(values) = &list.kind => {
                let separator = read(separator)?;
                Some(Vec::from_iter(values.iter().map(|it| self.spell(scope, it))).join(&separator))
            }
            ("lower", [text]) => {
                let spelled = self.spell_if_informative(scope, text)?.to_lowercase();
                Some(self.mark_parts(spelled, "lower"))
            }
            ("replace", [text, old, new]) => {
                // The names of unknown parts are written in hexadecimal, and must stay intact.
                let old = read(old)?.parse().ok().filter(char::is_ascii_punctuation)?;
                let new = read(new)?;
                let spelled = self.spell_if_informative(scope, text)?.replace(old, &new);
                Some(self.mark_parts(spelled, &format!("{old}{new}")))
            }
            _ => None,
        }
    }

    /// Records in the names of the unknown parts that a function has been applied to them.
    fn mark_parts(&self, spelled: String, function: &str) -> String {
        match self.digest {
            Some(_) => extend_parts(&spelled, function),
            None => spelled,
        }
    }

    /// Spells out the definition of the variable, local or module output that `reference` names.
    fn spell_definition(
        &mut self,
        scope: &EvaluationScope,
        reference: &Expression,
    ) -> Option<String> {
        let (instance, symbol) = scope.evaluation.find_symbol(scope.instance, reference)?;
        let definition = scope.evaluation.find_definition(instance, &symbol)?;
        self.definitions_left = self.definitions_left.checked_sub(1)?;
        self.spell_if_informative(&definition.scope(), &definition.argument.value)
    }

    /// Spells out the name of the resource that a reference such as `aws_iam_role.ci.name` points
    /// to.
    fn spell_other_name(
        &mut self,
        scope: &EvaluationScope,
        reference: &Expression,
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
        self.definitions_left = self.definitions_left.checked_sub(1)?;
        let scope = EvaluationScope {
            repetition: &Repetition::Single,
            file: definition.file,
            loop_variables: &[],
            ..*scope
        };
        self.spell_if_informative(&scope, &definition.value)
    }

    /// Names the gaps in an expression's known text.
    fn name_gaps(&self, scope: &EvaluationScope, expression: &Expression) -> String {
        let pattern = Some(scope.pattern(expression)).filter(|it| it.as_whole_text().is_none());
        let pattern = pattern.unwrap_or_else(TextPattern::unknown);
        let mut texts = pattern.texts_around_gaps();
        let gaps = texts.clone().count() - 1;
        let names = match self.digest.map(|digest| digest(scope, expression)) {
            Some(digest) => (0..gaps).map(|gap| format!("{digest}.{gap}")).collect(),
            None => name_after_references(scope, expression, gaps),
        };
        let mut spelled = texts.next().unwrap_or_default().to_owned();
        for (name, text) in zip(names, texts) {
            spelled.extend([&unknown_part(&name), text]);
        }
        spelled
    }
}

/// Names `gaps` unknown parts after an expression's unknown references: in order if there is one for
/// each, and otherwise as a whole.
fn name_after_references(
    scope: &EvaluationScope,
    expression: &Expression,
    gaps: usize,
) -> Vec<String> {
    let mut references = Vec::new();
    list_unknown_references(scope, expression, &mut references);
    let together = match &references[..] {
        all if all.len() == gaps => return all.iter().map(|it| (*it).to_owned()).collect(),
        [] => "unknown".to_owned(),
        all if all.len() <= MAX_REFERENCES => all.join(", "),
        [first, ..] => format!("{first}, …"),
    };
    vec![together; gaps]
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
