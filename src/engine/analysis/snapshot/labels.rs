//! Finds the ids that the labels in `scopes` stand for.
//!
//! ```hcl
//! # gantrycd.hcl: "prod" is a label, a name for an account whose id the user leaves out.
//! stack "live/prod/*" {
//!   scopes = { aws = "prod" }
//! }
//! ```
//!
//! The state of a stack shows the id of its account, which wins over its label. So the other stacks
//! with that label need this id, or their ARNs would never equal those of that stack. The same
//! holds for the id in an `import` block.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_claims::StackFacts;
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::LabelIds;
use gantrycd_plan::ShownScope;
use rustc_hash::FxHashMap;

use crate::snapshot::Snapshot;

/// A setting that a provider block or a state contradicts.
pub struct ScopeContradiction<'a> {
    pub stack: StackId,
    pub shown: &'a ShownScope,
    /// For a label: a stack that shows another id for it, and that id.
    pub other: Option<(StackId, &'a str)>,
}

/// The first stack that shows each id, by provider and label.
type ShownIds<'a> = BTreeMap<(&'a str, &'a Arc<str>), BTreeMap<&'a Arc<str>, StackId>>;

/// The labels for which all stacks show the same id. `new_facts` are not in the claims yet.
pub(crate) fn find_label_ids(snapshot: &Snapshot, new_facts: &[Arc<StackFacts>]) -> LabelIds {
    let mut labels = group_by_label(list_certain_scopes(snapshot));
    for (key @ (_, label), ids) in group_by_label(list_shown_scopes(snapshot)) {
        if let Entry::Vacant(entry) = labels.entry(key)
            && !ids
                .keys()
                .any(|id| occurs_without_label(snapshot, id, label, new_facts))
        {
            entry.insert(ids);
        }
    }
    let ids = labels.into_iter().filter_map(|((provider, label), ids)| {
        if ids.len() != 1 {
            return None;
        }
        let id = ids.keys().next()?;
        Some(((provider.into(), label.clone()), Arc::clone(id)))
    });
    ids.collect()
}

/// Whether only `import` blocks show the id of a label. An edit of any stack can then change it.
pub(crate) fn has_imported_labels(snapshot: &Snapshot) -> bool {
    group_by_label(list_shown_scopes(snapshot)).len()
        > group_by_label(list_certain_scopes(snapshot)).len()
}

/// Whether another setting, or a stack without this label, has the id of a scope. An import may
/// be copied from there, so it must not join the two scopes.
fn occurs_without_label(
    snapshot: &Snapshot,
    id: &str,
    label: &str,
    new_facts: &[Arc<StackFacts>],
) -> bool {
    let lacks_label = |shown: &ShownScope| shown.setting.value.as_deref() != Some(label);
    let shown = list_shown_scopes(snapshot).filter(|(_, shown)| lacks_label(shown));
    let mut ids = shown
        .map(|(_, shown)| &*shown.id)
        .chain(list_set_scopes(snapshot));
    let new_facts: FxHashMap<_, _> = new_facts.iter().map(|facts| (facts.id, facts)).collect();
    let others = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| !it.scopes.has_label(label));
    let mut others = others.filter_map(|stack| match new_facts.get(&stack.id) {
        Some(facts) => Some(Arc::clone(facts)),
        None => snapshot.claims.shared_facts(stack.id),
    });
    ids.any(|other| other.eq_ignore_ascii_case(id)) || others.any(|it| it.may_use_scope(id))
}

pub fn find_scope_contradictions(snapshot: &Snapshot) -> Vec<ScopeContradiction<'_>> {
    let labels = group_by_label(list_certain_scopes(snapshot));
    let contradictions = list_certain_scopes(snapshot).filter_map(|(stack, shown)| {
        let value = shown.setting.value.as_ref()?;
        let other = match labels.get(&(shown.key.provider(), value)) {
            Some(ids) => {
                let (id, other) = ids.iter().find(|(id, _)| ***id != shown.id)?;
                Some((*other, &***id))
            }
            None if value.eq_ignore_ascii_case(&shown.id) => return None,
            None => None,
        };
        Some(ScopeContradiction {
            stack,
            shown,
            other,
        })
    });
    contradictions.collect()
}

/// All values of `scopes` in the settings.
pub fn list_set_scopes(snapshot: &Snapshot) -> BTreeSet<&str> {
    let files = snapshot.settings_files().with_nested();
    files.flat_map(|it| it.settings.all_scopes()).collect()
}

/// The scopes that provider blocks and states show.
fn list_certain_scopes(snapshot: &Snapshot) -> impl Iterator<Item = (StackId, &ShownScope)> {
    list_shown_scopes(snapshot).filter(|(_, shown)| !shown.is_imported)
}

fn list_shown_scopes(snapshot: &Snapshot) -> impl Iterator<Item = (StackId, &ShownScope)> {
    snapshot.stacks.iter_lazy().flat_map(|stack| {
        stack
            .outline
            .shown_scopes
            .iter()
            .map(|shown| (stack.id, shown))
    })
}

fn group_by_label<'a>(scopes: impl Iterator<Item = (StackId, &'a ShownScope)>) -> ShownIds<'a> {
    let mut labels = ShownIds::new();
    for (stack, shown) in scopes {
        let provider = shown.key.provider();
        let behavior = ProviderRules::for_type(provider).behavior;
        let value = shown.setting.value.as_ref();
        if let Some(label) = value.filter(|it| !behavior.is_scope_id(it)) {
            let ids = labels.entry((provider, label)).or_default();
            ids.entry(&shown.id).or_insert(stack);
        }
    }
    labels
}
