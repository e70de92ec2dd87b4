//! Evaluates the arguments that make up overlap keys, the hashes used to match conflicting
//! resources across stacks.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! The policy's key is a hash of its bucket, which lets us find a second policy for that bucket in
//! another stack. To compute it, the reference must be resolved to `acme-logs`. Resolving
//! references to objects is slow, so we only do it if plain evaluation leaves the argument unknown.

mod providers;

use std::cell::{LazyCell, OnceCell, RefCell};
use std::rc::Rc;

use gantrycd_identity::overlap::{KeyInput, KeyValues, ListEntry, OverlapRule, OverlapType};
use gantrycd_identity::{Address, Mode, ModulePath, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{HoleKind, Value, ValueEntry, has_hole_of, has_holes};
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, LastingObjects};
use crate::model::{Action, ResolvedRow, StackContext};

use super::{OverlapRow, values};

/// Evaluates a stack's arguments for overlap keys. It holds several evaluations that make
/// increasingly strong assumptions, and creates most of them on demand.
pub(crate) struct StackConfiguration<'a> {
    stack: &'a StackContext,
    /// The stack's rows, before any are added for overlaps.
    rows: &'a IndexSlice<RowId, [ResolvedRow]>,
    pub(super) evaluations: &'a Evaluations<'a>,
    /// Whether a key may take its value from a data source whose result can't be predicted.
    pub(super) has_questions: bool,
    /// Whether the configuration may contain a gantrycd tag.
    pub(super) mentions_gantrycd: bool,
    /// The evaluations with and without variable defaults, extended to resolve references to
    /// objects.
    resolving: OnceCell<[Evaluation<'a>; 2]>,
    /// An evaluation in which each data source without a predictable ID returns a hole
    /// derived from its query.
    questioning: OnceCell<Evaluation<'a>>,
    /// The evaluations that track cluster and server addresses, one pair for each `AddressTime`.
    with_addresses: [OnceCell<[Evaluation<'a>; 2]>; 2],
    /// The provider configuration recorded in the state for each address.
    recorded_providers: OnceCell<FxHashMap<&'a Address, &'a str>>,
    /// Caches the lists of the most recently read block, if they are the same for all of its
    /// instances.
    common_lists: RefCell<Vec<CommonList>>,
}

struct CommonList {
    module: ModulePath,
    block: *const MergedBlock,
    rule: *const OverlapRule,
    entries: Option<Vec<ListEntry>>,
}

impl<'a> StackConfiguration<'a> {
    pub(crate) fn new(
        stack: &'a StackContext,
        rows: &'a IndexSlice<RowId, [ResolvedRow]>,
        evaluations: &'a Evaluations<'a>,
        mentions_gantrycd: bool,
    ) -> Self {
        let mut blocks = evaluations
            .tree
            .nodes()
            .iter()
            .flat_map(|node| node.module.resources())
            .filter_map(|it| it.base().resource());
        let has_questions = blocks.any(|(mode, name, _)| {
            mode == Mode::Data
                && !ResourceType::find(name).has_predictable_id()
                && OverlapType::find(name).is_some_and(|it| it.references().next().is_some())
        });
        Self {
            has_questions,
            stack,
            rows,
            evaluations,
            mentions_gantrycd,
            resolving: OnceCell::new(),
            questioning: OnceCell::new(),
            with_addresses: Default::default(),
            recorded_providers: OnceCell::new(),
            common_lists: RefCell::default(),
        }
    }

    pub(super) fn recorded_rows(&self) -> impl Iterator<Item = OverlapRow<'a>> + use<'a> {
        let stack = self.stack;
        let rows = self.rows.iter_enumerated();
        rows.take(stack.record_count())
            .map(move |(id, row)| OverlapRow::new(stack, id, row))
    }

    /// Evaluates an argument of an existing resource without using variable defaults, because the
    /// state is stronger evidence than a default.
    pub(super) fn certain_argument<'v>(
        &self,
        block: &MergedBlock,
        address: &Address,
        path: &str,
    ) -> KeyValues<'v> {
        let evaluation = self.evaluations.without_defaults;
        let Some(module) = evaluation.find_instance(&address.module) else {
            return values::unknown();
        };
        let resource = evaluation.block_instance(module, block, &address.key);
        read_attribute(evaluation, &resource, address, path)
    }

    /// Evaluates an argument without using variable defaults, resolving its references to objects.
    /// Returns `None` if the result contains a hole, which can't match anything in the
    /// state.
    pub(super) fn resolved_argument<'v>(
        &self,
        address: &Address,
        path: &str,
    ) -> Option<KeyValues<'v>> {
        let [_, without_defaults] = self.resolving();
        let values = read_argument(without_defaults, address, path);
        (!values.iter().flatten().any(|text| has_holes(text))).then_some(values)
    }

    pub(crate) fn argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        self.prove(are_known, |evaluation| {
            read_argument(evaluation, address, path)
        })
    }

    /// Returns the entries that a resource declares in the list described by `rule`. Returns `None`
    /// if the resource doesn't own the list, or if the list is unknown.
    pub(super) fn list(
        &self,
        block: &MergedBlock,
        address: &Address,
        rule: &OverlapRule,
    ) -> Option<Vec<ListEntry>> {
        let mut lists = self.common_lists.borrow_mut();
        lists.retain(|list| std::ptr::eq(list.block, block) && list.module == address.module);
        if let Some(list) = lists.iter().find(|list| std::ptr::eq(list.rule, rule)) {
            return list.entries.clone();
        }
        let (entries, is_common) = self
            .evaluations
            .with_defaults
            .track_instance_key_reads(|| self.evaluate_list(block, address, rule));
        if is_common && address.key.is_some() {
            lists.push(CommonList {
                module: address.module.clone(),
                block,
                rule,
                entries: entries.clone(),
            });
        }
        entries
    }

    fn evaluate_list(
        &self,
        block: &MergedBlock,
        address: &Address,
        rule: &OverlapRule,
    ) -> Option<Vec<ListEntry>> {
        let name = rule.list?;
        let is_owned = rule.always || block.attribute(name).is_some() || block.has_blocks(&[name]);
        if !is_owned {
            return None;
        }
        let is_tags = block.tag_scheme().all == Some(name);
        // The apply leaves an ignored key alone, just as if the resource listed it.
        let ignored = list_arguments(block, name).flat_map(|it| block.ignored_keys(it));
        let ignored = ignored.map(|key| ValueEntry::new(&key, Value::unknown()));
        let ignored = values::list_entries(rule, &Value::object(ignored.collect()))?;
        let is_complete = |list: &Option<Vec<ListEntry>>| {
            list.as_ref()
                .is_some_and(|list| list.iter().all(|entry| entry.unknown_parts() == 0))
        };
        self.prove(is_complete, |evaluation| {
            let resource = evaluation.resource_at(address)?;
            let list = if is_tags {
                evaluation.merge_tags(&resource, &address.resource_type)?
            } else {
                evaluation.argument_at(&resource, name)
            };
            Some([values::list_entries(rule, &list)?, ignored.clone()].concat())
        })
    }

    /// Runs `evaluate` with as few assumptions as possible. References to objects are only resolved
    /// if the plain result is incomplete.
    fn prove<T: PartialEq>(
        &self,
        is_complete: impl Fn(&T) -> bool,
        evaluate: impl Fn(&Evaluation) -> T,
    ) -> T {
        let evaluations = self.evaluations;
        let plain = evaluate(evaluations.without_defaults);
        if is_complete(&plain) {
            return plain;
        }
        if !evaluations.without_defaults.needs_objects() {
            if !evaluations.have_defaults() {
                return plain;
            }
            let likely = evaluate(evaluations.with_defaults);
            if !evaluations.with_defaults.needs_objects() {
                return evaluations.choose(likely, plain);
            }
        }
        let [with_defaults, without_defaults] = self.resolving();
        evaluations.prove_in(with_defaults, without_defaults, is_complete, evaluate)
    }

    fn resolving(&self) -> &[Evaluation<'a>; 2] {
        let evaluations = self.evaluations;
        self.resolving.get_or_init(|| {
            let objects = self.lasting_objects();
            [evaluations.with_defaults, evaluations.without_defaults]
                .map(|it| it.with_objects(objects.clone()))
        })
    }

    /// Returns the attributes in the state for the objects that survive the next apply. They are
    /// used to resolve references.
    pub(crate) fn lasting_objects(&self) -> LastingObjects<'a> {
        let rows = self.stack.records().zip(self.rows);
        let lasting = rows.filter(|(record, row)| {
            let address = &record.row.address;
            let stays = match address.mode {
                Mode::Managed => matches!(row.change.action, Action::Keep | Action::Update),
                // The data sources in a saved plan have just been read.
                Mode::Data => row.has_certain_lookup() || self.stack.plan.is_some(),
            };
            stays && OverlapType::find(&address.resource_type).is_some()
        });
        let objects =
            lasting.map(|(record, row)| (row.planned_address().clone(), &record.row.attributes));
        self.add_unedited_reads(Rc::new(objects.collect()))
    }

    /// Adds the data sources whose arguments still match the state. Those arguments may refer to
    /// `objects`.
    fn add_unedited_reads(&self, mut objects: LastingObjects<'a>) -> LastingObjects<'a> {
        let evaluation = LazyCell::new({
            let objects = objects.clone();
            || self.evaluations.with_defaults.with_objects(objects)
        });
        for (record, row) in self.stack.records().zip(self.rows) {
            let address = row.planned_address();
            let attributes = &record.row.attributes;
            if address.mode == Mode::Data
                && attributes.full_id().is_some()
                && attributes.arguments.is_some()
                && evaluation.has_recorded_arguments(address, &record.row)
            {
                Rc::make_mut(&mut objects).insert(address.clone(), attributes);
            }
        }
        objects
    }

    /// Evaluates an argument that depends on a data source, substituting a hole derived from
    /// the data source's query for its result. Returns `None` if no such hole appears in the
    /// value.
    pub(super) fn argument_with_lookup_holes<'v>(
        &self,
        block: &MergedBlock,
        address: &Address,
        path: &str,
    ) -> Option<KeyValues<'v>> {
        let argument = block.attribute(values::split_path(path).0)?;
        if argument.value.literal().is_some() {
            return None;
        }
        let evaluation = self
            .questioning
            .get_or_init(|| self.evaluations.with_defaults.with_lookup_holes());
        let values = read_argument(evaluation, address, path);
        values
            .iter()
            .flatten()
            .any(|text| has_hole_of(HoleKind::Lookup, text))
            .then_some(values)
    }
}

