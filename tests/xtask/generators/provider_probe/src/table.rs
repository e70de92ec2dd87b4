//! Renders the probe's results as `replaces.json`, the table that tells gantrycd-ls which arguments
//! force replacement.
//!
//! Each resource type maps its arguments to a list of *traits* that refine this. For example,
//! `"size":["may",{"default":8}]` says that only some changes to `size` force replacement, and that
//! it defaults to 8. `ArgumentTrait` in `src/identity/replacement.rs` documents every trait.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::{Map, Value as Json, json};

use crate::hints::Hints;
use crate::probe::Arguments;
use crate::schema::Scalar;
use crate::trials::Traits;

pub fn path(provider: &str) -> PathBuf {
    crate::in_repository(&format!("src/identity/{provider}/replaces.json"))
}

/// Renders the table with one line per type, so that a diff shows which types changed. `version` is
/// the provider's, and `unanswered` lists the types that couldn't be probed.
pub fn render(
    version: &str,
    unanswered: &[&str],
    types: &BTreeMap<String, Arguments>,
    hints: &Hints,
) -> String {
    let lines = types.iter().filter_map(|(type_name, arguments)| {
        let line = line(type_name, arguments, hints);
        (!line.is_empty()).then(|| format!("{}:{}", json!(type_name), Json::Object(line)))
    });
    format!(
        "{{\n\"version\":{},\n\"unanswered\":{},\n\"types\":{{\n{}\n}}\n}}\n",
        json!(version),
        json!(unanswered),
        Vec::from_iter(lines).join(",\n"),
    )
}

/// Builds one type's entry in the table, leaving out the arguments that might hold a secret
/// according to `hints.json`, the probe's manual exceptions.
pub fn line(type_name: &str, arguments: &Arguments, hints: &Hints) -> Map<String, Json> {
    let mut line = Map::new();
    for (path, traits) in arguments {
        let is_free_text = traits.kind.scalar == Scalar::Text && !traits.is_enumeration;
        if is_free_text && hints.secrets.contains(type_name, path) {
            continue;
        }
        let is_added = |name: &str| hints.adds_trait(name, type_name, path);
        line.insert(path.clone(), list_traits(traits, is_added));
    }
    line
}

/// Lists an argument's traits by their names in the table, followed by its default if it has one.
/// `is_added` says whether `hints.json` adds a trait that the probe didn't find.
fn list_traits(traits: &Traits, is_added: impl Fn(&str) -> bool) -> Json {
    let words = [
        // Only some new values force replacement.
        ("may", traits.doubt.is_some()),
        // The provider chooses the value if it is omitted.
        ("computed", traits.is_computed),
        // The argument is a boolean, or a list.
        ("switch", traits.kind.scalar == Scalar::Switch),
        ("list", traits.kind.is_list),
        // These four name further changes that force replacement.
        ("unknown", traits.replaces_if_unknown),
        ("removed", traits.replaces_if_removed),
        ("new_block", traits.replaces_in_new_block),
        ("lost_element", traits.replaces_if_element_is_lost),
        // The probe can't detect these two, so they only come from `hints.json`: some kinds of
        // object ignore the argument, or the provider adds an element of its own to the list.
        ("ignorable", false),
        ("extended", false),
    ];
    let words = (words.into_iter()).filter(|(word, holds)| *holds || is_added(word));
    let default = (!traits.default.is_null()).then(|| json!({ "default": traits.default }));
    words.map(|(word, _)| json!(word)).chain(default).collect()
}
