//! Removes the hashes of secrets that were copied within a state and lost their sensitive mark.
//!
//! For example, `terraform_data` marks a sensitive `input` but not the identical `output`, so a
//! resource that uses the output holds the secret unmarked. We collect such values while reading
//! the state, then drop the matching hashes from every resource instance.

use gantrycd_identity::IdHash;
use gantrycd_identity::replacement::ValueDigest;
use rustc_hash::FxHashSet;

use super::RecordedRow;

/// The type names that state writes next to dynamically typed values. They aren't secrets, even
/// inside a sensitive attribute.
const TYPE_NAMES: [&str; 8] = [
    "bool", "list", "map", "number", "object", "set", "string", "tuple",
];

/// The hashes of one state's sensitive values in resources that manage no real object, such as
/// `terraform_data`.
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
                arguments.redact_secret_digests(|digest| self.digests.contains(&digest));
            }
        }
    }
}
