//! The tags and attributes by which a search finds an object.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::identity::search::{GENERATED_ATTRIBUTE, Property, PropertyKind, SearchType, TextHash};
use crate::identity::{StateRow, TagScheme};
use crate::inputs::state::saved_plan::{ChangedObject, ResourceAction, ResourceChange};

/// The properties of an object, as far as they are known.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct ObjectProperties {
    /// `None` is an unknown value.
    pub(in crate::engine::plan) values: BTreeMap<TextHash, Option<TextHash>>,
    /// The tags that the configuration shows. A wildcard needs their texts, which are never stored.
    #[serde(skip)]
    pub(in crate::engine::plan) texts: BTreeMap<TextHash, Arc<str>>,
    /// Whether the object certainly has no further tags.
    pub(in crate::engine::plan) is_complete: bool,
}

impl ObjectProperties {
    /// Nothing is known about a row whose state hides its properties.
    pub(crate) fn recorded(row: &StateRow) -> Self {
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
    pub(in crate::engine::plan) fn updating(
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
    pub(in crate::engine::plan) fn loses_any(&self, recorded: &[Property]) -> bool {
        let mut properties = recorded.iter();
        properties.any(|it| self.values.get(&it.name) != Some(&Some(it.value)))
    }

    /// Gives a new object an id that no search asks for yet.
    pub(in crate::engine::plan) fn generate_id(&mut self) {
        let id = Some(TextHash::new(""));
        self.values.insert(TextHash::new(GENERATED_ATTRIBUTE), id);
    }
}

impl ResourceChange {
    /// The properties of an object that the plan updates or imports.
    pub(in crate::engine::plan) fn updated_properties(&self) -> Option<ObjectProperties> {
        let recorded = self.before.as_ref()?.row.attributes.properties.as_deref()?;
        let is_kept = matches!(self.action, ResourceAction::Keep | ResourceAction::Update);
        let planned = self.after.as_ref().filter(|_| is_kept)?.properties()?;
        Some(planned.updating(recorded, |_| false))
    }

    /// The properties of an object that the plan adds to the stack.
    pub(in crate::engine::plan) fn new_properties(&self) -> Option<ObjectProperties> {
        if matches!(self.action, ResourceAction::Keep | ResourceAction::Update) {
            return self.updated_properties().filter(|_| self.is_import);
        }
        let mut properties = self.after.as_ref()?.properties()?;
        properties.generate_id();
        Some(properties)
    }
}

impl ChangedObject {
    fn properties(&self) -> Option<ObjectProperties> {
        let resource_type = &self.row.address.resource_type;
        let (search_type, scheme) = (
            SearchType::find(resource_type)?,
            TagScheme::for_type(resource_type),
        );
        let is_unknown = |name: &str| self.unknown_attributes.iter().any(|it| **it == *name);
        let known = self.row.attributes.properties.as_deref()?;
        let has_tags = known.iter().any(|it| it.kind != PropertyKind::Attribute);
        let mut properties = ObjectProperties::recorded(&self.row);
        // The provider plans the map of all tags as unknown if it is empty.
        properties.is_complete = !(is_unknown(scheme.own) || has_tags && is_unknown(scheme.sent));
        for name in search_type.attributes().filter(|name| is_unknown(name)) {
            properties.values.insert(TextHash::new(name), None);
        }
        Some(properties)
    }
}
