//! Features that the client supports.

use gantrycd_base::text::Encoding;
use serde_json::{Value, json};
use tower_lsp::ls_types as lsp;

/// Features that the client supports.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct ClientCapabilities {
    pub(crate) encoding: Encoding,
    /// Edits can name the version of their document.
    pub(crate) document_changes: bool,
    /// Edits can create a file.
    pub(crate) creates_files: bool,
    pub(crate) related_information: bool,
    /// Diagnostics can link to a help page.
    pub(crate) code_descriptions: bool,
    pub(crate) unnecessary_tag: bool,
    pub(crate) needs_plain_hovers: bool,
    pub(crate) needs_plain_completions: bool,
    /// The client describes its rename, and leaves out `prepareSupport`.
    pub(crate) lacks_prepare_rename: bool,
    pub(crate) snippets: bool,
    pub(crate) insert_replace_edits: bool,
    /// The client requests the edit of a code action when the user selects the action.
    pub(crate) resolves_edits: bool,
    pub(crate) watches_files: bool,
    /// The client answers `workspace/configuration`.
    pub(crate) provides_settings: bool,
    /// The client only requests diagnostics, and requests them again if the server asks for it.
    pub(crate) pull_diagnostics: bool,
    pub(crate) definition_links: bool,
    pub(crate) refreshes_lenses: bool,
    pub(crate) refreshes_hints: bool,
    pub(crate) shows_progress: bool,
    /// The client reports changed settings if the server registers for them.
    pub(crate) registers_settings: bool,
    pub(crate) shows_documents: bool,
    /// The client shows `gantrycd/status`.
    pub(crate) shows_status: bool,
    /// The client shows the `headline` of a diagnostic itself, so it needs no lens for it.
    pub(crate) shows_headlines: bool,
    /// The client saves the files of `gantrycd/saveFiles`.
    pub(crate) saves_files: bool,
    /// The client can lose the answer to `codeLens/resolve`, so each lens has its text at once.
    pub(crate) needs_resolved_lenses: bool,
    /// The client shows a message with buttons.
    pub(crate) shows_buttons: bool,
    /// A question takes the keys that the user is typing, as in Neovim without our plugin.
    pub(crate) blocks_on_questions: bool,
}

impl ClientCapabilities {
    pub(crate) fn new(params: &lsp::InitializeParams) -> Self {
        let is_neovim = params
            .client_info
            .as_ref()
            .is_some_and(|it| it.name == "Neovim");
        let capabilities = serde_json::to_value(&params.capabilities).unwrap_or_default();
        let has = |path: &str| capabilities.pointer(path) == Some(&Value::Bool(true));
        let declares = |path: &str| capabilities.pointer(path).is_some();
        let lists = |path: &str, item: Value| {
            let items = capabilities.pointer(path).and_then(Value::as_array);
            items.is_some_and(|items| items.contains(&item))
        };
        // A client that names no format has always got Markdown, and may show it.
        let lacks_markdown = |path: &str| declares(path) && !lists(path, json!("markdown"));
        // offsets are bytes everywhere in this crate, so UTF-8 is the cheapest
        let encoding = if lists("/general/positionEncodings", json!("utf-8")) {
            Encoding::Utf8
        } else {
            Encoding::Utf16
        };
        // An edit causes findings later and in other files. Neovim 0.12 would not pull those,
        // and VS Code would poll for them. A client that got both would show each one twice.
        let pull_diagnostics = !declares("/textDocument/publishDiagnostics")
            && declares("/textDocument/diagnostic")
            && has("/workspace/diagnostics/refreshSupport");
        let diagnostics = if pull_diagnostics {
            "/textDocument/diagnostic"
        } else {
            "/textDocument/publishDiagnostics"
        };
        Self {
            encoding,
            document_changes: has("/workspace/workspaceEdit/documentChanges"),
            creates_files: lists(
                "/workspace/workspaceEdit/resourceOperations",
                "create".into(),
            ),
            related_information: has(&format!("{diagnostics}/relatedInformation")),
            code_descriptions: has(&format!("{diagnostics}/codeDescriptionSupport")),
            unnecessary_tag: lists(
                &format!("{diagnostics}/tagSupport/valueSet"),
                json!(lsp::DiagnosticTag::UNNECESSARY),
            ),
            needs_plain_hovers: lacks_markdown("/textDocument/hover/contentFormat"),
            needs_plain_completions: lacks_markdown(
                "/textDocument/completion/completionItem/documentationFormat",
            ),
            lacks_prepare_rename: declares("/textDocument/rename")
                && !has("/textDocument/rename/prepareSupport"),
            snippets: has("/textDocument/completion/completionItem/snippetSupport"),
            insert_replace_edits: has(
                "/textDocument/completion/completionItem/insertReplaceSupport",
            ),
            resolves_edits: has("/textDocument/codeAction/dataSupport")
                && lists(
                    "/textDocument/codeAction/resolveSupport/properties",
                    json!("edit"),
                ),
            watches_files: has("/workspace/didChangeWatchedFiles/dynamicRegistration"),
            provides_settings: has("/workspace/configuration"),
            pull_diagnostics,
            definition_links: has("/textDocument/definition/linkSupport"),
            refreshes_lenses: has("/workspace/codeLens/refreshSupport"),
            refreshes_hints: has("/workspace/inlayHint/refreshSupport"),
            shows_progress: has("/window/workDoneProgress"),
            registers_settings: has("/workspace/didChangeConfiguration/dynamicRegistration"),
            shows_documents: has("/window/showDocument/support"),
            shows_status: has("/experimental/gantrycd/status"),
            shows_headlines: has("/experimental/gantrycd/headlines"),
            saves_files: has("/experimental/gantrycd/saveFiles"),
            needs_resolved_lenses: has("/experimental/gantrycd/resolvedLenses"),
            shows_buttons: declares("/window/showMessage"),
            blocks_on_questions: is_neovim && !declares("/experimental/gantrycd/status"),
        }
    }
}
