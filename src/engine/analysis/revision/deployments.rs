//! Checks whether a stack that looks like a moved copy of an older stack is really a different
//! deployment, in which case reusing the old state could change or destroy objects.
//!
//! ```hcl
//! # The change deletes the eu/ directory and adds us/ with the same resources.
//! provider "aws" { region = "us-east-1" }  # It was "eu-west-1".
//! ```
//!
//! This looks like a renamed directory, but the objects in the old state are in a different region.

use gantrycd_identity::CLOUDS;
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::Deployment;

use super::equal_blocks::find_deleted_block;
use crate::model::DeploymentDifference;
use crate::scopes::may_share_scope;

impl DeploymentDifference {
    /// Returns the first reason why the state of `old` may not suit `new`, or `None` if no
    /// difference was found.
    pub(super) fn find(old: &LazyStack, new: &LazyStack) -> Option<Self> {
        let before = Deployment::new(old.force());
        let after = Deployment::new(new.force());
        if before.has_other_place(&after) {
            return Some(Self::Place);
        }
        if let Some(input) = before.find_other_input(&after) {
            return Some(Self::Input(input.to_owned()));
        }
        if CLOUDS
            .iter()
            .any(|cloud| !may_share_scope(new, old, cloud.name))
        {
            return Some(Self::Login);
        }
        find_deleted_block(old, new).map(Self::MissingBlock)
    }
}
