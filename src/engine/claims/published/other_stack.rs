//! Rebuilds `StackFacts` for a stack in another repository from the records it published to the
//! organization index, a database shared between repositories.
//!
//! For example, a record may say that a data source there reads a bucket managed in this checkout.
//! Once that is expressed as facts, the regular cross-stack checks can tell that deleting the
//! bucket breaks the other stack.
//!
//! The facts only cover what this checkout queried, and contain no planned changes, since we know
//! nothing about the other stack's next apply.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::project::{RowId, StackId, StateAddress, StateIdentity};
use gantrycd_inputs::published::{IndexKey, IndexRow, IndexUsage, PublishedOverlap, ReadBy};
use gantrycd_plan::{Action, LookupName, OverlapUse, RowServers, StackOutputs};

use super::IndexSubject;
use super::ids::IdsBuilder;
use crate::index::facts::{
    Manager, ObjectReader, ObjectUse, StackFacts, StatePresence, StateRead, UseRole,
};
use crate::index::output_uses::OutputUse;
use crate::index::packed_uses::PackedUses;
use crate::index::search_results::SearchFacts;
use crate::index::short_ids::ShortIds;
use crate::index::types::to_type_keys;
use crate::model::{ObjectKey, Timing};

/// The stacks in other repositories that share something with this checkout.
#[derive(PartialEq, Eq, Default, Debug)]
pub struct OtherStacks {
    pub stacks: BTreeMap<StackId, OtherStack>,
    /// For each state that this checkout writes, the stacks in other repositories that write it
    /// too.
    pub writers: BTreeMap<StateAddress, Vec<StackId>>,
    /// The age of the last response, formatted for display. Only set while the organization index
    /// isn't responding.
    pub outdated_by: Option<String>,
}

#[derive(PartialEq, Eq, Debug)]
pub struct OtherStack {
    pub facts: Arc<StackFacts>,
    /// The published records. A `RowId` in `facts` is the index of that resource's first record in
    /// this list.
    pub uses: Vec<OtherUse>,
}

/// A published record, together with the subject that its key stands for.
#[derive(PartialEq, Eq, Debug)]
pub struct OtherUse {
    pub subject: IndexSubject,
    pub row: Arc<IndexRow>,
}

/// Groups a stack's records by resource. The address is used if available, but hidden repositories
/// don't expose addresses.
#[derive(PartialEq, Eq, Hash)]
enum ResourceKey<'a> {
    Address(&'a str, bool),
    Object(IndexKey),
    Position(usize),
}

impl OtherStack {
    /// Builds a stack and its facts from its published records. Given a state, `answered_outputs`
    /// lists the outputs that the index has answered a query for, even if it returned no records.
    pub fn new<'a>(
        state: StateIdentity,
        id: StackId,
        uses: Vec<OtherUse>,
        answered_outputs: impl Fn(&[Box<str>]) -> &'a [ArcStr],
    ) -> Self {
        let mut facts = FactsBuilder::default();
        let mut rows = HashMap::new();
        for (position, used) in uses.iter().enumerate() {
            let row = *rows.entry(used.resource_key(position)).or_insert(position);
            facts.add(RowId::new(row), used, &answered_outputs);
        }
        Self {
            facts: Arc::new(facts.finish(id, state)),
            uses,
        }
    }

    /// Builds a stack that writes the same state as one in this checkout. Its facts are left empty,
    /// because every one of its objects would otherwise be a duplicate.
    pub fn with_same_state(state: StateIdentity, id: StackId, uses: Vec<OtherUse>) -> Self {
        Self {
            facts: Arc::new(FactsBuilder::default().finish(id, state)),
            uses,
        }
    }
}

impl OtherUse {
    pub fn new(subject: &IndexSubject, row: &IndexRow) -> Self {
        Self {
            subject: subject.clone(),
            row: Arc::new(row.clone()),
        }
    }

    fn resource_key(&self, position: usize) -> ResourceKey<'_> {
        let details = &self.row.details;
        match (&details.usage, self.row.resource_address()) {
            (IndexUsage::ReadsOutput { .. }, _) => ResourceKey::Position(position),
            (_, Some(address)) => ResourceKey::Address(address, details.lifecycle.is_deposed),
            (IndexUsage::Manages { .. }, None) => ResourceKey::Object(self.row.key),
            (IndexUsage::Overlaps(overlap), None) => overlap
                .object
                .map_or(ResourceKey::Position(position), ResourceKey::Object),
            (_, None) => ResourceKey::Position(position),
        }
    }

    /// Returns the published address, or a placeholder with the right resource type if there is no
    /// suitable one.
    fn address(&self, row: RowId, resource_type: &ArcStr) -> Address {
        let published = self.row.resource_address().and_then(Address::parse);
        let published = published.filter(|address| address.resource_type == *resource_type);
        published.unwrap_or_else(|| Address {
            module: ModulePath::default(),
            mode: Mode::Managed,
            resource_type: resource_type.clone(),
            name: row.index().to_string().into(),
            key: None,
        })
    }

    fn manager(&self, is_declared: bool) -> UseRole {
        let is_deposed = self.row.details.lifecycle.is_deposed;
        UseRole::Manager(Manager {
            action: Action::Keep,
            on_conflict: None,
            presence: if is_deposed {
                StatePresence::Deposed
            } else {
                StatePresence::Current
            },
            has_provider_id: !is_declared,
            needs_object: !is_deposed,
            changes_identity: false,
        })
    }
}

