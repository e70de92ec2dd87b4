//! Describes how one edit affects other stacks, in one sentence per stack or per group of equally
//! affected stacks. The sentences become notes in the summary of a problem with several findings.
//!
//! For a destroyed VPC, they might be "stack `app` has 2 subnets in the VPC" and "stack `dns` can
//! no longer find the VPC".

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::text::{count_noun, describe_stacks_up_to, join_with, with_article};
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Harm, RowOrStack};
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::StackId;

use crate::evidence::anchors::Anchor;
use crate::model::causes::{ChangeVerb, Impact, NamedChange};

/// The maximum number of detailed sentences in a summary. Any remaining stacks share one extra
/// sentence.
const MAX_SENTENCES: usize = 6;

/// The maximum number of stacks named in one sentence.
const MAX_STACKS: usize = 6;

/// The maximum number of object kinds named in one list.
const MAX_NOUNS: usize = 3;

/// How an apply affects another stack, ordered from most to least severe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    Loses,
    CannotRead,
    FindsEmpty,
    BlocksDeletion,
    AlreadyHas,
    AlsoCreates,
    AlsoManages,
    Uses,
    MayUse,
    ComesFirst,
}

impl Effect {
    /// Returns the verb phrase, in the singular or plural to agree with the number of `stacks`.
    pub(super) fn verb(self, stacks: usize) -> &'static str {
        let (one, several) = match self {
            Self::Loses => ("loses", "lose"),
            Self::CannotRead => ("can no longer find", "can no longer find"),
            Self::FindsEmpty => ("will find", "will find"),
            Self::BlocksDeletion => ("has", "have"),
            Self::AlreadyHas => ("already has", "already have"),
            Self::AlsoCreates => ("also creates", "also create"),
            Self::AlsoManages => ("also manages", "also manage"),
            Self::Uses => ("uses", "use"),
            Self::MayUse => ("may use", "may use"),
            Self::ComesFirst => ("must be applied first", "must be applied first"),
        };
        if stacks == 1 { one } else { several }
    }

    fn find(conflict: &Conflict, consumer: &AffectedConsumer) -> Self {
        let is_parent = conflict.relation() == Some(OverlapRelation::Parent);
        match (&conflict.subject, conflict.harm) {
            (ConflictSubject::Order(_), _) => Self::ComesFirst,
            _ if !consumer.is_harmed() => Self::MayUse,
            (ConflictSubject::OutputValue(_) | ConflictSubject::PassedValue, _)
                if consumer.party.row().is_some() =>
            {
                Self::Loses
            }
            (_, Some(Harm::Destroys | Harm::Renames)) if !consumer.is_new => Self::Loses,
            (_, Some(Harm::Fails)) if is_parent && !consumer.is_new => Self::BlocksDeletion,
            _ if conflict.relation() == Some(OverlapRelation::List) => Self::Loses,
            (_, Some(Harm::Fails | Harm::TakesOver)) if !is_parent && consumer.is_new => {
                Self::AlsoCreates
            }
            (_, Some(Harm::Fails | Harm::TakesOver)) if !is_parent => Self::AlreadyHas,
            (_, Some(Harm::Overwrites)) => Self::AlsoManages,
            (ConflictSubject::SearchedObjects, _) => Self::CannotRead,
            (ConflictSubject::ReadObject(_) | ConflictSubject::Output(_), _)
                if consumer.part.is_none() && consumer.uncertainty.is_none() =>
            {
                Self::CannotRead
            }
            _ if consumer.is_read && consumer.uncertainty.is_none() => Self::CannotRead,
            _ => Self::Uses,
        }
    }
}

/// Whether every object that the consumers lose is deleted along with its parent.
pub(super) fn loses_only_by_cascade(conflict: &Conflict) -> bool {
    let mut effects = conflict
        .consumers
        .iter()
        .map(|it| Effect::find(conflict, it));
    conflict.relation() == Some(OverlapRelation::Parent) && conflict.harm == Some(Harm::Destroys)
        || effects.all(|effect| effect != Effect::Loses)
}

