//! Converts locations to the positions and URIs of the client.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{self, Encoding, Source, Span};
use gantrycd_language::eval::Location;
use tower_lsp::ls_types as lsp;

use super::Session;

pub(crate) fn range(source: &Source, span: Span, encoding: Encoding) -> lsp::Range {
    let start = position(source.position(span.start, encoding));
    let end = position(source.position(span.end, encoding));
    lsp::Range::new(start, end)
}

fn position(text::Position { line, character }: text::Position) -> lsp::Position {
    lsp::Position { line, character }
}

/// A location with the URI that the client uses. For a file that is not configuration, such as a
/// state, the range is its start. `None` for a file that only the tip has.
pub(crate) fn location(
    session: &Session,
    snapshot: &Snapshot,
    location: &Location,
) -> Option<lsp::Location> {
    snapshot.nearest_span_in_checkout(location)?;
    let encoding = session.capabilities().encoding;
    let [start, end] = snapshot.positions(location, encoding).map(position);
    Some(lsp::Location::new(
        session.uri_of(&location.path)?,
        lsp::Range::new(start, end),
    ))
}
