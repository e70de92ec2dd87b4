//! Tracks which kinds of information (*facts*) an inventory, or cached state file, contains.
//!
//! A release may store more than its predecessors, but must still read their files. Each inventory
//! therefore lists its facts, and anything else is treated as unknown rather than false or empty.
//! For example, without `Lifecycle` we can't conclude that a resource isn't tainted.

use gantrycd_identity::{IdSource, MissingValues, StateRow};
use serde::{Deserialize, Serialize};

/// A kind of information that older inventories may lack.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum InventoryFact {
    /// IDs other than ARNs: Google and Azure IDs, and Terraform identities.
    Ids,
    /// Whether a resource instance is tainted, and whether its object survives a destroy.
    Lifecycle,
    /// The output names.
    Outputs,
    /// The name or region that a data source found.
    DataSources,
    /// The attributes to fall back on when a Terraform identity is missing.
    FallbackIds,
    /// The attributes used in overlap keys, which detect conflicts over a shared setting, list or
    /// parent.
    Overlaps,
    /// The IDs that a resource instance refers to, and its own additional IDs.
    Mentions,
    /// The structure of each output's value.
    OutputShapes,
    /// The attributes needed by the current provider files.
    ProviderKeys,
    /// Digests of the arguments that force replacement, according to this release's tables.
    Arguments,
    /// The unique names that resource instances own and refer to, and the outputs that contain a
    /// cluster's or server's address.
    Names,
    /// The plain names that resource instances own and refer to, and the state that each
    /// `terraform_remote_state` read.
    PlainNames,
    /// A guarantee that each hashed string is known to name an object. Without it, the file may
    /// contain the hash of a password.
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

    /// Whether `--require-states` and `index publish` reject an inventory without this fact. New
    /// facts aren't required, because an upgrade must not break a pipeline.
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

    /// Returns the stable name used in inventories and JSON output.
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

/// Determines which of a resource instance's values are unknown because its inventory lacks the
/// `missing` facts.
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
