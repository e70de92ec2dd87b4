//! Completes the keys and values of gantrycd's identity and realm tags, in any map that ends up in
//! a resource's tags or a provider's default tags. The identity tag overrides an object's ID, and
//! the realm tag tells apart objects with equal IDs, such as those on different emulators.
//!
//! Other language servers complete everything else in the same editor, so nothing is offered unless
//! the map is known to contain tags. To find out, we insert a probe key at the cursor and evaluate
//! the edited file to see where the key ends up. This also works for a map that is defined in
//! `locals` and used as tags elsewhere.

use std::iter::once;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, TagDestination, find_tag_destination};
use gantrycd_base::text::{Source, Span, count_noun};
use gantrycd_identity::{Realm, TagScheme};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::{CursorContext, CursorWord, WordKind};

use super::{Completion, CompletionKind, closers};

/// A quoted key that doesn't occur in real files. It is inserted at the cursor to trace where the
/// map entry ends up.
const PROBE: &str = "\"gantrycd:(on trial)\"";

/// Completes a tag key or value at byte `offset`. Returns `None` for JSON files.
pub(super) fn complete(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<Vec<Completion>> {
    let cursor = file.syntax()?.cursor_context(offset)?;
    let completer = TagCompleter {
        source: file.source(),
        path: &file.path,
        offset,
        cursor: &cursor,
    };
    match &cursor.words_before[..] {
        [] => completer.complete_keys(snapshot),
        [key, equals] if equals.kind == WordKind::Equals => {
            completer.complete_values(snapshot, *key)
        }
        _ => None,
    }
}

/// Whether a realm tag key precedes the cursor on its line, in which case completion may offer the
/// realms of other stacks.
pub(super) fn follows_realm_key(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> bool {
    let line = file
        .source()
        .slice(file.source().line_start(offset)..offset);
    snapshot
        .registry
        .tag_schemes()
        .any(|scheme| line.contains(scheme.realm_key))
}

/// The source text and syntactic context of one completion request.
struct TagCompleter<'a> {
    source: &'a Source,
    path: &'a Arc<Path>,
    offset: u32,
    cursor: &'a CursorContext,
}

/// A copy of the file in which [`PROBE`] replaces the map entry at the cursor.
struct ProbedFile {
    file: Arc<ConfigFile>,
    probe_key: Span,
    /// The map's other keys, without quotes.
    other_keys: Vec<String>,
}

impl TagCompleter<'_> {
    fn complete_keys(&self, snapshot: &Snapshot) -> Option<Vec<Completion>> {
        let word = self.word();
        let typed = self.typed_text();
        if !all_keys(snapshot).any(|key| key.starts_with(typed)) || self.is_before_quote() {
            return None;
        }
        let has_value = self.is_followed_by(&["=", ":"]);
        let value = if has_value { "" } else { " = \"\"" };
        let entry = format!("{PROBE}{value}");
        let span = self.span_with_quotes(word);
        let (probed, destination) = self.find_destination(snapshot, span, &entry)?;
        let keys = destination
            .schemes
            .iter()
            .flat_map(|scheme| [(scheme.realm_key, *scheme), (scheme.identity_key, *scheme)]);
        let unused_keys = keys.filter(|(key, _)| {
            key.starts_with(typed) && !probed.other_keys.iter().any(|tag| tag == key)
        });
        let complete = |(key, scheme): (&str, &TagScheme)| {
            let quoted_key = word.kind.complete_string(key);
            // If the closing quote already exists, the edit ends before it and can't append ` = `.
            let (value, snippet) = if has_value || word.kind == WordKind::Text(true) {
                ("", None)
            } else {
                (" = ", Some(format!("{quoted_key} = \"$1\"")))
            };
            let about = describe_key(key == scheme.realm_key, &destination);
            Completion {
                new_text: quoted_key + value,
                snippet,
                ..Completion::new(key, CompletionKind::Key, about, word.span)
            }
        };
        Some(unused_keys.map(complete).collect())
    }

    fn complete_values(&self, snapshot: &Snapshot, key: CursorWord) -> Option<Vec<Completion>> {
        let name = self.source.slice(key.span);
        let is_text = matches!(key.kind, WordKind::Text(true) | WordKind::Name);
        let word = self.word();
        let typed = self.typed_text();
        let in_quotes = matches!(word.kind, WordKind::Text(_));
        // An unquoted word is the start of a reference, unless it could become `null`.
        let accepts_literal = in_quotes || typed.is_empty() || "null".starts_with(typed);
        let has_template = ["${", "%{"].iter().any(|it| typed.contains(it));
        if has_template
            || !is_text
            || !all_keys(snapshot).any(|key| key == name)
            || !accepts_literal
            || self.is_before_quote()
        {
            return None;
        }
        let start = self.span_with_quotes(key).start;
        let item: Span = (start..self.span_with_quotes(word).end).into();
        let entry = format!("{PROBE} = \"\"");
        let (_, destination) = self.find_destination(snapshot, item, &entry)?;
        let scheme = destination
            .schemes
            .iter()
            .find(|scheme| scheme.keys().contains(&name))?;
        let value = |value: &str, detail: String, about: &str| Completion {
            detail: Some(detail),
            new_text: word.kind.complete_string(value),
            ..Completion::new(value, CompletionKind::Value, about, word.span)
        };
        if name == scheme.identity_key {
            let about = describe_opt_out(&destination);
            return Some(vec![value("null", "opt out".to_owned(), about)]);
        }
        if !in_quotes && !typed.is_empty() {
            return None;
        }
        let mut realms = self.realms_in_use(snapshot, typed);
        realms.retain(|(realm, _)| scheme.parse_realm(realm).is_ok());
        let offered = realms.into_iter().map(|(realm, stacks)| {
            let detail = format!("used by {}", count_noun(stacks, "stack"));
            value(&realm, detail, "")
        });
        Some(offered.collect())
    }

    /// Lists the realms in use with their stack counts, most frequent first. The half-typed realm
    /// at the cursor is omitted unless a stack that this file doesn't affect also uses it.
    fn realms_in_use(&self, snapshot: &Snapshot, typed: &str) -> Vec<(String, usize)> {
        let readers = snapshot.stacks_affected_by(self.path);
        // While the user is typing, a stack's outline may still list the realm as it was before the
        // latest keystrokes.
        let first = readers.first().map(|id| snapshot.stacks.lazy(*id));
        let is_replaced = |realm: &Realm| {
            first.is_some_and(|it| {
                it.outline.realms.contains(realm) && !it.force().realms.contains(realm)
            })
        };
        let is_only_typed = |realm: &Realm| {
            let mut users = snapshot
                .stacks
                .iter_lazy()
                .filter(|it| it.outline.realms.contains(realm));
            users.all(|stack| readers.contains(&stack.id))
                && (realm.as_str() == typed || is_replaced(realm))
        };
        let counts = snapshot
            .realms()
            .iter()
            .map(|(realm, count)| (realm, *count));
        let mut realms: Vec<_> = counts
            .filter(|(realm, _)| !is_only_typed(realm))
            .map(|(realm, count)| (realm.as_str().to_owned(), count))
            .collect();
        realms.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        realms
    }

    /// Returns the word at the cursor. An unterminated string is taken to end at the cursor, since
    /// it would otherwise include the rest of the line.
    fn word(&self) -> CursorWord {
        let mut word = self.cursor.word;
        if word.kind == WordKind::Text(false) {
            word.span.end = self.offset;
        }
        word
    }

    /// Returns the part of the word before the cursor.
    fn typed_text(&self) -> &str {
        let start = self.cursor.word.span.start;
        self.source.slice(start..self.offset)
    }

    /// Returns the span of `word`, including any quotes.
    fn span_with_quotes(&self, word: CursorWord) -> Span {
        let Span { start, end } = word.span;
        match word.kind {
            WordKind::Text(is_closed) => Span {
                start: start - 1,
                end: end + u32::from(is_closed),
            },
            _ => word.span,
        }
    }

    /// Returns the rest of the line after the word, without leading whitespace.
    fn rest_of_line(&self) -> &str {
        let end = self.span_with_quotes(self.word()).end;
        let rest = self.source.text().get(end as usize..).unwrap_or_default();
        rest.lines().next().unwrap_or_default().trim_start()
    }

    fn is_followed_by(&self, marks: &[&str]) -> bool {
        marks
            .iter()
            .any(|mark| self.rest_of_line().starts_with(mark))
    }

    /// Whether a string starts right after the cursor, or the cursor is on a token that can't be
    /// completed.
    fn is_before_quote(&self) -> bool {
        let word = self.cursor.word;
        let rest = self.source.text().get(self.offset as usize..);
        word.kind == WordKind::Other
            || word.kind == WordKind::Name
                && word.span.is_empty()
                && rest.is_some_and(|it| it.starts_with('"'))
    }

    /// Determines which tags `entry` would end up in if it replaced `span`, or returns `None` if it
    /// wouldn't become a tag. `entry` must start with [`PROBE`].
    fn find_destination(
        &self,
        snapshot: &Snapshot,
        span: Span,
        entry: &str,
    ) -> Option<(ProbedFile, TagDestination)> {
        // A map entry must be directly inside braces.
        self.cursor
            .open_brackets
            .last()
            .filter(|bracket| bracket.bracket == b'{')?;
        let is_last =
            self.rest_of_line().is_empty() || self.is_followed_by(&[",", "}", "=", ":", "#", "//"]);
        let mut text = entry.to_owned();
        if !is_last {
            text.push('\n');
        }
        let probed = self.with_probe(span, &text)?;
        let destination = find_tag_destination(snapshot, &probed.file, probed.probe_key);
        destination.is_any().then_some((probed, destination))
    }

    /// Parses a copy of the file with `span` replaced by `entry`, closing as many open brackets as
    /// it takes to make the block valid. If no attempt is valid, returns the first in which the
    /// probe parses as a map entry.
    fn with_probe(&self, span: Span, entry: &str) -> Option<ProbedFile> {
        let key = Span::new(span.range().start, span.range().start + PROBE.len());
        let mut closing = String::new();
        let mut first = None;
        for closer in once("").chain(closers(self.cursor)) {
            closing.push_str(closer);
            let text = self.source.text();
            let range = span.range();
            let changed = [&text[..range.start], entry, &closing, &text[range.end..]].concat();
            let file = ConfigFile::parse(self.path.clone(), Source::new(&changed));
            let Some(probe_entry) = file.entry_at(key) else {
                continue;
            };
            let other_entries = probe_entry
                .entries()
                .iter()
                .filter(|entry| entry.key.span() != key);
            let beside = other_entries.filter_map(|entry| Some(entry.key.literal()?.0.to_owned()));
            let is_valid = match file.block_at(key.start) {
                Some(block) => file.body(block.id).errors.is_empty(),
                None => file.top_level().errors.is_empty(),
            };
            let probed = ProbedFile {
                other_keys: beside.collect(),
                file: file.into(),
                probe_key: key,
            };
            if is_valid {
                return Some(probed);
            }
            first = first.or(Some(probed));
        }
        first
    }
}

/// Returns the identity and realm tag keys of all providers.
fn all_keys(snapshot: &Snapshot) -> impl Iterator<Item = &'static str> {
    snapshot.registry.tag_schemes().flat_map(TagScheme::keys)
}

fn describe_key(is_realm: bool, destination: &TagDestination) -> &'static str {
    match (is_realm, destination.own_tags) {
        (true, _) => {
            "Distinguishes resources that have the same ID but are different objects, for example \
             in two emulators."
        }
        (_, true) => {
            "Sets the ID that gantrycd uses for this resource, overriding the one in the state. \
             `\"null\"` opts it out."
        }
        (_, false) => {
            "Only `\"null\"` is allowed here. It opts out every resource that uses this provider."
        }
    }
}

fn describe_opt_out(destination: &TagDestination) -> &'static str {
    if destination.own_tags {
        "Opts this resource out of having an identity, so gantrycd ignores it when looking for \
         duplicates and dependencies."
    } else {
        "Opts this provider's resources out of having an identity, so gantrycd ignores them when \
         looking for duplicates and dependencies."
    }
}
