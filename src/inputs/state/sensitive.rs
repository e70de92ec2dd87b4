//! Redacts the values that a state marks as sensitive, so that they never reach cached state or our
//! output.
//!
//! A state file lists them as paths in `sensitive_attributes`, while `show -json` has a tree of
//! flags in `sensitive_values`. A mark that we can't interpret covers everything it might refer to,
//! because hiding a value by mistake is better than showing a secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{ID_ATTRIBUTES, find_own_ids};
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::replacement::{ComparedArgument, PathHash};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{
    Address, IdHash, ProviderRules, ResourceType, RowAttributes, SENSITIVE, TagScheme,
};
use serde::de::{MapAccess, SeqAccess};
use smallvec::SmallVec;

use super::json::{Field, FromJson, Key, json_object};
use super::known_names::{KnownNames, NameKind};
use super::properties::hide_properties;

/// Replaces sensitive values with [`SENSITIVE`]. `is_sensitive` receives each value's path: the
/// attribute name, followed by the tag key or nested attribute names.
pub(super) fn hide(
    address: &Address,
    attributes: &mut RowAttributes,
    is_sensitive: impl Fn(&[&str]) -> bool,
) {
    let hide_value = |value: &mut Option<ArcStr>, path: &[&str]| {
        if value.is_some() && is_sensitive(path) {
            *value = Some(SENSITIVE.into());
        }
    };
    // Keep the hashes of a sensitive ID, so that the object's consumers can still be found.
    if ID_ATTRIBUTES.iter().any(|name| is_sensitive(&[name])) {
        attributes.further_ids = find_own_ids(address, attributes).into_boxed_slice();
    }
    hide_value(&mut attributes.arn, &["arn"]);
    if let Some(arguments) = &mut attributes.arguments {
        let compared = ComparedArgument::list(address.mode, &address.resource_type);
        arguments.redact_sensitive_paths(compared, &is_sensitive);
    }
    let known = ResourceType::find(&address.resource_type);
    // A key in the Terraform identity is sensitive if the attribute that it mirrors is.
    for (name, value) in attributes.named_texts_mut() {
        let path: SmallVec<_, 3> = known.attribute_of_key(name).split('.').collect();
        if !value.is_empty() && is_sensitive(&path) {
            *value = SENSITIVE.into();
        }
    }
    let scheme = TagScheme::for_type(&address.resource_type);
    for (name, tags) in [
        (scheme.own, &mut attributes.tags),
        (scheme.all.unwrap_or(scheme.own), &mut attributes.tags_all),
    ] {
        if let Some(tags) = tags {
            let tags = Arc::make_mut(tags);
            hide_value(&mut tags.identity, &[name, scheme.identity_key]);
            hide_value(&mut tags.realm, &[name, scheme.realm_key]);
        }
    }
    // The provider copies the resource's own tags into `tags_all` or its equivalent without their
    // marks.
    if let (Some(own), Some(all)) = (&attributes.tags, &mut attributes.tags_all) {
        let all = Arc::make_mut(all);
        for (own, copy) in [
            (&own.identity, &mut all.identity),
            (&own.realm, &mut all.realm),
        ] {
            if own.as_deref() == Some(SENSITIVE) && copy.is_some() {
                copy.clone_from(own);
            }
        }
    }
}

/// The top-level attributes that are wholly or partly sensitive.
pub(crate) enum MarkedAttributes {
    All,
    Some(Vec<ArcStr>),
}

impl MarkedAttributes {
    pub(super) fn is_empty(&self) -> bool {
        matches!(self, Self::Some(names) if names.is_empty())
    }

    pub(super) fn contains(&self, attribute: &str) -> bool {
        match self {
            Self::All => true,
            Self::Some(names) => names.iter().any(|name| name == attribute),
        }
    }

    pub(super) fn has_hash(&self, attribute: PathHash) -> bool {
        match self {
            Self::All => true,
            Self::Some(names) => names.iter().any(|it| PathHash::ROOT.join(it) == attribute),
        }
    }
}

