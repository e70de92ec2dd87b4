//! Finds the text outside of a resource's module that decides its change: a module call, a variable
//! file or an input of a unit.

use crate::engine::plan::evaluation::{
    BlockInstance, BlockInstances, Evaluation, InstanceId, Repetition, is_repeated,
};
use crate::engine::plan::model::{Action, OriginEvent, PlanReason, Stack, overlap_uses_of_row};
use crate::identity::replacement::ArgumentChange;
use crate::identity::{Address, InstanceKey, ModulePath, ResourceType, StateRow};
use crate::inputs::project::{RowId, is_editable, is_module_file};
use crate::language::eval::{Location, Value};

use super::literals::{LiteralEdit, find_literal_edits};
use super::suspects::{
    FileLookup, RecordedFact, Suspect, SuspectSearch, SuspectText, keep_strongest,
};

/// A text that may decide a change.
pub(crate) struct ChangeSource {
    pub location: Location,
    pub likelihood: Likelihood,
}

/// How strongly the state points at a text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Likelihood {
    /// It points elsewhere. But no state shows that a call has a new `source`.
    Unlikely,
    /// An edit of the resource block is just as likely.
    Possible,
    Confirmed,
}

/// The arguments whose new value may remove the object of a row that stays declared.
pub(crate) fn edited_arguments(stack: &Stack, row: RowId) -> Vec<&'static str> {
    let change = &stack.rows[row].change;
    match (change.action, change.reason()) {
        (_, Some(PlanReason::Replaced(argument) | PlanReason::Renamed(argument))) => {
            vec![argument]
        }
        (Action::Keep | Action::Update, _) => {
            let uses = overlap_uses_of_row(&stack.overlap_uses, row).iter();
            let ending = uses.filter(|used| used.action == Action::Destroy);
            ending
                .flat_map(|used| used.rule().naming_arguments())
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Whether the next apply adds, removes or renames the object of a row.
pub(crate) fn changes_object(stack: &Stack, row: RowId) -> bool {
    let action = stack.rows[row].change.action;
    matches!(action, Action::Create | Action::Destroy | Action::Replace)
        || !edited_arguments(stack, row).is_empty()
}

/// The likeliest is first. The row must [change its object](Stack::changes_object).
pub(crate) fn find_change_sources(
    stack: &Stack,
    row: RowId,
    files: FileLookup,
) -> Vec<ChangeSource> {
    let replacement = stack.rows[row].change.replacement();
    let origin = replacement.and_then(|it| it.origin.as_ref());
    let Some(OriginEvent::Edited(first, argument)) = origin.map(|it| it.event) else {
        return find_own_sources(stack, row, &edited_arguments(stack, row), files);
    };
    // The user has edited the first resource of the cascade, or a value that it gets.
    let mut sources = find_own_sources(stack, first, &[argument], files);
    let block = stack.rows[first].resource_id.map(|id| stack.resource(id));
    let written = block.and_then(|block| block.locate_argument(argument));
    if sources
        .iter()
        .all(|it| it.likelihood != Likelihood::Confirmed)
    {
        let position = sources.partition_point(|it| it.likelihood == Likelihood::Possible);
        sources.splice(position..position, written.map(possible));
    }
    sources
}

/// `edited` are the arguments of the row that change.
fn find_own_sources(
    stack: &Stack,
    row: RowId,
    edited: &[&str],
    files: FileLookup,
) -> Vec<ChangeSource> {
    let (address, change) = (stack.rows[row].planned_address(), &stack.rows[row].change);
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
                headers: &headers,
            };
            search.explain(row, edited)
        }
        // The `removed` block has the finding.
        None if change.reason() == Some(PlanReason::Removed) => Vec::new(),
        // The call has a new `source`, or its module has lost the block.
        None => Vec::from_iter(headers.last().cloned().map(confirmed)),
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

/// The texts that name the modules on the way to an address: the `source` of the unit, then the
/// headers of the calls.
fn list_headers(stack: &Stack, address: &Address) -> Vec<Location> {
    let unit = stack.unit.iter().filter(|unit| unit.source.is_some());
    let mut headers = Vec::from_iter(unit.map(|unit| unit.location.clone()));
    headers.extend(stack.module_call_locations(address));
    headers
}

fn possible(location: Location) -> ChangeSource {
    ChangeSource {
        location,
        likelihood: Likelihood::Possible,
    }
}

fn confirmed(location: Location) -> ChangeSource {
    ChangeSource {
        location,
        likelihood: Likelihood::Confirmed,
    }
}

struct ChangeSearch<'a> {
    stack: &'a Stack,
    evaluation: &'a Evaluation<'a>,
    files: FileLookup<'a>,
    resource: &'a BlockInstance<'a>,
    address: &'a Address,
    /// See [`list_headers`].
    headers: &'a [Location],
}

