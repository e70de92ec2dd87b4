//! Lays out a small group of connected stacks in columns, for the picture of the stack graph.
//!
//! `Ranks` has already assigned each stack to a column. We use `rust-sugiyama` to position the
//! stacks within their columns so that lines are short and rarely cross. A line that spans several
//! columns gets a placeholder vertex in each intermediate one, so it passes between the stacks
//! instead of behind them.

use std::collections::BTreeMap;

use rust_sugiyama::configure::{Config, CrossingMinimization, RankingType};
use rust_sugiyama::from_vertices_and_edges;

use super::ranks::{Arc, Ranks};
use super::{BOX_HEIGHT, COLUMN_DISTANCE, LayoutPart, Point, ROW_GAP};

/// The maximum number of stacks in a column. Taller columns don't fit on a screen, and are easier
/// to read as lists.
const MAX_COLUMN_STACKS: usize = 24;

/// The maximum number of vertices, counting both stacks and placeholders for lines. Layout time is
/// quadratic: 0.1 s for 200 vertices, and over 1 s for 700.
const MAX_VERTICES: usize = 220;

/// The vertical space reserved for a line that passes through a column.
const LINE_HEIGHT: f64 = 8.0;

pub(super) fn is_small_enough(ranks: &Ranks) -> bool {
    let highest = ranks.columns.iter().map(Vec::len).max();
    let stacks: usize = ranks.columns.iter().map(Vec::len).sum();
    let passes: usize = ranks.arcs.iter().map(|arc| arc.length - 1).sum();
    highest.is_some_and(|count| count <= MAX_COLUMN_STACKS) && stacks + passes <= MAX_VERTICES
}

/// The graph passed to `rust-sugiyama`. Its vertices are the stacks, followed by a placeholder for
/// each column that a line passes through.
#[derive(Default)]
struct SugiyamaInput {
    vertices: Vec<(u32, (f64, f64))>,
    /// The column of each vertex.
    columns: Vec<usize>,
    edges: Vec<(u32, u32)>,
    /// The placeholder vertices for each dependency's line.
    line_vertices: BTreeMap<usize, std::ops::Range<usize>>,
    stacks: Vec<usize>,
}

impl SugiyamaInput {
    fn new(ranks: &Ranks) -> Self {
        let mut input = Self::default();
        let mut at = BTreeMap::new();
        for (column, stacks) in ranks.columns.iter().enumerate() {
            for stack in stacks {
                at.insert(*stack, input.add_vertex(column, BOX_HEIGHT));
                input.stacks.push(*stack);
            }
        }
        for arc in &ranks.arcs {
            input.add_line(arc, at[&arc.left], at[&arc.right]);
        }
        // `rust-sugiyama` doesn't support parallel edges.
        input.edges.sort_unstable();
        input.edges.dedup();
        input
    }

    fn add_vertex(&mut self, column: usize, height: f64) -> u32 {
        let at = self.vertices.len() as u32;
        // The width doesn't matter, because the column determines the x coordinate.
        self.vertices.push((at, (height, 1.0)));
        self.columns.push(column);
        at
    }

    fn add_line(&mut self, arc: &Arc, left: u32, right: u32) {
        let first = self.vertices.len();
        let column = self.columns[left as usize];
        let mut from = left;
        for step in 1..arc.length {
            let to = self.add_vertex(column + step, LINE_HEIGHT);
            self.edges.push((from, to));
            from = to;
        }
        self.edges.push((from, right));
        if let Some(dependency) = arc.dependency {
            self.line_vertices
                .insert(dependency, first..self.vertices.len());
        }
    }
}

pub fn lay_out(ranks: &Ranks, box_width: f64) -> LayoutPart {
    let input = SugiyamaInput::new(ranks);
    let config = Config {
        minimum_length: 1,
        vertex_spacing: ROW_GAP,
        dummy_vertices: false,
        dummy_size: 1.0,
        // Every edge leads to the next column, so this ranking reproduces our own columns.
        ranking_type: RankingType::MinimizeEdgeLength,
        c_minimization: CrossingMinimization::Barycenter,
        transpose: true,
    };
    let mut middles = vec![0.0; input.vertices.len()];
    for (vertices, _, _) in from_vertices_and_edges(&input.vertices, &input.edges, &config) {
        for (vertex, (across, _)) in vertices {
            middles[vertex] = across;
        }
    }
    let mut top = f64::INFINITY;
    let mut bottom = f64::NEG_INFINITY;
    for (middle, (_, (height, _))) in middles.iter().zip(&input.vertices) {
        top = top.min(middle - height / 2.0);
        bottom = bottom.max(middle + height / 2.0);
    }
    let position = |vertex: usize| Point {
        x: input.columns[vertex] as f64 * (box_width + COLUMN_DISTANCE),
        y: middles[vertex] - top,
    };
    let corner = |vertex| position(vertex).moved(0.0, -BOX_HEIGHT / 2.0);
    let stacks = input.stacks.iter().copied().zip((0..).map(corner));
    let passes = input
        .line_vertices
        .iter()
        .map(|(line, vertices)| (*line, vertices.clone().map(position).collect()));
    LayoutPart {
        stacks: stacks.collect(),
        passed_columns: passes.collect(),
        size: Point {
            x: ranks.columns.len() as f64 * (box_width + COLUMN_DISTANCE) - COLUMN_DISTANCE,
            y: bottom - top,
        },
    }
}
