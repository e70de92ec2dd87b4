//! Chooses the rows that stand in for missing states, and the defaults that count.
//!
//! A stack gets only the rows that the change concerns: those whose object or key it removes while
//! another stack uses that, the rows of these users, and removed objects with contents. All other stacks keep their plans.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_claims::{NameOwner, ObjectKey, RowRef, User};
use gantrycd_identity::{
    Address, IdOrigin, Identity, ProviderRules, ResourceType, RowAttributes, StateRow,
};
use gantrycd_inputs::config::Module;
use gantrycd_inputs::project::{AssumedState, Assumptions, StackId, StackInput};
use gantrycd_inputs::state::{RecordedRow, RowVerdict};
use gantrycd_plan::predict::{assume_rows, deciding_variables, is_default_in_use, is_value_shown};
use gantrycd_plan::{LazyStack, Stack, StackOutputs, overlap_uses_of_row};
use rayon::prelude::*;

use crate::harm::uses::configured_uses;
use crate::{CutSearches, Snapshot};

use super::OlderSnapshot;
use super::readers::{OlderObject, ReaderSearch};

/// The parts of one stack that need assumptions.
#[derive(Default)]
struct ConcernedParts {
    /// The addresses of its resources in the older revision.
    resources: BTreeSet<Address>,
    /// Its data sources, each with the object that it asks for.
    reads: BTreeMap<Address, ObjectKey>,
    /// Whether only its name shows the object of one of these.
    has_assumed_scope: bool,
    /// The defaults that the change concerns, and that its state confirms.
    defaults: BTreeSet<Box<str>>,
}

/// The search for the concerned parts of all stacks.
struct ConcernSearch<'a> {
    older: &'a OlderSnapshot,
    /// The older id of each stack that may differ.
    predecessors: HashMap<StackId, StackId>,
    readers: ReaderSearch<'a>,
    parts: BTreeMap<StackId, ConcernedParts>,
    /// The stacks that give up an id or a name. Any other stack may have it in an argument.
    owners: BTreeSet<StackId>,
    cuts: CutSearches,
}

impl OlderSnapshot {
    pub(super) fn find_assumptions(&self) -> (HashMap<StackId, Assumptions>, CutSearches) {
        let mut search = ConcernSearch::new(self);
        for &id in self.revision.edited.keys() {
            if let Some(stacks @ [old, new]) = search.find_versions(id) {
                if self.needs_assumed_rows(stacks) {
                    search.add_unrecorded_objects(old.force(), id);
                }
                if new.state.is_some() && may_remove_more(old, new) {
                    search.add_stack_with_state(&old.force().temporary(), &new.force().temporary());
                }
            }
        }
        search.cuts.add_users(&self.current, &search.owners);
        let parts = std::mem::take(&mut search.parts).into_par_iter();
        let assumptions = parts.filter_map(|(id, parts)| {
            let stacks = search.find_versions(id)?;
            Some((id, self.assume(stacks, parts)?))
        });
        (assumptions.collect(), search.cuts)
    }

    fn assume(
        &self,
        stacks @ [old, new]: [&LazyStack; 2],
        parts: ConcernedParts,
    ) -> Option<Assumptions> {
        let has_only_recorded_rows = new.state.is_some() && parts.resources.is_empty();
        if has_only_recorded_rows || !self.needs_assumed_rows(stacks) {
            return (!parts.defaults.is_empty()).then_some(Assumptions {
                state: None,
                used_defaults: parts.defaults,
            });
        }
        let old = old.force();
        let mut resources = assume_rows(old, &self.snapshot.registry, &parts.resources);
        resources.retain(|row| !hides_new_id(row, [old, new.force()]));
        let reads = parts.reads.into_iter().map(assume_read);
        let records = resources.into_iter().map(RecordedRow::from).chain(reads);
        let uses = old.overlap_uses.iter().chain(&*old.ignored_overlap_uses);
        let uses = uses.filter(|used| parts.resources.contains(old.address(used.row)));
        let keys = uses.map(|used| used.key).collect();
        let mut state = AssumedState::new(records.collect(), keys, list_outputs(&old.outputs));
        state.has_assumed_scope = parts.has_assumed_scope;
        state.collided = self.find_collided_resources(old);
        if let Some(copy) = &new.state {
            state.extend_copy(&copy.file);
            return Some(Assumptions {
                state: Some(Arc::new(state)),
                used_defaults: parts.defaults,
            });
        }
        // The assumed rows agree with the defaults, unless the stack gets other values.
        let uses_defaults = stacks.iter().all(|it| !it.completeness.inputs.is_partial());
        let root = new.module().filter(|_| uses_defaults);
        let variables = root.into_iter().flat_map(|root| root.variables.names());
        Some(Assumptions {
            state: Some(Arc::new(state)),
            used_defaults: variables.map(Box::from).collect(),
        })
    }

