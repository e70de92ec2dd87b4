//! Compact identifiers for overlap rules, which detect resources that conflict without sharing an
//! identity.
//!
//! Within a process, a [`RuleId`] is just the rule's position in the type tables. Positions change
//! between releases, so the organization index, which is shared between repositories, uses the hash
//! from [`RuleId::stable_id`] instead.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::ResourceType;
use crate::tables::{TABLES, TypeTable, user_tables};

use super::key::stable_hash;
use super::{OverlapRole, OverlapRule};

static BY_STABLE_ID: LazyLock<FxHashMap<u32, RuleId>> = LazyLock::new(|| {
    TABLES
        .iter()
        .flat_map(TypeTable::load_rules)
        .map(|id| (id.stable_id(), id))
        .collect()
});

/// A rule's position in the type tables, which may differ between releases.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RuleId {
    pub(crate) table: u16,
    pub(crate) row: u16,
    pub(crate) rule: u16,
}

impl RuleId {
    #[inline]
    pub fn rule(self) -> &'static OverlapRule {
        let built_in = TABLES.get(usize::from(self.table));
        built_in
            .unwrap_or_else(|| self.find_user_table())
            .rule(self)
    }

    #[cold]
    fn find_user_table(self) -> &'static TypeTable {
        let table = user_tables().find(|table| table.number == self.table);
        table.expect("the process keeps each version of a file")
    }

    /// For a list rule, returns the resource types that manage a single child of the list.
    pub fn child_types(self) -> impl Iterator<Item = &'static str> {
        let has_no_list = |name: &&str| {
            ResourceType::find(name)
                .keys
                .rules
                .iter()
                .all(|id| id.rule().list.is_none())
        };
        let children = self
            .rule()
            .related_rules()
            .filter(|rule| rule.role == OverlapRole::Child);
        children
            .map(|rule| &*rule.resource_type)
            .filter(has_no_list)
    }

    /// Returns an ID that is stable across releases: a hash of the rule's type, role, group and
    /// list, and of its provider file if that is user-supplied.
    pub fn stable_id(self) -> u32 {
        let rule = self.rule();
        let list = rule
            .list
            .or(rule.is_for_larger_ranges().then_some("larger ranges"));
        let role = rule.role.as_str();
        let list = list.unwrap_or_default();
        stable_hash(
            rule.user_file,
            &[&rule.resource_type, role, &rule.group, list],
        ) as u32
    }

    /// Finds a rule by its stable ID. Returns `None` for an unknown rule, such as one that only
    /// exists in another release.
    pub fn from_stable_id(id: u32) -> Option<Self> {
        let mut of_users = user_tables().flat_map(TypeTable::load_rules);
        BY_STABLE_ID
            .get(&id)
            .copied()
            .or_else(|| of_users.find(|it| it.stable_id() == id))
    }
}
