//! Defines the settings that users provide in `gantrycd.hcl` or through their editor.
//!
//! [`keys`] is the table of all settings. The validator checks the syntax tree against it, and
//! hcl-rs deserializes the valid values into [`Settings`]. An invalid setting is reported and
//! ignored, while the others still apply. The GitHub settings file has its own table, but uses the
//! same validator.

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

/// The settings from `gantrycd.hcl`, from the editor, or from both merged together.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct Settings {
    checks: BTreeMap<String, CheckSettings>,
    /// How state is fetched, and when cached state becomes stale.
    pub states: StateSettings,
    /// The directories to skip.
    pub(crate) exclude: Globs,
    /// The `stack` blocks.
    pub stack: StackBlocks,
    environment: BTreeMap<String, String>,
    scopes: ScopeValues,
    /// The names of Terragrunt hooks that are safe to ignore, because they don't change files or
    /// state.
    harmless_hooks: Option<Vec<String>>,
    /// Path patterns for the files that define rules for additional providers.
    pub(crate) provider_files: Vec<String>,
    /// Which providers have their identity rules turned off.
    pub identity: IdentitySettings,
    pub index: IndexSettings,
    /// The base revision that the editor compares against. Empty to use the default.
    pub since: String,
    #[serde(rename = "codeLens")]
    code_lens: OptionalFeature,
    #[serde(rename = "inlayHints")]
    inlay_hints: OptionalFeature,
    /// The values of input variables set in the editor's settings.
    #[serde(skip)]
    pub variables: Arc<[ValueEntry]>,
    /// The values of input variables set in `gantrycd.hcl`.
    #[serde(skip)]
    pub file_variables: variables::FileVariables,
    /// The valid settings before deserialization, kept so that two sources can be merged.
    #[serde(skip)]
    values: SettingsMap,
    /// Where each setting is defined, keyed by a path such as `checks.syntax.severity`. The
    /// location is `None` for editor settings.
    #[serde(skip)]
    locations: HashMap<String, Option<Location>>,
    /// The enclosing workspace's settings, if these belong to a nested repository.
    #[serde(skip)]
    pub(crate) outer: Option<Arc<Self>>,
}

impl Settings {
    /// Iterates over these settings and then the enclosing ones, innermost first. The first layer
    /// that sets a key takes precedence.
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

    /// Whether both settings produce the same stack inputs. `checks` is ignored, because it doesn't
    /// affect them.
    pub fn gives_same_inputs(&self, other: &Self) -> bool {
        let [own, others] =
            [self, other].map(|it| it.values.iter().filter(|(key, _)| *key != "checks"));
        own.eq(others) && self.stack == other.stack && self.file_variables == other.file_variables
    }

    /// Returns where `gantrycd.hcl` sets a key such as `checks.syntax.severity` or
    /// `stack.LABEL.tool`. Returns `None` if the key is unset or comes from the editor.
    pub fn location(&self, path: &str) -> Option<&Location> {
        self.layers()
            .find_map(|layer| layer.locations.get(path))?
            .as_ref()
    }

    /// Returns the settings for the check with this code, if there are any.
    pub fn check(&self, code: &str) -> Option<&CheckSettings> {
        self.checks.get(code)
    }

    /// Returns the environment variables configured for the named Terragrunt unit. Its `stack`
    /// block overrides the top-level `environment`.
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

    /// Whether both settings specify the same environment variables and `harmless_hooks` for every
    /// Terragrunt unit.
    pub(crate) fn has_same_environment(&self, other: &Settings) -> bool {
        let has_none = |it: &Settings| it.stack.iter().all(|block| block.environment.is_empty());
        self.environment == other.environment
            && self.harmless_hooks == other.harmless_hooks
            && (has_none(self) && has_none(other) || self.stack == other.stack)
    }

    /// Whether both settings configure the checks in `codes` identically and have the same
    /// `max_age_days`.
    pub fn has_same_checks(&self, other: &Settings, codes: &[&str]) -> bool {
        let is_same = |code: &&str| self.written_check(code) == other.written_check(code);
        self.states.max_age_days == other.states.max_age_days && codes.iter().all(is_same)
    }

    fn written_check(&self, code: &str) -> Option<&hcl::Value> {
        self.values.get("checks")?.as_object()?.get(code)
    }

