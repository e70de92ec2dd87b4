//! Computes where to draw the stacks and lines of the stack graph. All lengths are in pixels.
//!
//! In a small graph, each group of connected stacks is arranged in columns, with upstream stacks
//! (*owners*) to the left of their consumers (*readers*). Stacks without any connections go in a
//! grid underneath. A graph that is too large for this is laid out as [`lists`] instead.

pub mod layered;
mod lists;
pub(crate) mod ranks;

use std::collections::BTreeMap;

use gantrycd_base::text::count_noun;
use petgraph::unionfind::UnionFind;

use super::Graph;
use ranks::Ranks;

/// The maximum number of stacks for the layered layout. Any more wouldn't fit on a screen at a
/// readable size.
const MAX_LAYERED_STACKS: usize = 40;

/// The height of a stack's box.
pub const BOX_HEIGHT: f64 = 40.0;

/// The minimum and maximum width of a box.
const BOX_WIDTHS: (f64, f64) = (96.0, 310.0);

/// The width of one character. Names use a monospace font, so that we can compute how much room
/// they need.
pub(super) const LETTER_WIDTH: f64 = 7.2;

/// The total horizontal padding around the name in a box.
const PADDING: f64 = 22.0;

/// The vertical gap between two stacks.
const ROW_GAP: f64 = 14.0;

/// The horizontal gap between columns that have no lines between them.
const COLUMN_GAP: f64 = 18.0;

/// The horizontal gap between columns in the layered layout, which leaves room for lines to cross.
const COLUMN_DISTANCE: f64 = 84.0;

/// The margin around the picture and between unconnected parts of the graph.
const MARGIN: f64 = 32.0;

/// The height of the title above the grid of unconnected stacks.
const TITLE_HEIGHT: f64 = 26.0;

/// The preferred ratio of the picture's width to its height.
const ASPECT: f64 = 1.8;

/// A position relative to the top-left corner.
#[derive(Clone, Copy, PartialEq, Default, Debug)]
pub struct Point {
    pub x: f64,
    pub y: f64,
}

impl Point {
    fn moved(self, right: f64, down: f64) -> Self {
        let x = self.x + right;
        let y = self.y + down;
        Self { x, y }
    }
}

#[derive(Default, Debug)]
pub struct Layout {
    pub size: Point,
    /// The width of every stack's box.
    pub box_width: f64,
    pub box_height: f64,
    /// The text in each stack's box.
    pub captions: Vec<StackCaption>,
    /// The top-left corner of each stack's box.
    pub stacks: Vec<Point>,
    /// The route of each dependency, from the consumer to the upstream stack.
    pub dependencies: Vec<Route>,
    /// The route of each line between conflicting stacks, in the order of `Graph::duplicate_lines`.
    pub lines: Vec<Route>,
    /// The top-left corner and text of the title above the grid.
    pub title: Option<(Point, String)>,
    /// The top-left corner and text of each list's label.
    pub labels: Vec<(Point, String)>,
}

#[derive(Clone, Copy, Default, Debug)]
pub struct StackCaption {
    /// The stack's directory or repository, shown in a smaller font above the name. May be empty.
    pub(crate) above: &'static str,
    pub name: &'static str,
}

impl StackCaption {
    fn new(graph: &Graph, stack: usize) -> Self {
        let whole = graph.name(stack);
        let (above, name) = match (whole.rsplit_once(" in "), whole.rsplit_once('/')) {
            (Some((name, repository)), _) if graph.is_elsewhere(stack) => (repository, name),
            (_, Some((directory, name))) if !name.is_empty() => (directory, name),
            _ => ("", whole),
        };
        Self { above, name }
    }

    /// Returns the caption's width, measured in characters of the name's font.
    fn letters(&self) -> usize {
        let above = self.above.chars().count();
        let name = self.name.chars().count();
        name.max(above * 5 / 6)
    }
}

/// The points that a line passes through.
pub(super) type Route = Vec<Point>;

/// The layout of one group of connected stacks.
#[derive(Default)]
pub struct LayoutPart {
    /// Each stack's index and top-left corner.
    pub stacks: Vec<(usize, Point)>,
    /// For each dependency, the points where its line enters the intermediate columns, from left to
    /// right.
    passed_columns: BTreeMap<usize, Vec<Point>>,
    pub size: Point,
}

impl Layout {
    pub fn new(graph: &Graph) -> Self {
        let (connected, unconnected) = connected_parts(graph);
        let parts: Vec<_> = connected
            .iter()
            .map(|stacks| Ranks::new(graph, stacks))
            .collect();
        if graph.stacks.len() <= MAX_LAYERED_STACKS && parts.iter().all(layered::is_small_enough) {
            return Self::in_layers(graph, &parts, &unconnected);
        }
        let mut layout = lists::lay_out(graph);
        layout.route_lines(graph, &BTreeMap::new());
        layout
    }

    fn in_layers(graph: &Graph, parts: &[Ranks], unconnected: &[usize]) -> Self {
        let captions: Vec<_> = (0..graph.stacks.len())
            .map(|it| StackCaption::new(graph, it))
            .collect();
        let box_width = box_width(captions.iter().map(StackCaption::letters));
        let parts = parts.iter().map(|ranks| layered::lay_out(ranks, box_width));
        let mut layout = Self {
            box_width,
            box_height: BOX_HEIGHT,
            captions,
            stacks: vec![Point::default(); graph.stacks.len()],
            ..Self::default()
        };
        let passed_columns = layout.place_parts(parts.collect());
        layout.place_unconnected(unconnected);
        layout.size.x += MARGIN;
        layout.size.y += MARGIN;
        layout.route_lines(graph, &passed_columns);
        layout
    }

