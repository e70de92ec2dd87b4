//! Hides the copies of sensitive values that have lost their mark.
//!
//! `terraform_data` marks a sensitive `input`, but not its `output`. Another resource that takes this
//! output then has the secret without a mark.

use gantrycd_identity::IdHash;
use gantrycd_identity::replacement::ValueDigest;
use rustc_hash::FxHashSet;

use super::RecordedRow;

/// A state writes these beside each value without a fixed type.
const TYPE_NAMES: [&str; 8] = [
    "bool", "list", "map", "number", "object", "set", "string", "tuple",
];

/// The hashes of the sensitive values in the resources without objects, for one state.
#[derive(Default)]
pub(super) struct SecretCopies {
    names: FxHashSet<IdHash>,
    digests: FxHashSet<ValueDigest>,
}

impl SecretCopies {
    pub(super) fn add(&mut self, names: Vec<IdHash>, digests: impl Iterator<Item = ValueDigest>) {
        let types = TYPE_NAMES.map(ValueDigest::from_text);
        self.names.extend(names);
        self.digests
            .extend(digests.filter(|digest| digest.has_hash() && !types.contains(digest)));
    }

    pub(super) fn hide_in(&self, records: &mut [RecordedRow]) {
        if self.digests.is_empty() && self.names.is_empty() {
            return;
        }
        for RecordedRow { row, .. } in records {
            let attributes = &mut row.attributes;
            let mut mentions = std::mem::take(&mut attributes.mentions).into_vec();
            mentions.retain(|mention| !self.names.contains(&mention.id));
            attributes.mentions = mentions.into();
            if let Some(arguments) = &mut attributes.arguments {
                arguments.hide_digests(|digest| self.digests.contains(&digest));
            }
        }
    }
}
