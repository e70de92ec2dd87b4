//! The rules of one resource type, and the attributes that they need from a state.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::base::text::split_at_byte;
use crate::identity::tables::TABLES;
use crate::identity::template::{NormalForm, split_path};
use crate::identity::{Mode, ResourceType, RowAttributes, SENSITIVE};

use super::key::{is_hashed, stored_value};
use super::{KeyValues, OverlapRule, RuleId};

/// Separates the elements of a recorded list.
const ELEMENT_SEPARATOR: char = '\n';

/// The part of a [`ResourceType`] that keys need.
#[derive(Clone, Default)]
pub(crate) struct OverlapType {
    pub rules: Vec<RuleId>,
    /// The attributes that the rules read from a state, each once.
    attributes: Vec<(&'static str, &'static [NormalForm])>,
    pub(in crate::identity) references: BTreeMap<&'static str, Option<&'static str>>,
}

impl OverlapType {
    /// `None` if the type has no rules, and no key refers to its objects.
    pub(crate) fn find(resource_type: &str) -> Option<&'static Self> {
        let known = &ResourceType::find(resource_type).keys;
        (!known.rules.is_empty() || !known.references.is_empty()).then_some(known)
    }

    /// The attributes that the state reader may keep for any type.
    pub(crate) fn all_stored_attributes() -> impl Iterator<Item = &'static str> {
        let rows = TABLES.rows();
        rows.flat_map(|(_, row)| row.keys.stored_attributes(Mode::Managed))
    }

    pub(in crate::identity) fn add_rule(&mut self, id: RuleId, rule: &'static OverlapRule) {
        self.rules.push(id);
        for (name, forms) in rule.own_attributes() {
            if self.attributes.iter().all(|(known, _)| *known != name) {
                self.attributes.push((name, forms));
            }
        }
    }

    /// The attributes that the state reader keeps. A name can occur twice.
    pub(crate) fn stored_attributes(&self, mode: Mode) -> impl Iterator<Item = &'static str> {
        let own = self
            .attributes
            .iter()
            .filter(move |_| mode == Mode::Managed);
        let recorded = self.references().filter(|(_, argument)| argument.is_none());
        own.map(|(name, _)| *name)
            .chain(recorded.map(|(name, _)| name))
    }

    /// The text that the state reader keeps for the values of an attribute.
    pub(crate) fn stored_text<'a>(
        &self,
        attribute: &str,
        values: impl Iterator<Item = &'a str>,
    ) -> Option<Cow<'a, str>> {
        let known = self.attributes.iter().find(|(name, _)| *name == attribute);
        let forms = known.map_or(&[][..], |(_, forms)| forms);
        let is_personal = forms.contains(&NormalForm::Hash);
        // An inventory has the stored text of a list. Only a hashed text can have several lines.
        let is_one_value = |text: &str| is_personal && !is_hashed(text);
        let elements = values.flat_map(|text| split_elements(text, !is_one_value(text)));
        elements
            .filter_map(|text| match text {
                SENSITIVE => Some(text.into()),
                _ => stored_value(text, forms),
            })
            .reduce(|all, text| format!("{all}{ELEMENT_SEPARATOR}{text}").into())
    }

    /// The values that the state reader kept for an attribute. A sensitive value is unknown.
    pub(crate) fn recorded_values<'a>(attributes: &'a RowAttributes, name: &str) -> KeyValues<'a> {
        let Some(text) = attributes.text(name) else {
            return KeyValues::new();
        };
        split_elements(text, true)
            .map(|text| (text != SENSITIVE).then_some(text.into()))
            .collect()
    }

    /// The recorded value of a computed attribute, unless it is hidden.
    pub(crate) fn recorded_reference<'a>(
        attributes: &'a RowAttributes,
        name: &str,
    ) -> Option<&'a str> {
        let text = attributes.text(name)?;
        (text != SENSITIVE && !is_hashed(text)).then_some(text)
    }

    /// The computed attributes through which blocks refer to the object, each with the argument that
    /// it repeats.
    pub(crate) fn references(&self) -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
        let references = self.references.iter();
        references.map(|(name, argument)| (*name, *argument))
    }

    /// Whether a rule reads a top-level argument.
    pub(crate) fn reads_argument(&self, argument: &str) -> bool {
        let lists = self.rules.iter().filter_map(|id| id.rule().list);
        let mut paths = self.attributes.iter().map(|(path, _)| *path).chain(lists);
        paths.any(|path| split_path(path).0 == argument)
    }
}

/// The parts of a recorded text that are not empty.
fn split_elements(text: &str, is_list: bool) -> impl Iterator<Item = &str> {
    let mut rest = text;
    let parts = std::iter::from_fn(move || {
        let text = Some(rest).filter(|text| !text.is_empty())?;
        let part;
        (part, rest) = split_at_byte(text, ELEMENT_SEPARATOR as u8)
            .filter(|_| is_list)
            .unwrap_or((text, ""));
        Some(part)
    });
    parts.filter(|part| !part.is_empty())
}
