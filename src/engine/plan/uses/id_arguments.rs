//! Finds the IDs and names in a stack's arguments that aren't in its state yet, so that new
//! dependencies on other stacks are detected too.
//!
//! ```hcl
//! # app: this block is new, and another stack deletes the topic.
//! resource "aws_cloudwatch_metric_alarm" "errors" {
//!   alarm_actions = ["arn:aws:sns:eu-west-1:111122223333:alerts"]
//! }
//! ```
//!
//! Only the configuration shows that the alarm needs the topic. Such an ID or name is called a
//! *mention*.
//!
//! A single pass determines both the known IDs of each argument and whether it may contain unknown
//! ones, so that no argument falls between two passes.
//!
//! Arguments can't be filtered by searching the source text first: the filter would have to follow
//! every function, and a single `file(` would defeat it. Instead, the first analysis evaluates all
//! arguments and caches the few IDs that aren't in the state. Without that cache, the first
//! deletion would cause every stack to be planned again.

use std::cell::{LazyCell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{Guess, ReferringType};
use gantrycd_identity::naming::OWNER_ARGUMENTS;
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{Address, IdHash, Mention, PlacementPart, ResourceType, StateRow};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{Location, Value};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use super::object_names::ObjectName;
use crate::evaluation::{Evaluated, Evaluation, Evaluations, Guesses};
use crate::model::{ExceededLimits, NewRead, Place, PlaceScope, Stack, Uncertainty};
use crate::predict::with_evaluations;

use super::backend_uses::find_backend_uses;
use super::declared_names::{LinkedBlock, NameSearch, WrittenInstance, list_planned_names};
use super::exported_objects::{ExportedObject, find_exported_objects};
use super::found_ids::{find_source_ids, to_mentions};
use super::guessed_uses::{find_guessed_mentions, find_wanted_tag};
use super::new_reads::find_name_argument;
use super::references::{Reference, find_references};
use super::unknown_ids::{UnknownId, find_unknown_ids, find_unknown_name, reports_unknown_ids};
use super::using_blocks::{
    BlockKind, UsingBlock, UsingInstance, asks_by_name_or_id, find_argument, list_using_blocks,
};

/// The IDs and names that appear in a stack's configuration but can't be learned from its state.
#[derive(Default, Serialize, Deserialize)]
pub struct ArgumentIds {
    /// The known IDs and names that the stack's arguments mention.
    pub known: Arc<[IdArgument]>,
    pub unknown: Vec<UnknownId>,
    /// The instances whose code gives their objects an ID or a name.
    pub instances: Arc<[WrittenInstance]>,
    /// What the configuration alone says about the uses that are in the state, such as
    /// `"jobs-${var.env}"` for `jobs-prod`. A stack without state can only be matched with these.
    pub applied_uses: Arc<[IdArgument]>,
    /// The objects that the stack exports through outputs and parameters.
    pub exported: Vec<ExportedObject>,
    /// The stack's arguments that read an output or a parameter.
    pub references: Vec<Reference>,
    pub limits: ExceededLimits,
}

impl ArgumentIds {
    /// Returns the names that the configuration gives its objects, with or without state.
    pub fn written_names(&self) -> impl Iterator<Item = (&WrittenInstance, &ObjectName)> {
        (self.instances.iter()).flat_map(|it| it.provides.iter().map(move |name| (it, name)))
    }

    /// Returns the names that objects only have after the next apply. Without state, that is all of them.
    pub fn declared_names(&self) -> impl Iterator<Item = (&WrittenInstance, &ObjectName)> {
        self.written_names().filter(|(it, _)| !it.is_applied)
    }

    /// Returns the hashes of all IDs and names that the stack mentions or declares.
    pub fn hashes(&self) -> impl Iterator<Item = IdHash> {
        let mentioned = self.known.iter().map(|it| it.mention.id);
        mentioned.chain(self.declared_names().map(|(_, name)| name.id))
    }
}

/// An ID or name in an argument that the state doesn't record for that argument.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct IdArgument {
    pub mention: Mention,
    /// The instance's row, if the block is a managed resource that has one.
    pub row: Option<RowId>,
    pub block: Arc<LinkedBlock>,
    pub place: Place,
    /// Whether the block instance isn't in the state. Always false for a provider block.
    pub is_new: bool,
    /// Whether the block is a data source or backend, which fails if the object is missing.
    pub is_read: bool,
    /// Whether the last apply received the ID through an output or a parameter.
    pub is_exported: bool,
    /// Whether the argument is an input to a module that wasn't loaded.
    pub is_input: bool,
    /// Whether the stack's state has its own record of the use. See [`ArgumentIds::applied_uses`].
    pub is_applied: bool,
    /// Why the block may not exist, or the argument may have a different value.
    pub uncertainty: Option<Uncertainty>,
    pub guess: Option<Guess>,
    pub location: Option<Location>,
    /// Set if the ID is just one of the values that the argument might take. That isn't enough for
    /// a finding, so the argument is reported as not checked, under this name.
    pub gap: Option<String>,
}

