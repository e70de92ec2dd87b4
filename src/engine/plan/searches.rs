//! Answers the queries about searches. They run only for stacks that search, or whose objects a
//! search has found.

use rustc_hash::FxHashMap;

use crate::identity::Mode;
use crate::identity::search::SearchType;
use crate::inputs::project::RowId;

use super::model::{
    Doubt, ObjectProperties, Search, SearchScope, SearchableObject, SearchableObjects, Stack,
    recorded_scope,
};
use super::planner::{self, with_evaluations};

impl Stack {
    /// The search of a recorded data source. `None` if it no longer counts.
    pub(crate) fn find_search(&self, row: RowId) -> Option<Search> {
        let record = self.record(row)?;
        let properties = record.row.attributes.properties.as_deref();
        with_evaluations(self, |it| planner::find_search(it, &self.rows[row], record))
            .unwrap_or_else(|| {
                Some(Search::recorded(
                    properties.unwrap_or_default(),
                    Doubt::NoConfiguration,
                ))
            })
    }

    pub(crate) fn searchable_objects(&self) -> &SearchableObjects {
        self.answers
            .get_or_init(|| self.temporary().find_searchable_objects())
    }

    fn find_searchable_objects(&self) -> SearchableObjects {
        let changes = match self.saved_plan() {
            Some(_) => self.changes_in_plan(),
            None => self.predict_changes(),
        };
        let ObjectChanges {
            mut updated,
            changed_rows,
            new,
        } = changes;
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
        SearchableObjects {
            all: kept.chain(new).collect(),
            changed_rows: changed_rows.into(),
        }
    }

    fn predict_changes(&self) -> ObjectChanges {
        let changes = with_evaluations(self, |evaluations| {
            let updated = self.records_enumerated().filter_map(|(id, record)| {
                Some((
                    id,
                    planner::updated_properties(evaluations, &self.rows[id], record)?,
                ))
            });
            let mut changes = ObjectChanges::new(self, updated.collect());
            changes.new = planner::new_searchable_objects(evaluations, self, &changes.changed_rows);
            changes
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
        ObjectChanges {
            new: new.collect(),
            ..ObjectChanges::new(self, updated.collect())
        }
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

/// The effect of an apply on the objects that searches can find.
#[derive(Default)]
struct ObjectChanges {
    updated: FxHashMap<RowId, ObjectProperties>,
    changed_rows: Vec<RowId>,
    new: Vec<SearchableObject>,
}

impl ObjectChanges {
    /// The changes of the recorded objects.
    fn new(stack: &Stack, updated: FxHashMap<RowId, ObjectProperties>) -> Self {
        let changed = stack.records_enumerated().filter(|(id, record)| {
            let properties = updated
                .get(id)
                .zip(record.row.attributes.properties.as_deref());
            properties.is_some_and(|(updated, recorded)| updated.loses_any(recorded))
                || stack.rows[*id].change.action.removes_object()
                    && SearchType::find(&record.row.address.resource_type).is_some()
        });
        Self {
            changed_rows: changed.map(|(id, _)| id).collect(),
            updated,
            new: Vec::new(),
        }
    }
}
