//! Decides in which attributes an id counts as a mention.

use std::cell::RefCell;
use std::sync::OnceLock;

use arcstr::ArcStr;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Deserializer};

use crate::provider::is_type_without_objects;
use crate::{CLOUDS, ProviderRules, ResourceType};

use super::KeyMeaning;
use super::references::join;

/// The content of a `computed.json`. A name is `ATTRIBUTE`, or `BLOCK.ATTRIBUTE` for any depth below
/// a top-level block.
#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
struct ComputedAttributes {
    /// Names that no configuration can set, each with the types that are an exception.
    except: FxHashMap<&'static str, Vec<&'static str>>,
    /// Names that no configuration can set in the listed types.
    only: FxHashMap<&'static str, Vec<&'static str>>,
    /// The top-level names that are optional and computed in these types.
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

/// Whether the schema of a type says that no configuration can set an attribute.
pub(super) fn is_computed(resource_type: &str, name: &str) -> bool {
    let has_type = |types: &Vec<&str>| types.contains(&resource_type);
    find_table(resource_type).is_some_and(|table| {
        table.except.get(name).is_some_and(|types| !has_type(types))
            || table.only.get(name).is_some_and(has_type)
    })
}

/// Whether the provider keeps or chooses the value of an argument that the configuration leaves out.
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

/// Whether an attribute only hints at a use: the trigger of a script or a timer, or the network that
/// the provider derives from the subnets of a resource.
pub fn is_hint(resource_type: &str, path: &str) -> bool {
    match path {
        "keepers" | "triggers" | "triggers_replace" => !has_objects(resource_type),
        _ => path.rsplit('.').next() == Some("vpc_id") && is_computed(resource_type, path),
    }
}

/// Whether a type belongs to a provider with real objects, unlike `random_id` or `terraform_data`.
pub fn has_objects(resource_type: &str) -> bool {
    ProviderRules::for_type(resource_type).has_identities()
        || !is_type_without_objects(resource_type)
}

/// Whether an attribute at any depth below a top-level block can mention an object.
pub(super) fn can_mention_nested(resource_type: &str, block: &str, attribute: &str) -> bool {
    !is_computed(resource_type, &join(block, attribute))
}

/// Whether the provider fills an attribute from other resources. It stays stale after they are
/// deleted, so it counts only if the configuration sets it.
pub fn is_echo(resource_type: &str, attribute: &str) -> bool {
    let known = ResourceType::find(resource_type);
    let mut lists = known.keys.rules.iter().filter_map(|id| id.rule().list);
    known.echoes.contains(&attribute) || lists.any(|list| list == attribute)
}

/// Deserializes the name of an attribute. The cache has few attributes in a million mentions, so
/// each thread keeps one copy of each.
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
