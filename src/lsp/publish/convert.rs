//! Converts results into the protocol's types.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{self, Encoding, Source, Span, escape_control_characters};
use gantrycd_checks::{DiagnosticText, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use gantrycd_views::ide::{self, Completion, CompletionKind};
use tower_lsp::ls_types as lsp;

use crate::analysis::view::OpenFile;
use crate::analysis::workspace_view::ShownFinding;
use crate::protocol::help_pages;
use crate::requests::state_hints::{describe_states, name_fetch_action};
use crate::session::Session;

pub(crate) fn range(source: &Source, span: Span, encoding: Encoding) -> lsp::Range {
    let [start, end] = [span.start, span.end].map(|at| position(source.position(at, encoding)));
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

/// A finding in a file with this text. In a state or an unreadable file, it is at the start.
pub(crate) fn diagnostic(
    session: &Session,
    ShownFinding {
        snapshot,
        finding,
        span,
    }: &ShownFinding,
    source: Option<&Source>,
) -> lsp::Diagnostic {
    let capabilities = session.capabilities();
    let range = source.map(|source| range(source, *span, capabilities.encoding));
    let related = finding.related.iter().filter_map(|related| {
        Some(lsp::DiagnosticRelatedInformation {
            location: location(session, snapshot, &related.location)?,
            message: related.message.clone(),
        })
    });
    let help_page = capabilities
        .code_descriptions
        .then(|| help_pages::uri(finding.code))
        .flatten();
    let is_unnecessary = finding.is_unnecessary && capabilities.unnecessary_tag;
    let DiagnosticText {
        mut lines,
        mut details,
    } = finding.diagnostic_text();
    if !capabilities.related_information {
        lines.append(&mut details);
    }
    // The last pass over the output does not know the stacks of a draft.
    let prepare = |line: String| {
        escape_control_characters(&name_fetch_action(&snapshot.stacks.redaction().apply(line)))
    };
    let details = details.into_iter().filter_map(|detail| {
        let uri = session.uri_of(&finding.location.path)?;
        Some(lsp::DiagnosticRelatedInformation {
            location: lsp::Location::new(uri, range.unwrap_or_default()),
            message: prepare(detail),
        })
    });
    let (lines, related) = (lines.into_iter().map(prepare), details.chain(related));
    lsp::Diagnostic {
        range: range.unwrap_or_default(),
        severity: Some(match finding.severity_in_editor() {
            Severity::Error => lsp::DiagnosticSeverity::ERROR,
            Severity::Warning => lsp::DiagnosticSeverity::WARNING,
            Severity::Information => lsp::DiagnosticSeverity::INFORMATION,
            Severity::Hint => lsp::DiagnosticSeverity::HINT,
        }),
        code: Some(lsp::NumberOrString::String(finding.code.into())),
        source: Some("gantrycd".into()),
        code_description: help_page.map(|uri| lsp::CodeDescription { href: uri.clone() }),
        message: Vec::from_iter(lines).join("\n"),
        tags: is_unnecessary.then(|| vec![lsp::DiagnosticTag::UNNECESSARY]),
        related_information: capabilities.related_information.then(|| related.collect()),
        data: finding
            .headline()
            .map(|headline| serde_json::json!({ "headline": snapshot.stacks.redaction().apply(headline.to_owned()) })),
    }
}

fn markdown(value: String) -> lsp::MarkupContent {
    let kind = lsp::MarkupKind::Markdown;
    lsp::MarkupContent { kind, value }
}

pub(crate) fn hover(file: &OpenFile, offset: u32) -> Option<lsp::Hover> {
    hover_with(file, offset, ide::hover)
}

pub(crate) fn hover_with(
    file: &OpenFile,
    offset: u32,
    find: impl Fn(&Snapshot, &Settings, &Path, u32, ide::LinkBuilder) -> Option<ide::Hover>,
) -> Option<lsp::Hover> {
    let link = |target: &Location| {
        let uri = file.link(target);
        uri.map_or(String::new(), |uri| uri.as_str().to_owned())
    };
    let settings = &file.view.editor_settings;
    let hover = find(file.snapshot, settings, &file.path, offset, &link)?;
    let mut text = name_fetch_action(&file.snapshot.stacks.redaction().apply(hover.markdown));
    if let Some(states) = describe_states(file, Span::empty_at(offset as usize)) {
        text += &format!("\n\n{states}");
    }
    Some(lsp::Hover {
        contents: lsp::HoverContents::Markup(markdown(text)),
        range: Some(file.range(hover.span)),
    })
}

pub(crate) fn completion(file: &OpenFile, offset: u32) -> Option<lsp::CompletionResponse> {
    let capabilities = file.session.capabilities();
    let completions = ide::completion(file.snapshot, &file.path, offset);
    if completions.is_empty() {
        return None;
    }
    // before the first character is typed, other completions are possible too
    let is_incomplete = completions
        .iter()
        .all(|completion| completion.span.start == offset);
    let to_item = |(rank, completion): (usize, Completion)| {
        let snippet = completion.snippet.filter(|_| capabilities.snippets);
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
                .map(|text| lsp::Documentation::MarkupContent(markdown(text))),
            // keeps the order of `completions`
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
