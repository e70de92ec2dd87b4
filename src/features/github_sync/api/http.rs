//! The HTTP layer of the GitHub client, which handles authentication, redirects, pagination, rate
//! limits and temporary errors.
//!
//! Reads are retried, and can be cached for the rest of the command. A write with an unclear
//! outcome isn't retried, but checked by reading the setting back. To protect the token, redirects
//! and page links to other hosts are rejected, and the token is masked in response bodies.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::thread::sleep;
use std::time::{Duration, SystemTime};

use gantrycd_base::https::client_config;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::Agent;
use ureq::http::{Method, Request, StatusCode, Uri};

use crate::service::{ApiError, ApiResult, HIDDEN_TOKEN};

use super::connection::GithubConnection;
use super::response::{ApiResponse, parse};

const TIMEOUT: Duration = Duration::from_secs(30);
const READ_ATTEMPTS: u32 = 3;
const PAUSE_BETWEEN_ATTEMPTS: Duration = Duration::from_millis(250);
const MAX_REDIRECTS: usize = 5;
const MAX_PAGES: usize = 1000;
const MAX_RATE_LIMIT_RETRIES: u32 = 5;
const MAX_RATE_LIMIT_WAIT: Duration = Duration::from_secs(300);

/// How long GitHub may keep returning old values after a write.
pub(super) const READ_DELAY: Duration = Duration::from_secs(1);

/// Tokens shorter than this are assumed to be placeholders. Masking them would only garble
/// messages.
const MIN_TOKEN_LENGTH: usize = 8;

type SharedResponse = ApiResult<Arc<ApiResponse>>;

pub(super) struct HttpClient {
    pub(super) connection: GithubConnection,
    pub(super) pause_before_write: Duration,
    agent: Agent,
    /// Cached read results, keyed by URL. Concurrent reads of the same URL share one request.
    responses: Mutex<HashMap<String, Arc<OnceLock<SharedResponse>>>>,
    on_rate_limit: fn(Duration),
}

/// Whether a read may reuse an earlier response for the same URL.
#[derive(Clone, Copy)]
pub(super) enum Freshness {
    Cached,
    Fresh,
}

enum SendError {
    /// A server error or no response at all. GitHub may still have processed the request.
    Temporary(ApiError),
    Final(ApiError),
}

impl HttpClient {
    pub(super) fn new(connection: GithubConnection, on_rate_limit: fn(Duration)) -> Self {
        let proxy = connection.proxy.clone();
        let config = client_config(TIMEOUT, proxy, ureq::tls::RootCerts::PlatformVerifier)
            .accept("application/vnd.github+json");
        Self {
            connection,
            pause_before_write: Duration::ZERO,
            agent: config.build().into(),
            responses: Mutex::default(),
            on_rate_limit,
        }
    }

    /// Returns the full URL for an API path.
    pub(super) fn url(&self, path: &str) -> String {
        let api = self.connection.api.to_string();
        format!("{}{path}", api.trim_end_matches('/'))
    }

    pub(super) fn repository_url(&self) -> String {
        self.url(&format!("/repos/{}", self.connection.repository))
    }

    pub(super) fn read(&self, url: &str, freshness: Freshness) -> SharedResponse {
        let response = match freshness {
            Freshness::Cached => self.responses.lock().entry(url.into()).or_default().clone(),
            Freshness::Fresh => Arc::default(),
        };
        response
            .get_or_init(|| self.read_with_redirects(url))
            .clone()
    }

    /// Reads every page of a list, collecting the items under `key` in each response.
    pub(super) fn read_list<T: DeserializeOwned>(
        &self,
        url: &str,
        key: &str,
        freshness: Freshness,
    ) -> ApiResult<Vec<T>> {
        let mut items = Vec::new();
        let mut page = self.read(url, freshness)?;
        for _ in 0..MAX_PAGES {
            items.extend(parse::<Vec<T>>(&page.success()?[key])?);
            let Some(next) = page.next_page() else {
                return Ok(items);
            };
            page = self.read(&self.check_target(next)?, freshness)?;
        }
        Err(ApiError::new("the list has too many pages"))
    }

    fn read_with_redirects(&self, url: &str) -> SharedResponse {
        let mut url = url.to_owned();
        for _ in 0..MAX_REDIRECTS {
            let response = self.read_with_retries(&url)?;
            match response.header("location") {
                Some(target) if response.status.is_redirection() => {
                    url = self.check_target(target)?
                }
                _ => return Ok(response.into()),
            }
        }
        Err(ApiError::new(
            "GitHub redirected the request too many times",
        ))
    }

    fn read_with_retries(&self, url: &str) -> ApiResult<ApiResponse> {
        let mut attempt = 1;
        loop {
            match self.send(&Method::GET, url, None) {
                Ok(response) => return Ok(response),
                Err(SendError::Temporary(_)) if attempt < READ_ATTEMPTS => attempt += 1,
                Err(SendError::Temporary(error) | SendError::Final(error)) => return Err(error),
            }
            sleep(PAUSE_BETWEEN_ATTEMPTS);
        }
    }

