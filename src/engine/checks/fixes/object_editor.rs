//! Inserts, renames and removes the entries of an HCL object while preserving `terraform fmt`
//! layout. Fixes use it to add a gantrycd tag to `tags = { Name = "logs" }`, for example, or to
//! correct a key.
//!
//! `terraform fmt` aligns the `=` signs of entries on consecutive lines:
//! <https://github.com/hashicorp/hcl/blob/v2.23.0/hclwrite/format.go#L200>. If the entries around
//! an edited one were aligned before the edit, they are realigned by resizing each *gap*, the
//! whitespace between a key and its `=`.

use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::{EntryExpression, Expression, ExpressionKind};
use unicode_segmentation::UnicodeSegmentation;

use super::Edit;
use super::indent_before;

/// Builds text edits for one object expression in an HCL file.
pub(crate) struct ObjectEditor<'a> {
    file: &'a Arc<ConfigFile>,
    source: &'a Source,
    span: Span,
    entries: &'a [EntryExpression],
}

/// The layout of an entry that starts its own line and takes part in `=` alignment.
#[derive(Clone, Copy)]
struct EntryLayout {
    line: u32,
    /// The entry's last line, which only differs from `line` if the value is a heredoc.
    last_line: u32,
    key: Span,
    /// The spaces between the key and the `=`.
    gap: Span,
    /// The width of the key in characters.
    width: usize,
}

impl<'a> ObjectEditor<'a> {
    /// Creates an editor for an object expression. Returns `None` if the expression isn't an object
    /// or the file is JSON.
    pub(crate) fn new(file: &'a Arc<ConfigFile>, expression: &'a Expression) -> Option<Self> {
        file.syntax()?;
        let ExpressionKind::Object(entries) = &expression.kind else {
            return None;
        };
        Some(Self {
            file,
            source: file.source(),
            span: expression.span,
            entries,
        })
    }

    fn line(&self, offset: u32) -> u32 {
        self.source.position(offset, Default::default()).line
    }

    fn edit(&self, span: Span, new_text: impl Into<String>) -> Edit {
        Edit::in_file(self.file, span, new_text)
    }

    /// Replaces an entry's key. `key` must include any quotes.
    pub(crate) fn replace_key(&self, index: usize, key: &str) -> Vec<Edit> {
        let old_key = self.entries[index].key.span();
        let mut edits = vec![self.edit(old_key, key)];
        let layouts = self.entry_layouts();
        if let Some(entry) = layouts.iter().find(|layout| layout.key == old_key)
            && let Some((others, gap)) = self.align(&layouts, entry.line, Some(old_key), Some(key))
        {
            edits.extend(others);
            edits.extend(self.resize_gap(entry.gap, gap));
        }
        edits
    }

    /// Removes an entry. Returns `None` if it shares a line with other code, unless a comma
    /// delimits it or it is the object's only entry.
    pub(crate) fn remove(&self, index: usize) -> Option<Vec<Edit>> {
        let entry = &self.entries[index];
        let key = entry.key.span();
        let text = self.source.text();
        let start = key.start as usize;
        let end = entry.value.span.end as usize;
        let after_value = text[end..].trim_start_matches([' ', '\t']);
        let after_comma = after_value.trim_prefix(',');
        let rest = after_comma.trim_start_matches([' ', '\t']);
        let ends_line = rest.starts_with('\n') || rest.starts_with("\r\n");
        if indent_before(self.source, key.start).is_none() || !ends_line {
            let before = text[..start].trim_end();
            let span = match before.strip_suffix(',') {
                Some(before) if before.len() > self.span.start as usize => {
                    Span::new(before.len(), end)
                }
                _ if after_value.starts_with(',') => Span::new(start, text.len() - rest.len()),
                _ if before.ends_with('{') && after_value.starts_with('}') => {
                    Span::new(before.len(), text.len() - after_value.len())
                }
                _ => return None,
            };
            return Some(vec![self.edit(span, "")]);
        }
        let line_start = self.source.line_start(key.start) as usize;
        let line_end = text.len() - rest.len() + rest.find('\n')? + 1;
        let mut edits = vec![self.edit(Span::new(line_start, line_end), "")];
        let layouts = self.entry_layouts();
        if let Some(entry) = layouts.iter().find(|layout| layout.key == key) {
            let aligned = self.align(&layouts, entry.line, Some(key), None);
            edits.extend(aligned.into_iter().flat_map(|(others, _)| others));
        }
        Some(edits)
    }

