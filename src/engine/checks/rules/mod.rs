//! The checks: one file for each, with its help text and its tests.
//!
//! The doc comment of a file becomes its help page in `docs/checks`.

mod comments;
pub(crate) mod inputs;
pub(super) mod stacks;
pub(crate) mod tags;

pub use stacks::dependency_cycle::find_cycles;
pub use tags::declaration_does_not_reach::{UnreachedTag, unreached_tag};
pub use tags::malformed_realm::describe_malformed_realm;

use super::Check;

/// All checks, in the order of `docs/checks.md`.
pub static ALL: &[Check] = &[
    tags::malformed_realm::CHECK,
    stacks::duplicate_identity::CHECK,
    stacks::duplicate_in_stack::CHECK,
    stacks::duplicate_elsewhere::CHECK,
    stacks::same_slot::CHECK,
    stacks::exclusive_list::CHECK,
    stacks::destroys_parent::CHECK,
    stacks::breaks_reader::CHECK,
    stacks::missing_output::CHECK,
    stacks::missing_stack::CHECK,
    stacks::abandoned_state::CHECK,
    stacks::shared_state::CHECK,
    stacks::unfinished_move::CHECK,
    stacks::data_loss::CHECK,
    stacks::apply_order::CHECK,
    stacks::branch_behind::CHECK,
    stacks::unknown_scope::CHECK,
    tags::untaggable_type::CHECK,
    tags::declaration_does_not_reach::CHECK,
    tags::identity_in_default_tags::CHECK,
    tags::bare_null::CHECK,
    tags::sensitive_declaration::CHECK,
    tags::unknown_gantrycd_tag::CHECK,
    tags::ignored_tags::CHECK,
    tags::unsupported_provider::CHECK,
    comments::malformed_ignore::CHECK,
    comments::misplaced_ignore::CHECK,
    comments::unused_ignore::CHECK,
    comments::malformed_allow::CHECK,
    tags::lonely_realm::CHECK,
    tags::emulator_without_realm::CHECK,
    stacks::dependency_cycle::CHECK,
    inputs::unreadable_state::CHECK,
    inputs::unreadable_file::CHECK,
    inputs::analysis_limit::CHECK,
    inputs::syntax::CHECK,
    inputs::workspace_file::CHECK,
    inputs::github_settings::CHECK,
];
