//! The checks: one file for each, with its help text and its tests.
//!
//! The doc comment of a file becomes its help page in `docs/checks`.

mod analysis_limit;
mod bare_null;
mod breaks_reader;
mod declaration_does_not_reach;
mod dependency_cycle;
mod destroys_parent;
mod duplicate;
mod duplicate_elsewhere;
mod duplicate_identity;
mod duplicate_in_stack;
pub(super) mod emulator_without_realm;
mod exclusive_list;
mod github_settings;
mod harm_wording;
mod identity_in_default_tags;
mod ignored_tags;
mod lonely_realm;
mod malformed_allow;
mod malformed_ignore;
mod malformed_realm;
mod misplaced_ignore;
mod missing_output;
mod overlap;
pub(super) mod same_slot;
mod sensitive_declaration;
mod shared_state;
pub(super) mod syntax;
mod tag_keys;
mod unknown_gantrycd_tag;
mod unreadable_file;
mod unreadable_state;
mod unsupported_provider;
mod untaggable_type;
mod unused_ignore;
mod workspace_file;

pub use declaration_does_not_reach::{UnreachedTag, unreached_tag};
pub use dependency_cycle::find_cycles;

use super::Check;

/// All checks, in the order of `docs/checks.md`.
pub const ALL: &[Check] = &[
    malformed_realm::CHECK,
    duplicate_identity::CHECK,
    duplicate_in_stack::CHECK,
    duplicate_elsewhere::CHECK,
    same_slot::CHECK,
    exclusive_list::CHECK,
    destroys_parent::CHECK,
    breaks_reader::CHECK,
    missing_output::CHECK,
    shared_state::CHECK,
    untaggable_type::CHECK,
    declaration_does_not_reach::CHECK,
    identity_in_default_tags::CHECK,
    bare_null::CHECK,
    sensitive_declaration::CHECK,
    unknown_gantrycd_tag::CHECK,
    ignored_tags::CHECK,
    unsupported_provider::CHECK,
    malformed_ignore::CHECK,
    misplaced_ignore::CHECK,
    unused_ignore::CHECK,
    malformed_allow::CHECK,
    lonely_realm::CHECK,
    emulator_without_realm::CHECK,
    dependency_cycle::CHECK,
    unreadable_state::CHECK,
    unreadable_file::CHECK,
    analysis_limit::CHECK,
    syntax::CHECK,
    workspace_file::CHECK,
    github_settings::CHECK,
];
