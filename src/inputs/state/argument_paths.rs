//! The compared arguments that the writer of an inventory knew. Its rows have only their digests, in
//! the same order.

use std::collections::BTreeMap;

use gantrycd_identity::Address;
use gantrycd_identity::replacement::{ComparedArgument, RecordedArguments};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use super::kept_attributes::block_name;

/// The sorted paths, by `TYPE` or `data.TYPE`.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ArgumentPaths(BTreeMap<String, Vec<String>>);

impl ArgumentPaths {
    pub(super) fn new<'a>(addresses: impl Iterator<Item = &'a Address>) -> Self {
        let mut paths = BTreeMap::new();
        let mut seen = FxHashSet::default();
        for address in addresses.filter(|it| seen.insert((it.mode, &*it.resource_type))) {
            let arguments = ComparedArgument::list(address.mode, &address.resource_type);
            if !arguments.is_empty() {
                let own = arguments.iter().map(|argument| argument.path.to_owned());
                paths.insert(block_name(address), own.collect());
            }
        }
        Self(paths)
    }

    /// The digests of one row. An argument that the writer did not know is unknown.
    pub(super) fn parse_row(&self, address: &Address, text: &str) -> Option<RecordedArguments> {
        let arguments = ComparedArgument::list(address.mode, &address.resource_type);
        RecordedArguments::parse(arguments, self.0.get(&block_name(address))?, text)
    }
}
