//! Gives a slot a second key if two stacks can know one of its values only in another form: as the
//! question of a data source, or as the hash of a sensitive id.
//!
//! ```hcl
//! # Two stacks have these blocks, and neither is applied.
//! data "aws_route53_zone" "main" { name = "shop.example" }
//! resource "aws_route53_record" "www" {
//!   zone_id = data.aws_route53_zone.main.zone_id
//!   name    = "www.shop.example"
//!   type    = "A"
//! }
//! ```
//!
//! The record is a *slot*: only one resource can have it. Its usual *key*, the hash by which stacks
//! are compared, needs the unknown id of the zone. But data sources with equal arguments find the
//! same zone in one account, so the second key has these arguments in place of the id.

use std::cell::Cell;
use std::sync::Arc;

use gantrycd_identity::overlap::{
    KeyInput, KeySource, KeyValues, OverlapRole, OverlapRule, RuleId,
};
use gantrycd_identity::placeholder::lookup_placeholder;
use gantrycd_identity::{IdHash, SENSITIVE, find_ids};

use crate::model::{Action, OverlapUse, UseDetails};
use crate::overlaps::values;

use super::RowReader;

impl<'a> RowReader<'a, '_> {
    /// Builds the use with the second key of a slot, if the row needs one. `uses` are the usual
    /// uses of the row so far.
    pub(super) fn find_further_key(&self, id: RuleId, uses: &[OverlapUse]) -> Option<OverlapUse> {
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
        // The usual key of a new resource meets the recorded ones already.
        let asks = self.configuration.is_some_and(|it| it.has_questions)
            && !(has_key && action == Action::Create);
        if has_key && !asks && self.row.change.is_none() {
            return None;
        }
        let has_other_form = Cell::new(false);
        let keys = rule.keys(&|input| match self.find_other_form(input, asks) {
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
                is_further_key: true,
                ..UseDetails::default()
            })),
            uncertainty: None,
        })
    }

    fn find_other_form(&self, input: KeyInput, asks: bool) -> Option<KeyValues<'a>> {
        let KeyInput::Attribute(path) = input else {
            return None;
        };
        if let Some(id) = self
            .find_sensitive_id(path)
            .map(|(_, id)| id)
            .or_else(|| self.find_hidden_id(path))
        {
            return Some(values::known(Some(lookup_placeholder(id))));
        }
        if !asks {
            return None;
        }
        let block = self.stack.resource(self.row.resolved.resource_id?);
        self.configuration?
            .argument_with_questions(block, self.row.address, path)
    }

    /// The only id in an attribute that the state marks as sensitive.
    fn find_hidden_id(&self, name: &str) -> Option<IdHash> {
        let attributes = &self.row.record?.row.attributes;
        if attributes.text(name)? != SENSITIVE {
            return None;
        }
        let mut ids = attributes.mentioned_ids().filter(|it| it.attribute == name);
        let first = ids.next()?;
        ids.next().is_none().then_some(first.id)
    }

    /// The text and the hash of an id that a real plan marks as sensitive. Any other text could be
    /// guessed from its key.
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

    /// The words for a key, without a sensitive id.
    pub(super) fn describe(&self, rule: &OverlapRule, source: KeySource) -> String {
        rule.describe(&|input| match input {
            KeyInput::Attribute(name) if self.find_sensitive_id(name).is_some() => {
                values::known(Some(SENSITIVE))
            }
            _ => source(input),
        })
    }
}
