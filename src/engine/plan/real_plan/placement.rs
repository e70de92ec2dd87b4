//! Reads the arguments of an object in a real plan, and finds where in its cloud the plan creates
//! it. No field of a plan has the account.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//! data "aws_caller_identity" "current" {}
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The ARN of the new queue needs the account. The data source shows it, because it has the same
//! provider configuration. An applied resource or the setting `scopes` can show it too.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderBehavior, ProviderRules, StateRow};
use gantrycd_inputs::config::ProviderRef;
use gantrycd_inputs::state::saved_plan::{ChangedObject, ProviderKeys, ResourceChange};
use gantrycd_language::eval::Value;
use rustc_hash::FxHashMap;

use crate::evaluation::{Evaluation, InstanceId, PlacedProvider, PlannedObject};
use crate::model::{StackContext, planned_argument};

/// The key of a provider configuration, and a part of its placement.
type KeyAndPart<'a> = (&'a ArcStr, PlacementPart);

/// Completes the objects of a plan with the configuration and the state.
pub(super) struct PlanPlacements<'a> {
    stack: &'a StackContext,
    keys: &'a ProviderKeys,
    evaluation: Option<&'a Evaluation<'a>>,
    recorded: RefCell<FxHashMap<KeyAndPart<'a>, Option<&'a str>>>,
}

/// The object that a change of a real plan leaves behind.
pub(super) struct ObjectInPlan<'a, 'p> {
    placements: &'a PlanPlacements<'p>,
    entry: &'a ResourceChange,
    after: &'a ChangedObject,
}

impl PlannedObject for ObjectInPlan<'_, '_> {
    fn resource_type(&self) -> &str {
        &self.entry.address.resource_type
    }

    /// The planned value of an argument. Where the plan has an unknown value, the configuration may
    /// know more.
    fn argument(&self, name: &str) -> Value {
        let planned = planned_argument(self.after, name);
        if planned.is_known()
            || self
                .after
                .sensitive_arguments
                .iter()
                .any(|it| **it == *name)
        {
            return planned;
        }
        let Some(configured) = self
            .placements
            .configured_argument(&self.entry.address, name)
        else {
            return planned;
        };
        // A provider can plan an unknown region or zone for a block that sets none, and takes its
        // own in the apply. It computes any other argument that is not set.
        let behavior = ProviderRules::behavior_for(&self.after.row.provider);
        let is_placement = [PlacementPart::Region, PlacementPart::Zone]
            .into_iter()
            .any(|part| behavior.placement_argument(part) == Some(name));
        if configured.is_null() && !is_placement || !configured.is_wholly_known() {
            return planned;
        }
        configured
    }

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        let Self {
            placements,
            entry,
            after,
        } = self;
        let provider = placements.find_provider(&entry.address);
        let behavior = ProviderRules::behavior_for(&after.row.provider);
        let own = behavior.configured_placement(&|name| planned_argument(after, name));
        let configured = own
            .get(part)
            .or_else(|| provider.as_ref()?.configured.get(part));
        configured
            .cloned()
            .or_else(|| read_part(&entry.before.as_ref()?.row, part).map(Arc::from))
            .or_else(|| {
                placements
                    .evaluation?
                    .shown_placement(provider.as_ref()?, part)
            })
            .or_else(|| {
                placements
                    .recorded_part(&entry.address, part)
                    .map(Arc::from)
            })
            .or_else(|| placements.evaluation?.placement(provider.as_ref()?, part))
    }

    fn label(&self) -> Option<Arc<str>> {
        let provider = self.placements.find_provider(&self.entry.address)?;
        let evaluation = self.placements.evaluation?;
        evaluation.label(&provider, self.resource_type())
    }

    fn id_provider(&self) -> Option<&'static dyn ProviderBehavior> {
        let provider = self.placements.find_provider(&self.entry.address);
        let may_be_emulated =
            self.entry.before.is_none() && provider.is_some_and(|it| it.may_be_emulated);
        (!may_be_emulated).then(|| ProviderRules::behavior_for(&self.after.row.provider))
    }
}

impl<'a> PlanPlacements<'a> {
    /// Whether the block of a resource certainly leaves an argument to the provider.
    pub(super) fn is_unset(&self, address: &Address, argument: &str) -> bool {
        (self.configured_argument(address, argument)).is_some_and(|value| value.is_null())
    }

    /// Evaluates an argument in the block of a resource. Returns `None` if the block was not read,
    /// or belongs to another version of its module.
    fn configured_argument(&self, address: &Address, argument: &str) -> Option<Value> {
        let object = self.evaluation?.object_at(address)?;
        let node = object
            .evaluation
            .module_node(object.resource.module_instance);
        if self.stack.tree.as_ref()?.nodes()[node].is_outdated {
            return None;
        }
        Some(object.argument(argument))
    }

    pub(super) fn new(
        stack: &'a StackContext,
        keys: &'a ProviderKeys,
        evaluation: Option<&'a Evaluation<'a>>,
    ) -> Self {
        Self {
            stack,
            keys,
            evaluation,
            recorded: RefCell::default(),
        }
    }

    /// The object of a change after the apply. `None` if the change leaves no object behind.
    pub(super) fn object<'s>(&'s self, entry: &'s ResourceChange) -> Option<ObjectInPlan<'s, 'a>> {
        Some(ObjectInPlan {
            placements: self,
            entry,
            after: entry.after.as_ref()?,
        })
    }

    /// The provider configuration of a resource. If its module is not installed, the plan names it.
    fn find_provider(&self, address: &Address) -> Option<Rc<PlacedProvider>> {
        let evaluation = self.evaluation?;
        match evaluation.resource_at(address) {
            Some(resource) => evaluation.placed_provider(&resource),
            None => evaluation.read_provider(
                InstanceId::ROOT,
                &ProviderRef::from_root_key(self.keys.get(address)?)?,
            ),
        }
    }

    /// The value in the rows that have the same provider configuration as an address. A data source
    /// wins, because the plan has just read it.
    fn recorded_part(&self, address: &Address, part: PlacementPart) -> Option<&'a str> {
        let key = self.keys.get(address)?;
        *self
            .recorded
            .borrow_mut()
            .entry((key, part))
            .or_insert_with(|| {
                [Mode::Data, Mode::Managed]
                    .into_iter()
                    .find_map(|mode| self.common_part(key, mode, part))
            })
    }

    fn common_part(&self, key: &ArcStr, mode: Mode, part: PlacementPart) -> Option<&'a str> {
        // The plan has one key for all instances of a provider block with `for_each`. A resource or
        // a data source can have its own region.
        if self.is_repeated(key) || mode == Mode::Data && part == PlacementPart::Region {
            return None;
        }
        let rows = self.stack.records().map(|record| &record.row);
        let rows =
            rows.filter(|row| row.address.mode == mode && self.keys.get(&row.address) == Some(key));
        let mut values = rows.filter_map(|row| read_part(row, part));
        let first = values.next()?;
        values.all(|value| value == first).then_some(first)
    }

    /// Whether a key may stand for a provider block with `for_each`, which needs an alias.
    fn is_repeated(&self, key: &str) -> bool {
        let nodes = self.stack.tree.iter().flat_map(|tree| tree.nodes());
        let mut blocks = nodes.flat_map(|node| node.module.providers());
        key.contains('.') && blocks.any(|block| block.attribute("for_each").is_some())
    }
}

fn read_part(row: &StateRow, part: PlacementPart) -> Option<&str> {
    ProviderRules::behavior_for(&row.provider).recorded_placement(row, part)
}
