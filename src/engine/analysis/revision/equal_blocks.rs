//! Detects resources and module calls that were cut from one stack and pasted into another, by
//! comparing the blocks that a change deletes with those it adds.
//!
//! ```hcl
//! # app: the change deletes this block.
//! resource "aws_kms_key" "main" { description = "Encrypts the orders" }
//!
//! # keys: the change adds this block.
//! resource "aws_kms_key" "orders" { description = "Encrypts the orders" }
//! ```
//!
//! Unless the object is moved between the states too, `app` destroys the key and `keys` creates a
//! new one. Cached state keeps few arguments of a key or a volume, so once the block is renamed,
//! only its text in the base revision reveals the move.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::limits::Limit;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::config::{MergedBlock, ValueDistinctiveness, WrittenArguments};
use gantrycd_inputs::project::{ModuleTree, NodeId, StackId, StackInput, is_editable};
use gantrycd_plan::moves::{BlockLabels, BlockSimilarity, PastedBlock};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::harm::stack_moves::matching::StacksByNameWord;
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::PastedBlocks;

/// A `resource` or `module` block that exists in only one version of a stack.
struct ChangedBlock<'a> {
    stack: StackId,
    labels: BlockLabels,
    block: &'a MergedBlock,
    /// Whether the block is in a module whose call was itself deleted or added. Its values then
    /// come from that call, so matching text is weak evidence of a move.
    is_in_changed_call: bool,
    arguments: OnceCell<WrittenArguments>,
}

impl ChangedBlock<'_> {
    /// Returns the resource type, or `None` for a module call.
    fn resource_type(&self) -> Option<&str> {
        Some(self.block.base().resource()?.1)
    }

    fn arguments(&self) -> WrittenArguments {
        *self
            .arguments
            .get_or_init(|| self.block.written_arguments())
    }
}

/// A property used to look up candidate pairs. A deleted and an added block of the same type are
/// only compared if they share one.
#[derive(PartialEq, Eq, Hash)]
enum BlockKey<'a> {
    Arguments(u64),
    Labels(&'a BlockLabels),
    /// The `Name` tag, or failing that the description, of an object whose contents would be lost
    /// if it were recreated.
    Description(String),
    /// Pairs a deleted block whose object has an unknown ID with an added block that is the target
    /// of an `import` block.
    Import,
}

struct PasteSearch<'a> {
    current: &'a Snapshot,
    successors: &'a BTreeMap<StackId, Option<StackId>>,
    /// The deleted blocks, grouped by the stack they were deleted from.
    deleted: BTreeMap<StackId, Vec<ChangedBlock<'a>>>,
}

/// Pairs the blocks deleted from the `changed` stacks with similar blocks added to other stacks.
///
/// If too many deleted blocks share a `BlockKey`, only those from similarly named stacks are
/// compared, and the limit is recorded in `truncated`.
pub(super) fn find_pasted_blocks(
    older: &Snapshot,
    current: &Snapshot,
    changed: &BTreeSet<StackId>,
    successors: &BTreeMap<StackId, Option<StackId>>,
    truncated: &mut TruncatedSearches,
) -> PastedBlocks {
    let mut deleted = BTreeMap::new();
    let mut predecessors = BTreeMap::new();
    for (&id, &successor) in successors {
        let new = successor.and_then(|it| find_tree(current, it));
        let stack = successor.unwrap_or(id);
        deleted.insert(
            stack,
            list_exclusive_blocks(stack, find_tree(older, id), new),
        );
        predecessors.insert(stack, id);
    }
    let search = PasteSearch {
        current,
        successors,
        deleted,
    };
    let deleted_blocks = search.index_deleted_blocks();
    let mut pasted = PastedBlocks::new();
    if deleted_blocks.is_empty() {
        // Most changes delete no blocks, so there is no need to list the added ones.
        return pasted;
    }
    let mut crowded = FxHashMap::default();
    for &id in changed {
        let old = predecessors.get(&id).and_then(|it| find_tree(older, *it));
        for new in &list_exclusive_blocks(id, find_tree(current, id), old) {
            let Some(by_key) = deleted_blocks.get(&new.resource_type()) else {
                continue;
            };
            for key in list_keys(new, search.has_import(new)) {
                let mut origins = by_key.get(&key).map_or_default(Vec::as_slice);
                if !Limit::MoveOrigins.allows(origins.len()) {
                    let may_move = origins
                        .iter()
                        .take(Limit::MoveOrigins.maximum() + 1)
                        .any(|old| search.compare(old, new, &key) > Some(BlockSimilarity::Common));
                    if !may_move {
                        continue;
                    }
                    let neighbors = crowded.entry(origins.as_ptr()).or_insert_with(|| {
                        for old in origins {
                            // A deleted stack can't show a finding, so report it on the destination
                            // stack.
                            let stack = current.stacks.get_lazy(old.stack).map_or(id, |it| it.id);
                            truncated.add_move(stack, Limit::MoveOrigins);
                        }
                        StacksByNameWord::new(origins, |old| old.stack)
                    });
                    origins = neighbors.find(id);
                }
                for old in origins {
                    if let Some(similarity) = search.compare(old, new, &key) {
                        pasted
                            .entry((old.stack, id))
                            .or_default()
                            .push(PastedBlock {
                                old: old.labels.clone(),
                                new: new.labels.clone(),
                                similarity,
                                is_ambiguous: false,
                            });
                    }
                }
            }
        }
    }
    pasted.values_mut().for_each(keep_most_similar_pairs);
    pasted
}

