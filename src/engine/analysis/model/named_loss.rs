//! Defines [`NamedLoss`], which is what an `allow` comment has to name to accept a destructive
//! finding.
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss, breaks-reader shop/aws_s3_bucket.logs delete for audit
//! ```
//!
//! This names two losses of the same bucket: its contents, and its use by stack `audit`.

use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, REQUESTED, TAINTED};
use serde::{Deserialize, Serialize};

/// Something that a stack's next apply takes away.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NamedLoss {
    pub stack: StackId,
    /// The address of a resource, module call or output, or `backend`. Unknown instance keys are
    /// left out.
    pub address: String,
    pub action: Action,
    /// The causes, of which a comment has to name one. Never empty.
    pub causes: Vec<Box<str>>,
    /// Whether `causes` is only our best guess, so that a comment may name any cause.
    pub is_cause_assumed: bool,
    /// Whether the object's contents are lost, which the comment's codes have to acknowledge.
    pub has_content: bool,
    /// The other stacks that are broken, all of which have to be named.
    pub consumers: Vec<StackId>,
}

impl NamedLoss {
    /// Whether someone asked for the replacement with `taint` or `-replace`. Git has no record of
    /// that, so the base revision can't show that a comment was written for this very loss.
    pub fn is_requested(&self) -> bool {
        [TAINTED, REQUESTED].contains(&&*self.causes[0])
    }
}
