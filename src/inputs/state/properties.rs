//! Selects the *properties* of a resource instance in the state: hashes of the tags, attributes and
//! filters that data source lookups compare.
//!
//! A lookup such as `data "aws_vpc"` with `tags = { Name = "main" }` finds its object without an
//! ID. Keeping properties for both sides lets us match it to another stack's resource without
//! storing the values.

use std::sync::Arc;

use gantrycd_identity::search::{
    FILTER_BLOCK, GENERATED_ATTRIBUTE, Property, PropertyKind, SearchType, TextHash,
    to_attribute_form,
};
use gantrycd_identity::{Address, Mode, RowAttributes, TagScheme};
use serde_json::Value as Json;

use super::json::FromJson;

/// The parts of a resource that a data source lookup may compare.
pub(super) struct PropertySources<'a> {
    /// Returns the tags in the named map attribute, in the form that a lookup would ask for them.
    pub tags: &'a dyn Fn(&str) -> &'a [Property],
    pub attribute: &'a dyn Fn(&str) -> Option<&'a str>,
    pub filters: &'a Json,
}

impl PropertySources<'_> {
    /// Selects the properties that a data source searches by, or that a lookup could find this
    /// object by. Returns `None` if the type has no lookups.
    pub(super) fn select(&self, address: &Address) -> Option<Arc<[Property]>> {
        let search = SearchType::find(&address.resource_type)?;
        let scheme = TagScheme::for_type(&address.resource_type);
        let with_kind = |kind| move |property: &Property| Property { kind, ..*property };
        let attributes = search.attributes().filter_map(|name| {
            let value = (self.attribute)(name).filter(|value| !value.is_empty())?;
            Some(Property::wanted(
                TextHash::new(name),
                to_attribute_form(value),
            ))
        });
        let mut properties: Vec<_> = attributes.into_iter().collect();
        if search.is_list {
            // A lookup that returns a list has the region as its `id`.
            properties.retain(|property| property.name != TextHash::new(GENERATED_ATTRIBUTE));
            properties.extend((self.tags)(search.tags_argument.unwrap_or(scheme.own)));
        } else {
            // A resource, or a data source for a single object, records that object's actual
            // values.
            properties = properties
                .iter()
                .map(with_kind(PropertyKind::Attribute))
                .collect::<Vec<_>>();
            let own = (self.tags)(scheme.own);
            let default = scheme
                .all
                .map_or_default(self.tags)
                .iter()
                .filter(|tag| own.iter().all(|own| own.name != tag.name));
            properties.extend(own.iter().map(with_kind(PropertyKind::Tag)));
            properties.extend(default.map(with_kind(PropertyKind::DefaultTag)));
        }
        if address.mode == Mode::Data {
            for filter in self.filters.as_array().into_iter().flatten() {
                let name = filter["name"].as_str().unwrap_or_default();
                let values = filter["values"].as_array().into_iter().flatten();
                properties.extend(values.filter_map(|it| Some(search.filter(name, it.as_str()?))));
            }
        }
        properties.sort_unstable();
        properties.dedup();
        Some(properties.into())
    }
}

/// Drops all of a resource instance's properties if any of them could be the hash of a sensitive
/// value. Attributes whose names end in `id` aren't considered secret.
pub(super) fn hide_properties(
    address: &Address,
    attributes: &mut RowAttributes,
    has_mark: impl Fn(&str) -> bool,
) {
    let Some(search) = SearchType::find(&address.resource_type) else {
        return;
    };
    let scheme = TagScheme::for_type(&address.resource_type);
    let texts = search.attributes().filter(|name| !name.ends_with("id"));
    let maps = [scheme.own, scheme.sent]
        .into_iter()
        .chain(search.tags_argument);
    if texts.chain(maps).chain([FILTER_BLOCK]).any(has_mark) {
        attributes.properties = None;
    }
}

impl FromJson for Property {
    fn from_text(text: &str) -> Option<Self> {
        Self::parse(text)
    }
}
