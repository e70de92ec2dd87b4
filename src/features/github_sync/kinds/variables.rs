//! Plans, applies and exports GitHub Actions variables. Each belongs to a *scope*, which is either
//! the repository or one of its environments.
//!
//! They are declared in two places in the settings file: the `variables` section and the
//! `environments[].variables` lists. GitHub treats both alike, so they share `diff` and `apply`,
//! and `--only variables` covers both. However, `export` only returns the repository's variables,
//! because the nested lists have to be exported with their environments.

use std::collections::BTreeMap;

use gantrycd_inputs::github::file::{FieldDiff, ManagedScope, RepositorySettings};
use gantrycd_inputs::github::names::stored_variable_name;
use gantrycd_inputs::github::scope::SettingScope;
use hcl::Value;

use crate::change::{ChangeAction, SettingChange};
use crate::service::{ApiError, ApiResult, HIDDEN_TOKEN, SettingsApi, read_each};

use super::{KindId, Prune, SettingKind};

pub(super) struct VariablesKind;

/// The variables in one scope, keyed by the normalized name that GitHub stores.
type VariableValues = BTreeMap<String, String>;

impl SettingKind for VariablesKind {
    type Desired = Vec<ManagedScope>;
    /// The current variables of each managed scope, in the same order as `Desired`.
    type Current = Vec<VariableValues>;

    const ID: KindId = KindId::Variables;
    const DEPENDS_ON: &'static [KindId] = &[KindId::Environments];

    fn desired(settings: &RepositorySettings) -> Option<Self::Desired> {
        Some(settings.managed_scopes()).filter(|scopes| !scopes.is_empty())
    }

    fn current(api: &dyn SettingsApi, desired: &Self::Desired) -> ApiResult<Self::Current> {
        read_each(desired, |managed| read_scope(api, &managed.scope))
    }

    fn diff(desired: &Self::Desired, current: &Self::Current, prune: Prune) -> Vec<SettingChange> {
        let scopes = desired.iter().zip(current);
        let changes = scopes.flat_map(|(managed, values)| diff_scope(managed, values, prune));
        changes.collect()
    }

    fn apply(api: &dyn SettingsApi, _: &Self::Desired, change: &SettingChange) -> ApiResult<()> {
        let scope = &change.scope;
        let name = &change.name;
        let value = change.fields[0].after.as_str().unwrap_or_default();
        match change.action {
            ChangeAction::Create => api.create_variable(scope, name, value),
            ChangeAction::Update => api.update_variable(scope, name, value),
            ChangeAction::Delete => api.delete_variable(scope, name),
        }
    }

    fn export(api: &dyn SettingsApi) -> ApiResult<Value> {
        export_scope(api, &SettingScope::Repository)
    }
}

/// Reads a scope's variables from GitHub. An environment that doesn't exist yet is treated as
/// having none.
fn read_scope(api: &dyn SettingsApi, scope: &SettingScope) -> ApiResult<VariableValues> {
    let variables = api.list_variables(scope)?.into_iter().flatten();
    let entries = variables.map(|variable| (stored_variable_name(&variable.name), variable.value));
    Ok(entries.collect())
}

/// Exports a scope's variables as a list for the settings file, sorted by name. Fails if a value
/// contains the user's token.
pub(super) fn export_scope(api: &dyn SettingsApi, scope: &SettingScope) -> ApiResult<Value> {
    let values = read_scope(api, scope)?;
    if let Some((name, _)) = values
        .iter()
        .find(|(_, value)| value.contains(HIDDEN_TOKEN))
    {
        let variable = match scope.environment() {
            Some(environment) => format!("{name} in environment {environment}"),
            None => name.clone(),
        };
        let message = format!("variable {variable} contains your token, so nothing was exported");
        return Err(
            ApiError::new(message).with_help("move the value to a secret, and replace the token")
        );
    }
    let items = values
        .into_iter()
        .map(|(name, value)| Value::from_iter([("name", name), ("value", value)]));
    Ok(items.collect())
}

fn diff_scope(
    managed: &ManagedScope,
    current: &VariableValues,
    prune: Prune,
) -> Vec<SettingChange> {
    let change = |name, path, before: Option<String>, after: Option<String>| SettingChange {
        kind: KindId::Variables,
        action: match (&before, &after) {
            (None, _) => ChangeAction::Create,
            (_, None) => ChangeAction::Delete,
            _ => ChangeAction::Update,
        },
        scope: managed.scope.clone(),
        name,
        path,
        fields: vec![FieldDiff {
            name: "value",
            before: before.map_or(Value::Null, Value::String),
            after: after.map_or(Value::Null, Value::String),
        }],
    };
    let mut changes = Vec::new();
    let mut undeclared = current.clone();
    for (index, declared) in managed.variables.items.iter().enumerate() {
        let name = stored_variable_name(&declared.name);
        let before = undeclared.remove(&name);
        let after = Some(declared.value.clone());
        if before != after {
            changes.push(change(name, Some(managed.path.join(index)), before, after));
        }
    }
    if prune.is_on(&managed.variables) {
        for (name, value) in undeclared {
            changes.push(change(name, None, Some(value), None));
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use gantrycd_inputs::github::file::{SettingPath, SettingsSection, Variable};

    use super::*;
    use crate::kinds::deletions_last;

    fn pairs(list: &str) -> impl Iterator<Item = (String, String)> {
        let pairs = list.split(',').filter_map(|pair| pair.split_once('='));
        pairs.map(|(name, value)| (name.to_owned(), value.to_owned()))
    }

    #[test]
    fn both_scopes_get_the_same_changes() {
        use Prune::{Always, AsDeclared, Never};
        for (declared, current, flag, option, expected) in [
            ("region=eu", "REGION=eu", true, AsDeclared, ""),
            (
                "region=eu ",
                "REGION=eu",
                false,
                AsDeclared,
                "Update REGION",
            ),
            ("A=x", "A=X", false, AsDeclared, "Update A"),
            ("", "A=1", false, AsDeclared, ""),
            ("", "A=1", false, Always, "Delete A"),
            ("", "A=1", true, Never, ""),
            (
                "z=1,C=1",
                "B=1,C=2,A=1",
                true,
                AsDeclared,
                "Create Z,Update C,Delete A,Delete B",
            ),
        ] {
            for scope in [
                SettingScope::Repository,
                SettingScope::Environment("live".into()),
            ] {
                let items = pairs(declared).map(|(name, value)| Variable { name, value });
                let desired = vec![ManagedScope {
                    scope: scope.clone(),
                    path: SettingPath::new("variables"),
                    variables: SettingsSection {
                        prune: flag,
                        items: items.collect(),
                    },
                }];
                let changes =
                    VariablesKind::diff(&desired, &vec![pairs(current).collect()], option);
                assert!(changes.iter().all(|change| change.scope == scope));
                let changes = deletions_last(changes)
                    .into_iter()
                    .map(|change| format!("{:?} {}", change.action, change.name));
                assert_eq!(changes.collect::<Vec<_>>().join(","), expected);
            }
        }
    }
}
