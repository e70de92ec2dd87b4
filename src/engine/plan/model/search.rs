//! The question of a data source that searches, and the objects that it may find.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::identity::search::{Property, PropertyKind, TextHash};
use crate::identity::{PlacementPart, ProviderRules, StateRow};
use crate::inputs::project::RowId;

use super::doubt::Doubt;

/// The criteria of a data source, which are the same as in its last apply.
#[derive(Debug)]
pub(crate) struct Search {
    pub(crate) criteria: Vec<Criterion>,
    /// The reason why the data source may be gone, or may ask for something else.
    pub(crate) doubt: Option<Doubt>,
}

/// A property must have one of some values.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Criterion {
    pub(crate) name: TextHash,
    /// The name as a filter or an argument spells it. `None` if only the state has the criterion.
    pub(crate) label: Option<Arc<str>>,
    /// `None` if any value may match.
    pub(crate) values: Option<Vec<TextHash>>,
}

/// The properties of an object, as far as they are known.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct ObjectProperties {
    /// `None` is an unknown value.
    pub(in crate::engine::plan) values: BTreeMap<TextHash, Option<TextHash>>,
    /// Whether the object certainly has no further tags.
    pub(in crate::engine::plan) is_complete: bool,
}

/// The account and the region of an object. A search sees only one of each.
pub(crate) type SearchScope = [Option<Arc<str>>; 2];

pub(in crate::engine::plan) const SCOPE_PARTS: [PlacementPart; 2] =
    [PlacementPart::Account, PlacementPart::Region];

/// An object that exists after the next apply, and that a search can find.
#[derive(Debug)]
pub(crate) struct SearchableObject {
    /// `None` for an object that the apply creates.
    pub(crate) row: Option<RowId>,
    /// The usual resource type of such objects.
    pub(crate) object_type: &'static str,
    pub(crate) scope: SearchScope,
    pub(crate) properties: ObjectProperties,
}

pub(crate) fn recorded_scope(row: &StateRow) -> SearchScope {
    let behavior = ProviderRules::behavior_for(&row.provider);
    SCOPE_PARTS.map(|part| behavior.recorded_placement(row, part).map(Arc::from))
}

/// The objects of one stack that searches can find after its next apply.
#[derive(Debug)]
pub(crate) struct SearchableObjects {
    /// The recorded ones come first, sorted by row.
    pub all: Box<[SearchableObject]>,
    /// The rows whose object is removed or loses a property. Sorted.
    pub changed_rows: Arc<[RowId]>,
}

impl Criterion {
    /// `None` if it is unknown.
    pub(crate) fn matches(&self, object: &ObjectProperties) -> Option<bool> {
        let wanted = self.values.as_ref()?;
        match object.values.get(&self.name) {
            Some(value) => Some(wanted.contains(value.as_ref()?)),
            None => object.is_complete.then_some(false),
        }
    }

    /// Whether the object has the property, but with another value.
    pub(crate) fn is_contradicted_by(&self, object: &ObjectProperties) -> bool {
        object.values.contains_key(&self.name) && self.matches(object) == Some(false)
    }
}

impl ObjectProperties {
    /// Nothing is known about a row whose state hides its properties.
    pub(crate) fn recorded(row: &StateRow) -> Self {
        let properties = row.attributes.properties.as_deref();
        let values = properties.into_iter().flatten();
        Self {
            values: values.map(|it| (it.name, Some(it.value))).collect(),
            is_complete: properties.is_some(),
        }
    }

    /// The properties after an update. The state is the best evidence for an unknown value.
    /// `is_kept` says whether the apply leaves a property alone although it differs.
    pub(in crate::engine::plan) fn updating(
        mut self,
        recorded: &[Property],
        is_kept: impl Fn(&Property) -> bool,
    ) -> Self {
        for property in recorded {
            let is_changed = match self.values.get(&property.name) {
                Some(value) => value.is_some_and(|value| value != property.value),
                None => self.is_complete && property.kind != PropertyKind::Attribute,
            };
            if !is_changed || is_kept(property) {
                self.values.insert(property.name, Some(property.value));
            }
        }
        self.is_complete = true;
        self
    }

    /// Whether one of the recorded properties is gone, or has another value.
    pub(in crate::engine::plan) fn loses_any(&self, recorded: &[Property]) -> bool {
        let mut properties = recorded.iter();
        properties.any(|it| self.values.get(&it.name) != Some(&Some(it.value)))
    }
}
