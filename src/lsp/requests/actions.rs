//! Handles `textDocument/codeAction` and `codeAction/resolve`.
//!
//! The actions are quick fixes for findings, rewrites that opt a resource out of having an
//! identity, a "fix all" action, and commands that fetch state, download modules or open another
//! repository in the browser. If the client supports resolving, an action's edit is only sent once
//! the user selects it. The action is then recomputed, and rejected if the file or the fix has
//! changed.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher as _};

use gantrycd_base::text::{Source, Span};
use gantrycd_checks::{CHECK_CODES, Finding, Help, describe_old_state, list_state_sources};
use gantrycd_views::ide::{self, OfferedFix};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tower_lsp::ls_types::{self as lsp, CodeActionKind, Uri};

use super::state_hints::{
    Fetchable, fetch_commands, is_at_missing_module, list_fetchable, may_need_fetch,
};
use super::web_links::{open_command, recipe_command};
use super::workspace_edit::{can_apply, workspace_edit};
use super::{OpenFile, Server};
use crate::analysis::problems::ShownProblem;
use crate::analysis::view::AnalysisView;

/// The kind of the action that applies all safe fixes in a file. The action is only offered if the
/// client explicitly requests a matching kind.
pub(crate) const FIX_ALL: CodeActionKind = CodeActionKind::new("source.fixAll.gantrycd");

/// The kind of the action behind the plugins' command to ignore all resources that `default_tags`
/// don't reach. It is only offered if the client requests exactly this kind, so that an editor that
/// runs every `source` action on save doesn't suppress findings.
pub(crate) const IGNORE_UNREACHED: CodeActionKind =
    CodeActionKind::new("source.ignoreUnreached.gantrycd");

/// The data attached to an unresolved action. The client sends it back in `codeAction/resolve`, so
/// that we can find the same action again.
#[derive(Serialize, Deserialize)]
struct CodeActionData {
    uri: Uri,
    text_hash: String,
    start: u32,
    end: u32,
    #[serde(default)]
    named: Vec<Span>,
    edits_hash: String,
}

pub(crate) fn code_actions(
    file: &OpenFile,
    range: lsp::Range,
    context: &lsp::CodeActionContext,
) -> Option<lsp::CodeActionResponse> {
    let span = file.span(range);
    let named = named_spans(file, &context.diagnostics);
    let shown = &file.workspace.list_problems(&file.path);
    let actions = offered_actions(file, span, &named, context.only.as_deref());
    let to_action = |(kind, action): (CodeActionKind, OfferedFix)| {
        let (edit, data) = if file.session.capabilities().resolves_edits {
            let data = CodeActionData {
                uri: file.uri.clone(),
                text_hash: text_hash(file.source),
                start: span.start,
                end: span.end,
                named: named.clone(),
                edits_hash: hash_text(&action.fix.edits),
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
                .and_then(|it| matching_diagnostics(file, shown, it, &context.diagnostics)),
            edit,
            is_preferred: is_preferred.then_some(true),
            data,
            ..Default::default()
        }))
    };
    // Users tend to take the first action, so that must not be a guess or a suppression while the
    // help asks for something else.
    let (resolving, other_fixes): (Vec<_>, Vec<_>) =
        (actions.into_iter()).partition(|(_, action)| action.fix.changes_state());
    let [resolving, other_fixes] =
        [resolving, other_fixes].map(|it| it.into_iter().filter_map(to_action).collect());
    let [advised, other_commands] = command_actions(file, shown, span, &named, context);
    Some([resolving, advised, other_fixes, other_commands].concat())
}

/// Returns the spans of our own diagnostics among those sent with a request. They may lie outside
/// the requested range, because Neovim sends every diagnostic on the cursor's line.
fn named_spans(file: &OpenFile, diagnostics: &[lsp::Diagnostic]) -> Vec<Span> {
    let is_ours = |diagnostic: &&lsp::Diagnostic| match &diagnostic.code {
        Some(lsp::NumberOrString::String(code)) => CHECK_CODES.contains(&code.as_str()),
        _ => false,
    };
    let ours = diagnostics.iter().filter(is_ours);
    ours.map(|diagnostic| file.span(diagnostic.range)).collect()
}

