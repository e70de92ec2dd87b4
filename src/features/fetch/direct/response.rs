//! Wraps an HTTP response from a state backend or authentication service, and turns error statuses
//! into messages with advice.
//!
//! A response body could contain state or credentials, so messages quote nothing from it except a
//! short error code such as `AccessDenied`.

use std::io::Read;

use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use ureq::Body;
use ureq::http::{Response, StatusCode, Uri};

use crate::pull::FailureKind;

use super::client::run_detached;
use super::{DirectError, DirectResult};

const MAX_ERROR_CODE_LENGTH: usize = 64;

pub(super) struct ServiceResponse {
    pub(super) url: Uri,
    pub(super) inner: Response<Body>,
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

    /// Reads the body as a string, or fails if the status isn't a success.
    pub(super) async fn text(self) -> DirectResult<String> {
        self.require_success().await?.read_body().await
    }

    pub(super) async fn json<T: DeserializeOwned>(self) -> DirectResult<T> {
        let malformed = self.malformed();
        serde_json::from_str(&self.text().await?).map_err(|_| malformed)
    }

    pub(super) async fn xml<T: DeserializeOwned>(self) -> DirectResult<T> {
        let malformed = self.malformed();
        quick_xml::de::from_str(&self.text().await?).map_err(|_| malformed)
    }

    /// Returns `None` for a 404 with the error code `missing_code`, and an error for any other 404.
    /// All other responses are passed through.
    pub(super) async fn unless_missing(self, missing_code: &str) -> DirectResult<Option<Self>> {
        if !self.is_not_found() {
            return Ok(Some(self));
        }
        match self.into_coded_error(FailureKind::Failed).await {
            (_, Some(code)) if code == missing_code => Ok(None),
            (error, _) => Err(error),
        }
    }

    pub(super) fn into_reader(self) -> impl Read {
        self.inner.into_body().into_reader()
    }

    /// Creates the error for a body that doesn't match the API's documented format.
    pub(super) fn malformed(&self) -> DirectError {
        let message = format!("{} sent a malformed response", self.host());
        DirectError::failed(FailureKind::Unreadable, message)
    }

    async fn read_body(self) -> DirectResult<String> {
        let Self { url, inner } = self;
        let text = run_detached(move || inner.into_body().read_to_string()).await?;
        text.map_err(|error| no_response(&url, &error))
    }

    pub(super) async fn into_error(self, kind: FailureKind) -> DirectError {
        self.into_coded_error(kind).await.0
    }

    async fn into_coded_error(self, kind: FailureKind) -> (DirectError, Option<String>) {
        let status = self.status();
        let host = self.host().to_owned();
        let mut message = format!("{host} returned {status}");
        let code = self.error_code().await;
        // AWS reports expired credentials with status 400.
        let kind = match code.as_deref() {
            Some("ExpiredToken" | "InvalidToken") => FailureKind::NoCredentials,
            _ => kind,
        };
        let advice = match status {
            StatusCode::FORBIDDEN => {
                ": your credentials lack a permission, or a firewall blocked the request"
            }
            _ if kind == FailureKind::NoCredentials => ": log in again",
            StatusCode::NOT_FOUND => ": check the names in the backend configuration",
            status if status.is_redirection() => ": redirects aren't followed",
            _ => "",
        };
        if let Some(code) = &code {
            message += &format!(" ({code})");
        }
        (DirectError::failed(kind, message + advice), code)
    }

    /// Extracts the service's error code, such as `invalid_grant` or `ContainerNotFound`. Anything
    /// but a short word is discarded, so the result is safe to display.
    async fn error_code(self) -> Option<String> {
        let code = match self.header("x-ms-error-code") {
            Some(code) => code.to_owned(),
            None => find_error_code(&self.read_body().await.ok()?)?,
        };
        let is_word = code.chars().all(|c| c.is_ascii_alphabetic() || c == '_');
        (is_word && code.len() <= MAX_ERROR_CODE_LENGTH).then_some(code)
    }
}

/// Finds the error code in a response body, which is XML for AWS and JSON for the other services.
fn find_error_code(body: &str) -> Option<String> {
    let Ok(json) = serde_json::from_str::<Json>(body) else {
        return Some(
            body.split_once("<Code>")?
                .1
                .split_once("</Code>")?
                .0
                .to_owned(),
        );
    };
    let pointers = ["/error", "/error/code", "/error/errors/0/reason"];
    pointers
        .iter()
        .find_map(|it| Some(json.pointer(it)?.as_str()?.to_owned()))
}

pub(super) fn no_response(url: &Uri, error: &ureq::Error) -> DirectError {
    let reason = match error {
        // The messages of these errors may quote the request or response.
        ureq::Error::BadUri(_) | ureq::Error::Protocol(_) => "it is not valid HTTP".to_owned(),
        error => error.to_string(),
    };
    let host = url.host().unwrap_or_default();
    let message = format!("the request to {host} failed: {reason}");
    DirectError::failed(FailureKind::Failed, message)
}
