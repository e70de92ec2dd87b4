//! Translates between [`StackFacts`] and the organization index, so that stacks in different
//! repositories can be compared.
//!
//! The organization index is a database to which repositories publish what their states contain. A
//! stack with a bucket publishes that it manages the bucket's ARN, and queries which stacks in
//! other repositories manage or read it. Each thing that can be published or queried is an
//! [`IndexSubject`]. An object is published with its *realm*, an optional tag value that tells
//! apart objects with equal IDs.
//!
//! Subjects include the keys of *overlaps*, where different resources meet in a *slot* (a unique
//! name or setting), a *list* (a table's routes) or a *parent* (a DNS zone).

mod ids;
mod other_stack;

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_identity::ProviderRules;
use gantrycd_identity::naming::{hash_name, id_has_name};
use gantrycd_identity::overlap::{OverlapKey, OverlapRole};
use gantrycd_inputs::project::{RowId, StateAddress};
use gantrycd_inputs::published::{
    IndexKey, IndexUsage, PublishedObject, PublishedOverlap, ReadBy, STATE_TYPE,
};
use gantrycd_language::eval::has_holes;
use gantrycd_plan::OverlapUse;

use crate::index::facts::{ObjectUse, StackFacts, UseRole};
use crate::model::ObjectKey;

pub use ids::{IdRole, RecordedAs, RecordedId, ScopedId};
pub use other_stack::{OtherStack, OtherStacks, OtherUse};

/// Something that stacks can share, and for which the organization index has a key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum IndexSubject {
    Object(ObjectKey),
    /// A slot, list or parent. Each role has its own key, so that a query for one DNS record's zone
    /// doesn't also fetch thousands of other records.
    Overlap(OverlapKey, OverlapRole),
    Id(ScopedId, IdRole),
    /// A remote state, identified by the values in [`StateAddress::Remote`]. Local states aren't
    /// published, because many repositories use the same paths.
    State(Box<[Box<str>]>),
    Output(Box<[Box<str>]>, ArcStr),
}

/// A stack's current use of a subject, to be published to the organization index.
pub struct RecordedUse {
    pub subject: IndexSubject,
    pub usage: IndexUsage,
    /// The resource instance involved. `None` for the state that the stack writes, and for outputs.
    pub row: Option<RowId>,
}

impl IndexSubject {
    pub fn state(address: &StateAddress) -> Option<Self> {
        remote_values(address).map(Self::State)
    }

    pub fn output(address: &StateAddress, name: &str) -> Option<Self> {
        Some(Self::Output(remote_values(address)?, name.into()))
    }

    pub fn key(&self) -> IndexKey {
        match self {
            Self::Object(object) => object_key(object),
            Self::Overlap(key, role) => {
                let key = format!("{:016x}", u64::from(*key));
                IndexKey::new(["overlap", role.as_str(), &key])
            }
            Self::Id(id, role) => id.key(*role),
            Self::State(values) => IndexKey::for_object(STATE_TYPE, None, &state_id(values)),
            Self::Output(values, name) => IndexKey::new(["output", &state_id(values), name]),
        }
    }

    /// Returns the ID, realm and type to publish. Only objects and states have these columns.
    pub fn published_object(&self) -> Option<PublishedObject> {
        match self {
            Self::Object(object) => Some(PublishedObject {
                id: object.id.as_str().into(),
                realm: object.realm.as_ref().map(|realm| realm.as_str().into()),
                resource_type: object.resource_type.as_str().into(),
            }),
            Self::State(values) => Some(PublishedObject {
                id: state_id(values).into(),
                realm: None,
                resource_type: STATE_TYPE.into(),
            }),
            Self::Overlap(..) | Self::Id(..) | Self::Output(..) => None,
        }
    }
}

fn remote_values(address: &StateAddress) -> Option<Box<[Box<str>]>> {
    match address {
        StateAddress::Remote(values) => Some(values.clone()),
        StateAddress::File(_) | StateAddress::Unit(_) | StateAddress::Parameter(_) => None,
    }
}

fn state_id(values: &[Box<str>]) -> String {
    IndexKey::new(values.iter().map(|value| &**value)).to_string()
}

fn object_key(object: &ObjectKey) -> IndexKey {
    let realm = object.realm.as_ref().map(|realm| realm.as_str());
    IndexKey::from_hidden_id(&object.id)
        .unwrap_or_else(|| IndexKey::for_object(&object.resource_type, realm, &object.id))
}

/// Returns the roles to query for, which are those of the other resources that can be relevant to
/// `used`.
fn counterparts(used: &OverlapUse) -> &'static [OverlapRole] {
    let may_be_read = || !ProviderRules::for_type(&used.rule().resource_type).has_identities();
    match used.role() {
        OverlapRole::Slot if may_be_read() => &[OverlapRole::Slot, OverlapRole::Reader],
        OverlapRole::Slot => &[OverlapRole::Slot],
        OverlapRole::Reader => &[],
        OverlapRole::List => &[OverlapRole::List, OverlapRole::Child],
        OverlapRole::Child => &[OverlapRole::List],
        OverlapRole::Parent => &[OverlapRole::Parent, OverlapRole::Content],
        OverlapRole::Content => &[OverlapRole::Parent],
    }
}

