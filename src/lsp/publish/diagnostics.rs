//! Converts problems (groups of findings caused by one edit) to LSP diagnostics.
//!
//! [`list`] uses a finished analysis. While a slow analysis is still running, as at startup or
//! after an edit to a module that many stacks call, [`list_early`] provides preliminary diagnostics
//! from a single stack.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, escape_control_characters};
use gantrycd_checks::{Check, Medium, Place, Severity, Text};
use gantrycd_claims::Harm;
use gantrycd_views::ide::HOVER_HEIGHT;
use tower_lsp::ls_types as lsp;

use crate::analysis::draft::{check_file, is_widely_shared};
use crate::analysis::first_findings::check_alone;
use crate::analysis::problems::ShownProblem;
use crate::analysis::view::AnalysisView;
use crate::analysis::{Analysis, run_blocking};
use crate::protocol::help_pages;
use crate::session::Session;
use crate::session::document::Document;
use crate::session::locations::{location, range};
use crate::session::shown_diagnostics::measure_diagnostic;

/// Returns a file's diagnostics from a finished analysis.
pub(crate) fn list(session: &Session, view: &AnalysisView, path: &Path) -> Vec<lsp::Diagnostic> {
    let outdated = view
        .outdated_documents
        .get(path)
        .and_then(|it| Some(session.documents.get(it)?.source.clone()));
    let mut diagnostics = Vec::new();
    for workspace in &view.workspaces {
        let saved = outdated.as_ref().and(workspace.snapshot.source(path));
        let source = saved
            .and(outdated.as_ref())
            .or(workspace.snapshot.source(path));
        for mut shown in workspace.list_problems(path) {
            // The file changed on disk and was analyzed from there, but the editor still shows the
            // old text, so translate the span to that text.
            if let Some((saved, outdated)) = saved.zip(outdated.as_ref()) {
                shown.move_between(saved, outdated);
            }
            diagnostics.push(diagnostic(session, &shown, source));
        }
    }
    diagnostics
}

/// Computes preliminary diagnostics for a document that the analysis hasn't caught up with. Returns
/// `None` if the client should wait for the full analysis.
pub(crate) async fn list_early(
    analysis: &Analysis,
    path: Arc<Path>,
) -> Option<(Document, Vec<lsp::Diagnostic>)> {
    let is_first = analysis.view.borrow().find_repository(&path).is_none();
    if is_first {
        list_first(analysis.session.clone(), path).await
    } else {
        list_from_draft(analysis, path).await
    }
}

/// Lists the diagnostics that a document shows by itself, if there are any.
async fn list_first(
    session: Arc<Session>,
    path: Arc<Path>,
) -> Option<(Document, Vec<lsp::Diagnostic>)> {
    let editor = session.wait_for_settings().await;
    let document = session.documents.get(&path)?.clone();
    let list = run_blocking(move || {
        let checked = check_alone(&path, &document.source, &editor)?;
        let problems = checked.list_problems(&path);
        let is_root =
            (checked.snapshot.stacks.iter_lazy()).any(|it| it.completeness.is_root_module());
        let certain = problems.iter().filter(|it| {
            let check = Check::by_code(it.problem.main().code);
            check.is_some_and(|it| it.needs_only_directory(is_root))
        });
        let diagnostics = certain.map(|it| diagnostic(&session, it, Some(&document.source)));
        let diagnostics: Vec<_> = diagnostics.collect();
        (!diagnostics.is_empty()).then_some((document, diagnostics))
    });
    list.await
}

/// Lists the diagnostics after an edit to a widely shared module, by checking just one of the
/// stacks that use it.
async fn list_from_draft(
    analysis: &Analysis,
    path: Arc<Path>,
) -> Option<(Document, Vec<lsp::Diagnostic>)> {
    let shared = analysis.wait_for_draft(&path).await?;
    let session = analysis.session.clone();
    let analyzed = analysis.view.borrow().clone();
    let before = analyzed.find_owner(&path)?.clone();
    let document = session.documents.get(&path)?.clone();
    if !shared.is_loading() && !is_widely_shared(&before.snapshot, &path) {
        return None;
    }
    if before.snapshot.source(&path)?.is_same(&document.source) {
        // The user may have undone an edit that is still being analyzed, in which case the previous
        // diagnostics apply again.
        let is_undone = *analyzed.document_versions.get(&path)? != document.version;
        return is_undone.then(|| (document, list(&session, &analyzed, &path)));
    }
    let answer = shared.query(&analysis.session, move |draft, view| {
        let source = draft.snapshot().source(&path)?;
        if !source.is_same(&document.source) {
            return None;
        }
        let fresh = check_file(draft, &path, &view.editor_settings)?;
        let shown = before.shown_after_edit(&path, &fresh)?;
        let diagnostics = shown
            .iter()
            .map(|shown| diagnostic(&session, shown, Some(source)));
        Some((document, diagnostics.collect()))
    });
    answer.await
}

