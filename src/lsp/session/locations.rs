//! Converts internal locations (a path and a byte span) to LSP ranges and URIs, using the position
//! encoding negotiated with the client.
//!
//! A branch that is behind its base is analyzed as if the two had been merged, so a location may
//! first have to be translated back to the text in the user's checkout.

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

/// Converts a location to LSP, using the client's URI for the file. In a file whose text isn't
/// loaded, such as a state file, the range is the start of the file. Returns `None` if the file
/// only exists on the base branch.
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
