//! Applies the user's settings to checks and their findings.
//!
//! `gantrycd.hcl` can disable a check such as `bare-null`, change its severity, or exclude paths
//! from it, and editor settings override that file. A workspace can contain nested repositories
//! with their own settings, in which case the innermost one that sets a value wins.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::relative;
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackDefinition;
use gantrycd_inputs::settings::{Settings, SeveritySetting, StateSettings};

use crate::model::{Check, Finding, Severity, codes};
use crate::rules::{ALL, CHECK_CODES};

/// The root and settings of each repository in a workspace, with the editor's settings applied on
/// top. The first entry is the workspace root.
#[derive(Clone)]
pub(super) struct MergedSettings(Vec<(Arc<Path>, Settings)>);

impl MergedSettings {
    pub(super) fn new(snapshot: &Snapshot, editor: &Settings) -> Self {
        let mut all = vec![(snapshot.root.clone(), snapshot.merged_settings(editor))];
        for (root, file) in &snapshot.settings_files().nested {
            all.push((
                root.clone(),
                Settings::clone(&file.settings).with_editor(editor),
            ));
        }
        Self(all)
    }

    pub(super) fn has_same_checks(&self, other: &Self) -> bool {
        let mut pairs = self.0.iter().zip(&other.0);
        self.0.len() == other.0.len()
            && pairs.all(|(a, b)| a.0 == b.0 && a.1.has_same_checks(&b.1, CHECK_CODES))
    }

    /// Whether a stack's cached state exceeds the age limit of any repository.
    pub(super) fn is_old(&self, stack: &StackDefinition) -> bool {
        let now = SystemTime::now();
        self.0
            .iter()
            .any(|(_, settings)| settings.states.is_old(stack, now).is_some())
    }

    /// Lists the checks that are enabled in at least one repository.
    pub(super) fn enabled_checks(&self) -> impl Iterator<Item = &'static Check> {
        ALL.iter()
            .filter(|check| !self.0.iter().all(|(_, it)| is_off(it, check.code)))
    }

    /// Looks up a setting in the repositories that contain a finding, from the innermost outward.
    /// `read` receives each repository's root and settings, and the first `Some` is returned.
    fn find<'a, T>(
        &'a self,
        finding: &Finding,
        read: impl Fn(&Path, &'a Settings) -> Option<T>,
    ) -> Option<T> {
        let nested = self.0[1..].iter().rev();
        let around = nested.filter(|(root, _)| finding.location.path.starts_with(root));
        around
            .chain(self.0.first())
            .find_map(|(root, settings)| read(root, settings))
    }

    fn severity(&self, finding: &Finding) -> Option<SeveritySetting> {
        self.find(finding, |_, settings| {
            severity_setting(settings, finding.code)
        })
    }

    /// Returns the state settings with the `max_age_days` that applies to a finding, if a limit is
    /// set.
    pub(super) fn age_limit(&self, finding: &Finding) -> Option<&StateSettings> {
        self.find(finding, |_, Settings { states, .. }| {
            states.max_age_days.is_some().then_some(states)
        })
    }

    /// Whether the finding's check is disabled, or excludes the finding's file.
    pub(super) fn excludes(&self, finding: &Finding) -> bool {
        let is_excluded = self.find(finding, |root, settings| {
            let globs = settings.check(finding.code)?.exclude.as_ref()?;
            Some(globs.is_match(&relative(root, &finding.location.path)))
        });
        is_excluded == Some(true) || self.severity(finding) == Some(SeveritySetting::Off)
    }
}

/// Whether the finding is in a nested repository that disables the provider of its resource. Such
/// findings arise because an editor window plans with every provider that any of its repositories
/// enables.
pub(super) fn is_provider_off(snapshot: &Snapshot, finding: &Finding) -> bool {
    let top = snapshot.top_directory_of(&finding.location.path);
    if *top != *snapshot.root
        && let Some(address) = finding.address.as_deref().and_then(Address::parse)
    {
        let provider = ProviderRules::for_type(&address.resource_type);
        return snapshot.settings_at(top).identity.is_off(provider.name);
    }
    false
}

/// Whether `gantrycd.hcl` is unreadable or invalid. Naming a stack that doesn't exist in this
/// checkout isn't considered an error.
pub fn has_settings_errors(snapshot: &Snapshot) -> bool {
    let has_errors = |file: &Arc<ConfigFile>| {
        !file.syntax_errors().is_empty() || Settings::has_problems(file, CHECK_CODES)
    };
    snapshot.unread_workspace_file().is_some() || snapshot.workspace_file().is_some_and(has_errors)
}

/// Parses an editor's settings, and also returns a message for each mistake in them.
pub fn read_editor_settings(json: &serde_json::Value) -> (Settings, Vec<String>) {
    Settings::read_editor(json, CHECK_CODES)
}

fn is_off(settings: &Settings, code: &str) -> bool {
    severity_setting(settings, code) == Some(SeveritySetting::Off)
}

fn severity_setting(settings: &Settings, code: &str) -> Option<SeveritySetting> {
    settings.check(code)?.severity
}

/// Applies the severity configured for a finding's check. If the finding is tentative, or doubt has
/// put it below the check's default severity, the setting can lower it but not raise it.
pub(super) fn apply_severity(settings: &MergedSettings, finding: &mut Finding) {
    let severity = settings.severity(finding).and_then(Severity::from_setting);
    let (Some(severity), Some(check)) = (severity, Check::by_code(finding.code)) else {
        return;
    };
    finding.has_custom_severity = true;
    // A loss that is only a note is minor, such as a queue's messages, rather than doubtful.
    let is_doubtful = finding.severity < check.severity && check.code != codes::DATA_LOSS;
    finding.severity = if finding.is_tentative || is_doubtful {
        finding.severity.min(severity)
    } else {
        severity
    };
}

impl Severity {
    /// Converts a configured severity. Returns `None` if the setting disables the check.
    pub fn from_setting(setting: SeveritySetting) -> Option<Severity> {
        match setting {
            SeveritySetting::Off => None,
            SeveritySetting::Hint => Some(Severity::Hint),
            SeveritySetting::Information => Some(Severity::Information),
            SeveritySetting::Warning => Some(Severity::Warning),
            SeveritySetting::Error => Some(Severity::Error),
        }
    }
}
