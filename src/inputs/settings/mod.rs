//! Settings from `gantrycd.hcl` and from an editor.
//!
//! [`keys`] is the table of all settings. The validator compares the syntax tree with it, and hcl-rs
//! turns the valid values into [`Settings`]. A mistake is reported and ignored; the settings beside
//! it count. The settings for GitHub have their own table, and use the same validator.

mod backend_config;
mod constants;
mod globs;
pub mod keys;
mod placeholders;
mod problem;
mod read;
mod scopes;
mod stack_blocks;
mod tree;
mod validate;
mod variables;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;

use crate::language::eval::{Location, ValueEntry};

pub(crate) use backend_config::{PassedArguments, is_environment_name};
pub(crate) use constants::constant_text;
pub use globs::Globs;
pub(crate) use globs::{InvalidGlob, compile_glob};
pub(crate) use placeholders::{ENVIRONMENT_PLACEHOLDER, fill_placeholders};
pub(crate) use problem::{SettingsFix, SettingsProblem};
pub(crate) use scopes::{LabelIds, ScopeSetting, ScopeSource, ScopeValues, StackScopes};
pub(crate) use stack_blocks::{StackBlocks, StackName, StackSettings, label_directory};
pub(crate) use tree::read_tree;
pub(crate) use validate::{SettingsMap, SettingsValidator};

/// Settings of one source, or of both merged.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub struct Settings {
    checks: BTreeMap<String, CheckSettings>,
    /// How states are fetched, and how old they may be.
    pub states: StateSettings,
    /// Folders that are not read.
    pub exclude: Globs,
    /// The `stack` blocks.
    pub stack: StackBlocks,
    environment: BTreeMap<String, String>,
    scopes: ScopeValues,
    /// The labels of the hooks of Terragrunt that change neither files nor states.
    pub(crate) harmless_hooks: Vec<String>,
    /// The patterns of the files with the rules of further providers.
    pub(crate) provider_files: Vec<String>,
    /// Which providers are turned off.
    pub identity: IdentitySettings,
    pub(crate) index: IndexSettings,
    #[serde(rename = "codeLens")]
    code_lens: OptionalFeature,
    #[serde(rename = "inlayHints")]
    inlay_hints: OptionalFeature,
    /// Values of input variables; only from an editor.
    #[serde(skip)]
    pub variables: Arc<[ValueEntry]>,
    /// Values of input variables; only from the file.
    #[serde(skip)]
    pub(crate) file_variables: variables::FileVariables,
    /// The valid settings as they were read: the basis for merging.
    #[serde(skip)]
    values: SettingsMap,
    /// By path, such as `checks.syntax.severity`. `None` for settings of an editor.
    #[serde(skip)]
    locations: HashMap<String, Option<Location>>,
}

impl Settings {
    /// Whether stacks get the same inputs from both. The settings of checks do not reach them.
    pub(crate) fn gives_same_inputs(&self, other: &Self) -> bool {
        let [own, others] =
            [self, other].map(|it| it.values.iter().filter(|(key, _)| *key != "checks"));
        own.eq(others) && self.stack == other.stack && self.file_variables == other.file_variables
    }

    /// Where the file sets a key, such as `checks.syntax.severity` or `stack.LABEL.tool`. `None` if
    /// an editor sets it.
    pub fn location(&self, path: &str) -> Option<&Location> {
        self.locations.get(path)?.as_ref()
    }

    /// What is set for a check.
    pub fn check(&self, code: &str) -> Option<&CheckSettings> {
        self.checks.get(code)
    }

    /// The environment variables of the Terragrunt unit with this name.
    pub(crate) fn environment(&self, unit: &str) -> BTreeMap<&str, &str> {
        let own = self.stack.find(&[unit]).into_iter();
        let variables = self
            .environment
            .iter()
            .chain(own.flat_map(|it| &it.environment));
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
    pub(crate) fn has_same_checks(&self, other: &Settings, codes: &[&str]) -> bool {
        let is_same = |code: &&str| self.written_check(code) == other.written_check(code);
        self.states.max_age_days == other.states.max_age_days && codes.iter().all(is_same)
    }

    fn written_check(&self, code: &str) -> Option<&hcl::Value> {
        self.values.get("checks")?.as_object()?.get(code)
    }

    /// Whether both settings lead to the same code lenses and inlay hints.
    pub(crate) fn has_same_decorations(&self, other: &Settings) -> bool {
        self.shows_code_lenses() == other.shows_code_lenses()
            && self.shows_inlay_hints() == other.shows_inlay_hints()
    }

    /// Whether editors show code lenses: lines above blocks.
    pub(crate) fn shows_code_lenses(&self) -> bool {
        self.code_lens.enable.unwrap_or(keys::CODE_LENS)
    }

    /// Whether editors show inlay hints: identities after the headers of blocks.
    pub(crate) fn shows_inlay_hints(&self) -> bool {
        self.inlay_hints.enable.unwrap_or(keys::INLAY_HINTS)
    }
}

/// `"on"` or `"off"`, by the name of a provider.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(transparent)]
pub struct IdentitySettings(BTreeMap<String, String>);

impl IdentitySettings {
    /// Whether the identity rules of a provider are turned off.
    pub(crate) fn is_off(&self, provider: &str) -> bool {
        self.0.get(provider).is_some_and(|value| value == "off")
    }
}

/// Describes the repository in the organization index. It has no server: the language server takes
/// that out of the editor's settings first, because the URL can have a password.
#[derive(Clone, Default, Debug, Deserialize)]
#[serde(default)]
pub(crate) struct IndexSettings {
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

/// Settings for cached states.
#[derive(Clone, Debug, Deserialize)]
#[serde(default)]
pub struct StateSettings {
    tool: Option<Tool>,
    #[serde(skip)]
    stack_blocks: StackBlocks,
    /// How many stacks are fetched at the same time.
    pub(crate) parallelism: usize,
    timeout_seconds: u64,
    /// Whether all Terraform workspaces of a directory are fetched if the command names none.
    pub(crate) all_workspaces: bool,
    /// Findings that depend on a state older than this mention its age.
    pub(crate) max_age_days: Option<u64>,
    /// Whether saving a file fetches the states of its stacks.
    pub(crate) refresh_on_save: bool,
    refresh_interval_minutes: u64,
    external: hcl::Map<String, ExternalSettings>,
}

/// The settings of one `external` block.
#[derive(Clone, Debug, Deserialize)]
struct ExternalSettings {
    path: Option<String>,
}

const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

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
    pub(crate) fn tool(&self, stack: StackName) -> Option<Tool> {
        let StackName { full, directory } = stack;
        let tool = |names: &[&str]| self.stack_blocks.find(names)?.tool;
        let own = tool(&[full, directory]).or_else(|| tool(&[directory]));
        own.or(self.tool)
    }

