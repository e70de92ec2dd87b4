//! Applies `moved` blocks to the addresses of [rows](gantrycd_identity::StateRow), so that a
//! renamed resource isn't mistaken for a destroyed one.
//!
//! ```hcl
//! resource "aws_s3_bucket" "audit" { bucket = "logs" }
//!
//! moved {
//!   from = aws_s3_bucket.logs
//!   to   = aws_s3_bucket.audit
//! }
//! ```
//!
//! The state contains `aws_s3_bucket.logs`, which would appear to be destroyed without the move. A
//! resource that gains or loses `count` moves to or from `[0]` implicitly.
//!
//! As in Terraform, the blocks are applied one after another, before the state is compared with the
//! configuration:
//! <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/refactoring/move_execute.go>.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashSet};

use gantrycd_identity::{Address, InstanceKey, Mode, ModulePath};
use gantrycd_inputs::config::{AddressIndex, MergedBlock, MovedBlock};
use gantrycd_inputs::project::{ModuleTree, NodeId, StackTool};
use rustc_hash::FxHashMap;

use crate::model::StackContext;

/// A stack's `moved` blocks, in the order in which they are applied.
pub(crate) struct Moves<'a> {
    tree: &'a ModuleTree,
    stack: &'a StackContext,
    blocks: Vec<MoveBlock>,
    /// The positions in `blocks`, indexed by each block's `from` and `to` addresses.
    index: AddressIndex,
}

/// A `moved` block, along with the names of the module calls that lead to it.
#[derive(PartialEq, Eq, Hash)]
struct MoveBlock {
    module: Vec<Box<str>>,
    moved: MovedBlock,
}

impl MoveBlock {
    /// Whether the block renames a resource that `tree` still declares, which fails the plan.
    fn has_declared_source(&self, tree: &ModuleTree) -> bool {
        let calls = self.module.iter().map(|name| ((&**name).into(), None));
        let module: ModulePath = calls.collect();
        let [from, to] = [&self.moved.from, &self.moved.to].map(|endpoint| {
            let (id, _) = tree.find_resource(&endpoint.instance_address(&module)?)?;
            Some(id)
        });
        from.is_some() && from != to
    }
}

impl<'a> Moves<'a> {
    pub(crate) fn new(tree: &'a ModuleTree, stack: &'a StackContext) -> Self {
        Self::from_blocks(tree, stack, list_blocks(tree).collect())
    }

    /// Leaves out the blocks that `older` has too, because applying it has already moved their
    /// objects, unless it couldn't be planned until `tree` completed the rename.
    pub(crate) fn since(older: &ModuleTree, tree: &'a ModuleTree, stack: &'a StackContext) -> Self {
        let is_completed =
            |it: &MoveBlock| it.has_declared_source(older) && !it.has_declared_source(tree);
        let applied: HashSet<_> = list_blocks(older).filter(|it| !is_completed(it)).collect();
        let added = list_blocks(tree).filter(|it| !applied.contains(it));
        Self::from_blocks(tree, stack, added.collect())
    }

    fn from_blocks(
        tree: &'a ModuleTree,
        stack: &'a StackContext,
        unsorted: Vec<MoveBlock>,
    ) -> Self {
        let blocks = sort_by_dependency(unsorted);
        Self {
            tree,
            stack,
            index: index_blocks(&blocks),
            blocks,
        }
    }

