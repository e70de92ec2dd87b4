//! Tests for the `identity` crate: the rules that identify a resource's cloud object, and the
//! provider tables behind them.

mod address;
mod aws;
mod azurerm;
mod comment;
mod declaration;
mod deletion;
mod endpoint;
mod google;
mod id_form;
mod import;
mod mention;
mod naming;
mod overlap;
mod partial_id;
mod provider;
mod provider_file;
mod realm;
mod replacement;
mod resource_type;
mod rule;
mod search;
mod stores_page;
mod tables;
mod value_rules;

use gantrycd_identity::{IdentityRegistry, NoIdentity, TagScheme};

#[test]
fn each_provider_source_address_has_only_one_set_of_identity_rules() {
    let mut sources = IdentityRegistry::sources();
    sources.sort_unstable();
    // Strictly increasing order means that there are no duplicates.
    assert!(sources.is_sorted_by(|a, b| a < b), "{sources:?}");
}

/// `NoIdentity` says why a resource has no identity. It is stored as a name and a detail string.
/// The `TagScheme`, which holds a provider's spelling of the gantrycd tags, isn't stored, and is
/// supplied again when the reason is read.
#[test]
fn reason_why_a_resource_has_no_identity_survives_serialization() {
    let scheme = TagScheme::for_provider("google");
    for reason in [
        NoIdentity::UnsupportedProvider,
        NoIdentity::OptedOutByTag(scheme),
        NoIdentity::OptedOutByComment,
        NoIdentity::IdentityInDefaultTags(scheme),
        NoIdentity::MalformedRealm("a".into()),
        NoIdentity::ForeignArn("b".into()),
        NoIdentity::OtherCatalog("c".into()),
        NoIdentity::DataSource,
        NoIdentity::NoArn,
        NoIdentity::UnanchoredArn("d".into()),
        NoIdentity::ProviderOff("e".into()),
        NoIdentity::NoRecordedIdentity,
        NoIdentity::UnanchoredIdentity("f".into()),
        NoIdentity::NoId,
        NoIdentity::OlderInventory,
        NoIdentity::UnanchoredId("g".into()),
        NoIdentity::ForeignId("h".into()),
        NoIdentity::OtherUniverse,
    ] {
        let again = NoIdentity::from_name(reason.name(), reason.detail(), scheme);
        assert_eq!(again, Some(reason));
    }
    // A name that only a later release knows is rejected.
    assert_eq!(
        NoIdentity::from_name("of-a-later-version", None, scheme),
        None
    );
}
