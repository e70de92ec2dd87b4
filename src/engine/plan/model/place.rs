//! The account and the region within which a plain name means one object.
//!
//! Two queues `jobs` in `eu-west-1` and `us-east-1` are different objects. The name of an IAM role
//! holds in all regions of its account.

use std::sync::Arc;

use gantrycd_identity::mention::{Fit, TypeWords, WordHash};
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{
    Address, CLOUDS, LOCATION_ARGUMENTS, Mention, ProviderRules, ResourceType,
};
use serde::{Deserialize, Serialize};

/// The account and the region of an object. A search sees only one of each.
pub type ObjectScope = [Option<Arc<str>>; 2];

/// Where a resource is, as far as that is known. Each part is a hash, because each name has a
/// place.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct Place {
    /// Providers that talk to the same server have one value.
    pub provider: WordHash,
    /// The alias of its provider block.
    pub alias: WordHash,
    pub scope: Option<PlaceScope>,
    /// It is none if it is unknown, or if a name holds in all regions.
    pub region: WordHash,
    /// The name of the parent in which a data source asks, such as a namespace. It can be none.
    pub parent: WordHash,
}

/// An account, a project, a subscription or a server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum PlaceScope {
    Id(TextHash),
    /// The user's word for an unknown id.
    Label(TextHash),
}

/// Whether a name means the same object in two places.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlaceMatch {
    Same,
    Unknown,
    Apart,
}

impl Place {
    pub(crate) fn for_provider(name: &str) -> Self {
        Self {
            provider: WordHash::new(name),
            ..Self::default()
        }
    }

    /// The unknown place of a resource.
    pub(crate) fn for_type(resource_type: &str) -> Self {
        let rules = ProviderRules::for_type(resource_type);
        let (name, _) = resource_type.split_once('_').unwrap_or((resource_type, ""));
        Self::for_provider(rules.endpoint().map_or(name, |_| rules.scope_name()))
    }

    /// Takes the known parts of the account and the region of a new object.
    pub(crate) fn with_scope(
        mut self,
        resource_type: &str,
        [account, region]: ObjectScope,
    ) -> Self {
        let behavior = ProviderRules::for_type(resource_type).behavior;
        if let Some(id) = account.filter(|id| behavior.is_scope_id(id)) {
            self.scope = Some(PlaceScope::Id(TextHash::new(&id)));
        }
        if let Some(region) = region
            && behavior.has_regional_names()
        {
            self.region = WordHash::new(&region);
        }
        self
    }

    pub fn is_in_cloud(self) -> bool {
        CLOUDS
            .iter()
            .any(|cloud| WordHash::new(cloud.name) == self.provider)
    }

    pub(crate) fn is_known(&self) -> bool {
        self.scope.is_some() && !self.region.is_none()
    }

    /// The place of the names of a resource. Those of a role, for example, hold in all regions.
    pub(crate) fn for_own_names(mut self, address: &Address) -> Self {
        let known = ResourceType::find(&address.resource_type);
        let is_regional = if ProviderRules::for_type(&address.resource_type)
            .behavior
            .has_regional_names()
        {
            known.may_be_regional()
        } else {
            known
                .used_arguments()
                .any(|name| LOCATION_ARGUMENTS.contains(&name))
        };
        if !is_regional {
            self.region = WordHash::default();
        }
        self
    }

    /// The place in which a block looks for a name. Its parent holds only for objects of its own
    /// type.
    pub(crate) fn for_mention(mut self, block: &Address, mention: &Mention) -> Self {
        if !self.parent.is_none()
            && mention
                .target_types
                .is_none_or(|it| it.fit(TypeWords::new(&block.resource_type)) != Fit::Type)
        {
            self.parent = WordHash::default();
        }
        self
    }

    pub fn compare(self, other: Self) -> PlaceMatch {
        if self.provider != other.provider {
            return PlaceMatch::Unknown;
        }
        if !self.region.is_none() && !other.region.is_none() && self.region != other.region {
            return PlaceMatch::Apart;
        }
        match (self.scope, other.scope) {
            (Some(own), Some(other)) if own == other => PlaceMatch::Same,
            (Some(PlaceScope::Id(_)), Some(PlaceScope::Id(_)))
            | (Some(PlaceScope::Label(_)), Some(PlaceScope::Label(_))) => PlaceMatch::Apart,
            _ => PlaceMatch::Unknown,
        }
    }

    /// Whether a data source here has left the place of its `old` object for that of a `new` one.
    pub fn follows(self, old: Self, new: Self) -> bool {
        self.compare(old) == PlaceMatch::Apart && self.compare(new) != PlaceMatch::Apart
    }

    /// Takes an unknown scope from the provider block or the settings.
    pub fn completed_by(mut self, providers: &[Self]) -> Self {
        if self.scope.is_none() {
            let own = providers
                .iter()
                .find(|it| (it.provider, it.alias) == (self.provider, self.alias));
            self.scope = own.and_then(|provider| provider.scope);
        }
        self
    }
}
