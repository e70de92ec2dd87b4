//! The tags and attributes by which a search finds an object.
//!
//! For example, `data "aws_vpc"` can ask for the tag `Name` or for `cidr_block`. Each of them is a
//! *property* of the VPC, and comes from a state, a real plan or a block.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::search::{
    GENERATED_ATTRIBUTE, Property, PropertyKind, SearchType, TextHash,
};
use gantrycd_identity::{StateRow, TagScheme};
use gantrycd_inputs::state::saved_plan::{ChangedObject, ResourceAction, ResourceChange};
use serde::{Deserialize, Serialize};

/// The properties of an object, as far as they are known.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct ObjectProperties {
    /// `None` is an unknown value.
    pub(crate) values: BTreeMap<TextHash, Option<TextHash>>,
    /// The tags that the configuration or a plan shows. A wildcard needs their texts, which are
    /// never stored.
    #[serde(skip)]
    pub(crate) texts: BTreeMap<TextHash, Arc<str>>,
    /// Whether the object certainly has no further tags.
    pub(crate) is_complete: bool,
}

impl ObjectProperties {
    /// Reads the properties of a row from its state. Nothing is known about a row whose state hides
    /// its properties.
    pub fn recorded(row: &StateRow) -> Self {
        let properties = row.attributes.properties.as_deref();
        let values = properties.into_iter().flatten();
        Self {
            values: values.map(|it| (it.name, Some(it.value))).collect(),
            texts: BTreeMap::new(),
            is_complete: properties.is_some(),
        }
    }

    /// The properties after an update. The state is the best evidence for an unknown value.
    /// `is_kept` says whether the apply leaves a property alone although it differs.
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

    /// Whether one of the recorded properties is gone, or has another value.
    pub(crate) fn loses_any(&self, recorded: &[Property]) -> bool {
        recorded
            .iter()
            .any(|it| self.values.get(&it.name) != Some(&Some(it.value)))
    }

    /// Gives a new object an id that no search asks for yet.
    pub(crate) fn generate_id(&mut self) {
        let id = Some(TextHash::new(""));
        self.values.insert(TextHash::new(GENERATED_ATTRIBUTE), id);
    }
}

/// The properties of an object that the plan updates or imports.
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

/// The properties of an object that the plan adds to the stack.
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
    // The provider plans the map of all tags as unknown if it is empty.
    properties.is_complete = !(is_unknown(scheme.own) || has_tags && is_unknown(scheme.sent));
    for name in search_type.attributes().filter(|name| is_unknown(name)) {
        properties.values.insert(TextHash::new(name), None);
    }
    Some(properties)
}
