//! Recognises a stack of an older revision in the workspace, also if its directory has moved.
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
//! The state address stays, so `live/app` is the successor of `app`, and no stack is deleted. The
//! remaining stacks are paired by their names, and then by the blocks that they share.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::{StackId, StackInput, StateAddress};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::snapshot::Snapshot;

/// Whether a stack has code, and not only a state. A state alone is the same in both revisions, so
/// it shows nothing about either.
pub(super) fn has_configuration(stack: &StackInput) -> bool {
    stack.tree.is_some()
}

/// Today's id of each older stack among `changed`. `None` if it was deleted.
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
    // Without its backend file, the stored state of `a@prod` looks like a Terraform workspace.
    older.retain(|old| {
        let new = snapshots.new.stacks.get_lazy(old.stack.id);
        old.stack.foreign_state.is_none() && !old.stack.is_never_applied()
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
    // A stack that was not read is neither moved nor deleted.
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

/// The stacks of both revisions that have no partner yet, and the pairs so far.
struct StackPairs<'a> {
    older: Vec<UnpairedStack<'a>>,
    current: Vec<UnpairedStack<'a>>,
    successors: BTreeMap<StackId, Option<StackId>>,
}

impl StackPairs<'_> {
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

    /// Joins the stacks that keep their directories and their blocks, but exchange their addresses.
    fn join_swapped(&mut self) {
        // Equal blocks at the old address mean that the directory has moved.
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

    /// Joins the stacks that share at least half of their content, the most similar ones first.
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
                // Without its last unit, a module with a `provider` block looks like a stack.
                let is_its_module = old
                    .module()
                    .is_some_and(|it| old.unit.is_some() && it.directory == new.directory);
                if percent >= 50 && !is_its_module && old.origin.suffix() == new.origin.suffix() {
                    pairs.push(((percent, count_common_names(old, new)), old.id, new.id));
                }
            }
        }
        pairs.sort_by_key(|(similarity, ..)| std::cmp::Reverse(*similarity));
        self.join(pairs.into_iter().map(|(_, old, new)| (old, new)).collect());
    }

    /// Records pairs of an older and a current stack. Skips each pair with a stack that has a
    /// partner already.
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

/// The hashes of the names that a root module declares, and of the source of a unit.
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
        // The same change may select another `?ref=`.
        let module = unit.source.as_ref().and_then(|it| it.split('?').next());
        parts.insert(FxBuildHasher.hash_one(module));
    }
    parts
}

/// The number of directory names that the paths of both stacks have.
fn count_common_names(old: &StackInput, new: &StackInput) -> usize {
    let names = old.base_name().split('/');
    let common = names.filter(|name| new.base_name().split('/').any(|other| other == *name));
    common.count()
}
