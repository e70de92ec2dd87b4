//! Describes the names by which other stacks can refer to the objects in a state, and decides when
//! two equal names mean the same object.
//!
//! That depends on the object's *place*: its provider, account and region. For example, `role =
//! "shop-worker"` doesn't refer to a role of that name in another account. This module therefore
//! also infers the place of each [row](gantrycd_identity::StateRow).

use std::cell::LazyCell;

use gantrycd_identity::mention::{Fit, NameForm, OwnName, PlainName, TypeWords, WordHash};
use gantrycd_identity::search::{NAME_TAG, TextHash};
use gantrycd_identity::{
    Address, IdHash, LOCATION_ARGUMENTS, Mention, PlacementPart, ProviderRules, ResourceType,
    StateRow,
};
use gantrycd_inputs::state::saved_plan::ChangedObject;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::model::{Place, PlaceMatch, PlaceScope, Stack, planned_argument};

/// An object's name, plus everything needed to decide whether an equal string refers to this
/// object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ObjectName {
    pub id: IdHash,
    /// See [`OwnName::parent`].
    pub parent: Option<IdHash>,
    /// Whether the name is only unique within a parent that can't be determined from the block.
    pub has_unknown_parent: bool,
    pub form: NameForm,
    pub words: TypeWords,
    pub is_global: bool,
    pub place: Place,
}

impl ObjectName {
    pub fn new(name: &OwnName, address: &Address, place: Place) -> Self {
        Self {
            id: name.id,
            parent: name.parent,
            has_unknown_parent: false,
            form: name.form,
            words: TypeWords::new(&address.resource_type),
            is_global: ResourceType::find(&address.resource_type).has_global_name,
            place: place.for_own_names(address),
        }
    }

    /// Whether a consumer that uses this name would find `other`'s object just as well.
    pub fn is_interchangeable_with(&self, other: &Self) -> bool {
        self.id == other.id
            && (self.form == NameForm::Generated
                || self.words == other.words
                    && (self.form != NameForm::Host || other.form == NameForm::Host)
                    && !self.is_apart_from(other.place, other.parent))
    }

    /// Whether the same name, used in the given place and parent, certainly refers to a different
    /// object.
    pub fn is_apart_from(&self, place: Place, parent: Option<IdHash>) -> bool {
        self.parent
            .zip(parent)
            .is_some_and(|(own, other)| own != other)
            || self.place.compare(place) == PlaceMatch::Apart
    }
}

/// A set of one stack's names, sorted by hash.
pub(super) struct OwnNames<'a>(Vec<&'a ObjectName>);

impl<'a> OwnNames<'a> {
    pub(super) fn new(names: impl Iterator<Item = &'a ObjectName>) -> Self {
        let mut names: Vec<_> = names.into_iter().collect();
        names.sort_unstable_by_key(|name| name.id);
        Self(names)
    }

    fn with_id(&self, id: IdHash) -> impl Iterator<Item = &ObjectName> {
        let rest = &self.0[self.0.partition_point(|name| name.id < id)..];
        rest.iter().copied().take_while(move |name| name.id == id)
    }

    pub(super) fn serves(&self, lost: &ObjectName) -> bool {
        self.with_id(lost.id)
            .any(|name| lost.is_interchangeable_with(name))
    }

    /// Whether a mention refers to one of the stack's own objects, so that it needn't be compared
    /// with other stacks.
    pub(super) fn resolves_locally(&self, mention: &Mention, place: Place) -> bool {
        let Some(target_types) = mention.target_types else {
            return false;
        };
        self.with_id(mention.id).any(|name| {
            let fits = target_types.is_empty() || target_types.fit(name.words) == Fit::Type;
            name.form == NameForm::Generated
                || fits && name.parent.is_none() && name.place.compare(place) != PlaceMatch::Apart
        })
    }
}

/// Lists the names of a managed resource instance. Its `Name` tag is included, because a new data
/// source may look it up by that tag.
pub(super) fn list_recorded_names(row: &StateRow, place: Place) -> Vec<ObjectName> {
    // Several objects of this type can share a name, and only the type's own rules can tell which
    // one is meant.
    if ResourceType::find(&row.address.resource_type).shares_name {
        return Vec::new();
    }
    let mut names = row.own_names().into_owned();
    ResourceType::find(&row.address.resource_type)
        .mark_host_names(&mut names, |name| row.attributes.text(name));
    let parent = LazyCell::new(|| row.find_parent());
    for name in &mut names {
        if name.form != NameForm::Generated {
            name.parent = name.parent.or_else(|| *parent);
        }
    }
    let properties = row.attributes.properties.iter().flat_map(|it| it.iter());
    let key = TextHash::for_tag(NAME_TAG);
    for tag in properties.filter(|property| property.name == key) {
        names.push(OwnName::given(
            PlainName::for_name_tag(tag.value),
            Default::default(),
        ));
    }
    names
        .iter()
        .map(|name| ObjectName::new(name, &row.address, place))
        .collect()
}

