//! The variables that the `github` commands last read from GitHub: `.gantrycd/github.json`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::names::{environment_key, stored_variable_name};
use super::scope::SettingScope;

const FORMAT_VERSION: u32 = 1;

/// Variables on GitHub. A scope that is missing is unknown, not empty.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct GithubCache {
    version: u32,
    /// `OWNER/NAME`.
    pub repository: String,
    /// Whether the repository is on a GitHub Enterprise Server, which has other limits.
    #[serde(default)]
    pub is_enterprise_server: bool,
    scopes: Vec<CachedScope>,
}

/// All variables that a scope had at one time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CachedScope {
    /// `None` for the repository.
    environment: Option<String>,
    /// In seconds since 1970.
    read_at: u64,
    /// By name, in upper case.
    variables: BTreeMap<String, String>,
}

impl GithubCache {
    /// An empty cache for `OWNER/NAME`.
    pub fn new(repository: &str) -> Self {
        Self {
            version: FORMAT_VERSION,
            repository: repository.to_owned(),
            ..Self::default()
        }
    }

    /// The path of the cache of a workspace.
    pub fn path(workspace_root: &Path) -> PathBuf {
        workspace_root.join(".gantrycd/github.json")
    }

    /// Reads a cache. `None` if the file is damaged or has another version: then every scope is
    /// unknown, until the next command writes the file again.
    pub fn read(path: &Path) -> Option<Self> {
        Self::from_json(&gantrycd_base::files::read(path).ok()?)
    }

    fn from_json(json: &[u8]) -> Option<Self> {
        let cache: Self = gantrycd_base::files::parse_json(json).ok()?;
        (cache.version == FORMAT_VERSION).then_some(cache)
    }

    /// The variables of a scope. `None` if they are unknown.
    pub fn scope(&self, scope: &SettingScope) -> Option<&CachedScope> {
        self.scopes
            .iter()
            .find(|cached| cached.scope().is_same(scope))
    }

    /// Replaces the variables of a scope.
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

    /// All scopes whose variables are known.
    pub fn scopes(&self) -> impl Iterator<Item = SettingScope> {
        self.scopes.iter().map(CachedScope::scope)
    }

    /// Changes or removes one variable, if its scope is known.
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

    /// Forgets all environments except these.
    pub fn retain_environments(&mut self, names: &[String]) {
        let keys: Vec<_> = names.iter().map(|name| environment_key(name)).collect();
        self.scopes
            .retain(|cached| cached.scope().key().is_none_or(|key| keys.contains(&key)));
    }

    /// Forgets the variables of a scope.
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

    /// The value of a variable. `None` if the scope has no variable with this name.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.variables
            .get(&stored_variable_name(name))
            .map(String::as_str)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.variables.keys().map(String::as_str)
    }

    /// When the variables were read.
    pub fn read_at(&self) -> SystemTime {
        let since_epoch = Duration::from_secs(self.read_at);
        UNIX_EPOCH.checked_add(since_epoch).unwrap_or(UNIX_EPOCH)
    }
}
