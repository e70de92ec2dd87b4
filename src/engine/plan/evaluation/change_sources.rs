//! Finds the text outside of a resource's module that decides its change: a module call, a variable
//! file or an input of a unit.

use crate::identity::{Address, ResourceType};
use crate::inputs::project::{RowId, is_module_file};
use crate::language::eval::Location;

use super::super::model::{Action, PlanReason, Stack, overlap_uses_of_row};
use super::{BlockInstance, BlockInstances, Evaluation, InstanceId, is_repeated};

/// The text that decides a change.
pub(crate) struct ChangeSource {
    pub location: Location,
    /// Whether the state points at this text. Otherwise an edit of the block is just as likely.
    pub is_confirmed: bool,
}

impl Stack {
    /// The arguments whose new value may remove the object of a row that stays declared.
    pub(crate) fn edited_arguments(&self, row: RowId) -> Vec<&'static str> {
        let change = &self.rows[row].change;
        match (change.action, change.reason()) {
            (_, Some(PlanReason::Replaced(argument) | PlanReason::Renamed(argument))) => {
                vec![argument]
            }
            (Action::Keep | Action::Update, _) => {
                let uses = overlap_uses_of_row(&self.overlap_uses, row).iter();
                let ending = uses.filter(|used| used.action == Action::Destroy);
                ending
                    .flat_map(|used| used.rule().naming_arguments())
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// `None` if nothing points away from the module with the block.
    pub(crate) fn find_change_source(&self, row: RowId) -> Option<ChangeSource> {
        let (address, change) = (self.rows[row].planned_address(), &self.rows[row].change);
        let edited = self.edited_arguments(row);
        if edited.is_empty()
            && !matches!(
                change.action,
                Action::Create | Action::Destroy | Action::Replace
            )
        {
            return None;
        }
        let evaluation = Evaluation::new(self.tree.as_ref()?, &self.input_variables, self);
        let resource = evaluation.resource_at(address)?;
        let search = ChangeSearch {
            stack: self,
            evaluation: &evaluation,
            resource: &resource,
            address,
        };
        match (change.action, change.reason()) {
            (Action::Create, _) => search.explain_creation(),
            (Action::Destroy, None | Some(PlanReason::InstanceExcluded(_))) => {
                search.explain_exclusion()
            }
            // A real plan names no argument.
            (Action::Replace, None) => search.explain_new_name(row, &search.naming_arguments()),
            _ => search.explain_new_name(row, &edited),
        }
    }
}

struct ChangeSearch<'a> {
    stack: &'a Stack,
    evaluation: &'a Evaluation<'a>,
    resource: &'a BlockInstance<'a>,
    address: &'a Address,
}

impl<'a> ChangeSearch<'a> {
    fn explain_creation(&self) -> Option<ChangeSource> {
        let recorded = || {
            self.stack
                .state
                .iter()
                .flat_map(|state| state.file.rows.iter())
        };
        let is_new_stack = recorded().next().is_none();
        if is_new_stack && let Some(unit) = &self.stack.unit {
            return self.source(unit.location.clone(), true);
        }
        for (depth, call) in self.calls().iter().enumerate() {
            let path = &self.address.module.steps()[..=depth];
            if !recorded().any(|record| record.row.address.module.steps().starts_with(path)) {
                return self.source(call.block.base().header_location(), true);
            }
        }
        if is_repeated(self.resource.block) {
            return self.source(self.find_repetition_input(self.resource)?, false);
        }
        // In an applied module, only a new block adds a single resource.
        if !is_new_stack {
            return None;
        }
        self.naming_arguments().into_iter().find_map(|name| {
            let origin = self.evaluation.argument(self.resource, name).origin?;
            self.source(origin.location, false)
        })
    }