    /// Appends an entry. `key` must include any quotes. Returns `None` if the object spans several
    /// lines and its closing brace doesn't start a line.
    pub(crate) fn insert(&self, key: &str, value: &str) -> Option<Vec<Edit>> {
        let text = self.source.text();
        let open = self.span.start as usize + 1;
        let close = self.span.end as usize - 1;
        if self.line(self.span.start) == self.line(close as u32) {
            let inner = text[open..close].trim_end();
            let at = open + inner.len();
            if inner.is_empty() {
                let edit = self.edit(Span::new(at, close), format!(" {key} = {value} "));
                return Some(vec![edit]);
            }
            let needs_comma = !self.entries.is_empty() && !inner.ends_with(',');
            let comma = if needs_comma { "," } else { "" };
            let new_text = format!("{comma} {key} = {value}");
            return Some(vec![self.edit(Span::empty_at(at), new_text)]);
        }
        let close_indent = indent_before(self.source, close as u32)?;
        let mut edits: Vec<_> = self.missing_comma(close).into_iter().collect();
        let line_above = self.line(close as u32) - 1;
        let layouts = self.entry_layouts();
        let mut spaces = 1;
        if let Some((others, gap)) = self.align(&layouts, line_above, None, Some(key)) {
            edits.extend(others);
            spaces = gap;
        }
        let last_key = self.entries.last().map(|entry| entry.key.span().start);
        let indent = last_key
            .and_then(|offset| indent_before(self.source, offset))
            .map_or_else(|| format!("{close_indent}  "), str::to_owned);
        let gap = " ".repeat(spaces);
        let line_end = self.source.line_ending();
        let close_line = self.source.line_start(close as u32) as usize;
        let new_text = format!("{indent}{key}{gap}= {value}{line_end}");
        edits.push(self.edit(Span::empty_at(close_line), new_text));
        Some(edits)
    }

    /// Builds the edit that adds a comma after the last entry, if the object separates its entries
    /// with commas. A newline is a valid separator too, so the comma is omitted after a heredoc or
    /// before other text.
    fn missing_comma(&self, close: usize) -> Option<Edit> {
        let text = self.source.text();
        let [first, second, ..] = self.entries else {
            return None;
        };
        let between = first.value.span.end as usize..second.key.span().start as usize;
        let last = &self.entries.last()?.value;
        let end = last.span.end as usize;
        let rest = text[end..close].trim_start();
        let is_free = rest.is_empty() || rest.starts_with('#') || rest.starts_with("//");
        let is_missing = text[between].contains(',') && is_free && !is_heredoc(last);
        is_missing.then(|| self.edit(Span::empty_at(end), ","))
    }

    /// Realigns the entries around `line` after `old_key` is removed, `new_key` is added, or both.
    ///
    /// Returns the edits to the other entries and the number of spaces to put after the new key, or
    /// `None` if the entries weren't aligned to begin with.
    fn align(
        &self,
        layouts: &[EntryLayout],
        line: u32,
        old_key: Option<Span>,
        new_key: Option<&str>,
    ) -> Option<(Vec<Edit>, usize)> {
        let adjacent = adjacent_layouts(layouts, line);
        let widest = adjacent.iter().map(|it| it.width).max().unwrap_or(0);
        let mut gaps = adjacent.iter().map(|entry| entry.width + entry.gap.len());
        if !gaps.all(|end| end == widest + 1) {
            return None;
        }
        let others = || adjacent.iter().filter(|entry| Some(entry.key) != old_key);
        let new_width = new_key.map(text_width);
        let widest = others().map(|it| it.width).chain(new_width).max()?;
        let edits = others().filter_map(|it| self.resize_gap(it.gap, widest - it.width + 1));
        Some((edits.collect(), widest + 1 - new_width.unwrap_or(0)))
    }

    fn resize_gap(&self, gap: Span, spaces: usize) -> Option<Edit> {
        (gap.len() != spaces).then(|| self.edit(gap, " ".repeat(spaces)))
    }

    /// Returns the layouts of the entries that take part in alignment, in source order.
    fn entry_layouts(&self) -> Vec<EntryLayout> {
        let layouts = self.entries.iter().filter_map(|entry| {
            let key = entry.key.span();
            let between = self.source.slice(key.end..entry.value.span.start);
            let gap = between.len() - between.trim_start_matches(' ').len();
            let line = self.line(key.start);
            let last_line = self.line(entry.value.span.end.saturating_sub(1));
            let has_own_lines = (line == last_line || is_heredoc(&entry.value))
                && indent_before(self.source, key.start).is_some()
                && between[gap..].starts_with('=');
            has_own_lines.then(|| EntryLayout {
                line,
                last_line,
                key,
                gap: Span::new(key.end as usize, key.end as usize + gap),
                width: text_width(self.source.slice(key)),
            })
        });
        layouts.collect()
    }
}

/// Whether a key is written directly in the file's own syntax, as opposed to inside a JSON string
/// template, where its quotes are escaped.
pub(crate) fn is_unescaped(file: &ConfigFile, key: Span) -> bool {
    file.syntax().is_some() || file.source().slice(key).starts_with('"')
}

/// Returns the run of entries on consecutive lines that includes `line`.
fn adjacent_layouts(layouts: &[EntryLayout], line: u32) -> &[EntryLayout] {
    let mut groups = layouts.chunk_by(|a, b| a.last_line + 1 == b.line);
    let has_line = |layout: &EntryLayout| layout.line == line || layout.last_line == line;
    let group = groups.find(|group| group.iter().any(has_line));
    group.unwrap_or_default()
}

fn is_heredoc(value: &Expression) -> bool {
    matches!(&value.kind, ExpressionKind::Template(it) if it.is_heredoc)
}

fn text_width(text: &str) -> usize {
    text.graphemes(true).count()
}
