//! Reads from a real plan the tags and attributes by which searches find an object.

use crate::engine::plan::model::ObjectProperties;
use crate::identity::TagScheme;
use crate::identity::search::{PropertyKind, SearchType, TextHash};
use crate::inputs::state::saved_plan::{ChangedObject, ResourceAction, ResourceChange};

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