/// A set of distinct objects, grouped by nouns such as "subnet" so that they can be counted in a
/// message.
#[derive(Default)]
pub(super) struct ObjectList<'a>(BTreeMap<&'a str, BTreeSet<ObjectName<'a>>>);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ObjectName<'a> {
    Resource(StackId, &'a str),
    /// An output's name, and whether the output is changed rather than removed. A single output is
    /// mentioned by name, because "an output" would say too little.
    Output(&'a str, bool),
    AffectedConsumer(RowOrStack),
}

impl<'a> ObjectList<'a> {
    pub(super) fn add_change(&mut self, stack: StackId, change: &'a NamedChange) {
        let name = if change.is_output {
            ObjectName::Output(&change.name, change.verb == ChangeVerb::Change)
        } else {
            ObjectName::Resource(stack, &change.name)
        };
        self.add(&change.noun, name);
    }

    fn add(&mut self, noun: &'a str, name: ObjectName<'a>) {
        self.0.entry(noun).or_default().insert(name);
    }

    pub(super) fn len(&self) -> usize {
        self.0.values().map(BTreeSet::len).sum()
    }

    pub(super) fn noun_count(&self) -> usize {
        self.0.len()
    }

    /// Lists the objects with their counts: `5 subnets, 2 security groups and a route table`.
    pub(super) fn describe(&self) -> String {
        self.describe_with(|noun, names| match names.first() {
            _ if names.len() > 1 => count_noun(names.len(), noun),
            Some(ObjectName::Output(name, _)) => (*name).to_owned(),
            _ => with_article(noun),
        })
    }

    /// Describes the objects as a subset of `all`: `the VPC and 2 of the subnets`.
    fn describe_among(&self, all: &Self) -> String {
        self.describe_with(|noun, names| {
            let total = all.0.get(noun).map_or(0, BTreeSet::len);
            match (names.first(), names.len()) {
                (Some(ObjectName::Output(name, true)), 1) => format!("part of {name}"),
                (Some(ObjectName::Output(name, false)), 1) => (*name).to_owned(),
                (_, 1) if total == 1 => format!("the {noun}"),
                (_, count) if count == total => format!("the {}", count_noun(count, noun)),
                (_, count) => format!("{count} of the {}", count_noun(total, noun)),
            }
        })
    }

    /// Refers to one object of a kind: `the VPC` if it is the only one, and otherwise something
    /// like `a subnet`.
    fn name_one(&self, noun: &str) -> String {
        match self.0.get(noun).map_or(0, BTreeSet::len) {
            1 => format!("the {noun}"),
            _ => with_article(noun),
        }
    }

    fn describe_with(&self, describe: impl Fn(&str, &BTreeSet<ObjectName>) -> String) -> String {
        let mut nouns: Vec<_> = self.0.iter().collect();
        nouns.sort_by_key(|(_, names)| std::cmp::Reverse(names.len()));
        let mut parts = Vec::new();
        for (noun, names) in nouns.iter().take(MAX_NOUNS) {
            parts.push(describe(noun, names));
        }
        let omitted: usize = nouns
            .iter()
            .skip(MAX_NOUNS)
            .map(|(_, names)| names.len())
            .sum();
        if omitted > 0 {
            parts.push(count_noun(omitted, "more resource"));
        }
        join_with("and", parts)
    }
}

/// The combined effects of a group of findings on each affected stack.
#[derive(Default)]
pub(super) struct StackEffects<'a>(BTreeMap<StackId, BTreeMap<Clause<'a>, ObjectList<'a>>>);

/// An effect and, for `BlocksDeletion`, the noun of the parent that contains the consumer's
/// objects.
type Clause<'a> = (Effect, Option<&'a str>);

impl<'a> StackEffects<'a> {
    pub(super) fn add(&mut self, anchor: &Anchor<'a>, impact: &'a Impact) {
        let Some(conflict) = &anchor.finding.conflict else {
            // A `data-loss` finding has no conflict, and so no consumers.
            return;
        };
        for (position, consumer) in conflict.consumers.iter().enumerate() {
            let effect = match Effect::find(conflict, consumer) {
                Effect::CannotRead | Effect::Uses if impact.is_emptied => Effect::FindsEmpty,
                effect => effect,
            };
            // Stacks that create the same object affect each other and may share one conflict, so
            // the consumer can be the anchor's own party. Describe the other side instead.
            let party = match consumer.party {
                own if Some(own) != anchor.party() => own,
                _ if conflict.consumers.len() == 1 => conflict.causes[0],
                _ => continue,
            };
            let parent = (effect == Effect::BlocksDeletion).then_some(&*impact.own.noun);
            let objects = self
                .0
                .entry(party.stack)
                .or_default()
                .entry((effect, parent))
                .or_default();
            match (effect, impact.consumer_nouns.get(position)) {
                (Effect::ComesFirst, _) => {}
                (Effect::Loses | Effect::BlocksDeletion, Some(noun)) => {
                    objects.add(noun, ObjectName::AffectedConsumer(party));
                }
                _ => objects.add_change(impact.stack, &impact.own),
            }
        }
    }

