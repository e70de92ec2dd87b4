//! Chooses the rows that stand in for missing states, and the defaults that count.
//!
//! A stack gets only the rows that the change concerns: those whose object or key it removes while
//! another stack uses that, and the rows of these users. All other stacks keep their plans.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use arcstr::ArcStr;
use rayon::prelude::*;

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{ObjectKey, RowRef};
use crate::engine::plan::{
    LazyStack, LostIds, NewRead, ResolvedRow, Stack, overlap_uses_of_row, rows,
};
use crate::identity::overlap::OverlapKey;
use crate::identity::{
    Address, IdOrigin, Identity, Mode, ProviderRules, ResourceType, RowAttributes, StateRow,
    find_ids,
};
use crate::inputs::config::Module;
use crate::inputs::project::{AssumedState, Assumptions, RowId, StackId, StackInput};
use crate::inputs::state::{RecordedRow, RowVerdict};

use super::OlderSnapshot;

/// The parts of one stack that need assumptions.
#[derive(Default)]
struct ConcernedParts {
    /// The addresses of its resources in the older revision.
    resources: BTreeSet<Address>,
    /// Its data sources, each with the object that it asks for.
    reads: BTreeMap<Address, ObjectKey>,
    /// The edited defaults that its state confirms.
    defaults: BTreeSet<Box<str>>,
}

/// The search for the concerned parts of all stacks.
struct ConcernSearch<'a> {
    older: &'a OlderSnapshot,
    /// The older id of each stack that may differ.
    predecessors: HashMap<StackId, StackId>,
    /// The data sources without a row, by the id that they ask for.
    reads: HashMap<&'a str, Vec<(StackId, &'a NewRead)>>,
    parts: BTreeMap<StackId, ConcernedParts>,
}

impl OlderSnapshot {
    pub(super) fn find_assumptions(&self) -> HashMap<StackId, Assumptions> {
        let mut search = ConcernSearch::new(self);
        for &id in &self.revision.edited {
            if let Some(stacks @ [old, new]) = search.find_versions(id) {
                if needs_assumed_state(stacks, &self.current) {
                    search.add_stack_without_state(old.force(), new.force());
                } else if new.state.is_some() {
                    search.add_stack_with_state(old.force(), new.force());
                }
            }
        }
        let parts = std::mem::take(&mut search.parts).into_par_iter();
        let assumptions = parts.filter_map(|(id, parts)| {
            let stacks = search.find_versions(id)?;
            Some((id, self.assume(stacks, parts)?))
        });
        assumptions.collect()
    }

    fn assume(
        &self,
        stacks @ [old, new]: [&LazyStack; 2],
        parts: ConcernedParts,
    ) -> Option<Assumptions> {
        if !needs_assumed_state(stacks, &self.current) {
            return (!parts.defaults.is_empty()).then_some(Assumptions {
                state: None,
                used_defaults: parts.defaults,
            });
        }
        let old = old.force();
        let ids = old.rows.iter_enumerated();
        let ids = ids.filter(|(_, row)| parts.resources.contains(&row.address));
        let ids = BTreeSet::from_iter(ids.map(|(id, _)| id));
        let mut resources = rows::assume_rows(old, &self.snapshot.registry, &ids);
        resources.retain(|row| !hides_new_id(row, [old, new.force()]));
        let reads = parts.reads.into_iter().map(assume_read);
        let records = resources.into_iter().map(RecordedRow::from).chain(reads);
        let keys = ids.iter().flat_map(|id| keys_of_row(old, *id));
        let state = AssumedState::new(records.collect(), keys.collect(), list_outputs(old));
        // The assumed rows agree with the defaults, unless the stack gets other values.
        let uses_defaults = stacks.iter().all(|it| !it.completeness.inputs.is_partial());
        let root = new.module().filter(|_| uses_defaults);
        let variables = root.into_iter().flat_map(|root| root.variables.names());
        Some(Assumptions {
            state: Some(Arc::new(state)),
            used_defaults: variables.map(Box::from).collect(),
        })
    }
}

