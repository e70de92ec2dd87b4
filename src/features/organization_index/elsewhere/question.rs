//! Works out what to look up in the organization index, and turns the answers into input for the
//! analysis.
//!
//! Everything that stacks can share, such as an object, a state or an output, is a *subject* with a
//! hashed key. For each key, the index returns one row per published use. Rows from other
//! repositories become the stacks to compare against, while the workspace's own published rows
//! substitute for missing state. Much of this file is about telling the two apart, even after a
//! rename, move or fork.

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

use crate::client::{IndexAnswers, IndexQuery};

use super::own_stack::{OwnStackKeys, StatelessStack};
use super::{IndexedCheckout, is_comparable};

/// The lookups that a snapshot's selected stacks need, plus the keys for recognizing the
/// workspace's own stacks in the answers.
pub struct IndexQuestion {
    /// The root of each open repository, by its name in the index. The key is `None` for a
    /// repository without a name.
    repositories: BTreeMap<Option<String>, PathBuf>,
    /// The repository names derived from the open repositories' Git remotes.
    remotes: Vec<String>,
    is_hidden: bool,
    subjects: BTreeMap<IndexKey, IndexSubject>,
    /// The keys of the published stacks that correspond to the workspace's own, and whether we
    /// already have state for each.
    own_stacks: BTreeMap<IndexKey, bool>,
    /// The keys derived from the names of the workspace's stacks.
    own_names: BTreeSet<IndexKey>,
    /// The workspace's stacks that have local or published state, by lineage key.
    own_states: BTreeMap<IndexKey, Vec<OwnStackKeys>>,
    /// Maps the backend address key of each selected stack to its lineage key, if known.
    own_backends: BTreeMap<IndexKey, Option<IndexKey>>,
    stateless_stacks: Vec<StatelessStack>,
    /// The repository-relative names of the stacks without state.
    stateless_names: BTreeSet<String>,
}

/// The input that the organization index contributes to the analysis.
#[derive(PartialEq, Default, Debug)]
pub struct IndexFacts {
    /// Published rows to use for the workspace's stacks that have no state. They introduce new
    /// keys, which have to be looked up with another [`IndexQuestion`].
    pub own_rows: PublishedRows,
    pub(crate) others: Arc<OtherStacks>,
}

impl IndexFacts {
    /// Hands the facts to the workspace and the analyzer, to be used in the next update.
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
        // If two subjects have the same key, the last one wins, so sort real IDs after hidden ones.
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

    /// Builds a query for the keys and stacks that haven't been answered since `since`. Its answers
    /// may reveal more stacks to ask for.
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

    /// Yields the stacks without state whose published rows we need, each with the keys of the
    /// published stacks that may match it. A stack qualifies if it is selected, shares a subject
    /// with a selected stack, or has had its rows fetched already.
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

    /// Returns the time of the oldest answer for any of this question's subjects.
    pub fn answered_at(&self, answers: &IndexAnswers) -> Option<SystemTime> {
        let known = self
            .subjects
            .keys()
            .filter_map(|key| answers.by_key.get(key));
        known.map(|answer| answer.answered_at).min()
    }

    /// Turns the index's answers into facts for the analysis. If the index has stopped responding,
    /// `outdated_by` is the age of the answers in words.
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
            let answered = |state: &[Box<str>]| outputs.get(state).map_or_default(Vec::as_slice);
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

    /// Restores the hidden IDs in `rows` that another stack in the workspace knows, so that the two
    /// can be matched.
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

    /// Groups the answered rows by state, leaving out the workspace's own states. Every list is
    /// non-empty.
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
        // A renamed or mirrored repository publishes one state under two names. Keep the most
        // recent.
        for uses in states.values_mut() {
            let stacks = uses.iter().map(|used| &used.row.stack);
            let latest = stacks.map(|it| (it.published_at, it.stack_key)).max();
            uses.retain(|used| latest.is_some_and(|(_, key)| key == used.row.stack.stack_key));
        }
        states
    }

    /// Determines whether a published row comes from one of the workspace's own states. This
    /// compares index keys, because no [`StateIdentity`] has been built for the row yet.
    fn compare(&self, row: &IndexRow) -> SameState {
        let stack = &row.stack;
        // After a directory is moved or a repository is renamed, the backend still matches even
        // though the name doesn't.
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
            // The published stack may be one of ours that has no state here, published from a fork
            // or a different directory.
            SameState::MayBeSame(SameStateReason::StateOnly)
        } else {
            SameState::Different
        }
    }

    /// Whether a published stack has the same lineage as one of the workspace's states, and isn't
    /// known to be a copy of it.
    fn has_own_lineage(&self, stack: &IndexStack) -> bool {
        self.own_states.get(&stack.state_key).is_some_and(|own| {
            own.iter()
                .any(|it| !it.has_other_backend(stack.backend_key))
                || self.has_moved(stack)
        })
    }

    /// Whether a stack published by this repository no longer has its directory. A moved stack
    /// often takes its state along to a new backend address.
    fn has_moved(&self, stack: &IndexStack) -> bool {
        let (Some(root), Some(name)) = (self.find_root(stack), &stack.name) else {
            return false;
        };
        !root.join(label_directory(name)).exists()
    }

    /// Returns the root of the open repository that published `stack`, if any.
    fn find_root(&self, stack: &IndexStack) -> Option<&PathBuf> {
        self.repositories
            .get(&Some(stack.repository.as_deref()?.to_owned()))
    }
}

/// Chooses an unused `StackId` for a stack in another repository. A hidden stack and its copy have
/// the same description and lineage, but need distinct IDs.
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