    /// Returns the most severe effect on any stack.
    pub(super) fn worst(&self) -> Option<Effect> {
        self.all().min()
    }

    /// Returns the noun for an object that can't be deleted because another stack has objects in
    /// it.
    pub(super) fn blocked_noun(&self) -> Option<&str> {
        self.0
            .values()
            .flat_map(BTreeMap::keys)
            .find_map(|(_, parent)| *parent)
    }

    fn all(&self) -> impl Iterator<Item = Effect> {
        self.0
            .values()
            .flat_map(BTreeMap::keys)
            .map(|(effect, _)| *effect)
    }

    /// Returns the stacks that are certain to be affected or, if there are none, those that may be.
    pub(super) fn stacks(&self) -> Vec<StackId> {
        let is_certain =
            |effects: &BTreeMap<Clause, _>| effects.keys().any(|(it, _)| *it != Effect::MayUse);
        let has_certain = self.0.values().any(is_certain);
        let stacks = self
            .0
            .iter()
            .filter(|(_, effects)| is_certain(effects) == has_certain);
        stacks.map(|(stack, _)| *stack).collect()
    }

    /// Describes the effects as sentences, most severe first. Stacks with identical effects share a
    /// sentence. `is_cascade` indicates that all lost objects are deleted along with their parent.
    pub(super) fn describe(&self, changed: &ObjectList, is_cascade: bool) -> Vec<String> {
        let mut by_words: BTreeMap<Vec<(Effect, String)>, Vec<StackId>> = BTreeMap::new();
        for (stack, effects) in &self.0 {
            // Omit possible uses if the same stack is proven to be affected.
            let is_harmed = effects.keys().any(|(effect, _)| *effect < Effect::MayUse);
            let effects = effects
                .iter()
                .filter(|((effect, _), _)| !is_harmed || *effect != Effect::MayUse);
            let words = effects.map(|((effect, parent), objects)| {
                let words = match (effect, parent) {
                    (_, Some(noun)) => {
                        format!("{} in {}", objects.describe(), changed.name_one(noun))
                    }
                    (Effect::Loses, _) => objects.describe(),
                    (Effect::FindsEmpty, _) => format!("{} empty", objects.describe_among(changed)),
                    _ => objects.describe_among(changed),
                };
                (*effect, words)
            });
            by_words.entry(words.collect()).or_default().push(*stack);
        }
        let mut sentences = Vec::new();
        for (words, stacks) in by_words.iter().take(MAX_SENTENCES) {
            let clauses = words.iter().map(|(effect, objects)| {
                format!("{} {objects}", effect.verb(stacks.len()))
                    .trim_end()
                    .to_owned()
            });
            let names = describe_stacks_up_to(MAX_STACKS, stacks);
            if let [(Effect::Loses, lost), (Effect::Uses, used)] = &words[..]
                && is_cascade
                && stacks.len() == 1
            {
                sentences.push(format!(
                    "this also deletes {lost} managed by {names}, which uses {used} too"
                ));
                continue;
            }
            let has_own = matches!(words[0].0, Effect::Loses | Effect::BlocksDeletion);
            let each = if has_own && stacks.len() > 1 {
                " each"
            } else {
                ""
            };
            sentences.push(format!("{names}{each} {}", join_clauses(clauses.collect())));
        }
        let omitted: Vec<_> = by_words
            .values()
            .skip(MAX_SENTENCES)
            .flatten()
            .copied()
            .collect();
        if !omitted.is_empty() {
            let names = describe_stacks_up_to(MAX_STACKS, &omitted);
            sentences.push(format!("this also affects {names}"));
        }
        sentences
    }
}

/// Joins clauses with commas and a final "and". The comma before it is needed because the clauses
/// can contain "and" themselves.
fn join_clauses(mut clauses: Vec<String>) -> String {
    if let [_, .., last] = &mut clauses[..] {
        last.insert_str(0, "and ");
    }
    clauses.join(", ")
}
