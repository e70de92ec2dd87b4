//! Records which arguments the digests in an inventory (a cached state file) belong to.
//!
//! To detect edits that force replacement, each resource instance stores a list of argument
//! digests, without their names. The compared arguments can change between releases, so the
//! inventory also lists their paths once per resource type, in the same order as the digests.

use std::collections::BTreeMap;

use gantrycd_identity::Address;
use gantrycd_identity::replacement::{ComparedArgument, RecordedArguments};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use super::kept_attributes::block_name;

/// The sorted paths of the compared arguments, keyed by `TYPE` or `data.TYPE`.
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

    /// Parses the stored digests of one resource instance. An argument that the inventory's writer
    /// didn't compare is treated as unknown.
    pub(super) fn parse_row(&self, address: &Address, text: &str) -> Option<RecordedArguments> {
        let arguments = ComparedArgument::list(address.mode, &address.resource_type);
        RecordedArguments::parse(arguments, self.0.get(&block_name(address))?, text)
    }
}
