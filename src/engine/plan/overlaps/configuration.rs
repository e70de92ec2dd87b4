//! Evaluates the arguments that keys need, as far as they are certain.

use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::Arc;

use crate::engine::plan::evaluation::{
    BlockInstance, Evaluation, InstanceId, LastingObjects, ServingBlock,
};
use crate::engine::plan::{Action, ResolvedRow, Stack};
use crate::identity::overlap::{KeyValues, ListEntry, OverlapRule, OverlapType};
use crate::identity::{Address, Mode, PlacementPart, ProviderRules};
use crate::inputs::config::{MergedBlock, ProviderRef};

use super::values;

/// The evaluations of a stack, from the one that assumes least to the one that assumes most.
pub(in crate::engine::plan) struct StackConfiguration<'a> {
    stack: &'a Stack,
    /// The rows before any is added.
    rows: &'a [ResolvedRow],
    without_defaults: &'a Evaluation<'a>,
    pub(super) with_defaults: &'a Evaluation<'a>,
    /// Whether the stack may be applied with other values than the defaults. It is slow.
    overrides_defaults: &'a dyn Fn() -> bool,
    /// Whether the configuration may have a gantrycd tag.
    pub(super) mentions_gantrycd: bool,
    /// Both evaluations again, with references to objects. Created when they are first needed.
    resolving: OnceCell<[Evaluation<'a>; 2]>,
}

/// A result that can be partly unknown.
trait PartlyKnown {
    fn unknown_parts(&self) -> usize;
}

impl<'a> StackConfiguration<'a> {
    pub(in crate::engine::plan) fn new(
        stack: &'a Stack,
        rows: &'a [ResolvedRow],
        [with_defaults, without_defaults]: [&'a Evaluation<'a>; 2],
        overrides_defaults: &'a dyn Fn() -> bool,
        mentions_gantrycd: bool,
    ) -> Self {
        Self {
            stack,
            rows,
            without_defaults,
            with_defaults,
            overrides_defaults,
            mentions_gantrycd,
            resolving: OnceCell::new(),
        }
    }

