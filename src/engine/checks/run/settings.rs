//! Applies settings to checks and their findings.
//!
//! `gantrycd.hcl` can turn off a check such as `bare-null`, change its severity, or exclude paths
//! from it. For a finding in a nested repository, the innermost setting counts.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::relative;
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackDefinition;
use gantrycd_inputs::settings::{Settings, SeveritySetting, StateSettings};

use crate::model::{Check, Finding, Severity};
use crate::rules::{ALL, CHECK_CODES};

/// The settings of each repository of a workspace, with those of an editor on top.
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

    /// Whether the stored state of a stack is too old for any repository.
    pub(super) fn is_old(&self, stack: &StackDefinition) -> bool {
        let now = SystemTime::now();
        self.0
            .iter()
            .any(|(_, settings)| settings.states.is_old(stack, now).is_some())
    }

    /// The checks that any repository leaves on.
    pub(super) fn enabled_checks(&self) -> impl Iterator<Item = &'static Check> {
        ALL.iter()
            .filter(|check| !self.0.iter().all(|(_, it)| is_off(it, check.code)))
    }

    /// The innermost value that the repositories around a finding set. `read` gets the root and the
    /// settings of each.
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

    /// The settings that limit the age of the states behind a finding.
    pub(super) fn age_limit(&self, finding: &Finding) -> Option<&StateSettings> {
        self.find(finding, |_, Settings { states, .. }| {
            states.max_age_days.is_some().then_some(states)
        })
    }

    /// Whether its check is turned off for the file of a finding.
    pub(super) fn excludes(&self, finding: &Finding) -> bool {
        let is_excluded = self.find(finding, |root, settings| {
            let globs = settings.check(finding.code)?.exclude.as_ref()?;
            Some(globs.is_match(&relative(root, &finding.location.path)))
        });
        is_excluded == Some(true) || self.severity(finding) == Some(SeveritySetting::Off)
    }
}

/// Whether the nested repository of a finding turns off the provider of its resource. Such a
/// finding can exist, because an editor window plans with each provider that any of its
/// repositories leaves on.
pub(super) fn is_provider_off(snapshot: &Snapshot, finding: &Finding) -> bool {
    let top = snapshot.top_of(&finding.location.path);
    if *top != *snapshot.root
        && let Some(address) = finding.address.as_deref().and_then(Address::parse)
    {
        let provider = ProviderRules::for_type(&address.resource_type);
        return snapshot.settings_at(top).identity.is_off(provider.name);
    }
    false
}

/// Whether `gantrycd.hcl` cannot be read, or has a mistake. The name of a stack that this checkout
/// does not know is none.
pub fn has_settings_errors(snapshot: &Snapshot) -> bool {
    let has_errors = |file: &Arc<ConfigFile>| {
        !file.syntax_errors().is_empty() || Settings::has_problems(file, CHECK_CODES)
    };
    snapshot.unread_workspace_file().is_some() || snapshot.workspace_file().is_some_and(has_errors)
}

/// Reads the settings of an editor. Also returns a sentence for each mistake in them.
pub fn read_editor_settings(json: &serde_json::Value) -> (Settings, Vec<String>) {
    Settings::read_editor(json, CHECK_CODES)
}

fn is_off(settings: &Settings, code: &str) -> bool {
    severity_setting(settings, code) == Some(SeveritySetting::Off)
}

fn severity_setting(settings: &Settings, code: &str) -> Option<SeveritySetting> {
    settings.check(code)?.severity
}

/// Gives a finding the severity that is set for its check. A finding that is less severe than
/// its check never becomes more severe.
pub(super) fn apply_severity(settings: &MergedSettings, finding: &mut Finding) {
    let severity = settings.severity(finding).and_then(Severity::from_setting);
    let (Some(severity), Some(check)) = (severity, Check::by_code(finding.code)) else {
        return;
    };
    finding.has_custom_severity = true;
    finding.severity = if finding.is_tentative || finding.severity < check.severity {
        finding.severity.min(severity)
    } else {
        severity
    };
}

impl Severity {
    /// Converts the severity of a setting. Returns `None` if the check is off.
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
