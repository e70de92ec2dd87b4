//! Diffs files against an earlier version, such as the saved file or the base revision, to find the
//! lines that were edited or deleted.
//!
//! This lets a finding appear at the edit that caused it. A deleted `resource` block has no text
//! left to attach a finding to, so we use the line where the block was.

use std::collections::{HashMap, HashSet};
use std::ops::Bound;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_base::text::Span;
use gantrycd_base::versions::Versions;
use gantrycd_inputs::config::{ALLOW, BlockHeader, ConfigFile};
use gantrycd_language::eval::Location;
use imbl::OrdMap;

use super::line_diff::find_changed_lines;

/// The block types whose deletion can break another stack.
const KEYWORDS: [&str; 5] = ["resource", "module", "output", "removed", "moved"];

/// The files that differ from an earlier version. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct EditedTexts(pub(super) OrdMap<Arc<Path>, Arc<EditedText>>);

/// Two versions of a file, with a lazily computed diff. `old` is `None` for an added file, and
/// `new` is `None` for a deleted one.
pub(crate) struct EditedText {
    pub(super) old: Option<Arc<ConfigFile>>,
    new: Option<Arc<ConfigFile>>,
    hunks: OnceLock<Vec<Hunk>>,
    deleted: OnceLock<DeletedBlocks>,
}

/// A run of whole lines in the old text, and the lines that replaced it. Either side may be empty.
struct Hunk {
    old: Span,
    new: Span,
    /// See [`list_line_starts`].
    lines: OnceLock<Versions<Vec<u32>>>,
}

/// The headers that appear in the old text but not in the new one, keyed by
/// [their tokens](list_header_tokens).
type DeletedBlocks = HashMap<Vec<Box<str>>, Span>;

impl EditedTexts {
    pub(crate) fn insert(
        &mut self,
        path: &Arc<Path>,
        old: Option<Arc<ConfigFile>>,
        new: Option<Arc<ConfigFile>>,
    ) {
        let edited = EditedText {
            old,
            new,
            hunks: OnceLock::new(),
            deleted: OnceLock::new(),
        };
        self.0.insert(path.clone(), edited.into());
    }

    /// Returns both versions of each changed file. Both are `None` for a file that the workspace
    /// doesn't load.
    pub(crate) fn versions(
        &self,
    ) -> impl Iterator<Item = (&Arc<Path>, Versions<Option<&ConfigFile>>)> {
        self.0.iter().map(|(path, edited)| {
            let (old, new) = (edited.old.as_deref(), edited.new.as_deref());
            (path, Versions { old, new })
        })
    }

    pub(crate) fn in_directory(
        &self,
        directory: &Path,
    ) -> impl Iterator<Item = (&Arc<Path>, &Arc<EditedText>)> {
        let following = (self.0).range::<_, Path>((Bound::Included(directory), Bound::Unbounded));
        following
            .take_while(move |(path, _)| path.starts_with(directory))
            .filter(move |(path, _)| path.parent() == Some(directory))
    }
}

impl EditedText {
    fn texts(&self) -> Versions<&str> {
        let files = Versions {
            old: &self.old,
            new: &self.new,
        };
        files.map(|file| file.as_ref().map_or("", |it| it.source().text()))
    }

    fn hunks(&self) -> &[Hunk] {
        self.hunks.get_or_init(|| {
            let Versions { old, new } = self.texts();
            find_hunks(old, new)
        })
    }

    fn deleted_blocks(&self) -> &DeletedBlocks {
        self.deleted.get_or_init(|| {
            let Some(old) = &self.old else {
                return DeletedBlocks::new();
            };
            let mut kept = HashSet::new();
            if let Some(new) = &self.new {
                kept.extend(new.blocks().map(|block| list_header_tokens(new, &block)));
            }
            let mut deleted = DeletedBlocks::new();
            for block in old.blocks() {
                let words = list_header_tokens(old, &block);
                if KEYWORDS.contains(&block.keyword) && !kept.contains(&words) {
                    let words = words.into_iter().map(Box::from).collect();
                    deleted.entry(words).or_insert(block.header);
                }
            }
            deleted
        })
    }

    pub(super) fn has_deleted_blocks(&self) -> bool {
        !self.deleted_blocks().is_empty()
    }

    /// Finds a deleted block by its keyword and labels, and returns the span of its header in the
    /// old text.
    fn find_deleted(&self, header: &[&str]) -> Option<Span> {
        let words = Vec::from_iter(header.iter().copied().map(Box::from));
        self.deleted_blocks().get(&words).copied()
    }

