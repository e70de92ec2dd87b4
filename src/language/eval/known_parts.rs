//! Keeps track of what is known about a value that is unknown as a whole.
//!
//! Every unknown value carries a [`PartialText`]. For `var.env` that is a single hole, and for
//! `"logs-${var.env}"` it is text followed by that hole. It passes through locals, inputs and outputs
//! with the value, so nothing has to follow references again to find it.
//!
//! Templates and a few functions keep the text around their holes. Any other operation on holes
//! yields a new one, which is equal wherever the same operation is applied to the same operands. What
//! is left is named by the [`Scope`](super::Scope), after the code that produces it.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use rustc_hash::FxHasher;

use super::evaluate::Evaluator;
use super::hole::{Hole, HoleKind, is_hole, list_holes};
use super::partial_text::PartialText;
use super::types::Type;
use super::unknown_calls::builds_text;
use super::value::{Value, ValueData};
use crate::syntax::{Expression, ExpressionKind};

/// The maximum number of nested values in an operand from which a hole is derived.
const MAX_OPERAND_SIZE: usize = 64;

/// The number of sources after which a derived hole is only named after the first.
const MAX_SOURCES: usize = 2;

/// `, ` and `…` as they are spelled in a hole's name.
const SOURCE_SEPARATOR: &str = "~2c~20";
const MORE_SOURCES: &str = "~e2~80~a6";

/// The text of an unknown or sensitive value, with a hole for each part that can't be shown.
#[derive(PartialEq, Hash, Debug)]
pub struct KnownParts {
    text: PartialText,
    /// Whether the value is only sensitive because of what is behind the holes. Otherwise, it was
    /// marked afterwards, and `text` may be the secret.
    omits_secrets: bool,
    has_anonymous_holes: bool,
}

impl Value {
    /// Attaches `text`, which must contain no secret. Marks have to be added first.
    pub fn with_known_parts(mut self, text: PartialText) -> Self {
        let omits_secrets = self.is_sensitive();
        self.known_parts = Some(Arc::new(KnownParts {
            has_anonymous_holes: text.contains(Hole::ANONYMOUS.as_str()),
            text,
            omits_secrets,
        }));
        self
    }

    /// Returns the text around the holes of an unknown value, even if it was later marked as
    /// sensitive. Returns `None` if there is no such text.
    pub fn known_parts(&self) -> Option<&PartialText> {
        let parts = self.known_parts.as_ref().filter(|_| !self.is_known())?;
        Some(&parts.text).filter(|it| it.has_text())
    }

    /// Returns the value as a string, with a hole for each part that is unknown or sensitive.
    pub fn to_partial_text(&self) -> PartialText {
        let parts = || {
            self.visible_parts()
                .cloned()
                .unwrap_or_else(PartialText::unknown)
        };
        self.to_visible_text()
            .map_or_else(parts, |it| PartialText::from(&*it))
    }

    pub(super) fn may_have_holes(&self) -> bool {
        matches!(self.data, ValueData::Unknown(_)) || self.is_sensitive() && !self.is_collection()
    }

    fn visible_parts(&self) -> Option<&PartialText> {
        let parts = self.known_parts.as_ref()?;
        (parts.omits_secrets || !self.is_sensitive()).then_some(&parts.text)
    }

    /// Makes an unknown result a hole that is derived from an operation and its operands.
    pub(super) fn derived_from(mut self, operation: impl Hash, operands: &[&Value]) -> Self {
        if !matches!(self.data, ValueData::Unknown(_)) {
            return self;
        }
        self.known_parts = None;
        match derive_hole(operation, operands) {
            Some(hole) => self.with_known_parts(hole),
            None => self,
        }
    }
}

