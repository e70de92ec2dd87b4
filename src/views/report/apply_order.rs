//! Works out the order in which to apply several stacks, as waves that can each run in parallel.
//!
//! The graph starts with the hard constraints ("waits"): for example, a stack that reads a new
//! output must wait for the stack that adds it. Weaker preferences, such as applying an upstream
//! stack before its consumers, are then added in order of priority, skipping any that would create
//! a cycle.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{
    Snapshot, configured_uses, find_order_conflicts, list_retirements, stack_moves,
};
use gantrycd_base::text::{describe_stacks, quote_briefly, shell_word};
use gantrycd_checks::{SPLIT_THE_CHANGE, find_cycles};
use gantrycd_claims::{
    Ambiguity, Confidence, Conflict, StackDependency, Timing, is_dropped_by_both_sides, links_from,
};
use gantrycd_identity::MentionKind;
use gantrycd_inputs::project::StackId;
use petgraph::algo::{has_path_connecting, tarjan_scc};
use petgraph::graphmap::DiGraphMap;

/// A stack, followed by a stack to apply before it.
type LaterAndEarlier = (StackId, StackId);

/// The order in which to apply a set of stacks, and any problems that make it unsafe.
pub struct ApplyOrder {
    /// The groups of stacks to apply, in order. The stacks within a wave are sorted and can be
    /// applied in parallel.
    pub waves: Vec<Vec<StackId>>,
    /// Groups of stacks that must wait for each other. Each group shares a wave, although no order
    /// is safe.
    pub cycles: Vec<Vec<StackId>>,
    /// The constraints in which a stack must wait for one that is outside the set, and therefore in
    /// no wave.
    pub outside: Vec<LaterAndEarlier>,
    /// The unfinished moves between stacks in which one of the applies would destroy an object.
    pub losses: Vec<MoveLoss>,
}

/// An unfinished move, in which one stack's apply destroys objects that another stack has started
/// to declare.
pub struct MoveLoss {
    /// A sentence that describes the problem and how to fix it.
    pub message: String,
    /// Whether a destroyed object is irreplaceable, which makes every apply order unsafe.
    pub loses_data: bool,
}

impl ApplyOrder {
    pub fn new(snapshot: &Snapshot, stacks: &BTreeSet<StackId>) -> Self {
        Self::with_waits(snapshot, stacks, find_waits(snapshot))
    }

    /// Orders all stacks that must wait for another, along with the stacks they wait for.
    pub fn for_waiting_stacks(snapshot: &Snapshot) -> Self {
        let waits = find_waits(snapshot);
        let stacks = waits.iter().flat_map(|(later, earlier)| [*later, *earlier]);
        Self::with_waits(snapshot, &stacks.collect(), waits)
    }

    fn with_waits(
        snapshot: &Snapshot,
        stacks: &BTreeSet<StackId>,
        waits: Vec<LaterAndEarlier>,
    ) -> Self {
        let own = waits.iter().filter(|(later, _)| stacks.contains(later));
        let (inside, outside): (Vec<_>, Vec<_>) = own.partition(|it| stacks.contains(&it.1));
        let mut graph = DiGraphMap::from_edges(&inside);
        for stack in stacks {
            graph.add_node(*stack);
        }
        let dependencies = stacks.iter().flat_map(|it| snapshot.dependencies_of(*it));
        let (given_up, lasting): (Vec<&StackDependency>, Vec<_>) = dependencies
            .filter(|dependency| stacks.contains(&dependency.owner.stack))
            .partition(|dependency| is_dropped_by_both_sides(&snapshot.claims, dependency));
        // When both sides drop a dependency, prefer applying the consumer first. Until then, its
        // resources may still use the object by name.
        let readers_first = given_up.iter().map(|it| (it.owner.stack, it.reader.stack));
        add_preferences(&mut graph, readers_first.collect());
        let (new, possibly_new) = find_needed_objects(snapshot, stacks);
        add_preferences(&mut graph, new);
        let retired = list_retirements(snapshot)
            .filter(|(owner, user)| stacks.contains(owner) && stacks.contains(user));
        add_preferences(&mut graph, retired.collect());
        let owners_first = lasting.iter().map(|it| (it.reader.stack, it.owner.stack));
        add_preferences(&mut graph, owners_first.collect());
        let indirect = stacks.iter().flat_map(|&reader| {
            find_indirect_owners(snapshot, stacks, reader)
                .into_iter()
                .map(move |owner| (reader, owner))
        });
        add_preferences(&mut graph, indirect.collect());
        add_preferences(&mut graph, possibly_new);
        let mut cycles = find_cycles(&waits);
        cycles.retain(|cycle| cycle.iter().any(|stack| stacks.contains(stack)));
        Self {
            waves: sort_into_waves(&graph),
            cycles,
            outside,
            losses: find_losses(snapshot, stacks),
        }
    }

    /// Whether the order is free of cycles and of unfinished moves that would lose data.
    pub fn is_safe(&self) -> bool {
        self.cycles.is_empty() && self.losses.iter().all(|loss| !loss.loses_data)
    }

    /// Maps each stack to the number of its wave, starting at 1.
    pub fn wave_numbers(&self) -> BTreeMap<StackId, usize> {
        let waves = self.waves.iter().zip(1..);
        let stacks = waves.flat_map(|(wave, number)| wave.iter().map(move |it| (*it, number)));
        stacks.collect()
    }

    /// Describes each cycle in one sentence, including how to resolve it.
    pub fn describe_cycles(&self) -> impl Iterator<Item = String> {
        self.cycles.iter().map(|cycle| {
            let stacks = describe_stacks(cycle.iter());
            format!(
                "{stacks} must wait for each other, so no apply order is safe; {SPLIT_THE_CHANGE}"
            )
        })
    }
}