/// Returns the address of the first resource or module call that exists in `old` but not in `new`.
pub(super) fn find_deleted_block(old: &StackInput, new: &StackInput) -> Option<String> {
    let blocks = list_exclusive_blocks(old.id, old.tree.as_deref(), new.tree.as_deref());
    let block = blocks.first()?;
    let own_count = if block.resource_type().is_some() {
        2
    } else {
        0
    };
    let (calls, own) = block.labels.split_at(block.labels.len() - own_count);
    let steps: Vec<_> = calls
        .iter()
        .flat_map(|call| ["module", call])
        .chain(own.iter().map(|it| &**it))
        .collect();
    Some(steps.join("."))
}

fn find_tree(snapshot: &Snapshot, id: StackId) -> Option<&ModuleTree> {
    snapshot.stacks.get_lazy(id)?.tree.as_deref()
}

fn list_keys<'a>(block: &'a ChangedBlock, may_be_imported: bool) -> Vec<BlockKey<'a>> {
    let mut keys = vec![
        BlockKey::Arguments(block.arguments().hash),
        BlockKey::Labels(&block.labels),
    ];
    let known = block.resource_type().map(ResourceType::find);
    if known.is_some_and(ResourceType::has_content) {
        let [description, name] = block.block.list_descriptions();
        let text = name.or(description).filter(|text| !text.is_empty());
        keys.extend(text.map(BlockKey::Description));
    }
    if may_be_imported {
        keys.push(BlockKey::Import);
    }
    keys
}

type BlockIndex<'a> = FxHashMap<BlockKey<'a>, Vec<&'a ChangedBlock<'a>>>;