    /// Packs the connected groups into rows, tallest first. Returns their `passed_columns`,
    /// translated to the final positions.
    fn place_parts(&mut self, mut parts: Vec<LayoutPart>) -> BTreeMap<usize, Vec<Point>> {
        let area = |part: &LayoutPart| (part.size.x + MARGIN) * (part.size.y + MARGIN);
        let total_area: f64 = parts.iter().map(area).sum();
        let widest = parts.iter().map(|part| part.size.x).fold(0.0, f64::max);
        let row_width = widest.max((total_area * ASPECT).sqrt());
        parts.sort_by(|a, b| b.size.y.total_cmp(&a.size.y));
        let mut passed_columns = BTreeMap::new();
        let mut left = MARGIN;
        let mut top = MARGIN;
        self.size.y = MARGIN;
        for part in parts {
            if left > MARGIN && left + part.size.x > MARGIN + row_width {
                (left, top) = (MARGIN, self.size.y + MARGIN);
            }
            let translate = |point: Point| point.moved(left, top);
            for (stack, corner) in part.stacks {
                self.stacks[stack] = translate(corner);
            }
            for (dependency, points) in part.passed_columns {
                passed_columns.insert(dependency, points.into_iter().map(translate).collect());
            }
            self.size.x = self.size.x.max(left + part.size.x);
            self.size.y = self.size.y.max(top + part.size.y);
            left += part.size.x + MARGIN * 2.0;
        }
        passed_columns
    }

    /// Places the stacks without connections in a grid, row by row.
    fn place_unconnected(&mut self, stacks: &[usize]) {
        if stacks.is_empty() {
            return;
        }
        let across = self.box_width + COLUMN_GAP;
        let down = BOX_HEIGHT + ROW_GAP;
        let square = (stacks.len() as f64 * down / across * ASPECT).sqrt().ceil();
        let available = ((self.size.x - MARGIN + COLUMN_GAP) / across).floor();
        let columns = available.max(square).max(1.0) as usize;
        let title = Point {
            x: MARGIN,
            y: self.size.y + MARGIN,
        };
        for (at, stack) in stacks.iter().enumerate() {
            let corner = Point {
                x: MARGIN + (at % columns) as f64 * across,
                y: title.y + TITLE_HEIGHT + (at / columns) as f64 * down,
            };
            self.stacks[*stack] = corner;
            self.size.x = self.size.x.max(corner.x + self.box_width);
            self.size.y = corner.y + BOX_HEIGHT;
        }
        let count = count_noun(stacks.len(), "stack");
        self.title = Some((title, format!("{count} with no connections")));
    }

    fn route_lines(&mut self, graph: &Graph, passed_columns: &BTreeMap<usize, Vec<Point>>) {
        for (at, dependency) in graph.dependencies.iter().enumerate() {
            let passed = passed_columns.get(&at).map_or_default(Vec::as_slice);
            let route = self.route_between(dependency.reader, dependency.owner, passed);
            self.dependencies.push(route);
        }
        for line in &graph.duplicate_lines {
            let mut route = self.route_between(line.stacks[0], line.stacks[1], &[]);
            // Shift the line up so that it doesn't coincide with the stacks' dependency lines.
            route
                .iter_mut()
                .for_each(|point| point.y -= self.box_height / 4.0);
            self.lines.push(route);
        }
    }

    /// Routes a line from one stack to another. `passed` contains the points where it enters each
    /// intermediate column from the left.
    fn route_between(&self, from: usize, to: usize, passed: &[Point]) -> Route {
        if self.stacks[from].x > self.stacks[to].x {
            let mut route = self.route_between(to, from, passed);
            route.reverse();
            return route;
        }
        let from = self.stacks[from].moved(0.0, self.box_height / 2.0);
        let to = self.stacks[to].moved(0.0, self.box_height / 2.0);
        let right = |point: Point| point.moved(self.box_width, 0.0);
        let mut route = vec![right(from)];
        route.extend(passed.iter().flat_map(|left| [*left, right(*left)]));
        // If both stacks are in the same column, the line is an arc on their right side.
        route.push(if from.x == to.x { right(to) } else { to });
        route
    }
}

/// Returns the box width that fits the longest caption, within [`BOX_WIDTHS`].
fn box_width(letters: impl Iterator<Item = usize>) -> f64 {
    let letters = letters.max().unwrap_or_default() as f64;
    (letters * LETTER_WIDTH + PADDING).clamp(BOX_WIDTHS.0, BOX_WIDTHS.1)
}

/// Splits the graph into its groups of connected stacks, and the stacks without any connections.
fn connected_parts(graph: &Graph) -> (Vec<Vec<usize>>, Vec<usize>) {
    let mut joined = UnionFind::new(graph.stacks.len());
    for dependency in &graph.dependencies {
        joined.union(dependency.reader, dependency.owner);
    }
    for line in &graph.duplicate_lines {
        joined.union(line.stacks[0], line.stacks[1]);
    }
    let mut parts: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for stack in 0..graph.stacks.len() {
        parts.entry(joined.find(stack)).or_default().push(stack);
    }
    let (unconnected, mut connected): (Vec<_>, Vec<_>) =
        parts.into_values().partition(|part| part.len() == 1);
    connected.sort_unstable();
    let mut unconnected = unconnected.concat();
    unconnected.sort_unstable();
    (connected, unconnected)
}