impl StackFacts {
    /// Lists the subjects to query: everything that the stack may share with another one, now or
    /// after its next apply.
    pub fn index_subjects(&self) -> impl Iterator<Item = IndexSubject> {
        let objects = self.objects.unpack_all();
        let objects = objects.filter(|it| it.timing.is_recorded() || !has_holes(&it.id));
        let objects = objects.map(|it| IndexSubject::Object(it.key()));
        let overlaps = self.shared_overlap_uses().flat_map(|used| {
            counterparts(used)
                .iter()
                .map(|role| IndexSubject::Overlap(used.key, *role))
        });
        let states = self.state.address.iter().chain(self.read_states());
        let outputs = self.declared_outputs().chain(self.read_outputs());
        objects
            .chain(overlaps)
            .chain(self.recorded_ids().into_iter().map(RecordedId::counterpart))
            .chain(states.filter_map(IndexSubject::state))
            .chain(outputs.map(|used| used.subject))
    }

    /// Lists the uses to publish, in addition to [`Self::recorded_ids`]. They describe the stack as
    /// it is, and not the actions of its next apply.
    pub fn recorded_uses(&self) -> impl Iterator<Item = RecordedUse> {
        let objects = self.objects.select(|key| key.timing.is_recorded());
        // The entries of a list that the next apply removes are unknown, so it can't be published.
        let overlaps = self
            .shared_overlap_uses()
            .filter(|used| !used.is_new() && (used.stays() || used.role() != OverlapRole::List));
        // The index derives a use's role from its rule, so an ignored list would look authoritative.
        let overlaps = overlaps.filter(|used| used.role() == used.rule().role);
        let written = self.state.address.as_ref().and_then(IndexSubject::state);
        let written = written.map(|subject| RecordedUse {
            subject,
            usage: IndexUsage::WritesState {
                has_all_outputs: self.outputs.is_complete,
            },
            row: None,
        });
        let reads = self.state_reads.iter().filter(|it| it.timing.is_recorded());
        let reads = reads.filter_map(|read| {
            Some(RecordedUse {
                subject: IndexSubject::state(&read.state)?,
                usage: IndexUsage::ReadsState,
                row: Some(read.row),
            })
        });
        objects
            .map(recorded_object)
            .chain(overlaps.map(|used| self.recorded_overlap(used)))
            .chain(written)
            .chain(reads)
            .chain(self.declared_outputs())
            .chain(self.read_outputs())
    }

    /// Returns the uses of slots, lists and parents that can be compared across repositories. Keys
    /// that contain a scope label are excluded, because another repository may use the same label
    /// for a different account.
    fn shared_overlap_uses(&self) -> impl Iterator<Item = &OverlapUse> {
        self.overlap_uses
            .iter()
            .filter(|used| !used.has_label() && !used.is_alternative_key())
    }

    fn recorded_overlap(&self, used: &OverlapUse) -> RecordedUse {
        let object = self
            .uses_of_row(used.row)
            .iter()
            .find(|object| object.timing.is_recorded());
        RecordedUse {
            subject: IndexSubject::Overlap(used.key, used.role()),
            usage: IndexUsage::Overlaps(PublishedOverlap {
                key: used.key,
                rule: used.rule.stable_id(),
                effect: used.rule().effect,
                entries: used.entries().to_vec(),
                object: object.map(|object| object_key(&object.key())),
            }),
            row: Some(used.row),
        }
    }

    /// Lists the outputs to publish. This includes those that are declared but not in the state,
    /// because Terraform doesn't store null outputs.
    fn declared_outputs(&self) -> impl Iterator<Item = RecordedUse> {
        self.outputs.actions.keys().filter_map(|name| {
            Some(RecordedUse {
                subject: IndexSubject::output(self.state.address.as_ref()?, name)?,
                usage: IndexUsage::DeclaresOutput,
                row: None,
            })
        })
    }

    fn read_outputs(&self) -> impl Iterator<Item = RecordedUse> {
        let mut seen = BTreeSet::new();
        // Iterate in reverse, so that a required use takes precedence over an optional use of the
        // same output.
        let uses = self.output_uses.iter().rev();
        let uses = uses.filter(move |used| seen.insert((&used.state, &used.name)));
        uses.filter_map(|used| {
            Some(RecordedUse {
                subject: IndexSubject::output(&used.state, &used.name)?,
                usage: IndexUsage::ReadsOutput {
                    is_required: used.is_required && !self.has_empty_state,
                },
                row: None,
            })
        })
    }
}

fn recorded_object(object: &ObjectUse) -> RecordedUse {
    let usage = match &object.role {
        UseRole::Manager(manager) => IndexUsage::Manages {
            is_declared: !manager.has_provider_id,
        },
        UseRole::Reader(reader) => IndexUsage::Reads {
            by: match &reader.name {
                None => ReadBy::Search,
                Some(name) if id_has_name(&object.id, &name.text) => ReadBy::Id,
                Some(name) => ReadBy::Name(hash_name(&name.text).into()),
            },
        },
    };
    RecordedUse {
        subject: IndexSubject::Object(object.key()),
        usage,
        row: Some(object.row),
    }
}
