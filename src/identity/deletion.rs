//! Determines whether destroying a resource really deletes its object, or only removes it from the
//! state.
//!
//! Providers leave some objects in place, such as a Google Cloud project's `_Default` log bucket or
//! a DNS zone's own `NS` record. Destroying those resources doesn't break other stacks that use the
//! objects. Each resource type declares its behavior in the `deletion` field of its table entry.

use std::borrow::Cow;

use serde::Deserialize;

use super::StateRow;
use super::overlap::OverlapType;
use super::template::{KeyInput, KeyValues, ValueTemplate, normalize};

/// What the provider does with the object when Terraform destroys a resource.
#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", bound(deserialize = "'de: 'static"))]
pub enum Deletion {
    #[default]
    Deletes,
    Forgets,
    /// The behavior depends on an argument that we don't read from the state.
    Unknown,
    /// The provider keeps the object if the template evaluates to one of these names, and deletes
    /// it otherwise.
    KeepsNames(ValueTemplate, Vec<&'static str>),
    /// The provider keeps `SOA` records and the `NS` records at the zone's apex, and deletes all
    /// others.
    KeepsApex(Box<DnsRecordFields>),
}

/// Templates that read a DNS record and its zone from the state.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DnsRecordFields {
    #[serde(rename = "type")]
    record_type: ValueTemplate,
    name: ValueTemplate,
    /// Identifies the record's zone, which is the one whose `zone_key` has the same value.
    zone: ValueTemplate,
    zone_type: &'static str,
    zone_key: ValueTemplate,
    zone_domain: ValueTemplate,
}

impl Deletion {
    /// Whether the object survives when Terraform destroys the resource instance `row`, or `None`
    /// if that is unknown. `state` yields all resource instances in the same stack.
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
    /// Whether a DNS record's name is its zone's domain. Returns `None` if the state doesn't
    /// contain the zone as a resource or data source, or if the answer is ambiguous.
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
        // Zones in different projects can have the same key, so all matches must agree.
        let mut answers =
            zones.filter_map(|zone| Some(read_value(&self.zone_domain, zone)? == name));
        let first = answers.next()?;
        answers.all(|other| other == first).then_some(first)
    }
}

/// Evaluates a template against a resource instance in the state. Returns `None` if the value is
/// missing or redacted.
fn read_value<'a>(template: &ValueTemplate, row: &'a StateRow) -> Option<Cow<'a, str>> {
    let source = |input| match input {
        KeyInput::Attribute(name) => OverlapType::recorded_values(&row.attributes, name),
        _ => KeyValues::new(),
    };
    template.evaluate(&source, normalize).pop()?
}
