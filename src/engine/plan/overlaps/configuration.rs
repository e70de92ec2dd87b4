//! Evaluates the arguments that keys need, as far as they are certain.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_policy" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! The *key* of the policy is a hash of its bucket, by which a second policy in another stack is
//! found. So the reference must be resolved to `acme-logs`. That is slow, and is done only if the
//! plain evaluation leaves the argument unknown.

mod providers;

use std::cell::{LazyCell, OnceCell, RefCell};
use std::rc::Rc;

use gantrycd_identity::overlap::{KeyInput, KeyValues, ListEntry, OverlapRule, OverlapType};
use gantrycd_identity::placeholder::{has_lookup_placeholder, has_placeholder};
use gantrycd_identity::{Address, Mode, ModulePath, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::RowId;
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, LastingObjects};
use crate::model::{Action, ResolvedRow, StackContext};

use super::{OverlapRow, values};

/// The evaluations of a stack, from the one that assumes least to the one that assumes most.
pub(crate) struct StackConfiguration<'a> {
    stack: &'a StackContext,
    /// The rows before any is added.
    rows: &'a IndexSlice<RowId, [ResolvedRow]>,
    pub(super) evaluations: &'a Evaluations<'a>,
    /// Whether a data source may give a key its value.
    pub(super) has_questions: bool,
    /// Whether the configuration may have a gantrycd tag.
    pub(super) mentions_gantrycd: bool,
    /// Both evaluations again, with references to objects. Created when they are first needed.
    resolving: OnceCell<[Evaluation<'a>; 2]>,
    /// An evaluation in which each data source without a predictable id gives a stand-in.
    questioning: OnceCell<Evaluation<'a>>,
    /// The same with the addresses of objects, for each `AddressTime`.
    with_addresses: [OnceCell<[Evaluation<'a>; 2]>; 2],
    /// The provider configuration that the state has for each address.
    recorded_providers: OnceCell<FxHashMap<&'a Address, &'a str>>,
    /// The lists of the block that was read last, if they are equal in all its instances.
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

    /// Evaluates an argument of an existing resource without the defaults of variables. Its state
    /// is stronger evidence than a default.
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

    /// Evaluates an argument without the defaults of variables, and resolves its references to
    /// objects. Returns `None` for a stand-in, which no state has.
    pub(super) fn resolved_argument<'v>(
        &self,
        address: &Address,
        path: &str,
    ) -> Option<KeyValues<'v>> {
        let [_, without_defaults] = self.resolving();
        let values = read_argument(without_defaults, address, path);
        (!values.iter().flatten().any(|text| has_placeholder(text))).then_some(values)
    }

    pub(crate) fn argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        self.prove(are_known, |evaluation| {
            read_argument(evaluation, address, path)
        })
    }

    /// The entries that a resource lists. `None` if it does not own the list, or if they are
    /// unknown.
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
            .for_any_key(|| self.evaluate_list(block, address, rule));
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
        let (outer, inner) = values::split_path(name);
        let is_ignored = match inner {
            "" => block.may_ignore_changes(&|ignored, _| ignored == outer),
            _ => block.may_ignore_path(name),
        };
        if !is_owned || is_ignored {
            return None;
        }
        let is_complete = |list: &Option<Vec<ListEntry>>| {
            list.as_ref()
                .is_some_and(|list| list.iter().all(|entry| entry.unknown_parts() == 0))
        };
        self.prove(is_complete, |evaluation| {
            let resource = evaluation.resource_at(address)?;
            let list = if block.tag_scheme().all == Some(name) {
                evaluation.computed_attribute(&resource, name)?
            } else {
                evaluation.argument_at(&resource, name)
            };
            values::list_entries(rule, &list)
        })
    }

    /// Runs `evaluate` with as few assumptions as possible. It resolves references to objects only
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

    /// The recorded attributes of the objects that stay, by which references are resolved.
    pub(crate) fn lasting_objects(&self) -> LastingObjects<'a> {
        let rows = self.stack.records().zip(self.rows);
        let lasting = rows.filter(|(record, row)| {
            let address = &record.row.address;
            let stays = match address.mode {
                Mode::Managed => matches!(row.change.action, Action::Keep | Action::Update),
                // A real plan has just read its data sources.
                Mode::Data => row.has_certain_lookup() || self.stack.plan.is_some(),
            };
            stays && OverlapType::find(&address.resource_type).is_some()
        });
        let objects =
            lasting.map(|(record, row)| (row.planned_address().clone(), &record.row.attributes));
        self.add_unedited_reads(Rc::new(objects.collect()))
    }

    /// Adds the data sources whose arguments are the recorded ones. These can refer to `objects`.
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

    /// An argument that has the result of a data source, with the question in place of that result.
    /// `None` for any other argument.
    pub(super) fn argument_with_questions<'v>(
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
            .get_or_init(|| self.evaluations.with_defaults.with_questions());
        let values = read_argument(evaluation, address, path);
        values
            .iter()
            .flatten()
            .any(|text| has_lookup_placeholder(text))
            .then_some(values)
    }
}

fn read_argument<'v>(evaluation: &Evaluation, address: &Address, path: &str) -> KeyValues<'v> {
    match evaluation.resource_at(address) {
        Some(resource) => read_attribute(evaluation, &resource, address, path),
        None => values::unknown(),
    }
}

/// An argument, or an attribute that the provider derives from arguments.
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
