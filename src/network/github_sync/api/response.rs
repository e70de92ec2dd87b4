//! Interprets a response of GitHub: pages, rate limits and errors.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_base::text::{capitalize, escape_control_characters};
use serde::Deserialize;
use serde_json::Value;
use ureq::http::{HeaderMap, StatusCode};

use crate::github_sync::service::{ApiError, ApiResult};

/// The value of `X-Accepted-GitHub-Permissions` for an endpoint that is open to all tokens.
const NO_PERMISSION_NEEDED: &str = "allows_permissionless_access";

pub(super) struct ApiResponse {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    /// Null if the body is not JSON.
    pub(super) body: Value,
}

impl ApiResponse {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The body of a successful response.
    pub(super) fn success(&self) -> ApiResult<&Value> {
        if self.status.is_success() {
            Ok(&self.body)
        } else {
            Err(self.error())
        }
    }

    /// The address of the next page of a list.
    pub(super) fn next_page(&self) -> Option<&str> {
        let mut links = self
            .header("link")?
            .split('<')
            .filter_map(|it| it.split_once('>'));
        let (address, _) = links.find(|(_, parameters)| parameters.contains("rel=\"next\""))?;
        Some(address)
    }

    /// The time to wait, if the response is a rate limit. `retries` counts the earlier waits.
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
        // the clocks may differ, so the reset time may seem to be in the past
        let until_reset = reset.map(|time| time.saturating_sub(now).max(Duration::from_secs(1)));
        let is_limit = is_used_up
            || self.status == StatusCode::TOO_MANY_REQUESTS
            || self.message().contains("secondary rate limit");
        let backoff = is_limit.then(|| Duration::from_secs(60 << retries));
        seconds("retry-after").or(until_reset).or(backoff)
    }

    /// Builds an error with GitHub's message, and with the permission that may be missing.
    pub(super) fn error(&self) -> ApiError {
        // The header names the permissions that the endpoint needs, not those that the token lacks.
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

/// Reads a part of a response. The error does not quote it, because it may contain anything.
pub(super) fn parse<'a, T: Deserialize<'a>>(json: &'a Value) -> ApiResult<T> {
    T::deserialize(json).map_err(|_| {
        ApiError::new("the response has an unexpected format")
            .with_help("check that the URL points to the GitHub API")
    })
}

/// Writes the header `X-Accepted-GitHub-Permissions` in the words of GitHub's page for tokens.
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