/// Lists the actions that run a command instead of editing files: opening a recipe or a finding's
/// other repository, fetching state or downloading modules. The first list holds those that the
/// help at `span` asks for.
fn command_actions(
    file: &OpenFile,
    shown: &[ShownProblem],
    span: Span,
    named: &[Span],
    context: &lsp::CodeActionContext,
) -> [Vec<lsp::CodeActionOrCommand>; 2] {
    let only = context.only.as_ref();
    let kind = CodeActionKind::QUICKFIX;
    if only.is_some_and(|only| !only.iter().any(|it| includes_kind(it, &kind))) {
        return Default::default();
    }
    let problems = file.workspace.current_problems(&file.path);
    let anchors = ide::select_anchors(&problems, span, named);
    let findings: Vec<_> = anchors.iter().map(|anchor| anchor.finding).collect();
    let selected: Vec<_> = ide::select_problems(&problems, span, named).collect();
    let helps = selected.iter().filter_map(|it| it.text.help.as_ref());
    let advises_fetch = helps.map(Help::to_phrase).any(|help| help.has_fetch());

    let (mut advised, mut others) = (Vec::new(), Vec::new());
    if file.session.capabilities().shows_documents
        && let Some((finding, url)) = findings
            .iter()
            .find_map(|it| Some((it, it.link_elsewhere()?)))
    {
        let title = "Open the other stack in the browser".to_owned();
        others.push((open_command(title, &url), Some(*finding)));
    }
    if file.session.capabilities().shows_documents {
        let recipes = (selected.iter()).filter_map(|it| Some((it.recipe()?, it.main())));
        let recipes = BTreeMap::from_iter(recipes).into_iter();
        advised.extend(recipes.map(|(recipe, finding)| (recipe_command(recipe), Some(finding))));
    }
    let mut wanted = Vec::new();
    for finding in &findings {
        wanted.extend(
            list_fetchable(file, finding)
                .into_iter()
                .map(|(kind, path)| (kind, path, Some(*finding))),
        );
    }
    if may_need_fetch(file, span) {
        wanted.push((Fetchable::States, &file.path, None));
    }
    if is_at_missing_module(file, span) {
        wanted.push((Fetchable::Modules, &file.path, None));
    }
    for repository in file.view.repositories() {
        let is_own = |path| {
            file.view
                .find_repository(path)
                .is_some_and(|it| it.root == repository.root)
        };
        for fetchable in [Fetchable::Modules, Fetchable::States] {
            if file.session.is_trusted()
                && let Some((.., finding)) = wanted
                    .iter()
                    .find(|(kind, path, _)| *kind == fetchable && is_own(path))
            {
                let commands = fetch_commands(file, repository, fetchable).into_iter();
                let commands = commands.map(|it| (it, *finding));
                if advises_fetch && fetchable == Fetchable::States {
                    // A recipe only applies once the state is known, so fetching goes before it.
                    advised.splice(..0, commands);
                } else {
                    others.extend(commands);
                }
            }
        }
    }
    let to_action = |(command, finding): (lsp::Command, Option<&Finding>)| {
        lsp::CodeActionOrCommand::CodeAction(lsp::CodeAction {
            title: command.title.clone(),
            command: Some(command),
            kind: Some(kind.clone()),
            diagnostics: finding
                .and_then(|it| matching_diagnostics(file, shown, it, &context.diagnostics)),
            ..Default::default()
        })
    };
    [advised, others].map(|commands| commands.into_iter().map(to_action).collect())
}

/// Fills in the edit for the action that the user selected. Returns `None` if the file has changed
/// or the same fix is no longer offered.
pub(crate) fn resolve_action(
    server: &Server,
    view: &AnalysisView,
    mut action: lsp::CodeAction,
) -> Option<lsp::CodeAction> {
    let data = CodeActionData::deserialize(action.data.as_ref()?).ok()?;
    let file = OpenFile::new(server, view, &data.uri)?;
    if text_hash(file.source) != data.text_hash {
        return None;
    }
    let span: Span = (data.start..data.end).into();
    let kind = action.kind.as_ref()?;
    let mut offered =
        offered_actions(&file, span, &data.named, Some(std::slice::from_ref(kind))).into_iter();
    let (_, found) =
        offered.find(|(_, offered)| hash_text(&offered.fix.edits) == data.edits_hash)?;
    action.edit = Some(workspace_edit(&file, &found.fix.edits)?);
    Some(action)
}

