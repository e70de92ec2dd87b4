//! Handles `textDocument/completion`, converting the suggestions from `ide::completion` (such as
//! gantrycd tags, settings and stack names) to LSP items.
//!
//! Completion has to keep up with typing. While a slow analysis is running, [`early_completion`]
//! therefore tries to answer from a *draft*: a copy of the workspace that includes the latest edits
//! but only evaluates the stacks it needs.

use std::sync::Arc;

use gantrycd_views::ide::{self, Completion, CompletionKind};
use tower_lsp::ls_types as lsp;

use super::hover::to_markup;
use super::{OpenFile, Server};

/// Computes completions from a draft, without waiting for the running analysis. The outer `None`
/// means that only the full analysis can answer, and the inner one that there are no completions.
pub(crate) async fn early_completion(
    server: Arc<Server>,
    at: lsp::TextDocumentPositionParams,
) -> Option<Option<lsp::CompletionResponse>> {
    let session = server.session.clone();
    let shared = server
        .analysis
        .wait_for_draft(&session.path_of(&at.text_document.uri)?)
        .await?;
    let is_loading = shared.is_loading();
    let answer = shared.query(&session, move |_, view| {
        let file = OpenFile::new(&server, &view, &at.text_document.uri)?;
        let offset = file.offset(at.position);
        if is_loading && ide::completes_from_other_stacks(file.snapshot, &file.path, offset) {
            return None;
        }
        Some(completion(&file, offset))
    });
    answer.await
}

pub(crate) fn completion(file: &OpenFile, offset: u32) -> Option<lsp::CompletionResponse> {
    let capabilities = file.session.capabilities();
    let completions = ide::completion(file.snapshot, &file.path, offset);
    if completions.is_empty() {
        return None;
    }
    // Until the first character is typed, other completions may still apply, so have the client ask
    // again.
    let is_incomplete = completions
        .iter()
        .all(|completion| completion.span.start == offset);
    let to_item = |(rank, completion): (usize, Completion)| {
        let snippet = if capabilities.snippets {
            completion.snippet
        } else {
            None
        };
        let insert_text_format = snippet.is_some().then_some(lsp::InsertTextFormat::SNIPPET);
        let new_text = snippet.unwrap_or(completion.new_text);
        let replace = file.range(completion.span);
        let text_edit = if capabilities.insert_replace_edits {
            let insert = file.range((completion.span.start..offset).into());
            lsp::CompletionTextEdit::InsertAndReplace(lsp::InsertReplaceEdit {
                new_text,
                insert,
                replace,
            })
        } else {
            lsp::TextEdit::new(replace, new_text).into()
        };
        let documentation = Some(completion.documentation).filter(|text| !text.is_empty());
        lsp::CompletionItem {
            kind: Some(match completion.kind {
                CompletionKind::Block => lsp::CompletionItemKind::MODULE,
                CompletionKind::Key => lsp::CompletionItemKind::PROPERTY,
                CompletionKind::Value => lsp::CompletionItemKind::ENUM_MEMBER,
                CompletionKind::Stack => lsp::CompletionItemKind::REFERENCE,
                CompletionKind::Comment => lsp::CompletionItemKind::TEXT,
            }),
            detail: completion.detail,
            documentation: documentation
                .map(|text| to_markup(text, capabilities.needs_plain_completions))
                .map(lsp::Documentation::MarkupContent),
            // Preserve the order of `completions`.
            sort_text: Some(format!("{rank:04}")),
            filter_text: Some(completion.name.clone()),
            label: completion.name,
            insert_text_format,
            text_edit: Some(text_edit),
            ..Default::default()
        }
    };
    Some(lsp::CompletionResponse::List(lsp::CompletionList {
        is_incomplete,
        items: completions.into_iter().enumerate().map(to_item).collect(),
    }))
}
