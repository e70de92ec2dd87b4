//! Finds the parent object within which a name is unique, such as the vault that contains a secret.
//!
//! Two secrets named `token` in different vaults are different objects, so matching by name has to
//! take the parent into account. We infer which argument names the parent from the arguments that
//! make up the type's ID, and from those that precede the name in the key of a *slot* (an overlap
//! rule saying that only one object can have that key).

use smallvec::SmallVec;

use super::{IdHash, KeyMeaning, PlainName, ReferringType};
use crate::naming::id_segments;
use crate::overlap::{OverlapRole, OverlapType};
use crate::{Mode, PlacementPart, ProviderRules, ResourceType, StateRow};

/// A parent with this name is treated as absent, because users tend to omit it.
const IMPLIED_PARENT: &str = "default";

impl ReferringType<'_> {
    /// Lists the arguments that may name the parent, nearest parent first.
    pub fn list_parent_arguments(&self) -> SmallVec<&'static str, 4> {
        let known = ResourceType::find(self.resource_type);
        if known.has_global_name {
            return SmallVec::new();
        }
        let mut arguments: SmallVec<_, 4> = known.used_arguments().collect();
        for rule in known.keys.rules.iter().map(|id| id.rule()) {
            let key = || rule.naming_arguments();
            // Skip types with a data source lookup, which finds an object without naming its
            // parent.
            if rule.role == OverlapRole::Slot
                && known.search.is_none()
                && let Some(name) = key().position(|it| self.is_own_name(it))
            {
                arguments.extend(key().take(name));
            }
        }
        let behavior = ProviderRules::for_type(self.resource_type).behavior;
        let placement = PlacementPart::ALL.map(|part| behavior.placement_argument(part));
        arguments.retain(|name| {
            let meaning = KeyMeaning::find(name.rsplit('.').next().unwrap_or(name));
            (meaning.takes_name
                || self
                    .find_listed(name)
                    .or(self.find_general(&meaning))
                    .is_some())
                && !meaning.is_scope()
                && !self.is_own_name(name)
                && !placement.contains(&Some(name))
        });
        arguments.reverse();
        arguments
    }
}

/// Hashes a parent's name, given either the name itself or an ID that ends with it. Returns `None`
/// for `default`.
pub fn read_parent(text: &str) -> Option<IdHash> {
    let name = id_segments(text).next_back()?;
    if name == IMPLIED_PARENT {
        return None;
    }
    Some(PlainName::find(name)?.id)
}

impl StateRow {
    /// Returns the hash of the parent's name, taken from this resource's ID or from the attributes
    /// stored for its overlap keys.
    pub fn find_parent(&self) -> Option<IdHash> {
        let resource_type = &self.address.resource_type;
        let arguments = ReferringType::new(Mode::Managed, resource_type).list_parent_arguments();
        arguments.into_iter().find_map(|argument| {
            let names = ResourceType::find(resource_type).recorded_names(self);
            let in_id = names.iter().find(|name| name.argument == argument);
            let in_key = || OverlapType::recorded_reference(&self.attributes, argument);
            read_parent(in_id.map(|name| name.text).or_else(in_key)?)
        })
    }
}
