//! Finds out which object a data source will read, before its first apply.
//!
//! ```hcl
//! data "aws_iam_policy" "deploy" { arn = "arn:aws:iam::111122223333:policy/deploy" }
//! ```
//!
//! The ARN shows that this stack depends on the stack that manages the policy.
//!
//! A recorded row contains the id and the tags of the object. Without a row, only the configured id
//! is known, and the tags of the object are not. So the identity is predicted only if its realm is
//! certain.

use std::sync::Arc;

use gantrycd_identity::{
    Address, IdSource, Identity, IdentityRegistry, ProviderRules, Realm, RowAttributes, RowTags,
    StateRow,
};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::ValueData;

use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::{ResolvedTagValue, ResourceConfig};

/// The name of the argument by which a data source finds an object by its id.
pub(crate) fn lookup_argument(resource: &MergedBlock) -> Option<&'static str> {
    let (_, data_type, _) = resource.base().resource()?;
    ProviderRules::for_type(data_type)
        .behavior
        .lookup_argument()
}

/// The known value of the [`lookup_argument`].
pub(crate) fn configured_id(evaluation: &Evaluation, instance: &BlockInstance) -> Option<Arc<str>> {
    let value = evaluation.argument(instance, lookup_argument(instance.block)?);
    match value.data {
        // The state reader hides a sensitive value, so it gives no identity.
        ValueData::Text(text) if !value.is_sensitive() => Some(text),
        _ => None,
    }
}

/// The identity that a data source will read from `id`. `None` if it is uncertain. `shows_tags`
/// says whether the data source certainly records the tags of the object.
///
/// Ids can repeat, for example in emulators, so the object's realm must be known, too. A provider
/// configuration reaches one environment, and its `default_tags` apply to the objects there.
/// Therefore the data source reads from the realm in its own provider's `default_tags`. If the
/// owner claims the id in that realm, both are the same object. Otherwise the first apply decides.
pub(crate) fn planned_identity(
    registry: &IdentityRegistry,
    address: &Address,
    configured: &ResourceConfig,
    (id, shows_tags): (&str, bool),
) -> Option<Identity> {
    let own = &configured.own_tags;
    let default = &configured.provider.default_tags;
    // An opt-out, an invalid identity, or a declared id.
    if !own.identity.is_absent() || !default.identity.is_absent() {
        return None;
    }
    // The tags of a data source are a filter, so the object that it finds has them.
    let realm = match &configured.realm_tag().value {
        ResolvedTagValue::Absent => None,
        ResolvedTagValue::Text(text, _) => Some(Realm::parse(text).ok()?),
        ResolvedTagValue::Sensitive | ResolvedTagValue::Unknown(_) => return None,
    };
    if realm.is_some()
        && (!shows_tags || configured.provider.ignored_tags.may_ignore_gantrycd_tags())
    {
        return None;
    }
    let tags = realm.map(|parsed| RowTags {
        identity: None,
        realm: Some(parsed.as_str().into()),
    });
    let source = IdSource::for_type(&address.resource_type, address.mode);
    let argument = ProviderRules::for_type(&address.resource_type)
        .behavior
        .lookup_argument();
    let attributes = RowAttributes {
        tags: tags.map(Into::into),
        ..RowAttributes::with_id(
            source,
            |name| (Some(name) == argument).then(|| id.into()),
            None,
        )
    };
    let provider = configured.provider.source.as_deref()?.into();
    let row = StateRow::new(address.clone(), provider, attributes);
    registry.look_up(&row, false).ok()
}