    /// Whether no state shows the apply of the older version, and both versions write the same state.
    fn needs_assumed_rows(&self, [old, new]: [&LazyStack; 2]) -> bool {
        let may_lack_rows = |stack: &StackInput| {
            let is_unknown = stack.state.is_none() && !stack.is_never_applied();
            (is_unknown || (self.arrived_at).is_some_and(|time| stack.has_copy_older_than(time)))
                && stack.unreadable.is_empty()
                && stack.completeness.is_deployed()
                && stack.completeness.is_root_module()
        };
        let has_one_state = || match [old, new].map(|stack| stack.find_state_address()) {
            [None, None] => old.id == new.id && old.backend == new.backend,
            [Some(before), Some(after)] => {
                before == after && self.current.claims.states.owners(&after).len() == 1
            }
            _ => false,
        };
        may_lack_rows(old) && may_lack_rows(new) && has_one_state()
    }
}

impl<'a> ConcernSearch<'a> {
    fn new(older: &'a OlderSnapshot) -> Self {
        let successors = older.revision.successors.iter();
        let predecessors = successors.filter_map(|(old, new)| Some(((*new)?, *old)));
        Self {
            older,
            predecessors: predecessors.collect(),
            readers: ReaderSearch::new([&older.snapshot, &older.current]),
            parts: BTreeMap::new(),
            owners: older.revision.deleted_stacks().collect(),
            cuts: CutSearches::default(),
        }
    }

    /// The older and the current version of a stack. A new stack has none.
    fn find_versions(&self, id: StackId) -> Option<[&'a LazyStack; 2]> {
        let is_unchanged = !self.older.diff.stacks.contains(&id);
        let old = self.predecessors.get(&id).copied();
        let old = old.or(is_unchanged.then_some(id))?;
        Some([
            &**self.older.snapshot.stacks.get_lazy(old)?,
            &**self.older.current.stacks.get_lazy(id)?,
        ])
    }

    /// `id` is today's id of the stack. Mostly its facts are enough, so that it needs no plan.
    fn add_unrecorded_objects(&mut self, old: &Stack, id: StackId) {
        let current = &self.older.current;
        let facts = current.claims.facts(id);
        let older = &self.older.snapshot;
        let in_arguments = &older.stacks.lazy(old.id).argument_ids().limits;
        for limit in old.exceeded_limits().keys().chain(in_arguments.keys()) {
            // An object beyond the limit gets no assumed row, so its removal is not found.
            if limit.hides_values() {
                self.cuts.add_without_location(id, *limit);
            }
        }
        if list_outputs(&old.outputs).is_some_and(|it| Some(it) != list_outputs(&facts.outputs)) {
            self.parts.entry(id).or_default();
        }
        let kept = BTreeSet::from_iter(
            facts
                .managed_ids()
                .map(|it| (it.address, it.id))
                .chain(facts.ignored_ids()),
        );
        let mut used = Vec::new();
        for object in OlderObject::list(old).chain(OlderObject::list_ignored(old)) {
            if kept.contains(&(object.address, object.key.id.as_str())) {
                continue;
            }
            let has_content = ResourceType::find(&object.address.resource_type).has_content();
            if self.add_users_of_object(id, &object) || has_content {
                used.push(object.address);
            }
        }
        for overlap in old.overlap_uses.iter().chain(&*old.ignored_overlap_uses) {
            let address = old.address(overlap.row);
            let rows = || current.claims.rows_with_key(overlap.key);
            if rows().any(|row| row.stack != id)
                && !rows().any(|row| row.stack == id && current.address(row) == address)
            {
                self.add_rows(id, rows());
                used.push(address);
            }
        }
        let renamed = self.find_used_names(old.id, id);
        used.extend(&renamed);
        let pasted = self.older.find_pasted_resources(old, id);
        used.extend(&pasted);
        if old.state.is_some() {
            let rows = old.records_enumerated();
            let recorded = BTreeSet::from_iter(rows.map(|(id, _)| old.rows[id].planned_address()));
            used.retain(|address| !recorded.contains(address));
        }
        if !used.is_empty() {
            let parts = self.parts.entry(id).or_default();
            parts.resources.extend(used.into_iter().cloned());
        }
    }

