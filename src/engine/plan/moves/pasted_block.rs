//! A block that one change deletes from one stack, and a like one that it adds to another.
//!
//! The pair translates addresses: if `module "db"` is pasted as `module "orders"`, then
//! `module.db.aws_kms_key.main` becomes `module.orders.aws_kms_key.main`.

use gantrycd_identity::Address;

/// The labels of the module calls above a block, and then its own: `db`, `aws_kms_key`, `main`.
pub type BlockLabels = Box<[Box<str>]>;

/// Two `resource` blocks of one type, or two `module` blocks.
#[derive(Clone, Debug)]
pub struct PastedBlock {
    pub old: BlockLabels,
    pub new: BlockLabels,
    pub similarity: BlockSimilarity,
    /// Whether further blocks fit as well, so that this pair may be the wrong one.
    pub is_ambiguous: bool,
}

/// The relation between the texts of two blocks. The weakest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum BlockSimilarity {
    /// They have the same labels, but another description or name tag.
    OtherDescription,
    /// They are equal, but so are many unrelated blocks. That counts only beside another moved
    /// object.
    Common,
    /// The new one has an `import` block, and no state shows the id of the old object.
    Imported,
    /// They are equal, or have one description, or have the same labels and one stack absorbs the other.
    Likely,
    /// They are equal, and have the same labels or a text of their own. Even another name is a
    /// paste.
    Same,
}

impl PastedBlock {
    /// The address that a resource of the old stack has in the new one, if its keys stay. `None` if
    /// it is not in this block.
    pub fn find_new_address(&self, address: &Address) -> Option<Address> {
        replace_labels(address, &self.old, &self.new)
    }

    pub(super) fn find_old_address(&self, address: &Address) -> Option<Address> {
        replace_labels(address, &self.new, &self.old)
    }

    /// Whether the new block declares a resource of the new stack.
    pub(super) fn declares(&self, address: &Address) -> bool {
        strip_labels(address, &self.new).is_some()
    }
}

fn replace_labels(address: &Address, from: &[Box<str>], to: &[Box<str>]) -> Option<Address> {
    let inner = strip_labels(address, from)?;
    let labels: Vec<_> = to.iter().map(|it| &**it).chain(inner).collect();
    let [calls @ .., _, name] = &labels[..] else {
        return None;
    };
    // The calls below the pasted one are the same, so the keys line up from the inside.
    let mut keys = address
        .module
        .steps()
        .iter()
        .rev()
        .map(|(_, key)| key.clone());
    let steps = calls
        .iter()
        .rev()
        .map(|call| ((*call).into(), keys.next().flatten()));
    Some(Address {
        module: steps
            .into_iter()
            .collect::<Vec<_>>()
            .into_iter()
            .rev()
            .collect(),
        name: (*name).into(),
        ..address.clone()
    })
}

pub(crate) fn block_labels(address: &Address) -> Vec<&str> {
    let calls = address.module.steps().iter().map(|(name, _)| &**name);
    calls
        .chain([&*address.resource_type, &*address.name])
        .collect()
}

/// The labels of a resource below those of a block. `None` if it is not in that block.
fn strip_labels<'a>(address: &'a Address, outer: &[Box<str>]) -> Option<Vec<&'a str>> {
    let labels = block_labels(address);
    let (start, inner) = labels.split_at_checked(outer.len())?;
    let is_inside = start.iter().zip(outer).all(|(own, outer)| **own == **outer);
    is_inside.then(|| inner.to_vec())
}
