//! Serializes one resource instance for an inventory (a cached state file).
//!
//! An entry has all the fields of [`resource_json`](super::resource_json), plus the attributes and
//! hashes that let the analysis run without the real state. Later releases must be able to read
//! this format, which is documented in `docs/contributing/formats.md`.

use std::collections::BTreeMap;
use std::ops::Not;

use gantrycd_identity::mention::OwnName;
use gantrycd_identity::{Mention, MentionKind, RowTags, StateRow, TagScheme};
use serde::{Serialize, Serializer};
use serde_json::Value;

use super::{RowVerdict, identity_json, no_identity_json};

pub(super) struct StoredRow<'a> {
    /// The instance's address, formatted as a string.
    pub address: String,
    pub row: &'a StateRow,
    pub verdict: &'a RowVerdict,
}

impl Serialize for StoredRow<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        JsonRow::new(self).serialize(serializer)
    }
}

#[derive(Serialize)]
struct JsonRow<'a> {
    address: &'a str,
    mode: &'a str,
    r#type: &'a str,
    provider: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    provider_block: Option<&'a str>,
    cloud_identity_id: Option<&'a str>,
    cloud_identity_realm: Option<&'a str>,
    no_identity: Option<Value>,
    looks_up: Option<Value>,
    deposed: Option<&'a str>,
    /// Always null, because state has no source locations.
    source: (),
    attributes: BTreeMap<&'a str, Value>,
    complete: bool,
    survives_destroy: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    holds_no_data: bool,
    tainted: bool,
    skip_destroy: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    identity: Option<BTreeMap<&'a str, &'a str>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    import_values: BTreeMap<&'a str, &'a str>,
    #[serde(skip_serializing_if = "Not::not")]
    sensitive_name: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    mentions: Vec<JsonMention<'a>>,
    /// Kept separate from `mentions`, where older releases would mistake a name for an ID.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    mentioned_names: Vec<JsonMention<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    own_names: Vec<JsonName<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    further_ids: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    properties: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    arguments: Option<String>,
}

impl<'a> JsonRow<'a> {
    fn new(
        StoredRow {
            address,
            row,
            verdict,
        }: &'a StoredRow,
    ) -> Self {
        let attributes = &row.attributes;
        let identity = verdict.identity.as_ref().ok();
        let realm = identity.and_then(|identity| identity.realm.as_ref());
        let terraform_identity = attributes.terraform_identity.as_ref();
        let ids = attributes.mentions.iter().filter(|it| it.is_id());
        let names = attributes.mentions.iter().filter(|it| !it.is_id());
        Self {
            address,
            mode: row.address.mode.as_str(),
            r#type: &row.address.resource_type,
            provider: &row.provider,
            provider_block: row.provider_block.as_deref(),
            cloud_identity_id: identity.map(|identity| identity.id.as_str()),
            cloud_identity_realm: realm.map(|realm| realm.as_str()),
            no_identity: verdict.identity.as_ref().err().map(no_identity_json),
            looks_up: verdict.looks_up.as_ref().map(|it| identity_json(Some(it))),
            deposed: row.deposed.as_deref(),
            source: (),
            attributes: list_attributes(row),
            complete: attributes.is_complete,
            survives_destroy: attributes.survives_destroy,
            holds_no_data: attributes.holds_no_data,
            tainted: row.is_tainted,
            skip_destroy: row.skip_destroy,
            identity: terraform_identity.map(|identity| identity.iter().collect()),
            import_values: attributes.import_values.iter().collect(),
            sensitive_name: attributes.has_sensitive_name,
            mentions: ids.map(JsonMention::new).collect(),
            mentioned_names: names.map(JsonMention::new).collect(),
            own_names: attributes.names.iter().map(JsonName::new).collect(),
            further_ids: to_texts(&attributes.further_ids),
            properties: attributes.properties.as_deref().map(to_texts),
            arguments: attributes.arguments.as_ref().map(|it| it.to_text()),
        }
    }
}

fn to_texts(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

/// Collects the attributes to store for a resource instance. If a name occurs twice, the first
/// value wins.
fn list_attributes(row: &StateRow) -> BTreeMap<&str, Value> {
    let scheme = TagScheme::for_type(&row.address.resource_type);
    let attributes = &row.attributes;
    let mut all = BTreeMap::new();
    for (name, text) in attributes.others.iter() {
        all.entry(name).or_insert(text.into());
    }
    let maps = [
        (scheme.own, &attributes.tags),
        (scheme.all.unwrap_or(scheme.own), &attributes.tags_all),
    ];
    for (name, tags) in maps {
        if let Some(tags) = tags {
            all.entry(name).or_insert(tags_json(scheme, tags));
        }
    }
    if let Some(arn) = attributes.arn.as_deref() {
        all.entry("arn").or_insert(arn.into());
    }
    all
}

fn tags_json(scheme: &TagScheme, tags: &RowTags) -> Value {
    let both = scheme.keys().into_iter().zip([&tags.identity, &tags.realm]);
    both.filter_map(|(key, text)| Some((key, text.as_deref()?)))
        .collect()
}

#[derive(Serialize)]
struct JsonMention<'a> {
    attribute: &'a str,
    hash: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    points_to: Option<String>,
    #[serde(skip_serializing_if = "Not::not")]
    binding: bool,
    #[serde(skip_serializing_if = "Not::not")]
    permission: bool,
}

impl<'a> JsonMention<'a> {
    fn new(mention: &'a Mention) -> Self {
        Self {
            attribute: &mention.attribute,
            hash: mention.id.to_string(),
            points_to: mention
                .target_types
                .map(|target_types| target_types.to_string()),
            binding: mention.kind == MentionKind::Binding,
            permission: mention.kind == MentionKind::Permission,
        }
    }
}

#[derive(Serialize)]
struct JsonName<'a> {
    attribute: &'a str,
    hash: String,
    form: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    parent: Option<String>,
}

impl<'a> JsonName<'a> {
    fn new(name: &'a OwnName) -> Self {
        Self {
            attribute: &name.path,
            hash: name.id.to_string(),
            form: name.form.as_str(),
            parent: name.parent.map(|parent| parent.to_string()),
        }
    }
}