impl IdArgument {
    /// Returns the argument's name, prefixed with the block's address if there is no row.
    pub fn part(&self) -> ArcStr {
        match self.row {
            Some(_) => self.mention.attribute.clone(),
            None => format!("{}.{}", self.block.address, self.mention.attribute).into(),
        }
    }
}

/// How strong the evidence is that an argument contains an ID.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Evidence {
    Used,
    /// The ID depends on a variable default, which a pipeline may override.
    Doubtful,
    /// See [`IdArgument::gap`].
    Possible,
}

/// Evaluates all of a stack's arguments and collects their IDs and names. Planning evaluates only a
/// few arguments, so this is a separate pass.
pub(crate) fn find_argument_ids(stack: &Stack) -> ArgumentIds {
    let found = with_evaluations(stack, |evaluations| {
        let guesses = Guesses::new(evaluations);
        let mut search = IdSearch {
            evaluations,
            stack,
            guesses: &guesses,
            without_outputs: evaluations.with_defaults.without_outputs(),
            own_ids: stack.records().flat_map(|it| it.row.own_ids()).collect(),
            known: find_backend_uses(evaluations, stack),
            unknown: reports_unknown_ids(stack).then(Vec::new),
            instances: list_planned_names(stack),
            has_unknown_inputs: stack
                .module()
                .is_some_and(|it| stack.input_variables.has_unknown_values(it)),
        };
        let blocks = list_using_blocks(evaluations);
        for block in &blocks {
            search.add_block(block);
        }
        let (applied, mut known): (Vec<_>, Vec<_>) =
            search.known.into_iter().partition(|it| it.is_applied);
        known.retain(|it| !search.own_ids.contains(&it.mention.id));
        ArgumentIds {
            known: known.into(),
            unknown: search.unknown.unwrap_or_default(),
            instances: search.instances.into(),
            applied_uses: applied.into(),
            exported: find_exported_objects(evaluations, stack),
            references: find_references(evaluations, stack, &blocks),
            limits: evaluations.with_defaults.take_exceeded_limits(),
        }
    });
    found.unwrap_or_else(|| ArgumentIds {
        instances: list_planned_names(stack).into(),
        ..ArgumentIds::default()
    })
}

struct IdSearch<'a, 's> {
    evaluations: &'s Evaluations<'a>,
    stack: &'s Stack,
    guesses: &'s Guesses<'a>,
    without_outputs: Option<Evaluation<'a>>,
    own_ids: FxHashSet<IdHash>,
    known: Vec<IdArgument>,
    /// The arguments that may contain unknown IDs. `None` if this stack wouldn't report them.
    unknown: Option<Vec<UnknownId>>,
    instances: Vec<WrittenInstance>,
    has_unknown_inputs: bool,
}

/// A block instance whose arguments are being searched for IDs.
struct SearchedBlock<'b> {
    block: &'b UsingBlock<'b>,
    instance: &'b UsingInstance,
    rules: &'b ReferringType<'b>,
    is_recorded: bool,
    /// The block's address, location and place (account and region). Computed lazily, because most
    /// blocks yield nothing.
    end: OnceCell<(Arc<LinkedBlock>, Place)>,
}

impl SearchedBlock<'_> {
    fn end(&self, evaluations: &Evaluations) -> &(Arc<LinkedBlock>, Place) {
        self.end.get_or_init(|| {
            let block = self.block;
            let address = &self.instance.address;
            (
                block.to_link_end(evaluations, address),
                block.find_place(evaluations, address),
            )
        })
    }
}

