//! A compact map from name to block, which a `Module` uses for its `module`, `variable` and
//! `output` blocks. For example, `variable "region" {}` is stored under `region`.

use compact_str::CompactString;

use super::MergedBlock;

/// Blocks of one type, keyed by their label. They are kept in a sorted slice, which takes a third
/// of the memory of a tree map.
#[derive(Default, Debug)]
pub struct NamedBlocks(Box<[(CompactString, MergedBlock)]>);

impl NamedBlocks {
    /// Sorts `blocks` by name. If a name is declared more than once, which Terraform rejects, the
    /// first block wins.
    pub(super) fn new(mut blocks: Vec<(CompactString, MergedBlock)>) -> Self {
        blocks.sort_by(|a, b| a.0.cmp(&b.0));
        blocks.dedup_by(|a, b| a.0 == b.0);
        Self(blocks.into())
    }

    pub(super) fn position(&self, name: &str) -> Option<usize> {
        self.0.binary_search_by(|it| it.0.as_str().cmp(name)).ok()
    }

    pub fn get(&self, name: &str) -> Option<&MergedBlock> {
        Some(&self.0[self.position(name)?].1)
    }

    pub(super) fn get_mut(&mut self, name: &str) -> Option<&mut MergedBlock> {
        Some(&mut self.0[self.position(name)?].1)
    }

    pub fn contains(&self, name: &str) -> bool {
        self.position(name).is_some()
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &MergedBlock)> + Clone {
        self.0.iter().map(|(name, block)| (&**name, block))
    }

    pub fn names(&self) -> impl ExactSizeIterator<Item = &str> + Clone {
        self.iter().map(|(name, _)| name)
    }

    pub fn blocks(&self) -> impl ExactSizeIterator<Item = &MergedBlock> + Clone {
        self.iter().map(|(_, block)| block)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
