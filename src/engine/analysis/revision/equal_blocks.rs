//! Pairs the blocks that a change deletes with the equal blocks that it adds to other stacks.
//!
//! A state has few of the arguments of a key or a volume. So only the older text shows that a block
//! with a new label is an old one.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use crate::engine::analysis::stack_moves::MAX_STACKS_PER_SIGN;
use crate::engine::plan::{BlockLabels, PastedBlock};
use crate::identity::Mode;
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{ModuleTree, NodeId, StackId};

use super::Snapshot;

/// By today's ids of the old and the new stack. A deleted stack has its older id.
pub(super) type PastedBlocks = BTreeMap<(StackId, StackId), Vec<PastedBlock>>;

/// A block that only one version of a stack has.
struct ChangedBlock<'a> {
    stack: StackId,
    labels: BlockLabels,
    block: &'a MergedBlock,
}

/// The property by which two blocks are equal.
#[derive(PartialEq, Eq, Hash)]
enum BlockKey<'a> {
    /// The type of a resource, and the hash of the arguments.
    Text(Option<&'a str>, u64),
    /// Only for a deleted stack, whose blocks get the values of its variables when they are merged.
    Labels(&'a BlockLabels),
}

impl ChangedBlock<'_> {
    fn text_key(&self) -> Option<BlockKey<'_>> {
        let resource_type = self.block.base().resource().map(|(_, name, _)| name);
        let hash = self.block.hash_written_arguments()?;
        Some(BlockKey::Text(resource_type, hash))
    }
}

pub(super) fn find_pasted_blocks(
    [older, current]: [&Snapshot; 2],
    changed: &BTreeSet<StackId>,
    successors: &BTreeMap<StackId, Option<StackId>>,
) -> PastedBlocks {
    let (mut deleted, mut predecessors) = (Vec::new(), BTreeMap::new());
    for (&id, &successor) in successors {
        let new = successor.and_then(|it| find_tree(current, it));
        let stack = successor.unwrap_or(id);
        deleted.extend(list_own_blocks(stack, find_tree(older, id), new));
        predecessors.insert(stack, id);
    }
    let mut cut = FxHashMap::<_, Vec<_>>::default();
    for block in &deleted {
        let is_stack_deleted = successors.get(&block.stack) == Some(&None);
        let labels = is_stack_deleted.then_some(BlockKey::Labels(&block.labels));
        for key in block.text_key().into_iter().chain(labels) {
            cut.entry(key).or_default().push(block);
        }
    }
    cut.retain(|_, blocks| blocks.len() <= MAX_STACKS_PER_SIGN);
    let mut pasted = PastedBlocks::new();
    if cut.is_empty() {
        // Most changes delete no block, and need no hash of their new ones.
        return pasted;
    }
    for &id in changed {
        let old = predecessors.get(&id).and_then(|it| find_tree(older, *it));
        for new in &list_own_blocks(id, find_tree(current, id), old) {
            let keys = [Some(BlockKey::Labels(&new.labels)), new.text_key()];
            let equal = keys.into_iter().flatten().filter_map(|key| cut.get(&key));
            for old in equal.flatten().filter(|old| is_paste(old, new)) {
                let blocks = pasted.entry((old.stack, id)).or_default();
                blocks.push(PastedBlock {
                    old: old.labels.clone(),
                    new: new.labels.clone(),
                    is_ambiguous: false,
                });
            }
        }
    }
    pasted.values_mut().for_each(choose_among_equal_blocks);
    pasted
}

fn find_tree(snapshot: &Snapshot, id: StackId) -> Option<&ModuleTree> {
    snapshot.stacks.get_lazy(id)?.tree.as_deref()
}

/// A new and a deleted unit can have one module. Its blocks are then in the same file as before.
fn is_paste(old: &ChangedBlock, new: &ChangedBlock) -> bool {
    old.stack != new.stack && old.block.base().file.path != new.block.base().file.path
}

/// A block that keeps its labels needs no other partner. The others may be mixed up.
fn choose_among_equal_blocks(pairs: &mut Vec<PastedBlock>) {
    let kept = pairs.iter().filter(|it| it.old == it.new);
    let kept = BTreeSet::from_iter(kept.map(|it| it.old.clone()));
    pairs.retain(|it| it.old == it.new || !kept.contains(&it.old) && !kept.contains(&it.new));
    pairs.dedup_by(|a, b| a.old == b.old && a.new == b.new);
    let (mut old_uses, mut new_uses) = (FxHashMap::default(), FxHashMap::default());
    for pair in pairs.iter() {
        *old_uses.entry(pair.old.clone()).or_insert(0) += 1;
        *new_uses.entry(pair.new.clone()).or_insert(0) += 1;
    }
    for pair in pairs {
        pair.is_ambiguous = old_uses[&pair.old] > 1 || new_uses[&pair.new] > 1;
    }
}

/// The outermost `resource` and `module` blocks of one version of a stack that the other one lacks.
fn list_own_blocks<'a>(
    stack: StackId,
    own: Option<&'a ModuleTree>,
    other: Option<&ModuleTree>,
) -> Vec<ChangedBlock<'a>> {
    let mut blocks = Vec::new();
    let Some(own) = own else {
        return blocks;
    };
    let mut pending = vec![(NodeId::ROOT, other.map(|tree| (tree, NodeId::ROOT)))];
    while let Some((node, other)) = pending.pop() {
        let module = &own.nodes()[node].module;
        let other_module = other.map(|(tree, node)| &tree.nodes()[node].module);
        let mut add = |labels: &[&str], block| {
            let labels = labels.iter().map(|label| Box::from(*label));
            blocks.push(ChangedBlock {
                stack,
                labels: own.call_path(node).into_iter().chain(labels).collect(),
                block,
            });
        };
        for block in module.resources() {
            if let Some((mode @ Mode::Managed, resource_type, name)) = block.base().resource()
                && other_module.is_none_or(|it| it.resource(mode, resource_type, name).is_none())
            {
                add(&[resource_type, name], block);
            }
        }
        for (name, block) in module.calls.iter() {
            if other_module.is_none_or(|it| !it.calls.contains(name)) {
                add(&[name], block);
            } else if let Some((tree, node_of_other)) = other
                && let Some(child) = own.child(node, name)
                && let Some(child_of_other) = tree.child(node_of_other, name)
            {
                pending.push((child, Some((tree, child_of_other))));
            }
        }
    }
    blocks
}
