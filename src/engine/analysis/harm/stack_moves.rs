//! Detects objects that are being moved from one stack to another.
//!
//! ```hcl
//! # This block is cut from stack `app` and pasted into stack `db`.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! Without a `removed` block, `app` destroys the table, and without an `import` block, `db` tries
//! to create it again.
//!
//! A [`MoveFingerprint`] is a hash of something that the old and new resources have in common, such
//! as an ID or an address. Shared fingerprints select the pairs of stacks to compare, and the
//! `plan` crate then matches up their resources. If an object fits several stacks, the strongest
//! evidence wins.

pub(crate) mod matching;
mod stack_move;

use std::collections::BTreeMap;
use std::mem::take;

use gantrycd_base::limits::Limit;
use gantrycd_claims::RowRef;
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::project::{NodeId, OtherClaim, StackId, StateAddress, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_plan::moves::{
    BlockSimilarity, DestinationAction, MoveEvidence, MoveFingerprint, MovedObject, NewAddress,
    PastedBlock, PlacementMatch, moved_objects, new_addresses,
};
use gantrycd_plan::{LazyStack, Limited};
use rustc_hash::{FxHashMap, FxHashSet};

use super::abandoned_states::{find_abandoned_copy, is_one_of_several_sources};
use super::data_losses::name_row_loss;
use super::origins::is_removed_in_base;
use crate::model::TruncatedSearches;
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;
use crate::snapshot::acceptances::find_acceptance;
use matching::{Candidate, StacksByNameWord, choose_candidates};

pub use stack_move::StackMove;

/// The code of the finding for an unfinished move. An `allow` comment in the destination stack can
/// suppress it.
pub const UNFINISHED_MOVE: &str = "unfinished-move";

/// Finds all moves, sorted by source and then by destination stack.
pub(crate) fn find_stack_moves(
    snapshot: &Snapshot,
    truncated: &mut TruncatedSearches,
) -> Vec<StackMove> {
    let mut moves = compare_pairs(snapshot, |_| true, truncated);
    keep_best(snapshot, &mut moves);
    moves.retain(|found| found.best_evidence() > MoveEvidence::AccompaniesMove);
    if let Some(revision) = &snapshot.revision {
        truncated
            .0
            .extend(revision.truncated_paste_searches.0.iter().cloned());
    }
    truncated
        .0
        .retain(|search| has_unpaired_rows(snapshot, search.stack, &moves));
    for found in &mut moves {
        let objects = take(&mut found.objects).into_iter();
        (found.accepted, found.objects) = objects.partition(|it| is_accepted(snapshot, found, it));
    }
    moves
}

/// Whether an `allow` comment accepts that `object` is created again instead of being imported. If
/// the old object is destroyed, the comment has to name it.
fn is_accepted(snapshot: &Snapshot, found: &StackMove, object: &MovedObject) -> bool {
    let row = found.old_row(object);
    if object.arrival == DestinationAction::Imported {
        return false;
    }
    if !object.is_destroyed {
        return allows_new_object(snapshot, found.to, &object.new_address);
    }
    let is_new = snapshot.revision.is_some() && !is_removed_in_base(snapshot, row);
    find_acceptance(snapshot, &name_row_loss(snapshot, row), is_new).is_ok()
}

/// Whether an object may be leaving `stack` without a known destination. If other fingerprints have
/// already shown where every object goes, a truncated search can't have missed anything.
fn has_unpaired_rows(snapshot: &Snapshot, stack: StackId, moves: &[StackMove]) -> bool {
    let objects = moves[moves.partition_point(|it| it.from < stack)..]
        .iter()
        .take_while(|it| it.from == stack)
        .flat_map(|it| &it.objects);
    let paired: FxHashSet<_> = objects.map(|object| object.old_row).collect();
    paired.is_empty()
        || snapshot
            .stacks
            .plan(stack)
            .leaving_rows()
            .any(|row| !paired.contains(&row))
}

/// Finds the candidate moves between the pairs of stacks that `is_wanted` accepts, including
/// objects that fit another pair better.
pub fn find_move_candidates(
    snapshot: &Snapshot,
    is_wanted: impl Fn([StackId; 2]) -> bool,
) -> Vec<StackMove> {
    compare_pairs(snapshot, is_wanted, &mut TruncatedSearches::default())
}

fn compare_pairs(
    snapshot: &Snapshot,
    is_wanted: impl Fn([StackId; 2]) -> bool,
    truncated: &mut TruncatedSearches,
) -> Vec<StackMove> {
    let mut pairs = find_common_fingerprints(snapshot, truncated);
    pairs.retain(|&(from, to), _| is_wanted([from, to]));
    let compare = |((from, to), fingerprints): (_, Vec<_>)| {
        compare_stacks(snapshot, from, to, &fingerprints, truncated)
    };
    pairs.into_iter().filter_map(compare).collect()
}

/// Finds the fingerprints that leave one stack and arrive in another, grouped by source and
/// destination stack.
fn find_common_fingerprints(
    snapshot: &Snapshot,
    truncated: &mut TruncatedSearches,
) -> BTreeMap<(StackId, StackId), Vec<MoveFingerprint>> {
    let mut leaving = FxHashMap::<_, Vec<_>>::default();
    let stacks = snapshot.stacks.iter_lazy();
    for stack in stacks.filter(|it| !it.has_only_state() || is_deleted(snapshot, it)) {
        for fingerprint in &stack.outline.move_fingerprints.leaving {
            leaving.entry(fingerprint).or_default().push(stack.id);
        }
    }

    let mut common = BTreeMap::<_, Vec<_>>::new();
    if leaving.is_empty() {
        return common;
    }
    let mut arriving = BTreeMap::<_, Vec<_>>::new();
    for stack in snapshot.stacks.iter_lazy() {
        let fingerprints = stack.outline.move_fingerprints.arriving.iter();
        for fingerprint in fingerprints.filter(|fingerprint| leaving.contains_key(fingerprint)) {
            arriving.entry(fingerprint).or_default().push(stack.id);
        }
    }
    for (fingerprint, mut targets) in arriving {
        let sources = &leaving[fingerprint];
        let (limit, count) = if fingerprint.is_type() {
            (Limit::StackPairs, sources.len() * targets.len())
        } else {
            (Limit::MoveOrigins, sources.len())
        };
        if !limit.allows(count) {
            // A stack that both loses and gains a fingerprint is replacing its own resource, for
            // example after a shared module was edited.
            targets.retain(|to| {
                sources.binary_search(to).is_err()
                    && may_gain(snapshot, *to, fingerprint, |it| leaving.contains_key(it))
            });
            if !targets.is_empty() {
                sources
                    .iter()
                    .for_each(|from| truncated.add_move(*from, limit));
            }
            if !fingerprint.is_type() {
                let neighbors = StacksByNameWord::new(sources, |from| from);
                for to in targets {
                    for from in neighbors.find(to) {
                        common.entry((*from, to)).or_default().push(*fingerprint);
                    }
                }
            }
            continue;
        }
        for from in sources {
            for to in &targets {
                common.entry((*from, *to)).or_default().push(*fingerprint);
            }
        }
    }
    for &(from, to) in snapshot.revision.iter().flat_map(|it| it.pasted.keys()) {
        // A deleted stack without state is no longer part of the workspace.
        if snapshot.stacks.get_lazy(from).is_some() {
            common.entry((from, to)).or_default();
        }
    }
    common
}

/// Whether [`compare_stacks`] could consider a fingerprint new in `stack`. Without state, all of a
/// stack's blocks look new, so a block needs more evidence.
fn may_gain(
    snapshot: &Snapshot,
    stack: StackId,
    fingerprint: &MoveFingerprint,
    is_leaving: impl Fn(&MoveFingerprint) -> bool,
) -> bool {
    let arriving = &snapshot
        .stacks
        .lazy(stack)
        .outline
        .move_fingerprints
        .arriving;
    let blocks = || arriving.iter().filter(|it| it.is_block());
    !fingerprint.is_block()
        || snapshot.knows_all_rows(stack)
        || snapshot
            .revision
            .iter()
            .any(|it| it.adds(stack, fingerprint))
        || 2 * blocks().filter(|it| is_leaving(it)).count() > blocks().count()
}

/// Finds the objects that move from stack `from` to stack `to`. Returns `None` if the evidence for
/// a move is too weak.
fn compare_stacks(
    snapshot: &Snapshot,
    from: StackId,
    to: StackId,
    fingerprints: &[MoveFingerprint],
    truncated: &mut TruncatedSearches,
) -> Option<StackMove> {
    let old = snapshot.stacks.lazy(from);
    let new = snapshot.stacks.lazy(to);
    let is_absorbed = is_absorbed_by(snapshot, old, new);
    // When a whole stack moves, it needs its state migrated instead of imports.
    if may_be_one_stack(snapshot, from, to) && !is_one_of_several_sources(snapshot, old, new)
        || !is_absorbed && (old.has_only_state() || find_abandoned_copy(snapshot, old).is_some())
    {
        return None;
    }
    let revision = snapshot.revision.as_deref();
    let pasted = revision.and_then(|it| it.pasted.get(&(from, to)));
    let pasted = pasted.map_or_default(Vec::as_slice);
    // Without state, every resource looks new. A stack that was split off consists mostly of blocks
    // that leave the old stack, whereas an example or another environment doesn't.
    let count_blocks =
        |fingerprints: &[MoveFingerprint]| fingerprints.iter().filter(|it| it.is_block()).count();
    let is_split_off =
        2 * count_blocks(fingerprints) > count_blocks(&new.outline.move_fingerprints.arriving);
    let is_unapplied = !new.completeness.is_deployed();
    let is_pasted = pasted
        .iter()
        .any(|it| it.similarity >= BlockSimilarity::Imported);
    let is_added = is_pasted
        || revision.is_some_and(|revision| {
            fingerprints
                .iter()
                .any(|fingerprint| revision.adds(to, fingerprint))
        });
    // A directory without a provider may just be a module. If the change added the block there,
    // though, the old stack loses it either way.
    if !new.completeness.is_root_module() && !is_added {
        return None;
    }
    let is_new = snapshot.knows_all_rows(to) || is_added || is_unapplied && is_split_off;
    let has_id = fingerprints
        .iter()
        .any(|it| matches!(it, MoveFingerprint::Id(_) | MoveFingerprint::ImportId(_)));
    let needed = if is_absorbed && !is_pasted {
        // Cached state can outlive its objects by months, so a matching address isn't enough.
        MoveEvidence::Name
    } else if is_new || is_split_off {
        MoveEvidence::Address
    } else if has_id || is_unapplied {
        MoveEvidence::Name
    } else {
        return None;
    };
    let had_blocks = revision.is_some() && !is_added && !snapshot.knows_all_rows(to);
    let mut objects = find_moved_objects(snapshot, old, new, pasted, truncated);
    // Different credentials are too weak a signal to outweigh a pasted block or to hide data loss.
    let loses_data = objects
        .iter()
        .any(|it| it.is_destroyed && it.is_irreplaceable());
    let outweighs_login = is_added || is_new && !had_blocks && loses_data;
    if !outweighs_login && objects.iter().all(|it| has_other_login(old, new, it)) {
        objects.clear();
    }
    let mut found = StackMove {
        has_other_login: !snapshot.knows_all_rows(to)
            && objects.iter().any(|it| {
                !it.has_import()
                    && it.placement == PlacementMatch::Unknown
                    && has_other_login(old, new, it)
            }),
        other_origin: None,
        from,
        to,
        objects,
        accepted: Vec::new(),
        is_new,
        lacks_state_file: [old, new].map(|it| has_state_file(it)) == [Some(true), Some(false)],
        is_split_off,
        had_blocks,
        is_absorbed,
        rival: None,
        is_in_base: false,
    };
    found.compare_with_base(snapshot);
    (found.best_evidence() >= needed).then_some(found)
}

/// Whether `old` was deleted and `new` has to import its objects, because `new` has its own state,
/// existed in the base revision or combines several deleted stacks.
fn is_absorbed_by(snapshot: &Snapshot, old: &LazyStack, new: &LazyStack) -> bool {
    let revision = snapshot.revision.as_ref();
    let is_older_stack = revision.is_some_and(|it| it.edited.contains_key(&new.id));
    old.has_only_state()
        && is_deleted(snapshot, old)
        && (new.local_state().is_some()
            || is_older_stack
            || is_one_of_several_sources(snapshot, old, new))
}

/// Whether a stack that only has state had its configuration deleted. Without a base revision to
/// confirm this, a state file on its own may belong to another tool or checkout.
fn is_deleted(snapshot: &Snapshot, stack: &LazyStack) -> bool {
    match &snapshot.revision {
        Some(revision) if revision.successor(stack.id).is_none() => true,
        _ => {
            stack.orphaned_copy().is_some()
                && !snapshot.missing_content.is_sparse
                && !snapshot.may_hide_stack(&stack.directory)
        }
    }
}

fn find_moved_objects(
    snapshot: &Snapshot,
    old: &LazyStack,
    new: &LazyStack,
    pasted: &[PastedBlock],

    truncated: &mut TruncatedSearches,
) -> Vec<MovedObject> {
    let Limited {
        found: mut objects,
        limits,
    } = pair_objects(snapshot, old, new, pasted);
    for limit in limits.into_keys() {
        truncated.add_move(old.id, limit);
    }
    // Return early, because the remaining steps would plan both stacks.
    if objects.is_empty() {
        return objects;
    }
    let renamed = new_addresses(old.force());
    objects.retain(|it| !matches!(renamed.get(&it.old_row), Some(NewAddress::Evident(_))));
    objects.retain(|it| {
        !stays_in_third_stack(
            snapshot,
            RowRef {
                stack: old.id,
                row: it.old_row,
            },
            new.id,
        )
    });
    if objects.iter().any(MovedObject::is_certain) {
        // One proven move shows that both stacks use the same account.
        for object in objects
            .iter_mut()
            .filter(|it| it.placement == PlacementMatch::Unknown)
        {
            object.placement = PlacementMatch::Same;
        }
    }
    objects
}

/// Whether the two stacks use different credentials, and nothing shows that both deploy to the
/// object's account.
fn has_other_login(old: &LazyStack, new: &LazyStack, object: &MovedObject) -> bool {
    let provider = ProviderRules::for_type(&object.new_address.resource_type).scope_name();
    !object.is_certain()
        && object.placement != PlacementMatch::Same
        && !may_share_scope(new, old, provider)
}

/// Matches the objects that leave `old` with the new resources in `new`.
///
/// A new bucket is compared with every stack that loses a bucket, so pairs of stacks that turn out
/// to be unrelated are cached.
fn pair_objects(
    snapshot: &Snapshot,
    old: &LazyStack,
    new: &LazyStack,
    pasted: &[PastedBlock],
) -> Limited<Vec<MovedObject>> {
    let find = || moved_objects(old.force(), new.force(), pasted, &snapshot.registry);
    if !pasted.is_empty() {
        return find();
    }
    let Some(digest) = new.cacheable_digest() else {
        return find();
    };
    let mut found = None;
    let are_unrelated = || {
        let objects = found.insert(find());
        objects.found.is_empty() && objects.limits.is_empty()
    };
    if snapshot.query(("unrelated stack", digest), old, are_unrelated) {
        return Limited::default();
    }
    found.unwrap_or_else(find)
}

/// Whether another resource outside stack `new` also manages the object and will keep it. Importing
/// the object would then just extend a duplicate.
fn stays_in_third_stack(snapshot: &Snapshot, old: RowRef, new: StackId) -> bool {
    snapshot
        .claims
        .duplicates_of_row(old)
        .any(|(duplicate, _)| {
            duplicate
                .recorded
                .rows
                .iter()
                .any(|row| row.stack != new && *row != old && duplicate.planned.rows.contains(row))
        })
}

fn may_be_one_stack(snapshot: &Snapshot, from: StackId, to: StackId) -> bool {
    let old = &snapshot.claims.facts(from).state;
    let new = &snapshot.claims.facts(to).state;
    let claim = OtherClaim {
        has_same_address: true,
        is_recorded: true,
        is_declared: false,
    };
    new.is_same(old) || new.may_repeat(old, claim)
}

/// Whether an `allow` comment accepts that the resource creates a new object instead of importing
/// the old one.
pub(crate) fn allows_new_object(snapshot: &Snapshot, stack: StackId, address: &Address) -> bool {
    declaration_locations(snapshot, stack, address)
        .iter()
        .any(|line| {
            let mut files = snapshot.file(&line.path).into_iter();
            files.any(|it| {
                it.find_allow_comments(UNFINISHED_MOVE, line.span.start)
                    .count()
                    > 0
            })
        })
}

/// Returns the source locations that lead to a resource: the Terragrunt unit if it has a `source`,
/// each module call from the root module down, and the block itself. Locations in installed modules
/// are omitted.
pub fn declaration_locations(
    snapshot: &Snapshot,
    stack: StackId,
    address: &Address,
) -> Vec<Location> {
    let stack = snapshot.stacks.lazy(stack);
    let unit = stack.unit.iter().filter(|unit| unit.source.is_some());
    let mut locations: Vec<_> = unit.map(|unit| unit.location.clone()).collect();
    let Some(tree) = &stack.tree else {
        return locations;
    };
    let mut blocks = Vec::new();
    let mut node = Some(NodeId::ROOT);
    for (call, _) in address.module.steps() {
        let Some(caller) = node else { break };
        blocks.extend(stack.node_module(caller).calls.get(call));
        node = tree.child(caller, call);
    }
    if let Some(node) = node {
        blocks.extend(stack.node_module(node).resource(
            address.mode,
            &address.resource_type,
            &address.name,
        ));
    }
    locations.extend(
        blocks
            .iter()
            .map(|it| snapshot.written_location(it.base().header_location())),
    );
    locations.retain(|location| is_editable(&location.path));
    locations
}

/// Whether a stack's local state file exists. Returns `None` if the state is remote or its address
/// is unknown.
pub(crate) fn has_state_file(stack: &LazyStack) -> Option<bool> {
    let is_local = matches!(stack.find_state_address()?, StateAddress::File(_));
    is_local.then(|| stack.local_state().is_some())
}

/// Keeps each object only in the move that fits it best.
fn keep_best(snapshot: &Snapshot, moves: &mut [StackMove]) {
    let mut candidates = Vec::new();
    for found in &*moves {
        // Environments share resource addresses, so rank whole moves: an object most likely goes
        // where the objects around it go.
        let keeps_environment = found.keeps_environment() == Some(true);
        let move_strength = (
            found.best_evidence(),
            found.objects.len(),
            keeps_environment,
        );
        for object in &found.objects {
            let old = snapshot.address(found.old_row(object));
            let new = &object.new_address;
            // A candidate that produces no warning must not hide an equally good one that does.
            let counts = found.is_credible(object) && !allows_new_object(snapshot, found.to, new);
            candidates.push(Candidate {
                ends: [(found.from, old), (found.to, new)],
                rank: (
                    object.is_certain(),
                    move_strength,
                    object.has_import(),
                    counts,
                ),
            });
        }
    }
    let chosen = choose_candidates(&candidates);
    let mut choices = (0..candidates.len()).map(|at| chosen.get(&at));
    for found in moves {
        for (object, choice) in take(&mut found.objects).into_iter().zip(&mut choices) {
            if let Some(rival) = choice {
                found.rival = found.rival.or(*rival);
                found.objects.push(object);
            }
        }
    }
}