/// Infers the account and region of the resource instances in a state. Many, such as buckets and
/// attachments, don't record their own, so they inherit them from others that use the same provider
/// block.
pub(super) struct RecordedPlaces<'a> {
    /// For each provider and alias, whether its instances agree on an account and on a region.
    common: FxHashMap<(WordHash, WordHash), [Agreement<'a>; 2]>,
}

#[derive(Clone, Copy, Default)]
enum Agreement<'a> {
    #[default]
    NoValue,
    Value(&'a str),
    Several,
}

impl<'a> RecordedPlaces<'a> {
    pub(super) fn new(rows: impl Iterator<Item = &'a StateRow>) -> Self {
        let mut common: FxHashMap<_, [Agreement; 2]> = FxHashMap::default();
        for row in rows {
            let place = find_unknown_place(row);
            let agreed = common.entry((place.provider, place.alias)).or_default();
            for (agreed, value) in agreed.iter_mut().zip(read_parts(row)) {
                *agreed = match (*agreed, value) {
                    (_, None) => *agreed,
                    (Agreement::NoValue, Some(value)) => Agreement::Value(value),
                    (Agreement::Value(known), Some(value)) if known == value => *agreed,
                    _ => Agreement::Several,
                };
            }
        }
        Self { common }
    }

    pub(super) fn find(&self, row: &StateRow) -> Place {
        let place = find_unknown_place(row);
        let common = self.common.get(&(place.provider, place.alias));
        let [scope, region] = common.copied().unwrap_or_default().map(|it| match it {
            Agreement::Value(value) => Some(value),
            Agreement::NoValue | Agreement::Several => None,
        });
        let [own_scope, own_region] = read_parts(row);
        let in_id = || {
            let id = row.attributes.text("id")?;
            ProviderRules::behavior_for(&row.provider).find_own_region(id)
        };
        Place {
            scope: (own_scope.or(scope)).map(|id| PlaceScope::Id(TextHash::new(id))),
            region: WordHash::new(own_region.or(region).or_else(in_id).unwrap_or_default()),
            ..place
        }
    }

    /// Returns the place in which a resource instance's own names are valid.
    pub(super) fn find_for_own_names(&self, row: &StateRow) -> Place {
        let mut place = self.find(row);
        let [scope, region] = read_parts(row);
        // An ID with an account but no region is global.
        if row.attributes.full_id().is_some() && scope.is_some() && region.is_none() {
            place.region = WordHash::default();
        }
        place
    }
}

/// Fills in the place of an object in a saved plan. A new object has no ID to read it from, and the
/// plan's entries don't name their provider block.
pub(super) fn complete_by_plan(mut place: Place, stack: &Stack, object: &ChangedObject) -> Place {
    let address = &object.row.address;
    if let Some(scope) = stack.planned_scopes.get(address) {
        place = place.with_scope(&address.resource_type, scope.clone());
    }
    let behavior = ProviderRules::behavior_for(&object.row.provider);
    for location in LOCATION_ARGUMENTS.map(|name| planned_argument(object, name)) {
        if let Some(region) = location
            .as_text()
            .and_then(|it| behavior.find_own_region(it))
        {
            place.region = WordHash::new(region);
        }
    }
    place.completed_by(&stack.provider_places)
}

fn find_unknown_place(row: &StateRow) -> Place {
    // A provider block in a child module keeps its module path as a prefix, so it never equals one
    // in the root module.
    let block = row.provider_block.as_deref().unwrap_or_default();
    let alias = match block.split_once("].") {
        Some((_, alias)) if block.starts_with("provider[") => alias,
        _ => block,
    };
    Place {
        alias: WordHash::new(alias),
        ..Place::for_type(&row.address.resource_type)
    }
}

/// Returns the scope and region that a resource instance records in its own attributes.
fn read_parts(row: &StateRow) -> [Option<&str>; 2] {
    let behavior = ProviderRules::behavior_for(&row.provider);
    let in_attribute = || {
        let name = behavior.placement_argument(PlacementPart::Account)?;
        let attributes = &row.attributes;
        let text = attributes
            .text(name)
            .or(attributes.import_values.get(name))?;
        Some(text.as_str()).filter(|text| behavior.is_scope_id(text))
    };
    let region = if behavior.has_regional_names() {
        behavior.recorded_placement(row, PlacementPart::Region)
    } else {
        None
    };
    [behavior.recorded_scope(row).or_else(in_attribute), region]
}
