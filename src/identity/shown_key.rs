//! Writes the values by which a resource without an ID is compared, for people to read:
//!
//! ```text
//! account <account>, role ci, policy arn:aws:iam::aws:policy/ReadOnlyAccess
//! ```
//!
//! The arguments come from the type's overlap rules. The result is never compared
//! or exported.

use gantrycd_language::eval::{PartialText, has_holes};
use rustc_hash::FxHashSet;

use crate::overlap::{OverlapRole, OverlapRule, OverlapType, is_hashed};
use crate::shown_id::{ShownArguments, name_placement};
use crate::{PlacementPart, ProviderRules, RowAttributes, SENSITIVE};

/// The named values that make up a resource's key. Never empty.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShownKey(pub Vec<(String, PartialText)>);

impl ShownKey {
    /// Fills in a type's key. Where an argument is unknown, the `recorded` attributes may have its
    /// value. Returns `None` if the type isn't compared by a key, or none of its parts is set.
    pub fn new(
        resource_type: &str,
        arguments: ShownArguments,
        recorded: Option<&RowAttributes>,
        placement: &dyn Fn(PlacementPart) -> Option<String>,
    ) -> Option<Self> {
        let rule = find_key_rule(resource_type)?;
        let recorded = |path| {
            let text = recorded.filter(|it| !it.has_sensitive_name)?.text(path)?;
            (text != SENSITIVE && !is_hashed(text)).then(|| PartialText::from(text.as_str()))
        };
        let mut paths: Vec<_> = rule.naming_arguments().collect();
        let mut seen = FxHashSet::default();
        paths.retain(|path| seen.insert(*path));
        let own = paths.into_iter().filter_map(|path| {
            let configured = arguments(path)?;
            let value = recorded(path).filter(|_| has_holes(&configured));
            Some((name_argument(path), value.unwrap_or(configured)))
        });
        let own: Vec<_> = own.collect();

        let behavior = ProviderRules::for_type(resource_type).behavior;
        // A cluster or server has a line of its own.
        let has_scope = rule.has_scope() && behavior.endpoint_source().is_none();
        let places = [
            has_scope.then_some((behavior.scope_noun(), PlacementPart::Account)),
            (rule.scope == Some("region")).then_some(("region", PlacementPart::Region)),
        ];
        let mut parts = Vec::new();
        for (name, part) in places.into_iter().flatten() {
            let value = placement(part).or_else(|| name_placement(resource_type, part))?;
            if own.iter().all(|(other, _)| other != name) {
                parts.push((name.to_owned(), value.into()));
            }
        }
        parts.extend(own);
        (!parts.is_empty()).then_some(Self(parts))
    }

    pub fn is_complete(&self) -> bool {
        self.0.iter().all(|(_, value)| !has_holes(value))
    }
}

/// Finds the rule by which two resources of a type are compared, preferring a slot.
pub fn find_key_rule(resource_type: &str) -> Option<&'static OverlapRule> {
    let rules = OverlapType::find(resource_type)?.rules.iter();
    let compared = rules.map(|id| id.rule()).filter(|it| it.role.is_compared());
    compared.min_by_key(|it| it.role != OverlapRole::Slot)
}

/// Names a value after what its argument refers to, so that `policy_arn` becomes "policy".
fn name_argument(path: &str) -> String {
    let name = path.rsplit('.').next().unwrap_or(path);
    let stem = ["_arn", "_id", "_name"]
        .iter()
        .find_map(|it| name.strip_suffix(it));
    stem.unwrap_or(name).replace('_', " ")
}
