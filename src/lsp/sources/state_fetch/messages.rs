//! The question before the first fetch, and the message after each fetch of the user. No caller waits for
//! their buttons.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use tower_lsp::ls_types::{MessageType, ShowDocumentParams};

use super::consent::Answer;
use super::fetch_for_user;
use super::request::FetchRequest;
use super::summary::RefreshSummary;
use crate::analysis::view::AnalysisView;
use crate::protocol::help_pages::{cache_directory, write_file};
use crate::protocol::uri::uri_of;
use crate::requests::state_hints::{
    REPLACE_TITLE, RISK, count_remote_stacks, describe_outdated, list_outdated,
};
use crate::session::Session;
use crate::session::notice::{ask, show_notice};

const ANSWERS: [(&str, Answer); 3] = [
    ("Fetch and keep current", Answer::Keep),
    ("Fetch once", Answer::Once),
    ("Not for this repository", Answer::Never),
];

enum Button {
    Fetch(&'static str, FetchRequest),
    ShowLog(String),
}

impl Button {
    fn title(&self) -> &'static str {
        match self {
            Self::Fetch(title, _) => title,
            Self::ShowLog(_) => "Show Log",
        }
    }
}

/// A user who closes the question gets it again at the next start.
pub(super) fn ask_at_start(session: &Arc<Session>, view: &AnalysisView, snapshot: &Snapshot) {
    let settings = &view.editor_settings.states;
    let consents = &session.state_fetcher.consents;
    let has_chosen = settings.refresh_on_save
        || settings.refresh_interval().is_some()
        || consents.read(&snapshot.root).answer.is_some()
        || consents.is_refused(&snapshot.root);
    if has_chosen || !session.capabilities().shows_buttons {
        return;
    }
    let subject = match count_remote_stacks(snapshot) {
        0 => return,
        1 => "1 stack has a remote state. gantrycd-ls needs it".to_owned(),
        count => format!("{count} stacks have remote states. gantrycd-ls needs them"),
    };
    let mut message = format!("{subject} to find duplicates. {RISK}");
    if view.workspaces.len() > 1 {
        // Neovim shows only the first sentence.
        let name = file_name(&snapshot.root);
        message = format!(
            "In {name}, {message} The repository is {}.",
            snapshot.root.display()
        );
    }
    ask_for_answer(session, &snapshot.root, message);
}

/// For a user who asks for the states of a refused repository, maybe because its file has the focus.
pub(super) fn ask_again(session: &Arc<Session>, root: &Path) {
    let message = format!("You have refused fetches for {}. {RISK}", file_name(root));
    ask_for_answer(session, root, message);
}

fn ask_for_answer(session: &Arc<Session>, root: &Path, message: String) {
    let buttons = ANSWERS
        .map(|(title, answer)| Button::Fetch(title, FetchRequest::with_answer(root, answer)));
    show_with_buttons(session, MessageType::INFO, message, buttons.into());
}

/// A problem comes before the numbers, because an editor shows only the start of a long message.
pub(super) async fn report(
    session: &Arc<Session>,
    request: &FetchRequest,
    summary: &RefreshSummary,
) {
    let mut problems = Vec::new();
    let mut buttons = Vec::new();
    if let Some(failure) = summary.describe_failure() {
        problems.push(failure);
        buttons.push(Button::Fetch("Retry", request.for_failed()));
    }
    if let Some((root, problem)) = find_outdated(session, summary).await {
        problems.push(problem);
        buttons.push(Button::Fetch(
            REPLACE_TITLE,
            FetchRequest::for_outdated(&root),
        ));
    }
    problems.extend(summary.new_obstacles.clone());
    if problems.is_empty() {
        return show_notice(
            &session.client,
            MessageType::INFO,
            &format!("gantrycd: {summary}"),
        )
        .await;
    }
    if buttons.is_empty() {
        buttons.push(Button::Fetch("Fetch again", request.repeated()));
    }
    if session.capabilities().shows_documents {
        buttons.extend(summary.log().map(Button::ShowLog));
    }
    let message = format!("{} {summary}.", problems.join(" "));
    show_with_buttons(session, MessageType::WARNING, message, buttons);
}

/// The first fetched workspace whose backends contradict stored states, and a text about these.
async fn find_outdated(session: &Session, summary: &RefreshSummary) -> Option<(Arc<Path>, String)> {
    let view = session.complete_view().await;
    for snapshot in view
        .snapshots()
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
    session: &Arc<Session>,
    kind: MessageType,
    message: String,
    buttons: Vec<Button>,
) {
    let session = session.clone();
    tokio::spawn(async move {
        let titles = Vec::from_iter(buttons.iter().map(Button::title));
        let chosen = ask(&session, kind, &format!("gantrycd: {message}"), &titles).await;
        match buttons
            .into_iter()
            .find(|button| Some(button.title()) == chosen)
        {
            Some(Button::Fetch(_, request)) => {
                // A button has no caller that could show an error.
                if let Err(error) = fetch_for_user(session.clone(), request, None).await {
                    show_notice(
                        &session.client,
                        MessageType::WARNING,
                        &format!("gantrycd: {error}"),
                    )
                    .await;
                }
            }
            Some(Button::ShowLog(log)) => show_log(&session, &log).await,
            None => {}
        }
    });
}

/// The protocol cannot open the client's own log.
async fn show_log(session: &Session, text: &str) {
    let path = cache_directory().and_then(|it| write_file(&it, "fetch.log", text).ok());
    let Some(uri) = path.as_deref().and_then(uri_of) else {
        return show_notice(&session.client, MessageType::WARNING, text).await;
    };
    let params = ShowDocumentParams {
        uri,
        external: Some(false),
        take_focus: Some(true),
        selection: None,
    };
    _ = session.client.show_document(params).await;
}
