//! Evaluates the argument that names the object in a `data` or `resource` block, even if its value
//! is only partly known.
//!
//! ```hcl
//! locals { prefix = "${var.env}-shop" }
//! data "aws_s3_bucket" "pages" { bucket = "${local.prefix}-pages" }
//! ```
//!
//! If the variable is unknown, the name becomes the template `${var.env}-shop-pages`. That is
//! enough to rule out most buckets, and to compare the name with a *successor*: a new object that
//! the data source may find instead of a removed one.

use arcstr::ArcStr;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_language::eval::{TextPattern, Value};
use gantrycd_language::syntax::{Expression, ExpressionKind, TemplatePart};

use crate::evaluation::{
    BlockInstance, Evaluation, EvaluationScope, Evaluations, InstanceId, ModuleSymbol,
};
use crate::model::Uncertainty;

/// The maximum number of expressions to visit when building a template. This also stops cycles
/// between locals.
const MAX_TEMPLATE_EXPRESSIONS: usize = 64;

/// Nouns that denote content rather than a name. An argument named after its type's last word is
/// usually the name, like `bucket` in `aws_s3_bucket`, but `policy` in `aws_s3_bucket_policy` is a
/// document.
const CONTENT_NOUNS: [&str; 8] = [
    "acl",
    "certificate",
    "configuration",
    "definition",
    "document",
    "password",
    "policy",
    "secret",
];

/// Whether an argument names its block's object. Unlike [`is_name_argument`], this excludes
/// arguments that hold content, such as `policy`.
pub fn is_plain_name(resource_type: &str, argument: &str) -> bool {
    is_name_argument(resource_type, argument)
        && !CONTENT_NOUNS.iter().any(|noun| argument.ends_with(noun))
}

/// Returns the argument that names a block's object, along with its value. If several qualify,
/// `name` wins.
pub(crate) fn name_argument(
    evaluation: &Evaluation,
    instance: &BlockInstance,
) -> Option<(Box<str>, Value)> {
    let resource_type = instance.block.base().block().label()?;
    instance
        .block
        .attribute_names()
        .into_iter()
        .filter(|name| is_name_argument(resource_type, name))
        .filter_map(|name| {
            let value = evaluation.argument(instance, &name);
            (!value.is_null()).then_some((name, value))
        })
        .min_by_key(|(name, _)| **name != *"name")
}

/// What the configuration reveals about a name whose value is unknown.
pub(super) struct UnknownName {
    pub pattern: TextPattern,
    /// The name written like `${var.env}-pages`, if all of its unknown parts are root variables.
    pub template: Option<ArcStr>,
    pub uncertainty: Uncertainty,
}

/// Evaluates an unknown name without using variable defaults. `resource` is the address to show in
/// messages.
pub(super) fn unknown_name(
    evaluations: &Evaluations,
    instance: &BlockInstance,
    (resource, argument): (&str, &str),
) -> UnknownName {
    let evaluation = evaluations.without_defaults;
    let (template, first_variable) = write_template(evaluation, instance, argument);
    let pattern = evaluation.argument_pattern(instance, argument);
    UnknownName {
        pattern: pattern.unwrap_or_else(TextPattern::unknown),
        template,
        uncertainty: match first_variable {
            Some(variable) => Uncertainty::UnknownVariable(variable),
            None => Uncertainty::UnknownArgument(format!("{resource}.{argument}").into()),
        },
    }
}

/// Renders a name as an [`UnknownName::template`], and also returns the first unknown root variable
/// in it.
pub(super) fn write_template(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    argument: &str,
) -> (Option<ArcStr>, Option<ArcStr>) {
    let mut writer = TemplateWriter {
        text: String::new(),
        first_variable: None,
        expression_count: 0,
    };
    let written = instance
        .block
        .attribute(argument)
        .and_then(|name| writer.write(&evaluation.scope(instance, name.file), &name.value));
    (written.map(|()| writer.text.into()), writer.first_variable)
}

/// Renders a name as a template, inlining known values and following locals and module inputs.
struct TemplateWriter {
    text: String,
    first_variable: Option<ArcStr>,
    expression_count: usize,
}

impl TemplateWriter {
    /// Appends an expression to the template. Returns `None` if it can't be reduced to known text
    /// and root variables.
    fn write(&mut self, scope: &EvaluationScope, expression: &Expression) -> Option<()> {
        self.expression_count += 1;
        if self.expression_count > MAX_TEMPLATE_EXPRESSIONS {
            return None;
        }
        let value = scope.evaluation.evaluate_in(scope, expression);
        if value.is_known() {
            self.text += &value.to_visible_text()?;
            return Some(());
        }
        match &expression.kind {
            ExpressionKind::Parenthesis(inner) => self.write(scope, inner),
            ExpressionKind::Template(template) => {
                template.parts.iter().try_for_each(|part| match part {
                    TemplatePart::Literal(text, _) => {
                        self.text += text;
                        Some(())
                    }
                    TemplatePart::Interpolation(inner) => self.write(scope, inner),
                    TemplatePart::If(..) | TemplatePart::For(_) => None,
                })
            }
            ExpressionKind::Call(call) if call.name.text == "format" => {
                let (format, arguments) = call.arguments.split_first()?;
                let mut arguments = arguments.iter();
                for (position, text) in format.literal()?.0.split('%').enumerate() {
                    if position == 0 {
                        self.text += text;
                    } else {
                        self.write(scope, arguments.next()?)?;
                        self.text += text.strip_prefix('s')?;
                    }
                }
                Some(())
            }
            _ => match scope.evaluation.find_symbol(scope.instance, expression)? {
                (InstanceId::ROOT, ModuleSymbol::Variable(name)) => {
                    self.text.extend(["${var.", &name, "}"]);
                    self.first_variable
                        .get_or_insert_with(|| name.as_str().into());
                    Some(())
                }
                (instance, symbol) => {
                    let definition = scope.evaluation.find_definition(instance, &symbol)?;
                    self.write(&definition.scope(), &definition.argument.value)
                }
            },
        }
    }
}
