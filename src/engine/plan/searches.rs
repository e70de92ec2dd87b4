//! Answers the queries about searches. They run only if an apply changes all objects that a search
//! has found.

use rustc_hash::FxHashMap;

use crate::identity::search::SearchType;
use crate::identity::{IdentityRegistry, Mode};
use crate::inputs::project::RowId;

use super::model::{
    Doubt, ObjectProperties, Search, SearchScope, SearchableObject, Stack, recorded_scope,
};
use super::planner::with_planner;

impl Stack {
    /// The search of a recorded data source. `None` if it no longer counts.
    pub(crate) fn find_search(&self, registry: &IdentityRegistry, row: RowId) -> Option<Search> {
        let record = self.record(row)?;
        let properties = record.row.attributes.properties.as_deref();
        with_planner(self, registry, |it| it.find_search(&self.rows[row], record)).unwrap_or_else(
            || {
                Some(Search::recorded(
                    properties.unwrap_or_default(),
                    Doubt::NoConfiguration,
                ))
            },
        )
    }

    /// The objects that a search can find after the next apply. The recorded ones come first, sorted
    /// by row.
    pub(crate) fn searchable_objects(&self, registry: &IdentityRegistry) -> &[SearchableObject] {
        self.indexes.searchable_objects.get_or_init(|| {
            let (mut updated, new) = match self.saved_plan() {
                Some(_) => self.changes_in_plan(),
                None => self.predict_changes(registry),
            };
            let kept = self.records_enumerated().filter_map(|(id, record)| {
                let address = &record.row.address;
                let object_type = SearchType::find(&address.resource_type)?.finds;
                let is_removed = self.rows[id].change.action.removes_object();
                (address.mode == Mode::Managed && !is_removed).then(|| SearchableObject {
                    row: Some(id),
                    object_type,
                    scope: recorded_scope(&record.row),
                    properties: (updated.remove(&id))
                        .unwrap_or_else(|| ObjectProperties::recorded(&record.row)),
                })
            });
            kept.chain(new).collect()
        })
    }

    fn predict_changes(&self, registry: &IdentityRegistry) -> ObjectChanges {
        let changes = with_planner(self, registry, |planner| {
            let updated = self.records_enumerated().filter_map(|(id, record)| {
                Some((id, planner.updated_properties(&self.rows[id], record)?))
            });
            (updated.collect(), planner.new_searchable_objects(self))
        });
        changes.unwrap_or_default()
    }

    fn changes_in_plan(&self) -> ObjectChanges {
        let entries = || self.saved_plan().into_iter().flat_map(|plan| &plan.changes);
        let updated = entries()
            .filter_map(|entry| Some((RowId::new(entry.row?), entry.updated_properties()?)));
        let scope = self.common_scope();
        let new = entries().filter_map(|entry| {
            Some(SearchableObject {
                row: None,
                object_type: SearchType::find(&entry.address.resource_type)?.finds,
                scope: scope.clone(),
                properties: entry.new_properties()?,
            })
        });
        (updated.collect(), new.collect())
    }

    /// The scope of all recorded objects that show one. A plan has no account for a new object.
    fn common_scope(&self) -> SearchScope {
        let scopes = self.records().map(|record| recorded_scope(&record.row));
        let mut scopes = scopes.filter(|scope| scope.iter().all(Option::is_some));
        let first = scopes.next();
        let common = first.filter(|first| scopes.all(|scope| scope == *first));
        common.unwrap_or_default()
    }
}

/// The properties of updated rows, and the new objects.
type ObjectChanges = (FxHashMap<RowId, ObjectProperties>, Vec<SearchableObject>);
