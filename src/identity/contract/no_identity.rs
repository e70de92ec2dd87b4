//! The reasons why a resource can have no identity, meaning no ID by which to recognize its object
//! in other stacks.
//!
//! When the identity rules can't be sure, they return one of these instead of guessing. Each reason
//! has a stable name for JSON output and cached state, and a message for users.
//!
//! Some reasons concern the *realm*, an optional tag value that tells apart objects with equal IDs.

use arcstr::ArcStr;

use crate::{RealmError, TagScheme};

/// Why a resource instance has no identity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NoIdentity {
    /// There are no identity rules for the provider.
    UnsupportedProvider,
    /// The named provider is turned off in `gantrycd.hcl`.
    ProviderOff(ArcStr),
    /// The identity tag is empty or `"null"`.
    OptedOutByTag(&'static TagScheme),
    /// The block is marked with the comment `gantrycd:resource-identity: ignore=true`.
    OptedOutByComment,
    /// The ID is declared in `default_tags`, where it would apply to every resource.
    IdentityInDefaultTags(&'static TagScheme),
    /// The realm is invalid. Contains the error message.
    MalformedRealm(ArcStr),
    /// This resource type's ARN belongs to another object. Contains a description of that object.
    ForeignArn(ArcStr),
    /// The object may be in another account's Glue catalog. Contains an explanation.
    OtherCatalog(ArcStr),
    /// The instance is a data source, which reads an object without managing it.
    DataSource,
    /// The instance has no ARN in the state.
    NoArn,
    /// The ARN doesn't identify a single object in a single account. Contains the reason.
    UnanchoredArn(ArcStr),
    /// The type is identified by its Terraform identity, but the state doesn't contain one.
    NoRecordedIdentity,
    /// The Terraform identity doesn't identify a single object in a single account. Contains the
    /// reason.
    UnanchoredIdentity(ArcStr),
    /// The instance has no ID in the state.
    NoId,
    /// The state was cached by an older release that didn't store the ID for this type.
    OlderInventory,
    /// The ID doesn't identify a single object. Contains the reason.
    UnanchoredId(ArcStr),
    /// Several resources of this type can share the same ID. Contains the reason.
    ForeignId(ArcStr),
    /// The object is in a Google Cloud emulator, or in a universe other than `googleapis.com`.
    OtherUniverse,
}

impl NoIdentity {
    /// The reason's name in all output formats. These names must never change.
    pub fn name(&self) -> &'static str {
        match self {
            NoIdentity::UnsupportedProvider | NoIdentity::ProviderOff(_) => "unsupported-provider",
            NoIdentity::OptedOutByTag(_) => "opted-out-by-tag",
            NoIdentity::OptedOutByComment => "opted-out-by-comment",
            NoIdentity::IdentityInDefaultTags(_) => "identity-in-default-tags",
            NoIdentity::MalformedRealm(_) => "malformed-realm",
            NoIdentity::ForeignArn(_) => "foreign-arn",
            NoIdentity::OtherCatalog(_) => "other-catalog",
            NoIdentity::DataSource => "data-source",
            NoIdentity::NoArn => "no-arn",
            NoIdentity::UnanchoredArn(_) => "unanchored-arn",
            NoIdentity::NoRecordedIdentity => "no-recorded-identity",
            NoIdentity::UnanchoredIdentity(_) => "unanchored-identity",
            NoIdentity::NoId => "no-id",
            NoIdentity::OlderInventory => "older-inventory",
            NoIdentity::UnanchoredId(_) => "unanchored-id",
            NoIdentity::ForeignId(_) => "foreign-id",
            NoIdentity::OtherUniverse => "other-universe",
        }
    }

    /// Whether the resource's gantrycd tags rule out an identity, whatever its ID turns out to be.
    pub fn is_caused_by_tags(&self) -> bool {
        matches!(
            self,
            Self::OptedOutByTag(_) | Self::IdentityInDefaultTags(_) | Self::MalformedRealm(_)
        )
    }

    /// The extra text that some variants contain, such as an error message or a provider name.
    pub fn detail(&self) -> Option<&str> {
        match self {
            NoIdentity::MalformedRealm(detail)
            | NoIdentity::ForeignArn(detail)
            | NoIdentity::OtherCatalog(detail)
            | NoIdentity::UnanchoredArn(detail)
            | NoIdentity::UnanchoredIdentity(detail)
            | NoIdentity::UnanchoredId(detail)
            | NoIdentity::ForeignId(detail)
            | NoIdentity::ProviderOff(detail) => Some(detail),
            _ => None,
        }
    }

    /// Reconstructs a reason from its name and detail, as stored in cached state. Returns `None`
    /// for an unknown name, which may come from a newer release.
    pub fn from_name(name: &str, detail: Option<&str>, scheme: &'static TagScheme) -> Option<Self> {
        let unsupported = detail.map_or(NoIdentity::UnsupportedProvider, |provider| {
            NoIdentity::ProviderOff(provider.into())
        });
        let detail = ArcStr::from(detail.unwrap_or_default());
        let reasons = [
            unsupported,
            NoIdentity::OptedOutByTag(scheme),
            NoIdentity::OptedOutByComment,
            NoIdentity::IdentityInDefaultTags(scheme),
            NoIdentity::MalformedRealm(detail.clone()),
            NoIdentity::ForeignArn(detail.clone()),
            NoIdentity::OtherCatalog(detail.clone()),
            NoIdentity::DataSource,
            NoIdentity::NoArn,
            NoIdentity::UnanchoredArn(detail.clone()),
            NoIdentity::NoRecordedIdentity,
            NoIdentity::UnanchoredIdentity(detail.clone()),
            NoIdentity::NoId,
            NoIdentity::OlderInventory,
            NoIdentity::UnanchoredId(detail.clone()),
            NoIdentity::ForeignId(detail),
            NoIdentity::OtherUniverse,
        ];
        reasons.into_iter().find(|reason| reason.name() == name)
    }
}

