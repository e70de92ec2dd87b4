//! The logic behind `github plan`, `apply` and `export`, for both GitHub environments and Actions
//! variables.
//!
//! As in Terraform, the whole plan is computed before anything is written. Planning also looks for
//! changes that GitHub would reject, such as an unknown reviewer or too many variables, so that an
//! apply is less likely to stop halfway.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use gantrycd_inputs::github::file::{RepositorySettings, max_variables};
use gantrycd_inputs::github::scope::SettingScope;

use super::change::{ChangeAction, SettingChange};
use super::kinds::{KindId, Prune, registry};
use super::service::{ApiError, ApiResult, SettingsApi, read_each};

/// The changes that make GitHub match a settings file.
pub struct SettingsPlan<'a> {
    settings: &'a RepositorySettings,
    /// The changes, in the order they will be applied.
    pub changes: Vec<SettingChange>,
    /// What each deleted environment still contains, keyed by environment name.
    pub deleted_contents: BTreeMap<String, EnvironmentContents>,
}

/// How many variables and secrets GitHub deletes along with an environment.
pub struct EnvironmentContents {
    pub variables: usize,
    pub secrets: usize,
}

/// The change at which an apply stopped. All earlier changes were applied, and no later ones.
pub struct FailedChange {
    /// The change's index in [`SettingsPlan::changes`].
    pub index: usize,
    pub error: ApiError,
}

impl<'a> SettingsPlan<'a> {
    /// Plans changes for the kinds of settings in `only`, or for all kinds if it is empty.
    pub fn new(
        api: &dyn SettingsApi,
        settings: &'a RepositorySettings,
        only: &[KindId],
        prune: Prune,
    ) -> ApiResult<Self> {
        let is_selected = |kind| only.is_empty() || only.contains(&kind);
        let mut changes = Vec::new();
        for kind in registry().into_iter().filter(|kind| is_selected(kind.id)) {
            changes.extend((kind.plan)(api, settings, prune)?);
        }
        if !is_selected(KindId::Environments) {
            require_environments(api, &changes)?;
        }
        check_environments(api, settings, &changes)?;
        check_variable_counts(api, &changes)?;
        Ok(Self {
            settings,
            deleted_contents: count_deleted_contents(api, &changes)?,
            changes,
        })
    }

    /// Counts the changes with the given action.
    pub fn count(&self, action: ChangeAction) -> usize {
        self.changes
            .iter()
            .filter(|change| change.action == action)
            .count()
    }

    /// Estimates how many write requests the apply needs: one per change, plus one per branch or
    /// tag pattern that is added or removed.
    pub fn count_writes(&self, api: &dyn SettingsApi) -> ApiResult<usize> {
        let mut count = self.changes.len();
        if self
            .changes
            .iter()
            .any(|change| change.kind == KindId::Environments)
        {
            for declared in self.settings.declared_environments() {
                let before = api.read_environment(&declared.name)?.unwrap_or_default();
                let after = before.updated_by(declared);
                count += before
                    .patterns()
                    .symmetric_difference(&after.patterns())
                    .count();
            }
        }
        Ok(count)
    }

    /// Applies the changes in order, stopping at the first failure.
    pub fn apply(
        &self,
        api: &dyn SettingsApi,
        mut on_applied: impl FnMut(&SettingChange),
    ) -> Result<(), FailedChange> {
        let kinds = registry();
        for (index, change) in self.changes.iter().enumerate() {
            let kind = kinds.iter().find(|kind| kind.id == change.kind);
            let apply = kind.expect("a registered kind planned the change").apply;
            apply(api, self.settings, change).map_err(|error| FailedChange { index, error })?;
            on_applied(change);
        }
        Ok(())
    }
}

/// Fails if a change belongs to an environment that doesn't exist.
fn require_environments(api: &dyn SettingsApi, changes: &[SettingChange]) -> ApiResult<()> {
    for change in changes {
        if let Some(name) = change.scope.environment()
            && api.list_variables(&change.scope)?.is_none()
        {
            return Err(ApiError::new(format!(
                "environment `{name}` does not exist, so its variables cannot be created. Run the \
                 command without `--only`."
            )));
        }
    }
    Ok(())
}

/// Fails if GitHub would reject the creation or update of an environment.
fn check_environments(
    api: &dyn SettingsApi,
    settings: &RepositorySettings,
    changes: &[SettingChange],
) -> ApiResult<()> {
    for declared in settings.declared_environments() {
        let mut changes = changes.iter();
        if let Some(change) =
            changes.find(|it| it.kind == KindId::Environments && it.name == declared.name)
        {
            let checked = api.check_environment(declared);
            checked.map_err(|error| error.in_context(&change.to_string()))?;
        }
    }
    Ok(())
}

/// Fails if the new variables would exceed GitHub's limit for the repository or an environment.
/// Planned deletions don't make room, because they are applied last.
fn check_variable_counts(api: &dyn SettingsApi, changes: &[SettingChange]) -> ApiResult<()> {
    let mut counts = BTreeMap::new();
    for change in changes {
        if (change.kind, change.action) != (KindId::Variables, ChangeAction::Create) {
            continue;
        }
        let count = match counts.entry(&change.scope) {
            Entry::Occupied(count) => count.into_mut(),
            Entry::Vacant(count) => {
                count.insert(api.list_variables(&change.scope)?.map_or(0, |it| it.len()))
            }
        };
        *count += 1;
        let max = max_variables(&change.scope);
        if *count > max {
            let message = format!("{change}: GitHub allows at most {max} variables here");
            return Err(ApiError::new(message)
                .with_help("delete other variables first, in a separate apply"));
        }
    }
    Ok(())
}

fn count_deleted_contents(
    api: &dyn SettingsApi,
    changes: &[SettingChange],
) -> ApiResult<BTreeMap<String, EnvironmentContents>> {
    let deleted = changes.iter().filter(|change| {
        change.kind == KindId::Environments && change.action == ChangeAction::Delete
    });
    let names: Vec<_> = deleted.map(|change| change.name.clone()).collect();
    let contents = read_each(&names, |name| {
        let variables = api.list_variables(&SettingScope::Environment(name.clone()))?;
        Ok(EnvironmentContents {
            variables: variables.unwrap_or_default().len(),
            secrets: api.count_secrets(name)?,
        })
    })?;
    Ok(names.into_iter().zip(contents).collect())
}

/// Reads all environments and variables from GitHub, as an object with the same sections as a
/// settings file.
pub fn export(api: &dyn SettingsApi) -> ApiResult<hcl::Value> {
    let sections = registry()
        .into_iter()
        .map(|kind| Ok((kind.id.as_str(), (kind.export)(api)?)));
    sections.collect()
}
