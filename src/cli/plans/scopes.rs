//! The `--scope PROVIDER=ID` option, which sets the account, project or subscription for the stacks
//! passed to `--plan`.
//!
//! Two resources with the same name only conflict within one scope, and a new stack's plan may not
//! reveal which one it deploys to. This module parses and validates values such as
//! `aws=111122223333`, and warns if a provider block or state contradicts them.

use gantrycd_analysis::{Snapshot, find_scope_contradictions};
use gantrycd_base::text::join_with;
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::settings::{ScopeSource, ScopeValues};

#[derive(Debug, thiserror::Error)]
pub(super) enum ScopeOptionError {
    #[error("expected a provider and its scope, as in --scope aws=111122223333")]
    Malformed,
    #[error(
        "`{0}` is not a provider that takes a scope. Expected {names}",
        names = join_with("or", provider_names())
    )]
    UnknownProvider(String),
    #[error(
        "`{0}` was given two different values. Pass only one, and run `check` separately for the \
         other stacks"
    )]
    Repeated(String),
}

/// Returns the names of the built-in providers that take a scope.
fn provider_names() -> impl Iterator<Item = &'static str> {
    let providers =
        ProviderRules::built_in().filter(|it| it.has_identities() || it.endpoint().is_some());
    providers.map(|provider| provider.name)
}

pub(super) fn parse(text: &str) -> Result<(String, String), ScopeOptionError> {
    let parts = text.split_once('=');
    let (key, value) = parts
        .filter(|(key, value)| !key.is_empty() && !value.trim().is_empty())
        .ok_or(ScopeOptionError::Malformed)?;
    let provider = key.split(['.', '-']).next().unwrap_or_default();
    if !provider_names().any(|name| name == provider) {
        return Err(ScopeOptionError::UnknownProvider(key.to_owned()));
    }
    Ok((key.to_owned(), value.trim().to_owned()))
}

pub(super) fn collect(options: &[(String, String)]) -> Result<ScopeValues, ScopeOptionError> {
    let mut values = ScopeValues::new();
    for (key, value) in options {
        let earlier = values.insert(key.clone(), Some(value.clone())).flatten();
        if earlier.is_some_and(|earlier| earlier != *value) {
            return Err(ScopeOptionError::Repeated(key.clone()));
        }
    }
    Ok(values)
}

/// Returns a warning for each `--scope` value that a provider block or state contradicts.
pub(super) fn find_warnings(snapshot: &Snapshot) -> Vec<String> {
    let mut contradictions = find_scope_contradictions(snapshot);
    contradictions.retain(|it| it.shown.setting.source == ScopeSource::CommandLine);
    let warnings = contradictions.iter().map(|contradiction| {
        let stack = contradiction.stack;
        let shown = contradiction.shown;
        let behavior = ProviderRules::for_type(shown.key.provider()).behavior;
        format!(
            "--scope {} is ignored for {stack}, because its provider block or state specifies {} \
             {}",
            shown.setting.key,
            behavior.scope_noun(),
            shown.id
        )
    });
    warnings.collect()
}
