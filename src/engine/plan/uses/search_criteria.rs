//! Evaluates the criteria of a search (a data source that finds objects by tags or attributes) and
//! checks whether they have changed since the last apply.
//!
//! ```hcl
//! data "aws_subnet" "jobs" {
//!   vpc_id = var.vpc_id
//!   tags   = { Tier = "jobs" }
//! }
//! ```
//!
//! The unknown `vpc_id` is taken from the state. As long as the block asks for the same tag as in
//! the state, it depends on the subnet that it found. Once the tag is edited, the result in the
//! state no longer applies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_base::text::quote;
use gantrycd_identity::search::{
    FILTER_BLOCK, Property, PropertyKind, SearchType, TAG_FILTER, TextHash, to_attribute_form,
};
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::{Value, may_match_glob};
use serde::{Deserialize, Serialize};

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, PlannedObject};
use crate::model::{ObjectScope, ResolvedRow, Stack, Uncertainty};
use crate::predict::{is_instantiated, name_argument, searches, with_evaluations};

use super::object_properties::ObjectProperties;
use super::searchable_objects::has_all_keys;

/// A data source that sets this argument falls back to the next older object if its result is
/// removed.
pub(super) const MOST_RECENT: &str = "most_recent";

/// The criteria in a data source block, keyed by the hash of their name.
#[derive(Default)]
struct ConfiguredSearch {
    criteria: BTreeMap<TextHash, ConfiguredCriterion>,
    /// An argument that isn't fully known, and so may contain more criteria.
    unknown_argument: Option<&'static str>,
}

struct ConfiguredCriterion {
    label: Arc<str>,
    /// The accepted values, or `None` if any of them is unknown.
    values: Option<Vec<Property>>,
    /// The plain-text values from the criterion's `filter` blocks.
    texts: Vec<Arc<str>>,
}

/// A data source lookup whose criteria aren't known to have changed since the last apply.
#[derive(Debug)]
pub struct Search {
    pub criteria: Vec<Criterion>,
    /// The account and region that the next lookup will search.
    pub scope: ObjectScope,
    /// Why the data source may no longer exist, or may look up something else.
    pub uncertainty: Option<Uncertainty>,
}

/// One condition of a data source lookup: a tag or attribute must have one of the given values.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Criterion {
    pub(crate) name: TextHash,
    /// The name as written in the filter or argument. `None` if the criterion is only known from
    /// the state.
    pub label: Option<Arc<str>>,
    /// The hashes of the accepted values. `None` if they are unknown or include a wildcard.
    pub values: Option<Vec<TextHash>>,
    /// The accepted values in plain text, if one of them contains a wildcard.
    patterns: Vec<Arc<str>>,
}

/// Returns the lookup of a data source in the state. Returns `None` if the data source only looks
/// up by name, or if its recorded result no longer applies.
pub fn find_search(stack: &Stack, row: RowId) -> Option<Search> {
    let record = stack.record(row)?;
    let properties = record.row.attributes.properties.as_deref();
    let find = |evaluations: &Evaluations| {
        let row = &stack.rows[row];
        if asks_only_by_name(evaluations, row) {
            return None;
        }
        read_search(evaluations, row, record)
    };
    with_evaluations(stack, find).unwrap_or_else(|| {
        Some(Search::recorded(
            properties.unwrap_or_default(),
            Uncertainty::NoConfiguration,
        ))
    })
}

fn asks_only_by_name(evaluations: &Evaluations, row: &ResolvedRow) -> bool {
    let evaluation = evaluations.likely();
    let data = evaluation.resource_at(row.planned_address());
    evaluations.find_unread_block(row).is_none()
        && data.is_some_and(|it| {
            !searches(evaluation, &it) && name_argument(evaluation, &it).is_some()
        })
}

/// Reads the criteria of a data source that isn't in the state, along with the properties that the
/// state would record for it. Returns `None` if its tags or filters aren't fully known, or if it
/// may set `most_recent`.
pub(super) fn read_written_search(
    evaluation: &Evaluation,
    data: &BlockInstance,
    search_type: &SearchType,
) -> Option<(Vec<Criterion>, Vec<Property>)> {
    let search = ConfiguredSearch::read(evaluation, data, search_type);
    if takes_most_recent(evaluation, data) || search.find_unknown_part().is_some() {
        return None;
    }
    let mut wanted = Vec::new();
    for (name, criterion) in &search.criteria {
        match &criterion.values {
            Some(values) => wanted.extend(values),
            None => wanted.push(Property::wanted(*name, "*")),
        }
    }
    wanted.sort_unstable();
    Some((search.confirm(&wanted)?, wanted))
}

fn takes_most_recent(evaluation: &Evaluation, data: &BlockInstance) -> bool {
    let value = evaluation.argument(data, MOST_RECENT);
    !value.is_null() && value.as_bool() != Some(false)
}

