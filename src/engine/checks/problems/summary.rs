//! Summarizes all findings caused by one edit in a single message, which says what the edit does,
//! which stacks it affects, and what to do about it.
//!
//! For a changed `cidr_block`, the summary might include:
//!
//! ```text
//! The next apply replaces a VPC that stack `app` needs
//! this also replaces 2 subnets
//! ```
//!
//! Replacing the VPC is the *root cause*, and replacing the subnets is a *cascaded change*. A
//! finding's `Impact` records both its own change and the root cause behind it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use gantrycd_base::text::{count_noun, describe_stacks, join_briefly};
use gantrycd_claims::Harm;
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::StackId;

use super::effects::{Effect, ObjectList, StackEffects, loses_only_by_cascade};
use super::wide_step::widen_step;
use crate::evidence::anchors::Anchor;
use crate::model::causes::{ChangeVerb, Impact, NamedChange};
use crate::model::steps::{Investigate, Step};
use crate::model::{
    Finding, FindingNote, Help, MAX_NOTES, NoteVisibility, RelatedLocation, Remedy, Text,
    limit_related,
};

/// Even a single finding is summarized if it removes something that more than this many consumers
/// need.
const MAX_LISTED_CONSUMERS: usize = 6;

/// Even a single finding is summarized if it removes something that more than this many stacks
/// need.
const MAX_LISTED_STACKS: usize = 3;

/// The findings that share a cause, most severe first. Each has an `Impact`.
struct ProblemSummary<'a> {
    anchors: &'a [Anchor<'a>],
    parts: Vec<(&'a Finding, &'a Impact)>,
    /// The distinct root causes that the title describes. Only those with the same verb as the
    /// first are included.
    root_causes: Vec<(StackId, &'a NamedChange)>,
    effects: StackEffects<'a>,
}

/// How a problem's message was produced.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageKind {
    /// The message is that of the first finding.
    Finding,
    Summary,
}

/// Sorts anchors so that the finding which should determine the problem's wording comes first.
pub(super) fn sort_worst_first(anchors: &mut [Anchor]) {
    anchors.sort_by_key(|anchor| {
        let finding = anchor.finding;
        let is_cascaded = anchor.impact().is_some_and(|it| it.root_cause.is_some());
        Reverse((
            finding.severity,
            finding.conflict.is_some(),
            !is_cascaded,
            finding.harm(),
        ))
    });
}

/// Writes one message for anchors that share a cause. The first anchor must have an `Impact`.
pub(super) fn describe_problem(anchors: &[Anchor]) -> (Text, MessageKind) {
    let parts: Vec<_> = anchors
        .iter()
        .filter_map(|anchor| Some((anchor.finding, anchor.impact()?)))
        .collect();
    let main = anchors[0].finding;
    let (losses, harms): (Vec<_>, Vec<_>) = parts.iter().partition(|(it, _)| it.is_data_loss());
    let is_single = match harms[..] {
        [] => losses.len() == 1,
        [&(only, _)] => !has_many_consumers(only) && std::ptr::eq(only, main),
        _ => false,
    };
    let of_object = harms.iter().min_by_key(|(_, harm)| harm.own.is_output);
    // If the loss is worse than any effect on other stacks, the title states it instead.
    let of_object = of_object.filter(|_| !main.is_data_loss());
    let loss_note = of_object.and_then(|(_, harm)| describe_losses(&losses, harm));
    // Next to a warning about apply order, the data loss would otherwise seem avoidable.
    let loss_note = loss_note.map(|note| {
        if main.is_about_order() {
            format!("even in the right order, {note}")
        } else {
            note
        }
    });
    if is_single {
        let mut text = anchors[0].text();
        if let Some(note) = loss_note {
            text.add_essential(note);
        }
        return (text, MessageKind::Finding);
    }
    let mut conflicts = parts.iter().filter_map(|(it, _)| it.conflict.as_deref());
    let is_cascade = conflicts.all(loses_only_by_cascade);
    let summary = ProblemSummary::new(anchors, parts);
    let mut effects = summary
        .effects
        .describe(&summary.changed_objects(), is_cascade);
    let failures = summary.describe_failures();
    let has_result = !failures.is_empty() || loss_note.is_some();
    let worst_effect = (!has_result && !effects.is_empty()).then(|| effects.remove(0));
    let mut text = Text {
        title: summary.title(),
        label: Some(summary.label()),
        notes: Vec::new(),
        acceptance: None,
        help: summary.help(),
        related: summary.related(),
    };
    text.add_notes(NoteVisibility::All, summary.describe_cascaded_changes());
    text.add_notes(NoteVisibility::Essential, worst_effect);
    text.add_notes(NoteVisibility::All, effects);
    text.add_notes(
        NoteVisibility::Essential,
        failures.into_iter().chain(loss_note),
    );
    text.notes.extend(summary.caveats());
    (text, MessageKind::Summary)
}

