//! Workspace symbols: finds resources and stacks by id, realm, address or stack name, or a part of
//! them.
//!
//! A whole id is looked up in the index of claims. Everything else is searched in the texts of all
//! stacks, in parallel. The result does not depend on the order of the threads.

pub(crate) mod search;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;

use crate::report::{Markup, ResourceReport};

pub(crate) use search::Rank;
pub use search::SymbolMatch;
use search::{SearchHit, search};

/// The largest number of symbols in a result.
pub const MAX_SYMBOLS: usize = 256;

/// A resource or stack that matches a query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FoundSymbol {
    /// An address, or the name of a stack.
    pub name: String,
    /// For a resource: its stack and its identity.
    pub container: Option<String>,
    /// Its kind.
    pub kind: SymbolKind,
    /// Its location.
    pub location: Location,
    /// How well it matches: lower is better.
    pub rank: Rank,
}

/// The kind of a [`FoundSymbol`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SymbolKind {
    /// A stack.
    Stack,
    /// A resource instance.
    Resource,
    /// A data source.
    DataSource,
}

/// The symbols that match a query, the best first. Case does not matter. An empty query finds the
/// stacks, a whole id only the resources that claim or read it. After `is_cancelled` returns true,
/// the result is incomplete.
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
