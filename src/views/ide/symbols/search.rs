//! The text search behind workspace symbols, for queries that aren't a complete ID.
//!
//! A query can match a stack's name, or the addresses, IDs and realms of its
//! [rows](gantrycd_identity::StateRow). We scan these in parallel, rank each match and keep the
//! best. A query such as `live/web/aws_s3` matches addresses within one stack.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{LazyStack, Stack};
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
        .flat_map_iter(|(position, stack)| {
            search_stack(snapshot.stacks.lazy(stack.id), position as u32, query)
        })
        .collect();
    if hits.len() > MAX_SYMBOLS {
        hits.select_nth_unstable(MAX_SYMBOLS);
        hits.truncate(MAX_SYMBOLS);
    }
    hits.sort_unstable();
    hits
}

/// A stack's searchable strings in lowercase, each with its row. Rows are stored in a packed form,
/// so keeping these saves each search from unpacking them.
#[derive(Default)]
struct Terms {
    addresses: Vec<(RowId, Box<str>)>,
    /// The IDs of the current and the predicted identities.
    ids: Vec<(RowId, Box<str>)>,
    realms: Vec<(RowId, Box<str>)>,
}

impl Terms {
    fn new(stack: &Stack) -> Self {
        let mut terms = Self::default();
        for (id, row) in stack.temporary().rows.unpack_all().iter_enumerated() {
            let term = |text: &str| (id, text.to_ascii_lowercase().into());
            terms.addresses.push(term(&row.address.to_string()));
            let recorded = row.recorded_claim();
            let planned = row.predicted_claim().filter(|it| Some(*it) != recorded);
            for identity in recorded.into_iter().chain(planned) {
                terms.ids.push(term(&identity.id));
                (terms.realms).extend(identity.realm.as_ref().map(|it| term(it.as_str())));
            }
        }
        terms
    }
}

fn search_stack(stack: &LazyStack, position: u32, query: &str) -> Vec<SearchHit> {
    let hit = |rank, row| SearchHit {
        rank,
        stack: position,
        row,
    };
    if query.is_empty() {
        return vec![hit((SymbolMatch::Start, 0), None)];
    }
    let name = stack.name.to_ascii_lowercase();
    let in_stack = strip_stack(query, &name);
    let terms = stack.query_cache.get_or_init(|| Terms::new(stack.force()));
    let addresses = terms.addresses.iter().map(|(row, text)| {
        let kind = in_stack.and_then(|it| match_address(text, it));
        (
            Some(*row),
            &**text,
            kind.or_else(|| match_name(text, query, SymbolMatch::Address)),
        )
    });
    let lists = [
        (&terms.ids, SymbolMatch::Id),
        (&terms.realms, SymbolMatch::Start),
    ];
    let others = lists.into_iter().flat_map(|(list, exact)| {
        list.iter()
            .map(move |(row, text)| (Some(*row), &**text, match_name(text, query, exact)))
    });
    let own = (None, &*name, match_name(&name, query, SymbolMatch::Address));
    let matches = addresses.chain(others).chain([own]);
    let mut hits = Vec::from_iter(
        matches.filter_map(|(row, text, kind)| Some(hit((kind?, text.len() as u32), row))),
    );
    hits.sort_unstable_by_key(|it| (it.row, it.rank));
    hits.dedup_by_key(|it| it.row);
    hits
}

/// Rates how well `query` matches `text`. The result is `exact` if they are equal.
fn match_name(text: &str, query: &str, exact: SymbolMatch) -> Option<SymbolMatch> {
    if let Some(rest) = text.strip_prefix(query) {
        return Some(if rest.is_empty() {
            exact
        } else {
            SymbolMatch::Start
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

fn match_address(address: &str, (start, is_whole): (&str, bool)) -> Option<SymbolMatch> {
    Some(match (address.strip_prefix(start)?, is_whole) {
        ("", true) => SymbolMatch::Address,
        (_, true) => SymbolMatch::Start,
        (_, false) => SymbolMatch::Word,
    })
}
