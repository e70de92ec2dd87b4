//! The editor notifications for fetching remote state: the prompt that asks for permission before
//! the first fetch, and the result shown after each fetch that the user started.
//!
//! Buttons such as "Retry" are handled in a separate task, so callers don't wait for the user to
//! respond.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::count_noun;
use gantrycd_checks::FETCH_ACTION;
use tower_lsp::ls_types::{MessageType, ShowDocumentParams};

use super::consent::Answer;
use super::request::FetchRequest;
use super::summary::RefreshSummary;
use super::wording::{REPLACE_TITLE, RISK, count_remote_stacks, describe_outdated, list_outdated};
use super::{StateFetcher, fetch_for_user};
use crate::analysis::coverage::lacks_remote_state;
use crate::analysis::view::AnalysisView;
use crate::protocol::help_pages::{cache_directory, write_file};
use crate::protocol::uri::uri_of;
use crate::runtime::tasks;
use crate::session::notice::{Button, ask, show_notice};

const KEEP: Button = Button::new("keep", "Fetch and keep current");
const ONCE: Button = Button::new("once", "Fetch once");
const NEVER: Button = Button::new("never", "Not for this repository");
const RETRY: Button = Button::new("retry", "Retry");
const REPLACE: Button = Button::new("replace", REPLACE_TITLE);
const FETCH_AGAIN: Button = Button::new("fetch-again", "Fetch again");
const SHOW_LOG: Button = Button::new("show-log", "Show Log");

/// What happens when the user clicks a button.
enum Action {
    Fetch(FetchRequest),
    ShowLog(String),
}

/// Asks whether to fetch a repository's remote state, unless the user has already answered or
/// enabled fetching in the settings. A dismissed prompt is shown again in the next session.
///
/// Clients that can't show a non-blocking prompt get a hint about the quick fix instead, if any
/// state is missing.
pub(super) fn ask_at_start(fetcher: &Arc<StateFetcher>, view: &AnalysisView, snapshot: &Snapshot) {
    let settings = &view.editor_settings.states;
    let consents = &fetcher.consents;
    let has_chosen = settings.refresh_on_save
        || settings.refresh_interval().is_some()
        || consents.read(&snapshot.root).answer.is_some()
        || consents.is_refused(&snapshot.root);
    if has_chosen {
        return;
    }
    let missing = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| lacks_remote_state(it))
        .count();
    let fault = match (count_remote_stacks(snapshot), missing) {
        (0, _) => return,
        (stored, 0) => format!("{} may have stale state", count_noun(stored, "stack")),
        (_, 1) => "1 stack has no cached state".to_owned(),
        (_, count) => format!("{count} stacks have no cached state"),
    };
    let mut message = format!(
        "{fault}. Until you fetch it, gantrycd-ls may miss conflicts between stacks. {RISK}"
    );
    if view.repositories().count() > 1 {
        // Name the repository up front, because Neovim only shows the first sentence.
        let name = file_name(&snapshot.root);
        message = format!(
            "In {name}, {message} The repository is {}.",
            snapshot.root.display()
        );
    }
    let client = fetcher.session.capabilities();
    if client.shows_buttons && !client.blocks_on_questions {
        ask_for_answer(fetcher, &snapshot.root, message);
    } else if missing > 0 {
        // Keep this short, because Neovim waits for a keystroke after a message that is wider than
        // the screen.
        let message =
            format!("gantrycd needs state: use quick fix \"{FETCH_ACTION}\" on a resource");
        fetcher.session.notify(MessageType::INFO, message);
    }
}

/// Shows the prompt again when the user runs a fetch for a repository that they refused earlier.
/// They may not have meant that repository, if one of its files just happened to have the focus.
pub(super) fn ask_again(fetcher: &Arc<StateFetcher>, root: &Path) {
    let message = format!("You turned off fetching for {}. {RISK}", file_name(root));
    ask_for_answer(fetcher, root, message);
}

