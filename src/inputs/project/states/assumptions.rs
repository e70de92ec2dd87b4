//! The facts about a stack that hold if an older revision of its configuration was applied.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::cache::Digest;
use gantrycd_identity::IdHash;
use gantrycd_identity::overlap::OverlapKey;
use gantrycd_identity::{Address, IdOrigin, Identity, ProviderRules, RowAttributes, StateRow};

use crate::project::{StackId, StackInput, StackState, Workspace};
use crate::settings::{ScopeSource, ScopeValues};
use crate::state::{OutputShapes, RecordedRow, RowVerdict, State, StateFormat};

/// The values that a review adds to the `scopes` setting of each stack.
pub type AssumedScopes = BTreeMap<StackId, ScopeValues>;

/// The assumptions about one stack.
#[derive(Clone, Default)]
pub struct Assumptions {
    /// Only for a stack without a state, or with one that is older than the revision.
    pub state: Option<AssumedState>,
    /// The root variables that get no other value than their default.
    pub used_defaults: BTreeSet<Box<str>>,
}

/// The state that the apply of a configuration writes, as far as that configuration shows it.
#[derive(Default, Debug)]
pub struct AppliedConfiguration {
    /// The resources that certainly exist.
    pub rows: BTreeMap<Address, StateRow>,
    /// Those that a stored state has too, perhaps before a `moved` block.
    pub recorded: BTreeSet<Address>,
    /// The types of the resources that may exist, and have no row.
    pub uncertain_types: BTreeSet<ArcStr>,
    /// Whether a module was not read, so that any type can be among those.
    pub has_unread_code: bool,
    /// The slots, lists and parents of its rows.
    pub keys: BTreeSet<OverlapKey>,
    /// Sorted. `None` if they are unknown.
    pub outputs: Option<Box<[ArcStr]>>,
    pub output_shapes: OutputShapes,
    /// Stands for the names and the known values of the outputs and parameters.
    pub output_digest: Option<Digest>,
}

/// Stands in for a missing state. It never counts as a stored one.
#[derive(Clone, Debug)]
pub struct AssumedState {
    pub applied: Arc<AppliedConfiguration>,
    /// The data sources that mean a changed object of another stack.
    pub reads: BTreeMap<Address, AssumedRead>,
    /// The generated ids of its objects, as the searches of other stacks have recorded them.
    pub found_ids: BTreeMap<Address, BTreeSet<IdHash>>,
    /// The resources that it lacks if another stack has created their object first.
    pub collided: BTreeSet<Address>,
    /// A stored state that is older than the revision. Its rows and its outputs win.
    pub copy: Option<Arc<State>>,
}

/// The result of a data source.
#[derive(Clone, PartialEq, Debug)]
pub enum AssumedRead {
    ByName(Identity),
    /// Has the criteria, and the ids that they find.
    BySearch(Box<RowAttributes>),
}

impl PartialEq for AssumedState {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.applied, &other.applied)
            && self.reads == other.reads
            && self.found_ids == other.found_ids
            && self.collided == other.collided
            && self.copy.is_some() == other.copy.is_some()
    }
}

impl AssumedState {
    /// Whether the real state may have a resource of which this one has no row.
    pub fn may_lack(&self, address: &Address) -> bool {
        self.applied
            .uncertain_types
            .contains(&address.resource_type)
            || self.applied.has_unread_code && !address.module.steps().is_empty()
    }

    fn add_found_ids(&self, mut row: StateRow) -> RecordedRow {
        if let Some(found) = self.found_ids.get(&row.address) {
            let mut ids = found.clone();
            ids.extend(row.attributes.further_ids.iter());
            row.attributes.further_ids = ids.into_iter().collect();
        }
        row.into()
    }

    fn to_state(&self) -> State {
        let applied = &self.applied;
        let resources = applied
            .rows
            .values()
            .map(|row| self.add_found_ids(row.clone()));
        let Some(copy) = &self.copy else {
            let reads = self.reads.iter().map(|(address, it)| it.to_row(address));
            return State {
                outputs: applied.outputs.clone(),
                output_shapes: applied.output_shapes.clone(),
                ..State::new(StateFormat::Inventory, resources.chain(reads).collect())
            };
        };
        let mut rows = copy.rows.temporary().unpack_all().to_vec();
        rows.extend(resources.filter(|it| !applied.recorded.contains(&it.row.address)));
        State {
            rows: rows.into(),
            digest: None,
            header_digest: None,
            ..State::clone(copy)
        }
    }
}

impl AssumedRead {
    pub fn by_name(object: &Identity) -> Self {
        Self::ByName(Identity {
            origin: IdOrigin::Inventory,
            ..object.clone()
        })
    }

    fn to_row(&self, address: &Address) -> RecordedRow {
        let rules = ProviderRules::for_type(&address.resource_type);
        let provider = rules.public_source().unwrap_or_default().into();
        match self {
            Self::BySearch(attributes) => {
                StateRow::new(address.clone(), provider, *attributes.clone()).into()
            }
            Self::ByName(identity) => RecordedRow {
                row: StateRow::new(address.clone(), provider, RowAttributes::default()),
                inventory_verdict: Some(Box::new(RowVerdict {
                    looks_up: Some(identity.clone()),
                    identity: Ok(identity.clone()),
                    is_by_comment: false,
                })),
            },
        }
    }
}

impl Workspace {
    pub fn set_assumptions(&mut self, assumptions: BTreeMap<StackId, Assumptions>) {
        self.pending_changes.stacks.extend(assumptions.keys());
        self.assumptions = assumptions;
    }

    pub fn set_assumed_scopes(&mut self, scopes: AssumedScopes) {
        self.pending_changes.stacks.extend(scopes.keys());
        self.assumed_scopes = scopes;
    }

    pub fn add_assumptions_to(&self, input: &mut StackInput) {
        if let Some(values) = self.assumed_scopes.get(&input.id) {
            input.scopes.add(values, &ScopeSource::Assumed);
        }
        if let Some(assumptions) = self.assumptions.get(&input.id) {
            input.assume(assumptions);
        }
    }
}

impl StackInput {
    /// Gives the stack its assumed state, and confirms the defaults that it is assumed to use. The
    /// completeness stays that of a stack without these assumptions.
    pub fn assume(&mut self, assumptions: &Assumptions) {
        let variables = Arc::make_mut(&mut self.input_variables);
        variables.confirm_defaults(&assumptions.used_defaults);
        if let Some(assumed) = &assumptions.state {
            let stack = Arc::make_mut(&mut self.definition);
            stack.state = Some(StackState {
                // No file has this path.
                path: (self.root.join(".gantrycd/assumed").join(&*stack.name)).into(),
                file: assumed.to_state().into(),
                modified: None,
            });
            stack.assumed = Some(assumed.clone().into());
        }
    }

    /// Whether the pipeline may override variable defaults, and no state shows if it does.
    pub fn has_open_defaults(&self) -> bool {
        self.completeness.inputs.is_partial() && self.real_state().is_none()
    }

    /// Whether a review has assumed a state or a scope for the stack.
    pub fn has_assumptions(&self) -> bool {
        self.assumed.is_some() || self.scopes.has_assumption()
    }

    /// Its state without any assumption.
    pub fn real_state(&self) -> Option<&Arc<State>> {
        match &self.assumed {
            Some(assumed) => assumed.copy.as_ref(),
            None => Some(&self.state.as_ref()?.file),
        }
    }
}
