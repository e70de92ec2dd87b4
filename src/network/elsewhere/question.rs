//! Finds the keys that some stacks ask the index for, and turns the answers into facts.

mod shared_states;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use arcstr::ArcStr;
use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_claims::{IndexSubject, OtherStack, OtherStacks, OtherUse};
use gantrycd_inputs::project::{
    PublishedRows, SameState, SameStateReason, StackId, StateIdentity, Workspace,
};
use gantrycd_inputs::published::{IndexKey, IndexRow, IndexStack};
use gantrycd_inputs::settings::label_directory;
use gantrycd_plan::LazyStack;
use rayon::prelude::*;

use crate::organization_index::{IndexAnswers, IndexQuery};

use super::own_stack::{OwnStackKeys, StatelessStack};
use super::{IndexedCheckout, is_comparable};

/// Everything that the selected stacks of one snapshot want to know.
pub struct IndexQuestion {
    /// The root of each open repository, by its name.
    repositories: BTreeMap<Option<String>, PathBuf>,
    /// The names of their Git remotes.
    remotes: Vec<String>,
    is_hidden: bool,
    subjects: BTreeMap<IndexKey, IndexSubject>,
    /// The published stacks that are those of this workspace, and whether each has a state here.
    own_stacks: BTreeMap<IndexKey, bool>,
    /// The keys of the names that the stacks of this workspace have in the repository.
    own_names: BTreeSet<IndexKey>,
    /// The stacks with a state on this disk or a published one, by the key of its lineage.
    own_states: BTreeMap<IndexKey, Vec<OwnStackKeys>>,
    /// The keys of the addresses at which the selected stacks store their states, each with the
    /// key of the lineage.
    own_backends: BTreeMap<IndexKey, Option<IndexKey>>,
    stateless_stacks: Vec<StatelessStack>,
    /// The names that the stacks without a state have in the repository.
    stateless_names: BTreeSet<String>,
}

/// The inputs of the analysis that come from the index.
#[derive(PartialEq, Default, Debug)]
pub struct IndexFacts {
    /// For the stacks of this workspace that have no state. Their keys need another question.
    pub own_rows: PublishedRows,
    pub(crate) others: Arc<OtherStacks>,
}

impl IndexFacts {
    /// Gives them to the next update of the analyzer.
    pub fn apply(&self, workspace: &mut Workspace, analyzer: &mut Analyzer) {
        workspace.set_published_rows(&self.own_rows);
        analyzer.set_other_stacks(workspace, &self.others);
    }
}

impl IndexQuestion {
    pub fn new(
        snapshot: &Snapshot,
        checkouts: &[IndexedCheckout],
        selected: &BTreeSet<StackId>,
    ) -> Self {
        let subjects = selected.par_iter().flat_map_iter(|id| {
            let subjects = snapshot.claims.facts(*id).index_subjects();
            let subjects =
                subjects.filter(|subject| is_comparable(snapshot.stacks.plan(*id), subject));
            subjects.map(|subject| (subject.key(), subject))
        });
        let mut subjects: Vec<_> = subjects.collect();
        // Of two subjects with one key, the last one counts.
        subjects.sort_by_key(|(_, subject)| !has_hidden_id(subject));
        let mut question = Self {
            repositories: checkouts
                .iter()
                .map(|it| (it.repository(snapshot), it.root().to_owned()))
                .collect(),
            subjects: subjects.into_iter().collect(),
            own_stacks: BTreeMap::new(),
            own_states: BTreeMap::new(),
            own_backends: BTreeMap::new(),
            own_names: BTreeSet::new(),
            remotes: checkouts.iter().flat_map(|it| it.remotes.clone()).collect(),
            is_hidden: checkouts
                .iter()
                .any(|it| snapshot.settings_at(&it.top).index.hidden),
            stateless_stacks: Vec::new(),
            stateless_names: BTreeSet::new(),
        };
        for stack in snapshot.stacks.iter_lazy() {
            let own = checkouts.iter().find(|it| *it.top == *stack.root);
            let checkout = own.unwrap_or(&checkouts[0]);
            question.add_own_stack(snapshot, checkout, stack, selected.contains(&stack.id));
        }
        question
    }

