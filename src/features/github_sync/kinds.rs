//! The kinds of GitHub settings that can be managed from a file: environments and Actions
//! variables.
//!
//! Each kind implements [`SettingKind`], which finds its declarations in the file, compares them
//! with GitHub and applies the differences. [`registry`] lists the kinds in dependency order, so
//! that an environment is created before its variables.

mod environments;
mod variables;

use gantrycd_inputs::github::file::{RepositorySettings, SettingsSection};
use petgraph::algo::toposort;
use petgraph::graphmap::DiGraphMap;

use super::change::{ChangeAction, SettingChange};
use super::service::{ApiResult, SettingsApi};

/// The name of a kind: in `--only`, and as a section of the file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, clap::ValueEnum)]
pub enum KindId {
    Environments,
    Variables,
}

impl KindId {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Environments => "environments",
            Self::Variables => "variables",
        }
    }

    /// Returns the singular name, such as `variable`.
    pub(crate) fn noun(self) -> &'static str {
        self.as_str().trim_end_matches('s')
    }
}

/// Whether to delete settings that exist on GitHub but aren't declared in the file. This only
/// affects the scopes (the repository or an environment) that the file manages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Prune {
    /// Follow the `prune` flag of each section.
    AsDeclared,
    Always,
    Never,
}

impl Prune {
    fn is_on<T>(self, section: &SettingsSection<T>) -> bool {
        self == Self::Always || (self == Self::AsDeclared && section.prune)
    }
}

/// Plans, applies and exports one kind of setting, whose declarations may be spread over several
/// sections of the file.
trait SettingKind {
    type Desired;
    type Current;

    const ID: KindId;
    /// The kinds whose changes must be applied before this one's.
    const DEPENDS_ON: &'static [KindId];

    /// Collects this kind's declarations from all sections. Returns `None` if the file doesn't
    /// manage this kind.
    fn desired(settings: &RepositorySettings) -> Option<Self::Desired>;

    /// Reads the current settings from GitHub for the scopes in `desired`.
    fn current(api: &dyn SettingsApi, desired: &Self::Desired) -> ApiResult<Self::Current>;

    /// Computes the changes that turn `current` into `desired`, with the declared settings in file
    /// order.
    fn diff(desired: &Self::Desired, current: &Self::Current, prune: Prune) -> Vec<SettingChange>;

    fn apply(
        api: &dyn SettingsApi,
        desired: &Self::Desired,
        change: &SettingChange,
    ) -> ApiResult<()>;

    /// Reads the items for this kind's own section of the file from GitHub, including default
    /// values.
    fn export(api: &dyn SettingsApi) -> ApiResult<hcl::Value>;
}

/// A type-erased [`SettingKind`], so that all kinds fit in one list.
#[derive(Clone, Copy)]
pub(super) struct RegisteredKind {
    pub(super) id: KindId,
    depends_on: &'static [KindId],
    pub(super) plan: PlanKind,
    pub(super) apply: fn(&dyn SettingsApi, &RepositorySettings, &SettingChange) -> ApiResult<()>,
    pub(super) export: fn(&dyn SettingsApi) -> ApiResult<hcl::Value>,
}

type PlanKind = fn(&dyn SettingsApi, &RepositorySettings, Prune) -> ApiResult<Vec<SettingChange>>;

impl RegisteredKind {
    fn new<K: SettingKind>() -> Self {
        Self {
            id: K::ID,
            depends_on: K::DEPENDS_ON,
            plan: |api, settings, prune| {
                let Some(desired) = K::desired(settings) else {
                    return Ok(Vec::new());
                };
                let current = K::current(api, &desired)?;
                Ok(deletions_last(K::diff(&desired, &current, prune)))
            },
            apply: |api, settings, change| {
                let desired = K::desired(settings).expect("an unmanaged kind has no changes");
                K::apply(api, &desired, change)
            },
            export: K::export,
        }
    }
}

/// Moves deletions to the end, sorted by name and scope. This way, a renamed setting exists under
/// at least one of its names throughout the apply.
fn deletions_last(mut changes: Vec<SettingChange>) -> Vec<SettingChange> {
    changes.sort_by_cached_key(|change| {
        let is_deletion = change.action == ChangeAction::Delete;
        is_deletion.then(|| (change.name.clone(), change.scope.clone()))
    });
    changes
}

/// Returns all kinds, ordered so that each comes after its dependencies.
pub(super) fn registry() -> Vec<RegisteredKind> {
    sort_by_dependencies(&[
        RegisteredKind::new::<variables::VariablesKind>(),
        RegisteredKind::new::<environments::EnvironmentsKind>(),
    ])
}

fn sort_by_dependencies(kinds: &[RegisteredKind]) -> Vec<RegisteredKind> {
    let mut graph = DiGraphMap::<KindId, ()>::new();
    for kind in kinds {
        graph.add_node(kind.id);
        graph.extend(kind.depends_on.iter().map(|first| (*first, kind.id)));
    }
    let order = toposort(&graph, None).expect("kinds have no cycle");
    let find = |id| kinds.iter().find(|kind| kind.id == id).copied();
    let sorted: Option<_> = order.into_iter().map(find).collect();
    sorted.expect("kinds depend on registered kinds")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic = "kinds have no cycle"]
    fn a_cycle_is_a_bug() {
        let mut kinds = registry();
        kinds[0].depends_on = &[KindId::Variables];
        sort_by_dependencies(&kinds);
    }

    #[test]
    #[should_panic = "kinds depend on registered kinds"]
    fn an_unknown_dependency_is_a_bug() {
        sort_by_dependencies(&registry()[1..]);
    }
}
