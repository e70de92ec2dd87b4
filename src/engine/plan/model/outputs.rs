//! Describes both sides of a dependency through outputs: the outputs that a stack provides, and its
//! references to other stacks' outputs.
//!
//! ```hcl
//! # network: the user has renamed this output, which is still called `vpc_id` in the state.
//! output "main_vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! locals { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! Here the [`StackOutputs`] of `network` predict that its next apply removes `vpc_id`, and an
//! [`OutputRead`] in `app` records that its plan fails without that output. Together they reveal a
//! breaking change.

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

/// A data source that reads outputs from a state whose address is known.
#[derive(Clone, Debug)]
pub struct RemoteState {
    /// The data source's row, or `None` if the block isn't certain to have an instance. In that
    /// case it isn't treated as a dependency, but editors can still navigate its references.
    pub row: Option<RowId>,
    /// The state that the data source reads.
    pub address: StateAddress,
}

/// The state that a data source instance reads, or the reason why we can't tell.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ReadTarget {
    Known {
        state: StateAddress,
        /// Whether the address includes a sensitive value.
        is_sensitive: bool,
    },
    /// The arguments aren't sufficient to locate a state. Includes the unknown references
    /// responsible.
    Gap(AddressGap, Vec<UnknownReference>),
    /// The state is known, but the block may have no instances.
    UnknownInstances(Vec<UnknownReference>),
    /// The block has a syntax error or uses Terraform 0.11 syntax.
    Unreadable,
    OutdatedModule,
}

/// A stack's root module outputs, and what the next apply does to them.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct StackOutputs {
    /// The next apply's action for each output in the configuration or the state.
    pub actions: BTreeMap<ArcStr, Action>,
    /// The sorted names from `actions` that may not be in the state yet.
    pub unrecorded: Box<[ArcStr]>,
    /// Whether we are certain that the configuration declares no other outputs.
    pub is_complete: bool,
    /// Whether we know which outputs the state contains.
    pub are_recorded: bool,
    /// For a Terragrunt unit that was fully read except for one part, such as a hook: that part,
    /// and the outputs declared everywhere else.
    pub(crate) partial: Option<Box<(UnreadOutputs, BTreeSet<ArcStr>)>>,
}

/// A reference to an output in another stack's state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OutputRead {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// The location of the output's name (without quotes), or of the expression that computes it.
    pub location: Location,
    /// The span of the whole reference, in the same file as `location`.
    pub reference: Span,
    /// Whether the name appears literally at `location`.
    pub is_literal: bool,
    /// Whether the downstream stack's plan is certain to fail without the output.
    pub is_required: bool,
    /// Why we can't tell whether the plan fails without the output. `None` if we know either way.
    pub uncertainty: Option<Uncertainty>,
    /// Whether Terragrunt substitutes a mock value when the state has no outputs at all.
    pub is_mocked_without_outputs: bool,
    /// The module that contains the reference, or `None` if it is in a Terragrunt file.
    pub(crate) module_node: Option<NodeId>,
}

impl OutputRead {
    /// Lists a Terragrunt unit's references to its dependencies' outputs.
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

    /// Whether the output is required provided that its Terragrunt dependency is enabled, and
    /// `enabled` is unknown.
    pub fn fails_if_enabled(&self) -> bool {
        matches!(self.uncertainty, Some(Uncertainty::UnknownEnabled(_)))
    }
}

impl StackOutputs {
    /// Predicts the action for each output by comparing the configuration with the state.
    pub(crate) fn predict(stack: &StackContext) -> Self {
        let state = stack.state.as_ref();
        let recorded = state.and_then(|state| state.file.outputs.as_deref());
        let further = stack.unit.as_ref().map(|unit| &unit.extra_outputs);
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

    /// The outputs that the state may contain after the next apply, in sorted order.
    pub fn planned(&self) -> impl Iterator<Item = &str> {
        let remaining = self
            .actions
            .iter()
            .filter(|(_, action)| **action != Action::Destroy);
        remaining.map(|(name, _)| name.as_str())
    }

    /// The outputs that the next apply removes, in sorted order.
    pub fn removed(&self) -> impl Iterator<Item = &ArcStr> {
        self.actions
            .iter()
            .filter_map(|(name, action)| (*action == Action::Destroy).then_some(name))
    }

    /// Whether the output `name` is certain to be missing from the state after the next apply.
    pub fn will_lack(&self, name: &str) -> bool {
        self.actions
            .get(name)
            .map_or(self.is_complete, |action| *action == Action::Destroy)
    }

    /// Returns the unread part of a Terragrunt unit, if nothing else declares the output `name`.
    pub fn only_possible_source(&self, name: &str) -> Option<&UnreadOutputs> {
        let (unread, declared) = self.partial.as_deref()?;
        (!declared.contains(name)).then_some(unread)
    }

    /// Whether the output `name` will be missing after the next apply, judging by the files that we
    /// could read.
    pub fn seems_to_lack(&self, name: &str) -> bool {
        self.will_lack(name) || self.only_possible_source(name).is_some()
    }
}

fn declares_no_unseen_output(stack: &StackContext) -> bool {
    let Some(root) = stack.module() else {
        return false;
    };
    let depends_on_unknown_tool = root.without_tofu_files.as_ref().is_some_and(|other| {
        stack.declared_tool().is_none() && !other.outputs.names().eq(root.outputs.names())
    });
    let has_all_files = match stack.unit.as_ref().filter(|unit| unit.gap.is_some()) {
        Some(unit) => {
            !unit.extra_outputs.is_unknown && root.files.iter().all(|it| it.is_complete())
        }
        None => root.has_all_blocks(),
    };
    has_all_files && !root.has_invalid_blocks && !depends_on_unknown_tool
}
