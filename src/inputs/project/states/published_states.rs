//! Reconstructs a stack's missing state from what its pipeline published to the organization index,
//! the database that repositories share. This lets a fresh clone be checked without access to any
//! backend.
//!
//! The index holds one `IndexRow` for each fact, such as "this resource manages that object".
//! Grouping these by resource address produces the [rows](gantrycd_identity::StateRow) of a
//! `State`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{
    Address, IdOrigin, IdSource, Identity, Mode, NoIdentity, ProviderRules, Realm, RowAttributes,
    StateRow, parse_output_address,
};

use crate::project::{RowId, StackDefinition, StackState, Workspace};
use crate::published::{IndexKey, IndexRow, IndexStack, IndexUsage, PublishedOverlap};
use crate::state::{InventoryFact, RecordedRow, RowVerdict, State, StateFormat};

/// The index rows published for each stack, keyed by the stack's name in this workspace.
pub type PublishedRows = BTreeMap<Box<str>, Arc<[IndexRow]>>;

/// A stack's state as reconstructed from the organization index. Like cached state without
/// attributes, it includes identities but no tags.
#[derive(Debug)]
pub struct PublishedState {
    rows: Arc<[IndexRow]>,
    /// The stack as it was published, possibly under a different name.
    pub source: Arc<IndexStack>,
    state: StackState,
    /// The published overlaps of each resource instance in `state`, in the same order.
    overlaps: Vec<Vec<PublishedOverlap>>,
}

impl PartialEq for PublishedState {
    fn eq(&self, other: &Self) -> bool {
        self.state == other.state
    }
}

impl Workspace {
    /// Sets the published rows to use for stacks that have no state of their own.
    pub fn set_published_rows(&mut self, published: &PublishedRows) {
        let states = published.iter().filter_map(|(name, rows)| {
            let known = self.published_states.get(name);
            let state = match known.filter(|known| known.rows == *rows) {
                Some(known) => known.clone(),
                None => Arc::new(PublishedState::new(&self.root, name, rows)?),
            };
            Some((name.clone(), state))
        });
        let states = states.collect();
        self.pending_changes.states_or_listing |= self.published_states != states;
        self.published_states = states;
    }
}

impl StackDefinition {
    /// Returns the stack's own state if it was read from a file, as opposed to published or
    /// assumed.
    pub fn local_state(&self) -> Option<&StackState> {
        if self.published.is_some() {
            return None;
        }
        self.stored_state()
    }

    /// Whether published state would be used for this stack: it has configuration but no state
    /// file, not even an unreadable one.
    pub fn accepts_published_state(&self) -> bool {
        self.root_module.is_some() && self.local_state().is_none() && self.unreadable.is_empty()
    }

    /// Returns the overlaps published for a resource instance, such as its use of a bucket's only
    /// policy. Returns `None` unless the stack's state comes from the organization index.
    pub fn published_overlaps(&self, row: RowId) -> Option<&[PublishedOverlap]> {
        if self.plan.is_some() {
            return None;
        }
        let published = self.published.as_ref()?;
        published.overlaps.get(row.index()).map(Vec::as_slice)
    }
}

pub(crate) fn attach_published_states(workspace: &Workspace, stacks: &mut [StackDefinition]) {
    for stack in stacks {
        if let Some(published) = workspace.published_states.get(&stack.name)
            && stack.accepts_published_state()
        {
            stack.state = Some(published.state.clone());
            stack.published = Some(published.clone());
        }
    }
}

impl PublishedState {
    /// Builds a state from a stack's published rows. Returns `None` if `rows` is empty.
    fn new(root: &Path, name: &str, rows: &Arc<[IndexRow]>) -> Option<Self> {
        let stack = &rows.first()?.stack;
        let mut resources: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for row in rows.iter().filter(|row| belongs_to_resource(row)) {
            let address = row.resource_address().and_then(Address::parse);
            let key = address.map(|address| (address, row.details.lifecycle.is_deposed));
            resources.entry(key).or_default().push(row);
        }
        let malformed_rows = resources.remove(&None).map_or(0, |rows| rows.len());
        let resources = resources
            .into_iter()
            .filter_map(|(key, uses)| Some((recorded_row(key?.0, &uses), overlaps(&uses))));
        let (records, overlaps): (Vec<_>, _) = resources.unzip();
        let missing_fact = if lacks_ids(&records) {
            Some(InventoryFact::Mentions)
        } else {
            lacks_names(&records).then_some(InventoryFact::PlainNames)
        };
        let file = State {
            // Use the state key as the lineage, so that stacks with the same published state can be
            // recognized as sharing it.
            lineage: Some(stack.state_key.to_string().into()),
            cached_at: Some(stack.published_at),
            malformed_rows,
            missing_facts: missing_fact.into_iter().collect(),
            lacks_digests: true,
            outputs: output_names(rows),
            ..State::new(StateFormat::Inventory, records)
        };
        Some(Self {
            rows: rows.clone(),
            source: stack.clone(),
            state: StackState {
                // A synthetic path that keeps the states of different stacks distinct.
                path: root.join(".gantrycd/index").join(name).into(),
                file: Arc::new(file),
                modified: Some(stack.published_at),
            },
            overlaps,
        })
    }
}

