//! Parses YAML into the same `Expression` tree as HCL, with spans, so that the rest of the code can
//! treat both formats alike. YAML turns up in `yamldecode` calls, Kubernetes manifests, and GitHub
//! settings and workflows.
//!
//! A YAML library produces a stream of events, from which `YamlReader` builds the tree. After a
//! syntax error, everything before the error is still returned. Only the first document of a file
//! is read, and limits on depth and size keep aliases from exhausting memory.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use saphyr_parser::{Event, Marker, Parser, ScalarStyle, Tag};

use super::SyntaxError;
use super::expression::{
    EntryExpression, Expression, ExpressionKind, KeyExpression, Name, Template, unreadable,
};
use super::yaml_spaces::SpacedYaml;

/// Collections nested deeper than this become `ExpressionKind::Unreadable`.
const MAX_DEPTH: usize = Limit::Nesting.usual_maximum();

/// Parses the first YAML document in `source`, returning as much as could be read along with any
/// error.
///
/// Strings are literals, so `${` has no special meaning. Scalar keys become unquoted names, an
/// empty document is `null`, and the merge key `<<` is replaced by the entries it refers to.
pub fn parse_yaml(source: &Source) -> (Expression, Option<SyntaxError>) {
    read_leniently(source.text(), Some(HashSet::new()))
}

/// Like [`parse_yaml`], but keeps `<<` as an ordinary key, because `yamldecode` doesn't merge the
/// way the standard does.
pub(crate) fn parse_yaml_without_merging(source: &Source) -> (Expression, Option<SyntaxError>) {
    read_leniently(source.text(), None)
}

/// Parses `text` strictly and, if that fails, retries with the spaces that `SpacedYaml` inserts.
/// Terraform also accepts YAML whose only fault is missing whitespace.
///
/// `merge_keys` is an empty set to apply merge keys, or `None` to keep them as ordinary keys.
fn read_leniently(
    text: &str,
    merge_keys: Option<HashSet<u32>>,
) -> (Expression, Option<SyntaxError>) {
    let read = |spaced: Option<&SpacedYaml>| {
        let reader = YamlReader {
            merge_keys: merge_keys.clone(),
            ..YamlReader::new(text, spaced)
        };
        read_document(reader, text, spaced.map_or(text, |it| &it.text))
    };
    let strict = read(None);
    let Some(spaced) = strict.1.and_then(|_| SpacedYaml::new(text)) else {
        return strict;
    };
    let lenient = read(Some(&spaced));
    // An unclosed quote pairs up with the next quote, even on a later line, which moves the error
    // away from its cause. So if the retry fails on a line that we changed, keep the strict result.
    let is_changed = |error: SyntaxError| {
        spaced
            .changed_lines
            .iter()
            .any(|line| line.touches(error.span().start))
    };
    if lenient.1.is_some_and(is_changed) {
        strict
    } else {
        lenient
    }
}

/// Parses the first YAML document in `input`, which is either `text` or a copy with extra spaces.
/// The resulting spans refer to `text`.
fn read_document(
    mut reader: YamlReader,
    text: &str,
    input: &str,
) -> (Expression, Option<SyntaxError>) {
    for event in Parser::new_from_str(input) {
        match event {
            Ok((Event::DocumentEnd, _)) => break,
            Ok((event, span)) => {
                let start = reader.byte_offset(span.start.index());
                let end = reader.byte_offset(span.end.index()).max(start);
                let start = end - skip_anchor_and_tag(&event, &text[start..end]).len();
                let length = written_length(&event, &text[start..end]);
                let span = Span::new(start, start + length);
                reader.read_event(event, span);
                if !Limit::ValueSize.allows(reader.value_count) {
                    return (
                        reader.finish_after_error(),
                        Some(SyntaxError::TooLarge(span)),
                    );
                }
            }
            // Stop here, or the parser would yield the same error forever.
            Err(error) => {
                let start = reader.byte_offset(error.marker().index());
                let length = text[start..].chars().next().map_or(0, char::len_utf8);
                let span = Span::new(start, start + length);
                let error = match error.info() {
                    // The parser looks ahead, so it can hit its own bracket nesting limit before we
                    // hit ours.
                    "recursion limit exceeded" => SyntaxError::TooDeep(span),
                    _ => SyntaxError::InvalidYaml(span),
                };
                return (reader.finish_after_error(), Some(error));
            }
        }
    }
    let error = reader.too_deep.map(SyntaxError::TooDeep);
    (reader.finish(), error)
}