    /// Whether the editor shows code lenses above blocks.
    pub fn shows_code_lenses(&self) -> bool {
        self.code_lens.enable.unwrap_or(keys::CODE_LENS)
    }

    /// Whether the editor shows identities as inlay hints after block headers.
    pub fn shows_inlay_hints(&self) -> bool {
        self.inlay_hints.enable.unwrap_or(keys::INLAY_HINTS)
    }
}

/// The `identity` setting, which maps provider names to `"on"` or `"off"`.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(transparent)]
pub struct IdentitySettings(BTreeMap<String, String>);

impl IdentitySettings {
    pub(crate) fn has_any_off(&self) -> bool {
        self.0.keys().any(|provider| self.is_off(provider))
    }

    /// Whether a provider's identity rules are turned off.
    pub fn is_off(&self, provider: &str) -> bool {
        self.0.get(provider).is_some_and(|value| value == "off")
    }
}

/// How this repository is published to the organization index. The server URL isn't included: it
/// can contain a password, so the language server removes it from the editor's settings first.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct IndexSettings {
    pub repository: Option<String>,
    pub contact: Option<String>,
    pub hidden: bool,
    pub links: Option<String>,
    pub exclude: Globs,
}

/// The settings for one check.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct CheckSettings {
    /// Overrides the check's default severity.
    pub severity: Option<SeveritySetting>,
    /// The files in which this check's findings are suppressed.
    pub exclude: Option<Globs>,
}

/// The severity configured for a check.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
#[allow(missing_docs)] // The variants are described in `keys`.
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

/// The program that applies a stack.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Tool {
    /// OpenTofu.
    Tofu,
    /// Terraform.
    Terraform,
}

impl Tool {
    /// Returns the name of the executable.
    pub fn as_str(self) -> &'static str {
        match self {
            Tool::Tofu => "tofu",
            Tool::Terraform => "terraform",
        }
    }
}

/// The `states` settings, which control how state is fetched and cached.
#[derive(Clone, Debug, Deserialize)]
#[serde(default)]
pub struct StateSettings {
    tool: Option<Tool>,
    #[serde(skip)]
    stack_blocks: StackBlocks,
    /// How many stacks to fetch state for concurrently.
    pub parallelism: usize,
    timeout_seconds: u64,
    /// Whether to fetch all of a directory's Terraform workspaces when the command doesn't name
    /// one.
    pub all_workspaces: bool,
    /// The age in days after which cached state is stale. Findings that rely on stale state mention
    /// its age.
    pub max_age_days: Option<u64>,
    /// Whether saving a file fetches state for the stacks that use it.
    pub refresh_on_save: bool,
    refresh_interval_minutes: u64,
    external: hcl::Map<String, ExternalSettings>,
}

/// The settings in one `external` block, which includes state from outside the workspace.
#[derive(Clone, Debug, Deserialize)]
struct ExternalSettings {
    path: Option<String>,
}

pub const YEAR: Duration = Duration::from_hours(365 * 24);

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
    /// Returns the configured program for a stack, preferring its own setting, then its
    /// directory's, then the one for all stacks.
    pub fn tool(&self, stack: StackName) -> Option<Tool> {
        let StackName { full, directory } = stack;
        let tool = |names: &[&str]| self.stack_blocks.find(names)?.tool;
        let own = tool(&[full, directory]).or_else(|| tool(&[directory]));
        own.or(self.tool)
    }

    /// Lists the label and `path` of each `external` block.
    pub(crate) fn external_paths(&self) -> impl Iterator<Item = (&str, &str)> {
        self.external
            .iter()
            .filter_map(|(label, block)| Some((label.as_str(), block.path.as_deref()?)))
    }

    /// Returns the time limit for fetching one stack's state. It is capped at a year, because
    /// adding an arbitrarily long duration to an `Instant` could overflow.
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds).min(YEAR)
    }

    /// Returns how often to fetch all state, or `None` if periodic fetching is turned off.
    pub fn refresh_interval(&self) -> Option<Duration> {
        let minutes = Some(self.refresh_interval_minutes).filter(|minutes| *minutes > 0)?;
        Some(Duration::from_secs(minutes.saturating_mul(60)))
    }
}
