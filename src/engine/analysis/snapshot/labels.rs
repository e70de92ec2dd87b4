//! Resolves the labels in the `scopes` setting to real account, project or subscription IDs.
//!
//! ```hcl
//! # gantrycd.hcl: "prod" is a label, which names an account without specifying its ID.
//! stack "live/prod/*" {
//!   scopes = { aws = "prod" }
//! }
//! ```
//!
//! When a stack's state or provider block reveals its account ID, that ID takes precedence over the
//! label. The other stacks with the same label then need the ID too, or their ARNs would never
//! match that stack's. The same applies to an ID that appears in an `import` block.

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

/// A `scopes` setting that contradicts the ID found in a provider block or in the state.
pub struct ScopeContradiction<'a> {
    pub stack: StackId,
    pub shown: &'a ShownScope,
    /// If the setting is a label, a stack in which the same label resolves to a different ID, along
    /// with that ID.
    pub other: Option<(StackId, &'a str)>,
}

/// For each provider and label, the IDs found for that label, each with the first stack that
/// revealed it.
type ShownIds<'a> = BTreeMap<(&'a str, &'a Arc<str>), BTreeMap<&'a Arc<str>, StackId>>;

/// Resolves each label for which all stacks reveal the same ID. `import` blocks are only consulted
/// if no provider block or state reveals one.
///
/// `new_facts` describes the stacks that were just planned and aren't in the snapshot's
/// `ClaimIndex` yet.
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

/// Whether some label's ID is only known from `import` blocks. If so, an edit to any stack may
/// change how it resolves.
pub(crate) fn has_imported_labels(snapshot: &Snapshot) -> bool {
    group_by_label(list_shown_scopes(snapshot)).len()
        > group_by_label(list_certain_scopes(snapshot)).len()
}

/// Whether a scope ID also appears in a setting, or in a stack that doesn't use `label`. An
/// `import` block may have been copied from there, so it isn't evidence that the two scopes are the
/// same.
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

/// Lists every value of `scopes` in the settings, including those of nested repositories.
pub fn list_set_scopes(snapshot: &Snapshot) -> BTreeSet<&str> {
    let files = snapshot.settings_files().with_nested();
    files.flat_map(|it| it.settings.all_scopes()).collect()
}

/// Lists the scope IDs revealed by provider blocks and state, leaving out those from `import`
/// blocks.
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
