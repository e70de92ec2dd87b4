//! The part of the source search that descends through operators, collections and function calls.
//! The search finds the resource attributes that an argument is built from, and this file works out
//! what happens to them along the way.
//!
//! ```hcl
//! locals {
//!   copied   = compact([aws_subnet.a.id, aws_subnet.b.id])
//!   selected = element(aws_subnet.private[*].id, var.zone)
//!   built    = "${aws_s3_bucket.logs.arn}/*"
//! }
//! ```
//!
//! `copied` contains both IDs unchanged, `selected` contains just one of several, and `built` is a
//! new string derived from the ARN. These differences are recorded in each source's `Flow` and in
//! `is_transformed`.

use gantrycd_identity::InstanceKey;
use gantrycd_identity::mention::is_ignored_start;
use gantrycd_language::eval::Scope;
use gantrycd_language::syntax::{
    Body, Expression, ExpressionKind, ForExpression, KeyExpression, TemplatePart,
};

use super::{SourceContext, SourceSearch, split_name, to_key};

/// Functions that pass the strings in their arguments through intact.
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

/// Functions whose result has the same keys as their arguments. An encoded JSON or YAML document is
/// treated like the value it represents.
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
/// Functions that return part of a collection.
const SELECTING_FUNCTIONS: &[&str] = &[
    "element",
    "lookup",
    "matchkeys",
    "setintersection",
    "setsubtract",
    "slice",
];
/// Functions that inspect their arguments without returning any of the values in them.
const MEASURING_FUNCTIONS: &[&str] = &["can", "contains", "keys", "length"];

impl SourceSearch<'_> {
    /// Records an expression's value if it is fully known, and otherwise follows the expression to
    /// its sources.
    pub(super) fn add(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        // When `path` selects one entry, go straight to it. Otherwise, every instance of a block
        // would evaluate the whole map.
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
            // A cycle is invalid in Terraform, so stop here instead of running into the step limit
            // and reporting that.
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

    /// Traces the part of `expression` at `path` back to its sources.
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
            // None of the literal keys matched, or `find_part` would have found the entry.
            ExpressionKind::Object(_) if split_name(path).is_some() => None,
            _ => {
                self.take_step()?;
                self.note_transformation(expression, path);
                let count = self.found.attributes.len();
                self.add_operands(context, expression, path)?;
                // If the operands added no attribute, the unknown value comes from the expression
                // itself, as with `timestamp()`.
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
        // An attribute name in `path` selects from this expression's result instead of from a
        // source, which is a transformation too.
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

    /// Calls `add` on each entry of an object literal or each element of a tuple.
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

/// Whether a template preserves the IDs in its interpolated expression, as `"serviceAccount:${…}"`
/// does.
fn keeps_ids(parts: &[TemplatePart]) -> bool {
    match parts {
        [TemplatePart::Literal(start, _), _] => is_ignored_start(start),
        _ => parts.len() == 1,
    }
}

/// Whether `expression` is a call to one of `functions`.
fn calls(expression: &Expression, functions: &[&str]) -> bool {
    matches!(
        &expression.kind,
        ExpressionKind::Call(call) if functions.contains(&call.name.text.as_str())
    )
}

/// Returns the entry or element of an object or tuple literal that the first key in `path` selects.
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

/// Whether a `for` expression has the form `{ for key, value in … : key => … }`.
fn keeps_keys(parts: &ForExpression) -> bool {
    let keys = parts.key.as_ref().zip(parts.result_key.as_ref());
    keys.is_some_and(
        |(key, result)| matches!(&result.kind, ExpressionKind::Variable(name) if *name == key.text),
    )
}
