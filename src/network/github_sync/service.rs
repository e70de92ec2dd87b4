//! The operations that planning and applying need from GitHub.

use gantrycd_base::text::escape_control_characters;
use gantrycd_inputs::github::file::{Environment, Variable};
use gantrycd_inputs::github::scope::SettingScope;
use rayon::prelude::*;

/// GitHub limits clients that send many requests at the same time.
const MAX_PARALLEL_READS: usize = 4;

/// Replaces the token in all responses, also in the values of variables.
pub(super) const HIDDEN_TOKEN: &str = "***hidden token***";

/// The settings of one repository on GitHub. Hides URLs, pages, rate limits and retries.
///
/// Responses are reused, so a repeated read does not show the writes since the first one.
pub trait SettingsApi: Sync {
    /// The names of all environments.
    fn list_environments(&self) -> ApiResult<Vec<String>>;

    /// All settings of an environment, except its variables. `None` if it does not exist.
    fn read_environment(&self, name: &str) -> ApiResult<Option<Environment>>;

    /// Fails if reads show that GitHub would refuse [`Self::update_environment`].
    fn check_environment(&self, declared: &Environment) -> ApiResult<()>;

    /// Creates or changes an environment. Sends only the settings that differ.
    fn update_environment(&self, declared: &Environment) -> ApiResult<()>;

    /// Deletes an environment with its variables and secrets.
    fn delete_environment(&self, name: &str) -> ApiResult<()>;

    fn count_secrets(&self, environment: &str) -> ApiResult<usize>;

    /// The variables of a scope. `None` if its environment does not exist.
    fn list_variables(&self, scope: &SettingScope) -> ApiResult<Option<Vec<Variable>>>;

    fn create_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()>;

    fn update_variable(&self, scope: &SettingScope, name: &str, value: &str) -> ApiResult<()>;

    fn delete_variable(&self, scope: &SettingScope, name: &str) -> ApiResult<()>;
}

pub type ApiResult<T> = Result<T, ApiError>;

/// Why an operation failed. Never contains the token.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ApiError {
    /// What is wrong.
    pub message: String,
    /// What to do.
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

    /// Puts the failed step before the message. The step can contain names from GitHub.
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

/// Reads something for each item, a few at a time. Of several errors, it returns that of the first
/// item.
pub(super) fn read_each<T: Sync, R: Send>(
    items: &[T],
    read: impl Fn(&T) -> ApiResult<R> + Sync,
) -> ApiResult<Vec<R>> {
    let batches = items.chunks(MAX_PARALLEL_READS);
    let results = batches.flat_map(|batch| batch.par_iter().map(&read).collect::<Vec<_>>());
    results.collect()
}
