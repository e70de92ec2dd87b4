//! The language server's message loop: reads messages from the client, dispatches them to tower-lsp
//! in order, and writes the responses.
//!
//! We use tower-lsp for routing but not its own loop, which stops reading input while the client
//! isn't reading output, and terminates the process if a handler panics. Owning the loop also lets
//! us normalize incoming URIs and redact sensitive IDs from outgoing messages.
//!
//! Each handler runs until it first has to wait before the next message is read. Changes that a
//! handler applies before its first `.await` therefore take effect in the order they were sent.

use std::future::{Future as _, poll_fn};
use std::io;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use futures::{FutureExt as _, SinkExt as _, StreamExt as _};
use gantrycd_inputs::state::LostRows;
use gantrycd_language::eval::has_holes;
use gantrycd_plan::Redaction;
use serde::{Deserialize as _, Serialize};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader, BufWriter};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tower_lsp::jsonrpc::{Error, Request, Response};
use tower_lsp::ls_types::{DidChangeTextDocumentParams, MessageType, Uri};
use tower_lsp::{ClientSocket, Loopback, LspService};
use tower_service::Service as _;

use crate::analysis::Analysis;
use crate::handler::LspHandler;
use crate::protocol::PANIC_VARIABLE;
use crate::protocol::capabilities::accept_unknown_values;
use crate::protocol::codec::{self, InvalidMessage, Message};
use crate::protocol::log::SessionLog;
use crate::protocol::parent_process;
use crate::protocol::uri::{DID_OPEN, URI_MEMBERS, UriNormalizer};
use crate::requests::Server;
use crate::requests::{tree, unsaved_edits};
use crate::runtime::settle::SettleRequest;
use crate::runtime::tasks::{self, Work};
use crate::session::Session;

/// How long shutdown waits for the last responses to be written, and again for child processes to
/// exit.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

/// The size of the buffer that collects messages while earlier ones are being written. Every write
/// goes through another thread, so writing once per file would delay the first diagnostics in a
/// large workspace.
const OUTPUT_BUFFER_SIZE: usize = 64 * 1024;

const CANCEL_PROGRESS: &str = "window/workDoneProgress/cancel";

const DID_CHANGE: &str = "textDocument/didChange";

/// JSON members that are exempt from redaction. The client doesn't display them, but writes them to
/// a file or sends them back, so they must stay intact.
const EXACT_MEMBERS: [&str; 4] = ["arguments", "data", "id", "newText"];

type ClientRequests = <ClientSocket as Loopback>::RequestStream;
type ClientResponses = <ClientSocket as Loopback>::ResponseSink;

/// Serves one client until it sends `exit`, closes a pipe or its process exits. Returns whether the
/// client sent `shutdown`.
pub(crate) async fn serve(
    input: impl AsyncRead + Unpin,
    output: impl AsyncWrite + Unpin + Send + 'static,
    log: SessionLog,
) -> bool {
    let (service, socket) = LspService::build(|client| {
        let server = Arc::new(Server::new(client));
        LspHandler {
            session: server.session.clone(),
            server,
        }
    })
    .custom_method(tree::METHOD, LspHandler::tree)
    .custom_method(unsaved_edits::METHOD, LspHandler::files_to_save)
    // tower-lsp has no built-in handler for this notification.
    .custom_method(CANCEL_PROGRESS, LspHandler::work_done_progress_cancel)
    .finish();
    let server = service.inner().server.clone();
    let session = &server.session;
    let (client_requests, client_responses) = socket.split();
    let (responses, queued_responses) = mpsc::unbounded_channel();
    let uri_normalizer = Arc::new(UriNormalizer::default());
    let log = Arc::new(log);
    let writer = MessageWriter {
        output: BufWriter::with_capacity(OUTPUT_BUFFER_SIZE, output),
        analysis: server.analysis.clone(),
        uri_normalizer: uri_normalizer.clone(),
        log: log.clone(),
    };
    let mut writer_task = tasks::spawn(writer.write(queued_responses, client_requests));
    let (parent_id, received_parent_id) = oneshot::channel();
    let transport = Transport {
        service,
        session: session.clone(),
        client_responses,
        responses,
        uri_normalizer,
        log,
        parent_id: Some(parent_id),
        panicking_method: std::env::var(PANIC_VARIABLE).ok(),
    };
    let parent_exited = async {
        match received_parent_id.await {
            Ok(id) => parent_process::wait_for_exit(id).await,
            Err(_) => std::future::pending().await,
        }
    };
    tokio::select! {
        () = transport.read(BufReader::new(input)) => {
            _ = timeout(SHUTDOWN_TIMEOUT, &mut writer_task).await;
        }
        // The client closed our output pipe.
        _ = &mut writer_task => {}
        () = parent_exited => {}
    }
    _ = timeout(SHUTDOWN_TIMEOUT, server.fetcher.shut_down()).await;
    writer_task.abort();
    session.is_shut_down()
}

