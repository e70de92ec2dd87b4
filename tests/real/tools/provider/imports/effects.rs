//! Reads the recorded effects of an import on secrets and on optional arguments that force
//! replacement. Tests that each of these arguments was either tried or listed as untried.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::{parse_list, types_with_evidence};
use crate::tools::provider::items;

pub const RECORDING: &str = "import_effects";

/// The facts about each replacing argument, by type and path.
pub static REPLACING_ARGUMENTS: LazyLock<Json> = LazyLock::new(|| {
    let table = include_str!("../../../../../src/identity/aws/replaces.json");
    serde_json::from_str::<Json>(table).unwrap()["types"].take()
});

/// The distinct trials, by type and path.
#[derive(Default, Serialize, Deserialize)]
pub struct Effects(pub BTreeMap<String, BTreeMap<String, Vec<Trial>>>);

#[derive(PartialEq, Serialize, Deserialize)]
pub struct Trial {
    pub result: Effect,
    /// Null if the block omits the argument.
    pub written: Json,
    pub imported: Json,
}

/// The effect of an import on an argument.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Effect {
    /// The next apply keeps the object and its secrets.
    Read,
    Replaces,
    /// The next apply writes a secret again.
    Overwrites,
    /// The old stack plans the same change, because moto returns another value than it was given.
    Emulator,
}

/// Whether a path is `outer`, or a part of it.
pub fn is_within(path: &str, outer: &str) -> bool {
    let rest = path.strip_prefix(outer);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Whether the facts of a replacing argument show that a resource can omit it.
fn is_optional(facts: &Json) -> bool {
    let mut facts = items(facts).iter().filter_map(Json::as_str);
    facts.any(|fact| matches!(fact, "removed" | "computed" | "new_block"))
}

#[test]
fn each_optional_replacing_argument_is_tried_or_listed_as_untried() {
    let Effects(effects) = terraform::read_recorded(RECORDING);
    let mut untried = BTreeSet::new();
    for resource_type in types_with_evidence(true) {
        let tried = effects.get(&resource_type).into_iter().flatten();
        let tried = Vec::from_iter(tried.map(|(path, _)| path));
        let arguments = REPLACING_ARGUMENTS[&resource_type].as_object();
        for (path, facts) in arguments.into_iter().flatten() {
            let is_tried = tried.iter().any(|known| is_within(path, known));
            if path != "region" && is_optional(facts) && !is_tried {
                untried.insert(format!("{resource_type}.{path}"));
            }
        }
    }
    // A line can name a whole block.
    let listed = parse_list(include_str!("untried_arguments.txt"));
    let mut missing = untried.clone();
    missing.retain(|path| !listed.iter().any(|line| is_within(path, line)));
    assert!(
        missing.is_empty(),
        "untried_arguments.txt lacks {missing:#?}"
    );

    let is_tried = |line: &&String| {
        let (resource_type, path) = line.split_once('.').unwrap();
        (effects.get(resource_type)).is_some_and(|paths| paths.contains_key(path))
    };
    let outdated = Vec::from_iter(listed.iter().filter(is_tried));
    assert!(outdated.is_empty(), "the recording has {outdated:#?}");
}
