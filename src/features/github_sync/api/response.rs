//! Interprets responses from GitHub's REST API: where the next page is, how long to wait after a
//! rate limit, and how to explain an error to the user, including which permission their token may
//! be missing.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_base::text::{capitalize, escape_control_characters};
use serde::Deserialize;
use serde_json::Value;
use ureq::http::{HeaderMap, StatusCode};

use crate::service::{ApiError, ApiResult};

/// The value of `X-Accepted-GitHub-Permissions` for an endpoint that any token can access.
const NO_PERMISSION_NEEDED: &str = "allows_permissionless_access";

pub(super) struct ApiResponse {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    /// The parsed body, or `null` if it isn't JSON.
    pub(super) body: Value,
}

impl ApiResponse {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Returns the body if the request succeeded, and the error otherwise.
    pub(super) fn success(&self) -> ApiResult<&Value> {
        if self.status.is_success() {
            Ok(&self.body)
        } else {
            Err(self.error())
        }
    }

    /// Returns the URL of the next page from the `Link` header.
    pub(super) fn next_page(&self) -> Option<&str> {
        let mut links = self
            .header("link")?
            .split('<')
            .filter_map(|it| it.split_once('>'));
        let (address, _) = links.find(|(_, parameters)| parameters.contains("rel=\"next\""))?;
        Some(address)
    }

    /// Returns how long to wait if the request was rate limited. `retries` is the number of earlier
    /// waits, which determines the backoff if the headers don't specify a time.
    pub(super) fn rate_limit_wait(&self, retries: u32, now: SystemTime) -> Option<Duration> {
        if !matches!(self.status.as_u16(), 403 | 429) {
            return None;
        }
        let seconds = |name| Some(Duration::from_secs(self.header(name)?.parse().ok()?));
        let is_used_up = self.header("x-ratelimit-remaining") == Some("0");
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        let reset = if is_used_up {
            seconds("x-ratelimit-reset")
        } else {
            None
        };
        // The clocks may disagree, so the reset time can appear to be in the past.
        let until_reset = reset.map(|time| time.saturating_sub(now).max(Duration::from_secs(1)));
        let is_limit = is_used_up
            || self.status == StatusCode::TOO_MANY_REQUESTS
            || self.message().contains("secondary rate limit");
        let backoff = is_limit.then(|| Duration::from_secs(60 << retries));
        seconds("retry-after").or(until_reset).or(backoff)
    }

    /// Builds an error from GitHub's message, with a hint about the permission that may be missing.
    pub(super) fn error(&self) -> ApiError {
        // The header lists the permissions that the endpoint needs, which the token may well have.
        let accepted = self.header("x-accepted-github-permissions");
        let accepted = accepted.filter(|it| !it.is_empty() && !it.contains(NO_PERMISSION_NEEDED));
        let grant = accepted.map(|it| {
            format!(
                "grant the token the permission {}",
                describe_permissions(it)
            )
        });
        let help = match (self.status.as_u16(), grant) {
            (403, grant) => grant,
            (404, Some(grant)) => Some(format!("check the name. If it is right, {grant}")),
            (404, None) => Some("check the name and the token's permissions".to_owned()),
            _ => None,
        };
        let message = format!("GitHub: {}", self.message());
        ApiError { message, help }
    }

    fn message(&self) -> String {
        let status = self.status.to_string();
        let mut parts = vec![self.body["message"].as_str().unwrap_or(&status)];
        let details = self.body["errors"].as_array().into_iter().flatten();
        parts.extend(details.filter_map(|detail| detail.as_str().or(detail["message"].as_str())));
        escape_control_characters(&parts.join(": "))
    }
}

/// Deserializes part of a response. The error doesn't quote the JSON, because it could contain
/// anything.
pub(super) fn parse<'a, T: Deserialize<'a>>(json: &'a Value) -> ApiResult<T> {
    T::deserialize(json).map_err(|_| {
        ApiError::new("the response has an unexpected format")
            .with_help("check that the URL points to the GitHub API")
    })
}

/// Formats the `X-Accepted-GitHub-Permissions` header with the names used in GitHub's token
/// settings. For example, `actions_variables=write` becomes `Variables: write`.
fn describe_permissions(accepted: &str) -> String {
    let describe = |permission: &str| {
        let permission = permission.trim().replace("actions_variables", "variables");
        format!(
            "`{}`",
            capitalize(&permission.replace('_', " ").replace('=', ": "))
        )
    };
    let describe_all = |all: &str| {
        all.split(',')
            .map(describe)
            .collect::<Vec<_>>()
            .join(" and ")
    };
    accepted
        .split(';')
        .map(describe_all)
        .collect::<Vec<_>>()
        .join(", or ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[rustfmt::skip]
    fn rate_limits_say_how_long_to_wait() {
        let secondary = "You have exceeded a secondary rate limit.";
        for (status, headers, message, retries, expected) in [
            (429, "retry-after=7", "", 3, Some(7)),
            (403, "x-ratelimit-remaining=0 x-ratelimit-reset=1030", "", 0, Some(30)),
            (403, "x-ratelimit-remaining=0 x-ratelimit-reset=990", "", 0, Some(1)),
            (403, "x-ratelimit-remaining=9 x-ratelimit-reset=1030", secondary, 0, Some(60)),
            (403, "", secondary, 2, Some(240)),
            (403, "x-ratelimit-remaining=9 x-ratelimit-reset=1030", "Forbidden", 0, None),
            (200, "x-ratelimit-remaining=0", "", 0, None),
        ] {
            let pairs = headers.split(' ').filter_map(|pair| pair.split_once('='));
            let pairs = pairs.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
            let response = ApiResponse {
                status: StatusCode::from_u16(status).unwrap(),
                headers: pairs.collect(),
                body: serde_json::json!({ "message": message }),
            };
            let wait = response.rate_limit_wait(retries, UNIX_EPOCH + Duration::from_secs(1000));
            assert_eq!(wait, expected.map(Duration::from_secs), "{status} {headers}");
        }
    }

    #[test]
    fn a_comma_means_and_and_a_semicolon_means_or() {
        assert_eq!(
            describe_permissions("environments=write,pull_requests=read; actions_variables=write"),
            "`Environments: write` and `Pull requests: read`, or `Variables: write`"
        );
    }
}