impl<'a> ChangeSearch<'a> {
    fn explain(&self, row: RowId, edited: &[&str]) -> Vec<ChangeSource> {
        let change = &self.stack.rows[row].change;
        let source = match (change.action, change.reason()) {
            (Action::Create, _) => return self.explain_creation(),
            (Action::Destroy, None | Some(PlanReason::InstanceExcluded(_))) => {
                self.explain_exclusion()
            }
            // A real plan names no argument.
            (Action::Replace, None) => self.explain_new_name(row, &self.naming_arguments()),
            _ => self.explain_new_name(row, edited),
        };
        Vec::from_iter(source)
    }

    fn explain_creation(&self) -> Vec<ChangeSource> {
        let recorded = || self.stack.records().map(|record| &record.row.address);
        let is_new_stack = recorded().next().is_none();
        if is_new_stack && let Some(unit) = &self.stack.unit {
            return vec![confirmed(unit.location.clone())];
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
                return vec![confirmed(header)];
            }
            let has_siblings = below_caller().any(|(name, _)| *name == steps[depth].0);
            let input = self.explain_new_instance(call, depth, has_siblings);
            return match input {
                Some(input) if has_siblings => vec![confirmed(input)],
                // The call may be new, or a value in another file may have turned it on.
                Some(input) if input.path != header.path => {
                    vec![confirmed(header), confirmed(input)]
                }
                _ => vec![confirmed(header)],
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
                Some(origin.location).filter(|it| self.is_outside(it))
            })
        } else {
            // In an applied module, only a new block adds a single resource.
            None
        };
        Vec::from_iter(input.map(possible))
    }

    /// `has_siblings` says that the state has other instances of the block, so that only the key is new.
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
            return Some(key.location.clone()).filter(|it| self.is_outside(it));
        }
        self.explain_presence(block, depth, false)
    }

    fn explain_exclusion(&self) -> Option<ChangeSource> {
        let steps = self.address.module.steps();
        for (depth, call) in self.calls().iter().enumerate() {
            if self.evaluate_presence(self.evaluation, call, depth) == Some(false) {
                let input = self.explain_presence(call, depth, true);
                return Some(confirmed(
                    input.unwrap_or_else(|| call.block.base().header_location()),
                ));
            }
        }
        self.explain_presence(self.resource, steps.len(), true)
            .map(possible)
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
        let arguments = Vec::from_iter(arguments.into_iter().flatten());
        let recorded = RecordedFact::Presence(is_recorded);
        let search = SuspectSearch::new(self.evaluation, self.files, recorded, &evaluate);
        let mut suspects = search.find_suspects(&arguments);
        keep_strongest(&mut suspects);
        self.locate(&suspects)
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

    /// For an argument whose recorded text is not stored.
    fn compare_digests(&self, path: &str, record: &StateRow) -> Option<ChangeSource> {
        let is_recorded = |evaluation: &Evaluation| {
            let resource = evaluation.resource_at(self.address)?;
            let mut arguments = record.compared_arguments();
            let (argument, recorded) = arguments.find(|(argument, _)| argument.path == path)?;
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
        keep_strongest(&mut suspects);
        self.locate(&suspects).map(possible)
    }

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
        let expression = Vec::from_iter(self.resource.block.attribute(argument));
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
            let header = self
                .headers
                .first()
                .filter(|_| search.has_new_input(old_name));
            return header.cloned().map(possible);
        }
        keep_strongest(&mut suspects);
        let location = self.locate(&suspects)?;
        let may_be_in_module = suspects.iter().any(|it| match &it.text {
            SuspectText::Written(text) => !self.is_outside(text),
            // The default may be new.
            SuspectText::Omitted(_) => true,
            SuspectText::Computed(_) => false,
        });
        let is_passed = |it: &LiteralEdit| {
            self.is_outside(&it.location) && !self.has_variable_with(&it.new_text)
        };
        if !may_be_in_module && !literals.is_empty() && literals.iter().all(is_passed) {
            return Some(confirmed(location));
        }
        Some(possible(location))
    }

    /// The text of the only suspect outside of the module, or else the header of a call.
    fn locate(&self, suspects: &[Suspect]) -> Option<Location> {
        let (mut written, mut headers) = (Vec::new(), Vec::new());
        let mut is_in_module = false;
        for Suspect { text, .. } in suspects {
            match text {
                SuspectText::Omitted(header) if is_editable(&header.path) => {
                    return Some(header.clone());
                }
                SuspectText::Written(text) if !self.is_outside(text) => is_in_module = true,
                SuspectText::Written(text) if !written.contains(&text) => written.push(text),
                SuspectText::Computed(header) => headers.push(header.as_ref()),
                SuspectText::Omitted(_) | SuspectText::Written(_) => {}
            }
        }
        written.retain(|text| is_editable(&text.path));
        match written[..] {
            [only] => Some(only.clone()),
            [] if is_in_module => None,
            [] => {
                let own = headers.first()?.filter(|it| is_editable(&it.path));
                own.or(self.headers.first()).cloned()
            }
            _ => self.headers.first().cloned(),
        }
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
}