/// Reads a data source's lookup by combining its block with its entry in the state. Returns `None`
/// if the data source was removed or edited, or may set `most_recent`.
pub(super) fn read_search(
    evaluations: &Evaluations,
    row: &ResolvedRow,
    record: &RecordedRow,
) -> Option<Search> {
    let address = row.planned_address();
    let recorded = record.row.attributes.properties.as_deref();
    let recorded = recorded.unwrap_or_default();
    if let Some(uncertainty) = evaluations.find_unread_block(row) {
        let is_gone = evaluations.is_module_excluded(address);
        return (!is_gone).then(|| Search::recorded(recorded, uncertainty));
    }
    // Defaults are safe to use here, since the state either confirms them or shows that the
    // criteria differ.
    let evaluation = evaluations.likely();
    let instance = evaluation.resource_at(address)?;
    if takes_most_recent(evaluation, &instance) {
        return None;
    }
    let search_type = SearchType::find(&address.resource_type)?;
    let configured = ConfiguredSearch::read(evaluation, &instance, search_type);
    let unknown = configured.find_unknown_part();
    let uncertainty = if is_instantiated(evaluation, &instance) {
        unknown.map(|part| {
            Uncertainty::UnknownArgument(format!("{part} in {}", quote(address)).into())
        })
    } else {
        Some(Uncertainty::UnknownInstances(address.to_string().into()))
    };
    let criteria = configured.confirm(recorded)?;
    let scope = evaluation.object(instance).scope();
    (uncertainty.is_some() || !criteria.is_empty()).then_some(Search {
        criteria,
        scope,
        uncertainty,
    })
}

impl Search {
    /// Builds a lookup from the state alone, for a data source whose block can't be read.
    pub(crate) fn recorded(properties: &[Property], uncertainty: Uncertainty) -> Self {
        Self {
            criteria: recorded_criteria(properties).collect(),
            scope: ObjectScope::default(),
            uncertainty: Some(uncertainty),
        }
    }
}

fn recorded_criteria(properties: &[Property]) -> impl Iterator<Item = Criterion> {
    let groups = properties.chunk_by(|a, b| a.name == b.name);
    groups.filter_map(|group| {
        let wanted: Vec<_> = group.iter().copied().filter(Property::is_wanted).collect();
        Some(to_criterion(wanted.first()?.name, None, &wanted))
    })
}

fn to_criterion(name: TextHash, label: Option<Arc<str>>, values: &[Property]) -> Criterion {
    let is_exact = !values.is_empty() && values.iter().all(|it| it.kind != PropertyKind::Pattern);
    let values = is_exact.then(|| values.iter().map(|it| it.value).collect());
    Criterion {
        name,
        label,
        values,
        patterns: Vec::new(),
    }
}

impl ConfiguredSearch {
    fn read(evaluation: &Evaluation, instance: &BlockInstance, search_type: &SearchType) -> Self {
        let mut search = Self::default();
        let tags_argument = search_type.tags_argument;
        let tags_argument = tags_argument.unwrap_or(instance.block.tag_scheme().own);
        let tags = evaluation.argument(instance, tags_argument);
        search.unknown_argument = (!has_all_keys(&tags)).then_some(tags_argument);
        if !tags.is_sensitive() {
            for tag in tags.entries().iter() {
                search.add_single(&format!("{TAG_FILTER}{}", tag.key), &tag.value);
            }
        }
        for name in search_type.attributes() {
            let value = evaluation.argument(instance, name);
            match value.to_visible_text() {
                Some(text) => search.add_single(name, &Value::text(to_attribute_form(&text))),
                None => search.add_single(name, &value),
            }
        }
        let filters = evaluation.argument_or_blocks(instance, FILTER_BLOCK);
        let mut are_all_known = filters.is_known();
        for filter in filters.elements() {
            are_all_known &= search.add_filter(filter, search_type).is_some();
        }
        if !are_all_known {
            search.unknown_argument = Some(FILTER_BLOCK);
        }
        search
    }

    fn add_single(&mut self, name: &str, value: &Value) {
        if !value.is_null() {
            let wanted = |text: Arc<str>| vec![Property::wanted(TextHash::new(name), &text)];
            self.add(name, value.to_visible_text().map(wanted));
        }
    }

    /// Adds the criterion from a `filter` block. Returns `None` if the filter's name is unknown.
    fn add_filter(&mut self, filter: &Value, search_type: &SearchType) -> Option<()> {
        let name = filter.entry_value("name")?.to_visible_text()?;
        let values = filter.entry_value("values");
        let values = values.filter(|values| values.is_known() && !values.is_sensitive());
        let wanted = |value: &Value| Some(search_type.filter(&name, &value.to_visible_text()?));
        let property = search_type.property_name(&name).unwrap_or(&name);
        self.add(
            property,
            values.and_then(|values| values.elements().iter().map(wanted).collect()),
        );
        let texts = values
            .into_iter()
            .flat_map(Value::elements)
            .filter_map(Value::to_visible_text);
        self.criteria
            .get_mut(&TextHash::new(property))?
            .texts
            .extend(texts);
        Some(())
    }

