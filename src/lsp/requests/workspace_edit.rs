//! Converts the edits of a quick fix or rename to an LSP `WorkspaceEdit`.
//!
//! The edits may span several stacks and create new files. They are sent as versioned
//! `documentChanges` if the client supports that or a file must be created, and as a plain
//! `changes` map otherwise.

use std::collections::HashMap;
use std::path::Path;

use gantrycd_checks::{Edit, align_edits};
use tower_lsp::ls_types::{self as lsp, Uri};

use super::OpenFile;
use super::unsaved_edits::note_offer;
use crate::session::locations;

/// Whether the client can apply `edits`: none of the files may be outdated in the editor, and any
/// new file must be one that the client is able to create.
pub(crate) fn can_apply(file: &OpenFile, edits: &[Edit]) -> bool {
    let can_create = |path: &Path| file.session.capabilities().creates_files && !path.exists();
    edits.iter().map(|edit| &edit.location.path).all(|path| {
        !file.view.outdated_documents.contains(path)
            && (file.snapshot.source(path).is_some() || can_create(path))
    })
}

/// Converts edits to an LSP `WorkspaceEdit`, and records the offer so that unsaved files can be
/// tracked. Returns `None` unless the client [can apply](can_apply) the edits.
pub(crate) fn workspace_edit(file: &OpenFile, edits: &[Edit]) -> Option<lsp::WorkspaceEdit> {
    if !can_apply(file, edits) {
        return None;
    }
    let edits = &align_edits(file.snapshot, edits);
    note_offer(file, edits);
    let session = file.session;
    let capabilities = file.session.capabilities();
    let mut files: Vec<(&Path, Vec<lsp::TextEdit>)> = Vec::new();
    let mut positions = HashMap::new();
    let mut new_files = Vec::new();
    for edit in edits {
        let path = &*edit.location.path;
        let range = match file.snapshot.source(path) {
            Some(source) => locations::range(source, edit.location.span, capabilities.encoding),
            None => {
                new_files.push(create_file(session.uri_of(path)?));
                lsp::Range::default()
            }
        };
        let text_edit = lsp::TextEdit::new(range, edit.new_text.clone());
        let position = *positions.entry(path).or_insert_with(|| {
            files.push((path, Vec::new()));
            files.len() - 1
        });
        files[position].1.push(text_edit);
    }
    // LSP allows any order, but simple clients just apply the list from last to first.
    for (_, edits) in &mut files {
        edits.sort_by_key(|edit| edit.range.start);
    }
    let files = files.into_iter();
    // Neovim declares that it can create files but not that it supports `documentChanges`, although
    // the former implies the latter.
    if !capabilities.document_changes && new_files.is_empty() {
        let changes = files.map(|(path, edits)| Some((session.uri_of(path)?, edits)));
        return Some(lsp::WorkspaceEdit::new(changes.collect::<Option<_>>()?));
    }
    let edits = files.map(|(path, edits)| {
        Some(lsp::TextDocumentEdit {
            text_document: lsp::OptionalVersionedTextDocumentIdentifier {
                uri: session.uri_of(path)?,
                version: file.view.document_versions.get(path).copied(),
            },
            edits: edits.into_iter().map(lsp::OneOf::Left).collect(),
        })
    });
    let edits: Vec<_> = edits.collect::<Option<_>>()?;
    let changes = if new_files.is_empty() {
        lsp::DocumentChanges::Edits(edits)
    } else {
        let edits = edits.into_iter().map(lsp::DocumentChangeOperation::Edit);
        lsp::DocumentChanges::Operations(new_files.into_iter().chain(edits).collect())
    };
    Some(lsp::WorkspaceEdit {
        document_changes: Some(changes),
        ..Default::default()
    })
}

/// Builds an operation that creates a file unless it already exists. Without these options, Neovim
/// would truncate a file that was created in the meantime.
fn create_file(uri: Uri) -> lsp::DocumentChangeOperation {
    lsp::DocumentChangeOperation::Op(lsp::ResourceOp::Create(lsp::CreateFile {
        uri,
        options: Some(lsp::CreateFileOptions {
            overwrite: None,
            ignore_if_exists: Some(true),
        }),
        annotation_id: None,
    }))
}
