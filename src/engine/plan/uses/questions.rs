//! Decides whether a data source that we have no specific rule for will still find an object after
//! its current result is deleted.
//!
//! ```hcl
//! # app
//! data "pagerduty_service" "shop" { name = "shop-web" }
//! ```
//!
//! The names in the arguments form the data source's *question*. If the owning stack deletes the
//! object that was found, the data source fails, unless that stack keeps or creates another
//! matching object.
//!
//! Since we don't know what the arguments mean, an object matches if it has every name that the
//! data source asks for and that the old object also had.

use gantrycd_identity::mention::ReferringType;
use gantrycd_identity::naming::id_has_name;
use gantrycd_identity::{Address, IdHash, InstanceKey, Mode, StateRow, can_mention};
use gantrycd_inputs::project::{ResourceId, RowId};
use rustc_hash::FxHashSet;

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, Instance};
use crate::model::{Action, Place, PlaceMatch, ResolvedRow, Stack};
use crate::predict::with_evaluations;

use super::found_ids::{find_ids_in, to_mentions};
use super::object_names::RecordedPlaces;

/// What a data source looks up: the names in its top-level arguments, and the account and region it
/// searches.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Question(Box<[IdHash]>, Place);

/// Returns the lookup that a data source in the state will repeat. Returns `None` if the block was
/// removed, or if it uses a name that it didn't use in the last apply.
pub(crate) fn find_unchanged_lookup(
    evaluations: &Evaluations,
    row: &ResolvedRow,
    recorded: &StateRow,
) -> Option<Question> {
    let rules = ReferringType::new(Mode::Data, &row.address.resource_type);
    let recorded = &recorded.attributes.mentions;
    // Ignore variable defaults: one that differs from the state may just have been overridden, so
    // it doesn't prove an edit.
    let evaluation = evaluations.without_defaults;
    let data = evaluation.resource_at(row.planned_address())?;
    let mut asked = Vec::new();
    for name in data.block.attribute_names() {
        let known = recorded
            .iter()
            .filter(|it| it.attribute == *name && !it.is_id());
        let known: Vec<_> = known.map(|mention| mention.id).collect();
        let mut found = find_ids_in(&evaluation.argument(&data, &name));
        found.retain(|it| it.key.is_empty() && !it.is_id() && rules.may_store(&name, it));
        // If no name was recorded, there is nothing to compare: the attribute is hidden in the
        // state, or an older release cached it.
        if can_mention("", &name) && !known.is_empty() {
            let written = to_mentions(&found, &rules, &name);
            if written.iter().any(|it| !known.contains(&it.id)) {
                return None;
            }
        }
        asked.extend(known);
    }
    let place = evaluations.find_place(row.planned_address(), data.block);
    Some(Question(asked.into(), place))
}

impl Question {
    /// Whether `owner` will have another object that matches this lookup after its next apply
    /// removes `removed`.
    pub fn finds_other_object(&self, owner: &Stack, removed: RowId) -> bool {
        let owner = &owner.temporary();
        let Some(old) = owner.record(removed).map(|record| &record.row) else {
            return false;
        };
        let old_names = list_recorded_texts(old);
        let asked: Vec<_> = self.0.iter().filter(|id| old_names.contains(id)).collect();
        let fits = |names: &FxHashSet<IdHash>| asked.iter().all(|id| names.contains(id));
        let places = RecordedPlaces::new(owner.records().map(|record| &record.row));
        let old_place = places.find_for_own_names(old).for_own_names(&old.address);
        let is_in_reach = |place| {
            old_place.compare(place) != PlaceMatch::Apart || self.1.follows(old_place, place)
        };
        let mut kept = owner.records_enumerated().filter(|(id, record)| {
            let address = &record.row.address;
            let row = &owner.rows[*id];
            (address.mode, &address.resource_type) == (Mode::Managed, &old.address.resource_type)
                && !row.change.action.removes_object()
                && is_in_reach(places.find(&record.row))
        });
        // If no name is asked for, a kept object can't be a match, or the data source would already
        // have found it.
        if !asked.is_empty() && kept.any(|(_, record)| fits(&list_recorded_texts(&record.row))) {
            return true;
        }
        let new = with_evaluations(owner, |it| {
            list_new_objects(it, owner, &old.address.resource_type, is_in_reach)
        });
        new.unwrap_or_default().iter().any(fits)
    }
}

fn list_recorded_texts(row: &StateRow) -> FxHashSet<IdHash> {
    let mentions = row.attributes.mentions.iter().map(|mention| mention.id);
    mentions
        .chain(row.own_names().iter().map(|name| name.id))
        .collect()
}

/// For each object of type `wanted` that the next apply creates, returns the IDs and names in its
/// block.
fn list_new_objects(
    evaluations: &Evaluations,
    stack: &Stack,
    wanted: &str,
    is_in_reach: impl Fn(Place) -> bool,
) -> Vec<FxHashSet<IdHash>> {
    let evaluation = evaluations.with_defaults;
    let mut objects = Vec::new();
    for (node, module_node) in evaluations.tree.current_nodes() {
        for (position, block) in module_node.module.resources().iter().enumerate() {
            if !matches!(block.base().resource(), Some((Mode::Managed, name, _)) if name == wanted)
            {
                continue;
            }
            let id = ResourceId::new(node, position);
            let rows = stack
                .rows_of_resource(id)
                .filter(|row| stack.record(*row).is_some());
            let kept = rows
                .map(|row| &stack.rows[row])
                .filter(|row| row.change.action != Action::Replace);
            let kept: FxHashSet<_> = kept.map(ResolvedRow::planned_address).collect();
            for Instance::Known(address) | Instance::Any(address, _) in evaluations.instances(id) {
                if !kept.contains(&address)
                    && is_in_reach(evaluations.find_place(&address, block))
                    && let Some(resource) = evaluation.instance_at(&address, block)
                {
                    objects.push(list_written_texts(evaluation, &resource));
                }
            }
        }
    }
    objects
}

fn list_written_texts(evaluation: &Evaluation, resource: &BlockInstance) -> FxHashSet<IdHash> {
    let mut texts = FxHashSet::default();
    for name in resource.block.provider_arguments() {
        let found = find_ids_in(&evaluation.argument_or_blocks(resource, &name));
        texts.extend(found.iter().map(|found| found.id));
    }
    texts
}

/// Whether the stack selects the object `id` by name from the results of the data source `list`, as
/// `local.settings["/shop/db"]` and `local.settings.db` do.
pub fn selects_entry(stack: &Stack, list: RowId, id: &str) -> bool {
    let SelectedKeys(keys) = stack.query_cache.get_or_init(|| {
        SelectedKeys(with_evaluations(&stack.temporary(), list_selected_keys).unwrap_or_default())
    });
    keys.iter().any(|(source, key)| {
        source == stack.rows[list].planned_address()
            && matches!(key, InstanceKey::Name(name) if id_has_name(id, name))
    })
}

/// The keys used to index into values built from data sources, each paired with the data source's
/// address.
struct SelectedKeys(Vec<(Address, InstanceKey)>);

fn list_selected_keys(evaluations: &Evaluations) -> Vec<(Address, InstanceKey)> {
    let mut keys = Vec::new();
    for (node, _) in evaluations.tree.current_nodes() {
        for source in evaluations.with_defaults.find_module_sources(node) {
            let selected = source.flow.selection.into_iter().flatten();
            keys.extend(selected.map(|key| (source.address.clone(), key)));
        }
    }
    keys
}
