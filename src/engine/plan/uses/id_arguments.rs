//! Finds the ids in the arguments of a stack. They count also if no state has them.
//!
//! One pass gives each argument its known ids, and says whether it may have further ones. So no
//! argument is left to another pass.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use arcstr::ArcStr;
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::engine::plan::evaluation::{Evaluated, Evaluation, Evaluations};
use crate::engine::plan::model::{Doubt, Stack};
use crate::engine::plan::predict::with_evaluations;
use crate::identity::{Address, IdHash, Mention, can_mention};
use crate::inputs::project::RowId;
use crate::language::eval::{Location, Value};

use super::found_ids::{
    evaluate_document, find_ids_in, find_ids_in_json, find_possible_ids, to_mentions,
};
use super::new_reads::find_name_argument;
use super::unknown_ids::{UnknownId, find_unknown_ids, find_unknown_name};
use super::using_blocks::{
    BlockKind, UsingBlock, UsingInstance, asks_by_name_or_id, find_argument, list_using_blocks,
};

/// The ids of other stacks' objects that only the configuration of a stack shows.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct ArgumentIds {
    pub known: Vec<IdArgument>,
    pub unknown: Vec<UnknownId>,
}

/// An argument has an id that the state does not have there.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct IdArgument {
    pub mention: Mention,
    /// `None` unless the block is a resource with a row.
    pub row: Option<RowId>,
    /// The name of the argument. Without a row, the address of the block comes first.
    pub part: ArcStr,
    /// Whether no state has the block.
    pub is_new: bool,
    /// The reason why the block may not exist, or may get another value.
    pub doubt: Option<Doubt>,
    pub location: Option<Location>,
    /// Set if it is only one of the values that the argument may get. That gives no finding, but a gap
    /// with this name of the argument.
    pub gap: Option<String>,
}

/// The evidence that an argument has an id.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Grade {
    Used,
    /// A pipeline may override a default in it.
    Doubtful,
    /// See [`IdArgument::gap`].
    Possible,
}

/// Evaluates all arguments of a stack. Its plan needs only few of them.
pub(crate) fn find_argument_ids(stack: &Stack) -> ArgumentIds {
    let stack = &stack.temporary();
    let found = with_evaluations(stack, |evaluations| {
        let mut search = IdSearch {
            evaluations,
            stack,
            without_outputs: evaluations.with_defaults.without_outputs(),
            own_ids: stack.records().flat_map(|it| it.row.own_ids()).collect(),
            found: ArgumentIds::default(),
        };
        for block in list_using_blocks(evaluations) {
            search.add_block(&block);
        }
        search.add_backend();
        search.found
    });
    found.unwrap_or_default()
}

struct IdSearch<'a> {
    evaluations: &'a Evaluations<'a>,
    stack: &'a Stack,
    without_outputs: Option<Evaluation<'a>>,
    own_ids: FxHashSet<IdHash>,
    found: ArgumentIds,
}

