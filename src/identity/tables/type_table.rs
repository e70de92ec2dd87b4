//! One provider's table of resource types, loaded from its `types.json`. Each type has a lazily
//! parsed *row* of facts (a `ResourceType`), such as which attribute holds its ID, how to import
//! it, and what messages call its objects.
//!
//! Two kinds of facts need extra work here:
//!
//! - An *ID form* is a pattern, such as an ARN with placeholders, that predicts an object's ID from
//!   its arguments. Generated forms are kept in a separate file, `ids.json`.
//! - An *overlap rule* detects conflicts between different resources, such as two policies for one
//!   bucket. Loading a row assigns each rule a `RuleId`, its position in the table.
//!
//! A row named `*SUFFIX` is a wildcard that supplies defaults to every type ending in that suffix.
//! A lookup tries the type's own row, then its generated line in `ids.json`, and finally falls back
//! to the wildcard row. Loaded rows are leaked, so that they can be shared as `&'static`
//! references.

use std::mem::take;
use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use crate::line_table::CloudTables;
use crate::mention::IdSuffix;
use crate::overlap::{OverlapRule, PROVIDER_ATTRIBUTE, RuleId, Scopes};
use crate::{EndpointObject, Mode, ProviderRules, ResourceType};

use super::{EMPTY_ROW, TypesFile};

/// The generated ID forms from `ids.json`. If `types.json` doesn't list a type, its line here
/// serves as its row.
static ID_FORMS: CloudTables<Box<ResourceType>> = CloudTables::new(|cloud| cloud.id_forms);

type Lazy<T> = LazyLock<T, Box<dyn FnOnce() -> T + Send>>;

pub struct TypeTable {
    /// The table's number, which is the first part of each of its rule IDs.
    pub number: u16,
    pub provider: &'static ProviderRules,
    content: Lazy<Content>,
}

#[derive(Default)]
struct Content {
    /// The rows, sorted by name.
    rows: Vec<(&'static str, Lazy<Row>)>,
    positions: FxHashMap<&'static str, usize>,
    /// The wildcard rows and their suffixes. If several match a type, the last one wins.
    endings: Vec<(&'static str, &'static ResourceType)>,
    /// The ID suffixes that name part of an object, such as `/index/NAME` after a DynamoDB table's
    /// ARN.
    id_suffixes: Vec<IdSuffix>,
}

struct Row {
    facts: &'static ResourceType,
    /// The row's own overlap rules, excluding those inherited from a wildcard row.
    rules: &'static [OverlapRule],
}

impl TypeTable {
    pub(crate) fn new(
        number: u16,
        provider: &'static ProviderRules,
        read: impl FnOnce() -> TypesFile + Send + 'static,
    ) -> Self {
        Self {
            number,
            provider,
            content: Lazy::new(Box::new(move || Content::new(number, provider, read()))),
        }
    }

    /// Returns the row for one of the provider's resource types.
    pub(super) fn find(&self, resource_type: &str) -> &'static ResourceType {
        let content = &*self.content;
        if let Some(&position) = content.positions.get(resource_type) {
            return content.rows[position].1.facts;
        }
        let generated = ID_FORMS.for_type(resource_type).and_then(|table| {
            table.find_with(resource_type, |row| {
                row.has_generated_form = true;
                row.complete(self.provider, content.find_ending(resource_type));
            })
        });
        match generated {
            Some(row) => row,
            None => content.find_ending(resource_type),
        }
    }

    #[inline]
    pub(crate) fn rule(&self, id: RuleId) -> &'static OverlapRule {
        &self.content.rows[usize::from(id.row)].1.rules[usize::from(id.rule)]
    }

    pub(crate) fn id_suffixes(&self) -> &[IdSuffix] {
        &self.content.id_suffixes
    }

    /// Loads all explicit rows, each with its type name or wildcard suffix. Types that only appear
    /// in `ids.json` are omitted.
    pub(crate) fn load_rows(&self) -> impl Iterator<Item = (&'static str, &'static ResourceType)> {
        self.content
            .rows
            .iter()
            .map(|(name, row)| (name.trim_start_matches('*'), row.facts))
    }

    pub fn load_rules(&self) -> impl Iterator<Item = RuleId> {
        let table = self.number;
        (0..)
            .zip(&self.content.rows)
            .flat_map(move |(row, (_, loaded))| {
                (0..loaded.rules.len() as u16).map(move |rule| RuleId { table, row, rule })
            })
    }
}