    /// The older resources that give up a name which another stack has.
    fn find_used_names(&mut self, old: StackId, new: StackId) -> Vec<Address> {
        let (older, current) = (&self.older.snapshot, &self.older.current);
        let [before, after] = [(older, old), (current, new)]
            .map(|(snapshot, id)| &snapshot.stacks.lazy(id).argument_ids().declared);
        let kept = BTreeSet::from_iter(after.iter().map(|it| (it.name.id, &it.block.address)));
        let mut addresses = Vec::new();
        for name in before
            .iter()
            .filter(|it| !kept.contains(&(it.name.id, &it.block.address)))
        {
            self.owners.insert(new);
            let owner = NameOwner::declared(older.claims.facts(old), name);
            let mut carried = configured_uses(older).carried_from(old.into()).iter();
            if carried.any(|it| it.address == name.block.address)
                || !current
                    .claims
                    .users_of_name(owner, configured_uses(current))
                    .is_empty()
            {
                addresses.extend(Address::parse(&name.block.address));
            }
        }
        addresses
    }

    fn add_stack_with_state(&mut self, old: &Stack, new: &Stack) {
        let current = &self.older.current;
        let is_predicted = new.plan.is_none() && old.has_same_state(new);
        let mut defaults = BTreeSet::new();
        if is_predicted {
            defaults = find_defaults_in_question(old, new);
            defaults.retain(|name| is_default_in_use(old, name));
        }
        for (id, _) in new.records_enumerated() {
            let is_removed = |stack: &Stack| stack.rows.change(id).action.removes_object();
            // A default can remove any object of the stack.
            let may_be_lost = is_removed(new) || !defaults.is_empty();
            if !may_be_lost || is_predicted && is_removed(old) {
                continue;
            }
            let row = &new.rows[id];
            if let Some(claim) = row.recorded_claim() {
                let object = OlderObject {
                    owner: old.id,
                    row: Some(id).filter(|_| old.has_same_state(new)),
                    address: &row.address,
                    key: ObjectKey::new(&row.address, claim),
                    missing_scope: None,
                };
                self.add_users_of_object(new.id, &object);
            }
            for used in overlap_uses_of_row(&new.overlap_uses, id) {
                self.add_rows(new.id, current.claims.rows_with_key(used.key));
            }
        }
        if !defaults.is_empty() {
            self.parts.entry(new.id).or_default().defaults = defaults;
        }
    }

    /// Returns whether another stack needs the object. `owner` is today's id of its stack.
    #[deny(clippy::wildcard_enum_match_arm)]
    fn add_users_of_object(&mut self, owner: StackId, object: &OlderObject) -> bool {
        self.owners.insert(owner);
        let (older, mut has_users) = (self.older, false);
        for user in object.find_users([&older.snapshot, &older.current]) {
            has_users |= match user {
                User::Manager(row) | User::IgnoredManager(row) | User::Content(row, _) => {
                    self.add_rows(owner, [row])
                }
                User::Reader(reader) => {
                    self.add_rows(owner, reader.party.row());
                    reader.party.stack != owner
                }
                // These count as they are, so only the owner needs an assumed row.
                User::Search(row) | User::Mention(row, ..) => row.stack != owner,
                User::Argument(party, ..) => party.stack != owner,
            };
        }
        let reads = self.readers.find(object, Some(owner));
        let key = LazyCell::new(|| find_assumed_key(&self.older.snapshot, object));
        // No state has a row for an ephemeral resource.
        for found in reads
            .iter()
            .filter(|found| found.read.block.data_source().is_some())
        {
            let parts = self.parts.entry(found.stack).or_default();
            (parts.reads).extend((*key).clone().map(|key| (found.read.address.clone(), key)));
            parts.has_assumed_scope |= found.is_scope_assumed;
        }
        has_users || !reads.is_empty()
    }