impl<'a> ConcernSearch<'a> {
    fn new(older: &'a OlderSnapshot) -> Self {
        let successors = older.revision.successors.iter();
        let predecessors = successors.filter_map(|(old, new)| Some(((*new)?, *old)));
        let mut reads: HashMap<_, Vec<_>> = HashMap::new();
        for (stack, read) in older.current.claims.new_reads() {
            if let Some(id) = read.id.as_deref() {
                reads.entry(id).or_default().push((stack, read));
            }
        }
        Self {
            older,
            predecessors: predecessors.collect(),
            reads,
            parts: BTreeMap::new(),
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

    fn add_stack_without_state(&mut self, old: &Stack, new: &Stack) {
        if list_outputs(old).is_some_and(|outputs| Some(outputs) != list_outputs(new)) {
            self.parts.entry(new.id).or_default();
        }
        let addresses = new.rows.iter_enumerated();
        let addresses: HashMap<_, _> = addresses.map(|(id, row)| (&row.address, id)).collect();
        let managed = old.rows.iter_enumerated();
        for (id, row) in managed.filter(|(_, row)| row.address.mode == Mode::Managed) {
            let kept = addresses.get(&row.address).copied();
            let kept_object = kept.and_then(|kept| planned_object(&new.rows[kept]));
            let kept_keys = Vec::from_iter(kept.iter().flat_map(|kept| keys_of_row(new, *kept)));
            let mut is_used = false;
            if let Some(object) = planned_object(row).filter(|it| Some(it) != kept_object.as_ref())
            {
                is_used |= self.add_users_of_object(new.id, &object);
                is_used |= self.may_be_configured(new.id, id, &object);
            }
            for key in keys_of_row(old, id).filter(|key| !kept_keys.contains(key)) {
                is_used |= self.add_rows(new.id, self.older.current.claims.rows_with_key(key));
            }
            if is_used {
                let parts = self.parts.entry(new.id).or_default();
                parts.resources.insert(row.address.clone());
            }
        }
    }

    fn add_stack_with_state(&mut self, old: &Stack, new: &Stack) {
        let current = &self.older.current;
        let is_predicted = new.plan.is_none() && old.has_same_state(new);
        let mut defaults = BTreeSet::new();
        if let Some((before, after)) = old.module().zip(new.module()).filter(|_| is_predicted) {
            let edited = find_edited_defaults(before, after);
            let used = edited.filter(|name| rows::is_default_in_use(old, &current.registry, name));
            defaults.extend(used.map(Box::from));
        }
        for (id, _) in new.records_enumerated() {
            let is_removed = |stack: &Stack| stack.rows[id].change.action.removes_object();
            // An edited default can remove any object of the stack.
            let may_be_lost = is_removed(new) || !defaults.is_empty();
            if !may_be_lost || is_predicted && is_removed(old) {
                continue;
            }
            let row = &new.rows[id];
            if let Some(claim) = row.recorded_claim() {
                self.add_users_of_object(new.id, &object_key(row, claim));
            }
            for key in keys_of_row(new, id) {
                self.add_rows(new.id, current.claims.rows_with_key(key));
            }
        }
        if !defaults.is_empty() {
            self.parts.entry(new.id).or_default().defaults = defaults;
        }
    }

    /// Returns whether another stack manages or reads the object.
    fn add_users_of_object(&mut self, owner: StackId, object: &ObjectKey) -> bool {
        let current = &self.older.current;
        let mut is_used = self.add_rows(owner, current.claims.rows_with_object(object));
        for (reader, read) in self.reads.get(&*object.id).into_iter().flatten() {
            if *reader != owner
                && read.address.resource_type == object.resource_type
                && is_in_realm(current.stacks.lazy(*reader), object)
            {
                let parts = self.parts.entry(*reader).or_default();
                parts.reads.insert(read.address.clone(), object.clone());
                is_used = true;
            }
        }
        is_used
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

    /// Whether another stack may have the id of an object in its state or in an argument.
    fn may_be_configured(&self, owner: StackId, row: RowId, object: &ObjectKey) -> bool {
        let mut ids = Vec::new();
        find_ids(&object.id, &mut |id, _| ids.push(id));
        let lost = LostIds {
            row,
            ids: ids.into(),
            full_id: Some(object.id.clone()),
        };
        let current = &self.older.current;
        let mut others = current.stacks.iter_lazy().filter(|it| it.id != owner);
        lost.ids.iter().any(|id| current.claims.is_mentioned(*id))
            || !lost.ids.is_empty() && others.any(|stack| stack.may_configure(&lost))
    }
}

/// Whether nothing is known about the state of a stack, and both versions write the same one.
fn needs_assumed_state([old, new]: [&LazyStack; 2], current: &Snapshot) -> bool {
    let lacks_state = |stack: &StackInput| {
        stack.state.is_none()
            && stack.unreadable.is_empty()
            && !stack.is_never_applied()
            && stack.completeness.is_deployed()
            && stack.completeness.is_root_module()
    };
    let has_one_state = || match [old, new].map(|stack| stack.find_state_address()) {
        [None, None] => old.id == new.id && old.backend == new.backend,
        [Some(before), Some(after)] => {
            before == after && current.claims.states.owners(&after).len() == 1
        }
        _ => false,
    };
    lacks_state(old) && lacks_state(new) && has_one_state()
}

/// Whether a resource gets another id, and the planner would keep the assumed one. The findings of the
/// new id must not get lost.
fn hides_new_id(assumed: &StateRow, stacks: [&Stack; 2]) -> bool {
    let known = ResourceType::find(&assumed.address.resource_type);
    let find_id = |stack: &Stack| {
        let row = stack.rows.iter().find(|row| row.address == assumed.address);
        Some(row?.planned_claim()?.id.clone())
    };
    known.recorded_names(assumed).is_empty()
        && matches!(stacks.map(find_id), [Some(old), Some(new)] if old != new)
}

/// A data source reads from a realm only if its stack has that realm.
fn is_in_realm(reader: &LazyStack, object: &ObjectKey) -> bool {
    let outline = &reader.outline;
    match &object.realm {
        Some(realm) => {
            outline.realms.contains(realm) || outline.realms_without_row.contains(realm.as_str())
        }
        None => true,
    }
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
fn list_outputs(stack: &Stack) -> Option<Box<[ArcStr]>> {
    let names = stack.outputs.planned().map(ArcStr::from);
    stack.outputs.is_complete.then(|| names.collect())
}

fn keys_of_row(stack: &Stack, row: RowId) -> impl Iterator<Item = OverlapKey> {
    let uses = overlap_uses_of_row(&stack.overlap_uses, row).iter();
    uses.map(|used| used.key)
}

fn planned_object(row: &ResolvedRow) -> Option<ObjectKey> {
    row.planned_claim().map(|claim| object_key(row, claim))
}

fn object_key(row: &ResolvedRow, claim: &Identity) -> ObjectKey {
    ObjectKey {
        id: claim.id.clone(),
        realm: claim.realm.clone(),
        resource_type: row.address.resource_type.clone(),
    }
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
