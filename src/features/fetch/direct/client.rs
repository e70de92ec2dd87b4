//! The HTTP client for reading state directly from a backend, without Terraform or OpenTofu.
//!
//! All stacks in a fetch share one client, which retries temporary errors and caches tokens and
//! workspace lists so that each is only requested once. During a *round* (the editor's background
//! poll for newer state), the client runs unattended and gives up early on unresponsive hosts.
//!
//! Redirects aren't followed. Errors never quote a response body, URL path or query string, because
//! any of them could contain a secret.

use std::any::Any;
use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use gantrycd_base::https::proxy::{bypasses_proxy, find_proxy};
use gantrycd_base::https::{client_config, is_confidential};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use tokio::runtime::Runtime;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};
use ureq::http::{Method, Request, Response, StatusCode, Uri, request};
use ureq::tls::{PemItem, RootCerts, parse_pem};
use ureq::{Agent, Body};

use crate::command::{StdoutReader, ToolCall, ToolCommand, ToolExit, run_tool};
use crate::pull::FailureKind;
use crate::{CancelToken, start_runtime};

use super::logins::{Login, Logins};
use super::response::{ServiceResponse, no_response};
use super::{DirectError, DirectResult, MAX_DOWNLOADS};

/// The delay before each retry after a temporary error.
const RETRY_PAUSES_MS: [u64; 4] = [250, 500, 1000, 2000];

/// How long a run reuses a cached token or list. This is below the five minutes for which Azure CLI
/// tokens are guaranteed to be valid.
const TOKEN_LIFETIME: Duration = Duration::from_secs(180);

/// How long a background poll waits for a response to begin. It is kept short because the editor's
/// status shows no problem during the wait.
const UNATTENDED_WAIT: Duration = Duration::from_secs(15);

/// The characters to percent-encode: everything except the unreserved characters of a URL.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// When a result was cached, and the type-erased `DirectResult` itself.
type CachedAnswer = Option<(Instant, Box<dyn Any + Send + Sync>)>;

type AnswerSlots = HashMap<String, Arc<Mutex<CachedAnswer>>>;

#[derive(Clone)]
struct ConnectionPools {
    with_proxy: DirectResult<Agent>,
    without_proxy: Agent,
}

impl ConnectionPools {
    fn new(timeout: Duration, roots: &RootCerts) -> Self {
        // The caller's own deadline expires first. This longer timeout just frees the thread of an
        // abandoned request.
        let agent = |proxy| {
            client_config(timeout.saturating_mul(2), proxy, roots.clone())
                .max_idle_connections(MAX_DOWNLOADS)
                .max_idle_connections_per_host(MAX_DOWNLOADS)
                .build()
                .new_agent()
        };
        Self {
            with_proxy: (find_proxy().map(agent))
                .map_err(|error| DirectError::unsupported(error.to_string())),
            without_proxy: agent(None),
        }
    }
}

/// An HTTP client for state backends and their authentication services. Clones share connections
/// and cached results.
#[derive(Clone)]
pub(crate) struct ServiceClient {
    pools: ConnectionPools,
    timeout: Duration,
    /// Whether this is a background poll, with no user present to respond to a login prompt.
    pub(super) is_unattended: bool,
    pub(super) logins: Logins,
    answers: Arc<parking_lot::Mutex<AnswerSlots>>,
    /// The hosts that have already timed out during this background poll.
    silent_hosts: Arc<parking_lot::Mutex<HashSet<String>>>,
}

impl ServiceClient {
    /// Creates a client that trusts the system's root certificates.
    pub(crate) fn new(timeout: Duration, logins: Logins) -> Self {
        Self {
            is_unattended: false,
            logins,
            pools: ConnectionPools::new(timeout, &RootCerts::PlatformVerifier),
            timeout,
            answers: Arc::default(),
            silent_hosts: Arc::default(),
        }
    }

    /// Configures the client for a background poll, so that it reuses credentials from earlier runs
    /// and doesn't start a login that could prompt for input.
    pub(crate) fn set_unattended(&mut self) {
        self.is_unattended = true;
    }