/// Converts a problem to an LSP diagnostic. `source` is the file's text. Without it, as for a state
/// file or an unreadable file, the diagnostic is placed at the start of the file.
fn diagnostic(session: &Session, shown: &ShownProblem, source: Option<&Source>) -> lsp::Diagnostic {
    let snapshot = shown.snapshot;
    let problem = &shown.problem;
    let capabilities = session.capabilities();
    let range = source.map(|source| range(source, shown.span, capabilities.encoding));
    // In a shared block, the other sides of a conflict may be the very line that is underlined.
    let elsewhere = problem
        .text
        .related
        .iter()
        .filter(|it| it.location != problem.location);
    let related = elsewhere.filter_map(|related| {
        Some(lsp::DiagnosticRelatedInformation {
            location: location(session, snapshot, &related.location)?,
            message: related.message.clone(),
        })
    });
    let help_page = capabilities
        .code_descriptions
        .then(|| help_pages::uri(problem.main().code))
        .flatten();
    let is_unnecessary = problem.is_unnecessary() && capabilities.unnecessary_tag;
    let place = Place::new(snapshot, &problem.location.path);
    let medium = choose_medium(session, &problem.text);
    // Redact sensitive IDs here, because the transport's final redaction pass doesn't know about a
    // draft's stacks.
    let prepare =
        |line: String| escape_control_characters(&snapshot.stacks.redaction().apply(line));
    let write = |text: &Text| {
        let lines = text.diagnostic_lines(&place, medium).into_iter();
        Vec::from_iter(lines.map(prepare)).join("\n")
    };
    let mut diagnostic = lsp::Diagnostic {
        range: range.unwrap_or_default(),
        severity: Some(match problem.severity {
            Severity::Error => lsp::DiagnosticSeverity::ERROR,
            Severity::Warning => lsp::DiagnosticSeverity::WARNING,
            Severity::Information => lsp::DiagnosticSeverity::INFORMATION,
            Severity::Hint => lsp::DiagnosticSeverity::HINT,
        }),
        code: Some(lsp::NumberOrString::String(problem.main().code.into())),
        source: Some("gantrycd".into()),
        code_description: help_page.map(|uri| lsp::CodeDescription { href: uri.clone() }),
        message: write(&problem.text),
        tags: is_unnecessary.then(|| vec![lsp::DiagnosticTag::UNNECESSARY]),
        related_information: Some(related.collect()),
        data: problem.headline().map(|headline| {
            let headline = snapshot.stacks.redaction().apply(headline.to_owned());
            serde_json::json!({ "headline": headline })
        }),
    };
    // A loss keeps its reasons, since the title doesn't say what causes it.
    let conflict = problem.main().conflict.as_ref();
    if conflict.is_some_and(|it| it.is_about_managed_object() && it.harm != Some(Harm::Destroys)) {
        leave_room_for_hover(&mut diagnostic, || write(&problem.text.without_reasons()));
    }
    // Only now, so that every client gets the same message.
    (diagnostic.related_information).take_if(|_| !capabilities.related_information);
    diagnostic
}

/// Shortens the diagnostic for a duplicate until the resource's ID and one more line fit below it.
/// The reasons go first, since the title implies them. Then go the related locations after the first,
/// whose stacks the hover links to.
fn leave_room_for_hover(diagnostic: &mut lsp::Diagnostic, brief_message: impl FnOnce() -> String) {
    let is_too_high = |it: &lsp::Diagnostic| measure_diagnostic(it) + 2 > HOVER_HEIGHT;
    if is_too_high(diagnostic) {
        diagnostic.message = brief_message();
    }
    while is_too_high(diagnostic)
        && let Some(related) = diagnostic.related_information.as_mut()
        && related.len() > 1
    {
        related.pop();
    }
}

/// Words the help as in a report if this session can't offer an action that it would name.
fn choose_medium(session: &Session, text: &Text) -> Medium {
    let Some(help) = text.help.as_ref().map(|it| it.to_phrase()) else {
        return Medium::Editor;
    };
    if help.has_fetch() && !session.is_trusted()
        || help.recipe().is_some() && !session.capabilities().shows_documents
    {
        Medium::Report
    } else {
        Medium::Editor
    }
}
