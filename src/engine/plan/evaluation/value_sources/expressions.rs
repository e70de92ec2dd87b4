//! Follows a value through the operators, collections and calls of one expression.
//!
//! ```hcl
//! locals {
//!   copied   = compact([aws_subnet.a.id, aws_subnet.b.id])
//!   selected = element(aws_subnet.private[*].id, var.zone)
//!   built    = "${aws_s3_bucket.logs.arn}/*"
//! }
//! ```
//!
//! The first local has both ids unchanged, the second has only one of several, and the third has a
//! new text. The search records these differences with the sources.

use gantrycd_identity::InstanceKey;
use gantrycd_identity::mention::is_ignored_start;
use gantrycd_language::eval::Scope;
use gantrycd_language::syntax::{
    Body, Expression, ExpressionKind, ForExpression, KeyExpression, TemplatePart,
};

use super::{SourceContext, SourceSearch, split_name, to_key};

/// The functions whose results have only whole texts of their arguments.
const COPYING_FUNCTIONS: &[&str] = &[
    "coalesce",
    "compact",
    "concat",
    "distinct",
    "element",
    "flatten",
    "jsonencode",
    "nonsensitive",
    "one",
    "sensitive",
    "tolist",
    "toset",
    "tostring",
    "try",
];

/// The functions whose results have the keys of their arguments. A document counts as its value.
const KEY_KEEPING_FUNCTIONS: &[&str] = &[
    "coalesce",
    "jsondecode",
    "jsonencode",
    "merge",
    "nonsensitive",
    "sensitive",
    "tomap",
    "try",
    "yamldecode",
    "yamlencode",
];
/// The functions whose results have only a part of a collection.
const SELECTING_FUNCTIONS: &[&str] = &[
    "element",
    "lookup",
    "matchkeys",
    "setintersection",
    "setsubtract",
    "slice",
];
/// The functions whose results have no value of their arguments.
const MEASURING_FUNCTIONS: &[&str] = &["can", "contains", "keys", "length"];

