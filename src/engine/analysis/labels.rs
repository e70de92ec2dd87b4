//! Finds the ids that the labels in `scopes` stand for.
//!
//! The state of a stack wins over its label. So the other stacks with that label need its id, or
//! they would never meet that stack.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::engine::plan::ShownScope;
use crate::identity::ProviderRules;
use crate::inputs::project::StackId;
use crate::inputs::settings::LabelIds;

use super::Snapshot;

/// A setting that a provider block or a state contradicts.
pub(crate) struct ScopeContradiction<'a> {
    pub stack: StackId,
    pub shown: &'a ShownScope,
    /// For a label: a stack that shows another id for it, and that id.
    pub other: Option<(StackId, &'a str)>,
}

/// The first stack that shows each id, by provider and label.
type ShownIds<'a> = BTreeMap<(&'a str, &'a Arc<str>), BTreeMap<&'a Arc<str>, StackId>>;

impl Snapshot {
    /// The labels for which all stacks show the same id.
    pub(super) fn find_label_ids(&self) -> LabelIds {
        let labels = self.shown_ids().into_iter();
        let ids = labels.filter_map(|((provider, label), ids)| {
            let id = ids.keys().next().filter(|_| ids.len() == 1)?;
            Some(((provider.into(), label.clone()), Arc::clone(id)))
        });
        ids.collect()
    }

    pub(crate) fn scope_contradictions(&self) -> Vec<ScopeContradiction<'_>> {
        let labels = self.shown_ids();
        let contradictions = self.shown_scopes().filter_map(|(stack, shown)| {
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
    pub(crate) fn set_scopes(&self) -> BTreeSet<&str> {
        self.settings().all_scopes().collect()
    }

    fn shown_ids(&self) -> ShownIds<'_> {
        let mut labels = ShownIds::new();
        for (stack, shown) in self.shown_scopes() {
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

    fn shown_scopes(&self) -> impl Iterator<Item = (StackId, &ShownScope)> {
        self.stacks.iter_lazy().flat_map(|stack| {
            let scopes = stack.outline.shown_scopes.iter();
            scopes.map(|shown| (stack.id, shown))
        })
    }
}
