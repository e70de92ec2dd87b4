//! Builds a second overlap key for resources that depend on an ID we only know indirectly: through
//! a data source's arguments, or as the hash of a sensitive value.
//!
//! ```hcl
//! # Two stacks contain these blocks, and neither has been applied.
//! data "aws_route53_zone" "main" { name = "shop.example" }
//! resource "aws_route53_record" "www" {
//!   zone_id = data.aws_route53_zone.main.zone_id
//!   name    = "www.shop.example"
//!   type    = "A"
//! }
//! ```
//!
//! The record fills a *slot*, meaning that only one resource can own it. Its usual *key*, the hash
//! that is matched across stacks, needs the zone ID, which is still unknown. However, data sources
//! with identical arguments in the same account find the same zone, so the second key uses those
//! arguments (the data source's *question*) instead of the ID.

use std::cell::Cell;
use std::sync::Arc;

use gantrycd_identity::overlap::{
    KeyInput, KeySource, KeyValues, OverlapRole, OverlapRule, RuleId,
};
use gantrycd_identity::{IdHash, SENSITIVE, find_ids};
use gantrycd_language::eval::HoleKind;

use crate::model::{Action, OverlapUse, UseDetails};
use crate::overlaps::values;

use super::RowReader;

impl<'a> RowReader<'a, '_> {
    /// Builds a use with the slot's second key, if the resource needs one. `uses` holds the
    /// resource's uses found so far.
    pub(super) fn find_alternative_key(
        &self,
        id: RuleId,
        uses: &[OverlapUse],
    ) -> Option<OverlapUse> {
        let rule = id.rule();
        let action = match self.row.resolved.change.action {
            Action::Create => Action::Create,
            Action::Keep | Action::Update => Action::Keep,
            _ => return None,
        };
        if rule.role != OverlapRole::Slot || rule.has_entries() || !self.provider.has_identities() {
            return None;
        }
        let has_key = uses.iter().any(|used| used.rule == id);
        // A new resource that has its usual key can already be matched with existing ones.
        let asks = self.configuration.is_some_and(|it| it.has_questions)
            && !(has_key && action == Action::Create);
        if has_key && !asks && self.row.change.is_none() {
            return None;
        }
        let has_other_form = Cell::new(false);
        let keys = rule.keys(&|input| match self.find_hole(input, asks) {
            Some(values) => {
                has_other_form.set(true);
                values
            }
            None => self.planned(input),
        });
        let key = *keys.first()?;
        if !has_other_form.get() || uses.iter().any(|used| used.key == key) {
            return None;
        }
        Some(OverlapUse {
            row: self.row.position,
            key,
            rule: id,
            action,
            effect: self.effect(rule, action),
            details: Some(Arc::new(UseDetails {
                description: self.describe(rule, &|input| self.planned(input)).into(),
                has_lookup: true,
                is_alternative_key: true,
                ..UseDetails::default()
            })),
            uncertainty: None,
        })
    }

    /// Returns an input's value with a hole for its sensitive ID or, if `asks` is set, for
    /// the data source result it contains. Returns `None` if neither applies.
    fn find_hole(&self, input: KeyInput, asks: bool) -> Option<KeyValues<'a>> {
        let KeyInput::Attribute(path) = input else {
            return None;
        };
        if let Some(id) = self
            .find_sensitive_id(path)
            .map(|(_, id)| id)
            .or_else(|| self.find_hidden_id(path))
        {
            return Some(values::known(Some(
                HoleKind::Lookup.distinct_hole("id", id),
            )));
        }
        if !asks {
            return None;
        }
        let block = self.stack.resource(self.row.resolved.resource_id?);
        self.configuration?
            .argument_with_lookup_holes(block, self.row.address, path)
    }

    /// Returns the hash of the ID in an attribute that the state marks as sensitive, provided that
    /// there is exactly one.
    fn find_hidden_id(&self, name: &str) -> Option<IdHash> {
        let attributes = &self.row.record?.row.attributes;
        if attributes.text(name)? != SENSITIVE {
            return None;
        }
        let mut ids = attributes.mentioned_ids().filter(|it| it.attribute == name);
        let first = ids.next()?;
        ids.next().is_none().then_some(first.id)
    }

    /// Returns the value and hash of a new resource's argument that a saved plan marks as
    /// sensitive, if it contains exactly one ID. Other sensitive values are left out, because they
    /// could be guessed from the key.
    pub(super) fn find_sensitive_id(&self, name: &str) -> Option<(KeyValues<'a>, IdHash)> {
        let after = self.row.change?.entry.after.as_ref()?;
        if self.row.record.is_some() || after.sensitive_arguments.iter().all(|it| **it != *name) {
            return None;
        }
        let text = after.arguments.get(name)?.as_ref()?.as_str()?;
        let mut ids = Vec::new();
        find_ids(text, &mut |id, _| ids.push(id));
        match ids[..] {
            [id] if !text.starts_with(['{', '[']) => {
                Some((values::known(Some(text.to_owned())), id))
            }
            _ => None,
        }
    }

    /// Describes a key for messages, redacting sensitive IDs.
    pub(super) fn describe(&self, rule: &OverlapRule, source: KeySource) -> String {
        rule.describe(&|input| match input {
            KeyInput::Attribute(name) if self.find_sensitive_id(name).is_some() => {
                values::known(Some(SENSITIVE))
            }
            _ => source(input),
        })
    }
}
