//! Decides which of a resource's attributes can contain a *mention*: an ID or name that shows that
//! the resource depends on an object, possibly in another stack.
//!
//! Not every ID in the state is a dependency. The resource's own `id` isn't, for example, and
//! neither are most values that the provider computes. Each cloud's `computed.json` lists the
//! attributes that can't be set in the configuration.

use std::cell::RefCell;
use std::sync::OnceLock;

use arcstr::ArcStr;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Deserializer};

use crate::provider::is_type_without_objects;
use crate::{CLOUDS, ProviderRules, ResourceType};

use super::KeyMeaning;
use super::references::join;

/// The contents of a cloud's `computed.json`. Each key is either `ATTRIBUTE`, or `BLOCK.ATTRIBUTE`
/// for an attribute at any depth within a top-level block.
#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
struct ComputedAttributes {
    /// Attributes that are read-only in all resource types except the listed ones.
    except: FxHashMap<&'static str, Vec<&'static str>>,
    /// Attributes that are read-only in just the listed resource types.
    only: FxHashMap<&'static str, Vec<&'static str>>,
    /// Top-level attributes that are both optional and computed in the listed resource types.
    kept: FxHashMap<&'static str, Vec<&'static str>>,
}

fn find_table(resource_type: &str) -> Option<&'static ComputedAttributes> {
    static TABLES: [OnceLock<ComputedAttributes>; CLOUDS.len()] =
        [const { OnceLock::new() }; CLOUDS.len()];
    let position = CLOUDS.iter().position(|it| it.has_type(resource_type))?;
    let ids = CLOUDS[position].ids.as_ref()?;
    Some(TABLES[position].get_or_init(|| {
        serde_json::from_str(ids.computed).expect("the table ships with the build")
    }))
}

/// Whether the provider's schema says that an attribute can't be set in the configuration.
pub(super) fn is_computed(resource_type: &str, name: &str) -> bool {
    let has_type = |types: &Vec<&str>| types.contains(&resource_type);
    find_table(resource_type).is_some_and(|table| {
        table.except.get(name).is_some_and(|types| !has_type(types))
            || table.only.get(name).is_some_and(has_type)
    })
}

/// Whether the provider keeps the existing value of an argument, or chooses one itself, when the
/// configuration omits it.
pub fn is_kept_if_unset(resource_type: &str, argument: &str) -> bool {
    let types = find_table(resource_type).and_then(|table| table.kept.get(argument));
    types.is_some_and(|types| types.contains(&resource_type))
}

/// Whether a top-level attribute of a managed resource can mention an object.
pub fn can_mention(resource_type: &str, attribute: &str) -> bool {
    let key = KeyMeaning::find(attribute);
    attribute != "id"
        && !is_computed(resource_type, attribute)
        && !key.is_ignored
        && !key.may_exclude
        && has_objects(resource_type)
}

/// Whether an attribute only hints at a dependency. This applies to the triggers of a script or
/// timer, and to a `vpc_id` that the provider derives from the resource's subnets.
pub fn is_hint(resource_type: &str, path: &str) -> bool {
    match path {
        "keepers" | "triggers" | "triggers_replace" => !has_objects(resource_type),
        _ => path.rsplit('.').next() == Some("vpc_id") && is_computed(resource_type, path),
    }
}

/// Whether a resource type manages real objects, unlike `random_id` or `terraform_data`.
pub fn has_objects(resource_type: &str) -> bool {
    ProviderRules::for_type(resource_type).has_identities()
        || !is_type_without_objects(resource_type)
}

/// Whether an attribute at any depth within a top-level block can mention an object.
pub(super) fn can_mention_nested(resource_type: &str, block: &str, attribute: &str) -> bool {
    !is_computed(resource_type, &join(block, attribute))
}

/// Whether the provider populates an attribute from other resources. The value goes stale when
/// those are deleted, so it is only treated as a mention if the configuration sets it.
pub fn is_echo(resource_type: &str, attribute: &str) -> bool {
    let known = ResourceType::find(resource_type);
    let mut lists = known.keys.rules.iter().filter_map(|id| id.rule().list);
    known.echoes.contains(&attribute) || lists.any(|list| list == attribute)
}

/// Deserializes and interns an attribute name. A cache can hold a million mentions with only a few
/// distinct names, so each thread keeps a single copy of each.
pub(super) fn deserialize_shared<'de, D: Deserializer<'de>>(source: D) -> Result<ArcStr, D::Error> {
    thread_local! {
        static KNOWN: RefCell<FxHashSet<ArcStr>> = RefCell::default();
    }
    let attribute = <&str>::deserialize(source)?;
    Ok(KNOWN.with_borrow_mut(|known| {
        if let Some(shared) = known.get(attribute) {
            return shared.clone();
        }
        let shared = ArcStr::from(attribute);
        known.insert(shared.clone());
        shared
    }))
}
