//! Sends the requests of one run, repeats them after temporary errors, and keeps the tokens.
//!
//! The client follows no redirect. Its errors never quote a response, a path or a query, because
//! each of them can contain a secret.

use std::collections::HashMap;
use std::io::Read;
use std::sync::Arc;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use tokio::sync::{Mutex, oneshot};
use tokio::time::{Instant, sleep};
use ureq::http::{Method, Request, Response, StatusCode, Uri};
use ureq::{Agent, Body};

use crate::network::fetch::https::{client_config, is_confidential, is_loopback};
use crate::network::fetch::pull::FailureKind;

use super::{DirectError, DirectResult};

/// The pauses before a request is repeated, if the server is busy.
const RETRY_PAUSES_MS: [u64; 4] = [250, 500, 1000, 2000];

/// How long a token is reused. The Azure CLI returns tokens that are valid for five minutes or more.
const TOKEN_LIFETIME: Duration = Duration::from_secs(180);

const MAX_ERROR_CODE_LENGTH: usize = 64;

/// All characters that have a meaning in a URL.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

type CachedAnswer = Option<(Instant, DirectResult<String>)>;

pub(in crate::network::fetch) struct ServiceClient {
    remote: Agent,
    loopback: Agent,
    pub(super) timeout: Duration,
    answers: parking_lot::Mutex<HashMap<String, Arc<Mutex<CachedAnswer>>>>,
}

impl ServiceClient {
    pub(in crate::network::fetch) fn new(timeout: Duration) -> Self {
        // The caller's deadline comes first. This limit ends the thread of a dropped request.
        let agent = |is_loopback| client_config(timeout.saturating_mul(2), is_loopback).build();
        Self {
            remote: agent(false).into(),
            loopback: agent(true).into(),
            timeout,
            answers: Default::default(),
        }
    }

    /// Gets a token once for all stacks that need it. A refusal is reused too, so that a wrong
    /// secret is not tried for each stack. `key` must have all inputs of `request`.
    pub(super) async fn cached(
        &self,
        key: String,
        request: impl Future<Output = DirectResult<String>>,
    ) -> DirectResult<String> {
        let slot = self.answers.lock().entry(key).or_default().clone();
        let mut slot = slot.lock().await;
        match &*slot {
            Some((at, answer)) if at.elapsed() < TOKEN_LIFETIME => answer.clone(),
            _ => {
                let answer = request.await;
                *slot = Some((Instant::now(), answer.clone()));
                answer
            }
        }
    }

