//! Resolves the `scopes` setting for a stack.
//!
//! Resources with the same name only conflict if they deploy to the same *scope*: an account,
//! project or subscription. When a provider block doesn't reveal its scope, the user can set it, as
//! in `scopes = { aws = "111122223333", "aws.dns" = "shared" }`. A value is either the real ID or a
//! *label*, which is a user-chosen name that is only meaningful within its repository.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::ProviderRules;
use gantrycd_language::eval::HoleKind;
use serde::{Deserialize, Serialize};

use super::Settings;

/// Maps a provider configuration, such as `aws` or `aws.dns`, to a scope ID or label. `None` skips
/// the comparisons that need that scope.
pub type ScopeValues = BTreeMap<String, Option<String>>;

/// The real scope ID behind each label, as revealed by the stacks that use it. Keyed by provider
/// and label.
pub type LabelIds = BTreeMap<(Box<str>, Arc<str>), Arc<str>>;

/// The scope settings that apply to one stack, by provider configuration.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct StackScopes {
    by_key: BTreeMap<Box<str>, ScopeSetting>,
    label_ids: LabelIds,
}

/// The scope that is set for one provider configuration.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ScopeSetting {
    pub key: Box<str>,
    /// A scope ID or label. `None` skips the comparisons that need this scope.
    pub value: Option<Arc<str>>,
    pub source: ScopeSource,
}

/// Where a scope was set.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ScopeSource {
    Workspace,
    /// The `stack` block with the given label.
    Block(Box<str>),
    CommandLine,
    /// The scope wasn't set anywhere. It is assumed while reviewing a change, so it isn't evidence.
    Assumed,
}

impl Settings {
    /// Merges all `scopes` settings that apply to a stack. `names` lists the stack's names, with
    /// the most specific one last.
    pub(crate) fn scopes(&self, names: &[&str]) -> StackScopes {
        let mut scopes = StackScopes::default();
        for layer in self.layers().rev() {
            scopes.by_key.extend(layer.own_scopes(names).by_key);
        }
        scopes
    }

    fn own_scopes(&self, names: &[&str]) -> StackScopes {
        let mut scopes = StackScopes::default();
        scopes.add(&self.scopes, &ScopeSource::Workspace);
        for (label, values) in self.stack.matching_scopes(names) {
            scopes.add(values, &ScopeSource::Block(label.into()));
        }
        for setting in scopes.by_key.values_mut().filter(|it| it.is_label()) {
            setting.value = setting
                .value
                .as_ref()
                .map(|it| self.qualify_label(it).into());
        }
        scopes
    }

    /// Appends a nested repository's directory to a scope label, because two repositories may use
    /// the same label for different accounts.
    pub fn qualify_label(&self, label: &str) -> String {
        match &self.stack.base {
            Some(base) => format!("{label} of {base}"),
            None => label.to_owned(),
        }
    }

    pub(crate) fn has_scope_labels(&self) -> bool {
        self.stack
            .all_scopes()
            .chain([&self.scopes])
            .flatten()
            .any(|(key, value)| is_label(key, value.as_deref()))
    }

    /// Iterates over all scope IDs and labels in this settings file.
    pub fn all_scopes(&self) -> impl Iterator<Item = &str> {
        let all = self.stack.all_scopes().chain([&self.scopes]);
        all.flat_map(|values| values.values().flatten().map(String::as_str))
    }
}

impl StackScopes {
    /// Adds `values`, overriding any earlier settings for the same keys.
    pub(crate) fn add(&mut self, values: &ScopeValues, source: &ScopeSource) {
        for (key, value) in values {
            let setting = ScopeSetting {
                key: key.as_str().into(),
                value: value.as_deref().filter(|it| !it.is_empty()).map(Arc::from),
                source: source.clone(),
            };
            self.by_key.insert(setting.key.clone(), setting);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }

    pub fn get(&self, key: &str) -> Option<&ScopeSetting> {
        self.by_key.get(key)
    }

    /// Whether any scope value comes from somewhere other than the workspace-wide `scopes` setting.
    pub(crate) fn has_own_scope(&self) -> bool {
        self.by_key
            .values()
            .any(|setting| setting.value.is_some() && setting.source != ScopeSource::Workspace)
    }

    /// Iterates over the scopes that were assumed while reviewing a change.
    pub fn assumed(&self) -> impl Iterator<Item = &ScopeSetting> {
        self.by_key.values().filter(|setting| setting.is_assumed())
    }

    pub fn has_assumption(&self) -> bool {
        self.assumed().next().is_some()
    }

    /// Whether a resource ID contains a scope that is merely assumed for this stack.
    pub fn is_assumed_in(&self, id: &str) -> bool {
        let mut values = self.assumed().flat_map(|setting| &setting.value);
        values.any(|value| {
            let label = HoleKind::Label.hole(value);
            id.split([':', '/'])
                .any(|part| part == label || part.eq_ignore_ascii_case(value))
        })
    }

    pub fn has_label(&self, label: &str) -> bool {
        self.by_key
            .values()
            .any(|setting| setting.value.as_deref() == Some(label))
    }

    pub fn label_id(&self, provider: &str, label: &Arc<str>) -> Option<&Arc<str>> {
        self.label_ids.get(&(provider.into(), label.clone()))
    }

    /// Returns a copy that records the real IDs of the labels this stack uses, taken from `all`.
    pub fn with_label_ids(&self, all: &LabelIds) -> Self {
        let used = all.iter().filter(|((_, label), _)| self.has_label(label));
        Self {
            by_key: self.by_key.clone(),
            label_ids: used.map(|(key, id)| (key.clone(), id.clone())).collect(),
        }
    }
}

fn is_label(key: &str, value: Option<&str>) -> bool {
    let provider = key.split_once('.').map_or(key, |(provider, _)| provider);
    value.is_some_and(|it| !ProviderRules::for_type(provider).behavior.is_scope_id(it))
}

impl ScopeSetting {
    pub fn provider(&self) -> &str {
        self.key.split('.').next().unwrap_or_default()
    }

    pub fn is_assumed(&self) -> bool {
        self.source == ScopeSource::Assumed
    }

    fn is_label(&self) -> bool {
        is_label(&self.key, self.value.as_deref())
    }

    /// Returns the setting's path for [`Settings::location`], or `None` if it doesn't come from a
    /// file.
    pub fn path(&self) -> Option<String> {
        match &self.source {
            ScopeSource::Workspace => Some(format!("scopes.{}", self.key)),
            ScopeSource::Block(label) => Some(format!("stack.{label}.scopes.{}", self.key)),
            ScopeSource::CommandLine | ScopeSource::Assumed => None,
        }
    }
}