/// The reading half of the connection, which decodes and dispatches the client's messages.
struct Transport {
    service: LspService<LspHandler>,
    session: Arc<Session>,
    /// Forwards the client's responses to tower-lsp, which matches them with our requests.
    client_responses: ClientResponses,
    /// The queue of responses for the `MessageWriter`. It is unbounded because a client may send
    /// many requests before it reads any response.
    responses: mpsc::UnboundedSender<Response>,
    uri_normalizer: Arc<UriNormalizer>,
    log: Arc<SessionLog>,
    /// Passes the client's process ID from `initialize` to the future that waits for that process
    /// to exit.
    parent_id: Option<oneshot::Sender<u32>>,
    panicking_method: Option<String>,
}

impl Transport {
    /// Handles messages until the client sends `exit` or closes the pipe.
    async fn read(mut self, input: BufReader<impl AsyncRead + Unpin>) {
        let mut reader = codec::MessageReader::new(input);
        while let Ok(message) = reader.read_message().await {
            if message.as_ref().is_ok_and(|it| self.log.is_echo(it)) {
                continue;
            }
            if let Some(request) = message.as_ref().ok().and_then(SettleRequest::parse) {
                let responses = self.responses.clone();
                request.start(move |response| _ = responses.send(response));
                continue;
            }
            self.log.record_received(&message);
            let message = message.and_then(|mut message| {
                self.uri_normalizer.normalize_uris(&mut message);
                accept_unknown_values(&mut message);
                codec::decode(message)
            });
            match message {
                Err(invalid) => self.reject(invalid),
                Ok(Message::Response(response)) => _ = self.client_responses.send(response).await,
                Ok(Message::Request(request)) => {
                    let is_last = request.method() == "exit";
                    self.handle(request).await;
                    if is_last {
                        break;
                    }
                }
            }
        }
    }

    fn reject(&self, invalid: InvalidMessage) {
        self.session
            .log_to_client(MessageType::ERROR, invalid.reason);
        if memchr::memmem::find(&invalid.body, DID_CHANGE.as_bytes()).is_some() {
            self.session.mark_all_desynced();
        }
    }

    async fn handle(&mut self, request: Request) {
        if poll_fn(|context| self.service.poll_ready(context))
            .await
            .is_err()
        {
            return;
        }
        let params = request.params().unwrap_or(&Value::Null);
        let method = request.method().to_owned();
        let mut document = None;
        match &*method {
            "initialize" => {
                let id = params["processId"]
                    .as_u64()
                    .and_then(|id| id.try_into().ok());
                // If the server runs in a container, the ID may belong to a process outside it that
                // we can't see.
                if let Some(id) = id.filter(|id| parent_process::is_running(*id))
                    && let Some(parent_id) = self.parent_id.take()
                {
                    _ = parent_id.send(id);
                }
            }
            DID_OPEN => document = document_path(&self.session, params),
            DID_CHANGE => {
                document = document_path(&self.session, params);
                // tower-lsp would silently drop a malformed edit, leaving our copy of the document
                // out of sync.
                if DidChangeTextDocumentParams::deserialize(params).is_err() {
                    match document {
                        Some(path) => self.session.mark_desynced(&path),
                        None => self.session.mark_all_desynced(),
                    }
                    return;
                }
            }
            _ => {}
        }
        let must_panic = self.panicking_method.as_ref() == Some(&method);
        let id = request.id().cloned();
        let started = Instant::now();
        let call = self.service.call(request);
        let call = async move {
            assert!(!must_panic, "{PANIC_VARIABLE} names this method");
            call.await
        };
        let session = self.session.clone();
        let responses = self.responses.clone();
        let log = self.log.clone();
        let mut handling = Box::pin(async move {
            let response = match AssertUnwindSafe(call).catch_unwind().await {
                // tower-lsp doesn't respond to unknown `$/…` requests.
                Ok(Ok(None)) => id.map(|id| Response::from_error(id, Error::method_not_found())),
                Ok(response) => response.ok().flatten(),
                Err(panic) if panic.is::<LostRows>() => {
                    session.record_change(|changes| changes.has_lost_rows = true);
                    id.map(|id| Response::from_error(id, Error::content_modified()))
                }
                Err(_) => {
                    let message = format!("{method} failed because of a bug in gantrycd-ls");
                    session.log_to_client(MessageType::ERROR, message);
                    // The edit may not have been applied before the panic.
                    if let Some(path) = document {
                        session.mark_desynced(&path);
                    }
                    id.map(|id| Response::from_error(id, Error::internal_error()))
                }
            };
            log.record_handled(&method, response.as_ref(), started);
            if let Some(response) = response {
                // Sending fails if the client has closed the pipe.
                _ = responses.send(response);
            }
        });
        let first = poll_fn(|context| Poll::Ready(handling.as_mut().poll(context))).await;
        if first.is_pending() {
            tasks::spawn(handling);
        }
    }
}

