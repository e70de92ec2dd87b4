//! Finds the literals that could be edited to make an argument evaluate to a given string. When a
//! resource's name no longer matches the state, those literals are the likely cause.
//!
//! ```hcl
//! locals { prefix = "store" }
//!
//! # In the state, this table is named "shop-orders".
//! resource "aws_dynamodb_table" "orders" { name = "${local.prefix}-orders" }
//! ```
//!
//! To restore the name in the state, `store` must become `shop`. No edit to `-orders` can produce
//! that name.

use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind, Template, TemplatePart};

use crate::evaluation::{BlockInstance, Evaluation, EvaluationScope};

/// The maximum number of expressions that a search follows.
const MAX_VISITS: usize = 256;

/// Replacement text for a literal, or for a template's literal part between interpolations.
pub(super) struct LiteralEdit {
    /// The location of the text to replace, excluding the quotes.
    pub location: Location,
    pub new_text: String,
}

#[derive(Default)]
struct LiteralSearch {
    edits: Vec<LiteralEdit>,
    visits: usize,
}

/// Lists the edits to literals that would each, on its own, make the argument `name` evaluate to
/// `wanted`. An edit may change other values too.
pub(super) fn find_literal_edits(
    evaluation: &Evaluation,
    resource: &BlockInstance,
    name: &str,
    wanted: &str,
) -> Vec<LiteralEdit> {
    let mut search = LiteralSearch::default();
    if let Some(argument) = resource.block.attribute(name) {
        let scope = evaluation.scope(resource, argument.file);
        scope.find_edits(&argument.value, wanted, &mut search);
    } else if let Some((keyword, name)) = name.split_once('.')
        && let [(file, nested)] = &resource.block.blocks(keyword)[..]
        && let Some(value) = nested.body.attribute(name)
    {
        evaluation
            .scope(resource, file)
            .find_edits(value, wanted, &mut search);
    }
    search.edits
}

impl EvaluationScope<'_> {
    fn find_edits(
        &self,
        expression: &Expression,
        wanted: &str,
        search: &mut LiteralSearch,
    ) -> Option<()> {
        search.visits += 1;
        let value = self.evaluation.evaluate_in(self, expression);
        value.to_visible_text()?;
        if search.visits > MAX_VISITS {
            return None;
        }
        if let Some(origin) = value.origin.as_ref().filter(|origin| !origin.is_computed) {
            search.add(origin.location.clone(), wanted);
            return Some(());
        }
        match &expression.kind {
            ExpressionKind::Template(template) => {
                self.find_edits_in_template(template, wanted, search)
            }
            ExpressionKind::Parenthesis(inner) => self.find_edits(inner, wanted, search),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let is_true = self.evaluation.evaluate_in(self, condition).as_bool()?;
                self.find_edits(if is_true { then } else { otherwise }, wanted, search)
            }
            _ => {
                let (instance, symbol) = self.evaluation.find_symbol(self.instance, expression)?;
                let definition = self.evaluation.find_definition(instance, &symbol)?;
                definition
                    .scope()
                    .find_edits(&definition.argument.value, wanted, search)
            }
        }
    }

    /// Tries each part of a template in turn. A part is a candidate if the parts before and after
    /// it match the start and end of `wanted`.
    fn find_edits_in_template(
        &self,
        template: &Template,
        wanted: &str,
        search: &mut LiteralSearch,
    ) -> Option<()> {
        let texts = template.parts.iter().map(|part| match part {
            TemplatePart::Literal(text, _) => Some(text.to_string()),
            TemplatePart::Interpolation(inner) => {
                let value = self.evaluation.evaluate_in(self, inner);
                value.to_visible_text().map(|text| text.to_string())
            }
            TemplatePart::If(..) | TemplatePart::For(_) => None,
        });
        let texts: Vec<String> = texts.collect::<Option<_>>()?;
        for (index, part) in template.parts.iter().enumerate() {
            let rest = wanted.strip_prefix(&texts[..index].concat());
            let middle = rest.and_then(|rest| rest.strip_suffix(&texts[index + 1..].concat()));
            match (part, middle) {
                (TemplatePart::Literal(_, span), Some(middle)) => {
                    search.add(Location::new(&self.file.path, *span), middle);
                }
                (TemplatePart::Interpolation(inner), Some(middle)) => {
                    self.find_edits(inner, middle, search);
                }
                _ => {}
            }
        }
        Some(())
    }
}

impl LiteralSearch {
    fn add(&mut self, location: Location, new_text: &str) {
        self.edits.push(LiteralEdit {
            location,
            new_text: new_text.to_owned(),
        });
    }
}
