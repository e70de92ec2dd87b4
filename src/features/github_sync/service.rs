//! Defines [`SettingsApi`], the operations that the `github` commands need in order to manage a
//! repository's environments and Actions variables. Planning and applying go through this trait,
//! which keeps them free of HTTP details.

use gantrycd_base::text::escape_control_characters;
use gantrycd_inputs::github::file::{Environment, Variable};
use gantrycd_inputs::github::scope::SettingScope;
use rayon::prelude::*;

/// The maximum number of concurrent reads. GitHub rate limits clients that send many requests at
/// once.
const MAX_PARALLEL_READS: usize = 4;

/// The placeholder that replaces the token in response bodies, even inside variable values.
pub(super) const HIDDEN_TOKEN: &str = "***hidden token***";

/// Access to one repository's settings on GitHub. Implementations take care of URLs, pagination,
/// rate limits and retries.
///
/// Responses are cached, so repeating a read doesn't show the writes made since the first one.
pub trait SettingsApi: Sync {
    /// Lists the names of all environments.
    fn list_environments(&self) -> ApiResult<Vec<String>>;

    /// Reads an environment's settings, apart from its variables. Returns `None` if it doesn't
    /// exist.
    fn read_environment(&self, name: &str) -> ApiResult<Option<Environment>>;

    /// Fails if it can tell, without writing anything, that GitHub would reject
    /// [`Self::update_environment`].
    fn check_environment(&self, declared: &Environment) -> ApiResult<()>;

    /// Creates or updates an environment, sending only the settings that differ.
    fn update_environment(&self, declared: &Environment) -> ApiResult<()>;

    /// Deletes an environment, along with its variables and secrets.
    fn delete_environment(&self, name: &str) -> ApiResult<()>;

    fn count_secrets(&self, environment: &str) -> ApiResult<usize>;

    /// Lists the variables of the repository or an environment. Returns `None` if the environment
    /// doesn't exist.
    fn list_variables(&self, scope: &SettingScope) -> ApiResult<Option<Vec<Variable>>>;

    fn create_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()>;

    fn update_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()>;

    fn delete_variable(&self, scope: &SettingScope, name: &str) -> ApiResult<()>;
}

pub type ApiResult<T> = Result<T, ApiError>;

/// Why a GitHub operation failed. The text never contains the token.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ApiError {
    pub message: String,
    /// Advice on how to fix the error.
    pub help: Option<String>,
}

impl ApiError {
    pub(super) fn new(message: impl Into<String>) -> Self {
        let message = message.into();
        let help = None;
        Self { message, help }
    }

    pub(super) fn with_help(self, help: impl Into<String>) -> Self {
        let help = Some(help.into());
        Self { help, ..self }
    }

    /// Prefixes the message with the operation that failed. `context` is escaped, because it may
    /// contain names that came from GitHub.
    pub(super) fn in_context(self, context: &str) -> Self {
        let message = format!("{}: {}", escape_control_characters(context), self.message);
        Self { message, ..self }
    }
}

impl From<ApiError> for String {
    fn from(error: ApiError) -> Self {
        match error.help {
            Some(help) => format!("{}\n  = help: {help}", error.message),
            None => error.message,
        }
    }
}

/// Calls `read` for each item, a few at a time in parallel. If several calls fail, returns the
/// error for the earliest item.
pub(super) fn read_each<T: Sync, R: Send>(
    items: &[T],
    read: impl Fn(&T) -> ApiResult<R> + Sync,
) -> ApiResult<Vec<R>> {
    let batches = items.chunks(MAX_PARALLEL_READS);
    let results = batches.flat_map(|batch| batch.par_iter().map(&read).collect::<Vec<_>>());
    results.collect()
}
