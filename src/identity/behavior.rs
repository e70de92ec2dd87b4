//! The interface through which the planner asks what a provider does in an apply.
//!
//! The hooks get the arguments of a resource as a function. So the values can come from the
//! configuration or from a real plan.

use std::sync::Arc;

use gantrycd_language::eval::Value;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{EndpointRules, EndpointSource, ResourceType, RowAttributes, StateRow};

/// Finds an argument of a block, or its nested blocks, by name. An argument that is not set is null.
pub type ArgumentLookup<'a> = &'a dyn Fn(&str) -> Value;

/// Finds a part of the placement of a provider configuration. `None` if it is unknown.
pub type PlacementLookup<'a> = &'a dyn Fn(PlacementPart) -> Option<Arc<str>>;

/// One part of a placement, which says where the objects of a provider configuration are.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Deserialize)]
#[serde(from = "&'static str")]
pub enum PlacementPart {
    Partition,
    Region,
    /// The scope: an account, a project, a subscription or an endpoint.
    Account,
    Zone,
    /// The value of the setting `scopes`, as the user wrote it.
    Declared,
    /// A part that only its provider knows, such as a cluster.
    Other(&'static str),
}

/// The arguments by which a resource chooses its region.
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
    /// The parts that a recorded id can show, from the widest to the narrowest.
    pub const ALL: [Self; 3] = [Self::Partition, Self::Account, Self::Region];
}

/// The known parts of a placement.
#[derive(Default)]
pub struct Placement(SmallVec<[(PlacementPart, Arc<str>); 3]>);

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

/// The result of an apply that creates an object that already exists.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OnConflict {
    /// The cloud refuses.
    Fails,
    /// The apply succeeds, and both stacks manage the object.
    Adopts,
    /// The apply adopts the object if its settings are equal, and may fail otherwise.
    AdoptsIfEqual,
}

/// A data source that describes the placement of its provider configuration.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct PlacementSource {
    pub part: PlacementPart,
    /// The attributes that have the value.
    pub attributes: Vec<&'static str>,
    /// With one of these arguments, the data source describes another placement.
    #[serde(default)]
    pub selectors: Vec<&'static str>,
}

/// The behavior of a provider in an apply, as far as the [row of a type](ResourceType) does not have
/// it. By default, a hook knows nothing more.
pub trait ProviderBehavior: Sync {
    /// The attributes with the id of a new object, if that id is certain.
    fn predict_id(
        &self,
        _resource_type: &str,
        _arguments: ArgumentLookup,
        _placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        None
    }

    /// All arguments of a type that the hooks read.
    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        ResourceType::find(resource_type).used_arguments().collect()
    }

    /// The arguments of a provider block that are a part of the placement.
    fn placement_settings(&self) -> &'static [(PlacementPart, &'static str)] {
        &[]
    }

    /// The placement that a provider block sets. `block` finds the argument of a nested
    /// block as `keyword.name`.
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

    /// The rules by which a provider block chooses its servers, or `None` if it cannot choose them.
    fn endpoints(&self) -> Option<&'static EndpointRules> {
        None
    }

    /// Where the provider gets its endpoint, or `None` unless its scope is a cluster or a server.
    fn endpoint_source(&self) -> Option<&EndpointSource> {
        None
    }

    /// Whether a recorded row shows that its object is in an emulator.
    fn is_in_emulator(&self, _row: &StateRow) -> bool {
        false
    }

    /// The widest part in which a row certainly differs from a placement.
    fn find_other_placement(
        &self,
        _row: &StateRow,
        _placement: &Placement,
    ) -> Option<PlacementPart> {
        None
    }

    /// A part of the placement that the provider used when it wrote a row.
    fn recorded_placement<'a>(&self, _row: &'a StateRow, _part: PlacementPart) -> Option<&'a str> {
        None
    }

    /// The argument by which a resource overrides a part of the placement of its provider.
    fn placement_argument(&self, _part: PlacementPart) -> Option<&'static str> {
        None
    }

    /// Whether a plain name means an object in the region of the resource that has it.
    fn has_regional_names(&self) -> bool {
        false
    }

    /// For a cloud whose resources choose their region one by one: the region in an id, or in the
    /// value of one of [`LOCATION_ARGUMENTS`].
    fn find_own_region<'a>(&self, _text: &'a str) -> Option<&'a str> {
        None
    }

    /// Whether an import finds an object in another region than that of its provider by `ID@REGION`.
    fn imports_with_region(&self) -> bool {
        false
    }

    /// The scope of a recorded object, also if its resource may have chosen it.
    fn recorded_scope<'a>(&self, row: &'a StateRow) -> Option<&'a str> {
        self.recorded_placement(row, PlacementPart::Account)
    }

    /// The word for a scope in messages.
    fn scope_noun(&self) -> &'static str {
        "scope"
    }

    /// Whether a value of the setting `scopes` is a real id, and no label.
    fn is_scope_id(&self, _value: &str) -> bool {
        false
    }

    /// Whether an argument of a provider block names its scope.
    fn is_scope_argument(&self, name: &str) -> bool {
        self.placement_settings()
            .contains(&(PlacementPart::Account, name))
    }

    /// The arguments of a provider block that choose a login, and with it usually the scope.
    fn login_arguments(&self) -> &'static [&'static str] {
        &[]
    }

    /// The argument by which data sources find an object by its id.
    fn lookup_argument(&self) -> Option<&'static str> {
        None
    }

    /// Whether the value of [`Self::lookup_argument`] certainly differs from a recorded id.
    fn names_other_object(&self, _argument: &str, _recorded: &str) -> bool {
        false
    }
}

/// The behavior of a provider that has no hooks of its own.
pub(super) struct DefaultBehavior;

impl ProviderBehavior for DefaultBehavior {}
