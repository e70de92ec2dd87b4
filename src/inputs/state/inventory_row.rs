//! One resource of an inventory, as it is written. It has all fields of
//! [`resource_json`](super::resource_json).
//!
//! Keys and constants are half of its text. They are copied, because `serde_json` would search each
//! of them for characters to escape.

use std::collections::BTreeMap;
use std::io::{self, Write as _};

use gantrycd_identity::mention::OwnName;
use gantrycd_identity::overlap::{OverlapType, PROVIDER_ATTRIBUTE};
use gantrycd_identity::{Mention, MentionKind, NoIdentity, RowTags, StateRow, TagScheme};
use serde::Serialize;
use smallvec::SmallVec;

use super::{RowVerdict, identity_json};

pub(super) struct StoredRow<'a> {
    /// The text of the row's address.
    pub address: String,
    pub row: &'a StateRow,
    pub verdict: &'a RowVerdict,
}

impl StoredRow<'_> {
    pub(super) fn is_ignored_by_comment(&self) -> bool {
        matches!(self.verdict.identity, Err(NoIdentity::OptedOutByComment))
    }

    /// Whether the reader of the inventory certainly gets this row again.
    pub(super) fn is_read_unchanged(&self) -> bool {
        let StateRow {
            address,
            attributes,
            ..
        } = self.row;
        let resource_type = &address.resource_type;
        // The inventory omits a null `tags_all`. For some types, the reader then ignores `tags`.
        let loses_tags = attributes.tags.is_some()
            && attributes.tags_all.is_none()
            && TagScheme::for_type(resource_type).own_needs_all;
        let loses_provider = attributes.others.get(PROVIDER_ATTRIBUTE).is_some()
            && !OverlapType::find(resource_type).is_some_and(|it| it.needs_provider(address.mode));
        address.is_plain() && !loses_tags && !loses_provider
    }

    pub(super) fn write(&self, to: &mut Vec<u8>) -> io::Result<()> {
        let (row, attributes) = (self.row, &self.row.attributes);
        write_text(to, r#"{"address":"#, &self.address)?;
        write_text(to, r#","mode":"#, row.address.mode.as_str())?;
        write_text(to, r#","type":"#, &row.address.resource_type)?;
        write_text(to, r#","provider":"#, &row.provider)?;
        if let Some(block) = &row.provider_block {
            write_text(to, r#","provider_block":"#, block)?;
        }
        write_verdict(to, self.verdict)?;
        write_value(to, r#","deposed":"#, &row.deposed)?;
        write_items(
            to,
            [r#","source":null,"attributes":{"#, "}"],
            &list_attributes(row),
            write_attribute,
        )?;
        write_value(to, r#","complete":"#, attributes.is_complete)?;
        write_value(to, r#","survives_destroy":"#, attributes.survives_destroy)?;
        write_value(to, r#","tainted":"#, row.is_tainted)?;
        write_value(to, r#","skip_destroy":"#, row.skip_destroy)?;
        if let Some(identity) = &attributes.terraform_identity {
            write_value(to, r#","identity":"#, BTreeMap::from_iter(identity.iter()))?;
        }
        if !attributes.import_values.is_empty() {
            let values = BTreeMap::from_iter(attributes.import_values.iter());
            write_value(to, r#","import_values":"#, values)?;
        }
        if attributes.has_sensitive_name {
            to.write_all(br#","sensitive_name":true"#)?;
        }
        // Older releases would take a name in `mentions` for an id.
        for (start, are_ids) in [
            (r#","mentions":["#, true),
            (r#","mentioned_names":["#, false),
        ] {
            let mentions = attributes.mentions.iter();
            let mut mentions = mentions.filter(|it| it.is_id() == are_ids).peekable();
            if mentions.peek().is_some() {
                write_items(to, [start, "]"], mentions, write_mention)?;
            }
        }
        if !attributes.names.is_empty() {
            write_items(
                to,
                [r#","own_names":["#, "]"],
                &attributes.names,
                write_name,
            )?;
        }
        if !attributes.further_ids.is_empty() {
            let ends = [r#","further_ids":["#, "]"];
            write_items(to, ends, &attributes.further_ids, |to, id| {
                write!(to, "\"{id}\"")
            })?;
        }
        if let Some(properties) = attributes.properties.as_deref() {
            let ends = [r#","properties":["#, "]"];
            write_items(to, ends, properties, |to, property| {
                write!(to, "\"{property}\"")
            })?;
        }
        if let Some(arguments) = &attributes.arguments {
            write_text(to, r#","arguments":"#, &arguments.to_text())?;
        }
        to.write_all(b"}")
    }
}

fn write_verdict(to: &mut Vec<u8>, verdict: &RowVerdict) -> io::Result<()> {
    match &verdict.identity {
        Ok(identity) => {
            let realm = identity.realm.as_ref().map(|realm| realm.as_str());
            write_text(to, r#","cloud_identity_id":"#, &identity.id)?;
            write_value(to, r#","cloud_identity_realm":"#, realm)?;
            to.write_all(br#","no_identity":null"#)?;
        }
        Err(reason) => {
            to.write_all(br#","cloud_identity_id":null,"cloud_identity_realm":null"#)?;
            write_value(to, r#","no_identity":{"detail":"#, reason.detail())?;
            write_text(to, r#","reason":"#, reason.name())?;
            to.write_all(b"}")?;
        }
    }
    let looks_up = verdict.looks_up.as_ref();
    write_value(
        to,
        r#","looks_up":"#,
        looks_up.map(|it| identity_json(Some(it))),
    )
}

enum StoredAttribute<'a> {
    Text(&'a str),
    Tags(&'a TagScheme, &'a RowTags),
}

/// Sorted by name, each name once.
fn list_attributes(row: &StateRow) -> SmallVec<[(&str, StoredAttribute<'_>); 8]> {
    let (scheme, attributes) = (
        TagScheme::for_type(&row.address.resource_type),
        &row.attributes,
    );
    let mut all = SmallVec::new();
    for (name, text) in attributes.others.iter() {
        all.push((name, StoredAttribute::Text(text)));
    }
    let maps = [
        (scheme.own, &attributes.tags),
        (scheme.all.unwrap_or(scheme.own), &attributes.tags_all),
    ];
    for (name, tags) in maps {
        if let Some(tags) = tags {
            all.push((name, StoredAttribute::Tags(scheme, tags)));
        }
    }
    if let Some(arn) = &attributes.arn {
        all.push(("arn", StoredAttribute::Text(arn)));
    }
    all.sort_by_key(|(name, _)| *name);
    all.dedup_by_key(|(name, _)| *name);
    all
}

fn write_attribute(to: &mut Vec<u8>, (name, value): &(&str, StoredAttribute)) -> io::Result<()> {
    write_text(to, "", name)?;
    match value {
        StoredAttribute::Text(text) => write_text(to, ":", text),
        StoredAttribute::Tags(scheme, tags) => {
            let both = scheme.keys().into_iter().zip([&tags.identity, &tags.realm]);
            let set =
                both.filter_map(|(key, text)| Some((key, StoredAttribute::Text(text.as_ref()?))));
            write_items(to, [":{", "}"], set, |to, tag| write_attribute(to, &tag))
        }
    }
}

fn write_mention(to: &mut Vec<u8>, mention: &Mention) -> io::Result<()> {
    write_text(to, r#"{"attribute":"#, &mention.attribute)?;
    write!(to, r#","hash":"{}""#, mention.id)?;
    if let Some(pointer) = mention.pointer {
        write!(to, r#","points_to":"{pointer}""#)?;
    }
    to.write_all(match mention.kind {
        MentionKind::Binding => br#","binding":true}"#,
        MentionKind::Use => b"}",
        MentionKind::Permission => br#","permission":true}"#,
    })
}

fn write_name(to: &mut Vec<u8>, name: &OwnName) -> io::Result<()> {
    write_text(to, r#"{"attribute":"#, &name.path)?;
    write!(to, r#","hash":"{}""#, name.id)?;
    write_text(to, r#","form":"#, name.form.as_str())?;
    if let Some(parent) = name.parent {
        write!(to, r#","parent":"{parent}""#)?;
    }
    to.write_all(b"}")
}

/// Writes items with commas between them.
pub(super) fn write_items<T>(
    to: &mut Vec<u8>,
    [start, end]: [&str; 2],
    items: impl IntoIterator<Item = T>,
    write_item: impl Fn(&mut Vec<u8>, T) -> io::Result<()>,
) -> io::Result<()> {
    to.write_all(start.as_bytes())?;
    for (position, item) in items.into_iter().enumerate() {
        if position > 0 {
            to.push(b',');
        }
        write_item(to, item)?;
    }
    to.write_all(end.as_bytes())
}

/// Writes some JSON, and then a value.
#[inline]
pub(super) fn write_value(to: &mut Vec<u8>, before: &str, value: impl Serialize) -> io::Result<()> {
    to.write_all(before.as_bytes())?;
    Ok(serde_json::to_writer(to, &value)?)
}

/// Like [`write_value`], and faster for a text that needs no escape.
#[inline]
fn write_text(to: &mut Vec<u8>, before: &str, text: &str) -> io::Result<()> {
    // Unlike `all`, `fold` lets the compiler test many bytes at once.
    let is_plain = |byte: u8| (byte >= b' ') & (byte != b'"') & (byte != b'\\');
    if !text.bytes().fold(true, |all, byte| all & is_plain(byte)) {
        return write_value(to, before, text);
    }
    to.write_all(before.as_bytes())?;
    to.push(b'"');
    to.write_all(text.as_bytes())?;
    to.write_all(b"\"")
}