impl Content {
    fn new(table: u16, provider: &'static ProviderRules, file: TypesFile) -> Self {
        let scopes = &*Box::leak(Box::new(file.scopes));
        let mut content = Self {
            id_suffixes: file.id_suffixes,
            ..Self::default()
        };
        // `*` sorts before any type name, so wildcard rows are registered before the rows that
        // inherit from them.
        for (row, (name, source)) in (0..).zip(file.types) {
            let context = RowContext {
                name,
                table,
                row,
                provider,
                scopes,
                general: content.find_ending(name),
            };
            let lazy: Lazy<Row> = Lazy::new(Box::new(move || context.complete(source())));
            match name.strip_prefix('*') {
                Some(ending) => content.endings.push((ending, lazy.facts)),
                None => _ = content.positions.insert(name, row.into()),
            }
            content.rows.push((name, lazy));
        }
        content
    }

    fn find_ending(&self, resource_type: &str) -> &'static ResourceType {
        let found = self
            .endings
            .iter()
            .rfind(|(ending, _)| resource_type.ends_with(ending));
        found.map_or(&EMPTY_ROW, |(_, row)| row)
    }
}

/// The information from the enclosing table that is needed to finish loading a row.
struct RowContext {
    name: &'static str,
    table: u16,
    row: u16,
    provider: &'static ProviderRules,
    /// The table's named scopes. Each lists the values, such as account and region, within which an
    /// overlap rule's key is unique.
    scopes: &'static Scopes,
    /// The wildcard row to inherit from.
    general: &'static ResourceType,
}

impl RowContext {
    /// Turns freshly parsed `facts` into a usable row: adds the generated ID form and the inherited
    /// defaults, registers the overlap rules, and records which attributes the state reader must
    /// keep.
    fn complete(self, mut facts: Box<ResourceType>) -> Row {
        let Self {
            name, table, row, ..
        } = self;
        if let Some(line) = ID_FORMS.for_type(name).and_then(|it| it.parse(name)) {
            facts.add_generated_form(*line);
        }
        facts.is_listed = name != "*" && !facts.only_describes_id;
        facts.complete(self.provider, self.general);
        let mut rules = take(&mut facts.overlaps);
        // A rule for address ranges gets a second rule for the enclosing ranges, so that a range
        // also conflicts with one that contains it.
        rules.extend(
            rules
                .iter()
                .filter_map(OverlapRule::for_larger_ranges)
                .collect::<Vec<_>>(),
        );
        // Fill in the parts of each rule that come from its provider, type and scope.
        for rule in &mut rules {
            rule.complete(self.provider.scope_name(), name, self.scopes);
        }
        let rules = &*rules.leak();
        for (rule, written) in (0..).zip(rules) {
            facts.keys.add_rule(RuleId { table, row, rule }, written);
        }
        // This provider connects to a configurable server. Keep each resource's provider
        // configuration from the state, so that we can find the server even without the resource's
        // block.
        if self.provider.endpoint().is_some() {
            facts.keys.keep(Mode::Managed, PROVIDER_ATTRIBUTE, &[]);
        }
        // Objects of this type, such as database instances, can be another provider's server. If
        // the data source returns their ID in a different attribute than the resource does, keep
        // that attribute too.
        if let Some(id) = EndpointObject::find(name).and_then(EndpointObject::data_id) {
            facts.keys.keep(Mode::Data, id, &[]);
        }
        let facts = Box::leak(facts);
        Row { facts, rules }
    }
}
