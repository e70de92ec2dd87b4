//! Defines what we assume about a stack, given that the base revision of its configuration was
//! applied.
//!
//! Reviewing a change requires knowing what is already deployed, but state is often unavailable or
//! out of date. If the base revision declares a queue named `jobs`, we assume that the queue
//! exists. This *assumed state* is converted into ordinary [rows](gantrycd_identity::StateRow), so
//! the planner can use it like real state.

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

/// The scopes (accounts, projects or subscriptions) assumed for each stack during a review, in
/// addition to its `scopes` setting.
pub type AssumedScopes = BTreeMap<StackId, ScopeValues>;

/// The assumptions about one stack.
#[derive(Clone, Default)]
pub struct Assumptions {
    /// The assumed state. Only set if the stack has no state, or its cached state is older than the
    /// base revision.
    pub state: Option<AssumedState>,
    /// The root variables that are assumed not to be overridden by values we can't see, so their
    /// defaults can be trusted.
    pub used_defaults: BTreeSet<Box<str>>,
}

/// The state that applying a configuration would write, as far as it can be predicted from the
/// configuration.
#[derive(Default, Debug)]
pub struct AppliedConfiguration {
    /// The resource instances that definitely exist after the apply.
    pub rows: BTreeMap<Address, StateRow>,
    /// The `rows` whose tags are unknown, and may therefore put them in a realm or opt them out.
    pub unknown_tags: BTreeSet<Address>,
    /// The addresses of the resource instances in the stack's real state, after applying any
    /// `moved` blocks.
    pub recorded: BTreeSet<Address>,
    /// The types of resources that may exist but aren't in `rows`.
    pub uncertain_types: BTreeSet<ArcStr>,
    /// Whether a module couldn't be read, so that resources of any type may be missing from `rows`.
    pub has_unread_code: bool,
    /// The overlap keys of `rows`, which identify things that resources compete for or depend on,
    /// such as a bucket's only policy or a record's parent zone.
    pub keys: BTreeSet<OverlapKey>,
    /// The sorted output names, or `None` if they are unknown.
    pub outputs: Option<Box<[ArcStr]>>,
    pub output_shapes: OutputShapes,
    /// A digest of the names and known values of the outputs, and of parameters such as
    /// `aws_ssm_parameter`.
    pub output_digest: Option<Digest>,
}

/// A substitute for missing or outdated state. `stored_state` never returns it.
#[derive(Clone, Debug)]
pub struct AssumedState {
    pub applied: Arc<AppliedConfiguration>,
    /// The assumed results of the data sources that refer to a changed object in another stack.
    pub reads: BTreeMap<Address, AssumedRead>,
    /// The cloud-generated IDs of this stack's objects, as recorded by data source lookups in other
    /// stacks.
    pub found_ids: BTreeMap<Address, BTreeSet<IdHash>>,
    /// The resources that may never have been created, because another resource may have taken
    /// their object or name first.
    pub collided: BTreeSet<Address>,
    /// The stack's cached state, if it has one that predates the base revision. Its resource
    /// instances and outputs take precedence over the assumed ones.
    pub copy: Option<Arc<State>>,
}

/// The assumed result of a data source.
#[derive(Clone, PartialEq, Debug)]
pub enum AssumedRead {
    ByName(Identity),
    /// A lookup by tags or attributes. Holds the criteria and the IDs that they match.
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
    /// Whether the real state might contain a resource at `address` even if the assumed state
    /// doesn't.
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
    /// Installs the assumed state, and marks the assumed variable defaults as confirmed.
    /// `completeness` is left alone, so it still describes the stack without assumptions.
    pub fn assume(&mut self, assumptions: &Assumptions) {
        let variables = Arc::make_mut(&mut self.input_variables);
        variables.confirm_defaults(&assumptions.used_defaults);
        if let Some(assumed) = &assumptions.state {
            let stack = Arc::make_mut(&mut self.definition);
            stack.state = Some(StackState {
                // A synthetic path that doesn't exist on disk.
                path: (self.root.join(".gantrycd/assumed").join(&*stack.name)).into(),
                file: assumed.to_state().into(),
                modified: None,
            });
            stack.assumed = Some(assumed.clone().into());
        }
    }

    /// Whether the pipeline may override variable defaults, with no real state to show whether it
    /// does.
    pub fn has_unverifiable_defaults(&self) -> bool {
        self.completeness.inputs.is_partial() && self.real_state().is_none()
    }

    /// Whether a review has assumed a state or a scope for this stack.
    pub fn has_assumptions(&self) -> bool {
        self.assumed.is_some() || self.scopes.has_assumption()
    }

    /// Returns the stack's actual state, ignoring any assumed state.
    pub fn real_state(&self) -> Option<&Arc<State>> {
        match &self.assumed {
            Some(assumed) => assumed.copy.as_ref(),
            None => Some(&self.state.as_ref()?.file),
        }
    }
}
