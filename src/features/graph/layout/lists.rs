//! Lays out a stack graph that is too large for the layered layout, as lists placed side by side.
//!
//! Stacks are listed by name under a label for their directory, such as `live/*`. The list wraps
//! into columns to approximate a screen's aspect ratio. Lines aren't routed around the stacks, and
//! simply pass behind them.

use crate::Graph;

use super::{ASPECT, Layout, MARGIN, Point, StackCaption, box_width};

const BOX_HEIGHT: f64 = 20.0;

/// The height of one row, which holds either a label or a box plus the gap below it.
const ROW_HEIGHT: f64 = 24.0;

/// The space next to a column for the arcs between its own stacks.
const ARC_WIDTH: f64 = 64.0;

pub(super) fn lay_out(graph: &Graph) -> Layout {
    let mut stacks: Vec<_> = (0..graph.stacks.len()).collect();
    let captions: Vec<_> = stacks
        .iter()
        .map(|it| StackCaption::new(graph, *it))
        .collect();
    stacks.sort_by_key(|stack| captions[*stack].above);
    let has_same_label = |a: &usize, b: &usize| captions[*a].above == captions[*b].above;
    let mut layout = Layout {
        box_width: box_width(
            captions
                .iter()
                .map(|it| it.name.chars().count().max(it.above.chars().count() + 2)),
        ),
        box_height: BOX_HEIGHT,
        stacks: vec![Point::default(); stacks.len()],
        // The label already shows the directory.
        captions: captions
            .iter()
            .map(|it| StackCaption { above: "", ..*it })
            .collect(),
        ..Layout::default()
    };
    let column_width = layout.box_width + ARC_WIDTH;
    let rows = stacks.len() + stacks.chunk_by(has_same_label).count();
    let columns = (rows as f64 * ROW_HEIGHT * ASPECT / column_width)
        .sqrt()
        .round()
        .max(1.0);
    layout.size.x = MARGIN;
    for column in stacks.chunks(stacks.len().div_ceil(columns as usize)) {
        let mut corner = Point {
            x: layout.size.x,
            y: 0.0,
        };
        for list in column.chunk_by(has_same_label) {
            let label = match captions[list[0]].above {
                "" => "*".to_owned(),
                directory => format!("{directory}/*"),
            };
            layout.labels.push((corner, label));
            corner.y += ROW_HEIGHT;
            for stack in list {
                layout.stacks[*stack] = corner;
                corner.y += ROW_HEIGHT;
            }
        }
        layout.size.x += column_width;
        layout.size.y = layout.size.y.max(corner.y);
    }
    layout
}