    /// Returns the old text of a deleted block, without its header.
    pub(super) fn deleted_body(&self, header: &[&str]) -> Option<&str> {
        let old = self.old.as_ref()?;
        let block = old.block_at(self.find_deleted(header)?.start)?;
        Some(old.source().slice(block.header.end..block.span.end))
    }

    /// Returns an empty span at the start of the line that is now where a deleted block was.
    pub(super) fn locate_deletion(&self, header: &[&str]) -> Option<Span> {
        let header = self.find_deleted(header)?;
        let hunks = self.hunks();
        let hunk = hunks.get(hunks.partition_point(|it| it.old.end < header.end));
        let hunk = hunk.filter(|it| it.old.contains(header))?;
        let Some(new) = &self.new else {
            return Some(Span::empty_at(0));
        };
        // Neither Neovim nor code hosts such as GitHub show a line after the final newline.
        self.locate_line(skip_block(new, hunk.follow(header.start, self.texts())))
    }

    /// Returns `location` if its text was edited, or if the argument or block that starts there
    /// was. For a block header with only one edited line in its body, returns that line instead. An
    /// empty span is edited if code was deleted there.
    pub(super) fn locate_edit(&self, location: &Location) -> Option<Location> {
        let file = self.new.as_ref()?;
        let is_deletion =
            |it: &Hunk| !it.old.is_empty() && self.locate_line(it.new.end) == Some(location.span);
        if location.span.is_empty() && self.hunks().iter().any(is_deletion) {
            return Some(location.clone());
        }
        let extent = find_extent(file, location.span);
        let mut inside: Vec<_> = self
            .hunks()
            .iter()
            .filter(|it| it.new.start < extent.end && extent.start < it.new.end)
            .collect();
        let is_header = file
            .block_at(extent.start)
            .is_some_and(|block| block.header == location.span);
        if is_header {
            // Adding a comment doesn't change the block.
            inside.retain(|hunk| {
                !hunk.old.is_empty() || find_code(file.source().text(), hunk.new).is_some()
            });
        }
        match inside[..] {
            [] => None,
            [Hunk { new, .. }] if is_header && new.start > location.span.end => {
                let line = file.source().slice(*new);
                let start = new.range().start + line.len() - line.trim_start().len();
                let span = Span::new(start, start + line.trim().len());
                let is_one_line = line.trim().lines().count() == 1;
                Some(Location::new(
                    &file.path,
                    if is_one_line { span } else { location.span },
                ))
            }
            _ => Some(location.clone()),
        }
    }

    /// Returns the first line of code in each edit, or an empty span for a deletion. Edits that
    /// only touch comments and blank lines are skipped.
    pub(super) fn list_edits(&self) -> Vec<Span> {
        let Versions { old, new } = self.texts();
        let edits = self.hunks().iter().filter_map(|hunk| {
            let line = self.locate_line(hunk.new.start)?;
            find_code(new, hunk.new).or(find_code(old, hunk.old).map(|_| line))
        });
        edits.collect()
    }

    /// Locates the edit that took away `old`, a span in the old text. That is the line which
    /// replaces it, or an empty span if the edit has fewer lines and so deletes it.
    pub(super) fn locate_former_text(&self, old: Span) -> Option<Span> {
        let mut hunks = self.hunks().iter();
        let hunk = hunks.find(|it| it.old.start < old.end && old.start < it.old.end)?;
        let texts = self.texts();
        let before = texts.old.get(hunk.old.range().start..old.range().start);
        let line = before.map_or(0, |it| it.matches('\n').count());
        match list_line_starts(texts.new, hunk.new).get(line) {
            Some(start) => find_code(
                texts.new,
                Span {
                    start: *start,
                    ..hunk.new
                },
            ),
            None => None,
        }
        .or_else(|| self.locate_line(hunk.new.end))
    }

    /// Returns an empty span at the start of the line with `offset`, or else of the last line.
    fn locate_line(&self, offset: u32) -> Option<Span> {
        let source = self.new.as_ref()?.source();
        let last = source.text().len().saturating_sub(1) as u32;
        Some(Span::empty_at(source.line_start(offset.min(last)) as usize))
    }
}