    /// Returns a clone that trusts only the certificates in the PEM file at `path`.
    pub(super) async fn with_certificates(&self, path: &str) -> DirectResult<Self> {
        let read = async {
            // Reject relative paths, which would resolve to a file in the repository.
            let absolute = Some(Path::new(path)).filter(|path| path.is_absolute());
            let pem = absolute.and_then(|path| gantrycd_base::files::read(path).ok());
            let pem =
                pem.ok_or_else(|| DirectError::unsupported(format!("{path} cannot be read")))?;
            let certificates =
                parse_pem(&pem)
                    .map_while(Result::ok)
                    .filter_map(|item| match item {
                        PemItem::Certificate(certificate) => Some(certificate),
                        _ => None,
                    });
            Ok(ConnectionPools::new(self.timeout, &certificates.into()))
        };
        let pools = self.cached(format!("certificates {path}"), read).await?;
        Ok(Self {
            pools,
            ..self.clone()
        })
    }

    /// Runs `request` once and shares the result, such as a token or a list, with every stack that
    /// asks for the same `key`. The key must cover all of the request's inputs.
    ///
    /// Errors are cached too, so that wrong credentials aren't retried for each stack.
    pub(super) async fn cached<T: Clone + Send + Sync + 'static>(
        &self,
        key: String,
        request: impl Future<Output = DirectResult<T>>,
    ) -> DirectResult<T> {
        let slot = self.answers.lock().entry(key).or_default().clone();
        let mut slot = slot.lock().await;
        if let Some(answer) = reuse_answer(&slot) {
            return answer;
        }
        let answer = request.await;
        // Don't cache this error, because Terraform or OpenTofu may renew the token during the run.
        if !matches!(answer, Err(DirectError::ExpiredToken(_))) {
            *slot = Some((Instant::now(), Box::new(answer.clone())));
        }
        answer
    }

    /// Like [`Self::cached`], but also saves the credentials for later background polls. A fetch
    /// started by the user ignores saved credentials, because they may have switched accounts
    /// since.
    pub(super) async fn log_in<T: Clone + Send + Sync + 'static>(
        &self,
        key: String,
        request: impl Future<Output = DirectResult<Login<T>>>,
    ) -> DirectResult<T> {
        self.cached(key.clone(), async {
            if self.is_unattended
                && let Some(kept) = self.logins.find(&key)
            {
                return Ok(kept);
            }
            self.logins.remove(&key);
            let login = request.await?;
            self.logins.insert(key, &login);
            Ok(login.value)
        })
        .await
    }

    /// Returns the successful result that [`Self::cached`] holds for `key`, without sending a
    /// request.
    pub(super) async fn find_cached<T: Clone + 'static>(&self, key: &str) -> Option<T> {
        let slot = self.answers.lock().get(key)?.clone();
        reuse_answer(&*slot.lock().await)?.ok()
    }

    /// Runs a credential helper, such as the Azure CLI. Returns its standard output on success and
    /// its standard error on failure.
    pub(super) async fn run_login_program(
        &self,
        program: &Path,
        command: ToolCommand,
    ) -> Result<String, String> {
        let call = ToolCall {
            program,
            // Avoid the stack's directory, because a program may load code from its working
            // directory.
            directory: program.parent().unwrap_or(program),
            temporary: None,
            workspace: None,
            deadline: Instant::now() + self.timeout,
            // No shared token is needed: canceling the run drops this future, which kills the
            // program.
            cancel: &CancelToken::new(),
        };
        let read = |stdout: &mut StdoutReader| std::io::read_to_string(stdout);
        let output = run_tool(command, call, read).await;
        match (output.exit, output.parsed) {
            (ToolExit::Exited(status), Some(Ok(answer))) if status.success() => Ok(answer),
            _ => Err(output.stderr),
        }
    }

    /// Sends a request, retrying temporary errors, and returns the response regardless of its
    /// status.
    pub(super) async fn send(&self, request: ServiceRequest) -> DirectResult<ServiceResponse> {
        let url = parse_url(&request.url)?;
        let agent = if bypasses_proxy(&url) {
            &self.pools.without_proxy
        } else {
            self.pools.with_proxy.as_ref().map_err(Clone::clone)?
        };
        let mut pauses = RETRY_PAUSES_MS.into_iter();
        let mut is_first = true;
        loop {
            let response = self.send_once(agent.clone(), &url, request.clone()).await?;
            if let Ok(response) = &response
                && response.status() == StatusCode::UNAUTHORIZED
                && let Some(token) = request.bearer_token()
            {
                // Forget the rejected token, so that the next poll picks up the user's new
                // credentials.
                self.logins.remove_token(token);
            }
            let is_temporary = match &response {
                Ok(response) => matches!(response.status().as_u16(), 408 | 429 | 500 | 502..=504),
                // Retry once, in case the server closed a keep-alive connection.
                Err(_) => is_first,
            };
            match (pauses.next().filter(|_| is_temporary), response) {
                (Some(pause), _) => sleep(Duration::from_millis(pause)).await,
                (None, Ok(inner)) => return Ok(ServiceResponse { url, inner }),
                (None, Err(error)) => return Err(no_response(&url, &error)),
            }
            is_first = false;
        }
    }

    /// Sends a request without retrying. The inner error is a transport error that may be worth a
    /// retry, while the outer error is final.
    async fn send_once(
        &self,
        agent: Agent,
        url: &Uri,
        request: ServiceRequest,
    ) -> DirectResult<Result<Response<Body>, ureq::Error>> {
        let response = run_detached(move || request.run(&agent));
        // An interactive fetch shows progress and can be canceled, so it needs no extra timeout.
        if !self.is_unattended {
            return response.await;
        }
        let host = url.authority().map_or("", |authority| authority.as_str());
        let is_silent = self.silent_hosts.lock().contains(host);
        if !is_silent && let Ok(response) = timeout(UNATTENDED_WAIT, response).await {
            return response;
        }
        self.silent_hosts.lock().insert(host.to_owned());
        let seconds = UNATTENDED_WAIT.as_secs();
        let message = format!("{host} didn't respond within {seconds} s: check your network");
        Err(DirectError::failed(FailureKind::TimedOut, message))
    }

    /// Sends a request and parses the JSON body of a successful response.
    pub(super) async fn json<T: DeserializeOwned>(
        &self,
        request: ServiceRequest,
    ) -> DirectResult<T> {
        self.send(request).await?.json().await
    }

    /// Sends a token request and extracts the token at the JSON pointer `pointer` from the
    /// response, along with its expiry time.
    pub(super) async fn token(
        &self,
        request: ServiceRequest,
        pointer: &str,
    ) -> DirectResult<Login<String>> {
        let response = self.send(request).await?;
        // OAuth servers reject bad credentials with status 400.
        if response.status() == StatusCode::BAD_REQUEST {
            return Err(response.into_error(FailureKind::NoCredentials).await);
        }
        let malformed = response.malformed();
        let answer: Json = response.json().await?;
        let token = answer.pointer(pointer).and_then(Json::as_str);
        Ok(Login::from_answer(
            token.ok_or(malformed)?.to_owned(),
            &answer,
        ))
    }
}

