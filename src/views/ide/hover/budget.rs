//! Keeps a resource's hover short enough for VS Code's Quick Fix link to stay in view.
//!
//! The hover shares its space with the diagnostics at the cursor. Rather than leave out a fact, we
//! list fewer of the instances and related resources, and count the others.

use gantrycd_base::text::MAX_NAMES;

use crate::report::markdown::to_plain_text;

/// How many lines the diagnostics and the hover may take up together.
pub const HOVER_HEIGHT: usize = 8;

/// How many characters fit in one line.
const WIDTH: usize = 88;

/// Counts the lines that plain text takes up once it is wrapped.
pub fn measure_height(text: &str) -> usize {
    let lines = text.lines().map(|line| line.trim_end().chars().count());
    lines.map(|length| length.div_ceil(WIDTH)).sum()
}

/// Returns the most detailed Markdown that fits next to `taken` other lines, or else the shortest.
/// `render` receives the number of names to show in each list, or 0 if it should also leave out the
/// stacks that the diagnostic names.
pub(super) fn fit(taken: usize, render: impl Fn(usize) -> Option<String>) -> Option<String> {
    let fits = |text: &String| taken + measure_height(&to_plain_text(text)) <= HOVER_HEIGHT;
    let mut detailed = (1..=MAX_NAMES).rev().filter_map(&render);
    detailed
        .find(fits)
        .or_else(|| render(usize::from(taken == 0)))
}
