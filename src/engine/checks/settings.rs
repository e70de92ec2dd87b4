//! Applies settings to checks and their findings.

use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::{Settings, SettingsProblem, SeveritySetting};

use super::{ALL, Check, Finding, Severity};

/// The codes of all checks, for the table of settings.
pub const CHECK_CODES: &[&str] = &{
    let mut codes = [""; ALL.len()];
    let mut index = 0;
    while index < codes.len() {
        codes[index] = ALL[index].code;
        index += 1;
    }
    codes
};

/// What is wrong in `gantrycd.hcl`, except for syntax errors.
pub(super) fn settings_problems(snapshot: &Snapshot) -> Vec<SettingsProblem> {
    let stacks: Vec<_> = snapshot
        .stacks
        .iter_lazy()
        .map(|it| it.settings_name())
        .collect();
    let file = snapshot.workspace_file();
    file.map_or_else(Vec::new, |file| {
        Settings::find_problems(file, CHECK_CODES, &stacks)
    })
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

/// Whether a check is turned off.
pub(super) fn is_off(settings: &Settings, check: &Check) -> bool {
    severity_setting(settings, check.code) == Some(SeveritySetting::Off)
}

fn severity_setting(settings: &Settings, code: &str) -> Option<SeveritySetting> {
    settings.check(code)?.severity
}

/// Gives a finding the severity that is set for its check. A finding that is less severe than
/// its check never becomes more severe.
pub(super) fn apply_severity(settings: &Settings, finding: &mut Finding) {
    let severity = severity_setting(settings, finding.code).and_then(Severity::from_setting);
    let (Some(severity), Some(check)) = (severity, Check::by_code(finding.code)) else {
        return;
    };
    finding.has_custom_severity = true;
    finding.severity = if finding.severity < check.severity {
        finding.severity.min(severity)
    } else {
        severity
    };
}

/// Whether a finding is in a file that is excluded for its check.
pub(super) fn is_excluded(settings: &Settings, snapshot: &Snapshot, finding: &Finding) -> bool {
    let exclude = settings
        .check(finding.code)
        .and_then(|it| it.exclude.as_ref());
    exclude.is_some_and(|globs| globs.is_match(&snapshot.relative(&finding.location.path)))
}

impl Severity {
    /// `None` if the check is off.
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
