//! Gathers evidence on whether the next apply replaces a [row](gantrycd_identity::StateRow), by
//! comparing each argument with its stored digest and tracking references to other rows.
//!
//! ```hcl
//! resource "aws_subnet" "a" {
//!   cidr_block        = "10.0.2.0/24"   # Changed, because it differs from the state.
//!   availability_zone = var.zone        # May have changed, because the value is unknown.
//!   vpc_id            = aws_vpc.main.id # Changes if the VPC is replaced.
//! }
//! ```
//!
//! Each result is a [`ReplacementIndicator`]. The `replacements` module combines them and
//! propagates replacements along the references.

use std::cell::OnceCell;
use std::rc::Rc;

use gantrycd_identity::mention::ID_ATTRIBUTES;
use gantrycd_identity::replacement::{
    AppliedArgument, ArgumentChange, ArgumentTrait, ComparedArgument, ReplacementTable,
};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, InstanceKey, Mode, ResourceType, StateRow};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::Value;
use index_vec::IndexSlice;

use crate::evaluation::{
    ArgumentReading, BlockInstance, Evaluation, RecordedReferences, SourceAttribute,
};
use crate::model::{Action, ReplacementUncertainty, ResolvedRow, TRIGGER};

use super::Planner;
use super::lookup_names::asks_for_other_object;

/// Evidence from one argument about what the next apply does to a resource instance.
pub(super) struct ReplacementIndicator {
    pub row: RowId,
    /// The argument's path, or [`TRIGGER`] for `replace_triggered_by`.
    pub argument: &'static str,
    pub kind: IndicatorKind,
}

pub(super) enum IndicatorKind {
    /// The argument definitely has a new value.
    Changes(Effect),
    /// The argument is the ID of a resource that the apply creates.
    IsNewId(Address, Effect),
    Uncertainty(ReplacementUncertainty),
    /// The argument depends on another row, and may change if that row does.
    Follows(RowId, CascadeStep),
}

/// What a changed argument does to its object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    Update,
    Replacement,
}

/// How a change to one row propagates to a row that depends on it.
#[derive(Clone, Copy)]
pub(super) enum CascadeStep {
    /// The argument is the other row's ID, which becomes unknown if that row is replaced.
    Id(Effect),
    /// The argument depends on the other row in some other way, so replacing that row only makes
    /// this one uncertain.
    Part,
    /// `replace_triggered_by` replaces this row if the other row undergoes at least this effect.
    Trigger(Effect),
}

/// Compares a stack's arguments with its state to produce [`ReplacementIndicator`]s.
pub(super) struct IndicatorFinder<'a> {
    planner: &'a Planner<'a>,
    rows: &'a IndexSlice<RowId, [ResolvedRow]>,
    references: Rc<RecordedReferences<'a>>,
    /// The evaluation with root variable defaults. Nearly all of its values match the state, so the
    /// other evaluation is rarely needed.
    likely: Evaluation<'a>,
    /// The evaluation without defaults, created on demand. Only this one can prove a change.
    certain: OnceCell<Evaluation<'a>>,
}

/// One argument of a resource instance, with its digests from the state.
struct RowArgument<'a> {
    at: RowId,
    argument: &'static ComparedArgument,
    recorded: &'a AppliedArgument,
}

impl<'a> IndicatorFinder<'a> {
    pub(super) fn new(
        planner: &'a Planner<'a>,
        rows: &'a IndexSlice<RowId, [ResolvedRow]>,
    ) -> Self {
        let records = planner.stack.records_enumerated();
        let current = records.filter(|(_, record)| record.row.deposed.is_none());
        let by_address =
            current.map(|(at, record)| (rows[at].planned_address(), (at, &record.row)));
        let unedited = planner.stack.records_enumerated().filter(|(at, record)| {
            record.row.address.mode == Mode::Data
                && planner
                    .evaluation
                    .has_recorded_arguments(rows[*at].planned_address(), &record.row)
        });
        let unedited = unedited.map(|(at, _)| at).collect();
        let references = Rc::new(RecordedReferences::new(by_address.collect(), unedited));
        Self {
            planner,
            rows,
            likely: planner.evaluation.with_references(references.clone()),
            references,
            certain: OnceCell::new(),
        }
    }

