//! gantrycd's identity contract, which defines when two resources manage the same cloud object.
//!
//! A resource is normally identified by the ID that its provider records in the state, such as an
//! ARN. Users can override the ID with a tag, or add a *realm* to distinguish objects that share an
//! ID. They can also opt out of having an identity, for example with a comment:
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   tags = {
//!     "gantrycd:resource-identity"       = "shop-logs" # used instead of the ARN
//!     "gantrycd:resource-identity-realm" = "emulator"  # tells apart objects with equal IDs
//!   }
//! }
//!
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "shared" {}
//! ```
//!
//! Start with `RULES` in `aws`, which lists the rules in the order they are tried for each
//! [row](crate::StateRow). `azurerm` and `google` have similar lists. This module contains the
//! parts that all providers share:
//!
//! - `shared_rules` implements the rules for the tags, and `tag_scheme` describes how each provider
//!   spells them.
//! - `declaration` reads the tags, `realm` validates a realm, and `comment` parses the ignore
//!   comment.
//! - `id_source` says where in the state a resource's ID is stored.
//! - `registry` selects the rules for a resource, and `rule` runs them until one reaches a
//!   decision.
//! - `no_identity` lists the reasons why a resource may have no identity.

pub mod comment;
pub(crate) mod declaration;
pub(crate) mod id_source;
pub(crate) mod no_identity;
pub(crate) mod realm;
pub(crate) mod registry;
pub(crate) mod rule;
pub(crate) mod shared_rules;
pub(crate) mod tag_scheme;

use arcstr::ArcStr;

use realm::Realm;

/// Identifies a cloud object. Two resource instances manage the same object if their ID, realm and
/// resource type are all equal. An identity with a realm never matches one without.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Identity {
    /// The ID that the provider recorded or the user declared.
    pub id: ArcStr,
    /// The realm that the user declared, if any.
    pub realm: Option<Realm>,
    /// Where the ID came from.
    pub origin: IdOrigin,
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.id)?;
        match &self.realm {
            Some(realm) => write!(f, " in realm {realm}"),
            None => Ok(()),
        }
    }
}

/// Where an identity's ID came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdOrigin {
    /// The user declared the ID in the `gantrycd:resource-identity` tag.
    Declared,
    /// The ID was read from the resource's [`IdSource`](crate::IdSource) in the state, such as its
    /// `arn`.
    Discovered,
    /// The ID was taken as is from cached state, which doesn't record its original source.
    Inventory,
}