/// Drops the hashes of sensitive names from a resource instance, because a plain name, unlike an
/// ID, can be guessed from its hash. `secrets` are the hashes of the names in the marked
/// attributes.
pub(super) fn hide_names(
    attributes: &mut RowAttributes,
    marked: &MarkedAttributes,
    secrets: &[IdHash],
) {
    let mut mentions = std::mem::take(&mut attributes.mentions).into_vec();
    mentions.retain(|mention| !secrets.contains(&mention.id));
    attributes.mentions = mentions.into();
    let mut names = std::mem::take(&mut attributes.names).into_vec();
    names.retain(|name| {
        // Only `id` is treated as a copy of a secret. A parameter's sensitive value may equal its
        // name, but that doesn't make the name secret.
        let is_copy = name.path == "id" && secrets.contains(&name.id);
        !attributes.has_sensitive_name && !is_copy && !marked.contains(split_path(&name.path).0)
    });
    for name in &mut names {
        name.parent.take_if(|parent| secrets.contains(parent));
    }
    attributes.names = names.into();
}

/// Whether the object's ID may contain one of the `marked` attributes.
fn has_name<'a>(address: &Address, mut marked: impl Iterator<Item = &'a str>) -> bool {
    let resource_type = &*address.resource_type;
    let behavior = ProviderRules::for_type(resource_type).behavior;
    marked.any(|attribute| {
        attribute == "name_prefix"
            || is_name_argument(resource_type, attribute)
            || behavior.used_arguments(resource_type).contains(&attribute)
    })
}

/// The `sensitive_attributes` field in state format 4: a list of paths, each of which is a list of
/// steps.
pub(super) type SensitivePaths = Vec<Field<Vec<Field<PathStep>>>>;

json_object! {
    pub(super) struct PathStep {
        kind: Field<ArcStr> = "type",
        value: Field<StepValue> = "value",
    }
}

impl Field<SensitivePaths> {
    pub(crate) fn hide_in(
        self,
        address: &Address,
        attributes: &mut RowAttributes,
    ) -> MarkedAttributes {
        let Some(paths) = self.or_default() else {
            hide_properties(address, attributes, |_| true);
            hide(address, attributes, |_| true);
            return MarkedAttributes::All;
        };
        if paths.is_empty() {
            return MarkedAttributes::Some(Vec::new());
        }
        let paths: Vec<Vec<_>> = paths
            .into_iter()
            .map(|path| {
                path.get()
                    .unwrap_or_default()
                    .into_iter()
                    .map_while(|step| step.get()?.name())
                    .collect()
            })
            .collect();
        let marked = paths.iter().filter_map(|path| path.first());
        attributes.has_sensitive_name = has_name(address, marked.map(ArcStr::as_str));
        // A shorter path covers everything below it, including a path truncated at an unreadable
        // step.
        let covers = |path: &Vec<ArcStr>, value: &[&str]| {
            path.iter().zip(value).all(|(step, name)| **step == **name)
        };
        let is_sensitive = |value: &[&str]| paths.iter().any(|path| covers(path, value));
        hide_properties(address, attributes, |name| is_sensitive(&[name]));
        hide(address, attributes, is_sensitive);
        let marked = paths.iter().map(|path| path.first().cloned());
        (marked.collect::<Option<_>>()).map_or(MarkedAttributes::All, MarkedAttributes::Some)
    }
}

impl PathStep {
    /// Returns the attribute name or map key that the step selects.
    fn name(self) -> Option<ArcStr> {
        let kind = self.kind.get()?;
        matches!(&*kind, "get_attr" | "index").then_some(self.value.get()?.0)
    }
}

/// The name in a path step, written either as a string or as `{"value": …, "type": …}`.
pub(super) struct StepValue(ArcStr);

json_object! {
    struct TypedStepValue {
        value: Field<ArcStr> = "value",
    }
}

impl FromJson for StepValue {
    fn from_text(text: &str) -> Option<Self> {
        Some(Self(text.into()))
    }