fn has_only_weak_uses(finding: &Finding) -> bool {
    let conflict = finding.conflict.as_ref();
    conflict.is_some_and(|it| !it.consumers.iter().any(|consumer| consumer.is_harmed()))
}

fn has_many_consumers(finding: &Finding) -> bool {
    finding.conflict.as_ref().is_some_and(|conflict| {
        let is_removal = conflict.harm == Some(Harm::Breaks)
            || conflict.relation() == Some(OverlapRelation::Parent);
        is_removal
            && (conflict.consumers.len() > MAX_LISTED_CONSUMERS
                || conflict.consumer_stacks().len() > MAX_LISTED_STACKS)
    })
}

/// Returns a note naming the objects whose contents are lost, since the title only mentions those
/// that other stacks need.
fn describe_losses(losses: &[&(&Finding, &Impact)], harm: &Impact) -> Option<String> {
    let is_harm = |it: &Impact| (it.stack, &it.own.name) == (harm.stack, &harm.own.name);
    match losses {
        [] => return None,
        // The loss concerns the same object as the breaking change. If that object is recreated
        // empty, the finding already says so.
        [(only, impact)] if is_harm(impact) => {
            if harm.is_emptied {
                return None;
            }
            return only.text.notes.first().map(|note| note.whole().to_string());
        }
        _ => {}
    }
    let stacks: BTreeSet<_> = losses.iter().map(|(_, it)| it.stack).collect();
    let mut names: Vec<_> = losses.iter().map(|(_, it)| &it.own.name).collect();
    let mut seen = HashSet::new();
    names.retain(|name| seen.insert(*name));
    let mut objects = join_briefly(names.len(), names);
    if stacks.iter().any(|stack| *stack != harm.stack) {
        let names = stacks.iter().map(|it| it.name());
        objects += &format!(" in {}", describe_stacks(names));
    }
    Some(if hold_data(losses.iter().copied()) {
        format!("the contents of {objects} are lost")
    } else {
        format!("recreating {objects} wouldn't undo the loss")
    })
}

/// Whether all the lost objects have contents. Others, such as a public IP address, can't be
/// restored even though they hold nothing.
fn hold_data<'a>(losses: impl Iterator<Item = &'a (&'a Finding, &'a Impact)>) -> bool {
    let mut addresses = losses.filter_map(|(it, _)| Address::parse(it.address.as_ref()?));
    addresses.all(|it| ResourceType::find(&it.resource_type).holds_data)
}

/// Ends a title by saying what the `count` objects lose. Only data and keys are called data.
fn describe_outcome<'a>(
    losses: impl Iterator<Item = &'a (&'a Finding, &'a Impact)> + Clone,
    count: usize,
) -> String {
    let addresses = (losses.clone()).filter_map(|(it, _)| Address::parse(it.address.as_ref()?));
    let lesser = addresses.map(|it| ResourceType::find(&it.resource_type).lesser_loss());
    match (&Vec::from_iter(BTreeSet::from_iter(lesser))[..], count) {
        ([Some(content)], 1) => format!("losing {content}"),
        ([Some(content)], _) => format!("and each loses {content}"),
        (_, 1) => "and data is lost".to_owned(),
        _ if hold_data(losses) => "and their contents are lost".to_owned(),
        _ => "which can't be undone".to_owned(),
    }
}

