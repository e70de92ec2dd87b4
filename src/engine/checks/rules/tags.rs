//! Checks for the two tags that control a resource's identity, which is how we recognize that two
//! resources manage the same cloud object. `gantrycd:resource-identity` assigns a custom ID or opts
//! the resource out, and `gantrycd:resource-identity-realm` distinguishes objects that have the
//! same ID, such as those in separate emulators.

pub(crate) mod bare_null;
pub(crate) mod declaration_does_not_reach;
pub(crate) mod emulator_without_realm;
pub(crate) mod identity_in_default_tags;
pub(crate) mod ignored_tags;
pub(crate) mod lonely_realm;
pub(crate) mod malformed_realm;
pub(crate) mod sensitive_declaration;
mod tag_keys;
pub(crate) mod unknown_gantrycd_tag;
pub(crate) mod unsupported_provider;
pub(crate) mod untaggable_type;