    /// Returns the new address for each of `addresses`, or `None` for one that doesn't move. A
    /// `moved` block doesn't move an address that is still declared, because Terraform rejects such
    /// a block.
    pub(crate) fn moved_addresses<'s>(
        &self,
        addresses: impl Iterator<Item = &'s Address>,
        is_declared: &dyn Fn(&Address) -> bool,
    ) -> Vec<Option<Address>> {
        let old: Vec<&Address> = addresses.collect();
        let mut new: Vec<Option<Address>> = vec![None; old.len()];
        if !self.blocks.is_empty() {
            self.apply_blocks(&old, &mut new, is_declared);
        }
        let unmoved = old.iter().zip(&new).enumerate();
        let unmoved = unmoved.filter(|(_, (_, new))| new.is_none());
        // Consecutive addresses usually belong to the same module.
        let mut last_module: Option<(&ModulePath, Option<NodeId>)> = None;
        let unmoved = unmoved.filter_map(|(at, (old, _))| {
            let node = match last_module {
                Some((path, node)) if *path == old.module => node,
                _ => self.tree.find(&old.module),
            };
            last_module = Some((&old.module, node));
            Some((at, self.implicit_move(old, node?)?))
        });
        let unmoved = unmoved.collect();
        apply_moves(unmoved, &old, &mut new);
        apply_moves(self.module_moves(&old, &new), &old, &mut new);
        new
    }

    /// Applies each `moved` block in order, to the addresses that may match it after the earlier
    /// moves.
    fn apply_blocks(
        &self,
        old: &[&Address],
        new: &mut [Option<Address>],
        is_declared: &dyn Fn(&Address) -> bool,
    ) {
        let mut occupied = OccupiedAddresses::default();
        let mut candidates = vec![BTreeSet::new(); self.blocks.len()];
        for (row, address) in old.iter().enumerate() {
            occupied.add(address, 1);
            for block in self.index.find(address) {
                candidates[block].insert(row);
            }
        }
        for (position, block) in self.blocks.iter().enumerate() {
            let moved = std::mem::take(&mut candidates[position])
                .into_iter()
                .filter_map(|row| {
                    let from = new[row].as_ref().unwrap_or(old[row]);
                    let to = block.moved.apply(&block.enclosing_module(from)?, from)?;
                    (!is_declared(from) && occupied.is_free(&block.moved, &to)).then_some((row, to))
                });
            for (row, to) in moved.into_iter().collect::<Vec<_>>() {
                occupied.add(new[row].as_ref().unwrap_or(old[row]), -1);
                occupied.add(&to, 1);
                let blocks = self.index.find(&to).into_iter();
                for later in blocks.filter(|other| *other > position) {
                    candidates[later].insert(row);
                }
                new[row] = Some(to);
            }
        }
    }

    /// Lists the resource instances that OpenTofu moves implicitly because an enclosing module call
    /// gained or lost `count`.
    fn module_moves(&self, old: &[&Address], new: &[Option<Address>]) -> Vec<(usize, Address)> {
        let addresses = old
            .iter()
            .zip(new)
            .map(|(old, new)| new.as_ref().unwrap_or(old));
        let addresses: Vec<_> = addresses.enumerate().collect();
        let mut moved = Vec::new();
        for rows in addresses.chunk_by(|(_, a), (_, b)| a.module == b.module) {
            if let Some(module) = module_path_after_count_change(self.stack, &rows[0].1.module)
                && self.stack.tool().and_then(StackTool::moves_counted_modules) == Some(true)
            {
                moved.extend(rows.iter().map(|(at, address)| {
                    let module = module.clone();
                    (
                        *at,
                        Address {
                            module,
                            ..(*address).clone()
                        },
                    )
                }));
            }
        }
        moved
    }

    /// Whether a `moved` block may move some instance of the resource at `address`, whichever keys
    /// it and its module calls have.
    pub(crate) fn may_move(&self, address: &Address) -> bool {
        let calls = address.module.steps().iter().map(|(name, _)| &**name);
        let names: Vec<_> = calls.chain([&*address.name]).collect();
        self.blocks_of_resource(address).any(|block| {
            let [from, _] = block.moved.index_steps(&block.module);
            let resource = block.moved.from.instance_address(&ModulePath::default());
            from.iter().zip(&names).all(|(step, name)| step.0 == *name)
                && resource.is_none_or(|it| it.resource_type == address.resource_type)
        })
    }

    /// The `moved` blocks that may refer to any instance of the resource at `address`.
    fn blocks_of_resource(&self, address: &Address) -> impl Iterator<Item = &MoveBlock> {
        let modules = address
            .module
            .steps()
            .iter()
            .map(|(name, key)| (&**name, key.as_ref()));
        let steps: Vec<_> = modules.chain([(&*address.name, None)]).collect();
        self.index
            .find_matching(&steps)
            .into_iter()
            .map(|position| &self.blocks[position])
    }

    /// Returns the new address of a resource that gained or lost `count`. Terraform moves such a
    /// resource implicitly, unless a `moved` block mentions it.
    fn implicit_move(&self, address: &Address, node: NodeId) -> Option<Address> {
        let has_movable_key = matches!(address.key, None | Some(InstanceKey::Index(0)));
        if !has_movable_key || address.mode != Mode::Managed {
            return None;
        }
        let module = &self.tree.nodes()[node].module;
        let resource_type = &*address.resource_type;
        let name = &*address.name;
        let resource = module.resource(address.mode, resource_type, name)?;
        let key = key_after_count_change(resource, &address.key)?;
        let has_move_block = self.blocks_of_resource(address).any(|block| {
            let block_module = block.enclosing_module(address);
            block_module
                .is_some_and(|block_module| block.moved.matches_resource(&block_module, address))
        });
        (!has_move_block).then(|| Address {
            key,
            ..address.clone()
        })
    }
}

