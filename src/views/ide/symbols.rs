//! Workspace symbol search, which finds resources and stacks by all or part of an ID, realm,
//! address or stack name. For example, pasting an ARN leads to the block that manages it.
//!
//! A complete ID is looked up directly in the index of managed objects. Any other query is matched
//! against the names in all stacks in parallel, with results that don't depend on thread
//! scheduling.

pub(crate) mod search;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;

use crate::report::{Markup, ResourceReport};

pub(crate) use search::Rank;
pub use search::SymbolMatch;
use search::{SearchHit, search};

/// The maximum number of symbols that one query returns.
pub const MAX_SYMBOLS: usize = 256;

/// A resource or stack that matches a query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FoundSymbol {
    /// The resource address or stack name.
    pub name: String,
    /// For a resource, its stack and its identity, if it has one.
    pub container: Option<String>,
    pub kind: SymbolKind,
    /// Where the symbol is declared, or its state if it has no configuration.
    pub location: Location,
    /// How well the symbol matches the query. Lower is better.
    pub rank: Rank,
}

/// The kind of a [`FoundSymbol`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SymbolKind {
    Stack,
    /// A managed resource instance.
    Resource,
    /// A data source instance.
    DataSource,
}

/// Finds the symbols that match `query`, best first. Name matching is case-insensitive.
///
/// An empty query lists the stacks, and a complete ID returns only the resources that manage or
/// read that object. Once `is_cancelled` returns true, the search stops early and the result is
/// incomplete.
pub fn symbols(
    snapshot: &Snapshot,
    query: &str,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Vec<FoundSymbol> {
    let query =
        query.trim_matches(|letter: char| letter.is_whitespace() || "\"'`".contains(letter));
    let id_matches = snapshot.identity_matches(query);
    let claims = id_matches.recorded.into_iter().chain(id_matches.planned);
    let id_matches: Vec<RowRef> = claims.chain(id_matches.readers).collect();
    let hits: Vec<SearchHit> = if id_matches.is_empty() {
        search(snapshot, &query.to_ascii_lowercase(), is_cancelled)
    } else {
        let hits = id_matches.iter().take(MAX_SYMBOLS).map(|at| SearchHit {
            rank: (SymbolMatch::Id, query.len() as u32),
            stack: snapshot.stacks.position(at.stack) as u32,
            row: Some(at.row),
        });
        hits.collect()
    };
    let symbols = hits.into_iter().filter_map(|it| to_symbol(snapshot, it));
    symbols.collect()
}

fn to_symbol(snapshot: &Snapshot, hit: SearchHit) -> Option<FoundSymbol> {
    let stack = snapshot.stacks.plan_at(hit.stack as usize);
    let Some(row) = hit.row else {
        return Some(FoundSymbol {
            name: stack.name.to_string(),
            container: None,
            kind: SymbolKind::Stack,
            location: stack.location()?,
            rank: hit.rank,
        });
    };
    let at = RowRef {
        stack: stack.id,
        row,
    };
    let address = snapshot.address(at);
    let report = ResourceReport::new(snapshot, at);
    let container = match report.identity() {
        Some(_) => format!("{}: {}", stack.name, report.summary(Markup::Plain)),
        None => stack.name.to_string(),
    };
    let location = snapshot.location(at);
    Some(FoundSymbol {
        name: address.to_string(),
        container: Some(container),
        kind: match address.mode {
            Mode::Managed => SymbolKind::Resource,
            Mode::Data => SymbolKind::DataSource,
        },
        location: location.or_else(|| snapshot.state_location(at))?,
        rank: hit.rank,
    })
}
