//! Adds whitespace edits to a batch of fixes, so that a file formatted with `terraform fmt` stays
//! formatted after they are applied.
//!
//! ```hcl
//! tags = {
//!   Name                         = "logs" # This `=` moves when a fix adds the next line.
//!   "gantrycd:resource-identity" = "null"
//! }
//! ```

use std::collections::BTreeMap;
use std::ops::Range;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::find_misaligned_gaps;

use super::Edit;

/// Returns `edits` plus the edits needed to realign `=` signs and comments on neighboring lines.
/// Pass all the edits that will be applied together, because several fixes can affect the same
/// column.
pub fn align_edits<'a>(
    snapshot: &Snapshot,
    edits: impl IntoIterator<Item = &'a Edit>,
) -> Vec<Edit> {
    let mut edits: Vec<_> = edits.into_iter().cloned().collect();
    let mut by_file: BTreeMap<_, Vec<&mut Edit>> = BTreeMap::new();
    for edit in &mut edits {
        let path = edit.location.path.clone();
        by_file.entry(path).or_default().push(edit);
    }
    let mut further = Vec::new();
    for (path, edits) in by_file {
        let is_hcl = path.extension().is_some_and(|it| {
            ["tf", "tofu", "tfvars", "tfbackend", "hcl"]
                .iter()
                .any(|end| it == *end)
        });
        if let Some(source) = snapshot.source(&path)
            && is_hcl
        {
            let gaps = align_file(source.text(), edits).unwrap_or_default();
            let edits = gaps.into_iter();
            further.extend(edits.map(|(span, text)| Edit::new(Location::new(&path, span), text)));
        }
    }
    edits.extend(further);
    edits
}

/// Corrects the alignment inside each edit's new text, and returns replacements for misaligned
/// whitespace outside the edits. Returns `None` if the edits overlap or are out of bounds.
fn align_file(old: &str, mut edits: Vec<&mut Edit>) -> Option<Vec<(Span, String)>> {
    edits.sort_by_key(|edit| edit.location.span);
    let mut new = String::new();
    let mut copied = 0;
    let mut new_ranges: Vec<Range<usize>> = Vec::new();
    for edit in &edits {
        let range = edit.location.span.range();
        new += old.get(copied..range.start)?;
        new_ranges.push(new.len()..new.len() + edit.new_text.len());
        new += &edit.new_text;
        copied = range.end;
    }
    new += old.get(copied..)?;

    let mut further = Vec::new();
    // Work backward, so that resizing one gap doesn't shift those still to be processed.
    for gap in find_misaligned_gaps(old, &new).iter().rev() {
        let Range { start, end } = gap.span.range();
        let spaces = " ".repeat(gap.spaces);
        let next = new_ranges.partition_point(|range| range.end <= start);
        match new_ranges.get(next).filter(|range| range.start < end) {
            Some(range) if range.start <= start && end <= range.end => {
                let inner = start - range.start..end - range.start;
                edits[next].new_text.replace_range(inner, &spaces);
            }
            // An edit covers only part of this gap, so an additional edit would overlap it.
            Some(_) => {}
            None => {
                let old_start = next.checked_sub(1).map_or(start, |last| {
                    edits[last].location.span.range().end + start - new_ranges[last].end
                });
                further.push((Span::new(old_start, old_start + end - start), spaces));
            }
        }
    }
    Some(further)
}