impl<'a> ProblemSummary<'a> {
    fn new(anchors: &'a [Anchor<'a>], parts: Vec<(&'a Finding, &'a Impact)>) -> Self {
        // If other stacks are affected, the title only covers the objects they need, and leaves out
        // plain data loss, unless that is more severe.
        let is_about_loss = parts[0].0.is_data_loss();
        let may_lead = |finding: &Finding| finding.is_data_loss() == is_about_loss;
        let verb = parts
            .iter()
            .find(|(it, _)| may_lead(it))
            .unwrap_or(&parts[0])
            .1
            .first()
            .verb;
        let mut root_causes = Vec::new();
        let mut seen = HashSet::new();
        let mut effects = StackEffects::default();
        for (finding, impact) in &parts {
            let first = impact.first();
            if may_lead(finding) && first.verb == verb && seen.insert((impact.stack, &first.name)) {
                root_causes.push((impact.stack, first));
            }
        }
        for anchor in anchors {
            if let Some(impact) = anchor.impact() {
                effects.add(anchor, impact);
            }
        }
        Self {
            anchors,
            parts,
            root_causes,
            effects,
        }
    }

    fn first(&self) -> &NamedChange {
        self.root_causes[0].1
    }

    /// Collects the changed objects that affect other stacks.
    fn changed_objects(&self) -> ObjectList<'a> {
        let mut objects = ObjectList::default();
        for (_, impact) in self.parts.iter().filter(|(it, _)| !it.is_data_loss()) {
            objects.add_change(impact.stack, &impact.own);
        }
        objects
    }

    fn causing_stacks(&self) -> BTreeSet<StackId> {
        self.root_causes.iter().map(|(stack, _)| *stack).collect()
    }

    /// Whether the title is about lost data, and that isn't limited to the root causes.
    fn has_further_losses(&self) -> bool {
        let losses = self.parts.iter().filter(|(it, _)| it.is_data_loss());
        self.parts[0].0.is_data_loss() && losses.count() > self.root_causes.len()
    }

    /// Returns the verb for the root causes.
    fn verb(&self) -> String {
        self.conjugate(match self.first().verb {
            ChangeVerb::Change if self.root_causes_are_parents() => ChangeVerb::Replace,
            verb => verb,
        })
    }

    /// Makes a verb agree with the number of causing stacks.
    fn conjugate(&self, verb: ChangeVerb) -> String {
        let ending = if self.causing_stacks().len() == 1 {
            "s"
        } else {
            ""
        };
        format!("{}{ending}", verb.infinitive())
    }

    /// Whether every root cause has a `destroys-parent` finding. That shows its object is deleted,
    /// which the planned action alone doesn't always reveal.
    fn root_causes_are_parents(&self) -> bool {
        self.root_causes.iter().all(|(stack, root_cause)| {
            self.parts.iter().any(|(finding, impact)| {
                let relation = finding.conflict.as_ref().and_then(|it| it.relation());
                relation == Some(OverlapRelation::Parent)
                    && (impact.stack, &impact.own.name) == (*stack, &root_cause.name)
            })
        })
    }

    fn title(&self) -> String {
        let mut objects = ObjectList::default();
        for (stack, root_cause) in &self.root_causes {
            objects.add_change(*stack, root_cause);
        }
        let mut verb = self.verb();
        if self.has_further_losses() {
            // A replacement destroys its object too, so one verb covers them all.
            objects = ObjectList::default();
            for (_, impact) in self.parts.iter().filter(|(it, _)| it.is_data_loss()) {
                objects.add_change(impact.stack, &impact.own);
                if impact.own.verb != self.first().verb {
                    verb = self.conjugate(ChangeVerb::Destroy);
                }
            }
        }
        let things = match objects.noun_count() {
            1 | 2 => objects.describe(),
            _ => count_noun(objects.len(), "resource"),
        };
        let actor = match self.causing_stacks().len() {
            1 => "The next apply".to_owned(),
            count => format!("The next applies in {count} stacks"),
        };
        let consumers = self.effects.stacks();
        let who = match consumers.len() {
            0..=2 => describe_stacks(consumers.iter()),
            count => count_noun(count, "stack"),
        };
        let losses = self.parts.iter().filter(|(it, _)| it.is_data_loss());
        let relation = match self
            .effects
            .worst()
            .filter(|_| !self.parts[0].0.is_data_loss())
        {
            None => {
                let outcome = describe_outcome(losses, objects.len());
                return format!("{actor} {verb} {things}, {outcome}");
            }
            Some(Effect::ComesFirst) => {
                if let Some((held, _)) = self.parts.iter().find(|(it, _)| it.is_held_back()) {
                    return held.text.title.clone();
                }
                return format!(
                    "Apply {who} first, before {} {verb} {things}",
                    actor.to_lowercase()
                );
            }
            Some(Effect::MayUse) => "may need",
            Some(effect)
                if self.first().verb == ChangeVerb::Create && effect > Effect::BlocksDeletion =>
            {
                effect.verb(consumers.len())
            }
            Some(_) if consumers.len() == 1 => "needs",
            Some(_) => "need",
        };
        format!("{actor} {verb} {things} that {who} {relation}")
    }

    fn label(&self) -> String {
        let stacks = self.causing_stacks();
        let reason = &self.first().reason;
        let names: BTreeSet<_> = self
            .root_causes
            .iter()
            .map(|(_, root_cause)| &root_cause.name)
            .collect();
        let mut change = format!(
            "{} {} {}",
            describe_stacks(stacks.iter()),
            self.verb(),
            join_briefly(names.len(), &names)
        );
        let mut root_causes = self.root_causes.iter().map(|(_, root_cause)| root_cause);
        if let Some(environments) = &self.first().environments
            && (root_causes.clone()).all(|it| it.environments == self.first().environments)
        {
            change += &format!(" {environments}");
        }
        let is_common = root_causes.clone().all(|it| it.reason == *reason);
        match reason {
            Some(reason)
                if is_common && (names.len() == 1 || self.first().verb != ChangeVerb::Destroy) =>
            {
                format!("{change}, because {reason}")
            }
            Some(_) if root_causes.all(|it| it.deleted.is_some()) => {
                format!("{change}, because their blocks are gone")
            }
            Some(reason) if is_common => format!("{change}, in each case because {reason}"),
            _ => change,
        }
    }

    /// Describes the changes that the title leaves out, with one sentence per verb.
    fn describe_cascaded_changes(&self) -> Vec<String> {
        let mut by_verb: BTreeMap<ChangeVerb, (ObjectList, BTreeSet<_>)> = BTreeMap::new();
        for (_, impact) in &self.parts {
            if impact.root_cause.is_some() || impact.own.verb != self.first().verb {
                let (objects, names) = by_verb.entry(impact.own.verb).or_default();
                objects.add_change(impact.stack, &impact.own);
                names.insert(&impact.own.name);
            }
        }
        let sentences = by_verb.into_iter().map(|(verb, (objects, names))| {
            let things = if self.has_further_losses() {
                join_briefly(names.len(), names)
            } else {
                objects.describe()
            };
            format!("this also {}s {things}", verb.infinitive())
        });
        sentences.collect()
    }

    /// Describes how the apply itself goes wrong, by failing or by taking over an existing object.
    fn describe_failures(&self) -> Vec<String> {
        let mut notes: Vec<_> = self.effects.blocked_noun().map(|noun| {
            format!(
                "the apply fails halfway, because the {noun} cannot be deleted while it is in use"
            )
        }).into_iter().collect();
        let collides = |harm: Harm| {
            let mut conflicts = self.parts.iter().filter_map(|(it, _)| it.conflict.as_ref());
            conflicts.any(|it| it.is_about_managed_object() && it.harm == Some(harm))
        };
        if collides(Harm::Fails) {
            notes.push(
                "an apply fails when it tries to create an object that already exists".to_owned(),
            );
        }
        if collides(Harm::TakesOver) {
            notes.push(
                "for some of these types, an apply takes over the existing object".to_owned(),
            );
        }
        notes
    }

    /// Collects the distinct caveats of the findings, starting with the most severe finding, up to
    /// a limit.
    fn caveats(&self) -> Vec<FindingNote> {
        // If some impact is proven, caveats about findings with only weak evidence are irrelevant.
        let is_proven = self.effects.worst() < Some(Effect::MayUse);
        let findings = self.parts.iter().map(|(finding, _)| finding);
        let findings = findings.filter(|it| !is_proven || !has_only_weak_uses(it));
        let notes = findings.flat_map(|finding| &finding.text.notes);
        let mut seen = HashSet::new();
        let caveats = notes.filter(|note| note.is_caveat() && seen.insert(&note.fact));
        // Keep all of the most severe finding's caveats, because the ones about its state come
        // last.
        let of_worst = self.parts[0]
            .0
            .text
            .notes
            .iter()
            .filter(|it| it.is_caveat());
        caveats
            .take(MAX_NOTES.max(of_worst.count()))
            .cloned()
            .collect()
    }

    /// Returns the help of the most severe finding, extended to cover the whole problem. A finding
    /// that suggests the edit may not be the user's own, or may already be applied, takes
    /// precedence.
    fn help(&self) -> Option<Help> {
        let mut findings = self.parts.iter().map(|(finding, _)| *finding);
        let uncertain = findings.find(|it| {
            it.remedy == Remedy::Unproven
                || matches!(
                    it.text.step(),
                    Some(Step::Investigate(Investigate::MayBeApplied { .. }))
                )
        });
        let mut help = uncertain.unwrap_or(self.parts[0].0).text.help.clone()?;
        if let Some(step) = help.step_mut() {
            let findings: Vec<_> = self.parts.iter().map(|(finding, _)| *finding).collect();
            widen_step(step, &findings, self.effects.stacks());
        }
        Some(help)
    }

    /// Collects the related locations, which are mostly affected consumers. They are interleaved so
    /// that every finding contributes its first location before any contributes its second.
    fn related(&self) -> Vec<RelatedLocation> {
        let lists = self
            .anchors
            .iter()
            .map(|anchor| anchor.related().into_iter().enumerate());
        let mut all: Vec<_> = lists.flatten().collect();
        all.sort_by_key(|(position, related)| (related.is_declaration, *position));
        let mut seen = HashSet::new();
        let distinct = all
            .into_iter()
            .filter(|(_, related)| seen.insert(related.location.clone()));
        limit_related(distinct, |(_, related)| related)
    }
}
