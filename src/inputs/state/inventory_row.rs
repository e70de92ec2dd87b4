//! One resource of an inventory, as it is written. It borrows its values, because a tree of JSON
//! values takes longer to build than the state takes to read.
//!
//! It has all fields of [`resource_json`](super::resource_json).

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};

use super::{RowVerdict, identity_json, no_identity_json};
use crate::identity::{Mention, MentionKind, RowTags, StateRow, TagScheme};

pub(super) struct StoredRow<'a>(pub(super) &'a StateRow, pub(super) &'a RowVerdict);

impl Serialize for StoredRow<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self(row, verdict) = self;
        let (attributes, identity) = (&row.attributes, verdict.identity.as_ref());
        let realm = identity.ok().and_then(|identity| identity.realm.as_ref());
        let looks_up = verdict.looks_up.as_ref();
        let mut map = to.serialize_map(None)?;
        map.serialize_entry("address", &AsText(&row.address))?;
        map.serialize_entry("mode", row.address.mode.as_str())?;
        map.serialize_entry("type", &*row.address.resource_type)?;
        map.serialize_entry("provider", &*row.provider)?;
        map.serialize_entry("cloud_identity_id", &identity.ok().map(|it| &*it.id))?;
        map.serialize_entry("cloud_identity_realm", &realm.map(|it| it.as_str()))?;
        map.serialize_entry("no_identity", &identity.err().map(no_identity_json))?;
        map.serialize_entry("looks_up", &looks_up.map(|it| identity_json(Some(it))))?;
        map.serialize_entry("deposed", &row.deposed)?;
        map.serialize_entry("source", &())?;
        map.serialize_entry("attributes", &list_attributes(row))?;
        map.serialize_entry("complete", &attributes.is_complete)?;
        map.serialize_entry("survives_destroy", &attributes.survives_destroy)?;
        map.serialize_entry("tainted", &row.is_tainted)?;
        map.serialize_entry("skip_destroy", &row.skip_destroy)?;
        if let Some(identity) = &attributes.terraform_identity {
            map.serialize_entry("identity", &BTreeMap::from_iter(identity.iter()))?;
        }
        if attributes.has_sensitive_name {
            map.serialize_entry("sensitive_name", &true)?;
        }
        if !attributes.mentions.is_empty() {
            map.serialize_entry(
                "mentions",
                &Vec::from_iter(attributes.mentions.iter().map(StoredMention)),
            )?;
        }
        if !attributes.further_ids.is_empty() {
            map.serialize_entry(
                "further_ids",
                &Vec::from_iter(attributes.further_ids.iter().map(AsText)),
            )?;
        }
        if let Some(properties) = &attributes.properties {
            map.serialize_entry("properties", &Vec::from_iter(properties.iter().map(AsText)))?;
        }
        map.end()
    }
}

#[derive(Serialize)]
#[serde(untagged)]
enum StoredAttribute<'a> {
    Text(&'a str),
    Tags(BTreeMap<&'a str, &'a str>),
}

fn list_attributes<'a>(row: &'a StateRow) -> BTreeMap<&'a str, StoredAttribute<'a>> {
    let (scheme, attributes) = (
        TagScheme::for_type(&row.address.resource_type),
        &row.attributes,
    );
    let tags = |tags: &'a RowTags| {
        let both = [
            (scheme.identity_key, &tags.identity),
            (scheme.realm_key, &tags.realm),
        ];
        StoredAttribute::Tags(
            both.into_iter()
                .filter_map(|(key, text)| Some((key, text.as_deref()?)))
                .collect(),
        )
    };
    let arn_and_tags = [
        ("arn", attributes.arn.as_deref().map(StoredAttribute::Text)),
        (
            scheme.all.unwrap_or(scheme.own),
            attributes.tags_all.as_deref().map(tags),
        ),
        (scheme.own, attributes.tags.as_deref().map(tags)),
    ];
    let known = arn_and_tags
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)));
    let others = attributes
        .others
        .iter()
        .map(|(name, text)| (name, StoredAttribute::Text(text)));
    let mut all = BTreeMap::new();
    // Later values win.
    all.extend(known.chain(others));
    all
}

struct StoredMention<'a>(&'a Mention);

impl Serialize for StoredMention<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut map = to.serialize_map(None)?;
        map.serialize_entry("attribute", &self.0.attribute)?;
        map.serialize_entry("hash", &AsText(&self.0.id))?;
        if self.0.kind == MentionKind::Permission {
            map.serialize_entry("permission", &true)?;
        }
        map.end()
    }
}

struct AsText<T>(T);

impl<T: Display> Serialize for AsText<T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(&self.0)
    }
}
