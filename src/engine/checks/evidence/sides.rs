//! Groups the findings that show the same conflict from different sides, so that a report presents
//! it only once.
//!
//! For example, if stacks `dev` and `prod` both declare `bucket = "acme-logs"`, each block has its
//! own finding. The two form one group, with the more severe as its main finding.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::path::Path;

use gantrycd_analysis::{Snapshot, locate_edit};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::{MAX_NAMES, count_noun, describe_stacks_up_to, join_names, quote};
use gantrycd_claims::{ConflictSubject, Harm, ObjectKey, RowOrStack};
use gantrycd_inputs::project::StackId;

use super::candidates::{Candidate, CauseKey};
use crate::model::{Finding, Severity};

/// All the findings about one duplicate object, slot, cycle, move, missing output or shared state,
/// or those with the same `problem_id`. Any other finding forms a group of its own.
#[derive(Clone)]
pub struct FindingGroup<'a> {
    /// The most severe finding. Ties favor the worse effect, then the stack that causes the
    /// conflict, then an edited location or a new stack.
    pub main: &'a Finding,
    /// The group's remaining findings, at other blocks.
    pub others: Vec<&'a Finding>,
}

impl<'a> FindingGroup<'a> {
    pub fn alone(main: &'a Finding) -> Self {
        Self {
            main,
            others: Vec::new(),
        }
    }

    pub fn by_object(findings: &'a [Finding]) -> Vec<Self> {
        group_by(findings, Finding::object_key, |_| false)
    }

    pub fn by_subject(
        snapshot: &'a Snapshot,
        findings: impl IntoIterator<Item = &'a Finding>,
    ) -> Vec<Self> {
        Self::by_subject_and_cause(snapshot, findings, |_| None)
    }

    /// Groups findings by subject for a report. `cause` returns the edit that the report blames for
    /// a finding, if any.
    pub(crate) fn by_subject_and_cause<'c>(
        snapshot: &'a Snapshot,
        findings: impl IntoIterator<Item = &'a Finding>,
        cause: impl Fn(&Finding) -> Option<&'c Candidate<'c>>,
    ) -> Vec<Self> {
        let findings: Vec<_> = findings.into_iter().collect();
        let output = |finding: &'a Finding| {
            let output = finding.conflict.as_ref()?.missing_output()?;
            Some((output.owner, &output.name))
        };
        let causes = findings
            .iter()
            .filter_map(|it| Some((output(it)?, &cause(it)?.key)));
        let causes: HashMap<_, _> = causes.collect();
        let key = |finding: &'a Finding| {
            if let Some(cycle) = &finding.cycle {
                return Some(GroupKey::Cycle(cycle[0], finding.severity));
            }
            if let Some(id) = finding.problem_id {
                return Some(GroupKey::Id(id));
            }
            if let Some(block) = output_block(snapshot, finding) {
                return Some(GroupKey::Output(
                    block,
                    causes.get(&output(finding)?).copied(),
                ));
            }
            let conflict = finding.conflict.as_ref()?;
            match conflict.subject {
                ConflictSubject::Move { from, to, .. } => {
                    Some(GroupKey::Move(from, to, conflict.harm))
                }
                // A state that another repository also writes to is a separate problem.
                ConflictSubject::State if finding.elsewhere.is_empty() => conflict
                    .parties()
                    .map(|party| party.stack)
                    .min()
                    .map(GroupKey::State),
                ConflictSubject::Overlap(ref used) if used.is_removal() => None,
                ConflictSubject::Overlap(_) | ConflictSubject::NoOwner => Some(GroupKey::Parties(
                    finding.code,
                    conflict.parties().collect(),
                )),
                _ => finding.object_key().map(GroupKey::Object),
            }
        };
        group_by(findings, key, |finding| {
            let revision = snapshot.revision.as_ref().zip(finding.stack());
            cause(finding).is_some_and(|it| it.is_edited)
                || locate_edit(snapshot, &finding.location).is_some()
                || revision.is_some_and(|(revision, stack)| revision.is_new_stack(stack))
        })
    }

    pub fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        std::iter::once(self.main).chain(self.others.iter().copied())
    }

    /// Iterates over the findings that repeat the main one for a different resource or stack.
    pub fn repetitions(&self) -> impl Iterator<Item = &'a Finding> {
        let others = self.others.iter().copied();
        others.filter(|it| it.problem_id.is_some())
    }

    /// Builds a note listing the other resources or stacks that have the same problem.
    pub fn describe_others(&self) -> Option<String> {
        if self
            .main
            .conflict
            .as_ref()
            .is_some_and(|it| it.subject == ConflictSubject::ReplacedImport)
        {
            let addresses: Vec<_> = self
                .others
                .iter()
                .filter_map(|it| it.address.as_ref())
                .collect();
            let names = join_names(addresses.iter().map(quote), ", ");
            return (!addresses.is_empty()).then(|| format!("the same applies to {names}"));
        }
        if self.main.is_unchecked_module() && !self.others.is_empty() {
            let calls = count_noun(self.others.len(), "more module call");
            return Some(format!("the same applies to {calls}"));
        }
        if self.main.problem_id.is_some() {
            let mut stacks: BTreeSet<_> = self.others.iter().filter_map(|it| it.stack()).collect();
            stacks.remove(&self.main.stack()?);
            stacks.retain(|it| !self.main.text.title.contains(&quote(it.name())));
            let names = describe_stacks_up_to(MAX_NAMES, &stacks);
            return (!stacks.is_empty()).then(|| format!("the same problem occurs in {names}"));
        }
        let owner = |finding: &Finding| Some(finding.conflict.as_ref()?.missing_output()?.owner);
        let first = owner(self.main)?;
        let mut owners: BTreeSet<_> = self.others.iter().copied().filter_map(owner).collect();
        owners.remove(&first);
        let names = join_names(owners.iter().map(|it| quote(it.name())), ", ");
        (!owners.is_empty())
            .then(|| format!("the same applies to the other stacks with this root module: {names}"))
    }

    /// Iterates over the other findings about a missing output, skipping those that the main
    /// finding already lists as related locations.
    pub fn additional_reads(&self) -> impl Iterator<Item = &Finding> {
        self.others.iter().copied().filter(|finding| {
            let conflict = finding.conflict.as_ref();
            let mut related = self.main.text.related.iter();
            conflict.is_some_and(|conflict| conflict.missing_output().is_some())
                && !related.any(|related| related.location == finding.location)
        })
    }
}

