//! Collects one resource type's overlap rules and the state attributes they need.
//!
//! An overlap rule detects resources that conflict without sharing an identity, such as two
//! policies for one bucket, by comparing keys computed from their attributes. State contains
//! secrets, so the state reader only keeps the attributes that are asked for here. Each is stored
//! as one string, with list elements on separate lines and personal values replaced by hashes.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::tables::{TypeTable, user_tables};
use crate::template::{NormalForm, split_path, unknown};
use crate::{Mode, ResourceType, RowAttributes, SENSITIVE};

use super::key::{is_hashed, key_value, stored_value};
use super::{KeyValues, OverlapRole, OverlapRule, RuleId};

/// Separates the elements of a list that is stored as one string.
const ELEMENT_SEPARATOR: char = '\n';

/// A pseudo-attribute that records a resource's provider configuration as `NAME` or `NAME.ALIAS`,
/// or as a string containing `:` in any other case. If the resource's block isn't available, this
/// is the only way to find its endpoint.
pub const PROVIDER_ATTRIBUTE: &str = "@provider";

/// The part of a [`ResourceType`] that is needed to compute overlap keys.
#[derive(Clone, Default)]
pub struct OverlapType {
    pub rules: Vec<RuleId>,
    /// The rules for the data source of the same name.
    pub readers: Vec<RuleId>,
    /// The attributes that the rules read from the state, with their normal forms. Each is listed
    /// once per mode.
    attributes: Vec<(Mode, &'static str, &'static [NormalForm])>,
    pub(crate) references: BTreeMap<&'static str, Option<&'static str>>,
}

impl OverlapType {
    /// Looks up a type's overlap rules. Returns `None` if the type has no rules, stored attributes
    /// or references.
    pub fn find(resource_type: &str) -> Option<&'static Self> {
        let known = &ResourceType::find(resource_type).keys;
        (!known.rules.is_empty() || !known.attributes.is_empty() || !known.references.is_empty())
            .then_some(known)
    }

    /// Whether an account or project has room for only one object of this type, whatever its name.
    pub fn is_scope_wide(resource_type: &str) -> bool {
        let rules = Self::find(resource_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        rules
            .map(|id| id.rule())
            .any(|it| it.role == OverlapRole::Slot && it.key.is_empty())
    }

    /// Whether a resource of `entry_type` manages an entry of a list that a resource of `list_type`
    /// exists to declare in full. A parent's optional inline list doesn't count.
    pub fn is_entry_in_list(entry_type: &str, list_type: &str) -> bool {
        let list_rules = |name, role| {
            let rules = Self::find(name).into_iter().flat_map(|it| &it.rules);
            rules.map(|id| id.rule()).filter(move |it| it.role == role)
        };
        list_rules(list_type, OverlapRole::Parent).next().is_none()
            && list_rules(list_type, OverlapRole::List)
                .any(|list| list_rules(entry_type, OverlapRole::Child).any(|it| list.may_meet(it)))
    }

    /// Whether a resource of this type is nothing but an authoritative list, like an IAM binding.
    /// Destroying it only empties the list, since it has no object of its own.
    pub fn is_only_list(resource_type: &str) -> bool {
        let mut rules = Self::find(resource_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        rules.any(|id| id.rule().clears)
    }

    /// Returns the attributes that the state reader may keep for any type in a user-supplied
    /// provider file.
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

    /// Tells the state reader to keep an attribute.
    pub(crate) fn keep(&mut self, mode: Mode, name: &'static str, forms: &'static [NormalForm]) {
        if self
            .attributes
            .iter()
            .all(|known| (known.0, known.1) != (mode, name))
        {
            self.attributes.push((mode, name, forms));
        }
    }

    /// Returns the attributes that the state reader keeps for this type, possibly with duplicates.
    pub fn stored_attributes(&self, mode: Mode) -> impl Iterator<Item = &'static str> {
        let own = self.attributes.iter().filter(move |(it, ..)| *it == mode);
        let recorded = self.references().filter(|(_, argument)| argument.is_none());
        own.map(|(_, name, _)| *name)
            .chain(recorded.map(|(name, _)| name))
    }

    /// Returns the attributes that affect any of the type's keys, without duplicates.
    pub fn naming_attributes(&self) -> impl Iterator<Item = &'static str> {
        self.rules
            .iter()
            .flat_map(|id| id.rule().naming_attributes())
            .collect::<BTreeSet<_>>()
            .into_iter()
    }

    /// Normalizes an attribute's values to the form they take in a key.
    pub fn normalize<'a>(&self, attribute: &str, values: KeyValues<'a>) -> KeyValues<'a> {
        let forms = self.forms(attribute);
        values
            .into_iter()
            .flat_map(|value| value.map_or_else(unknown, |it| key_value(it, forms)))
            .collect()
    }

    /// Returns the attributes that can disable a rule through its `unless` condition.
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

    /// Describes how an attribute is stored: its name, followed by its normal forms if it is
    /// hashed, since they affect the hash.
    pub fn describe_storage(&self, attribute: &str) -> String {
        let forms = Some(self.forms(attribute)).filter(|it| it.contains(&NormalForm::Hash));
        let forms = forms.into_iter().flatten();
        forms.fold(attribute.to_owned(), |text, form| {
            format!("{text}|{form:?}")
        })
    }

    /// Whether a hashed attribute equals `value`. Returns `None` unless the attribute was stored as
    /// a hash.
    pub fn has_hashed_value(
        &self,
        attributes: &RowAttributes,
        name: &str,
        value: &str,
    ) -> Option<bool> {
        let recorded = attributes.text(name).filter(|text| is_hashed(text))?;
        Some(*stored_value(value, self.forms(name))? == **recorded)
    }

    /// Encodes an attribute's values as the string that the state reader keeps.
    pub fn stored_text<'a>(
        &self,
        attribute: &str,
        values: impl Iterator<Item = &'a str>,
    ) -> Option<Cow<'a, str>> {
        Self::store_values(values, self.forms(attribute))
    }

    /// Joins values into one string, hashing any that may identify a person.
    pub(crate) fn store_values<'a>(
        values: impl Iterator<Item = &'a str>,
        forms: &[NormalForm],
    ) -> Option<Cow<'a, str>> {
        let is_personal = forms.contains(&NormalForm::Hash);
        // A value from cached state is an already encoded list, so it is split again. Only a value
        // that is yet to be hashed can itself span several lines.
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

    /// Decodes the stored values of an attribute. Sensitive values are returned as unknown.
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

    /// Returns the stored value of an attribute, unless it was redacted or hashed.
    pub fn recorded_reference<'a>(attributes: &'a RowAttributes, name: &str) -> Option<&'a str> {
        let text = attributes.text(name)?;
        (text != SENSITIVE && !split_elements(text, true).any(is_hashed)).then_some(text)
    }

    /// Returns the computed attributes through which other blocks refer to the object, each with
    /// the argument whose value it repeats, if any.
    pub fn references(&self) -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
        self.references
            .iter()
            .map(|(name, argument)| (*name, *argument))
    }

    /// Whether a computed attribute repeats the value of an argument.
    pub fn repeats_argument(&self, attribute: &str) -> bool {
        self.references.get(attribute).is_some_and(Option::is_some)
    }

    /// Whether any of the type's rules reads a top-level argument.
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

/// Splits a stored string into its non-empty elements. If `is_list` is false, the whole string is
/// one element.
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
