//! Tests that the recorded imports cover each optional argument that forces replacement, unless it
//! is listed in `untried_arguments.txt`. If an import doesn't read such an argument back from the
//! cloud, the state differs from the configuration, and the next apply replaces the object.
//!
//! A *trial* is a real import, into the AWS emulator moto, that tries one value of one argument.
//! This file also defines the format in which the trials are recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::{parse_list, types_with_evidence};
use crate::tools::provider::items;

pub const RECORDING: &str = "import_effects";

/// The built-in table of AWS arguments that force replacement, keyed by type and attribute path.
pub static REPLACING_ARGUMENTS: LazyLock<Json> = LazyLock::new(|| {
    let table = include_str!("../../../../../src/identity/aws/replaces.json");
    serde_json::from_str::<Json>(table).unwrap()["types"].take()
});

/// The distinct trials, keyed by resource type and attribute path.
#[derive(Default, Serialize, Deserialize)]
pub struct Effects(pub BTreeMap<String, BTreeMap<String, Vec<Trial>>>);

/// The result of importing a resource with one value for an argument.
#[derive(PartialEq, Serialize, Deserialize)]
pub struct Trial {
    pub result: Effect,
    /// The value in the configuration, or null if the block omits the argument.
    pub written: Json,
    /// The value after the import.
    pub imported: Json,
}

/// What the first apply after an import does because of an argument.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Effect {
    /// The import read the argument back, so the apply keeps the object and its secrets.
    Read,
    /// The apply replaces the object.
    Replaces,
    /// The apply writes a secret again.
    Overwrites,
    /// The trial is inconclusive. moto doesn't return the value it was given, so the stack that
    /// created the object plans the same change.
    Emulator,
}

/// Whether an attribute path is `outer` or is nested inside it.
pub fn is_within(path: &str, outer: &str) -> bool {
    let rest = path.strip_prefix(outer);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Whether an argument's entry in [`REPLACING_ARGUMENTS`] shows that a resource can omit it. The
/// entry is a list of flags, and these three describe what happens if the argument or its block is
/// absent.
fn is_optional(flags: &Json) -> bool {
    let mut flags = items(flags).iter().filter_map(Json::as_str);
    flags.any(|flag| matches!(flag, "removed" | "computed" | "new_block"))
}

#[test]
fn each_optional_force_new_argument_was_tried_in_a_real_import_or_is_listed_as_untried() {
    let Effects(effects) = terraform::read_recorded(RECORDING);
    // Collect each `TYPE.PATH` without a trial. A trial of a nested block covers its arguments.
    let mut untried = BTreeSet::new();
    let types_with_confirmed_import = types_with_evidence(true);
    for resource_type in types_with_confirmed_import {
        let tried = effects.get(&resource_type).into_iter().flatten();
        let tried = Vec::from_iter(tried.map(|(path, _)| path));
        let arguments = REPLACING_ARGUMENTS[&resource_type].as_object();
        for (path, flags) in arguments.into_iter().flatten() {
            let is_tried = tried.iter().any(|known| is_within(path, known));
            if path != "region" && is_optional(flags) && !is_tried {
                untried.insert(format!("{resource_type}.{path}"));
            }
        }
    }
    // A line in the list may name a nested block, which covers all of its arguments.
    let listed = parse_list(include_str!("untried_arguments.txt"));
    let mut missing = untried.clone();
    missing.retain(|path| !listed.iter().any(|line| is_within(path, line)));
    assert!(
        missing.is_empty(),
        "untried_arguments.txt lacks {missing:#?}"
    );

    // Conversely, the list must not name an argument that has been tried.
    let is_tried = |line: &&String| {
        let (resource_type, path) = line.split_once('.').unwrap();
        (effects.get(resource_type)).is_some_and(|paths| paths.contains_key(path))
    };
    let outdated = Vec::from_iter(listed.iter().filter(is_tried));
    assert!(outdated.is_empty(), "the recording has {outdated:#?}");
}
