//! Serves a [`FakeGithub`] over HTTP, records requests, and injects faults.
//!
//! Each connection runs on its own thread, so a fault can also close the connection or leave a
//! request unanswered.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;
use std::time::Instant;

use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};

use crate::github::fake::FakeGithub;

/// An HTTP request that the server has received.
#[derive(Clone, Debug)]
pub struct Request {
    pub method: String,
    /// The path, including the query string.
    pub path: String,
    /// The headers, with lowercase names.
    pub headers: Vec<(String, String)>,
    /// The JSON body, or null if there is none.
    pub body: Value,
    /// When the request arrived.
    pub time: Instant,
}

impl Request {
    /// Returns a header's value, or an empty string if it's missing.
    pub fn header(&self, name: &str) -> &str {
        let header = self.headers.iter().find(|header| header.0 == name);
        header.map_or("", |(_, value)| value)
    }
}

#[derive(Clone, Debug)]
pub struct Response {
    status: u16,
    /// Extra header lines, each ending in CRLF.
    headers: String,
    body: Value,
}

impl Response {
    pub fn new(status: u16, body: Value) -> Self {
        Self {
            status,
            headers: String::new(),
            body,
        }
    }

    pub fn error(status: u16, message: &str) -> Self {
        Self::new(status, json!({ "message": message }))
    }

    /// Adds a header.
    pub fn with(mut self, header: &str, value: &str) -> Self {
        self.headers += &format!("{header}: {value}\r\n");
        self
    }
}

/// A way for the server to misbehave on one request.
#[derive(Clone, Debug)]
pub enum Fault {
    /// Answers without processing the request.
    Reject(Response),
    /// Processes the request, then closes the connection.
    Disconnect,
    /// Processes the request, then waits until the client gives up.
    Silence,
    /// Processes the request twice, as if another client had been faster.
    Race,
}

/// Chooses the fault for a request, if any. The number says how many requests the current
/// `gantrycd-ls` command sent before it.
type FaultRule = Box<dyn Fn(usize, &Request) -> Option<Fault> + Send>;

/// The data that a test shares with the server's threads.
#[derive(Default)]
pub struct ServerState {
    pub github: FakeGithub,
    pub requests: Vec<Request>,
    pub faults: Option<FaultRule>,
}

/// An HTTP server on a free loopback port, which stops when it is dropped.
pub struct Server {
    pub url: String,
    state: Arc<Mutex<ServerState>>,
}

impl Server {
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::default();
        // The listener only holds a weak reference, so it can tell when the server was dropped.
        let shared = Arc::downgrade(&state);
        thread::spawn(move || {
            while let (Ok((stream, _)), Some(state)) = (listener.accept(), shared.upgrade()) {
                thread::spawn(move || serve(&stream, &state));
            }
        });
        Self { url, state }
    }

    pub fn state(&self) -> MutexGuard<'_, ServerState> {
        self.state.lock()
    }
}

impl Drop for Server {
    /// Wakes the listener thread, which exits once it finds that the state is gone.
    fn drop(&mut self) {
        self.state = Arc::default();
        _ = TcpStream::connect(self.url.trim_start_matches("http://"));
    }
}

/// Answers the requests on one connection until it closes.
fn serve(mut stream: &TcpStream, state: &Mutex<ServerState>) {
    let mut reader = BufReader::new(stream);
    while let Some(request) = read_request(&mut reader) {
        let state = &mut *state.lock();
        let fault = state
            .faults
            .as_ref()
            .and_then(|rule| rule(state.requests.len(), &request));
        state.requests.push(request.clone());
        let first_response = match &fault {
            Some(Fault::Reject(response)) => response.clone(),
            _ => state.github.respond(&request),
        };
        let Response {
            status,
            headers,
            body,
        } = match fault {
            Some(Fault::Disconnect) => return,
            Some(Fault::Silence) => continue,
            Some(Fault::Race) => state.github.respond(&request),
            _ => first_response,
        };
        let body = if status == 204 {
            String::new()
        } else {
            body.to_string()
        };
        let length = body.len();
        // Clients ignore the reason phrase, so `X` serves for every status.
        let text =
            format!("HTTP/1.1 {status} X\r\n{headers}content-length: {length}\r\n\r\n{body}");
        _ = stream.write_all(text.as_bytes());
    }
}

/// Reads the next request, or returns `None` if the client has closed the connection.
fn read_request(reader: &mut BufReader<&TcpStream>) -> Option<Request> {
    let mut head = String::new();
    // Read up to the blank line that ends the headers.
    while reader.read_line(&mut head).ok()? > "\r\n".len() {}
    let mut headers = [httparse::EMPTY_HEADER; 32];
    let mut parsed = httparse::Request::new(&mut headers);
    parsed.parse(head.as_bytes()).unwrap();
    let headers = parsed.headers.iter();
    let headers = headers.map(|it| {
        (
            it.name.to_lowercase(),
            String::from_utf8_lossy(it.value).into(),
        )
    });
    let mut request = Request {
        method: parsed.method?.to_owned(),
        path: parsed.path?.to_owned(),
        headers: headers.collect(),
        body: Value::Null,
        time: Instant::now(),
    };
    let mut body = vec![0; request.header("content-length").parse().unwrap_or(0)];
    reader.read_exact(&mut body).ok()?;
    request.body = serde_json::from_slice(&body).unwrap_or_default();
    Some(request)
}
