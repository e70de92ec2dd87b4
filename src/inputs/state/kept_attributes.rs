//! Records which overlap attributes the writer of an inventory (a cached state file) tried to
//! store. Overlap rules use these attributes to detect conflicts between different resources.
//!
//! A newer rule or provider file may need an attribute that wasn't stored. It has to be treated as
//! unknown, because the rule could otherwise take it for unset and apply a default.

use std::collections::BTreeMap;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode, ProviderRules, SENSITIVE, StateRow};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

const DATA_PREFIX: &str = "data.";

/// The attributes that the writer looked for, keyed by `TYPE` or `data.TYPE`. A type from a
/// provider with identities is only listed if it needs an attribute.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct KeptAttributes(BTreeMap<String, Vec<String>>);

impl KeptAttributes {
    pub(super) fn new<'a>(addresses: impl Iterator<Item = &'a Address>) -> Self {
        let mut kept = BTreeMap::new();
        let mut seen = FxHashSet::default();
        for address in addresses.filter(|it| seen.insert((it.mode, &*it.resource_type))) {
            let mut needed = list_needed(address.mode, &address.resource_type).peekable();
            if needed.peek().is_some()
                || !ProviderRules::for_type(&address.resource_type).has_identities()
            {
                kept.entry(block_name(address))
                    .or_insert_with(|| needed.map(|(_, it)| it).collect());
            }
        }
        Self(kept)
    }

    /// Whether the writer looked for every attribute that the current rules need for the listed
    /// types.
    pub(super) fn is_complete(&self) -> bool {
        self.0.iter().all(|(block, kept)| {
            let data_type = block.strip_prefix(DATA_PREFIX);
            let (mode, name) = data_type.map_or((Mode::Managed, &**block), |it| (Mode::Data, it));
            list_needed(mode, name).all(|(_, it)| kept.contains(&it))
        })
    }

    /// Replaces each needed attribute that wasn't stored with the `SENSITIVE` marker, so that rules
    /// treat it as unknown instead of unset.
    pub(super) fn hide_missing(&self, row: &mut StateRow) {
        for (name, storage) in list_needed(row.address.mode, &row.address.resource_type) {
            let is_kept = match self.0.get(&block_name(&row.address)) {
                Some(kept) => kept.contains(&storage),
                None => row.attributes.text(name).is_some(),
            };
            if !is_kept {
                row.attributes.others.insert(name, SENSITIVE);
            }
        }
    }
}

pub(super) fn block_name(address: &Address) -> String {
    let prefix = if address.mode == Mode::Data {
        DATA_PREFIX
    } else {
        ""
    };
    format!("{prefix}{}", address.resource_type)
}

/// Lists the attributes whose absence is meaningful to a type's rules, each with a description of
/// how it is stored.
fn list_needed(mode: Mode, resource_type: &str) -> impl Iterator<Item = (&'static str, String)> {
    OverlapType::find(resource_type)
        .into_iter()
        .flat_map(move |known| {
            let names: Vec<_> = if ProviderRules::for_type(resource_type).has_identities() {
                known.excluding_attributes().collect()
            } else {
                known.stored_attributes(mode).collect()
            };
            names
                .into_iter()
                .map(|name| (name, known.describe_storage(name)))
        })
}
