//! The outputs that a stack has, and those that it reads from other states.
//!
//! ```hcl
//! # network: the state also has the output vpc_id, which the user has renamed.
//! output "main_vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! locals { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! `StackOutputs` says that the next apply of `network` removes `vpc_id`. An `OutputRead` says that
//! the plan of `app` fails without it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::{AddressGap, NodeId, RowId, StateAddress};
use gantrycd_inputs::terragrunt::{OutputNeed, Unit, UnreadOutputs};
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

use super::change::Action;
use super::context::StackContext;
use super::uncertainty::Uncertainty;
use super::unknown_reference::UnknownReference;

/// A data source that reads the outputs of a known state.
#[derive(Clone, Debug)]
pub struct RemoteState {
    /// `None` if the block has no certain instance. Such a block is no dependency, but editors can
    /// follow its references.
    pub row: Option<RowId>,
    /// The state that it reads.
    pub address: StateAddress,
}

/// The state that one instance of a data source reads.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ReadTarget {
    Known {
        state: StateAddress,
        /// Whether a sensitive value is part of the address.
        is_sensitive: bool,
    },
    /// The arguments do not locate a state.
    Gap(AddressGap, Vec<UnknownReference>),
    /// The state is known, but not whether the block has an instance.
    UnknownInstances(Vec<UnknownReference>),
    /// The block has a syntax error, or the syntax of Terraform 0.11.
    Unreadable,
    OutdatedModule,
}

/// The outputs of a stack's root module.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct StackOutputs {
    /// The action of the next apply on each declared or recorded output.
    pub actions: BTreeMap<ArcStr, Action>,
    /// The names in `actions` that the state may not have yet, sorted.
    pub unrecorded: Box<[ArcStr]>,
    /// Whether the configuration certainly declares no other output.
    pub is_complete: bool,
    /// Whether the outputs in the state are known.
    pub are_recorded: bool,
    /// For a unit that was read except for one part: that part, and the outputs of all others.
    pub(crate) partial: Option<Box<(UnreadOutputs, BTreeSet<ArcStr>)>>,
}

/// A reference to an output of another state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OutputRead {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// The name without quotes, or the expression that computes it.
    pub location: Location,
    /// The whole reference, in the same file.
    pub reference: Span,
    /// Whether the name is written at `location`.
    pub is_literal: bool,
    /// Whether the reader's plan certainly fails without the output.
    pub is_required: bool,
    /// The reason why it is unknown whether the plan fails. `None` if the plan certainly fails or
    /// certainly does not.
    pub uncertainty: Option<Uncertainty>,
    /// Whether a mock of Terragrunt replaces it if the state has no outputs at all.
    pub is_mocked_without_outputs: bool,
    /// `None` for a reference in a Terragrunt file.
    pub(crate) module_node: Option<NodeId>,
}

impl OutputRead {
    /// The references of a unit to the outputs of its dependencies.
    pub(crate) fn find_in_unit(unit: &Unit) -> impl Iterator<Item = Self> {
        unit.output_reads.iter().map(|read| Self {
            state: Arc::new(StateAddress::Unit(read.directory.to_path_buf())),
            name: ArcStr::from(&*read.output.text),
            location: read.output.location.clone(),
            reference: read.output.reference,
            is_literal: read.output.is_literal,
            is_required: read.need == OutputNeed::Always,
            uncertainty: match &read.need {
                OutputNeed::Always | OutputNeed::Optional => None,
                OutputNeed::IfEnabled(condition) => {
                    Some(Uncertainty::UnknownEnabled(ArcStr::from(&**condition)))
                }
                OutputNeed::Unknown => Some(Uncertainty::UnknownCondition),
            },
            is_mocked_without_outputs: read.is_mocked_without_outputs,
            module_node: None,
        })
    }

    /// Whether only an unknown `enabled` of its dependency decides if the reader needs the output.
    pub fn fails_if_enabled(&self) -> bool {
        matches!(self.uncertainty, Some(Uncertainty::UnknownEnabled(_)))
    }
}