impl IdSearch<'_> {
    fn add_block(&mut self, block: &UsingBlock) {
        let (evaluations, stack) = (self.evaluations, self.stack);
        let names = block.list_arguments();
        if names.is_empty() && block.kind != BlockKind::Reader
            || block.is_unused_alias(evaluations, stack)
        {
            return;
        }
        for instance in block.list_instances(evaluations, stack) {
            // Only its state shows that a stack such as an example is ever applied.
            if !stack.completeness.is_deployed() && !self.is_recorded(&instance) {
                continue;
            }
            for name in &names {
                self.add_argument(block, &instance, name);
            }
            if block.kind == BlockKind::Reader && instance.row.is_none() {
                self.add_wanted_name(block, &instance);
            }
        }
    }

    /// Adds the name that a reader without a row asks for, unless a new read shows its object.
    fn add_wanted_name(&mut self, block: &UsingBlock, instance: &UsingInstance) {
        let (address, reads) = (&instance.address, &self.stack.new_reads);
        let read = reads.get(reads.partition_point(|it| it.address < *address));
        let read = read.filter(|read| read.address == *address);
        if !asks_by_name_or_id(&address.resource_type)
            || read.is_some_and(|read| read.id.is_some() || read.follows_output)
        {
            return;
        }
        let evaluation = self.evaluations.with_defaults;
        let data = evaluation.instance_at(address, block.block);
        let Some((argument, _)) = data.and_then(|it| find_name_argument(evaluation, address, &it))
        else {
            return;
        };
        // A short id needs no account to name its object.
        let count = self.found.known.len();
        self.add_argument(block, instance, &argument);
        if self.found.known.len() == count {
            let unknown = find_unknown_name(self.evaluations, block, instance, &argument, read);
            self.found.unknown.extend(unknown);
        }
    }

    fn is_recorded(&self, instance: &UsingInstance) -> bool {
        instance
            .row
            .is_some_and(|row| self.stack.record(row).is_some())
    }

    fn add_argument(&mut self, block: &UsingBlock, instance: &UsingInstance, name: &str) {
        let (evaluations, address) = (self.evaluations, &instance.address);
        let evaluate = |evaluation: &Evaluation| match evaluation.instance_at(address, block.block)
        {
            Some(found) => evaluate_document(evaluation, &found, name),
            None => Value::unknown(),
        };
        let find = |value: &Value| to_mentions(&find_ids_in(value), &address.resource_type, name);
        let doubt = || Doubt::UnknownArgument(block.describe_argument(address, name).into());
        let parts = evaluations.evaluate_parts(evaluate, find, doubt);

        let is_recorded = self.is_recorded(instance);
        let recorded = LazyCell::new(|| list_recorded_mentions(self.stack, block, instance, name));
        let (mut ids, mut is_unknown) = (BTreeMap::new(), false);
        for part in &parts {
            match part {
                Evaluated::Certain(mention) => _ = ids.insert(mention.clone(), Grade::Used),
                Evaluated::ByDefault(mention) => {
                    let grade = grade_default(block, is_recorded.then(|| &recorded[..]), &parts);
                    ids.insert(mention.clone(), grade);
                }
                Evaluated::Unknown(_) => is_unknown = true,
            }
        }
        if is_unknown {
            // For a recorded block, the state has the ids from outside, and `future_use` judges them.
            if !is_recorded {
                let unknown = find_unknown_ids(evaluations, block, address, name);
                self.found.unknown.extend(unknown);
            }
            for mention in list_possible_mentions(evaluations.with_defaults, block, address, name) {
                // A source lacks the key above it, so it does not show the kind of a mention.
                if !ids
                    .keys()
                    .chain(recorded.iter().copied())
                    .any(|it| it.id == mention.id)
                {
                    ids.insert(mention, Grade::Possible);
                }
            }
        }
        ids.retain(|mention, _| {
            let is_same = |other: &&Mention| match block.kind {
                BlockKind::Resource => *other == mention,
                _ => other.id == mention.id,
            };
            !self.own_ids.contains(&mention.id) && !recorded.iter().any(is_same)
        });
        // The apply that removes an object also changes the output with its id.
        if let Some(evaluation) = &self.without_outputs
            && !ids.is_empty()
        {
            let own = list_possible_mentions(evaluation, block, address, name);
            let own = FxHashSet::from_iter(own.iter().map(|mention| mention.id));
            ids.retain(|mention, _| own.contains(&mention.id));
        }
        for (mention, grade) in ids {
            let mut argument = IdArgument::new(evaluations, block, instance, mention, !is_recorded);
            if grade == Grade::Possible || instance.is_off_by_default {
                argument.gap = Some(block.describe_cause(address, name));
            } else if grade == Grade::Doubtful {
                argument.doubt.get_or_insert_with(doubt);
            }
            self.found.known.push(argument);
        }
    }

    /// A backend keeps the state in a bucket. It can log in with a role, and encrypt with a key.
    fn add_backend(&mut self) {
        let stack = self.stack;
        let Some(backend) = stack
            .backend
            .as_ref()
            .filter(|_| stack.completeness.is_deployed())
        else {
            return;
        };
        for (name, value) in backend
            .arguments
            .iter()
            .filter(|(name, _)| can_mention("", name))
        {
            let value = backend
                .storage_url(name)
                .map(Into::into)
                .or_else(|| value.clone());
            let found = value.map(find_ids_in_json).unwrap_or_default();
            let mut mentions = to_mentions(&found, "", name);
            mentions.retain(|mention| !self.own_ids.contains(&mention.id));
            self.found
                .known
                .extend(mentions.into_iter().map(|mention| IdArgument {
                    mention,
                    row: None,
                    part: format!("backend.{name}").into(),
                    is_new: false,
                    doubt: None,
                    location: stack.backend_location(),
                    gap: None,
                }));
        }
    }
}