    /// Adds the indicators for a resource instance's arguments and its `replace_triggered_by`.
    /// `are_names_confirmed` means that the arguments in its ID are already known to match the
    /// state.
    pub(super) fn add_indicators(
        &self,
        (at, record): (RowId, &StateRow),
        are_names_confirmed: bool,
        indicators: &mut Vec<ReplacementIndicator>,
    ) {
        let Some(resource) = self.likely.resource_at(self.rows[at].planned_address()) else {
            return;
        };
        let names = ResourceType::find(&record.address.resource_type).recorded_names(record);
        let mut outer = ("", Value::unknown());
        for (argument, recorded) in self.planner.stack.list_recorded_arguments(record) {
            let is_name = names.iter().any(|name| name.argument == argument.path);
            if is_name && are_names_confirmed {
                continue;
            }
            // Arguments of the same nested block are adjacent, so the block is only evaluated once.
            let (name, _) = split_path(argument.path);
            if name != outer.0 {
                outer = (name, self.likely.argument_or_blocks(&resource, name));
            }
            let compared = RowArgument {
                at,
                argument,
                recorded: &recorded,
            };
            let count = indicators.len();
            self.compare(&compared, &outer.1, &mut |kind| {
                // The ID comparison already reports uncertainty about names.
                if !is_name || !matches!(kind, IndicatorKind::Uncertainty(_)) {
                    let row = at;
                    let argument = argument.path;
                    indicators.push(ReplacementIndicator {
                        row,
                        argument,
                        kind,
                    });
                }
            });
            if indicators.len() > count && resource.block.may_ignore_part_of(argument.path) {
                indicators.truncate(count);
            }
        }
        self.add_triggers(at, &resource, indicators);
    }

    fn compare(&self, compared: &RowArgument, outer: &Value, add: &mut dyn FnMut(IndicatorKind)) {
        let &RowArgument {
            argument, recorded, ..
        } = compared;
        let reading = self.likely.read_argument_in(outer, argument);
        let effect = if argument.has(ArgumentTrait::Updates) {
            Effect::Update
        } else {
            Effect::Replacement
        };
        let unknown = || IndicatorKind::Uncertainty(ReplacementUncertainty::Unknown(argument.path));
        let differs = || IndicatorKind::Uncertainty(ReplacementUncertainty::Differs(argument.path));
        match argument.compare(recorded, &reading.configured) {
            ArgumentChange::Same => {}
            ArgumentChange::Unknown => add(unknown()),
            ArgumentChange::MayReplace | ArgumentChange::Replaces => {
                let certain = self.read_without_defaults(compared.at, argument);
                add(match argument.compare(recorded, &certain.configured) {
                    ArgumentChange::Same | ArgumentChange::Unknown => unknown(),
                    ArgumentChange::Replaces
                        if self.replacement_table_applies(compared.at)
                            && (argument
                                .is_set_in_both(&recorded.digests, &certain.configured)
                                || !self.drops_retired_argument(compared.at)) =>
                    {
                        IndicatorKind::Changes(effect)
                    }
                    ArgumentChange::Replaces | ArgumentChange::MayReplace => differs(),
                });
            }
        }
        // A single reference may have been picked from a list, as in `compact(ids)[0]`, and then
        // depends on the list's other resources too.
        if let [reference] = &reading.references[..] {
            for peer in reference
                .peers
                .iter()
                .filter(|it| **it != reference.resource)
            {
                let row = self.references.find_row(peer);
                add(row.map_or_else(unknown, |row| {
                    IndicatorKind::Follows(row, CascadeStep::Part)
                }));
            }
        }
        for reference in reading.references {
            let is_proof = reference.is_whole && argument.is_replaced_by_unknown(&recorded.digests);
            add(match self.references.find_row(&reference.resource) {
                Some(row) if is_proof => IndicatorKind::Follows(row, CascadeStep::Id(effect)),
                Some(row) => IndicatorKind::Follows(row, CascadeStep::Part),
                None if is_proof
                    && self.is_created(&reference.resource)
                    && self.is_certain_reference(
                        compared.at,
                        argument.path,
                        &reference.resource,
                    ) =>
                {
                    IndicatorKind::IsNewId(reference.resource, effect)
                }
                None => unknown(),
            });
        }
        if let Some(marks) = reading.unknown {
            let sources = (!marks.has_unknown_input()).then(|| self.find_lasting_sources(compared));
            match sources.flatten() {
                Some(rows) => rows
                    .iter()
                    .for_each(|row| add(IndicatorKind::Follows(*row, CascadeStep::Part))),
                None => add(unknown()),
            }
        }
    }

