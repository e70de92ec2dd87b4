//! The registry of all checks. Each check, such as `duplicate-identity`, is a module that defines a
//! `CHECK` constant with its code, default severity, logic and quick fixes.
//!
//! The module's doc comment is the source of the check's help page in `docs/checks`. Checks in
//! `stacks` may not write free-form help, because bad cross-stack advice can destroy data. They
//! choose from a fixed set of steps instead, which Clippy enforces below.

#[expect(clippy::disallowed_methods, reason = "free-form help is harmless here")]
pub(crate) mod comments;
#[expect(clippy::disallowed_methods, reason = "free-form help is harmless here")]
pub(crate) mod inputs;
#[forbid(clippy::disallowed_methods)]
pub(super) mod stacks;
mod standalone_pages;
#[expect(clippy::disallowed_methods, reason = "free-form help is harmless here")]
pub(crate) mod tags;

pub use stacks::dependency_cycle::find_cycles;
pub use standalone_pages::{list_page_names, standalone_page};

pub use tags::malformed_realm::describe_malformed_realm;

use crate::model::{Check, Finding};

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
    inputs::unchecked_module::CHECK,
    inputs::unused_var_file::CHECK,
    inputs::analysis_limit::CHECK,
    inputs::syntax::CHECK,
    inputs::workspace_file::CHECK,
    inputs::github_settings::CHECK,
];

/// The codes of all checks, used to validate and suggest names in settings and comments.
pub const CHECK_CODES: &[&str] = &{
    let mut codes = [""; ALL.len()];
    let mut index = 0;
    while index < codes.len() {
        codes[index] = ALL[index].code;
        index += 1;
    }
    codes
};

impl Check {
    /// Looks up a check by its code, such as `duplicate-identity`.
    pub fn by_code(code: &str) -> Option<&'static Check> {
        ALL.iter().find(|check| check.code == code)
    }
}

/// Whether a finding comes from a check that compares stacks or states, which means that a
/// colleague's work can cause it.
pub fn is_cross_stack(finding: &Finding) -> bool {
    Check::by_code(finding.code).is_some_and(Check::is_cross_stack)
}
