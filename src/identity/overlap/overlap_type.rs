//! The rules of one resource type, and the attributes that they need from a state.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::tables::{TypeTable, user_tables};
use crate::template::{NormalForm, split_path, unknown};
use crate::{Mode, ResourceType, RowAttributes, SENSITIVE};

use super::key::{is_hashed, key_value, stored_value};
use super::{KeyValues, OverlapRole, OverlapRule, RuleId};

/// Separates the elements of a recorded list.
const ELEMENT_SEPARATOR: char = '\n';

/// Stands among the attributes of a row for its provider configuration: `NAME`, `NAME.ALIAS`, or a
/// text with `:` for any other. Without its block, only this shows the endpoint of the row.
pub const PROVIDER_ATTRIBUTE: &str = "@provider";

/// The part of a [`ResourceType`] that keys need.
#[derive(Clone, Default)]
pub struct OverlapType {
    pub rules: Vec<RuleId>,
    /// The rules of the data source with this name.
    pub readers: Vec<RuleId>,
    /// The attributes that the rules read from a state, each once.
    attributes: Vec<(Mode, &'static str, &'static [NormalForm])>,
    pub(crate) references: BTreeMap<&'static str, Option<&'static str>>,
}

impl OverlapType {
    /// Finds the overlap rules of a type. Returns `None` if the type has no rules, and no key
    /// refers to its objects.
    pub fn find(resource_type: &str) -> Option<&'static Self> {
        let known = &ResourceType::find(resource_type).keys;
        (!known.rules.is_empty() || !known.attributes.is_empty() || !known.references.is_empty())
            .then_some(known)
    }

    /// The attributes that the state reader may keep for any type of a user's file.
    pub fn stored_attributes_of_user_files() -> impl Iterator<Item = &'static str> {
        let rows = user_tables().flat_map(TypeTable::load_rows);
        rows.flat_map(|(_, row)| {
            [Mode::Managed, Mode::Data].map(|mode| row.keys.stored_attributes(mode))
        })
        .flatten()
    }

    pub(crate) fn add_rule(&mut self, id: RuleId, rule: &'static OverlapRule) {
        let (rules, mode) = match rule.role {
            OverlapRole::Reader => (&mut self.readers, Mode::Data),
            _ => (&mut self.rules, Mode::Managed),
        };
        rules.push(id);
        for (name, forms) in rule.own_attributes() {
            self.keep(mode, name, forms);
        }
    }

    /// Makes the state reader keep an attribute.
    pub(crate) fn keep(&mut self, mode: Mode, name: &'static str, forms: &'static [NormalForm]) {
        if self
            .attributes
            .iter()
            .all(|known| (known.0, known.1) != (mode, name))
        {
            self.attributes.push((mode, name, forms));
        }
    }

    /// The attributes that the state reader keeps. A name can occur twice.
    pub fn stored_attributes(&self, mode: Mode) -> impl Iterator<Item = &'static str> {
        let own = self.attributes.iter().filter(move |(it, ..)| *it == mode);
        let recorded = self.references().filter(|(_, argument)| argument.is_none());
        own.map(|(_, name, _)| *name)
            .chain(recorded.map(|(name, _)| name))
    }

    /// The attributes in its keys, each once.
    pub fn naming_attributes(&self) -> impl Iterator<Item = &'static str> {
        self.rules
            .iter()
            .flat_map(|id| id.rule().naming_attributes())
            .collect::<BTreeSet<_>>()
            .into_iter()
    }

    /// The values of an attribute as they stand in a key.
    pub fn normalize<'a>(&self, attribute: &str, values: KeyValues<'a>) -> KeyValues<'a> {
        let forms = self.forms(attribute);
        values
            .into_iter()
            .flat_map(|value| value.map_or_else(unknown, |it| key_value(it, forms)))
            .collect()
    }

    /// The attributes whose values turn a rule off.
    pub fn excluding_attributes(&self) -> impl Iterator<Item = &'static str> {
        self.rules
            .iter()
            .flat_map(|id| id.rule().unless.keys().copied())
    }

    fn forms(&self, attribute: &str) -> &'static [NormalForm] {
        let known = self
            .attributes
            .iter()
            .find(|(_, name, _)| *name == attribute);
        known.map_or(&[], |(.., forms)| forms)
    }

    /// An attribute, followed by the forms that decide its stored hash.
    pub fn describe_storage(&self, attribute: &str) -> String {
        let forms = Some(self.forms(attribute)).filter(|it| it.contains(&NormalForm::Hash));
        let forms = forms.into_iter().flatten();
        forms.fold(attribute.to_owned(), |text, form| {
            format!("{text}|{form:?}")
        })
    }

    /// Whether an attribute has a value. `None` unless the state reader kept its hash.
    pub fn has_hashed_value(
        &self,
        attributes: &RowAttributes,
        name: &str,
        value: &str,
    ) -> Option<bool> {
        let recorded = attributes.text(name).filter(|text| is_hashed(text))?;
        Some(*stored_value(value, self.forms(name))? == **recorded)
    }

    /// The text that the state reader keeps for the values of an attribute.
    pub fn stored_text<'a>(
        &self,
        attribute: &str,
        values: impl Iterator<Item = &'a str>,
    ) -> Option<Cow<'a, str>> {
        Self::store_values(values, self.forms(attribute))
    }

    /// Joins values to one text. Those that can name a person become hashes.
    pub(crate) fn store_values<'a>(
        values: impl Iterator<Item = &'a str>,
        forms: &[NormalForm],
    ) -> Option<Cow<'a, str>> {
        let is_personal = forms.contains(&NormalForm::Hash);
        // An inventory has the stored text of a list. Only a hashed text can have several lines.
        let is_one_value = |text: &str| {
            is_personal && !split_elements(text, true).all(|it| is_hashed(it) || it == SENSITIVE)
        };
        let elements = values.flat_map(|text| split_elements(text, !is_one_value(text)));
        elements
            .filter_map(|text| match text {
                SENSITIVE => Some(text.into()),
                _ => stored_value(text, forms),
            })
            .reduce(|all, text| format!("{all}{ELEMENT_SEPARATOR}{text}").into())
    }

    /// The values that the state reader kept for an attribute. A sensitive value is unknown.
    pub fn recorded_values<'a>(attributes: &'a RowAttributes, name: &str) -> KeyValues<'a> {
        let Some(text) = attributes.text(name) else {
            return KeyValues::new();
        };
        let mut values = KeyValues::new();
        for text in split_elements(text, true) {
            values.push((text != SENSITIVE).then_some(text.into()));
        }
        values
    }

    /// The recorded value of a computed attribute, unless it is hidden.
    pub fn recorded_reference<'a>(attributes: &'a RowAttributes, name: &str) -> Option<&'a str> {
        let text = attributes.text(name)?;
        (text != SENSITIVE && !split_elements(text, true).any(is_hashed)).then_some(text)
    }

    /// The computed attributes through which blocks refer to the object, each with the argument that
    /// it repeats.
    pub fn references(&self) -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
        self.references
            .iter()
            .map(|(name, argument)| (*name, *argument))
    }

    /// Whether a computed attribute repeats an argument.
    pub fn repeats_argument(&self, attribute: &str) -> bool {
        self.references.get(attribute).is_some_and(Option::is_some)
    }

    /// Whether a rule reads a top-level argument.
    pub fn reads_argument(&self, argument: &str) -> bool {
        let lists = self.rules.iter().filter_map(|id| id.rule().list);
        let mut paths = self
            .attributes
            .iter()
            .map(|(_, path, _)| *path)
            .chain(lists);
        paths.any(|path| split_path(path).0 == argument)
    }
}

/// The parts of a recorded text that are not empty.
pub(crate) fn split_elements(text: &str, is_list: bool) -> impl Iterator<Item = &str> {
    let mut rest = text;
    let parts = std::iter::from_fn(move || {
        let text = Some(rest).filter(|text| !text.is_empty())?;
        let part;
        (part, rest) = match text.split_once(ELEMENT_SEPARATOR) {
            Some(parts) if is_list => parts,
            _ => (text, ""),
        };
        Some(part)
    });
    parts.filter(|part| !part.is_empty())
}