/// Strips the anchor, tag and comments that precede the value in `text`, the source of `event`.
fn skip_anchor_and_tag<'a>(event: &Event, mut text: &'a str) -> &'a str {
    if let Event::Scalar(.., anchor, tag)
    | Event::SequenceStart(anchor, tag)
    | Event::MappingStart(anchor, tag) = event
        && (*anchor > 0 || tag.is_some())
    {
        while text.starts_with(['&', '!', '#']) {
            let end = if text.starts_with('#') {
                text.find('\n')
            } else {
                text.find([' ', '\t', '\n'])
            };
            text = text[end.unwrap_or(text.len())..].trim_ascii_start();
        }
    }
    text
}

/// Returns how many bytes of `text`, the source in the event's span, really belong to `event`. The
/// parser's spans can include trailing whitespace, comments or the next token.
fn written_length(event: &Event, text: &str) -> usize {
    use ScalarStyle::{DoubleQuoted, SingleQuoted};
    match event {
        Event::Scalar(_, SingleQuoted | DoubleQuoted, ..) => quoted_length(text),
        Event::Scalar(value, ..) if value.is_empty() => 0,
        Event::SequenceEnd => usize::from(text.starts_with(']')),
        Event::MappingEnd => usize::from(text.starts_with('}')),
        _ => text.trim_end().len(),
    }
}

/// Returns the length of the quoted string at the start of `text`, including its quotes.
fn quoted_length(text: &str) -> usize {
    let is_double = text.starts_with('"');
    let mut bytes = text.bytes().enumerate().skip(1).peekable();
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'\\' if is_double => _ = bytes.next(),
            b'"' if is_double => return at + 1,
            // `''` is an escaped quote.
            b'\'' if !is_double && bytes.next_if(|(_, next)| *next == b'\'').is_none() => {
                return at + 1;
            }
            _ => {}
        }
    }
    text.len()
}

/// A YAML feature that [`parse_yaml`] doesn't interpret.
pub enum IgnoredYaml {
    /// A tag such as `!!binary`.
    Tag,
    /// Anything that follows the first document.
    Document,
}

/// Finds the first construct that [`parse_yaml`] doesn't interpret, so that callers don't rely on
/// an incomplete result. The span runs from there to the end of the source.
pub fn find_ignored_yaml(source: &Source) -> Option<(IgnoredYaml, Span)> {
    let text = source.text();
    let spaced = SpacedYaml::new(text);
    let rest = |marker: Marker| {
        Span::new(
            YamlReader::new(text, spaced.as_ref()).byte_offset(marker.index()),
            text.len(),
        )
    };
    let mut document_end = None;
    for event in Parser::new_from_str(spaced.as_ref().map_or(text, |it| &it.text)) {
        match (event, document_end) {
            (Ok((Event::DocumentStart(_), _)) | Err(_), Some(end)) => {
                return Some((IgnoredYaml::Document, rest(end)));
            }
            (Err(_), None) => break,
            (Ok((event, span)), _) => match event {
                Event::Scalar(.., Some(_))
                | Event::SequenceStart(_, Some(_))
                | Event::MappingStart(_, Some(_)) => {
                    return Some((IgnoredYaml::Tag, rest(span.start)));
                }
                Event::DocumentEnd => document_end = Some(span.start),
                _ => {}
            },
        }
    }
    None
}

