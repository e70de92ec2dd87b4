//! Finds the reason why a stack may not fit the state of its predecessor.
//!
//! ```hcl
//! # The change deletes eu/, and adds us/ with the same resources.
//! provider "aws" { region = "us-east-1" }  # It was "eu-west-1".
//! ```
//!
//! This looks like a renamed directory, but the old state has objects in another region.

use gantrycd_identity::CLOUDS;
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::Deployment;

use super::equal_blocks::find_deleted_block;
use crate::model::DeploymentDifference;
use crate::scopes::may_share_scope;

impl DeploymentDifference {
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
