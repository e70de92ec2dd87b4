//! Which text causes the change of a resource, and which edit would undo it?
//!
//! ```hcl
//! # prod.tfvars: it was "prod".
//! env = "live"
//!
//! # main.tf
//! resource "aws_s3_bucket" "logs" { bucket = "${var.env}-logs" }
//! ```
//!
//! The next apply replaces the bucket, although its block is as before. The finding belongs at
//! `env` in `prod.tfvars`, and the text `prod` there would keep the bucket.
//!
//! The state locates the cause, and not the order of key presses, so a new server and a pull
//! request agree. An older revision only chooses among the texts that fit. The deciding value is
//! found by evaluating the stack with other ones, so no condition or function needs a rule.

mod argument_digests;
mod block_sources;
mod change_sources;
mod edit_effects;
mod edit_reach;
mod literals;
mod output_sources;
mod root_causes;
mod source_locator;
mod stack_edits;
mod stack_version;
mod suspects;

pub use argument_digests::InputEdits;
pub use block_sources::find_change_sources;
pub use change_sources::{changes_object, locate_replacing_argument};
pub use edit_effects::CollisionRisk;
pub use output_sources::{find_lost_keys, find_output_sources, find_root_cause_of_output};
pub use root_causes::find_root_cause;
pub use source_locator::{ChangeSource, Likelihood};
pub use stack_edits::{OlderStack, OutputEdit, ResourceEdit, StackEdits};
