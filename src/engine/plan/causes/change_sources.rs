//! Finds the text outside of a resource's block that decides its change: a module call, a variable
//! file, an input of a unit, a local or a default.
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
//! The next apply destroys the queue. The source of that change is `has_queue` in the call, and not
//! the module that many stacks share.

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

/// The arguments whose new value may remove the object of a row that stays declared.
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

/// Whether the next apply adds, removes or renames the object of a row.
pub fn changes_object(stack: &Stack, row: RowId) -> bool {
    let action = stack.rows.change(row).action;
    matches!(action, Action::Create | Action::Destroy | Action::Replace)
        || !edited_arguments(stack, row).is_empty()
}

/// The arguments for which a real plan replaces the object of a row.
fn replacing_arguments(stack: &Stack, row: RowId) -> impl Iterator<Item = &str> {
    let changes = stack
        .saved_plan()
        .into_iter()
        .flat_map(|plan| &plan.changes);
    let own = changes.filter(move |entry| entry.row == Some(row.index()));
    own.flat_map(|entry| &entry.replacing_arguments)
        .map(|name| name.as_str())
}

/// The first argument in the block of a row whose new value removes its object.
pub fn locate_replacing_argument(stack: &Stack, row: RowId) -> Option<Location> {
    let block = stack.resource(stack.rows.resource_id(row)?);
    let mut arguments: Vec<&str> = edited_arguments(stack, row);
    if arguments.len() > 1 {
        // They make one key, and only one of them may be new.
        return None;
    }
    arguments.extend(replacing_arguments(stack, row));
    arguments
        .into_iter()
        .find_map(|name| block.locate_argument(name))
}

/// Lists the texts that may decide the change of a row, the likeliest first. The row must [change
/// its object](changes_object).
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
        // The `removed` block has the finding.
        None if change.reason() == Some(PlanReason::Removed) => Vec::new(),
        // The call has a new `source`, or its module has lost the block.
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

/// Lists the `source` of the unit and the headers of the module calls that lead to an address.
fn list_headers(stack: &Stack, address: &Address) -> Vec<Location> {
    let unit = stack.unit.iter().filter(|unit| unit.source.is_some());
    let mut headers: Vec<_> = unit.map(|unit| unit.location.clone()).collect();
    headers.extend(stack.module_call_locations(address));
    headers
}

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
                // The call may be new, or a value in another file may have turned it on.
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
            // In an applied module, only a new block adds a single resource.
            None
        };
        input.map(ChangeSource::possible).into_iter().collect()
    }

    /// Locates the text that adds an instance to a block. `has_siblings` says that the state has
    /// other instances of the block, so that only the key is new.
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

    /// Finds the text that takes a recorded instance from its block, or from a module call above
    /// it.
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

    /// Whether a block has the instance of the address. `depth` is the number of calls above it.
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

    /// The text that makes `count`, `for_each` or `enabled` of a block differ from the state.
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

    /// Finds the source of a new value for an argument whose recorded text is stored only as a
    /// digest.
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
        // A switch that leaves the argument unset also fits the digests, so the literal that the
        // argument gets is the better guess.
        let origin = self.evaluation.argument_at(self.resource, path).origin;
        let literal = origin
            .filter(|it| !it.is_computed)
            .map(|it| it.location.clone());
        let is_literal = |text: &SuspectText| matches!(text, SuspectText::Written(location) if Some(location) == literal.as_ref());
        let has_literal = suspects.iter().any(|suspect| is_literal(&suspect.text));
        let has_old_value = |value: &Value| {
            let reading = self.evaluation.read_argument_in(value, argument);
            reading
                .configured
                .digests
                .iter()
                .any(|digest| recorded.iter().any(|it| it.matches(*digest)))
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

    /// Finds the text that gives an argument another name than the recorded one.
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
        // These are also the parts of templates, and the values of `each`.
        let literals = find_literal_edits(self.evaluation, self.resource, argument, old_name);
        suspects.extend(
            literals
                .iter()
                .map(|it| search.judge_literal(it.location.clone(), &it.new_text)),
        );
        if suspects.is_empty() {
            // A hash or the like hides the cause.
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
            // The default may be new.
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

    /// Whether a variable or a local still has the recorded value. The block may then have switched
    /// to another one.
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

    /// The `module` blocks on the way to the resource, starting in the root module.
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