/// Returns the path of the document named in a notification's parameters.
fn document_path(session: &Session, params: &Value) -> Option<PathBuf> {
    let uri = params["textDocument"]["uri"].as_str()?;
    session.path_of(&uri.parse::<Uri>().ok()?)
}

/// The writing half of the connection. It restores the client's spelling of URIs and redacts
/// sensitive IDs before sending a message.
struct MessageWriter<W> {
    output: BufWriter<W>,
    analysis: Arc<Analysis>,
    uri_normalizer: Arc<UriNormalizer>,
    log: Arc<SessionLog>,
}

impl<W: AsyncWrite + Unpin> MessageWriter<W> {
    /// Writes responses and server-initiated messages until the response channel closes.
    /// Server-initiated messages are taken one at a time, so a slow client applies backpressure to
    /// their senders.
    ///
    /// # Errors
    /// Fails if the client has closed the pipe.
    async fn write(
        mut self,
        mut responses: mpsc::UnboundedReceiver<Response>,
        mut requests: ClientRequests,
    ) -> io::Result<()> {
        let mut has_requests = true;
        let mut is_flushed = true;
        loop {
            tokio::select! {
                response = responses.recv() => match response {
                    Some(response) => self.send(&response).await?,
                    None => return self.output.flush().await,
                },
                request = requests.next(), if has_requests => match request {
                    Some(request) => {
                        self.send(&request).await?;
                        self.log.record_sent(request.method());
                    }
                    None => has_requests = false,
                },
                flushed = self.output.flush(), if !is_flushed => {
                    flushed?;
                    is_flushed = true;
                    continue;
                }
            }
            is_flushed = false;
        }
    }

    async fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let mut redactions = self.analysis.view.borrow().redactions.clone();
        let is_plain = self.uri_normalizer.is_empty() && redactions.is_empty();
        let plain = is_plain
            .then(|| serde_json::to_string(message))
            .transpose()?;
        let body = match plain.filter(|it| !has_holes(it)) {
            Some(body) => body.into_bytes(),
            None => {
                let mut message = serde_json::to_value(message)?;
                self.uri_normalizer.restore_uris(&mut message);
                // Holes have to be spelled out even if there is nothing to hide.
                redactions.resize_with(redactions.len().max(1), Redaction::default);
                for redaction in &redactions {
                    hide_sensitive_ids(&mut message, redaction);
                }
                serde_json::to_vec(&message)?
            }
        };
        let mut framed = format!("Content-Length: {}\r\n\r\n", body.len()).into_bytes();
        framed.extend(body);
        // Tell tests that the server is still busy, since more messages may be queued behind this
        // write without any task being awake.
        let _work = Work::start();
        self.output.write_all(&framed).await
    }
}

fn hide_sensitive_ids(message: &mut Value, redaction: &Redaction) {
    match message {
        Value::String(text) => *text = redaction.apply(std::mem::take(text)),
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| hide_sensitive_ids(item, redaction)),
        Value::Object(members) => {
            for (name, member) in members {
                if !EXACT_MEMBERS.contains(&&**name) && !URI_MEMBERS.contains(&&**name) {
                    hide_sensitive_ids(member, redaction);
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
