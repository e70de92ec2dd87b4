//! Tests for the checks on gantrycd's identity and realm tags, with one module per check.

mod bare_null;
mod declaration_does_not_reach;
mod emulator_without_realm;
mod identity_in_default_tags;
mod ignored_tags;
mod lonely_realm;
mod malformed_realm;
mod sensitive_declaration;
mod unknown_gantrycd_tag;
mod unsupported_provider;
mod untaggable_type;
