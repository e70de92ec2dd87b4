//! Explains why a fix can't add a `removed` block to keep an object from being destroyed, and what
//! the user can do instead.
//!
//! For example, suppose the user drops the first name from the list behind a `count`. The second
//! bucket then becomes `aws_s3_bucket.logs[0]`, so the first bucket's address is still declared and
//! a `removed` block can't refer to it.

use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::project::StackId;

use crate::model::steps::Recipe;

/// Why a stack can't forget an object, that is, drop it from the state without destroying it. Each
/// message refers to a single resource.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub(super) enum ForgetObstacle {
    #[error(
        "{0} requires a Terraform or OpenTofu version that doesn't support these `removed` \
         blocks. Allow Terraform 1.7 or OpenTofu 1.10"
    )]
    OldTool(StackId),
    /// Another `count` instance takes over the index. A `moved` block doesn't help, because
    /// Terraform rejects a move from an instance that is still declared.
    #[error(
        "another `count` instance takes over its index in {0}, and a `moved` block can't free an \
         index. Convert that block to `for_each`, and write a `moved` block for each instance \
         that stays"
    )]
    ShiftedPosition(StackId),
    #[error(
        "{0} still declares its address, so a `removed` block can't refer to it. See {recipe}",
        recipe = Recipe::MoveByHand
    )]
    StillDeclared(StackId),
    #[error(
        "its block is still in {0}, so a `removed` block can't refer to it. See {recipe}",
        recipe = Recipe::MoveByHand
    )]
    BlockInUse(StackId),
    #[error(
        "{0} has a new module call that isn't downloaded, which may be the old call under a new \
         name"
    )]
    UnreadCall(StackId),
    /// The fix can't edit a file. Holds the path and a description of the edit to make by hand.
    #[error(
        "the fix can't edit `{0}`, because it is generated, ignored by Git, symlinked, downloaded \
         or JSON; {1} yourself"
    )]
    ForeignFile(Box<str>, &'static str),
}

impl ForgetObstacle {
    /// Returns the obstacle for an address that the stack still declares, but for a different
    /// object.
    pub(super) fn for_declared(stack: StackId, address: &Address) -> Self {
        let calls = address.module.steps().iter().map(|(_, key)| key);
        let mut keys = calls.chain([&address.key]);
        if keys.any(|key| matches!(key, Some(InstanceKey::Index(_)))) {
            Self::ShiftedPosition(stack)
        } else {
            Self::StillDeclared(stack)
        }
    }
}