/// A sequence or mapping whose end hasn't been reached yet.
struct OpenCollection {
    start: u32,
    /// The parser's ID for the collection's anchor, or 0 if it has none.
    anchor: usize,
    kind: CollectionKind,
}

enum CollectionKind {
    Sequence(Vec<Expression>),
    /// The entries so far, and the key that is still waiting for its value, if any.
    Mapping(Vec<EntryExpression>, Option<KeyExpression>),
}

/// Builds an `Expression` from the parser's events, using a stack of open collections.
struct YamlReader {
    /// Maps the parser's character indices to byte offsets in the original text. `None` if the two
    /// are identical.
    byte_offsets: Option<Vec<u32>>,
    length: usize,
    open: Vec<OpenCollection>,
    /// How many open collections are being skipped because they exceed [`MAX_DEPTH`].
    skipped_depth: usize,
    root: Option<Expression>,
    /// The anchored values by anchor ID, each with its size according to `count_values`.
    anchors: HashMap<usize, (Expression, usize)>,
    /// The number of values built so far, including the copies made for anchors and aliases.
    value_count: usize,
    /// The span of the first value that is nested too deeply.
    too_deep: Option<Span>,
    /// The offsets of the unquoted `<<` scalars seen so far, or `None` if merging is disabled.
    merge_keys: Option<HashSet<u32>>,
}

impl YamlReader {
    fn new(text: &str, spaced: Option<&SpacedYaml>) -> Self {
        let offsets = || text.char_indices().map(|(at, _)| at as u32).collect();
        Self {
            byte_offsets: match spaced {
                Some(spaced) => Some(spaced.byte_offsets.clone()),
                None => (!text.is_ascii()).then(offsets),
            },
            length: text.len(),
            open: Vec::new(),
            skipped_depth: 0,
            root: None,
            anchors: HashMap::new(),
            value_count: 0,
            too_deep: None,
            merge_keys: None,
        }
    }

    fn byte_offset(&self, character: usize) -> usize {
        let offset = match &self.byte_offsets {
            Some(offsets) => offsets.get(character).map(|at| *at as usize),
            None => Some(character),
        };
        offset.unwrap_or(self.length).min(self.length)
    }

