//! Builds minimal text edits for the lists and objects in a GitHub settings file
//! (`.github/settings.hcl` or `.yml`), such as adding a variable or changing a value.
//!
//! Users maintain this file by hand, so we patch it instead of regenerating it. Their comments and
//! formatting are preserved, and new text follows the layout of its neighbors.

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{EntryExpression, Expression, ExpressionKind};
use hcl::Value;

use crate::config::ConfigFile;
use crate::settings::constant_text;

use super::format::{MAX_WIDTH, SettingsFormat, indented_lines};

/// A span and the text that replaces it.
pub(super) type SpanEdit = (Span, String);

/// Builds text edits for one settings file. The values being edited must not contain YAML
/// [aliases](has_alias).
pub(super) struct SettingsEditor<'a> {
    pub(super) file: &'a ConfigFile,
    source: &'a Source,
    format: SettingsFormat,
}

impl<'a> SettingsEditor<'a> {
    pub(super) fn new(file: &'a ConfigFile) -> Self {
        let format = file
            .yaml()
            .map_or(SettingsFormat::Hcl, |_| SettingsFormat::Yaml);
        Self {
            file,
            source: file.source(),
            format,
        }
    }

    /// Builds an edit that replaces the value of `entry`. Returns `None` if that would delete a
    /// comment.
    pub(super) fn replace_value(&self, entry: &EntryExpression, value: &Value) -> Option<SpanEdit> {
        let mut span = self.trimmed(entry.value.span);
        let mut text = self.format.inline(value);
        let may_be_block = match &entry.value.kind {
            ExpressionKind::Template(template) => template.is_heredoc,
            kind => matches!(kind, ExpressionKind::Object(_)),
        };
        // A YAML block value follows a `|` or a line break, so replace everything after the colon.
        if self.format == SettingsFormat::Yaml && may_be_block {
            let key_end = entry.key.span().end;
            span.start = key_end + self.rest(key_end).find(':').map_or(0, |at| at as u32 + 1);
            span.end = span.end.max(span.start);
            text.insert(0, ' ');
        }
        let has_comment = ["#", "//", "/*"].into_iter().any(|marker| {
            self.source.slice(span).matches(marker).count()
                > self.count_in_texts(&entry.value, marker)
        });
        (!has_comment).then_some((span, text))
    }

    /// Counts the occurrences of the comment marker `marker` inside the strings in `value`, where
    /// it doesn't start a comment.
    fn count_in_texts(&self, value: &Expression, marker: &str) -> usize {
        match constant_text(value, self.file) {
            Some(text) => text.matches(marker).count(),
            None => value
                .children()
                .iter()
                .map(|part| self.count_in_texts(part, marker))
                .sum(),
        }
    }

    /// Builds an edit that adds an entry to `object`, or a new section if `object` is the whole
    /// file.
    pub(super) fn add_entry(&self, object: &Expression, key: &str, value: &Value) -> SpanEdit {
        let last = object.entries().last().map(|entry| {
            let key = entry.key.span();
            let is_quoted = self.source.slice(0..key.start).ends_with(['"', '\'']);
            self.trimmed((key.start - u32::from(is_quoted)..entry.value.span.end).into())
        });
        let own_line = |column| self.format.entry(key, value, column);
        if self.has_brackets(object) {
            let inline = self.format.inline_entry(key, value);
            return self.add_in_brackets(object, last, inline, own_line);
        }
        if let (Some(last), SettingsFormat::Yaml) = (last, self.format) {
            return self.add_line(last, own_line);
        }
        let text = self.source.text();
        let line_break = if text.is_empty() || text.ends_with('\n') {
            ""
        } else {
            "\n"
        };
        let section = format!("{line_break}{}\n", own_line(0));
        (Span::empty_at(text.len()), self.indent(&section, ""))
    }

    /// Builds an edit that appends `item` to the list that is the value of `entry`. A single-line
    /// HCL list is split over several lines if it would get too long.
    pub(super) fn add_item(&self, entry: &EntryExpression, item: &Value) -> SpanEdit {
        let list = &entry.value;
        let own_line = |column| self.format.item(item, column);
        let last = list
            .elements()
            .last()
            .map(|last| self.item_span(list, last));
        if let Some(last) = last
            && !self.has_brackets(list)
        {
            return self.add_line(last, own_line);
        }
        let inline = self.format.inline(item);
        let line = self
            .source
            .slice(self.source.line_start(list.span.start)..list.span.end);
        let is_too_long = !line.contains('\n') && line.len() + inline.len() > MAX_WIDTH;
        if is_too_long && self.format == SettingsFormat::Hcl && !line.contains("/*") {
            let indent = &line[..line.len() - line.trim_start().len()];
            let old = list
                .elements()
                .iter()
                .map(|old| self.source.slice(old.span).to_owned());
            let items = old
                .chain([own_line(indent.len() + 2)])
                .map(|item| item + ",");
            return (
                list.span,
                self.indent(&format!("[{}\n]", indented_lines(items)), indent),
            );
        }
        self.add_in_brackets(list, last, inline, own_line)
    }

