//! Code actions. If the client supports it, an edit is computed only when the user selects the
//! action.

use std::hash::{DefaultHasher, Hash, Hasher as _};

use gantrycd_base::text::{Source, Span};
use gantrycd_checks::{CHECK_CODES, Finding, describe_old_state};
use gantrycd_views::ide::{self, OfferedFix};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tower_lsp::ls_types::{self as lsp, CodeActionKind, Uri};

use super::session::Session;
use super::view::{AnalysisView, OpenFile};
use super::web_links::open_command;
use super::workspace_edit::{can_apply, workspace_edit};

/// Applies all safe fixes of a file. Only offered if the client requests this kind.
pub(super) const FIX_ALL: CodeActionKind = CodeActionKind::new("source.fixAll.gantrycd");

/// A large duplicate has hundreds of stacks, and the user waits for the actions.
const MAX_SEARCHED_STATES: usize = 16;

/// The data that the client sends back to request the edit of an action.
#[derive(Serialize, Deserialize)]
struct CodeActionData {
    uri: Uri,
    text_hash: String,
    start: u32,
    end: u32,
    #[serde(default)]
    named: Vec<Span>,
    title: String,
}

pub(super) fn code_actions(
    file: &OpenFile,
    range: lsp::Range,
    context: &lsp::CodeActionContext,
) -> Option<lsp::CodeActionResponse> {
    let span = file.span(range);
    let named = named_spans(file, &context.diagnostics);
    let actions = offered_actions(file, span, &named, context.only.as_deref()).into_iter();
    let to_action = |(kind, action): (CodeActionKind, OfferedFix)| {
        let (edit, data) = if file.session.capabilities().resolves_edits {
            let data = CodeActionData {
                uri: file.uri.clone(),
                text_hash: text_hash(file.source),
                start: span.start,
                end: span.end,
                named: named.clone(),
                title: action.fix.title.clone(),
            };
            (None, Some(json!(data)))
        } else {
            (Some(workspace_edit(file, &action.fix.edits)?), None)
        };
        let is_preferred = kind == CodeActionKind::QUICKFIX && action.fix.is_safe;
        let finding = action.finding;
        Some(lsp::CodeActionOrCommand::CodeAction(lsp::CodeAction {
            title: action.fix.title,
            kind: Some(kind),
            diagnostics: finding
                .and_then(|it| matching_diagnostics(file, it, &context.diagnostics)),
            edit,
            is_preferred: is_preferred.then_some(true),
            data,
            ..Default::default()
        }))
    };
    let links = link_action(file, span, &named, context);
    Some(actions.filter_map(to_action).chain(links).collect())
}

/// The spans of our diagnostics in a request. Neovim sends those of the whole line, wherever the
/// cursor is.
fn named_spans(file: &OpenFile, diagnostics: &[lsp::Diagnostic]) -> Vec<Span> {
    let is_ours = |diagnostic: &&lsp::Diagnostic| match &diagnostic.code {
        Some(lsp::NumberOrString::String(code)) => CHECK_CODES.contains(&code.as_str()),
        _ => false,
    };
    let ours = diagnostics.iter().filter(is_ours);
    ours.map(|diagnostic| file.span(diagnostic.range)).collect()
}

/// Opens the other repository of the first finding at the cursor that has one.
fn link_action(
    file: &OpenFile,
    span: Span,
    named: &[Span],
    context: &lsp::CodeActionContext,
) -> Option<lsp::CodeActionOrCommand> {
    let (only, kind) = (context.only.as_ref(), CodeActionKind::QUICKFIX);
    let is_requested = only.is_none_or(|only| only.iter().any(|it| includes_kind(it, &kind)));
    if !is_requested || !file.session.capabilities().shows_documents {
        return None;
    }
    let findings = file.workspace.findings.with_relocated(&file.path);
    let touches = |other: Span| other.start <= span.end && span.start <= other.end;
    let (finding, url) = findings
        .filter(|it| touches(it.location.span) || named.contains(&it.location.span))
        .find_map(|finding| Some((finding, finding.link_elsewhere()?)))?;
    let title = "Open the other stack in the browser".to_owned();
    Some(lsp::CodeActionOrCommand::CodeAction(lsp::CodeAction {
        command: Some(open_command(title.clone(), &url)),
        title,
        kind: Some(kind),
        diagnostics: matching_diagnostics(file, finding, &context.diagnostics),
        ..Default::default()
    }))
}