    fn read_event(&mut self, event: Event, span: Span) {
        let is_start = matches!(event, Event::SequenceStart(..) | Event::MappingStart(..));
        if self.skipped_depth > 0 || (is_start && self.open.len() == MAX_DEPTH) {
            self.too_deep.get_or_insert(span);
            match event {
                Event::SequenceStart(..) | Event::MappingStart(..) => self.skipped_depth += 1,
                Event::SequenceEnd | Event::MappingEnd => self.skipped_depth -= 1,
                _ => {}
            }
            if self.skipped_depth == 0 {
                self.add_value(0, unreadable(span));
            }
            return;
        }
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                if let Some(keys) = &mut self.merge_keys
                    && (&*text, style) == ("<<", ScalarStyle::Plain)
                {
                    keys.insert(span.start);
                }
                let value = read_scalar(text, style, tag.as_deref(), span);
                self.add_value(anchor, value);
            }
            Event::Alias(anchor) => {
                let value = self.copy_anchor(anchor, span);
                self.add_value(0, value);
            }
            Event::SequenceStart(anchor, _) => {
                self.open_collection(anchor, span, CollectionKind::Sequence(Vec::new()));
            }
            Event::MappingStart(anchor, _) => {
                self.open_collection(anchor, span, CollectionKind::Mapping(Vec::new(), None));
            }
            Event::SequenceEnd | Event::MappingEnd => self.close_collection(span),
            Event::Nothing
            | Event::StreamStart
            | Event::StreamEnd
            | Event::DocumentStart(_)
            | Event::DocumentEnd => {}
        }
    }

    fn open_collection(&mut self, anchor: usize, span: Span, kind: CollectionKind) {
        let start = span.start;
        self.open.push(OpenCollection {
            start,
            anchor,
            kind,
        });
    }

    /// Closes the innermost open sequence or mapping. `end` is the span of its closing bracket. If
    /// that span is empty, as in block style, the collection ends with its last value.
    fn close_collection(&mut self, end: Span) {
        let Some(OpenCollection {
            start,
            anchor,
            kind,
        }) = self.open.pop()
        else {
            return;
        };
        let (kind, last_end) = match kind {
            CollectionKind::Sequence(values) => {
                let last_end = values.last().map(|value| value.span.end);
                (ExpressionKind::Tuple(values), last_end)
            }
            CollectionKind::Mapping(entries, _) => {
                let last_end = entries.last().map(|entry| entry.value.span.end);
                let entries = match self.merge_keys.as_ref().filter(|it| !it.is_empty()) {
                    Some(keys) => merge_entries(entries, keys),
                    None => entries,
                };
                (ExpressionKind::Object(entries), last_end)
            }
        };
        let end = if end.is_empty() {
            last_end.unwrap_or(start)
        } else {
            end.end
        };
        let span: Span = (start..end.max(start)).into();
        self.add_value(anchor, Expression { span, kind });
    }

    fn add_value(&mut self, anchor: usize, value: Expression) {
        if anchor > 0 {
            let size = count_values(&value);
            self.value_count += size;
            if Limit::ValueSize.allows(self.value_count) {
                self.anchors.insert(anchor, (value.clone(), size));
            }
        }
        match self.open.last_mut().map(|collection| &mut collection.kind) {
            None => self.root = Some(value),
            Some(CollectionKind::Sequence(values)) => {
                self.value_count += 1;
                values.push(value);
            }
            Some(CollectionKind::Mapping(entries, key)) => match key.take() {
                Some(key) => {
                    self.value_count += 1;
                    entries.push(EntryExpression { key, value });
                }
                None => *key = Some(read_key(value)),
            },
        }
    }

    /// Resolves an alias to a copy of the anchored value, which keeps its original spans. The
    /// result is unreadable if the alias occurs inside that value, or if the value is nested too
    /// deeply.
    fn copy_anchor(&mut self, anchor: usize, span: Span) -> Expression {
        let Some((value, size)) = self.anchors.get(&anchor) else {
            return unreadable(span);
        };
        self.value_count += size;
        if depth(value) > MAX_DEPTH {
            self.too_deep.get_or_insert(span);
            return unreadable(span);
        }
        value.clone()
    }

    fn finish(self) -> Expression {
        self.root.unwrap_or(Expression {
            span: Span::empty_at(0),
            kind: ExpressionKind::Null,
        })
    }

    /// Closes all open collections after an error and returns the partial tree. The last value is
    /// marked unreadable, because it may continue past the error.
    fn finish_after_error(mut self) -> Expression {
        if self.skipped_depth > 0 {
            self.add_value(0, unreadable(Span::empty_at(0)));
        }
        let last_value = match self.open.last_mut().map(|collection| &mut collection.kind) {
            Some(CollectionKind::Sequence(values)) => values.last_mut(),
            Some(CollectionKind::Mapping(entries, None)) => {
                entries.last_mut().map(|entry| &mut entry.value)
            }
            _ => None,
        };
        if let Some(value) = last_value {
            value.kind = ExpressionKind::Unreadable;
        }
        while let Some(collection) = self.open.last() {
            if let CollectionKind::Mapping(_, Some(key)) = &collection.kind {
                let end = key.span().range().end;
                self.add_value(0, unreadable(Span::empty_at(end)));
            }
            self.close_collection(Span::empty_at(0));
        }
        self.finish()
    }
}

