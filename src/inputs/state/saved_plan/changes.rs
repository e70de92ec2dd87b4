//! Reads the `resource_changes` and `resource_drift` entries of a JSON plan, which say what the
//! apply does to each resource instance and what has changed outside Terraform.
//!
//! Most entries are no-ops, so each is first parsed as a cheap `EntryOutline`. For a real change,
//! we keep the action, the attributes that rules need before and after the apply, and the IDs that
//! stop being valid, since other stacks may refer to them.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::text::quote;
use gantrycd_identity::mention::find_lost_ids;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::search::{SearchType, TextHash};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, IdHash, StateRow, TagScheme};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use super::{ArgumentFilter, PlanFileError, secrets};
use crate::state::attributes::CandidateAttributes;
use crate::state::interner::Interner;
use crate::state::json::{Field, FromJson};
use crate::state::sensitive::SensitivityMarks;

/// The action that a plan takes on a resource or output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceAction {
    Keep,
    Update,
    Create,
    Delete,
    Replace,
    Forget,
    /// The resource is replaced, but its old object is forgotten instead of destroyed.
    ForgetAndCreate,
}

impl ResourceAction {
    pub(super) fn parse(actions: &[String]) -> Option<Self> {
        let actions: Vec<_> = actions.iter().map(String::as_str).collect();
        Some(match actions[..] {
            ["no-op"] => Self::Keep,
            ["update"] => Self::Update,
            ["create"] => Self::Create,
            ["delete"] => Self::Delete,
            ["delete", "create"] | ["create", "delete"] => Self::Replace,
            ["forget"] => Self::Forget,
            ["forget", "create"] | ["create", "forget"] => Self::ForgetAndCreate,
            _ => return None,
        })
    }
}

/// The planned change to one managed resource instance.
#[derive(Debug)]
pub struct ResourceChange {
    pub address: Address,
    pub deposed: Option<ArcStr>,
    /// The instance's index in the prior state, or `None` if the stack doesn't manage the object
    /// yet.
    pub row: Option<usize>,
    pub action: ResourceAction,
    pub is_import: bool,
    /// The plan's `action_reason`, such as `replace_by_request`.
    pub reason: Option<ArcStr>,
    /// The top-level arguments that force replacement, sorted.
    pub replacing_arguments: Vec<ArcStr>,
    /// The top-level arguments that an update changes. For a replacement, the same as
    /// `replacing_arguments`.
    pub changed_arguments: Vec<ArcStr>,
    pub before: Option<ChangedObject>,
    pub after: Option<ChangedObject>,
    /// The object's own IDs that the apply invalidates, sorted. If a replacement's new ID is
    /// unknown, the old IDs are included even though the new object may reuse them.
    pub lost_ids: Vec<IdHash>,
    pub(super) sensitive_names: Vec<String>,
}

impl ResourceChange {
    /// Returns the object to treat as being in the state before the apply. An imported object is
    /// only included if the plan replaces it, since the apply then destroys it.
    pub(super) fn recorded(&self) -> Option<&ChangedObject> {
        if self.is_import && self.action != ResourceAction::Replace {
            return None;
        }
        self.before.as_ref()
    }
}

/// An object as it is before or after the apply. Sensitive tags are redacted, but sensitive names
/// aren't.
#[derive(Debug)]
pub struct ChangedObject {
    /// The object as a resource instance, without its unknown attributes.
    pub row: StateRow,
    /// Whether the gantrycd identity or realm tag may be unknown until the apply.
    pub has_unknown_tags: bool,
    /// The top-level attributes that are wholly or partly unknown, sorted.
    pub unknown_attributes: Vec<Box<str>>,
    /// The arguments accepted by the [`ArgumentFilter`]. A value is `None` if any part of it is
    /// unknown.
    pub arguments: BTreeMap<Box<str>, Option<Json>>,
    /// The names in `arguments` whose values are wholly or partly sensitive.
    pub sensitive_arguments: Vec<Box<str>>,
    /// The nested attribute paths in overlap keys that are neither unknown nor sensitive. Their
    /// values are in `row`.
    pub known_paths: Vec<&'static str>,
    /// The values of the known, non-sensitive tags, by hashed key, for matching wildcards in data
    /// source lookups. Empty if the type has no lookups.
    pub tag_texts: BTreeMap<TextHash, Arc<str>>,
}

