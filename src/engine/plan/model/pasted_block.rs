//! A block that one change cuts from one stack, and pastes into another.

use crate::identity::Address;

/// The labels of the module calls above a block, and then its own: `db`, `aws_kms_key`, `main`.
pub(crate) type BlockLabels = Box<[Box<str>]>;

/// A `resource` or `module` block.
#[derive(Clone, Debug)]
pub(crate) struct PastedBlock {
    pub old: BlockLabels,
    pub new: BlockLabels,
    /// Whether further blocks have the same text, so that this pair may be the wrong one.
    pub is_ambiguous: bool,
}

impl PastedBlock {
    /// The labels that a resource of the old stack has in the new one. `None` if it is not in this block.
    pub(crate) fn find_new_labels<'a>(&'a self, address: &'a Address) -> Option<Vec<&'a str>> {
        let inner = strip_labels(address, &self.old)?;
        Some(self.new.iter().map(|it| &**it).chain(inner).collect())
    }

    /// Whether it declares a resource of the new stack.
    pub(crate) fn declares(&self, address: &Address) -> bool {
        strip_labels(address, &self.new).is_some()
    }
}

pub(crate) fn block_labels(address: &Address) -> Vec<&str> {
    let calls = address.module.steps().iter().map(|(name, _)| &**name);
    Vec::from_iter(calls.chain([&*address.resource_type, &*address.name]))
}

/// The labels of a resource below those of a block. `None` if it is not in that block.
fn strip_labels<'a>(address: &'a Address, outer: &[Box<str>]) -> Option<Vec<&'a str>> {
    let labels = block_labels(address);
    let (start, inner) = labels.split_at_checked(outer.len())?;
    let is_inside = start.iter().zip(outer).all(|(own, outer)| **own == **outer);
    is_inside.then(|| inner.to_vec())
}
