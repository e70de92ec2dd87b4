//! Works out which LSP features the editor supports, from its `initialize` request.
//!
//! The nested, optional capabilities are flattened into plain flags that the rest of the server can
//! check. Our own editor plugins announce additional features under `experimental.gantrycd`.

use gantrycd_base::text::Encoding;
use serde_json::{Value, json};
use tower_lsp::ls_types as lsp;

/// The features that the client supports, and the quirks that we have to work around.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct ClientCapabilities {
    pub(crate) encoding: Encoding,
    /// Workspace edits can specify the document version that they apply to.
    pub(crate) document_changes: bool,
    /// Workspace edits can create files.
    pub(crate) creates_files: bool,
    pub(crate) related_information: bool,
    /// Diagnostics can link to a help page.
    pub(crate) code_descriptions: bool,
    pub(crate) unnecessary_tag: bool,
    pub(crate) needs_plain_hovers: bool,
    pub(crate) needs_plain_completions: bool,
    /// The client declares rename capabilities, but not `prepareSupport`.
    pub(crate) lacks_prepare_rename: bool,
    pub(crate) snippets: bool,
    pub(crate) insert_replace_edits: bool,
    /// The client can defer requesting a code action's edit until the user selects the action.
    pub(crate) resolves_edits: bool,
    pub(crate) watches_files: bool,
    /// The client answers `workspace/configuration`.
    pub(crate) provides_settings: bool,
    /// The client doesn't accept pushed diagnostics, but pulls them and supports refresh requests
    /// from the server.
    pub(crate) pull_diagnostics: bool,
    pub(crate) definition_links: bool,
    pub(crate) refreshes_lenses: bool,
    pub(crate) refreshes_hints: bool,
    pub(crate) shows_progress: bool,
    /// The client supports dynamic registration for `workspace/didChangeConfiguration`.
    pub(crate) registers_settings: bool,
    pub(crate) shows_documents: bool,
    /// The client displays the `gantrycd/status` notification.
    pub(crate) shows_status: bool,
    /// The client displays a diagnostic's `headline` itself, so no code lens is needed for it.
    pub(crate) shows_headlines: bool,
    /// The client saves the files listed in `gantrycd/saveFiles`.
    pub(crate) saves_files: bool,
    /// The client may lose responses to `codeLens/resolve`, so lenses must include their text up
    /// front.
    pub(crate) needs_resolved_lenses: bool,
    /// The client can show a message with action buttons.
    pub(crate) shows_buttons: bool,
    /// A prompt would swallow the keystrokes that the user is typing, as in Neovim without our
    /// plugin.
    pub(crate) blocks_on_questions: bool,
}

/// Hides the parts of an `initialize` request that tower-lsp would reject for containing an
/// enumeration value from a later version of the protocol. The capabilities move to `experimental`,
/// which accepts any JSON, and [`ClientCapabilities::new`] reads them from there.
pub(crate) fn accept_unknown_values(message: &mut Value) {
    if message["method"] == "initialize"
        && let Some(params) = message.get_mut("params").and_then(Value::as_object_mut)
    {
        params.remove("trace");
        if let Some(capabilities) = params.get_mut("capabilities") {
            *capabilities = json!({ "experimental": capabilities.take() });
        }
    }
}

impl ClientCapabilities {
    pub(crate) fn new(params: &lsp::InitializeParams) -> Self {
        let is_neovim = params
            .client_info
            .as_ref()
            .is_some_and(|it| it.name == "Neovim");
        let capabilities = params.capabilities.experimental.as_ref();
        let capabilities = capabilities.unwrap_or(&Value::Null);
        let has = |path: &str| capabilities.pointer(path) == Some(&Value::Bool(true));
        let declares = |path: &str| capabilities.pointer(path).is_some_and(|it| !it.is_null());
        let lists = |path: &str, item: Value| {
            let items = capabilities.pointer(path).and_then(Value::as_array);
            items.is_some_and(|items| items.contains(&item))
        };
        // A client that doesn't list any formats may still render Markdown, and earlier releases
        // sent it Markdown too.
        let lacks_markdown = |path: &str| declares(path) && !lists(path, json!("markdown"));
        // This crate uses byte offsets throughout, so UTF-8 is the cheapest encoding.
        let encoding = if lists("/general/positionEncodings", json!("utf-8")) {
            Encoding::Utf8
        } else {
            Encoding::Utf16
        };
        // Prefer pushing diagnostics, because an edit can cause findings later and in other files.
        // Neovim 0.12 wouldn't pull those, and VS Code would poll for them. Offering both would
        // show each diagnostic twice.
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
