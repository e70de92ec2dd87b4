//! The format of `.gantrycd/github.json`, which caches the Actions variables that the `github`
//! commands last read from GitHub. It lets the analysis use their values without network access.
//!
//! Variables are cached per *scope*, which here means either the repository itself or one of its
//! deployment environments.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::names::{environment_key, stored_variable_name};
use super::scope::SettingScope;

const FORMAT_VERSION: u32 = 1;

/// The cached Actions variables of one repository. If a scope is absent, its variables are unknown
/// rather than empty.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct GithubCache {
    version: u32,
    /// The repository, as `OWNER/NAME`.
    pub repository: String,
    /// Whether the repository is on GitHub Enterprise Server, which has different limits.
    #[serde(default)]
    pub is_enterprise_server: bool,
    scopes: Vec<CachedScope>,
}

/// A snapshot of all the variables in one scope.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CachedScope {
    /// The environment's name, or `None` for the repository's own variables.
    environment: Option<String>,
    /// When the variables were read, in seconds since the Unix epoch.
    read_at: u64,
    /// The values, keyed by uppercase name.
    variables: BTreeMap<String, String>,
}

impl GithubCache {
    /// Creates an empty cache for `repository`, given as `OWNER/NAME`.
    pub fn new(repository: &str) -> Self {
        Self {
            version: FORMAT_VERSION,
            repository: repository.to_owned(),
            ..Self::default()
        }
    }

    /// Returns the path of a workspace's cache file.
    pub fn path(workspace_root: &Path) -> PathBuf {
        workspace_root.join(".gantrycd/github.json")
    }

    /// Reads the cache file. Returns `None` if it is missing, corrupt or in another format version,
    /// which leaves every scope unknown until a `github` command rewrites it.
    pub fn read(path: &Path) -> Option<Self> {
        Self::from_json(&gantrycd_base::files::read(path).ok()?)
    }

    fn from_json(json: &[u8]) -> Option<Self> {
        let cache: Self = gantrycd_base::files::parse_json(json).ok()?;
        (cache.version == FORMAT_VERSION).then_some(cache)
    }

    /// Returns the cached variables for `scope`, or `None` if they are unknown.
    pub fn scope(&self, scope: &SettingScope) -> Option<&CachedScope> {
        self.scopes
            .iter()
            .find(|cached| cached.scope().is_same(scope))
    }

    /// Replaces all variables in `scope`, recording `now` as the time they were read.
    pub fn insert<'a>(
        &mut self,
        scope: &SettingScope,
        variables: impl IntoIterator<Item = (&'a str, &'a str)>,
        now: SystemTime,
    ) {
        self.remove(scope);
        let since_epoch = now.duration_since(UNIX_EPOCH).unwrap_or_default();
        let variables = variables.into_iter();
        self.scopes.push(CachedScope {
            environment: scope.environment().map(str::to_owned),
            read_at: since_epoch.as_secs(),
            variables: variables
                .map(|(name, value)| (stored_variable_name(name), value.to_owned()))
                .collect(),
        });
        self.scopes
            .sort_by(|a, b| a.environment.cmp(&b.environment));
    }

    /// Iterates over the scopes whose variables are cached.
    pub fn scopes(&self) -> impl Iterator<Item = SettingScope> {
        self.scopes.iter().map(CachedScope::scope)
    }

    /// Sets one variable, or removes it if `value` is `None`. Does nothing if `scope` isn't cached.
    pub fn set_variable(&mut self, scope: &SettingScope, name: &str, value: Option<&str>) {
        if let Some(cached) = self
            .scopes
            .iter_mut()
            .find(|cached| cached.scope().is_same(scope))
        {
            let name = stored_variable_name(name);
            match value {
                Some(value) => cached.variables.insert(name, value.to_owned()),
                None => cached.variables.remove(&name),
            };
        }
    }

    /// Drops the cached environments that aren't in `names`. The repository's own variables are
    /// kept.
    pub fn retain_environments(&mut self, names: &[String]) {
        let keys: Vec<_> = names.iter().map(|name| environment_key(name)).collect();
        self.scopes
            .retain(|cached| cached.scope().key().is_none_or(|key| keys.contains(&key)));
    }

    /// Drops `scope` from the cache, making its variables unknown.
    pub fn remove(&mut self, scope: &SettingScope) {
        self.scopes.retain(|cached| !cached.scope().is_same(scope));
    }
}

impl CachedScope {
    fn scope(&self) -> SettingScope {
        match &self.environment {
            None => SettingScope::Repository,
            Some(name) => SettingScope::Environment(name.clone()),
        }
    }

    /// Returns the value of variable `name`, ignoring case, or `None` if the scope doesn't define
    /// it.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.variables
            .get(&stored_variable_name(name))
            .map(String::as_str)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.variables.keys().map(String::as_str)
    }

    /// Returns when the variables were read from GitHub.
    pub fn read_at(&self) -> SystemTime {
        let since_epoch = Duration::from_secs(self.read_at);
        UNIX_EPOCH.checked_add(since_epoch).unwrap_or(UNIX_EPOCH)
    }
}