impl IdSearch<'_, '_> {
    fn add_block(&mut self, block: &UsingBlock) {
        let evaluations = self.evaluations;
        let stack = self.stack;
        // A saved plan already has the values of all resources, even those in modules that weren't
        // loaded.
        let is_planned = stack.plan.is_some() && block.manages_objects();
        if is_planned || block.is_unused_alias(evaluations, stack) {
            return;
        }
        let rules = block.find_rules(evaluations);
        for instance in block.list_instances(evaluations, stack) {
            let searched = SearchedBlock {
                block,
                instance: &instance,
                rules: &rules,
                is_recorded: instance.row.is_some_and(|row| stack.record(row).is_some()),
                end: OnceCell::new(),
            };
            // For a stack that doesn't look deployed, such as an example, only the state can prove
            // that a block is ever applied.
            if !stack.completeness.is_deployed() && !searched.is_recorded {
                continue;
            }
            // A policy document's IDs are already in the state of the resource that uses the
            // document.
            if block.is_document() && searched.is_recorded {
                continue;
            }
            let start = self.known.len();
            for name in &block.arguments {
                self.add_argument(&searched, name);
            }
            if block.kind == BlockKind::Reader {
                self.apply_rule_for_reads(&searched, start);
            }
            match block.kind {
                BlockKind::Reader => self.add_lookup(&searched, start),
                BlockKind::Provider => {}
                BlockKind::Resource | BlockKind::UnreadCall => self.add_own_names(&searched),
            }
        }
    }

    /// For a data source type that is known to look up by name, drops the names that don't apply
    /// and fills in the account from its predicted ID. The block's entries in `known` begin at
    /// `start`.
    fn apply_rule_for_reads(&mut self, searched: &SearchedBlock, start: usize) {
        let block = searched.block;
        let address = &searched.instance.address;
        let known = ResourceType::find(&address.resource_type);
        if !known.is_read_by_name() {
            return;
        }
        let id = find_new_read(self.stack, address).and_then(|read| read.id.as_ref());
        let asks_other_owner = OWNER_ARGUMENTS
            .iter()
            .any(|name| block.block.attribute(name).is_some());
        let mut added = self.known.split_off(start);
        added.retain(|it| it.mention.is_id() || !asks_other_owner);
        let account = id.and_then(|id| known.find_placement(id, PlacementPart::Account));
        for argument in &mut added {
            // Without a new ID, a data source in the state either repeats its previous lookup or
            // searches by filters.
            argument.is_applied |=
                searched.is_recorded && id.is_none() && !argument.mention.is_id();
            argument.place.scope = argument
                .place
                .scope
                .or(account.map(|it| PlaceScope::Id(TextHash::new(it))));
        }
        self.known.append(&mut added);
    }

    fn add_own_names(&mut self, searched: &SearchedBlock) {
        let block = searched.block;
        let instance = searched.instance;
        let search = NameSearch {
            evaluations: self.evaluations,
            guesses: self.guesses,
            stack: self.stack,
        };
        if instance.is_off_by_default {
            return;
        }
        let (names, is_applied) = if block.kind == BlockKind::UnreadCall {
            let names = search.find_in_call(block, instance, searched.end(self.evaluations).1);
            (
                names,
                !list_records_in_call(self.stack, instance).is_empty(),
            )
        } else if !search.keeps_recorded_names(instance) {
            (search.find_in_resource(block, instance), false)
        } else if self.has_unknown_inputs {
            let mut names = search.find_in_resource(block, instance);
            names.retain(|it| it.form.has_unknown_inputs());
            (names, true)
        } else {
            return;
        };
        self.instances
            .extend((!names.is_empty()).then(|| WrittenInstance {
                block: searched.end(self.evaluations).0.clone(),
                row: instance.row,
                is_applied,
                provides: names.into(),
            }));
    }

    /// Records the tag that a data source looks up and, if it is new and the object it names can't
    /// be determined, an unknown ID. The block's entries in `known` begin at `start`.
    fn add_lookup(&mut self, searched: &SearchedBlock, start: usize) {
        let block = searched.block;
        let instance = searched.instance;
        if let Some((mention, guess)) =
            find_wanted_tag(self.evaluations, self.guesses, block, &instance.address)
        {
            self.push(
                searched,
                mention,
                Evidence::Used,
                guess,
                searched.is_recorded,
            );
        }
        let address = &instance.address;
        let read = find_new_read(self.stack, address);
        if instance.row.is_some()
            || !asks_by_name_or_id(&address.resource_type)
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
        // A short ID such as `vpc-0a1b2c3d` identifies its object even if the account is unknown.
        let mut found = self.known[start..].iter();
        if !found
            .any(|it| it.mention.is_id() && it.guess.is_none() && it.mention.attribute == *argument)
            && let Some(unknown) = &mut self.unknown
        {
            unknown.extend(find_unknown_name(
                self.evaluations,
                block,
                instance,
                &argument,
                read,
            ));
        }
    }