fn reuse_answer<T: Clone + 'static>(cached: &CachedAnswer) -> Option<DirectResult<T>> {
    let (_, answer) = cached
        .as_ref()
        .filter(|(at, _)| at.elapsed() < TOKEN_LIFETIME)?;
    answer.downcast_ref().cloned()
}

/// An HTTP request that can be cloned for retries. Doesn't implement `Debug`, because it contains
/// credentials.
#[derive(Clone)]
pub(super) struct ServiceRequest {
    url: String,
    headers: Vec<(String, String)>,
    /// The body of a `POST`, which is only used for authentication. Without one, the request is a
    /// `GET`.
    body: Option<String>,
}

impl ServiceRequest {
    pub(super) fn get(url: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            headers: Vec::new(),
            body: None,
        }
    }

    pub(super) fn post_form(url: impl Into<String>, fields: &[(&str, &str)]) -> Self {
        Self::post(url, "application/x-www-form-urlencoded", query(fields))
    }

    pub(super) fn post_json(url: impl Into<String>, body: &Json) -> Self {
        Self::post(url, "application/json", body.to_string())
    }

    fn post(url: impl Into<String>, content_type: &str, body: String) -> Self {
        Self {
            body: Some(body),
            ..Self::get(url).header("Content-Type", content_type)
        }
    }

    pub(super) fn header(mut self, name: &str, value: impl Into<String>) -> Self {
        self.headers.push((name.to_owned(), value.into()));
        self
    }

    pub(super) fn bearer(self, token: &str) -> Self {
        self.header("Authorization", format!("Bearer {}", token.trim()))
    }

    fn bearer_token(&self) -> Option<&str> {
        let (_, value) = self
            .headers
            .iter()
            .find(|(name, _)| name == "Authorization")?;
        value.strip_prefix("Bearer ")
    }

    /// Makes the request conditional, so that the server returns 304 if the object still has this
    /// ETag.
    pub(super) fn unless_etag(self, etag: Option<&str>) -> Self {
        match etag {
            Some(etag) => self.header("If-None-Match", format!("\"{etag}\"")),
            None => self,
        }
    }

    /// Converts a request that was built or signed by a library.
    pub(super) fn from_parts(head: &request::Parts, body: &[u8]) -> Self {
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        let headers = head.headers.iter();
        Self {
            url: head.uri.to_string(),
            headers: headers
                .map(|(name, value)| (name.to_string(), text(value.as_bytes())))
                .collect(),
            body: (head.method == Method::POST).then(|| text(body)),
        }
    }

    /// Returns a request builder with the URL and headers filled in.
    pub(super) fn head(&self) -> request::Builder {
        let request = Request::builder().uri(&self.url);
        self.headers.iter().fold(request, |request, (name, value)| {
            request.header(name, value)
        })
    }

    fn run(self, agent: &Agent) -> Result<Response<Body>, ureq::Error> {
        let request = self.head();
        match self.body {
            Some(body) => agent.run(request.method(Method::POST).body(body)?),
            None => agent.run(request.body(())?),
        }
    }
}

