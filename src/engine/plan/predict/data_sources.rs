//! Predicts which object a data source will read before the result is in the state.
//!
//! ```hcl
//! data "aws_iam_policy" "deploy" { arn = "arn:aws:iam::111122223333:policy/deploy" }
//! ```
//!
//! The ARN shows that this stack depends on whichever stack manages the policy.
//!
//! An identity consists of an ID and a realm, which comes from the object's tags. The state would
//! contain both, but the configuration only provides the ID, so we only predict the identity if the
//! realm is certain.

use std::sync::Arc;

use gantrycd_identity::{
    Address, IdSource, Identity, IdentityRegistry, ProviderRules, Realm, RowAttributes, RowTags,
    StateRow,
};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::ValueData;

use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::{ResolvedTagValue, ResourceConfig};

/// Returns the name of the argument, such as `arn`, that a data source uses to look up an object by
/// ID.
pub(crate) fn lookup_argument(resource: &MergedBlock) -> Option<&'static str> {
    let (_, data_type, _) = resource.base().resource()?;
    ProviderRules::for_type(data_type)
        .behavior
        .lookup_argument()
}

/// Evaluates the data source's [`lookup_argument`]. Returns `None` unless it is a known,
/// non-sensitive string.
pub(crate) fn configured_id(evaluation: &Evaluation, instance: &BlockInstance) -> Option<Arc<str>> {
    let value = evaluation.argument(instance, lookup_argument(instance.block)?);
    match value.data {
        // The state reader redacts sensitive values, so they wouldn't yield an identity after the
        // apply either.
        ValueData::Text(text) if !value.is_sensitive() => Some(text),
        _ => None,
    }
}

/// Predicts the identity of the object that a data source will find under `id`, or returns `None`
/// if that is uncertain. `data_source_records_tags` says whether the data source is known to store
/// the object's tags.
///
/// IDs can repeat, for example across emulators, so the realm must be known too. A provider
/// configuration connects to one environment and its `default_tags` apply to the objects there, so
/// we assume that the data source reads from the realm in its own provider's `default_tags`. If the
/// owning stack manages the ID in that realm, the two match. Otherwise, the dependency can't be
/// established until the first apply.
pub(crate) fn planned_identity(
    registry: &IdentityRegistry,
    address: &Address,
    configured: &ResourceConfig,
    (id, data_source_records_tags): (&str, bool),
) -> Option<Identity> {
    let own = &configured.own_tags;
    let default = &configured.provider.default_tags;
    // An identity tag means an opt-out, an invalid identity or a declared ID.
    if !own.identity.is_absent() || !default.identity.is_absent() {
        return None;
    }
    // A data source's tags act as a filter, so the object it finds must have them.
    let realm = match &configured.realm_tag().value {
        ResolvedTagValue::Absent => None,
        ResolvedTagValue::Text(text, _) => Some(Realm::parse(text).ok()?),
        ResolvedTagValue::Sensitive | ResolvedTagValue::Unknown(_) => return None,
    };
    if realm.is_some()
        && (!data_source_records_tags
            || configured.provider.ignored_tags.may_ignore_gantrycd_tags())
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
