//! Collects what is needed to detect that a data source lookup will match a second object: the data
//! sources that require exactly one result, and the objects that an apply creates or retags.
//!
//! ```hcl
//! # app: this lookup currently finds the VPC in stack `network`.
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//!
//! # sandbox: a new VPC in the same account and region.
//! resource "aws_vpc" "copy" { tags = { Name = "main" } }
//! ```
//!
//! Once `sandbox` is applied, two VPCs match, so every plan of `app` fails.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::search::{FILTER_BLOCK, SearchType};
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderRules};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{ResourceId, RowId};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use super::declared_names::{LinkedBlock, link_block};
use super::object_properties::{ObjectProperties, new_properties};
use super::search_criteria::{Criterion, MOST_RECENT, read_search};
use super::searchable_objects::{
    SearchableObjects, configured_properties, find_searchable_objects,
};
use crate::evaluation::{BlockInstance, Evaluation, Evaluations, Instance, PlannedObject};
use crate::model::{Action, IdentityAfter, Limited, ObjectScope, Stack};
use crate::predict::search_stack;

/// A data source in the state whose criteria are all known, and which fails if more than one object
/// matches.
#[derive(Serialize, Deserialize)]
pub struct ExactSearch {
    pub row: RowId,
    pub object_type: ArcStr,
    pub scope: ObjectScope,
    pub(crate) criteria: Vec<Criterion>,
    /// The data source's value for each of [`SearchType::switches`].
    switches: Vec<bool>,
}

/// An object that may start to match a lookup, because the next apply certainly creates it or
/// changes its properties.
#[derive(Serialize, Deserialize)]
pub struct NewMatchCandidate {
    pub block: Arc<LinkedBlock>,
    pub object_type: ArcStr,
    pub scope: ObjectScope,
    /// The properties in the state, or `None` for a new object.
    pub(crate) before: Option<ObjectProperties>,
    pub(crate) after: ObjectProperties,
    /// Whether the object has the nested block for each of [`SearchType::switches`].
    switches: Vec<bool>,
}

impl ExactSearch {
    pub fn matches(&self, object: &ObjectProperties) -> bool {
        self.criteria
            .iter()
            .all(|it| it.matches(object) == Some(true))
    }

    /// Whether `object` certainly meets the criteria after the apply, and didn't before.
    pub fn gains(&self, object: &NewMatchCandidate) -> bool {
        let fails = |old| {
            self.criteria
                .iter()
                .any(|it| it.matches(old) == Some(false))
        };
        self.switches == object.switches
            && self.matches(&object.after)
            && object.before.as_ref().is_none_or(fails)
    }
}

pub(crate) fn list_exact_searches(stack: &Stack) -> Limited<Vec<ExactSearch>> {
    let find = |evaluations: &Evaluations| {
        let rows = stack.records_enumerated();
        rows.filter_map(|(row, _)| read_exact_search(evaluations, stack, row))
            .collect()
    };
    search_stack(stack, find)
}

fn read_exact_search(evaluations: &Evaluations, stack: &Stack, at: RowId) -> Option<ExactSearch> {
    let row = &stack.rows[at];
    let record = stack.record(at)?;
    let search_type = SearchType::find(&row.address.resource_type)?;
    if row.address.mode != Mode::Data
        || search_type.is_list
        || row.change.identity_after == IdentityAfter::Gone
        || stack.is_ignored(row.resource_id)
    {
        return None;
    }
    let block = evaluations.resource(row.resource_id?);
    if !has_only_compared_arguments(block, search_type) {
        return None;
    }
    let search = read_search(evaluations, row, record)?;
    if search.uncertainty.is_some() || search.criteria.iter().any(|it| it.values.is_none()) {
        return None;
    }
    let data = evaluations
        .without_defaults
        .resource_at(row.planned_address())?;
    let object = evaluations.with_defaults.object_at(row.planned_address())?;
    Some(ExactSearch {
        switches: read_switches(evaluations.without_defaults, &data, search_type)?,
        row: at,
        object_type: search_type.finds.into(),
        scope: object.scope(),
        criteria: search.criteria,
    })
}

/// Whether we know how to compare every argument of a data source with an object. Any other
/// argument, such as `default = true`, might exclude the second match.
pub(super) fn has_only_compared_arguments(block: &MergedBlock, search_type: &SearchType) -> bool {
    let behavior = ProviderRules::for_type(search_type.finds).behavior;
    let tags = search_type.tags_argument.unwrap_or(block.tag_scheme().own);
    let is_compared = |name: &str| {
        [FILTER_BLOCK, MOST_RECENT, tags].contains(&name)
            || search_type.attributes().any(|it| it == name)
            || search_type.switches.contains_key(name)
            || behavior.placement_argument(PlacementPart::Region) == Some(name)
    };
    block
        .provider_arguments()
        .iter()
        .all(|name| is_compared(name))
}

/// Reads a data source's value for each of [`SearchType::switches`]. Returns `None` if one is
/// unknown.
pub(super) fn read_switches(
    evaluation: &Evaluation,
    data: &BlockInstance,
    search_type: &SearchType,
) -> Option<Vec<bool>> {
    let read = |name: &&str| match evaluation.argument(data, name) {
        value if value.is_null() => Some(false),
        value => value.as_bool(),
    };
    search_type.switches.keys().map(read).collect()
}

