//! Finds the `moved`, `removed` and `import` blocks that may name an address, without a search
//! through all of them.

use gantrycd_identity::{Address, InstanceKey};
use rustc_hash::FxHashMap;

/// A module call or a resource in an address: its name and its key. `None` matches every key.
pub type IndexStep<'a> = (&'a str, Option<&'a InstanceKey>);

/// Maps addresses to positions in a list. It ignores resource types, so the caller must still
/// compare each result.
#[derive(Default, Debug)]
pub struct AddressIndex {
    positions: Vec<usize>,
    children: FxHashMap<Box<str>, FxHashMap<Option<InstanceKey>, AddressIndex>>,
}

impl AddressIndex {
    pub fn insert(&mut self, steps: &[IndexStep<'_>], position: usize) {
        let mut node = self;
        for (name, key) in steps {
            let by_key = node.children.entry((*name).into()).or_default();
            node = by_key.entry(key.cloned()).or_default();
        }
        node.positions.push(position);
    }

    /// The sorted positions for an address and for the modules that contain it.
    pub fn find(&self, address: &Address) -> Vec<usize> {
        if self.children.is_empty() {
            return Vec::new();
        }
        let mut steps: Vec<_> = address
            .module
            .steps()
            .iter()
            .map(|(name, key)| (&**name, key.as_ref()))
            .collect();
        steps.push((&address.name, address.key.as_ref()));
        self.search(&steps, false)
    }

    /// Like [`Self::find`], for all addresses that match the steps.
    pub fn find_matching(&self, steps: &[IndexStep<'_>]) -> Vec<usize> {
        self.search(steps, true)
    }

    fn search(&self, steps: &[IndexStep<'_>], has_wildcards: bool) -> Vec<usize> {
        let mut nodes = vec![self];
        let mut found = Vec::new();
        for (name, key) in steps {
            let parents = std::mem::take(&mut nodes).into_iter();
            for by_key in parents.filter_map(|node| node.children.get(*name)) {
                match key {
                    None if has_wildcards => nodes.extend(by_key.values()),
                    None => nodes.extend(by_key.get(&None)),
                    Some(key) => {
                        let keys = [None, Some((*key).clone())];
                        nodes.extend(keys.iter().filter_map(|key| by_key.get(key)));
                    }
                }
            }
            found.extend(nodes.iter().flat_map(|node| &node.positions));
        }
        found.sort_unstable();
        found.dedup();
        found
    }
}
