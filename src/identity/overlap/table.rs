//! Loads the tables, and finds the rules of a resource type.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::identity::{IdentityRegistry, Mode, ProviderRules, RowAttributes, SENSITIVE};

use super::key::{KeyPart, KeyValues, MAX_ENTRY_PARTS, NormalForm, is_hashed, stored_value};
use super::{OverlapKey, OverlapRole, OverlapRule};

const FILES: [&str; 4] = [
    include_str!("../aws/overlaps.json"),
    include_str!("../google/overlaps.json"),
    include_str!("../azurerm/overlaps.json"),
    include_str!("../cloudflare/overlaps.json"),
];

/// Separates the elements of a recorded list.
const ELEMENT_SEPARATOR: char = '\n';

pub(super) static TABLES: LazyLock<Vec<OverlapTable>> = LazyLock::new(|| {
    let parse = |text| serde_json::from_str(text).expect("the table ships with the build");
    FILES.map(parse).map(OverlapTable::complete).into()
});

static TYPES: LazyLock<FxHashMap<&str, OverlapType>> = LazyLock::new(index_types);

/// The table of one provider.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct OverlapTable {
    /// The first word of its resource types.
    pub provider: &'static str,
    /// The source of a provider without identity rules, as `namespace/type`.
    source: Option<&'static str>,
    /// The account that emulators report.
    pub emulator_account: Option<&'static str>,
    #[serde(default)]
    scopes: BTreeMap<&'static str, Vec<KeyPart>>,
    /// By type, the computed attributes through which blocks refer to an object. The value is the
    /// argument that the attribute repeats, or null if only a state has it.
    #[serde(default)]
    references: BTreeMap<&'static str, BTreeMap<&'static str, Option<&'static str>>>,
    /// The rules that each family has. Their type and group are endings.
    #[serde(default)]
    family_rules: Vec<OverlapRule>,
    /// The common start of the types of each family, with the key of their object.
    #[serde(default)]
    families: BTreeMap<&'static str, Vec<KeyPart>>,
    /// The type `*` stands for all types of the provider.
    pub(super) rules: Vec<OverlapRule>,
}

/// The position of a rule in the tables.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct RuleId {
    table: u8,
    rule: u16,
}

/// Everything that the tables have for one resource type.
#[derive(Clone)]
pub(crate) struct OverlapType {
    pub table: &'static OverlapTable,
    pub rules: Vec<RuleId>,
    /// The attributes that the rules read from a state, each once.
    attributes: Vec<(&'static str, &'static [NormalForm])>,
    references: Option<&'static BTreeMap<&'static str, Option<&'static str>>>,
}

impl OverlapTable {
    /// Adds the rules of the families, and fills in the defaults.
    fn complete(mut self) -> Self {
        for (family, key) in &self.families {
            self.rules
                .extend(self.family_rules.iter().map(|rule| OverlapRule {
                    resource_type: format!("{family}{}", rule.resource_type).into(),
                    group: format!("{family}{}", rule.group).into(),
                    key: [&key[..], &rule.key].concat(),
                    ..rule.clone()
                }));
        }
        for rule in &mut self.rules {
            assert!(rule.entry.len() <= MAX_ENTRY_PARTS, "{rule:?}");
            assert_eq!(
                rule.list.is_some(),
                rule.role == OverlapRole::List,
                "{rule:?}"
            );
            if rule.group.is_empty() {
                rule.group.clone_from(&rule.resource_type);
            }
            rule.group_key = OverlapKey::for_group(rule.role.relation(), &rule.group);
            if let Some(scope) = rule.scope {
                rule.scope_parts.clone_from(&self.scopes[scope]);
            }
        }
        self
    }

    /// Whether the rules count for the provider with this full source.
    pub(crate) fn applies_to(&self, source: &str, registry: &IdentityRegistry) -> bool {
        match self.source {
            Some(own) => source.split_once('/').is_some_and(|(_, name)| name == own),
            None => registry
                .provider(source)
                .is_ok_and(|it| it.name == self.provider),
        }
    }

    /// `None` for a provider without identity rules.
    pub(crate) fn provider_rules(&self) -> Option<&'static ProviderRules> {
        self.source
            .is_none()
            .then(|| ProviderRules::for_type(self.provider))
    }
}

impl RuleId {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        TABLES.iter().zip(0..).flat_map(|(rules, table)| {
            (0..rules.rules.len() as u16).map(move |rule| Self { table, rule })
        })
    }

    pub(crate) fn rule(self) -> &'static OverlapRule {
        &TABLES[usize::from(self.table)].rules[usize::from(self.rule)]
    }

    /// For a list: the types that manage one of its children.
    pub(crate) fn child_types(self) -> impl Iterator<Item = &'static str> {
        let rules = TABLES[usize::from(self.table)].rules.iter();
        rules
            .filter(move |rule| rule.role == OverlapRole::Child && rule.group == self.rule().group)
            .map(|rule| &*rule.resource_type)
            .filter(|name| TYPES[name].rules.iter().all(|id| id.rule().list.is_none()))
    }
}

