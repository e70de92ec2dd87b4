//! Settings from `gantrycd.hcl` and from an editor.
//!
//! [`keys`] is the table of all settings. The validator compares the syntax tree with it, and hcl-rs
//! turns the valid values into [`Settings`]. A mistake is reported and ignored; the settings beside
//! it count. The settings for GitHub have their own table, and use the same validator.

mod backend_config;
mod constants;
mod extent;
mod globs;
pub mod keys;
pub(crate) mod placeholders;
mod problem;
mod read;
mod scopes;
mod stack_blocks;
mod tree;
mod validate;
mod variables;
mod workspace_file;

use std::collections::{BTreeMap, HashMap};
use std::iter::successors;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_language::eval::{Location, ValueEntry};
use serde::Deserialize;

pub use backend_config::{PassedArguments, is_environment_name};
pub(crate) use constants::constant_text;
pub use extent::WorkspaceExtent;
pub(crate) use globs::Globs;
pub use globs::{InvalidGlob, compile_glob};
pub use placeholders::{ENVIRONMENT_PLACEHOLDER, fill_placeholders};
pub use problem::{SettingsFix, SettingsProblem};
pub(crate) use scopes::StackScopes;
pub use scopes::{LabelIds, ScopeSetting, ScopeSource, ScopeValues};
pub(crate) use stack_blocks::StackBlocks;
pub use stack_blocks::{StackName, StackSettings, label_directory};
pub use tree::read_tree;
pub(crate) use validate::{SettingsMap, SettingsValidator};
pub use workspace_file::WorkspaceFile;

/// Settings of one source, or of both merged.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct Settings {
    checks: BTreeMap<String, CheckSettings>,
    /// How states are fetched, and how old they may be.
    pub states: StateSettings,
    /// Folders that are not read.
    pub(crate) exclude: Globs,
    /// The `stack` blocks.
    pub stack: StackBlocks,
    environment: BTreeMap<String, String>,
    scopes: ScopeValues,
    /// The labels of the hooks of Terragrunt that change neither files nor states.
    harmless_hooks: Option<Vec<String>>,
    /// The patterns of the files with the rules of further providers.
    pub(crate) provider_files: Vec<String>,
    /// Which providers are turned off.
    pub identity: IdentitySettings,
    pub index: IndexSettings,
    /// The revision with which an editor compares. Empty for the default.
    pub since: String,
    #[serde(rename = "codeLens")]
    code_lens: OptionalFeature,
    #[serde(rename = "inlayHints")]
    inlay_hints: OptionalFeature,
    /// Values of input variables; only from an editor.
    #[serde(skip)]
    pub variables: Arc<[ValueEntry]>,
    /// Values of input variables; only from the file.
    #[serde(skip)]
    pub file_variables: variables::FileVariables,
    /// The valid settings as they were read: the basis for merging.
    #[serde(skip)]
    values: SettingsMap,
    /// By path, such as `checks.syntax.severity`. `None` for settings of an editor.
    #[serde(skip)]
    locations: HashMap<String, Option<Location>>,
    /// For a nested repository: the settings of the workspace around it.
    #[serde(skip)]
    pub(crate) outer: Option<Arc<Self>>,
}

impl Settings {
    /// Lists these settings, and then the settings around them. The first that sets a key decides
    /// it.
    pub(crate) fn layers(&self) -> impl DoubleEndedIterator<Item = &Self> {
        successors(Some(self), |layer| layer.outer.as_deref())
            .collect::<Vec<_>>()
            .into_iter()
    }

    pub(crate) fn harmless_hooks(&self) -> &[String] {
        let hooks = self
            .layers()
            .find_map(|layer| layer.harmless_hooks.as_deref());
        hooks.unwrap_or_default()
    }

    /// Whether stacks get the same inputs from both. The settings of checks do not reach them.
    pub fn gives_same_inputs(&self, other: &Self) -> bool {
        let [own, others] =
            [self, other].map(|it| it.values.iter().filter(|(key, _)| *key != "checks"));
        own.eq(others) && self.stack == other.stack && self.file_variables == other.file_variables
    }

    /// Where the file sets a key, such as `checks.syntax.severity` or `stack.LABEL.tool`. `None` if
    /// an editor sets it.
    pub fn location(&self, path: &str) -> Option<&Location> {
        self.layers()
            .find_map(|layer| layer.locations.get(path))?
            .as_ref()
    }

    /// What is set for a check.
    pub fn check(&self, code: &str) -> Option<&CheckSettings> {
        self.checks.get(code)
    }

    /// The environment variables of the Terragrunt unit with this name.
    pub fn environment(&self, unit: &str) -> BTreeMap<&str, &str> {
        let variables = self.layers().rev().flat_map(|layer| {
            let own = layer.stack.find(&[unit]).into_iter();
            layer
                .environment
                .iter()
                .chain(own.flat_map(|block| &block.environment))
        });
        variables.map(|(name, value)| (&**name, &**value)).collect()
    }

