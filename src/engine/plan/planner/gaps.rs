//! Finds out why the planner cannot predict a resource.

use crate::engine::plan::evaluation::{BlockInstance, PlannedObject};
use crate::engine::plan::model::GapReason;
use crate::identity::overlap::{OverlapRole, OverlapType};
use crate::identity::{Address, ResourceType, StateRow};
use crate::language::eval::Value;

use super::Planner;

impl Planner<'_> {
    /// Why the identity of a new resource is unknown.
    pub(super) fn explain_missing_identity(
        &self,
        address: &Address,
        instance: &BlockInstance,
    ) -> GapReason {
        let known = ResourceType::find(&address.resource_type);
        let overlaps = OverlapType::find(&address.resource_type);
        let mut rules = overlaps.into_iter().flat_map(|it| &it.rules);
        // The key of a parent or a list is usually the id of the new object.
        let has_keys =
            rules.any(|id| !matches!(id.rule().role, OverlapRole::Parent | OverlapRole::List));
        let lacks_state = self.stack.state.is_none() && !self.stack.is_never_applied();
        if known.has_predictable_id() && self.stack.completeness.is_deployed() {
            let object = self.evaluation.object(instance.clone());
            if object.lacks_only_placement() {
                return GapReason::UnknownScope;
            }
            let mut arguments = known.used_arguments().map(|name| object.argument(name));
            if arguments.any(|value| needs_unknown_input(&value)) {
                return GapReason::UnknownValue;
            }
        }
        if lacks_state {
            GapReason::NoState
        } else if known.has_predictable_id() || has_keys {
            GapReason::UnknownValue
        } else {
            GapReason::NoRule
        }
    }

    /// Whether a new resource lacks an identity because its scope is `null` in the settings.
    pub(super) fn is_scope_turned_off(&self, instance: &BlockInstance) -> bool {
        let provider = || self.evaluation.placed_provider(instance);
        !self.stack.scopes.is_empty()
            && provider().is_some_and(|provider| {
                provider.is_turned_off()
                    && (provider.endpoint.is_some()
                        || self
                            .evaluation
                            .object(instance.clone())
                            .lacks_only_placement())
            })
    }

    /// Whether a variable may give a recorded object another name. A default that repeats the
    /// recorded name leaves no doubt. Neither does an attribute of another resource, because that
    /// resource has its own prediction.
    pub(super) fn may_get_other_name(&self, row: &StateRow, address: &Address) -> bool {
        let Some(resource) = self.evaluation.resource_at(address) else {
            return true;
        };
        let names = ResourceType::find(&row.address.resource_type).recorded_names(row);
        names.iter().any(|name| {
            let value = self.evaluation.argument_or_blocks(&resource, name.argument);
            (needs_unknown_input(&value) || name.differs_from(&value))
                && !(resource.block).may_ignore_changes(&|it, _| it == name.argument)
        })
    }
}

fn needs_unknown_input(value: &Value) -> bool {
    !value.is_wholly_known() && value.all_marks().has_unknown_input()
}