    /// The label and the `path` of each `external` block.
    pub(crate) fn external_paths(&self) -> impl Iterator<Item = (&str, &str)> {
        let blocks = self.external.iter();
        blocks.filter_map(|(label, block)| Some((label.as_str(), block.path.as_deref()?)))
    }

    /// Time limit for fetching one stack. An `Instant` cannot hold any number of years.
    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds).min(YEAR)
    }

    /// Interval at which all states are fetched.
    pub(crate) fn refresh_interval(&self) -> Option<Duration> {
        let minutes = Some(self.refresh_interval_minutes).filter(|minutes| *minutes > 0)?;
        Some(Duration::from_secs(minutes.saturating_mul(60)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixture::Fixture;

    pub(super) fn named(full: &str) -> StackName<'_> {
        let directory = label_directory(full);
        StackName { full, directory }
    }

    /// The state settings of `gantrycd.hcl`, merged with those of an editor.
    fn states(file: &str, editor: &serde_json::Value) -> StateSettings {
        let snapshot = Fixture::new(&format!("#- gantrycd.hcl\n{file}")).snapshot();
        let (editor, _) = Settings::of_editor(editor);
        Settings::merged(&snapshot, &editor).states
    }

    #[test]
    fn the_tool_of_a_stack_wins_over_that_of_its_directory_and_of_all_stacks() {
        let file = "states {\n  tool = \"terraform\"\n}\nstack \"a\" {\n  tool = \"tofu\"\n}\n\
                    stack \"a@dev\" {\n  tool = \"terraform\"\n}\n";
        let tool = |stack| states(file, &json!({})).tool(named(stack));
        assert_eq!(tool("a"), Some(Tool::Tofu));
        assert_eq!(tool("a@prod"), Some(Tool::Tofu));
        assert_eq!(tool("a@dev"), Some(Tool::Terraform));
        assert_eq!(tool("b"), Some(Tool::Terraform));
        assert_eq!(states("", &json!({})).tool(named("a")), None);
        let path = "stack \"a\" {\n  tool = \"./evil\"\n}\n";
        assert_eq!(states(path, &json!({})).tool(named("a")), None);
        let editor = json!({ "states": { "tool": "tofu" } });
        assert_eq!(states(file, &editor).tool(named("b")), Some(Tool::Tofu));
    }

    #[test]
    fn unset_keys_have_defaults_and_the_editor_wins_over_the_file() {
        let none = states("", &json!({}));
        assert_eq!((none.parallelism, none.timeout().as_secs()), (4, 120));
        assert!(!none.all_workspaces);
        let file =
            "states {\n  parallelism = 8\n  timeout_seconds = 5\n  all_workspaces = true\n}\n";
        let set = states(file, &json!({}));
        assert_eq!((set.parallelism, set.timeout().as_secs()), (8, 5));
        assert!(set.all_workspaces);
        let editor = json!({ "states": { "parallelism": 2, "all_workspaces": false } });
        let over = states(file, &editor);
        assert_eq!((over.parallelism, over.timeout().as_secs()), (2, 5));
        assert!(!over.all_workspaces);
    }

    #[test]
    fn the_timeout_is_at_most_a_year() {
        for seconds in [i64::MAX as u64, YEAR.as_secs() + 1] {
            let file = format!("states {{\n  timeout_seconds = {seconds}\n}}\n");
            let timeout = states(&file, &json!({})).timeout();
            assert_eq!(timeout, YEAR);
            assert!(std::time::Instant::now().checked_add(timeout).is_some());
        }
    }

    #[test]
    fn a_repository_cannot_turn_on_automatic_refresh() {
        let file = "states {\n  refresh_on_save = true\n  refresh_interval_minutes = 1\n}\n";
        let set = states(file, &json!({}));
        assert!(!set.refresh_on_save && set.refresh_interval().is_none());
        let editor =
            json!({ "states": { "refresh_on_save": true, "refresh_interval_minutes": 2 } });
        let set = states("", &editor);
        assert!(set.refresh_on_save);
        assert_eq!(set.refresh_interval(), Some(Duration::from_secs(120)));
        let never = json!({ "states": { "refresh_interval_minutes": 0 } });
        assert_eq!(states("", &never).refresh_interval(), None);
    }
}
