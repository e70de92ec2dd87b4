//! Finds the slots that a data source reads, so that we can warn when another stack removes them.
//!
//! ```hcl
//! data "kubernetes_namespace" "shop" {
//!   metadata { name = "shop" }
//! }
//! ```
//!
//! A *slot* is a name or setting that only one resource can own, here a namespace in a cluster. The
//! data source depends on whichever resource fills that slot, and is matched with it by a hashed
//! *key*.

use std::sync::Arc;

use gantrycd_identity::overlap::{KeyInput, KeySource, RuleId};

use crate::model::{Action, IdentityAfter, OverlapUse, Uncertainty, UseDetails};

use super::RowReader;

impl RowReader<'_, '_> {
    /// Lists the slots that the data source reads under one rule. The key comes from the
    /// configuration, falling back to the state if the configured key is unknown.
    pub(super) fn find_reads(&self, id: RuleId) -> Vec<OverlapUse> {
        let rule = id.rule();
        let row = self.row;
        if row.resolved.change.identity_after == IdentityAfter::Gone {
            return Vec::new();
        }
        let recorded = |input| self.recorded(input);
        let configured = |input| match input {
            KeyInput::Attribute(path) => self.new_argument(path),
            _ => self.planned(input),
        };
        let old = row.record.map_or_default(|_| rule.keys(&recorded));
        let name = || row.address.to_string().into();
        // A saved plan has just read its data sources, so its state is current.
        let is_current = self.stack.plan.is_some() && row.record.is_some();
        let (keys, source, uncertainty): (_, KeySource, _) = match rule.keys(&configured) {
            _ if is_current => (old.clone(), &recorded, None),
            keys if keys.is_empty() => (
                old.clone(),
                &recorded,
                Some(Uncertainty::UnknownName(name())),
            ),
            keys => (keys, &configured, row.resolved.extras.uncertainty.clone()),
        };
        let details = Arc::new(UseDetails {
            scope: self.find_scope(rule, source),
            ..UseDetails::default()
        });
        let uncertainty = uncertainty.map(Arc::new);
        let uses = keys.into_iter().map(|key| OverlapUse {
            row: row.position,
            key,
            rule: id,
            action: if old.contains(&key) {
                Action::Keep
            } else {
                Action::Create
            },
            effect: rule.effect,
            details: Some(details.clone()),
            uncertainty: uncertainty.clone(),
        });
        uses.collect()
    }
}
