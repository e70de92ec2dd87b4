//! The text search behind workspace symbols, for queries that aren't a complete ID.
//!
//! Each stack provides a search index containing its own name and the addresses, IDs and realms of
//! its [rows](gantrycd_identity::StateRow). We scan these in parallel, rank each match and keep the
//! best. A query such as `live/web/aws_s3` matches addresses within one stack.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{IndexedName, IndexedNameKind, Stack};
use rayon::prelude::*;

use super::MAX_SYMBOLS;

/// Queries shorter than this only match as a prefix, because almost every name would contain them.
const MIN_SUBSTRING_LENGTH: usize = 3;

/// The quality of a match, followed by the length of the matched name. Lower is better.
pub type Rank = (SymbolMatch, u32);

/// How a query matches a name, ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SymbolMatch {
    /// The query equals the ID.
    Id,
    /// The query equals the resource address or stack name.
    Address,
    /// The name starts with the query, or the query equals the realm.
    Start,
    /// A word within the name starts with the query.
    Word,
    /// The query occurs elsewhere in the name.
    Substring,
}

/// A resource instance or stack that matches the query. The derived ordering is the order of the
/// results.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SearchHit {
    pub rank: Rank,
    /// The stack's position in [`Snapshot::stacks`].
    pub stack: u32,
    /// The matching resource instance, or `None` if the stack itself matched.
    pub row: Option<RowId>,
}

/// Returns up to `MAX_SYMBOLS` distinct matches, best first. `query` must be lowercase.
pub fn search(
    snapshot: &Snapshot,
    query: &str,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Vec<SearchHit> {
    let stacks = snapshot.stacks.par_plan_all().enumerate();
    let mut hits: Vec<_> = stacks
        .take_any_while(|_| !is_cancelled())
        .flat_map_iter(|(position, stack)| search_stack(stack, position as u32, query))
        .collect();
    if hits.len() > MAX_SYMBOLS {
        hits.select_nth_unstable(MAX_SYMBOLS);
        hits.truncate(MAX_SYMBOLS);
    }
    hits.sort_unstable();
    hits
}

fn search_stack(stack: &Stack, position: u32, query: &str) -> Vec<SearchHit> {
    let hit = |rank, row| SearchHit {
        rank,
        stack: position,
        row,
    };
    if query.is_empty() {
        return vec![hit((SymbolMatch::Start, 0), None)];
    }
    let in_stack = strip_stack(query, &stack.name.to_ascii_lowercase());
    let rank = |name: &IndexedName| {
        let kind = in_stack.and_then(|it| match_address(name, it));
        let kind = kind.or_else(|| match_name(name, query))?;
        Some((kind, name.text.len() as u32))
    };
    let rows = stack.search_index().chunk_by(|a, b| a.row == b.row);
    rows.filter_map(|names| Some(hit(names.iter().filter_map(rank).min()?, names[0].row)))
        .collect()
}

fn match_name(IndexedName { text, kind, .. }: &IndexedName, query: &str) -> Option<SymbolMatch> {
    if let Some(rest) = text.strip_prefix(query) {
        return Some(match (rest, kind) {
            ("", IndexedNameKind::Id) => SymbolMatch::Id,
            ("", IndexedNameKind::Stack | IndexedNameKind::Address) => SymbolMatch::Address,
            _ => SymbolMatch::Start,
        });
    }
    if query.len() < MIN_SUBSTRING_LENGTH || !text.contains(query) {
        return None;
    }
    // Non-ASCII characters are treated as part of a word.
    let mut separators = text.match_indices(|it: char| it.is_ascii() && !it.is_alphanumeric());
    if separators.any(|(at, _)| text[at + 1..].starts_with(query)) {
        return Some(SymbolMatch::Word);
    }
    Some(SymbolMatch::Substring)
}

/// Tries to read `query` as `STACK/ADDRESS` for the given stack. Returns the address part, and
/// whether `STACK` is the full stack name as opposed to just its trailing path segments.
fn strip_stack<'a>(query: &'a str, stack: &str) -> Option<(&'a str, bool)> {
    query.rmatch_indices('/').find_map(|(slash, _)| {
        let before = stack.strip_suffix(&query[..slash])?;
        let is_whole = before.is_empty();
        (is_whole || before.ends_with('/')).then_some((&query[slash + 1..], is_whole))
    })
}

fn match_address(name: &IndexedName, (start, is_whole): (&str, bool)) -> Option<SymbolMatch> {
    match (name.kind, name.text.strip_prefix(start)?, is_whole) {
        (IndexedNameKind::Address, "", true) => Some(SymbolMatch::Address),
        (IndexedNameKind::Address, _, true) => Some(SymbolMatch::Start),
        (IndexedNameKind::Address, _, false) => Some(SymbolMatch::Word),
        _ => None,
    }
}
