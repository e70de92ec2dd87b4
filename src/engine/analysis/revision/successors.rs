//! Matches each stack in the base revision with its *successor*, the same stack in the current
//! workspace, even if its directory has moved.
//!
//! ```hcl
//! # The change moves this file from app/ to live/app/.
//! terraform {
//!   backend "s3" {
//!     bucket = "states"
//!     key    = "app.tfstate"
//!   }
//! }
//! ```
//!
//! The state address is unchanged, so `live/app` is the successor of `app`, and no stack is
//! considered deleted. Stacks that can't be matched by state address are matched by name, and
//! finally by how many blocks they have in common.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::{StackId, StackInput, StateAddress};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::snapshot::Snapshot;

/// Whether a stack has a configuration, as opposed to just state. State is the same in both
/// revisions, so it says nothing about which of them contains the stack.
pub(super) fn has_configuration(stack: &StackInput) -> bool {
    stack.tree.is_some()
}

/// Maps each of the base revision's stacks in `changed` to its current ID, or to `None` if it was
/// deleted.
pub(super) fn find_successors(
    snapshots: Versions<&Snapshot>,
    changed: &BTreeSet<StackId>,
) -> BTreeMap<StackId, Option<StackId>> {
    let Versions {
        old: mut older,
        new: current,
    } = snapshots.map(|snapshot| {
        let stacks = changed
            .iter()
            .filter_map(|id| snapshot.stacks.get_lazy(*id));
        let stacks = stacks.filter(|stack| has_configuration(stack));
        stacks
            .map(|stack| UnpairedStack {
                stack,
                address: stack.find_state_address(),
            })
            .collect::<Vec<_>>()
    });
    // If the change adds a backend file, the cached state of `a@prod` looks like a Terraform
    // workspace in the base revision. Drop such a stack, since it didn't really exist then.
    older.retain(|old| {
        let new = snapshots.new.stacks.get_lazy(old.stack.id);
        let is_unused = old.stack.is_never_applied()
            || (old.stack.local_state()).is_some_and(|it| it.file.is_unused());
        old.stack.foreign_state.is_none() && !is_unused
            || old.stack.origin.is_backend_file()
            || new.is_none_or(|new| !new.origin.is_backend_file())
    });
    let mut pairs = StackPairs {
        older,
        current,
        successors: BTreeMap::new(),
    };
    pairs.join_equal(|it| Some((it.stack.id, it.address.clone())));
    pairs.join_swapped();
    pairs.join_equal(|it| it.address.clone());
    pairs.join_equal(|it| Some(it.stack.id));
    // A stack that we may have failed to read must not be treated as moved or deleted.
    pairs
        .older
        .retain(|old| !snapshots.new.may_hide_stack(&old.stack.directory));
    pairs.join_similar();
    let deleted = pairs.older.iter().map(|it| (it.stack.id, None));
    pairs.successors.extend(deleted);
    pairs.successors
}

struct UnpairedStack<'a> {
    stack: &'a StackInput,
    address: Option<StateAddress>,
}

/// The matching in progress: the unmatched stacks in each revision, and the pairs found so far.
struct StackPairs<'a> {
    older: Vec<UnpairedStack<'a>>,
    current: Vec<UnpairedStack<'a>>,
    successors: BTreeMap<StackId, Option<StackId>>,
}