    fn add_own_stack(
        &mut self,
        snapshot: &Snapshot,
        checkout: &IndexedCheckout,
        stack: &LazyStack,
        is_selected: bool,
    ) {
        let keys = OwnStackKeys::new(
            snapshot,
            checkout,
            checkout.repository(snapshot).as_deref(),
            stack,
        );
        let source = stack.published.as_ref().map(|it| it.source.stack_key);
        for key in keys.stack.into_iter().chain(source) {
            *self.own_stacks.entry(key).or_default() |= stack.stored_state().is_some();
        }
        if let Some(state) = keys.state {
            self.own_states.entry(state).or_default().push(keys);
        }
        self.own_names.extend(keys.stack);
        if let Some(backend) = keys.backend
            && is_selected
        {
            self.own_backends.insert(backend, keys.state);
        }
        if stack.origin.is_external() {
            return;
        }
        if stack.state.is_none() {
            self.stateless_names.insert(checkout.stack_name(stack));
        }
        if stack.accepts_published_state() {
            let address = snapshot.claims.facts(stack.id).state.address.as_ref();
            let is_unique = address.is_some_and(|it| snapshot.claims.states.owners(it).len() == 1);
            self.stateless_stacks.push(StatelessStack {
                name: stack.name.clone(),
                keys,
                has_unique_backend: is_unique && !stack.may_have_partial_backend(),
                source,
                is_selected,
            });
        }
    }

    /// The keys that have no answer since `since`. An answer can lead to more keys.
    pub fn open_query(&self, answers: &IndexAnswers, since: SystemTime) -> IndexQuery {
        let keys = self.subjects.keys().copied();
        let stacks = self
            .wanted_stacks(answers)
            .flat_map(|(_, keys)| keys)
            .collect::<BTreeSet<_>>()
            .into_iter();
        let with_state = self.own_stacks.iter().filter(|(_, has_state)| **has_state);
        IndexQuery {
            keys: keys.filter(|key| !answers.has_key(*key, since)).collect(),
            stacks: stacks
                .filter(|key| !answers.has_stack(*key, since))
                .collect(),
            own_stacks: with_state.map(|(key, _)| *key).collect(),
        }
    }