    /// Whether a resource stops using an argument that the provider has retired, as when
    /// `enable_partitioning` becomes `partitioning_enabled`. An argument that appears or disappears
    /// at the same time may just be that one under its other name.
    fn drops_retired_argument(&self, at: RowId) -> bool {
        let record = self.planner.stack.record(at).into_iter();
        let mut arguments = record.flat_map(|it| it.row.compared_arguments());
        arguments.any(|(argument, recorded)| {
            argument.is_retired_from(
                &recorded.digests,
                &self.read_without_defaults(at, argument).configured,
            )
        })
    }

    fn read_without_defaults(&self, at: RowId, argument: &ComparedArgument) -> ArgumentReading {
        let evaluation = self.certain.get_or_init(|| {
            (self.planner.without_defaults).with_references(self.references.clone())
        });
        match evaluation.resource_at(self.rows[at].planned_address()) {
            Some(resource) => evaluation.read_argument(&resource, argument),
            None => evaluation.read_argument_in(&Value::unknown(), argument),
        }
    }

    /// Whether an argument is exactly the ID of `resource` regardless of variable defaults, and the
    /// provider's replacement table applies.
    pub(super) fn is_certain_reference(&self, at: RowId, path: &str, resource: &Address) -> bool {
        let address = &self.rows[at].address;
        let mut arguments = ComparedArgument::list(address.mode, &address.resource_type).iter();
        let Some(argument) = arguments.find(|argument| argument.path == path) else {
            return false;
        };
        let mut references = self
            .read_without_defaults(at, argument)
            .references
            .into_iter();
        references.any(|it| it.is_whole && it.resource == *resource)
            && self.replacement_table_applies(at)
    }

    /// Whether a row's provider is the one that our replacement table describes, rather than a fork.
    /// The table holds for any version, because the few arguments that differ are listed by version.
    fn replacement_table_applies(&self, at: RowId) -> bool {
        let address = self.rows[at].planned_address();
        let evaluation = self.planner.evaluation;
        // Types without a table have handwritten argument lists, and are managed by Terraform
        // itself.
        ReplacementTable::for_type(&address.resource_type).is_none()
            || (evaluation.resource_at(address))
                .is_some_and(|it| evaluation.has_provider_rules(&it))
    }

    /// Whether the apply definitely creates a new object at an address missing from the state, as
    /// opposed to importing or moving one there.
    fn is_created(&self, address: &Address) -> bool {
        let planner = self.planner;
        let stack = self.planner.stack;
        let may_move_there = |row: &ResolvedRow| {
            row.change.action == Action::Unknown
                && row.address.resource_type == address.resource_type
        };
        let has_unread_files = planner
            .evaluations
            .find_resource(address)
            .is_none_or(|id| planner.tree.has_unread_files_above(id.module_node));
        planner.evaluations.is_certainly_created(address)
            && !has_unread_files
            && stack.imports_of(address).is_empty()
            && !stack
                .assumed
                .as_ref()
                .is_some_and(|it| it.may_lack(address))
            && stack
                .state
                .iter()
                .all(|state| state.file.malformed_rows == 0)
            && !self.rows.iter().any(may_move_there)
    }