impl std::fmt::Display for NoIdentity {
    /// Writes the reason as a sentence without a final period.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            NoIdentity::UnsupportedProvider => "gantrycd has no identity rules for this provider",
            NoIdentity::ProviderOff(name) => {
                return write!(f, "`gantrycd.hcl` sets `identity.{name}` to \"off\"");
            }
            NoIdentity::OptedOutByTag(TagScheme {
                noun, identity_key, ..
            }) => {
                return write!(f, "the `{identity_key}` {noun} opts this resource out");
            }
            NoIdentity::OptedOutByComment => "an ignore comment opts this resource out",
            NoIdentity::IdentityInDefaultTags(scheme) => {
                let defaults = scheme.defaults_name();
                return write!(
                    f,
                    "its ID is set in `{defaults}`, which would give every resource the same ID"
                );
            }
            NoIdentity::MalformedRealm(error) if *error == RealmError::Sensitive.to_string() => {
                return f.write_str("the realm is sensitive, so gantrycd can't read it");
            }
            NoIdentity::MalformedRealm(_) => "the realm is malformed",
            NoIdentity::ForeignArn(_) => "this resource type's ARN belongs to another object",
            NoIdentity::OtherCatalog(_) => "the object may be in another account's Glue catalog",
            NoIdentity::DataSource => "a data source only reads an object and doesn't manage it",
            NoIdentity::NoArn => "it has no ARN in the state",
            NoIdentity::UnanchoredArn(_) => "the ARN doesn't identify a single object",
            NoIdentity::NoRecordedIdentity => {
                "its entry in the state has no `identity` field. To add one, apply once with \
                 Terraform or OpenTofu 1.12 or later and a recent provider version"
            }
            NoIdentity::UnanchoredIdentity(_) => {
                "its Terraform resource identity doesn't identify a single object"
            }
            NoIdentity::NoId => "it has no ID in the state",
            NoIdentity::OlderInventory => {
                "an older version of gantrycd-ls cached this state without the ID. Run \
                 `gantrycd-ls refresh`"
            }
            NoIdentity::UnanchoredId(_) => "the ID doesn't identify a single object",
            NoIdentity::ForeignId(_) => "several resources of this type can share the same ID",
            NoIdentity::OtherUniverse => {
                "the object is outside googleapis.com, where another project can have the same name"
            }
        })?;
        match self.detail() {
            Some(detail) => write!(f, " ({detail})"),
            None => Ok(()),
        }
    }
}