/// Parses a URL that credentials may be sent to. It must use HTTPS, or HTTP on loopback, and can't
/// contain `user@`.
pub(super) fn parse_url(text: &str) -> DirectResult<Uri> {
    let has_host = |url: &Uri| url.authority().is_some_and(|it| !it.as_str().contains('@'));
    match text.parse().ok().filter(has_host) {
        Some(url) if is_confidential(&url) => Ok(url),
        Some(url) => Err(DirectError::unsupported(format!(
            "the URL for {} doesn't use `https://`",
            url.host().unwrap_or_default()
        ))),
        None => Err(DirectError::unsupported(
            "its backend or credentials contain an invalid URL",
        )),
    }
}

/// Percent-encodes a string for use as a path segment or query value.
pub(super) fn escape(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Encodes fields as a query string or form body, omitting those with empty values.
pub(super) fn query(fields: &[(&str, &str)]) -> String {
    let fields = fields.iter().filter(|(_, value)| !value.is_empty());
    let fields = fields.map(|(name, value)| format!("{}={}", escape(name), escape(value)));
    fields.collect::<Vec<_>>().join("&")
}

/// Runs blocking work on a separate runtime that is never shut down, so that a canceled run can
/// exit without waiting for the work to finish.
pub(super) async fn run_detached<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> DirectResult<T> {
    static POOL: LazyLock<std::io::Result<Runtime>> = LazyLock::new(|| start_runtime(1, 1));
    let stopped = || DirectError::failed(FailureKind::Failed, "the request could not be run");
    let refused = |error| DirectError::failed(FailureKind::Failed, format!("{error}"));
    let task = POOL.as_ref().map_err(refused)?.spawn_blocking(work);
    task.await.map_err(|_| stopped())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_needs_encryption_or_loopback() {
        for (url, is_accepted) in [
            ("https://storage.test/a?b", true),
            ("http://127.0.0.1:1/", true),
            ("http://[::1]:1/", true),
            ("http://storage.test/", false),
            ("http://127.0.0.1.test/", false),
            ("https://storage.test@other.test/", false),
            ("storage.test", false),
            ("/a", false),
        ] {
            assert_eq!(parse_url(url).is_ok(), is_accepted, "{url}");
        }
    }
}