#[derive(Default)]
struct FactsBuilder {
    objects: Vec<ObjectUse>,
    /// Placeholder objects for resources with an overlap, used if this checkout didn't query the
    /// object itself.
    overlapping_objects: BTreeMap<RowId, ObjectUse>,
    overlap_uses: Vec<OverlapUse>,
    ids: IdsBuilder,
    written_state: Option<StateAddress>,
    state_reads: Vec<StateRead>,
    outputs: StackOutputs,
    output_uses: Vec<OutputUse>,
}

impl FactsBuilder {
    fn add<'a>(
        &mut self,
        row: RowId,
        used: &OtherUse,
        answered_outputs: impl Fn(&[Box<str>]) -> &'a [ArcStr],
    ) {
        match (&used.subject, &used.row.details.usage) {
            (IndexSubject::Object(object), IndexUsage::Manages { is_declared }) => {
                let role = used.manager(*is_declared);
                self.objects.push(object_use(row, used, object, role));
            }
            (IndexSubject::Object(object), IndexUsage::Reads { by }) => {
                let role = reader(object, by);
                self.objects.push(object_use(row, used, object, role));
            }
            (IndexSubject::Overlap(..), IndexUsage::Overlaps(overlap)) => {
                self.add_overlap(row, used, overlap);
            }
            (IndexSubject::Id(id, _), _) => self.ids.add(row, id, &used.row),
            (IndexSubject::State(values), IndexUsage::WritesState { has_all_outputs }) => {
                self.written_state = Some(StateAddress::Remote(values.clone()));
                // We only know that an output is missing if we queried the index for it.
                if *has_all_outputs {
                    for name in answered_outputs(values).iter() {
                        let action = self.outputs.actions.entry(name.clone());
                        action.or_insert(Action::Destroy);
                    }
                }
            }
            (IndexSubject::State(values), IndexUsage::ReadsState) => {
                self.state_reads.push(StateRead {
                    row,
                    address: used.address(row, &arcstr::literal!("terraform_remote_state")),
                    state: StateAddress::Remote(values.clone()),
                    timing: Timing::Always,
                });
            }
            (IndexSubject::Output(_, name), IndexUsage::DeclaresOutput) => {
                self.outputs.actions.insert(name.clone(), Action::Keep);
            }
            (IndexSubject::Output(values, name), IndexUsage::ReadsOutput { is_required }) => {
                self.output_uses.push(OutputUse {
                    state: Arc::new(StateAddress::Remote(values.clone())),
                    name: name.clone(),
                    is_required: *is_required,
                    is_mocked_without_outputs: false,
                    uncertainty: None,
                });
            }
            // No publisher writes any other combination of subject and usage.
            _ => {}
        }
    }

    fn add_overlap(&mut self, row: RowId, used: &OtherUse, overlap: &PublishedOverlap) {
        self.overlap_uses
            .extend(OverlapUse::from_published(row, overlap));
        if let Some(key) = overlap.object {
            let unknown = ObjectKey {
                id: key.to_string().into(),
                realm: None,
                resource_type: ArcStr::new(),
            };
            let object = object_use(row, used, &unknown, used.manager(false));
            self.overlapping_objects.insert(row, object);
        }
    }

    fn finish(mut self, id: StackId, mut state: StateIdentity) -> StackFacts {
        for object in &self.objects {
            self.overlapping_objects.remove(&object.row);
        }
        self.objects.extend(self.overlapping_objects.into_values());
        self.objects.sort_by_key(|object| object.row);
        self.overlap_uses.sort_by_key(|used| used.row);
        self.output_uses.sort();
        state.address = self.written_state;
        self.outputs.are_recorded = true;
        StackFacts {
            id,
            state,
            has_empty_state: false,
            objects: PackedUses::new(&self.objects),
            overlap_uses: self.overlap_uses.into(),
            ignored_objects: PackedUses::new(&[]),
            tentative_objects: PackedUses::new(&[]),
            ignored_overlap_uses: Default::default(),
            is_tentative: false,
            types: to_type_keys(
                self.objects
                    .iter()
                    .map(|it| (it.address.mode, &*it.address.resource_type)),
            ),
            unscoped_names: Box::default(),
            ids: self.ids.finish(),
            searches: SearchFacts::default(),
            short_ids: ShortIds::default(),
            successors: Default::default(),
            servers: RowServers::default(),
            new_reads: Box::default(),
            state_reads: self.state_reads.into(),
            declared_dependencies: Box::default(),
            outputs: self.outputs,
            output_uses: self.output_uses.into(),
            possible_reads: Box::default(),
        }
    }
}

fn object_use(row: RowId, used: &OtherUse, object: &ObjectKey, role: UseRole) -> ObjectUse {
    ObjectUse {
        row,
        address: used.address(row, &object.resource_type),
        id: object.id.clone(),
        realm: object.realm.clone(),
        timing: Timing::Always,
        role,
    }
}

fn reader(object: &ObjectKey, by: &ReadBy) -> UseRole {
    UseRole::Reader(ObjectReader {
        records_tags: false,
        name: match by {
            ReadBy::Search => None,
            ReadBy::Id => Some(LookupName::certain(object.id.clone()).into()),
            ReadBy::Name(hash) => Some(LookupName::certain(&**hash).into()),
        },
    })
}