impl StackPairs<'_> {
    /// Pairs the unmatched stacks for which `key` returns the same value.
    fn join_equal<Key: Ord>(&mut self, key: impl Fn(&UnpairedStack) -> Option<Key>) {
        let current = self.current.iter().rev();
        let current = current.filter_map(|new| Some((key(new)?, new.stack.id)));
        let mut by_key: BTreeMap<_, _> = current.into_iter().collect();
        let pairs = self
            .older
            .iter()
            .filter_map(|old| Some((old.stack.id, by_key.remove(&key(old)?)?)));
        self.join(pairs.collect());
    }

    /// Pairs the stacks that keep their directories and blocks but swap their state addresses.
    fn join_swapped(&mut self) {
        // If a state address still belongs to the same blocks, it was the directory that moved.
        self.join_equal(|it| Some((it.address.clone()?, hash_content(it.stack))));
        let list = |stacks: &[UnpairedStack]| -> BTreeSet<_> {
            stacks.iter().filter_map(|it| it.address.clone()).collect()
        };
        let exchanged = &list(&self.older) & &list(&self.current);
        self.join_equal(|it| {
            exchanged
                .contains(it.address.as_ref()?)
                .then(|| (it.stack.id, hash_content(it.stack)))
        });
    }

    /// Pairs the stacks that have at least half of their content in common, starting with the most
    /// similar.
    fn join_similar(&mut self) {
        let mut owners: FxHashMap<u64, Vec<usize>> = FxHashMap::default();
        let contents: Vec<_> = self
            .current
            .iter()
            .map(|it| hash_content(it.stack))
            .collect();
        for (position, content) in contents.iter().enumerate() {
            (content.iter()).for_each(|part| owners.entry(*part).or_default().push(position));
        }
        let mut pairs = Vec::new();
        for old in self.older.iter().map(|it| it.stack) {
            let content = hash_content(old);
            let mut shared = vec![0; contents.len()];
            let positions = content.iter().filter_map(|part| owners.get(part));
            positions.flatten().for_each(|at| shared[*at] += 1);
            for (position, count) in shared.into_iter().enumerate() {
                let new = self.current[position].stack;
                let percent = 100 * count / content.len().max(contents[position].len()).max(1);
                // Once its last Terragrunt unit is deleted, a module with a `provider` block looks
                // like a new stack, but it isn't the unit's successor.
                let is_its_module = old
                    .module()
                    .is_some_and(|it| old.unit.is_some() && it.directory == new.directory);
                // The directory `envs/dev/svc` may replace the workspace `svc@dev`.
                let is_split = old.origin.suffix().is_some_and(|suffix| {
                    let mut segments = new.base_name().split('/');
                    new.origin.suffix().is_none() && segments.any(|it| it == suffix)
                });
                if percent >= 50
                    && !is_its_module
                    && (is_split || old.origin.suffix() == new.origin.suffix())
                {
                    pairs.push((
                        (percent, is_split, count_common_names(old, new)),
                        old.id,
                        new.id,
                    ));
                }
            }
        }
        pairs.sort_by_key(|(similarity, ..)| std::cmp::Reverse(*similarity));
        self.join(pairs.into_iter().map(|(_, old, new)| (old, new)).collect());
    }

    /// Records `(old, new)` pairs of stacks, skipping any pair in which either stack is already
    /// matched.
    fn join(&mut self, pairs: Vec<(StackId, StackId)>) {
        let mut taken = BTreeSet::new();
        for (old, new) in pairs {
            if !self.successors.contains_key(&old) && taken.insert(new) {
                self.successors.insert(old, Some(new));
            }
        }
        (self.older).retain(|old| !self.successors.contains_key(&old.stack.id));
        self.current.retain(|new| !taken.contains(&new.stack.id));
    }
}

/// Hashes the names of a root module's resources, module calls and outputs. If a Terragrunt unit
/// has none of these, its `source` is hashed instead.
fn hash_content(stack: &StackInput) -> BTreeSet<u64> {
    let mut parts = BTreeSet::new();
    if let Some(module) = stack.module() {
        let resources = module.resources().iter();
        parts.extend(resources.map(|block| FxBuildHasher.hash_one(block.base().resource())));
        let names = module.calls.names().chain(module.outputs.names());
        parts.extend(names.map(|name| FxBuildHasher.hash_one(name)));
    }
    if let Some(unit) = stack.unit.as_ref()
        && parts.is_empty()
    {
        // Ignore the query string, since the same change may also select a different `?ref=`.
        let module = unit.source.as_ref().and_then(|it| it.split('?').next());
        parts.insert(FxBuildHasher.hash_one(module));
    }
    parts
}

/// Counts the path components that two stacks' names have in common.
fn count_common_names(old: &StackInput, new: &StackInput) -> usize {
    let names = old.base_name().split('/');
    let common = names.filter(|name| new.base_name().split('/').any(|other| other == *name));
    common.count()
}
