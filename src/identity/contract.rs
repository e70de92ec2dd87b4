//! gantrycd's identity contract: when are two resources one cloud object?
//!
//! A resource usually has the id that its provider records, such as its ARN. Operators steer that
//! with two tags and one comment:
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   tags = {
//!     "gantrycd:resource-identity"       = "shop-logs" # replaces the ARN
//!     "gantrycd:resource-identity-realm" = "emulator"  # separates equal ids
//!   }
//! }
//!
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "shared" {}
//! ```
//!
//! Start with `RULES` in `aws`: it lists the named rules in their order. `azurerm` and `google`
//! have such a list too. This folder has the parts that all providers share:
//!
//! - `shared_rules` has the rules for the tags, and `tag_scheme` their spelling in each provider.
//! - `declaration` reads the tags, `realm` checks a realm, and `comment` reads the ignore comment.
//! - `id_source` names the part of a state that has the id.
//! - `registry` finds the rules of a resource, and `rule` runs them. The first that decides counts.
//! - `no_identity` lists the reasons for a refusal.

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

/// Identifies a cloud object. Two managed rows are the same object if id, realm and resource type
/// are equal. A realm never equals a missing realm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Identity {
    /// The id that the provider recorded, or that the user declared.
    pub id: ArcStr,
    /// The realm that the user declared.
    pub realm: Option<Realm>,
    /// The source of the id.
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

/// The source of an identity's id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdOrigin {
    /// The tag `gantrycd:resource-identity`.
    Declared,
    /// The [`IdSource`](crate::IdSource) of the row, such as its `arn`.
    Discovered,
    /// An inventory. It does not have the original source.
    Inventory,
}
