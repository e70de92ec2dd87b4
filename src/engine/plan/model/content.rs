//! Tells whether a resource block declares an object whose contents a destroy would lose.
//!
//! ```hcl
//! resource "aws_ssm_parameter" "token" {
//!   value = "change-me"
//!   lifecycle { ignore_changes = [value] }
//! }
//! ```
//!
//! Most parameters can be recreated from their block, but someone has set this one's value by hand.

use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::config::MergedBlock;

/// Whether a block's type has contents, or the block leaves its object's value to a person or
/// another program.
pub fn declares_content(block: &MergedBlock) -> bool {
    let Some((Mode::Managed, resource_type, _)) = block.base().resource() else {
        return false;
    };
    let known = ResourceType::find(resource_type);
    known.has_content()
        || (known.holds_data_if_ignored.iter()).any(|it| block.may_ignore_part_of(it))
}
