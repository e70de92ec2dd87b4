//! The kinds of facts that an inventory can have. Each release may add one. A fact that the writer of
//! an inventory did not know is unknown, not false.

use gantrycd_identity::{IdSource, MissingValues, StateRow};
use serde::{Deserialize, Serialize};

/// A kind of fact that not every inventory has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum InventoryFact {
    /// Ids other than ARNs: those of Google and Azure, and Terraform identities.
    Ids,
    /// Whether a row is tainted, and whether its object survives a destruction.
    Lifecycle,
    /// The names of the outputs.
    Outputs,
    /// The name or the region that a data source found.
    DataSources,
    /// The attributes that replace a missing Terraform identity.
    FallbackIds,
    /// The attributes in the keys of slots, lists and parents.
    Overlaps,
    /// The ids that a row mentions, and its further own ids.
    Mentions,
    /// The shapes of the outputs.
    OutputShapes,
    /// The attributes that today's provider files need.
    ProviderKeys,
    /// The digests of the arguments that replace an object, by today's tables.
    Arguments,
    /// The unique names that rows own and mention, and the outputs with the address of a row.
    Names,
    /// The plain names that rows own and mention, and the states that data sources have read.
    PlainNames,
    /// Each hashed text is known to name an object. Without it, a hash can be that of a password.
    VettedHashes,
}

impl InventoryFact {
    pub(super) const ALL: [Self; 13] = [
        Self::Ids,
        Self::Lifecycle,
        Self::Outputs,
        Self::DataSources,
        Self::FallbackIds,
        Self::Overlaps,
        Self::Mentions,
        Self::OutputShapes,
        Self::ProviderKeys,
        Self::Arguments,
        Self::Names,
        Self::PlainNames,
        Self::VettedHashes,
    ];

    /// Whether `--require-states` and `index publish` refuse an inventory without it. A new fact is
    /// not required, because an upgrade must not fail a pipeline.
    pub(super) fn is_required(self) -> bool {
        matches!(
            self,
            Self::Ids
                | Self::Lifecycle
                | Self::Outputs
                | Self::DataSources
                | Self::FallbackIds
                | Self::Overlaps
        )
    }

    /// The stable name in inventories and JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ids => "ids",
            Self::Lifecycle => "lifecycle",
            Self::Outputs => "outputs",
            Self::DataSources => "data-sources",
            Self::FallbackIds => "fallback-ids",
            Self::Overlaps => "overlaps",
            Self::Mentions => "mentions",
            Self::OutputShapes => "output-shapes",
            Self::ProviderKeys => "provider-keys",
            Self::Arguments => "arguments",
            Self::Names => "names",
            Self::PlainNames => "plain-names",
            Self::VettedHashes => "vetted-hashes",
        }
    }
}

/// Finds the values of a row that are unknown because the inventory lacks the `missing` facts.
pub(super) fn find_missing_values(row: &StateRow, missing: &[InventoryFact]) -> MissingValues {
    let lacks = |fact| missing.contains(&fact);
    let id = match IdSource::for_type(&row.address.resource_type, row.address.mode) {
        IdSource::Attributes(["arn", ..]) => false,
        IdSource::Attributes(_) => lacks(InventoryFact::Ids),
        source @ IdSource::TerraformIdentity(_) => {
            let has_fallback = !source.attributes().is_empty();
            lacks(InventoryFact::Ids) || has_fallback && lacks(InventoryFact::FallbackIds)
        }
    };
    MissingValues {
        id,
        lifecycle: lacks(InventoryFact::Lifecycle),
        overlaps: lacks(InventoryFact::Overlaps),
        mentions: lacks(InventoryFact::Mentions),
    }
}