/// Expands the merge keys in a mapping, following <https://yaml.org/type/merge.html>.
///
/// The mapping's own entries take precedence, followed by the merged mappings in order. A merge key
/// is kept as an ordinary entry unless its value is a mapping or a list of mappings.
fn merge_entries(entries: Vec<EntryExpression>, merge_keys: &HashSet<u32>) -> Vec<EntryExpression> {
    let is_mapping = |value: &Expression| matches!(value.kind, ExpressionKind::Object(_));
    let is_merge = |entry: &EntryExpression| {
        let value = &entry.value;
        merge_keys.contains(&entry.key.span().start)
            && (is_mapping(value)
                || matches!(&value.kind, ExpressionKind::Tuple(all) if all.iter().all(is_mapping)))
    };
    let name = |entry: &EntryExpression| Some(entry.key.literal()?.0.to_owned());
    let mut names: HashSet<_> = entries.iter().filter_map(name).collect();
    let mut merged = Vec::new();
    for entry in entries {
        if !is_merge(&entry) {
            merged.push(entry);
            continue;
        }
        let mappings = match entry.value.kind {
            ExpressionKind::Tuple(all) => all.into_iter().map(|it| it.kind).collect(),
            mapping => vec![mapping],
        };
        for mapping in mappings {
            if let ExpressionKind::Object(inherited) = mapping {
                let is_new =
                    |entry: &EntryExpression| name(entry).is_none_or(|it| names.insert(it));
                merged.extend(inherited.into_iter().filter(is_new));
            }
        }
    }
    merged
}

fn depth(value: &Expression) -> usize {
    1 + value.children().into_iter().map(depth).max().unwrap_or(0)
}

/// Estimates the size of `value` by counting it and its descendants. A long string or key is
/// weighted as the number of values that would take up the same memory.
fn count_values(value: &Expression) -> usize {
    let text_length = match &value.kind {
        ExpressionKind::Tuple(_) => 0,
        ExpressionKind::Object(entries) => entries
            .iter()
            .map(|entry| entry.key.span().range().len())
            .sum(),
        _ => value.span.range().len(),
    };
    let parts = value.children().into_iter();
    1 + text_length / size_of::<Expression>() + parts.map(count_values).sum::<usize>()
}

/// Converts a scalar to an expression, following YAML's core schema. Only an unquoted, untagged
/// scalar can be `null`, a boolean or a number; anything else is a string.
fn read_scalar(text: Cow<str>, style: ScalarStyle, tag: Option<&Tag>, span: Span) -> Expression {
    let is_quoted = matches!(style, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted);
    let is_plain = style == ScalarStyle::Plain && tag.is_none();
    let kind = match &*text {
        "" | "~" | "null" | "Null" | "NULL" if is_plain => ExpressionKind::Null,
        "true" | "True" | "TRUE" if is_plain => ExpressionKind::Bool(true),
        "false" | "False" | "FALSE" if is_plain => ExpressionKind::Bool(false),
        number if is_plain && is_number(number) => ExpressionKind::Number(number.into()),
        _ => {
            let quote = usize::from(is_quoted && span.len() > 1);
            let range = span.range();
            let inner = Span::new(range.start + quote, range.end - quote);
            let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
            ExpressionKind::Template(Template::literal(&text, inner, is_block))
        }
    };
    Expression { span, kind }
}

/// Whether `text` is a decimal number. Infinity, hexadecimal and octal numbers aren't expected in
/// configuration, so they are read as strings.
fn is_number(text: &str) -> bool {
    let digits = text.trim_prefix('-');
    digits.starts_with(|first: char| first.is_ascii_digit()) && text.parse::<f64>().is_ok()
}

