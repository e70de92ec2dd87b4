//! Lays out a stack graph that is too large for the layered layout, as labeled lists placed side by
//! side.
//!
//! Stacks with similar names are grouped under a label such as `live/*@prod`, with upstream stacks
//! listed before their consumers. The lists are then packed into columns to approximate a screen's
//! aspect ratio. Lines aren't routed around the stacks, and simply pass behind them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use gantrycd_base::text::count_noun;

use crate::Graph;

use super::groups::{GroupMember, NameGroups, common_directory, group_names};
use super::ranks::Ranks;
use super::{ASPECT, COLUMN_GAP, Layout, MARGIN, Point, StackCaption, box_width};

const BOX_HEIGHT: f64 = 20.0;

/// The height of one row, which holds either a label or a box plus the gap below it.
const ROW_HEIGHT: f64 = 24.0;

/// The space next to a list for the arcs between its own stacks.
const ARC_WIDTH: f64 = 64.0;

/// A group of stacks under one label, or part of a group that is too long for one column.
struct LabeledList<'a> {
    label: String,
    members: &'a [GroupMember<'a>],
}

pub(super) fn lay_out(graph: &Graph, parts: &[Ranks]) -> Layout {
    let names: Vec<_> = (0..graph.stacks.len())
        .map(|stack| graph.name(stack))
        .collect();
    let common = common_directory(&names);
    let names: Vec<_> = names.iter().map(|name| &name[common.len()..]).collect();
    let mut groups = group_names(&names);
    sort_by_rank(&mut groups, parts);

    let mut captions = vec![StackCaption::default(); names.len()];
    for &(stack, name) in groups.values().flatten() {
        captions[stack].name = name;
    }
    let labels = groups
        .keys()
        .map(|ends| format_label(*ends).chars().count());
    let mut layout = Layout {
        box_width: box_width(captions.iter().map(StackCaption::letters).chain(labels)),
        box_height: BOX_HEIGHT,
        stacks: vec![Point::default(); names.len()],
        captions,
        ..Layout::default()
    };
    let mut corner = Point { x: MARGIN, y: 0.0 };
    if !common.is_empty() {
        let title = format!("{} in {common}", count_noun(names.len(), "stack"));
        layout.title = Some((corner, title));
        corner.y += ROW_HEIGHT;
    }
    let gap = if parts.is_empty() {
        COLUMN_GAP
    } else {
        ARC_WIDTH
    };
    let column_width = layout.box_width + gap;
    for column in choose_columns(&groups, column_width) {
        layout.place_column(column, corner);
        corner.x += column_width;
    }
    layout.size.x = corner.x;
    layout
}

impl Layout {
    fn place_column(&mut self, lists: Vec<LabeledList>, mut corner: Point) {
        for list in lists {
            self.labels.push((corner, list.label));
            corner.y += ROW_HEIGHT;
            for (stack, _) in list.members {
                self.stacks[*stack] = corner;
                corner.y += ROW_HEIGHT;
            }
        }
        self.size.y = self.size.y.max(corner.y);
    }
}

/// Sorts each group's stacks by rank, so that upstream stacks come first. Stacks without
/// connections come last.
fn sort_by_rank(groups: &mut NameGroups, parts: &[Ranks]) {
    let columns = parts
        .iter()
        .flat_map(|part| part.columns.iter().enumerate());
    let ranks: BTreeMap<_, _> = columns
        .flat_map(|(rank, stacks)| stacks.iter().map(move |stack| (*stack, rank)))
        .collect();
    for members in groups.values_mut() {
        members.sort_by_key(|(stack, _)| ranks.get(stack).copied().unwrap_or(usize::MAX));
    }
}

/// Formats a group's prefix and suffix as a label such as `live/*@prod`.
fn format_label((start, end): (&str, &str)) -> String {
    format!("{start}*{end}")
}

/// Tries a range of column heights, and returns the packing that fits the smallest screen with our
/// preferred aspect ratio.
fn choose_columns<'a>(groups: &'a NameGroups, column_width: f64) -> Vec<Vec<LabeledList<'a>>> {
    let rows: usize = groups.values().map(|members| members.len() + 1).sum();
    let ideal = (rows as f64 * column_width / (ROW_HEIGHT * ASPECT)).sqrt() as usize;
    let heights = (ideal * 2 / 3..=ideal * 3 / 2).map(|height| height.max(2));
    let candidates = heights.map(|height| (height, fill_columns(groups, height)));
    let best = candidates.min_by_key(|(height, columns)| {
        let width = columns.len() as f64 * column_width;
        width.max(*height as f64 * ROW_HEIGHT * ASPECT) as usize
    });
    best.map(|(_, columns)| columns).unwrap_or_default()
}

/// Packs the groups into columns of `height` rows. Starting with the largest group, each list goes
/// into the first column with enough room.
fn fill_columns<'a>(groups: &'a NameGroups, height: usize) -> Vec<Vec<LabeledList<'a>>> {
    let mut groups: Vec<_> = groups.iter().collect();
    groups.sort_by_key(|(_, members)| Reverse(members.len()));
    let mut columns: Vec<(usize, Vec<LabeledList>)> = Vec::new();
    for (ends, members) in groups {
        for members in members.chunks(height - 1) {
            let label = format_label(*ends);
            let rows = members.len() + 1;
            let list = LabeledList { label, members };
            match columns.iter_mut().find(|(used, _)| used + rows <= height) {
                Some((used, lists)) => {
                    *used += rows;
                    lists.push(list);
                }
                None => columns.push((rows, vec![list])),
            }
        }
    }
    columns.into_iter().map(|(_, lists)| lists).collect()
}