impl PasteSearch<'_> {
    /// Indexes the deleted blocks by resource type, and then by each of their `BlockKey`s.
    fn index_deleted_blocks(&self) -> FxHashMap<Option<&str>, BlockIndex<'_>> {
        let mut by_type = FxHashMap::<_, BlockIndex>::default();
        for block in self.deleted.values().flatten() {
            let by_key = by_type.entry(block.resource_type()).or_default();
            for key in list_keys(block, self.has_unknown_id(block)) {
                by_key.entry(key).or_default().push(block);
            }
        }

        by_type
    }

    /// Whether a deleted block manages an irreplaceable object whose ID can't be predicted, in a
    /// stack whose state isn't fully known.
    fn has_unknown_id(&self, old: &ChangedBlock) -> bool {
        let current = self.current;
        let known = old.resource_type().map(ResourceType::find);
        known.is_some_and(|it| it.is_irreplaceable() && !it.has_predictable_id())
            && (current.stacks.get_lazy(old.stack)).is_some_and(|it| !it.knows_all_rows())
    }

    fn has_import(&self, new: &ChangedBlock) -> bool {
        let [calls @ .., resource_type, name] = &new.labels[..] else {
            return false;
        };
        let calls: String = calls.iter().map(|call| format!("module.{call}.")).collect();
        let address = Address::parse(&format!("{calls}{resource_type}.{name}"));
        let tree = find_tree(self.current, new.stack);
        (tree.zip(address))
            .is_some_and(|(tree, address)| !tree.refactorings_of("import", &address).is_empty())
    }

    /// Rates the similarity of a deleted and an added block that share `key`. Returns `None` if
    /// they can't be a move.
    fn compare(
        &self,
        old: &ChangedBlock,
        new: &ChangedBlock,
        key: &BlockKey,
    ) -> Option<BlockSimilarity> {
        // A deleted and an added Terragrunt unit may use the same module. Its blocks are then still
        // in the same file, so nothing was pasted.
        if old.stack == new.stack || old.block.base().file.path == new.block.base().file.path {
            return None;
        }
        let is_in_call = old.is_in_changed_call || new.is_in_changed_call;
        Some(match key {
            BlockKey::Description(_) => BlockSimilarity::Likely,
            BlockKey::Import => BlockSimilarity::Imported,
            BlockKey::Labels(_) if old.block.has_other_description(new.block) => {
                BlockSimilarity::OtherDescription
            }
            // When a deleted stack's blocks are merged into another stack, their variables are
            // usually replaced with values, so only the labels still match.
            BlockKey::Labels(_)
                if self.successors.get(&old.stack) == Some(&None) && !is_in_call =>
            {
                BlockSimilarity::Likely
            }
            BlockKey::Labels(_) => return None,
            BlockKey::Arguments(_) if is_in_call => BlockSimilarity::Common,
            BlockKey::Arguments(_) => match old.arguments().detail {
                _ if old.labels == new.labels => BlockSimilarity::Same,
                ValueDistinctiveness::Text => BlockSimilarity::Same,
                // Equal settings, such as a password's length, can be a coincidence. If a block
                // that refers to this one was deleted too, a real move would include that block, so
                // this pair isn't enough evidence on its own.
                ValueDistinctiveness::Settings if !self.has_deleted_user(old) => {
                    BlockSimilarity::Likely
                }
                ValueDistinctiveness::Settings | ValueDistinctiveness::None => {
                    BlockSimilarity::Common
                }
            },
        })
    }

    fn has_deleted_user(&self, old: &ChangedBlock) -> bool {
        let reference = match old.block.base().resource() {
            Some((_, resource_type, name)) => format!("{resource_type}.{name}"),
            None => format!("module.{}", old.labels.last().map_or("", |it| it)),
        };
        self.deleted[&old.stack]
            .iter()
            .any(|other| other.block.contains_word(&reference))
    }
}

/// Keeps only the most similar matches for each block, preferring one with the same labels. Pairs
/// that are still tied are marked as ambiguous.
fn keep_most_similar_pairs(pairs: &mut Vec<PastedBlock>) {
    let rank = |pair: &PastedBlock| (pair.similarity, pair.old == pair.new);
    pairs.sort_by_key(|pair| Reverse(rank(pair)));
    // Two blocks that share several `BlockKey`s were paired more than once.
    let mut seen = FxHashSet::default();
    pairs.retain(|pair| seen.insert((pair.old.clone(), pair.new.clone())));
    let mut best = [FxHashMap::default(), FxHashMap::default()];
    pairs.retain(|pair| {
        let is_outranked = |ranks: &FxHashMap<BlockLabels, (_, usize)>, labels| {
            ranks
                .get(labels)
                .is_some_and(|(other, _)| *other > rank(pair))
        };
        if is_outranked(&best[0], &pair.old) || is_outranked(&best[1], &pair.new) {
            return false;
        }
        for (ranks, labels) in best.iter_mut().zip([&pair.old, &pair.new]) {
            ranks.entry(labels.clone()).or_insert((rank(pair), 0)).1 += 1;
        }
        true
    });
    for pair in pairs {
        pair.is_ambiguous = best[0][&pair.old].1 > 1 || best[1][&pair.new].1 > 1;
    }
}

/// Lists the `resource` and `module` blocks that exist in `own` but not in `other`. An added or
/// deleted call to a downloaded module is listed without the blocks inside it.
fn list_exclusive_blocks<'a>(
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
                is_in_changed_call: other.is_none() && node != NodeId::ROOT,
                arguments: OnceCell::new(),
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
                let child = own.child(node, name);
                let is_local = |child: &NodeId| is_editable(&own.nodes()[*child].module.directory);
                pending.extend(child.filter(is_local).map(|child| (child, None)));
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