impl SourceSearch<'_> {
    /// Records the value of an expression if it is known, and otherwise follows the expression.
    pub(super) fn add(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        // Each instance of a block selects one entry of a map, and must not evaluate all of them.
        let is_passed_through = find_part(expression, path).is_some()
            || !path.is_empty()
                && self
                    .evaluation
                    .find_symbol(context.scope.instance, expression)
                    .is_some_and(|(instance, symbol)| {
                        self.evaluation.find_definition(instance, &symbol).is_some()
                    });
        if !is_passed_through {
            let source = context.scope.evaluate_source(expression);
            if source.value.is_wholly_known() {
                self.found.known.push(source);
                return Some(());
            }
        }
        let key = (context.scope.instance, std::ptr::from_ref(expression));
        if self.active.contains(&key) {
            // Terraform refuses a cycle, so it must not look like a limit.
            return None;
        }
        self.active.push(key);
        let result = self.follow(context, expression, path);
        self.active.pop();
        result
    }

    pub(super) fn add_body(&mut self, context: SourceContext, body: &Body) -> Option<()> {
        let mut result = Some(());
        for attribute in &body.attributes {
            let flow = context.flow.below(Some(to_key(&attribute.name.text)));
            result = self
                .add(context.with(&flow), &attribute.value, &[])
                .and(result);
        }
        for block in &body.blocks {
            let flow = context.flow.below(Some(to_key(block.effective_keyword())));
            result = self.add_body(context.with(&flow), &block.body).and(result);
        }
        result
    }

    fn add_all<'e>(
        &mut self,
        context: SourceContext,
        expressions: impl IntoIterator<Item = &'e Expression>,
        path: &[InstanceKey],
    ) -> Option<()> {
        let mut result = Some(());
        for expression in expressions {
            result = self.add(context, expression, path).and(result);
        }
        result
    }

    /// Follows the part at `path` of an expression to its sources.
    pub(super) fn follow(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        if let Some(part) = find_part(expression, path) {
            return self.add(context, part, &path[1..]);
        }
        let below = |key| [&[key][..], path].concat();
        match &expression.kind {
            ExpressionKind::Variable(root) => {
                self.take_step()?;
                let count = self.found.open_references.len() + self.found.attributes.len();
                let result = self.follow_reference(context, root, path);
                if result.is_none()
                    && count == self.found.open_references.len() + self.found.attributes.len()
                {
                    self.found
                        .open_references
                        .push((below(to_key(root)), context.flow.clone()));
                }
                result
            }
            ExpressionKind::Parenthesis(inner) => self.follow(context, inner, path),
            ExpressionKind::Attribute(source, name) => {
                self.follow(context, source, &below(to_key(&name.text)))
            }
            ExpressionKind::Index(source, key) => match context.scope.evaluate_key(key) {
                Some(key) => self.follow(context, source, &below(key)),
                // An unknown key may select any element.
                None => self
                    .add(context.with(&context.flow.selected(&[])), source, &[])
                    .and(None),
            },
            ExpressionKind::Splat(splat) => match &splat.each.kind {
                ExpressionKind::Attribute(element, name)
                    if matches!(element.kind, ExpressionKind::Element) =>
                {
                    let flow = if path.is_empty() {
                        context.flow.reshaped()
                    } else {
                        context.flow.selected(path)
                    };
                    self.follow(context.with(&flow), &splat.source, &[to_key(&name.text)])
                }
                _ => None,
            },
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                match context.scope.evaluate_source(condition).value.as_bool() {
                    Some(is_true) => {
                        self.add(context, if is_true { then } else { otherwise }, path)
                    }
                    None => self
                        .add_all(
                            context.with(&context.flow.uncertain()),
                            [then, otherwise],
                            path,
                        )
                        .and(None),
                }
            }
            // No written key is the wanted one.
            ExpressionKind::Object(_) if split_name(path).is_some() => None,
            _ => {
                self.take_step()?;
                self.note_transformation(expression, path);
                let count = self.found.attributes.len();
                self.add_operands(context, expression, path)?;
                // If all its parts are known, the expression itself is the source, as in
                // `timestamp()`.
                (self.found.attributes.len() > count).then_some(())
            }
        }
    }

    fn note_transformation(&mut self, expression: &Expression, path: &[InstanceKey]) {
        let is_copy = match &expression.kind {
            ExpressionKind::Object(_) | ExpressionKind::Tuple(_) => true,
            ExpressionKind::Template(template) => keeps_ids(&template.parts),
            _ => calls(expression, COPYING_FUNCTIONS),
        };
        // The keys now select from a result, and no longer from a source.
        self.found.is_transformed |= !is_copy || split_name(path).is_some();
    }

    fn add_operands(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        let flow = context.flow;
        let operands = expression.children();
        let flow = match &expression.kind {
            ExpressionKind::Object(_) | ExpressionKind::Tuple(_) => {
                return self.add_parts(context, expression);
            }
            ExpressionKind::Template(template)
                if matches!(template.parts[..], [TemplatePart::Interpolation(_)]) =>
            {
                return self.add_all(context, operands, path);
            }
            ExpressionKind::Call(call)
                if !call.expands_last && calls(expression, KEY_KEEPING_FUNCTIONS) =>
            {
                return self.add_all(context, operands, path);
            }
            _ if calls(expression, MEASURING_FUNCTIONS) => flow.uncertain(),
            ExpressionKind::Unary(..) | ExpressionKind::Binary(..) => flow.uncertain(),
            ExpressionKind::For(parts) if parts.condition.is_some() => flow.selected(path),
            _ if calls(expression, SELECTING_FUNCTIONS) || !path.is_empty() => flow.selected(path),
            ExpressionKind::For(parts) if keeps_keys(parts) => {
                let result = self.add(
                    context.with(&flow.reshaped_below_keys()),
                    &parts.collection,
                    &[],
                );
                let entry = parts.result_key.iter().chain([&parts.result]);
                return self
                    .add_all(context.with(&flow.reshaped()), entry, &[])
                    .and(result);
            }
            _ if calls(expression, &["templatefile"]) => {
                let file = operands
                    .first()
                    .and_then(|path| context.scope.file(context.evaluate(path).as_text()?));
                flow.through_template(file.as_ref().and_then(|it| str::from_utf8(it).ok()))
            }
            _ => flow.reshaped(),
        };
        if let (true, [map, key, ..]) = (calls(expression, &["lookup"]), &operands[..])
            && let Some(key) = context.scope.evaluate_key(key)
        {
            let result = self.add(context, map, &[&[key][..], path].concat());
            return self
                .add_all(
                    context.with(&flow.uncertain()),
                    operands[1..].iter().copied(),
                    &[],
                )
                .and(result);
        }
        self.add_all(context.with(&flow), operands, &[])
    }

    /// Adds each entry of an object, or each element of a tuple.
    fn add_parts(&mut self, context: SourceContext, collection: &Expression) -> Option<()> {
        let mut result = Some(());
        for (index, element) in (0..).zip(collection.elements()) {
            if self.is_truncated() {
                break;
            }
            let flow = context.flow.below(Some(InstanceKey::Index(index)));
            result = self.add(context.with(&flow), element, &[]).and(result);
        }
        for entry in collection.entries() {
            if self.is_truncated() {
                break;
            }
            let flow = context
                .flow
                .below(entry.key.literal().map(|(key, _)| to_key(key)));
            if let KeyExpression::Expression(key) = &entry.key {
                result = self.add(context.with(&flow), key, &[]).and(result);
            }
            result = self.add(context.with(&flow), &entry.value, &[]).and(result);
        }
        if self.is_truncated() {
            self.found
                .known
                .push(context.scope.evaluate_source(collection));
            return None;
        }
        result
    }
}

/// Whether a template has the same ids as its expression, as `"serviceAccount:${…}"` does.
fn keeps_ids(parts: &[TemplatePart]) -> bool {
    match parts {
        [TemplatePart::Literal(start, _), _] => is_ignored_start(start),
        _ => parts.len() == 1,
    }
}

/// Whether an expression calls one of some functions.
fn calls(expression: &Expression, functions: &[&str]) -> bool {
    matches!(&expression.kind, ExpressionKind::Call(call) if functions.contains(&call.name.text.as_str()))
}

/// The written entry or element that the first key of a path selects.
fn find_part<'e>(collection: &'e Expression, path: &[InstanceKey]) -> Option<&'e Expression> {
    match path.first()? {
        InstanceKey::Index(index) => collection.elements().get(usize::try_from(*index).ok()?),
        InstanceKey::Name(name) => {
            let mut entries = collection.entries().iter();
            Some(
                &entries
                    .rfind(|entry| {
                        entry
                            .key
                            .literal()
                            .is_some_and(|(key, _)| key == name.as_str())
                    })?
                    .value,
            )
        }
    }
}

/// Whether a loop has the form `{ for key, value in … : key => … }`.
fn keeps_keys(parts: &ForExpression) -> bool {
    let keys = parts.key.as_ref().zip(parts.result_key.as_ref());
    keys.is_some_and(
        |(key, result)| matches!(&result.kind, ExpressionKind::Variable(name) if *name == key.text),
    )
}
