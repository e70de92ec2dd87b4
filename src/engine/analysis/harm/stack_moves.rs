//! Finds the objects that move from one stack to another.
//!
//! ```hcl
//! # This block is cut from app, and pasted into db.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! Without a `removed` block, `app` destroys the table. Without an `import` block, `db` tries to
//! create it again.
//!
//! A [sign](MoveFingerprint) is a hash that the old and the new resource share, such as that of their id
//! or address. Common signs choose the pairs of stacks, and the planner pairs their resources. If
//! an object fits several stacks, the best evidence wins.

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
use crate::model::TruncatedSearches;
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;
use matching::{Candidate, StacksByNameWord, choose_candidates};

pub use stack_move::StackMove;

/// The code of the finding, which a comment in the new stack can allow.
pub const UNFINISHED_MOVE: &str = "unfinished-move";

/// Finds all moves, sorted by the old and then by the new stack.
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
    for StackMove {
        to,
        objects,
        accepted,
        ..
    } in &mut moves
    {
        accepted.extend(objects.extract_if(.., |object| {
            object.arrival != DestinationAction::Imported
                && allows_new_object(snapshot, *to, &object.new_address)
        }));
    }
    moves
}

/// Whether an object may leave a stack without a known destination. A limit hides nothing if
/// another sign has shown where each object of the stack goes.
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

/// The moves between some pairs of stacks, with the objects that fit another pair better.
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

/// Finds the signs that leave one stack and arrive in another, by the old and the new stack.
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
            // A stack that loses and gains a sign replaces its own resource, as after an edit of a
            // shared module.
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
                let neighbours = StacksByNameWord::new(sources, |from| from);
                for to in targets {
                    for from in neighbours.find(to) {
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
        // A deleted stack without a state is no longer in the workspace.
        if snapshot.stacks.get_lazy(from).is_some() {
            common.entry((from, to)).or_default();
        }
    }
    common
}

/// Whether [`compare_stacks`] could take a sign as new in a stack. Without a state, all its blocks
/// look new.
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

/// Finds the objects that go from one stack to another. Returns `None` if the evidence is too weak
/// for a move.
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
    // A whole stack that moves needs its state, and no imports.
    if may_be_one_stack(snapshot, from, to) && !is_one_of_several_sources(snapshot, old, new)
        || !is_absorbed && (old.has_only_state() || find_abandoned_copy(snapshot, old).is_some())
    {
        return None;
    }
    let revision = snapshot.revision.as_deref();
    let pasted = revision.and_then(|it| it.pasted.get(&(from, to)));
    let pasted = pasted.map_or(&[][..], Vec::as_slice);
    // Without a state, each resource looks new. A stack that was split off consists mostly of the
    // blocks that leave the old one, but an example or another environment does not.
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
    // A directory without a provider may be a module. The old stack loses a pasted block anyway.
    if !new.completeness.is_root_module() && !is_added {
        return None;
    }
    let is_new = snapshot.knows_all_rows(to) || is_added || is_unapplied && is_split_off;
    let has_id = fingerprints
        .iter()
        .any(|it| matches!(it, MoveFingerprint::Id(_) | MoveFingerprint::ImportId(_)));
    let needed = if is_absorbed && !is_pasted {
        // The copy of a state can outlive its objects by months.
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
    // Another login is too weak to outweigh a pasted block, or to hide a loss.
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

/// Whether a stack is deleted, and the other one has a state of its own.
fn is_absorbed_by(snapshot: &Snapshot, old: &LazyStack, new: &LazyStack) -> bool {
    let revision = snapshot.revision.as_ref();
    let is_older_stack = revision.is_some_and(|it| it.edited.contains_key(&new.id));
    old.has_only_state()
        && is_deleted(snapshot, old)
        && (new.local_state().is_some()
            || is_older_stack
            || is_one_of_several_sources(snapshot, old, new))
}

/// Whether the configuration of a stack was deleted. Without a revision, a state beside no
/// configuration may belong to another tool or checkout.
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
    // The further steps would plan both stacks.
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
        // The proven object shows that both stacks use one account.
        for object in objects
            .iter_mut()
            .filter(|it| it.placement == PlacementMatch::Unknown)
        {
            object.placement = PlacementMatch::Same;
        }
    }
    objects
}

/// Whether nothing shows that both stacks have the account of an object, and their logins differ.
fn has_other_login(old: &LazyStack, new: &LazyStack, object: &MovedObject) -> bool {
    let provider = ProviderRules::for_type(&object.new_address.resource_type).scope_name();
    !object.is_certain()
        && object.placement != PlacementMatch::Same
        && !may_share_scope(new, old, provider)
}

/// Pairs the objects that leave `old` with the new resources of `new`. One new bucket is compared
/// with each stack that loses a bucket. So the cache remembers the pairs without a common object.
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

/// Whether a further resource outside of `new` has the object, and keeps it. An import would then
/// only add to a duplicate.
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

/// Whether a comment accepts that a resource gets a new object in place of the old one.
pub(crate) fn allows_new_object(snapshot: &Snapshot, stack: StackId, address: &Address) -> bool {
    let locations = declaration_locations(snapshot, stack, address);
    locations.iter().any(|Location { path, span }| {
        snapshot
            .file(path)
            .is_some_and(|file| file.allows(UNFINISHED_MOVE, span.start))
    })
}

/// The written text that declares an address: the source of a unit, the calls from the root module
/// down, and the block. It leaves out installed modules.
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

/// Whether the local state file of a stack exists. Returns `None` for a remote state or an unknown
/// address.
pub(crate) fn has_state_file(stack: &LazyStack) -> Option<bool> {
    let is_local = matches!(stack.find_state_address()?, StateAddress::File(_));
    is_local.then(|| stack.local_state().is_some())
}

/// Leaves each object in the one move that fits it best.
fn keep_best(snapshot: &Snapshot, moves: &mut [StackMove]) {
    let mut candidates = Vec::new();
    for found in &*moves {
        // Two environments have the same addresses. An object goes where its neighbours go.
        let keeps_environment = found.keeps_environment() == Some(true);
        let move_strength = (
            found.best_evidence(),
            found.objects.len(),
            keeps_environment,
        );
        for object in &found.objects {
            let old = snapshot.address(found.old_row(object));
            let new = &object.new_address;
            // A resource that gives no warning must not hide an equal one that does.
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