/// The subject shared by the findings in a group.
#[derive(PartialEq, Eq, Hash)]
enum GroupKey<'a> {
    Object((&'a ObjectKey, bool)),
    /// A dependency cycle, identified by its first stack. A cycle that the next apply resolves has
    /// a different severity, which keeps it separate.
    Cycle(StackId, Severity),
    /// An output, plus the edit blamed in the stack that owns it, since each owner may have its own
    /// edit.
    Output(OutputBlockKey<'a>, Option<&'a CauseKey<'a>>),
    /// A shared state, identified by the first of the stacks that write to it.
    State(StackId),
    /// A move from one stack to another. Each stack reports its own worst effect, so that is part
    /// of the key.
    Move(StackId, StackId, Option<Harm>),
    /// Resources that each have a finding about the others, as when they compete for a slot.
    Parties(&'static str, BTreeSet<RowOrStack>),
    Id(Digest),
}

/// Identifies an `output` block, which is shared by all stacks with the same root module.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum OutputBlockKey<'a> {
    InModule(&'a Path, &'a str),
    /// The owning stack's configuration is unknown, so the stack itself identifies the block.
    InStack(StackId, &'a str),
}

/// Groups findings by key, making the most severe one in each group its main finding. Groups are
/// ordered by first occurrence.
fn group_by<'a, Key: Eq + Hash>(
    findings: impl IntoIterator<Item = &'a Finding>,
    key: impl Fn(&'a Finding) -> Option<Key>,
    is_edited: impl Fn(&Finding) -> bool,
) -> Vec<FindingGroup<'a>> {
    let rank = |finding: &Finding| {
        (
            finding.severity,
            finding.harm(),
            finding.is_cause(),
            is_edited(finding),
        )
    };
    let problems = group_by_key(findings, key)
        .into_iter()
        .map(|(mut main, mut others)| {
            for other in &mut others {
                if rank(other) > rank(main) {
                    std::mem::swap(&mut main, other);
                }
            }
            FindingGroup { main, others }
        });
    problems.collect()
}

/// Groups items by key into `(first, others)` pairs, preserving their order. An item without a key
/// forms its own group.
pub fn group_by_key<'a, Item, Key: Eq + Hash>(
    items: impl IntoIterator<Item = &'a Item>,
    key: impl Fn(&'a Item) -> Option<Key>,
) -> Vec<(&'a Item, Vec<&'a Item>)> {
    let mut groups: Vec<(_, Vec<_>)> = Vec::new();
    let mut positions = HashMap::new();
    for item in items {
        let position = key(item).map(|key| *positions.entry(key).or_insert(groups.len()));
        match position.and_then(|position| groups.get_mut(position)) {
            Some((_, others)) => others.push(item),
            None => groups.push((item, Vec::new())),
        }
    }
    groups
}

/// Identifies the `output` block that a finding reports as missing or changed.
pub(crate) fn output_block<'a>(
    snapshot: &'a Snapshot,
    finding: &'a Finding,
) -> Option<OutputBlockKey<'a>> {
    let output = finding.conflict.as_ref()?.missing_output()?;
    let owner = snapshot.stacks.get_lazy(output.owner);
    Some(match owner.and_then(|owner| owner.module()) {
        Some(root) => OutputBlockKey::InModule(&root.directory, &output.name),
        None => OutputBlockKey::InStack(output.owner, &output.name),
    })
}