/// Adds the edit of an action. `None` if the file changed or the problem is solved.
pub(super) fn resolve_action(
    session: &Session,
    view: &AnalysisView,
    mut action: lsp::CodeAction,
) -> Option<lsp::CodeAction> {
    let data = CodeActionData::deserialize(action.data.as_ref()?).ok()?;
    let file = OpenFile::new(session, view, &data.uri)?;
    if text_hash(file.source) != data.text_hash {
        return None;
    }
    let span: Span = (data.start..data.end).into();
    let kind = action.kind.as_ref()?;
    let mut offered =
        offered_actions(&file, span, &data.named, Some(std::slice::from_ref(kind))).into_iter();
    let (_, found) = offered.find(|(_, offered)| offered.fix.title == data.title)?;
    action.edit = Some(workspace_edit(&file, &found.fix.edits)?);
    Some(action)
}

/// The actions for a span. `only` has the kinds that the client requests; without it, all kinds.
fn offered_actions<'a>(
    file: &OpenFile<'a>,
    span: Span,
    named: &[Span],
    only: Option<&[CodeActionKind]>,
) -> Vec<(CodeActionKind, OfferedFix<'a>)> {
    let is_requested = |kind: &CodeActionKind| {
        only.is_some_and(|only| only.iter().any(|requested| includes_kind(requested, kind)))
    };
    let findings = || file.workspace.findings.with_relocated(&file.path);
    let actions = ide::actions(file.snapshot, findings(), &file.path, span, named).into_iter();
    let actions = actions.map(|action| match action.finding {
        Some(_) => (CodeActionKind::QUICKFIX, with_state_warning(file, action)),
        None => (CodeActionKind::REFACTOR_REWRITE, action),
    });
    let mut offered: Vec<_> = actions
        .filter(|(kind, _)| only.is_none() || is_requested(kind))
        .collect();
    if is_requested(&FIX_ALL) {
        let fix = ide::fix_all(file.snapshot, findings(), &file.path);
        offered.extend(fix.map(|fix| (FIX_ALL, OfferedFix { fix, finding: None })));
    }
    offered.retain(|(_, action)| can_apply(file, &action.fix.edits));
    offered
}

/// The fix of a conflict comes from states. The user decides on its title, so that warns of an old one.
fn with_state_warning<'a>(file: &OpenFile, mut action: OfferedFix<'a>) -> OfferedFix<'a> {
    let Some(finding) = action.finding.filter(|it| it.conflict.is_some()) else {
        return action;
    };
    let snapshot = file.snapshot;
    let settings = snapshot.merged_settings(&file.view.editor_settings).states;
    let mut stacks = finding
        .source_stacks()
        .take(MAX_SEARCHED_STATES)
        .map(|id| snapshot.stacks.lazy(id));
    if let Some(cause) = stacks.find_map(|it| describe_old_state(snapshot, it, &settings)) {
        action.fix.title += &format!(" (refresh first: {cause})");
    }
    action
}

/// Whether a requested kind includes another: `refactor` includes `refactor.rewrite`.
fn includes_kind(requested: &CodeActionKind, kind: &CodeActionKind) -> bool {
    let requested = requested.as_str();
    let rest = kind.as_str().strip_prefix(requested);
    rest.is_some_and(|rest| requested.is_empty() || rest.is_empty() || rest.starts_with('.'))
}

/// The diagnostics of a finding, as the client sent them: some clients send only some of their
/// fields.
fn matching_diagnostics(
    file: &OpenFile,
    finding: &Finding,
    sent: &[lsp::Diagnostic],
) -> Option<Vec<lsp::Diagnostic>> {
    let range = file.range(finding.location.span);
    let code = Some(lsp::NumberOrString::String(finding.code.into()));
    let matching = sent
        .iter()
        .filter(|diagnostic| diagnostic.range == range && diagnostic.code == code);
    let matching: Vec<_> = matching.cloned().collect();
    (!matching.is_empty()).then_some(matching)
}

/// A hash as text, because some clients store numbers with less precision.
pub(super) fn hash_text(value: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Identifies the text that a lens or action was computed for. A document version is not enough:
/// closed files have none, and versions restart when a file is opened.
pub(super) fn text_hash(source: &Source) -> String {
    hash_text(source.text())
}
