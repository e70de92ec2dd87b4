//! Searches the texts of all stacks in parallel, and keeps only the best matches.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{IndexedName, IndexedNameKind, SearchIndex};
use memchr::memmem::Finder;
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use super::MAX_SYMBOLS;

/// How well a text matches, and its length. Lower is better.
pub type Rank = (SymbolMatch, u32);

/// The kind of a match, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SymbolMatch {
    /// The query is the id.
    Id,
    /// The query is the address, or the name of the stack.
    Address,
    /// The text starts with the query, or the query is the realm.
    Start,
    /// A word starts with the query.
    Word,
    /// The text contains the query.
    Substring,
}

/// A matching row or stack. The order is that of the result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SearchHit {
    pub rank: Rank,
    /// Position in [`Snapshot::stacks`].
    pub stack: u32,
    /// `None` for the stack itself.
    pub row: Option<RowId>,
}

/// The best hits of one thread. The list grows to twice [`MAX_SYMBOLS`], then drops the worst hits.
#[derive(Default)]
struct BestHits {
    hits: Vec<SearchHit>,
    /// The last hit of a full result. Worse hits are not needed.
    limit: Option<SearchHit>,
}

impl BestHits {
    fn accepts(&self, hit: SearchHit) -> bool {
        self.limit.is_none_or(|limit| hit < limit)
    }

    fn push(&mut self, hit: SearchHit) {
        if self.accepts(hit) {
            self.hits.push(hit);
            if self.hits.len() == 2 * MAX_SYMBOLS {
                self.keep_best();
            }
        }
    }

    /// Sorts the hits, and keeps one for each of the best rows.
    fn keep_best(&mut self) {
        self.hits.sort();
        let mut seen = FxHashSet::default();
        self.hits
            .retain(|hit| seen.len() < MAX_SYMBOLS && seen.insert((hit.stack, hit.row)));
        self.limit = self.hits.get(MAX_SYMBOLS - 1).copied();
    }

    fn merge(mut self, other: Self) -> Self {
        other.hits.into_iter().for_each(|it| self.push(it));
        self
    }
}

/// The rows and stacks that match a lower-case query, the best first, each once.
pub fn search(
    snapshot: &Snapshot,
    query: &str,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Vec<SearchHit> {
    let query = SymbolQuery {
        text: query,
        anywhere: Finder::new(query),
        at_start: Finder::new(&[&[SearchIndex::SEPARATOR], query.as_bytes()].concat()).into_owned(),
    };
    // Each part finds its own limit, so few parts are faster than many.
    let part_length = snapshot.stacks.len() / (2 * rayon::current_num_threads());
    let stacks = snapshot
        .stacks
        .par_plan_all()
        .enumerate()
        .with_min_len(part_length);
    let parts = stacks.fold(BestHits::default, |mut best, (at, stack)| {
        if !is_cancelled() {
            let mut search = StackSearch {
                query: &query,
                index: stack.search_index(),
                stack: at as u32,
                best: &mut best,
            };
            search.search_names();
            search.search_in_named_stack(&stack.name);
        }
        best
    });
    let mut best = parts.reduce(BestHits::default, BestHits::merge);
    best.keep_best();
    best.hits
}

/// A lower-case query.
struct SymbolQuery<'a> {
    text: &'a str,
    anywhere: Finder<'a>,
    /// Finds the query only at the start of a name.
    at_start: Finder<'a>,
}

/// Shorter queries match only the start of a name, because nearly every name contains them.
const MIN_SUBSTRING_LENGTH: usize = 3;

/// A search in the text of one stack.
struct StackSearch<'a> {
    query: &'a SymbolQuery<'a>,
    index: &'a SearchIndex,
    stack: u32,
    best: &'a mut BestHits,
}

