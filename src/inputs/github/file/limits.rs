//! GitHub's limits on environments and Actions variables: which names and values are valid, and how
//! many reviewers and variables are allowed. Checking these while reading the settings file reports
//! a mistake up front, instead of partway through `github apply`.

use crate::github::scope::SettingScope;

pub(super) const MAX_REVIEWERS: usize = 6;
pub(super) const MAX_VARIABLES_OF_ENVIRONMENT: usize = 100;
pub(super) const MAX_VARIABLES_OF_REPOSITORY: usize = 500;

/// Returns the maximum number of variables that GitHub allows in the repository or an environment.
pub fn max_variables(scope: &SettingScope) -> usize {
    match scope {
        SettingScope::Repository => MAX_VARIABLES_OF_REPOSITORY,
        SettingScope::Environment(_) => MAX_VARIABLES_OF_ENVIRONMENT,
    }
}

/// The result of validating a string: `[what is wrong, how to fix it]`, or `None` if it is valid.
pub(super) type TextError = Option<[&'static str; 2]>;

pub(super) fn environment_name_error(name: &str) -> TextError {
    let is_valid = (1..=255).contains(&name.chars().count()) && !matches!(name, "." | "..");
    (!is_valid).then_some([
        "GitHub does not accept this environment name",
        "use 1 to 255 characters; the names `.` and `..` aren't allowed",
    ])
}

pub(super) fn variable_name_error(name: &str) -> TextError {
    if name.to_ascii_uppercase().starts_with("GITHUB_") {
        return Some([
            "Names that start with `GITHUB_` are reserved",
            "choose another name",
        ]);
    }
    let is_valid = name.len() <= 300
        && name.starts_with(|first: char| !first.is_ascii_digit())
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    (!is_valid).then_some([
        "GitHub does not accept this variable name",
        "use up to 300 letters, digits and underscores, and don't start with a digit",
    ])
}

pub(super) fn variable_value_error(value: &str) -> TextError {
    match value.len() {
        0 => Some(["The value is empty", "set a value, or remove the variable"]),
        1..=48_000 => None,
        _ => Some(["The value is longer than 48,000 bytes", "shorten it"]),
    }
}