    /// Whether both settings give each Terragrunt unit the same environment and hooks.
    pub(crate) fn has_same_environment(&self, other: &Settings) -> bool {
        let has_none = |it: &Settings| it.stack.iter().all(|block| block.environment.is_empty());
        self.environment == other.environment
            && self.harmless_hooks == other.harmless_hooks
            && (has_none(self) && has_none(other) || self.stack == other.stack)
    }

    /// Whether both settings lead to the same findings.
    pub fn has_same_checks(&self, other: &Settings, codes: &[&str]) -> bool {
        let is_same = |code: &&str| self.written_check(code) == other.written_check(code);
        self.states.max_age_days == other.states.max_age_days && codes.iter().all(is_same)
    }

    fn written_check(&self, code: &str) -> Option<&hcl::Value> {
        self.values.get("checks")?.as_object()?.get(code)
    }

    /// Whether editors show code lenses: lines above blocks.
    pub fn shows_code_lenses(&self) -> bool {
        self.code_lens.enable.unwrap_or(keys::CODE_LENS)
    }

    /// Whether editors show inlay hints: identities after the headers of blocks.
    pub fn shows_inlay_hints(&self) -> bool {
        self.inlay_hints.enable.unwrap_or(keys::INLAY_HINTS)
    }
}

/// `"on"` or `"off"`, by the name of a provider.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(transparent)]
pub struct IdentitySettings(BTreeMap<String, String>);

impl IdentitySettings {
    pub(crate) fn has_any_off(&self) -> bool {
        self.0.keys().any(|provider| self.is_off(provider))
    }

    /// Whether the identity rules of a provider are turned off.
    pub fn is_off(&self, provider: &str) -> bool {
        self.0.get(provider).is_some_and(|value| value == "off")
    }
}

/// Describes the repository in the organization index. It has no server: the language server takes
/// that out of the editor's settings first, because the URL can have a password.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct IndexSettings {
    pub repository: Option<String>,
    pub contact: Option<String>,
    pub hidden: bool,
    pub links: Option<String>,
    pub exclude: Globs,
}

/// Settings of one check.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct CheckSettings {
    /// Replaces the check's own severity.
    pub severity: Option<SeveritySetting>,
    /// Files in which findings are hidden.
    pub exclude: Option<Globs>,
}

/// The severity of a check.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
#[allow(missing_docs)] // `keys` explains them
pub enum SeveritySetting {
    Off,
    Hint,
    Information,
    Warning,
    Error,
}

#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
struct OptionalFeature {
    enable: Option<bool>,
}

/// A tool that applies stacks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Tool {
    /// OpenTofu.
    Tofu,
    /// Terraform.
    Terraform,
}

impl Tool {
    /// The name of its program.
    pub fn as_str(self) -> &'static str {
        match self {
            Tool::Tofu => "tofu",
            Tool::Terraform => "terraform",
        }
    }
}

/// Settings for stored states.
#[derive(Clone, Debug, Deserialize)]
#[serde(default)]
pub struct StateSettings {
    tool: Option<Tool>,
    #[serde(skip)]
    stack_blocks: StackBlocks,
    /// How many stacks are fetched at the same time.
    pub parallelism: usize,
    timeout_seconds: u64,
    /// Whether all Terraform workspaces of a directory are fetched if the command names none.
    pub all_workspaces: bool,
    /// Findings that depend on a state older than this mention its age.
    pub max_age_days: Option<u64>,
    /// Whether saving a file fetches the states of its stacks.
    pub refresh_on_save: bool,
    refresh_interval_minutes: u64,
    external: hcl::Map<String, ExternalSettings>,
}

/// The settings of one `external` block.
#[derive(Clone, Debug, Deserialize)]
struct ExternalSettings {
    path: Option<String>,
}

pub const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

impl Default for StateSettings {
    fn default() -> Self {
        Self {
            tool: None,
            stack_blocks: StackBlocks::default(),
            parallelism: keys::PARALLELISM,
            timeout_seconds: keys::TIMEOUT_SECONDS,
            all_workspaces: false,
            max_age_days: None,
            refresh_on_save: false,
            refresh_interval_minutes: 0,
            external: hcl::Map::new(),
        }
    }
}

impl StateSettings {
    /// The tool that is set for a stack, for its directory, or for all stacks.
    pub fn tool(&self, stack: StackName) -> Option<Tool> {
        let StackName { full, directory } = stack;
        let tool = |names: &[&str]| self.stack_blocks.find(names)?.tool;
        let own = tool(&[full, directory]).or_else(|| tool(&[directory]));
        own.or(self.tool)
    }

    /// The label and the `path` of each `external` block.
    pub(crate) fn external_paths(&self) -> impl Iterator<Item = (&str, &str)> {
        self.external
            .iter()
            .filter_map(|(label, block)| Some((label.as_str(), block.path.as_deref()?)))
    }

    /// Time limit for fetching one stack. An `Instant` cannot hold any number of years.
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds).min(YEAR)
    }

    /// Interval at which all states are fetched.
    pub fn refresh_interval(&self) -> Option<Duration> {
        let minutes = Some(self.refresh_interval_minutes).filter(|minutes| *minutes > 0)?;
        Some(Duration::from_secs(minutes.saturating_mul(60)))
    }
}
