//! Reads the entries of `resource_changes` and `resource_drift`.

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

/// The action that a plan lists for a resource or an output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceAction {
    Keep,
    Update,
    Create,
    Delete,
    Replace,
    Forget,
    /// A replacement that keeps the old object.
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

/// The change of one managed resource.
#[derive(Debug)]
pub struct ResourceChange {
    pub address: Address,
    pub deposed: Option<ArcStr>,
    /// The position in the prior state. `None` if the stack does not manage an object yet.
    pub row: Option<usize>,
    pub action: ResourceAction,
    pub is_import: bool,
    /// `action_reason`, such as `replace_by_request`.
    pub reason: Option<ArcStr>,
    /// The top-level arguments that force a replacement, sorted.
    pub replacing_arguments: Vec<ArcStr>,
    /// The top-level arguments that an update changes. For a replacement, those that force it.
    pub changed_arguments: Vec<ArcStr>,
    pub before: Option<ChangedObject>,
    pub after: Option<ChangedObject>,
    /// The own ids of the object that the apply ends, sorted. A replacement with an unknown id ends
    /// them, although the new object may get them again.
    pub lost_ids: Vec<IdHash>,
    pub(super) sensitive_names: Vec<String>,
}

impl ResourceChange {
    /// The object that counts as recorded. An import that replaces its object destroys it too.
    pub(super) fn recorded(&self) -> Option<&ChangedObject> {
        if self.is_import && self.action != ResourceAction::Replace {
            return None;
        }
        self.before.as_ref()
    }
}

/// An object before or after the apply. Sensitive tags are hidden, sensitive names are not.
#[derive(Debug)]
pub struct ChangedObject {
    /// It lacks the unknown attributes.
    pub row: StateRow,
    /// Whether a gantrycd tag may be among the unknown values.
    pub has_unknown_tags: bool,
    /// The top-level attributes that are unknown, or have an unknown part. Sorted.
    pub unknown_attributes: Vec<Box<str>>,
    /// The arguments that the [`ArgumentFilter`] accepts. `None` for an unknown value.
    pub arguments: BTreeMap<Box<str>, Option<Json>>,
    /// Those of the arguments that have a sensitive part.
    pub sensitive_arguments: Vec<Box<str>>,
    /// The nested attributes of keys that are neither unknown nor sensitive. `row` has their values.
    pub known_paths: Vec<&'static str>,
    /// The tags that are neither unknown nor sensitive, if a search can find the object by a wildcard.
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

/// An entry without its objects, which are slow to parse.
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

/// Reads an entry of `resource_drift`, and returns its address if its object no longer exists.
pub(super) fn read_vanished(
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

/// Reads an entry of `resource_changes`. `None` if it has no effect on a managed resource.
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
    /// Converts an entry of the plan to the change of a resource. Returns `None` if the entry lacks
    /// an object that its action needs.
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
            // For a replacement, `after_identity` repeats the identity of the old object.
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
        // Only the first step is kept, because the key of a map may be a secret.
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
        // An unknown value is missing in `after`.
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

/// The parts of an entry that describe one object.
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
            // The provider copies a sensitive tag into its map of all tags, without the mark.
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

/// Whether a value or one of its parts is marked as unknown or sensitive.
fn has_mark(marks: &Json) -> bool {
    match marks {
        Json::Array(elements) => elements.iter().any(has_mark),
        Json::Object(members) => members.values().any(has_mark),
        _ => *marks == true,
    }
}

/// Whether a value at a path is marked as unknown or sensitive, in any element of the lists on the
/// way.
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