    /// The stacks without a state that are selected, that share something with a selected one, or
    /// whose published rows are known already. Each comes with the published stacks that may match
    /// it.
    fn wanted_stacks<'a>(
        &'a self,
        answers: &'a IndexAnswers,
    ) -> impl Iterator<Item = (&'a StatelessStack, BTreeSet<IndexKey>)> {
        let mut sharing = BTreeSet::new();
        let mut by_backend: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (_, row) in self.answered_rows(answers) {
            sharing.insert(row.stack.stack_key);
            if let Some(backend) = row.backend_key() {
                let stacks = by_backend.entry(backend).or_default();
                stacks.insert(row.stack.stack_key);
            }
        }
        self.stateless_stacks.iter().filter_map(move |stack| {
            let backend = if stack.has_unique_backend {
                stack.keys.backend
            } else {
                None
            };
            let candidates = backend.and_then(|it| by_backend.remove(&it));
            let mut candidates = candidates.unwrap_or_default();
            candidates.extend(stack.source);
            let is_known = |key| sharing.contains(&key) || answers.by_stack.contains_key(&key);
            let is_wanted = stack.is_selected
                || !candidates.is_empty()
                || stack.keys.stack.is_some_and(is_known);
            candidates.extend(stack.keys.stack);
            is_wanted.then_some((stack, candidates))
        })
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
    pub fn answered_at(&self, answers: &IndexAnswers) -> Option<SystemTime> {
        let known = self
            .subjects
            .keys()
            .filter_map(|key| answers.by_key.get(key));
        known.map(|answer| answer.answered_at).min()
    }

    /// Turns the answers of the index into facts for the analysis. `outdated_by` is the age of the
    /// answers in words, if the index no longer answers.
    pub fn facts(&self, answers: &IndexAnswers, outdated_by: Option<String>) -> IndexFacts {
        let own_rows = self
            .wanted_stacks(answers)
            .filter_map(|(stack, candidates)| {
                let rows = stack.choose_rows(&candidates, answers)?;
                Some((stack.name.clone(), self.with_known_ids(rows)))
            });
        let mut outputs: HashMap<&[Box<str>], Vec<ArcStr>> = HashMap::new();
        for (key, subject) in &self.subjects {
            if let IndexSubject::Output(state, name) = subject
                && answers.by_key.contains_key(key)
            {
                outputs.entry(state).or_default().push(name.clone());
            }
        }
        let mut stacks = BTreeMap::new();
        for (state, uses) in self.uses_by_state(answers) {
            let id = unused_id(&stacks, &uses[0].row.stack);
            let state = StateIdentity::elsewhere(id, state, self.compare(&uses[0].row));
            let answered = |state: &[Box<str>]| outputs.get(state).map_or(&[][..], Vec::as_slice);
            stacks.insert(id, OtherStack::new(state, id, uses, answered));
        }
        let mut writers: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (address, uses) in self.find_other_writers(answers) {
            let stack = &uses[0].row.stack;
            let id = unused_id(&stacks, stack);
            let state =
                StateIdentity::elsewhere(id, stack.located_state_key(), SameState::Different);
            stacks.insert(id, OtherStack::with_same_state(state, id, uses));
            writers.entry(address).or_default().push(id);
        }
        IndexFacts {
            own_rows: own_rows.collect(),
            others: Arc::new(OtherStacks {
                stacks,
                writers,
                outdated_by,
            }),
        }
    }

    /// Restores each hidden id that another stack of this workspace has, so that the two ids match.
    fn with_known_ids(&self, rows: &Arc<[IndexRow]>) -> Arc<[IndexRow]> {
        let is_hidden = |row: &IndexRow| row.object.as_ref().is_some_and(|it| it.is_hidden());
        if !rows.iter().any(is_hidden) {
            return rows.clone();
        }
        let restored = rows.iter().map(|row| {
            let known = if is_hidden(row) {
                self.subjects.get(&row.key)
            } else {
                None
            };
            IndexRow {
                object: known.map_or_else(|| row.object.clone(), IndexSubject::published_object),
                has_sensitive_name: is_hidden(row),
                ..row.clone()
            }
        });
        restored.collect()
    }

    /// The uses of each state that is not one of this workspace. No list is empty.
    fn uses_by_state(&self, answers: &IndexAnswers) -> BTreeMap<IndexKey, Vec<OtherUse>> {
        let mut states: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (subject, row) in self.answered_rows(answers) {
            states
                .entry(row.stack.located_state_key())
                .or_default()
                .push(OtherUse::new(subject, row));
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
        let has_own_backend = row
            .backend_key()
            .is_some_and(|it| self.own_backends.contains_key(&it));
        let name = stack.name.as_deref();
        if has_own_backend
            || self.own_stacks.contains_key(&stack.stack_key)
            || self.has_own_lineage(stack)
        {
            SameState::Same
        } else if self.repositories.contains_key(&None)
            || self.find_root(stack).is_some()
            || name.is_some_and(|name| self.stateless_names.contains(name))
        {
            // A stack without a state may be the published one, in a fork or in another directory.
            SameState::MayBeSame(SameStateReason::StateOnly)
        } else {
            SameState::Different
        }
    }

    /// Whether a published stack has the lineage of a state here, and is not known to be a copy.
    fn has_own_lineage(&self, stack: &IndexStack) -> bool {
        self.own_states.get(&stack.state_key).is_some_and(|own| {
            own.iter()
                .any(|it| !it.has_other_backend(stack.backend_key))
                || self.has_moved(stack)
        })
    }

    /// Whether a stack of this repository has lost its directory. Its state often moves with it.
    fn has_moved(&self, stack: &IndexStack) -> bool {
        let (Some(root), Some(name)) = (self.find_root(stack), &stack.name) else {
            return false;
        };
        !root.join(label_directory(name)).exists()
    }

    /// Finds the root of the open repository that has published the stack, if there is one.
    fn find_root(&self, stack: &IndexStack) -> Option<&PathBuf> {
        self.repositories
            .get(&Some(stack.repository.as_deref()?.to_owned()))
    }
}

/// Chooses a free id for a stack of another repository. A hidden stack and its copy have one
/// description and one lineage, but need two ids.
fn unused_id(stacks: &BTreeMap<StackId, OtherStack>, stack: &IndexStack) -> StackId {
    let name = stack.full_name();
    let mut number = stack.state_key.0.as_fields().0;
    while stacks.contains_key(&StackId::elsewhere(&name, number)) {
        number = number.wrapping_add(1);
    }
    StackId::elsewhere(&name, number)
}

fn has_hidden_id(subject: &IndexSubject) -> bool {
    matches!(
        subject,
        IndexSubject::Object(object) if IndexKey::from_hidden_id(&object.id).is_some()
    )
}