    /// Converts the target of a redirect or page link to an absolute URL. Fails if following it
    /// would send the token to another scheme, host or port.
    fn check_target(&self, target: &str) -> ApiResult<String> {
        let api = &self.connection.api;
        let absolute = target.parse::<Uri>().ok().and_then(|target| {
            let mut parts = target.into_parts();
            parts.scheme = parts.scheme.or(api.scheme().cloned());
            parts.authority = parts.authority.or(api.authority().cloned());
            Uri::from_parts(parts).ok()
        });
        match absolute {
            Some(url) if url.scheme() == api.scheme() && url.authority() == api.authority() => {
                Ok(url.to_string())
            }
            _ => Err(ApiError::new(
                "the response points to a different host, which must not receive your token",
            )
            .with_help("if you trust that host, set GITHUB_API_URL to it")),
        }
    }

    /// Sends a write request and validates the response with `check`.
    ///
    /// The request isn't repeated, except after a rate limit. If the outcome is unclear, as after a
    /// timeout, `is_applied` is called to find out whether the write took effect.
    pub(super) fn write(
        &self,
        (method, url, body): (Method, &str, Option<Value>),
        check: impl FnOnce(&ApiResponse) -> ApiResult<()>,
        is_applied: impl Fn() -> ApiResult<bool>,
    ) -> ApiResult<()> {
        sleep(self.pause_before_write);
        let error = match self.send(&method, url, body.as_ref()) {
            Ok(response) => match (response.status.as_u16(), method) {
                (301 | 307, _) => return Err(self.describe_rename()),
                // Either the setting is already gone, or the token lacks a permission.
                (404, Method::DELETE) => response.error(),
                // A deployment pattern with this name exists, but it may be for tags instead of
                // branches.
                (303, Method::POST) => response.error(),
                _ => return check(&response),
            },
            Err(SendError::Final(error)) => return Err(error),
            Err(SendError::Temporary(error)) => error,
        };
        sleep(READ_DELAY);
        match is_applied() {
            Ok(true) => Ok(()),
            Ok(false) => Err(error),
            Err(_) => Err(error.with_help(
                "GitHub may have applied this change; run `gantrycd-ls github plan` to find out",
            )),
        }
    }

    fn describe_rename(&self) -> ApiError {
        let response = self.read(&self.repository_url(), Freshness::Fresh).ok();
        let name = response
            .as_ref()
            .and_then(|it| it.body["full_name"].as_str());
        let error = match name.filter(|name| **name != self.connection.repository) {
            Some(name) => format!("the repository is now called {}", name.escape_debug()),
            None => "the repository has moved".to_owned(),
        };
        ApiError::new(error).with_help("pass the new name with `--repo`, or update the Git remote")
    }

    /// Sends a request, waiting and retrying if it hits a rate limit.
    fn send(
        &self,
        method: &Method,
        url: &str,
        body: Option<&Value>,
    ) -> Result<ApiResponse, SendError> {
        let mut retries = 0;
        loop {
            let response = self.send_once(method, url, body).map_err(|error| {
                let error = self.hide_token(error.to_string());
                SendError::Temporary(ApiError::new(error).in_context("no response from GitHub"))
            })?;
            if response.status.is_server_error() {
                return Err(SendError::Temporary(response.error()));
            }
            if response.status == StatusCode::UNAUTHORIZED {
                let source = self.connection.token_source;
                let help = format!("the token from `{source}` is not valid; replace it");
                return Err(SendError::Final(response.error().with_help(help)));
            }
            let Some(wait) = response.rate_limit_wait(retries, SystemTime::now()) else {
                return Ok(response);
            };
            if retries == MAX_RATE_LIMIT_RETRIES || wait > MAX_RATE_LIMIT_WAIT {
                let minutes = wait.as_secs().div_ceil(60).max(1);
                let help = format!("GitHub's rate limit resets in {minutes} min");
                return Err(SendError::Final(response.error().with_help(help)));
            }
            (self.on_rate_limit)(wait);
            sleep(wait);
            retries += 1;
        }
    }

    fn send_once(
        &self,
        method: &Method,
        url: &str,
        body: Option<&Value>,
    ) -> Result<ApiResponse, ureq::Error> {
        let request = Request::builder()
            .method(method)
            .uri(url)
            .header("Authorization", format!("Bearer {}", self.connection.token))
            .header("X-GitHub-Api-Version", "2022-11-28");
        let response = match body {
            Some(json) => {
                let request = request.header("Content-Type", "application/json");
                self.agent.run(request.body(json.to_string())?)?
            }
            None => self.agent.run(request.body(())?)?,
        };
        let (head, mut body) = response.into_parts();
        let text = self.hide_token(body.read_to_string()?);
        Ok(ApiResponse {
            status: head.status,
            headers: head.headers,
            body: serde_json::from_str(&text).unwrap_or_default(),
        })
    }

    /// Masks the token in `text`, because some gateways quote the request in their error messages.
    fn hide_token(&self, text: String) -> String {
        let token = &self.connection.token;
        if token.len() < MIN_TOKEN_LENGTH {
            text
        } else {
            text.replace(token, HIDDEN_TOKEN)
        }
    }
}
