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

/// Whether Markdown fits next to `taken` other lines.
pub(super) fn fits(taken: usize, markdown: &str) -> bool {
    taken + measure_height(&to_plain_text(markdown)) <= HOVER_HEIGHT
}

/// Returns the most detailed Markdown that [`fits`], or else the shortest. `render` receives the
/// number of names to show in each list.
pub(super) fn fit(taken: usize, render: impl Fn(usize) -> Option<String>) -> Option<String> {
    let mut detailed = (2..=MAX_NAMES).rev().filter_map(&render);
    detailed.find(|it| fits(taken, it)).or_else(|| render(1))
}
