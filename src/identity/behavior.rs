//! Defines [`ProviderBehavior`], the hooks through which the cloud-independent planner asks what a
//! provider does during an apply, such as which ID a new object will get.
//!
//! Many hooks deal with *placement*: where a provider configuration puts its objects, such as an
//! AWS account and region. The account part is called the *scope*. Hooks read a resource's
//! arguments through a lookup function, so the values can come from either the configuration or a
//! real plan.

use std::sync::Arc;

use gantrycd_language::eval::Value;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{EndpointRules, EndpointSource, ResourceType, RowAttributes, StateRow};

/// Looks up a block's argument or nested blocks by name. Returns null if the argument isn't set.
pub type ArgumentLookup<'a> = &'a dyn Fn(&str) -> Value;

/// Looks up one part of a provider configuration's placement. Returns `None` if that part is
/// unknown.
pub type PlacementLookup<'a> = &'a dyn Fn(PlacementPart) -> Option<Arc<str>>;

/// One component of a placement, which describes where a provider configuration puts its objects.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Deserialize)]
#[serde(from = "&'static str")]
pub enum PlacementPart {
    Partition,
    Region,
    /// The scope: an account, project or subscription, or the endpoint of a cluster or server.
    Account,
    Zone,
    /// The value from the `scopes` setting, exactly as the user wrote it.
    Declared,
    /// A provider-specific component, such as a cluster.
    Other(&'static str),
}

/// The arguments with which a resource can choose its own region.
pub const LOCATION_ARGUMENTS: [&str; 3] = ["region", "zone", "location"];

impl From<&'static str> for PlacementPart {
    fn from(name: &'static str) -> Self {
        match name {
            "partition" => Self::Partition,
            "region" => Self::Region,
            "account" | "endpoint" => Self::Account,
            "declared" => Self::Declared,
            "zone" => Self::Zone,
            _ => Self::Other(name),
        }
    }
}

impl PlacementPart {
    /// The parts that can be read from an ID in the state, from broadest to narrowest.
    pub const ALL: [Self; 3] = [Self::Partition, Self::Account, Self::Region];
}

/// The known parts of a placement.
#[derive(Default)]
pub struct Placement(SmallVec<(PlacementPart, Arc<str>), 3>);

impl Placement {
    pub fn get(&self, wanted: PlacementPart) -> Option<&Arc<str>> {
        let (_, value) = self.0.iter().find(|(part, _)| *part == wanted)?;
        Some(value)
    }
}

impl FromIterator<(PlacementPart, Option<Arc<str>>)> for Placement {
    fn from_iter<I: IntoIterator<Item = (PlacementPart, Option<Arc<str>>)>>(parts: I) -> Self {
        let known = parts
            .into_iter()
            .filter_map(|(part, value)| Some((part, value?)));
        Self(known.collect())
    }
}

/// What happens when an apply tries to create an object that already exists.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OnConflict {
    /// The cloud rejects the request.
    Fails,
    /// The apply succeeds, and both stacks manage the object.
    Adopts,
    /// The apply adopts the object if its settings match, and may fail otherwise.
    AdoptsIfEqual,
}

/// Describes a data source that reveals part of its provider configuration's placement, such as the
/// account or region.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct PlacementSource {
    pub part: PlacementPart,
    /// The attributes that hold the value of `part`.
    pub attributes: Vec<&'static str>,
    /// What precedes that value in the `id` attribute, such as `projects/`.
    #[serde(default)]
    pub id_prefix: Box<str>,
    /// Arguments that, if set, make the data source describe something other than the provider's
    /// own placement.
    #[serde(default)]
    pub selectors: Vec<&'static str>,
}

impl PlacementSource {
    /// Whether the data source can also look up another account, which a stack may manage.
    pub fn can_select_scope(&self) -> bool {
        self.part == PlacementPart::Account && !self.selectors.is_empty()
    }
}

