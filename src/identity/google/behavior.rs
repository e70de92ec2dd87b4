//! The behavior of hashicorp/google in an apply.
//!
//! `names.json` follows the source of the provider. No recorded row tells the project of a provider
//! configuration, because most resources set their own.

use std::sync::LazyLock;

use crate::identity::behavior::PlacementLookup;
use crate::identity::id_forms::{IdForms, parse_table};
use crate::identity::{
    ArgumentLookup, Mode, OnConflict, Placement, PlacementPart, ProviderBehavior, RowAttributes,
    StateRow,
};

use super::{BUCKET, PROVIDER, check_id, is_google, is_project_id};

static FORMS: IdForms = IdForms {
    types: LazyLock::new(|| parse_table(include_str!("names.json"))),
    placement: &[
        ("project", PlacementPart::Account),
        ("region", PlacementPart::Region),
        ("zone", PlacementPart::Zone),
    ],
};

/// The provider only forgets the objects of these types.
const PERMANENT_TYPES: [&str; 1] = ["google_kms_key_ring"];

pub(super) struct GoogleBehavior;

impl ProviderBehavior for GoogleBehavior {
    fn predicts_id(&self, resource_type: &str) -> bool {
        FORMS.contains(resource_type)
    }

    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let id = FORMS.predict(resource_type, arguments, placement)?;
        let is_certain = match resource_type {
            BUCKET => id.rsplit('/').next().is_some_and(is_bucket_name),
            // Some services replace the number of a project with its id.
            _ => id.split('/').nth(1).is_some_and(is_project_id),
        };
        let source = (PROVIDER.id_source)(resource_type, Mode::Managed);
        let attribute = |name: &str| (name == source.name()).then(|| (&id).into());
        (is_certain && check_id(resource_type, &id).is_ok())
            .then(|| RowAttributes::with_id(source, attribute, None))
    }

    fn contradicts_id(
        &self,
        row: &StateRow,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> bool {
        FORMS.contradicts(row, arguments, placement)
    }

    fn on_conflict(&self, resource_type: &str, arguments: ArgumentLookup) -> Option<OnConflict> {
        FORMS.on_conflict(resource_type, arguments)
    }

    fn survives_destroy(&self, row: &StateRow) -> Option<bool> {
        Some(
            row.attributes.survives_destroy
                || PERMANENT_TYPES.contains(&&*row.address.resource_type),
        )
    }

    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        FORMS.used_arguments(resource_type)
    }

    fn noun(&self, resource_type: &str) -> Option<&'static str> {
        FORMS.noun(resource_type)
    }

    fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        FORMS.configured_placement(block)
    }

    fn may_select_other_cloud(&self, name: &str, block: ArgumentLookup) -> bool {
        if name != "universe_domain" && !name.ends_with("_custom_endpoint") {
            return false;
        }
        let value = block(name);
        let is_default = |text: &str| text.is_empty() || is_google(text);
        !value.is_null() && !value.as_text().is_some_and(is_default)
    }

    fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        FORMS.placement_argument(part)
    }
}

/// Google refuses other names, such as the placeholders of a template.
fn is_bucket_name(name: &str) -> bool {
    let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' | b'.');
    name.len() >= 3 && name.bytes().all(is_allowed)
}
