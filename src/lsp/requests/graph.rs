//! The `gantrycd.showGraph` command, which renders the dependency graph of the stacks for the
//! editor.
//!
//! The argument is `{format, open, stack, depth, realm, uri}`, where every field is optional, and
//! the result is `{format, text, root}`. With `open`, the graph is instead written to the user's
//! cache directory, the client is asked to open it, and the result is `{path}`.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::write_privately;
use gantrycd_base::text::qualify_stack;
use gantrycd_graph::{DEFAULT_DEPTH, DEFAULT_LINKS, Graph, GraphFormat, Selection};
use serde::Deserialize;
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, ErrorCode};
use tower_lsp::ls_types::Uri;

use super::Server;
use super::actions::hash_text;
use crate::analysis::run_blocking;
use crate::analysis::view::AnalysisView;
use crate::protocol::command_error::CommandError;
use crate::protocol::help_pages;
use crate::protocol::uri::uri_of;
use crate::runtime::tasks;
use crate::session::notice::open_externally;

pub(crate) const COMMAND: &str = "gantrycd.showGraph";

/// LSP's `RequestFailed` error code, for a request that is valid but couldn't be carried out.
const REQUEST_FAILED: i64 = -32803;

/// The size of the largest graph to send in a response, which both sides copy several times. The
/// JSON for a thousand stacks can take gigabytes.
const MAX_TEXT_SIZE: usize = 100 << 20;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShowGraphParams {
    #[serde(default = "html")]
    format: GraphFormat,
    /// Whether to save the graph and have the client open it, instead of returning its text.
    #[serde(default)]
    open: bool,
    /// A glob that selects stacks by name.
    stack: Option<String>,
    depth: Option<usize>,
    /// Limits the graph to connections through objects in this realm, a tag value that tells apart
    /// objects with equal IDs.
    realm: Option<String>,
    /// A file or folder that selects the workspace. Defaults to the first workspace that has
    /// stacks.
    uri: Option<Uri>,
}

fn html() -> GraphFormat {
    GraphFormat::Html
}

pub(crate) async fn execute(server: Arc<Server>, params: ShowGraphParams) -> Result<Value, Error> {
    let view = server.analysis.view().await;
    let path = params
        .uri
        .as_ref()
        .and_then(|it| server.session.path_of(it))
        .unwrap_or_default();
    let mut globs: Vec<_> = params.stack.clone().into_iter().collect();
    let repository = view
        .find_repository(&path)
        .or(view.repositories().find(|it| !it.stacks.is_empty()));
    if let Some(glob) = globs.first_mut()
        && let Some(Snapshot { root, .. }) = repository
        && let Some(window) = view.find_workspace(root)
        && !window
            .snapshot
            .top_directories()
            .iter()
            .any(|top| window.snapshot.root.join(&*glob).starts_with(top))
    {
        // With several repositories open, stack names are prefixed with their repository, but the
        // client sent the name without that prefix.
        *glob = qualify_stack(&window.snapshot.relative(root), glob);
    }
    let depth = params.depth.unwrap_or(DEFAULT_DEPTH);
    let selection = Selection::new(&globs, depth, params.realm.as_deref())
        .map_err(|error| Error::invalid_params(error.to_string()))?;
    let render = move || {
        let snapshot = select_snapshot(&view, params.uri.as_ref().zip(Some(&path)));
        Some(snapshot.and_then(|it| render_graph(it, &selection, params.format, params.open)))
    };
    let result = run_blocking(render).await;
    let result = result.unwrap_or(Err(CommandError::ShuttingDown));
    let response = result.map_err(|error| Error {
        code: ErrorCode::ServerError(REQUEST_FAILED),
        message: error.to_string().into(),
        data: None,
    })?;
    if let Some(path) = response["path"].as_str() {
        let message = format!("The stack graph was saved to {path}");
        tasks::spawn(open_externally(
            server.session.clone(),
            uri_of(Path::new(path)),
            message,
        ));
    }
    Ok(response)
}

fn select_snapshot<'a>(
    view: &'a AnalysisView,
    file: Option<(&Uri, &PathBuf)>,
) -> Result<&'a Snapshot, CommandError> {
    let Some((uri, path)) = file else {
        let with_stacks = view
            .snapshots()
            .find(|snapshot| !snapshot.stacks.is_empty());
        let snapshot = with_stacks.or_else(|| view.snapshots().next());
        return snapshot.ok_or(CommandError::NoWorkspace);
    };
    view.find_workspace(path)
        .map(|it| &it.snapshot)
        .ok_or_else(|| CommandError::ForeignUri(uri.as_str().into()))
}

fn render_graph(
    snapshot: &Snapshot,
    selection: &Selection,
    format: GraphFormat,
    open: bool,
) -> Result<Value, CommandError> {
    let graph = Graph::new(snapshot, selection)?;
    if !open {
        let mut text = BoundedText::default();
        (graph.write(format, DEFAULT_LINKS, &mut text)).map_err(|_| CommandError::LargeGraph)?;
        let mut response = json!({ "format": format, "root": uri_of(&snapshot.root) });
        // Inside `json!`, the text would be copied.
        response["text"] = String::from_utf8_lossy_owned(text.0).into();
        return Ok(response);
    }
    let directory = help_pages::cache_directory().ok_or(CommandError::NoCacheDirectory)?;
    let name = format!("graph-{}.{}", hash_text(&snapshot.root), format.extension());
    let path = directory.join(&name);
    let write = |out: &mut dyn Write| graph.write(format, DEFAULT_LINKS, out);
    fs::create_dir_all(&directory)
        .and_then(|()| write_privately(&path, write))
        .map_err(|error| CommandError::Write(name, error))?;
    Ok(json!({ "path": path }))
}

/// Collects output, and fails once it exceeds [`MAX_TEXT_SIZE`].
#[derive(Default)]
struct BoundedText(Vec<u8>);

impl Write for BoundedText {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > MAX_TEXT_SIZE {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
