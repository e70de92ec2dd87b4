//! Compares the arguments of one recorded row with its state, and finds the rows that they follow.
//!
//! ```hcl
//! resource "aws_subnet" "a" {
//!   cidr_block        = "10.0.2.0/24"   # The state has another range: it changes.
//!   availability_zone = var.zone        # The value is unknown: a doubt.
//!   vpc_id            = aws_vpc.main.id # It follows the VPC.
//! }
//! ```
//!
//! A *row* is one resource instance in the state. Each of these results is a *sign* of whether the
//! apply replaces its object.

use std::cell::OnceCell;
use std::rc::Rc;

use gantrycd_identity::mention::ID_ATTRIBUTES;
use gantrycd_identity::replacement::{
    ArgumentChange, ArgumentTrait, ComparedArgument, ReplacementTable, ValueDigest,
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

/// Something that an argument of a row shows about its next apply.
pub(super) struct ReplacementIndicator {
    pub row: RowId,
    /// The path of the argument, or [`TRIGGER`].
    pub argument: &'static str,
    pub kind: IndicatorKind,
}

pub(super) enum IndicatorKind {
    /// It certainly has a new value.
    Changes(Effect),
    /// It is the id of a resource that the apply creates.
    IsNewId(Address, Effect),
    Uncertainty(ReplacementUncertainty),
    /// It stays the same as long as another row keeps its object.
    Follows(RowId, CascadeStep),
}

/// The result of a new value for the object of its row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    Update,
    Replacement,
}

/// The way in which a row follows another one.
#[derive(Clone, Copy)]
pub(super) enum CascadeStep {
    /// The argument is its id, which is unknown until its replacement is applied.
    Id(Effect),
    /// The argument has some other part of it, so its replacement proves nothing.
    Part,
    /// `replace_triggered_by` replaces the row after this effect on the other, or a stronger one.
    Trigger(Effect),
}

pub(super) struct IndicatorFinder<'a> {
    planner: &'a Planner<'a>,
    rows: &'a IndexSlice<RowId, [ResolvedRow]>,
    references: Rc<RecordedReferences<'a>>,
    /// With the defaults of root variables. Nearly all values equal the state, and need nothing
    /// else.
    likely: Evaluation<'a>,
    /// Without the defaults. Only this one proves a change.
    certain: OnceCell<Evaluation<'a>>,
}

/// One argument of a recorded row.
struct RowArgument<'a> {
    at: RowId,
    argument: &'static ComparedArgument,
    recorded: &'a [ValueDigest],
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

    /// Adds the signs of a row's arguments and of its `replace_triggered_by`. `are_names_confirmed`
    /// says that the arguments in the id of the row have their recorded values.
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
            // The arguments of one nested block are neighbours.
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
                // The rules for names have their own doubt.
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
            if indicators.len() > count && resource.block.may_ignore_path(argument.path) {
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
                    ArgumentChange::Replaces if self.fits_table(compared.at) => {
                        IndicatorKind::Changes(effect)
                    }
                    ArgumentChange::Replaces | ArgumentChange::MayReplace => differs(),
                });
            }
        }
        // An argument with several ids mostly has their whole list, and then follows each of them.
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
            let is_proof = reference.is_whole && argument.is_replaced_by_unknown(recorded);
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

    fn read_without_defaults(&self, at: RowId, argument: &ComparedArgument) -> ArgumentReading {
        let evaluation = self.certain.get_or_init(|| {
            (self.planner.without_defaults).with_references(self.references.clone())
        });
        match evaluation.resource_at(self.rows[at].planned_address()) {
            Some(resource) => evaluation.read_argument(&resource, argument),
            None => evaluation.read_argument_in(&Value::unknown(), argument),
        }
    }

    /// Whether an argument is the id of a resource for all values of root variables, and the table
    /// of its provider counts.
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
        references.any(|it| it.is_whole && it.resource == *resource) && self.fits_table(at)
    }

    /// Whether the provider of a row behaves like the one that its table comes from.
    fn fits_table(&self, at: RowId) -> bool {
        let address = self.rows[at].planned_address();
        let evaluation = self.planner.evaluation;
        let Some(table) = ReplacementTable::for_type(&address.resource_type) else {
            // Terraform itself manages the types with hand-written arguments.
            return true;
        };
        // A newer major version may replace less.
        let version = self.planner.stack.provider_version(&address.resource_type);
        let resource = evaluation.resource_at(address);
        resource.is_some_and(|resource| evaluation.has_provider_rules(&resource))
            && version.is_some_and(|it| it.major() <= table.version().major())
    }

    /// Whether the apply certainly creates a new object at an address that the state lacks.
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

    /// The recorded rows whose attributes are the unknown values of an argument. `None` if these
    /// values can change while the rows stay, for example after an edit of a template.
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
            // The evaluation has the stable results unless the data source has an edit.
            let is_edited_read = source.address.mode == Mode::Data
                && (asks_for_other_object(self.planner.evaluations, &self.rows[at])
                    || known.stable_results.is_some());
            (!is_edited_read).then_some(at)
        });
        let mut rows: Vec<RowId> = rows.collect::<Option<_>>()?;
        let mut visited = 0;
        while let Some(&at) = rows.get(visited) {
            visited += 1;
            for input in self.find_inputs_of_read(at) {
                if !rows.contains(&input) {
                    rows.push(input);
                }
            }
        }
        Some(rows)
    }

    /// The rows in the arguments of a data source. After a replacement of one of them, it is read
    /// only during the apply, so the plan knows none of its results.
    fn find_inputs_of_read(&self, at: RowId) -> Vec<RowId> {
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
            // The creation of a resource triggers nothing.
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