#[derive(Deserialize)]
struct ResourceEntry {
    address: String,
    #[serde(default)]
    mode: String,
    provider_name: ArcStr,
    deposed: Option<ArcStr>,
    action_reason: Option<ArcStr>,
    change: ChangeEntry,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ChangeEntry {
    actions: Vec<String>,
    importing: Json,
    replace_paths: Option<Vec<Json>>,
    before: Json,
    before_identity: Json,
    before_sensitive: Json,
    after: Json,
    after_unknown: Json,
    after_sensitive: Json,
}

/// An entry without its `before` and `after` objects, which are slow to parse.
#[derive(Deserialize)]
struct EntryOutline {
    address: Option<String>,
    #[serde(default)]
    change: ChangeOutline,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ChangeOutline {
    actions: Vec<String>,
    importing: Option<IgnoredAny>,
}

/// Reads a `resource_drift` entry, and returns its address if the object no longer exists.
pub(super) fn read_drift_deletion(
    json: &[u8],
    text: &RawValue,
) -> Result<Option<Address>, PlanFileError> {
    let malformed = || PlanFileError::malformed(json, text);
    let outline = EntryOutline::deserialize(text).map_err(|_| malformed())?;
    if outline.change.actions != ["delete"] {
        return Ok(None);
    }
    Ok(Address::parse(&outline.address.ok_or_else(malformed)?))
}

/// Reads a `resource_changes` entry. Returns `None` if it doesn't affect a managed resource.
pub(super) fn read_change(
    json: &[u8],
    text: &RawValue,
    is_needed: ArgumentFilter,
) -> Result<Option<ResourceChange>, PlanFileError> {
    let malformed = || PlanFileError::malformed(json, text);
    let outline = EntryOutline::deserialize(text).map_err(|_| malformed())?;
    if outline.change.actions == ["no-op"] && outline.change.importing.is_none() {
        return Ok(None);
    }
    let entry = ResourceEntry::deserialize(text).map_err(|_| malformed())?;
    if matches!(&*entry.mode, "data" | "ephemeral") {
        return Ok(None);
    }
    let address = Address::parse(&entry.address).ok_or_else(malformed)?;
    let action = ResourceAction::parse(&entry.change.actions)
        .ok_or_else(|| PlanFileError::UnknownAction(quote(&address)))?;
    let change = entry.into_change(address, action, is_needed);
    change.ok_or_else(malformed).map(Some)
}

impl ResourceEntry {
    /// Converts the entry to a [`ResourceChange`]. Returns `None` if it lacks a `before` or `after`
    /// object that its action requires.
    fn into_change(
        self,
        address: Address,
        action: ResourceAction,
        is_needed: ArgumentFilter,
    ) -> Option<ResourceChange> {
        let change = &self.change;
        let old = ObjectJson {
            values: &change.before,
            marks: &change.before_sensitive,
            identity: &change.before_identity,
            unknown: &Json::Null,
        };
        let new = ObjectJson {
            values: &change.after,
            marks: &change.after_sensitive,
            // Ignore `after_identity`, which repeats the old object's identity for a replacement.
            identity: &Json::Null,
            unknown: &change.after_unknown,
        };
        let before = match action {
            ResourceAction::Create => None,
            _ => Some(old.read(&self, &address, is_needed)?),
        };
        let after = match action {
            ResourceAction::Delete | ResourceAction::Forget => None,
            _ => Some(new.read(&self, &address, is_needed)?),
        };
        let names = [old, new].map(|object| {
            secrets::find_names(object.values, object.marks, object.identity, |name| {
                is_needed(&address.resource_type, name)
            })
        });
        // Keep only the first segment of each path, because a map key may be a secret.
        let paths = change.replace_paths.iter().flatten();
        let mut replacing_arguments: Vec<ArcStr> = paths
            .filter_map(|path| Some(path[0].as_str()?.into()))
            .collect();
        replacing_arguments.sort_unstable();
        replacing_arguments.dedup();
        Some(ResourceChange {
            address,
            row: None,
            action,
            is_import: !change.importing.is_null(),
            deposed: self.deposed,
            reason: self.action_reason,
            changed_arguments: match action {
                ResourceAction::Update => change.find_changed_arguments(),
                _ => replacing_arguments.clone(),
            },
            replacing_arguments,
            lost_ids: change.find_lost_ids(action, before.as_ref(), after.as_ref()),
            before,
            after,
            sensitive_names: names.concat(),
        })
    }
}

impl ChangeEntry {
    fn find_changed_arguments(&self) -> Vec<ArcStr> {
        let before = self.before.as_object().into_iter().flatten();
        // An unknown value is missing from `after`, so it is treated as changed.
        let changed = before.filter(|(name, old)| self.after.get(name) != Some(old));
        changed.map(|(name, _)| name.as_str().into()).collect()
    }

