//! Finds the keys that some stacks ask the index for, and turns the answers into facts.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::SystemTime;

use arcstr::ArcStr;
use rayon::prelude::*;

use crate::engine::analysis::{Analyzer, Snapshot};
use crate::engine::claims::{IndexSubject, OtherStack, OtherStacks, OtherUse};
use crate::inputs::project::{
    PublishedRows, SameState, SameStateReason, StackDefinition, StackId, StateIdentity, Workspace,
};
use crate::inputs::published::{IndexKey, IndexRow, IndexUsage};
use crate::network::organization_index::{IndexAnswers, IndexQuery};

use super::{IndexedCheckout, is_comparable};

/// Everything that the selected stacks of one snapshot want to know.
pub(crate) struct IndexQuestion {
    repository: Option<String>,
    subjects: BTreeMap<IndexKey, IndexSubject>,
    /// All stacks of the workspace, by their key. It is empty if the repository has no name.
    own_stacks: BTreeMap<IndexKey, OwnStack>,
    /// The states on this disk, and the published ones that stand in for them.
    own_states: BTreeSet<IndexKey>,
    /// The keys of the addresses at which the selected stacks store their states.
    own_backends: BTreeSet<IndexKey>,
    /// The names that the stacks without a state have in the repository.
    stateless_names: BTreeSet<String>,
}

struct OwnStack {
    /// Its name in the workspace.
    name: Box<str>,
    accepts_published_state: bool,
    is_selected: bool,
}

/// The inputs of the analysis that come from the index.
#[derive(PartialEq, Default, Debug)]
pub(crate) struct IndexFacts {
    /// For the stacks of this workspace that have no state. Their keys need another question.
    pub own_rows: PublishedRows,
    pub others: Arc<OtherStacks>,
}

impl IndexFacts {
    /// Gives them to the next update of the analyzer.
    pub(crate) fn apply(&self, workspace: &mut Workspace, analyzer: &mut Analyzer) {
        workspace.set_published_rows(&self.own_rows);
        analyzer.set_other_stacks(workspace, &self.others);
    }
}

impl IndexQuestion {
    pub(crate) fn new(
        snapshot: &Snapshot,
        checkout: &IndexedCheckout,
        selected: &BTreeSet<StackId>,
    ) -> Self {
        let subjects = selected.par_iter().flat_map_iter(|id| {
            let subjects = snapshot.claims.facts(*id).index_subjects();
            let subjects = subjects.filter(|subject| is_comparable(&snapshot.stacks[*id], subject));
            subjects.map(|subject| (subject.key(), subject))
        });
        let backends = selected.iter().filter_map(|id| {
            let address = snapshot.claims.facts(*id).state.address.as_ref()?;
            Some(IndexSubject::state(address)?.key())
        });
        let mut question = Self {
            repository: checkout.repository(snapshot),
            subjects: subjects.collect(),
            own_stacks: BTreeMap::new(),
            own_states: snapshot
                .stacks
                .iter_lazy()
                .filter_map(|it| state_key(it))
                .collect(),
            own_backends: backends.collect(),
            stateless_names: BTreeSet::new(),
        };
        for stack in snapshot
            .stacks
            .iter_lazy()
            .filter(|it| !it.origin.is_external())
        {
            question.add_own_stack(
                stack,
                checkout.stack_name(stack),
                selected.contains(&stack.id),
            );
        }
        question
    }

    fn add_own_stack(&mut self, stack: &StackDefinition, name: String, is_selected: bool) {
        if let Some(repository) = &self.repository {
            let own = OwnStack {
                name: stack.name.clone(),
                accepts_published_state: stack.accepts_published_state(),
                is_selected,
            };
            self.own_stacks
                .insert(IndexKey::for_stack(repository, &name), own);
        }
        if stack.state.is_none() {
            self.stateless_names.insert(name);
        }
    }

    /// The keys that have no answer since `since`. An answer can lead to more keys.
    pub(crate) fn open_query(&self, answers: &IndexAnswers, since: SystemTime) -> IndexQuery {
        let keys = self.subjects.keys().copied();
        let stacks = self.wanted_stacks(answers).into_iter();
        IndexQuery {
            keys: keys.filter(|key| !answers.has_key(*key, since)).collect(),
            stacks: stacks
                .filter(|key| !answers.has_stack(*key, since))
                .collect(),
            own_states: self.own_states.iter().copied().collect(),
        }
    }

    /// The stacks without a state that are selected, that share something with a selected one, or
    /// whose published rows are known already.
    fn wanted_stacks(&self, answers: &IndexAnswers) -> BTreeSet<IndexKey> {
        let rows = self.answered_rows(answers);
        let sharing: BTreeSet<_> = rows.map(|(_, row)| row.stack.stack_key).collect();
        let wanted = self.own_stacks.iter().filter(|(key, stack)| {
            let is_needed = stack.is_selected || sharing.contains(key);
            stack.accepts_published_state && (is_needed || answers.by_stack.contains_key(key))
        });
        wanted.map(|(key, _)| *key).collect()
    }