/// Returns the hole for the result of an operation. Returns `None` unless the operands contain holes,
/// and everything else in them is known and visible.
pub(super) fn derive_hole(operation: impl Hash, operands: &[&Value]) -> Option<PartialText> {
    let mut derivation = Derivation::default();
    operation.hash(&mut derivation.hasher);
    for operand in operands {
        (operand.contents().values <= MAX_OPERAND_SIZE).then(|| derivation.add(operand))??;
    }
    let mut sources = derivation.sources;
    if sources.len() > MAX_SOURCES {
        sources.splice(1.., [MORE_SOURCES]);
    }
    let name = sources.join(SOURCE_SEPARATOR);
    let kind = derivation.kind?.min(HoleKind::Other);
    Some(kind.spell(&name, Some(derivation.hasher.finish())).into())
}

#[derive(Default)]
struct Derivation<'a> {
    hasher: FxHasher,
    /// The least comparable kind among the holes so far.
    kind: Option<HoleKind>,
    sources: Vec<&'a str>,
}

impl<'a> Derivation<'a> {
    fn add(&mut self, value: &'a Value) -> Option<()> {
        match &value.data {
            ValueData::Partial(_) => return None,
            _ if !value.is_known() || value.is_sensitive() => {
                self.add_text(value.visible_parts()?)?
            }
            ValueData::Text(text) => self.add_text(text)?,
            ValueData::Null(_) | ValueData::Bool(_) | ValueData::Number(_) => {
                value.data.hash(&mut self.hasher)
            }
            _ => {
                value.child_count().hash(&mut self.hasher);
                for entry in value.entries() {
                    entry.key.hash(&mut self.hasher);
                }
                value.children().try_for_each(|it| self.add(it))?;
            }
        }
        self.hasher.write_u8(0);
        Some(())
    }

    fn add_text(&mut self, text: &'a str) -> Option<()> {
        text.hash(&mut self.hasher);
        for hole in list_holes(text) {
            self.kind = self.kind.max(Some(hole.kind()?));
            for source in hole
                .escaped_name()
                .into_iter()
                .flat_map(|it| it.split(SOURCE_SEPARATOR))
            {
                if !self.sources.contains(&source) {
                    self.sources.push(source);
                }
            }
        }
        Some(())
    }
}

impl Evaluator<'_> {
    /// Names the anonymous holes in the value of `expression` after that expression. Where inputs are
    /// opaque, so is a string that needs nothing else.
    pub(super) fn name_holes(&self, value: Value, expression: &Expression) -> Value {
        if matches!(value.data, ValueData::Unknown(Type::Text))
            && self.scope.has_opaque_inputs()
            && let Some(parts) = &value.known_parts
            && parts.text.only_needs_inputs()
        {
            return value.with_data(Value::text(&parts.text).data);
        }
        let is_secret = value.is_sensitive();
        // A secret that will be shown is only known by its name, unless its text is put together here.
        let is_hidden = self.scope.is_inspection()
            && match &expression.kind {
                ExpressionKind::Template(_) => false,
                ExpressionKind::Call(call) => is_secret && !builds_text(&call.name.text),
                // A reference describes a computed value better than its operands do.
                ExpressionKind::Attribute(..) | ExpressionKind::Index(..) => {
                    is_secret
                        || value
                            .visible_parts()
                            .is_some_and(|it| is_hole(it) && Hole(it).is_computed())
                }
                _ => is_secret,
            };
        let text = match &value.known_parts {
            Some(parts) if !is_hidden && !parts.has_anonymous_holes => return value,
            _ => value
                .visible_parts()
                .filter(|it| !is_hidden && !is_hole(it)),
        };
        let Some(name) = self.scope.name_hole(expression, value.is_known()) else {
            return value;
        };
        let Some(text) = text else {
            return value.with_known_parts(name.into());
        };
        let mut positions = 0..;
        let text = text.map_holes(|hole| match hole {
            Hole::ANONYMOUS => Hole(&name).derive(positions.next()),
            _ => hole.as_str().to_owned(),
        });
        value.with_known_parts(text)
    }
}
