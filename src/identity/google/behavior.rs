//! Implements `ProviderBehavior` for hashicorp/google, so that the cloud-independent planner can
//! predict the ID of a new resource and tell which project and region it is in.
//!
//! The *placement* is where a provider configuration puts its objects: its project, region and
//! zone. Most Google resources can override these, so a resource instance in the state reveals its
//! own project, but not necessarily the provider's.

use gantrycd_language::eval::{has_holes, is_hole};

use crate::behavior::PlacementLookup;
use crate::{
    ArgumentLookup, EndpointRules, PlacementPart, ProviderBehavior, ResourceType, RowAttributes,
    StateRow,
};

use super::{BUCKET, check_id, is_google, is_project_id};

pub(super) struct GoogleBehavior;

impl ProviderBehavior for GoogleBehavior {
    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let known = ResourceType::find(resource_type);
        let id = known.fill_id(arguments, placement)?;
        let is_certain = match resource_type {
            BUCKET => id.rsplit('/').next().is_some_and(is_bucket_name),
            // Require a project ID, because some services replace a project number with the ID.
            _ => (id.split('/').nth(1)).is_some_and(|it| is_project_id(it) || is_hole(it)),
        };
        (is_certain && check_id(resource_type, &id).is_ok()).then(|| known.attributes_with_id(&id))
    }

    fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
        &[
            (PlacementPart::Account, "project"),
            (PlacementPart::Region, "region"),
            (PlacementPart::Zone, "zone"),
        ]
    }

    fn endpoints(&self) -> Option<&'static EndpointRules> {
        Some(&EndpointRules {
            block: None,
            is_endpoint_argument: |name| {
                name == "universe_domain" || name.ends_with("_custom_endpoint")
            },
            is_own_host: is_google,
            service: |_, _| None,
            refuses_other_ids: true,
        })
    }

    fn recorded_scope<'a>(&self, row: &'a StateRow) -> Option<&'a str> {
        let known = ResourceType::find(&row.address.resource_type);
        let project = known.placement_in_id(row, PlacementPart::Account);
        project.filter(|it| is_project_id(it))
    }

    fn find_own_region<'a>(&self, text: &'a str) -> Option<&'a str> {
        text.split('/').find_map(read_region)
    }

    fn scope_noun(&self) -> &'static str {
        "project"
    }

    fn is_scope_id(&self, value: &str) -> bool {
        is_project_id(value)
    }

    fn login_arguments(&self) -> &'static [&'static str] {
        &["credentials", "impersonate_service_account"]
    }

    fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        self.placement_settings()
            .iter()
            .find_map(|&(other, name)| (other == part).then_some(name))
    }
}

/// Extracts the region from a region or zone name. Both `us-east1` and `us-east1-b` return
/// `us-east1`.
fn read_region(text: &str) -> Option<&str> {
    const DIRECTIONS: [&str; 5] = ["central", "east", "north", "south", "west"];
    let mut words = text.split('-');
    let area = words.next()?;
    let part = words.next()?;
    let is_region = DIRECTIONS.iter().any(|start| part.starts_with(start))
        && part.ends_with(|last: char| last.is_ascii_digit())
        && words.all(|zone| zone.len() == 1);
    is_region.then(|| &text[..area.len() + 1 + part.len()])
}

/// Whether `name` could be a bucket name, or contains a hole.
/// Google rejects other names, such as a template's unfilled variables.
fn is_bucket_name(name: &str) -> bool {
    let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' | b'.');
    name.len() >= 3 && name.bytes().all(is_allowed) || has_holes(name)
}