impl StackSearch<'_> {
    fn hit(&self, kind: SymbolMatch, length: u16, row: Option<RowId>) -> SearchHit {
        SearchHit {
            rank: (kind, length.into()),
            stack: self.stack,
            row,
        }
    }

    /// Searches only the names that are short enough to get into the result.
    fn search_names(&mut self) {
        let length = self.query.text.len();
        if length == 0 {
            return self.best.push(self.hit(SymbolMatch::Start, 0, None));
        }
        let accepts =
            |kind, name: &IndexedName| self.best.accepts(self.hit(kind, name.length, None));
        let (short, long) = split_while(&self.index.names, |name| {
            length >= MIN_SUBSTRING_LENGTH && accepts(SymbolMatch::Word, name)
        });
        // A name that equals the query ranks higher than `Start`.
        let (long, _) = split_while(long, |name| {
            usize::from(name.length) <= length || accepts(SymbolMatch::Start, name)
        });
        self.find_in(short, &self.query.anywhere);
        self.find_in(long, &self.query.at_start);
    }

    /// Adds all matches in a run of names.
    fn find_in(&mut self, mut names: &[IndexedName], finder: &Finder) {
        let (Some(first), Some(last)) = (names.first(), names.last()) else {
            return;
        };
        let (text, mut from) = (&self.index.text()[..last.end()], first.start() - 1);
        while let Some(found) = finder.find(&text[from..]) {
            let end = from + found + finder.needle().len();
            while names[0].end() < end {
                names = &names[1..];
            }
            let kind = self.match_kind(&names[0], end - self.query.text.len());
            self.best
                .push(self.hit(kind, names[0].length, names[0].row()));
            // After a `Substring` match, the same name may still have a better match.
            from = match kind {
                SymbolMatch::Substring => from + found + 1,
                _ => names[0].end(),
            };
        }
    }

    /// The kind of the match at a byte of the text.
    fn match_kind(&self, name: &IndexedName, at: usize) -> SymbolMatch {
        if usize::from(name.length) == self.query.text.len() {
            return match name.kind {
                IndexedNameKind::Id => SymbolMatch::Id,
                IndexedNameKind::Stack | IndexedNameKind::Address => SymbolMatch::Address,
                IndexedNameKind::Realm => SymbolMatch::Start,
            };
        }
        match self.index.text()[at - 1] {
            SearchIndex::SEPARATOR => SymbolMatch::Start,
            // Letters outside of ASCII are part of a word.
            before if before.is_ascii_alphanumeric() || !before.is_ascii() => {
                SymbolMatch::Substring
            }
            _ => SymbolMatch::Word,
        }
    }

    /// Finds `STACK/ADDRESS`: the name of the stack or its end, and the start of an address.
    fn search_in_named_stack(&mut self, stack_name: &str) {
        for (slash, _) in self.query.text.match_indices('/') {
            let (left, right) = (
                &self.query.text[..slash],
                &self.query.text.as_bytes()[slash + 1..],
            );
            let (kind_if_equal, kind) = match stack_name.to_ascii_lowercase().strip_suffix(left) {
                Some("") => (SymbolMatch::Address, SymbolMatch::Start),
                Some(rest) if rest.ends_with('/') => (SymbolMatch::Word, SymbolMatch::Word),
                _ => continue,
            };
            for name in &self.index.names {
                let text = &self.index.text()[name.start()..name.end()];
                if name.kind == IndexedNameKind::Address && text.starts_with(right) {
                    let kind = if text == right { kind_if_equal } else { kind };
                    self.best.push(self.hit(kind, name.length, name.row()));
                }
            }
        }
    }
}

/// Splits names before the first one for which `is_short` is false.
fn split_while(
    names: &[IndexedName],
    is_short: impl Fn(&IndexedName) -> bool,
) -> (&[IndexedName], &[IndexedName]) {
    match names.last() {
        Some(longest) if is_short(longest) => (names, &[]),
        _ => names.split_at(names.partition_point(is_short)),
    }
}