    /// Adds a criterion. Criteria with the same name are merged into one that accepts all their
    /// values.
    fn add(&mut self, name: &str, values: Option<Vec<Property>>) {
        let criterion = self.criteria.entry(TextHash::new(name));
        let criterion = criterion.or_insert_with(|| ConfiguredCriterion {
            label: name.into(),
            values: Some(Vec::new()),
            texts: Vec::new(),
        });
        let both = criterion.values.take().zip(values);
        criterion.values = both.map(|(known, new)| [known, new].concat());
    }

    /// Describes a tag whose value is unknown or, failing that, an argument that may contain more
    /// criteria. Unknown attributes, such as a network ID, are common and don't make the lookup
    /// uncertain.
    fn find_unknown_part(&self) -> Option<String> {
        let mut unknown = self.criteria.values().filter(|it| it.values.is_none());
        let tag = unknown.find_map(|criterion| criterion.label.strip_prefix(TAG_FILTER));
        let tag = tag.map(|key| format!("the `{key}` tag"));
        tag.or(self.unknown_argument.map(|name| format!("`{name}`")))
    }

    /// Checks the configured criteria against the state, and fills in unknown values from it.
    /// Returns `None` if the state records a different lookup.
    fn confirm(self, recorded: &[Property]) -> Option<Vec<Criterion>> {
        let further = recorded_criteria(recorded);
        let further = further.filter(|criterion| !self.criteria.contains_key(&criterion.name));
        let mut criteria: Vec<_> = further.into_iter().collect();
        if !criteria.is_empty() && self.unknown_argument.is_none() {
            return None;
        }
        for (
            name,
            ConfiguredCriterion {
                label,
                values,
                texts,
            },
        ) in self.criteria
        {
            let with_name = recorded.iter().copied().filter(|it| it.name == name);
            let (wanted, found): (Vec<_>, Vec<_>) = with_name.partition(Property::is_wanted);
            let is_edited = match (values.as_deref(), &wanted[..], &found[..]) {
                (_, [], []) => recorded.iter().any(|it| it.kind != PropertyKind::Attribute),
                (Some(values), [], [found, ..]) => {
                    let may_match =
                        |it: &Property| it.kind == PropertyKind::Pattern || it.value == found.value;
                    !values.iter().any(may_match)
                }
                (Some(values), ..) => {
                    values.iter().collect::<BTreeSet<_>>() != wanted.iter().collect::<BTreeSet<_>>()
                }
                (None, ..) => false,
            };
            if is_edited {
                return None;
            }
            // Filters also treat `?` and `\` as special characters, which our patterns don't
            // support.
            let has_all_texts = values.as_ref().is_some_and(|it| it.len() == texts.len())
                && texts.iter().all(|it| !it.contains(['?', '\\']));
            let values = values.unwrap_or(if wanted.is_empty() { found } else { wanted });
            let mut criterion = to_criterion(name, Some(label), &values);
            if has_all_texts && criterion.values.is_none() {
                criterion.patterns = texts;
            }
            criteria.push(criterion);
        }
        Some(criteria)
    }
}

impl Criterion {
    pub fn is_about_tag(&self) -> bool {
        self.label
            .as_ref()
            .is_some_and(|it| it.starts_with(TAG_FILTER))
    }

    /// Whether an object meets the criterion, or `None` if that can't be determined.
    pub fn matches(&self, object: &ObjectProperties) -> Option<bool> {
        if !self.patterns.is_empty()
            && let Some(text) = object.texts.get(&self.name)
        {
            return Some(self.patterns.iter().any(|it| may_match_glob(it, text)));
        }
        let wanted = self.values.as_ref()?;
        match object.values.get(&self.name) {
            Some(value) => Some(wanted.contains(value.as_ref()?)),
            None => object.is_complete.then_some(false),
        }
    }

    /// Whether an object that the lookup found will certainly stop meeting the criterion.
    pub fn is_lost(&self, before: &ObjectProperties, after: &ObjectProperties) -> bool {
        // Cached state only has hashes, which can't be matched against a wildcard, so use the
        // change to the tag as evidence instead.
        let is_edited = !self.patterns.is_empty()
            && before.values.get(&self.name) != after.values.get(&self.name);
        (is_edited || self.matches(before) == Some(true)) && self.matches(after) == Some(false)
    }

    /// Whether an object certainly still meets the criterion after its tags are edited. An unknown
    /// tag keeps its recorded value in `after`, which isn't accepted as proof here.
    pub fn survives_new_tags(&self, record: &RecordedRow, after: &ObjectProperties) -> bool {
        let mut recorded = record
            .row
            .attributes
            .properties
            .as_deref()
            .into_iter()
            .flatten();
        let is_attribute =
            recorded.any(|it| it.name == self.name && it.kind == PropertyKind::Attribute);
        (is_attribute || after.texts.contains_key(&self.name)) && self.matches(after) == Some(true)
    }

    /// Whether the object has this property, but with a value that doesn't match.
    pub fn is_contradicted_by(&self, object: &ObjectProperties) -> bool {
        object.values.contains_key(&self.name) && self.matches(object) == Some(false)
    }
}
