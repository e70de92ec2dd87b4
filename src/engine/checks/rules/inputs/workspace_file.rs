//! `gantrycd.hcl` has an unknown setting or an invalid value.
//!
//! gantrycd-ls ignores an invalid setting, or the whole block if it contains a syntax error. Other
//! settings still apply.
//!
//! This check also warns about `scopes` that contradict a provider block or state, and values that
//! go unused because
//! [another `stack` block takes precedence](../guide/repository.md#accounts-and-variables).
//!
//! # Example
//!
//! ```hcl
//! #- gantrycd.hcl
//! checks {
//!   untagable-type     = "off"
//!   ^^^^^^^^^^^^^^ workspace-file: Unknown check `untagable-type`. Note: it is ignored. Help: did you mean `untaggable-type`?
//!   duplicate-identity = { severity = "warn", exclude = ["sandbox/**"] }
//!                                      ^^^^ workspace-file: did you mean "warning"?
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- gantrycd.hcl
//! checks {
//!   untaggable-type    = "off"
//!   duplicate-identity = { severity = "warning", exclude = ["sandbox/**"] }
//! }
//! ```

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, capitalize};
use gantrycd_identity::UserFile;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::{Settings, SettingsProblem, StackName};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::SyntaxError;

use crate::model::{Check, CheckScope, Finding, Fix, Severity, no_fixes};
use crate::rules::CHECK_CODES;

pub(crate) const CHECK: Check = Check {
    code: "workspace-file",
    page: include_str!("../../../../../docs/checks/workspace-file.md"),
    severity: Severity::Error,
    scope: CheckScope::Several(&[
        CheckScope::File(check),
        CheckScope::Workspace(super::scope_contradictions::check),
        CheckScope::Workspace(super::hidden_settings::check),
        CheckScope::Workspace(super::unused_blocks::check),
        CheckScope::Workspace(check_provider_files),
        CheckScope::Workspace(check_unread_provider_files),
    ]),
    fixes: no_fixes,
};

fn check_provider_files(snapshot: &Snapshot) -> Vec<Finding> {
    let mistakes = UserFile::find_mistakes(snapshot.provider_files().map(|it| it.source().text()));
    let findings = snapshot
        .provider_files()
        .zip(mistakes)
        .filter_map(|(file, mistake)| {
            let finding =
                mistake.map(|it| CHECK.finding(Location::new(&file.path, it.span), it.message))?;
            Some(finding.with_note("all rules in this file are ignored"))
        });
    findings.collect()
}

fn check_unread_provider_files(snapshot: &Snapshot) -> Vec<Finding> {
    let mut top_directories = snapshot.top_directories().into_iter();
    let Some(setting) =
        top_directories.find_map(|top| snapshot.settings_at(top).location("provider_files"))
    else {
        return Vec::new();
    };
    let missing = snapshot.missing_provider_files().iter().map(|pattern| {
        let title = format!("There is no provider file \"{pattern}\"");
        (title, "correct the path, or remove it")
    });
    let unreadable = snapshot.unreadable_provider_files().map(|path| {
        let title = format!(
            "The provider file `{}` cannot be read",
            snapshot.relative(path)
        );
        (title, "check its permissions, and save it as plain UTF-8")
    });
    let findings = missing.chain(unreadable).map(|(title, help)| {
        CHECK
            .finding(setting.clone(), title)
            .with_note("that provider's resources aren't checked")
            .with_help(help)
    });
    findings.collect()
}

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    if let Some((unread_file, reason)) = &snapshot.settings_files().at(path).problem
        && unread_file == path
    {
        let finding = CHECK.finding(
            Location::new(path, Span::empty_at(0)),
            "The settings cannot be read",
        );
        return vec![
            finding
                .with_label(reason.to_string())
                .with_note("all settings in it are ignored"),
        ];
    }
    let Some(file) = snapshot.settings_file(path) else {
        return Vec::new();
    };
    let syntax_errors = file.main_syntax_errors().map(|(error, span)| {
        let consequence = match (error, file.block_at(span.start)) {
            (_, Some(_)) => "this block is ignored",
            (SyntaxError::RepeatedAttribute(_), None) => "the last value is used",
            (_, None) => "it is ignored",
        };
        CHECK
            .finding(Location::new(path, span), capitalize(&error.to_string()))
            .with_note(consequence)
    });
    let problems = settings_problems(snapshot, file)
        .into_iter()
        .map(|problem| {
            let mut finding = CHECK
                .finding(Location::new(path, problem.span), problem.title)
                .with_note(problem.consequence)
                .with_fix(problem.fix.map(|fix| Fix::in_settings(path, fix)));
            finding.text.label = problem.label;
            if let Some(help) = problem.help {
                finding = finding.with_help(help);
            }
            finding
        });
    syntax_errors.chain(problems).collect()
}

/// Returns the mistakes in a `gantrycd.hcl`, other than syntax errors.
pub(super) fn settings_problems(snapshot: &Snapshot, file: &ConfigFile) -> Vec<SettingsProblem> {
    let blocks = &snapshot.settings_at(&file.path).stack;
    let names: Vec<_> = snapshot
        .stacks
        .iter_lazy()
        .map(|it| [&it.name, it.base_name()].map(|it| blocks.local_name(it)))
        .collect();
    let names: Vec<_> = names
        .iter()
        .map(|[full, directory]| StackName { full, directory })
        .collect();
    Settings::find_problems(file, CHECK_CODES, &names)
}
