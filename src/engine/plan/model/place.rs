//! Defines a [`Place`]: the account and region (or their equivalents) within which a plain name
//! identifies one object. Comparing places keeps us from linking stacks that merely use the same
//! name.
//!
//! Queues named `jobs` in `eu-west-1` and `us-east-1` are different objects, whereas an IAM role
//! name refers to the same role in every region of its account.

use std::sync::Arc;

use gantrycd_identity::mention::{Fit, TypeWords, WordHash};
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{
    Address, CLOUDS, LOCATION_ARGUMENTS, Mention, ProviderRules, ResourceType,
};
use serde::{Deserialize, Serialize};

/// An object's account and region, in that order. A data source lookup only covers one of each.
pub type ObjectScope = [Option<Arc<str>>; 2];

/// Where a resource is located, as far as we know. Every name carries a place, so the parts are
/// hashed to keep it small.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct Place {
    /// The provider's name. Providers that connect to the same kind of server share one value.
    pub provider: WordHash,
    /// The alias of the provider configuration.
    pub alias: WordHash,
    pub scope: Option<PlaceScope>,
    /// The region. Empty if it is unknown or the name is valid in all regions.
    pub region: WordHash,
    /// The name of the parent that a data source looks in, such as a namespace. May be empty.
    pub parent: WordHash,
}

/// An account, a project, a subscription or a server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum PlaceScope {
    Id(TextHash),
    /// A label that the user chose to represent an unknown ID.
    Label(TextHash),
}

/// Whether a name refers to the same object in two places.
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

    /// Returns a place in which just the provider is known, derived from the resource type.
    pub(crate) fn for_type(resource_type: &str) -> Self {
        let rules = ProviderRules::for_type(resource_type);
        let (name, _) = resource_type.split_once('_').unwrap_or((resource_type, ""));
        Self::for_provider(rules.endpoint().map_or(name, |_| rules.scope_name()))
    }

    /// Fills in the known parts of a new object's account and region.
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

    /// Adjusts the place for a resource's own names by clearing the region if they are global, as a
    /// role's name is.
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

    /// Adjusts the place for a name that `block` refers to. The block's parent is kept only if the
    /// name refers to an object of the block's own type.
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

    /// Whether a data source in this place can no longer see the `old` object, but may see the
    /// `new` one.
    pub fn follows(self, old: Self, new: Self) -> bool {
        self.compare(old) == PlaceMatch::Apart && self.compare(new) != PlaceMatch::Apart
    }

    /// Fills in an unknown scope from the entry in `providers` that has the same provider and
    /// alias.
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
