//! Names a rule in the organization index. A [`RuleId`] is a position, which a release can change.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use super::RuleId;
use super::key::stable_hash;

static BY_STABLE_ID: LazyLock<FxHashMap<u32, RuleId>> =
    LazyLock::new(|| RuleId::all().map(|id| (id.stable_id(), id)).collect());

impl RuleId {
    /// A hash of the type, the role, the group and the list.
    pub(crate) fn stable_id(self) -> u32 {
        let rule = self.rule();
        let (role, list) = (rule.role.as_str(), rule.list.unwrap_or_default());
        stable_hash(None, &[&rule.resource_type, role, &rule.group, list]) as u32
    }

    /// `None` for a rule of another release.
    pub(crate) fn from_stable_id(id: u32) -> Option<Self> {
        BY_STABLE_ID.get(&id).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_id_leads_to_a_rule_of_the_same_type_and_role() {
        for id in RuleId::all() {
            let (rule, found) = (id.rule(), RuleId::from_stable_id(id.stable_id()));
            let found = found.unwrap().rule();
            assert_eq!(
                (&found.resource_type, found.role),
                (&rule.resource_type, rule.role)
            );
        }
    }
}