fn ask_for_answer(fetcher: &Arc<StateFetcher>, root: &Path, message: String) {
    let fetch = |answer| Action::Fetch(FetchRequest::with_answer(root, answer));
    let buttons = vec![
        (KEEP, fetch(Answer::Keep)),
        (ONCE, fetch(Answer::Once)),
        (NEVER, fetch(Answer::Never)),
    ];
    show_with_buttons(fetcher, MessageType::INFO, message, buttons);
}

/// Shows the result of a fetch, with buttons for resolving any problems. Problems come before the
/// counts, because editors only show the start of a long message.
pub(super) async fn report(
    fetcher: &Arc<StateFetcher>,
    request: &FetchRequest,
    summary: &RefreshSummary,
) {
    let mut problems = Vec::new();
    let mut buttons = Vec::new();
    if let Some(failure) = summary.describe_failure() {
        problems.push(failure);
        buttons.push((RETRY, Action::Fetch(request.for_failed())));
    }
    if let Some((root, problem)) = find_outdated(fetcher, summary).await {
        problems.push(problem);
        buttons.push((REPLACE, Action::Fetch(FetchRequest::for_outdated(&root))));
    }
    problems.extend(summary.new_obstacles.clone());
    if problems.is_empty() {
        return show_notice(
            &fetcher.session.client,
            MessageType::INFO,
            &format!("gantrycd: {summary}"),
        )
        .await;
    }
    if buttons.is_empty() {
        buttons.push((FETCH_AGAIN, Action::Fetch(request.repeated())));
    }
    if fetcher.session.capabilities().shows_documents {
        buttons.extend(summary.log().map(|log| (SHOW_LOG, Action::ShowLog(log))));
    }
    let message = format!("{} {summary}.", problems.join(" "));
    show_with_buttons(fetcher, MessageType::WARNING, message, buttons);
}

/// Finds the first fetched repository in which a backend contradicts the cached state. Returns its
/// root and a description of the problem.
async fn find_outdated(
    fetcher: &StateFetcher,
    summary: &RefreshSummary,
) -> Option<(Arc<Path>, String)> {
    let view = fetcher.analysis.view().await;
    for snapshot in view
        .repositories()
        .filter(|snapshot| summary.roots.contains(&snapshot.root))
    {
        let outdated = list_outdated(snapshot);
        if !outdated.is_empty() {
            return Some((snapshot.root.clone(), describe_outdated(&outdated)));
        }
    }
    None
}

fn show_with_buttons(
    fetcher: &Arc<StateFetcher>,
    kind: MessageType,
    message: String,
    buttons: Vec<(Button, Action)>,
) {
    let fetcher = fetcher.clone();
    tasks::spawn(async move {
        let offered: Vec<_> = buttons.iter().map(|(button, _)| *button).collect();
        let message = format!("gantrycd: {message}");
        let chosen = ask(&fetcher.session, kind, &message, &offered).await;
        match buttons.into_iter().find(|(it, _)| Some(*it) == chosen) {
            Some((_, Action::Fetch(request))) => {
                // Show the error here, because a button click has no caller to return it to.
                if let Err(error) = fetch_for_user(fetcher.clone(), request, None).await {
                    show_notice(
                        &fetcher.session.client,
                        MessageType::WARNING,
                        &format!("gantrycd: {error}"),
                    )
                    .await;
                }
            }
            Some((_, Action::ShowLog(log))) => show_log(&fetcher, &log).await,
            None => {}
        }
    });
}

/// Writes a fetch's log to a file and opens that in the editor, because LSP has no way to open the
/// client's own log.
async fn show_log(fetcher: &StateFetcher, text: &str) {
    let path = cache_directory().and_then(|it| write_file(&it, "fetch.log", text).ok());
    let Some(uri) = path.as_deref().and_then(uri_of) else {
        return show_notice(&fetcher.session.client, MessageType::WARNING, text).await;
    };
    let params = ShowDocumentParams {
        uri,
        external: Some(false),
        take_focus: Some(true),
        selection: None,
    };
    _ = fetcher.session.client.show_document(params).await;
}