/// How a stack's next apply affects data source lookups in other stacks.
#[derive(Default, Serialize, Deserialize)]
pub struct SearchChanges {
    /// The sorted rows whose object is removed or loses a property.
    pub leaving: Limited<Arc<[RowId]>>,
    pub gained: Limited<Vec<NewMatchCandidate>>,
}

pub(crate) fn find_search_changes(stack: &Stack) -> SearchChanges {
    let mut changes = SearchChanges::default();
    let knows_rows = stack.knows_all_rows() || stack.assumed.is_some();
    if stack.record_count() == 0 && !knows_rows {
        return changes;
    }
    // Bypass the query cache, since few stacks need these objects again.
    let objects = find_searchable_objects(stack);
    // Without state, every object would look new.
    if knows_rows {
        changes.gained = list_gained_objects(stack, &objects);
    }
    changes.leaving = Limited {
        found: objects.changed_rows,
        limits: objects.limits,
    };
    changes
}

fn list_gained_objects(
    stack: &Stack,
    objects: &SearchableObjects,
) -> Limited<Vec<NewMatchCandidate>> {
    let find = |evaluations: &Evaluations| {
        let mut gained = list_new_objects(evaluations, stack);
        for object in &objects.all {
            let Some((row, record)) = object
                .row
                .and_then(|row| Some((&stack.rows[row], stack.record(row)?)))
            else {
                continue;
            };
            let mut before = ObjectProperties::recorded(&record.row);
            // Assumed state omits tags whose values are unknown.
            before.is_complete &= stack.assumed.is_none();
            if before.values != object.properties.values {
                gained.push(NewMatchCandidate {
                    block: link_block(evaluations, row.planned_address()),
                    object_type: object.object_type.into(),
                    scope: object.scope.clone(),
                    before: Some(before),
                    switches: list_switches(evaluations, row.planned_address()),
                    after: object.properties.clone(),
                });
            }
        }
        gained
    };
    let mut gained = search_stack(stack, find);
    gained.limits.extend(objects.limits.clone());
    gained
}

fn list_new_objects(evaluations: &Evaluations, stack: &Stack) -> Vec<NewMatchCandidate> {
    let mut objects = Vec::new();
    let mut add = |address: &Address, search_type: &SearchType, scope, after| {
        objects.push(NewMatchCandidate {
            block: link_block(evaluations, address),
            object_type: search_type.finds.into(),
            scope,
            before: None,
            switches: list_switches(evaluations, address),
            after,
        });
    };
    if let Some(plan) = stack.saved_plan() {
        for entry in plan.changes.iter().filter(|entry| !entry.is_import) {
            if let Some(scope) = stack.planned_scopes.get(&entry.address)
                && let Some((search_type, after)) =
                    SearchType::find(&entry.address.resource_type).zip(new_properties(entry))
            {
                add(&entry.address, search_type, scope.clone(), after);
            }
        }
        return objects;
    }
    let evaluation = evaluations.with_defaults;
    for (id, search_type) in list_searchable_blocks(evaluations) {
        let rows = stack.rows_of_resource(id).map(|row| &stack.rows[row]);
        let actions: FxHashMap<_, _> = rows
            .map(|row| (row.planned_address(), row.change.action))
            .collect();
        for instance in evaluations.instances(id) {
            if let Instance::Known(address) = instance
                && matches!(
                    actions.get(&address),
                    None | Some(Action::Create | Action::Replace)
                )
                && !stack
                    .assumed
                    .as_ref()
                    .is_some_and(|it| it.may_lack(&address))
                && let Some(resource) = evaluation.resource_at(&address)
            {
                let mut properties = configured_properties(evaluation, &resource, search_type);
                properties.generate_id();
                let object = evaluation.object(resource);
                add(&address, search_type, object.scope(), properties);
            }
        }
    }
    objects
}

/// Lists the `resource` blocks that create objects which data sources can find. Resources such as
/// `aws_default_vpc` are left out, because they adopt an existing object.
fn list_searchable_blocks(evaluations: &Evaluations) -> Vec<(ResourceId, &'static SearchType)> {
    let mut blocks = Vec::new();
    for (node, module_node) in evaluations.tree.current_nodes() {
        for (position, block) in module_node.module.resources().iter().enumerate() {
            if let Some((Mode::Managed, resource_type, _)) = block.base().resource()
                && let Some(search_type) = SearchType::find(resource_type)
                && !resource_type.contains("_default_")
                && !block.base().is_opted_out()
            {
                blocks.push((ResourceId::new(node, position), search_type));
            }
        }
    }
    blocks
}

/// For each nested block that a data source can filter on, such as a private zone's `vpc`, returns
/// whether the resource has one.
///
/// The list is empty if the resource's block wasn't loaded or a nested block is unknown. An empty
/// list never matches a lookup that has switches.
pub(super) fn list_switches(evaluations: &Evaluations, address: &Address) -> Vec<bool> {
    let evaluation = evaluations.without_defaults;
    let search = SearchType::find(&address.resource_type);
    let blocks = search
        .into_iter()
        .flat_map(|search| search.switches.values());
    let switches = blocks.map(|name| {
        let blocks = evaluation.argument_or_blocks(&evaluation.resource_at(address)?, name);
        blocks.is_known().then(|| !blocks.elements().is_empty())
    });
    switches.collect::<Option<_>>().unwrap_or_default()
}
