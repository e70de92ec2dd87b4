//! Reads the arguments of an object in a saved plan and determines its placement: the account,
//! region and so on in which it will be created. Predicting an ID requires the account, but a plan
//! has no field for it.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//! data "aws_caller_identity" "current" {}
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Here the account for the new queue's ARN comes from the data source, which uses the same
//! provider configuration. It could also come from a resource in the state or from the `scopes`
//! setting.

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

/// A provider configuration's key, such as `aws.europe`, and one part of its placement.
type KeyAndPart<'a> = (&'a ArcStr, PlacementPart);

/// Fills in what a saved plan doesn't say about its objects, using the configuration and the state.
pub(super) struct PlanPlacements<'a> {
    stack: &'a StackContext,
    keys: &'a ProviderKeys,
    evaluation: Option<&'a Evaluation<'a>>,
    recorded: RefCell<FxHashMap<KeyAndPart<'a>, Option<&'a str>>>,
}

/// An object as it will be after its change in a saved plan is applied.
pub(super) struct ObjectInPlan<'a, 'p> {
    placements: &'a PlanPlacements<'p>,
    entry: &'a ResourceChange,
    after: &'a ChangedObject,
}

impl PlannedObject for ObjectInPlan<'_, '_> {
    fn resource_type(&self) -> &str {
        &self.entry.address.resource_type
    }

    /// Returns an argument's planned value. If that is unknown and not sensitive, falls back to
    /// evaluating the configuration.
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
        // If the block sets no region or zone, the provider may plan it as unknown and then use its
        // own, so null is the right answer. Any other unset argument is computed by the provider
        // and stays unknown.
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
                    .placement_from_block_or_state(provider.as_ref()?, part)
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
    /// Whether the resource's block is known to leave `argument` unset.
    pub(super) fn is_unset(&self, address: &Address, argument: &str) -> bool {
        (self.configured_argument(address, argument)).is_some_and(|value| value.is_null())
    }

    /// Evaluates an argument in a resource's block. Returns `None` if the block wasn't loaded, or
    /// if it may come from a different version of the module.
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

    /// Returns the object as it will be after the change, or `None` if there won't be one.
    pub(super) fn object<'s>(&'s self, entry: &'s ResourceChange) -> Option<ObjectInPlan<'s, 'a>> {
        Some(ObjectInPlan {
            placements: self,
            entry,
            after: entry.after.as_ref()?,
        })
    }

    /// Finds a resource's provider configuration. If the resource's module isn't installed, falls
    /// back to the provider key in the plan.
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

    /// Infers one part of the placement from the instances in the state that use the same provider
    /// configuration as `address`. Data sources take precedence, because the plan has just read
    /// them.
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

    /// Returns the value of `part` if all instances of this `mode` that use the provider
    /// configuration `key` and record a value agree on it.
    fn common_part(&self, key: &ArcStr, mode: Mode, part: PlacementPart) -> Option<&'a str> {
        // The plan uses one key for all instances of a provider block with `for_each`, so they
        // can't be told apart. A data source can override the region, so its region says nothing
        // about the provider.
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

    /// Whether `key` may refer to a provider block with `for_each`. Such a block needs an alias, so
    /// its key contains a dot.
    fn is_repeated(&self, key: &str) -> bool {
        let nodes = self.stack.tree.iter().flat_map(|tree| tree.nodes());
        let mut blocks = nodes.flat_map(|node| node.module.providers());
        key.contains('.') && blocks.any(|block| block.attribute("for_each").is_some())
    }
}

fn read_part(row: &StateRow, part: PlacementPart) -> Option<&str> {
    ProviderRules::behavior_for(&row.provider).recorded_placement(row, part)
}
