//! Handles `workspace/symbol`, which lets the user search for stacks, resources and data sources.
//! The matches from all open workspaces are merged by rank and limited to `MAX_SYMBOLS`.

use gantrycd_base::text::escape_control_characters;
use gantrycd_fetch::CancelToken;
use gantrycd_views::ide::{self, FoundSymbol, MAX_SYMBOLS};
use tower_lsp::ls_types as lsp;

use crate::analysis::view::AnalysisView;
use crate::session::Session;
use crate::session::locations::location;

pub(crate) fn symbols(
    session: &Session,
    view: &AnalysisView,
    query: &str,
    cancel: &CancelToken,
) -> Vec<lsp::WorkspaceSymbol> {
    let mut found = Vec::new();
    for workspace in &view.workspaces {
        let snapshot = &workspace.snapshot;
        let shown = ide::symbols(snapshot, query, &|| cancel.is_cancelled())
            .into_iter()
            .filter(|it| workspace.shows(&it.location.path));
        found.extend(shown.map(|symbol| (snapshot, symbol)));
    }
    found.sort_by_key(|(_, symbol)| symbol.rank);
    found.truncate(MAX_SYMBOLS);
    let to_symbol = |(snapshot, symbol): (_, FoundSymbol)| {
        Some(lsp::WorkspaceSymbol {
            location: lsp::OneOf::Left(location(session, snapshot, &symbol.location)?),
            name: escape_control_characters(&symbol.name),
            // Stick to symbol kinds that every client supports.
            kind: match symbol.kind {
                ide::SymbolKind::Stack => lsp::SymbolKind::MODULE,
                ide::SymbolKind::Resource => lsp::SymbolKind::CLASS,
                ide::SymbolKind::DataSource => lsp::SymbolKind::VARIABLE,
            },
            tags: None,
            container_name: symbol.container.as_deref().map(escape_control_characters),
            data: None,
        })
    };
    found.into_iter().filter_map(to_symbol).collect()
}