    /// Builds an edit that removes a list item and its comma. If the item is on lines of its own,
    /// those lines are removed too.
    pub(super) fn remove_item(&self, list: &Expression, index: usize) -> SpanEdit {
        let items = list.elements();
        let mut span = self.item_span(list, &items[index]);
        if items.len() == 1 && !self.has_brackets(list) {
            // YAML would read a block list with no items as `null`.
            let before = self.source.slice(0..span.start).trim_end();
            let line = before.lines().last().unwrap_or_default();
            if !line.contains('#') {
                span.start = before.len() as u32;
            }
            return (span, " []".to_owned());
        }
        let after_comma = self.rest(span.end).trim_start().strip_prefix(',');
        if let Some(rest) = after_comma {
            span.end = (self.source.text().len() - rest.trim_start_matches(' ').len()) as u32;
        }
        if self.has_own_lines(span) {
            let rest = self.rest(span.end).split_inclusive('\n').next();
            span.start = self.source.line_start(span.start);
            span.end += rest.unwrap_or_default().len() as u32;
        } else if let (None, Some(previous)) = (after_comma, items[..index].last())
            && self.source.slice(previous.span.end..span.start).trim() == ","
        {
            span.start = previous.span.end;
        }
        (span, String::new())
    }

    /// Appends an item or entry to a bracketed collection. It goes on a new line if `last`, the
    /// current last one, is on its own line.
    fn add_in_brackets(
        &self,
        collection: &Expression,
        last: Option<Span>,
        inline: String,
        own_line: impl Fn(usize) -> String,
    ) -> SpanEdit {
        let Some(last) = last else {
            return (Span::empty_at(collection.span.range().start + 1), inline);
        };
        if !self.has_own_lines(last) {
            return (Span::empty_at(last.range().end), format!(", {inline}"));
        }
        let is_hcl = self.format == SettingsFormat::Hcl;
        let rest = self.rest_of_line(last.end);
        let has_comma = rest.trim_start().starts_with(',');
        let needs_comma = !is_hcl || collection.entries().is_empty();
        let (end, line) = self.add_line(
            last,
            |column| if is_hcl { own_line(column) } else { inline },
        );
        let text = match (has_comma, needs_comma) {
            (true, _) => format!("{rest}{line},"),
            (false, true) => format!(",{rest}{line}"),
            (false, false) => format!("{rest}{line}"),
        };
        ((last.end..end.end).into(), text)
    }

    /// Inserts `text` on a new line below `previous`, starting in the same column.
    fn add_line(&self, previous: Span, text: impl FnOnce(usize) -> String) -> SpanEdit {
        let indent = self
            .line_before(previous.start)
            .replace(|letter| letter != '\t', " ");
        let end = previous.range().end + self.rest_of_line(previous.end).len();
        let line = format!("\n{}", text(indent.len()));
        (Span::empty_at(end), self.indent(&line, &indent))
    }

    /// Indents every line of `text` except the first, and converts it to the file's line endings.
    fn indent(&self, text: &str, indent: &str) -> String {
        text.replace('\n', &[self.source.line_ending(), indent].concat())
    }

    /// Returns the span of a list item, including the dash in a YAML block list.
    fn item_span(&self, list: &Expression, item: &Expression) -> Span {
        let mut span = self.trimmed(item.span);
        if !self.has_brackets(list) {
            let dashes = self.source.slice(0..span.start).rmatch_indices('-');
            let mut dashes = dashes.map(|(at, _)| at as u32);
            let dash = dashes.find(|at| self.line_before(*at).trim().is_empty());
            span.start = dash.unwrap_or(span.start);
        }
        span
    }

    fn has_brackets(&self, collection: &Expression) -> bool {
        let is_list = matches!(collection.kind, ExpressionKind::Tuple(_));
        self.source
            .slice(collection.span)
            .starts_with(if is_list { '[' } else { '{' })
    }

    /// Whether `span` is alone on its lines, apart from a trailing comma or comment.
    fn has_own_lines(&self, span: Span) -> bool {
        let after = self
            .rest_of_line(span.end)
            .trim_start_matches([' ', '\t', ',']);
        let ends_line = after.is_empty() || after.starts_with('#') || after.starts_with("//");
        ends_line && self.line_before(span.start).trim().is_empty()
    }

    fn trimmed(&self, span: Span) -> Span {
        (span.start..span.start + self.source.slice(span).trim_end().len() as u32).into()
    }

    fn line_before(&self, offset: u32) -> &str {
        self.source.slice(self.source.line_start(offset)..offset)
    }

    fn rest(&self, offset: u32) -> &str {
        &self.source.text()[offset as usize..]
    }

    fn rest_of_line(&self, offset: u32) -> &str {
        self.rest(offset).lines().next().unwrap_or_default()
    }
}

/// Whether `value` contains a YAML alias. An alias has the span of its anchor, so editing it would
/// change the wrong text. Aliases are detected by their spans being out of order.
pub(super) fn has_alias(value: &Expression) -> bool {
    let parts = value.children();
    !parts.is_sorted_by(|a, b| a.span.start < b.span.start && a.span.end <= b.span.start)
        || parts
            .iter()
            .any(|part| part.span.end < value.span.start || has_alias(part))
}
