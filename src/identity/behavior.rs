//! The interface through which the planner asks what a provider does in an apply.
//!
//! The hooks get the arguments of a resource as a function. So the values can come from the
//! configuration or from a real plan.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::language::eval::Value;

use super::{DataSourceType, RecordedNames, RowAttributes, StateRow};

/// Finds an argument of a block by its name. An argument that is not set is null.
pub(crate) type ArgumentLookup<'a> = &'a dyn Fn(&str) -> Value;

/// Finds a part of the placement of a provider configuration. `None` if it is unknown.
pub(crate) type PlacementLookup<'a> = &'a dyn Fn(PlacementPart) -> Option<Arc<str>>;

/// One part of a placement, which says where in its cloud an object is.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum PlacementPart {
    Partition,
    Region,
    /// An account, a project or a subscription.
    Account,
    Zone,
}

impl PlacementPart {
    /// The parts that a recorded id can show, from the widest to the narrowest.
    pub(crate) const ALL: [Self; 3] = [Self::Partition, Self::Account, Self::Region];
}

/// The known parts of a placement.
#[derive(Default)]
pub(crate) struct Placement {
    pub partition: Option<Arc<str>>,
    pub region: Option<Arc<str>>,
    pub account: Option<Arc<str>>,
    pub zone: Option<Arc<str>>,
}

impl Placement {
    pub(crate) fn get(&self, part: PlacementPart) -> Option<&Arc<str>> {
        match part {
            PlacementPart::Partition => self.partition.as_ref(),
            PlacementPart::Region => self.region.as_ref(),
            PlacementPart::Account => self.account.as_ref(),
            PlacementPart::Zone => self.zone.as_ref(),
        }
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
pub(crate) struct PlacementSource {
    pub part: PlacementPart,
    /// The attributes that have the value.
    pub attributes: &'static [&'static str],
    /// With one of these arguments, the data source describes another placement.
    pub selectors: &'static [&'static str],
}

/// The behavior of a provider in an apply. By default, a hook knows nothing.
pub(crate) trait ProviderBehavior: Sync {
    /// Whether [`Self::predict_id`] can have a result for a type.
    fn predicts_id(&self, _resource_type: &str) -> bool {
        false
    }

    /// The attributes with the id of a new object, if that id is certain.
    fn predict_id(
        &self,
        _resource_type: &str,
        _arguments: ArgumentLookup,
        _placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        None
    }

    /// Whether the arguments give another id than a row has. Unlike [`Self::recorded_names`], this
    /// proves no replacement.
    fn contradicts_id(
        &self,
        _row: &StateRow,
        _arguments: ArgumentLookup,
        _placement: PlacementLookup,
    ) -> bool {
        false
    }

    /// The result of the apply if a new object already exists.
    fn on_conflict(&self, _resource_type: &str, _arguments: ArgumentLookup) -> Option<OnConflict> {
        None
    }

    /// The arguments whose recorded values are part of the id of a managed row.
    fn recorded_names<'a>(&self, _row: &'a StateRow) -> RecordedNames<'a> {
        RecordedNames::new()
    }

    /// Whether a new value of an argument gives the same object another id.
    fn renames(&self, _resource_type: &str, _argument: &str) -> bool {
        false
    }

    /// Whether the object stays when Terraform destroys its resource. `None` if it is unknown.
    fn survives_destroy(&self, row: &StateRow) -> Option<bool> {
        Some(row.attributes.survives_destroy)
    }

    /// All arguments of a type that the hooks read.
    fn used_arguments(&self, _resource_type: &str) -> Vec<&'static str> {
        Vec::new()
    }

    /// The attribute that a key of the Terraform identity repeats.
    fn attribute_of_key<'a>(&self, _resource_type: &str, key: &'a str) -> &'a str {
        key
    }

    /// The noun for an object in messages, if that is not the last word of its type.
    fn noun(&self, _resource_type: &str) -> Option<&'static str> {
        None
    }

    /// The placement that a provider block sets. `block` finds the argument of a nested
    /// block as `keyword.name`.
    fn configured_placement(&self, _block: ArgumentLookup) -> Placement {
        Placement::default()
    }

    /// Whether an argument of a provider block may select another cloud with the same ids. The id
    /// in an `import` block then identifies no object.
    fn may_select_other_cloud(&self, _name: &str, _block: ArgumentLookup) -> bool {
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

    fn placement_source(&self, _data_type: &str) -> Option<&'static PlacementSource> {
        None
    }

    /// The data source that can replace a resource of this type.
    fn data_source(&self, _resource_type: &str) -> Option<&'static DataSourceType> {
        None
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
