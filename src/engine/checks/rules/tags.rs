//! Checks of the tags that steer identities: `gantrycd:resource-identity` gives an object an id,
//! and `gantrycd:resource-identity-realm` keeps equal ids apart.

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