/// Converts a parsed value to a mapping key. Scalars of any type become names, so `1` and `true`
/// are the keys `"1"` and `"true"`.
fn read_key(key: Expression) -> KeyExpression {
    let (text, span) = match (&key.kind, key.literal()) {
        (ExpressionKind::Null, _) => ("null".into(), key.span),
        (ExpressionKind::Bool(value), _) => (value.to_string().into(), key.span),
        (ExpressionKind::Number(number), _) => (number.clone(), key.span),
        (_, Some((text, span))) => (text.into(), span),
        (_, None) => return KeyExpression::Expression(key),
    };
    KeyExpression::Name(Name { text, span })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Renders the tree compactly, as in `{a: "x", b: [1, null]}`, with `?` for unreadable values.
    fn outline(value: &Expression) -> String {
        match &value.kind {
            ExpressionKind::Null => "null".to_owned(),
            ExpressionKind::Bool(value) => value.to_string(),
            ExpressionKind::Number(number) => number.to_string(),
            ExpressionKind::Tuple(values) => {
                let values: Vec<_> = values.iter().map(outline).collect();
                format!("[{}]", values.join(", "))
            }
            ExpressionKind::Object(entries) => {
                let entry = |entry: &EntryExpression| match &entry.key {
                    KeyExpression::Name(name) => {
                        format!("{}: {}", name.text, outline(&entry.value))
                    }
                    KeyExpression::Expression(key) => {
                        format!("({}): {}", outline(key), outline(&entry.value))
                    }
                };
                let entries: Vec<_> = entries.iter().map(entry).collect();
                format!("{{{}}}", entries.join(", "))
            }
            ExpressionKind::Unreadable => "?".to_owned(),
            _ => format!("{:?}", value.literal().unwrap().0),
        }
    }

    #[track_caller]
    fn check(text: &str, expected: &str) {
        let (root, error) = parse_yaml(&Source::new(text));
        assert_eq!((&*outline(&root), error), (expected, None), "{text}");
    }

    #[test]
    fn a_merge_key_adds_the_entries_that_a_mapping_lacks() {
        for (mapping, expected) in [
            ("{x: 0, <<: *a}", "{x: 0, y: 1}"),
            ("{<<: [*b, *a], y: 0}", "{x: 2, y: 0}"),
            ("{<<: {<<: *a, z: 3}}", "{x: 1, y: 1, z: 3}"),
            ("{'<<': *b}", "{<<: {x: 2}}"),
            ("{<<: [1]}", "{<<: [1]}"),
        ] {
            check(
                &format!("[&a {{x: 1, y: 1}}, &b {{x: 2}}, {mapping}]"),
                &format!("[{{x: 1, y: 1}}, {{x: 2}}, {expected}]"),
            );
        }
    }

    #[test]
    fn values_have_the_types_of_yaml() {
        check("", "null");
        check("# only a comment\n", "null");
        check(
            "a: x\nb: \"1\"\nc: 1.10\nd: yes\n",
            r#"{a: "x", b: "1", c: 1.10, d: "yes"}"#,
        );
        check(
            "a: true\nb:\nc: ~\nd: -3\ne: 1-2\n",
            r#"{a: true, b: null, c: null, d: -3, e: "1-2"}"#,
        );
        check(
            "a:\n  - b: 1\n    c: 'it''s'\n  -\n",
            r#"{a: [{b: 1, c: "it's"}, null]}"#,
        );
        check(
            "a: |\n  x\n  y\nb: >-\n  x\n  y\n",
            r#"{a: "x\ny\n", b: "x y"}"#,
        );
        check(
            "a: !!str 12\nb: ${{ vars.X }}\n",
            r#"{a: "12", b: "${{ vars.X }}"}"#,
        );
        check(
            "1: a\ntrue: b\n[x]: c\n",
            r#"{1: "a", true: "b", (["x"]): "c"}"#,
        );
        check("a: 1\n---\nb: 2\n", "{a: 1}");
    }

    #[test]
    fn spans_are_bytes_without_quotes() {
        let source = Source::new("é: ü\r\nb:\r\n  - n: \"ä\"\r\n\r\n# end\r\n");
        let (root, _) = parse_yaml(&source);
        assert_eq!(source.slice(root.span), "é: ü\r\nb:\r\n  - n: \"ä\"");
        let ExpressionKind::Object(entries) = &root.kind else {
            panic!("{root:?}");
        };
        assert_eq!(source.slice(entries[0].key.span()), "é");
        assert_eq!(source.slice(entries[0].value.span), "ü");
        let list = entries[1].value.children();
        let (text, inner) = list[0].children()[0].literal().unwrap();
        assert_eq!((text, source.slice(inner)), ("ä", "ä"));
    }

    #[test]
    fn spans_of_quoted_texts_end_at_the_quote() {
        for text in [
            "\"a b\" \n",
            "[ 'a b' , 1 ]",
            "{ x: \"a b\" }",
            "'a b' # 'c'",
            "- 'a b'",
            "- &é 'a b'",
            "- !!str &x # 'c'\n  \"a b\"",
        ] {
            let source = Source::new(text);
            let mut value = &parse_yaml(&source).0;
            while let Some(first) = value.children().first().copied() {
                value = first;
            }
            assert_eq!(source.slice(value.literal().unwrap().1), "a b", "{text}");
        }
        for quoted in [r#""a \" b""#, "'a '' b'"] {
            let source = Source::new(quoted);
            let (value, _) = parse_yaml(&source);
            assert_eq!(source.slice(value.span), quoted);
        }
    }

    #[test]
    fn aliases_have_the_value_of_their_anchor() {
        check("a: &x [1, 2]\nb: *x\n", "{a: [1, 2], b: [1, 2]}");
        check("a: &x\n  b: *x\n", "{a: {b: ?}}");
        let mut bomb = "a0: &a0 [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]\n".to_owned();
        for level in 1..20 {
            let aliases = vec![format!("*a{}", level - 1); 10].join(", ");
            bomb += &format!("a{level}: &a{level} [{aliases}]\n");
        }
        let (root, error) = parse_yaml(&Source::new(&bomb));
        assert!(count_values(&root) < 2 * Limit::ValueSize.maximum());
        assert!(matches!(error, Some(SyntaxError::TooLarge(_))));

        for anchored in ["TEXT", "{? TEXT : 1}"] {
            let anchored = anchored.replace("TEXT", &"x".repeat(100_000));
            let text = format!("[&a {anchored}{}]", ", *a".repeat(500));
            let (root, error) = parse_yaml(&Source::new(&text));
            assert!(root.children().len() < 500);
            assert!(matches!(error, Some(SyntaxError::TooLarge(_))));
        }

        let chain = (0..400).map(|level| format!("- &a{} [*a{level}]\n", level + 1));
        let (root, _) = parse_yaml(&Source::new(&format!(
            "- &a0 1\n{}",
            String::from_iter(chain)
        )));
        assert!(depth(&root) < 2 * MAX_DEPTH);
    }

    #[test]
    fn everything_before_a_syntax_error_is_read() {
        let read = |text: &str| {
            let source = Source::new(text);
            let (root, error) = parse_yaml(&source);
            let error = error.expect("a syntax error").span();
            (outline(&root), source.slice(error).to_owned())
        };
        let found = |outline: &str, at: &str| (outline.to_owned(), at.to_owned());
        assert_eq!(read("a: 1\nb: c: d\ne: 1\n"), found("{a: 1, b: ?}", ":"));
        assert_eq!(read("a: 1\nb: [1, 2\nc: 3\n"), found("{a: 1, b: [?]}", ":"));
        assert_eq!(read("a: 1\nb: @x\n"), found("{a: 1, b: ?}", "@"));
        assert_eq!(read("a:\n  - n: x\n    va\n"), found("{a: [{n: ?}]}", ""));
    }

    #[test]
    fn any_depth_can_be_read() {
        for depth in [MAX_DEPTH, MAX_DEPTH + 1, 20_000] {
            for text in [
                "[".repeat(depth) + "1" + &"]".repeat(depth),
                "- ".repeat(depth) + "1",
            ] {
                let (root, error) = parse_yaml(&Source::new(&text));
                let is_incomplete = error.is_some() || outline(&root).contains('?');
                assert_eq!(is_incomplete, depth > MAX_DEPTH, "{depth}");
            }
        }
    }
}