fn list_blocks(tree: &ModuleTree) -> impl Iterator<Item = MoveBlock> {
    tree.nodes().iter_enumerated().flat_map(move |(node, it)| {
        let blocks = it.module.refactorings.iter();
        let moved = blocks.filter(|block| block.block().keyword == "moved");
        moved.filter_map(move |block| {
            Some(MoveBlock {
                module: tree.call_path(node),
                moved: MovedBlock::from_block(block)?,
            })
        })
    })
}

/// Returns the new key of an instance whose block gained or lost `count`, or `None` if the key
/// doesn't change.
fn key_after_count_change(
    block: &MergedBlock,
    key: &Option<InstanceKey>,
) -> Option<Option<InstanceKey>> {
    let has = |name| block.attribute(name).is_some();
    match key {
        None if has("count") => Some(Some(InstanceKey::Index(0))),
        Some(InstanceKey::Index(0)) if !has("count") && !has("for_each") && block.is_complete() => {
            Some(None)
        }
        _ => None,
    }
}

/// Returns the new path of a module instance if any call on its path gained or lost `count`.
/// OpenTofu doesn't move a module that has no resources of its own in the state.
pub(crate) fn module_path_after_count_change(
    stack: &StackContext,
    path: &ModulePath,
) -> Option<ModulePath> {
    let tree = stack.tree.as_ref()?;
    let mut steps = Cow::Borrowed(path.steps());
    let mut node = tree.find(path)?;
    for (depth, (_, key)) in path.steps().iter().enumerate().rev() {
        let (caller, call) = tree.nodes()[node].caller.as_ref()?;
        if let Some(new_key) = key_after_count_change(call, key)
            && stack
                .records()
                .any(|record| record.row.address.module.steps() == &path.steps()[..=depth])
        {
            steps.to_mut()[depth].1 = new_key;
        }
        node = *caller;
    }
    matches!(steps, Cow::Owned(_)).then(|| steps.iter().cloned().collect())
}

impl MoveBlock {
    /// Returns the instance of the `moved` block's module that contains `address`.
    fn enclosing_module(&self, address: &Address) -> Option<ModulePath> {
        let steps = address.module.steps().get(..self.module.len())?;
        let names = steps.iter().map(|(name, _)| name);
        names
            .eq(&self.module)
            .then(|| steps.iter().cloned().collect())
    }
}

/// Counts the state's entries per module instance, resource and resource instance, to detect moves
/// to an address that is already in use.
#[derive(Default)]
struct OccupiedAddresses {
    modules: FxHashMap<ModulePath, isize>,
    resources: FxHashMap<Address, isize>,
    instances: FxHashMap<Address, isize>,
}

