//! Traces a planned change back to the place in the configuration that causes it, so that a finding
//! can be shown where the user has to act.
//!
//! ```hcl
//! # prod.tfvars: the value changes from "prod" to "live".
//! env = "live"
//!
//! # main.tf
//! resource "aws_s3_bucket" "logs" { bucket = "${var.env}-logs" }
//! ```
//!
//! The next apply replaces the bucket even though its block hasn't changed. The finding belongs on
//! `env` in `prod.tfvars`, because restoring `prod` there would keep the bucket.
//!
//! Causes are located by comparing the configuration with the state, not by tracking keystrokes, so
//! a freshly started language server and a pull request check agree. The base revision only helps
//! to choose among the candidates. The deciding value is found by reevaluating the stack with other
//! values, so conditions and functions need no special handling.

mod argument_digests;
mod block_sources;
mod change_sources;
mod choices;
mod deferred_reads;
mod edit_effects;
mod edit_reach;
mod environment_label;
mod literals;
mod losses;
mod output_sources;
mod root_causes;
mod setting_edits;
mod source_locator;
mod stack_edits;
mod stack_version;
mod store_reach;
mod suspects;

pub use argument_digests::InputEdits;
pub use block_sources::find_change_sources;
pub use change_sources::{changes_object, locate_replacing_argument};
pub use choices::{NamedValues, OTHER_VALUE, list_choices};
pub use edit_effects::CollisionRisk;
pub use environment_label::{EnvironmentLabel, Input};
pub use losses::{
    Defaults, EditedValue, Loss, LossCause, LossDoubt, MissingMove, has_recorded_name, list_losses,
    may_be_kept, may_have_content,
};
pub use output_sources::{find_lost_keys, find_output_sources, find_root_cause_of_output};
pub use root_causes::find_root_cause;
pub use setting_edits::list_edited_settings;
pub use source_locator::{ChangeSource, Likelihood};
pub use stack_edits::{CallEdit, OlderStack, OutputEdit, ResourceEdit, StackEdits};
pub use store_reach::{has_stores, list_store_variables, may_call_store};
