//! Digests (hashes) an expression, so that comparing the digests from two revisions shows whether
//! an edit may have changed its value.
//!
//! A known value is hashed by its content. An unknown one is hashed by the expression's structure
//! and the digests of its operands. A `path` of selected keys is passed down along the way, so that
//! `local.config.name` isn't affected by an edit to another entry of `local.config`.

use std::rc::Rc;

use gantrycd_identity::InstanceKey;
use gantrycd_language::eval::{Scope, Value};
use gantrycd_language::syntax::{
    Call, EntryExpression, Expression, ExpressionKind, KeyExpression, TemplatePart,
};

use super::{Context, Digester, Selector, combine, digest_value, hash, select};
use crate::evaluation::Repetition;

/// The recursion limit. Code that is nested more deeply is assumed to have been edited.
const MAX_DEPTH: usize = 200;

impl Digester<'_> {
    /// Digests the part of an expression that `path` selects.
    pub(super) fn digest_expression(
        &self,
        context: Context,
        expression: &Expression,
        path: &[Selector],
    ) -> u64 {
        // Follow the reference instead of evaluating it. Each module instance may select a single
        // entry from a large input, and shouldn't have to evaluate the whole input.
        if let [Some(_), ..] = path
            && let Some((instance, symbol)) = self
                .evaluation
                .find_symbol(context.scope.instance, expression)
            && self.evaluation.find_definition(instance, &symbol).is_some()
        {
            return self.digest_unknown(context, expression, path);
        }
        let source = context.scope.evaluate_source(expression);
        let digest = || {
            digest_if_known(&source.value, path)
                .unwrap_or_else(|| self.digest_unknown(context, expression, path))
        };
        // Every instance of a block may refer to the same large map, so cache digests that don't
        // depend on the instance.
        let is_shared = source.value.is_wholly_known()
            || matches!(context.scope.repetition, Repetition::Single);
        if !path.is_empty() || !is_shared {
            return digest();
        }
        if let Some(known) = self.shared.borrow().get(&Rc::as_ptr(&source)) {
            return known.1;
        }
        let digest = digest();
        self.shared
            .borrow_mut()
            .insert(Rc::as_ptr(&source), (source, digest));
        digest
    }

    /// Digests an expression by its structure. At the depth limit, the old and new revisions return
    /// different constants, which marks the expression as edited.
    fn digest_unknown(&self, context: Context, expression: &Expression, path: &[Selector]) -> u64 {
        if self.depth.get() == MAX_DEPTH {
            return self.input_edits.is_some().into();
        }
        self.depth.update(|depth| depth + 1);
        let digest = self.digest_structure(context, expression, path);
        self.depth.update(|depth| depth - 1);
        digest
    }

    #[deny(clippy::wildcard_enum_match_arm)]
    fn digest_structure(
        &self,
        context: Context,
        expression: &Expression,
        path: &[Selector],
    ) -> u64 {
        let digest = |part| self.digest_expression(context, part, path);
        // A hash of everything in the expression except its operands.
        let shape = match &expression.kind {
            ExpressionKind::Variable(root) => return self.digest_reference(context, root, path),
            ExpressionKind::Parenthesis(inner) => return digest(inner),
            ExpressionKind::Attribute(source, name) => {
                let key = InstanceKey::Name(name.text.as_str().into());
                return self.digest_expression(context, source, &[&[Some(key)], path].concat());
            }
            ExpressionKind::Index(source, key) => {
                return self.digest_index(context, source, key, path);
            }
            ExpressionKind::Object(entries) => return self.digest_entries(context, entries, path),
            ExpressionKind::Call(call) => return self.digest_call(context, call, path),
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                return match context.scope.evaluate_source(condition).value.as_bool() {
                    Some(is_true) => digest(if is_true { then } else { otherwise }),
                    None => hash((
                        self.digest_expression(context, condition, &[]),
                        digest(then),
                        digest(otherwise),
                    )),
                };
            }
            ExpressionKind::Template(template) => match &template.parts[..] {
                [TemplatePart::Interpolation(inner)] => return digest(inner),
                parts => hash_literals(parts),
            },
            ExpressionKind::Unary(operator, _) => *operator as u64,
            ExpressionKind::Binary(operator, ..) => *operator as u64,
            ExpressionKind::For(parts) => hash((&parts.value.text, parts.is_grouped)),
            ExpressionKind::Tuple(_) | ExpressionKind::Splat(_) | ExpressionKind::Element => 0,
            ExpressionKind::Null
            | ExpressionKind::Bool(_)
            | ExpressionKind::Number(_)
            | ExpressionKind::Unreadable => {
                hash(context.scope.file.source().slice(expression.span))
            }
        };
        let operands = expression
            .children()
            .into_iter()
            .map(|it| self.digest_expression(context, it, &[]));
        hash((
            std::mem::discriminant(&expression.kind),
            shape,
            combine(operands),
            path,
        ))
    }

    fn digest_index(
        &self,
        context: Context,
        source: &Expression,
        key: &Expression,
        path: &[Selector],
    ) -> u64 {
        let selector = context.scope.evaluate_key(key);
        let unknown_key = selector
            .is_none()
            .then(|| self.digest_expression(context, key, &[]));
        let element = self.digest_expression(context, source, &[&[selector], path].concat());
        unknown_key.map_or(element, |key| hash((key, element)))
    }

    /// Digests those entries of an object expression that the first key of `path` may select.
    fn digest_entries(
        &self,
        context: Context,
        entries: &[EntryExpression],
        path: &[Selector],
    ) -> u64 {
        let rest = path.get(1..).unwrap_or_default();
        let mut digests = Vec::new();
        for entry in entries {
            let value = || self.digest_expression(context, &entry.value, rest);
            digests.extend(match (entry.key.literal(), path, &entry.key) {
                (Some((key, _)), [Some(InstanceKey::Name(wanted)), ..], _) => {
                    (key == wanted.as_str()).then(value)
                }
                (None, _, KeyExpression::Expression(key)) => Some(hash((
                    self.digest_expression(context, key, &[]),
                    path,
                    value(),
                ))),
                (key, ..) => Some(hash((key.map(|(text, _)| text), value()))),
            });
        }
        digests.sort_unstable();
        combine(digests.into_iter()).unwrap_or_default()
    }

    fn digest_call(&self, context: Context, call: &Call, path: &[Selector]) -> u64 {
        let name = call.name.text.as_str();
        let digest_all = |arguments: &[Expression], path| {
            combine(
                arguments
                    .iter()
                    .map(|it| self.digest_expression(context, it, path)),
            )
        };
        match (name, &call.arguments[..]) {
            ("lookup", [map, key, default @ ..]) => hash((
                self.digest_index(context, map, key, path),
                digest_all(default, path),
            )),
            ("merge" | "try", arguments) if !call.expands_last => {
                hash((name, digest_all(arguments, path)))
            }
            (_, arguments) => {
                let file = arguments
                    .first()
                    .filter(|_| call.reads_files())
                    .map(|it| self.digest_file(context, it));
                hash((
                    name,
                    call.expands_last,
                    digest_all(arguments, &[]),
                    file,
                    path,
                ))
            }
        }
    }

    /// Digests the contents of the file that a function reads. If the path or the contents are
    /// unknown, an edit to any data file changes the digest.
    fn digest_file(&self, context: Context, path: &Expression) -> u64 {
        let path = &context.scope.evaluate_source(path).value;
        let path = path.as_text();
        match path.and_then(|it| context.scope.file(it)) {
            Some(content) => hash(content),
            // A build artifact is missing in both revisions, whichever other file was edited.
            None if path.is_some_and(|it| !context.scope.has_file(it)) => 0,
            None => self.input_edits.is_some_and(|it| it.has_data_files).into(),
        }
    }
}

fn digest_if_known(value: &Value, path: &[Selector]) -> Option<u64> {
    match path {
        _ if value.is_wholly_known() => Some(digest_value(value, path)),
        [Some(key), rest @ ..] => digest_if_known(select(value, key)?, rest),
        _ => None,
    }
}

/// Hashes a template's literal text and structure, ignoring the expressions in it.
fn hash_literals(parts: &[TemplatePart]) -> u64 {
    let hashes = parts.iter().map(|part| match part {
        TemplatePart::Literal(text, _) => hash(text),
        TemplatePart::Interpolation(_) => 1,
        TemplatePart::If(_, then, otherwise) => {
            hash((hash_literals(then), hash_literals(otherwise)))
        }
        TemplatePart::For(repeated) => hash((&repeated.value.text, hash_literals(&repeated.body))),
    });
    hash(combine(hashes))
}
