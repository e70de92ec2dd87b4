//! Computes the positions of the stacks and lines in a picture.
//!
//! Owners are left of their readers. Connected stacks are laid out together, stacks without a line
//! in a grid below. A larger graph becomes [`lists`]. Lengths are in pixels.

pub(crate) mod groups;
pub mod layered;
mod lists;
pub(crate) mod ranks;

use std::collections::BTreeMap;

use gantrycd_base::text::count_noun;
use petgraph::unionfind::UnionFind;

use super::Graph;
use ranks::Ranks;

/// With more stacks, layers do not fit on a screen at a readable size.
const MAX_LAYERED_STACKS: usize = 40;

/// The height of a stack's box.
pub const BOX_HEIGHT: f64 = 40.0;

/// The smallest and the largest width of a box.
const BOX_WIDTHS: (f64, f64) = (96.0, 310.0);

/// Names have a monospace font, so that they cannot overflow their boxes.
pub(super) const LETTER_WIDTH: f64 = 7.2;

/// The space beside the name in a box.
const PADDING: f64 = 22.0;

/// The space between two stacks of a list.
const ROW_GAP: f64 = 14.0;

/// The space between two lists of a column.
const COLUMN_GAP: f64 = 18.0;

/// The space between two columns, where lines cross.
const COLUMN_DISTANCE: f64 = 84.0;

/// The space around the picture and between parts that no line connects.
const MARGIN: f64 = 32.0;

/// The height of the title above the grid.
const TITLE_HEIGHT: f64 = 26.0;

/// The best ratio of width and height.
const ASPECT: f64 = 1.8;

/// A position from the upper left corner.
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
    /// All boxes have the same size.
    pub box_width: f64,
    pub box_height: f64,
    /// The text in the box of each stack.
    pub captions: Vec<StackCaption>,
    /// The upper left corner of each stack.
    pub stacks: Vec<Point>,
    /// The line of each dependency, from reader to owner.
    pub dependencies: Vec<Route>,
    /// The lines between duplicates.
    pub lines: Vec<Route>,
    /// The text above the grid or above all lists, with its upper left corner.
    pub title: Option<(Point, String)>,
    /// The same for each list.
    pub labels: Vec<(Point, String)>,
}

#[derive(Clone, Copy, Default, Debug)]
pub struct StackCaption {
    /// The directory or the repository, in smaller letters. It can be empty.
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

    /// The width, in letters of the name.
    fn letters(&self) -> usize {
        let above = self.above.chars().count();
        let name = self.name.chars().count();
        name.max(above * 5 / 6)
    }
}

/// The points of a line.
pub(super) type Route = Vec<Point>;

/// The layout of connected stacks.
#[derive(Default)]
pub struct LayoutPart {
    /// The stacks and their upper left corners.
    pub stacks: Vec<(usize, Point)>,
    /// By dependency, the points where its line enters the columns that it passes, from left to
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
        let mut layout = lists::lay_out(graph, &parts);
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

    /// Places the parts in rows, the highest first.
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

    /// Places the stacks without a line in a grid, row by row.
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
            let passed = passed_columns.get(&at).map_or(&[][..], |points| points);
            let route = self.route_between(dependency.reader, dependency.owner, passed);
            self.dependencies.push(route);
        }
        for line in &graph.duplicate_lines {
            let mut route = self.route_between(line.stacks[0], line.stacks[1], &[]);
            // above the other lines of its stacks
            route
                .iter_mut()
                .for_each(|point| point.y -= self.box_height / 4.0);
            self.lines.push(route);
        }
    }

    /// The line from one stack to another. `passed` has the left ends of the columns that it
    /// passes.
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
        // within one column, the line is an arc on the right
        route.push(if from.x == to.x { right(to) } else { to });
        route
    }
}

/// The width that the longest name needs.
fn box_width(letters: impl Iterator<Item = usize>) -> f64 {
    let letters = letters.max().unwrap_or_default() as f64;
    (letters * LETTER_WIDTH + PADDING).clamp(BOX_WIDTHS.0, BOX_WIDTHS.1)
}

/// The groups of stacks that lines connect, and the stacks without a line.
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
