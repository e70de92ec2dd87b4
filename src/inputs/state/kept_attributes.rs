//! The attributes that the writer of an inventory looked for. A new rule can need others. These are
//! unknown, because a rule could give a default to an attribute that is only missing.

use std::collections::BTreeMap;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode, ProviderRules, SENSITIVE, StateRow};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

const DATA_PREFIX: &str = "data.";

/// By `TYPE` or `data.TYPE`. A cloud's resource type is listed only if it needs an attribute.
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

    /// Whether today's rules need no further attribute.
    pub(super) fn is_complete(&self) -> bool {
        self.0.iter().all(|(block, kept)| {
            let data_type = block.strip_prefix(DATA_PREFIX);
            let (mode, name) = data_type.map_or((Mode::Managed, &**block), |it| (Mode::Data, it));
            list_needed(mode, name).all(|(_, it)| kept.contains(&it))
        })
    }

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

/// The attributes whose absence has a meaning, each with the way in which it is stored.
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
