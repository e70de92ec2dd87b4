//! Completion for the `scopes` setting in `gantrycd.hcl`.
//!
//! `scopes` maps a provider configuration, such as `aws` or `aws.prod`, to the account, project or
//! subscription it deploys to. The value is an ID, a user-chosen label or `null`. The keys and
//! values worth offering depend on the workspace's stacks, so the static settings schema can't
//! provide them.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::scope_fix::format_key;
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::project::StackId;
use gantrycd_language::syntax::WordKind;
use gantrycd_plan::{ProviderLogin, ScopeKey};

use crate::report::markdown;

use super::completion::{Completion, CompletionKind};
use super::key_cursor::KeyCursor;

/// Whether the cursor is on a key or a value in `scopes`.
pub(super) enum ScopePosition<'a> {
    Key,
    /// The value of the given key.
    Value(&'a str),
}

impl<'a> ScopePosition<'a> {
    pub(super) fn find(cursor: &KeyCursor<'a>) -> Option<Self> {
        let keys = &cursor.path.keys[..];
        match (
            keys.strip_prefix(&["stack"]).unwrap_or(keys),
            cursor.path.is_value,
        ) {
            (["scopes"], false) if !cursor.is_label => Some(Self::Key),
            (["scopes", key], true) => Some(Self::Value(key)),
            _ => None,
        }
    }

    /// Offers the provider configurations of all stacks as keys, or the IDs and labels already
    /// known for that provider as values.
    pub(super) fn complete(&self, snapshot: &Snapshot, cursor: &KeyCursor) -> Vec<Completion> {
        let Self::Value(key) = self else {
            let keys: BTreeSet<_> = list_logins(snapshot).map(|(_, login)| &login.key).collect();
            return keys
                .into_iter()
                .map(|key| complete_key(cursor, key))
                .collect();
        };
        let provider = provider_name(key);
        let mut values: BTreeMap<&str, String> = BTreeMap::new();
        for (stack, login) in list_logins(snapshot).filter(|(_, it)| it.key.provider() == provider)
        {
            let set = snapshot.stacks.lazy(stack).scopes.get(login.key.as_str());
            let known = snapshot
                .stacks
                .lazy(stack)
                .login_scope(&login.key)
                .into_iter()
                .chain(set.and_then(|it| it.value.as_ref()));
            for value in known {
                let about = || {
                    format!(
                        "The {} used by {}.",
                        scope_noun(key),
                        markdown::stack_with_noun("stack", stack.name())
                    )
                };
                values.entry(value).or_insert_with(about);
            }
        }
        let values = values.iter();
        let complete = |(value, about): (&&str, &String)| {
            cursor.complete_text(value, CompletionKind::Value, about)
        };
        values.map(complete).collect()
    }
}

fn complete_key(cursor: &KeyCursor, key: &ScopeKey) -> Completion {
    let about = describe_key(key.as_str());
    let completion = cursor.complete_text(key.as_str(), CompletionKind::Key, &about);
    match cursor.word.kind {
        WordKind::Name => Completion {
            new_text: format_key(key),
            ..completion
        },
        _ => completion,
    }
}

fn describe_key(key: &str) -> String {
    let configuration = match key.split_once('.') {
        Some((name, alias)) => format!(
            "{} with the alias {}",
            markdown::code(name),
            markdown::code(alias)
        ),
        None => format!("{} without an alias", markdown::code(key)),
    };
    format!(
        "The {} used by provider {configuration}. Set it to an ID, a label or `null`.",
        scope_noun(key)
    )
}

fn list_logins(snapshot: &Snapshot) -> impl Iterator<Item = (StackId, &ProviderLogin)> {
    snapshot
        .stacks
        .iter_lazy()
        .flat_map(|stack| stack.logins().iter().map(|login| (stack.id, login)))
}

fn provider_name(key: &str) -> &str {
    key.split(['.', '-']).next().unwrap_or_default()
}

fn scope_noun(key: &str) -> &'static str {
    ProviderRules::for_type(provider_name(key))
        .behavior
        .scope_noun()
}
