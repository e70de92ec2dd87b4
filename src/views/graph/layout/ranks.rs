//! Assigns stacks to columns: each stack is right of the stacks that it reads from, except in
//! cycles.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use petgraph::algo::{greedy_feedback_arc_set, has_path_connecting, toposort};
use petgraph::graphmap::DiGraphMap;
use petgraph::stable_graph::StableDiGraph;
use petgraph::unionfind::UnionFind;
use petgraph::visit::EdgeRef as _;

use crate::graph::Graph;

/// The columns of connected stacks.
pub struct Ranks {
    /// The sorted stacks of each column, from left to right.
    pub columns: Vec<Vec<usize>>,
    pub arcs: Vec<Arc>,
}

/// A line between two columns.
#[derive(Clone, Copy, Debug)]
pub struct Arc {
    pub left: usize,
    pub right: usize,
    /// The distance of the columns.
    pub length: usize,
    /// An index in [`Graph::dependencies`]. `None` for a line between duplicates.
    pub dependency: Option<usize>,
}

impl Ranks {
    pub(super) fn new(graph: &Graph, stacks: &[usize]) -> Self {
        let is_use = |arrow: &Arrow| {
            arrow
                .2
                .is_some_and(|at| graph.dependencies[at].reads.is_empty())
        };
        let (uses, others) = arrows(graph, stacks).into_iter().partition(is_use);
        let (mut arrows, mut dag) = remove_cycles(others);
        arrows.extend(follow_order(uses, &mut dag));
        let mut rank = assign_ranks(&dag, stacks);
        // removes empty columns
        let used: BTreeSet<usize> = rank.values().copied().collect();
        let numbers: BTreeMap<usize, usize> = used.into_iter().zip(0..).collect();
        rank.values_mut().for_each(|rank| *rank = numbers[rank]);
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

/// From a stack to another, with the dependency.
type Arrow = (usize, usize, Option<usize>);

/// Dependencies from owner to reader, and those lines between duplicates without which the stacks
/// would not be connected.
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

/// Reverses arrows until there is no cycle. Also returns the arrows as a graph.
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

/// Adds arrows to a graph without cycles. Reverses those that contradict its order.
fn follow_order(mut arrows: Vec<Arrow>, dag: &mut DiGraphMap<usize, ()>) -> Vec<Arrow> {
    for (from, to, _) in &mut arrows {
        let [start, end] = [*from, *to].map(|stack| dag.add_node(stack));
        if has_path_connecting(&*dag, end, start, None) {
            std::mem::swap(from, to);
        }
        dag.add_edge(*from, *to, ());
    }
    arrows
}

/// The column of each stack: right of its owners. Stacks with more readers than owners are next to
/// their first reader, which shortens lines.
fn assign_ranks(dag: &DiGraphMap<usize, ()>, stacks: &[usize]) -> BTreeMap<usize, usize> {
    let order = toposort(dag, None).unwrap_or_default();
    let mut rank: BTreeMap<usize, usize> = stacks.iter().map(|stack| (*stack, 0)).collect();
    for stack in &order {
        let owners = dag.neighbors_directed(*stack, petgraph::Incoming);
        let leftmost = owners.map(|owner| rank[&owner] + 1).max();
        rank.insert(*stack, leftmost.unwrap_or_default());
    }
    for stack in order.iter().rev() {
        let owners = dag.neighbors_directed(*stack, petgraph::Incoming).count();
        let readers = dag.neighbors_directed(*stack, petgraph::Outgoing);
        let readers: Vec<_> = readers.map(|reader| rank[&reader]).collect();
        if let Some(first) = readers.iter().min()
            && readers.len() > owners
        {
            rank.insert(*stack, first - 1);
        }
    }
    rank
}
