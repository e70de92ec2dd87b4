//! Checks the keys of a map without evaluating its values where possible. This is a fast path for
//! reading tags: for most resources, the keys alone show that there is no gantrycd identity or
//! realm tag.
//!
//! For example, checking `merge(local.tags, { Name = var.name })` doesn't require evaluating
//! `var.name`.

use gantrycd_language::eval::ValueData;
use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::definitions::named_symbol;
use super::{Evaluation, InstanceId};

impl Evaluation<'_> {
    /// Whether an expression is certainly a map whose keys all satisfy `accepts`.
    pub(crate) fn has_only_keys(
        &self,
        instance: InstanceId,
        map: &Expression,
        accepts: &dyn Fn(&str) -> bool,
    ) -> bool {
        if let ExpressionKind::Object(entries) = &map.kind {
            let mut keys = entries.iter().map(|entry| entry.key.literal());
            return keys.all(|key| key.is_some_and(|(key, _)| accepts(key)));
        }
        if let Some(call) = map.call_of("merge").filter(|call| !call.expands_last) {
            return call
                .arguments
                .iter()
                .all(|part| self.has_only_keys(instance, part, accepts));
        }
        let value = named_symbol(map).and_then(|symbol| self.symbol_value(instance, symbol));
        value.is_some_and(|value| {
            matches!(value.data, ValueData::Object(_) | ValueData::Map(..))
                && value.entries().iter().all(|entry| accepts(&entry.key))
        })
    }
}
