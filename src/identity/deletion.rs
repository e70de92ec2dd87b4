//! The objects that a provider leaves in the cloud when Terraform destroys their resources.

use std::borrow::Cow;

use serde::Deserialize;

use super::StateRow;
use super::overlap::OverlapType;
use super::template::{KeyInput, KeyValues, ValueTemplate, normalize};

/// The provider's action when Terraform destroys a resource.
#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", bound(deserialize = "'de: 'static"))]
pub(super) enum Deletion {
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
pub(super) struct DnsRecordFields {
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
    /// `None` if it is unknown. `state` has all rows of the stack.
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

    /// The text for the page of types. It is empty if the object is deleted.
    #[cfg(test)]
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Deletes => String::new(),
            Self::Forgets => "always".to_owned(),
            Self::Unknown => "unknown".to_owned(),
            Self::KeepsNames(_, kept) => format!("`{}`", kept.join("`, `")),
            Self::KeepsApex(_) => "`SOA`, and `NS` of the apex".to_owned(),
        }
    }
}

impl DnsRecordFields {
    /// `None` unless the state has the zone, as a resource or a data source.
    fn is_at_apex<'a>(
        &self,
        record: &StateRow,
        state: impl Iterator<Item = &'a StateRow>,
    ) -> Option<bool> {
        let (name, key) = (
            read_value(&self.name, record)?,
            read_value(&self.zone, record)?,
        );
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

#[cfg(test)]
mod tests {
    use crate::engine::plan::Action;
    use crate::fixture::{Fixture, check};

    /// The action on the first row after its block was deleted.
    #[track_caller]
    fn assert_removal(rows: &str, expected: Action) {
        let text = format!("#- main.tf\nlocals {{}}\n#- terraform.tfstate\n{rows}\n");
        let snapshot = Fixture::new(&text).snapshot();
        let stack = &snapshot.stacks[0];
        let mut rows_of_stack = stack.rows.unpack_all().iter_enumerated();
        let (_, row) = rows_of_stack
            .find(|(id, _)| &*stack.address(*id).name == "x")
            .unwrap();
        assert_eq!(row.change.action, expected, "{rows}");
    }

    #[test]
    fn several_stacks_may_ask_for_one_service_agent() {
        let stack = |name: &str, block: &str| {
            format!(
                "#- {name}/main.tf\n{block}\n#- {name}/terraform.tfstate\n\
                 google_project_service_identity.x .id=projects/shop-prod/services/pubsub.googleapis.com\n"
            )
        };
        let block = "resource \"google_project_service_identity\" \"x\" {}";
        check(
            &[
                stack("a", block),
                stack("b", block),
                stack("c", "locals {}"),
            ]
            .concat(),
        );
    }

    #[test]
    fn types_and_names_that_the_provider_does_not_delete_are_forgotten() {
        for (row, expected) in [
            (
                "google_identity_platform_config.x .id=projects/shop-prod/config",
                Action::Forget,
            ),
            (
                "google_logging_project_sink.x .id=projects/shop-prod/sinks/_Default",
                Action::Forget,
            ),
            (
                "google_logging_project_sink.x .id=projects/shop-prod/sinks/audit",
                Action::Destroy,
            ),
            (
                "google_logging_folder_bucket_config.x .id=folders/1/locations/global/buckets/_Required",
                Action::Forget,
            ),
            (
                "google_logging_project_bucket_config.x .id=projects/shop-prod/locations/eu/buckets/my_Default",
                Action::Destroy,
            ),
            (
                "aws_servicequotas_service_quota.x arn=arn:aws:servicequotas:eu-west-1:111122223333:vpc/L-1",
                Action::Forget,
            ),
            ("azurerm_role_management_policy.x", Action::Forget),
        ] {
            assert_removal(row, expected);
        }
    }

    #[test]
    fn the_records_of_an_apex_are_forgotten_and_a_delegation_is_destroyed() {
        let google = |name: &str, kind: &str| {
            let zone = "projects/shop-prod/managedZones/z";
            [
                format!("google_dns_record_set.x .id={zone}/rrsets/{name}./{kind}\n"),
                format!("google_dns_managed_zone.z .id={zone} .dns_name=example.com."),
            ]
        };
        let aws = |name: &str, kind: &str| {
            [
                format!("aws_route53_record.x .zone_id=Z1 .fqdn={name} .type={kind}\n"),
                "data.aws_route53_zone.z .zone_id=Z1 .name=example.com".to_owned(),
            ]
        };
        for (name, kind, with_zone, without_zone) in [
            ("example.com", "SOA", Action::Forget, Action::Forget),
            ("example.com", "NS", Action::Forget, Action::Unknown),
            ("dev.example.com", "NS", Action::Destroy, Action::Unknown),
            ("example.com", "A", Action::Destroy, Action::Destroy),
        ] {
            for rows in [google(name, kind), aws(name, kind)] {
                assert_removal(&rows.concat(), with_zone);
                assert_removal(&rows[0], without_zone);
            }
        }
    }
}