impl IdArgument {
    fn new(
        evaluations: &Evaluations,
        block: &UsingBlock,
        instance: &UsingInstance,
        mention: Mention,
        lacks_record: bool,
    ) -> Self {
        let (name, is_resource) = (&mention.attribute, block.kind == BlockKind::Resource);
        let row = instance.row.filter(|_| is_resource);
        let location = find_argument(block.block, name);
        Self {
            row,
            part: match row {
                Some(_) => name.clone(),
                None => block.describe_argument(&instance.address, name).into(),
            },
            // No state shows whether a provider block is new.
            is_new: lacks_record && block.kind != BlockKind::Provider,
            doubt: instance.doubt.clone(),
            location: location.and_then(|it| evaluations.tree.editable_location(block.node, it)),
            gap: None,
            mention,
        }
    }
}

/// The mentions by which the state already shows the uses of an argument.
fn list_recorded_mentions<'a>(
    stack: &'a Stack,
    block: &UsingBlock,
    instance: &UsingInstance,
    name: &str,
) -> Vec<&'a Mention> {
    let mut mentions = Vec::new();
    let record = instance.row.and_then(|row| stack.record(row));
    let own = record
        .into_iter()
        .flat_map(|it| &it.row.attributes.mentions);
    match block.kind {
        BlockKind::Resource => mentions.extend(own.filter(|it| it.attribute == name)),
        BlockKind::Reader => mentions.extend(own),
        BlockKind::Provider => {}
        BlockKind::UnreadCall => {
            let depth = instance.address.module.steps().len();
            for record in stack.records() {
                let call = record.row.address.module.steps().get(depth);
                if call.is_some_and(|(call, _)| **call == *instance.address.name) {
                    mentions.extend(&record.row.attributes.mentions);
                }
            }
        }
    }
    mentions
}

fn list_possible_mentions(
    evaluation: &Evaluation,
    block: &UsingBlock,
    address: &Address,
    name: &str,
) -> Vec<Mention> {
    let instance = evaluation.instance_at(address, block.block);
    let found = instance.map(|it| find_possible_ids(evaluation, &it, name));
    to_mentions(&found.unwrap_or_default(), &address.resource_type, name)
}

/// The evidence for an id that needs a default. `recorded` is `None` for a new block.
fn grade_default(
    block: &UsingBlock,
    recorded: Option<&[&Mention]>,
    parts: &[Evaluated<Mention>],
) -> Grade {
    let Some(recorded) = recorded else {
        return Grade::Used;
    };
    let has_id = |id| {
        parts.iter().any(|part| match part {
            Evaluated::Certain(mention) | Evaluated::ByDefault(mention) => mention.id == id,
            // Any recorded id can come from the unknown part.
            Evaluated::Unknown(_) => true,
        })
    };
    if block.kind == BlockKind::Resource && !recorded.iter().all(|mention| has_id(mention.id)) {
        // The state has other ids there, so the pipeline has probably overridden the default.
        return Grade::Possible;
    }
    Grade::Doubtful
}
