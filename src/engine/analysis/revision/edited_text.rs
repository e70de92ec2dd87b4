//! Finds the lines that the change since a revision has edited or deleted.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_base::files::Overlay;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::eval::Location;
use similar::{DiffTag, TextDiff};

use crate::Snapshot;

/// The files that differ from the revision.
pub(super) struct EditedTexts(BTreeMap<Arc<Path>, EditedText>);

struct EditedText {
    /// `None` for a new file.
    old: Option<Arc<ConfigFile>>,
    hunks: OnceLock<Vec<Hunk>>,
}

/// Whole lines that were replaced. Either side can be empty.
struct Hunk {
    old: Span,
    new: Span,
}

impl EditedTexts {
    pub(super) fn new(older: &Snapshot, overlay: &Overlay) -> Self {
        let files = overlay.paths().map(|path| {
            let old = older.file(path).cloned();
            (
                Arc::from(path),
                EditedText {
                    old,
                    hunks: OnceLock::new(),
                },
            )
        });
        Self(files.collect())
    }
}

impl EditedText {
    fn hunks(&self, snapshot: &Snapshot, path: &Path) -> &[Hunk] {
        self.hunks.get_or_init(|| {
            let old = self.old.as_ref().map_or("", |file| file.source().text());
            find_hunks(
                old,
                snapshot.source(path).map_or("", |source| source.text()),
            )
        })
    }
}

/// Ignores the spaces within lines, because `fmt` aligns the neighbours of an edit.
fn find_hunks(old: &str, new: &str) -> Vec<Hunk> {
    let [(old_lines, old_starts), (new_lines, new_starts)] = [old, new].map(|text| {
        let (mut lines, mut starts) = (Vec::new(), vec![0]);
        for line in text.split_inclusive('\n') {
            lines.push(String::from_iter(line.split_whitespace()));
            starts.push(starts[starts.len() - 1] + line.len());
        }
        (lines, starts)
    });
    let [old_lines, new_lines] =
        [&old_lines, &new_lines].map(|it| Vec::from_iter(it.iter().map(String::as_str)));
    let diff = TextDiff::from_slices(&old_lines, &new_lines);
    let changes = diff.ops().iter().filter(|it| it.tag() != DiffTag::Equal);
    let hunks = changes.map(|change| {
        let (old, new) = (change.old_range(), change.new_range());
        Hunk {
            old: Span::new(old_starts[old.start], old_starts[old.end]),
            new: Span::new(new_starts[new.start], new_starts[new.end]),
        }
    });
    hunks.collect()
}

/// `location` if the change has edited it, or the argument or block that starts there. If that block
/// has only one edited line, the result is this line.
pub fn locate_edit(snapshot: &Snapshot, location: &Location) -> Option<Location> {
    let path = &location.path;
    let edited = snapshot.revision.as_ref()?.edited_files.0.get(path)?;
    let file = snapshot.file(path)?;
    let extent = find_extent(file, location.span);
    let hunks = edited.hunks(snapshot, path).iter();
    let inside =
        Vec::from_iter(hunks.filter(|it| it.new.start < extent.end && extent.start < it.new.end));
    let is_header = file
        .block_at(extent.start)
        .is_some_and(|block| block.header == location.span);
    match inside[..] {
        [] => None,
        [Hunk { new, .. }] if is_header && new.start > location.span.end => {
            let line = file.source().slice(*new);
            let start = new.range().start + line.len() - line.trim_start().len();
            let span = Span::new(start, start + line.trim().len());
            let is_one_line = line.trim().lines().count() == 1;
            Some(Location::new(
                path,
                if is_one_line { span } else { location.span },
            ))
        }
        _ => Some(location.clone()),
    }
}

/// The block, the argument or the input of a unit that starts at a span. Otherwise the span itself.
fn find_extent(file: &ConfigFile, span: Span) -> Span {
    let mut items = file.items_at(span.start).into_iter();
    let item = items.find(|item| item.start == span.start).or_else(|| {
        let attribute = file.attribute_at(span.start)?;
        let mut entries = attribute.value.entries().iter();
        let entry = entries.find(|entry| entry.key.span().contains(span))?;
        Some(Span {
            start: span.start,
            end: entry.value.span.end,
        })
    });
    item.unwrap_or(span)
}

/// The start of the line at which the change has deleted a block from a file in `directory`. `header`
/// has the keyword and the labels.
pub fn locate_deletion(
    snapshot: &Snapshot,
    directory: &Path,
    header: &[Box<str>],
) -> Option<Location> {
    let files = &snapshot.revision.as_ref()?.edited_files.0;
    let below = files.range::<Path, _>((Bound::Included(directory), Bound::Unbounded));
    let below = below.take_while(|(path, _)| path.starts_with(directory));
    below
        .filter(|(path, _)| path.parent() == Some(directory))
        .find_map(|(path, edited)| {
            let block = edited.old.as_ref()?.blocks().find(|block| {
                let labels = block.labels.iter().map(|label| label.text);
                [block.keyword]
                    .into_iter()
                    .chain(labels)
                    .eq(header.iter().map(|word| &**word))
            })?;
            let mut hunks = edited.hunks(snapshot, path).iter();
            let hunk = hunks.find(|hunk| hunk.old.contains(block.header))?;
            let offset = match snapshot.source(path) {
                // A forge has no line after the last line end.
                Some(source) => source.line_start(
                    hunk.new
                        .start
                        .min(source.text().len().saturating_sub(1) as u32),
                ),
                None => 0,
            };
            Some(Location::new(path, Span::empty_at(offset as usize)))
        })
}