fn belongs_to_resource(row: &IndexRow) -> bool {
    match row.details.usage {
        IndexUsage::Manages { .. }
        | IndexUsage::Reads { .. }
        | IndexUsage::ReadsState
        | IndexUsage::OwnsId { .. }
        | IndexUsage::MentionsId { .. }
        | IndexUsage::OwnsName { .. }
        | IndexUsage::MentionsName { .. }
        | IndexUsage::Overlaps(_) => true,
        IndexUsage::WritesState { .. }
        | IndexUsage::DeclaresOutput
        | IndexUsage::HasBackendFile
        | IndexUsage::ReadsOutput { .. } => false,
    }
}

fn add_ids(attributes: &mut RowAttributes, uses: &[&IndexRow]) {
    let owned = uses.iter().filter_map(|row| match row.details.usage {
        IndexUsage::OwnsId { id } => Some(id),
        _ => None,
    });
    attributes.further_ids = owned
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    let mentions: BTreeSet<_> = uses.iter().filter_map(|row| row.mention()).collect();
    attributes.mentions = mentions.into_iter().collect();
    let names: BTreeSet<_> = uses.iter().filter_map(|row| row.own_name()).collect();
    attributes.names = names.into_iter().collect();
}

/// Whether the rows come from an older release that didn't publish object names. We can tell
/// because none has a stored name, even though a name can be derived from some resource's ID.
fn lacks_names(records: &[RecordedRow]) -> bool {
    let mut rows = records.iter().map(|record| &record.row);
    rows.clone().all(|row| row.attributes.names.is_empty())
        && rows.any(|row| !row.own_names().is_empty())
}

/// Whether the rows come from an older release that didn't publish owned or mentioned IDs. We can
/// tell because there are none, even though some resource has an ID that this release would
/// publish.
fn lacks_ids(records: &[RecordedRow]) -> bool {
    let mut rows = records.iter().map(|record| &record.row);
    rows.clone()
        .all(|row| row.attributes.further_ids.is_empty() && row.attributes.mentions.is_empty())
        && rows.any(|row| row.own_ids().next().is_some())
}

fn overlaps(uses: &[&IndexRow]) -> Vec<PublishedOverlap> {
    let overlaps = uses.iter().filter_map(|row| match &row.details.usage {
        IndexUsage::Overlaps(overlap) => Some(overlap.clone()),
        _ => None,
    });
    overlaps.collect()
}

/// Returns the sorted names of the published outputs, or `None` if the publisher didn't know the
/// state's address and therefore couldn't publish any.
fn output_names(rows: &[IndexRow]) -> Option<Box<[ArcStr]>> {
    let writes = |row: &IndexRow| matches!(row.details.usage, IndexUsage::WritesState { .. });
    let outputs = rows
        .iter()
        .filter(|row| row.details.usage == IndexUsage::DeclaresOutput);
    let names = outputs.filter_map(|row| parse_output_address(row.address.as_ref()?));
    let mut names: Box<[_]> = names.map(ArcStr::from).collect();
    names.sort();
    rows.iter().any(writes).then_some(names)
}

/// Builds one resource instance from the index rows that describe it. `uses` must not be empty.
fn recorded_row(address: Address, uses: &[&IndexRow]) -> RecordedRow {
    let lifecycle = uses[0].details.lifecycle;
    let identity = uses.iter().find_map(|row| identity(row));
    // Restore the ID attribute, because the planner compares the names in a recorded ID with the
    // resource's block.
    let source = IdSource::for_type(&address.resource_type, address.mode);
    let id = identity.as_ref().filter(|it| {
        it.origin == IdOrigin::Discovered && IndexKey::from_hidden_id(&it.id).is_none()
    });
    let attribute = |name: &str| Some(id.filter(|_| name == source.name())?.id.clone());
    let mut attributes = RowAttributes::with_id(source, attribute, None);
    attributes.survives_destroy = lifecycle.survives_destroy;
    attributes.has_sensitive_name = uses.iter().any(|row| row.has_sensitive_name);
    attributes.missing.lifecycle = lifecycle.is_unknown;
    add_ids(&mut attributes, uses);

    let rules = ProviderRules::for_type(&address.resource_type);
    // The index doesn't record providers, so infer one from the resource type.
    let provider = rules.public_source().unwrap_or_default();
    let reason = if rules.has_identities() {
        NoIdentity::NoId
    } else {
        NoIdentity::UnsupportedProvider
    };
    let verdict = RowVerdict {
        looks_up: if address.mode == Mode::Data {
            identity.clone()
        } else {
            None
        },
        identity: identity.ok_or(reason),
        is_by_comment: false,
    };
    RecordedRow {
        row: StateRow {
            deposed: lifecycle.is_deposed.then(|| arcstr::literal!("deposed")),
            is_tainted: lifecycle.is_tainted,
            skip_destroy: lifecycle.skip_destroy,
            ..StateRow::new(address, provider.into(), attributes)
        },
        inventory_verdict: Some(Box::new(verdict)),
    }
}

fn identity(row: &IndexRow) -> Option<Identity> {
    let origin = match row.details.usage {
        IndexUsage::Manages { is_declared: true } => IdOrigin::Declared,
        IndexUsage::Manages { is_declared: false } => IdOrigin::Discovered,
        IndexUsage::Reads { .. } => IdOrigin::Inventory,
        _ => return None,
    };
    let object = row.object.as_ref()?;
    Some(Identity {
        id: ArcStr::from(&*object.id),
        realm: object.realm.as_deref().map(Realm::parse).transpose().ok()?,
        origin,
    })
}
