//! Indexes `moved`, `removed` and `import` blocks by address, so that finding the ones that may
//! apply to a resource instance doesn't require scanning them all.
//!
//! The index is a trie of module call and resource names. Looking up
//! `module.app.aws_s3_bucket.logs` follows `app` and then `logs`, collecting the blocks stored at
//! both nodes.

use gantrycd_identity::{Address, InstanceKey};
use rustc_hash::FxHashMap;

/// The name and instance key of one module call or resource in an address. A step that is stored
/// without a key matches every key.
pub type IndexStep<'a> = (&'a str, Option<&'a InstanceKey>);

/// Maps addresses to positions in the caller's list of blocks. Resource types are ignored, so the
/// results are only candidates that the caller must still compare.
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

    /// Returns the sorted positions stored for `address` or for any module that contains it.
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

    /// Like [`Self::find`], but takes a list of steps, in which a missing key is a wildcard.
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