/// Lists the editing actions for `span` that the client can apply, each with its kind. `only`
/// restricts the kinds. Without it, the `source` actions are left out.
fn offered_actions<'a>(
    file: &OpenFile<'a>,
    span: Span,
    named: &[Span],
    only: Option<&[CodeActionKind]>,
) -> Vec<(CodeActionKind, OfferedFix<'a>)> {
    let is_requested = |kind: &CodeActionKind| {
        only.is_some_and(|only| only.iter().any(|requested| includes_kind(requested, kind)))
    };
    let problems = file.workspace.current_problems(&file.path);
    let mut actions = ide::actions(file.snapshot, &problems, span, named);
    if file.workspace.awaits_comparison(&file.path) {
        // The cross-stack findings aren't ready yet, and an opt-out could hide one of them.
        actions.retain(|action| action.finding.is_some());
    }
    let actions = actions.into_iter().map(|action| match action.finding {
        Some(_) => (CodeActionKind::QUICKFIX, with_state_warning(file, action)),
        None => (CodeActionKind::REFACTOR_REWRITE, action),
    });
    let mut offered: Vec<_> = actions
        .filter(|(kind, _)| only.is_none() || is_requested(kind))
        .collect();
    if is_requested(&FIX_ALL) {
        let fix = ide::fix_all(&file.workspace.problems.of_single_stacks(&file.path));
        offered.extend(fix.map(|fix| (FIX_ALL, OfferedFix { fix, finding: None })));
    }
    if only.is_some_and(|only| only.contains(&IGNORE_UNREACHED)) {
        let fix = ide::ignore_unreached(file.snapshot, &problems);
        offered.extend(fix.map(|fix| (IGNORE_UNREACHED, OfferedFix { fix, finding: None })));
    }
    offered.retain(|(_, action)| can_apply(file, &action.fix.edits));
    offered
}

/// Appends "fetch state first" to the title of a conflict's fix if the cached state may be stale.
/// These fixes are derived from state, and the title is what the user bases their decision on.
fn with_state_warning<'a>(file: &OpenFile, mut action: OfferedFix<'a>) -> OfferedFix<'a> {
    let Some(finding) = action.finding.filter(|it| it.conflict.is_some()) else {
        return action;
    };
    let snapshot = file.snapshot;
    let settings = snapshot
        .merged_settings_at(&file.path, &file.view.editor_settings)
        .states;
    let mut stacks = list_state_sources(finding).filter_map(|id| snapshot.stacks.get_lazy(id));
    if let Some(cause) = stacks.find_map(|it| describe_old_state(snapshot, it, &settings)) {
        action.fix.title += &format!(" (fetch state first: {cause})");
    }
    action
}

/// Whether the `requested` kind covers `kind`. For example, `refactor` covers `refactor.rewrite`.
fn includes_kind(requested: &CodeActionKind, kind: &CodeActionKind) -> bool {
    let requested = requested.as_str();
    let rest = kind.as_str().strip_prefix(requested);
    rest.is_some_and(|rest| requested.is_empty() || rest.is_empty() || rest.starts_with('.'))
}

/// Selects the diagnostics in `sent` that correspond to `finding`. They are matched by range and
/// code and returned as received, because some clients omit other fields.
fn matching_diagnostics(
    file: &OpenFile,
    shown: &[ShownProblem],
    finding: &Finding,
    sent: &[lsp::Diagnostic],
) -> Option<Vec<lsp::Diagnostic>> {
    let own = shown.iter().find(|it| {
        it.problem
            .findings()
            .any(|own| own.location == finding.location)
    })?;
    let range = file.range(own.span);
    let code = Some(lsp::NumberOrString::String(finding.code.into()));
    let matching = sent
        .iter()
        .filter(|diagnostic| diagnostic.range == range && diagnostic.code == code);
    let matching: Vec<_> = matching.cloned().collect();
    (!matching.is_empty()).then_some(matching)
}

/// Hashes a value to a hexadecimal string. A JSON number wouldn't survive the round trip, because
/// some clients store numbers with less than 64 bits of precision.
pub(crate) fn hash_text(value: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Returns a hash that identifies the text a lens or action was computed for. A document version
/// isn't enough, because closed files have none and versions restart when a file is reopened.
pub(crate) fn text_hash(source: &Source) -> String {
    hash_text(source.text())
}
