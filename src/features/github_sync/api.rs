//! Implements [`SettingsApi`] on top of GitHub's REST API, so that the `github` commands can read
//! and change a repository's environments and Actions variables.
//!
//! A variable's *scope* is either the repository or one of its environments. The client records the
//! variables that it sees in a `GithubCache`, which lets workflows be checked offline later.

mod connection;
mod environments;
mod http;
mod response;

use std::time::{Duration, SystemTime};

use gantrycd_inputs::github::cache::GithubCache;
use gantrycd_inputs::github::file::{Environment, Variable};
use gantrycd_inputs::github::scope::SettingScope;
use parking_lot::Mutex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::IgnoredAny;
use serde_json::json;
use ureq::http::{Method, StatusCode};

use super::service::{ApiResult, SettingsApi};

pub use connection::GithubConnection;

use http::Freshness::{Cached, Fresh};
use http::{Freshness, HttpClient};
use response::ApiResponse;

/// The most writes that a plan may send without pausing. GitHub allows 80 writes a minute, so
/// larger plans are throttled to one write per second.
const MAX_WRITES_AT_ONCE: usize = 60;

/// A GitHub API client for one repository, which lives for the duration of one command.
pub struct GithubClient {
    http: HttpClient,
    /// The last known variables, updated when variables are listed or written.
    cache: Mutex<GithubCache>,
}

impl GithubClient {
    /// Creates a client for one repository. `cache` comes from earlier commands, and is discarded
    /// if it belongs to another repository. `on_rate_limit` is called before each wait for a rate
    /// limit.
    pub fn new(
        connection: GithubConnection,
        cache: Option<GithubCache>,
        on_rate_limit: fn(Duration),
    ) -> Self {
        let cache = cache.filter(|cache| cache.repository == connection.repository);
        let mut cache = cache.unwrap_or_else(|| GithubCache::new(&connection.repository));
        cache.is_enterprise_server = connection.is_enterprise_server();
        Self {
            http: HttpClient::new(connection, on_rate_limit),
            cache: cache.into(),
        }
    }

    /// Returns the repository as `OWNER/NAME`.
    pub fn repository(&self) -> &str {
        &self.http.connection.repository
    }

    /// Throttles writes if sending `count` of them could hit GitHub's rate limit.
    pub fn expect_writes(&mut self, count: usize) {
        if count > MAX_WRITES_AT_ONCE {
            self.http.pause_before_write = Duration::from_secs(1);
        }
    }

    /// Returns the cache, updated with the variables that this client read and wrote.
    pub fn into_cache(self) -> GithubCache {
        self.cache.into_inner()
    }

    fn environment_url(&self, name: &str) -> String {
        format!(
            "{}/environments/{}",
            self.http.repository_url(),
            encode_segment(name)
        )
    }

    fn variables_url(&self, scope: &SettingScope) -> String {
        match scope.environment() {
            Some(name) => self.environment_url(name) + "/variables",
            None => self.http.repository_url() + "/actions/variables",
        }
    }

    fn variable_url(&self, scope: &SettingScope, name: &str) -> String {
        format!("{}/{}", self.variables_url(scope), encode_segment(name))
    }

    fn read_variables(
        &self,
        scope: &SettingScope,
        freshness: Freshness,
    ) -> ApiResult<Vec<Variable>> {
        self.http
            .read_list(&self.first_page_url(scope), "variables", freshness)
    }

    fn first_page_url(&self, scope: &SettingScope) -> String {
        self.variables_url(scope) + "?per_page=30"
    }

    /// Whether `scope` is an environment that doesn't exist. GitHub also responds with 404 if the
    /// token lacks a permission, so this is confirmed against the list of environments.
    fn is_missing(&self, scope: &SettingScope) -> ApiResult<bool> {
        let status = self.http.read(&self.first_page_url(scope), Cached)?.status;
        let (StatusCode::NOT_FOUND, Some(name)) = (status, scope.environment()) else {
            return Ok(false);
        };
        self.http
            .read(&self.http.repository_url(), Cached)?
            .success()?;
        Ok(self.find_environment(name, Cached)?.is_none())
    }