    /// Finds the existing rows that an argument's unknown values come from. Returns `None` if the
    /// argument could change even though those rows don't, for example because a template was
    /// edited.
    fn find_lasting_sources(&self, compared: &RowArgument) -> Option<Vec<RowId>> {
        let evaluation = self.planner.evaluation;
        let resource = evaluation.resource_at(self.rows[compared.at].planned_address())?;
        let sources = evaluation.find_sources(&resource, compared.argument.path);
        if sources.has_other_source || sources.is_transformed || sources.attributes.is_empty() {
            return None;
        }
        let rows = sources.attributes.iter().map(|source| {
            let at = self.references.find_row(&source.address)?;
            let known = ResourceType::find(&source.address.resource_type);
            // Stable results would have been known to the evaluation, unless the data source was
            // edited.
            let is_edited_read = source.address.mode == Mode::Data
                && (asks_for_other_object(self.planner.evaluations, &self.rows[at])
                    || known.stable_results.is_some());
            (!is_edited_read).then_some(at)
        });
        let mut rows: Vec<RowId> = rows.collect::<Option<_>>()?;
        let mut visited = 0;
        while let Some(&at) = rows.get(visited) {
            visited += 1;
            for input in self.find_data_source_inputs(at) {
                if !rows.contains(&input) {
                    rows.push(input);
                }
            }
        }
        Some(rows)
    }

    /// Lists the rows that a data source's arguments refer to. Replacing any of them defers the
    /// read until the apply, which makes all of its results unknown in the plan.
    fn find_data_source_inputs(&self, at: RowId) -> Vec<RowId> {
        let address = self.rows[at].planned_address();
        let evaluation = self.planner.evaluation;
        let is_read = address.mode == Mode::Data;
        let Some(data) = is_read.then(|| evaluation.resource_at(address)).flatten() else {
            return Vec::new();
        };
        let sources = data
            .block
            .provider_arguments()
            .into_iter()
            .flat_map(|name| evaluation.find_sources(&data, &name).attributes);
        sources
            .filter_map(|source| self.references.find_row(&source.address))
            .collect()
    }

    fn add_triggers(
        &self,
        row: RowId,
        resource: &BlockInstance,
        indicators: &mut Vec<ReplacementIndicator>,
    ) {
        let mut add = |kind| {
            let argument = TRIGGER;
            indicators.push(ReplacementIndicator {
                row,
                argument,
                kind,
            });
        };
        let unknown = || IndicatorKind::Uncertainty(ReplacementUncertainty::Unknown(TRIGGER));
        let Some(triggers) = self.likely.find_triggers(resource) else {
            return add(unknown());
        };
        for SourceAttribute { address, path, .. } in triggers {
            // Creating a resource doesn't trigger a replacement.
            let Some(other) = self.references.find_row(&address) else {
                continue;
            };
            let arguments = ComparedArgument::list(Mode::Managed, &address.resource_type);
            let are_updates_compared = arguments.iter().any(|it| it.has(ArgumentTrait::Updates))
                && self.has_digests(other);
            let is_id = |name: &str| ID_ATTRIBUTES.contains(&name);
            let (link, is_complete) = match &path[..] {
                [] => (CascadeStep::Trigger(Effect::Update), are_updates_compared),
                [InstanceKey::Name(name)] if is_id(name) => {
                    (CascadeStep::Trigger(Effect::Replacement), true)
                }
                [InstanceKey::Name(name)] if *name == "output" && are_updates_compared => {
                    (CascadeStep::Trigger(Effect::Update), true)
                }
                _ => (CascadeStep::Part, false),
            };
            add(IndicatorKind::Follows(other, link));
            if !is_complete {
                add(unknown());
            }
        }
    }

    fn has_digests(&self, row: RowId) -> bool {
        let record = self.planner.stack.record(row);
        record.is_some_and(|record| record.row.attributes.arguments.is_some())
    }
}