/// Provider-specific behavior that can't be expressed in a [resource type's table
/// entry](ResourceType). Every hook has a default that assumes no additional knowledge.
pub trait ProviderBehavior: Sync {
    /// Predicts the attributes that will hold a new object's ID. Returns `None` unless the ID is
    /// certain.
    fn predict_id(
        &self,
        _resource_type: &str,
        _arguments: ArgumentLookup,
        _placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        None
    }

    /// Lists all the arguments of a resource type that the hooks read.
    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        ResourceType::find(resource_type).used_arguments().collect()
    }

    /// Lists the provider block's arguments that set the placement, each with the part it sets.
    fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
        &[]
    }

    /// Reads the placement that a provider block sets. `block` looks up arguments in nested blocks
    /// as `keyword.name`.
    fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        let read = |name| {
            block(name)
                .to_visible_text()
                .filter(|text| !text.is_empty())
        };
        self.placement_settings()
            .iter()
            .map(|&(part, name)| (part, read(name)))
            .collect()
    }

    /// Returns the rules for custom endpoints in the provider block, or `None` if it doesn't
    /// support any.
    fn endpoints(&self) -> Option<&'static EndpointRules> {
        None
    }

    /// Describes how the provider block selects its cluster or server. Returns `None` for providers
    /// with another kind of scope, such as a cloud account.
    fn endpoint_source(&self) -> Option<&EndpointSource> {
        None
    }

    /// Whether the state shows that a resource instance's object is in an emulator.
    fn is_in_emulator(&self, _row: &StateRow) -> bool {
        false
    }

    /// Returns the broadest part in which a resource instance is known to differ from a placement.
    fn find_other_placement(
        &self,
        _row: &StateRow,
        _placement: &Placement,
    ) -> Option<PlacementPart> {
        None
    }

    /// Infers one part of the placement that the provider had when it wrote a resource instance to
    /// the state.
    fn recorded_placement<'a>(&self, _row: &'a StateRow, _part: PlacementPart) -> Option<&'a str> {
        None
    }

    /// Returns the resource argument that overrides one part of the provider's placement.
    fn placement_argument(&self, _part: PlacementPart) -> Option<&'static str> {
        None
    }

    /// Whether a plain name refers to an object in the same region as the resource that uses the
    /// name.
    fn has_regional_names(&self) -> bool {
        false
    }

    /// Extracts the region from an ID, or from the value of one of the [`LOCATION_ARGUMENTS`]. This
    /// is for clouds in which each resource chooses its own region.
    fn find_own_region<'a>(&self, _text: &'a str) -> Option<&'a str> {
        None
    }

    /// Whether an import ID of the form `ID@REGION` can select an object outside the provider's
    /// region.
    fn imports_with_region(&self) -> bool {
        false
    }

    /// Returns the scope of an object in the state, even if the resource may have chosen it instead
    /// of the provider.
    fn recorded_scope<'a>(&self, row: &'a StateRow) -> Option<&'a str> {
        self.recorded_placement(row, PlacementPart::Account)
    }

    /// Returns the word that messages use for this provider's scope, such as "project".
    fn scope_noun(&self) -> &'static str {
        "scope"
    }

    /// Whether a value in the `scopes` setting is a real ID, as opposed to a user-chosen label.
    fn is_scope_id(&self, _value: &str) -> bool {
        false
    }

    /// Whether a provider block argument sets the scope.
    fn is_scope_argument(&self, name: &str) -> bool {
        self.placement_settings()
            .contains(&(PlacementPart::Account, name))
    }

    /// Lists the provider block's arguments that select the credentials, which usually determine
    /// the scope too.
    fn login_arguments(&self) -> &'static [&'static str] {
        &[]
    }

    /// Returns the argument with which the provider's data sources look up an object by ID.
    fn lookup_argument(&self) -> Option<&'static str> {
        None
    }

    /// Whether a value of [`Self::lookup_argument`] is certain to refer to a different object than
    /// the ID in the state.
    fn names_other_object(&self, _argument: &str, _recorded: &str) -> bool {
        false
    }
}

/// The behavior of a provider that doesn't override any hooks.
pub(super) struct DefaultBehavior;

impl ProviderBehavior for DefaultBehavior {}
