//! Finds the *source* of a resource's planned change: the place outside its block that causes the
//! change, such as a module call, a variable file, a Terragrunt input, a local or a variable's
//! default. A finding can then point at what the user edited.
//!
//! ```hcl
//! # live/app
//! module "jobs" {
//!   source    = "../../modules/queue"
//!   has_queue = false  # It was true.
//! }
//!
//! # modules/queue
//! resource "aws_sqs_queue" "this" { count = var.has_queue ? 1 : 0 }
//! ```
//!
//! The next apply destroys the queue. The source is `has_queue` in the module call, not the module
//! itself, which many stacks share. Sources are found by looking for *suspects*: values that could
//! be edited to make the configuration match the state again.

use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::{Address, InstanceKey, ModulePath, ResourceType, StateRow};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{Location, Value};

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, InstanceId, Repetition, is_repeated,
};
use crate::model::{Action, PlanReason, Stack, overlap_uses_of_row};

use super::literals::{LiteralEdit, find_literal_edits};
use super::source_locator::{ChangeSource, Likelihood, SourceLocator};
use super::suspects::{FileLookup, RecordedFact, SuspectSearch, SuspectText, keep_strongest};

/// The arguments whose new value may remove or rename the object of a resource instance that is
/// still declared.
fn edited_arguments(stack: &Stack, row: RowId) -> Vec<&'static str> {
    let change = stack.rows.change(row);
    match (change.action, change.reason()) {
        (_, Some(PlanReason::Replaced(argument) | PlanReason::Renamed(argument))) => {
            vec![argument]
        }
        (Action::Keep | Action::Update, _) => {
            let ending = overlap_uses_of_row(&stack.overlap_uses, row)
                .iter()
                .filter(|used| used.action == Action::Destroy);
            ending
                .flat_map(|used| used.rule().naming_arguments())
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Whether the next apply adds, removes or renames a resource instance's object.
pub fn changes_object(stack: &Stack, row: RowId) -> bool {
    let action = stack.rows.change(row).action;
    matches!(action, Action::Create | Action::Destroy | Action::Replace)
        || !edited_arguments(stack, row).is_empty()
}

/// The arguments that force replacement of a resource instance according to the saved plan.
fn replacing_arguments(stack: &Stack, row: RowId) -> impl Iterator<Item = &str> {
    let changes = stack
        .saved_plan()
        .into_iter()
        .flat_map(|plan| &plan.changes);
    let own = changes.filter(move |entry| entry.row == Some(row.index()));
    own.flat_map(|entry| &entry.replacing_arguments)
        .map(|name| name.as_str())
}

/// Locates the first argument in a resource instance's block whose new value removes or renames its
/// object.
pub fn locate_replacing_argument(stack: &Stack, row: RowId) -> Option<Location> {
    let block = stack.resource(stack.rows.resource_id(row)?);
    let mut arguments: Vec<&str> = edited_arguments(stack, row);
    if arguments.len() > 1 {
        // These arguments together form one key, and we can't tell which of them was edited.
        return None;
    }
    arguments.extend(replacing_arguments(stack, row));
    arguments
        .into_iter()
        .find_map(|name| block.locate_argument(name))
}

/// Lists the places that may cause a resource instance's change, most likely first. The change must
/// [add, remove or rename its object](changes_object).
pub(super) fn search_sources(stack: &Stack, row: RowId, files: FileLookup) -> Vec<ChangeSource> {
    let address = stack.rows[row].planned_address();
    let change = &stack.rows[row].change;
    let Some(tree) = &stack.tree else {
        return Vec::new();
    };
    let headers = list_headers(stack, address);
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    let mut sources = match evaluation.resource_at(address) {
        Some(resource) => {
            let search = ChangeSearch {
                stack,
                evaluation: &evaluation,
                files,
                resource: &resource,
                address,
                locator: SourceLocator {
                    block: resource.block,
                    headers: &headers,
                },
            };
            search.explain(row)
        }
        // The finding belongs on the `removed` block.
        None if change.reason() == Some(PlanReason::Removed) => Vec::new(),
        // Either the module call has a new `source`, or the block was deleted from the module.
        None => headers
            .last()
            .cloned()
            .map(ChangeSource::confirmed)
            .into_iter()
            .collect::<Vec<_>>(),
    };
    for location in headers {
        if sources.iter().all(|it| it.location.path != location.path) {
            sources.push(ChangeSource {
                location,
                likelihood: Likelihood::Unlikely,
            });
        }
    }
    sources
}

/// Locates the Terragrunt unit's `source` and the headers of the module calls that lead to
/// `address`, outermost first.
fn list_headers(stack: &Stack, address: &Address) -> Vec<Location> {
    let unit = stack.unit.iter().filter(|unit| unit.source.is_some());
    let mut headers: Vec<_> = unit.map(|unit| unit.location.clone()).collect();
    headers.extend(stack.module_call_locations(address));
    headers
}

/// The search for the sources of one resource instance's change.
struct ChangeSearch<'a> {
    stack: &'a Stack,
    evaluation: &'a Evaluation<'a>,
    files: FileLookup<'a>,
    resource: &'a BlockInstance<'a>,
    address: &'a Address,
    locator: SourceLocator<'a>,
}

impl<'a> ChangeSearch<'a> {
    fn explain(&self, row: RowId) -> Vec<ChangeSource> {
        let change = &self.stack.rows[row].change;
        let source = match (change.action, change.reason()) {
            (Action::Create, _) => return self.explain_creation(),
            (Action::Destroy, None | Some(PlanReason::InstanceExcluded(_))) => {
                self.explain_exclusion()
            }
            (Action::Replace, None) => {
                let mut arguments: Vec<_> = replacing_arguments(self.stack, row).collect();
                arguments.extend(self.naming_arguments());
                self.explain_new_name(row, &arguments)
            }
            _ => self.explain_new_name(row, &edited_arguments(self.stack, row)),
        };
        source.into_iter().collect()
    }

    /// Finds what adds a new resource instance: a new Terragrunt unit, the outermost module
    /// instance that isn't in the state yet, or a value that the block depends on.
    fn explain_creation(&self) -> Vec<ChangeSource> {
        let recorded = || self.stack.records().map(|record| &record.row.address);
        let is_new_stack = recorded().next().is_none();
        if is_new_stack && let Some(unit) = &self.stack.unit {
            return vec![ChangeSource::confirmed(unit.location.clone())];
        }
        let steps = self.address.module.steps();
        for (depth, call) in self.calls().iter().enumerate() {
            let below_caller = || {
                recorded().filter_map(|it| it.module.steps().strip_prefix(&steps[..depth])?.first())
            };
            if below_caller().any(|step| *step == steps[depth]) {
                continue;
            }
            let header = call.block.base().header_location();
            if is_new_stack {
                return vec![ChangeSource::confirmed(header)];
            }
            let has_siblings = below_caller().any(|(name, _)| *name == steps[depth].0);
            let input = self.explain_new_instance(call, depth, has_siblings);
            return match input {
                Some(input) if has_siblings => vec![ChangeSource::confirmed(input)],
                // Either the call is new, or a value in another file enabled it.
                Some(input) if input.path != header.path => {
                    vec![
                        ChangeSource::confirmed(header),
                        ChangeSource::confirmed(input),
                    ]
                }
                _ => vec![ChangeSource::confirmed(header)],
            };
        }
        let input = if is_repeated(self.resource.block) {
            let own = self.address;
            let has_siblings = recorded().any(|it| {
                (&it.module, it.mode) == (&own.module, own.mode)
                    && (&it.resource_type, &it.name) == (&own.resource_type, &own.name)
            });
            self.explain_new_instance(self.resource, steps.len(), has_siblings)
        } else if is_new_stack {
            self.naming_arguments().into_iter().find_map(|name| {
                let origin = self.evaluation.argument(self.resource, name).origin?;
                Some(origin.location).filter(|it| self.locator.is_outside(it))
            })
        } else {
            // The module has already been applied and the block isn't repeated, so the block itself
            // must be new.
            None
        };
        input.map(ChangeSource::possible).into_iter().collect()
    }

    /// Locates the value that adds an instance to a block. `has_siblings` is true if the state
    /// contains other instances of the block, which means that only the key is new.
    fn explain_new_instance(
        &self,
        block: &BlockInstance,
        depth: usize,
        has_siblings: bool,
    ) -> Option<Location> {
        if has_siblings
            && let Repetition::Keyed(_, Some(each)) = &block.repetition
            && let Some(key) = each.key_origin.as_ref().filter(|it| !it.is_computed)
        {
            return Some(key.location.clone()).filter(|it| self.locator.is_outside(it));
        }
        self.explain_presence(block, depth, false)
    }

    /// Finds what removes an instance from the `count`, `for_each` or `enabled` of the resource, or
    /// of a module call above it.
    fn explain_exclusion(&self) -> Option<ChangeSource> {
        let steps = self.address.module.steps();
        for (depth, call) in self.calls().iter().enumerate() {
            if self.evaluate_presence(self.evaluation, call, depth) == Some(false) {
                let input = self.explain_presence(call, depth, true);
                return Some(ChangeSource::confirmed(
                    input.unwrap_or_else(|| call.block.base().header_location()),
                ));
            }
        }
        let location = self.explain_presence(self.resource, steps.len(), true)?;
        let is_confirmed = self.locator.is_passed_on("for_each", &location);
        Some(ChangeSource::confirmed_if(is_confirmed, location))
    }

    /// Whether `block` has an instance with the key that `self.address` requires, or `None` if that
    /// is unknown. `depth` is the number of module calls above the block.
    fn evaluate_presence(
        &self,
        evaluation: &Evaluation,
        block: &BlockInstance,
        depth: usize,
    ) -> Option<bool> {
        let steps = self.address.module.steps();
        let key: &Option<InstanceKey> = steps.get(depth).map_or(&self.address.key, |it| &it.1);
        let module: ModulePath = steps[..depth].iter().cloned().collect();
        match evaluation.block_instances(evaluation.find_instance(&module)?, block.block) {
            BlockInstances::Known(known) => Some(known.contains(key.as_ref())),
            BlockInstances::Unknown => None,
        }
    }

    /// Locates the value that makes a block's `count`, `for_each` or `enabled` disagree with the
    /// state. `is_recorded` is true if the instance exists in the state.
    fn explain_presence(
        &self,
        block: &BlockInstance,
        depth: usize,
        is_recorded: bool,
    ) -> Option<Location> {
        let evaluate = |evaluation: &Evaluation| {
            self.evaluate_presence(evaluation, block, depth)
                .map_or_else(Value::unknown, Value::bool)
        };
        let arguments = [
            block.block.attribute("count"),
            block.block.attribute("for_each"),
            block.block.lifecycle("enabled"),
        ];
        let arguments: Vec<_> = arguments.into_iter().flatten().collect();
        let recorded = RecordedFact::Presence(is_recorded);
        let search = SuspectSearch::new(self.evaluation, self.files, recorded, &evaluate);
        let mut suspects = search.find_suspects(&arguments);
        keep_strongest(&mut suspects);
        self.locator.locate(&suspects)
    }

    fn explain_new_name(&self, row: RowId, arguments: &[&str]) -> Option<ChangeSource> {
        let record = &self.stack.record(row)?.row;
        let recorded = ResourceType::find(&self.address.resource_type).recorded_arguments(record);
        arguments
            .iter()
            .find_map(|argument| match recorded.get(argument) {
                Some(Some(old_name)) => self.compare_name(argument, old_name),
                _ => self.compare_digests(argument, record),
            })
    }

    /// Finds the source of an argument's new value when the cached state only contains a digest of
    /// the old value.
    fn compare_digests(&self, path: &str, record: &StateRow) -> Option<ChangeSource> {
        let (argument, recorded) = record
            .compared_arguments()
            .find(|(argument, _)| argument.path == path)?;
        let is_recorded = |evaluation: &Evaluation| {
            let resource = evaluation.resource_at(self.address)?;
            let reading = evaluation.read_argument(&resource, argument);
            let change = argument.compare(&recorded, &reading.configured);
            (reading.unknown.is_none() || change == ArgumentChange::Replaces)
                .then_some(change == ArgumentChange::Same)
        };
        let evaluate = |it: &Evaluation| is_recorded(it).map_or_else(Value::unknown, Value::bool);
        if is_recorded(self.evaluation)? {
            return None;
        }
        let search = SuspectSearch::new(
            self.evaluation,
            self.files,
            RecordedFact::Digests,
            &evaluate,
        );
        let mut suspects = search.find_suspects(self.resource.block.attribute(path).as_slice());
        // A switch that unsets the argument could also match the digests, so the literal that ends
        // up in the argument is the better guess.
        let origin = self.evaluation.argument_at(self.resource, path).origin;
        let literal = origin
            .filter(|it| !it.is_computed)
            .map(|it| it.location.clone());
        let is_literal = |text: &SuspectText| {
            matches!(
                text,
                SuspectText::Written(location) if Some(location) == literal.as_ref()
            )
        };
        let has_literal = suspects.iter().any(|suspect| is_literal(&suspect.text));
        let has_old_value = |value: &Value| {
            let reading = self.evaluation.read_argument_in(value, argument);
            reading
                .configured
                .digests
                .iter()
                .any(|digest| recorded.digests.iter().any(|it| it.matches(*digest)))
        };
        let is_confirmed = has_literal && !self.has_symbol_with(has_old_value);
        if is_confirmed {
            suspects.retain(|suspect| is_literal(&suspect.text));
        }
        keep_strongest(&mut suspects);
        Some(ChangeSource::confirmed_if(
            is_confirmed,
            self.locator.locate(&suspects)?,
        ))
    }

    /// Finds the source of an argument's new value when the state contains the old one, `old_name`.
    fn compare_name(&self, argument: &str, old_name: &str) -> Option<ChangeSource> {
        let evaluate = |evaluation: &Evaluation| match evaluation.resource_at(self.address) {
            Some(resource) => evaluation.argument_at(&resource, argument),
            None => Value::unknown(),
        };
        if *evaluate(self.evaluation).to_visible_text()? == *old_name {
            return None;
        }
        let recorded = RecordedFact::Name(old_name);
        let search = SuspectSearch::new(self.evaluation, self.files, recorded, &evaluate);
        let expression: Vec<_> = self
            .resource
            .block
            .attribute(argument)
            .into_iter()
            .collect();
        let mut suspects = search.find_suspects(&expression);
        // Unlike the search above, this also covers the literal parts of templates and the values
        // of `each`.
        let literals = find_literal_edits(self.evaluation, self.resource, argument, old_name);
        suspects.extend(
            literals
                .iter()
                .map(|it| search.judge_literal(it.location.clone(), &it.new_text)),
        );
        if suspects.is_empty() {
            // Something like a hash function hides the cause.
            if !search.has_new_input(old_name) {
                return None;
            }
            let header = self.locator.headers.first()?;
            return Some(ChangeSource::possible(header.clone()));
        }
        keep_strongest(&mut suspects);
        let location = self.locator.locate(&suspects)?;
        let has_rival = suspects.iter().any(|it| match &it.text {
            SuspectText::Written(text) => *text != location && !self.locator.is_outside(text),
            // The default itself may have been edited.
            SuspectText::Omitted(_) => true,
            SuspectText::Computed(_) => false,
        });
        let is_passed = |it: &LiteralEdit| {
            (self.locator.is_outside(&it.location) || it.location == location)
                && !self.has_symbol_with(|value| value.as_text() == Some(&it.new_text))
        };
        let is_confirmed = !has_rival && !literals.is_empty() && literals.iter().all(is_passed);
        Some(ChangeSource::confirmed_if(is_confirmed, location))
    }

    /// Whether a variable or local in the resource's module still has the value that is in the
    /// state. If so, the block may have been edited to refer to a different one.
    fn has_symbol_with(&self, is_recorded: impl Fn(&Value) -> bool) -> bool {
        let evaluation = self.evaluation;
        let instance = self.resource.module_instance;
        let module = self.stack.node_module(evaluation.module_node(instance));
        let variables = module.variables.names();
        let variables = variables.filter_map(|name| evaluation.variable_value(instance, name));
        let bodies: Vec<_> = module
            .locals_blocks()
            .iter()
            .map(|block| block.body())
            .collect();
        let names = bodies.iter().flat_map(|body| &body.attributes);
        let locals = names.filter_map(|attribute| module.local(&attribute.name.text));
        let locals = locals.map(|local| evaluation.evaluate(instance, &Repetition::Single, local));
        variables.chain(locals).any(|value| is_recorded(&value))
    }

    /// The `module` blocks that lead to the resource, starting from the root module.
    fn calls(&self) -> Vec<BlockInstance<'a>> {
        let caller = |instance: InstanceId| self.evaluation.calling_block(instance);
        let innermost = caller(self.resource.module_instance);
        let mut calls: Vec<_> =
            std::iter::successors(innermost, |it| caller(it.module_instance)).collect();
        calls.reverse();
        calls
    }

    fn naming_arguments(&self) -> Vec<&'static str> {
        ResourceType::find(&self.address.resource_type)
            .used_arguments()
            .collect()
    }
}