    fn find_lost_ids(
        &self,
        action: ResourceAction,
        before: Option<&ChangedObject>,
        after: Option<&ChangedObject>,
    ) -> Vec<IdHash> {
        match (action, before, after) {
            (ResourceAction::Delete, Some(before), _) => before.row.own_ids().collect(),
            (ResourceAction::Update | ResourceAction::Replace, Some(before), Some(after)) => {
                find_lost_ids(
                    &before.row,
                    &after.row,
                    action == ResourceAction::Replace,
                    |name| self.before[name].as_str(),
                    |name| self.before[name] != self.after[name],
                )
            }
            _ => Vec::new(),
        }
    }
}

/// The JSON fields of an entry that describe either the old or the new object.
struct ObjectJson<'a> {
    values: &'a Json,
    marks: &'a Json,
    identity: &'a Json,
    unknown: &'a Json,
}

impl ObjectJson<'_> {
    fn read(
        &self,
        entry: &ResourceEntry,
        address: &Address,
        is_needed: ArgumentFilter,
    ) -> Option<ChangedObject> {
        let candidates: Box<CandidateAttributes> = to_field(self.values).get()?;
        let mut attributes =
            candidates.select(address, to_field(self.identity), &mut Interner::default());
        let mut hidden = attributes.clone();
        to_field::<SensitivityMarks>(self.marks).hide_in(address, &mut hidden);
        (attributes.tags, attributes.tags_all) = (hidden.tags, hidden.tags_all);
        let mut row = StateRow::new(address.clone(), entry.provider_name.clone(), attributes);
        row.deposed.clone_from(&entry.deposed);

        let objects = [self.values, self.unknown]
            .into_iter()
            .filter_map(Json::as_object);
        let names = objects
            .flat_map(|it| it.keys())
            .filter(|name| is_needed(&address.resource_type, name));
        let paths = OverlapType::find(&address.resource_type)
            .into_iter()
            .flat_map(|it| it.stored_attributes(address.mode));
        let is_known = |path| !has_mark_at(self.unknown, path) && !has_mark_at(self.marks, path);
        Some(ChangedObject {
            row,
            known_paths: paths
                .filter(|it| it.contains('.') && is_known(*it))
                .collect(),
            tag_texts: self.read_tag_texts(&address.resource_type),
            has_unknown_tags: self.has_unknown_tags(TagScheme::for_type(&address.resource_type)),
            unknown_attributes: (self.unknown.as_object().into_iter().flatten())
                .filter(|(_, marks)| has_mark(marks))
                .map(|(name, _)| name.as_str().into())
                .collect(),
            sensitive_arguments: (names.clone())
                .filter(|name| *self.marks == true || has_mark(&self.marks[name]))
                .map(|name| name.as_str().into())
                .collect(),
            arguments: names
                .map(|name| (name.as_str().into(), self.argument(name)))
                .collect(),
        })
    }

    fn argument(&self, name: &str) -> Option<Json> {
        (!has_mark(&self.unknown[name])).then(|| self.values[name].clone())
    }

    fn read_tag_texts(&self, resource_type: &str) -> BTreeMap<TextHash, Arc<str>> {
        let mut texts = BTreeMap::new();
        if SearchType::find(resource_type).is_none() {
            return texts;
        }
        let scheme = TagScheme::for_type(resource_type);
        let maps = [scheme.sent, scheme.own];
        for (key, value) in maps
            .iter()
            .filter_map(|map| self.values[map].as_object())
            .flatten()
        {
            // Check both maps, because the provider copies a sensitive tag into `tags_all` or its
            // equivalent without the mark.
            let is_sensitive = |map: &&str| {
                [self.marks, &self.marks[map], &self.marks[map][key]].contains(&&Json::Bool(true))
            };
            if let Some(text) = value.as_str()
                && !maps.iter().any(is_sensitive)
            {
                texts.insert(TextHash::for_tag(key), text.into());
            }
        }
        texts
    }

    fn has_unknown_tags(&self, scheme: &TagScheme) -> bool {
        let mut maps = scheme
            .all
            .into_iter()
            .chain([scheme.own])
            .map(|name| &self.unknown[name]);
        maps.any(|map| *map == true || scheme.keys().iter().any(|key| map[key] == true))
    }
}

/// Whether any part of a value is flagged in `marks`, which is a plan's tree of unknown or
/// sensitive flags.
fn has_mark(marks: &Json) -> bool {
    match marks {
        Json::Array(elements) => elements.iter().any(has_mark),
        Json::Object(members) => members.values().any(has_mark),
        _ => *marks == true,
    }
}

/// Like [`has_mark`], but for the value at a dotted path. If the path passes through a list, any
/// element can match.
fn has_mark_at(marks: &Json, path: &str) -> bool {
    let (name, rest) = split_path(path);
    match marks {
        Json::Array(elements) => elements.iter().any(|it| has_mark_at(it, path)),
        Json::Object(_) if !name.is_empty() => has_mark_at(&marks[name], rest),
        _ => has_mark(marks),
    }
}

fn to_field<T: FromJson>(json: &Json) -> Field<T> {
    Field::deserialize(json).unwrap_or(Field::Malformed)
}