/// Whether `ignore_changes` may cover the whole list that `rule` describes.
pub(super) fn may_ignore_list(block: &MergedBlock, rule: &OverlapRule) -> bool {
    let mut arguments = rule
        .list
        .iter()
        .flat_map(|name| list_arguments(block, name));
    arguments.any(|it| block.may_ignore_path(it))
}

/// Returns the arguments that can name a list in `ignore_changes`. For tags, there are two.
fn list_arguments(block: &MergedBlock, list: &'static str) -> impl Iterator<Item = &'static str> {
    let scheme = block.tag_scheme();
    let is_tags = scheme.all == Some(list);
    let first = if is_tags { scheme.own } else { list };
    [first].into_iter().chain(is_tags.then_some(scheme.sent))
}

fn read_argument<'v>(evaluation: &Evaluation, address: &Address, path: &str) -> KeyValues<'v> {
    match evaluation.resource_at(address) {
        Some(resource) => read_attribute(evaluation, &resource, address, path),
        None => values::unknown(),
    }
}

/// Reads an argument, or an attribute that the provider derives from arguments.
pub(super) fn read_attribute<'v>(
    evaluation: &Evaluation,
    resource: &BlockInstance,
    address: &Address,
    path: &str,
) -> KeyValues<'v> {
    let read_input = |input| {
        let KeyInput::Attribute(name) = input else {
            return values::unknown();
        };
        let (argument, in_yaml) = name.split_once(':').unwrap_or((name, ""));
        match in_yaml {
            _ if resource.block.may_ignore_path(argument) => values::unknown(),
            "" => read_path(evaluation, resource, argument),
            _ => evaluation.read_manifest(resource, argument, in_yaml),
        }
    };
    let derived = match address.mode {
        Mode::Managed => ResourceType::find(&address.resource_type).derive(path, &read_input),
        Mode::Data => None,
    };
    derived.unwrap_or_else(|| read_path(evaluation, resource, path))
}

fn read_path<'v>(evaluation: &Evaluation, block: &BlockInstance, path: &str) -> KeyValues<'v> {
    let (name, rest) = values::split_path(path);
    values::at_path(&evaluation.argument_or_blocks(block, name), rest)
}

fn are_known(values: &KeyValues) -> bool {
    !values.contains(&None)
}
