//! The kinds of settings. Each one knows its declarations, compares them with GitHub, and applies
//! the differences.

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

    /// The word for one setting of this kind.
    pub(crate) fn noun(self) -> &'static str {
        self.as_str().trim_end_matches('s')
    }
}

/// Decides whether undeclared settings of managed scopes are deleted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Prune {
    /// The flag of each section decides.
    AsDeclared,
    Always,
    Never,
}

impl Prune {
    fn is_on<T>(self, section: &SettingsSection<T>) -> bool {
        self == Self::Always || (self == Self::AsDeclared && section.prune)
    }
}

/// One kind of setting. The file may declare it in more than one section.
trait SettingKind {
    type Desired;
    type Current;

    const ID: KindId;
    /// The kinds whose changes are applied first.
    const DEPENDS_ON: &'static [KindId];

    /// The declarations of all sections that the kind owns. `None` if the kind is unmanaged.
    fn desired(settings: &RepositorySettings) -> Option<Self::Desired>;

    /// Reads the declared scopes.
    fn current(api: &dyn SettingsApi, desired: &Self::Desired) -> ApiResult<Self::Current>;

    /// The changes, in the order of the file.
    fn diff(desired: &Self::Desired, current: &Self::Current, prune: Prune) -> Vec<SettingChange>;

    fn apply(
        api: &dyn SettingsApi,
        desired: &Self::Desired,
        change: &SettingChange,
    ) -> ApiResult<()>;

    /// The items of the section with the name of the kind, including default values.
    fn export(api: &dyn SettingsApi) -> ApiResult<hcl::Value>;
}

/// A [`SettingKind`] without its associated types, so that one list can hold all kinds.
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

/// Moves deletions to the end, and sorts them by name and scope. So a renamed setting exists under
/// one of its names at all times.
fn deletions_last(mut changes: Vec<SettingChange>) -> Vec<SettingChange> {
    changes.sort_by_cached_key(|change| {
        let is_deletion = change.action == ChangeAction::Delete;
        is_deletion.then(|| (change.name.clone(), change.scope.clone()))
    });
    changes
}

/// All kinds, each after those that it depends on.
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