impl StackOutputs {
    /// Compares the declared outputs with the recorded ones.
    pub(crate) fn predict(stack: &StackContext) -> Self {
        let state = stack.state.as_ref();
        let recorded = state.and_then(|state| state.file.outputs.as_deref());
        let further = stack.unit.as_ref().map(|unit| &unit.further_outputs);
        let unread = further.and_then(|it| it.unread.as_ref());
        let is_read = declares_no_unseen_output(stack);
        let is_complete = is_read && unread.is_none();
        let undeclared = if is_complete {
            Action::Destroy
        } else {
            Action::Unknown
        };
        let names = recorded.into_iter().flatten();
        let mut actions: BTreeMap<_, _> = names.map(|name| (name.clone(), undeclared)).collect();
        let unrecorded = recorded.map_or(Action::Unknown, |_| Action::Create);
        let declared = || stack.module().into_iter().flat_map(|it| it.outputs.names());
        for name in declared() {
            match actions.get_mut(name) {
                Some(action) => *action = Action::Keep,
                None => _ = actions.insert(ArcStr::from(name), unrecorded),
            }
        }
        let possible = further.into_iter().flat_map(|it| &it.names).map(|it| &**it);
        for name in possible.clone() {
            let action = actions.entry(name.into()).or_insert(Action::Unknown);
            if *action == Action::Destroy {
                *action = Action::Unknown;
            }
        }
        let partial = unread.filter(|_| is_read).map(|unread| {
            let names = declared().chain(possible).map(ArcStr::from);
            Box::new((unread.clone(), names.collect()))
        });
        Self {
            partial,
            ..Self::new(actions, is_complete, recorded.is_some())
        }
    }

    pub(crate) fn new(
        actions: BTreeMap<ArcStr, Action>,
        is_complete: bool,
        are_recorded: bool,
    ) -> Self {
        let unrecorded = actions
            .iter()
            .filter(|(_, action)| matches!(action, Action::Create | Action::Unknown));
        Self {
            unrecorded: unrecorded.map(|(name, _)| name.clone()).collect(),
            actions,
            is_complete,
            are_recorded,
            partial: None,
        }
    }

    /// The outputs that the state may have after the next apply, sorted.
    pub fn planned(&self) -> impl Iterator<Item = &str> {
        let remaining = self
            .actions
            .iter()
            .filter(|(_, action)| **action != Action::Destroy);
        remaining.map(|(name, _)| name.as_str())
    }

    /// The outputs that the next apply removes, sorted.
    pub fn removed(&self) -> impl Iterator<Item = &ArcStr> {
        self.actions
            .iter()
            .filter_map(|(name, action)| (*action == Action::Destroy).then_some(name))
    }

    /// Whether the state certainly lacks an output after the next apply.
    pub fn will_lack(&self, name: &str) -> bool {
        self.actions
            .get(name)
            .map_or(self.is_complete, |action| *action == Action::Destroy)
    }

    /// The part of a unit that was not read, if no other part declares an output.
    pub fn only_possible_source(&self, name: &str) -> Option<&UnreadOutputs> {
        let (unread, declared) = self.partial.as_deref()?;
        (!declared.contains(name)).then_some(unread)
    }

    /// Whether no file that was read gives the state an output after the next apply.
    pub fn seems_to_lack(&self, name: &str) -> bool {
        self.will_lack(name) || self.only_possible_source(name).is_some()
    }
}

fn declares_no_unseen_output(stack: &StackContext) -> bool {
    let Some(root) = stack.module() else {
        return false;
    };
    let depends_on_unknown_tool = root.without_tofu_files.as_ref().is_some_and(|other| {
        stack.tool().is_none() && !other.outputs.names().eq(root.outputs.names())
    });
    let has_all_files = match stack.unit.as_ref().filter(|unit| unit.gap.is_some()) {
        Some(unit) => {
            !unit.further_outputs.is_unknown && root.files.iter().all(|it| it.is_complete())
        }
        None => root.has_all_blocks(),
    };
    has_all_files && !root.has_invalid_blocks && !depends_on_unknown_tool
}