    /// Returns a response with any status.
    pub(super) async fn send(&self, request: ServiceRequest) -> DirectResult<ServiceResponse> {
        let url = parse_url(&request.url)?;
        let agent = if is_loopback(&url) {
            &self.loopback
        } else {
            &self.remote
        };
        let mut pauses = RETRY_PAUSES_MS.into_iter();
        let mut is_first = true;
        loop {
            let (agent, request) = (agent.clone(), request.clone());
            let response = run_detached(move || request.run(&agent)).await?;
            let is_temporary = match &response {
                Ok(response) => matches!(response.status().as_u16(), 429 | 500 | 502..=504),
                // The server may have closed a connection that was kept open.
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

    /// Returns the JSON of a successful response.
    pub(super) async fn json<T: DeserializeOwned>(
        &self,
        request: ServiceRequest,
    ) -> DirectResult<T> {
        self.send(request).await?.json().await
    }

    /// Returns the text at a JSON pointer in the response to a login.
    pub(super) async fn token(
        &self,
        request: ServiceRequest,
        pointer: &str,
    ) -> DirectResult<String> {
        let response = self.send(request).await?;
        // OAuth refuses a login with this status.
        if response.status() == StatusCode::BAD_REQUEST {
            return Err(response.into_error(FailureKind::NoCredentials).await);
        }
        let malformed = response.malformed();
        let answer: Json = response.json().await?;
        let token = answer.pointer(pointer).and_then(Json::as_str);
        token.map(str::to_owned).ok_or(malformed)
    }
}

/// It has no `Debug`, because it contains credentials.
#[derive(Clone)]
pub(super) struct ServiceRequest {
    url: String,
    headers: Vec<(String, String)>,
    /// Only logins have a body.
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

    fn run(self, agent: &Agent) -> Result<Response<Body>, ureq::Error> {
        let mut request = Request::builder().uri(self.url);
        for (name, value) in self.headers {
            request = request.header(name, value);
        }
        match self.body {
            Some(body) => agent.run(request.method(Method::POST).body(body)?),
            None => agent.run(request.body(())?),
        }
    }
}

pub(super) struct ServiceResponse {
    url: Uri,
    inner: Response<Body>,
}

impl ServiceResponse {
    pub(super) fn host(&self) -> &str {
        self.url.host().unwrap_or_default()
    }

    pub(super) fn status(&self) -> StatusCode {
        self.inner.status()
    }

    pub(super) fn is_not_found(&self) -> bool {
        self.status() == StatusCode::NOT_FOUND
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.inner.headers().get(name)?.to_str().ok()
    }

    pub(super) async fn require_success(self) -> DirectResult<Self> {
        let kind = match self.status() {
            status if status.is_success() => return Ok(self),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => FailureKind::NoCredentials,
            _ => FailureKind::Failed,
        };
        Err(self.into_error(kind).await)
    }

    /// The body of a successful response.
    pub(super) async fn text(self) -> DirectResult<String> {
        self.require_success().await?.read_body().await
    }

    pub(super) async fn json<T: DeserializeOwned>(self) -> DirectResult<T> {
        let malformed = self.malformed();
        serde_json::from_str(&self.text().await?).map_err(|_| malformed)
    }

    pub(super) fn into_reader(self) -> impl Read {
        self.inner.into_body().into_reader()
    }

    /// The error for a body that lacks what the API promises.
    pub(super) fn malformed(&self) -> DirectError {
        let message = format!("{} sent a malformed answer", self.host());
        DirectError::failed(FailureKind::Unreadable, message)
    }

    async fn read_body(self) -> DirectResult<String> {
        let Self { url, inner } = self;
        let text = run_detached(move || inner.into_body().read_to_string()).await?;
        text.map_err(|error| no_response(&url, &error))
    }

    async fn into_error(self, kind: FailureKind) -> DirectError {
        let mut message = format!("{} answered {}", self.host(), self.status());
        let advice = match self.status() {
            StatusCode::FORBIDDEN => ": your login lacks a permission, or a firewall refuses you",
            _ if kind == FailureKind::NoCredentials => ": log in again",
            StatusCode::NOT_FOUND => ": check the names in the backend",
            status if status.is_redirection() => ": the redirect is not followed",
            _ => "",
        };
        if let Some(code) = self.error_code().await {
            message += &format!(" ({code})");
        }
        DirectError::failed(kind, message + advice)
    }

    /// A word such as `invalid_grant` or `ContainerNotFound`.
    async fn error_code(self) -> Option<String> {
        let code = match self.header("x-ms-error-code") {
            Some(code) => code.to_owned(),
            None => {
                let body: Json = serde_json::from_str(&self.read_body().await.ok()?).ok()?;
                let pointers = ["/error", "/error/code", "/error/errors/0/reason"];
                let code = pointers.iter().find_map(|it| body.pointer(it)?.as_str());
                code?.to_owned()
            }
        };
        let is_word = code.chars().all(|c| c.is_ascii_alphabetic() || c == '_');
        (is_word && code.len() <= MAX_ERROR_CODE_LENGTH).then_some(code)
    }
}

fn no_response(url: &Uri, error: &ureq::Error) -> DirectError {
    let reason = match error {
        // These can quote the request or the response.
        ureq::Error::BadUri(_) | ureq::Error::Protocol(_) => "it is not valid HTTP".to_owned(),
        error => error.to_string(),
    };
    let host = url.host().unwrap_or_default();
    let message = format!("the request to {host} failed: {reason}");
    DirectError::failed(FailureKind::Failed, message)
}

/// Parses an address that may get a secret.
pub(super) fn parse_url(text: &str) -> DirectResult<Uri> {
    let has_host = |url: &Uri| url.authority().is_some_and(|it| !it.as_str().contains('@'));
    match text.parse().ok().filter(has_host) {
        Some(url) if is_confidential(&url) => Ok(url),
        Some(url) => Err(DirectError::unsupported(format!(
            "the address of {} lacks `https://`",
            url.host().unwrap_or_default()
        ))),
        None => Err(DirectError::unsupported(
            "an address of its backend or login is not valid",
        )),
    }
}

/// Escapes a text for one segment of a path, or for one value of a query.
pub(super) fn escape(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// A query or a form. Fields with an empty value are left out.
pub(super) fn query(fields: &[(&str, &str)]) -> String {
    let fields = fields.iter().filter(|(_, value)| !value.is_empty());
    let fields = fields.map(|(name, value)| format!("{}={}", escape(name), escape(value)));
    fields.collect::<Vec<_>>().join("&")
}

/// Runs blocking work on a thread of its own. Unlike `spawn_blocking`, it does not delay the end of
/// a cancelled run.
pub(super) async fn run_detached<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> DirectResult<T> {
    let (sender, receiver) = oneshot::channel();
    // If the thread does not start, the sender is dropped.
    _ = std::thread::Builder::new().spawn(move || _ = sender.send(work()));
    let stopped = |_| DirectError::failed(FailureKind::Failed, "the request could not be run");
    receiver.await.map_err(stopped)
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
