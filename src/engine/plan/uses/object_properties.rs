//! Models the tags and attributes by which a data source can look up an object, so that we can tell
//! whether the lookup still matches after an apply.
//!
//! For example, `data "aws_vpc"` can filter on the `Name` tag or on `cidr_block`. Each of these is
//! a *property* of the VPC. Properties come from the state, a saved plan or the configuration, and
//! are compared as hashes.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::search::{
    GENERATED_ATTRIBUTE, Property, PropertyKind, SearchType, TextHash,
};
use gantrycd_identity::{StateRow, TagScheme};
use gantrycd_inputs::state::saved_plan::{ChangedObject, ResourceAction, ResourceChange};
use serde::{Deserialize, Serialize};

/// The tags and attributes by which a data source can find an object, as far as they are known.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct ObjectProperties {
    /// Maps the hash of each property's name to the hash of its value, or to `None` if the value is
    /// unknown.
    pub(crate) values: BTreeMap<TextHash, Option<TextHash>>,
    /// The plain-text tag values from the configuration or a saved plan. They are needed to match
    /// wildcards, and are never stored.
    #[serde(skip)]
    pub(crate) texts: BTreeMap<TextHash, Arc<str>>,
    /// Whether the object is known to have no other tags.
    pub(crate) is_complete: bool,
}

impl ObjectProperties {
    /// Reads a resource instance's properties from the state. If the state hides them, the result
    /// is empty and incomplete.
    pub fn recorded(row: &StateRow) -> Self {
        let properties = row.attributes.properties.as_deref();
        let values = properties.into_iter().flatten();
        Self {
            values: values.map(|it| (it.name, Some(it.value))).collect(),
            texts: BTreeMap::new(),
            is_complete: properties.is_some(),
        }
    }

    /// Combines the planned properties in `self` with the `recorded` ones to get the properties
    /// after an update. An unknown value is assumed to stay as it is in the state.
    ///
    /// `is_kept` reports whether the apply leaves a property alone even though the planned value
    /// differs.
    pub(crate) fn updating(
        mut self,
        recorded: &[Property],
        is_kept: impl Fn(&Property) -> bool,
    ) -> Self {
        for property in recorded {
            let is_changed = match self.values.get(&property.name) {
                Some(value) => value.is_some_and(|value| value != property.value),
                None => self.is_complete && property.kind != PropertyKind::Attribute,
            };
            if is_changed && is_kept(property) {
                self.texts.remove(&property.name);
            }
            if !is_changed || is_kept(property) {
                self.values.insert(property.name, Some(property.value));
            }
        }
        self.is_complete = true;
        self
    }

    /// Whether any of the `recorded` properties is missing or has a different value.
    pub(crate) fn loses_any(&self, recorded: &[Property]) -> bool {
        recorded
            .iter()
            .any(|it| self.values.get(&it.name) != Some(&Some(it.value)))
    }

    /// Assigns a new object a placeholder ID, which no existing lookup can match.
    pub(crate) fn generate_id(&mut self) {
        let id = Some(TextHash::new(""));
        self.values.insert(TextHash::new(GENERATED_ATTRIBUTE), id);
    }
}

/// Returns the properties of an object that a saved plan updates or imports.
pub(crate) fn properties_after_update(change: &ResourceChange) -> Option<ObjectProperties> {
    let recorded = change
        .before
        .as_ref()?
        .row
        .attributes
        .properties
        .as_deref()?;
    let is_kept = matches!(change.action, ResourceAction::Keep | ResourceAction::Update);
    if !is_kept {
        return None;
    }
    let planned = planned_properties(change.after.as_ref()?)?;
    Some(planned.updating(recorded, |_| false))
}

/// Returns the properties of an object that a saved plan adds to the stack, by creating or
/// importing it.
pub(crate) fn new_properties(change: &ResourceChange) -> Option<ObjectProperties> {
    if matches!(change.action, ResourceAction::Keep | ResourceAction::Update) {
        if !change.is_import {
            return None;
        }
        return properties_after_update(change);
    }
    let mut properties = planned_properties(change.after.as_ref()?)?;
    properties.generate_id();
    Some(properties)
}

fn planned_properties(object: &ChangedObject) -> Option<ObjectProperties> {
    let resource_type = &object.row.address.resource_type;
    let search_type = SearchType::find(resource_type)?;
    let scheme = TagScheme::for_type(resource_type);
    let is_unknown = |name: &str| object.unknown_attributes.iter().any(|it| **it == *name);
    let known = object.row.attributes.properties.as_deref()?;
    let has_tags = known.iter().any(|it| it.kind != PropertyKind::Attribute);
    let mut properties = ObjectProperties::recorded(&object.row);
    properties.texts.clone_from(&object.tag_texts);
    // The provider plans `tags_all` as unknown when it is empty, so that alone doesn't mean that
    // tags are missing.
    properties.is_complete = !(is_unknown(scheme.own) || has_tags && is_unknown(scheme.sent));
    for name in search_type.attributes().filter(|name| is_unknown(name)) {
        properties.values.insert(TextHash::new(name), None);
    }
    Some(properties)
}
