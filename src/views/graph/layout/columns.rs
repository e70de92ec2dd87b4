//! A layout for graphs with many stacks: each column becomes several lists, sorted by name. Lines
//! pass behind the stacks.

use super::ranks::Ranks;
use super::{ASPECT, BOX_HEIGHT, COLUMN_DISTANCE, COLUMN_GAP, LayoutPart, Point, ROW_GAP};

pub(super) fn lay_out(ranks: &Ranks, box_width: f64) -> LayoutPart {
    let (across, down) = (box_width + COLUMN_GAP, BOX_HEIGHT + ROW_GAP);
    let count: usize = ranks.columns.iter().map(Vec::len).sum();
    let max_rows = (count as f64 * across / (down * ASPECT)).sqrt().ceil() as usize;
    // splits a column into lists of similar length, not into full lists and a short last one
    let row_count = |column: &Vec<usize>| column.len().div_ceil(column.len().div_ceil(max_rows));
    let highest = ranks.columns.iter().map(row_count).max().unwrap_or(0);
    let mut part = LayoutPart::default();
    let mut left = 0.0;
    for column in &ranks.columns {
        let rows = row_count(column);
        let top = (highest - rows) as f64 * down / 2.0;
        for (at, stack) in column.iter().enumerate() {
            let x = left + (at / rows) as f64 * across;
            let y = top + (at % rows) as f64 * down;
            part.stacks.push((*stack, Point { x, y }));
            part.size.x = x + box_width;
            part.size.y = part.size.y.max(y + BOX_HEIGHT);
        }
        left = part.size.x + COLUMN_DISTANCE;
    }
    part
}