/// Finds the pairs in which one stack uses the name or ID of an object that the other may still
/// have to create.
///
/// The first set holds the new uses with strong evidence, and the second holds the rest.
fn find_needed_objects(
    snapshot: &Snapshot,
    stacks: &BTreeSet<StackId>,
) -> (BTreeSet<LaterAndEarlier>, BTreeSet<LaterAndEarlier>) {
    let mut users: Vec<_> = stacks.iter().copied().collect();
    users.retain(|stack| snapshot.claims.has_stack(*stack));
    let mut certain = BTreeSet::new();
    let mut possible = BTreeSet::new();
    // A single stack needs no ordering, so skip the slow search for links.
    if users.len() < 2 {
        return (certain, possible);
    }
    for link in links_from(&snapshot.claims, &users, configured_uses(snapshot)) {
        let pair = (link.user.stack(), link.owner.stack());
        // A permission can refer to an object that doesn't exist yet, so it imposes no order.
        if !link.is_declared
            || !link.timing.is_planned()
            || link.kind == MentionKind::Permission
            || !stacks.contains(&pair.1)
        {
            continue;
        }
        match link.confidence {
            Confidence::Possible(Ambiguity::OnlyText) => {}
            Confidence::Proven | Confidence::Named if link.timing == Timing::AfterApply => {
                _ = certain.insert(pair)
            }
            _ => _ = possible.insert(pair),
        }
    }
    (certain, possible)
}

/// Finds the members of `stacks` that `reader` depends on indirectly, through stacks outside that
/// set.
fn find_indirect_owners(
    snapshot: &Snapshot,
    stacks: &BTreeSet<StackId>,
    reader: StackId,
) -> Vec<StackId> {
    let mut owners = Vec::new();
    let mut pending = vec![reader];
    let mut seen = BTreeSet::from([reader]);
    while let Some(stack) = pending.pop() {
        for dependency in snapshot.dependencies_of(stack) {
            let owner = dependency.owner.stack;
            if is_dropped_by_both_sides(&snapshot.claims, dependency) || !seen.insert(owner) {
                continue;
            }
            if !stacks.contains(&owner) {
                pending.push(owner);
            } else if stack != reader {
                owners.push(owner);
            }
        }
    }
    owners
}

fn find_losses(snapshot: &Snapshot, stacks: &BTreeSet<StackId>) -> Vec<MoveLoss> {
    let own = stack_moves(snapshot)
        .iter()
        .filter(|it| stacks.contains(&it.from) || stacks.contains(&it.to));
    let losses = own.filter_map(|found| {
        let mut lost: Vec<_> = found.lost_objects().collect();
        lost.sort_by_key(|object| !object.is_irreplaceable());
        let loses_data = lost.first()?.is_irreplaceable();
        let addresses = quote_briefly(lost.len(), lost.iter().map(|it| &it.new_address));
        let revision = snapshot.base_of(found.from);
        let since = revision.map_or_default(|name| format!(" --since {}", shell_word(name)));
        let message = format!(
            "the move from {} to {} is unfinished, so applying them in either order destroys \
             {addresses}; run `gantrycd-ls finish-move{since}`",
            found.from, found.to
        );
        Some(MoveLoss {
            message,
            loses_data,
        })
    });
    losses.collect()
}

/// Finds the pairs in which one stack's apply must wait for another's, sorted and deduplicated.
fn find_waits(snapshot: &Snapshot) -> Vec<LaterAndEarlier> {
    let conflicts = find_order_conflicts(snapshot);
    let pairs: BTreeSet<_> = conflicts.iter().flat_map(Conflict::stack_pairs).collect();
    pairs.into_iter().collect()
}

/// Adds each pair to the graph as an edge, unless doing so would close a cycle.
fn add_preferences(graph: &mut DiGraphMap<StackId, ()>, pairs: BTreeSet<LaterAndEarlier>) {
    let mut with_all = graph.clone();
    with_all.extend(&pairs);
    let components = tarjan_scc(&with_all).into_iter().enumerate();
    let components: BTreeMap<_, _> = components
        .flat_map(|(number, stacks)| stacks.into_iter().map(move |stack| (stack, number)))
        .collect();
    // Only the few pairs that lie on a potential cycle need a path search.
    let (on_cycle, others): (Vec<_>, Vec<_>) =
        (pairs.into_iter()).partition(|(later, earlier)| components[later] == components[earlier]);
    graph.extend(others);
    for (later, earlier) in on_cycle {
        if !has_path_connecting(&*graph, earlier, later, None) {
            graph.add_edge(later, earlier, ());
        }
    }
}

/// Assigns each stack to the earliest wave that comes after all the stacks it waits for. Stacks in
/// a cycle share a wave.
fn sort_into_waves(graph: &DiGraphMap<StackId, ()>) -> Vec<Vec<StackId>> {
    let mut waves = Vec::<Vec<StackId>>::new();
    let mut positions = BTreeMap::new();
    // Components come in reverse topological order, so the stacks that one waits for already have a
    // wave.
    for component in tarjan_scc(graph) {
        let earlier = component.iter().flat_map(|stack| graph.neighbors(*stack));
        let last = earlier.filter_map(|stack| positions.get(&stack)).max();
        let position = last.map_or(0, |last| last + 1);
        positions.extend(component.iter().map(|stack| (*stack, position)));
        waves.resize_with(waves.len().max(position + 1), Vec::new);
        waves[position].extend(component);
    }
    waves.iter_mut().for_each(|wave| wave.sort_unstable());
    waves
}