    /// The argument of an existing resource. Its state is stronger evidence than a default.
    pub(super) fn certain_argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        read_argument(self.without_defaults, address, path)
    }

    pub(super) fn argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        self.prove(|evaluation| read_argument(evaluation, address, path))
    }

    /// The entries that a resource lists. `None` if it does not own the list, or if they are unknown.
    pub(super) fn list(
        &self,
        block: &MergedBlock,
        address: &Address,
        rule: &OverlapRule,
    ) -> Option<Vec<ListEntry>> {
        let name = rule.list?;
        let is_owned = rule.always || block.attribute(name).is_some() || block.has_blocks(&[name]);
        if !is_owned || block.may_ignore_changes(&|ignored, _| ignored == name) {
            return None;
        }
        self.prove(|evaluation| {
            let resource = evaluation.resource_at(address)?;
            let list = if block.tag_scheme().all == Some(name) {
                evaluation.computed_attribute(&resource, name)?
            } else {
                evaluation.argument_or_blocks(&resource, name)
            };
            values::list_entries(rule, &list)
        })
    }

    /// An argument of the provider block of a resource.
    pub(super) fn provider_argument<'v>(&self, address: &Address, path: &str) -> KeyValues<'v> {
        self.prove(|evaluation| {
            let read = |instance, wanted: &ProviderRef| {
                Some(match evaluation.serving_block(instance, Some(wanted)) {
                    ServingBlock::Known(provider) => read_path(evaluation, &provider, path),
                    ServingBlock::Implicit => KeyValues::new(),
                    ServingBlock::Unknown => return None,
                })
            };
            read_provider(evaluation, address, read).unwrap_or_else(values::unknown)
        })
    }

    /// A part of the placement of the provider configuration of a resource.
    pub(super) fn placement(&self, address: &Address, part: PlacementPart) -> Option<Arc<str>> {
        let find = |evaluation: &Evaluation| {
            read_provider(evaluation, address, |instance, wanted| {
                evaluation.placement(&*evaluation.named_provider(instance, wanted)?, part)
            })
        };
        find(self.without_defaults)
            .or_else(|| find(self.with_defaults).filter(|_| !(self.overrides_defaults)()))
    }

    /// The most complete result that needs no doubtful default.
    fn prove<T: PartlyKnown>(&self, evaluate: impl Fn(&Evaluation) -> T) -> T {
        let plain = evaluate(self.without_defaults);
        if plain.unknown_parts() == 0 {
            return plain;
        }
        let [without_defaults, with_defaults] = self.resolving.get_or_init(|| {
            let objects = self.lasting_objects();
            [self.without_defaults, self.with_defaults].map(|it| it.with_objects(objects.clone()))
        });
        let certain = evaluate(without_defaults);
        if certain.unknown_parts() == 0 || std::ptr::eq(self.without_defaults, self.with_defaults) {
            return certain;
        }
        let likely = evaluate(with_defaults);
        if likely.unknown_parts() < certain.unknown_parts() && !(self.overrides_defaults)() {
            likely
        } else {
            certain
        }
    }

    fn lasting_objects(&self) -> LastingObjects<'a> {
        let rows = self.stack.records().zip(self.rows);
        let lasting = rows.filter(|(record, row)| {
            let address = &record.row.address;
            let stays = match address.mode {
                Mode::Managed => matches!(row.change.action, Action::Keep | Action::Update),
                // A real plan has just read its data sources.
                Mode::Data => row.lookup_name.is_some() || self.stack.plan.is_some(),
            };
            stays && OverlapType::find(&address.resource_type).is_some()
        });
        let objects = lasting.map(|(record, row)| {
            let address = row.moved_to.as_deref().unwrap_or(&record.row.address);
            (address.clone(), &record.row.attributes)
        });
        Rc::new(objects.collect())
    }

    /// Records the modules and files that the results depend on, for the reuse after an edit.
    pub(in crate::engine::plan) fn record_dependencies(&self) {
        for evaluation in self.resolving.get().into_iter().flatten() {
            self.with_defaults.add_dependencies(evaluation);
        }
    }
}

/// Reads a value from the provider configuration of a resource. A resource without a block may have had
/// any configuration, so all must have the same value. `read` gets a module instance and a reference.
fn read_provider<T: PartialEq>(
    evaluation: &Evaluation,
    address: &Address,
    read: impl Fn(InstanceId, &ProviderRef) -> Option<T>,
) -> Option<T> {
    if let Some(resource) = evaluation.resource_at(address) {
        return read(
            resource.module_instance,
            &evaluation.provider_of(&resource)?,
        );
    }
    let rules = ProviderRules::for_type(&address.resource_type);
    let configurations = evaluation.root_configurations(rules)?;
    let mut values = configurations
        .iter()
        .map(|wanted| read(InstanceId::ROOT, wanted));
    let first = values.next()??;
    values
        .all(|value| value.as_ref() == Some(&first))
        .then_some(first)
}

fn read_argument<'v>(evaluation: &Evaluation, address: &Address, path: &str) -> KeyValues<'v> {
    match evaluation.resource_at(address) {
        Some(resource) => read_path(evaluation, &resource, path),
        None => values::unknown(),
    }
}

fn read_path<'v>(evaluation: &Evaluation, block: &BlockInstance, path: &str) -> KeyValues<'v> {
    let (name, rest) = values::split_path(path);
    values::at_path(&evaluation.argument_or_blocks(block, name), rest)
}

impl PartlyKnown for KeyValues<'_> {
    fn unknown_parts(&self) -> usize {
        self.iter().filter(|value| value.is_none()).count()
    }
}

impl PartlyKnown for Option<Vec<ListEntry>> {
    fn unknown_parts(&self) -> usize {
        let count = |entries: &Vec<_>| entries.iter().map(ListEntry::unknown_parts).sum();
        self.as_ref().map_or(usize::MAX, count)
    }
}