    /// Returns whether one of the rows is in another stack than `owner`.
    fn add_rows(&mut self, owner: StackId, rows: impl IntoIterator<Item = RowRef>) -> bool {
        let (current, mut has_others) = (&self.older.current, false);
        for row in rows.into_iter().filter(|row| row.stack != owner) {
            has_others = true;
            if current.stacks.lazy(row.stack).state.is_none() {
                let parts = self.parts.entry(row.stack).or_default();
                parts.resources.insert(current.address(row).clone());
            }
        }
        has_others
    }
}

/// Whether a resource gets another id, and the planner would keep the assumed one. The findings of the
/// new id must not get lost.
fn hides_new_id(assumed: &StateRow, stacks: [&Stack; 2]) -> bool {
    let known = ResourceType::find(&assumed.address.resource_type);
    let find_id = |stack: &Stack| {
        let row = stack
            .rows
            .unpack_all()
            .iter()
            .find(|row| row.address == assumed.address);
        Some(row?.planned_claim()?.id.clone())
    };
    known.recorded_names(assumed).is_empty()
        && matches!(stacks.map(find_id), [Some(old), Some(new)] if old != new)
}

/// The key that an object has in the assumed state of its stack.
fn find_assumed_key(older: &Snapshot, object: &OlderObject) -> Option<ObjectKey> {
    if object.missing_scope.is_none() {
        return Some(object.key.clone());
    }
    let addresses = BTreeSet::from([object.address.clone()]);
    let row = assume_rows(&older.stacks[object.owner], &older.registry, &addresses).pop()?;
    let claim = older.registry.claim(&row, false).ok()?;
    Some(ObjectKey::new(object.address, &claim))
}

/// The row of a data source that has found an object.
fn assume_read((address, object): (Address, ObjectKey)) -> RecordedRow {
    let identity = Identity {
        id: object.id,
        realm: object.realm,
        origin: IdOrigin::Inventory,
    };
    let rules = ProviderRules::for_type(&address.resource_type);
    let provider = rules.public_source().unwrap_or_default();
    RecordedRow {
        row: StateRow::new(address, provider.into(), RowAttributes::default()),
        inventory_verdict: Some(Box::new(RowVerdict {
            looks_up: Some(identity.clone()),
            identity: Ok(identity),
            is_by_comment: false,
        })),
    }
}

/// The sorted outputs of a stack. `None` if it may have more.
fn list_outputs(outputs: &StackOutputs) -> Option<Box<[ArcStr]>> {
    let names = outputs.planned().map(ArcStr::from);
    outputs.is_complete.then(|| names.collect())
}

/// Decides without a plan whether a stack with a state may lose an object that its older version keeps.
fn may_remove_more(old: &LazyStack, new: &LazyStack) -> bool {
    let roots = old.module().zip(new.module());
    new.plan.is_some()
        || !old.has_same_changes(new)
        || roots.is_some_and(|(before, after)| find_edited_defaults(before, after).next().is_some())
}

/// The variables with an edited default, and those that keep an edited block from being compared.
/// Both stacks have the same state.
fn find_defaults_in_question(old: &Stack, new: &Stack) -> BTreeSet<Box<str>> {
    let recorded = new.rows.indices().take(new.record_count());
    let doubtful = Vec::from_iter(recorded.filter(|id| {
        let [before, after] = [old, new].map(|stack| &stack.rows.unpack_all()[*id].extras);
        after.doubt.is_some() && after.doubt != before.doubt
            || after.replacement_doubt.is_some()
                && after.replacement_doubt != before.replacement_doubt
    }));
    let mut names = BTreeSet::from_iter(deciding_variables(new, &doubtful));
    // The edited block may tell values apart that gave the same state before.
    names.retain(|name| is_value_shown(old, name));
    if let Some((before, after)) = old.module().zip(new.module()) {
        names.extend(find_edited_defaults(before, after).map(Box::from));
    }
    names
}

/// The variables that have a default in both versions of a module, with another text.
fn find_edited_defaults<'m>(old: &Module, new: &'m Module) -> impl Iterator<Item = &'m str> {
    let read = |module: &Module, name: &str| {
        let default = module.variables.get(name)?.attribute("default")?;
        Some(default.file.source().slice(default.value.span).to_owned())
    };
    new.variables.names().filter(move |name| {
        let defaults = read(old, name).zip(read(new, name));
        defaults.is_some_and(|(before, after)| before != after)
    })
}