    /// Records the IDs and names in one argument that aren't in the state, each with its evidence.
    fn add_argument(&mut self, searched: &SearchedBlock, name: &str) {
        let evaluations = self.evaluations;
        let block = searched.block;
        let instance = searched.instance;
        let address = &instance.address;
        let is_recorded = searched.is_recorded;
        let evaluate = |evaluation: &Evaluation| match evaluation.instance_at(address, block.block)
        {
            Some(found) => evaluation.argument_or_blocks(&found, name),
            None => Value::unknown(),
        };
        // Remember the last result, since evaluating with defaults, without them and with guesses
        // usually yields the same value.
        let last = RefCell::new((Value::unknown(), Vec::new()));
        let find = |value: &Value| {
            let (searched_value, mentions) = &mut *last.borrow_mut();
            if searched_value != value {
                *mentions = block.find_mentions(searched.rules, name, value);
                *searched_value = value.clone();
            }
            mentions.clone()
        };
        let uncertainty =
            || Uncertainty::UnknownArgument(block.describe_argument(address, name).into());
        let parts = evaluations.evaluate_parts(evaluate, find, uncertainty);

        let recorded = LazyCell::new(|| list_recorded_mentions(self.stack, block, instance, name));
        let mut ids = BTreeMap::new();
        let mut is_unknown = false;
        for part in &parts {
            match part {
                Evaluated::Certain(mention) => _ = ids.insert(mention.clone(), Evidence::Used),
                Evaluated::ByDefault(mention) => {
                    let recorded = is_recorded.then(|| &recorded[..]);
                    ids.insert(
                        mention.clone(),
                        judge_default(block, mention, recorded, &parts),
                    );
                }
                Evaluated::Unknown(_) => is_unknown = true,
            }
        }
        // Both searches can only mark something as not checked, so skip them if the stack doesn't
        // report that.
        if is_unknown && let Some(unknown) = &mut self.unknown {
            // If the block is in the state, so are the IDs it received from outside, and
            // `future_use` handles those.
            if !is_recorded {
                unknown.extend(find_unknown_ids(evaluations, block, address, name));
            }
            for mention in list_possible_mentions(evaluations.with_defaults, searched, name) {
                // Compare IDs only. A source value lacks its enclosing key, so the kind of its
                // mention isn't reliable.
                let mut known = ids.keys().chain(recorded.iter().copied());
                if mention.is_id() && !known.any(|it| it.id == mention.id) {
                    ids.insert(mention, Evidence::Possible);
                }
            }
        }
        let mut repeated = Vec::new();
        ids.retain(|mention, evidence| {
            let is_same = |other: &&Mention| match block.kind {
                BlockKind::Resource if mention.is_id() => *other == mention,
                _ => other.id == mention.id,
            };
            let is_new = !self.own_ids.contains(&mention.id) && !recorded.iter().any(is_same);
            // State links a data source to the object that it found, not to the name it asks for.
            if !is_new && block.kind == BlockKind::Reader && !mention.is_id() {
                repeated.push((mention.clone(), *evidence));
            }
            is_new
        });
        // Ignore IDs that come from another stack's output, because the apply that removes the
        // object also updates that output.
        if let Some(evaluation) = &self.without_outputs
            && !ids.is_empty()
        {
            let own = list_possible_mentions(evaluation, searched, name);
            let own: FxHashSet<_> = own.iter().map(|mention| mention.id).collect();
            ids.retain(|mention, _| own.contains(&mention.id));
        }
        // Assumed state has no mentions, so it doesn't make a guess redundant.
        let is_applied = self.stack.knows_all_rows() || is_recorded && self.stack.assumed.is_none();
        if !is_applied || !is_recorded || self.has_unknown_inputs {
            let proven = ids
                .iter()
                .filter(|(_, evidence)| **evidence != Evidence::Possible);
            let proven: Vec<_> = proven.map(|(mention, _)| mention.id).collect();
            for (mention, guess) in
                find_guessed_mentions(self.guesses, is_unknown, &proven, evaluate, find)
            {
                if !is_applied || recorded.iter().all(|it| it.id != mention.id) {
                    self.push(searched, mention, Evidence::Used, Some(guess), is_applied);
                }
            }
        }
        for (mention, evidence) in ids {
            self.push(searched, mention, evidence, None, false);
        }
        for (mention, evidence) in repeated {
            self.push(searched, mention, evidence, None, true);
        }
    }