impl OccupiedAddresses {
    fn add(&mut self, address: &Address, rows: isize) {
        *self.modules.entry(address.module.clone()).or_default() += rows;
        *self.resources.entry(without_key(address)).or_default() += rows;
        *self.instances.entry(address.clone()).or_default() += rows;
    }

    /// Whether the destination of a move is unoccupied. Depending on the block, the destination is
    /// a module, a resource or an instance.
    fn is_free(&self, block: &MovedBlock, to: &Address) -> bool {
        let rows = if block.moves_module() {
            self.modules.get(&to.module)
        } else if block.moves_instance() {
            self.instances.get(to)
        } else {
            self.resources.get(&without_key(to))
        };
        rows.is_none_or(|rows| *rows == 0)
    }
}

fn without_key(address: &Address) -> Address {
    Address {
        key: None,
        ..address.clone()
    }
}

fn index_blocks(blocks: &[MoveBlock]) -> AddressIndex {
    let mut index = AddressIndex::default();
    for (position, block) in blocks.iter().enumerate() {
        for steps in block.moved.index_steps(&block.module) {
            index.insert(&steps, position);
        }
    }
    index
}

/// For each block, lists the blocks that must be applied after it.
fn find_dependents(blocks: &[MoveBlock]) -> Vec<BTreeSet<usize>> {
    let scope = |it: &MoveBlock| it.moved.scope(&it.module);
    let scopes: Vec<_> = blocks.iter().map(scope).collect();
    let index = index_blocks(blocks);
    let mut dependents = vec![BTreeSet::new(); blocks.len()];
    for (own, block) in blocks.iter().enumerate() {
        // One block can only depend on another if an address in one contains an address in the
        // other.
        let addresses = block.moved.index_steps(&block.module);
        let others = addresses.iter().flat_map(|it| index.find_matching(it));
        for other in others.filter(|other| *other != own) {
            for (first, second) in [(own, other), (other, own)] {
                if scopes[second].runs_after(&scopes[first]) {
                    dependents[first].insert(second);
                }
            }
        }
    }
    dependents
}

/// Sorts blocks into the order in which they are applied: as written, except that each comes after
/// the blocks it depends on.
fn sort_by_dependency(blocks: Vec<MoveBlock>) -> Vec<MoveBlock> {
    let dependents = find_dependents(&blocks);
    let mut waiting = vec![0_usize; blocks.len()];
    for dependent in dependents.iter().flatten() {
        waiting[*dependent] += 1;
    }
    // Blocks that aren't waiting for others sort first. Terraform rejects cycles, so any order will
    // do for blocks in a cycle.
    let mut queue: BTreeSet<_> = (0..blocks.len()).map(|at| (waiting[at] > 0, at)).collect();
    let mut pending: Vec<Option<MoveBlock>> = blocks.into_iter().map(Some).collect();
    let mut ordered = Vec::with_capacity(pending.len());
    while let Some((_, next)) = queue.pop_first() {
        ordered.extend(pending[next].take());
        for &dependent in &dependents[next] {
            waiting[dependent] -= 1;
            if waiting[dependent] == 0 && queue.remove(&(true, dependent)) {
                queue.insert((false, dependent));
            }
        }
    }
    ordered
}

/// Moves each resource instance to its new address, unless another one already occupies it.
fn apply_moves(mut moved: Vec<(usize, Address)>, old: &[&Address], new: &mut [Option<Address>]) {
    if moved.is_empty() {
        return;
    }
    let addresses = old.iter().zip(new.iter());
    let taken: HashSet<_> = addresses
        .map(|(old, new)| new.as_ref().unwrap_or(old))
        .collect();
    moved.retain(|(_, to)| !taken.contains(to));
    for (at, to) in moved {
        new[at] = Some(to);
    }
}