    fn explain_exclusion(&self) -> Option<ChangeSource> {
        for (call, (_, key)) in self.calls().iter().zip(self.address.module.steps()) {
            let instances = self
                .evaluation
                .block_instances(call.module_instance, call.block);
            if let BlockInstances::Known(known) = instances
                && !known.all.iter().any(|it| it.key() == key.as_ref())
            {
                let input = self.find_repetition_input(call);
                return self.source(
                    input.unwrap_or_else(|| call.block.base().header_location()),
                    true,
                );
            }
        }
        self.source(self.find_repetition_input(self.resource)?, false)
    }

    fn explain_new_name(&self, row: RowId, arguments: &[&str]) -> Option<ChangeSource> {
        let record = &self.stack.record(row)?.row;
        let recorded = ResourceType::find(&self.address.resource_type).recorded_arguments(record);
        arguments
            .iter()
            .find_map(|argument| self.compare_name(argument, (*recorded.get(argument)?)?))
    }

    fn compare_name(&self, argument: &str, old_name: &str) -> Option<ChangeSource> {
        let mut literals = self
            .evaluation
            .find_literal_edits(self.resource, argument, old_name);
        if !literals.is_empty() {
            literals.retain(|literal| literal.old_text != literal.new_text);
            let is_confirmed = literals
                .iter()
                .all(|it| self.is_outside(&it.location) && !self.has_variable_with(&it.new_text));
            return literals
                .into_iter()
                .find_map(|it| self.source(it.location, is_confirmed));
        }
        // A function hides the literals. An input that the old name lacks is probably new.
        let old_name = old_name.to_lowercase();
        self.evaluation.symbol_values.take();
        self.evaluation.argument(self.resource, argument);
        let mut inputs = self.evaluation.list_read_inputs().into_iter();
        let new = inputs.find(|input| {
            !input.is_default
                && input
                    .value
                    .as_text()
                    .is_some_and(|text| !old_name.contains(&text.to_lowercase()))
        })?;
        self.source(new.location, false)
    }

    /// If a variable still has the recorded text, the block may have switched to another variable.
    fn has_variable_with(&self, text: &str) -> bool {
        let instance = self.resource.module_instance;
        let module = self
            .stack
            .node_module(self.evaluation.module_node(instance));
        let mut values = module
            .variables
            .names()
            .filter_map(|name| self.evaluation.variable_value(instance, name));
        values.any(|value| value.as_text() == Some(text))
    }

    /// The passed value that `count` or `for_each` of a block reads. For several, the module call.
    fn find_repetition_input(&self, block: &BlockInstance) -> Option<Location> {
        // Afterwards, the cache lists the variables that these arguments have read.
        self.evaluation.symbol_values.take();
        self.evaluation.argument(block, "count");
        self.evaluation.argument(block, "for_each");
        let mut inputs = self.evaluation.list_read_inputs();
        inputs.retain(|input| !input.is_default);
        match &inputs[..] {
            [] => None,
            [only] => Some(only.location.clone()),
            _ => Some(
                self.evaluation
                    .calling_block(block.module_instance)?
                    .block
                    .base()
                    .header_location(),
            ),
        }
    }

    /// The `module` blocks on the way to the resource, starting in the root module.
    fn calls(&self) -> Vec<BlockInstance<'a>> {
        let caller = |instance: InstanceId| self.evaluation.calling_block(instance);
        let innermost = caller(self.resource.module_instance);
        let mut calls = Vec::from_iter(std::iter::successors(innermost, |it| {
            caller(it.module_instance)
        }));
        calls.reverse();
        calls
    }

    fn naming_arguments(&self) -> Vec<&'static str> {
        ResourceType::find(&self.address.resource_type)
            .used_arguments()
            .collect()
    }

    fn is_outside(&self, location: &Location) -> bool {
        !is_module_file(&location.path)
            || location.path.parent() != self.resource.block.base().file.path.parent()
    }

    fn source(&self, location: Location, is_confirmed: bool) -> Option<ChangeSource> {
        self.is_outside(&location).then_some(ChangeSource {
            location,
            is_confirmed,
        })
    }
}