    fn push(
        &mut self,
        searched: &SearchedBlock,
        mention: Mention,
        evidence: Evidence,
        guess: Option<Guess>,
        is_applied: bool,
    ) {
        let block = searched.block;
        let instance = searched.instance;
        let name = &*mention.attribute;
        let is_gap = evidence == Evidence::Possible || instance.is_off_by_default;
        let is_read = block.kind == BlockKind::Reader && !block.is_document();
        // A guess is too weak if the ID is merely possible, the block is probably disabled, or the
        // name is just an input passed through unchanged.
        if guess.is_some() && (is_gap || !is_read && self.guesses.is_bare_input(mention.id)) {
            return;
        }
        let mut uncertainty = instance.uncertainty.clone();
        if evidence == Evidence::Doubtful && uncertainty.is_none() {
            uncertainty = Some(Uncertainty::UnknownArgument(
                block.describe_argument(&instance.address, name).into(),
            ));
        }
        let (linked, place) = searched.end(self.evaluations).clone();
        let place = place.for_mention(&instance.address, &mention);
        let location = find_argument(block.block, name);
        self.known.push(IdArgument {
            row: if block.kind == BlockKind::Resource {
                instance.row
            } else {
                None
            },
            block: linked,
            place,
            // Provider blocks aren't in the state, so there is no telling whether one is new.
            is_new: !searched.is_recorded && block.kind != BlockKind::Provider,
            is_read,
            is_exported: false,
            is_applied,
            is_input: block.kind == BlockKind::UnreadCall,
            uncertainty,
            guess,
            location: location
                .and_then(|it| self.evaluations.tree.editable_location(block.node, it)),
            gap: is_gap.then(|| block.describe_cause(&instance.address, name)),
            mention,
        });
    }
}

/// Returns the mentions that the state already records for an argument.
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
            for row in list_records_in_call(stack, instance) {
                mentions.extend(&row.attributes.mentions);
            }
        }
    }
    mentions
}

fn list_records_in_call<'a>(stack: &'a Stack, call: &UsingInstance) -> Vec<&'a StateRow> {
    let depth = call.address.module.steps().len();
    let rows = stack.records().map(|record| &record.row);
    rows.filter(|row| {
        let step = row.address.module.steps().get(depth);
        step.is_some_and(|(name, _)| **name == *call.address.name)
    })
    .collect()
}

fn list_possible_mentions(
    evaluation: &Evaluation,
    searched: &SearchedBlock,
    name: &str,
) -> Vec<Mention> {
    let block = searched.block;
    let address = &searched.instance.address;
    let Some(instance) = evaluation.instance_at(address, block.block) else {
        return Vec::new();
    };
    let value = evaluation.argument_or_blocks(&instance, name);
    let mut mentions = block.find_mentions(searched.rules, name, &value);
    // Skip policy documents, where an ID only matters in the context of its statement.
    if !value.is_wholly_known() && !block.is_document() {
        let found = find_source_ids(evaluation, &instance, name);
        mentions.extend(to_mentions(&found, searched.rules, name));
    }
    mentions
}

/// Rates the evidence for an ID that depends on a variable default. `recorded` holds the argument's
/// mentions in the state, or `None` for a new block.
fn judge_default(
    block: &UsingBlock,
    mention: &Mention,
    recorded: Option<&[&Mention]>,
    parts: &[Evaluated<Mention>],
) -> Evidence {
    let Some(recorded) = recorded else {
        return Evidence::Used;
    };
    let has_id = |id| {
        parts.iter().any(|part| match part {
            Evaluated::Certain(mention) | Evaluated::ByDefault(mention) => mention.id == id,
            // The unknown part could supply any ID in the state.
            Evaluated::Unknown(_) => true,
        })
    };
    let mut alike = recorded
        .iter()
        .filter(|it| it.target_types == mention.target_types);
    if block.kind == BlockKind::Resource && !alike.all(|it| has_id(it.id)) {
        // The state has different IDs for this argument, so the pipeline probably overrides the
        // default.
        return Evidence::Possible;
    }
    Evidence::Doubtful
}

fn find_new_read<'a>(stack: &'a Stack, address: &Address) -> Option<&'a NewRead> {
    let position = stack.new_reads.partition_point(|it| it.address < *address);
    stack
        .new_reads
        .get(position)
        .filter(|read| read.address == *address)
}
