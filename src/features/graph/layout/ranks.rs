//! Assigns connected stacks to columns (*ranks*) for the picture of the stack graph, so that each
//! consumer is to the right of the upstream stacks it depends on.
//!
//! A cycle makes that impossible, so we first reverse enough edges to break all cycles.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use petgraph::algo::{greedy_feedback_arc_set, toposort};
use petgraph::graphmap::DiGraphMap;
use petgraph::stable_graph::StableDiGraph;
use petgraph::unionfind::UnionFind;
use petgraph::visit::EdgeRef as _;

use crate::Graph;

/// The column assignment for one group of connected stacks.
pub struct Ranks {
    /// The columns from left to right, each with its sorted stack indices.
    pub columns: Vec<Vec<usize>>,
    pub arcs: Vec<Arc>,
}

/// A line between two stacks in different columns.
#[derive(Clone, Copy, Debug)]
pub struct Arc {
    pub left: usize,
    pub right: usize,
    /// The distance between the two stacks, in columns.
    pub length: usize,
    /// An index into [`Graph::dependencies`], or `None` for a line between conflicting stacks.
    pub dependency: Option<usize>,
}

impl Ranks {
    pub(super) fn new(graph: &Graph, stacks: &[usize]) -> Self {
        let (arrows, dag) = remove_cycles(arrows(graph, stacks));
        let rank = assign_ranks(&dag, stacks);
        let mut columns: Vec<Vec<usize>> = Vec::new();
        for stack in stacks {
            let at = rank[stack];
            columns.resize(columns.len().max(at + 1), Vec::new());
            columns[at].push(*stack);
        }
        let arc = |(left, right, dependency): (usize, usize, Option<usize>)| Arc {
            left,
            right,
            length: rank[&right] - rank[&left],
            dependency,
        };
        Self {
            columns,
            arcs: arrows.into_iter().map(arc).collect(),
        }
    }
}

/// A directed edge: the source stack, the target stack and the dependency's index, if it has one.
type Arrow = (usize, usize, Option<usize>);

/// Returns an edge from the upstream stack to the consumer for each dependency. Lines between
/// conflicting stacks are only included where they are needed to keep `stacks` connected.
fn arrows(graph: &Graph, stacks: &[usize]) -> Vec<Arrow> {
    let stacks: HashSet<usize> = stacks.iter().copied().collect();
    let dependencies = graph.dependencies.iter().enumerate();
    let mut arrows: Vec<Arrow> = dependencies
        .filter(|(_, dependency)| stacks.contains(&dependency.reader))
        .map(|(at, dependency)| (dependency.owner, dependency.reader, Some(at)))
        .collect();
    let mut joined = UnionFind::new(graph.stacks.len());
    for (owner, reader, _) in &arrows {
        joined.union(*owner, *reader);
    }
    for [a, b] in graph.duplicate_lines.iter().map(|line| line.stacks) {
        if stacks.contains(&a) && joined.union(a, b) {
            arrows.push((a, b, None));
        }
    }
    arrows
}

/// Reverses edges until no cycle remains. Returns the edges both as a list and as a graph.
fn remove_cycles(mut arrows: Vec<Arrow>) -> (Vec<Arrow>, DiGraphMap<usize, ()>) {
    let mut at = BTreeMap::new();
    let mut graph = StableDiGraph::<usize, ()>::new();
    for (from, to, _) in &arrows {
        let [from, to] = [*from, *to].map(|stack| {
            let node = at.entry(stack).or_insert_with(|| graph.add_node(stack));
            *node
        });
        graph.update_edge(from, to, ());
    }
    let reversed: BTreeSet<_> = greedy_feedback_arc_set(&graph)
        .map(|edge| (graph[edge.source()], graph[edge.target()]))
        .collect();
    for (from, to, _) in &mut arrows {
        if reversed.contains(&(*from, *to)) {
            std::mem::swap(from, to);
        }
    }
    let dag = arrows.iter().map(|(from, to, _)| (*from, *to)).collect();
    (arrows, dag)
}

/// Assigns each stack a column to the right of all its upstream stacks.
fn assign_ranks(dag: &DiGraphMap<usize, ()>, stacks: &[usize]) -> BTreeMap<usize, usize> {
    let order = toposort(dag, None).unwrap_or_default();
    let mut rank: BTreeMap<usize, usize> = stacks.iter().map(|stack| (*stack, 0)).collect();
    for stack in &order {
        let owners = dag.neighbors_directed(*stack, petgraph::Incoming);
        let leftmost = owners.map(|owner| rank[&owner] + 1).max();
        rank.insert(*stack, leftmost.unwrap_or_default());
    }
    rank
}
