//! Sorts stacks into waves, so that each apply finds what it needs.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{
    Snapshot, configured_uses, find_order_conflicts, list_retirements, stack_moves,
};
use gantrycd_base::text::{describe_stacks, quote_briefly, shell_word};
use gantrycd_checks::{SPLIT_THE_CHANGE, find_cycles};
use gantrycd_claims::{
    Ambiguity, Confidence, Conflict, StackDependency, Timing, is_given_up, links_from,
};
use gantrycd_identity::MentionKind;
use gantrycd_inputs::project::StackId;
use petgraph::algo::{has_path_connecting, tarjan_scc};
use petgraph::graphmap::DiGraphMap;

/// A stack, and one that is applied before it.
type LaterAndEarlier = (StackId, StackId);

/// The order in which some stacks can be applied.
pub struct ApplyOrder {
    /// The stacks of one wave are sorted, and can be applied at the same time.
    pub waves: Vec<Vec<StackId>>,
    /// Stacks that must wait for each other. They share a wave, although no order is safe.
    pub cycles: Vec<Vec<StackId>>,
    /// Each pair is a stack and a stack that it must wait for. The second one is in no wave.
    pub outside: Vec<LaterAndEarlier>,
    /// The unfinished moves in which one of the applies destroys an object.
    pub losses: Vec<MoveLoss>,
}

/// An apply destroys objects that another stack starts to declare.
pub struct MoveLoss {
    /// One sentence, with the advice.
    pub message: String,
    /// Whether data is lost, so that no order is safe.
    pub loses_data: bool,
}

impl ApplyOrder {
    pub fn new(snapshot: &Snapshot, stacks: &BTreeSet<StackId>) -> Self {
        Self::with_waits(snapshot, stacks, find_waits(snapshot))
    }

    /// The order of all stacks that must wait, and of those that they wait for.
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
            .partition(|dependency| is_given_up(&snapshot.claims, dependency));
        // The resources of such a reader may still use the object by its name.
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

    /// Whether the waves can be applied without a failure or a loss of moved data.
    pub fn is_safe(&self) -> bool {
        self.cycles.is_empty() && self.losses.iter().all(|loss| !loss.loses_data)
    }

    /// The number of the wave of each stack, from 1.
    pub fn wave_numbers(&self) -> BTreeMap<StackId, usize> {
        let waves = self.waves.iter().zip(1..);
        let stacks = waves.flat_map(|(wave, number)| wave.iter().map(move |it| (*it, number)));
        stacks.collect()
    }

    /// One sentence for each cycle, with the advice.
    pub fn describe_cycles(&self) -> impl Iterator<Item = String> {
        self.cycles.iter().map(|cycle| {
            let stacks = describe_stacks(cycle.iter());
            format!(
                "{stacks} must wait for each other, so no apply order is safe; {SPLIT_THE_CHANGE}"
            )
        })
    }
}

/// The stacks that have the name or the id of an object which another one may still have to create.
/// The first set has only those pairs for which the evidence is good.
fn find_needed_objects(
    snapshot: &Snapshot,
    stacks: &BTreeSet<StackId>,
) -> (BTreeSet<LaterAndEarlier>, BTreeSet<LaterAndEarlier>) {
    let mut users: Vec<_> = stacks.iter().copied().collect();
    users.retain(|stack| snapshot.claims.has_stack(*stack));
    let mut certain = BTreeSet::new();
    let mut possible = BTreeSet::new();
    // A single stack needs no order, and listing the links is slow.
    if users.len() < 2 {
        return (certain, possible);
    }
    for link in links_from(&snapshot.claims, &users, configured_uses(snapshot)) {
        let pair = (link.user.stack(), link.owner.stack());
        // A permission is valid before its object exists.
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

/// Finds the members of `stacks` that a reader depends on through stacks which are not among them.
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
            if is_given_up(&snapshot.claims, dependency) || !seen.insert(owner) {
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
        let since = revision.map_or(String::new(), |name| {
            format!(" --since {}", shell_word(name))
        });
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

/// Finds the pairs of stacks in which one apply must wait for the other, sorted and each once.
fn find_waits(snapshot: &Snapshot) -> Vec<LaterAndEarlier> {
    let conflicts = find_order_conflicts(snapshot);
    let pairs: BTreeSet<_> = conflicts.iter().flat_map(Conflict::stack_pairs).collect();
    pairs.into_iter().collect()
}

/// Adds each pair that contradicts none of the pairs so far.
fn add_preferences(graph: &mut DiGraphMap<StackId, ()>, pairs: BTreeSet<LaterAndEarlier>) {
    let mut with_all = graph.clone();
    with_all.extend(&pairs);
    let components = tarjan_scc(&with_all).into_iter().enumerate();
    let components: BTreeMap<_, _> = components
        .flat_map(|(number, stacks)| stacks.into_iter().map(move |stack| (stack, number)))
        .collect();
    // Only the few pairs on a cycle need a search.
    let (on_cycle, others): (Vec<_>, Vec<_>) =
        (pairs.into_iter()).partition(|(later, earlier)| components[later] == components[earlier]);
    graph.extend(others);
    for (later, earlier) in on_cycle {
        if !has_path_connecting(&*graph, earlier, later, None) {
            graph.add_edge(later, earlier, ());
        }
    }
}

/// Puts each stack into the first wave after all stacks that it waits for.
fn sort_into_waves(graph: &DiGraphMap<StackId, ()>) -> Vec<Vec<StackId>> {
    let mut waves = Vec::<Vec<StackId>>::new();
    let mut positions = BTreeMap::new();
    // Each component follows those to which it points.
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
