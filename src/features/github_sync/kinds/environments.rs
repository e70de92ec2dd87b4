//! Plans, applies and exports GitHub deployment environments, including their protection rules and
//! branch patterns.
//!
//! An environment's variables are declared in the same section of the settings file, but the
//! `variables` kind plans and applies them. They only appear here in `export`, where each kind has
//! to produce one complete section of the file.

use gantrycd_inputs::github::file::{
    Environment, RepositorySettings, SettingPath, SettingsSection,
};
use gantrycd_inputs::github::names::{environment_key, is_same_environment};
use gantrycd_inputs::github::scope::SettingScope;
use hcl::Value;

use crate::change::{ChangeAction, SettingChange};
use crate::service::{ApiResult, SettingsApi, read_each};

use super::variables::export_scope;
use super::{KindId, Prune, SettingKind};

pub(super) struct EnvironmentsKind;

pub(super) struct CurrentEnvironments {
    /// The names of all environments on GitHub.
    names: Vec<String>,
    /// The current settings of each declared environment, in file order. `None` if it doesn't exist
    /// yet.
    requested: Vec<Option<Environment>>,
}

impl SettingKind for EnvironmentsKind {
    type Desired = SettingsSection<Environment>;
    type Current = CurrentEnvironments;

    const ID: KindId = KindId::Environments;
    const DEPENDS_ON: &'static [KindId] = &[];

    fn desired(settings: &RepositorySettings) -> Option<Self::Desired> {
        settings.environments.clone()
    }

    fn current(api: &dyn SettingsApi, desired: &Self::Desired) -> ApiResult<Self::Current> {
        Ok(CurrentEnvironments {
            names: api.list_environments()?,
            requested: read_each(&desired.items, |it| api.read_environment(&it.name))?,
        })
    }

    fn diff(desired: &Self::Desired, current: &Self::Current, prune: Prune) -> Vec<SettingChange> {
        let change = |action, name: &String, path, fields| SettingChange {
            kind: Self::ID,
            action,
            scope: SettingScope::Repository,
            name: name.clone(),
            path,
            fields,
        };
        let mut changes = Vec::new();
        for (index, declared) in desired.items.iter().enumerate() {
            let path = Some(SettingPath::new("environments").join(index));
            if let Some(existing) = &current.requested[index] {
                let fields = existing.diff(&existing.updated_by(declared));
                if !fields.is_empty() {
                    changes.push(change(ChangeAction::Update, &declared.name, path, fields));
                }
            } else {
                let mut fields = Environment::GITHUB_DEFAULT.diff(declared);
                fields
                    .iter_mut()
                    .for_each(|field| field.before = Value::Null);
                changes.push(change(ChangeAction::Create, &declared.name, path, fields));
            }
        }
        if prune.is_on(desired) {
            for name in current.names.iter() {
                if find_declared(desired, name).is_none() {
                    changes.push(change(ChangeAction::Delete, name, None, Vec::new()));
                }
            }
        }
        changes
    }

    fn apply(
        api: &dyn SettingsApi,
        desired: &Self::Desired,
        change: &SettingChange,
    ) -> ApiResult<()> {
        if change.action == ChangeAction::Delete {
            return api.delete_environment(&change.name);
        }
        let declared = find_declared(desired, &change.name);
        api.update_environment(declared.expect("the change was planned from this file"))
    }

    fn export(api: &dyn SettingsApi) -> ApiResult<Value> {
        let mut names = api.list_environments()?;
        names.sort_by_cached_key(|name| environment_key(name));
        let items = read_each(&names, |name| {
            let environment = api.read_environment(name)?.unwrap_or_default();
            let variables = export_scope(api, &SettingScope::Environment(name.clone()))?;
            let mut entries = vec![("name", name.clone().into())];
            entries.extend(environment.fields());
            entries.push(("variables", variables));
            Ok(entries.into_iter().collect::<Value>())
        });
        items.map(Value::Array)
    }
}

fn find_declared<'a>(
    section: &'a SettingsSection<Environment>,
    name: &str,
) -> Option<&'a Environment> {
    section
        .items
        .iter()
        .find(|declared| is_same_environment(&declared.name, name))
}