    fn from_object<'de, A: MapAccess<'de>>(object: A) -> Result<Option<Self>, A::Error> {
        let typed = TypedStepValue::from_object(object)?;
        Ok(typed.and_then(|typed| typed.value.get()).map(Self))
    }
}

/// The `sensitive_values` field in `show -json`: `true` for a sensitive value, or a list or object
/// with the marks for its parts.
pub(super) enum SensitivityMarks {
    Whole(bool),
    /// A list, reduced to whether any of its elements contains a mark.
    List(bool),
    Parts(BTreeMap<ArcStr, Field<SensitivityMarks>>),
}

impl FromJson for SensitivityMarks {
    fn from_bool(is_sensitive: bool) -> Option<Self> {
        Some(Self::Whole(is_sensitive))
    }

    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        let mut is_sensitive = false;
        while let Some(element) = list.next_element::<Field<Self>>()? {
            is_sensitive |= element.has_mark();
        }
        Ok(Some(Self::List(is_sensitive)))
    }

    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut parts = BTreeMap::new();
        while let Some(Key(key)) = object.next_key()? {
            parts.insert(key.into(), object.next_value()?);
        }
        Ok(Some(Self::Parts(parts)))
    }
}

impl SensitivityMarks {
    /// Whether the entire value is marked, or a top-level attribute accepted by `is_wanted` is. A
    /// list is considered marked if any element is, but marks inside a map are ignored.
    pub(crate) fn marks_any(&self, is_wanted: fn(&str) -> bool) -> bool {
        match self {
            Self::Whole(is_sensitive) | Self::List(is_sensitive) => *is_sensitive,
            Self::Parts(parts) => parts.iter().any(|(name, part)| {
                matches!(part, Field::Value(Self::Whole(true) | Self::List(true)))
                    && is_wanted(name)
            }),
        }
    }
}

impl Field<SensitivityMarks> {
    pub(crate) fn hide_in(
        self,
        address: &Address,
        attributes: &mut RowAttributes,
    ) -> MarkedAttributes {
        let marked = match &self {
            Field::Value(SensitivityMarks::Parts(parts)) => {
                let marked = parts.iter().filter(|(_, part)| part.has_mark());
                let marked: Vec<_> = marked.map(|(name, _)| name.clone()).collect();
                attributes.has_sensitive_name =
                    has_name(address, marked.iter().map(ArcStr::as_str));
                MarkedAttributes::Some(marked)
            }
            _ if self.has_mark() => MarkedAttributes::All,
            _ => MarkedAttributes::Some(Vec::new()),
        };
        hide_properties(address, attributes, |name| marked.contains(name));
        hide(address, attributes, |path| self.covers(path));
        marked
    }

    fn has_mark(&self) -> bool {
        match self {
            Field::Absent => false,
            Field::Value(
                SensitivityMarks::Whole(is_marked) | SensitivityMarks::List(is_marked),
            ) => *is_marked,
            Field::Value(SensitivityMarks::Parts(parts)) => parts.values().any(Self::has_mark),
            Field::Malformed => true,
        }
    }

    fn covers(&self, path: &[&str]) -> bool {
        match (self, path) {
            (Field::Absent, _) => false,
            (Field::Value(SensitivityMarks::Whole(is_sensitive)), _)
            | (Field::Value(SensitivityMarks::List(is_sensitive)), []) => *is_sensitive,
            (Field::Value(SensitivityMarks::Parts(parts)), [name, rest @ ..]) => {
                match parts.get(*name) {
                    // An unmarked list is normal for nested blocks. For a tag map it is malformed,
                    // so the tags are treated as sensitive.
                    Some(Field::Value(SensitivityMarks::List(false))) => {
                        matches!(
                            KnownNames::current().find(name),
                            Some((_, NameKind::TagMap))
                        ) && !rest.is_empty()
                    }
                    part => part.is_some_and(|part| part.covers(rest)),
                }
            }
            _ => true,
        }
    }
}