/// Has the rules for all types of a provider under the name of the provider.
fn index_types() -> FxHashMap<&'static str, OverlapType> {
    let mut types = FxHashMap::default();
    for (table_index, table) in TABLES.iter().enumerate() {
        let ids = (0..table.rules.len()).map(|rule| RuleId {
            table: table_index as u8,
            rule: rule as u16,
        });
        let (general, special): (Vec<_>, Vec<_>) =
            ids.partition(|id| &*id.rule().resource_type == "*");
        let mut common = OverlapType {
            table,
            rules: Vec::new(),
            attributes: Vec::new(),
            references: None,
        };
        general.into_iter().for_each(|id| common.add_rule(id));
        for id in special {
            let entry = types.entry(&*id.rule().resource_type);
            entry.or_insert_with(|| common.clone()).add_rule(id);
        }
        for (name, references) in &table.references {
            types
                .entry(name)
                .or_insert_with(|| common.clone())
                .references = Some(references);
        }
        if !common.rules.is_empty() {
            types.insert(table.provider, common);
        }
    }
    types
}

impl OverlapType {
    pub(crate) fn find(resource_type: &str) -> Option<&'static Self> {
        TYPES
            .get(resource_type)
            .or_else(|| TYPES.get(resource_type.split_once('_')?.0))
    }

    /// The attributes that the state reader may keep for any type.
    pub(crate) fn all_stored_attributes() -> impl Iterator<Item = &'static str> {
        TYPES
            .values()
            .flat_map(|it| it.stored_attributes(Mode::Managed))
    }

    fn add_rule(&mut self, id: RuleId) {
        self.rules.push(id);
        for (name, forms) in id.rule().own_attributes() {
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
        let references = self.references.into_iter().flatten();
        let recorded = references.filter(|(_, argument)| argument.is_none());
        own.map(|(name, _)| *name)
            .chain(recorded.map(|(name, _)| *name))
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
        let elements = values.flat_map(|text| {
            let count = if is_one_value(text) { 1 } else { usize::MAX };
            text.splitn(count, ELEMENT_SEPARATOR)
        });
        elements
            .filter(|text| !text.is_empty())
            .filter_map(|text| match text {
                SENSITIVE => Some(text.into()),
                _ => stored_value(text, forms),
            })
            .reduce(|all, text| format!("{all}{ELEMENT_SEPARATOR}{text}").into())
    }

    /// The values that the state reader kept for an attribute. A sensitive value is unknown.
    pub(crate) fn recorded_values<'a>(attributes: &'a RowAttributes, name: &str) -> KeyValues<'a> {
        let texts = attributes.text(name).into_iter();
        let elements = texts.flat_map(|text| text.split(ELEMENT_SEPARATOR));
        elements
            .filter(|text| !text.is_empty())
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
        let references = self.references.into_iter().flatten();
        references.map(|(name, argument)| (*name, *argument))
    }

    /// Whether a rule reads a top-level argument.
    pub(crate) fn reads_argument(&self, argument: &str) -> bool {
        let rules = self.rules.iter().map(|id| id.rule());
        let others = rules.flat_map(|rule| rule.list.into_iter().chain(rule.adopts_with));
        let mut names = self.attributes.iter().map(|(name, _)| *name).chain(others);
        names.any(|name| name.split('.').next() == Some(argument))
    }
}

/// For each resource type in a table, the attributes that its schema must have. `a.b` is an attribute
/// of a nested block or object.
pub fn overlap_attributes() -> BTreeMap<&'static str, BTreeSet<String>> {
    let mut attributes: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    let rules = TABLES.iter().flat_map(|table| &table.rules);
    for rule in rules.filter(|rule| &*rule.resource_type != "*") {
        let names = attributes.entry(&*rule.resource_type).or_default();
        let plain = rule.naming_attributes().chain(rule.list);
        let plain = plain.chain(rule.adopts_with).chain(rule.destroys_with);
        names.extend(plain.map(String::from));
        // The entries of a JSON document are not in the schema.
        if let Some(list) = rule.list.filter(|list| !list.ends_with("_data")) {
            let nested = rule.entry.iter().flat_map(KeyPart::attributes);
            let nested = nested.filter(|(name, _)| *name != ".");
            names.extend(nested.map(|(name, _)| format!("{list}.{name}")));
        }
    }
    attributes
}