/// Finds the first line in `lines` that isn't blank and doesn't start with a comment or a closing
/// bracket. The span excludes surrounding whitespace.
fn find_code(text: &str, lines: Span) -> Option<Span> {
    let mut start = lines.range().start;
    for line in text[lines.range()].split_inclusive('\n') {
        if line
            .trim_start()
            .starts_with(|first| !"#/}]".contains(first))
        {
            return Some(Span::new(
                start + line.len() - line.trim_start().len(),
                start + line.trim_end().len(),
            ));
        }
        start += line.len();
    }
    None
}

impl Hunk {
    /// Maps an offset in this hunk's old text to the new text. If the hunk replaces its lines one
    /// for one, the result is the start of the corresponding line. Otherwise it is generally the
    /// start of the hunk.
    fn follow(&self, offset: u32, texts: Versions<&str>) -> u32 {
        let Versions { old, new } = texts;
        let before = &old[self.old.range().start..offset as usize];
        // The diff may include the blank line above a block instead of the one below it.
        if before.trim_start().is_empty() && new[self.new.range().start..].starts_with(before) {
            return self.new.start + before.len() as u32;
        }
        let lines = self.lines.get_or_init(|| Versions {
            old: list_line_starts(old, self.old),
            new: list_line_starts(new, self.new),
        });
        let started = lines.old.partition_point(|start| *start <= offset);
        match started.checked_sub(1) {
            Some(line) if lines.old.len() == lines.new.len() => lines.new[line],
            _ => self.new.start,
        }
    }
}

/// Lists where each of `lines` starts. `allow` comments are left out, so that adding one above a
/// line doesn't move the finding that it suppresses.
fn list_line_starts(text: &str, lines: Span) -> Vec<u32> {
    let mut starts = Vec::new();
    let mut start = lines.start;
    for line in text[lines.range()].split_inclusive('\n') {
        if !(line.trim_start().starts_with(['#', '/']) && line.contains(ALLOW)) {
            starts.push(start);
        }
        start += line.len() as u32;
    }
    starts
}

/// Returns the keyword and labels that identify a block. `removed` and `moved` blocks have no
/// labels, so the text of their `from` argument is used instead.
pub(super) fn list_header_tokens<'a>(
    file: &'a ConfigFile,
    block: &BlockHeader<'a>,
) -> Vec<&'a str> {
    let mut words = vec![block.keyword];
    words.extend(block.labels.iter().map(|label| label.text));
    if matches!(block.keyword, "removed" | "moved")
        && let Some(from) = file.parse_body_uncached(block.id).attribute("from")
    {
        words.push(file.source().slice(from.span));
    }
    words
}

/// If `offset` is inside a block, moves it to the first text after that block. Blocks tend to end
/// with identical lines, so a diff may place a deletion inside a neighboring block.
fn skip_block(file: &ConfigFile, offset: u32) -> u32 {
    let text = file.source().text();
    match file.block_at(offset) {
        Some(block) if block.span.start < offset => {
            (text.len() - text[block.span.range().end..].trim_start().len()) as u32
        }
        _ => offset,
    }
}

/// Diffs two texts line by line. Whitespace within lines is ignored, because `terraform fmt`
/// realigns the lines around an edit.
fn find_hunks(old: &str, new: &str) -> Vec<Hunk> {
    let [(old_lines, old_starts), (new_lines, new_starts)] = [old, new].map(|text| {
        let mut lines = Vec::new();
        let mut starts = vec![0];
        for line in text.split_inclusive('\n') {
            lines.push(line.split_whitespace().collect::<String>());
            starts.push(starts[starts.len() - 1] + line.len());
        }
        (lines, starts)
    });
    let hunks =
        find_changed_lines(&old_lines, &new_lines)
            .into_iter()
            .map(|Versions { old, new }| Hunk {
                old: Span::new(old_starts[old.start], old_starts[old.end]),
                new: Span::new(new_starts[new.start], new_starts[new.end]),
                lines: OnceLock::new(),
            });
    hunks.collect()
}

/// Extends `span` to cover the block, argument or Terragrunt input that starts there. Returns it
/// unchanged if there is none.
fn find_extent(file: &ConfigFile, span: Span) -> Span {
    let item = file
        .items_at(span.start)
        .into_iter()
        .find(|item| item.start == span.start)
        .or_else(|| {
            let attribute = file.attribute_at(span.start)?;
            let entry = attribute
                .value
                .entries()
                .iter()
                .find(|entry| entry.key.span().contains(span))?;
            Some(Span {
                start: span.start,
                end: entry.value.span.end,
            })
        });
    item.unwrap_or(span)
}
