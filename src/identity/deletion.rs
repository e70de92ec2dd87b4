//! The objects that a provider leaves in the cloud when Terraform destroys their resources.

use std::borrow::Cow;

use serde::Deserialize;

use super::StateRow;
use super::overlap::OverlapType;
use super::template::{KeyInput, KeyValues, ValueTemplate, normalize};

/// The provider's action when Terraform destroys a resource.
#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", bound(deserialize = "'de: 'static"))]
pub enum Deletion {
    #[default]
    Deletes,
    Forgets,
    /// The action depends on an argument that is not read from a state.
    Unknown,
    /// It forgets the objects for which the template gives one of these names.
    KeepsNames(ValueTemplate, Vec<&'static str>),
    /// It forgets the `SOA` and `NS` records with the name of their zone.
    KeepsApex(Box<DnsRecordFields>),
}

/// Reads a DNS record and its zone from a state.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DnsRecordFields {
    #[serde(rename = "type")]
    record_type: ValueTemplate,
    name: ValueTemplate,
    /// Equals `zone_key` of the record's zone.
    zone: ValueTemplate,
    zone_type: &'static str,
    zone_key: ValueTemplate,
    zone_domain: ValueTemplate,
}

impl Deletion {
    /// Whether the object stays when Terraform destroys the resource, or `None` if that is unknown.
    /// `state` has all rows of the stack.
    pub(super) fn keeps_object<'a>(
        &self,
        row: &StateRow,
        state: impl Iterator<Item = &'a StateRow>,
    ) -> Option<bool> {
        match self {
            Self::Deletes => Some(false),
            Self::Forgets => Some(true),
            Self::Unknown => None,
            Self::KeepsNames(name, kept) => Some(kept.contains(&&*read_value(name, row)?)),
            Self::KeepsApex(fields) => match read_value(&fields.record_type, row).as_deref() {
                Some("SOA") => Some(true),
                Some("NS") => fields.is_at_apex(row, state),
                _ => Some(false),
            },
        }
    }
}

impl DnsRecordFields {
    /// Whether a DNS record has the domain of its zone as its name. Returns `None` unless the state
    /// has the zone, as a resource or a data source.
    fn is_at_apex<'a>(
        &self,
        record: &StateRow,
        state: impl Iterator<Item = &'a StateRow>,
    ) -> Option<bool> {
        let name = read_value(&self.name, record)?;
        let key = read_value(&self.zone, record)?;
        let zones = state.filter(|row| {
            *row.address.resource_type == *self.zone_type
                && read_value(&self.zone_key, row).is_some_and(|it| it == key)
        });
        // Zones of several projects can have one key.
        let mut answers =
            zones.filter_map(|zone| Some(read_value(&self.zone_domain, zone)? == name));
        let first = answers.next()?;
        answers.all(|other| other == first).then_some(first)
    }
}

/// The value of a template for a recorded row. `None` if it is missing or hidden.
fn read_value<'a>(template: &ValueTemplate, row: &'a StateRow) -> Option<Cow<'a, str>> {
    let source = |input| match input {
        KeyInput::Attribute(name) => OverlapType::recorded_values(&row.attributes, name),
        _ => KeyValues::new(),
    };
    template.evaluate(&source, normalize).pop()?
}
