//! The facts about a stack that hold if an older revision of its configuration was applied.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::Address;
use gantrycd_identity::overlap::OverlapKey;

use crate::project::{StackId, StackInput, StackState, Workspace};
use crate::state::{RecordedRow, State, StateFormat};

/// The assumptions about one stack.
#[derive(Clone, Default)]
pub struct Assumptions {
    /// Only for a stack without a state, or with one that is older than the revision.
    pub state: Option<Arc<AssumedState>>,
    /// The root variables that get no other value than their default.
    pub used_defaults: BTreeSet<Box<str>>,
}

/// Stands in for a missing state. It has only the rows that the change concerns, and never counts as
/// a stored state.
#[derive(Debug)]
pub struct AssumedState {
    file: Arc<State>,
    /// The slots, lists and parents of its rows.
    pub keys: BTreeSet<OverlapKey>,
    /// Whether a data source has found its object only by its name, because a scope is unknown.
    pub has_assumed_scope: bool,
    /// The resources that it lacks if another stack has created their object first.
    pub collided: BTreeSet<Address>,
    /// Whether its first rows are those of a stored state that is older than the revision.
    pub extends_copy: bool,
}

impl PartialEq for AssumedState {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl AssumedState {
    /// `outputs` are sorted, and `None` if they are unknown.
    pub fn new(
        rows: Vec<RecordedRow>,
        keys: BTreeSet<OverlapKey>,
        outputs: Option<Box<[ArcStr]>>,
    ) -> Self {
        let file = State {
            outputs,
            ..State::new(StateFormat::Inventory, rows)
        };
        Self {
            file: file.into(),
            keys,
            has_assumed_scope: false,
            collided: BTreeSet::new(),
            extends_copy: false,
        }
    }

    /// Puts the rows and the outputs of a stored state in front.
    pub fn extend_copy(&mut self, copy: &State) {
        let copied = copy.rows.temporary();
        let rows = [copied.unpack_all(), self.file.rows.unpack_all()].concat();
        self.file = Arc::new(State {
            rows: rows.into(),
            digest: None,
            header_digest: None,
            ..copy.clone()
        });
        self.extends_copy = true;
    }
}

impl Workspace {
    pub fn set_assumptions(&mut self, assumptions: HashMap<StackId, Assumptions>) {
        self.pending_changes.stacks.extend(assumptions.keys());
        self.assumptions = assumptions;
    }
}

impl StackInput {
    /// The completeness stays that of a stack without these assumptions.
    pub fn with_assumptions(mut self, workspace: &Workspace) -> Self {
        let Some(assumptions) = workspace.assumptions.get(&self.id) else {
            return self;
        };
        let variables = Arc::make_mut(&mut self.input_variables);
        variables.confirm_defaults(&assumptions.used_defaults);
        if let Some(assumed) = &assumptions.state {
            let stack = Arc::make_mut(&mut self.definition);
            stack.state = Some(StackState {
                // No file has this path.
                path: (self.root.join(".gantrycd/assumed").join(&*stack.name)).into(),
                file: assumed.file.clone(),
                modified: None,
            });
            stack.assumed = Some(assumed.clone());
        }
        self
    }
}
