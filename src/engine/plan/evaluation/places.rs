//! Finds a block's [`Place`]: the account and region (or their equivalents) in which its names are
//! resolved. Equal names in different places refer to different objects.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//!
//! data "aws_sqs_queue" "jobs" {
//!   name   = "jobs"
//!   region = "us-east-1"
//! }
//! ```
//!
//! The data source's own `region` overrides the provider's, so it doesn't read a `jobs` queue that
//! another stack manages in `eu-west-1`.

use gantrycd_identity::mention::WordHash;
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{Address, CLOUDS, LOCATION_ARGUMENTS, PlacementPart, ProviderRules};
use gantrycd_inputs::config::{MergedBlock, ProviderRef, provider_name};

use crate::model::{Endpoint, EndpointProof, Place, PlaceScope};

use super::{BlockInstance, Evaluation, Evaluations, InstanceId, PlacedProvider};

impl Evaluations<'_> {
    /// Lists the places of the root module's provider configurations whose scope is stated in the
    /// code or the settings. This doesn't scan the state, so it is fast enough to run on every
    /// keystroke.
    pub(crate) fn list_provider_places(&self) -> Vec<Place> {
        let mut references = self.with_defaults.root_providers();
        if !self.stack.scopes.is_empty() {
            references.extend(ProviderRules::built_in().map(|it| ProviderRef::from_name(it.name)));
        }
        let mut places = Vec::new();
        for wanted in references {
            let place = self.prove(Option::is_some, |evaluation| {
                let provider = evaluation.named_provider(InstanceId::ROOT, &wanted)?;
                Some(Place {
                    alias: WordHash::new(wanted.alias.as_deref().unwrap_or_default()),
                    scope: Some(evaluation.find_named_scope(&provider)?),
                    ..Place::for_provider(provider.rules.scope_name())
                })
            });
            places.extend(place);
        }
        places
    }

    /// Returns the place of a resource or data source, leaving out the parts that are unknown.
    pub(crate) fn find_place(&self, address: &Address, block: &MergedBlock) -> Place {
        self.prove(Place::is_known, |evaluation| {
            let resource = evaluation.instance_at(address, block);
            let place = resource.and_then(|resource| evaluation.find_resource_place(&resource));
            place.unwrap_or_else(|| Place::for_type(&address.resource_type))
        })
    }

    /// Returns the name of the first cloud that the root module configures or uses, or an empty
    /// string if there is none.
    pub(crate) fn find_main_cloud(&self) -> &'static str {
        let root = self.tree.root_module();
        let blocks = root.providers().iter().map(provider_name);
        let resources = root
            .resources()
            .iter()
            .filter_map(|it| Some(it.base().resource()?.1));
        let mut names = blocks
            .chain(resources)
            .map(|name| name.split('_').next().unwrap_or(name));
        let cloud = names.find_map(|name| CLOUDS.iter().find(|cloud| cloud.name == name));
        cloud.map_or("", |cloud| cloud.name)
    }

    /// Returns the place of a provider's default configuration in the root module.
    pub(crate) fn find_default_place(&self, provider: &str) -> Place {
        self.prove(Place::is_known, |evaluation| {
            match evaluation.named_provider(InstanceId::ROOT, &ProviderRef::from_name(provider)) {
                Some(provider) => evaluation.find_provider_place(&provider),
                None => Place::for_provider(provider),
            }
        })
    }
}

impl Evaluation<'_> {
    fn find_resource_place(&self, resource: &BlockInstance) -> Option<Place> {
        let provider = self.placed_provider(resource)?;
        let mut place = self.find_provider_place(&provider);
        let behavior = provider.rules.behavior;
        let read = |part| {
            let value = self.argument(resource, behavior.placement_argument(part)?);
            (!value.is_null()).then(|| value.to_visible_text())
        };
        if let Some(own) = read(PlacementPart::Account) {
            place.scope = own.map(|id| PlaceScope::Id(TextHash::new(&id)));
        }
        if behavior.has_regional_names()
            && let Some(own) = read(PlacementPart::Region)
        {
            place.region = WordHash::new(own.as_deref().unwrap_or_default());
        }
        for name in LOCATION_ARGUMENTS {
            if let Some(text) = self.argument(resource, name).to_visible_text()
                && let Some(region) = behavior.find_own_region(&text)
            {
                place.region = WordHash::new(region);
            }
        }
        Some(place)
    }

    fn find_provider_place(&self, provider: &PlacedProvider) -> Place {
        let mut place = Place::for_provider(provider.rules.scope_name());
        if provider.endpoint.is_none()
            && let Some(id) = self.placement(provider, PlacementPart::Account)
        {
            place.scope = Some(PlaceScope::Id(TextHash::new(&id)));
        } else {
            place.scope = self.find_named_scope(provider);
        }
        if provider.rules.behavior.has_regional_names()
            && let Some(region) = self.placement(provider, PlacementPart::Region)
        {
            place.region = WordHash::new(&region);
        }
        place
    }

    /// Returns the scope stated in the provider block or the settings, as opposed to one inferred
    /// from state.
    fn find_named_scope(&self, provider: &PlacedProvider) -> Option<PlaceScope> {
        let to_id = |id: &str| Some(PlaceScope::Id(TextHash::new(id)));
        match &provider.endpoint {
            // A service's default address is shared by all of its customers, so it doesn't identify
            // a scope.
            Some(Endpoint::Known(_, EndpointProof::Default)) => return None,
            Some(endpoint) => return to_id(endpoint.scope()?),
            None => {}
        }
        if let Some(id) = provider.configured.get(PlacementPart::Account) {
            return to_id(id);
        }
        let setting = provider.scope_from_settings()?;
        if provider.rules.behavior.is_scope_id(setting) {
            return to_id(setting);
        }
        match self.stack.scopes.label_id(provider.rules.name, setting) {
            Some(id) => to_id(id),
            None => Some(PlaceScope::Label(TextHash::new(setting))),
        }
    }
}