    /// Whether a variable currently has `value` on GitHub, bypassing cached responses. A `value` of
    /// `None` checks that the variable doesn't exist.
    fn has_value(&self, scope: &SettingScope, name: &str, value: Option<&str>) -> ApiResult<bool> {
        let found = self
            .read_variables(scope, Fresh)?
            .into_iter()
            .find(|variable| variable.name.eq_ignore_ascii_case(name));
        Ok(found.map(|variable| variable.value).as_deref() == value)
    }

    /// Sends a request that sets a variable to `value`, or deletes it if `value` is `None`, and
    /// updates the cache. After a failure, the whole scope is dropped from the cache.
    fn write_variable(
        &self,
        (scope, name, value): (&SettingScope, &str, Option<&str>),
        request: (Method, &str, Option<serde_json::Value>),
        check: impl FnOnce(&ApiResponse) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let result = self
            .http
            .write(request, check, || self.has_value(scope, name, value));
        match result {
            Ok(()) => self.cache.lock().set_variable(scope, name, value),
            Err(_) => self.cache.lock().remove(scope),
        }
        result
    }
}

impl SettingsApi for GithubClient {
    fn list_environments(&self) -> ApiResult<Vec<String>> {
        let names: Vec<_> = self
            .read_environments(Cached)?
            .into_iter()
            .map(|environment| environment.name)
            .collect();
        self.cache.lock().retain_environments(&names);
        Ok(names)
    }

    fn read_environment(&self, name: &str) -> ApiResult<Option<Environment>> {
        let environment = self.find_environment(name, Cached)?;
        environment.map(|it| self.with_patterns(it)).transpose()
    }

    fn check_environment(&self, declared: &Environment) -> ApiResult<()> {
        self.check_reviewers(declared)
    }

    fn update_environment(&self, declared: &Environment) -> ApiResult<()> {
        self.write_environment(declared)
    }

    fn delete_environment(&self, name: &str) -> ApiResult<()> {
        self.cache
            .lock()
            .remove(&SettingScope::Environment(name.to_owned()));
        let is_deleted = || Ok(self.find_environment(name, Fresh)?.is_none());
        let request = (Method::DELETE, &*self.environment_url(name), None);
        self.http.write(request, require_success, is_deleted)
    }

    fn count_secrets(&self, environment: &str) -> ApiResult<usize> {
        let url = self.environment_url(environment) + "/secrets?per_page=100";
        let secrets = self.http.read_list::<IgnoredAny>(&url, "secrets", Cached);
        let context = format!("cannot count the secrets of environment {environment}");
        Ok(secrets.map_err(|error| error.in_context(&context))?.len())
    }

    fn list_variables(&self, scope: &SettingScope) -> ApiResult<Option<Vec<Variable>>> {
        let variables = self.is_missing(scope).and_then(|is_missing| {
            (!is_missing)
                .then(|| self.read_variables(scope, Cached))
                .transpose()
        });
        let context = match scope.environment() {
            Some(name) => format!("cannot read the variables of environment {name}"),
            None => format!("cannot read the variables of {}", self.repository()),
        };
        let variables = variables.map_err(|error| error.in_context(&context))?;
        let values = variables.iter().flatten();
        let values = values.map(|variable| (&*variable.name, &*variable.value));
        self.cache.lock().insert(scope, values, SystemTime::now());
        Ok(variables)
    }

    fn create_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()> {
        let body = json!({ "name": name, "value": value });
        let request = (Method::POST, &*self.variables_url(scope), Some(body));
        self.write_variable((scope, name, Some(value)), request, |response| {
            if response.status != StatusCode::CONFLICT {
                return require_success(response);
            }
            // Another client has created the variable since the plan was made.
            std::thread::sleep(http::READ_DELAY);
            if self.has_value(scope, name, Some(value))? {
                return Ok(());
            }
            self.update_variable(scope, name, value)
        })
    }

    fn update_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()> {
        let body = json!({ "value": value });
        let request = (Method::PATCH, &*self.variable_url(scope, name), Some(body));
        self.write_variable((scope, name, Some(value)), request, require_success)
    }

    fn delete_variable(&self, scope: &SettingScope, name: &str) -> ApiResult<()> {
        let request = (Method::DELETE, &*self.variable_url(scope, name), None);
        self.write_variable((scope, name, None), request, require_success)
    }
}

fn require_success(response: &ApiResponse) -> ApiResult<()> {
    response.success().map(drop)
}

/// Percent-encodes a name for use as one segment of a URL path.
fn encode_segment(name: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(name, RESERVED).to_string()
}