    fn answered_rows<'a>(
        &'a self,
        answers: &'a IndexAnswers,
    ) -> impl Iterator<Item = (&'a IndexSubject, &'a IndexRow)> {
        self.subjects.iter().flat_map(|(key, subject)| {
            let rows = answers.by_key.get(key).into_iter().flat_map(|it| &*it.rows);
            rows.map(move |row| (subject, row))
        })
    }

    /// The time of the oldest answer to this question.
    pub(crate) fn answered_at(&self, answers: &IndexAnswers) -> Option<SystemTime> {
        let known = self
            .subjects
            .keys()
            .filter_map(|key| answers.by_key.get(key));
        known.map(|answer| answer.answered_at).min()
    }

    /// `outdated_by` is the age of the answers in words, if the index no longer answers.
    pub(crate) fn facts(&self, answers: &IndexAnswers, outdated_by: Option<String>) -> IndexFacts {
        let own_rows = self.wanted_stacks(answers).into_iter().filter_map(|key| {
            let rows = &answers.by_stack.get(&key)?.rows;
            is_one_visible_state(rows).then(|| (self.own_stacks[&key].name.clone(), rows.clone()))
        });
        let mut outputs: HashMap<&[Box<str>], Vec<ArcStr>> = HashMap::new();
        for (key, subject) in &self.subjects {
            if let IndexSubject::Output(state, name) = subject
                && answers.by_key.contains_key(key)
            {
                outputs.entry(state).or_default().push(name.clone());
            }
        }
        let stacks = self.uses_by_state(answers).into_values().map(|uses| {
            let stack = &uses[0].row.stack;
            let id = StackId::elsewhere(&stack.describe(), stack.state_key.0.as_fields().0);
            let state = StateIdentity::elsewhere(id, stack.state_key, self.compare(&uses[0].row));
            let answered = |state: &[Box<str>]| outputs.get(state).map_or(&[][..], Vec::as_slice);
            (id, OtherStack::new(state, id, uses, answered))
        });
        IndexFacts {
            own_rows: own_rows.collect(),
            others: Arc::new(OtherStacks {
                stacks: stacks.collect(),
                outdated_by,
            }),
        }
    }

    /// The uses of each state that is not one of this workspace. No list is empty.
    fn uses_by_state(&self, answers: &IndexAnswers) -> BTreeMap<IndexKey, Vec<OtherUse>> {
        let mut states: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (subject, row) in self.answered_rows(answers) {
            states
                .entry(row.stack.state_key)
                .or_default()
                .push(OtherUse {
                    subject: subject.clone(),
                    row: Arc::new(row.clone()),
                });
        }
        states.retain(|_, uses| {
            uses.iter()
                .all(|it| self.compare(&it.row) != SameState::Same)
        });
        // A renamed or mirrored repository has one state under two names. The latest one counts.
        for uses in states.values_mut() {
            let stacks = uses.iter().map(|used| &used.row.stack);
            let latest = stacks.map(|it| (it.published_at, it.stack_key)).max();
            uses.retain(|used| latest.is_some_and(|(_, key)| key == used.row.stack.stack_key));
        }
        states
    }

    /// Compares the state of a published row with those of this workspace. The index has only keys,
    /// so there is no [`StateIdentity`] to compare yet.
    fn compare(&self, row: &IndexRow) -> SameState {
        let stack = &row.stack;
        // After a directory is moved or a repository renamed, only the backend is the same.
        let has_own_backend = self.own_backends.contains(&row.key)
            && matches!(row.details.usage, IndexUsage::WritesState { .. });
        let name = stack.name.as_deref();
        if has_own_backend
            || self.own_states.contains(&stack.state_key)
            || self.own_stacks.contains_key(&stack.stack_key)
        {
            SameState::Same
        } else if self.repository.is_none()
            || stack.repository.as_deref() == self.repository.as_deref()
            || name.is_some_and(|name| self.stateless_names.contains(name))
        {
            // A stack without a state may be the published one, in a fork or in another directory.
            SameState::MayBeSame(SameStateReason::StateOnly)
        } else {
            SameState::Different
        }
    }
}

fn state_key(stack: &StackDefinition) -> Option<IndexKey> {
    match &stack.published {
        Some(published) => Some(published.state_key),
        None => Some(IndexKey::for_lineage(stack.stored_state()?.lineage()?)),
    }
}

/// Hidden rows have no addresses, and nothing says which of several instances a checkout stands for.
fn is_one_visible_state(rows: &[IndexRow]) -> bool {
    let mut stacks = rows.iter().map(|row| &row.stack);
    stacks.next().is_some_and(|first| {
        !first.is_hidden() && stacks.all(|other| other.state_key == first.state_key)
    })
}
