//! Represents a block that appears to have been cut from one stack and pasted into another, which
//! is evidence that its objects are moving.
//!
//! The pair of blocks translates addresses between the stacks: if `module "db"` is pasted as
//! `module "orders"`, then `module.db.aws_kms_key.main` becomes `module.orders.aws_kms_key.main`.

use gantrycd_identity::Address;

/// The labels of a block's enclosing module calls followed by its own, such as `db`, `aws_kms_key`,
/// `main`.
pub type BlockLabels = Box<[Box<str>]>;

/// A deleted block and a similar new block in another stack. They are either `resource` blocks of
/// the same type or `module` blocks.
#[derive(Clone, Debug)]
pub struct PastedBlock {
    pub old: BlockLabels,
    pub new: BlockLabels,
    pub similarity: BlockSimilarity,
    /// Whether other blocks match equally well, so that this pair may be wrong.
    pub is_ambiguous: bool,
}

/// How closely the source text of two blocks matches. Variants are ordered from weakest to
/// strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum BlockSimilarity {
    /// The blocks have the same labels but a different `description` or `Name` tag.
    OtherDescription,
    /// The blocks are equal, but so are many unrelated ones. This only suggests a move if a related
    /// object moves too.
    Common,
    /// The new block has an `import` block, and no state reveals the old object's ID.
    Imported,
    /// The blocks have equal settings or the same description, or they have the same labels and one
    /// stack absorbs the other.
    Likely,
    /// The blocks are equal, and either have the same labels or contain literal strings. We treat
    /// this as a paste even if the object's name evaluates differently.
    Same,
}

impl PastedBlock {
    /// Translates an address in the old stack to the new one, assuming that its instance keys stay
    /// the same. Returns `None` if the resource isn't in this block.
    pub fn find_new_address(&self, address: &Address) -> Option<Address> {
        replace_labels(address, &self.old, &self.new)
    }

    pub(super) fn find_old_address(&self, address: &Address) -> Option<Address> {
        replace_labels(address, &self.new, &self.old)
    }

    /// Whether `address` in the new stack belongs to the new block.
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
    // The module calls inside the pasted one are unchanged, so align the keys starting with the
    // innermost call.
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

/// Strips the prefix `outer` from a resource's labels. Returns `None` if the resource isn't in that
/// block.
fn strip_labels<'a>(address: &'a Address, outer: &[Box<str>]) -> Option<Vec<&'a str>> {
    let labels = block_labels(address);
    let (start, inner) = labels.split_at_checked(outer.len())?;
    let is_inside = start.iter().zip(outer).all(|(own, outer)| **own == **outer);
    is_inside.then(|| inner.to_vec())
}
